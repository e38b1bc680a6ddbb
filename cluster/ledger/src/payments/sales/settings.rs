//! Validates the terms on which the pool buys coins, and handles changes that worsen them.

use raftpool_proto::command::{GatewaySettings, Provider, SecurityEvent, Settings};

use super::check_provider;
use crate::accounting::check::require;
use crate::accounting::draft::Draft;
use crate::payments::price::is_currency;
use crate::recipients::outbox::kinds::address_security_payload;
use crate::recipients::outbox::notify_user;
use crate::recipients::policy::DELAY_MS;
use crate::recipients::user_records::store;
use crate::storage::arithmetic::{WHOLE_BPS, basis_points, share_of};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::version::Rule;

const CHARGE_BPS_MAX: u32 = 2_000;
const AMOUNT_MINOR_MAX: u64 = 1_000_000_000_000;

/// Returns whether a miner can receive less for the same coins under the new terms.
pub fn are_terms_worse(before: &GatewaySettings, after: &GatewaySettings) -> bool {
    after.spread_bps > before.spread_bps
        || after.fee_bps > before.fee_bps
        || after.fee_minor > before.fee_minor
        || after.fee_minor > 0 && after.min_minor < before.min_minor
        || !after.currency.is_empty() && after.currency != before.currency
}

/// Returns the share of the smallest sale's value that goes to the spread and the fee, rounded up.
pub fn highest_charge_bps(terms: &GatewaySettings) -> u64 {
    let gross_minor = terms.min_minor;
    let net_minor = gross_minor.saturating_sub(fee_minor(terms, gross_minor));
    let kept_bps = WHOLE_BPS.saturating_sub(terms.spread_bps).into();
    u64::from(WHOLE_BPS) - share_of(kept_bps, net_minor.into(), gross_minor.into())
}

/// If the new terms are worse, notifies the owners of destinations and delays sales, giving them
/// time to switch back to on-chain payouts. Must be called before the settings are replaced.
pub(crate) fn announce_worse_terms(
    draft: &mut Draft<'_>,
    proposed: &Settings,
) -> Result<(), CommandError> {
    let Some(after) = proposed.gateway.as_deref() else {
        return Ok(());
    };
    if !draft.has_rule(Rule::DestinationNotifications)?
        || !are_terms_worse(&draft.view().gateway_settings()?, after)
    {
        return Ok(());
    }
    let addresses = draft.view().addresses_with_destination()?;
    if addresses.is_empty() {
        return Ok(());
    }
    let from_ms = draft.time_ms.saturating_add(DELAY_MS);
    for miner in addresses {
        if let Some((user_id, _)) = draft.view().destination(&miner)? {
            let holder = store::find(draft, user_id)?;
            let event = SecurityEvent::SaleTermsChanged;
            let payload = address_security_payload(event, draft.coin.id, &miner, Some(from_ms));
            notify_user(draft, &holder, payload)?;
        }
    }
    draft.change(key::sales_head(), |head| {
        head.terms_apply_from_ms = from_ms;
        Ok(())
    })
}

pub(crate) fn is_configured(settings: &Settings) -> bool {
    settings.gateway.is_some()
}

pub(super) fn is_offered(terms: &GatewaySettings, provider: Provider) -> bool {
    terms.providers.contains(&i32::from(provider))
}

/// Returns the fee for a sale. The proportional part is rounded down, in the miner's favour.
pub(super) fn fee_minor(terms: &GatewaySettings, gross_minor: u64) -> u64 {
    basis_points(gross_minor, terms.fee_bps).saturating_add(terms.fee_minor)
}

pub(crate) fn check(settings: &Settings) -> Result<(), Rejection> {
    let Some(terms) = settings.gateway.as_deref() else {
        return Ok(());
    };
    for (position, number) in terms.providers.iter().enumerate() {
        check_provider(*number)?;
        let is_new = !terms.providers[..position].contains(number);
        require(is_new, "gateway.providers", "must not repeat a provider")?;
    }
    let is_disabled = terms.providers.is_empty();
    require(
        is_currency(&terms.currency) || is_disabled && terms.currency.is_empty(),
        "gateway.currency",
        "must be a three-letter code, such as USD",
    )?;
    if is_disabled {
        return Ok(());
    }
    let at_most = "must be at most 2000 (20%)";
    for (is_valid, field, problem) in [
        (terms.spread_bps <= CHARGE_BPS_MAX, "gateway.spread_bps", at_most),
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

/// Returns whether a change allows more funds to leave without the two approvals that are currently
/// required.
pub(crate) fn weakens_two_approvals(current: &Settings, proposed: &Settings) -> bool {
    if !current.payout_two_approvals {
        return false;
    }
    let terms = |it: &Settings| it.gateway.as_deref().cloned().unwrap_or_default();
    let (before, after) = (terms(current), terms(proposed));
    !before.providers.is_empty() && !proposed.payout_two_approvals
        || after.approval_above_minor > before.approval_above_minor
        || after.daily_limit_minor > before.daily_limit_minor
        || !after.currency.is_empty() && after.currency != before.currency
}
