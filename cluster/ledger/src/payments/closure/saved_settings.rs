//! Closures before `Rule::DerivedClosure`, which overwrite the settings and save a copy.

use raftpool_proto::command::{ChangeSettings, Settings};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::coins::closing_settings;
use crate::accounting::draft::Draft;
use crate::accounting::miners::queue;
use crate::payments::settings_change;
use crate::storage::error::CommandError;
use crate::storage::key;

/// Stores the settings of a coin that closes, or of one that reopens with the `saved` copy.
pub(super) fn replace(
    draft: &mut Draft<'_>,
    current: &Settings,
    saved: Option<&Settings>,
    reason: &str,
) -> Result<(), CommandError> {
    let new = match saved {
        Some(saved) => reopened_settings(current, saved),
        None => closing_settings(current),
    };
    let change = ChangeSettings { settings: Some(new), reason: reason.to_owned(), replaces: None };
    settings_change::apply(draft, &change).map(drop)
}

/// Gives a closed coin the settings that reopening would restore, and deletes the copy. They are
/// checked when it reopens, because a finalization must not be rejected.
pub(crate) fn restore(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let Some(mut closure) = draft.get(&key::closure())? else {
        return Ok(());
    };
    let saved = closure.settings_before.take().unwrap_or_default();
    let settings = reopened_settings(&draft.get_or_default(&key::settings())?, &saved);
    draft.put(key::closure(), &closure);
    draft.put(key::settings(), &settings);
    audit(draft, "a closed coin keeps its own settings", row::audit::Change::Settings(settings))?;
    // An operator may have raised the threshold since the coin was closed.
    queue::start_review(draft)
}

/// Restores the settings that closing replaced, except those that an operator has changed since.
fn reopened_settings(current: &Settings, before: &Settings) -> Settings {
    let closing = closing_settings(before);
    let mut settings = current.clone();
    if current.payout_threshold_atomic == closing.payout_threshold_atomic {
        settings.payout_threshold_atomic = before.payout_threshold_atomic;
    }
    if current.payout_interval_ms == closing.payout_interval_ms {
        settings.payout_interval_ms = before.payout_interval_ms;
    }
    if current.network_fee_payer == closing.network_fee_payer {
        settings.network_fee_payer = before.network_fee_payer;
    }
    // An address is valid on only one network.
    if current.fee_recipients_bps.is_empty() && current.network == before.network {
        settings.fee_recipients_bps.clone_from(&before.fee_recipients_bps);
    }
    settings
}
