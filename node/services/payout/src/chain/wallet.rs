//! The payout service's interface to the pool's wallet: readiness, balance, fee estimates and
//! signing. The wallet signs exactly the requested transaction and never broadcasts it.

use std::collections::BTreeSet;
use std::sync::Arc;

use raftpool_coin_traits::payout::{
    Allowance, Capacity, Input, InputRequest, Selection, SignedTransaction, Wallet, WalletError,
    WalletErrorKind, WalletSpend,
};
use raftpool_ledger::command::Payee;
use raftpool_ledger::view::Payout;

use super::Chain;
use crate::wait_reason::WaitReason;

/// The wallet's reported balance, and the part of it that comes from unsettled blocks.
#[derive(Debug, Clone, Copy)]
pub(crate) struct WalletBalance {
    pub(crate) balance_atomic: u64,
    pub(crate) unsettled_atomic: u64,
    /// The wallet's topoheight before and after the balance was read.
    topoheights: (u64, u64),
}

impl WalletBalance {
    /// Returns whether the balance includes the effects of `topoheight`.
    ///
    /// # Errors
    ///
    /// Fails if the wallet passed `topoheight` during the query. Other blocks arriving in between
    /// are tolerated, as a slow link to a peer's wallet could otherwise stall payouts.
    pub(crate) fn includes(&self, topoheight: u64) -> Result<bool, WaitReason> {
        let (before, after) = self.topoheights;
        match (topoheight <= before, topoheight <= after) {
            (is_included, still) if is_included == still => Ok(is_included),
            _ => Err(WaitReason::WalletMoved),
        }
    }
}

/// The reason a transaction could not be built.
pub(crate) enum BuildError {
    /// The wallet returned an error.
    Failed(WalletError),
    /// The required network fee exceeds the budget.
    OverBudget(String),
    /// The transaction exceeds what the daily limit of the wallet's host leaves.
    OverLimit(Allowance),
    /// The wallet is unreachable or not ready.
    Unreachable(WaitReason),
}

/// The wallet that owns the pool's key.
pub(crate) struct PoolWallet {
    chain: Arc<Chain>,
    wallet: Arc<dyn Wallet>,
}

impl Chain {
    /// Returns the transfers of a payout, or an error message if an address cannot be paid.
    pub(crate) fn transfers(&self, payees: &[Payee]) -> Result<Vec<(String, u64)>, String> {
        let transfer = |payee: &Payee| match self.coin.check_payee(&payee.address) {
            Ok(()) => Ok((payee.address.clone(), payee.transfer_atomic)),
            Err(error) => Err(format!("{}: {error}", payee.address)),
        };
        payees.iter().map(transfer).collect()
    }

    /// Returns each open payout whose execution is already reflected in the wallet's balance, with
    /// its fee.
    pub(crate) async fn spent_on<'a>(
        &self,
        open: &'a [Payout],
        holdings: &WalletBalance,
    ) -> Result<Vec<(&'a Payout, u64)>, WaitReason> {
        let mut spent = Vec::new();
        for payout in open {
            for (variant, execution) in payout.variants.iter().zip(self.executions(payout).await?) {
                if let Some(execution) = execution
                    && holdings.includes(execution.topoheight)?
                {
                    spent.push((payout, variant.fee_atomic));
                }
            }
        }
        Ok(spent)
    }
}

impl PoolWallet {
    pub(crate) fn new(chain: Arc<Chain>, wallet: Arc<dyn Wallet>) -> Self {
        Self { chain, wallet }
    }

    /// Fails if the wallet is not the pool's, or cannot sign.
    pub(crate) async fn check_address(&self) -> Result<(), WaitReason> {
        let found = self.query("address", self.wallet.address()).await?;
        if found != self.chain.pool() {
            let wanted = self.chain.pool().to_owned();
            return Err(WaitReason::WalletAddress { found, wanted });
        }
        Ok(())
    }

