//! Payouts.

use raftpool_proto::ledger as row;
use row::payout::End;

use crate::command::Payee;
use crate::key;
use crate::payouts::day::{day_of, taken_on};
use crate::payouts::open::open_ids;
use crate::reader::{LedgerView, Result};
use crate::record::{damaged, hash};

/// A signed transaction of a payout; all variants of a payout carry the same nonce.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Variant {
    /// Its hash.
    pub tx_hash: [u8; 32],
    /// Its bytes, as they are sent; empty once the payout is pruned.
    pub tx: Vec<u8>,
    /// The network fee it pays.
    pub fee_atomic: u64,
    /// Topoheight of the balance it is proven against.
    pub reference_topoheight: u64,
    /// The key that proves the payment, if the coin has one. Only the operator and the payees may see it.
    pub coin_data: Vec<u8>,
}

/// Where a payout stands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PayoutStatus {
    /// Balances are in flight; nothing is signed, so nothing can have been sent.
    Reserved,
    /// At least one variant is stored and may have been sent.
    Signed,
    /// One variant is final.
    Confirmed {
        /// Which one.
        tx_hash: [u8; 32],
        /// The block that executed it.
        block_hash: [u8; 32],
        /// Its topoheight.
        topoheight: u64,
        /// Ledger time of the confirmation.
        confirmed_at_ms: u64,
    },
    /// Undone before anything was signed.
    Released {
        /// Why.
        reason: String,
    },
    /// Given up although signed: another transaction used its nonce, or an operator answers for it.
    Abandoned {
        /// Why.
        reason: String,
        /// Who gave it up.
        author: String,
        /// Ledger time of it.
        abandoned_at_ms: u64,
        /// Whether the nonce may be free, so that the next payout may carry it again.
        keeps_nonce: bool,
        /// Its transaction that was executed after all and that payouts were stopped for.
        executed_tx_hash: Option<[u8; 32]>,
    },
}

/// Who let a payout be signed that waited for it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Approval {
    /// The operator.
    pub author: String,
    /// Why.
    pub reason: String,
    /// Ledger time of it.
    pub approved_at_ms: u64,
}

/// A payout: one chain nonce, one list of payees, one or more variants of the transaction.
#[derive(Debug, Clone, PartialEq)]
pub struct Payout {
    /// Order of reservation, from 1.
    pub id: u64,
    /// The chain's account nonce it is bound to; its ID if it has inputs.
    pub nonce: u64,
    /// Who gets what.
    pub payees: Vec<Payee>,
    /// The signed transactions.
    pub variants: Vec<Variant>,
    /// Ledger time of the reservation.
    pub reserved_at_ms: u64,
    /// Where it stands.
    pub status: PayoutStatus,
    /// Whether it may only be signed when an operator has approved it.
    pub needs_approval: bool,
    /// Whether that takes two operators.
    pub needs_two_approvals: bool,
    /// The first of the two.
    pub first_approval: Option<Approval>,
    /// Who has let it be signed: of two, the second.
    pub approval: Option<Approval>,
    /// What it took from the pool's fees for the network fee; 0 when the payees bear that.
    pub pool_fee_budget_atomic: u64,
    /// On a chain without nonces, the wallet outputs that it may spend; every variant spends the first.
    pub inputs: Vec<[u8; 32]>,
    /// The chain's height when the inputs were chosen.
    pub reserved_height: u64,
}

impl Payout {
    /// The most that its transaction may cost.
    pub fn fee_budget_atomic(&self) -> u64 {
        let parts = self.payees.iter().map(|p| p.debit_atomic - p.transfer_atomic);
        parts.fold(self.pool_fee_budget_atomic, u64::saturating_add)
    }

    /// Whether it waits for an operator's approval.
    pub fn awaits_approval(&self) -> bool {
        self.status == PayoutStatus::Reserved && self.needs_approval && self.approval.is_none()
    }
}

