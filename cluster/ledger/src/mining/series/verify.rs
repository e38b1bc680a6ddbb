//! Verifies each time series against its owner's lifetime totals, and short spans against long
//! ones.

use std::collections::BTreeMap;

use raftpool_proto::ledger as row;

use crate::mining::series::{self, Rejects, Work, count};
use crate::storage::key;
use crate::storage::reader::LedgerView;
use crate::storage::record::{count as count_keys, decode_u128, text};
use crate::storage::scan::Scan;
use crate::storage::state::StateError;
use crate::storage::step::{Owner, Step};

/// An owner's lifetime totals, as stored in its record.
struct LifetimeTotals {
    work: Work,
    rejects: Rejects,
}

pub(crate) fn check(scan: &mut Scan<'_>, totals: &row::Totals) -> Result<(), StateError> {
    let lifetime = LifetimeTotals {
        work: Work { shares: totals.shares, work: decode_u128(&totals.work)? },
        rejects: totals.rejects.clone(),
    };
    let mut spans = check_owner(scan, Owner::Pool, totals.running.as_ref(), &lifetime)?;
    let mut miners = Vec::new();
    scan.each(key::miners_after(None), |key, miner| {
        miners.push((text(key::text_after_kind(key))?, miner));
        Ok(())
    })?;
    for (address, miner) in &miners {
        spans += check_miner(scan, address, miner)?;
    }
    let all = count_keys(scan.state, key::spans())?;
    scan.check_equal("L10", || "time series intervals by owner".into(), all, spans);
    Ok(())
}

/// Checks the series of a miner and its workers, and returns their number of spans.
fn check_miner(scan: &mut Scan<'_>, address: &str, miner: &row::Miner) -> Result<u64, StateError> {
    let workers = LedgerView::new(scan.state).worker_rows(address, None, usize::MAX)?;
    let mut spans = 0;
    let mut rejects = Rejects::new();
    for (name, worker) in workers {
        let work = Work { shares: worker.shares, work: decode_u128(&worker.work)? };
        count(&mut rejects, &worker.rejects);
        let running = worker.running;
        let rejects = worker.rejects;
        let owner = Owner::Worker(miner.number, &name);
        spans += check_owner(scan, owner, running.as_ref(), &LifetimeTotals { work, rejects })?;
    }
    let work = Work { shares: miner.shares, work: decode_u128(&miner.work)? };
    let owner = Owner::Miner(miner.number);
    let lifetime = LifetimeTotals { work, rejects };
    Ok(spans + check_owner(scan, owner, miner.running.as_ref(), &lifetime)?)
}

/// Checks an owner's series and returns its number of spans.
fn check_owner(
    scan: &mut Scan<'_>,
    owner: Owner<'_>,
    running: Option<&row::RunningSpan>,
    lifetime: &LifetimeTotals,
) -> Result<u64, StateError> {
    let empty = row::RunningSpan::default();
    let running = running.unwrap_or(&empty);
    let closed_at_ms = series::start_of(running);
    let mut shorter: Option<(Step, Spans)> = None;
    let mut count = 0;
    for step in Step::ALL {
        let spans = read(scan, owner, step)?;
        count += spans.len() as u64;
        let oldest = step.oldest_at(closed_at_ms);
        if spans.keys().next().is_some_and(|first| *first < oldest) {
            scan.report(
                "L10",
                format!("{owner:?}: {step:?} data kept beyond its retention period"),
            );
        }
        if let Some(shorter) = &shorter {
            check_sums(scan, owner, shorter, (step, &spans), closed_at_ms)?;
        }
        shorter = Some((step, spans));
    }
    let mut all = running.span.clone().unwrap_or_default();
    series::merge(&mut all, &scan.load(key::pruned_work(owner))?)?;
    let days = shorter.into_iter().flat_map(|(_, days)| days);
    for (_, day) in days {
        series::merge(&mut all, &day)?;
    }
    let found = (all.shares, decode_u128(&all.work)?, all.rejects);
    let stored = (lifetime.work.shares, lifetime.work.work, lifetime.rejects.clone());
    scan.check_equal("L10", || format!("{owner:?}: all days"), stored, found);
    Ok(count)
}

/// Spans by number.
type Spans = BTreeMap<u64, row::Span>;

fn read(scan: &Scan<'_>, owner: Owner<'_>, step: Step) -> Result<Spans, StateError> {
    let mut spans = Spans::new();
    scan.each(key::spans_between(owner, step, 0, u64::MAX), |key, span| {
        spans.insert(key::number_at_end(key).unwrap_or_default(), span);
        Ok(())
    })?;
    Ok(spans)
}

/// Checks that each longer span equals the sum of its shorter spans, where all of those are still
/// retained.
fn check_sums(
    scan: &mut Scan<'_>,
    owner: Owner<'_>,
    (short, shorter): &(Step, Spans),
    (long, longer): (Step, &Spans),
    closed_at_ms: u64,
) -> Result<(), StateError> {
    let retained_from_ms = short.oldest_at(closed_at_ms) * short.length_ms();
    // Shorter spans may have expired prematurely while the ledger time was ahead.
    let after_rewind = match scan.load(key::rewound())?.number {
        0 => 0,
        rewound_ms => long.number_at(rewound_ms) + 1,
    };
    let first = retained_from_ms.div_ceil(long.length_ms()).max(after_rewind);
    let mut sums = Spans::new();
    for (number, span) in shorter {
        let parent = long.number_at(number.saturating_mul(short.length_ms()));
        if parent >= first {
            series::merge(sums.entry(parent).or_default(), span)?;
        }
    }
    let stored = longer.range(first..);
    let stored: Spans = stored.map(|(number, span)| (*number, span.clone())).collect();
    scan.check_equal("L10", || format!("{owner:?}: each {long:?}"), stored, sums);
    Ok(())
}