    /// Fails if the wallet is offline, is not the pool's, or is too far from `topoheight`.
    pub(crate) async fn check_ready(&self, topoheight: Option<u64>) -> Result<(), WaitReason> {
        if !self.query("is online", self.wallet.is_online()).await? {
            return Err(WaitReason::WalletOffline);
        }
        self.check_address().await?;
        let Some(mut topoheight) = topoheight else {
            return Ok(());
        };
        let seen = self.query("topoheight", self.wallet.topoheight()).await?;
        let lag_max = self.chain.config.wallet_lag_max;
        // The caller's topoheight may be stale, for example after waiting for an unresponsive peer.
        if seen.saturating_sub(topoheight) > lag_max {
            topoheight = self.chain.trusted_tip().await?.topoheight;
        }
        if seen.abs_diff(topoheight) > lag_max {
            return Err(WaitReason::WalletBehind {
                position: self.chain.coin.position_name(),
                wallet: seen,
                daemon: topoheight,
            });
        }
        Ok(())
    }

    /// Runs a quick wallet query with a short timeout. The wallet's own timeout is sized for
    /// building large transactions and would detect a hung wallet too late.
    async fn query<T>(
        &self,
        operation: &'static str,
        request: impl Future<Output = Result<T, WalletError>>,
    ) -> Result<T, WaitReason> {
        let timeout = self.chain.config.wallet_timeout;
        let result = match tokio::time::timeout(timeout, request).await {
            Ok(result) => result.map_err(WaitReason::wallet(operation)),
            Err(_) => {
                let error = format!("timed out after {} s", timeout.as_secs());
                Err(WaitReason::Wallet { operation, error })
            }
        };
        result.inspect_err(|_| self.demote())
    }

    /// Moves this wallet behind the others in the order of preference.
    pub(crate) fn demote(&self) {
        self.chain.wallet_failures.record(&*self.wallet);
    }

    fn build_error(&self, error: WalletError) -> BuildError {
        // Such a wallet works, and another one must not be used to get around its limit.
        if let WalletErrorKind::DailyLimit(allowance) = error.kind {
            return BuildError::OverLimit(allowance);
        }
        self.demote();
        match error.kind {
            WalletErrorKind::Unreachable | WalletErrorKind::HistoryGap(_) => {
                BuildError::Unreachable(WaitReason::wallet("build")(error))
            }
            _ => BuildError::Failed(error),
        }
    }

    /// Clears built but unsent transactions, which the wallet would otherwise subtract from its
    /// balance.
    pub(crate) async fn forget_unsent(&self) -> Result<(), WaitReason> {
        let cleared = self.wallet.forget_unsent();
        self.query("clear transaction cache", cleared).await
    }

    /// Returns the wallet's balance and the part of it that comes from `maturing` blocks.
    ///
    /// A reorganization may remove that part, and no miner has been credited for it yet. A block
    /// counts only once the wallet has synced past it, and with its actual rather than its expected
    /// reward. A wallet that holds exactly its block rewards thus shows neither a deficit nor a
    /// surplus.
    pub(crate) async fn holdings(
        &self,
        maturing: &[[u8; 32]],
    ) -> Result<WalletBalance, WaitReason> {
        let topoheight = || self.query("topoheight", self.wallet.topoheight());
        let before = topoheight().await?;
        let balance_atomic = self.query("balance", self.wallet.balance_atomic()).await?;
        let mut holdings = WalletBalance {
            balance_atomic,
            unsettled_atomic: 0,
            topoheights: (before, topoheight().await?),
        };
        for hash in maturing {
            let block = self.chain.block(*hash).await?;
            let ours = block.filter(|block| block.miner == self.chain.pool());
            if let Some(ordered) = ours.and_then(|block| block.ordered)
                && holdings.includes(ordered.topoheight)?
            {
                let paid = ordered.miner_reward_atomic;
                let paid = paid.saturating_add(ordered.total_fees_atomic);
                holdings.unsettled_atomic = holdings.unsettled_atomic.saturating_add(paid);
            }
        }
        Ok(holdings)
    }

    /// Estimates the current fee for paying these amounts.
    pub(crate) async fn estimate(
        &self,
        payees: &[(String, u64)],
        inputs: &[Input],
    ) -> Result<u64, WalletError> {
        let estimate = self.wallet.estimate_fee_atomic(payees, inputs).await;
        estimate.inspect_err(|_| self.demote())
    }

