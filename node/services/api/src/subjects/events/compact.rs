//! The compact format of a stream, which the site uses to limit the traffic of an open page.
//!
//! A value is sent as a patch of its predecessor in the same stream: an object that maps the JSON
//! pointers of changed parts to their new values. Each snapshot topic also has an allowance of
//! bytes, so a new or quiet stream is updated at once, and a busy one less often.

use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::view::EntryKind;
use serde_json::{Map, Value, json};
use tokio::time::Instant;

use super::changes::{Change, ChangeTopic};
use super::version::Version;

/// Long-term rate of each snapshot topic.
const BYTES_PER_SECOND: u32 = 20;
/// Bytes by which a topic may be ahead of that rate.
const BURST_BYTES: usize = 16_000;
/// Approximate size of an event's name, ID and framing.
const EVENT_OVERHEAD_BYTES: usize = 40;
/// Maximum number of workers in a miner event. A farm's would use up the allowance.
const WORKERS_MAX: usize = 3;

/// What one stream has sent and held back. A stream has few topics, for which a map's node would be
/// mostly empty.
#[derive(Default)]
pub(super) struct Compactor {
    /// Sorted by event name and address.
    snapshots: Vec<Snapshot>,
    /// The latest change of each kind.
    changes: Vec<(EntryKind, Arc<Version>)>,
}

struct Snapshot {
    name: &'static str,
    /// Empty except for a miner.
    address: Box<str>,
    sent: Option<Arc<Version>>,
    /// The newest value, unless it was sent.
    waiting: Option<Arc<Version>>,
    /// When the long-term rate will have covered all bytes sent.
    covered_at: Instant,
}

impl Compactor {
    /// Replaces the waiting value of a topic.
    pub(super) fn offer(&mut self, name: &'static str, address: &str, value: &Arc<Version>) {
        let found =
            self.snapshots.binary_search_by_key(&(name, address), |it| (it.name, &it.address));
        let position = found.unwrap_or_else(|position| {
            let (address, covered_at) = (address.into(), Instant::now());
            let new = Snapshot { name, address, sent: None, waiting: None, covered_at };
            self.snapshots.insert(position, new);
            position
        });
        let snapshot = &mut self.snapshots[position];
        let differs =
            |sent: &Arc<Version>| sent.essentials(availability) != value.essentials(availability);
        if name == "nodes" && snapshot.sent.as_ref().is_some_and(differs) {
            // An outage must not wait for the allowance.
            snapshot.covered_at = snapshot.covered_at.min(Instant::now() + time_for(BURST_BYTES));
        }
        snapshot.waiting = Some(Arc::clone(value));
    }

    /// Returns the names and data of the waiting events that are within their allowance.
    pub(super) fn take_due(&mut self) -> impl Iterator<Item = (&'static str, Arc<str>)> {
        let now = Instant::now();
        let allowed_until = now + time_for(BURST_BYTES);
        self.snapshots.iter_mut().filter_map(move |snapshot| {
            let is_allowed = snapshot.covered_at <= allowed_until;
            let value = snapshot.waiting.take_if(|_| is_allowed)?;
            let encode = |old, new| encode_snapshot(&snapshot.address, old, new);
            let data = value.patch_from(snapshot.sent.as_ref(), encode);
            snapshot.sent = Some(value);
            if data.is_empty() {
                return None;
            }
            let cost = time_for(data.len() + EVENT_OVERHEAD_BYTES);
            snapshot.covered_at = snapshot.covered_at.max(now) + cost;
            Some((snapshot.name, data))
        })
    }

    /// Returns a change as JSON, with a patch in place of its block or payout.
    pub(super) fn encode_change(&mut self, change: &Change) -> Arc<str> {
        let subject = match change.topic {
            ChangeTopic::Blocks => "block",
            ChangeTopic::Payouts => "payout",
        };
        let position = self.changes.iter().position(|(kind, _)| *kind == change.kind);
        let sent = position.map(|position| self.changes.swap_remove(position).1);
        self.changes.push((change.kind, Arc::clone(&change.value)));
        change.value.patch_from(sent.as_ref(), |old, new| {
            let patch = patch_between(&old[subject], &new[subject]);
            json!({ "index": change.index, "change": new["change"], "patch": patch }).to_string()
        })
    }
}

fn time_for(bytes: usize) -> Duration {
    Duration::from_secs(bytes as u64) / BYTES_PER_SECOND
}

