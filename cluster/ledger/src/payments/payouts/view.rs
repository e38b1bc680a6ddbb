//! Payout queries.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_proto::command::Payee;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::Approval;
use row::payout::End;

use super::confirm::payee_fees;
use super::daily_limit::{day_of, used_on};
use super::open::open_ids;
use crate::accounting::miners::load_intact;
use crate::accounting::payout_order::payable_atomic;
use crate::payments::large::RecentPayee;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, each, hash};
use crate::storage::state::Direction;
use crate::storage::version::Rule;

/// A signed transaction for a payout. All variants of a payout have the same nonce.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Variant {
    pub tx_hash: [u8; 32],
    /// The serialized transaction. Empty once the payout is pruned.
    pub tx: Vec<u8>,
    /// Network fee.
    pub fee_atomic: u64,
    /// Topoheight of the balance that the transaction is proven against.
    pub reference_topoheight: u64,
    /// Payment proof key, if the coin has one. Must be visible only to the operator and the payees.
    pub coin_data: Vec<u8>,
}

/// Lifecycle state of a payout.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PayoutStatus {
    /// Balances are in flight. Nothing is signed yet, so nothing can have been sent.
    Reserved,
    /// At least one variant is stored and may have been sent.
    Signed,
    /// One variant is final.
    Confirmed {
        /// Hash of the confirmed variant.
        tx_hash: [u8; 32],
        /// Hash of the block that executed the transaction.
        block_hash: [u8; 32],
        topoheight: u64,
        /// Ledger time of the confirmation.
        confirmed_at_ms: u64,
    },
    /// Cancelled before anything was signed.
    Released { reason: String },
    /// Abandoned after signing, because another transaction used its nonce or by an operator's
    /// decision.
    Abandoned {
        reason: String,
        author: String,
        /// Ledger time at which the payout was abandoned.
        abandoned_at_ms: u64,
        /// Whether the nonce may still be unused, in which case the next payout can reuse it.
        keeps_nonce: bool,
        /// Hash of a variant that executed despite the abandonment and caused payouts to be paused.
        executed_tx_hash: Option<[u8; 32]>,
    },
}

// No match has a wildcard, so that a new state does not compile until each of them covers it.
impl PayoutStatus {
    /// Returns whether the payout is open and has no transaction yet.
    pub fn is_reserved(&self) -> bool {
        match self {
            Self::Reserved => true,
            Self::Signed
            | Self::Confirmed { .. }
            | Self::Released { .. }
            | Self::Abandoned { .. } => false,
        }
    }

    /// Returns whether the payout is open and has a transaction that may have been sent.
    pub fn is_signed(&self) -> bool {
        match self {
            Self::Signed => true,
            Self::Reserved
            | Self::Confirmed { .. }
            | Self::Released { .. }
            | Self::Abandoned { .. } => false,
        }
    }

    /// Returns whether the payees have been paid.
    pub fn is_confirmed(&self) -> bool {
        self.confirmation().is_some()
    }

    /// Returns the hash of the transaction that has paid the payees, and the ledger time of its
    /// confirmation in milliseconds.
    pub fn confirmation(&self) -> Option<([u8; 32], u64)> {
        match self {
            Self::Confirmed { tx_hash, confirmed_at_ms, .. } => Some((*tx_hash, *confirmed_at_ms)),
            Self::Reserved | Self::Signed | Self::Released { .. } | Self::Abandoned { .. } => None,
        }
    }
}

/// A payout: one chain nonce, one list of payees, one or more variants of the transaction.
#[derive(Debug, Clone, PartialEq)]
pub struct Payout {
    /// Sequential ID in order of reservation, starting at 1.
    pub id: u64,
    /// The account nonce that the payout is bound to. Equals the ID if the payout has inputs.
    pub nonce: u64,
    pub payees: Vec<Payee>,
    /// The signed transactions.
    pub variants: Vec<Variant>,
    /// Ledger time of the reservation.
    pub reserved_at_ms: u64,
    pub status: PayoutStatus,
    /// Whether signing requires an operator's approval.
    pub needs_approval: bool,
    /// Whether approval requires two operators.
    pub needs_two_approvals: bool,
    /// The first approval, if two are required.
    pub first_approval: Option<Approval>,
    /// The approval that allowed signing. If two are required, this is the second.
    pub approval: Option<Approval>,
    /// Amount set aside from the pool's fees for the network fee, or 0 if the payees pay it.
    pub pool_fee_budget_atomic: u64,
    /// The wallet outputs that the payout may spend, on a chain without nonces. Every variant
    /// spends the first.
    pub inputs: Vec<[u8; 32]>,
    /// Chain height at which the inputs were selected.
    pub reserved_height: u64,
}

