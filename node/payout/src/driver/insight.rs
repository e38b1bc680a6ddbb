//! What the driver lets others see of its memory: what the chain says of the open payout's slot, and
//! whom it leaves out.
//!
//! Taken after each step; none of it matters for what the driver does.

use std::collections::BTreeSet;

use crate::chain::slots::NonceFacts;
use crate::plan::suspicion::Suspicion;

/// The driver's memory as others see it.
#[derive(Debug, Clone, Default)]
pub struct Insight {
    /// Whether the driver leads, as of its newest step.
    pub(crate) is_leading: bool,
    /// Of the signed open payouts, oldest first.
    pub(crate) slots: Vec<NonceFacts>,
    /// Abandoned payouts that can no longer execute.
    pub(crate) defunct: BTreeSet<u64>,
    pub(crate) suspicion: Suspicion,
}
