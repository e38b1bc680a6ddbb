//! Incremental verification of the ledger and its archive, for a running or a stopped node.

use std::path::PathBuf;
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_api::Verifier;
use raftpool_api::ledger::archive_types::{
    ArchiveSegment, ArchiveStatus, Verified, VerifyProgress,
};
use raftpool_archive::{ArchiveDirectory, pruning_notice};
use raftpool_ledger::archive::{Segment, Stage, Table, month_name};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{Checkpoint, StateError};

use crate::config::Config;

/// File in the data directory. A missing, damaged or outdated checkpoint only costs a full pass.
const CHECKPOINT_NAME: &str = "verify-checkpoint";

pub struct NodeVerifier {
    directory: Arc<ArchiveDirectory>,
    checkpoint: PathBuf,
    progress: Mutex<VerifyProgress>,
}

impl NodeVerifier {
    pub fn new(config: &Config, directory: Arc<ArchiveDirectory>) -> Self {
        Self {
            directory,
            checkpoint: config.raw.node.data_directory.join(CHECKPOINT_NAME),
            progress: Mutex::default(),
        }
    }

    /// Returns the result and the next checkpoint, without changing any file.
    pub fn inspect(
        &self,
        view: &LedgerView<'_>,
        is_full: bool,
        progress: &mut dyn FnMut(u64, u64),
    ) -> Result<(Verified, Option<Checkpoint>), StateError> {
        let saved = std::fs::read(&self.checkpoint).ok().filter(|_| !is_full);
        let checkpoint = saved.and_then(|bytes| Checkpoint::from_bytes(&bytes));
        let found = view.verify_from(checkpoint.as_ref(), progress)?;
        let broken = found.violations.iter();
        let mut violations = Vec::from_iter(broken.map(|it| format!("{}: {}", it.id, it.detail)));
        let segments = pruned_segments(view)?;
        for (position, segment) in segments.iter().enumerate() {
            progress(position as u64, segments.len() as u64);
            violations.extend(self.problems(segment, is_full));
        }
        let digest = hex::encode(view.digest()?);
        Ok((Verified { digest, violations }, found.checkpoint))
    }

    fn problems(&self, segment: &Segment, is_full: bool) -> Vec<String> {
        let mut problems = Vec::new();
        for (table, file) in Table::ALL.into_iter().zip(&segment.files) {
            let checked = if is_full {
                self.directory.check_rows(file, table)
            } else {
                self.directory.probe(file)
            };
            problems.extend(checked.err().map(|failure| failure.describe()));
        }
        problems
    }
}

impl Verifier for NodeVerifier {
    fn verify(&self, view: &LedgerView<'_>, is_full: bool) -> Result<Verified, StateError> {
        let mut report = |done, total| *self.progress.lock() = VerifyProgress { done, total };
        let (verified, checkpoint) = self.inspect(view, is_full, &mut report)?;
        // Without a checkpoint, the next run finds a violation again even if it is in old entries.
        let bytes = checkpoint.map(|it| it.to_bytes()).unwrap_or_default();
        if let Err(error) = crate::host::files::write(&self.checkpoint, &bytes) {
            tracing::warn!(%error, "cannot save the verification checkpoint");
        }
        Ok(verified)
    }

    fn progress(&self) -> VerifyProgress {
        *self.progress.lock()
    }

    fn archive(&self, view: &LedgerView<'_>) -> Result<ArchiveStatus, StateError> {
        let describe = |(coin, segment): (String, Segment)| ArchiveSegment {
            coin,
            number: segment.range.number,
            month: month_name(&segment.range),
            stage: segment.stage.name().into(),
            size_bytes: segment.files.iter().map(|file| file.size_bytes).sum(),
            hash: hex::encode(&segment.hash),
            problems: self.problems(&segment, false),
        };
        let segments = all_segments(view)?.into_iter().map(describe).collect();
        let mut notices = Vec::new();
        for coin in view.coins()? {
            let notice = view.in_coin(coin.params.id, pruning_notice)?;
            notices.extend(notice.map(|notice| format!("{}: {notice}", coin.name)));
        }
        Ok(ArchiveStatus { segments, notices })
    }
}

/// Returns the segments of all coins whose rows are partly or fully pruned from the state.
pub fn pruned_segments(view: &LedgerView<'_>) -> Result<Vec<Segment>, StateError> {
    let segments = all_segments(view)?.into_iter().map(|(_, segment)| segment);
    Ok(segments.filter(|it| it.stage >= Stage::Pruning).collect())
}

/// Returns every segment with its coin's name.
fn all_segments(view: &LedgerView<'_>) -> Result<Vec<(String, Segment)>, StateError> {
    let mut all = Vec::new();
    for coin in view.coins()? {
        for segment in view.in_coin(coin.params.id, |view| view.segments())? {
            all.push((coin.name.clone(), segment));
        }
    }
    Ok(all)
}
