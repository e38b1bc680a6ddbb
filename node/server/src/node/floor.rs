//! Finalizes a ledger below [`COMMAND_VERSION_MIN`] before the node serves it.
//!
//! Until then the node takes part in consensus and answers operators, but admits no miners, runs
//! none of the leader's duties and proposes no command. The services therefore know no older rule.
//! Only the floor is finalized, so a rollback to the previous release remains possible.

use std::time::Duration;

use raftpool_ledger::cluster::{ReadError, read};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION_MIN, Cluster};
use raftpool_raft::{Member, NodeStatus, RaftNode};
use tokio::time::{sleep, timeout};

const POLL_INTERVAL: Duration = Duration::from_millis(100);
pub(super) const RETRY_INTERVAL: Duration = Duration::from_secs(1);

type Survey = [(Member, Result<NodeStatus, String>)];

fn is_reached(cluster: &dyn Cluster) -> Result<bool, ReadError> {
    let finalized = read(cluster, |state| LedgerView::new(state).finalized_version())?;
    Ok(finalized.version >= COMMAND_VERSION_MIN)
}

pub(super) async fn until_reached(cluster: &dyn Cluster) {
    // An unreadable ledger has its own alert.
    while !is_reached(cluster).unwrap_or(false) {
        sleep(POLL_INTERVAL).await;
    }
}

/// Returns once the floor is finalized. Calls `on_wait` with each new reason why it is not.
pub(super) async fn reach(raft: &RaftNode, on_wait: impl Fn(&str)) -> Result<(), ReadError> {
    let mut reported = None;
    while !is_reached(raft)? {
        if let Err(blocker) = try_finalize(raft).await
            && reported.as_ref() != Some(&blocker)
        {
            let reason = format!(
                "the ledger must be finalized at command version {COMMAND_VERSION_MIN} first: \
                 {blocker}"
            );
            tracing::warn!(reason, "not serving yet");
            on_wait(&reason);
            reported = Some(blocker);
        }
        let _ = timeout(RETRY_INTERVAL, until_reached(raft)).await;
    }
    if reported.is_some() {
        on_wait("starting the mining server");
    }
    Ok(())
}

/// Any node may ask, because a leader of the previous release would wait for its timer.
///
/// The error is shown to visitors too, so it quotes no other node.
pub(super) async fn try_finalize(raft: &RaftNode) -> Result<(), String> {
    let survey = raft.member_statuses().await;
    let is_finalized = survey.iter().any(|(member, status)| {
        !member.is_mining_only
            && status.as_ref().is_ok_and(|status| status.finalized_version >= COMMAND_VERSION_MIN)
    });
    // This node only has to catch up.
    if is_finalized {
        return Ok(());
    }
    let node_id = raft.identity().node_id;
    if raft.is_mining_only(node_id) {
        return Err("upgrade a voter, or run `raftpool cluster finalize` on one".to_owned());
    }
    if let Some(missing) = describe_missing(&survey) {
        return Err(missing);
    }
    let (author, reason) = (format!("node {node_id}"), "this release serves no older version");
    raft.finalize(COMMAND_VERSION_MIN, &author, reason).await.map_err(|error| {
        tracing::warn!(%error, "cannot finalize the command version; retrying");
        "no leader has done so yet".to_owned()
    })
}

/// Names the members that have not confirmed their support, each with the way out.
fn describe_missing(survey: &Survey) -> Option<String> {
    let supports = |status: &Result<NodeStatus, String>| {
        status.as_ref().is_ok_and(|status| status.command_version >= COMMAND_VERSION_MIN)
    };
    let voters = || survey.iter().filter(|(member, _)| member.is_voter);
    let mut voters_left = voters().count();
    let has_quorum = 2 * voters().filter(|(_, status)| supports(status)).count() > voters_left;
    let mut steps = Vec::new();
    for (member, status) in survey.iter().filter(|(_, status)| !supports(status)) {
        let id = member.node_id;
        let step = match status {
            Ok(_) => format!("upgrade node {id}"),
            Err(_) => format!("start node {id}, which does not respond"),
        };
        voters_left -= usize::from(member.is_voter);
        let force = if member.is_voter && voters_left == 2 { " --force" } else { "" };
        steps.push(if has_quorum {
            format!("{step}, or run `raftpool cluster remove {id}{force}`")
        } else {
            step
        });
    }
    if !steps.is_empty() && !has_quorum {
        steps.push("if a majority is lost, follow `raftpool help LostQuorum`".to_owned());
    }
    (!steps.is_empty()).then(|| steps.join("; "))
}
