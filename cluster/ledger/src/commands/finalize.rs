//! Finalizes a command version, and migrates the records that its rules affect.

pub(crate) mod hidden_miners;
mod second_factor;

use raftpool_proto::command::FinalizeVersion;
use raftpool_proto::ledger::FinalizedVersion;

use crate::accounting::check::{check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::earnings;
use crate::accounting::miners::queue;
use crate::payments::{closure, holds, payouts, sales};
use crate::storage::error::{ApplyError, CommandError};
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::version::{COMMAND_VERSION, Rule};

/// Raises the finalized version.
pub(crate) fn apply(
    draft: &mut Draft<'_>,
    command: &FinalizeVersion,
) -> Result<Outcome, CommandError> {
    let requested = command.version;
    if requested > COMMAND_VERSION {
        // Nodes that support this version will apply it, so this node must stop instead of
        // diverging.
        return Err(CommandError::Fatal(ApplyError::UnknownVersion { version: requested }));
    }
    if requested == 0 {
        return Err(invalid("version", "must be above 0").into());
    }
    check_reason(&command.reason)?;
    let proposed = command.term;
    let written = draft.entry.term;
    if proposed != written {
        return Err(Rejection::Fenced { proposed, written }.into());
    }
    let finalized = draft.view().finalized_version()?.version;
    if requested < finalized {
        return Err(Rejection::VersionLowered { provided: requested, finalized }.into());
    }
    raise(draft, requested, &command.reason)?;
    sales::inherited::step(draft)?;
    Ok(Outcome::Done)
}

/// Raises the finalized version to `version` if it is lower.
pub(crate) fn raise(draft: &mut Draft<'_>, version: u32, reason: &str) -> Result<(), CommandError> {
    let before = draft.view().finalized_version()?.version;
    if version <= before {
        return Ok(());
    }
    let starts = |rule: Rule| rule.applies_at(version) && !rule.applies_at(before);
    if starts(Rule::DestinationSignatures) {
        sales::inherited::start(draft)?;
    }
    // This must precede the new version, under which such a shortage would still last.
    if starts(Rule::LastingShortage) {
        draft.in_each_coin(sales::funds::forget_ended)?;
    }
    // This reads when the previous version was finalized.
    if starts(Rule::HiddenByDefault) {
        draft.in_each_coin(hidden_miners::hide)?;
    }
    let record = FinalizedVersion {
        version,
        index: draft.entry.index,
        time_ms: draft.time_ms,
        author: draft.author.to_owned(),
        reason: reason.to_owned(),
    };
    draft.put(key::finalized_version(), &record);
    if starts(Rule::PayeeSignatures) {
        crate::people::payees::consent::upgrade(draft)?;
    }
    if starts(Rule::PayoutQueue) {
        draft.in_each_coin(queue::start_review)?;
    }
    if starts(Rule::PasswordNames) {
        draft.in_each_coin(crate::mining::password_names::hide_existing)?;
    }
    if starts(Rule::NamesWithSecrets) {
        draft.in_each_coin(crate::mining::password_names::hide_suffixed)?;
    }
    if starts(Rule::SecondFactorByDefault) {
        draft.in_each_coin(second_factor::keep_optional)?;
    }
    if starts(Rule::HourlyEarnings) {
        earnings::start(draft);
    }
    if starts(Rule::DerivedClosure) {
        draft.in_each_coin(closure::saved_settings::restore)?;
    }
    if starts(Rule::NamedStops) {
        draft.in_each_coin(holds::name_existing)?;
        draft.in_each_coin(payouts::name_existing_pause)?;
    }
    Ok(())
}
