//! The simulated wallet: one key, a cache of built transactions, and the official wallet's RPC
//! methods.
//!
//! Like the official wallet, it validates little, and builds with a used or future nonce. A
//! transaction that is built but not sent affects the cached nonce and balance until the cache is
//! cleared. After losing its daemon or starting without one, the wallet stays offline until
//! `set_online_mode`. After a reorganization its history is correct, but it keeps the balance and
//! nonce of the lost branch until a new block affects it, or it reconnects or rescans.

mod build;
mod history;
mod server;

use std::net::SocketAddr;
use std::sync::{
    Arc,
    atomic::{AtomicBool, AtomicU64, Ordering},
};

use parking_lot::Mutex;
use raftpool_xelis_chain::Network;
use raftpool_xelis_chain::signature::{Label, SigningKey, TextForm};
use serde::Deserialize;
use serde_json::{Value, json};

pub(crate) use server::router;

use crate::{
    chain::Chain,
    config::DevnetConfig,
    daemon::Daemon,
    key::{wallet_key, wallet_signing_key},
    rpc::{Interface, Params, RpcError, Service},
    transaction::{NATIVE_ASSET, address_text},
};

/// A wallet for the configured key.
pub(crate) struct Wallet {
    interface: Interface,
    key: [u8; 32],
    network: Network,
    /// `user:password` for Basic authentication.
    credentials: String,
    /// All daemons that the wallet can connect to.
    daemons: Vec<(SocketAddr, Arc<Daemon>)>,
    /// The current or most recent daemon.
    daemon: Mutex<Arc<Daemon>>,
    signing_key: SigningKey,
    is_connected: AtomicBool,
    /// Whether all daemons are unreachable.
    is_partitioned: AtomicBool,
    cache: Mutex<Option<Cache>>,
    /// The chain's rollback count when the wallet last fully synchronized its balance and nonce.
    synchronized_at: AtomicU64,
}

/// The nonce and balance that the wallet expects after its last build.
#[derive(Debug, Clone, Copy)]
struct Cache {
    next_nonce: u64,
    balance_atomic: u64,
}

#[derive(Deserialize, Default)]
struct BalanceParams {
    asset: Option<String>,
}

#[derive(Deserialize, Default)]
struct RescanParams {
    until_topoheight: Option<u64>,
}

#[derive(Deserialize)]
struct OnlineParams {
    daemon_address: String,
}

impl Wallet {
    pub(crate) fn new(
        interface: Interface,
        config: &DevnetConfig,
        seed: &str,
        daemon: Arc<Daemon>,
        daemons: Vec<(SocketAddr, Arc<Daemon>)>,
    ) -> Arc<Self> {
        let undo_count = daemon.view().with(|chain| chain.accounts().undo_count());
        Arc::new(Self {
            synchronized_at: AtomicU64::new(undo_count),
            interface,
            key: wallet_key(seed),
            signing_key: wallet_signing_key(seed),
            network: config.network,
            credentials: format!("{}:{}", config.wallet_username, config.wallet_password),
            daemons,
            daemon: Mutex::new(daemon),
            is_connected: AtomicBool::new(true),
            is_partitioned: AtomicBool::new(false),
            cache: Mutex::new(None),
        })
    }

    /// Makes all daemons reachable or unreachable for the wallet.
    pub(crate) fn set_online(&self, is_online: bool) {
        self.is_partitioned.store(!is_online, Ordering::SeqCst);
    }

    /// Updates the connection state after the wallet has started or a daemon has stopped.
    pub(crate) fn check_connection(&self, is_starting: bool) {
        let is_running = self.daemon.lock().is_running();
        if is_starting || !is_running {
            self.is_connected.store(is_running, Ordering::SeqCst);
        }
        if is_starting && is_running {
            self.synchronize();
        }
    }

    /// Clears the cache, as `clear_tx_cache` or a restart does.
    pub(crate) fn clear_cache(&self) {
        *self.cache.lock() = None;
    }

    fn is_online(&self) -> bool {
        self.is_connected.load(Ordering::SeqCst) && !self.is_partitioned.load(Ordering::SeqCst)
    }

    /// Identifies the daemon by its port, because a host can have many names.
    fn set_online_mode(&self, params: &OnlineParams) -> Result<Value, RpcError> {
        if self.is_online() {
            return Err(RpcError::unspecified("Wallet is already connected to a daemon"));
        }
        let requested = params.daemon_address.trim_end_matches('/');
        let found = self.daemons.iter().find(|(address, daemon)| {
            requested.ends_with(&format!(":{}", address.port())) && daemon.is_running()
        });
        let found = found.filter(|_| !self.is_partitioned.load(Ordering::SeqCst));
        let (_, daemon) = found.ok_or_else(|| RpcError::unspecified("Connection refused"))?;
        *self.daemon.lock() = Arc::clone(daemon);
        self.is_connected.store(true, Ordering::SeqCst);
        self.synchronize();
        Ok(json!(true))
    }

