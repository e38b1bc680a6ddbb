//! Explains the moved funds in open payments to their approvers (guarantee P13).
//!
//! The amounts come from the miners' marks, so no sequence of commands can hide them. Their authors
//! and origins come from the audit log. Funds pass between miners through the pool's accounts, where
//! they mix, so a credit is attributed to the latest debits that no other credit has used.

use raftpool_proto::command::{Account, MoveFunds};
use raftpool_proto::ledger::audit::Change;

use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::hash;

/// Maximum number of audit entries that are searched.
const AUDITS_SEARCHED_MAX: usize = 2_000;

/// Funds that one operator has moved to an address.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Move {
    pub to: String,
    pub amount_atomic: u64,
    /// `None` if no recent audit entry names the address, as with a bonus.
    pub origin: Option<Origin>,
}

/// Who moved funds, and from where.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Origin {
    pub author: String,
    pub account: Account,
    /// The debited address, if the account is that of the miners' balances.
    pub miner: Option<String>,
}

impl LedgerView<'_> {
    /// Returns the moved funds in open payments, given as addresses and debits, largest first. If
    /// an address has several open payments, each is assumed to contain its moved funds.
    pub fn moves_in<'p>(
        &self,
        payments: impl IntoIterator<Item = (&'p str, u64)>,
    ) -> Result<Vec<Move>> {
        let mut marked = Vec::new();
        for (address, debit_atomic) in payments {
            let miner = self.load(key::miner(address))?.unwrap_or_default();
            if miner.moved_reserved_atomic > 0 {
                let reserved_atomic = debit_atomic.min(miner.moved_reserved_atomic);
                marked.push((address, reserved_atomic, miner.moved_atomic));
            }
        }
        let mut moves = Vec::new();
        if marked.is_empty() {
            return Ok(moves);
        }
        let mut trail = self.trail()?;
        let fee_recipients = self.settings()?.unwrap_or_default().fee_recipients_bps;
        for (address, mut remaining_atomic, mut later_atomic) in marked {
            // Moved funds that are still in the balance were credited after those in the payment.
            take(&mut trail.credits, &mut later_atomic, |it| it.to == address);
            let mut parts = trail.explain(address, &mut remaining_atomic);
            if fee_recipients.contains_key(address) {
                parts.extend(take(&mut trail.debits, &mut remaining_atomic, |_| true));
            }
            parts.push(Move { to: String::new(), amount_atomic: remaining_atomic, origin: None });
            for part in parts {
                merge(&mut moves, Move { to: address.to_owned(), ..part });
            }
        }
        moves.sort_by_key(|it| std::cmp::Reverse(it.amount_atomic));
        Ok(moves)
    }

    /// Replays the recent changes that were made in the panel.
    fn trail(&self) -> Result<Trail> {
        let mut trail = Trail::default();
        let audits = self.audits(None, AUDITS_SEARCHED_MAX)?.into_iter().rev();
        for audit in audits.filter(|audit| audit.author_id.is_some()) {
            for change in [audit.change].into_iter().chain(audit.more) {
                match self.transfer_of(change)? {
                    Some(it) if it.from() == Account::Mature => trail.debit(&audit.author, it),
                    Some(it) if it.to() == Account::Mature => trail.credit(&audit.author, it),
                    _ => {}
                }
            }
        }
        Ok(trail)
    }

    fn transfer_of(&self, change: Change) -> Result<Option<MoveFunds>> {
        Ok(match change {
            Change::FundsMoved(transfer) => Some(transfer),
            Change::MoveReversed(reversed) => {
                reversed.original.map(|it| MoveFunds { from: it.to, to: it.from, ..it })
            }
            Change::BlockAdopted(it) | Change::BlockConfirmed(it) => {
                self.block(&hash(&it.hash)?)?.map(|block| MoveFunds {
                    from: Account::Income.into(),
                    to: Account::Mature.into(),
                    miner: block.miner,
                    amount_atomic: it.amount_atomic,
                    ..MoveFunds::default()
                })
            }
            _ => None,
        })
    }
}

/// Operators' transfers from and to balances, oldest first.
#[derive(Default)]
struct Trail {
    /// Funds that are still in the pool's accounts. Their `to` is not used.
    debits: Vec<Move>,
    credits: Vec<Move>,
}

impl Trail {
    fn debit(&mut self, author: &str, transfer: MoveFunds) {
        let MoveFunds { miner, mut amount_atomic, .. } = transfer;
        // Funds that pass through an address keep their origin.
        let returned = take(&mut self.credits, &mut amount_atomic, |it| it.to == miner);
        self.debits.extend(returned.into_iter().filter(Move::is_from_miner));
        let origin =
            Origin { author: author.to_owned(), account: Account::Mature, miner: Some(miner) };
        self.debits.push(Move { to: String::new(), amount_atomic, origin: Some(origin) });
    }

    fn credit(&mut self, author: &str, transfer: MoveFunds) {
        let account = transfer.from();
        let MoveFunds { miner: to, mut amount_atomic, .. } = transfer;
        for debit in take(&mut self.debits, &mut amount_atomic, |_| account != Account::Income) {
            let origin = debit.origin.map(|it| Origin { author: author.to_owned(), ..it });
            self.credits.push(Move { to: to.clone(), amount_atomic: debit.amount_atomic, origin });
        }
        let origin = Origin { author: author.to_owned(), account, miner: None };
        self.credits.push(Move { to, amount_atomic, origin: Some(origin) });
    }

    /// Returns the latest credits of an address, and subtracts them from `amount_atomic`.
    fn explain(&mut self, address: &str, amount_atomic: &mut u64) -> Vec<Move> {
        let mut parts = Vec::new();
        for mut credit in take(&mut self.credits, amount_atomic, |it| it.to == address) {
            // An operator can pay from the pool's accounts first, and refill them afterwards.
            if let Some(Origin { author, account, miner: None }) = &credit.origin
                && *account != Account::Income
            {
                let is_refill =
                    |it: &Move| it.origin.as_ref().is_some_and(|it| it.author == *author);
                parts.extend(take(&mut self.debits, &mut credit.amount_atomic, is_refill));
            }
            parts.push(credit);
        }
        parts
    }
}

impl Move {
    fn is_from_miner(&self) -> bool {
        self.origin.as_ref().is_some_and(|origin| origin.miner.is_some())
    }
}

/// Removes up to `wanted_atomic` from the newest matching moves, and subtracts what it returns.
fn take(moves: &mut [Move], wanted_atomic: &mut u64, matches: impl Fn(&Move) -> bool) -> Vec<Move> {
    let mut taken = Vec::new();
    for source in moves.iter_mut().rev() {
        let amount_atomic = source.amount_atomic.min(*wanted_atomic);
        if amount_atomic > 0 && matches(source) {
            source.amount_atomic -= amount_atomic;
            *wanted_atomic -= amount_atomic;
            taken.push(Move { amount_atomic, ..source.clone() });
        }
    }
    taken
}

/// Adds up equal moves, so that splitting one does not make it look small.
fn merge(moves: &mut Vec<Move>, new: Move) {
    match moves.iter_mut().find(|it| it.to == new.to && it.origin == new.origin) {
        Some(same) => same.amount_atomic += new.amount_atomic,
        None if new.amount_atomic > 0 => moves.push(new),
        None => {}
    }
}
