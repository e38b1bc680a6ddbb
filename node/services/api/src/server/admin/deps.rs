//! The admin socket's dependencies, and the state that is built from them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::coin::{Coin, CoinCluster, CoinId};
use raftpool_ledger::{Clock, Cluster};

use crate::auth::Accounts;
use crate::backups::BackupControl;
use crate::bans::LocalBans;
use crate::cluster::drain::DrainControl;
use crate::foundation::Reader;
use crate::foundation::admin::Admin;
use crate::foundation::coins::Coins;
use crate::foundation::issuer::TokenIssuer;
use crate::foundation::node::control::ClusterControl;
use crate::ledger::verify::Verifier;
use crate::miners::stats::MinerStatsCache;
use crate::payouts::PayoutInspector;
use crate::server::state::AdminState;

/// Maximum number of concurrent ledger reads.
const READS_MAX: usize = 4;

/// Maximum wait for `min_index`.
const MIN_INDEX_TIMEOUT: Duration = Duration::from_secs(3);

/// Dependencies of the admin socket.
pub struct AdminDeps {
    pub cluster: Arc<dyn Cluster>,
    /// Provides the timestamps of commands.
    pub clock: Arc<dyn Clock>,
    /// Takes this node out of service and back.
    pub drain: Arc<dyn DrainControl>,
    /// The coins, starting with the default coin. Each is served as soon as the ledger has it.
    pub coins: Vec<AdminCoinDeps>,
    /// The coin of paths without a coin prefix.
    pub default_coin: Coin,
    pub backups: Arc<dyn BackupControl>,
    /// Verifies the ledger and its archive.
    pub verifier: Arc<dyn Verifier>,
    /// Seals passwords. `None` if accounts are disabled.
    pub accounts: Option<Accounts>,
}

/// Per-coin dependencies of the admin socket.
pub struct AdminCoinDeps {
    pub id: CoinId,
    /// Node status for this coin, and membership changes.
    pub control: Arc<dyn ClusterControl>,
    /// Provides the address checks and randomness for creating tokens.
    pub issuer: Arc<dyn TokenIssuer>,
    /// Bans that are local to this node.
    pub bans: Arc<dyn LocalBans>,
    /// State of this node's payout task.
    pub payouts: Arc<dyn PayoutInspector>,
}

/// Creates one state per coin, in the order of `deps.coins`. They share their read permits.
pub(super) fn for_each_coin(deps: AdminDeps) -> Vec<AdminState> {
    let reader = Reader::new(Arc::clone(&deps.cluster), READS_MAX, MIN_INDEX_TIMEOUT);
    let coins = Coins::new(&reader, &deps.default_coin, deps.coins.iter().map(|coin| coin.id));
    let controls = deps.coins.iter().map(|it| (it.id, Arc::clone(&it.control)));
    let controls = Arc::new(BTreeMap::from_iter(controls));
    let states = deps.coins.into_iter().map(|coin| {
        let cluster = CoinCluster::wrap(Arc::clone(&deps.cluster), coin.id);
        let admin = Admin {
            coin_id: coin.id,
            coins: Arc::clone(&coins),
            controls: Arc::clone(&controls),
            reader: reader.for_cluster(&cluster),
            cluster,
            control: coin.control,
            issuer: coin.issuer,
            clock: Arc::clone(&deps.clock),
            change_lock: Arc::default(),
            describe_funds: crate::audit::describe_funds,
        };
        let farms = Arc::default();
        AdminState {
            admin,
            accounts: deps.accounts.clone(),
            backups: Arc::clone(&deps.backups),
            bans: coin.bans,
            drain: Arc::clone(&deps.drain),
            forecasts: Arc::default(),
            miner_stats: Arc::new(MinerStatsCache::new(&farms)),
            farms,
            payouts: coin.payouts,
            provider_fees: Arc::default(),
            verifier: Arc::clone(&deps.verifier),
        }
    });
    states.collect()
}
