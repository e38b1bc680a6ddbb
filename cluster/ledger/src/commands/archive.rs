//! Moves old history from the ledger to an archive of immutable files (guarantee P8).
//!
//! A segment is a calendar month that can no longer change. It is sealed with the hashes of its
//! files, marked as stored once those are as durable as the ledger, and then pruned in small steps
//! that replace its records with summaries. Views read pruned history through an [`Archive`].
//! Commands never do, so applying the log does not depend on any file.

mod pages;
pub(crate) mod prune;
pub(crate) mod segments;
mod source;
pub(crate) mod verify;
pub(crate) mod view;

pub use crate::accounting::history::retention::{
    HISTORY_DAYS_DEFAULT, HISTORY_DAYS_MAX, HISTORY_DAYS_MIN, history_days,
};
pub use crate::accounting::history::segment::{Segment, Stage};
pub use crate::accounting::history::statement::DayTotal;
pub use crate::storage::archive::{Archive, ArchiveError, ReserveRows};
pub use crate::storage::archive::{Column, ColumnKind, ContentHash, Projection, Row, Table, Value};
pub use prune::RECORDS_PER_STEP;
pub use raftpool_proto::command::{ArchiveFile, SegmentRange};
pub use source::{ArchivedCluster, ArchivedState};
pub use view::{ArchiveStep, month_name};

/// Number of days with work for which a coin's first pruning is announced. It also waits this long
/// after an upgrade, unless the operator has chosen a retention.
pub const PRUNING_NOTICE_DAYS: u32 = 7;