/// Returns the data of a snapshot's event, which is empty if nothing has changed.
fn encode_snapshot(address: &str, mut old: Value, mut new: Value) -> String {
    for value in [&mut old, &mut new] {
        if let Some(Value::Array(workers)) = value.get_mut("workers") {
            workers.truncate(WORKERS_MAX);
        }
    }
    let patch = patch_between(&old, &new);
    if patch.is_empty() {
        return String::new();
    }
    let mut data = json!({ "patch": patch });
    if !address.is_empty() {
        data["address"] = address.into();
    }
    data.to_string()
}

/// Returns the cluster's health and verdict, and whether each node is serving.
pub(super) fn availability(nodes: &Value) -> String {
    let items = nodes["items"].as_array().into_iter().flatten();
    let serving = Vec::from_iter(items.map(|node| &node["serving"]));
    json!([serving, nodes["health"], nodes["is_cut_off"], nodes["delayed_methods"]]).to_string()
}

fn patch_between(old: &Value, new: &Value) -> Map<String, Value> {
    let mut patch = Map::new();
    add_differences(&mut patch, String::new(), old, new);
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
        let sent = json!({"a": [1, {"b": 2, "c": 3}], "d": [1], "e": {"f": 1}, "g": 1});
        let next = json!({"a": [1, {"b": 2, "c": null}], "d": [], "e": {"h": 1}, "g": 1});
        let patch = Value::from(patch_between(&sent, &next));
        assert_eq!(patch, json!({"/a/1/c": null, "/d": [], "/e": {"h": 1}}));
    }

    #[tokio::test(start_paused = true)]
    async fn newest_value_waits_for_the_allowance_unless_it_reports_an_outage() {
        let mut compactor = Compactor::default();
        let mut offer = |health: &str, index: u64| {
            let nodes = json!({"health": health, "index": index, "text": "x".repeat(BURST_BYTES)});
            compactor.offer("nodes", "", &Version::new(nodes.to_string()));
            compactor.take_due().count()
        };
        assert_eq!([offer("healthy", 1), offer("healthy", 2)], [1, 0]);
        assert_eq!([3, 4, 5].map(|index| offer("no_quorum", index)), [1, 0, 0]);
        tokio::time::advance(Duration::from_secs(10)).await;
        assert_eq!(
            Vec::from_iter(compactor.take_due()),
            [("nodes", r#"{"patch":{"/index":5}}"#.into())]
        );
    }

    #[tokio::test(start_paused = true)]
    async fn second_delayed_method_does_not_wait_for_the_allowance() {
        let mut compactor = Compactor::default();
        for methods in [json!(["wallet"]), json!(["wallet", "paypal"])] {
            let nodes = json!({"delayed_methods": methods, "text": "x".repeat(BURST_BYTES)});
            compactor.offer("nodes", "", &Version::new(nodes.to_string()));
            assert_eq!(compactor.take_due().count(), 1);
        }
    }

    /// Counts the texts that were computed separately.
    fn computed(patches: &[Arc<str>]) -> usize {
        std::collections::BTreeSet::from_iter(patches.iter().map(|patch| patch.as_ptr())).len()
    }

    #[test]
    fn patch_is_computed_once_for_all_streams_that_have_sent_the_same_value() {
        let mut streams = Vec::from_iter((0..100).map(|_| Compactor::default()));
        let send = |streams: &mut [Compactor], a: u64, b: u64| {
            let value = Version::new(json!({"a": a, "b": b}).to_string());
            Vec::from_iter(streams.iter_mut().map(|stream| {
                stream.offer("pool", "", &value);
                stream.take_due().next().unwrap().1
            }))
        };
        assert_eq!(computed(&send(&mut streams, 1, 1)), 1);
        assert_eq!(computed(&send(&mut streams[..50], 2, 1)), 1);
        let patches = send(&mut streams, 2, 2);
        assert_eq!(computed(&patches), 2);
        assert_eq!(&*patches[0], r#"{"patch":{"/b":2}}"#);
        assert_eq!(&*patches[99], r#"{"patch":{"/a":2,"/b":2}}"#);

        for index in [7, 8] {
            let json = json!({"change": "block_found", "block": {"number": index}}).to_string();
            let (topic, kind) = (ChangeTopic::Blocks, EntryKind::BlockFound);
            let change = Change { index, topic, kind, value: Version::new(json) };
            let items = Vec::from_iter(streams.iter_mut().map(|it| it.encode_change(&change)));
            assert_eq!(computed(&items), 1);
        }
    }
}