    /// Estimates the fee of these transfers and, given a payout, builds them in its slot and discards the
    /// result. A failure does not count against the wallet.
    pub(crate) async fn probe(
        &self,
        transfers: &[(String, u64)],
        payout: Option<&Payout>,
    ) -> Result<(), String> {
        let inputs = payout.map_or(&[][..], |payout| &payout.inputs[..]);
        let estimate = self.wallet.estimate_fee_atomic(transfers, inputs).await;
        let fee_atomic = estimate.map_err(|error| error.message)?;
        let Some(payout) = payout else {
            return Ok(());
        };
        let payee = |(address, amount_atomic): &(String, u64)| Payee {
            address: address.clone(),
            debit_atomic: *amount_atomic,
            transfer_atomic: *amount_atomic,
        };
        let trial = Payout {
            payees: transfers.iter().map(payee).collect(),
            pool_fee_budget_atomic: payout.fee_budget_atomic(),
            ..payout.clone()
        };
        let cleared = self.forget_unsent().await;
        cleared.map_err(|reason| reason.to_string())?;
        let probed = self.wallet.probe(&trial, fee_atomic).await;
        probed.map_err(|error| error.message)
    }

    /// Returns the current fee for exactly these transfers.
    pub(crate) async fn fee_atomic(
        &self,
        transfers: &[(String, u64)],
        inputs: &[Input],
    ) -> Result<u64, BuildError> {
        let estimate = self.wallet.estimate_fee_atomic(transfers, inputs).await;
        estimate.map_err(|error| self.build_error(error))
    }

    pub(crate) async fn capacity(&self, taken: &BTreeSet<Input>) -> Result<Capacity, WaitReason> {
        self.query("outputs", self.wallet.capacity(taken)).await
    }

    /// Has the wallet's long timeout, which a busy day's history may need.
    pub(crate) async fn allowance(
        &self,
        anchor: Option<Input>,
    ) -> Result<Option<Allowance>, WaitReason> {
        let allowance = self.wallet.allowance(anchor).await;
        allowance.inspect_err(|_| self.demote()).map_err(WaitReason::wallet("daily limit"))
    }

    pub(crate) async fn select_inputs(
        &self,
        request: InputRequest<'_>,
    ) -> Result<Selection, WaitReason> {
        let selection = self.query("outputs", self.wallet.select_inputs(request)).await?;
        if let Selection::Inputs(inputs) = &selection
            && (inputs.is_empty() || request.anchor.is_some_and(|anchor| anchor != inputs[0]))
        {
            let error = WalletError::other("the chosen inputs lack the anchor");
            return Err(WaitReason::wallet("outputs")(error));
        }
        Ok(selection)
    }

    pub(crate) fn is_own(&self) -> bool {
        self.chain.wallet.as_ref().is_some_and(|own| Arc::ptr_eq(own, &self.wallet))
    }

    pub(crate) async fn has_output(&self, output: Input) -> Result<bool, WaitReason> {
        self.query("outputs", self.wallet.has_output(output)).await
    }

    pub(crate) async fn spends(&self, from: u64) -> Result<Vec<WalletSpend>, WaitReason> {
        self.query("history", self.wallet.spends(from)).await
    }

    /// Like [`Self::spends`], with the wallet's long timeout, which a whole history may need.
    pub(crate) async fn all_spends(&self, from: u64) -> Result<Vec<WalletSpend>, WaitReason> {
        self.wallet.spends(from).await.map_err(WaitReason::wallet("history"))
    }

    pub(crate) async fn pending_inputs(&self) -> Result<Vec<Input>, WaitReason> {
        self.wallet.pending_inputs().await.map_err(WaitReason::wallet("pending outputs"))
    }

    /// Builds and signs a payout's transaction for its slot, without sending it.
    pub(crate) async fn build(
        &self,
        payout: &Payout,
        fee_atomic: u64,
    ) -> Result<SignedTransaction, BuildError> {
        let built = self.wallet.build(payout, fee_atomic).await;
        let built = built.map_err(|error| self.build_error(error))?;
        let checked = check_inputs(&built, payout).inspect_err(|_| self.demote());
        checked.map_err(|error| BuildError::Failed(WalletError::other(error)))?;
        Ok(built)
    }
}

/// Checks the inputs of a built transaction. Only the anchor prevents two variants from both
/// executing, and unreserved outputs may belong to other payouts.
fn check_inputs(built: &SignedTransaction, payout: &Payout) -> Result<(), String> {
    if payout.inputs.first().is_some_and(|anchor| !built.inputs.contains(anchor)) {
        return Err("the built transaction does not spend the payout's first input".into());
    }
    if !built.inputs.iter().all(|input| payout.inputs.contains(input)) {
        return Err("the built transaction spends an output that is not reserved for it".into());
    }
    Ok(())
}
