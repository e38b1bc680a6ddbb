//! Two test values for each setting in the access table. If a setting has a safe direction, one
//! value goes against it.

use raftpool_base::time::DAY_MS;

use super::pool::{COIN, LIMIT};
use crate::users::fixture::*;

/// The largest sale, in cents, that stays below both approval limits.
const SMALL_SALE_MINOR: u64 = 950;

/// Returns the settings with the row's field set to test value 0 or 1.
pub fn with_altered_field(current: &Settings, row: &str, choice: usize) -> Settings {
    let mut settings = current.clone();
    match row.split_once('.').unwrap() {
        ("Incentives", field) => {
            alter_incentives(settings.incentives.get_or_insert_default(), field, choice);
        }
        ("GatewaySettings", field) => {
            alter_gateway(settings.gateway.get_or_insert_default(), field, choice);
        }
        (_, field) => alter_pool(&mut settings, field, choice),
    }
    settings
}

fn alter_pool(it: &mut Settings, field: &str, choice: usize) {
    let bps = [0, 10_000][choice];
    let is_on = choice == 1;
    match field {
        "network" => it.network = "testnet".into(),
        "pool_address" => it.pool_address = "x0".into(),
        "pplns_fee_bps" => it.pplns_fee_bps = bps,
        "solo_fee_bps" => it.solo_fee_bps = bps,
        "pps_fee_bps" => it.pps_fee_bps = bps,
        "fpps_fee_bps" => it.fpps_fee_bps = bps,
        "donation_bps" => it.donation_bps = bps / 2,
        "pplns_window_milli" => it.pplns_window_milli = [1, 100_000][choice],
        "pplns_offered" => {
            it.pplns_offered = is_on;
            it.set_default_scheme([Scheme::Solo, Scheme::Pplns][choice]);
        }
        "solo_offered" => it.solo_offered = is_on,
        "pps_offered" => it.pps_offered = is_on,
        "fpps_offered" => it.fpps_offered = is_on,
        "default_scheme" => it.set_default_scheme([Scheme::Solo, Scheme::Pps][choice]),
        "reserve_ruin_per_million" => it.reserve_ruin_per_million = [1, 500_000][choice],
        "reserve_floor_atomic" => it.reserve_floor_atomic = [0, LIMIT][choice],
        "payout_threshold_atomic" => it.payout_threshold_atomic = [COIN / 2, LIMIT][choice],
        "payout_interval_ms" => it.payout_interval_ms = [1_000, DAY_MS][choice],
        "payout_payees_max" => it.payout_payees_max = [1, 255][choice],
        "network_fee_payer" => {
            it.set_network_fee_payer([NetworkFeePayer::Miners, NetworkFeePayer::Pool][choice]);
        }
        "payout_daily_limit_atomic" => it.payout_daily_limit_atomic = [3 * LIMIT, 0][choice],
        "payout_approval_above_atomic" => {
            it.payout_approval_above_atomic = [Some(2 * LIMIT), None][choice];
        }
        "payout_two_approvals" => it.payout_two_approvals = is_on,
        "operator_second_factor" => {
            let rules = [SecondFactorRule::Auto, SecondFactorRule::Required];
            it.set_operator_second_factor(rules[choice]);
        }
        "registration" => it.set_registration([Registration::Closed, Registration::Open][choice]),
        "fee_recipients_bps" => {
            it.fee_recipients_bps = is_on.then(|| ("x1".into(), 10_000)).into_iter().collect();
        }
        "incentives" => it.incentives = is_on.then(Box::default),
        "gateway" => it.gateway = is_on.then(|| sample_gateway().into()),
        "history_days" => it.history_days = [100, 365][choice],
        "history_forever" => it.history_forever = is_on,
        "mining_only_hashrate_max" => it.mining_only_hashrate_max = [1_000, 0][choice],
        "miners_hidden" => it.miners_hidden = is_on,
        _ => panic!("add values for the setting {field}"),
    }
}

fn alter_incentives(it: &mut Incentives, field: &str, choice: usize) {
    let bps = [0, 8_000][choice];
    match field {
        "tiers" => it.tiers.push(FeeTier { rebate_bps: bps, ..FeeTier::default() }),
        "address_rebates_bps" => it.address_rebates_bps = [("x0".into(), bps)].into(),
        "referral_bps" => it.referral_bps = bps,
        "bonus" => {
            it.bonus = Some(BonusRules { fee_part_bps: bps, ..BonusRules::default() });
        }
        _ => panic!("add values for the incentive {field}"),
    }
}

fn alter_gateway(it: &mut GatewaySettings, field: &str, choice: usize) {
    match field {
        "providers" => it.providers = vec![Provider::Paypal.into(); choice],
        "currency" => it.currency = ["EUR", "USD"][choice].into(),
        "spread_bps" => it.spread_bps = [0, 2_000][choice],
        "fee_bps" => it.fee_bps = [0, 2_000][choice],
        "fee_minor" => it.fee_minor = [0, 390][choice],
        "min_minor" => it.min_minor = [100, 900][choice],
        "max_minor" => {
            it.max_minor = [SMALL_SALE_MINOR, 100_000][choice];
            it.first_max_minor = it.first_max_minor.min(it.max_minor);
        }
        "first_max_minor" => it.first_max_minor = [SMALL_SALE_MINOR, 5_000][choice],
        "daily_limit_minor" => it.daily_limit_minor = [50_000, 400_000][choice],
        "approval_above_minor" => it.approval_above_minor = [SMALL_SALE_MINOR, 5_000][choice],
        _ => panic!("add values for the gateway's {field}"),
    }
}
