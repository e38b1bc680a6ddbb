//! Payouts as lists show them.
//!
//! A payout's records hold up to 255 addresses and its signed transactions. The messages here
//! declare only the fields that a list needs, so decoding skips the rest and copies no address.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use prost::Message;
use prost::bytes::Bytes;
use raftpool_proto::command::Payee;
use raftpool_proto::ledger as row;
use row::payout::End;

use super::open::open_ids;
use super::view::{Payout, PayoutStatus, fees_of, read_status};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, decode, each_key};
use crate::storage::state::Direction;

/// A payout with totals in place of its payees, and without its transactions.
#[derive(Debug, Clone, PartialEq)]
pub struct PayoutOutline {
    pub id: u64,
    pub nonce: u64,
    pub reserved_at_ms: u64,
    pub status: PayoutStatus,
    pub awaits_approval: bool,
    /// The operators who have approved it, in order.
    pub approvers: Vec<String>,
    pub pool_fee_budget_atomic: u64,
    /// Network fee of the confirmed transaction.
    pub fee_atomic: Option<u64>,
    /// Totals of all payees.
    pub total: PayeeSums,
    /// Totals of the addresses that the query named.
    pub own: PayeeSums,
    /// Empty unless the query named an address.
    parts: Vec<Part>,
}

/// Totals over payees.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct PayeeSums {
    pub payees: u64,
    pub debit_atomic: u128,
    pub transfer_atomic: u128,
}

/// A payee without its address.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Part {
    is_own: bool,
    debit_atomic: u64,
    transfer_atomic: u64,
}

/// Fields of [`row::Payout`].
#[derive(Message)]
struct StoredPayout {
    #[prost(uint64, tag = "2")]
    nonce: u64,
    #[prost(message, repeated, tag = "3")]
    payees: Vec<StoredPayee>,
    #[prost(uint64, tag = "4")]
    reserved_at_ms: u64,
    #[prost(uint32, tag = "6")]
    variants: u32,
    #[prost(oneof = "End", tags = "20, 21, 33")]
    end: Option<End>,
    #[prost(bool, tag = "30")]
    needs_approval: bool,
    #[prost(message, optional, tag = "31")]
    approval: Option<row::Approval>,
    #[prost(uint64, tag = "32")]
    pool_fee_budget_atomic: u64,
    #[prost(message, optional, tag = "36")]
    first_approval: Option<row::Approval>,
    #[prost(message, optional, tag = "42")]
    pruned: Option<row::PayeeSummary>,
}

/// One field of [`row::Payout`].
#[derive(Message)]
struct StoredEnd {
    #[prost(oneof = "End", tags = "20, 21, 33")]
    end: Option<End>,
}

/// A [`Payee`] whose address is a slice of the record.
#[derive(Message)]
struct StoredPayee {
    #[prost(bytes = "bytes", tag = "1")]
    address: Bytes,
    #[prost(uint64, tag = "2")]
    debit_atomic: u64,
    #[prost(uint64, tag = "3")]
    transfer_atomic: u64,
}

/// Fields of [`row::Variant`].
#[derive(Message)]
struct StoredVariant {
    #[prost(bytes = "vec", tag = "1")]
    tx_hash: Vec<u8>,
    #[prost(uint64, tag = "3")]
    fee_atomic: u64,
}

impl PayoutOutline {
    /// Returns the named addresses' part of the network fee, or `None` unless a confirmed variant
    /// paid them.
    pub fn own_fee_atomic(&self) -> Option<u64> {
        let payees = self.parts.iter().map(|part| Payee {
            address: String::new(),
            debit_atomic: part.debit_atomic,
            transfer_atomic: part.transfer_atomic,
        });
        let fees = fees_of(payees.collect(), self.pool_fee_budget_atomic, self.fee_atomic?)?;
        let own = fees.into_iter().zip(&self.parts).filter(|(_, part)| part.is_own);
        own.map(|(fee_atomic, _)| fee_atomic).reduce(u64::saturating_add)
    }
}

impl From<&Payout> for PayoutOutline {
    fn from(payout: &Payout) -> Self {
        Self {
            id: payout.id,
            nonce: payout.nonce,
            reserved_at_ms: payout.reserved_at_ms,
            status: payout.status.clone(),
            awaits_approval: payout.awaits_approval(),
            approvers: authors([&payout.first_approval, &payout.approval]),
            pool_fee_budget_atomic: payout.pool_fee_budget_atomic,
            fee_atomic: payout.fee_atomic(),
            total: PayeeSums::of(payout.payees.iter().map(|payee| Part::of(payee, &[]))),
            own: PayeeSums::default(),
            parts: Vec::new(),
        }
    }
}

fn authors(approvals: [&Option<row::Approval>; 2]) -> Vec<String> {
    approvals.into_iter().flatten().map(|approval| approval.author.clone()).collect()
}

impl Part {
    fn of(payee: &Payee, addresses: &[&str]) -> Self {
        Self {
            is_own: addresses.contains(&payee.address.as_str()),
            debit_atomic: payee.debit_atomic,
            transfer_atomic: payee.transfer_atomic,
        }
    }

    fn of_stored(payee: &StoredPayee, addresses: &[&str]) -> Self {
        Self {
            is_own: addresses.iter().any(|address| address.as_bytes() == &payee.address[..]),
            debit_atomic: payee.debit_atomic,
            transfer_atomic: payee.transfer_atomic,
        }
    }
}

