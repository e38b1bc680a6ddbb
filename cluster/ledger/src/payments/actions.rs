//! The operator's action behind a journal entry.
//!
//! An entry's kind says how funds moved, and is the same for a credit and its reversal, or for a
//! payout that an operator rejected and one that the leader replaced. The audit log tells them apart.

use raftpool_proto::command::Account;
use raftpool_proto::ledger::EntryKind;
use raftpool_proto::ledger::audit::Change;

use crate::accounting::journal::net::entries_in;
use crate::accounting::journal::view::JournalEntry;
use crate::payments::sales;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};

/// What an operator did to a miner's balance or payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OperatorAction {
    Credit,
    CreditReversed,
    Debit,
    DebitReversed,
    FeesWithdrawn,
    WithdrawalReversed,
    PayoutRejected,
    PayoutCancelled,
    SaleRejected,
}

/// An operator's rejection or cancellation of a payout.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PayoutStop {
    pub author: String,
    pub is_rejection: bool,
}

impl LedgerView<'_> {
    /// Returns the action behind a line of an address's statement, if an operator caused it.
    pub fn action_of(&self, entry: &JournalEntry, address: &str) -> Result<Option<OperatorAction>> {
        use OperatorAction as Action;
        match entry.kind {
            EntryKind::FundsMoved | EntryKind::FeesPaid | EntryKind::PayoutReleased => {}
            EntryKind::SaleReturned => {
                let sale = self.sale_of_entry(entry, address)?;
                return Ok(sale.filter(sales::is_rejected).map(|_| Action::SaleRejected));
            }
            _ => return Ok(None),
        }
        let Some(change) = self.load(key::audit(entry.index))?.and_then(|it| it.change) else {
            return Ok(None);
        };
        Ok(match change {
            Change::FundsMoved(_) if entry.kind == EntryKind::FeesPaid => {
                Some(Action::FeesWithdrawn)
            }
            Change::FundsMoved(moved) if moved.to() == Account::Mature => Some(Action::Credit),
            Change::FundsMoved(_) => Some(Action::Debit),
            Change::MoveReversed(it) => self.reversal_action(it.index)?,
            Change::PayoutRejected(_) => Some(Action::PayoutRejected),
            Change::PayoutReleased(_) => Some(Action::PayoutCancelled),
            _ => None,
        })
    }

    /// Returns what it means for a miner to reverse the move at a log index, if that was to or from
    /// a balance.
    pub fn reversal_action(&self, index: u64) -> Result<Option<OperatorAction>> {
        if self.is_fee_withdrawal(index)? {
            return Ok(Some(OperatorAction::WithdrawalReversed));
        }
        let Some(Change::FundsMoved(moved)) =
            self.load(key::audit(index))?.and_then(|it| it.change)
        else {
            return Ok(None);
        };
        Ok(match (moved.from(), moved.to()) {
            (_, Account::Mature) => Some(OperatorAction::CreditReversed),
            (Account::Mature, _) => Some(OperatorAction::DebitReversed),
            _ => None,
        })
    }

    /// Returns who stopped a payout, or `None` unless an operator rejected or cancelled it.
    pub fn payout_stop(&self, id: u64) -> Result<Option<PayoutStop>> {
        let entries = entries_in(self.state, key::journals_of_payout(id))?;
        let Some(&(index, EntryKind::PayoutReleased)) = entries.last() else {
            return Ok(None);
        };
        let audit = self.load(key::audit(index))?.unwrap_or_default();
        let is_rejection = match audit.change {
            Some(Change::PayoutRejected(_)) => true,
            Some(Change::PayoutReleased(_)) => false,
            _ => return Ok(None),
        };
        Ok(Some(PayoutStop { author: audit.author, is_rejection }))
    }
}
