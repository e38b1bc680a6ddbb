//! Invariants that are checked after all faults are healed and the cluster is idle.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};
use futures_util::future::join_all;
use serde_json::json;

use super::Run;
use super::tally::Tallies;
use crate::cluster::Member;
use crate::processes::MINERS;
use crate::scenario::{PoolView, audit_payouts, credited_by_worker, mine_until_paid};

impl Run {
    /// Waits until the cluster is idle, runs all checks, and stops all nodes. Returns the number of
    /// payouts.
    pub(super) async fn audit(&self, tallies: &Tallies) -> Option<u64> {
        self.record(self.pool.check_links());
        let healthy = self.pool.wait_healthy(self.options.recovery_timeout).await;
        let mut queried = self.pool.members();
        let mut payouts = None;
        // Shares are audited even on an unhealthy cluster, but the checks that need waiting are
        // skipped.
        if self.record(healthy).is_some() {
            payouts = self.record(self.audit_money(&queried[0]).await);
            if let Some(index) = self.record(self.wait_for_same_digest().await) {
                self.timeline.note(format_args!("all nodes have the same digest at {index}"));
                queried.truncate(1);
            }
        }
        for miner in MINERS {
            self.audit_shares(miner, &queried, tallies).await;
        }
        self.stop_all().await;
        payouts
    }

    /// Checks that every payout executed exactly once and nothing else was paid (guarantee P3).
    async fn audit_money(&self, node: &Member) -> Result<u64> {
        let network = &self.pool.network;
        network.control("auto_mine", json!({"every_ms": null})).await?;
        let view = PoolView { network, node: &node.process };
        mine_until_paid(view).await?;
        audit_payouts(view).await
    }

    /// Checks that every accepted share is credited once (guarantees P1 and P2). If the ledgers
    /// differ, each worker's highest count is used.
    async fn audit_shares(&self, miner: &str, queried: &[Arc<Member>], tallies: &Tallies) {
        let mut max_credited = BTreeMap::new();
        let mut has_response = false;
        for member in queried {
            let credited = credited_by_worker(&member.process, miner).await;
            let credited = credited.with_context(|| format!("ask node {}", member.id));
            let Some(credited) = self.record(credited) else {
                continue;
            };
            has_response = true;
            for (worker, count) in credited {
                let known = max_credited.entry(worker).or_insert(0);
                *known = count.max(*known);
            }
        }
        if has_response {
            let violations = tallies.check(miner, &max_credited);
            violations.iter().for_each(|violations| self.timeline.violation(violations));
        }
    }

    /// Waits until all nodes report the same index, and checks that all digests seen at each index
    /// match.
    async fn wait_for_same_digest(&self) -> Result<u64> {
        let started = Instant::now();
        let mut seen: BTreeMap<u64, BTreeMap<u64, String>> = BTreeMap::new();
        let members = self.pool.members();
        while started.elapsed() < self.options.recovery_timeout {
            for response in join_all(members.iter().map(index_and_digest)).await {
                let (node_id, index, digest) = response?;
                let at_index = seen.entry(index).or_default();
                at_index.insert(node_id, digest.clone());
                ensure!(
                    at_index.values().all(|other| *other == digest),
                    "the nodes differ at index {index}: {at_index:?}"
                );
                if at_index.len() == members.len() {
                    return Ok(index);
                }
            }
            tokio::time::sleep(std::time::Duration::from_millis(20)).await;
        }
        let last: Vec<_> = seen.into_iter().rev().take(4).collect();
        bail!("the nodes never came to the same index: {last:?}")
    }

    /// Stops every node gracefully and verifies its ledger (guarantee P4).
    async fn stop_all(&self) {
        let members = self.pool.members();
        let stopped = join_all(members.iter().map(|member| member.process.stop())).await;
        for (member, is_clean) in members.iter().zip(stopped) {
            if !is_clean {
                self.timeline.violation(format_args!("node {} did not stop cleanly", member.id));
            }
            let verified = member.process.verify_ledger();
            self.record(verified.with_context(|| format!("node {}", member.id)));
        }
    }
}

async fn index_and_digest(member: &Arc<Member>) -> Result<(u64, u64, String)> {
    let response = member.process.api("/api/v1/pool").await?;
    let index = response["index"].as_u64().context("index")?;
    let digest = response["digest"].as_str().context("digest")?;
    Ok((member.id, index, digest.to_owned()))
}
