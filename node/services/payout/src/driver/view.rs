//! A read-only view of the driver's state: the slots of open payouts and the excluded payees.
//!
//! It is updated after each step and does not affect the driver.

use std::collections::BTreeSet;

use crate::chain::slots::NonceInfo;
use crate::plan::quarantine::PayeeIsolation;

#[derive(Debug, Clone, Default)]
pub struct DriverView {
    /// Whether this node was the leader at the latest step.
    pub(crate) is_leading: bool,
    /// The slots of the signed open payouts, oldest first.
    pub(crate) slots: Vec<NonceInfo>,
    /// Abandoned payouts that can no longer execute.
    pub(crate) defunct: BTreeSet<u64>,
    pub(crate) isolation: PayeeIsolation,
}
