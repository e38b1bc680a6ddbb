//! Repairs a node whose stored data is damaged (guarantee P15).
//!
//! Repairs happen at startup. A running node that finds damage transfers leadership, and stops once
//! its peers can do without it, so that its supervisor restarts it.
//!
//! If the node's other files do not suffice, it starts empty and the leader treats it like any follower
//! that has lost entries. That discards its vote and its acknowledgements, so guarantee P1 requires all
//! other voters to be intact and to follow one leader. No later leader can then have received that
//! vote, and that leader's log has every committed entry. The node votes for it, and takes the end of
//! its log as the vote floor.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::sync::{Arc, Weak};
use std::time::Duration;

use futures_util::future::join_all;
use openraft::RaftLogReader;
use openraft::storage::RaftLogStorage;
use raftpool_base::durable;
use raftpool_store::{
    Damage, LogId, Store, StoreError, StoreOptions, Vote, is_damage, is_io_failure,
};
use tokio::time::{Instant, sleep};

use crate::config::RaftNodeConfig;
use crate::error::RaftNodeError;
use crate::monitor::every;
use crate::network::peer::StatusResponse;
use crate::network::{ANY_NODE, Channels};
use crate::node::RaftNode;
use crate::vote_floor::VoteFloor;

/// The other members' addresses, one per line, because the membership may be lost with the damage.
const PEERS_FILE: &str = "peers";
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long a starting node waits for its peers, in addition to the time for an election.
const PEERS_TIMEOUT: Duration = Duration::from_secs(10);

/// Opens the data directory, after repairing it if that is necessary and safe.
pub(crate) async fn open_store(
    config: &RaftNodeConfig,
    channels: Option<&Channels>,
    vote_floor: &VoteFloor,
) -> Result<Store, RaftNodeError> {
    let damage = with_options(config, Damage::find_at_start).await?;
    let store = match repair_and_open(config, channels, vote_floor, damage).await {
        // Opening reads more than the search did.
        Err(RaftNodeError::Store(error)) if is_damage(&error) || is_io_failure(&error) => {
            let damage = with_options(config, Damage::find).await?;
            repair_and_open(config, channels, vote_floor, damage).await?
        }
        opened => opened?,
    };
    let mut log = store.log();
    if let (Some(floor), Ok(None)) = (vote_floor.get(), log.read_vote().await) {
        let leader = floor.committed_leader_id();
        let saved = log.save_vote(&Vote::new(leader.term, leader.node_id)).await;
        saved.map_err(|error| RaftNodeError::Consensus { reason: error.to_string() })?;
    }
    Ok(store)
}

async fn repair_and_open(
    config: &RaftNodeConfig,
    channels: Option<&Channels>,
    vote_floor: &VoteFloor,
    damage: Option<Damage>,
) -> Result<Store, RaftNodeError> {
    let Some(damage) = damage else {
        return with_options(config, Store::open).await;
    };
    let description = damage.description.clone();
    match prepare_repair(config, channels, vote_floor, &damage).await {
        Ok(()) => {
            let copy = with_options(config, move |_| damage.set_aside()).await?;
            let copy = copy.display();
            tracing::error!(damage = description, %copy, "damaged data was set aside; check the disk");
            with_options(config, Store::open).await
        }
        Err(blocker) if damage.can_run => {
            tracing::warn!(blocker, "cannot repair this node yet");
            let store = with_options(config, Store::open).await?;
            store.fail_stop().report_damage(&description);
            Ok(store)
        }
        Err(blocker) => Err(RaftNodeError::Damaged { description, blocker }),
    }
}

/// Makes it safe to set the damaged parts aside, or returns what prevents that.
async fn prepare_repair(
    config: &RaftNodeConfig,
    channels: Option<&Channels>,
    vote_floor: &VoteFloor,
    damage: &Damage,
) -> Result<(), String> {
    Damage::next_copy(&config.data_directory).map_err(|error| error.to_string())?;
    if !damage.needs_peer {
        return Ok(());
    }
    let channels = channels.ok_or("this node is standalone")?;
    let deadline = Instant::now() + PEERS_TIMEOUT + config.timing.leader_loss_timeout();
    let floor = loop {
        match query_floor(config, channels).await {
            Err(_) if Instant::now() < deadline => sleep(CHECK_INTERVAL).await,
            floor => break floor?,
        }
    };
    vote_floor
        .raise(floor, None)
        .map_err(|error| format!("cannot store the vote floor: {error}"))?;
    Ok(())
}

