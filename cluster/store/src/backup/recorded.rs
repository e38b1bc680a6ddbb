//! The archive files that a ledger records. Its hashes decide which copy of a file is intact.

use std::collections::BTreeMap;

use raftpool_ledger::archive::Stage;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{StateError, StateRead};

use super::contents::BackupFile;

/// The name of the attachment whose files are checked against the hashes in the ledger.
pub const ARCHIVE_ATTACHMENT: &str = "archive";

/// The ledger's record of one archive file.
pub(super) struct RecordedFile {
    pub(super) file: BackupFile,
    /// Whether its rows have been pruned from the ledger. Until then, a node may not have fetched
    /// it yet.
    pub(super) is_needed: bool,
}

/// Returns the archive files of all coins, keyed by their names in a backup.
pub(super) fn recorded_files(
    state: &dyn StateRead,
) -> Result<BTreeMap<String, RecordedFile>, StateError> {
    let view = LedgerView::new(state);
    let mut recorded = BTreeMap::new();
    for coin in view.coins()? {
        for segment in view.in_coin(coin.params.id, |view| view.segments())? {
            let is_needed = segment.stage >= Stage::Pruning;
            for file in segment.files {
                let file = BackupFile {
                    name: format!("{ARCHIVE_ATTACHMENT}/{}", file.name),
                    size_bytes: file.size_bytes,
                    blake3: hex::encode(file.hash),
                };
                recorded.insert(file.name.clone(), RecordedFile { file, is_needed });
            }
        }
    }
    Ok(recorded)
}
