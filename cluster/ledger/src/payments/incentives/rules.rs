//! Evaluates and validates the operator's incentive rules.

use raftpool_proto::command::{BonusPeriod, BonusRules, Incentives, Settings};

use super::tier_metrics::{LOYALTY_DAYS, TierMetrics};
use crate::accounting::check::{check_short_address, invalid, require};
use crate::accounting::fees::{passed_on_bps, rebates, set_aside_bps};
use crate::storage::arithmetic::WHOLE_BPS;
use crate::storage::outcome::Rejection;

pub const TIERS_MAX: usize = 16;
/// Maximum number of addresses with a manual rebate. Kept small because every command reads the
/// settings.
pub const ADDRESS_REBATES_MAX: usize = 200;

/// Returns the rebate rate of an address with the given metrics.
pub fn rebate_bps(rules: &Incentives, address: &str, metrics: TierMetrics) -> u32 {
    let reached = rules.tiers.iter().filter(|tier| metrics.reaches(tier));
    let manual = rules.address_rebates_bps.get(address).copied();
    let parts = reached.map(|tier| tier.rebate_bps).chain(manual);
    parts.max().unwrap_or(0)
}

/// Rejects rules that are out of range or could pay out more than the fees.
pub(crate) fn check(settings: &Settings) -> Result<(), Rejection> {
    let Some(rules) = &settings.incentives else {
        return Ok(());
    };
    check_rebates(rules)?;
    rules.bonus.map_or(Ok(()), check_bonus)?;
    require(
        passed_on_bps(rules) <= WHOLE_BPS,
        "incentives",
        "could exceed fee income: referral_bps and the bonus's fee_part_bps must total at most \
         10000 (100%)",
    )?;
    let set_aside = set_aside_bps(settings);
    let donated = settings.donation_bps;
    if set_aside.saturating_add(donated) > WHOLE_BPS {
        let problem = format!(
            "could exceed fee income: the highest rebate, the referral commission and the bonus \
             pool take {set_aside} of 10000 basis points, and donation_bps takes {donated}"
        );
        return Err(invalid("incentives", problem));
    }
    Ok(())
}

fn check_rebates(rules: &Incentives) -> Result<(), Rejection> {
    let tiers = &rules.tiers;
    let manual = &rules.address_rebates_bps;
    let field = "incentives.tiers";
    require(tiers.len() <= TIERS_MAX, field, "must have at most 16 entries")?;
    let days_min = tiers.iter().map(|tier| tier.days_min).max().unwrap_or(0);
    let problem = "must not require more than 90 days";
    require(u64::from(days_min) <= LOYALTY_DAYS, field, problem)?;
    let field = "incentives.address_rebates_bps";
    let problem = "must have at most 200 entries";
    require(manual.len() <= ADDRESS_REBATES_MAX, field, problem)?;
    for address in manual.keys() {
        check_short_address(field, address)?;
    }
    require(
        rebates(rules).all(|rebate_bps| rebate_bps <= WHOLE_BPS),
        "incentives",
        "could exceed fee income: a rebate must be at most 10000 (100% of the fee)",
    )
}

fn check_bonus(bonus: BonusRules) -> Result<(), Rejection> {
    let days_max = match BonusPeriod::try_from(bonus.period) {
        Ok(BonusPeriod::Week) => 7,
        Ok(BonusPeriod::Month) => 28,
        Err(_) => return Err(invalid("incentives.bonus.period", "must be week or month")),
    };
    require(
        bonus.days_min <= days_max,
        "incentives.bonus.days_min",
        "must be at most 7 for a week and 28 for a month",
    )?;
    require(
        bonus.mark_bps <= WHOLE_BPS,
        "incentives.bonus.mark_bps",
        "must be at most 10000 (100%)",
    )
}
