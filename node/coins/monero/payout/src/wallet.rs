//! Adapts a local or remote Monero wallet to the payout service.

use std::collections::BTreeSet;
use std::sync::Arc;

use raftpool_coin_traits::payout::{
    Allowance, Capacity, EntryKind, HistoryEntry, Input, InputRequest, Selection,
    SignedTransaction, Wallet, WalletError, WalletSpend,
};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::view::Payout;
use raftpool_monero_chain::daemon::{KeyImageStatus, spent_key_images};
use raftpool_monero_chain::wallet::{Output, Transfer, TransferKind};
use raftpool_monero_chain::{Daemon, Hash, KeyImage, verify_payment};

use crate::destinations::sent_to_others;
use crate::errors::unavailable;
use crate::link::{BuildOrder, BuiltTransaction, Call, WalletLink};
use crate::pool::Pool;
use crate::rules;

pub(crate) struct MoneroWallet {
    pub(crate) pool: Arc<Pool>,
    pub(crate) link: WalletLink,
}

impl MoneroWallet {
    /// Returns the outputs that no block has spent, and their key images.
    async fn outputs(&self) -> Result<(Vec<Output>, Vec<KeyImage>), WalletError> {
        let outputs: Vec<Output> = self.link.call(Call::Outputs).await?;
        let key_images = outputs.iter().map(|it| it.key_image).collect();
        Ok((outputs, key_images))
    }

    /// Has `build` sign the payout, and checks the transaction's bytes against it.
    async fn build_verified<F: Future<Output = Result<BuiltTransaction, WalletError>>>(
        &self,
        payout: &Payout,
        build: impl FnOnce(BuildOrder) -> F,
    ) -> Result<SignedTransaction, WalletError> {
        let mut order = BuildOrder::from_payout(payout, self.pool.fee_priority);
        order.priority = self.pool.order_priority(&order).await?;
        order.demand = self.pool.demand()?;
        let payees = order.payees(self.pool.network)?;
        let view_key = self.pool.view_key_from(&self.link).await?;
        let built = build(order).await?;
        let invalid = |problem: &str| {
            let wallet = self.link.name();
            WalletError::other(format!("{wallet} built an invalid transaction: {problem}"))
        };
        let bytes = hex::decode(&built.blob).unwrap_or_default();
        let key = hex::decode(&built.key).unwrap_or_default();
        let payment = verify_payment(&bytes, &key, &payees, view_key).map_err(invalid)?;
        if payment.id != built.id {
            return Err(invalid("its bytes have another ID"));
        }
        Ok(SignedTransaction {
            tx_hash: payment.id.0,
            bytes,
            fee_atomic: payment.fee_atomic,
            reference_topoheight: built.height,
            inputs: payment.key_images.iter().map(|it| it.0).collect(),
            coin_data: key,
        })
    }
}

impl Wallet for MoneroWallet {
    fn name(&self) -> String {
        self.link.name()
    }

