//! Building transactions.

use raftpool_xelis_chain::{Address, AddressError, EXTRA_DATA_BYTES_MAX, Network};
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Cache, Wallet};
use crate::{
    chain::Chain,
    fees,
    rpc::{Params, RpcError},
    transaction::{Draft, MAX_TRANSFERS, NATIVE_ASSET, Payment, Purpose, Transaction},
};

#[derive(Deserialize)]
struct BuildParams {
    transfers: Vec<TransferParams>,
    #[serde(default)]
    fee: FeeParams,
    #[serde(default)]
    base_fee: BaseFeeParams,
    #[serde(default)]
    fee_limit: Option<u64>,
    #[serde(default)]
    nonce: Option<u64>,
    #[serde(default = "default_true")]
    broadcast: bool,
    #[serde(default)]
    tx_as_hex: bool,
}

#[derive(Deserialize)]
struct EstimateParams {
    transfers: Vec<TransferParams>,
    #[serde(default)]
    fee: FeeParams,
    #[serde(default)]
    base_fee: BaseFeeParams,
}

#[derive(Deserialize)]
struct TransferParams {
    asset: String,
    amount: u64,
    destination: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum FeeParams {
    Fixed(u64),
    Extra(ExtraFee),
}

#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
enum ExtraFee {
    None,
    Tip(u64),
    Multiplier(f64),
}

#[derive(Deserialize, Default)]
#[serde(rename_all = "snake_case")]
enum BaseFeeParams {
    #[default]
    None,
    Fixed(u64),
    Cap(u64),
}

impl Default for FeeParams {
    fn default() -> Self {
        Self::Extra(ExtraFee::None)
    }
}

fn default_true() -> bool {
    true
}

impl Wallet {
    pub(super) fn estimate_fees(&self, params: Params) -> Result<Value, RpcError> {
        let params: EstimateParams = params.read()?;
        let payments = self.read_transfers(&params.transfers)?;
        let fee =
            self.with_chain(|chain| fee_atomic(chain, &payments, &params.fee, &params.base_fee));
        Ok(json!(fee))
    }

    pub(super) fn build_transaction(&self, params: Params) -> Result<Value, RpcError> {
        let params: BuildParams = params.read()?;
        let payments = self.read_transfers(&params.transfers)?;
        if payments.iter().any(|paid| paid.destination == self.key) {
            return Err(RpcError::named("SENDER_IS_RECEIVER", "Sender is receiver"));
        }
        if extra_data_bytes(&payments) > EXTRA_DATA_BYTES_MAX {
            let message = "Encrypted extra data is too large";
            return Err(RpcError::named("ENCRYPTED_EXTRA_DATA_TOO_LARGE", message));
        }
        if !self.is_online() {
            // The official wallet queries its daemon for the stable block and hides the cause of
            // the failure.
            return Err(RpcError::unspecified("Connection to the daemon is lost"));
        }
        let transaction = self.with_chain(|chain| self.build(chain, &params, payments))?;
        if params.broadcast {
            // A failed broadcast clears the wallet's cache, regardless of what the daemon did.
            let sent = self.with_chain(|chain| chain.submit_transaction(transaction.clone()));
            sent.inspect_err(|_| self.clear_cache())?;
        }
        let mut response = transaction.to_json(self.network);
        if params.tx_as_hex {
            response["tx_as_hex"] = json!(hex::encode(&transaction.bytes));
        }
        Ok(response)
    }

    /// The official wallet panics in `build_transaction` when it serializes a 128-bit number.
    pub(super) fn panics_on(&self, params: &Params) -> bool {
        let has_u128 = |transfer: &TransferParams| {
            let address = Address::parse_payee(&transfer.destination, self.network);
            address.and_then(|address| address.check_payable()) == Err(AddressError::U128Data)
        };
        let params: Result<BuildParams, _> = params.read();
        params.is_ok_and(|params| params.transfers.iter().any(has_u128))
    }

