//! Compares the ledger with the chain and the wallet (guarantee P4). Nothing is proposed here.
//!
//! | Module | Check |
//! |---|---|
//! | `finality` | The newest settled blocks and confirmed payouts are still on the chain |
//! | `spends` | The ledger knows every transaction that the wallet has sent |
//! | `funds` | The wallet's balance equals the ledger's accounts |
//!
//! The last two mean nothing while the ledger follows another branch than the wallet, so they wait
//! until the findings of the first are repaired.

pub(crate) mod finality;
pub(crate) mod funds;
pub(crate) mod spends;

use raftpool_ledger::command::{Difference, DifferenceKind};

use crate::chain::{PoolWallet, Tip};
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::wait_reason::WaitReason;
use finality::Finality;
use funds::Funds;
use spends::Spends;

/// The result of one audit.
pub(crate) struct Audit {
    /// Final blocks and payouts that the chain has dropped.
    pub(crate) lost: Vec<Difference>,
    pub(crate) spends: Result<Spends, WaitReason>,
    pub(crate) wallet: Result<(PoolWallet, Funds), WaitReason>,
}

impl Audit {
    /// Fails if the daemons cannot tell what is still on the chain.
    pub(crate) async fn run(
        ctx: &Context,
        snapshot: &LedgerSnapshot,
        tip: &Tip,
        finality: &mut Finality,
    ) -> Result<Self, WaitReason> {
        let lost = finality.find_lost(ctx, snapshot).await?;
        if !lost.is_empty() {
            return Ok(Self {
                lost,
                spends: Err(WaitReason::Reorganized),
                wallet: Err(WaitReason::Reorganized),
            });
        }
        let wallet = ctx.trusted_wallet(tip.topoheight).await;
        let spends = Spends::find(ctx, snapshot, tip, wallet.as_ref()).await;
        let wallet = async {
            spends.as_ref().map_err(Clone::clone)?;
            let wallet = wallet?;
            let funds = Funds::read(ctx, snapshot, &wallet).await?;
            Ok((wallet, funds))
        };
        Ok(Self { lost, wallet: wallet.await, spends })
    }

    pub(crate) fn differences(&self) -> Vec<Difference> {
        let mut differences = self.lost.clone();
        if let Ok(spends) = &self.spends {
            differences.extend_from_slice(&spends.unknown);
            if let Ok((_, funds)) = &self.wallet {
                differences.extend(funds.differences(&spends.unknown));
            }
        }
        differences
    }

    /// Returns whether this audit would have found a difference of this kind.
    pub(crate) fn has_checked(&self, kind: DifferenceKind) -> bool {
        match kind {
            DifferenceKind::LostBlock | DifferenceKind::LostPayout => true,
            DifferenceKind::UnknownSpend => self.spends.is_ok(),
            _ => self.wallet.is_ok(),
        }
    }
}

/// Creates a difference that names no block or transaction.
pub(crate) fn difference(kind: DifferenceKind, amount_atomic: u64) -> Difference {
    Difference { kind: kind.into(), amount_atomic, ..Difference::default() }
}
