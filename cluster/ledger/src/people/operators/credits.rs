//! The manual credits in a payment that awaits approval, so that its approvers can reverse them.
//!
//! Coins in a balance have no identity. Earlier payments and debits are therefore taken to have
//! spent the credits first, oldest first.

use std::collections::BTreeMap;

use raftpool_proto::command::{Account, SaleState};
use raftpool_proto::ledger::Sale;
use raftpool_proto::ledger::audit::Change;
use raftpool_proto::ledger::payout::End;

use crate::payments::payouts::view::Payout;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};

/// Maximum number of audit entries that are searched.
const AUDITS_SEARCHED_MAX: usize = 2_000;
/// Maximum number of an address's payouts, and of its sales, that are searched. Older credits count
/// as paid.
const PAYMENTS_SEARCHED_MAX: usize = 64;

/// An operator's move of funds, or withdrawal of fees, to a miner's balance.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ManualCredit {
    /// Log index of the move, by which it is reversed.
    pub index: u64,
    pub time_ms: u64,
    pub author: String,
    pub reason: String,
    pub address: String,
    pub amount_atomic: u64,
    /// The part of the amount that is in the payment.
    pub part_atomic: u64,
}

/// Coins that have left a balance.
struct Outflow {
    time_ms: u64,
    amount_atomic: u64,
}

/// An address's recent manual changes, oldest first.
#[derive(Default)]
struct Moves {
    credits: Vec<ManualCredit>,
    debits: Vec<Outflow>,
}

impl LedgerView<'_> {
    /// Returns the manual credits in an open payout, largest part first.
    pub fn credits_in_payout(&self, payout: &Payout) -> Result<Vec<ManualCredit>> {
        let debits = payout.payees.iter().map(|it| (it.address.as_str(), it.debit_atomic));
        self.credits_in(&debits.collect(), payout.reserved_at_ms)
    }

    /// Returns the manual credits in an open sale, largest part first.
    pub fn credits_in_sale(&self, sale: &Sale) -> Result<Vec<ManualCredit>> {
        self.credits_in(&[(sale.miner.as_str(), sale.amount_atomic)].into(), sale.reserved_at_ms)
    }

    fn credits_in(
        &self,
        debits: &BTreeMap<&str, u64>,
        reserved_at_ms: u64,
    ) -> Result<Vec<ManualCredit>> {
        let mut found = Vec::new();
        for (address, moves) in self.manual_moves(debits, reserved_at_ms)? {
            let Moves { mut credits, debits: mut outflows } = moves;
            outflows.extend(self.recent_payments(&address)?);
            outflows.retain(|it| it.time_ms < reserved_at_ms);
            outflows.sort_by_key(|it| it.time_ms);
            for Outflow { time_ms, mut amount_atomic } in outflows {
                for credit in credits.iter_mut().filter(|it| it.time_ms < time_ms) {
                    let spent_atomic = credit.part_atomic.min(amount_atomic);
                    credit.part_atomic -= spent_atomic;
                    amount_atomic -= spent_atomic;
                }
            }
            let mut room_atomic = debits.get(address.as_str()).copied().unwrap_or_default();
            for credit in &mut credits {
                credit.part_atomic = credit.part_atomic.min(room_atomic);
                room_atomic -= credit.part_atomic;
            }
            found.extend(credits.into_iter().filter(|it| it.part_atomic > 0));
        }
        found.sort_by_key(|it| std::cmp::Reverse(it.part_atomic));
        Ok(found)
    }

    /// Returns the moves up to `until_ms` that concern the payees, unless reversed or waiting.
    fn manual_moves(
        &self,
        payees: &BTreeMap<&str, u64>,
        until_ms: u64,
    ) -> Result<BTreeMap<String, Moves>> {
        let mut by_address = BTreeMap::<String, Moves>::new();
        for audit in self.audits(None, AUDITS_SEARCHED_MAX)?.into_iter().rev() {
            let Change::FundsMoved(moved) = audit.change else {
                continue;
            };
            if audit.time_ms > until_ms
                || !payees.contains_key(moved.miner.as_str())
                || self.reversal_of(audit.index)?.is_some()
                || self.waiting_move(audit.index)?.is_some_and(|it| it.balance_atomic > 0)
            {
                continue;
            }
            // A withdrawal of fees has one move for each account.
            let further = audit.more.iter().map(|change| match change {
                Change::FundsMoved(it) => it.amount_atomic,
                _ => 0,
            });
            let amount_atomic = further.fold(moved.amount_atomic, u64::saturating_add);
            let moves = by_address.entry(moved.miner.clone()).or_default();
            if moved.to() == Account::Mature {
                moves.credits.push(ManualCredit {
                    index: audit.index,
                    time_ms: audit.time_ms,
                    author: audit.author,
                    reason: audit.reason,
                    address: moved.miner,
                    amount_atomic,
                    part_atomic: amount_atomic,
                });
            } else {
                moves.debits.push(Outflow { time_ms: audit.time_ms, amount_atomic });
            }
        }
        Ok(by_address)
    }

    /// Returns the payments that have taken coins from a balance. Where the search ends, or the
    /// amounts are only in the archive, a payment takes everything.
    fn recent_payments(&self, address: &str) -> Result<Vec<Outflow>> {
        let everything = |time_ms| Outflow { time_ms, amount_atomic: u64::MAX };
        let mut outflows = Vec::new();
        let range = key::miner_payouts_below(address, None);
        let mut ids = self.page_rev(range, PAYMENTS_SEARCHED_MAX, |_, it| Ok(it.number))?;
        let last_id = ids.get(PAYMENTS_SEARCHED_MAX - 1).copied();
        let number = self.load(key::miner(address))?.unwrap_or_default().number;
        ids.extend(self.pruned_payout_ids(number, u64::MAX, 1)?.into_iter().max());
        for id in ids {
            let payout = self.load(key::payout(id))?.unwrap_or_default();
            let time_ms = payout.reserved_at_ms;
            if payout.pruned.is_some() || Some(id) == last_id {
                outflows.push(everything(time_ms));
            } else if matches!(payout.end, None | Some(End::Confirmed(_))) {
                let own = payout.payees.iter().filter(|it| it.address == address);
                outflows.extend(own.map(|it| Outflow { time_ms, amount_atomic: it.debit_atomic }));
            }
        }
        let sales = self.miner_sales(address, None, PAYMENTS_SEARCHED_MAX)?;
        outflows
            .extend(sales.get(PAYMENTS_SEARCHED_MAX - 1).map(|it| everything(it.reserved_at_ms)));
        for sale in sales {
            if !matches!(sale.state(), SaleState::Returned | SaleState::Reversed) {
                let (time_ms, amount_atomic) = (sale.reserved_at_ms, sale.amount_atomic);
                outflows.push(Outflow { time_ms, amount_atomic });
            }
        }
        Ok(outflows)
    }
}
