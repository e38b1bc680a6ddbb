//! Adapts a XELIS wallet to the payout service, and validates each built transaction against its
//! payout.

use std::sync::Arc;

use raftpool_coin_traits::payout::{
    Allowance, Input, SignedTransaction, SpentTo, Wallet, WalletError, WalletErrorKind, WalletSpend,
};
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::view::Payout;
use raftpool_xelis_chain::{Address, BoxFuture, BuiltTransaction, Network, Transfer};

use crate::errors::wallet_error;

pub(crate) struct XelisWallet {
    pub(crate) wallet: Arc<dyn raftpool_xelis_chain::Wallet>,
    pub(crate) pool_address: Address,
    pub(crate) network: Network,
}

impl XelisWallet {
    fn transfer(&self, address: &str, amount_atomic: u64) -> Result<Transfer, WalletError> {
        let destination = Address::parse_payee(address, self.network).map_err(|error| {
            WalletError { kind: WalletErrorKind::Payee, message: format!("{address}: {error}") }
        })?;
        Ok(Transfer { destination, amount_atomic })
    }

    fn transfers(&self, payout: &Payout) -> Result<Vec<Transfer>, WalletError> {
        let payees = payout.payees.iter();
        payees.map(|payee| self.transfer(&payee.address, payee.transfer_atomic)).collect()
    }
}

impl Wallet for XelisWallet {
    fn name(&self) -> String {
        self.wallet.name()
    }

    fn address(&self) -> BoxFuture<'_, Result<String, WalletError>> {
        Box::pin(async move { self.wallet.address().await.map_err(wallet_error) })
    }

    fn is_online(&self) -> BoxFuture<'_, Result<bool, WalletError>> {
        Box::pin(async move { self.wallet.is_online().await.map_err(wallet_error) })
    }

    fn reconnect(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        Box::pin(async move { self.wallet.reconnect().await.map_err(wallet_error) })
    }

    fn topoheight(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        Box::pin(async move { self.wallet.topoheight().await.map_err(wallet_error) })
    }

    fn balance_atomic(&self) -> BoxFuture<'_, Result<u64, WalletError>> {
        Box::pin(async move { self.wallet.balance_atomic().await.map_err(wallet_error) })
    }

    fn nonce(&self) -> BoxFuture<'_, Result<Option<u64>, WalletError>> {
        Box::pin(async move { self.wallet.nonce().await.map(Some).map_err(wallet_error) })
    }

    fn rescan(&self, from: u64) -> BoxFuture<'_, Result<(), WalletError>> {
        Box::pin(async move { self.wallet.rescan(from).await.map_err(wallet_error) })
    }

    fn forget_unsent(&self) -> BoxFuture<'_, Result<(), WalletError>> {
        Box::pin(async move { self.wallet.clear_transaction_cache().await.map_err(wallet_error) })
    }

    fn spends(&self, from: u64) -> BoxFuture<'_, Result<Vec<WalletSpend>, WalletError>> {
        Box::pin(async move {
            let spends = self.wallet.spends(from).await.map_err(wallet_error)?;
            Ok(spends.into_iter().map(convert_spend).collect())
        })
    }

    fn estimate_fee_atomic<'a>(
        &'a self,
        transfers: &'a [(String, u64)],
        _inputs: &'a [Input],
    ) -> BoxFuture<'a, Result<u64, WalletError>> {
        Box::pin(async move {
            let transfers = transfers.iter().map(|(to, amount)| self.transfer(to, *amount));
            let transfers = transfers.collect::<Result<Vec<_>, _>>()?;
            self.wallet.estimate_fee_atomic(&transfers).await.map_err(wallet_error)
        })
    }

    fn allowance(&self, _: Option<Input>) -> BoxFuture<'_, Result<Option<Allowance>, WalletError>> {
        Box::pin(async move {
            Ok(self.wallet.allowance().await.map_err(wallet_error)?.map(convert_allowance))
        })
    }

    fn probe<'a>(
        &'a self,
        payout: &'a Payout,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<(), WalletError>> {
        Box::pin(async move {
            let transfers = self.transfers(payout)?;
            let probed = self.wallet.probe(&transfers, payout.nonce, fee_atomic);
            probed.await.map_err(wallet_error)
        })
    }

    fn build<'a>(
        &'a self,
        payout: &'a Payout,
        fee_atomic: u64,
    ) -> BoxFuture<'a, Result<SignedTransaction, WalletError>> {
        Box::pin(async move {
            let transfers = self.transfers(payout)?;
            let built = self.wallet.build(&transfers, payout.nonce, fee_atomic).await;
            let built = built.map_err(wallet_error)?;
            validate_transaction(&built, payout, fee_atomic, self.pool_address.as_str())
                .map_err(WalletError::other)?;
            Ok(SignedTransaction {
                tx_hash: built.hash.0,
                bytes: built.bytes,
                fee_atomic: built.fee_atomic,
                reference_topoheight: built.reference_topoheight,
                inputs: Vec::new(),
                coin_data: Vec::new(),
            })
        })
    }
}

pub(crate) fn convert_allowance(allowance: raftpool_xelis_chain::Allowance) -> Allowance {
    Allowance { limit_atomic: allowance.limit_atomic, left_atomic: allowance.left_atomic }
}

fn convert_spend(spend: raftpool_xelis_chain::WalletSpend) -> WalletSpend {
    let amounts = spend.transfers.iter().map(|to| to.amount_atomic);
    let amount_atomic = amounts.fold(0, u64::saturating_add);
    let transfers = spend.transfers.into_iter().map(|to| SpentTo {
        address: to.address,
        data: to.data.map(|data| data.to_string()),
        amount_atomic: to.amount_atomic,
    });
    WalletSpend {
        hash: spend.hash.0,
        nonce: spend.nonce,
        inputs: Vec::new(),
        topoheight: spend.topoheight,
        amount_atomic,
        fee_atomic: spend.fee_atomic,
        transfers: transfers.collect(),
    }
}

/// Checks that a built transaction matches the payout record. This runs before the transaction is
/// stored, and only stored transactions are ever sent.
fn validate_transaction(
    built: &BuiltTransaction,
    payout: &Payout,
    fee_atomic: u64,
    pool_address: &str,
) -> Result<(), String> {
    if blake3::hash(&built.bytes).as_bytes() != &built.hash.0 {
        return Err(format!("the built bytes do not hash to {}", built.hash));
    }
    if built.source != pool_address {
        return Err(format!("the built transaction pays from {}", built.source));
    }
    if built.nonce != payout.nonce {
        return Err(format!("built with nonce {} instead of {}", built.nonce, payout.nonce));
    }
    let mut expected: Vec<(String, u64)> =
        payout.payees.iter().map(|p| (p.address.clone(), p.transfer_atomic)).collect();
    let mut found = built.transfers.clone();
    expected.sort();
    found.sort();
    if expected != found {
        return Err("the built transaction has different payees or amounts".into());
    }
    if built.fee_atomic != fee_atomic {
        let found = built.fee_atomic;
        return Err(format!(
            "the fee is {}, expected {}",
            CoinParams::DEFAULT.currency.amount(found),
            CoinParams::DEFAULT.currency.amount(fee_atomic)
        ));
    }
    Ok(())
}
