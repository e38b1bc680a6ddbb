//! Finds transactions that the chain executed but the ledger lacks. A restored ledger must be
//! reconciled before payouts resume. Nothing is proposed here.
//!
//! The chain provides the number of irreversibly used nonces and the position of each execution.
//! The wallet's history provides the transaction that used each nonce and its payees. The result is
//! complete only if both account for every nonce; otherwise the gaps are reported as problems.

mod outputs;
mod payees;

use std::collections::BTreeMap;

use raftpool_coin::payout::{Slots, Tip, Wallet, WalletSpend};
use raftpool_ledger::StateError;
use raftpool_ledger::command::ExecutedSpend;
use raftpool_ledger::view::LedgerView;

use crate::chain::slots::Nonces;
use crate::context::Context;
use crate::wait_reason::WaitReason;

pub use payees::{Statements, UncertainTransfer};

/// The differences between the ledger and the chain.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Reconciliation {
    /// Reasons the result cannot be recorded now. Empty if it can.
    pub problems: Vec<String>,
    /// Transactions missing from the ledger, in ascending nonce order.
    pub spends: Vec<ExecutedSpend>,
    /// Their transfers whose payees are guessed or unknown.
    pub uncertain: Vec<UncertainTransfer>,
    /// Errors and omissions in the operator's statements. Nothing may be recorded unless this is
    /// empty.
    pub payee_problems: Vec<String>,
    /// Descriptions of transactions that used a nonce without making a payment, and so need no
    /// record.
    pub non_payments: Vec<String>,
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

/// The ledger state needed for reconciliation.
struct LedgerState {
    /// The first nonce not recorded as used, or `None` before the first payout.
    next: Option<u64>,
    owed_atomic: u128,
    /// Heights of recorded blocks that are not settled.
    waiting: Vec<u64>,
}

fn read_ledger_state(view: &LedgerView<'_>) -> Result<LedgerState, StateError> {
    let open = view.open_payout()?.map(|payout| payout.nonce);
    let floor = view.payout_nonce_floor()?;
    let blocks = view.blocks_maturing()?.into_iter();
    let blocks = blocks.chain(view.blocks_undistributed()?);
    Ok(LedgerState {
        next: open.or((floor > 0).then_some(floor)),
        owed_atomic: view.accounts()?.owed_atomic(),
        waiting: blocks.map(|block| block.height).collect(),
    })
}

pub(crate) async fn reconcile(
    ctx: &Context,
    statements: &Statements,
) -> Result<Reconciliation, WaitReason> {
    ctx.linearize().await?;
    let ledger = ctx.read(read_ledger_state)?;
    let chain = &ctx.chain;
    let from = match (ledger.next, chain.has_outputs()) {
        (Some(next), false) => next,
        (None, false) => crate::wallet_start::find(ctx).await?.nonce,
        (_, true) => crate::wallet_start::find(ctx).await?.topoheight,
    };
    let (next, Nonces { top, stable }) = match chain.coin.slots() {
        Slots::Nonces(account) => (from, Nonces::read(account).await?),
        Slots::Outputs(_) => (0, Nonces { top: 0, stable: 0 }),
    };
    // Read after the nonces, so that every execution they reflect is below this tip or unstable.
    let info = chain.daemons.info().await;
    let tip = info.map_err(WaitReason::daemon("info"))?.tip;
    let wallet = chain.wallet.clone().ok_or(WaitReason::NoWallet)?;
    let found = wallet.address().await.map_err(WaitReason::wallet("address"))?;
    if found != chain.pool() {
        let wanted = chain.pool().to_owned();
        return Err(WaitReason::WalletAddress { found, wanted });
    }
    // Read before the history, so that a transaction executed in between appears in both rather
    // than in neither.
    let pending = match chain.has_outputs() {
        true => wallet.pending_inputs().await,
        false => Ok(Vec::new()),
    };
    let pending = pending.map_err(WaitReason::wallet("pending outputs"))?;
    let history = wallet.spends(from).await;
    let history = history.map_err(WaitReason::wallet("history"))?;
    let balance = wallet.balance_atomic().await;
    let wallet_atomic = balance.map_err(WaitReason::wallet("balance"))?;
    let mut report = Reconciliation {
        problems: wallet_problems(ctx, wallet.as_ref(), &tip).await?,
        spends: Vec::new(),
        uncertain: Vec::new(),
        payee_problems: Vec::new(),
        non_payments: Vec::new(),
        ledger_nonce: next,
        stable_nonce: stable,
        top_nonce: top,
        stable_height: tip.stable_height,
        stable_topoheight: tip.stable_topoheight,
        wallet_atomic,
        owed_atomic: ledger.owed_atomic,
    };
    report.report_pending_state(&ledger);
    // On an output-based chain only the sending wallet knows the payees, and the result must not
    // depend on which wallet is read.
    let transfers = history
        .iter()
        .filter(|_| !chain.has_outputs())
        .map(|it| (it.hash.to_vec(), it.transfers.clone()));
    let transfers = transfers.collect();
    match chain.has_outputs() {
        true => report.match_outputs(ctx, from, &pending, history).await?,
        false => report.match_nonces(ctx, &tip, history).await?,
    }
    ctx.read(|view| report.assign_payees(view, &*chain.coin, &transfers, statements))?;
    Ok(report)
}

