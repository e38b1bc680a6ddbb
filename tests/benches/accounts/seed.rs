//! Seeds a stopped node with many accounts through its Raft log. The first accounts are farms: each
//! is logged in and follows an address whose workers are all assigned to a group.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use futures_util::{StreamExt, TryStreamExt, stream};
use raftpool::system::now_ms;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CreateUser, CredentialKind, Share};
use raftpool_ledger::testing::{
    assign_workers, create_group, credit_shares, follow_address, log_in, sample_share,
};
use raftpool_ledger::{Cluster, Outcome, compose};
use raftpool_raft::{RaftNode, RaftNodeConfig};
use raftpool_secrets::password::Hasher;
use raftpool_secrets::{Keyring, Purpose};
use raftpool_store::stored_identity;
use raftpool_tests::account::{KEY_FILE, PASSWORD};

/// Workers per farm.
pub const WORKERS_EACH: u64 = 100;
/// The id of each farm's group.
pub const GROUP: u64 = 1;
/// Number of concurrent commands, which share one disk write.
const IN_FLIGHT: usize = 128;
const FARMS_PER_BATCH: usize = 10;

pub fn name(account: u64) -> String {
    format!("account-{account}")
}

pub fn session(farm: u64) -> String {
    format!("session-of-{farm}")
}

/// Returns an address of realistic length.
pub fn address(farm: u64) -> String {
    format!("xet:a{farm:058x}")
}

pub async fn fill(directory: &Path, accounts: u64, farms: u64) -> Result<()> {
    let (started, data) = (Instant::now(), directory.join("data"));
    let keys = Keyring::parse(&std::fs::read_to_string(directory.join(KEY_FILE))?)?;
    let identity = stored_identity(&data)?.context("the node has founded its pool")?;
    let on_fatal = Arc::new(|reason: &str| panic!("the node stopped: {reason}"));
    let node = RaftNode::start(RaftNodeConfig::new(&data, identity, on_fatal)).await?;
    let workers: Vec<String> = (0..WORKERS_EACH).map(|worker| format!("rig{worker}")).collect();
    let workers: Vec<&str> = workers.iter().map(String::as_str).collect();
    for (sequence, farms) in (1..).zip(Vec::from_iter(1..=farms).chunks(FARMS_PER_BATCH)) {
        let shares =
            farms.iter().flat_map(|farm| workers.iter().map(|worker| share(*farm, worker)));
        propose(&node, vec![credit_shares(sequence, shares.collect())]).await?;
    }
    // All accounts share one hash: separate hashes would take an hour, and cost the same to verify.
    let hash = Hasher::default().hash(PASSWORD, &rand::random());
    let commands = |id: u64| {
        let mut commands = vec![Body::CreateUser(CreateUser {
            user_id: id,
            name: name(id),
            sealed_password: keys.seal(Purpose::PASSWORD, &id.to_be_bytes(), &hash, rand::random()),
            reason: "measuring".into(),
            ..CreateUser::default()
        })];
        if id <= farms {
            let (session, address) = (session(id), address(id));
            commands.extend([
                log_in(id, CredentialKind::Session, &session),
                follow_address(&session, &address),
                create_group(&session, GROUP, "hall", &[]),
                assign_workers(&session, GROUP, &address, &workers),
            ]);
        }
        commands
    };
    let all = stream::iter(1..=accounts).map(|id| propose(&node, commands(id)));
    all.buffer_unordered(IN_FLIGHT).try_collect::<()>().await?;
    node.shutdown().await;
    println!(
        "{accounts} accounts, {farms} of them with {WORKERS_EACH} grouped workers of one share each, \
         written in {} s",
        started.elapsed().as_secs()
    );
    Ok(())
}

fn share(farm: u64, worker: &str) -> Share {
    Share {
        worker: worker.into(),
        received_at_ms: now_ms(),
        ..sample_share(&address(farm), 1_000_000, 1_000_000_000_000)
    }
}

async fn propose(node: &RaftNode, bodies: Vec<Body>) -> Result<()> {
    for body in bodies {
        let outcome = node.propose(compose("bench", now_ms(), body)).await?.outcome;
        ensure!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }
    Ok(())
}
