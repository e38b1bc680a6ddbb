//! Whether a node's miners have stopped earning, because it rejects all their shares or gets none.
//!
//! A miner is an address, and weighs as much as its work in about the last half hour. Miners leave
//! all the time, so only several that stop together, and mine on no other node, are evidence.

use std::collections::HashMap;
use std::sync::Arc;

use raftpool_base::time::{HOUR_MS, MINUTE_MS};

use super::statistics::{percent, ratio};
use super::types::Loss;

/// The miners with the least work are dropped first.
const MINERS_MAX: usize = 4_096;
const MEMORY_MS: f64 = 30.0 * MINUTE_MS as f64;
/// Number of shares, over at least a minute, from which a miner is expected to continue.
const STEADY_SHARES: f64 = 8.0;
/// A working miner pauses for this many of its intervals once in 65 million shares.
const OVERDUE_INTERVALS: f64 = 18.0;
const OVERDUE_MS_MIN: f64 = 90_000.0;
/// The time that a miner has to return to a node that begins to serve.
const RETURN_MS: f64 = 5.0 * MINUTE_MS as f64;
/// Miners that become overdue within this time have stopped together.
const TOGETHER_MS: u64 = 2 * MINUTE_MS;
/// The same for only two miners, who do so by chance more often.
const PAIR_TOGETHER_MS: u64 = 30_000;
/// Keeps a few cheap shares from turning one miner's departure into that of several.
const VANISHED_PART_MIN: f64 = 0.02;
/// After this time, the miners of an alert are no longer expected.
const ALERT_MS_MAX: u64 = 6 * HOUR_MS;

/// One address's shares in a few seconds. Work is in hashes.
pub struct MinerSample {
    pub address: Arc<str>,
    pub accepted: u64,
    pub work: f64,
    /// The recent work of its connections whose shares have begun to be rejected without exception.
    pub failing_work: f64,
}

/// Where an overdue miner is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    /// Another node has accepted a later share.
    Elsewhere,
    /// It has not closed its connection.
    Connected,
    Gone,
}

#[derive(Default)]
pub(super) struct Miners(HashMap<Arc<str>, Miner>);

/// The sums decay with [`MEMORY_MS`], up to the last share.
#[derive(Default)]
struct Miner {
    last_share_ms: u64,
    shares: f64,
    work: f64,
    mined_ms: f64,
    failing_work: f64,
    /// Whether it is known only from the ledger.
    is_awaited: bool,
    /// When it became overdue, and where it was then.
    overdue: Option<(u64, Presence)>,
}

impl Miners {
    pub(super) fn record(&mut self, now_ms: u64, sample: MinerSample) {
        let new = || Miner { last_share_ms: now_ms, ..Miner::default() };
        let miner = self.0.entry(sample.address).or_insert_with(new);
        if sample.accepted > 0 {
            if miner.is_awaited {
                *miner = new();
            }
            // An absence says nothing about the miner's rate.
            let elapsed_ms =
                if miner.overdue.is_some() { 0.0 } else { miner.pause_ms(now_ms) as f64 };
            let decay = (-elapsed_ms / MEMORY_MS).exp();
            *miner = Miner {
                shares: miner.shares * decay + sample.accepted as f64,
                work: miner.work * decay + sample.work,
                mined_ms: miner.mined_ms * decay + elapsed_ms,
                ..new()
            };
        }
        miner.failing_work += sample.failing_work;
    }

    pub(super) fn expect(&mut self, now_ms: u64, address: &str, hashrate: u64) {
        self.0.entry(address.into()).or_insert(Miner {
            last_share_ms: now_ms,
            shares: OVERDUE_INTERVALS,
            work: hashrate as f64 * RETURN_MS / 1_000.0,
            mined_ms: RETURN_MS,
            is_awaited: true,
            ..Miner::default()
        });
    }

    /// Returns the usual hashrate of the miners that work on this node.
    pub(super) fn hashrate(&self) -> u64 {
        let is_working = |it: &&Miner| it.is_steady() && !it.is_awaited && it.overdue.is_none();
        hashrate_of(self.0.values().filter(is_working))
    }

