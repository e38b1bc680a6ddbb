//! The coins that this binary supports.
//!
//! The rest of the node knows a coin only as a [`CoinKind`] and, once it is connected, as a [`Chain`].
//! To add a coin, implement both in its `pool` crate and list it in `built_in_coins`.

use std::sync::{LazyLock, OnceLock};

use anyhow::{Context, ensure};
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_monero_pool::Monero;
use raftpool_xelis_pool::Xelis;

use crate::config::CoinConfig;
use crate::hasher;
use crate::system::now_ms;

pub use raftpool_adapter::{
    Chain, ChainConstants, ChainDeps, CoinKind, CoinPeers, MiningDeps, PayoutStartDeps, PeerRpc,
    Recipient,
};
// Only XELIS, as the default coin, accepts miners on the API's listener.
pub(crate) use raftpool_xelis_mining::{GetworkAcceptor, getwork_router};

/// The built-in coins as each kind of pool numbers them: one list per default coin, which comes
/// first in its list. The first list is for pools that do not choose a default coin.
static BUILT_IN: LazyLock<Vec<Vec<Box<dyn CoinKind>>>> = LazyLock::new(|| {
    let kinds = built_in_coins(|coin| coin);
    kinds.iter().map(|kind| with_default(kind.coin().params.id)).collect()
});
static SIMULATED: OnceLock<Xelis> = OnceLock::new();

fn built_in_coins(renumber: impl Fn(Coin) -> Coin) -> Vec<Box<dyn CoinKind>> {
    vec![
        Box::new(Xelis::new(renumber(Coin::default()), "", now_ms)),
        Box::new(Monero::new(renumber(raftpool_monero_pool::coin()), now_ms, hasher::launcher)),
    ]
}

/// Returns the built-in coins, with the numbers of `default` and XELIS exchanged.
fn with_default(default: CoinId) -> Vec<Box<dyn CoinKind>> {
    let mut kinds = built_in_coins(|mut coin| {
        coin.params.id = match coin.params.id {
            CoinId::DEFAULT => default,
            id if id == default => CoinId::DEFAULT,
            id => id,
        };
        coin
    });
    kinds.sort_by_key(|kind| kind.coin().params.id);
    kinds
}

/// Returns the supported coins of a pool whose default coin has this name, starting with that coin.
/// Returns `None` if no built-in coin has the name.
pub fn of_pool(default: &str) -> Option<Vec<&'static dyn CoinKind>> {
    let kinds = BUILT_IN.iter().find(|kinds| kinds[0].coin().name == default)?;
    Some(kinds.iter().map(|kind| &**kind).chain(simulated()).collect())
}

/// Returns all supported coins. Their numbers are valid only if XELIS is the default coin; see
/// [`of_pool`].
pub fn all() -> impl Iterator<Item = &'static dyn CoinKind> {
    built_in().chain(simulated())
}

/// Like [`all`], but returns only the coins of the released binary.
pub(crate) fn built_in() -> impl Iterator<Item = &'static dyn CoinKind> {
    BUILT_IN[0].iter().map(|kind| &**kind)
}

fn simulated() -> Option<&'static dyn CoinKind> {
    SIMULATED.get().map(|kind| kind as &'static dyn CoinKind)
}

/// Returns the coin with exactly this name, numbered as in [`all`].
pub fn find(name: &str) -> Option<&'static dyn CoinKind> {
    all().find(|kind| kind.coin().name == name)
}

/// Adds a coin that runs on a second XELIS network, for tests of pools with several coins. `defaults` is
/// as in [`CoinKind::defaults`]. Only the first call has an effect.
pub fn register_simulated(coin: Coin, defaults: &'static str) {
    SIMULATED.get_or_init(|| Xelis::new(coin, defaults, now_ms));
}

/// Checks that a configured daemon is on the configured network and that the configured wallet has
/// the configured address, because rewards mined to a wrong address are lost. Fails if either is
/// missing or unreachable. `config` must include its secrets.
pub async fn confirm_identity(config: &CoinConfig) -> anyhow::Result<()> {
    let (sections, address_key) = (&config.sections, config.key("pool.address"));
    ensure!(
        sections.wallet.is_some(),
        "no wallet has confirmed {address_key}: this node has no [{}] section",
        config.key("wallet")
    );
    let chain = config.chain();
    let checked = config.kind.check_network(&chain).await;
    let unresponsive = checked.with_context(|| config.key("daemon.urls"))?;
    ensure!(
        unresponsive.len() < sections.daemon.urls.len(),
        "no daemon has confirmed {}: {}",
        config.key("pool.network"),
        unresponsive.join("; ")
    );
    let address = config.kind.wallet_address(&chain).await;
    let address = address.with_context(|| format!("no wallet has confirmed {address_key}"))?;
    ensure!(
        address == sections.pool.address,
        "{address_key} is {}, but the wallet's address is {address}",
        sections.pool.address
    );
    Ok(())
}
