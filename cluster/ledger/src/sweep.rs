//! The leader's housekeeping, in steps that are small enough not to delay shares.

use crate::command::Sweep;
use crate::draft::Draft;
use crate::notices::{events, outbox, reports};
use crate::quota::DAY_MS;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::record::keys;
use crate::stop::Stop;
use crate::{Outcome, key, sales, users};

/// Maximum number of expired records of each kind that one step deletes.
const FORGOTTEN_MAX: usize = 256;

pub(crate) fn sweep(books: &mut Draft<'_>, _: &Sweep) -> Result<Outcome, Stop> {
    outbox::forget_old(books, FORGOTTEN_MAX)?;
    reports::forget_old(books, FORGOTTEN_MAX)?;
    let old = key::counts_before(books.time_ms / DAY_MS);
    for count in keys(books.state(), old, FORGOTTEN_MAX)? {
        books.delete(count);
    }
    events::tell_followers(books)?;
    users::life::review(books)?;
    sales::inherited::step(books)?;
    Ok(Outcome::Done)
}

/// Housekeeping queries.
impl LedgerView<'_> {
    /// Returns whether a `Sweep` proposed at `now_ms` would have any work to do.
    pub fn is_sweep_due(&self, now_ms: u64) -> ViewResult<bool> {
        Ok(self.outbox()?.events > 0
            || self.load(key::destination_review())?.is_some()
            || !keys(self.state, key::user_reviews_until(now_ms), 1)?.is_empty()
            || !keys(self.state, key::report_ends_until(now_ms), 1)?.is_empty()
            || !keys(self.state, key::counts_before(now_ms / DAY_MS), 1)?.is_empty()
            || !self.old_notices(now_ms, 1)?.is_empty())
    }
}
