//! Work over time, as charts and statements want it.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_proto::ledger as row;

use crate::reader::{LedgerView, Result};
use crate::record::{each, wide};
use crate::series::step::{FINEST, Owner, Step};
use crate::state::Direction;
use crate::{key, series};

/// What was accepted and refused in a span of time.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Span {
    /// When it begins; how long it is follows from the series.
    pub start_ms: u64,
    /// Accepted shares.
    pub shares: u64,
    /// Accepted work in expected hashes.
    pub work: u128,
    /// Refused shares by reason.
    pub rejects: BTreeMap<i32, u64>,
}

/// Most spans of one answer.
pub const SPANS_MAX: usize = 1_000;

/// Which spans of a series.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SeriesQuery {
    /// How long each is.
    pub step: Step,
    /// Only those that begin at this time or later.
    pub since_ms: u64,
    /// Only those that begin before this time.
    pub before_ms: u64,
}

/// Series. A span without any work is left out, and of very many the newest [`SPANS_MAX`] are
/// given, the oldest of them first. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// Of the whole pool.
    pub fn pool_series(&self, query: SeriesQuery) -> Result<Vec<Span>> {
        let totals = self.load(key::totals())?.unwrap_or_default();
        self.series(Owner::Pool, totals.running, query)
    }

    /// Of a miner; none when it has never had a share accepted.
    pub fn miner_series(&self, address: &str, query: SeriesQuery) -> Result<Option<Vec<Span>>> {
        let miner = self.load(key::miner(address))?;
        miner
            .map(|miner| self.whole_series(Owner::Miner(miner.number), miner.running, query))
            .transpose()
    }

    /// Of a miner's worker; none when it has no record.
    pub fn worker_series(
        &self,
        address: &str,
        name: &str,
        query: SeriesQuery,
    ) -> Result<Option<Vec<Span>>> {
        let miner = self.load(key::miner(address))?.unwrap_or_default();
        let worker = self.load(key::worker(address, name))?;
        let owner = Owner::Worker(miner.number, name);
        worker.map(|worker| self.whole_series(owner, worker.running, query)).transpose()
    }

    /// When the pool's work in the interval `span` began; none unless its current run of work began
    /// then.
    pub fn pool_first_share_ms(&self, step: Step, span: &Span) -> Result<Option<u64>> {
        let totals = self.load(key::totals())?.unwrap_or_default();
        let since_ms = totals.meter.map(|meter| meter.since_ms);
        self.run_start_in(Owner::Pool, totals.running, since_ms, step, span)
    }

    /// The same for a worker.
    pub fn worker_first_share_ms(
        &self,
        address: &str,
        name: &str,
        step: Step,
        span: &Span,
    ) -> Result<Option<u64>> {
        let miner = self.load(key::miner(address))?.unwrap_or_default();
        let worker = self.load(key::worker(address, name))?.unwrap_or_default();
        let since_ms = worker.meter.map(|meter| meter.since_ms);
        let owner = Owner::Worker(miner.number, name);
        self.run_start_in(owner, worker.running, since_ms, step, span)
    }

    /// When a miner's first share was accepted; none without one, and 0 if the time was not stored.
    pub fn miner_first_share_ms(&self, address: &str) -> Result<Option<u64>> {
        let miner = self.load(key::miner(address))?;
        let miner = miner.filter(|miner| miner.shares > 0);
        Ok(miner.map(|miner| miner.first_share_ms))
    }

    /// `since_ms`, at which a meter started, if it is in `span` and no work of `span` precedes it.
    /// A meter restarts only after ten idle minutes, so comparing ten-minute intervals is exact.
    fn run_start_in(
        &self,
        owner: Owner<'_>,
        running: Option<row::RunningSpan>,
        since_ms: Option<u64>,
        step: Step,
        span: &Span,
    ) -> Result<Option<u64>> {
        let before_ms = span.start_ms.saturating_add(step.length_ms());
        let Some(since_ms) = since_ms.filter(|ms| (span.start_ms..before_ms).contains(ms)) else {
            return Ok(None);
        };
        let query = SeriesQuery {
            step: FINEST,
            since_ms: FINEST.number_at(since_ms) * FINEST.length_ms(),
            before_ms,
        };
        let run = self.series(owner, running, query)?;
        let shares = run.iter().map(|part| part.shares).fold(0, u64::saturating_add);
        Ok((shares == span.shares).then_some(since_ms))
    }

    /// Without the archive, so that commands can use it.
    pub(crate) fn series(
        &self,
        owner: Owner<'_>,
        running: Option<row::RunningSpan>,
        query: SeriesQuery,
    ) -> Result<Vec<Span>> {
        let step = query.step;
        let wanted = query.since_ms.div_ceil(step.length_ms());
        // What is too old may still be there, until there is new work.
        let first = wanted.max(step.oldest_at(self.time_ms()?));
        let end = query.before_ms.div_ceil(step.length_ms());
        let mut rows = self.newest_spans(owner, step, first, end)?;
        if let Some(row::RunningSpan { span: Some(now), .. }) = &running {
            let start_ms = running.as_ref().map_or(0, series::start_of);
            add_running(&mut rows, step.number_at(start_ms), now, first..end)?;
        }
        let oldest = rows.len().saturating_sub(SPANS_MAX);
        let spans = rows.drain(oldest..);
        spans.map(|(number, row)| read_span(step, number, row)).collect()
    }

    /// The oldest first.
    fn newest_spans(
        &self,
        owner: Owner<'_>,
        step: Step,
        first: u64,
        end: u64,
    ) -> Result<Vec<(u64, row::Span)>> {
        let mut rows = Vec::new();
        each(
            self.state,
            key::spans_between(owner, step, first, end),
            Direction::Descending,
            |key, row| {
                rows.push((key::number_at_end(key).unwrap_or_default(), row));
                Ok(match rows.len() < SPANS_MAX {
                    true => ControlFlow::Continue(()),
                    false => ControlFlow::Break(()),
                })
            },
        )?;
        rows.reverse();
        Ok(rows)
    }
}

/// The running minutes are the newest work of all, and not in their hour and day yet.
fn add_running(
    rows: &mut Vec<(u64, row::Span)>,
    number: u64,
    running: &row::Span,
    wanted: std::ops::Range<u64>,
) -> Result<()> {
    if !wanted.contains(&number) {
        return Ok(());
    }
    match rows.last_mut() {
        Some((last, row)) if *last == number => series::merge(row, running),
        _ => {
            rows.push((number, running.clone()));
            Ok(())
        }
    }
}

fn read_span(step: Step, number: u64, row: row::Span) -> Result<Span> {
    Ok(Span {
        start_ms: number.saturating_mul(step.length_ms()),
        shares: row.shares,
        work: wide(&row.work)?,
        rejects: row.rejects,
    })
}
