//! Worker records: their credited work and the nodes' reports about them.

use raftpool_proto::command::{NameSource, RejectReason, Scheme, WorkerReport};
use raftpool_proto::ledger as row;

use crate::accounting::check::check_names;
use crate::accounting::draft::Draft;
use crate::mining::series::{self, Rejects, Work, count};
use crate::mining::{meter, password_names, retirement};
use crate::storage::arithmetic::{add, add_wide};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::{decode_u128, encode_u128};
use crate::storage::step::Owner;

/// Maximum number of current workers per miner. The work of additional workers is credited to the
/// unnamed worker, so arbitrary names cannot fill the disk.
pub const WORKERS_PER_MINER_MAX: u64 = 10_000;

/// One worker's shares within a batch.
#[derive(Clone, Copy, Default)]
pub(super) struct WorkerTotals {
    pub(super) work: Work,
    /// The schemes of the last share.
    pub(super) scheme: Scheme,
    pub(super) fallback_from: Scheme,
    /// The password, if any of the shares says so.
    pub(super) name_source: NameSource,
}

/// A worker record that is being modified.
pub(super) struct OpenWorker<'a> {
    /// The name under which the record is stored.
    name: &'a str,
    is_new: bool,
    worker: row::Worker,
}

/// Loads a worker's record, or the unnamed worker's if the miner has too many workers. A retired
/// worker becomes current again.
pub(super) fn open_worker<'a>(
    draft: &mut Draft<'_>,
    address: &str,
    name: &'a str,
    miner: &row::Miner,
) -> Result<OpenWorker<'a>, CommandError> {
    if let Some(worker) = draft.get(&key::worker(address, name))? {
        return Ok(OpenWorker { name, is_new: false, worker });
    }
    if miner.workers >= WORKERS_PER_MINER_MAX && !name.is_empty() {
        return open_worker(draft, address, "", miner);
    }
    let worker = retirement::take(draft, address, name)?.unwrap_or_default();
    Ok(OpenWorker { name, is_new: true, worker })
}

pub(super) fn close_worker(
    draft: &mut Draft<'_>,
    address: &str,
    miner: &mut row::Miner,
    open: OpenWorker<'_>,
) {
    miner.workers += u64::from(open.is_new);
    draft.put(key::worker(address, open.name), &open.worker);
}

pub(super) fn credit_worker(
    draft: &mut Draft<'_>,
    address: &str,
    miner: u64,
    open: &mut OpenWorker<'_>,
    WorkerTotals { work, scheme, fallback_from, name_source }: WorkerTotals,
) -> Result<(), CommandError> {
    let worker = &mut open.worker;
    password_names::record_source(draft, address, open.name, worker, name_source)?;
    worker.set_scheme(scheme);
    worker.set_fallback_from(fallback_from);
    worker.shares = add(worker.shares, work.shares, "worker shares")?;
    worker.work = encode_u128(add_wide(decode_u128(&worker.work)?, work.work, "worker work")?);
    worker.last_share_ms = draft.time_ms;
    let meter = worker.meter.get_or_insert_default();
    meter::add(meter, draft.time_ms, clamp_for_meter(work.work));
    let owner = Owner::Worker(miner, open.name);
    let no_rejects = Rejects::new();
    series::record_work(draft, owner, &mut worker.running, work, &no_rejects)
}

/// Clamps work to `u64` for a meter, where saturation is acceptable.
pub(super) fn clamp_for_meter(work: u128) -> u64 {
    u64::try_from(work).unwrap_or(u64::MAX)
}

/// Records a node's worker reports.
///
/// Only miners with accepted work get records, so filling the disk requires real work. The pool's
/// counts are always updated.
pub(super) fn report(draft: &mut Draft<'_>, reports: &[WorkerReport]) -> Result<(), CommandError> {
    let mut pool = Rejects::new();
    for report in reports {
        let rejects = rejects(report);
        count(&mut pool, &rejects);
        let has_valid_names = match check_names(draft, &report.miner, &report.worker) {
            Err(CommandError::Rejected(_)) => false,
            checked => checked.map(|()| true)?,
        };
        if has_valid_names && (report.difficulty > 0 || !rejects.is_empty()) {
            report_worker(draft, report, &rejects)?;
        }
    }
    if pool.is_empty() {
        return Ok(());
    }
    let mut totals = draft.get_or_default(&key::totals())?;
    count(&mut totals.rejects, &pool);
    series::record_work(draft, Owner::Pool, &mut totals.running, Work::default(), &pool)?;
    draft.put(key::totals(), &totals);
    Ok(())
}

fn report_worker(
    draft: &mut Draft<'_>,
    report: &WorkerReport,
    rejects: &Rejects,
) -> Result<(), CommandError> {
    let miner_key = key::miner(&report.miner);
    let Some(mut miner) = draft.get(&miner_key)? else {
        return Ok(());
    };
    let mut open = open_worker(draft, &report.miner, &report.worker, &miner)?;
    let is_changed = open.is_new || !rejects.is_empty();
    let worker = &mut open.worker;
    if report.difficulty > 0 {
        worker.difficulty = report.difficulty;
    }
    if !rejects.is_empty() {
        count(&mut worker.rejects, rejects);
        let owner = Owner::Worker(miner.number, open.name);
        series::record_work(draft, owner, &mut worker.running, Work::default(), rejects)?;
        let owner = Owner::Miner(miner.number);
        series::record_work(draft, owner, &mut miner.running, Work::default(), rejects)?;
    }
    close_worker(draft, &report.miner, &mut miner, open);
    if is_changed {
        draft.put(miner_key, &miner);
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
