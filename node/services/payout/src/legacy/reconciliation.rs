//! Prepares the repair of the differences that the audit finds. A restored ledger must be reconciled
//! before payouts resume. Nothing is proposed here.
//!
//! Lost blocks and payouts are reversed first, and alone. The next run compares the wallet.
//!
//! The chain provides the number of irreversibly used nonces and the position of each execution.
//! The wallet's history provides the transaction that used each nonce and its payees. The result is
//! complete only if both account for every nonce; otherwise the gaps are reported as problems.

mod outputs;
mod payees;
mod repair;

use std::collections::BTreeMap;

use raftpool_coin_traits::payout::{Slots, Tip, Wallet, WalletSpend};
use raftpool_ledger::command::{Difference, DifferenceKind, ExecutedSpend};

use crate::chain::PoolWallet;
use crate::chain::slots::Nonces;
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::legacy::audit::finality::Finality;
use crate::legacy::audit::funds::Funds;
use crate::legacy::audit::spends::{first_nonce, to_difference, unrecorded};
use crate::settler::await_settlement;
use crate::wait_reason::WaitReason;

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
    /// Descriptions of transactions that used a nonce without making a payment, while the ledger's
    /// version cannot record them.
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

pub(crate) async fn reconcile(
    ctx: &Context,
    statements: &Statements,
) -> Result<Reconciliation, WaitReason> {
    let snapshot = LedgerSnapshot::current(ctx).await?;
    let chain = &ctx.chain;
    let mut report = Reconciliation {
        owed_atomic: snapshot.owed_atomic(),
        is_paused: snapshot.paused.is_some(),
        ..Reconciliation::default()
    };
    if let Slots::Nonces(account) = chain.coin.slots() {
        report.ledger_nonce = match snapshot.open.first() {
            // Earlier versions cannot record a nonce below the open payout's.
            Some(open) if !snapshot.has_repairs => open.nonce,
            Some(open) => open.nonce.min(first_nonce(ctx, &snapshot).await?),
            None => first_nonce(ctx, &snapshot).await?,
        };
        Nonces { top: report.top_nonce, stable: report.stable_nonce } =
            Nonces::read(account).await?;
    }
    // Read after the nonces, so that every execution they reflect is below this tip or unstable.
    let tip = chain.daemons.info().await.map_err(WaitReason::daemon("info"))?.tip;
    report.stable_height = tip.stable_height;
    report.stable_topoheight = tip.stable_topoheight;
    let wallet = chain.wallet.clone().ok_or(WaitReason::NoWallet)?;
    let found = wallet.address().await.map_err(WaitReason::wallet("address"))?;
    if found != chain.pool() {
        let wanted = chain.pool().to_owned();
        return Err(WaitReason::WalletAddress { found, wanted });
    }
    report.wallet_atomic = wallet.balance_atomic().await.map_err(WaitReason::wallet("balance"))?;
    match Finality::default().find_lost(ctx, &snapshot).await {
        Ok(lost) if lost.is_empty() => {}
        Ok(lost) => {
            report.plan_reversals(chain, lost, statements).await;
            return Ok(report);
        }
        Err(reason) => report.problems.push(reason.to_string()),
    }
    if statements.surplus_atomic > 0 {
        // A stale balance must not be recorded as a deposit.
        chain.rescans.hurry(ctx.config.wallet_timeout);
    }
    report.problems.extend(wallet_problems(ctx, wallet.as_ref(), &tip).await?);
    report.report_pending_state(ctx, &tip).await?;
    report.match_history(ctx, &snapshot, wallet.as_ref(), statements).await?;
    if report.problems.is_empty() {
        let funds = Funds::read(ctx, &snapshot, &PoolWallet::new(chain.clone(), wallet)).await?;
        let mut found = funds.differences(&report.differences);
        match funds.with_new_blocks(ctx, &snapshot).await {
            Ok(funds) => found = funds.differences(&report.differences),
            Err(reason) => {
                found.retain(|it| it.kind() != DifferenceKind::Surplus);
                report.problems.extend((statements.surplus_atomic > 0).then(|| reason.to_string()));
            }
        }
        report.differences.extend(found);
        report.plan_balance(chain.currency, statements);
    }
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
    async fn match_history(
        &mut self,
        ctx: &Context,
        snapshot: &LedgerSnapshot,
        wallet: &dyn Wallet,
        statements: &Statements,
    ) -> Result<(), WaitReason> {
        let mut transfers = BTreeMap::new();
        let unknown = if ctx.chain.has_outputs() {
            let from = crate::wallet_start::find(ctx).await?.topoheight;
            // Read before the history, so that a transaction executed in between appears in both
            // rather than in neither.
            let pending =
                wallet.pending_inputs().await.map_err(WaitReason::wallet("pending outputs"))?;
            let mut history = wallet.spends(from).await.map_err(WaitReason::wallet("history"))?;
            history.retain(|spend| spend.topoheight >= from);
            let unknown = unrecorded(ctx, &history)?;
            self.match_outputs(ctx, &pending, history).await?;
            unknown
        } else {
            let history = wallet.spends(self.ledger_nonce).await;
            let mut history = history.map_err(WaitReason::wallet("history"))?;
            history.retain(|spend| (self.ledger_nonce..self.stable_nonce).contains(&spend.nonce));
            // Only here does every wallet with the pool's key know the payees.
            transfers.extend(history.iter().map(|it| (it.hash.to_vec(), it.transfers.clone())));
            let unknown = unrecorded(ctx, &history)?;
            self.match_nonces(ctx, snapshot, history).await?;
            unknown
        };
        self.differences.extend(unknown.iter().map(to_difference));
        ctx.read(|view| self.assign_payees(view, &*ctx.chain.coin, &transfers, statements))
    }

    async fn report_pending_state(&mut self, ctx: &Context, tip: &Tip) -> Result<(), WaitReason> {
        let waiting = await_settlement(ctx, tip, self.is_paused).await?;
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
        Ok(())
    }

    /// Finds a transaction for every nonce that is used on the chain but not in the ledger.
    async fn match_nonces(
        &mut self,
        ctx: &Context,
        snapshot: &LedgerSnapshot,
        history: Vec<WalletSpend>,
    ) -> Result<(), WaitReason> {
        let mut by_nonce: BTreeMap<u64, WalletSpend> = BTreeMap::new();
        for spend in history {
            by_nonce.insert(spend.nonce, spend);
        }
        for nonce in self.ledger_nonce..self.stable_nonce {
            if nonce < snapshot.nonce_floor && snapshot.open.iter().all(|it| it.nonce != nonce) {
                continue;
            }
            let Some(spend) = by_nonce.remove(&nonce) else {
                self.problems.push(format!(
                    "nonce {nonce} was used, but the wallet's history has no matching transaction: \
                     rescan the wallet, then try again"
                ));
                continue;
            };
            let pays_nobody = spend.transfers.iter().all(|to| to.amount_atomic == 0);
            if pays_nobody && !snapshot.has_repairs {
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
            let is_final = |at: u64| at <= self.stable_topoheight;
            match execution.filter(|execution| is_final(execution.topoheight)) {
                Some(execution) => self.spends.push(ExecutedSpend {
                    nonce,
                    tx_hash: spend.hash.to_vec(),
                    fee_atomic: spend.fee_atomic,
                    block_hash: execution.block_hash.to_vec(),
                    topoheight: execution.topoheight,
                    payees: owner.as_ref().map(payees::payees_of).unwrap_or_default(),
                    is_written_off: pays_nobody,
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
