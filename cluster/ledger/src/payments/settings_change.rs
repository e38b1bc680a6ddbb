//! Validation of the pool's settings, and the audited command that changes them.

use raftpool_proto::command::{
    ChangeSettings, NetworkFeePayer, Registration, Scheme, SecondFactorRule, Settings,
};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_short_address, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::history::retention;
use crate::accounting::miners::queue;
use crate::accounting::settings::{NETWORKS, RUIN_PER_MILLION_MAX, WINDOW_MILLI_MAX, is_offered};
use crate::payments::funds::pool_fees::check_recipients;
use crate::payments::{incentives, sales};
use crate::storage::coin::CoinParams;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::version::Rule;

pub(crate) fn apply(
    draft: &mut Draft<'_>,
    command: &ChangeSettings,
) -> Result<Outcome, CommandError> {
    let Some(settings) = &command.settings else {
        return Err(invalid("settings", "are missing: provide the complete settings").into());
    };
    check_settings(settings, &draft.coin)?;
    let current = draft.get(&key::settings())?;
    if command.replaces.is_some() && command.replaces.as_deref() != current.as_ref() {
        return Err(Rejection::SettingsChanged.into());
    }
    if let Some(current) = &current {
        check_fixed("network", &current.network, &settings.network)?;
        check_fixed("pool_address", &current.pool_address, &settings.pool_address)?;
    } else if draft.coin.id.is_default() && draft.has_rule(Rule::OperatorSecondFactor)? {
        let number = draft.view().finalized_version()?.version.into();
        draft.put(key::created_with(), &row::Reference { number });
    }
    incentives::bonus::announce(draft, settings)?;
    sales::settings::announce_worse_terms(draft, settings)?;
    draft.put(key::settings(), settings);
    if current.is_some_and(|it| it.payout_threshold_atomic != settings.payout_threshold_atomic) {
        queue::start_review(draft)?;
    }
    audit(draft, &command.reason, row::audit::Change::Settings(settings.clone()))?;
    Ok(Outcome::Done)
}

/// Validates the settings for a coin.
///
/// # Errors
///
/// The rejection names the first invalid field and its allowed range.
pub fn check_settings(settings: &Settings, coin: &CoinParams) -> Result<(), Rejection> {
    if !NETWORKS.contains(&settings.network.as_str()) {
        return Err(invalid("network", "must be mainnet, testnet, stagenet or devnet"));
    }
    check_short_address("pool_address", &settings.pool_address)?;
    for (field, part_bps) in [
        ("pplns_fee_bps", settings.pplns_fee_bps),
        ("solo_fee_bps", settings.solo_fee_bps),
        ("pps_fee_bps", settings.pps_fee_bps),
        ("fpps_fee_bps", settings.fpps_fee_bps),
        ("donation_bps", settings.donation_bps),
    ] {
        if part_bps > 10_000 {
            return Err(invalid(field, "must be at most 10000 (100%)"));
        }
    }
    check_reserve(settings, coin)?;
    if !(1..=WINDOW_MILLI_MAX).contains(&settings.pplns_window_milli) {
        return Err(invalid("pplns_window_milli", "must be 1 to 100000 (2000 equals two blocks)"));
    }
    match Scheme::try_from(settings.default_scheme) {
        Ok(Scheme::Pplns | Scheme::Solo | Scheme::Pps | Scheme::Fpps) => {}
        _ => {
            return Err(invalid("default_scheme", "must be pplns, solo, pps or fpps"));
        }
    }
    if !is_offered(settings, settings.default_scheme()) {
        return Err(invalid("default_scheme", "must be one of the offered schemes"));
    }
    if settings.payout_threshold_atomic == 0 {
        return Err(invalid("payout_threshold_atomic", "must be above 0"));
    }
    if !(1..=coin.payees_max).contains(&settings.payout_payees_max) {
        let problem = format!("must be 1 to {}", coin.payees_max);
        return Err(invalid("payout_payees_max", problem));
    }
    check_pool_wide(settings, coin)?;
    incentives::rules::check(settings)?;
    check_recipients(settings)?;
    sales::settings::check(settings)?;
    retention::check_settings(settings)?;
    check_payout_rules(settings, coin)
}

fn check_pool_wide(settings: &Settings, coin: &CoinParams) -> Result<(), Rejection> {
    if Registration::try_from(settings.registration).is_err() {
        return Err(invalid("registration", "must be open, closed or approved"));
    }
    if SecondFactorRule::try_from(settings.operator_second_factor).is_err() {
        let problem = "must be auto, required or optional";
        return Err(invalid("operator_second_factor", problem));
    }
    for (field, value) in [
        ("registration", settings.registration),
        ("operator_second_factor", settings.operator_second_factor),
    ] {
        if value != 0 && !coin.id.is_default() {
            let problem = "applies to the whole pool: set it in the default coin's settings";
            return Err(invalid(field, problem));
        }
    }
    Ok(())
}

fn check_payout_rules(settings: &Settings, coin: &CoinParams) -> Result<(), Rejection> {
    let limit = settings.payout_daily_limit_atomic;
    let threshold = settings.payout_threshold_atomic;
    if limit > 0 && limit < threshold {
        let problem = format!(
            "must be 0 (no limit) or at least the payout threshold of {}: a lower limit would \
             prevent all payouts",
            coin.currency.amount(threshold)
        );
        return Err(invalid("payout_daily_limit_atomic", problem));
    }
    match NetworkFeePayer::try_from(settings.network_fee_payer) {
        Ok(_) => Ok(()),
        Err(_) => Err(invalid("network_fee_payer", "must be miners or pool")),
    }
}

fn check_reserve(settings: &Settings, coin: &CoinParams) -> Result<(), Rejection> {
    let is_needed = settings.pps_offered || settings.fpps_offered;
    if is_needed && !(1..=RUIN_PER_MILLION_MAX).contains(&settings.reserve_ruin_per_million) {
        return Err(invalid(
            "reserve_ruin_per_million",
            "must be 1 to 500000 (1000 equals 0.1%) when pps or fpps is offered",
        ));
    }
    if settings.reserve_floor_atomic > coin.supply_max_atomic {
        return Err(invalid("reserve_floor_atomic", "must not exceed the maximum supply"));
    }
    Ok(())
}

fn check_fixed(field: &'static str, current: &str, requested: &str) -> Result<(), Rejection> {
    if current == requested {
        return Ok(());
    }
    Err(Rejection::ImmutableSetting {
        field,
        current: current.to_owned(),
        provided: requested.to_owned(),
    })
}
