//! A node's data directory: the Raft log, the ledger's state and its snapshots, on RocksDB.
//!
//! Start with [`Store::open`], which checks the directory's header, takes its lock and opens two
//! databases. `raft/` holds the log entries, the vote, and the committed and purged positions.
//! `state/` holds generations of the ledger, with the last applied position. [`LogStore`]
//! acknowledges an append only after `fsync`. [`StateStore`] writes without `fsync`, because the
//! state can be rebuilt from the log.
//!
//! | Module | Contents |
//! |---|---|
//! | `header` | The directory's format and identity, and migrations |
//! | `table_format` | The format of RocksDB's tables, which is pinned |
//! | `log` | Two threads: one writes entries in order, and the other syncs everything written since its previous sync |
//! | `state::outcomes` | The outcomes of recent commands, kept in memory for the node that proposed them |
//! | `state::cache` | The record cache, which only the state writer reads |
//! | `snapshot` | A RocksDB checkpoint of the state, with a manifest, and its resumable transfer |
//! | `synced`, `write_ahead` | Tell lost writes from those that were never synced |
//! | `device` | Reads past the page cache, and tells persistent read errors from passing ones |
//! | `scrub`, `damage` | Verify a running and a stopped node's files, and set damaged ones aside |
//! | `replacement` | The snapshot that is to replace a damaged state |
//! | `backup` | Copies a snapshot out of the data directory, and creates a new cluster from a backup or a surviving node |
//!
//! Each backup is a complete directory, in which unchanged files are hard links to the previous
//! backup. A new backup takes over the archive directory of an expired one, and checks archive
//! files against the hashes in its own ledger, as a restore does.
//!
//! # Invariants
//!
//! - This is the only crate that links RocksDB, and it has no knowledge of peers or elections.
//! - Data on disk uses Raftpool's own checksummed encoding, never openraft's serialization.
//! - A write is acknowledged only after the `fsync` that covers it.
//! - A table enters a snapshot or backup only after its checksums were verified.
//! - The first failed write or `fsync` stops the store permanently ([`FailStop`]). The kernel may
//!   have discarded the data, so neither a retry nor RocksDB's recovery proves anything; only a
//!   restart reads the actual disk contents.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod types;

mod options;

mod store;

mod header;

mod log;

mod state;

mod offline;

mod skip;
mod snapshot;

mod backup;

mod database;

mod table_format;

mod device;

mod synced;

mod write_ahead;

mod manifest;

mod scrub;

mod damage;

mod replacement;

mod record;

mod files;

mod fail_stop;

mod progress;

mod metrics;

mod error;

pub use backup::{
    ARCHIVE_ATTACHMENT, Attachment, BACKUP_MANIFEST, BACKUPS_DIRECTORY, BackupFile, BackupInfo,
    BackupRequest, Bootstrap, Checks, FoundBackup, PERMIT_PREFIX, Progress, SharedDisk,
    SkippedFile, backup_files, backup_time_ms, bootstrap_new_cluster, ensure_empty,
    expired_backups, list_backups, peek_backup, restore_backup, verify_backup,
    verify_backup_ledger, verify_backup_with,
};
pub use damage::{Damage, Need};
pub use error::{StoreError, is_damage, is_io_failure};
pub use fail_stop::FailStop;
pub use header::{FORMAT_VERSION, Identity, stored_identity};
pub use log::{LogReader, LogStore};
pub use metrics::{LatencyHistogram, LogStatus, StateStatus};
pub use offline::OfflineLedger;
pub use options::{BUFFER_BYTES_MAX, Fault, FreeBytes, OnFatal, StoreOptions};
pub use progress::{DiskOperation, DiskProgress};
pub use record::{
    decode_entry, decode_log_id, decode_vote, encode_entry, encode_log_id, encode_vote,
};
pub use scrub::{Scrub, ScrubStep};
pub use skip::{SkippedEntry, skip_entry};
pub use snapshot::{
    HeldFiles, SnapshotBuilder, SnapshotChunk, SnapshotFiles, SnapshotReceiver, SnapshotSender,
    manifest_position,
};
pub use state::{Checkpoint, StateReader, StateStore};
pub use store::Store;
pub use types::{
    Entry, LogId, Membership, PoolNode, Proposal, SnapshotMeta, StoredMembership, TypeConfig, Vote,
};
