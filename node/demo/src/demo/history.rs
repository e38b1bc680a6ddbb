//! A week of sample history for a new pool.
//!
//! Before starting any child process, the demo runs the simulated network and node 1's Raft log
//! in-process, on a clock that starts a week ago. Shares are synthetic. Blocks and payouts happen
//! on the chain and reach the ledger as ordinary commands, so the nodes resume a pool that is
//! consistent with its chain and wallet.

mod recorder;
mod schedule;

use std::path::Path;
use std::sync::Arc;

use anyhow::Context;
use raftpool_raft::RaftNode;
use raftpool_server::config::{Config, environment};
use raftpool_server::system::now_ms;
use raftpool_xelis_devnet::{Devnet, DevnetConfig, DifficultyRule};

use super::miners::Speed;
use super::network::{Layout, NODES, NodePorts, SharedConfig, write};
use recorder::{Recorder, SimulatedClock};
use schedule::Schedule;

pub(super) use schedule::network_difficulty;

/// The file in the demo's directory that marks a pool with history.
pub(super) const FILE: &str = "history";
const STARTED: &str = "started\n";
const COMPLETE: &str = "complete\n";

/// Returns whether the pool in this directory has a complete sample history.
pub(super) fn exists(directory: &Path) -> bool {
    has_state(directory, COMPLETE)
}

/// Returns whether an earlier run exited while creating the history. Its chain may then lag behind
/// its ledger.
pub(super) fn was_interrupted(directory: &Path) -> bool {
    has_state(directory, STARTED)
}

fn has_state(directory: &Path, state: &str) -> bool {
    std::fs::read_to_string(directory.join(FILE)).is_ok_and(|text| text == state)
}

/// Creates the chain and node 1's ledger in a new directory.
pub(super) async fn create(
    layout: &Layout,
    ports: &[NodePorts],
    speed: Speed,
) -> anyhow::Result<()> {
    write(&layout.history_file(), STARTED)?;
    let schedule = Schedule::new(speed, now_ms());
    let clock = Arc::new(SimulatedClock::new(schedule.start_ms()));
    let network = DevnetConfig {
        difficulty: DifficultyRule::Fixed(network_difficulty(speed).into()),
        state_file: Some(layout.network_state_file()),
        ..DevnetConfig::new(clock.for_devnet(), rand::random())
    };
    let devnet = Devnet::start(network.clone()).await?;
    let shared = SharedConfig {
        network: &crate::devnet::addresses_of(&devnet),
        site_port: ports[0].api,
        mail_port: None,
        has_incentives: true,
        has_history: true,
        monero: None,
        gateways: String::new(),
    };
    layout.configure(&shared, ports)?;
    let config = Config::load(&layout.config(NODES[0]), environment()?)?;
    // After a fatal error, the next proposal fails with the reason.
    let mut raft = raftpool_server::node::raft_config(&config, Arc::new(|_| {}))?;
    raft.clock = Some(clock.clone());
    let raft = RaftNode::start(raft).await?;
    let recorded = async {
        let recorder = Recorder::new(raft.clone(), &devnet, &network, clock)?;
        recorder.run(config.raw.ledger_settings()?, schedule).await
    };
    let recorded = recorded.await;
    raft.shutdown().await;
    recorded?;
    let saved = devnet.shutdown().await;
    saved.context("cannot save the network state")?;
    write(&layout.history_file(), COMPLETE)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn incomplete_history_counts_as_interrupted() {
        let directory = tempfile::tempdir().unwrap();
        let state = || (was_interrupted(directory.path()), exists(directory.path()));
        assert_eq!(state(), (false, false));
        write(&directory.path().join(FILE), STARTED).unwrap();
        assert_eq!(state(), (true, false));
        write(&directory.path().join(FILE), COMPLETE).unwrap();
        assert_eq!(state(), (false, true));
    }
}
