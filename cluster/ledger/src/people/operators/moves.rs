//! Tells all operators when one of them moves or redirects funds in the panel (guarantee P13).

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{NotificationEvent, SecurityEvent, Settings};
use raftpool_proto::ledger::audit::Change;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::fees::bonus_of;
use crate::accounting::journal::waiting::{self, is_delaying, waiting_atomic};
use crate::recipients::outbox::kinds::security_payload;
use crate::recipients::outbox::notify_operators;
use crate::storage::error::CommandError;
use crate::storage::key;

/// Maximum number of a coin's changes that wait. A reversal may exceed it, so that an intruder cannot
/// prevent one.
pub const WAITING_MOVES_MAX: usize = 256;

/// Completes a command from the panel. `before` are the settings that it found.
pub(crate) fn announce(
    draft: &mut Draft<'_>,
    before: &Settings,
    body: &Body,
) -> Result<(), CommandError> {
    let redirected = match body {
        Body::ChangeSettings(_) => delay_settings(draft, before)?,
        _ => None,
    };
    let index = draft.entry.index;
    let moves = draft.view().waiting_moves()?;
    let own = moves.last().filter(|it| it.index == index);
    if own.is_some() && moves.len() > WAITING_MOVES_MAX && !matches!(body, Body::ReverseMove(_)) {
        let problem = format!(
            "cannot be added to {WAITING_MOVES_MAX} changes that wait: have them confirmed, or use \
             the command line"
        );
        return Err(invalid("change", problem).into());
    }
    let Some(amount_atomic) = audited_atomic(draft)?.or(own.map(waiting_atomic)) else {
        return Ok(());
    };
    let delaying = own.filter(|it| is_delaying(it));
    let kind = match redirected {
        Some(_) => SecurityEvent::FundsRedirected,
        None => SecurityEvent::FundsMoved,
    };
    let event = NotificationEvent {
        name: draft.author.to_owned(),
        text: redirected.unwrap_or_default().to_owned(),
        number: index,
        miner: delaying.map(|it| it.miner.clone()).unwrap_or_default(),
        amount_atomic,
        effective_at_ms: delaying.map_or(0, |it| it.until_ms),
        coin: draft.coin.id.field(),
        ..security_payload(kind)
    };
    notify_operators(draft, &event)
}

/// The next daily credit gives the fee recipients all fees, and a bonus gives the whole bonus pool to
/// those whom its rules select. Removing either redirects nothing. Returns what has changed.
fn delay_settings(
    draft: &mut Draft<'_>,
    before: &Settings,
) -> Result<Option<&'static str>, CommandError> {
    let after = draft.get_or_default(&key::settings())?;
    let recipients = &after.fee_recipients_bps;
    let changes_recipients = !recipients.is_empty() && *recipients != before.fee_recipients_bps;
    let changes_bonus = bonus_of(&after).is_some() && bonus_of(&after) != bonus_of(before);
    waiting::record(draft, |own| {
        (own.changes_fee_recipients, own.changes_bonus) = (changes_recipients, changes_bonus);
    })?;
    Ok(match (changes_recipients, changes_bonus) {
        (true, true) => Some("fee recipients and bonus rules"),
        (true, false) => Some("fee recipients"),
        (false, true) => Some("bonus rules"),
        (false, false) => None,
    })
}

/// Returns the amount that the running command has moved, if its audit entry records a move.
fn audited_atomic(draft: &Draft<'_>) -> Result<Option<u64>, CommandError> {
    let entry = draft.get_or_default(&key::audit(draft.entry.index))?;
    let amounts = entry.more.iter().chain([&entry]).filter_map(|it| match it.change.as_ref()? {
        Change::FundsMoved(moved) => Some(moved.amount_atomic),
        Change::MoveReversed(reversed) => Some(reversed.original.as_ref()?.amount_atomic),
        Change::BlockAdopted(block) => Some(block.amount_atomic),
        _ => None,
    });
    Ok(amounts.reduce(u64::saturating_add))
}