    /// Also fetches the view key. The service calls this first, so the key is known before any
    /// payout is planned.
    fn address(&self) -> BoxFuture<'_, Result<String, WalletError>> {
        Box::pin(async move {
            let address: String = self.link.call(Call::Address).await?;
            if address == self.pool.address.as_str() {
                self.pool.view_key_from(&self.link).await?;
            }
            Ok(address)
        })
    }

    fn is_online(&self) -> BoxFuture<'_, Result<bool, WalletError>> {
        Box::pin(self.link.call::<bool>(Call::Refresh))
    }

    /// The wallet connects to its daemon on demand.
    fn reconnect(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        Box::pin(self.link.call::<()>(Call::Reconnect))
    }

    fn topoheight(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        Box::pin(self.link.call::<u64>(Call::Height))
    }

    /// Sums the outputs, because the wallet's own balance omits frozen ones.
    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        Box::pin(async move {
            let (outputs, _) = self.outputs().await?;
            let amounts = outputs.iter().map(|output| output.amount_atomic);
            Ok(amounts.fold(0, u64::saturating_add))
        })
    }

    /// The wallet reserves nothing for a transaction that it has built.
    fn forget_unsent(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        Box::pin(async { Ok(()) })
    }

    fn spends(&self, from: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, WalletError>> {
        Box::pin(async move {
            let transfers: Vec<Transfer> = self.link.call(Call::Spends(from)).await?;
            let ids: Vec<Hash> = transfers.iter().map(|transfer| transfer.id).collect();
            let ids = ids.as_slice();
            let query = |daemon: Daemon| async move { daemon.pruned_transactions(ids).await };
            let blobs = self.pool.daemons.query(query).await.map_err(unavailable)?;
            let mut spends = Vec::new();
            for (transfer, blob) in transfers.into_iter().zip(blobs) {
                let undecodable = || unavailable(format!("cannot decode {}", transfer.id));
                let key_images = spent_key_images(&blob).ok_or_else(undecodable)?;
                let (amount_atomic, transfers) =
                    sent_to_others(&transfer, &self.pool.address, self.pool.network);
                spends.push(WalletSpend {
                    hash: transfer.id.0,
                    inputs: key_images.iter().map(|key_image| key_image.0).collect(),
                    topoheight: transfer.height,
                    amount_atomic,
                    fee_atomic: transfer.fee_atomic,
                    transfers,
                    ..WalletSpend::default()
                });
            }
            Ok(spends)
        })
    }

    /// Rewards are matched by height, because the ledger stores the block ID but not the miner
    /// transaction's ID.
    fn has_history_entry(&self, entry: HistoryEntry) -> BoxFuture<'_, Result<bool, WalletError>> {
        Box::pin(async move {
            let transfers: Vec<Transfer> =
                self.link.call(Call::Transfers(entry.topoheight)).await?;
            Ok(transfers.iter().any(|transfer| match entry.kind {
                EntryKind::Spend => {
                    transfer.kind == TransferKind::Out && transfer.id.0 == entry.hash
                }
                EntryKind::Reward => transfer.kind == TransferKind::Block,
                EntryKind::Income => transfer.id.0 == entry.hash,
            }))
        })
    }

    fn oldest_output(&self) -> BoxFuture<'_, Result<Option<([u8; 32], u64)>, WalletError>> {
        Box::pin(async move {
            let outputs: Vec<Output> = self.link.call(Call::Outputs).await?;
            let funds = outputs.iter().filter(|output| output.amount_atomic > 0);
            let oldest = funds.min_by_key(|output| (output.height, output.tx_hash.0));
            Ok(oldest.map(|output| (output.tx_hash.0, output.height)))
        })
    }

    fn has_output(&self, output: Input) -> BoxFuture<'_, Result<bool, WalletError>> {
        Box::pin(async move {
            let (_, key_images) = self.outputs().await?;
            Ok(key_images.contains(&KeyImage(output)))
        })
    }

    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [(String, u64)],
        inputs: &'a [Input],
    ) -> BoxFuture<'a, Result<u64, WalletError>> {
        let inputs = inputs.len();
        let payees = transfers.len();
        Box::pin(self.pool.estimate_fee_atomic(inputs, payees))
    }

    /// The wallet chooses the fee.
    fn build<'a>(
        &'a self,
        payout: &'a Payout,
        _fee_atomic: u64,
    ) -> BoxFuture<'a, Result<SignedTransaction, WalletError>> {
        Box::pin(self.build_verified(payout, |order| self.link.call(Call::Build(order))))
    }

    fn probe<'a>(&'a self, payout: &'a Payout, _: u64) -> BoxFuture<'a, Result<(), WalletError>> {
        Box::pin(async move {
            if let WalletLink::Local(wallet) = &self.link {
                return self.build_verified(payout, |order| wallet.probe(order)).await.map(drop);
            }
            let order = BuildOrder::from_payout(payout, crate::Priority::Low);
            self.link.call::<()>(Call::Probe(order)).await
        })
    }

    fn allowance(
        &self,
        anchor: Option<Input>,
    ) -> BoxFuture<'_, Result<Option<Allowance>, WalletError>> {
        Box::pin(self.link.call(Call::Allowance(anchor.map(KeyImage))))
    }

    fn capacity<'a>(
        &'a self,
        taken: &'a BTreeSet<Input>,
    ) -> BoxFuture<'a, Result<Capacity, WalletError>> {
        Box::pin(async move {
            let height = self.topoheight().await?;
            let (outputs, _) = self.outputs().await?;
            Ok(rules::capacity(self.pool.demand()?, &outputs, taken, height))
        })
    }

    fn select_inputs<'a>(
        &'a self,
        request: InputRequest<'a>,
    ) -> BoxFuture<'a, Result<Selection, WalletError>> {
        Box::pin(async move {
            let height = self.topoheight().await?;
            let (outputs, key_images) = self.outputs().await?;
            let statuses = self.pool.key_image_statuses(&key_images).await;
            let all = outputs.into_iter().zip(statuses.map_err(unavailable)?);
            let free = all.filter(|(_, status)| *status == KeyImageStatus::Unspent);
            let free = Vec::from_iter(free.map(|(output, _)| output));
            Ok(rules::select_inputs(request, &free, height))
        })
    }

    /// Bypasses the cache, because a reconciliation must see the current mempool. Only the wallet
    /// may have seen a transaction, because it can use another daemon.
    fn pending_inputs(&self) -> BoxFuture<'_, Result<Vec<Input>, WalletError>> {
        Box::pin(async move {
            let (_, key_images) = self.outputs().await?;
            let key_images = key_images.as_slice();
            let query = |daemon: Daemon| async move { daemon.is_key_image_spent(key_images).await };
            let statuses = self.pool.daemons.query(query).await.map_err(unavailable)?;
            let (mut free, mut spent) = (Vec::new(), Vec::new());
            for (key_image, status) in key_images.iter().zip(statuses) {
                let list = if status == KeyImageStatus::Unspent { &mut free } else { &mut spent };
                list.push(*key_image);
            }
            if let WalletLink::Local(wallet) = &self.link {
                spent.extend(wallet.release(&free).await?);
            }
            Ok(spent.iter().map(|key_image| key_image.0).collect())
        })
    }
}