    fn rescan(&self, params: &RescanParams) -> Result<Value, RpcError> {
        if !self.is_online() {
            return Err(RpcError::named("NOT_ONLINE_MODE", "Wallet is not in online mode"));
        }
        if params.until_topoheight > Some(self.with_chain(|chain| chain.topoheight())) {
            return Err(RpcError::named(
                "RESCAN_TOPOHEIGHT_TOO_HIGH",
                "Topoheight is too high to rescan",
            ));
        }
        self.synchronize();
        Ok(json!(true))
    }

    fn synchronize(&self) {
        let undo_count = self.with_chain(|chain| chain.accounts().undo_count());
        self.synchronized_at.store(undo_count, Ordering::SeqCst);
    }

    fn stored_nonce_and_balance(&self) -> (u64, u64) {
        let undo_count = self.synchronized_at.load(Ordering::SeqCst);
        self.with_chain(|chain| chain.accounts().wallet_view(&self.key, undo_count))
    }

    fn with_chain<T>(&self, action: impl FnOnce(&mut Chain) -> T) -> T {
        let daemon = Arc::clone(&self.daemon.lock());
        daemon.view().with(action)
    }

    /// Returns the cache, first clearing it if the chain has caught up with it.
    fn current_cache(&self, chain: &Chain) -> Option<Cache> {
        let mut cache = self.cache.lock();
        if cache.is_some_and(|cache| chain.accounts().next_nonce(&self.key) >= cache.next_nonce) {
            *cache = None;
        }
        *cache
    }

    fn next_nonce(&self, chain: &Chain) -> u64 {
        self.current_cache(chain)
            .map_or_else(|| chain.accounts().next_nonce(&self.key), |cache| cache.next_nonce)
    }

    /// Signs a text. The official wallet also signs other kinds of data, which are rejected here.
    /// An object gets the label of release 1.26 and a string does not, so that a pool meets both.
    fn sign_data(&self, params: Params) -> Result<Value, RpcError> {
        #[derive(Deserialize)]
        #[serde(deny_unknown_fields)]
        struct Object {
            data: String,
        }
        let signature = if params.0.is_object() {
            self.signing_key.sign(&params.read::<Object>()?.data, TextForm::Object, Label::Present)
        } else {
            self.signing_key.sign_text(&params.read::<String>()?)
        };
        let signature = signature.map_err(RpcError::invalid_params)?;
        Ok(json!(hex::encode(signature)))
    }

    fn balance(&self, params: &BalanceParams) -> Result<Value, RpcError> {
        match params.asset.as_deref() {
            None | Some(NATIVE_ASSET) => Ok(json!(self.stored_nonce_and_balance().1)),
            Some(asset) => {
                Err(RpcError::named("BALANCE_NOT_FOUND", format!("No balance for asset {asset}")))
            }
        }
    }
}

impl Service for Wallet {
    fn interface(&self) -> &Interface {
        &self.interface
    }

    fn drops_connection(&self, method: &str, params: &Params) -> bool {
        method == "build_transaction" && self.panics_on(params)
    }

    async fn call(&self, method: &str, params: Params) -> Result<Value, RpcError> {
        match method {
            "get_version" => params.none().map(|()| json!(self.dialect().version())),
            "get_network" => params.none().map(|()| json!(self.network.to_string())),
            "get_address" => Ok(json!(address_text(&self.key, self.network))),
            "is_online" => params.none().map(|()| json!(self.is_online())),
            "set_online_mode" => self.set_online_mode(&params.read()?),
            "get_topoheight" => {
                params.none().map(|()| json!(self.with_chain(|chain| chain.topoheight())))
            }
            // Transactions that were only built do not show here, although the next build counts
            // them.
            "get_nonce" => params.none().map(|()| json!(self.stored_nonce_and_balance().0)),
            "rescan" => self.rescan(&params.read_or_default()?),
            "get_balance" => self.balance(&params.read_or_default()?),
            "has_balance" => self
                .balance(&params.read_or_default()?)
                .map(|balance| json!({ "exist": balance != 0 })),
            "sign_data" => self.sign_data(params),
            "clear_tx_cache" => params.none().map(|()| {
                self.clear_cache();
                json!(true)
            }),
            "estimate_fees" => self.estimate_fees(params),
            "build_transaction" => self.build_transaction(params),
            "list_transactions" => self.list_transactions(params),
            "get_transaction" => self.get_transaction(params),
            "get_pending_transactions" => params.none().map(|()| self.pending_transactions()),
            _ => Err(RpcError::method_not_found(method)),
        }
    }
}
