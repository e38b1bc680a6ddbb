//! Sizes a payout's change to the backlog.
//!
//! Each open payout needs an output of its own, and its change is unusable until it is final. While
//! the wallet has fewer outputs than the backlog needs payouts, every payout therefore multiplies
//! its output by the missing factor. A pool without a backlog creates no additional outputs.

use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use raftpool_monero_chain::PAYEES_MAX;
use raftpool_monero_chain::wallet::Output;

use crate::rules::{PAYEES_PER_TRANSACTION, is_integrated};

/// Half of a transaction's outputs, so that at least as many payees share its fee.
const CHANGE_OUTPUTS_MAX: usize = 8;

/// The payouts that could be open at once if the wallet had outputs for all of them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Demand {
    pub(crate) payouts: u64,
    /// Their mean amount.
    pub(crate) payout_atomic: u64,
}

impl Demand {
    /// Counts the open payouts, and those that the head of the queue would fill.
    pub(crate) fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let settings = view.settings()?.unwrap_or_default();
        let payees_max = (settings.payout_payees_max as usize).clamp(1, PAYEES_PER_TRANSACTION);
        let open = view.open_payouts()?;
        let open_max = view.open_payouts_max()?;
        let room = open_max.saturating_sub(open.len()) * payees_max;
        let mut queue = view.payable(settings.payout_threshold_atomic, room)?;
        queue.retain(|(address, _)| *address != settings.pool_address);
        let alone = queue.iter().filter(|(address, _)| is_integrated(address)).count();
        let payouts = open.len() + alone + (queue.len() - alone).div_ceil(payees_max);
        let in_flight = open.iter().flat_map(|payout| &payout.payees).map(|it| it.debit_atomic);
        let queued = queue.iter().map(|(_, balance_atomic)| *balance_atomic);
        let total_atomic = in_flight.chain(queued).fold(0, u64::saturating_add);
        Ok(Self {
            payouts: payouts.min(open_max) as u64,
            payout_atomic: total_atomic / payouts.max(1) as u64,
        })
    }

    /// Returns the number of payees that leaves room for the change of an input of this amount.
    pub(crate) fn payees_max(self, outputs: &[Output], input_atomic: u64) -> usize {
        let parts = self.parts(outputs, input_atomic.saturating_sub(self.payout_atomic));
        (PAYEES_MAX as usize + 1 - parts).min(PAYEES_PER_TRANSACTION)
    }

    /// Returns the number of outputs for the change of a transaction, which is at least 1.
    pub(crate) fn change_outputs(
        self,
        outputs: &[Output],
        change_atomic: u64,
        payees: usize,
    ) -> usize {
        // The range proof is padded to a power of two, so outputs up to that add little to the fee.
        let cheap = (payees + 1).next_power_of_two() - payees;
        self.parts(outputs, change_atomic).min(cheap.max(2))
    }

    /// Returns the factor by which the outputs fall short, but only as many parts of the change as
    /// cover a payout each.
    fn parts(self, outputs: &[Output], change_atomic: u64) -> usize {
        // A large output serves one payout, and small ones serve one together.
        let usable = outputs.iter().map(|output| output.amount_atomic.min(self.payout_atomic));
        let usable_atomic = usable.fold(0, u64::saturating_add);
        let factor = self.payouts.saturating_mul(self.payout_atomic).div_ceil(usable_atomic.max(1));
        let parts = factor.min(change_atomic / self.payout_atomic.max(1));
        usize::try_from(parts).unwrap_or(usize::MAX).clamp(1, CHANGE_OUTPUTS_MAX)
    }
}
