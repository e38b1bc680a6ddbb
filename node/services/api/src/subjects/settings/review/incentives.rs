//! What a change of the incentives does to the tiers, the bonus and payouts. It is read from the
//! ledger as it would be after the change.

use raftpool_ledger::StateError;
use raftpool_ledger::command::{FeeTier, Incentives, NetworkFeePayer};
use raftpool_ledger::incentives::{Period, date_of, day_of, set_aside_bps};
use raftpool_ledger::view::LedgerView;

pub(super) fn warnings(
    before: &LedgerView<'_>,
    after: &LedgerView<'_>,
    now_ms: u64,
) -> Result<Vec<String>, StateError> {
    let current = before.settings()?.unwrap_or_default();
    let proposed = after.settings()?.unwrap_or_default();
    if current.incentives == proposed.incentives {
        return Ok(Vec::new());
    }
    let mut warnings = bonus_warnings(before, after, now_ms.max(after.time_ms()?))?;
    warnings.extend(proposed.incentives.iter().flat_map(|rules| tier_warnings(rules)));
    if proposed.incentives.is_none() && before.accounts()?.incentives_atomic > 0 {
        warnings.push("today's rebates and commissions are cancelled".into());
    }
    if proposed.network_fee_payer() == NetworkFeePayer::Pool
        && set_aside_bps(&proposed) + proposed.donation_bps >= 10_000
    {
        let text = "all new fees are set aside until the daily incentive run; the pool pays network \
            fees, so payouts wait whenever its earlier fees are spent";
        warnings.push(text.into());
    }
    Ok(warnings)
}

fn bonus_warnings(
    before: &LedgerView<'_>,
    after: &LedgerView<'_>,
    now_ms: u64,
) -> Result<Vec<String>, StateError> {
    let (current, proposed) = (before.next_bonus(now_ms)?, after.next_bonus(now_ms)?);
    let funds = after.currency()?.amount(after.accounts()?.bonus_atomic);
    let mut warnings = Vec::new();
    if let Some(bonus) = current.filter(|it| Some(it.period) != proposed.map(|it| it.period)) {
        let has_begun = bonus.period.first_day <= day_of(now_ms);
        warnings.push(format!(
            "this cancels the bonus for {}{}; {funds} stays in the bonus pool",
            days(bonus.period),
            if has_begun { ", including the work done so far" } else { "" }
        ));
    }
    if let Some(bonus) = proposed.filter(|_| proposed != current) {
        warnings.push(format!(
            "the next bonus covers {}, and is paid on {} (UTC); it spends the whole bonus pool: \
             {funds}, plus everything that is added until then",
            days(bonus.period),
            date(bonus.period.last_day + 1)
        ));
        let is_too_small = bonus.bonus_pool_atomic < u128::from(bonus.rules.pot_min_atomic.max(1));
        if bonus.rules.fee_part_bps == 0 && is_too_small {
            warnings.push(format!(
                "this bonus pays nothing until you move funds to the bonus pool, which holds \
                 {funds} and receives 0% of the fees"
            ));
        }
    }
    Ok(warnings)
}

/// The best tier that a miner reaches applies, so one that asks more for no more never does.
fn tier_warnings(rules: &Incentives) -> Vec<String> {
    let tiers = &rules.tiers;
    let warning = |(position, tier): (usize, &FeeTier)| {
        let number = position + 1;
        if tier.rebate_bps == 0 {
            return Some(format!("tier {number} gives nothing: its rebate is 0%"));
        }
        let better = tiers.iter().enumerate().position(|(other_position, other)| {
            other.rebate_bps >= tier.rebate_bps
                && other.hashrate_min <= tier.hashrate_min
                && other.days_min <= tier.days_min
                && (other != tier || other_position < position)
        })?;
        Some(format!(
            "tier {number} gives nothing: everyone who reaches it gets at least as much from tier {}",
            better + 1
        ))
    };
    tiers.iter().enumerate().filter_map(warning).collect()
}

fn days(period: Period) -> String {
    format!("{} to {}", date(period.first_day), date(period.last_day))
}

fn date(day: u64) -> String {
    date_of(day).map(|date| date.to_string()).unwrap_or_default()
}
