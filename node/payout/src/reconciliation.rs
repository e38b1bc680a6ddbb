//! What the chain executed and the books do not have: the finding that comes before restored books
//! may pay again. Nothing is proposed here.
//!
//! The chain says how many nonces of the account are used for good and where a transaction was
//! executed; the wallet's history says which transaction used a nonce, and whom it paid. Only when
//! both account for every nonce is there a finding; anything missing is named instead.

mod outputs;
mod payees;

use std::collections::BTreeMap;

use raftpool_coin::payout::{Slots, Tip, Wallet, WalletSpend};
use raftpool_ledger::StateError;
use raftpool_ledger::command::ExecutedSpend;
use raftpool_ledger::view::LedgerView;

use crate::chain::slots::Nonces;
use crate::context::Context;
use crate::obstacle::Obstacle;

pub use payees::{Statements, UncertainTransfer};

/// What stands between the books and the chain.
#[derive(Debug, Clone, PartialEq)]
pub struct Reconciliation {
    /// Why it cannot be booked now; empty when it can.
    pub problems: Vec<String>,
    /// Transactions that the books do not have, by rising nonce.
    pub spends: Vec<ExecutedSpend>,
    /// Their transfers whose payees are guessed or unknown.
    pub uncertain: Vec<UncertainTransfer>,
    /// What is missing or wrong in the operator's statements; nothing may be recorded unless it is empty.
    pub payee_problems: Vec<String>,
    /// What used a nonce without paying anybody, in words: there is nothing to book of it.
    pub unbooked: Vec<String>,
    /// The first nonce that the books do not know as used.
    pub books_nonce: u64,
    /// The account's next nonce where the chain is stable, and at its top.
    pub stable_nonce: u64,
    /// The same at the top.
    pub top_nonce: u64,
    /// Up to this height and topoheight the chain does not change.
    pub stable_height: u64,
    /// The same as a topoheight.
    pub stable_topoheight: u64,
    /// What the wallet holds, in atomic units.
    pub wallet_atomic: u64,
    /// What the books owe to miners, in atomic units, before this is booked.
    pub owed_atomic: u128,
}

/// What the ledger knows.
struct Known {
    /// The first nonce that it does not know as used; none before the first payout.
    next: Option<u64>,
    owed_atomic: u128,
    /// Heights of recorded blocks that are not settled.
    waiting: Vec<u64>,
}

fn read_known(view: &LedgerView<'_>) -> Result<Known, StateError> {
    let open = view.open_payout()?.map(|payout| payout.nonce);
    let floor = view.payout_nonce_floor()?;
    let blocks = view.blocks_maturing()?.into_iter();
    let blocks = blocks.chain(view.blocks_undistributed()?);
    Ok(Known {
        next: open.or((floor > 0).then_some(floor)),
        owed_atomic: view.accounts()?.owed_atomic(),
        waiting: blocks.map(|block| block.height).collect(),
    })
}