impl PayeeSums {
    fn of(parts: impl Iterator<Item = Part>) -> Self {
        parts.fold(Self::default(), |sums, part| Self {
            payees: sums.payees + 1,
            debit_atomic: sums.debit_atomic + u128::from(part.debit_atomic),
            transfer_atomic: sums.transfer_atomic + u128::from(part.transfer_atomic),
        })
    }
}

impl From<row::PayeeSummary> for PayeeSums {
    fn from(summary: row::PayeeSummary) -> Self {
        Self {
            payees: summary.payees,
            debit_atomic: summary.debit_atomic.into(),
            transfer_atomic: summary.transfer_atomic.into(),
        }
    }
}

impl LedgerView<'_> {
    /// Returns the outline of a payout that exists, with the amounts of `addresses`. Only those need
    /// the archive.
    pub fn payout_outline(&self, id: u64, addresses: &[&str]) -> Result<PayoutOutline> {
        let bytes = self.state.get(key::payout(id).as_bytes())?;
        let bytes = Bytes::from(bytes.ok_or_else(|| damaged("payout ID"))?.into_owned());
        let stored = StoredPayout::decode(bytes).map_err(|_| damaged("payout"))?;
        let parts: Vec<Part> = match stored.pruned {
            Some(pruned) if !addresses.is_empty() => {
                let payees = self.archived_payees(id, pruned)?;
                payees.iter().map(|payee| Part::of(payee, addresses)).collect()
            }
            _ => stored.payees.iter().map(|payee| Part::of_stored(payee, addresses)).collect(),
        };
        let status = read_status(stored.end, stored.variants > 0)?;
        let fee_atomic = match status.confirmation() {
            Some((tx_hash, _)) => self.variant_fee_atomic(id, stored.variants, &tx_hash)?,
            None => None,
        };
        Ok(PayoutOutline {
            id,
            nonce: stored.nonce,
            reserved_at_ms: stored.reserved_at_ms,
            awaits_approval: status.is_reserved()
                && stored.needs_approval
                && stored.approval.is_none(),
            approvers: authors([&stored.first_approval, &stored.approval]),
            status,
            pool_fee_budget_atomic: stored.pool_fee_budget_atomic,
            fee_atomic,
            total: stored.pruned.map_or_else(|| PayeeSums::of(parts.iter().copied()), Into::into),
            own: PayeeSums::of(parts.iter().copied().filter(|part| part.is_own)),
            parts: if addresses.is_empty() { Vec::new() } else { parts },
        })
    }

    /// Returns the outlines of the reserved and signed payouts, oldest first.
    pub fn open_payout_outlines(&self) -> Result<Vec<PayoutOutline>> {
        let ids = open_ids(&self.payout_head()?);
        ids.into_iter().map(|id| self.payout_outline(id, &[])).collect()
    }

    /// Lists the outlines of the payouts below `before`, newest first. Never reads the archive.
    pub fn payout_outlines(&self, before: Option<u64>, limit: usize) -> Result<Vec<PayoutOutline>> {
        self.payout_ids(before, limit)?.into_iter().map(|id| self.payout_outline(id, &[])).collect()
    }

    /// Lists the outlines of the payouts below `before` to any of `addresses`, newest first.
    pub fn miner_payout_outlines(
        &self,
        addresses: &[&str],
        before: Option<u64>,
        limit: usize,
    ) -> Result<Vec<PayoutOutline>> {
        let mut ids = BTreeSet::new();
        for address in addresses {
            ids.extend(self.miner_payout_ids(address, before, limit)?);
        }
        ids.into_iter().rev().take(limit).map(|id| self.payout_outline(id, addresses)).collect()
    }

    /// Lists the IDs of the payouts below `before`, newest first.
    pub fn payout_ids(&self, before: Option<u64>, limit: usize) -> Result<Vec<u64>> {
        let mut ids = Vec::new();
        each_key(self.state, key::payouts_below(before), Direction::Descending, |key| {
            ids.push(key::number_after_kind(key));
            if ids.len() < limit { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        })?;
        ids.into_iter().take(limit).map(|id| id.ok_or_else(|| damaged("payout key"))).collect()
    }

    /// Returns the ledger time of a payout's confirmation, if it is confirmed.
    pub fn payout_confirmed_at_ms(&self, id: u64) -> Result<Option<u64>> {
        let Some(bytes) = self.state.get(key::payout(id).as_bytes())? else {
            return Ok(None);
        };
        Ok(match decode::<StoredEnd>(&bytes)?.end {
            Some(End::Confirmed(end)) => Some(end.confirmed_at_ms),
            None | Some(End::Released(_) | End::Abandoned(_)) => None,
        })
    }

    fn variant_fee_atomic(&self, id: u64, variants: u32, tx_hash: &[u8]) -> Result<Option<u64>> {
        for number in (0..variants).rev() {
            let bytes = self.state.get(key::variant(id, number.into()).as_bytes())?;
            let variant: StoredVariant = decode(&bytes.ok_or_else(|| damaged("variant"))?)?;
            if variant.tx_hash == tx_hash {
                return Ok(Some(variant.fee_atomic));
            }
        }
        Ok(None)
    }
}
