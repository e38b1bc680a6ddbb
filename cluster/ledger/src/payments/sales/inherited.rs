//! Migrates destinations that were set before signatures were required.
//!
//! Each is reviewed once, in batches. The first batch runs during version finalization, and the
//! leader's sweeps process the rest.

use raftpool_proto::command::{SecurityEvent, UserState};
use raftpool_proto::ledger::{Consent, DestinationReview, User};

use super::destination::{report, slot};
use crate::accounting::draft::Draft;
use crate::recipients::policy::pending_until_ms;
use crate::recipients::user_records::store;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::{damaged, text};

/// The maximum number of destinations that one command reviews.
pub const REVIEW_BATCH_MAX: usize = 32;

/// Starts the review, unless there is nothing to review.
pub(crate) fn start(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let review = DestinationReview::default();
    if !next(draft, &review)?.is_empty() {
        draft.put(key::destination_review(), &review);
    }
    Ok(())
}

/// Continues the review, if one is in progress.
pub(crate) fn step(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let Some(review) = draft.get(&key::destination_review())? else {
        return Ok(());
    };
    let found = next(draft, &review)?;
    for (position, user_id) in &found {
        let mut user = store::find(draft, *user_id)?;
        if let Some(event) = classify(&mut user, &position.miner, draft.time_ms) {
            store::save(draft, &user)?;
            report(draft, &user, event, &position.miner, None)?;
        }
    }
    match found.get(REVIEW_BATCH_MAX - 1) {
        Some((last, _)) => draft.put(key::destination_review(), last),
        None => draft.delete(key::destination_review()),
    }
    Ok(())
}

/// Returns the next batch of destinations, each with its account ID.
fn next(
    draft: &Draft<'_>,
    after: &DestinationReview,
) -> Result<Vec<(DestinationReview, u64)>, CommandError> {
    let range = key::destination_users_after(after.coin, &after.miner);
    Ok(draft.view().page(range, REVIEW_BATCH_MAX, |found, owner| {
        let coin = key::number_after_kind(found).ok_or_else(|| damaged("destination index"))?;
        let miner = text(key::text_after_number(found))?;
        Ok((DestinationReview { coin, miner }, owner.number))
    })?)
}

/// Keeps an active destination, and requires a signature for any other. Returns the event to
/// report.
fn classify(user: &mut User, miner: &str, now_ms: u64) -> Option<SecurityEvent> {
    let is_suspended = user.state() == UserState::Suspended;
    let destination = slot(user, miner)?.as_mut()?;
    if destination.consent() != Consent::Inherited {
        return None;
    }
    // A waiting period without a session was imposed by a restore on an already active destination.
    let first_wait = destination.pending.filter(|it| it.session_id != 0);
    if pending_until_ms(first_wait, now_ms).is_some() {
        destination.set_consent(Consent::Awaited);
    } else if is_suspended {
        destination.set_consent(Consent::Lapsed);
    } else {
        return Some(SecurityEvent::DestinationKept);
    }
    Some(SecurityEvent::DestinationStopped)
}