pub(crate) async fn find(
    ctx: &Context,
    statements: &Statements,
) -> Result<Reconciliation, Obstacle> {
    ctx.linearize().await?;
    let known = ctx.read(read_known)?;
    let chain = &ctx.chain;
    let from = match (known.next, chain.has_outputs()) {
        (Some(next), false) => next,
        (None, false) => crate::wallet_start::find(ctx).await?.nonce,
        (_, true) => crate::wallet_start::find(ctx).await?.topoheight,
    };
    let (next, Nonces { top, stable }) = match chain.coin.slots() {
        Slots::Nonces(account) => (from, Nonces::read(account).await?),
        Slots::Outputs(_) => (0, Nonces { top: 0, stable: 0 }),
    };
    // After the nonces: what was executed by then is below this or not stable.
    let info = chain.daemons.info().await;
    let tip = info.map_err(Obstacle::daemon("info"))?.tip;
    let wallet = chain.wallet.clone().ok_or(Obstacle::NoWallet)?;
    let found = wallet.address().await.map_err(Obstacle::wallet("address"))?;
    if found != chain.pool() {
        let wanted = chain.pool().to_owned();
        return Err(Obstacle::WalletAddress { found, wanted });
    }
    // Before the history: a transaction that is executed in between appears in both, not in neither.
    let pending = match chain.has_outputs() {
        true => wallet.pending_inputs().await,
        false => Ok(Vec::new()),
    };
    let pending = pending.map_err(Obstacle::wallet("pending outputs"))?;
    let history = wallet.spends(from).await;
    let history = history.map_err(Obstacle::wallet("history"))?;
    let balance = wallet.balance_atomic().await;
    let wallet_atomic = balance.map_err(Obstacle::wallet("balance"))?;
    let mut finding = Reconciliation {
        problems: wallet_problems(ctx, wallet.as_ref(), &tip).await?,
        spends: Vec::new(),
        uncertain: Vec::new(),
        payee_problems: Vec::new(),
        unbooked: Vec::new(),
        books_nonce: next,
        stable_nonce: stable,
        top_nonce: top,
        stable_height: tip.stable_height,
        stable_topoheight: tip.stable_topoheight,
        wallet_atomic,
        owed_atomic: known.owed_atomic,
    };
    finding.name_what_waits(&known);
    // On a chain of outputs only the sending wallet knows the payees, and the finding must not depend
    // on which wallet is read.
    let transfers = history
        .iter()
        .filter(|_| !chain.has_outputs())
        .map(|it| (it.hash.to_vec(), it.transfers.clone()));
    let transfers = transfers.collect();
    match chain.has_outputs() {
        true => finding.explain_outputs(ctx, from, &pending, history).await?,
        false => finding.explain(ctx, &tip, history).await?,
    }
    ctx.read(|view| finding.assign_payees(view, &*chain.coin, &transfers, statements))?;
    Ok(finding)
}

/// A wallet that has not followed the chain to its top shows neither its balance nor its history.
async fn wallet_problems(
    ctx: &Context,
    wallet: &dyn Wallet,
    tip: &Tip,
) -> Result<Vec<String>, Obstacle> {
    let is_online = wallet.is_online().await;
    if !is_online.map_err(Obstacle::wallet("is online"))? {
        return Ok(vec![Obstacle::WalletOffline.to_string()]);
    }
    let seen = wallet.topoheight().await;
    let seen = seen.map_err(Obstacle::wallet("topoheight"))?;
    if seen.abs_diff(tip.topoheight) <= ctx.config.wallet_lag_max {
        let problem = crate::wallet_trust::check(ctx, wallet).await.err();
        return Ok(Vec::from_iter(problem.map(|it| it.to_string())));
    }
    let behind = Obstacle::WalletBehind {
        position: ctx.chain.coin.position_name(),
        wallet: seen,
        daemon: tip.topoheight,
    };
    Ok(vec![format!("{behind}: wait for the wallet to catch up")])
}

impl Reconciliation {
    fn name_what_waits(&mut self, known: &Known) {
        let stable_height = self.stable_height;
        let waiting = known.waiting.iter().filter(|height| **height <= stable_height);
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
        if self.stable_nonce.max(self.top_nonce) < self.books_nonce {
            self.problems.push(format!(
                "the chain's next nonce is {}, but the ledger has used all nonces below {}: the \
                 daemon is behind or on a different chain",
                self.stable_nonce, self.books_nonce
            ));
        }
    }

    /// Finds a transaction for every nonce that the chain has used and the books have not.
    async fn explain(
        &mut self,
        ctx: &Context,
        tip: &Tip,
        history: Vec<WalletSpend>,
    ) -> Result<(), Obstacle> {
        let mut by_nonce: BTreeMap<u64, WalletSpend> = BTreeMap::new();
        for spend in history {
            by_nonce.insert(spend.nonce, spend);
        }
        for nonce in self.books_nonce..self.stable_nonce {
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
                self.unbooked.push(format!(
                    "nonce {nonce} was used by {} ({}), which made no payment: there is nothing to \
                     record, but payouts will pause once for this nonce and must be resumed",
                    hex::encode(spend.hash),
                    what.unwrap_or(&nothing)
                ));
                continue;
            }
            let execution = ctx.chain.execution(spend.hash).await?;
            let owner = ctx.read(|view| payees::owner(view, &spend.hash))?;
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
