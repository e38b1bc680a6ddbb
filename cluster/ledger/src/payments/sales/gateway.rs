//! Pausing a payment provider and recording reconciliations with it.
//!
//! A restore loses the end of the ledger, and with it sales that the provider may have paid. Until
//! a reconciliation of this *lost period* finds no differences, the provider cannot resume. Nor can
//! on-chain payouts, unless an operator waives the reconciliation for them.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{
    PauseGateway, Provider, ReconcileGateway, StopKind, WaiveReconciliation,
};

use super::settings::is_offered;
use super::{
    Gateway, GatewayEvent, PROVIDERS, check_provider, funds, provider_title, record_audit,
};
use crate::accounting::check::{REASON_BYTES_MAX, check_reason, invalid, require};
use crate::accounting::draft::Draft;
use crate::payments::payouts::pause_for;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::text::sanitize;
use crate::storage::version::Rule;

/// Maximum number of differences in one reconciliation report.
pub const DIFFERENCES_MAX: usize = 32;
/// How far back to search for lost sales if there is no restore to bound the period.
const DEFAULT_LOOKBACK_MS: u64 = 30 * DAY_MS;

/// A provider's state in one coin, which [`Gateway`] stores as flags.
#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Running,
    /// Paused until an operator resumes it.
    Paused,
    /// Paused, and its lost period is not reconciled. Once it is, the provider is [`Self::Paused`].
    Unreconciled,
}

impl State {
    fn of(gateway: &Gateway) -> Self {
        if gateway.must_reconcile {
            Self::Unreconciled
        } else if gateway.is_paused {
            Self::Paused
        } else {
            Self::Running
        }
    }
}

/// Pauses or resumes a provider.
///
/// All coins share one provider account, so a pause applies to every coin that sells through it.
/// Coins are resumed individually, because each may have been paused for a different reason.
pub(crate) fn pause(
    draft: &mut Draft<'_>,
    command: &PauseGateway,
) -> Result<Outcome, CommandError> {
    pause_in_coin(draft, command)?;
    if command.paused && !command.until_reconciled && draft.has_rule(Rule::UrgentGatewayPause)? {
        let provider = command.provider();
        draft.in_each_coin(|coin| {
            let open = coin.view().open_sales()?;
            let gateway_settings = coin.view().gateway_settings()?;
            if is_offered(&gateway_settings, provider)
                || open.iter().any(|it| it.provider() == provider)
            {
                pause_in_coin(coin, command)?;
            }
            Ok(())
        })?;
    }
    Ok(Outcome::Done)
}

fn pause_in_coin(draft: &mut Draft<'_>, command: &PauseGateway) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let provider = check_provider(command.provider)?;
    let mut gateway = draft.view().gateway(provider)?;
    match (State::of(&gateway), command.paused) {
        (State::Running | State::Paused, true) if command.until_reconciled => {
            let kept_until_ms = draft.view().last_restore()?.map(|it| it.kept_until_ms);
            let since_ms =
                kept_until_ms.unwrap_or(draft.time_ms.saturating_sub(DEFAULT_LOOKBACK_MS));
            require_reconciliation(draft, provider, since_ms, &command.reason)?;
        }
        (State::Running, true) | (State::Paused, false) => {
            let reason = command.paused.then_some(command.reason.as_str());
            set_pause(&mut gateway, reason, draft.time_ms);
            draft.put(key::gateway_of(provider), &gateway);
        }
        (State::Running, false) | (State::Paused | State::Unreconciled, true) => {
            return Ok(Outcome::Done);
        }
        (State::Unreconciled, false) => {
            let problem =
                "the restored ledger may be missing sales: run `raftpool gateway reconcile` first";
            return Err(invalid("paused", problem).into());
        }
    }
    let (event, done) = if command.paused {
        (GatewayEvent::Paused, "paused")
    } else {
        (GatewayEvent::Resumed, "resumed")
    };
    let summary = format!("{} {done}", provider_title(provider));
    record_audit(draft, ("pause_gateway", event), None, summary, &command.reason)?;
    Ok(Outcome::Done)
}

fn set_pause(gateway: &mut Gateway, reason: Option<&str>, now_ms: u64) {
    gateway.is_paused = reason.is_some();
    gateway.reason = reason.unwrap_or_default().to_owned();
    gateway.paused_at_ms = if gateway.is_paused { now_ms } else { 0 };
}

/// Pauses the provider's sales and on-chain payouts until reconciliation. A lost sale may have paid
/// any balance, because its destination may also have been set during the lost period.
pub(super) fn require_reconciliation(
    draft: &mut Draft<'_>,
    provider: Provider,
    since_ms: u64,
    reason: &str,
) -> Result<(), CommandError> {
    let mut gateway = draft.view().gateway(provider)?;
    // A second restore extends a lost period that is not reconciled yet.
    gateway.lost_since_ms =
        if gateway.must_reconcile { gateway.lost_since_ms.min(since_ms) } else { since_ms };
    (gateway.lost_until_ms, gateway.waived_until_ms) = (draft.time_ms, 0);
    (gateway.must_reconcile, gateway.holds_payouts) = (true, true);
    set_pause(&mut gateway, Some(reason), draft.time_ms);
    draft.put(key::gateway_of(provider), &gateway);
    if draft.view().payouts_paused()?.is_none() {
        let reason = "the ledger must be reconciled with the payment gateways";
        pause_for(draft, StopKind::Restore, reason.to_owned(), false)?;
    }
    Ok(())
}

