//! Sets each field of a mining-only node's commands to its extremes, in otherwise honest work.
//!
//! The fields come from the protocol's descriptors, so a new one must be checked or listed here.

use std::collections::BTreeSet;
use std::time::Instant;

use anyhow::{Context, Result, bail, ensure};
use prost::Message;
use protox::prost_reflect::{DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, Value};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    BatchId, Command, CreditShares, RecordBlock, RejectCount, RejectReason, Scheme, Share,
    ShareRates, WorkerReport,
};
use raftpool_ledger::compose;
use raftpool_server::system::now_ms;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{DEADLINE, MINERS, Pool, PoolOptions};

use super::{COMMANDS, Member, proposal};

const DIFFICULTY: u64 = 1_000;

/// The fields that may have any value, because none changes what work earns.
const FREE: &[&str] = &[
    // The leader limits it to its own clock.
    "Command.proposed_at_ms",
    // The ledger checks these, and they affect only the node's own batches and blocks.
    "BatchId.epoch",
    "BatchId.sequence",
    "RecordBlock.hash",
    // Any miner can choose these at its login.
    "Share.miner",
    "Share.worker",
    "Share.name_source",
    "Share.referral_code",
    // The ledger ignores these.
    "Share.listener_scheme",
    "Share.received_at_ms",
    // Statistics, and a starting difficulty that the share limit still applies to.
    "RecordBlock.heights_late",
    "RejectCount.reason",
    "WorkerReport.difficulty",
    "WorkerReport.miner",
    "WorkerReport.worker",
];

/// The fields that may be zero or absent, which claims nothing.
const OPTIONAL: &[&str] = &[
    "CreditShares.shares",
    "CreditShares.workers",
    "RecordBlock.share",
    "RejectCount.count",
    "WorkerReport.rejects",
];

/// The fields that lead from a command to one of its values.
type FieldPath = Vec<FieldDescriptor>;

pub(super) async fn check_extremes(pool: &Pool, member: &mut Member) -> Result<()> {
    let share = honest_share(pool).await?;
    let (node_id, started) = (member.name.node_id, Instant::now());
    // The leader records its first job shortly after it has started.
    while !member.is_committed(&proposal(&honest(COMMANDS[0], node_id, 2, &share)?)).await? {
        ensure!(started.elapsed() < DEADLINE, "an honest share is rejected");
    }
    let schema = member.schema.get_message_by_name("raftpool.command.v1.Command");
    let schema = schema.context("Command")?;
    let (mut number, mut wrong, mut seen) = (2, Vec::new(), BTreeSet::new());
    for name in COMMANDS {
        let mut paths = paths(&schema, name);
        // After the highest ID, the ledger would ignore all other batches.
        paths.sort_by_key(|path| path.iter().any(|field| field.name() == "batch"));
        for path in paths {
            let field = path.last().context("an empty path")?;
            let label = format!("{}.{}", field.parent_message().name(), field.name());
            for value in extremes(field)? {
                number += 1;
                let honest = honest(name, node_id, number, &share)?;
                let mut message = DynamicMessage::decode(schema.clone(), &*honest.encode_to_vec())?;
                set(&mut message, &path, value.clone())?;
                let command = Command::decode(&*message.encode_to_vec())?;
                // This chain is so short that height 0 is recent.
                let is_recent = label == "Share.height" && *name == "credit_shares";
                let is_allowed = command == honest
                    || FREE.contains(&label.as_str())
                    || value.is_none() && (is_recent || OPTIONAL.contains(&label.as_str()));
                if member.is_committed(&proposal(&command)).await? != is_allowed {
                    wrong.push(format!("{name}: {label} = {:.30}", format!("{value:?}")));
                }
            }
            seen.insert(label);
        }
    }
    ensure!(wrong.is_empty(), "{wrong:#?}");
    ensure!(FREE.iter().chain(OPTIONAL).all(|label| seen.contains(*label)), "{seen:?}");
    check_ledger(pool).await
}