/// Checks that the wallet is online, synced and consistent with the ledger. Otherwise its balance
/// and history are unreliable.
async fn wallet_problems(
    ctx: &Context,
    wallet: &dyn Wallet,
    tip: &Tip,
) -> Result<Vec<String>, WaitReason> {
    let is_online = wallet.is_online().await;
    if !is_online.map_err(WaitReason::wallet("is online"))? {
        return Ok(vec![WaitReason::WalletOffline.to_string()]);
    }
    let seen = wallet.topoheight().await;
    let seen = seen.map_err(WaitReason::wallet("topoheight"))?;
    if seen.abs_diff(tip.topoheight) <= ctx.config.wallet_lag_max {
        let problem = crate::wallet_trust::check(ctx, wallet).await.err();
        return Ok(Vec::from_iter(problem.map(|it| it.to_string())));
    }
    let behind = WaitReason::WalletBehind {
        position: ctx.chain.coin.position_name(),
        wallet: seen,
        daemon: tip.topoheight,
    };
    Ok(vec![format!("{behind}: wait for the wallet to catch up")])
}

impl Reconciliation {
    fn report_pending_state(&mut self, ledger: &LedgerState) {
        let stable_height = self.stable_height;
        let waiting = ledger.waiting.iter().filter(|height| **height <= stable_height);
        let waiting = waiting.count();
        if waiting > 0 {
            self.problems.push(format!(
                "{waiting} stable blocks are not settled yet: wait until they are settled, because \
                 they count towards the balances that were paid"
            ));
        }
        if self.top_nonce != self.stable_nonce {
            self.problems.push(format!(
                "a pool transaction is executed but not stable yet (next nonce {} at the chain \
                 tip, {} at the stable topoheight): wait until it is stable",
                self.top_nonce, self.stable_nonce
            ));
        }
        if self.stable_nonce.max(self.top_nonce) < self.ledger_nonce {
            self.problems.push(format!(
                "the chain's next nonce is {}, but the ledger has used all nonces below {}: the \
                 daemon is behind or on a different chain",
                self.stable_nonce, self.ledger_nonce
            ));
        }
    }

    /// Finds a transaction for every nonce that is used on the chain but not in the ledger.
    async fn match_nonces(
        &mut self,
        ctx: &Context,
        tip: &Tip,
        history: Vec<WalletSpend>,
    ) -> Result<(), WaitReason> {
        let mut by_nonce: BTreeMap<u64, WalletSpend> = BTreeMap::new();
        for spend in history {
            by_nonce.insert(spend.nonce, spend);
        }
        for nonce in self.ledger_nonce..self.stable_nonce {
            let Some(spend) = by_nonce.remove(&nonce) else {
                self.problems.push(format!(
                    "nonce {nonce} was used, but the wallet's history has no matching transaction: \
                     rescan the wallet, then try again"
                ));
                continue;
            };
            if spend.transfers.iter().all(|to| to.amount_atomic == 0) {
                let what = spend.other_use.as_deref();
                let nothing = format!("no {} transfer", ctx.chain.currency.symbol());
                self.non_payments.push(format!(
                    "nonce {nonce} was used by {} ({}), which made no payment: there is nothing to \
                     record, but payouts will pause once for this nonce and must be resumed",
                    hex::encode(spend.hash),
                    what.unwrap_or(&nothing)
                ));
                continue;
            }
            let execution = ctx.chain.execution(spend.hash).await?;
            let owner = ctx.read(|view| payees::owning_payout(view, &spend.hash))?;
            let is_final = |at: u64| at <= tip.stable_topoheight;
            match execution.filter(|execution| is_final(execution.topoheight)) {
                Some(execution) => self.spends.push(ExecutedSpend {
                    nonce,
                    tx_hash: spend.hash.to_vec(),
                    fee_atomic: spend.fee_atomic,
                    block_hash: execution.block_hash.to_vec(),
                    topoheight: execution.topoheight,
                    payees: owner.as_ref().map(payees::payees_of).unwrap_or_default(),
                    ..ExecutedSpend::default()
                }),
                None => self.problems.push(format!(
                    "the wallet reports that {} used nonce {nonce}, but no daemon reports it as \
                     executed and stable: wait, or rescan the wallet",
                    hex::encode(spend.hash)
                )),
            }
        }
        Ok(())
    }
}