/// Returns the end of the leader's log, if the cluster is safe without this node's data.
async fn query_floor(config: &RaftNodeConfig, channels: &Channels) -> Result<LogId, String> {
    let own_id = config.identity.node_id;
    let stored =
        tokio::fs::read_to_string(config.data_directory.join(PEERS_FILE)).await.unwrap_or_default();
    let addresses: BTreeSet<_> =
        stored.lines().chain(config.seeds().iter().map(String::as_str)).collect();
    let queries = addresses.into_iter().map(|address| channels.query_status((ANY_NODE, address)));
    let responses = join_all(queries).await.into_iter().flatten();
    let newest = responses.max_by_key(|status| status.members_index);
    let mut voters = newest.ok_or("no other member is responding")?.members;
    voters.retain(|member| member.is_voter && member.node_id != own_id);
    let queries = voters.iter().map(|it| channels.query_status((it.node_id, &it.address)));
    let statuses: Result<Vec<_>, _> = join_all(queries).await.into_iter().collect();
    floor_of(own_id, &statuses.map_err(|error| error.to_string())?)
}

fn floor_of(own_id: u64, others: &[StatusResponse]) -> Result<LogId, String> {
    let leader = others.iter().find(|status| status.leader_id == status.node_id);
    let leader = leader.ok_or("no other voter is the leader")?;
    if leader.members.iter().all(|member| member.node_id != own_id) {
        return Err("this node is not a member".to_owned());
    }
    for voter in leader.members.iter().filter(|it| it.is_voter && it.node_id != own_id) {
        let id = voter.node_id;
        match others.iter().find(|status| status.node_id == id) {
            Some(status) if status.is_damaged => return Err(format!("node {id} is damaged too")),
            Some(status) if status.term == leader.term && status.leader_id == leader.node_id => {}
            _ => return Err(format!("node {id} does not follow the leader")),
        }
    }
    Ok(LogId::new(Vote::new(leader.term, leader.node_id).leader_id, leader.last_log_index))
}

/// Runs `work` on a blocking thread.
async fn with_options<T: Send + 'static>(
    config: &RaftNodeConfig,
    work: impl FnOnce(&StoreOptions) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, RaftNodeError> {
    let directory = config.data_directory.clone();
    let mut options = StoreOptions::new(directory, config.identity, config.on_fatal.clone());
    options.free_bytes = config.free_bytes;
    options.fault = config.fault.clone();
    let result = tokio::task::spawn_blocking(move || work(&options)).await;
    result.map_err(|_| RaftNodeError::OpenPanicked)?.map_err(RaftNodeError::Store)
}

/// Once damage is found, gives up leadership and stops the node as soon as it can be repaired.
pub(crate) async fn watch_damage(node: Weak<RaftNode>, channels: Arc<Channels>) {
    let mut interval = every(CHECK_INTERVAL);
    let mut stored_peers = String::new();
    let mut has_warned = false;
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        let stored = node.store_peers(&mut stored_peers).await;
        if let Err(error) = &stored
            && !has_warned
        {
            tracing::warn!(%error, "cannot store the peers' addresses, which a repair needs");
        }
        has_warned = stored.is_err();
        let Some(damage) = node.fail_stop.damage() else {
            continue;
        };
        if node.is_leader() {
            node.transfer_to_intact_voter().await;
        } else if Damage::next_copy(&node.config.data_directory).is_ok()
            && query_floor(&node.config, &channels).await.is_ok()
        {
            return node.fail_stop.trip(&format!("the next start repairs damaged data: {damage}"));
        }
    }
}

impl RaftNode {
    /// Writes the peers' addresses if they differ from `stored`.
    async fn store_peers(&self, stored: &mut String) -> io::Result<()> {
        let others = self.other_members().into_iter();
        let peers: String = others.map(|id| self.registry.dial_address(id, "") + "\n").collect();
        if peers == *stored {
            return Ok(());
        }
        let path = self.config.data_directory.join(PEERS_FILE);
        let write = move || {
            let temporary = path.with_extension("new");
            durable::replace(File::create(&temporary)?, &temporary, &path, peers.as_bytes())?;
            io::Result::Ok(peers)
        };
        *stored = tokio::task::spawn_blocking(write).await??;
        Ok(())
    }

    async fn transfer_to_intact_voter(&self) {
        for member in self.members_here() {
            if member.is_voter
                && !member.is_stalled
                && self.status_of(&member).await.is_ok_and(|status| !status.is_damaged)
                && (!self.is_leader() || self.transfer(member.node_id).await.is_ok())
            {
                return;
            }
        }
    }
}
