//! The running network: its servers, background tasks and shutdown.

use std::sync::atomic::{AtomicBool, Ordering};
use std::{io, net::SocketAddr, path::PathBuf, sync::Arc, time::Duration};

use axum::Router;
use parking_lot::Mutex;
use tokio::{
    net::TcpSocket,
    sync::{Mutex as AsyncMutex, Notify, watch},
    task::JoinHandle,
};

use crate::{
    chain::{Chain, Production, Rules},
    config::DevnetConfig,
    control::{self, Control},
    daemon::{self, Daemon},
    faults::{Endpoint, Faults},
    key::wallet_key,
    net::Server,
    persistence::{self, StateFileError},
    rpc::Interface,
    view::View,
    wallet::{self, Wallet},
};

/// Minimum interval between writes of the state file.
const SAVE_INTERVAL: Duration = Duration::from_secs(1);

/// The network cannot be started.
#[derive(Debug, thiserror::Error)]
pub enum DevnetError {
    #[error(transparent)]
    State(#[from] StateFileError),
    #[error("cannot listen on {address}")]
    Listen {
        address: SocketAddr,
        #[source]
        source: io::Error,
    },
    /// The configuration has no daemon or no wallet.
    #[error("a network needs at least one daemon and one wallet")]
    Empty,
}

/// State shared by the servers and the control interface.
pub(crate) struct Network {
    pub(crate) config: DevnetConfig,
    pub(crate) shared: Arc<View>,
    pub(crate) changed: Arc<Notify>,
    pub(crate) daemons: Vec<Hosted<Daemon>>,
    pub(crate) wallets: Vec<Hosted<Wallet>>,
    pub(crate) faults: Arc<Faults>,
    /// Settings for automatic foreign blocks, or `None` if they are disabled.
    pub(crate) auto_mining: watch::Sender<Option<AutoMining>>,
    pub(crate) foreign_miner: [u8; 32],
    starts: u64,
    /// Serializes saves, so that a background save that outlives its aborted task cannot overwrite
    /// a newer state.
    saving: Mutex<()>,
}

/// Settings for producing foreign blocks automatically.
#[derive(Debug, Clone, Copy)]
pub(crate) struct AutoMining {
    /// Interval between blocks.
    pub(crate) every_ms: u64,
    /// How far the miner's clock is ahead.
    pub(crate) ahead_ms: u64,
}

/// A daemon or wallet with its server, which can be stopped and restarted.
pub(crate) struct Hosted<T> {
    pub(crate) service: Arc<T>,
    /// `None` for a network without sockets.
    router: Option<Router>,
    address: SocketAddr,
    is_up: AtomicBool,
    server: AsyncMutex<Option<Server>>,
    /// Holds the port while the server is stopped, so that the system assigns it to no other socket.
    reservation: Mutex<Option<TcpSocket>>,
}

/// A running simulated network. It stops when it is shut down or dropped.
pub struct Devnet {
    network: Arc<Network>,
    control_address: SocketAddr,
    _control_server: Option<Server>,
    tasks: Vec<JoinHandle<()>>,
    state_error: Arc<Mutex<Option<StateFileError>>>,
}

impl Devnet {
    /// Starts a network.
    ///
    /// # Errors
    ///
    /// Fails if the state file is unusable or a port is in use.
    pub async fn start(config: DevnetConfig) -> Result<Self, DevnetError> {
        if config.daemons == 0 || config.wallets == 0 {
            return Err(DevnetError::Empty);
        }
        let rules = Rules::new(&config);
        let (chain, starts) = match &config.state_file {
            Some(path) => persistence::load(path, rules, config.seed)?,
            None => (Chain::new(rules, config.seed), 1),
        };
        let changed = Arc::new(Notify::new());
        let shared = View::new(chain, Arc::clone(&changed));
        let faults = Arc::new(Faults::default());
        let (daemons, wallets) = start_services(&config, &shared, &faults).await?;
        let network = Arc::new(Network {
            foreign_miner: wallet_key(&format!("foreign miner {}", config.seed)),
            auto_mining: watch::Sender::new(
                config
                    .auto_mine_every_ms
                    .map(|every_ms| AutoMining { every_ms, ahead_ms: config.auto_mine_ahead_ms }),
            ),
            config,
            shared,
            changed,
            daemons,
            wallets,
            faults,
            starts,
            saving: Mutex::default(),
        });
        let control = Control::new(Arc::clone(&network));
        let address =
            SocketAddr::new(network.config.listen.host, network.config.listen.control_port);
        let control_server = if network.config.is_in_process {
            None
        } else {
            Some(listen(address, control::router(control)).await?)
        };
        let control_address = control_server.as_ref().map_or(address, Server::address);
        let state_error = Arc::new(Mutex::new(None));
        let mut tasks = vec![tokio::spawn(auto_mine(Arc::clone(&network)))];
        if let Some(path) = network.config.state_file.clone() {
            tasks.push(tokio::spawn(save_on_change(
                Arc::clone(&network),
                path,
                Arc::clone(&state_error),
            )));
        }
        Ok(Self { network, control_address, _control_server: control_server, tasks, state_error })
    }

