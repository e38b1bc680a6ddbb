//! Refunds of paid sales.
//!
//! A recipient can refund a payment whenever the price favours them, and the pool may have
//! withdrawn the coins by then. The sale therefore stays paid, and an operator settles the refund
//! at the current price, using only coins that the pool has.

use raftpool_proto::ledger::{Reference, Refund};

use super::Sale;
use crate::accounting::check::require;
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::damaged;

/// Maximum number of sales with an unsettled refund in one listing.
const LISTED_MAX: usize = 256;

/// Returns the sale's refund that is waiting for an operator, if any.
pub fn unsettled_refund(sale: &Sale) -> Option<&Refund> {
    sale.refunds.last().filter(|it| it.settled_at_ms == 0)
}

/// Returns the total refunded for a sale, whether settled or not.
pub fn refunded_minor(sale: &Sale) -> u64 {
    sale.refunds.iter().map(|it| it.amount_minor).sum()
}

impl LedgerView<'_> {
    /// Returns the oldest sales with an unsettled refund.
    pub fn refunded_sales(&self) -> ViewResult<Vec<Sale>> {
        self.page(key::refunded_sales(), LISTED_MAX, |_, found| {
            let sale = self.sale(found.number)?;
            sale.ok_or_else(|| damaged("refund index"))
        })
    }
}

/// Records a cumulative refund of `total_minor`, where 0 means the whole payment. The caller saves
/// the sale.
pub(super) fn report(draft: &mut Draft<'_>, sale: &mut Sale, total_minor: u64) {
    let total_minor = match total_minor {
        0 => sale.net_minor,
        part_minor => part_minor.min(sale.net_minor),
    };
    let new_minor = total_minor.saturating_sub(refunded_minor(sale));
    if new_minor == 0 {
        return;
    }
    // Merging keeps a recipient from growing the record with many small refunds.
    match sale.refunds.last_mut().filter(|it| it.settled_at_ms == 0) {
        Some(refund) => refund.amount_minor += new_minor,
        None => sale.refunds.push(Refund {
            amount_minor: new_minor,
            reported_at_ms: draft.time_ms,
            ..Refund::default()
        }),
    }
    draft.put(key::refunded_sale(sale.id), &Reference { number: sale.id });
}

/// Drops the unsettled refund of a sale that an operator reverts. The caller saves the sale.
pub(super) fn discard(draft: &mut Draft<'_>, sale: &mut Sale) -> Result<(), CommandError> {
    require(
        sale.refunds.iter().all(|it| it.settled_at_ms == 0),
        "from",
        "a refund of the sale has been settled: correct the balance with `raftpool pool move`",
    )?;
    if sale.refunds.pop().is_some() {
        draft.delete(key::refunded_sale(sale.id));
    }
    Ok(())
}