    fn build(
        &self,
        chain: &mut Chain,
        params: &BuildParams,
        payments: Vec<Payment>,
    ) -> Result<Transaction, RpcError> {
        let fee_atomic = fee_atomic(chain, &payments, &params.fee, &params.base_fee);
        let fee_limit_atomic = params.fee_limit.unwrap_or(fee_atomic);
        if fee_limit_atomic < fee_atomic {
            let message = format!("Fee limit {fee_limit_atomic} is below the fee {fee_atomic}");
            return Err(RpcError::named("INVALID_FEE_LIMIT", message));
        }
        let cached = self.current_cache(chain);
        let reference_topoheight = chain.stable_topoheight();
        let reference_hash = chain
            .ordered(reference_topoheight)
            .map(|ordered| ordered.hash)
            .ok_or_else(|| RpcError::internal("the chain has no stable block"))?;
        let draft = Draft {
            purpose: Purpose::Transfers,
            source: self.key,
            payments,
            fee_atomic,
            fee_limit_atomic,
            nonce: params.nonce.unwrap_or_else(|| self.next_nonce(chain)),
            reference_hash,
            reference_topoheight,
        };
        let available =
            cached.map_or_else(|| self.stable_balance(chain), |cache| cache.balance_atomic);
        let required = draft.reserved_atomic();
        let Some(balance_atomic) = available.checked_sub(required) else {
            let reason = format!(
                "not enough funds in the account, required: {required}, available: {available}"
            );
            return Err(RpcError::named(
                "PROOF",
                format!("Proof generation error: {reason}: {reason}"),
            ));
        };
        *self.cache.lock() = Some(Cache { next_nonce: draft.nonce + 1, balance_atomic });
        Ok(Transaction::build(draft, chain.random()))
    }

    /// Returns the balance at the reference block, reduced by later spends. The official wallet
    /// ignores the mempool.
    fn stable_balance(&self, chain: &Chain) -> u64 {
        let accounts = chain.accounts();
        let stable = accounts.balance_at(&self.key, chain.stable_topoheight());
        stable.min(accounts.balance_atomic(&self.key))
    }

    fn read_transfers(&self, transfers: &[TransferParams]) -> Result<Vec<Payment>, RpcError> {
        let (mut payments, mut are_ours) = (Vec::new(), true);
        for transfer in transfers {
            let (destination, is_ours) = read_any_address(&transfer.destination, self.network)?;
            are_ours &= is_ours;
            payments.push(Payment {
                destination: *destination.public_key(),
                amount_atomic: transfer.amount,
                data: destination.data().to_vec(),
            });
        }
        if payments.is_empty() {
            return Err(RpcError::named("EMPTY_TRANSFERS", "Empty transfers"));
        }
        if payments.len() > MAX_TRANSFERS {
            return Err(RpcError::named(
                "MAX_TRANSFER_COUNT_REACHED",
                "Max transfer count reached",
            ));
        }
        if !are_ours {
            let message = "Address is not on the same network as us";
            return Err(RpcError::named("INVALID_NETWORK", message));
        }
        if let Some(transfer) = transfers.iter().find(|transfer| transfer.asset != NATIVE_ASSET) {
            let message = format!("No balance for asset {}", transfer.asset);
            return Err(RpcError::named("BALANCE_NOT_FOUND", message));
        }
        Ok(payments)
    }
}

/// Parses an address on any network, and returns whether it belongs to `network`.
fn read_any_address(text: &str, network: Network) -> Result<(Address, bool), RpcError> {
    match Address::parse_payee(text, network) {
        Ok(address) => Ok((address, true)),
        Err(error) => [Network::Mainnet, Network::Devnet]
            .into_iter()
            .find_map(|other| Address::parse_payee(text, other).ok())
            .map(|address| (address, false))
            .ok_or_else(|| RpcError::invalid_params(error)),
    }
}

fn extra_data_bytes(payments: &[Payment]) -> usize {
    payments.iter().map(Payment::extra_data_bytes).sum()
}

fn fee_atomic(
    chain: &Chain,
    payments: &[Payment],
    fee: &FeeParams,
    base_fee: &BaseFeeParams,
) -> u64 {
    let extra = match fee {
        FeeParams::Fixed(fee_atomic) => return *fee_atomic,
        FeeParams::Extra(extra) => extra,
    };
    // An account that exists only above the stable height may still be rolled back.
    let stable = chain.stable_topoheight();
    let new_accounts = chain.accounts().count_new(payments, stable);
    let size = fees::transaction_bytes(payments.len()) + extra_data_bytes(payments);
    let network_fee = chain.next_base_fee_atomic();
    let per_kib = match base_fee {
        BaseFeeParams::None => network_fee,
        BaseFeeParams::Fixed(per_kib) => *per_kib,
        BaseFeeParams::Cap(cap) => network_fee.min(*cap),
    };
    let plain = fees::minimum_fee_atomic(size, payments.len(), new_accounts, per_kib);
    match extra {
        ExtraFee::None => plain,
        ExtraFee::Tip(tip_atomic) => plain.saturating_add(*tip_atomic),
        ExtraFee::Multiplier(factor) => (plain as f64 * factor.max(1.0)) as u64,
    }
}