    #[must_use]
    pub fn control(&self) -> Control {
        Control::new(Arc::clone(&self.network))
    }

    /// Returns the first daemon's HTTP URL, without a path.
    #[must_use]
    pub fn daemon_url(&self) -> String {
        url("http", self.network.daemons[0].address)
    }

    /// Returns the HTTP URLs of all daemons.
    #[must_use]
    pub fn daemon_urls(&self) -> Vec<String> {
        self.network.daemons.iter().map(|daemon| url("http", daemon.address)).collect()
    }

    /// Returns the first daemon's WebSocket URL, without a path.
    #[must_use]
    pub fn daemon_ws_url(&self) -> String {
        url("ws", self.network.daemons[0].address)
    }

    /// Returns the WebSocket URLs of all daemons.
    #[must_use]
    pub fn daemon_ws_urls(&self) -> Vec<String> {
        self.network.daemons.iter().map(|daemon| url("ws", daemon.address)).collect()
    }

    /// Returns the first wallet's HTTP URL, without a path.
    #[must_use]
    pub fn wallet_url(&self) -> String {
        url("http", self.network.wallets[0].address)
    }

    /// Returns the HTTP URLs of all wallets.
    #[must_use]
    pub fn wallet_urls(&self) -> Vec<String> {
        let wallets = self.network.wallets.iter();
        wallets.map(|wallet| url("http", wallet.address)).collect()
    }

    /// Returns the control interface's HTTP URL, without a path.
    #[must_use]
    pub fn control_url(&self) -> String {
        url("http", self.control_address)
    }

    /// Stops all servers and writes the state file.
    ///
    /// # Errors
    ///
    /// Fails if this write or the last background write of the state file failed.
    pub async fn shutdown(mut self) -> Result<(), StateFileError> {
        for task in self.tasks.drain(..) {
            task.abort();
            // Ignore the cancellation error of the aborted task.
            let _ = task.await;
        }
        for daemon in &self.network.daemons {
            daemon.stop().await;
        }
        for wallet in &self.network.wallets {
            wallet.stop().await;
        }
        if let Some(path) = &self.network.config.state_file {
            self.network.save(path)?;
        }
        self.state_error.lock().take().map_or(Ok(()), Err)
    }
}

impl Drop for Devnet {
    fn drop(&mut self) {
        for task in &self.tasks {
            task.abort();
        }
    }
}

impl Network {
    fn save(&self, path: &std::path::Path) -> Result<(), StateFileError> {
        let _saving = self.saving.lock();
        let saved = self.shared.with(|chain| chain.save());
        persistence::save(path, self.starts, saved)
    }
}

impl<T> Hosted<T> {
    async fn new(
        service: Arc<T>,
        router: fn(Arc<T>) -> Router,
        address: SocketAddr,
        config: &DevnetConfig,
    ) -> Result<Self, DevnetError> {
        let router = (!config.is_in_process).then(|| router(Arc::clone(&service)));
        let server = match &router {
            Some(router) => Some(listen(address, router.clone()).await?),
            None => None,
        };
        Ok(Self {
            service,
            router,
            address: server.as_ref().map_or(address, Server::address),
            is_up: AtomicBool::new(true),
            server: AsyncMutex::new(server),
            reservation: Mutex::new(None),
        })
    }

    pub(crate) fn is_up(&self) -> bool {
        self.is_up.load(Ordering::SeqCst)
    }

