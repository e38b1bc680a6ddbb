//! Compares what the rigs experience with what `raftpool status` says (guarantee P17): every lasting
//! loss needs an alert, and no node may call a working pool stopped.

use std::collections::BTreeSet;
use std::ops::Range;
use std::process::Stdio;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use futures_util::future::join_all;
use raftpool_tests::cluster::Member;
use raftpool_tests::wait;
use serde_json::Value;
use tokio::process::Command;
use tokio::time::{sleep, timeout};

use super::alerts::{Cause, findings};
use super::journal::lock;
use super::stage::{COINS, SURVIVOR, Stage};

const POLL_INTERVAL: Duration = Duration::from_secs(3);
const STATUS_TIMEOUT: Duration = Duration::from_secs(10);
const REPORT_DEADLINE: Duration = Duration::from_secs(240);
const LOST_PERCENT_MAX: usize = 5;
/// How long a node may take to learn that the pool works again.
const LAG_SECONDS: u64 = 5;

#[derive(Default)]
pub struct Observations {
    shares: Vec<Share>,
    statuses: Vec<Status>,
    rejecting_node: Option<u64>,
}

/// An honest share. All shares of a coin have the same difficulty.
struct Share {
    second: u64,
    coin: &'static str,
    node_id: u64,
    is_accepted: bool,
}

struct Status {
    second: u64,
    node_id: u64,
    has_problem: bool,
    stopped_coins: Vec<&'static str>,
}

/// Records an honest share, or as much work that a rig could not deliver.
pub fn record_work(stage: &Stage, coin: &'static str, node_id: u64, is_accepted: bool) {
    let share = Share { second: stage.journal.seconds(), coin, node_id, is_accepted };
    lock(&stage.observations).shares.push(share);
}

/// Makes a node reject a third of the XELIS shares until it reports that. No component fails, so only
/// the outcomes can see this loss.
pub async fn reject_honest_work(stage: &Stage) -> Result<()> {
    let member = stage.pool.member(SURVIVOR)?;
    stage.alerts.begin(Cause::rejections(member.id));
    lock(&stage.observations).rejecting_node = Some(member.id);
    let reported = wait::until("the rejections are reported", REPORT_DEADLINE, || async {
        sleep(POLL_INTERVAL).await;
        let found = findings(&member).await?;
        Ok(found.iter().any(|(sighting, _)| sighting.is("RejectRateHigh")).then_some(()))
    })
    .await;
    lock(&stage.observations).rejecting_node = None;
    reported
}

/// Returns the node that is rejecting honest work. All rigs mine there, so that a minute has enough
/// shares to rule out chance.
pub fn rejecting_node(stage: &Stage) -> Option<u64> {
    lock(&stage.observations).rejecting_node
}

/// Keeps running `raftpool status` on every node.
pub async fn watch_status(stage: Arc<Stage>) -> Result<()> {
    loop {
        let (second, members) = (stage.journal.seconds(), stage.pool.members());
        let statuses = join_all(members.iter().map(|member| status(member, second))).await;
        lock(&stage.observations).statuses.extend(statuses.into_iter().flatten());
        sleep(POLL_INTERVAL).await;
    }
}

pub fn check(stage: &Stage) {
    let observations = lock(&stage.observations);
    stage.journal.count("Reports of `status`", observations.statuses.len() as u64);
    stage.journal.require(!observations.statuses.is_empty(), "`status` never responded");
    for violation in observations.violations() {
        stage.journal.violation(violation);
    }
}

/// Returns `None` if the node does not respond, which the other nodes must report.
async fn status(member: &Member, second: u64) -> Option<Status> {
    let running = Command::new(member.program())
        .args(["status", "--json"])
        .arg(member.process.config_file())
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output();
    let output = timeout(STATUS_TIMEOUT, running).await.ok()?.ok()?;
    let report: Value = serde_json::from_slice(&output.stdout).ok()?;
    let coins = report["coins"].as_array().filter(|coins| !coins.is_empty())?;
    let is_stopped =
        |name: &&str| coins.iter().any(|it| it["name"] == *name && it["is_mining_stopped"] == true);
    // These warnings stay for an hour, and would pass for the alert of any later loss.
    let is_current = |problem: &Value| {
        problem["severity"] != "info"
            && problem["alert"] != "NodeStoppedBefore"
            && problem["alert"] != "LeaderChangesOften"
    };
    Some(Status {
        second,
        node_id: member.id,
        has_problem: report["problems"].as_array()?.iter().any(is_current),
        stopped_coins: COINS.into_iter().filter(is_stopped).collect(),
    })
}

