//! Repairs a node whose stored data is damaged (guarantee P15).
//!
//! A repair runs at startup. It sets the damaged parts aside, but only once it knows that they can be
//! replaced. A running node that finds damage transfers leadership, and stops as soon as a repair is
//! possible, so that its supervisor restarts it.
//!
//! No repair may lose a committed entry (guarantee P1). What that takes depends on the damage:
//!
//! - The state, which results from applying the log, is rebuilt from a snapshot and the log; see the
//!   `state` module. The node keeps its log and its vote, so no entry is at risk.
//! - The log is discarded, and the leader sends it again. The node thereby forgets its vote and what
//!   it has acknowledged, so all other voters must be intact and follow one leader. Then the forgotten
//!   vote cannot have elected a later leader, and this leader has every committed entry. The node
//!   votes for it, and stores the end of its log as the *vote floor*: it supports no candidate whose
//!   log ends earlier. An intact state stays, because it has only committed entries.

pub(crate) mod divergence;
pub(crate) mod replicas;
pub(crate) mod scrub;
pub(crate) mod stall;
pub(crate) mod vote_floor;

mod state;

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Weak;
use std::time::Duration;

use futures_util::future::join_all;
use openraft::RaftLogReader;
use openraft::storage::RaftLogStorage;
use parking_lot::Mutex;
use raftpool_base::durable;
use raftpool_store::{
    Damage, LogId, Need, Store, StoreError, StoreOptions, Vote, is_damage, is_io_failure,
};
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep};

use self::state::Search;
use crate::config::RaftNodeConfig;
use crate::error::RaftNodeError;
use crate::monitor::every;
use crate::network::peer::StatusResponse;
use crate::network::{ANY_NODE, Channels};
use crate::node::{RaftNode, Startup};
use crate::repair::vote_floor::VoteFloor;

/// The other members' addresses, one per line, because the membership may be lost with the damage.
const PEERS_FILE: &str = "peers";
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long a starting node waits for its peers, in addition to the time for an election.
const PEERS_TIMEOUT: Duration = Duration::from_secs(10);

/// What operators need to know about a node's repairs.
pub(crate) struct Repairs {
    copies: Mutex<Vec<PathBuf>>,
    /// What prevents the next one.
    blocker: Mutex<Option<String>>,
}

impl Repairs {
    pub(crate) fn new(directory: &Path) -> Self {
        Self { copies: Mutex::new(Damage::copies(directory)), blocker: Mutex::default() }
    }

    pub(crate) fn copies(&self) -> Vec<PathBuf> {
        self.copies.lock().clone()
    }

    fn set_blocker(&self, blocker: &str) {
        if self.blocker.lock().replace(blocker.to_owned()).as_deref() != Some(blocker) {
            tracing::warn!(blocker, "cannot repair this node yet");
        }
    }
}

/// Opens the data directory, after repairing it if that is necessary and safe.
pub(crate) async fn open_store(startup: Startup) -> Result<(Startup, Store), RaftNodeError> {
    let config = startup.config.clone();
    let (startup, store) = match with_options(&config, Damage::find_at_start).await? {
        Some(damage) => repair_and_open(startup, damage).await?,
        None => match with_options(&config, Store::open).await {
            // Opening reads more than the search did.
            Err(RaftNodeError::Store(error)) if is_damage(&error) || is_io_failure(&error) => {
                let damage = with_options(&config, Damage::find).await?;
                repair_and_open(startup, damage.ok_or(RaftNodeError::Store(error))?).await?
            }
            opened => (startup, opened?),
        },
    };
    let mut log = store.log();
    // A floor without a vote means that the log was set aside, and the vote with it.
    if let (Some(floor), Ok(None)) = (startup.vote_floor.get(), log.read_vote().await) {
        let leader = floor.committed_leader_id();
        let saved = log.save_vote(&Vote::new(leader.term, leader.node_id)).await;
        saved.map_err(|error| RaftNodeError::Consensus { reason: error.to_string() })?;
    }
    Ok((startup, store))
}

