//! Compares the ledger with the chain and the wallet (guarantee P4), for both the periodic audit
//! and an operator's repair. Nothing is proposed here.
//!
//! [`observe`] reads the evidence, and [`compare`] derives the differences from it.
//!
//! | Module | Evidence |
//! |---|---|
//! | `finality` | Whether the newest settled blocks and confirmed payouts are still on the chain |
//! | `history` | The transactions that the wallet has sent and the ledger has not confirmed |
//! | `funds` | The wallet's balance, and what the ledger expects of it |
//!
//! Evidence that is incomplete or in flux is an `Err`, which means "unknown" and never yields a
//! difference. Each part is also unknown while the one before it is: a history means nothing while
//! the ledger follows another branch, and a balance means nothing without the history.

pub(crate) mod finality;
pub(crate) mod funds;
pub(crate) mod history;

use raftpool_ledger::command::{Difference, DifferenceKind};

use crate::chain::{PoolWallet, Tip};
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::wait_reason::WaitReason;
use finality::Finality;
use funds::Funds;
use history::History;

/// How much evidence is read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Depth {
    /// Enough to notice a difference, from any node's wallet.
    Recent,
    /// Enough to record it, from this node's wallet.
    All,
}

/// What the chain and the wallet show.
pub(crate) struct Evidence {
    /// Final blocks and payouts that the chain has dropped.
    pub(crate) lost: Vec<Difference>,
    pub(crate) history: Result<History, WaitReason>,
    pub(crate) wallet: Result<(PoolWallet, Funds), WaitReason>,
}

/// Reads the evidence. Fails if the daemons cannot tell what is still on the chain.
pub(crate) async fn observe(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    tip: &Tip,
    depth: Depth,
    finality: &mut Finality,
) -> Result<Evidence, WaitReason> {
    let lost = finality.find_lost(ctx, snapshot).await?;
    if !lost.is_empty() {
        let unknown = WaitReason::Reorganized;
        return Ok(Evidence { lost, history: Err(unknown.clone()), wallet: Err(unknown) });
    }
    let wallet = match depth {
        Depth::Recent => ctx.trusted_wallet(tip.topoheight).await,
        Depth::All => ctx.own_trusted_wallet(tip.topoheight).await,
    };
    let history = History::read(ctx, snapshot, tip, depth, wallet.as_ref()).await;
    let wallet = async {
        let history = history.as_ref().map_err(Clone::clone)?;
        history.gaps.first().cloned().map_or(Ok(()), Err)?;
        let wallet = wallet?;
        let funds = Funds::read(ctx, snapshot, &wallet, history.unknown_atomic(), depth).await?;
        Ok((wallet, funds))
    };
    Ok(Evidence { lost, wallet: wallet.await, history })
}

/// Returns the differences that the evidence proves.
pub(crate) fn compare(evidence: &Evidence) -> Vec<Difference> {
    let spends = evidence.history.iter().flat_map(History::differences);
    let funds = evidence.wallet.iter().flat_map(|(_, funds)| funds.differences());
    evidence.lost.iter().cloned().chain(spends).chain(funds).collect()
}

impl Evidence {
    /// Returns whether a difference of this kind would have been found.
    pub(crate) fn has_checked(&self, kind: DifferenceKind) -> bool {
        match kind {
            DifferenceKind::LostBlock | DifferenceKind::LostPayout => true,
            DifferenceKind::UnknownSpend => self.history.is_ok(),
            _ => self.wallet.is_ok(),
        }
    }
}

/// Creates a difference that names no block or transaction.
pub(crate) fn difference(kind: DifferenceKind, amount_atomic: u64) -> Difference {
    Difference { kind: kind.into(), amount_atomic, ..Difference::default() }
}