impl Observations {
    fn violations(&self) -> Vec<String> {
        let nodes = BTreeSet::from_iter(self.statuses.iter().map(|status| status.node_id));
        let mut violations = Vec::new();
        for coin in COINS {
            violations.extend(self.silent_loss(coin));
            violations.extend(nodes.iter().filter_map(|node_id| self.false_stop(coin, *node_id)));
        }
        violations
    }

    /// Finds two minutes that both lose too much, while no node reports a problem.
    fn silent_loss(&self, coin: &str) -> Option<String> {
        let is_lossy = |start: u64| {
            let shares = self.shares_in(coin, start..start + 60);
            100 * shares.iter().filter(|it| !it.is_accepted).count()
                > LOST_PERCENT_MAX * shares.len()
        };
        let is_reported = |start: u64| {
            self.statuses
                .iter()
                .any(|it| it.has_problem && (start..=start + 120).contains(&it.second))
        };
        let start = (0..self.shares.last()?.second.saturating_sub(120))
            .find(|start| is_lossy(*start) && is_lossy(start + 60) && !is_reported(*start))?;
        Some(format!("the loss of {coin} work from second {start} has no alert"))
    }

    fn false_stop(&self, coin: &str, node_id: u64) -> Option<String> {
        let own = Vec::from_iter(self.statuses_of(node_id));
        own.split(|status| !status.stopped_coins.contains(&coin)).find_map(|claims| {
            let period = claims.first()?.second + LAG_SECONDS
                ..claims.last()?.second.saturating_sub(LAG_SECONDS);
            let shares = self.shares_in(coin, period);
            let share = shares.iter().find(|it| it.is_accepted && it.node_id != node_id)?;
            Some(format!(
                "node {node_id} calls {coin} stopped in second {}, while node {} accepts shares",
                share.second, share.node_id
            ))
        })
    }

    fn shares_in(&self, coin: &str, seconds: Range<u64>) -> Vec<&Share> {
        self.shares.iter().filter(|it| seconds.contains(&it.second) && it.coin == coin).collect()
    }

    fn statuses_of(&self, node_id: u64) -> impl Iterator<Item = &Status> {
        self.statuses.iter().filter(move |status| status.node_id == node_id)
    }
}

#[test]
fn only_a_silent_lasting_loss_and_a_false_stop_are_violations() {
    // Node 1 loses every nth share for a time, while node 2 reports a problem or a stop.
    for (nth, losing, warning, stopped, expected) in [
        (10, 100..230, 0..0, 0..0, Some("has no alert")),
        (10, 100..230, 150..240, 0..0, None),
        (20, 0..400, 0..0, 0..0, None),
        (1, 100..106, 0..0, 0..0, None),
        (1, 0..0, 100..130, 100..130, Some("while node 1 accepts shares")),
        (1, 102..128, 100..130, 100..130, None),
    ] {
        let (mut observations, coin) = (Observations::default(), COINS[0]);
        for second in 0..400 {
            let is_accepted = !losing.contains(&second) || second % nth > 0;
            observations.shares.push(Share { second, coin, node_id: 1, is_accepted });
            observations.statuses.push(Status {
                second,
                node_id: 2,
                has_problem: warning.contains(&second),
                stopped_coins: Vec::from_iter(stopped.contains(&second).then_some(coin)),
            });
        }
        let violations = observations.violations().concat();
        let is_expected = expected.map_or(violations.is_empty(), |text| violations.contains(text));
        assert!(is_expected, "{losing:?}: {violations}");
    }
}
