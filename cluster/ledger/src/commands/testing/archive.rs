//! An in-memory archive, and the commands that a leader uses to fill it.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{
    ArchiveFile, Command, PruneSegment, SealSegment, SegmentRange, StoreSegment,
};

use super::MemoryCluster;
use crate::commands::apply::compose;
use crate::commands::archive::{ArchiveStep, month_name};
use crate::commands::cluster;
use crate::storage::archive::{
    Archive, ArchiveError, ContentHash, Projection, ReserveRows, Row, Table, Value,
};
use crate::storage::coin::CoinId;
use crate::storage::outcome::Outcome;
use crate::storage::reader::LedgerView;
use crate::storage::state::StateError;
use crate::storage::state::coin::CoinState;

/// Small and odd, so that page boundaries fall in varied places.
const PAGE_ROWS: usize = 97;

/// An [`Archive`] whose files are lists of rows.
#[derive(Default)]
pub struct MemoryArchive {
    files: Mutex<BTreeMap<String, Vec<Row>>>,
    rows_read: AtomicU64,
}

impl MemoryArchive {
    /// Returns the next command that a leader would propose, after writing the files it refers to.
    pub fn next_command(&self, view: &LedgerView<'_>) -> Result<Option<Body>, StateError> {
        Ok(match view.archive_step()? {
            None => None,
            Some(ArchiveStep::Seal(range)) => {
                let files = Table::ALL.map(|table| self.write(view, &range, table));
                Some(Body::SealSegment(SealSegment {
                    range: Some(range),
                    files: files.into_iter().collect::<Result<_, _>>()?,
                }))
            }
            Some(ArchiveStep::Store(segment)) => Some(Body::StoreSegment(StoreSegment {
                number: segment.range.number,
                hash: segment.hash,
                node_ids: vec![1],
                is_remote: false,
            })),
            Some(ArchiveStep::Prune(segment)) => Some(Body::PruneSegment(PruneSegment {
                number: segment.range.number,
                hash: segment.hash,
            })),
        })
    }

    /// Archives and prunes all of a coin's history that is due.
    pub fn catch_up(&self, cluster: &MemoryCluster, coin: CoinId) -> Result<(), ArchiveError> {
        while let Some(body) = cluster::read(cluster, |state| {
            self.next_command(&LedgerView::new(&CoinState::new(state, coin)))
        })? {
            let command = Command { coin: coin.field(), ..compose("test", 0, body) };
            if let Outcome::Rejected(rejection) = cluster.propose_now(command)?.outcome {
                return Err(rejection.to_string().into());
            }
        }
        Ok(())
    }

    pub fn rows(&self, file: &ArchiveFile) -> Vec<Row> {
        self.files().get(&file.name).cloned().unwrap_or_default()
    }

    /// Deletes a file to simulate its loss.
    pub fn remove(&self, file: &ArchiveFile) {
        self.files().remove(&file.name);
    }

    /// Returns the number of rows read since the last call.
    pub fn take_rows_read(&self) -> u64 {
        self.rows_read.swap(0, Ordering::Relaxed)
    }

    fn files(&self) -> MutexGuard<'_, BTreeMap<String, Vec<Row>>> {
        self.files.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn write(
        &self,
        view: &LedgerView<'_>,
        range: &SegmentRange,
        table: Table,
    ) -> Result<ArchiveFile, StateError> {
        let mut rows = Vec::new();
        let mut hash = ContentHash::new(table);
        loop {
            let page = view.segment_rows(range, table, rows.last(), PAGE_ROWS)?;
            if page.is_empty() {
                break;
            }
            page.iter().for_each(|row| hash.add(row));
            rows.extend(page);
        }
        let coin = view.coin_id().number();
        let name = format!("{coin}/{}/{}", table.name(), month_name(range));
        self.files().insert(name.clone(), rows);
        Ok(ArchiveFile {
            table: table.name().to_owned(),
            name,
            size_bytes: 0,
            hash: hash.finish().to_vec(),
            rows: hash.rows(),
            content_hash: hash.finish().to_vec(),
        })
    }
}

impl Archive for MemoryArchive {
    fn scan(
        &self,
        file: &ArchiveFile,
        projection: Projection,
        start: &[Value],
        reserve: ReserveRows<'_>,
        visit: &mut dyn FnMut(Row) -> ControlFlow<()>,
    ) -> Result<(), ArchiveError> {
        let files = self.files();
        let rows = files.get(&file.name).ok_or("the file is missing")?;
        let first = rows.partition_point(|row| row[..start.len()] < *start);
        for row in &rows[first..] {
            reserve(1)?;
            self.rows_read.fetch_add(1, Ordering::Relaxed);
            if visit(projection.columns().map(|(at, _)| row[at].clone()).collect()).is_break() {
                break;
            }
        }
        Ok(())
    }
}