async fn repair_and_open(
    mut startup: Startup,
    damage: Damage,
) -> Result<(Startup, Store), RaftNodeError> {
    let config = startup.config.clone();
    let prepared = match (damage.check_room(&store_options(&config)), damage.need) {
        (Err(error), _) => Err(error.to_string()),
        (Ok(()), Need::Nothing) => Ok(()),
        (Ok(()), Need::Log) => raise_floor(&config, startup.channels(), &startup.vote_floor).await,
        (Ok(()), Need::State) => {
            let found = Box::pin(state::search_while_voting(startup, &damage)).await?;
            startup = Startup::prepare(config.clone()).await?;
            found
        }
    };
    let description = damage.description.clone();
    match prepared {
        Ok(()) => {
            let copy = with_options(&config, move |options| damage.set_aside(options)).await?;
            let copy = copy.display();
            tracing::error!(damage = description, %copy, "damaged data was set aside; check the disk");
            Ok((startup, with_options(&config, Store::open).await?))
        }
        Err(_) if damage.can_run => {
            let store = with_options(&config, Store::open).await?;
            match damage.need {
                Need::Log => store.fail_stop().report_log_damage(&description),
                Need::Nothing | Need::State => store.fail_stop().report_damage(&description),
            }
            Ok((startup, store))
        }
        Err(blocker) => Err(RaftNodeError::Damaged { description, blocker }),
    }
}

/// Makes it safe to set the log aside, or returns what prevents that.
async fn raise_floor(
    config: &RaftNodeConfig,
    channels: Option<&Channels>,
    vote_floor: &VoteFloor,
) -> Result<(), String> {
    let deadline = Instant::now() + peers_timeout(config);
    let floor = loop {
        match query_floor(config, channels).await {
            Err(_) if channels.is_some() && Instant::now() < deadline => {
                sleep(CHECK_INTERVAL).await
            }
            floor => break floor?,
        }
    };
    let raised = vote_floor.raise(floor, None);
    raised.map_err(|error| format!("cannot store the vote floor: {error}"))
}

fn peers_timeout(config: &RaftNodeConfig) -> Duration {
    PEERS_TIMEOUT + config.timing.at(None).leader_loss
}

/// Returns the address and the status of each known peer that responds.
async fn query_peers(
    config: &RaftNodeConfig,
    channels: &Channels,
) -> Vec<(String, StatusResponse)> {
    let stored =
        tokio::fs::read_to_string(config.data_directory.join(PEERS_FILE)).await.unwrap_or_default();
    let addresses: BTreeSet<_> =
        stored.lines().chain(config.seeds().iter().map(String::as_str)).collect();
    let queries = addresses.iter().map(|address| channels.query_status((ANY_NODE, address)));
    let responses = addresses.iter().zip(join_all(queries).await);
    responses.filter_map(|(address, status)| Some(((*address).to_owned(), status.ok()?))).collect()
}

/// Returns the end of the leader's log, if the cluster is safe without this node's data.
async fn query_floor(
    config: &RaftNodeConfig,
    channels: Option<&Channels>,
) -> Result<LogId, String> {
    let channels = channels.ok_or("this node is standalone")?;
    let own_id = config.identity.node_id;
    let responses = query_peers(config, channels).await.into_iter().map(|(_, status)| status);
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

fn store_options(config: &RaftNodeConfig) -> StoreOptions {
    let directory = config.data_directory.clone();
    let mut options = StoreOptions::new(directory, config.identity, config.on_fatal.clone());
    options.free_bytes = config.free_bytes;
    options.fault = config.fault.clone();
    options.with_buffers(config.buffer_bytes)
}

/// Runs `work` on a blocking thread.
async fn with_options<T: Send + 'static>(
    config: &RaftNodeConfig,
    work: impl FnOnce(&StoreOptions) -> Result<T, StoreError> + Send + 'static,
) -> Result<T, RaftNodeError> {
    let options = store_options(config);
    let result = spawn_blocking(move || work(&options)).await;
    result.map_err(|_| RaftNodeError::OpenPanicked)?.map_err(RaftNodeError::Store)
}

/// Keeps the peers' addresses and the list of copies current, and gives up leadership once damage is
/// found.
pub(crate) async fn watch_damage(node: Weak<RaftNode>) {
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
        if !node.repairs.copies().is_empty()
            && let Ok(copies) =
                with_options(&node.config, |it| Ok(Damage::copies(&it.directory))).await
        {
            *node.repairs.copies.lock() = copies;
        }
        if node.fail_stop.damage().is_some() {
            node.transfer_to_intact_voter().await;
        }
    }
}

