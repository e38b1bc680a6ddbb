//! Validation of the terms on which the pool buys coins.

use super::known_provider;
use crate::Rejection;
use crate::arithmetic::basis_points;
use crate::command::{GatewaySettings, Provider, Settings};
use crate::price::is_currency;
use crate::users::check::require;

const CHARGE_BPS_MAX: u32 = 2_000;
const AMOUNT_MINOR_MAX: u64 = 1_000_000_000_000;

pub(crate) fn is_configured(settings: &Settings) -> bool {
    settings.gateway.is_some()
}

pub(super) fn is_offered(terms: &GatewaySettings, provider: Provider) -> bool {
    terms.providers.contains(&i32::from(provider))
}

/// The proportional part is rounded down, in the miner's favour.
pub(super) fn fee_minor(terms: &GatewaySettings, gross_minor: u64) -> u64 {
    basis_points(gross_minor, terms.fee_bps).saturating_add(terms.fee_minor)
}

pub(crate) fn check(settings: &Settings) -> Result<(), Rejection> {
    let Some(terms) = settings.gateway.as_deref() else {
        return Ok(());
    };
    for (position, number) in terms.providers.iter().enumerate() {
        known_provider(*number)?;
        let is_new = !terms.providers[..position].contains(number);
        require(is_new, "gateway.providers", "must not repeat a provider")?;
    }
    let is_off = terms.providers.is_empty();
    require(
        is_currency(&terms.currency) || is_off && terms.currency.is_empty(),
        "gateway.currency",
        "must be a three-letter code, such as USD",
    )?;
    if is_off {
        return Ok(());
    }
    let at_most = "must be at most 2000 (20%)";
    for (is_valid, field, problem) in [
        (
            terms.spread_bps <= CHARGE_BPS_MAX,
            "gateway.spread_bps",
            at_most,
        ),
        (terms.fee_bps <= CHARGE_BPS_MAX, "gateway.fee_bps", at_most),
        (
            fee_minor(terms, terms.min_minor) < terms.min_minor,
            "gateway.min_minor",
            "must be above the fee of a sale of that amount",
        ),
        (
            (terms.min_minor..=terms.max_minor).contains(&terms.first_max_minor),
            "gateway.first_max_minor",
            "must be between the minimum and the maximum",
        ),
        (
            (terms.max_minor..=AMOUNT_MINOR_MAX).contains(&terms.daily_limit_minor),
            "gateway.daily_limit_minor",
            "must be between the maximum of a sale and 1000000000000",
        ),
    ] {
        require(is_valid, field, problem)?;
    }
    Ok(())
}

/// Whether a change lets more money leave without the two approvals that are required now.
pub(crate) fn weakens_two_approvals(present: &Settings, wanted: &Settings) -> bool {
    if !present.payout_two_approvals {
        return false;
    }
    let terms = |it: &Settings| it.gateway.as_deref().cloned().unwrap_or_default();
    let (before, after) = (terms(present), terms(wanted));
    !before.providers.is_empty() && !wanted.payout_two_approvals
        || after.approval_above_minor > before.approval_above_minor
        || after.daily_limit_minor > before.daily_limit_minor
        || !after.currency.is_empty() && after.currency != before.currency
}
