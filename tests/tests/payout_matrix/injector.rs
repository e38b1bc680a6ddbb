//! Injects the fault that accompanies the crash, and clears it again.

use anyhow::{Context, Result};
use raftpool_tests::devnet::SimulatedNetwork;
use serde_json::{Value, json};

use super::combination::Fault;

/// Number of times that a repeatable fault is injected.
const INJECTIONS: u32 = 3;
/// Each submission calls the daemon once per node.
const REJECTIONS: u32 = 3 * INJECTIONS;
/// Enough missed blocks that the daemon is considered out of sync.
const BLOCKS_MISSED: u32 = 12;

/// The state of one round's fault.
pub struct FaultInjector {
    fault: Fault,
    has_started: bool,
    remaining: u32,
    /// The execution that the leader reports has been rewound, and the leader has not polled again
    /// yet.
    is_outdated: bool,
}

impl FaultInjector {
    pub fn new(fault: Fault) -> Self {
        let injections = match fault {
            // `TwoLeaders` is implemented by the code that crashes the leader.
            Fault::None | Fault::TwoLeaders => 0,
            Fault::Unsynced => 1,
            _ => INJECTIONS,
        };
        Self { fault, has_started: false, remaining: injections, is_outdated: false }
    }

    /// Returns whether all injections have occurred.
    pub fn is_finished(&self) -> bool {
        self.remaining == 0
    }

    /// Activates the fault.
    pub async fn start(&mut self, network: &SimulatedNetwork) -> Result<()> {
        self.has_started = true;
        match self.fault {
            Fault::WalletTimesOut => {
                let fault = json!({"endpoint": "wallet", "method": "build_transaction",
                    "kind": "time_out_after_doing", "count": INJECTIONS});
                network.control("fault", fault).await?;
            }
            Fault::Rejected(kind) => {
                let fault = json!({"endpoint": "daemon", "method": "submit_transaction",
                    "kind": "refuse", "error_kind": kind, "count": REJECTIONS});
                network.control("fault", fault).await?;
            }
            // Otherwise the transaction might execute before it can be dropped.
            Fault::MempoolLost => stall(network, true).await?,
            Fault::Unsynced => {
                sync(network, false).await?;
                let missed = json!({"count": BLOCKS_MISSED});
                network.control("produce_blocks", missed).await?;
            }
            Fault::None | Fault::ReorgKeepsTx | Fault::ReorgDropsTx | Fault::TwoLeaders => {}
        }
        Ok(())
    }

    /// Injects the fault if it is due. Returns whether the chain may advance.
    ///
    /// `leader` is the leader's pool summary, and `state` is the simulated network's state.
    pub async fn drive(
        &mut self,
        network: &SimulatedNetwork,
        leader: &Value,
        state: &Value,
    ) -> Result<bool> {
        if !self.has_started || self.is_finished() {
            return Ok(true);
        }
        match self.fault {
            Fault::None | Fault::TwoLeaders => Ok(true),
            Fault::WalletTimesOut | Fault::Rejected(_) => {
                let pending = state["faults"].as_array().context("faults")?;
                if !pending.iter().any(|fault| fault["index"].is_null()) {
                    self.remaining = 0;
                }
                Ok(true)
            }
            Fault::MempoolLost => self.lose_mempool(network, state).await,
            Fault::ReorgKeepsTx => self.rewind(network, leader, state, true).await,
            Fault::ReorgDropsTx => self.rewind(network, leader, state, false).await,
            Fault::Unsynced => {
                if sees_old_chain(leader) {
                    sync(network, true).await?;
                    self.remaining = 0;
                }
                Ok(false)
            }
        }
    }

    async fn lose_mempool(&mut self, network: &SimulatedNetwork, state: &Value) -> Result<bool> {
        if state["mempool"] != json!([]) {
            network.control("drop_mempool", json!({})).await?;
            self.remaining -= 1;
            if self.is_finished() {
                stall(network, false).await?;
            }
        }
        Ok(true)
    }

    /// Rewinds an executed but unstable transaction as soon as the leader has observed it. Until
    /// then, the chain must not advance, or the transaction would become stable.
    async fn rewind(
        &mut self,
        network: &SimulatedNetwork,
        leader: &Value,
        state: &Value,
        is_kept: bool,
    ) -> Result<bool> {
        let status = leader["node"]["payout_status"].as_str();
        let is_seen = status.is_some_and(|status| status.contains("was executed at topoheight"));
        if self.is_outdated {
            self.is_outdated = is_seen;
            return Ok(false);
        }
        let executed = state["executed"].as_array().context("executed")?;
        let unstable = executed.iter().find(|tx| tx["is_stable"] == json!(false));
        let Some(unstable) = unstable else {
            return Ok(true);
        };
        if is_seen {
            let executed_at = unstable["topoheight"].as_u64().context("topoheight")?;
            let top = state["topoheight"].as_u64().context("topoheight")?;
            let body = json!({"count": top + 1 - executed_at, "return_to_mempool": is_kept});
            network.control("rewind", body).await?;
            self.remaining -= 1;
            self.is_outdated = true;
        }
        Ok(false)
    }
}

/// Returns whether the leader has detected that its daemon is behind.
fn sees_old_chain(leader: &Value) -> bool {
    let node = &leader["node"];
    let contains =
        |text: &Value, needle: &str| text.as_str().is_some_and(|text| text.contains(needle));
    let mut daemons = node["daemons"].as_array().into_iter().flatten();
    contains(&node["payout_status"], "its best peer is at")
        || daemons.any(|daemon| contains(&daemon["problem"], "still syncing"))
}

async fn stall(network: &SimulatedNetwork, is_stalled: bool) -> Result<()> {
    let switch = json!({"on": is_stalled});
    network.control("stall_execution", switch).await.map(drop)
}

async fn sync(network: &SimulatedNetwork, is_synced: bool) -> Result<()> {
    let switch = json!({"daemon": 0, "on": is_synced});
    network.control("sync", switch).await.map(drop)
}
