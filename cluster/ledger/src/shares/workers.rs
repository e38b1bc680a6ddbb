//! Worker records: their credited work and the nodes' reports about them.

use raftpool_proto::ledger as row;

use crate::arithmetic::{add, add_wide};
use crate::check::check_names;
use crate::command::{RejectReason, WorkerReport};
use crate::draft::Draft;
use crate::key;
use crate::record::{wide, wide_bytes};
use crate::series::step::Owner;
use crate::series::{self, Rejects, Work, count};
use crate::shares::meter;
use crate::stop::Stop;

/// Maximum number of worker records per miner. The work of additional workers is credited to the
/// unnamed worker, so arbitrary names cannot fill the disk.
pub const WORKERS_PER_MINER_MAX: u64 = 10_000;

/// A worker record that is being modified.
pub(super) struct OpenWorker<'a> {
    /// The name under which the record is stored.
    name: &'a str,
    is_new: bool,
    worker: row::Worker,
}

/// Loads a worker's record, or the unnamed worker's if the miner has too many workers.
pub(super) fn open_worker<'a>(
    books: &Draft<'_>,
    address: &str,
    name: &'a str,
    miner: &row::Miner,
) -> Result<OpenWorker<'a>, Stop> {
    let load = |name| books.get(&key::worker(address, name));
    let (name, known) = match load(name)? {
        None if miner.workers >= WORKERS_PER_MINER_MAX => ("", load("")?),
        known => (name, known),
    };
    Ok(OpenWorker { name, is_new: known.is_none(), worker: known.unwrap_or_default() })
}

pub(super) fn close_worker(
    books: &mut Draft<'_>,
    address: &str,
    miner: &mut row::Miner,
    open: OpenWorker<'_>,
) {
    miner.workers += u64::from(open.is_new);
    books.put(key::worker(address, open.name), &open.worker);
}

pub(super) fn book_worker(
    books: &mut Draft<'_>,
    miner: u64,
    open: &mut OpenWorker<'_>,
    work: Work,
) -> Result<(), Stop> {
    let worker = &mut open.worker;
    worker.shares = add(worker.shares, work.shares, "worker shares")?;
    worker.work = wide_bytes(add_wide(wide(&worker.work)?, work.work, "worker work")?);
    worker.last_share_ms = books.time_ms;
    let meter = worker.meter.get_or_insert_default();
    meter::add(meter, books.time_ms, metered(work.work));
    let (owner, none) = (Owner::Worker(miner, open.name), Rejects::new());
    series::book(books, owner, &mut worker.running, work, &none)
}

/// Clamps work to `u64` for a meter, where saturation is acceptable.
pub(super) fn metered(work: u128) -> u64 {
    u64::try_from(work).unwrap_or(u64::MAX)
}

/// Records a node's worker reports.
///
/// Only miners with accepted work get records, so filling the disk requires real work. The pool's
/// counts are always updated.
pub(super) fn report(books: &mut Draft<'_>, reports: &[WorkerReport]) -> Result<(), Stop> {
    let mut pool = Rejects::new();
    for report in reports {
        let rejects = rejects(report);
        count(&mut pool, &rejects);
        let is_named = match check_names(books, &report.miner, &report.worker) {
            Err(Stop::Refused(_)) => false,
            checked => checked.map(|()| true)?,
        };
        if is_named && (report.difficulty > 0 || !rejects.is_empty()) {
            report_worker(books, report, &rejects)?;
        }
    }
    if pool.is_empty() {
        return Ok(());
    }
    let mut totals = books.get_or_default(&key::totals())?;
    count(&mut totals.rejects, &pool);
    series::book(books, Owner::Pool, &mut totals.running, Work::default(), &pool)?;
    books.put(key::totals(), &totals);
    Ok(())
}

fn report_worker(
    books: &mut Draft<'_>,
    report: &WorkerReport,
    rejects: &Rejects,
) -> Result<(), Stop> {
    let miner_key = key::miner(&report.miner);
    let Some(mut miner) = books.get(&miner_key)? else {
        return Ok(());
    };
    let mut open = open_worker(books, &report.miner, &report.worker, &miner)?;
    let is_changed = open.is_new || !rejects.is_empty();
    let worker = &mut open.worker;
    if report.difficulty > 0 {
        worker.difficulty = report.difficulty;
    }
    if !rejects.is_empty() {
        count(&mut worker.rejects, rejects);
        let owner = Owner::Worker(miner.number, open.name);
        series::book(books, owner, &mut worker.running, Work::default(), rejects)?;
        let owner = Owner::Miner(miner.number);
        series::book(books, owner, &mut miner.running, Work::default(), rejects)?;
    }
    close_worker(books, &report.miner, &mut miner, open);
    if is_changed {
        books.put(miner_key, &miner);
    }
    Ok(())
}

/// Counts a report's rejected shares by reason. Unknown reasons count as unspecified.
fn rejects(report: &WorkerReport) -> Rejects {
    let mut counts = Rejects::new();
    for reject in report.rejects.iter().filter(|reject| reject.count > 0) {
        let reason = RejectReason::try_from(reject.reason).unwrap_or_default();
        let count = counts.entry(reason.into()).or_default();
        *count = count.saturating_add(reject.count);
    }
    counts
}
