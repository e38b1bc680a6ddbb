//! The leader's housekeeping, in steps that are small enough not to delay shares.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::Sweep;

use crate::accounting::draft::Draft;
use crate::accounting::miners::queue;
use crate::payments::funds::waits;
use crate::payments::sales;
use crate::people::notifications::{followers, reports};
use crate::people::users;
use crate::recipients::outbox;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::keys;

/// Maximum number of expired records of each kind that one step deletes.
const DELETIONS_MAX: usize = 256;

pub(crate) fn sweep(draft: &mut Draft<'_>, _: &Sweep) -> Result<Outcome, CommandError> {
    outbox::remove_expired(draft, DELETIONS_MAX)?;
    reports::remove_expired(draft, DELETIONS_MAX)?;
    let old = key::counts_before(draft.time_ms / DAY_MS);
    for count in keys(draft.state(), old, DELETIONS_MAX)? {
        draft.delete(count);
    }
    draft.in_each_coin(queue::continue_review)?;
    draft.in_each_coin(waits::release_due)?;
    followers::process_events(draft)?;
    users::lifecycle::review(draft)?;
    sales::inherited::step(draft)?;
    Ok(Outcome::Done)
}

/// Housekeeping queries.
impl LedgerView<'_> {
    /// Returns whether a `Sweep` proposed at `now_ms` would have any work to do.
    pub fn is_sweep_due(&self, now_ms: u64) -> ViewResult<bool> {
        Ok(self.outbox()?.events > 0
            || self.is_queue_under_review()?
            || self.is_release_due(now_ms)?
            || self.load(key::destination_review())?.is_some()
            || !keys(self.state, key::user_reviews_until(now_ms), 1)?.is_empty()
            || !keys(self.state, key::report_ends_until(now_ms), 1)?.is_empty()
            || !keys(self.state, key::counts_before(now_ms / DAY_MS), 1)?.is_empty()
            || !self.expired_notifications(now_ms, 1)?.is_empty())
    }
}