    /// Restarts the server on the same port.
    pub(crate) async fn start(&self) -> Result<(), DevnetError> {
        let mut server = self.server.lock().await;
        if let (None, Some(router)) = (&*server, &self.router) {
            *self.reservation.lock() = None;
            *server = Some(listen(self.address, router.clone()).await?);
        }
        self.is_up.store(true, Ordering::SeqCst);
        Ok(())
    }

    pub(crate) async fn stop(&self) {
        self.is_up.store(false, Ordering::SeqCst);
        if let Some(server) = self.server.lock().await.take() {
            server.stop().await;
            // If the port is already in use, the next start reports it.
            *self.reservation.lock() = reserve(self.address).ok();
        }
    }
}

type HostedServices = (Vec<Hosted<Daemon>>, Vec<Hosted<Wallet>>);

async fn start_services(
    config: &DevnetConfig,
    shared: &Arc<View>,
    faults: &Arc<Faults>,
) -> Result<HostedServices, DevnetError> {
    let interface = |endpoint, index| Interface {
        endpoint,
        index,
        dialect: Mutex::new(config.dialect),
        faults: Arc::clone(faults),
    };
    let mut daemons = Vec::new();
    for index in 0..config.daemons {
        let service = Daemon::new(interface(Endpoint::Daemon, index), config, shared.clone());
        let address = nth_address(config, config.listen.daemon_port, index);
        service.set_running(true);
        daemons.push(Hosted::new(service, daemon::router, address, config).await?);
    }
    let mut wallets = Vec::new();
    let seeds = [&config.wallet_seed].into_iter().chain(&config.spare_wallet_seed);
    for (index, seed) in
        seeds.flat_map(|seed| std::iter::repeat_n(seed, config.wallets)).enumerate()
    {
        let daemon = Arc::clone(&daemons[index % daemons.len()].service);
        let all = daemons.iter().map(|each| (each.address, Arc::clone(&each.service)));
        let interface = interface(Endpoint::Wallet, index);
        let service = Wallet::new(interface, config, seed, daemon, all.collect());
        let address = nth_address(config, config.listen.wallet_port, index);
        wallets.push(Hosted::new(service, wallet::router, address, config).await?);
    }
    Ok((daemons, wallets))
}

fn nth_address(config: &DevnetConfig, first_port: u16, index: usize) -> SocketAddr {
    let port = if first_port == 0 { 0 } else { first_port.saturating_add(index as u16) };
    SocketAddr::new(config.listen.host, port)
}

async fn listen(address: SocketAddr, router: Router) -> Result<Server, DevnetError> {
    Server::start(address, router).await.map_err(|source| DevnetError::Listen { address, source })
}

/// Binds an address without listening, so that connections to it are refused.
fn reserve(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = match address {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}

fn url(scheme: &str, address: SocketAddr) -> String {
    format!("{scheme}://{address}")
}

/// Produces foreign blocks at the configured interval.
async fn auto_mine(network: Arc<Network>) {
    let mut settings = network.auto_mining.subscribe();
    loop {
        let mining = *settings.borrow_and_update();
        let elapsed = async {
            let Some(mining) = mining else {
                return std::future::pending().await;
            };
            tokio::time::sleep(Duration::from_millis(mining.every_ms.max(1))).await;
            mining.ahead_ms
        };
        tokio::select! {
            ahead_ms = elapsed => {
                let one = Production::of(1, network.foreign_miner);
                let production = Production { ahead_ms, ..one };
                if let Err(error) = network.shared.with(|chain| chain.produce(production)) {
                    tracing::warn!(%error, "cannot produce a foreign block");
                }
            }
            changed = settings.changed() => if changed.is_err() { return },
        }
    }
}

async fn save_on_change(
    network: Arc<Network>,
    path: PathBuf,
    failure: Arc<Mutex<Option<StateFileError>>>,
) {
    loop {
        network.changed.notified().await;
        let (saving, target) = (Arc::clone(&network), path.clone());
        let saved = tokio::task::spawn_blocking(move || saving.save(&target)).await;
        if let Ok(result) = saved {
            if let Err(error) = &result {
                tracing::error!(%error, "cannot write the state file");
            }
            *failure.lock() = result.err();
        }
        tokio::time::sleep(SAVE_INTERVAL).await;
    }
}
