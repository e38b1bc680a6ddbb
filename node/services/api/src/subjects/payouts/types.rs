//! Payouts and their transactions.

use raftpool_ledger::command::Payee;
use raftpool_ledger::view::{self, PayoutOutline, PayoutStatus};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::enums::{PayoutStage, PayoutStageName};
use crate::foundation::dto::{Decimal, Hash};

const RELEASED: &str = "the pool cancelled the payout before it was sent";
const ABANDONED: &str = "the pool stopped waiting for the payout's transaction";

/// Summary of a payout. If all miners are hidden, its public totals are null, and its transaction
/// and block appear only in its recipients' payouts.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PayoutSummary {
    /// Payout ID, in order of reservation, starting at 1. Used as the pagination cursor.
    pub id: u64,
    /// Payout status.
    pub status: PayoutStageName,
    /// The number that the payout is bound to so that it executes at most once; on a chain with
    /// accounts, the account nonce.
    pub nonce: u64,
    /// Number of recipients.
    pub payees: u64,
    /// Total debited from balances: the transfers plus the network fee budget.
    pub debit_atomic: Option<Decimal>,
    /// Total sent to the recipients.
    pub transfer_atomic: Option<Decimal>,
    /// Time at which the payout was reserved.
    pub reserved_at_ms: u64,
    /// Hash of the executed transaction; null unless confirmed.
    pub tx_hash: Option<Hash>,
    /// The network fee of that transaction; null unless confirmed.
    pub fee_atomic: Option<Decimal>,
    /// Hash of the block that executed the transaction; null unless confirmed.
    pub block_hash: Option<Hash>,
    /// Topoheight of that block; null unless confirmed.
    pub topoheight: Option<u64>,
    /// Confirmation time; null unless confirmed.
    pub confirmed_at_ms: Option<u64>,
    /// Why the payout was cancelled or abandoned; null unless the status is `released` or
    /// `abandoned`. Only operators get the recorded reason, and others a fixed text.
    pub release_reason: Option<String>,
    /// Whether the payout awaits operator approval.
    pub awaits_approval: bool,
    /// Amount of pool fees set aside for the network fee; "0" if the recipients pay it.
    pub pool_fee_budget_atomic: Decimal,
}

/// A payout with its transfers and transactions.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PayoutDetail {
    /// Totals and status.
    #[serde(flatten)]
    pub summary: PayoutSummary,
    /// The transfer to each recipient.
    pub transfers: Vec<Transfer>,
    /// The signed transactions; at most one of them executes, because they conflict on the chain.
    pub variants: Vec<Variant>,
}

/// The transfer to one recipient of a payout.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Transfer {
    /// The recipient's address.
    pub address: String,
    /// Amount debited from the balance.
    pub debit_atomic: Decimal,
    /// Amount sent.
    pub transfer_atomic: Decimal,
}

/// A signed transaction of a payout.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Variant {
    /// Transaction hash.
    pub tx_hash: Hash,
    /// Network fee of the transaction.
    pub fee_atomic: Decimal,
    /// Topoheight of the balance that the transaction's proofs refer to.
    pub reference_topoheight: u64,
}

/// The proof of a payout on a chain that does not show its recipients.
#[derive(Serialize, Deserialize, ToSchema)]
pub struct PaymentProof {
    /// Payout ID.
    pub payout_id: u64,
    /// Hash of the executed transaction.
    pub tx_hash: Hash,
    /// The secret transaction key followed by any additional keys, in hexadecimal. With it, a
    /// wallet can check how much the transaction paid to any given address.
    pub tx_key: String,
}

/// A payout, with the amounts for one recipient.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerPayout {
    /// Totals and status of the whole payout.
    pub payout: PayoutSummary,
    /// Amount debited from this miner's balance.
    pub debit_atomic: Decimal,
    /// Amount sent to this miner.
    pub transfer_atomic: Decimal,
}

/// The most recent payouts to the addresses of an account.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountPayouts {
    /// The payouts, newest first. The amounts are totals for the account's addresses.
    pub items: Vec<MinerPayout>,
}

impl From<&view::Payout> for PayoutSummary {
    fn from(payout: &view::Payout) -> Self {
        Self::from(&PayoutOutline::from(payout))
    }
}

impl From<&PayoutOutline> for PayoutSummary {
    fn from(payout: &PayoutOutline) -> Self {
        let reserved = Self {
            id: payout.id,
            status: PayoutStage::from(&payout.status).into(),
            nonce: payout.nonce,
            payees: payout.total.payees,
            debit_atomic: Some(payout.total.debit_atomic.into()),
            transfer_atomic: Some(payout.total.transfer_atomic.into()),
            reserved_at_ms: payout.reserved_at_ms,
            tx_hash: None,
            fee_atomic: None,
            block_hash: None,
            topoheight: None,
            confirmed_at_ms: None,
            release_reason: None,
            awaits_approval: payout.awaits_approval,
            pool_fee_budget_atomic: payout.pool_fee_budget_atomic.into(),
        };
        match &payout.status {
            PayoutStatus::Reserved | PayoutStatus::Signed => reserved,
            PayoutStatus::Confirmed { tx_hash, block_hash, topoheight, confirmed_at_ms } => Self {
                tx_hash: Some(Hash(*tx_hash)),
                fee_atomic: payout.fee_atomic.map(Decimal::from),
                block_hash: Some(Hash(*block_hash)),
                topoheight: Some(*topoheight),
                confirmed_at_ms: Some(*confirmed_at_ms),
                ..reserved
            },
            PayoutStatus::Abandoned { .. } => {
                Self { release_reason: Some(ABANDONED.to_owned()), ..reserved }
            }
            PayoutStatus::Released { .. } => {
                Self { release_reason: Some(RELEASED.to_owned()), ..reserved }
            }
        }
    }
}

impl PayoutSummary {
    /// Includes the recorded reason of a cancellation, which can be a wallet's error.
    pub(crate) fn for_operators(payout: &PayoutOutline) -> Self {
        let release_reason = match &payout.status {
            PayoutStatus::Released { reason } | PayoutStatus::Abandoned { reason, .. } => {
                Some(reason.clone())
            }
            PayoutStatus::Reserved | PayoutStatus::Signed | PayoutStatus::Confirmed { .. } => None,
        };
        Self { release_reason, ..payout.into() }
    }

    /// Removes what a pool that hides its miners keeps even from the payout's recipients.
    pub(crate) fn hide_totals(&mut self) {
        self.debit_atomic = None;
        self.transfer_atomic = None;
    }
}

impl From<view::Payout> for PayoutDetail {
    fn from(payout: view::Payout) -> Self {
        let summary = PayoutSummary::from(&payout);
        let variants = payout.variants.iter().map(|variant| Variant {
            tx_hash: Hash(variant.tx_hash),
            fee_atomic: variant.fee_atomic.into(),
            reference_topoheight: variant.reference_topoheight,
        });
        Self { summary, transfers: transfers_of(payout.payees), variants: variants.collect() }
    }
}

pub fn transfers_of(payees: Vec<Payee>) -> Vec<Transfer> {
    let transfer = |payee: Payee| Transfer {
        address: payee.address,
        debit_atomic: payee.debit_atomic.into(),
        transfer_atomic: payee.transfer_atomic.into(),
    };
    payees.into_iter().map(transfer).collect()
}

impl From<&PayoutOutline> for MinerPayout {
    fn from(payout: &PayoutOutline) -> Self {
        Self {
            payout: payout.into(),
            debit_atomic: payout.own.debit_atomic.into(),
            transfer_atomic: payout.own.transfer_atomic.into(),
        }
    }
}
