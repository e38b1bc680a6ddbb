//! What one operator account cannot do on its own (promise P13).

use raftpool_proto::ledger::User;

use crate::check::invalid;
use crate::command::by_user::Change;
use crate::command::command::Body;
use crate::command::{Fact, Role, SecondFactorRule, SecurityEvent, Settings};
use crate::draft::Draft;
use crate::notices::outbox::tell;
use crate::payouts::moved::requires_two_approvals;
use crate::quota::HOUR_MS;
use crate::sales::are_terms_worse;
use crate::stop::Stop;
use crate::users::{DELAY_MS, has_second_factor, policy};
use crate::version::is_finalized;
use crate::{ACCESS_VERSION, StateError};

/// How long after its creation an operator's account can add a first 2FA method without a delay.
const ENROLMENT_MS: u64 = HOUR_MS;

/// Rejects a change of settings from the panel that relaxes a limit, or gives miners' income to others.
pub(super) fn check_settings(
    ledger: &Draft<'_>,
    present: &Settings,
    body: &Body,
) -> Result<(), Stop> {
    let Body::ChangeSettings(change) = body else {
        return Ok(());
    };
    let Some(wanted) = &change.settings else {
        return Ok(());
    };
    let rule = wanted.operator_second_factor();
    let relaxes_2fa =
        rule != present.operator_second_factor() && rule != SecondFactorRule::Required;
    let restricted = if relaxes_2fa && any_coin_requires_two_approvals(ledger)? {
        Some(("operator_second_factor", "relaxed"))
    } else {
        restricted_change(present, wanted).filter(|_| requires_two_approvals(present))
    };
    let Some((field, verb)) = restricted else {
        return Ok(());
    };
    let problem = format!(
        "can be {verb} only on the command line, with `raftpool pool apply`, while two approvals \
         are required"
    );
    Err(invalid(field, problem).into())
}

/// The first restricted setting that changes, and how. Fees and incentives are credited daily without
/// an operator's command, to addresses that may be the owner's.
fn restricted_change(
    present: &Settings,
    wanted: &Settings,
) -> Option<(&'static str, &'static str)> {
    let rises = |value: fn(&Settings) -> u32| value(wanted) > value(present);
    let daily_limit = |settings: &Settings| match settings.payout_daily_limit_atomic {
        0 => u64::MAX,
        limit_atomic => limit_atomic,
    };
    let [before, after] = [present, wanted].map(|it| *it.gateway.clone().unwrap_or_default());
    #[rustfmt::skip]
    let changes = [
        ("payout_daily_limit_atomic", "raised or removed", daily_limit(wanted) > daily_limit(present)),
        ("pplns_fee_bps", "raised", rises(|it| it.pplns_fee_bps)),
        ("solo_fee_bps", "raised", rises(|it| it.solo_fee_bps)),
        ("pps_fee_bps", "raised", rises(|it| it.pps_fee_bps)),
        ("fpps_fee_bps", "raised", rises(|it| it.fpps_fee_bps)),
        ("donation_bps", "lowered", wanted.donation_bps < present.donation_bps),
        // It decides whose accepted work the next blocks pay.
        ("pplns_window_milli", "changed", wanted.pplns_window_milli != present.pplns_window_milli),
        ("incentives", "changed", wanted.incentives != present.incentives),
        ("gateway.max_minor", "raised", after.max_minor > before.max_minor),
        ("gateway.first_max_minor", "raised", after.first_max_minor > before.first_max_minor),
        ("gateway", "made less favourable to miners", are_terms_worse(&before, &after)),
    ];
    let found = changes.into_iter().find(|change| change.2);
    found.map(|(field, verb, _)| (field, verb))
}

/// Roles and the 2FA rule hold for all coins.
pub(super) fn any_coin_requires_two_approvals(ledger: &Draft<'_>) -> Result<bool, StateError> {
    let view = ledger.view();
    for coin in view.coins()? {
        let settings = view.in_coin(coin.params.id, |view| view.settings())?;
        if settings.as_ref().is_some_and(requires_two_approvals) {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The password alone adds a first 2FA method, so the other operators get time to react before it
/// unlocks the panel. The caller saves the user.
pub(crate) fn delay_first_factor(
    ledger: &mut Draft<'_>,
    user: &mut User,
    change: &Change,
) -> Result<(), Stop> {
    let is_delayed = matches!(change, Change::SetTotp(_) | Change::AddPasskey(_))
        && user.role() != Role::None
        && !has_second_factor(user)
        && ledger.time_ms.saturating_sub(user.registered_at_ms) >= ENROLMENT_MS
        && is_finalized(ledger, ACCESS_VERSION)?;
    if !is_delayed {
        return Ok(());
    }
    user.factor_counts_from_ms = ledger.time_ms.saturating_add(DELAY_MS);
    let fact = Fact {
        name: user.name.clone(),
        effective_at_ms: user.factor_counts_from_ms,
        ..policy::fact(SecurityEvent::OperatorFactorAdded)
    };
    for operator in ledger.view().operators()? {
        tell(ledger, &operator, fact.clone())?;
    }
    Ok(())
}
