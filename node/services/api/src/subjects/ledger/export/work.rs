//! Exports the daily work from which a credit's hashrate and active days are computed (guarantee
//! P8).

use std::ops::{ControlFlow, RangeInclusive};

use raftpool_ledger::StateError;
use raftpool_ledger::incentives::{Credit, day_of};
use raftpool_ledger::series::Step;
use raftpool_ledger::view::{Change, LedgerView, SPANS_MAX, SeriesQuery};
use serde::{Deserialize, Serialize};

use super::{CHUNK, ExportRow};
use crate::foundation::dto::number::Decimal;

/// The accepted work of one miner on one day.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct WorkRow {
    /// The miner's address.
    pub miner: String,
    /// The UTC day, counted from the Unix epoch.
    pub day: u64,
    /// In expected hashes.
    pub work: Decimal,
}

/// Emits a row for each miner and each day on which it had work.
pub(super) fn export_work(
    view: &LedgerView<'_>,
    emit: &mut dyn FnMut(ExportRow) -> ControlFlow<()>,
) -> Result<ControlFlow<()>, StateError> {
    let mut after: Option<String> = None;
    loop {
        let miners = view.miners(after.as_deref(), CHUNK)?;
        let Some(last) = miners.last() else {
            return Ok(ControlFlow::Continue(()));
        };
        after = Some(last.address.clone());
        for miner in miners {
            let mut rows = work_of(view, &miner.address)?.into_iter();
            if rows.try_for_each(&mut *emit).is_break() {
                return Ok(ControlFlow::Break(()));
            }
        }
    }
}

/// Returns a miner's work rows, oldest first.
fn work_of(view: &LedgerView<'_>, miner: &str) -> Result<Vec<ExportRow>, StateError> {
    let mut rows = Vec::new();
    let mut query = SeriesQuery { step: Step::Day, since_ms: 0, before_ms: u64::MAX };
    loop {
        let spans = view.miner_series(miner, query)?.unwrap_or_default();
        for span in spans.iter().rev().filter(|span| span.work > 0) {
            let (miner, day, work) = (miner.to_owned(), day_of(span.start_ms), span.work.into());
            rows.push(ExportRow::Work(WorkRow { miner, day, work }));
        }
        if spans.len() < SPANS_MAX {
            rows.reverse();
            return Ok(rows);
        }
        query.before_ms = spans[0].start_ms;
    }
}

/// Days whose work was moved by a rewind of ledger time after their credits were computed.
pub(super) struct MovedDays(Vec<RangeInclusive<u64>>);

impl MovedDays {
    pub(super) fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let (mut days, mut before) = (Vec::new(), None);
        loop {
            // Only the default coin's audit log records a rewind.
            let default = raftpool_ledger::coin::CoinId::DEFAULT;
            let audits = view.in_coin(default, |view| view.audits(before, CHUNK))?;
            let Some(last) = audits.last() else {
                return Ok(Self(days));
            };
            before = Some(last.index);
            for audit in audits {
                if let Change::TimeRewound(by_ms) = audit.change {
                    days.push(day_of(audit.time_ms)..=day_of(audit.time_ms.saturating_add(by_ms)));
                }
            }
        }
    }

    /// Returns the addresses whose work rows determine a credit's hashrate and active days. Empty
    /// if they cannot be determined.
    pub(super) fn work_of(
        &self,
        view: &LedgerView<'_>,
        miner: &str,
        credit: &Credit,
    ) -> Result<Vec<String>, StateError> {
        match credit.addresses {
            _ if self.0.iter().any(|days| days.contains(&credit.day)) => Ok(Vec::new()),
            0 => Ok(Vec::new()),
            1 => Ok(vec![miner.to_owned()]),
            _ => view.credit_party(miner, credit.day),
        }
    }
}
