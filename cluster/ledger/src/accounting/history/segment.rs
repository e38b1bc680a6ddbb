//! The months in the archive.

use raftpool_proto::command::{ArchiveFile, SegmentRange};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::SegmentStage;

use crate::storage::archive::Table;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};

/// The lifecycle stage of a segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// The file hashes are chained into the ledger.
    Sealed,
    /// The files are as durable as the ledger.
    Stored,
    /// Reads use the archive, and the records are being removed from the ledger.
    Pruning,
    /// Only summaries remain in the ledger.
    Pruned,
}

impl Stage {
    pub fn name(self) -> &'static str {
        match self {
            Self::Sealed => "sealed",
            Self::Stored => "stored",
            Self::Pruning => "pruning",
            Self::Pruned => "pruned",
        }
    }
}

/// A month of history in the archive.
#[derive(Debug, Clone, PartialEq)]
pub struct Segment {
    pub range: SegmentRange,
    /// One file per table.
    pub files: Vec<ArchiveFile>,
    /// Hash of the previous segment; empty for the first segment.
    pub previous_hash: Vec<u8>,
    /// Hash of `previous_hash`, `range` and `files`.
    pub hash: Vec<u8>,
    pub stage: Stage,
    /// Nodes that had copies when the segment was stored.
    pub node_ids: Vec<u64>,
    /// Whether remote storage had a copy when the segment was stored.
    pub is_remote: bool,
}

impl Segment {
    pub fn file(&self, table: Table) -> Option<&ArchiveFile> {
        self.files.iter().find(|file| file.table == table.name())
    }

    pub(crate) fn from_row(segment: row::Segment) -> Self {
        Self {
            stage: match segment.stage() {
                SegmentStage::Sealed => Stage::Sealed,
                SegmentStage::Stored => Stage::Stored,
                SegmentStage::Pruning => Stage::Pruning,
                SegmentStage::Pruned => Stage::Pruned,
            },
            range: segment.range.unwrap_or_default(),
            files: segment.files,
            previous_hash: segment.previous_hash,
            hash: segment.hash,
            node_ids: segment.node_ids,
            is_remote: segment.is_remote,
        }
    }
}

impl LedgerView<'_> {
    /// Returns all segments, oldest first.
    pub fn segments(&self) -> Result<Vec<Segment>> {
        self.page(key::segments(), usize::MAX, |_, it| Ok(Segment::from_row(it)))
    }

    pub fn segment(&self, number: u64) -> Result<Option<Segment>> {
        Ok(self.load(key::segment(number))?.map(Segment::from_row))
    }

    pub(crate) fn newest_segment(&self) -> Result<Option<Segment>> {
        let mut newest = self.page_rev(key::segments(), 1, |_, it| Ok(Segment::from_row(it)))?;
        Ok(newest.pop())
    }
}
