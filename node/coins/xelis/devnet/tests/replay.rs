//! Replays recorded requests against the simulation and compares the responses with the recorded
//! ones.
//!
//! Field names, JSON types, error codes and error kinds must always match. Where the recorded chain
//! can be rebuilt block by block, numbers, booleans and names must match too.

use std::collections::{BTreeSet, HashMap};

use crate::common::*;
use raftpool_xelis_chain::{BlockHeader, MinerWork};
use raftpool_xelis_devnet::Devnet;
use serde_json::{Value, json};

/// Fields that vary between runs or are not simulated.
const RANDOM_FIELDS: [&str; 8] = [
    "average_block_time",
    "block_timestamp",
    "first_seen",
    "nonce_of_block",
    "size_bytes",
    "size_formatted",
    "timestamp",
    "changelog",
];

/// Text signing methods, which are not replayed.
const NOT_SIMULATED: [&str; 2] = ["sign_data", "verify_signed_data"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum ValueCheck {
    Exact,
    /// Only the mapping of hashes and addresses must be consistent.
    Identifiers,
    Ignored,
}

struct Replay {
    devnet: Devnet,
    values: ValueCheck,
    /// Maps recorded hashes, addresses, templates and transactions to their simulated counterparts.
    names: HashMap<String, String>,
    /// Recorded templates, paired with their simulated counterparts.
    templates: Vec<(BlockHeader, BlockHeader)>,
}

impl Replay {
    async fn new(difficulty: u128, values: ValueCheck) -> Self {
        let mut config = config(difficulty);
        config.p2p_peers = None;
        let devnet = start(config).await;
        let names = HashMap::from([(POOL.to_owned(), devnet.control().wallet_address())]);
        Self { devnet, values, names, templates: Vec::new() }
    }

    /// Mines blocks to the pool until the chain reaches `topoheight`.
    fn grow_to(&self, topoheight: u64) {
        let control = self.devnet.control();
        let count = topoheight.checked_sub(control.state().topoheight).unwrap();
        fund(&self.devnet, count);
    }

    async fn play(&mut self, line: usize, recorded: &Value) {
        let request = &recorded["request"];
        if NOT_SIMULATED.iter().any(|method| request["method"] == *method) {
            return;
        }
        let context = format!("line {line} {} ({})", request["method"], recorded["note"]);
        let is_wallet = recorded["endpoint"] == "wallet";
        let url = if is_wallet { self.devnet.wallet_url() } else { self.devnet.daemon_url() };
        let login = (recorded["http_status"] == 200).then_some(("wallet", "wallet"));
        let body = match request["_raw"].as_str() {
            Some(raw) => raw.to_owned(),
            None => self.translate(request).to_string(),
        };
        let (status, text) = post(&url, login, body).await.unwrap();
        assert_eq!(json!(status), recorded["http_status"], "{context}");
        let expected = &recorded["response"];
        if let Some(body) = expected["_http_body"].as_str() {
            assert_eq!(text, body, "{context}");
            return;
        }
        let actual: Value =
            serde_json::from_str(&text).unwrap_or_else(|_| panic!("{context}: {text}"));
        self.compare(&context, "", expected, &actual);
    }

    fn translate(&self, value: &Value) -> Value {
        match value {
            Value::String(text) => Value::String(self.translate_text(text)),
            Value::Array(list) => list.iter().map(|item| self.translate(item)).collect(),
            Value::Object(fields) if fields.contains_key("_count") => {
                let pattern = fields["_of"].as_array().unwrap();
                let count = usize::try_from(fields["_count"].as_u64().unwrap()).unwrap();
                pattern.iter().cycle().take(count).map(|item| self.translate(item)).collect()
            }
            Value::Object(fields) => {
                fields.iter().map(|(name, field)| (name.clone(), self.translate(field))).collect()
            }
            other => other.clone(),
        }
    }

    fn translate_text(&self, text: &str) -> String {
        if let Some(name) = self.names.get(text) {
            return name.clone();
        }
        if let Some(original) = text.strip_suffix(" with one bit flipped>") {
            let mut bytes = hex::decode(&self.names[&format!("{original}>")]).unwrap();
            let last = bytes.len() - 1;
            bytes[last] ^= 1;
            return hex::encode(bytes);
        }
        let changed = self.translate_template(text).or_else(|| self.translate_work(text));
        changed.unwrap_or_else(|| text.to_owned())
    }

    /// Maps a recorded template to ours, applying any changes that its miner made.
    fn translate_template(&self, text: &str) -> Option<String> {
        let header = BlockHeader::decode(&hex::decode(text).ok()?).ok()?;
        let (recorded, ours) = self
            .templates
            .iter()
            .find(|(recorded, _)| recorded.extra_nonce == header.extra_nonce)?;
        let mut ours = ours.clone();
        ours.nonce = header.nonce;
        ours.timestamp_ms = (ours.timestamp_ms + header.timestamp_ms) - recorded.timestamp_ms;
        Some(hex::encode(ours.encode()))
    }

    /// Gives recorded work the timestamp of our newest template.
    fn translate_work(&self, text: &str) -> Option<String> {
        let bytes: [u8; 112] = hex::decode(text).ok()?.try_into().ok()?;
        let mut work = MinerWork::from_bytes(&bytes);
        work.timestamp_ms = self.templates.last()?.1.timestamp_ms;
        Some(hex::encode(work.to_bytes()))
    }

    fn compare(&mut self, context: &str, path: &str, expected: &Value, actual: &Value) {
        let here = || format!("{context} at {path}: expected {expected}, got {actual}");
        match (expected, actual) {
            (Value::Object(expected), Value::Object(actual)) => {
                let names = |fields: &serde_json::Map<String, Value>| {
                    fields.keys().cloned().collect::<BTreeSet<_>>()
                };
                assert_eq!(names(expected), names(actual), "{context} at {path}");
                let is_block = expected.contains_key("block_type");
                for (name, expected) in expected {
                    let path = if is_block && name == "nonce" {
                        format!("{path}/nonce_of_block")
                    } else {
                        format!("{path}/{name}")
                    };
                    self.compare(context, &path, expected, &actual[name]);
                }
            }
            (Value::Array(expected), Value::Array(actual)) => {
                assert_eq!(expected.is_empty(), actual.is_empty(), "{}", here());
                let are_blocks = expected.iter().any(|item| item.get("block_type").is_some());
                assert!(!are_blocks || expected.len() == actual.len(), "{}", here());
                let (expected, actual) = (sorted(expected), sorted(actual));
                for (expected, actual) in expected.iter().zip(&actual) {
                    self.compare(context, path, expected, actual);
                }
            }
            (Value::String(expected), Value::String(actual)) => {
                self.compare_text(context, path, expected, actual);
            }
            (Value::Number(_), Value::Number(_)) | (Value::Bool(_), Value::Bool(_)) => {
                let name = path.rsplit('/').next().unwrap_or_default();
                let is_proof = context.contains("build") && path.contains("proof");
                if self.values == ValueCheck::Exact && !RANDOM_FIELDS.contains(&name) && !is_proof {
                    let is_byte = ["commitment", "handle", "receiver_handle", "sender_handle"]
                        .iter()
                        .any(|part| path.contains(part))
                        || path.contains("proof")
                        || path.ends_with("bytes");
                    assert!(is_byte || expected == actual, "{}", here());
                }
            }
            (Value::Null, Value::Null) => {}
            _ => panic!("{}", here()),
        }
    }

    fn compare_text(&mut self, context: &str, path: &str, expected: &str, actual: &str) {
        let is_error_code = path == "/error/kind";
        let is_name = ["block_type", "network", "algorithm", "version"]
            .iter()
            .any(|name| path.ends_with(&format!("/{name}")));
        if is_error_code || is_name {
            assert_eq!(expected, actual, "{context} at {path}");
            return;
        }
        if path == "/error/message" || RANDOM_FIELDS.iter().any(|name| path.ends_with(name)) {
            return;
        }
        let is_number = |text: &str| text.len() < 30 && text.parse::<u128>().is_ok();
        if is_number(expected) {
            assert!(is_number(actual), "{context} at {path}: {actual}");
            assert!(
                self.values != ValueCheck::Exact || expected == actual,
                "{context} at {path}: {actual}"
            );
            return;
        }
        if let (Ok(recorded), Ok(ours)) = (hex::decode(expected), hex::decode(actual))
            && let (Ok(recorded), Ok(ours)) =
                (BlockHeader::decode(&recorded), BlockHeader::decode(&ours))
        {
            self.templates.push((recorded, ours));
        }
        if self.values != ValueCheck::Ignored
            && let Some(known) = self.names.get(expected)
        {
            assert_eq!(known, actual, "{context} at {path}: stood for something else before");
        } else if expected.len() >= 60 && expected != "0".repeat(64) && !path.ends_with("template")
        {
            self.names.insert(expected.to_owned(), actual.to_owned());
        }
    }
}

/// Sorts the best block first, because any of several competing blocks can be the best.
fn sorted(list: &[Value]) -> Vec<Value> {
    let mut list = list.to_vec();
    list.sort_by_key(|item| item["block_type"] == "Orphaned" || item["block_type"] == "Side");
    list
}

#[tokio::test]
async fn daemon_responses_match_recording() {
    let mut replay = Replay::new(10_000, ValueCheck::Exact).await;
    replay.grow_to(8);
    for (index, line) in recorded("daemon-rpc.jsonl").iter().enumerate() {
        replay.play(index + 1, line).await;
    }
}

#[tokio::test]
async fn payout_responses_match_recording() {
    // The lines at which the recorded chain's length changed, with its topoheight.
    let lengths = [(1, 44), (26, 45), (34, 71), (68, 72), (74, 71), (77, 72), (78, 73), (82, 101)];
    let later = [("amount zero", 102), ("ends", 128)];
    let mut replay = Replay::new(10_000, ValueCheck::Exact).await;
    for (index, line) in recorded("payout.jsonl").iter().enumerate() {
        let number = index + 1;
        if let Some((_, topoheight)) = lengths.iter().find(|(at, _)| *at == number) {
            replay.grow_to(*topoheight);
        }
        if number > 82 && line["request"]["method"] == "get_nonce" && line["endpoint"] == "daemon" {
            let state = replay.devnet.control().state();
            if state.topoheight == 101 {
                replay.grow_to(later[0].1);
            }
        }
        if number > 82 && line["request"]["params"]["nonce"] == 4 {
            let state = replay.devnet.control().state();
            replay.grow_to(later[1].1.max(state.topoheight));
        }
        replay.play(number, line).await;
    }
}

#[tokio::test]
async fn competing_and_late_blocks_match_recording() {
    let mut replay = Replay::new(1, ValueCheck::Ignored).await;
    replay.grow_to(29);
    let blocks_before = [
        ("template merging the tips", 0),
        ("after a block that merges", 1),
        ("stable", 30),
        ("block three heights late", 3),
        ("late block, after the next block", 1),
        ("late block, stable", 30),
        ("block twelve heights late", 12),
        ("twelve heights late, stable", 30),
    ];
    for (index, line) in recorded("dag.jsonl").iter().enumerate() {
        if let Some((_, count)) = blocks_before.iter().find(|(note, _)| line["note"] == *note) {
            fund(&replay.devnet, *count);
        }
        let mut line = line.clone();
        if line["request"]["method"] == "get_blocks_at_height" {
            let recorded_height = line["response"]["result"][0]["height"].as_u64().unwrap();
            let (recorded, ours) = nearest(&replay.templates, recorded_height);
            line["request"]["params"]["height"] = json!(recorded_height + ours - recorded);
        }
        replay.play(index + 1, &line).await;
    }
}

/// Reproduces the visible part of the recorded wallet's history: 25 payments and many more
/// coinbases, with one coinbase among the newest three entries.
async fn pay_25_times(devnet: &Devnet) {
    let control = devnet.control();
    let pool = fund(devnet, 60);
    let payees = ["a", "b"].map(|seed| control.address_from_seed(seed));
    for nonce in 0..25 {
        let payments = [(payees[0].as_str(), 2_000), (payees[1].as_str(), 1_000)];
        let params = build_params(&payments, nonce);
        let built = call_ok(&devnet.wallet_url(), "build_transaction", params).await;
        submit(devnet, &built).await;
        control.produce_blocks(1, None).unwrap();
        if nonce == 23 || nonce < 20 {
            control.produce_blocks(1, Some(&pool)).unwrap();
        }
    }
    control.produce_blocks(5, None).unwrap();
}

#[tokio::test]
async fn wallet_history_matches_recording() {
    let mut replay = Replay::new(1, ValueCheck::Identifiers).await;
    pay_25_times(&replay.devnet).await;
    let lines = recorded("history.jsonl");
    let own = replay.devnet.control().wallet_address();
    let pool = &lines[7]["request"]["params"]["address"];
    replay.names.insert(pool.as_str().unwrap().to_owned(), own);
    for (index, line) in lines.iter().enumerate() {
        let mut line = line.clone();
        if line["request"]["params"]["max_topoheight"].is_u64() {
            // The recorded value is one below the third spend, so request one below our third
            // spend.
            let third =
                replay.names[lines[9]["response"]["result"][2]["hash"].as_str().unwrap()].clone();
            let params = json!({ "hash": third });
            let daemon = replay.devnet.daemon_url();
            let executor = call_ok(&daemon, "get_transaction_executor", params).await;
            let topoheight = executor["block_topoheight"].as_u64().unwrap();
            line["request"]["params"]["max_topoheight"] = json!(topoheight - 1);
        }
        replay.play(index + 1, &line).await;
    }
}

/// Returns the recorded and simulated heights of the last template at or below a recorded height.
fn nearest(templates: &[(BlockHeader, BlockHeader)], height: u64) -> (u64, u64) {
    let below = templates.iter().rev().find(|(recorded, _)| recorded.height <= height).unwrap();
    (below.0.height, below.1.height)
}