impl Payout {
    /// Returns the maximum network fee that the transaction may pay.
    pub fn fee_budget_atomic(&self) -> u64 {
        let parts = self.payees.iter().map(|p| p.debit_atomic - p.transfer_atomic);
        parts.fold(self.pool_fee_budget_atomic, u64::saturating_add)
    }

    /// Returns the network fee of the confirmed variant.
    pub fn fee_atomic(&self) -> Option<u64> {
        let (tx_hash, _) = self.status.confirmation()?;
        let variant = self.variants.iter().find(|variant| variant.tx_hash == tx_hash)?;
        Some(variant.fee_atomic)
    }

    /// Returns each payee's part of the network fee, or `None` unless a confirmed variant paid it.
    pub fn payee_fees_atomic(&self) -> Option<Vec<u64>> {
        fees_of(self.payees.clone(), self.pool_fee_budget_atomic, self.fee_atomic()?)
    }

    /// Returns a payee's part of the network fee, or `None` unless a confirmed variant paid it.
    pub fn payee_fee_atomic(&self, address: &str) -> Option<u64> {
        let position = self.payees.iter().position(|payee| payee.address == address)?;
        self.payee_fees_atomic()?.get(position).copied()
    }

    pub fn awaits_approval(&self) -> bool {
        self.status.is_reserved() && self.needs_approval && self.approval.is_none()
    }
}

