//! The transactions that the wallet has sent and the ledger has not confirmed. Unknown ones may
//! have paid miners, as after a restore, so a further payout could pay them twice (guarantee P3).
//!
//! Each kind of chain reads its history in its own module.

pub(crate) mod nonces;
mod outputs;

use std::cmp::Reverse;

use raftpool_coin_traits::payout::{Slots, WalletSpend};
use raftpool_ledger::command::{Difference, DifferenceKind, ExecutedSpend, PaidTo};
use raftpool_ledger::view::Payout;

use super::{Depth, difference};
use crate::chain::slots::{Nonces, UnknownSpend};
use crate::chain::{PoolWallet, Tip};
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::wait_reason::WaitReason;

pub(crate) struct History {
    /// In the order in which they must be recorded.
    pub(crate) spends: Vec<Spend>,
    /// The newest unknown transaction, except those in the slot of an open payout, which that
    /// payout reports.
    pub(crate) newest_unknown: Option<UnknownSpend>,
    /// Whether the slot of an unconfirmed payout was used in a way that may have paid balances.
    pub(crate) has_unrecorded_slot: bool,
    /// The nonces that were examined, if the chain has any.
    pub(crate) nonces: Option<Nonces>,
    /// Why the history cannot be recorded yet. Only [`Depth::All`] looks for these.
    pub(crate) gaps: Vec<WaitReason>,
}

/// A transaction in the wallet's history.
pub(crate) struct Spend {
    /// Its transfers are kept only if every wallet with the pool's key knows them.
    pub(crate) sent: WalletSpend,
    /// Whether it belongs to an open or abandoned payout.
    is_known: bool,
    /// Whether that payout is open.
    is_open: bool,
    /// How the ledger would record it. It has a block only once that is known to be stable.
    pub(crate) record: ExecutedSpend,
}

impl History {
    pub(super) async fn read(
        ctx: &Context,
        snapshot: &LedgerSnapshot,
        tip: &Tip,
        depth: Depth,
        wallet: Result<&PoolWallet, &WaitReason>,
    ) -> Result<Self, WaitReason> {
        let wallet = wallet.map_err(Clone::clone);
        let mut history = match ctx.chain.coin.slots() {
            Slots::Nonces(account) => nonces::read(ctx, snapshot, depth, account, wallet).await?,
            Slots::Outputs(_) => outputs::read(ctx, snapshot, tip, depth, wallet?).await?,
        };
        if depth == Depth::All {
            history.locate(ctx, tip).await?;
            if snapshot.paused.is_none() {
                history.omit_open_payouts();
            }
        }
        Ok(history)
    }

    /// Finds the stable block of each transaction, because a wallet's word is not enough to record
    /// one.
    async fn locate(&mut self, ctx: &Context, tip: &Tip) -> Result<(), WaitReason> {
        for Spend { sent, record, .. } in &mut self.spends {
            match ctx.chain.execution(sent.hash).await? {
                Some(execution) if execution.topoheight <= tip.stable_topoheight => {
                    record.block_hash = execution.block_hash.to_vec();
                    record.topoheight = execution.topoheight;
                }
                _ => self.gaps.push(WaitReason::NotFinal(hex::encode(sent.hash))),
            }
        }
        Ok(())
    }

    /// Leaves the open payouts to the driver, which confirms them. Without a pause, no transaction
    /// can be recorded anyway, and a busy pool almost always has an open payout.
    fn omit_open_payouts(&mut self) {
        let open = self.spends.extract_if(.., |spend| spend.is_open);
        let open = Vec::from_iter(open.map(|spend| hex::encode(spend.sent.hash)));
        self.gaps.retain(|gap| match gap {
            WaitReason::NotFinal(hash) => !open.contains(hash),
            WaitReason::SlotUnsettled { .. } => self.newest_unknown.is_some(),
            _ => true,
        });
    }

    /// Returns the transactions that belong to no payout, newest first.
    pub(super) fn differences(&self) -> Vec<Difference> {
        let mut unknown = Vec::from_iter(unknown(&self.spends));
        unknown.sort_by_key(|sent| Reverse((sent.topoheight, sent.hash)));
        if unknown.is_empty() && self.newest_unknown.is_some() {
            return vec![difference(DifferenceKind::UnknownSpend, 0)];
        }
        let to_difference = |sent: &WalletSpend| Difference {
            hash: sent.hash.to_vec(),
            ..difference(
                DifferenceKind::UnknownSpend,
                sent.amount_atomic.saturating_add(sent.fee_atomic),
            )
        };
        unknown.into_iter().map(to_difference).collect()
    }

    /// Returns what those transactions have taken from the wallet.
    pub(super) fn unknown_atomic(&self) -> i128 {
        self.differences().iter().map(|it| i128::from(it.amount_atomic)).sum()
    }
}

fn unknown(spends: &[Spend]) -> impl Iterator<Item = &WalletSpend> {
    spends.iter().filter(|spend| !spend.is_known).map(|spend| &spend.sent)
}

/// Looks the wallet's transactions up in the ledger, and omits the confirmed ones.
fn unconfirmed(ctx: &Context, history: Vec<WalletSpend>) -> Result<Vec<Spend>, WaitReason> {
    let mut spends = Vec::new();
    for sent in history {
        let owner = ctx.read(|view| {
            view.payout_id_of(&sent.hash)?.map_or(Ok(None), |id| view.stored_payout(id))
        })?;
        if owner.as_ref().is_some_and(|it| it.status.is_confirmed()) {
            continue;
        }
        let record = ExecutedSpend {
            tx_hash: sent.hash.to_vec(),
            fee_atomic: sent.fee_atomic,
            payees: owner.as_ref().map(payees_of).unwrap_or_default(),
            ..ExecutedSpend::default()
        };
        let is_open = owner.as_ref().is_some_and(|it| it.status.is_signed());
        spends.push(Spend { sent, is_known: owner.is_some(), is_open, record });
    }
    Ok(spends)
}

fn payees_of(payout: &Payout) -> Vec<PaidTo> {
    let paid = payout.payees.iter().map(|payee| PaidTo {
        address: payee.address.clone(),
        amount_atomic: payee.transfer_atomic,
    });
    paid.collect()
}
