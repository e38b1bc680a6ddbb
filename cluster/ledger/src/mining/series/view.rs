//! Time series queries for charts and statements.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_proto::ledger as row;

use crate::accounting::history::rows::{Cells, number_at};
use crate::mining::series;
use crate::storage::archive::Value::{Text, Unsigned, Wide};
use crate::storage::archive::{Row, Table, Value};
use crate::storage::key;
use crate::storage::period::{day_of, start_ms};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, decode_u128, each};
use crate::storage::state::Direction;
use crate::storage::step::{FINEST, Owner, Step};

/// Accepted and rejected work in one interval.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Span {
    /// Start time. The length is the step of the series.
    pub start_ms: u64,
    /// Accepted shares.
    pub shares: u64,
    /// Accepted work in expected hashes.
    pub work: u128,
    /// Rejected shares by reason.
    pub rejects: BTreeMap<i32, u64>,
}

/// Maximum number of spans that a query returns.
pub const SPANS_MAX: usize = 1_000;

/// Selects spans of a series.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SeriesQuery {
    /// Span length.
    pub step: Step,
    /// Inclusive lower bound on the start time.
    pub since_ms: u64,
    /// Exclusive upper bound on the start time.
    pub before_ms: u64,
}

/// Builds the row of one day for the miner or worker `owner`. Rejected shares are encoded as
/// `reason=count` pairs, such as `2=17`.
pub(crate) fn work_row(owner: &[Value], miner: &str, span: &Span) -> Row {
    let rejects = span.rejects.iter();
    let rejects = Vec::from_iter(rejects.map(|(reason, count)| format!("{reason}={count}")));
    let mut row = owner.to_vec();
    row.extend([
        Unsigned(day_of(span.start_ms)),
        Text(miner.to_owned()),
        Unsigned(span.shares),
        Wide(span.work),
        Text(rejects.join(",")),
    ]);
    row
}

pub(super) fn read_work(row: Row, owner_columns: usize) -> Result<Span> {
    let day = number_at(&row, owner_columns);
    let mut cells = Cells::after(row, owner_columns + 2);
    let shares = cells.unsigned();
    let work = cells.wide();
    let rejects = cells.text();
    let pair = |text: &str| -> Option<(i32, u64)> {
        let (reason, count) = text.split_once('=')?;
        Some((reason.parse().ok()?, count.parse().ok()?))
    };
    let rejects: Option<BTreeMap<_, _>> = rejects.split_terminator(',').map(pair).collect();
    Ok(Span {
        start_ms: start_ms(day),
        shares,
        work,
        rejects: rejects.ok_or_else(|| damaged("archived work"))?,
    })
}

