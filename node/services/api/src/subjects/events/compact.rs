//! The compact format of a stream, which the site uses to limit the traffic of an open page.
//!
//! A value is sent as a patch of its predecessor in the same stream: an object that maps the JSON
//! pointers of changed parts to their new values. Each snapshot topic also has an allowance of
//! bytes, so a new or quiet stream is updated at once, and a busy one less often.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::view::EntryKind;
use serde_json::{Map, Value, json};
use tokio::time::Instant;

use super::changes::{Change, ChangeTopic};

/// Long-term rate of each snapshot topic.
const BYTES_PER_SECOND: u32 = 20;
/// Bytes by which a topic may be ahead of that rate.
const BURST_BYTES: usize = 16_000;
/// Approximate size of an event's name, ID and framing.
const EVENT_OVERHEAD_BYTES: usize = 40;
/// Maximum number of workers in a miner event. A farm's would use up the allowance.
const WORKERS_MAX: usize = 3;

/// What one stream has sent and held back.
#[derive(Default)]
pub(super) struct Compactor {
    /// By event name and address.
    snapshots: BTreeMap<(&'static str, String), Snapshot>,
    /// The block or payout of the latest change of each kind.
    changes: BTreeMap<EntryKind, Value>,
}

struct Snapshot {
    sent: Value,
    /// The newest value as JSON, unless it was sent.
    waiting: Option<Arc<str>>,
    /// When the long-term rate will have covered all bytes sent.
    covered_at: Instant,
}

impl Compactor {
    /// Replaces the waiting value of a topic.
    pub(super) fn offer(&mut self, name: &'static str, address: &str, json: &Arc<str>) {
        let new = || Snapshot { sent: Value::Null, waiting: None, covered_at: Instant::now() };
        let snapshot = self.snapshots.entry((name, address.to_owned())).or_insert_with(new);
        if name == "nodes" && availability(&parse(json)) != availability(&snapshot.sent) {
            // An outage must not wait for the allowance.
            snapshot.covered_at = snapshot.covered_at.min(Instant::now() + time_for(BURST_BYTES));
        }
        snapshot.waiting = Some(Arc::clone(json));
    }

    /// Returns the names and data of the waiting events that are within their allowance.
    pub(super) fn take_due(&mut self) -> Vec<(&'static str, String)> {
        let now = Instant::now();
        let mut events = Vec::new();
        for ((name, address), snapshot) in &mut self.snapshots {
            let is_allowed = snapshot.covered_at <= now + time_for(BURST_BYTES);
            let Some(json) = snapshot.waiting.take_if(|_| is_allowed) else {
                continue;
            };
            let mut value = parse(&json);
            if let Some(Value::Array(workers)) = value.get_mut("workers") {
                workers.truncate(WORKERS_MAX);
            }
            let patch = patch_to(&mut snapshot.sent, value);
            if patch.is_empty() {
                continue;
            }
            let mut data = json!({ "patch": patch });
            if !address.is_empty() {
                data["address"] = address.as_str().into();
            }
            let data = data.to_string();
            let cost = time_for(data.len() + EVENT_OVERHEAD_BYTES);
            snapshot.covered_at = snapshot.covered_at.max(now) + cost;
            events.push((*name, data));
        }
        events
    }

    /// Returns a change as JSON, with a patch in place of its block or payout.
    pub(super) fn encode_change(&mut self, change: &Change) -> String {
        let mut item = parse(&change.json);
        let subject = match change.topic {
            ChangeTopic::Blocks => item["block"].take(),
            ChangeTopic::Payouts => item["payout"].take(),
        };
        let patch = patch_to(self.changes.entry(change.kind).or_default(), subject);
        json!({ "index": change.index, "change": item["change"], "patch": patch }).to_string()
    }
}

fn time_for(bytes: usize) -> Duration {
    Duration::from_secs(bytes as u64) / BYTES_PER_SECOND
}

fn parse(json: &str) -> Value {
    // This node serialized the text, so it is valid.
    serde_json::from_str(json).unwrap_or_default()
}

/// Returns the cluster's health and verdict, and whether each node is serving.
fn availability(nodes: &Value) -> Vec<&Value> {
    let items = nodes["items"].as_array().into_iter().flatten();
    items
        .map(|node| &node["serving"])
        .chain([&nodes["health"], &nodes["is_cut_off"], &nodes["delayed_methods"]])
        .collect()
}

/// Replaces `sent` with `value`, and returns the patch that does the same.
fn patch_to(sent: &mut Value, value: Value) -> Map<String, Value> {
    let mut patch = Map::new();
    add_differences(&mut patch, String::new(), sent, &value);
    *sent = value;
    patch
}

/// Keys are names of fields and enum values, so they need no escaping in a pointer.
fn add_differences(patch: &mut Map<String, Value>, pointer: String, old: &Value, new: &Value) {
    match (old, new) {
        _ if old == new => {}
        (Value::Object(old), Value::Object(new)) if old.keys().eq(new.keys()) => {
            for ((key, old), new) in old.iter().zip(new.values()) {
                add_differences(patch, format!("{pointer}/{key}"), old, new);
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (position, (old, new)) in old.iter().zip(new).enumerate() {
                add_differences(patch, format!("{pointer}/{position}"), old, new);
            }
        }
        _ => {
            patch.insert(pointer, new.clone());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn part_with_other_keys_or_another_length_is_replaced_whole() {
        let mut sent = json!({"a": [1, {"b": 2, "c": 3}], "d": [1], "e": {"f": 1}, "g": 1});
        let next = json!({"a": [1, {"b": 2, "c": null}], "d": [], "e": {"h": 1}, "g": 1});
        let patch = Value::from(patch_to(&mut sent, next));
        assert_eq!(patch, json!({"/a/1/c": null, "/d": [], "/e": {"h": 1}}));
    }

    #[tokio::test(start_paused = true)]
    async fn newest_value_waits_for_the_allowance_unless_it_reports_an_outage() {
        let mut compactor = Compactor::default();
        let mut offer = |health: &str, index: u64| {
            let nodes = json!({"health": health, "index": index, "text": "x".repeat(BURST_BYTES)});
            compactor.offer("nodes", "", &nodes.to_string().into());
            compactor.take_due().len()
        };
        assert_eq!([offer("healthy", 1), offer("healthy", 2)], [1, 0]);
        assert_eq!([3, 4, 5].map(|index| offer("no_quorum", index)), [1, 0, 0]);
        tokio::time::advance(Duration::from_secs(10)).await;
        assert_eq!(compactor.take_due(), [("nodes", r#"{"patch":{"/index":5}}"#.to_owned())]);
    }

    #[tokio::test(start_paused = true)]
    async fn second_delayed_method_does_not_wait_for_the_allowance() {
        let mut compactor = Compactor::default();
        for methods in [json!(["wallet"]), json!(["wallet", "paypal"])] {
            let nodes = json!({"delayed_methods": methods, "text": "x".repeat(BURST_BYTES)});
            compactor.offer("nodes", "", &nodes.to_string().into());
            assert_eq!(compactor.take_due().len(), 1);
        }
    }
}