/// Payout queries.
impl LedgerView<'_> {
    /// Returns the payees of the open and confirmed payouts that follow the newest one that was
    /// confirmed by `time_ms`.
    pub(crate) fn recent_payees(&self, time_ms: u64) -> Result<BTreeMap<String, RecentPayee>> {
        let mut recent = BTreeMap::<String, RecentPayee>::new();
        each(self.state, key::payouts_below(None), Direction::Descending, |_, payout| {
            match payout.end {
                Some(End::Confirmed(end)) if end.confirmed_at_ms <= time_ms => {
                    return Ok(ControlFlow::Break(()));
                }
                None | Some(End::Confirmed(_)) => {
                    for payee in payout.payees {
                        let sum = &mut recent.entry(payee.address).or_default().debits;
                        *sum = sum.saturating_add(payee.debit_atomic);
                    }
                }
                Some(End::Released(_) | End::Abandoned(_)) => {}
            }
            Ok(ControlFlow::Continue(()))
        })?;
        for (address, payee) in &mut recent {
            payee.balance = load_intact(self.state, address)?.as_ref().map_or(0, payable_atomic);
        }
        Ok(recent)
    }

    /// Returns the reserved and signed payouts, oldest first.
    pub fn open_payouts(&self) -> Result<Vec<Payout>> {
        self.payouts_by_id(open_ids(&self.payout_head()?))
    }

    /// Returns whether an unsigned payout must be cancelled, because it has coins that were debited
    /// since its reservation. A reopened payout keeps its slot, and is replanned instead.
    pub fn is_payout_debited(&self, id: u64) -> Result<bool> {
        let payout = self.load(key::payout(id))?.unwrap_or_default();
        for payee in payout.payees.iter().filter(|_| !payout.is_reopened) {
            if self.is_debited(&payee.address)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns whether an address's waiting payments have coins that it no longer owns. Only a
    /// balance can be reserved, so any debt is newer than they are.
    pub fn is_debited(&self, address: &str) -> Result<bool> {
        // A credit that still waits does not make up for a debit.
        let is_short = |it: row::Miner| it.debt_atomic > 0 || it.waiting_atomic > it.balance_atomic;
        Ok(self.load(key::miner(address))?.is_some_and(is_short)
            && self.has_rule(Rule::UndonePayments)?)
    }

    fn payouts_by_id(&self, ids: Vec<u64>) -> Result<Vec<Payout>> {
        let read = |id| self.payout(id)?.ok_or_else(|| damaged("payout head"));
        ids.into_iter().map(read).collect()
    }

    /// Returns the ID of the payout that has this transaction as a variant.
    pub fn payout_id_of(&self, tx_hash: &[u8; 32]) -> Result<Option<u64>> {
        Ok(self.load(key::variant_owner(tx_hash))?.map(|it| it.number))
    }

    /// Returns the oldest reserved or signed payout.
    pub fn open_payout(&self) -> Result<Option<Payout>> {
        match self.payout_head()?.open_id {
            0 => Ok(None),
            id => self.payout(id),
        }
    }

    /// Returns a payout, reading its payees from the archive if they were pruned.
    pub fn payout(&self, id: u64) -> Result<Option<Payout>> {
        let payout = self.load(key::payout(id))?;
        payout.map(|payout| self.read_with_archive(payout)).transpose()
    }

    /// Returns a payout, without its payees if they were pruned. Never reads the archive, because
    /// sending payouts must not depend on it.
    pub fn stored_payout(&self, id: u64) -> Result<Option<Payout>> {
        let payout = self.load(key::payout(id))?;
        payout.map(|payout| self.read_payout(payout)).transpose()
    }

    /// Lists payouts with IDs below `before`, newest first, without reading the archive.
    pub fn stored_payouts(&self, before: Option<u64>, limit: usize) -> Result<Vec<Payout>> {
        let range = key::payouts_below(before);
        self.page_rev(range, limit, |_, payout| self.read_payout(payout))
    }

    /// Lists payouts with IDs below `before`, newest first.
    pub fn payouts(&self, before: Option<u64>, limit: usize) -> Result<Vec<Payout>> {
        let range = key::payouts_below(before);
        self.page_rev(range, limit, |_, payout| self.read_with_archive(payout))
    }

    /// Lists a miner's payouts with IDs below `before`, newest first.
    pub fn miner_payouts(
        &self,
        address: &str,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Vec<Payout>> {
        self.payouts_by_id(self.miner_payout_ids(address, before, limit)?)
    }

    /// Lists the IDs of a miner's payouts below `before`, newest first.
    pub fn miner_payout_ids(
        &self,
        address: &str,
        before: Option<u64>,
        limit: usize,
    ) -> Result<Vec<u64>> {
        let range = key::miner_payouts_below(address, before);
        let mut ids = self.page_rev(range, limit, |_, payout| Ok(payout.number))?;
        // An abandoned payout is never pruned, so the two lists can interleave.
        let miner = self.load(key::miner(address))?.unwrap_or_default().number;
        ids.extend(self.pruned_payout_ids(miner, before.unwrap_or(u64::MAX), limit)?);
        ids.sort_unstable();
        Ok(ids.into_iter().rev().take(limit).collect())
    }

    /// Returns the reasons of all pauses if payouts are paused.
    pub fn payouts_paused(&self) -> Result<Option<String>> {
        Ok(self.load(key::pause())?.map(|pause| pause.reason))
    }

    /// Returns the ID that the next reservation must use.
    pub fn next_payout_id(&self) -> Result<u64> {
        Ok(self.payout_head()?.last_id + 1)
    }

    /// Returns the lowest nonce that the next reservation may use.
    pub fn payout_nonce_floor(&self) -> Result<u64> {
        Ok(self.payout_head()?.nonce_floor)
    }

    /// Returns the account's next nonce as of the last time payouts were paused because no payout
    /// explained it, or 0 if that never happened.
    pub fn payout_unexplained_nonce(&self) -> Result<u64> {
        Ok(self.payout_head()?.unexplained_nonce)
    }

    /// Returns the ledger time of the latest reservation, or 0 if there was none.
    pub fn last_payout_ms(&self) -> Result<u64> {
        Ok(self.payout_head()?.last_reserved_ms)
    }

    /// Returns the total debited by payouts reserved on the UTC day of `time_ms`.
    pub fn payout_debits_on_day(&self, time_ms: u64) -> Result<u64> {
        Ok(used_on(&self.payout_head()?, day_of(time_ms)))
    }

    /// Returns the IDs of the current wallet's abandoned payouts, oldest first.
    pub fn abandoned_payout_ids(&self) -> Result<Vec<u64>> {
        let first_id = self.wallet_history()?.first_payout_id;
        let mut ids = self.page(key::all_abandoned(), usize::MAX, |_, id| Ok(id.number))?;
        ids.retain(|id| *id >= first_id);
        Ok(ids)
    }

    pub(super) fn payout_head(&self) -> Result<row::PayoutHead> {
        Ok(self.load(key::payout_head())?.unwrap_or_default())
    }

    fn read_with_archive(&self, mut payout: row::Payout) -> Result<Payout> {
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
            status: read_status(payout.end, !variants.is_empty())?,
            needs_approval: payout.needs_approval,
            approval: payout.approval,
            needs_two_approvals: payout.needs_two_approvals,
            first_approval: payout.first_approval,
            pool_fee_budget_atomic: payout.pool_fee_budget_atomic,
            inputs: payout.inputs.iter().map(|it| hash(it)).collect::<Result<_>>()?,
            reserved_height: payout.reserved_height,
            variants,
            reserved_at_ms: payout.reserved_at_ms,
        })
    }
}

pub(super) fn read_status(end: Option<End>, has_variants: bool) -> Result<PayoutStatus> {
    Ok(match end {
        None if has_variants => PayoutStatus::Signed,
        None => PayoutStatus::Reserved,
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
            executed_tx_hash: if end.executed_tx_hash.is_empty() {
                None
            } else {
                Some(hash(&end.executed_tx_hash)?)
            },
        },
    })
}

/// Splits a network fee among payees as its confirmation did.
pub(super) fn fees_of(
    payees: Vec<Payee>,
    pool_fee_budget_atomic: u64,
    fee_atomic: u64,
) -> Option<Vec<u64>> {
    let budgets = row::Payout { payees, pool_fee_budget_atomic, ..row::Payout::default() };
    payee_fees(&budgets, fee_atomic).ok()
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