    /// Returns the losses of the failing miners and of the vanished ones.
    pub(super) fn evaluate(
        &mut self,
        now_ms: u64,
        share_interval_ms: u64,
        locate: impl Fn(&str, u64) -> Presence,
    ) -> (Option<Loss>, Option<Loss>) {
        self.drop_smallest();
        self.0.retain(|address, miner| {
            if !miner.is_overdue(now_ms, share_interval_ms) {
                return true;
            }
            let presence = locate(address, miner.pause_ms(now_ms));
            miner.overdue.get_or_insert((now_ms, presence));
            miner.is_steady() && presence != Presence::Elsewhere
        });
        let total_work = work_of(self.0.values());
        let mut overdue = Vec::from_iter(self.0.values().filter(|it| it.overdue.is_some()));
        overdue.sort_by(|one, other| other.work.total_cmp(&one.work));
        let failing = failing(&overdue, total_work);
        let vanished = vanished(&overdue, total_work).filter(|_| failing.is_none());
        let kept_ms = if failing.or(vanished).is_some() { ALERT_MS_MAX } else { TOGETHER_MS };
        self.0.retain(|_, it| it.overdue.is_none_or(|(since_ms, _)| now_ms < since_ms + kept_ms));
        (failing, vanished)
    }

    fn drop_smallest(&mut self) {
        if self.0.len() > MINERS_MAX {
            let mut all = Vec::from_iter(self.0.drain());
            all.sort_by(|(_, one), (_, other)| other.work.total_cmp(&one.work));
            self.0.extend(all.into_iter().take(MINERS_MAX));
        }
    }
}

impl Miner {
    fn pause_ms(&self, now_ms: u64) -> u64 {
        now_ms.saturating_sub(self.last_share_ms)
    }

    fn is_steady(&self) -> bool {
        self.shares >= STEADY_SHARES && self.mined_ms >= MINUTE_MS as f64
    }

    /// The node's interval counts too, because load can lengthen it at any moment.
    fn is_overdue(&self, now_ms: u64, share_interval_ms: u64) -> bool {
        let interval_ms = ratio(self.mined_ms, self.shares).max(share_interval_ms as f64);
        self.pause_ms(now_ms) as f64 > OVERDUE_MS_MIN.max(OVERDUE_INTERVALS * interval_ms)
    }

    fn was_connected(&self) -> bool {
        matches!(self.overdue, Some((_, Presence::Connected)))
    }
}

/// Anyone can use an address, so only the work of the failing connections themselves counts.
fn failing(overdue: &[&Miner], total_work: f64) -> Option<Loss> {
    let part = ratio(overdue.iter().map(|it| it.failing_work.min(it.work)).sum(), total_work);
    let failing = overdue.iter().copied().filter(|it| it.failing_work > 0.0);
    (part > 0.5).then(|| Loss { percent: percent(part), hashrate: hashrate_of(failing) })
}

/// `overdue` begins with the largest. Two may have left by choice, unless both fell silent at once
/// without closing their connections. The others must outweigh the miners that still work.
fn vanished(overdue: &[&Miner], total_work: f64) -> Option<Loss> {
    let [first, second, ..] = overdue else {
        return None;
    };
    let are_cut_off = first.was_connected()
        && second.was_connected()
        && first.last_share_ms.abs_diff(second.last_share_ms) <= PAIR_TOGETHER_MS;
    let others = overdue.iter().copied().skip(if are_cut_off { 1 } else { 2 });
    let part = ratio(work_of(overdue.iter().copied()), total_work);
    let is_proven = ratio(work_of(others.clone()), total_work) > VANISHED_PART_MIN.max(1.0 - part);
    is_proven.then(|| Loss { percent: percent(part), hashrate: hashrate_of(others) })
}

fn work_of<'a>(miners: impl Iterator<Item = &'a Miner>) -> f64 {
    miners.map(|miner| miner.work).sum()
}

fn hashrate_of<'a>(miners: impl Iterator<Item = &'a Miner>) -> u64 {
    miners.map(|miner| ratio(miner.work * 1_000.0, miner.mined_ms)).sum::<f64>() as u64
}
