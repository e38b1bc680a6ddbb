//! The mining time that the pool has lost, whatever the cause (guarantee P17).
//!
//! Each node records when it admitted no miners, and keeps that on disk. The pool's outages are the
//! times that all records have in common, so a restart or a new leader forgets none.

use std::collections::BTreeMap;

use raftpool_alarms::Alert;
use raftpool_base::time::DAY_MS;
use raftpool_ledger::text::duration;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::HealthFinding;
use crate::recurrence::{Series, Threshold, is_quiet};

/// Bounds a node's report, whose older gaps are dropped.
const GAPS_MAX: usize = 256;
const GAP_AGE_MS_MAX: u64 = DAY_MS;
/// Bounds the list of outages that every visitor receives.
const LISTED_OUTAGES_MAX: usize = 10;

/// The recent times at which a node admitted none of a coin's miners.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Downtime {
    /// The periods of the last day, oldest first; at most 256.
    gaps: Vec<DowntimeGap>,
    /// Whether the last gap continues.
    is_down: bool,
    /// What began the last gap that was not planned.
    cause: Option<String>,
}

/// A period in which a node admitted no miners.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
struct DowntimeGap {
    /// Start of the period.
    since_ms: u64,
    /// End of the period, or the latest observation while it continues.
    until_ms: u64,
    /// Whether it began with a drain, an orderly stop or the node's first start.
    is_planned: bool,
}

/// Whether a node admits miners.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Admission {
    Open,
    /// It is out of service on purpose. That lasts until it has admitted miners again.
    Planned,
    /// With the cause.
    Failed(String),
}

/// A period in which no node admitted miners, and at least one had failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PoolOutage {
    /// Start of the period.
    pub since_ms: u64,
    /// End of the period.
    pub until_ms: u64,
}

impl Downtime {
    /// Records the node's state, and returns whether a gap has begun or ended.
    pub fn observe(&mut self, admission: Admission, now_ms: u64) -> bool {
        let current = self.gaps.pop_if(|_| self.is_down);
        // A clock that was set back must not leave gaps in the future.
        self.gaps.retain(|gap| gap.until_ms <= now_ms && now_ms - gap.until_ms < GAP_AGE_MS_MAX);
        self.gaps.extend(current.map(|gap| DowntimeGap {
            since_ms: gap.since_ms.min(now_ms),
            until_ms: now_ms,
            ..gap
        }));
        let is_planned = match admission {
            Admission::Open => return std::mem::take(&mut self.is_down),
            Admission::Planned if current.is_some_and(|gap| gap.is_planned) => return false,
            Admission::Planned => true,
            Admission::Failed(_) if current.is_some() => return false,
            Admission::Failed(cause) => {
                self.cause = Some(cause);
                false
            }
        };
        self.is_down = true;
        self.gaps.push(DowntimeGap { since_ms: now_ms, until_ms: now_ms, is_planned });
        self.gaps.drain(..self.gaps.len().saturating_sub(GAPS_MAX));
        true
    }

    /// Returns the length of the longest failure that has ended, among those that are each less than
    /// an hour before the next or before now.
    pub fn longest_recent_failure_ms(&self, now_ms: u64) -> u64 {
        let (mut next_at_ms, mut longest_ms) = (now_ms, 0);
        for (age, gap) in self.gaps.iter().rev().enumerate() {
            if is_quiet(gap.until_ms, next_at_ms) {
                break;
            }
            next_at_ms = gap.since_ms;
            let has_ended = age > 0 || !self.is_down;
            if has_ended && !gap.is_planned {
                longest_ms = longest_ms.max(gap.until_ms.saturating_sub(gap.since_ms));
            }
        }
        longest_ms
    }

    /// Returns when the node's last failure began, and why, if it overlaps an outage.
    fn cause_of(&self, outage: PoolOutage) -> Option<(u64, &str)> {
        let gap = self.gaps.iter().rfind(|gap| !gap.is_planned)?;
        let overlaps = gap.since_ms < outage.until_ms && outage.since_ms < gap.until_ms;
        Some((gap.since_ms, self.cause.as_deref().filter(|_| overlaps)?))
    }
}

/// Returns the finding about outages that keep returning, from the records of all nodes.
pub(crate) fn interrupted_mining(records: &[&Downtime], now_ms: u64) -> Option<HealthFinding> {
    let outages = pool_outages(records);
    let latest = outages.chunk_by(|a, b| !is_quiet(a.until_ms, b.since_ms)).next_back()?;
    let (first, last) = (latest.first()?, latest.last()?);
    let lengths = latest.iter().map(|it| it.until_ms - it.since_ms);
    let series = lengths.fold(Series::default(), Series::with);
    if !series.recurs(Threshold::MINING) || is_quiet(last.until_ms, now_ms) {
        return None;
    }
    // The node that failed last began the outage.
    let cause = records.iter().filter_map(|record| record.cause_of(*last)).max();
    let cause = cause.map_or_else(String::new, |(_, cause)| format!("; latest cause: {cause}"));
    let (lost, span) = (duration(series.total_ms), duration(last.until_ms - first.since_ms));
    let summary =
        format!("{} outages within {span} cost {lost} of mining time{cause}", series.count);
    Some(HealthFinding::new(Alert::MiningInterrupted, None, summary))
}

/// Returns the latest outages that have ended, newest first.
pub(crate) fn past_outages(records: &[&Downtime]) -> Vec<PoolOutage> {
    let down_since_ms = |record: &&Downtime| {
        record.gaps.last().filter(|_| record.is_down).map_or(u64::MAX, |gap| gap.since_ms)
    };
    let all_down_since_ms = records.iter().map(down_since_ms).max().unwrap_or(u64::MAX);
    pool_outages(records)
        .into_iter()
        .rev()
        .filter(|outage| outage.until_ms <= all_down_since_ms)
        .take(LISTED_OUTAGES_MAX)
        .collect()
}

fn pool_outages(records: &[&Downtime]) -> Vec<PoolOutage> {
    // By time, the change in the number of nodes that are down, and of those that have failed.
    let mut changes: BTreeMap<u64, (isize, isize)> = BTreeMap::new();
    for gap in records.iter().flat_map(|record| &record.gaps) {
        for (at_ms, change) in [(gap.since_ms, 1), (gap.until_ms, -1)] {
            let (down, failed) = changes.entry(at_ms).or_default();
            *down += change;
            *failed += if gap.is_planned { 0 } else { change };
        }
    }
    let (mut outages, mut began_at_ms) = (Vec::new(), None);
    let (mut down, mut failed) = (0, 0);
    for (at_ms, change) in changes {
        (down, failed) = (down + change.0, failed + change.1);
        if down >= records.len().cast_signed() && failed > 0 {
            began_at_ms.get_or_insert(at_ms);
        } else if let Some(since_ms) = began_at_ms.take() {
            outages.push(PoolOutage { since_ms, until_ms: at_ms });
        }
    }
    outages
}
