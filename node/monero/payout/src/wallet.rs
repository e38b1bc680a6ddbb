//! A Monero wallet, this node's or a peer's, as the payout service uses it.

use std::sync::Arc;

use raftpool_coin::payout::{
    Input, InputRequest, Selection, SignedTransaction, Wallet, WalletError, WalletSpend,
};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::view::Payout;
use raftpool_monero_chain::daemon::{KeyImageStatus, spent_key_images};
use raftpool_monero_chain::wallet::{Output, Transfer};
use raftpool_monero_chain::{Daemon, Hash, KeyImage, verify_payment};

use crate::errors::unavailable;
use crate::link::{Built, Call, Link, Order};
use crate::pool::Pool;
use crate::rules;

pub(crate) struct MoneroWallet {
    pub(crate) pool: Arc<Pool>,
    pub(crate) link: Link,
}

impl MoneroWallet {
    /// The wallet's unspent outputs that a daemon also knows as unspent, and the others.
    async fn outputs(&self) -> Result<(Vec<Output>, Vec<Output>), WalletError> {
        let outputs: Vec<Output> = self.link.call(Call::Outputs).await?;
        let key_images: Vec<KeyImage> = outputs.iter().map(|it| it.key_image).collect();
        let key_images = key_images.as_slice();
        let query = |daemon: Daemon| async move { daemon.is_key_image_spent(key_images).await };
        let statuses = self.pool.daemons.query(query).await.map_err(unavailable)?;
        let (mut free, mut spent) = (Vec::new(), Vec::new());
        for (output, status) in outputs.into_iter().zip(statuses) {
            match status {
                KeyImageStatus::Unspent => free.push(output),
                KeyImageStatus::SpentInPool | KeyImageStatus::SpentInChain => spent.push(output),
            }
        }
        Ok((free, spent))
    }
}

impl Wallet for MoneroWallet {
    fn name(&self) -> String {
        self.link.name()
    }

    /// The service asks this first, so the view key is known before any payout is planned.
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

    /// The wallet connects to its daemon whenever it needs to.
    fn reconnect(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        Box::pin(async move {
            match self.is_online().await? {
                true => Ok(()),
                false => Err(unavailable("the wallet cannot reach its --daemon-address")),
            }
        })
    }

    fn topoheight(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        Box::pin(self.link.call::<u64>(Call::Height))
    }

    /// The wallet's own figure omits frozen outputs.
    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        Box::pin(async move {
            let outputs: Vec<Output> = self.link.call(Call::Outputs).await?;
            let amounts = outputs.iter().map(|output| output.amount_atomic);
            Ok(amounts.fold(0, u64::saturating_add))
        })
    }

    fn forget_unsent(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        Box::pin(self.link.call::<()>(Call::Thaw))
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
                spends.push(WalletSpend {
                    hash: transfer.id.0,
                    inputs: key_images.iter().map(|key_image| key_image.0).collect(),
                    topoheight: transfer.height,
                    amount_atomic: transfer.amount_atomic,
                    fee_atomic: transfer.fee_atomic,
                    ..WalletSpend::default()
                });
            }
            Ok(spends)
        })
    }

    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [(String, u64)],
        inputs: &'a [Input],
    ) -> BoxFuture<'a, Result<u64, WalletError>> {
        Box::pin(async move {
            let query = |daemon: Daemon| async move { daemon.fee_estimate().await };
            let fees = self.pool.daemons.query(query).await.map_err(unavailable)?;
            let weight = rules::weight_min(inputs.len(), transfers.len());
            Ok(fees.per_weight_atomic.saturating_mul(weight))
        })
    }

    /// The wallet chooses the fee.
    fn build<'a>(
        &'a self,
        payout: &'a Payout,
        _fee_atomic: u64,
    ) -> BoxFuture<'a, Result<SignedTransaction, WalletError>> {
        Box::pin(async move {
            let order = Order::of(payout);
            let payees = order.payees(self.pool.network)?;
            let view_key = self.pool.view_key_from(&self.link).await?;
            let built: Built = self.link.call(Call::Build(order)).await?;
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
        })
    }

    fn select_inputs<'a>(
        &'a self,
        request: InputRequest<'a>,
    ) -> BoxFuture<'a, Result<Selection, WalletError>> {
        Box::pin(async move {
            let height = self.topoheight().await?;
            let (free, _) = self.outputs().await?;
            Ok(rules::select(request, &free, height))
        })
    }

    fn pending_inputs(&self) -> BoxFuture<'_, Result<Vec<Input>, WalletError>> {
        Box::pin(async move {
            let (_, spent) = self.outputs().await?;
            Ok(spent.iter().map(|output| output.key_image.0).collect())
        })
    }
}
