//! Prepares the repair of differences between the ledger and the chain, for `payout reconcile` and
//! `payout recover`. Nothing is proposed here: the operator reviews the result first.
//!
//! The audit supplies the evidence, which is then used in this order:
//!
//! 1. Blocks and payouts that the chain has lost are reversed. That changes what the wallet should
//!    hold, so the remaining steps wait for the next run.
//! 2. Transactions that the ledger lacks, as after a restore, are assigned to their payees.
//! 3. What then remains between the wallet and the ledger is a surplus or a shortfall.

mod payees;
mod repair;

use raftpool_coin_traits::payout::Slots;
use raftpool_ledger::command::{Difference, ExecutedSpend};

use crate::audit::finality::{Finality, doubts};
use crate::audit::history::nonces::NonceRange;
use crate::audit::{Depth, compare, observe};
use crate::chain::PoolWallet;
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::settler::await_settlement;
use crate::wait_reason::WaitReason;
use crate::wallet_trust::require_exact_balance;

pub use payees::{Statements, UncertainTransfer};

/// The differences between the ledger and the chain.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Reconciliation {
    /// Reasons the result cannot be recorded now. Empty if it can.
    pub problems: Vec<String>,
    /// Every difference that was found.
    pub differences: Vec<Difference>,
    /// Those that [`Self::commands`] records, besides the transactions.
    pub repairs: Vec<Difference>,
    /// Whether payouts are paused, without which no transaction can be recorded.
    pub is_paused: bool,
    /// Transactions missing from the ledger, in ascending nonce order.
    pub spends: Vec<ExecutedSpend>,
    /// Their transfers whose payees are guessed or unknown.
    pub uncertain: Vec<UncertainTransfer>,
    /// Errors and omissions in the operator's statements. Nothing may be recorded unless this is
    /// empty.
    pub payee_problems: Vec<String>,
    /// The first nonce that the ledger does not record as used.
    pub ledger_nonce: u64,
    /// The account's next nonce at the stable topoheight.
    pub stable_nonce: u64,
    /// The account's next nonce at the chain tip.
    pub top_nonce: u64,
    /// The height up to which the chain cannot be reorganized.
    pub stable_height: u64,
    pub stable_topoheight: u64,
    /// The wallet's balance, in atomic units.
    pub wallet_atomic: u64,
    /// The amount owed to miners before this result is recorded, in atomic units.
    pub owed_atomic: u128,
}

pub(crate) async fn reconcile(
    ctx: &Context,
    statements: &Statements,
) -> Result<Reconciliation, WaitReason> {
    if statements.surplus_atomic > 0 {
        // A stale balance must not be recorded as a deposit.
        require_exact_balance(ctx).await;
    }
    let snapshot = LedgerSnapshot::current(ctx).await?;
    let wallet = ctx.chain.wallet.as_ref().ok_or(WaitReason::NoWallet)?;
    // An unsuitable wallet would otherwise fail on its balance, with an error that hides the cause.
    PoolWallet::new(ctx.chain.clone(), wallet.clone()).check_address().await?;
    let mut report = Reconciliation {
        wallet_atomic: wallet.balance_atomic().await.map_err(WaitReason::wallet("balance"))?,
        owed_atomic: snapshot.owed_atomic(),
        is_paused: snapshot.paused.is_some(),
        ..Reconciliation::default()
    };
    if let Slots::Nonces(account) = ctx.chain.coin.slots() {
        let NonceRange { first, chain, .. } = NonceRange::read(ctx, &snapshot, account).await?;
        (report.ledger_nonce, report.stable_nonce, report.top_nonce) =
            (first, chain.stable, chain.top);
    }
    match report.prepare(ctx, &snapshot, statements).await {
        Ok(()) => {}
        // Waiting does not help with these.
        Err(
            reason @ (WaitReason::Ledger(_)
            | WaitReason::NotCurrent(_)
            | WaitReason::Daemon { .. }
            | WaitReason::Wallet { .. }
            | WaitReason::WalletAddress { .. }),
        ) => return Err(reason),
        Err(reason) => report.problems.push(reason.to_string()),
    }
    Ok(report)
}

impl Reconciliation {
    /// Fails if the evidence that the repair needs is unknown.
    async fn prepare(
        &mut self,
        ctx: &Context,
        snapshot: &LedgerSnapshot,
        statements: &Statements,
    ) -> Result<(), WaitReason> {
        let chain = &ctx.chain;
        let tip = chain.trusted_tip().await?;
        (self.stable_height, self.stable_topoheight) = (tip.stable_height, tip.stable_topoheight);
        let evidence = observe(ctx, snapshot, &tip, Depth::All, &mut Finality::default()).await?;
        self.differences = compare(&evidence);
        if !evidence.lost.is_empty() {
            self.plan_reversals(evidence.lost, &doubts(chain), statements);
            return Ok(());
        }
        let history = evidence.history?;
        let transfers = self.plan_spends(history.spends);
        ctx.read(|view| self.assign_payees(view, &*chain.coin, &transfers, statements))?;
        if !history.gaps.is_empty() {
            self.problems.extend(history.gaps.iter().map(ToString::to_string));
            return Ok(());
        }
        if let Some(nonces) = history.nonces.filter(|_| statements.shortfall_atomic > 0) {
            // A foreign transaction in the slot of a payout looks like a shortfall until it is stable.
            nonces.free_slot()?;
        }
        let (_, funds) = evidence.wallet?;
        match await_settlement(ctx, &tip, self.is_paused).await? {
            0 => self.plan_balance(&funds, chain.currency, statements),
            blocks => Err(WaitReason::Unsettled(blocks)),
        }
    }
}
