//! A group's work over time, aggregated from the ledger's existing address and worker series.
//! Shares are not recorded per group.

use std::collections::BTreeMap;

use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, SPANS_MAX, SeriesQuery, Span, User, UserWorker};

use super::types::GroupSeries;
use super::worker_list::{WorkerList, addresses_of, group_of};
use crate::series::types::Series;

/// Maximum number of spans that one request reads: one day at ten-minute steps for 2,000 workers,
/// or at hourly steps for 12,000.
const SPANS_READ_MAX: usize = 300_000;

/// Spans by start time.
pub(super) type Spans = BTreeMap<u64, Span>;

/// A group's workers within one address.
pub(super) struct GroupSlice<'a> {
    pub(super) address: &'a str,
    /// The group's members, or the address's other workers if there are fewer of those.
    workers: Vec<&'a str>,
    /// Whether `workers` lists the non-members. Their series are then subtracted from the address's
    /// series, which is the sum over all its workers.
    is_complement: bool,
    /// Lifetime work of the members.
    pub(super) work: u128,
}

impl<'a> GroupSlice<'a> {
    /// Returns a slice for each address that has members of the group.
    pub(super) fn all(worker_list: &'a WorkerList, group: u64) -> Vec<Self> {
        let addresses = worker_list.addresses.iter();
        addresses.filter_map(|(address, workers)| Self::of(address, workers, group)).collect()
    }

    /// Returns a slice for each address of the account, covering all of its workers.
    pub(super) fn whole(view: &LedgerView<'_>, user: &'a User) -> Result<Vec<Self>, StateError> {
        let mut parts = Vec::new();
        for address in addresses_of(view, user, None) {
            parts.push(Self {
                address,
                workers: Vec::new(),
                is_complement: true,
                work: view.miner(address)?.unwrap_or_default().work,
            });
        }
        Ok(parts)
    }

    fn of(address: &'a str, workers: &'a [UserWorker], group: u64) -> Option<Self> {
        let (members, others): (Vec<_>, Vec<_>) =
            workers.iter().partition(|entry| group_of(entry) == group);
        let works = members.iter().map(|entry| entry.worker.work);
        let work = works.reduce(u128::saturating_add)?;
        let is_complement = others.len() < members.len();
        let fewer = if is_complement { others } else { members };
        let names = fewer.into_iter().map(|entry| entry.worker.name.as_str());
        Some(Self { address, workers: names.collect(), is_complement, work })
    }

    /// Returns the maximum number of spans to read from each series.
    pub(super) fn spans_max(parts: &[Self]) -> u64 {
        let series: usize = parts.iter().map(|part| part.workers.len() + 1).sum();
        (SPANS_READ_MAX / series.max(1)).min(SPANS_MAX) as u64
    }

    /// Adds this slice's work to `sums`.
    pub(super) fn add_to(
        &self,
        sums: &mut Spans,
        view: &LedgerView<'_>,
        query: SeriesQuery,
    ) -> Result<(), StateError> {
        if self.is_complement {
            let whole = view.miner_series(self.address, query)?;
            accumulate(sums, whole, u128::saturating_add);
        }
        let combine = if self.is_complement { u128::saturating_sub } else { u128::saturating_add };
        for worker in &self.workers {
            accumulate(sums, view.worker_series(self.address, worker, query)?, combine);
        }
        Ok(())
    }
}

fn accumulate(sums: &mut Spans, spans: Option<Vec<Span>>, combine: fn(u128, u128) -> u128) {
    let count =
        |sum: u64, by: u64| u64::try_from(combine(sum.into(), by.into())).unwrap_or(u64::MAX);
    for span in spans.unwrap_or_default() {
        let sum = sums.entry(span.start_ms).or_default();
        sum.start_ms = span.start_ms;
        sum.work = combine(sum.work, span.work);
        sum.shares = count(sum.shares, span.shares);
        for (reason, rejected) in span.rejects {
            let sum = sum.rejects.entry(reason).or_default();
            *sum = count(*sum, rejected);
        }
    }
}

impl GroupSeries {
    /// Reads the most recent spans of the requested range. The read limit shortens the range and
    /// never drops workers, so every span is exact.
    pub(super) fn read(
        view: &LedgerView<'_>,
        parts: &[GroupSlice<'_>],
        is_complete: bool,
        requested: SeriesQuery,
    ) -> Result<Self, StateError> {
        let step_ms = requested.step.length_ms();
        let end_ms = requested.before_ms.min(view.time_ms()?.saturating_add(1));
        let first = end_ms.div_ceil(step_ms).saturating_sub(GroupSlice::spans_max(parts));
        let since_ms = requested.since_ms.max(first * step_ms);
        let older = SeriesQuery { before_ms: since_ms, ..requested };
        let (mut sums, mut has_older) = (Spans::new(), false);
        let mut first_shares_ms = Vec::new();
        for part in parts {
            first_shares_ms.extend(view.miner_first_share_ms(part.address)?);
            part.add_to(&mut sums, view, SeriesQuery { since_ms, ..requested })?;
            if !has_older && requested.since_ms < since_ms {
                let spans = view.miner_series(part.address, older)?;
                has_older = spans.is_some_and(|spans| !spans.is_empty());
            }
        }
        sums.retain(|_, span| {
            span.rejects.retain(|_, count| *count > 0);
            span.shares > 0 || !span.rejects.is_empty()
        });
        Ok(Self {
            series: Series::new(requested.step, sums.into_values().collect())
                .with_first_share(first_shares_ms.into_iter().min()),
            next_before_ms: has_older.then_some(since_ms),
            is_complete,
        })
    }
}