/// Once damage is found, prepares its repair and stops the node.
pub(crate) async fn stop_for_repair(node: Weak<RaftNode>) {
    let mut interval = every(CHECK_INTERVAL);
    let mut search = Search::default();
    loop {
        interval.tick().await;
        let Some(node) = node.upgrade() else {
            return;
        };
        let Some(damage) = node.fail_stop.damage() else {
            continue;
        };
        let prepared = match Damage::next_copy(&node.config.data_directory) {
            Err(error) => Err(error.to_string()),
            Ok(_) if node.fail_stop.is_log_damaged() => {
                query_floor(&node.config, node.channels.as_deref()).await.map(drop)
            }
            Ok(_) => search.attempt(&node).await,
        };
        if let Err(blocker) = prepared {
            node.repairs.set_blocker(&blocker);
            continue;
        }
        node.transfer_to_intact_voter().await;
        return node.fail_stop.trip(&format!("the next start repairs damaged data: {damage}"));
    }
}

impl RaftNode {
    /// Describes the damage that was found, and what prevents its repair.
    pub(crate) fn damage_report(&self) -> Option<String> {
        let damage = self.fail_stop.damage()?;
        Some(match &*self.repairs.blocker.lock() {
            Some(blocker) => format!("{damage}; it cannot be repaired yet: {blocker}"),
            None => damage.to_owned(),
        })
    }

    /// Writes the peers' addresses if they differ from `stored`.
    async fn store_peers(&self, stored: &mut String) -> io::Result<()> {
        let others = self.trusted_members().into_iter();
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
        *stored = spawn_blocking(write).await??;
        Ok(())
    }

    async fn transfer_to_intact_voter(&self) {
        for member in self.members_here() {
            if self.is_leader()
                && member.is_voter
                && !member.is_stalled
                && self.status_of(&member).await.is_ok_and(|status| !status.is_damaged)
                && (!self.is_leader() || self.transfer(member.node_id).await.is_ok())
            {
                return;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use raftpool_testkit::{assert_contains, eventually};

    use super::*;
    use crate::network::peer::Member;
    use crate::testing::config;

    #[test]
    fn log_is_discarded_only_by_a_member_whose_peers_follow_one_leader() {
        let voter = |node_id| Member { node_id, is_voter: true, ..Member::default() };
        let status = |node_id, term, leader_id| StatusResponse {
            node_id,
            term,
            leader_id,
            last_log_index: 40 + node_id,
            members: [1, 2, 3].map(voter).into(),
            ..StatusResponse::default()
        };
        let floor = floor_of(3, &[status(2, 7, 1), status(1, 7, 1)]);
        assert_eq!(floor, Ok(LogId::new(Vote::new(7, 1).leader_id, 41)));
        for (term, leader_id) in [(8, 1), (6, 1), (7, 0), (7, 3)] {
            let floor = floor_of(3, &[status(1, 7, 1), status(2, term, leader_id)]);
            assert_contains(floor.unwrap_err(), "node 2 does not follow the leader");
        }
        let floor = floor_of(4, &[1, 2, 3].map(|node_id| status(node_id, 7, 1)));
        assert_contains(floor.unwrap_err(), "not a member");
        let damaged = StatusResponse { is_damaged: true, ..status(2, 7, 1) };
        assert_contains(floor_of(3, &[status(1, 7, 1), damaged]).unwrap_err(), "damaged too");
    }

    #[tokio::test]
    async fn node_keeps_running_with_a_damaged_log_that_no_peer_can_replace() {
        let root = tempfile::tempdir().unwrap();
        let node = RaftNode::start(config(root.path(), 1)).await.unwrap();
        node.fail_stop.report_log_damage("a bad sector");
        let has_decided = || node.repairs.blocker.lock().is_some() || node.stop_reason().is_some();
        eventually("it has considered a repair", has_decided).await;
        assert_eq!(node.stop_reason(), None);
        assert_contains(node.damage_report().unwrap(), "this node is standalone");
        node.shutdown().await;
    }

    #[tokio::test]
    async fn node_that_lost_its_vote_votes_for_the_leader_of_its_floor() {
        let root = tempfile::tempdir().unwrap();
        let startup = Startup::prepare(config(root.path(), 3)).await.unwrap();
        let (startup, store) = open_store(startup).await.unwrap();
        store.close().await.unwrap();
        let vote = Vote::new(7, 1);
        startup.vote_floor.raise(LogId::new(vote.leader_id, 41), None).unwrap();
        let (_, store) = open_store(startup).await.unwrap();
        assert_eq!(store.log().read_vote().await.unwrap(), Some(vote));
        store.close().await.unwrap();
    }
}