/// Time series queries. Empty spans are omitted. Results contain at most the newest [`SPANS_MAX`]
/// spans, oldest first.
impl LedgerView<'_> {
    /// Returns the series of the whole pool.
    pub fn pool_series(&self, query: SeriesQuery) -> Result<Vec<Span>> {
        let totals = self.load(key::totals())?.unwrap_or_default();
        self.series(Owner::Pool, totals.running, query)
    }

    /// Returns a miner's series, or `None` if it has never had a share accepted.
    pub fn miner_series(&self, address: &str, query: SeriesQuery) -> Result<Option<Vec<Span>>> {
        let miner = self.load(key::miner(address))?;
        miner
            .map(|miner| self.series_with_archive(Owner::Miner(miner.number), miner.running, query))
            .transpose()
    }

    /// Returns a worker's series, or `None` if the worker has no record.
    pub fn worker_series(
        &self,
        address: &str,
        name: &str,
        query: SeriesQuery,
    ) -> Result<Option<Vec<Span>>> {
        let miner = self.load(key::miner(address))?.unwrap_or_default();
        let Some((name, worker)) = self.find_worker(address, name)? else {
            return Ok(None);
        };
        let owner = Owner::Worker(miner.number, &name);
        self.series_with_archive(owner, worker.running, query).map(Some)
    }

    /// Returns the time of the pool's first share in `span`, or `None` unless its current run of
    /// work began with that share.
    pub fn pool_first_share_ms(&self, step: Step, span: &Span) -> Result<Option<u64>> {
        let totals = self.load(key::totals())?.unwrap_or_default();
        let since_ms = totals.meter.map(|meter| meter.since_ms);
        self.run_start_in(Owner::Pool, totals.running, since_ms, step, span)
    }

    /// Like [`Self::pool_first_share_ms`], for a worker.
    pub fn worker_first_share_ms(
        &self,
        address: &str,
        name: &str,
        step: Step,
        span: &Span,
    ) -> Result<Option<u64>> {
        let miner = self.load(key::miner(address))?.unwrap_or_default();
        let (name, worker) = self.find_worker(address, name)?.unwrap_or_default();
        let since_ms = worker.meter.map(|meter| meter.since_ms);
        let owner = Owner::Worker(miner.number, &name);
        self.run_start_in(owner, worker.running, since_ms, step, span)
    }

    /// Returns the time of a miner's first accepted share: `None` if there is none, and 0 if the
    /// time was not stored.
    pub fn miner_first_share_ms(&self, address: &str) -> Result<Option<u64>> {
        let miner = self.load(key::miner(address))?;
        let miner = miner.filter(|miner| miner.shares > 0);
        Ok(miner.map(|miner| miner.first_share_ms))
    }

    /// Returns the series of a miner or worker, including archived days.
    pub(crate) fn series_with_archive(
        &self,
        owner: Owner<'_>,
        running: Option<row::RunningSpan>,
        query: SeriesQuery,
    ) -> Result<Vec<Span>> {
        let (table, prefix) = match (query.step, owner) {
            (Step::Day, Owner::Miner(miner)) => (Table::DailyWork, vec![Unsigned(miner)]),
            (Step::Day, Owner::Worker(miner, name)) => {
                (Table::WorkerWork, vec![Unsigned(miner), Text(name.into())])
            }
            _ => return self.series(owner, running, query),
        };
        let end_day = self.boundary()?.end_day;
        let day_ms = Step::Day.length_ms();
        let since_ms = query.since_ms.max(start_ms(end_day));
        let recent = self.series(owner, running, SeriesQuery { since_ms, ..query })?;
        let days = query.since_ms.div_ceil(day_ms)..query.before_ms.div_ceil(day_ms).min(end_day);
        let count = |it: &row::MinerSummary| it.work_records;
        let limit = SPANS_MAX.saturating_sub(recent.len());
        let old = self.archived_days(table, &prefix, count, days, limit)?;
        let old = old.into_iter().rev();
        let old = old.map(|row| read_work(row, prefix.len()));
        old.chain(recent.into_iter().map(Ok)).collect()
    }

    /// Returns the meter's start time `since_ms` if it lies in `span` and no work in `span`
    /// precedes it.
    ///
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

    /// Reads a series without the archive, so that commands can use it.
    pub(crate) fn series(
        &self,
        owner: Owner<'_>,
        running: Option<row::RunningSpan>,
        query: SeriesQuery,
    ) -> Result<Vec<Span>> {
        let step = query.step;
        let requested = query.since_ms.div_ceil(step.length_ms());
        // Expired spans stay in the state until the owner's next work.
        let first = requested.max(step.oldest_at(self.time_ms()?));
        let end = query.before_ms.div_ceil(step.length_ms());
        let mut rows = self.newest_spans(owner, step, first, end)?;
        if let Some(row::RunningSpan { span: Some(current), .. }) = &running {
            let start_ms = running.as_ref().map_or(0, series::start_of);
            add_running(&mut rows, step.number_at(start_ms), current, first..end)?;
        }
        let oldest = rows.len().saturating_sub(SPANS_MAX);
        let spans = rows.drain(oldest..);
        spans.map(|(number, row)| read_span(step, number, row)).collect()
    }

    /// Returns the newest spans of a range, oldest first.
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
                Ok(if rows.len() < SPANS_MAX {
                    ControlFlow::Continue(())
                } else {
                    ControlFlow::Break(())
                })
            },
        )?;
        rows.reverse();
        Ok(rows)
    }
}

/// Appends the running span, which holds the newest work and is not yet included in its hour and
/// day.
fn add_running(
    rows: &mut Vec<(u64, row::Span)>,
    number: u64,
    running: &row::Span,
    requested: std::ops::Range<u64>,
) -> Result<()> {
    if !requested.contains(&number) {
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
        work: decode_u128(&row.work)?,
        rejects: row.rejects,
    })
}