/// Checks that everything which was accepted counts as an honest share, and can be served.
async fn check_ledger(pool: &Pool) -> Result<()> {
    let has_blocks = |it: &serde_json::Value| {
        (it["totals"]["blocks"].as_u64()? > 0).then(|| it["totals"].clone())
    };
    let totals = pool.api_until("blocks are recorded", "/api/v1/pool", has_blocks).await?;
    let work = totals["shares"].as_u64().context("shares")? * DIFFICULTY;
    ensure!(totals["work"].as_str() == Some(&work.to_string()), "{totals}");
    pool.api("/api/v1/blocks").await?;
    pool.api(&format!("/api/v1/miners/{}", MINERS[0])).await?;
    ensure_contains(&pool.node.run_cli(&["ledger", "verify"], &[])?, "every invariant holds")
}

async fn honest_share(pool: &Pool) -> Result<Share> {
    let height_of = |it: &serde_json::Value| it["node"]["template"]["height"].as_u64();
    let height = pool.api_until("a job", "/api/v1/pool", height_of).await?;
    let options = PoolOptions::default();
    Ok(Share {
        miner: MINERS[0].into(),
        worker: "rig".into(),
        scheme: Scheme::Pplns.into(),
        rates: Some(ShareRates { fee_bps: options.pplns_fee_bps, ..ShareRates::default() }),
        difficulty: DIFFICULTY,
        network_difficulty: options.network_difficulty.to_be_bytes().to_vec(),
        height,
        received_at_ms: now_ms(),
        ..Share::default()
    })
}

/// Returns a command whose batch or block is identified by `number`.
fn honest(name: &str, node_id: u64, number: u64, share: &Share) -> Result<Command> {
    let body = match name {
        "credit_shares" => Body::CreditShares(CreditShares {
            batch: Some(BatchId { node_id, epoch: 1, sequence: number }),
            shares: vec![share.clone()],
            workers: vec![WorkerReport {
                miner: share.miner.clone(),
                worker: share.worker.clone(),
                difficulty: DIFFICULTY,
                rejects: vec![RejectCount { reason: RejectReason::Stale.into(), count: 1 }],
            }],
        }),
        "record_block" => Body::RecordBlock(RecordBlock {
            hash: number.to_be_bytes().repeat(4),
            height: share.height,
            share: Some(share.clone()),
            heights_late: 0,
            node_id,
        }),
        _ => bail!("add an honest {name}"),
    };
    Ok(compose(format!("node {node_id}"), now_ms(), body))
}

/// Returns every field of a message at any depth, but of a command's bodies only `body`.
fn paths(message: &MessageDescriptor, body: &str) -> Vec<FieldPath> {
    let mut all = Vec::new();
    for field in message.fields() {
        if field.containing_oneof().is_some_and(|it| it.name() == "body") && field.name() != body {
            continue;
        }
        if let Kind::Message(inner) = field.kind() {
            let prefixed = |path: FieldPath| [vec![field.clone()], path].concat();
            all.extend(paths(&inner, body).into_iter().map(prefixed));
        }
        all.push(vec![field]);
    }
    all
}

/// Returns a field's extreme values. `None` is zero, empty or absent.
fn extremes(field: &FieldDescriptor) -> Result<Vec<Option<Value>>> {
    let values = match field.kind() {
        Kind::Message(_) => Vec::new(),
        Kind::Uint32 => vec![Value::U32(u32::MAX)],
        Kind::Uint64 => vec![Value::U64(u64::MAX)],
        Kind::Enum(_) => vec![Value::EnumNumber(i32::MIN), Value::EnumNumber(i32::MAX)],
        Kind::String => vec![Value::String("\0".into()), Value::String("x".repeat(10_000))],
        Kind::Bytes => [vec![1], vec![0xff; 16], vec![0xff; 10_000]]
            .map(|bytes| Value::Bytes(bytes.into()))
            .to_vec(),
        other => bail!("add the extremes of {other:?}"),
    };
    Ok(values.into_iter().map(Some).chain([None]).collect())
}

fn set(message: &mut DynamicMessage, path: &[FieldDescriptor], value: Option<Value>) -> Result<()> {
    let (field, rest) = path.split_first().context("an empty path")?;
    match value {
        None if rest.is_empty() => message.clear_field(field),
        Some(value) if rest.is_empty() => message.set_field(field, value),
        value => {
            let inner = match message.get_field_mut(field) {
                Value::List(items) => items.first_mut().context("add an honest item")?,
                single => single,
            };
            set(inner.as_message_mut().context("not a message")?, rest, value)?;
        }
    }
    Ok(())
}
