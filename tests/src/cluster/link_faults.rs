//! Breaks the network of the leader's host while miners submit shares on every node.

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::{join_all, try_join_all};
use rand::distr::{Alphanumeric, SampleString};
use rand::rngs::StdRng;
use tokio::time::Instant;

use super::{ClusterPool, HEALING_DEADLINE, Member};
use crate::hosts::{Hosts, PacketFault};
use crate::miner::ScriptedMiner;
use crate::processes::MINERS;

/// The shares of this many new workers do not fit one packet, because their names are random.
const WORKERS_PER_NODE: usize = 100;
const NAME_CHARS: usize = 32;

/// A fault of one host's network.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LinkFault {
    /// All packets are lost.
    Vanished,
    /// The large packets between it and the other nodes are lost.
    LargePackets,
    /// The packets to its peer port are lost.
    ClosedPeerPort,
}

impl ClusterPool {
    /// Gives the leader's host a fault, and submits bursts of shares until the other nodes have
    /// replaced it. Returns the workers on those nodes, each of which has one accepted share.
    ///
    /// Fails if one of them is disconnected or its share is rejected.
    pub async fn break_leader(
        &self,
        leader: &Member,
        fault: LinkFault,
        random: &mut StdRng,
    ) -> Result<Vec<String>> {
        let mut others = self.members();
        others.retain(|member| member.id != leader.id);
        let (mut workers, deadline) = (Vec::new(), Instant::now() + HEALING_DEADLINE);
        let mut on_leader = connect(leader, &names(random)).await?;
        let mut fault = Some(fault);
        while Instant::now() < deadline {
            let mut miners = Vec::new();
            for member in &others {
                let names = names(random);
                miners.extend(connect(member, &names).await?);
                workers.extend(names);
            }
            if let Some(fault) = fault.take() {
                self.break_link(leader, fault)?;
            }
            // The faulty node may reject its own miners.
            join_all(on_leader.iter_mut().map(|miner| miner.submit_fresh(1))).await;
            try_join_all(miners.iter_mut().map(|miner| miner.submit_and_wait(1))).await?;
            for miner in &miners {
                ensure!(miner.accepted == 1, "a healthy node lost a share: {:?}", miner.rejected);
            }
            let pool = others[0].process.api("/api/v1/pool").await?;
            if pool["node"]["leader_id"].as_u64().is_some_and(|id| id != leader.id) {
                return Ok(workers);
            }
        }
        bail!("node {} is still the leader", leader.id)
    }

    /// Ends the fault of a member's host.
    pub fn repair_link(&self, member: &Member) -> Result<()> {
        self.hosts()?.connect(member.id)?;
        self.hosts()?.pass_packets(member.id)
    }

    fn break_link(&self, member: &Member, fault: LinkFault) -> Result<()> {
        let packets = match fault {
            LinkFault::Vanished => return self.hosts()?.cut_off(member.id),
            LinkFault::LargePackets => PacketFault::LargePackets,
            LinkFault::ClosedPeerPort => PacketFault::ClosedPort(member.address().port()),
        };
        self.hosts()?.drop_packets(member.id, packets)
    }

    fn hosts(&self) -> Result<&Hosts> {
        self.options.hosts.as_ref().context("the nodes have no hosts of their own")
    }
}

fn names(random: &mut StdRng) -> Vec<String> {
    (0..WORKERS_PER_NODE).map(|_| Alphanumeric.sample_string(random, NAME_CHARS)).collect()
}

async fn connect(member: &Member, names: &[String]) -> Result<Vec<ScriptedMiner>> {
    let mut miners = Vec::new();
    for name in names {
        miners.push(member.process.connect_miner(MINERS[0], name, "x").await?);
    }
    Ok(miners)
}