/// Rejects resuming on-chain payouts while they wait for any provider's reconciliation.
pub(crate) fn check_payouts_may_resume(draft: &Draft<'_>) -> Result<(), CommandError> {
    for provider in PROVIDERS {
        if draft.view().gateway(provider)?.holds_payouts {
            let problem = format!(
                "the restored ledger may be missing sales that {} has paid: reconcile that gateway \
                 first, or waive its reconciliation",
                provider_title(provider)
            );
            return Err(invalid("paused", problem).into());
        }
    }
    Ok(())
}

/// Records a comparison with the provider's records. Differences pause a running provider, and
/// agreement about the whole lost period allows an unreconciled one to be resumed.
pub(crate) fn reconcile(
    draft: &mut Draft<'_>,
    command: &ReconcileGateway,
) -> Result<Outcome, CommandError> {
    let provider = check_provider(command.provider)?;
    let now_ms = draft.time_ms;
    let title = provider_title(provider);
    let is_past = command.since_ms <= command.until_ms && command.until_ms <= now_ms;
    require(is_past, "until_ms", "must be between since_ms and the present")?;
    // Sanitize and truncate the lines instead of rejecting them, so that bad text cannot prevent
    // the pause.
    let line = |text: &String| {
        let text = sanitize(text);
        text[..text.floor_char_boundary(REASON_BYTES_MAX)].to_owned()
    };
    let differences = Vec::from_iter(command.differences.iter().take(DIFFERENCES_MAX).map(line));
    let mut gateway = draft.view().gateway(provider)?;
    let state = State::of(&gateway);
    let covers_lost_period =
        command.since_ms <= gateway.lost_since_ms && gateway.lost_until_ms <= command.until_ms;
    if state == State::Running && !differences.is_empty() {
        let reason = "the ledger and the provider's records differ";
        set_pause(&mut gateway, Some(reason), now_ms);
        record_audit(
            draft,
            ("reconcile_gateway", GatewayEvent::Paused),
            None,
            format!("{title} paused"),
            reason,
        )?;
    } else if state == State::Unreconciled && differences.is_empty() && covers_lost_period {
        (gateway.must_reconcile, gateway.holds_payouts) = (false, false);
        (gateway.lost_since_ms, gateway.lost_until_ms) = (0, 0);
        gateway.waived_until_ms = 0;
        let reason = "the ledger and the provider's records agree";
        record_audit(
            draft,
            ("reconcile_gateway", GatewayEvent::Reconciled),
            None,
            format!("{title} reconciled"),
            reason,
        )?;
    }
    gateway.reconciliation = Some(ReconcileGateway { differences, ..*command });
    gateway.reconciled_at_ms = now_ms;
    draft.put(key::gateway_of(provider), &gateway);
    if draft.has_rule(Rule::LastingShortage)? {
        funds::forget_ended(draft)?;
    }
    Ok(Outcome::Done)
}

/// Lets on-chain payouts resume without the provider's reconciliation, and accepts the differences
/// that were reported last. The provider remains unreconciled.
pub(crate) fn waive(
    draft: &mut Draft<'_>,
    command: &WaiveReconciliation,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let provider = check_provider(command.provider)?;
    let mut gateway = draft.view().gateway(provider)?;
    let title = provider_title(provider);
    let until_ms = waivable_until_ms(&gateway);
    let accepts_differences = until_ms > gateway.waived_until_ms;
    let summary = match (gateway.holds_payouts, accepts_differences) {
        (false, false) => return Ok(Outcome::Done),
        (true, false) => format!("on-chain payouts no longer wait for {title}"),
        (_, true) => {
            format!("differences with {title} waived; on-chain payouts do not wait for it")
        }
    };
    gateway.holds_payouts = false;
    gateway.waived_until_ms = gateway.waived_until_ms.max(until_ms);
    draft.put(key::gateway_of(provider), &gateway);
    record_audit(
        draft,
        ("waive_reconciliation", GatewayEvent::ReconciliationWaived),
        None,
        summary,
        &command.reason,
    )?;
    Ok(Outcome::Done)
}

/// Returns the end of the period whose differences an operator can accept, or 0 if there is none.
/// Only differences that were reported since the restore can be accepted.
fn waivable_until_ms(gateway: &Gateway) -> u64 {
    let is_since_restore = State::of(gateway) == State::Unreconciled
        && gateway.reconciled_at_ms >= gateway.lost_until_ms;
    match &gateway.reconciliation {
        Some(latest) if is_since_restore && !latest.differences.is_empty() => latest.until_ms,
        _ => 0,
    }
}