/// Payouts. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// The payouts that are reserved or signed, oldest first.
    pub fn open_payouts(&self) -> Result<Vec<Payout>> {
        self.listed_payouts(open_ids(&self.payout_head()?))
    }

    /// The abandoned payouts whose anchor may be unspent. Their payees and inputs are available only to a
    /// payout with the same anchor.
    pub fn executable_abandoned_payouts(&self) -> Result<Vec<Payout>> {
        self.listed_payouts(self.payout_head()?.executable_abandoned_ids)
    }

    fn listed_payouts(&self, ids: Vec<u64>) -> Result<Vec<Payout>> {
        let read = |id| self.payout(id)?.ok_or_else(|| damaged("payout head"));
        ids.into_iter().map(read).collect()
    }

    /// The ID of the payout that has this transaction as a variant.
    pub fn payout_id_of(&self, tx_hash: &[u8; 32]) -> Result<Option<u64>> {
        Ok(self.load(key::variant_owner(tx_hash))?.map(|it| it.number))
    }

    /// Whether the newest reservation left payees out for lack of room.
    pub fn is_payout_round_unfinished(&self) -> Result<bool> {
        Ok(self.payout_head()?.is_round_unfinished)
    }

    /// The oldest payout that is reserved or signed.
    pub fn open_payout(&self) -> Result<Option<Payout>> {
        match self.payout_head()?.open_id {
            0 => Ok(None),
            id => self.payout(id),
        }
    }

    /// One payout.
    pub fn payout(&self, id: u64) -> Result<Option<Payout>> {
        let payout = self.load(key::payout(id))?;
        payout.map(|payout| self.whole_payout(payout)).transpose()
    }

    /// One payout, without its payees if those are pruned. It never reads the archive, on which sending
    /// payouts must not depend.
    pub fn stored_payout(&self, id: u64) -> Result<Option<Payout>> {
        let payout = self.load(key::payout(id))?;
        payout.map(|payout| self.read_payout(payout)).transpose()
    }

    /// Such payouts, newest first, below the id `before`.
    pub fn stored_payouts(&self, before: Option<u64>, limit: usize) -> Result<Vec<Payout>> {
        let range = key::payouts_below(before);
        self.page_back(range, limit, |_, payout| self.read_payout(payout))
    }

    /// Newest first, below the id `before`.
    pub fn payouts(&self, before: Option<u64>, limit: usize) -> Result<Vec<Payout>> {
        let range = key::payouts_below(before);
        self.page_back(range, limit, |_, payout| self.whole_payout(payout))
    }

    /// Payouts to one miner, newest first, below the id `before`.
    pub fn miner_payouts(
        &self,
        address: &str,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Vec<Payout>> {
        let range = key::miner_payouts_below(address, before);
        let mut ids = self.page_back(range, limit, |_, payout| Ok(payout.number))?;
        // An abandoned payout is never pruned, so the two lists can interleave.
        let miner = self.load(key::miner(address))?.unwrap_or_default().number;
        ids.extend(self.pruned_payout_ids(miner, before.unwrap_or(u64::MAX), limit)?);
        ids.sort_unstable();
        let read = |id| self.payout(id)?.ok_or_else(|| damaged("miner payout"));
        ids.into_iter().rev().take(limit).map(read).collect()
    }

    /// Whether payouts can only be resumed after a reconciliation with the chain.
    pub fn must_reconcile_payouts(&self) -> Result<bool> {
        let pause = self.load(key::pause())?;
        Ok(pause.is_some_and(|pause| pause.until_reconciled))
    }

    /// The reason, while payouts are paused.
    pub fn payouts_paused(&self) -> Result<Option<String>> {
        Ok(self.load(key::pause())?.map(|pause| pause.reason))
    }

    /// The id the next reservation must carry.
    pub fn next_payout_id(&self) -> Result<u64> {
        Ok(self.payout_head()?.last_id + 1)
    }

    /// The lowest nonce the next reservation may carry.
    pub fn payout_nonce_floor(&self) -> Result<u64> {
        Ok(self.payout_head()?.nonce_floor)
    }

    /// The account's next nonce that payouts were stopped for last, because no payout explains it;
    /// 0 when they never were.
    pub fn payout_unexplained_nonce(&self) -> Result<u64> {
        Ok(self.payout_head()?.unexplained_nonce)
    }

    /// Ledger time of the newest reservation; 0 when there was none.
    pub fn last_payout_ms(&self) -> Result<u64> {
        Ok(self.payout_head()?.last_reserved_ms)
    }

    /// What the payouts reserved on the day (UTC) of `time_ms` took from balances.
    pub fn payouts_taken_on_day_of(&self, time_ms: u64) -> Result<u64> {
        Ok(taken_on(&self.payout_head()?, day_of(time_ms)))
    }

    /// The IDs of the current wallet's abandoned payouts, oldest first.
    pub fn abandoned_payout_ids(&self) -> Result<Vec<u64>> {
        let first_id = self.wallet_history()?.first_payout_id;
        let mut ids = self.page(key::all_abandoned(), usize::MAX, |_, id| Ok(id.number))?;
        ids.retain(|id| *id >= first_id);
        Ok(ids)
    }

    fn payout_head(&self) -> Result<row::PayoutHead> {
        Ok(self.load(key::payout_head())?.unwrap_or_default())
    }

    fn whole_payout(&self, mut payout: row::Payout) -> Result<Payout> {
        if let Some(pruned) = payout.pruned {
            payout.payees = self.archived_payees(payout.id, pruned)?;
        }
        self.read_payout(payout)
    }

    fn read_payout(&self, payout: row::Payout) -> Result<Payout> {
        let range = key::variants(payout.id);
        let variants = self.page(range, usize::MAX, |_, variant| read_variant(variant))?;
        Ok(Payout {
            id: payout.id,
            nonce: payout.nonce,
            payees: payout.payees,
            status: match payout.end {
                None if variants.is_empty() => PayoutStatus::Reserved,
                None => PayoutStatus::Signed,
                Some(End::Confirmed(end)) => PayoutStatus::Confirmed {
                    tx_hash: hash(&end.tx_hash)?,
                    block_hash: hash(&end.block_hash)?,
                    topoheight: end.topoheight,
                    confirmed_at_ms: end.confirmed_at_ms,
                },
                Some(End::Released(end)) => PayoutStatus::Released { reason: end.reason },
                Some(End::Abandoned(end)) => PayoutStatus::Abandoned {
                    reason: end.reason,
                    author: end.author,
                    abandoned_at_ms: end.abandoned_at_ms,
                    keeps_nonce: end.keeps_nonce,
                    executed_tx_hash: match end.executed_tx_hash.is_empty() {
                        true => None,
                        false => Some(hash(&end.executed_tx_hash)?),
                    },
                },
            },
            needs_approval: payout.needs_approval,
            approval: payout.approval.map(read_approval),
            needs_two_approvals: payout.needs_two_approvals,
            first_approval: payout.first_approval.map(read_approval),
            pool_fee_budget_atomic: payout.pool_fee_budget_atomic,
            inputs: payout.inputs.iter().map(|it| hash(it)).collect::<Result<_>>()?,
            reserved_height: payout.reserved_height,
            variants,
            reserved_at_ms: payout.reserved_at_ms,
        })
    }
}

fn read_approval(approval: row::Approval) -> Approval {
    Approval {
        author: approval.author,
        reason: approval.reason,
        approved_at_ms: approval.approved_at_ms,
    }
}

fn read_variant(variant: row::Variant) -> Result<Variant> {
    Ok(Variant {
        tx_hash: hash(&variant.tx_hash)?,
        tx: variant.tx,
        coin_data: variant.coin_data,
        fee_atomic: variant.fee_atomic,
        reference_topoheight: variant.reference_topoheight,
    })
}
