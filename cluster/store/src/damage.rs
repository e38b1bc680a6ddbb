//! Finds damage in a stopped node's data directory, and sets the damaged parts aside.
//!
//! The search discards no data. It precedes every start, because opening a database for writing
//! deletes the files that a damaged manifest no longer names.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use raftpool_base::durable;
use raftpool_base::error::chain;

use crate::database::{Database, families_of, family, manifest_sequence, open_offline_state};
use crate::device;
use crate::error::{StoreError, is_damage, is_io_failure};
use crate::files::{self, DirectoryLock};
use crate::header::stored_identity;
use crate::log::Extent;
use crate::manifest;
use crate::options::StoreOptions;
use crate::replacement;
use crate::scrub::{scan, verify_checkpoint};
use crate::snapshot::{self, SnapshotFiles};
use crate::state::{Position, generation};
use crate::synced::SyncedMark;
use crate::table_format;
use crate::types::LogId;
use crate::write_ahead::{ZeroTails, first_sequence};

/// An empty file that makes the next start verify everything.
pub(crate) const SUSPECT: &str = "verify-at-start";
/// A disk that needs more repairs than this is failing, and the copies must not fill it.
const COPIES_MAX: usize = 3;
/// A write-ahead file without data may still describe its predecessor.
const EMPTY_WAL_BYTES_MAX: u64 = 64;

/// Damage to a data directory.
#[derive(Debug)]
pub struct Damage {
    pub description: String,
    pub need: Need,
    /// Whether the log is readable and the state opens, so that the node can run until it needs the
    /// damaged records.
    pub can_run: bool,
    /// The directories to set aside, in an order in which the next start notices an interruption.
    parts: Vec<PathBuf>,
    uses_replacement: bool,
    /// The size of the state, if that must come from the leader after everything is set aside.
    lost_bytes: Option<u64>,
}

/// What a repair needs from outside the data directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Need {
    Nothing,
    /// A [replacement](crate::StateStore::keep_replacement) from a backup or a peer. The log and the
    /// vote stay.
    State,
    /// The leader's log. This node's log and vote are lost.
    Log,
}

impl Damage {
    /// Reads the whole directory. Blocks.
    ///
    /// # Errors
    ///
    /// Fails if the directory is in use or cannot be read.
    pub fn find(options: &StoreOptions) -> Result<Option<Self>, StoreError> {
        let _lock = DirectoryLock::acquire_shared(&options.directory)?;
        Survey::of(options, Depth::Contents)?.into_damage(options)
    }

    /// Like [`Self::find`], but reads the tables only if there is a sign of damage. It also
    /// discards a manifest's last record if a power failure has torn it.
    pub fn find_at_start(options: &StoreOptions) -> Result<Option<Self>, StoreError> {
        let directory = &options.directory;
        if stored_identity(directory)? != Some(options.identity) {
            return Ok(None);
        }
        let _lock = DirectoryLock::acquire(directory)?;
        let suspect = directory.join(SUSPECT);
        if !suspect.exists() && !Survey::of(options, Depth::Structure)?.is_suspect() {
            return Ok(None);
        }
        match trim_manifests(options) {
            // The survey finds out whether it persists.
            Err(error) if is_io_failure(&error) => {}
            trimmed => trimmed?,
        }
        let damage = Survey::of(options, Depth::Contents)?.into_damage(options)?;
        if damage.is_none() {
            replacement::discard(directory)?;
            files::remove_file(&suspect)?;
        }
        Ok(damage)
    }

    /// Returns the copies that earlier repairs have kept.
    pub fn copies(directory: &Path) -> Vec<PathBuf> {
        copy_paths(directory).filter(|path| path.exists()).collect()
    }

    /// Returns where the next repair keeps its copy, or an error if there are too many.
    pub fn next_copy(directory: &Path) -> Result<PathBuf, StoreError> {
        let free = copy_paths(directory).find(|path| !path.exists());
        free.ok_or_else(|| StoreError::TooManyRepairs { path: directory.into() })
    }

    /// Fails if the disk has no room for another copy, or for the state that the leader must send.
    pub fn check_room(&self, options: &StoreOptions) -> Result<(), StoreError> {
        Self::next_copy(&options.directory)?;
        self.lost_bytes.map_or(Ok(()), |bytes| options.check_space(bytes))
    }

    /// Moves the damaged parts to a new directory, and returns it. Blocks.
    ///
    /// The caller must first meet the [`Need`]: store a replacement, or ensure that the cluster is safe
    /// without this node's log and vote.
    pub fn set_aside(&self, options: &StoreOptions) -> Result<PathBuf, StoreError> {
        let directory = &options.directory;
        let _lock = DirectoryLock::acquire(directory)?;
        let copy = Self::next_copy(directory)?;
        files::create_directory(&copy)?;
        for part in self.parts.iter().filter(|part| part.exists()) {
            durable::rename(part, &copy.join(part.file_name().unwrap_or_default()))?;
            durable::sync_parent(part)?;
        }
        if self.uses_replacement {
            replacement::publish(options)?;
        }
        replacement::discard(directory)?;
        // A file that remains only costs the next start some time.
        let _ = fs::remove_file(directory.join(SUSPECT));
        Ok(copy)
    }
}

/// Removes the zeros at the end of each manifest, if its database is complete without them.
fn trim_manifests(options: &StoreOptions) -> Result<(), StoreError> {
    let trim = |database: &Path, read: fn(&mut Survey, &StoreOptions, Depth) -> _| {
        if database.exists()
            && let Some(tails) = ZeroTails::of_manifests(database)?
        {
            let open = || read(&mut Survey::default(), options, Depth::Structure);
            problem_of(tails.open_without(open))?;
        }
        Ok::<_, StoreError>(())
    };
    let raft = options.directory.join("raft");
    if SyncedMark::read(&raft)?.is_some() {
        trim(&raft, Survey::read_log)?;
    }
    if let Ok(Some(state)) = generation::find(&options.directory.join("state")) {
        trim(&state, Survey::read_state)?;
    }
    Ok(())
}

fn copy_paths(directory: &Path) -> impl Iterator<Item = PathBuf> {
    (1..=COPIES_MAX).map(|number| directory.join(format!("damaged-{number}")))
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Depth {
    /// What opening the databases reads.
    Structure,
    Contents,
}

/// What each part of a data directory contains, and what is wrong with it.
#[derive(Default)]
struct Survey {
    log_problem: Option<String>,
    /// True despite a problem if the page cache hides it.
    is_log_readable: bool,
    state_problem: Option<String>,
    damaged_snapshots: Vec<PathBuf>,
    purged: Option<LogId>,
    applied: Option<LogId>,
    /// The position of the newest intact snapshot.
    snapshot: Option<LogId>,
}

impl Survey {
    fn of(options: &StoreOptions, depth: Depth) -> Result<Self, StoreError> {
        let mut survey = Self::default();
        let state = survey.read_state(options, depth);
        let current = generation::find(&options.directory.join("state")).unwrap_or_default();
        survey.state_problem = examine(current.as_deref(), state, depth)?;
        survey.read_snapshots(options, depth)?;
        let log = survey.read_log(options, depth);
        survey.is_log_readable = log.is_ok();
        survey.log_problem = examine(Some(&options.directory.join("raft")), log, depth)?;
        if survey.log_problem.is_none() && survey.applied.max(survey.snapshot) < survey.purged {
            let problem = "the state lacks entries that were purged from the log";
            survey.state_problem.get_or_insert_with(|| problem.to_owned());
        }
        Ok(survey)
    }

    /// A state that is behind a snapshot is about to be replaced with it.
    fn is_suspect(&self) -> bool {
        self.log_problem.is_some() || self.state_problem.is_some() || self.applied < self.snapshot
    }

    fn read_state(&mut self, options: &StoreOptions, depth: Depth) -> Result<(), StoreError> {
        let state = options.directory.join("state");
        let Some(current) = generation::find(&state)?.filter(|path| path.exists()) else {
            if names_in(&state)?.iter().any(|name| state.join(name).is_dir()) {
                return Err(StoreError::damaged("state pointer", "it names no existing state"));
            }
            return Ok(());
        };
        table_format::check(&current)?;
        if !is_created(&current)? {
            return Ok(());
        }
        let db = open_offline_state(&current)?;
        check_continuity(&current)?;
        let meta = db.cf_handle(family::META).expect("the family is opened with the database");
        let position = Position::read(|key| db.get_cf(meta, key).map_err(StoreError::read(key)))?;
        self.applied = position.applied;
        if depth == Depth::Contents {
            scan(&db, &|| Ok(()))?;
        }
        Ok(())
    }

    fn read_snapshots(&mut self, options: &StoreOptions, depth: Depth) -> Result<(), StoreError> {
        let directory = options.directory.join("snapshots");
        for name in names_in(&directory)?.iter().filter(|name| name.starts_with(snapshot::PREFIX)) {
            let path = directory.join(name);
            // The store ignores a snapshot without a readable manifest.
            let Ok(snapshot) = SnapshotFiles::open(&path, options.identity.cluster_id) else {
                continue;
            };
            if depth == Depth::Contents && !self.verify_snapshot(options, &snapshot)? {
                self.damaged_snapshots.push(path);
            } else {
                self.snapshot = snapshot.meta().last_log_id;
            }
        }
        Ok(())
    }

    /// Returns whether a snapshot is intact. Its hashes also cover the filters of the tables that it
    /// shares with the state, which a scan does not read.
    fn verify_snapshot(
        &mut self,
        options: &StoreOptions,
        snapshot: &SnapshotFiles,
    ) -> Result<bool, StoreError> {
        let damaged = snapshot.damaged_files()?;
        if let Ok(Some(state)) = generation::find(&options.directory.join("state")) {
            let inode = |path: &Path| fs::metadata(path).ok().map(|found| found.ino());
            // The state also shares its options file, but never reads it.
            for name in damaged.iter().filter(|name| name.ends_with(".sst")) {
                let table = state.join(name);
                if table.exists() && inode(&table) == inode(&snapshot.path().join(name)) {
                    self.state_problem.get_or_insert(format!("{} has changed", table.display()));
                }
            }
        }
        Ok(damaged.is_empty() && problem_of(verify_checkpoint(snapshot.path()))?.is_none())
    }

    fn read_log(&mut self, options: &StoreOptions, depth: Depth) -> Result<(), StoreError> {
        let raft = options.directory.join("raft");
        table_format::check(&raft)?;
        let synced = SyncedMark::read(&raft)?;
        let was_used = synced > Some(0)
            || self.applied.or(self.snapshot).is_some()
            || self.state_problem.is_some();
        let has_write_ahead_file = names_in(&raft)?.iter().any(|name| name.ends_with(".log"));
        if !is_created(&raft)? || synced.is_none() && !has_write_ahead_file {
            if was_used {
                let problem = format!("files are missing from {}", raft.display());
                return Err(StoreError::damaged("log", problem));
            }
            return Ok(());
        }
        let database = Database::open_offline_raft(&raft)?;
        self.purged = Extent::read(&database, options)?.purged;
        check_continuity(&raft)?;
        if depth == Depth::Contents {
            scan(database.db(), &|| Ok(()))?;
        }
        Ok(())
    }

    fn into_damage(self, options: &StoreOptions) -> Result<Option<Damage>, StoreError> {
        let [state, raft] = ["state", "raft"].map(|name| options.directory.join(name));
        let is_state_damaged = self.state_problem.is_some();
        let is_log_damaged = self.log_problem.is_some();
        let uses_replacement = is_state_damaged && !is_log_damaged && self.snapshot < self.purged;
        let need = if is_log_damaged {
            Need::Log
        } else if uses_replacement && replacement::position(options)? < self.purged {
            Need::State
        } else {
            Need::Nothing
        };
        let is_all_lost = is_log_damaged && is_state_damaged && self.snapshot.is_none();
        let lost_bytes = is_all_lost.then(|| size_of(&state));
        let can_run = self.is_log_readable && self.applied.is_some() && self.applied >= self.purged;
        let snapshots = self.damaged_snapshots;
        let snapshot_problem = snapshots.first().map(|it| format!("{} is corrupt", it.display()));
        let parts = is_state_damaged.then_some(state).into_iter().chain(snapshots);
        let parts = parts.chain(is_log_damaged.then_some(raft)).collect();
        let description = self.log_problem.or(self.state_problem).or(snapshot_problem);
        Ok(description.map(|description| Damage {
            description,
            need,
            can_run,
            parts,
            uses_replacement,
            lost_bytes,
        }))
    }
}

/// Returns the size of a file, or of all that can be listed below a directory.
fn size_of(path: &Path) -> u64 {
    match files::names(path) {
        Ok(names) => names.iter().map(|name| size_of(&path.join(name))).sum(),
        Err(_) => fs::metadata(path).map_or(0, |found| found.len()),
    }
}

/// Describes the damage to a database, given the result of reading it through the page cache.
fn examine(
    database: Option<&Path>,
    read: Result<(), StoreError>,
    depth: Depth,
) -> Result<Option<String>, StoreError> {
    let needs_device = match &read {
        Ok(()) => depth == Depth::Contents,
        Err(error) => is_io_failure(error),
    };
    match database.filter(|database| needs_device && database.exists()) {
        Some(database) => problem_of(device::verify_database(database).and(read)),
        None => problem_of(read),
    }
}

/// Describes damage, and passes other errors on.
fn problem_of(result: Result<(), StoreError>) -> Result<Option<String>, StoreError> {
    match result {
        Ok(()) => Ok(None),
        Err(StoreError::OpenDatabase { path, source }) if is_damage(&source) => {
            Ok(Some(format!("cannot open {}: {source}", path.display())))
        }
        Err(error) if is_damage(&error) => Ok(Some(chain(&error))),
        Err(error) => Err(error),
    }
}

/// Fails if writes are missing between the tables and the write-ahead files. RocksDB accepts a
/// shortened manifest, and would replay the newest writes over outdated tables.
fn check_continuity(database: &Path) -> Result<(), StoreError> {
    if let Some(first) = first_sequence(database)?
        && manifest_sequence(database)?.is_some_and(|last| first > last + 1)
    {
        let problem = format!("{} lacks writes before number {first}", database.display());
        return Err(StoreError::damaged("database", problem));
    }
    manifest::check(database)
}

/// Returns whether a database's creation was completed, and fails if it has data nonetheless.
fn is_created(database: &Path) -> Result<bool, StoreError> {
    let names = names_in(database)?;
    let mut families = Vec::new();
    if names.iter().any(|name| name == "CURRENT") {
        let pointer = database.join("CURRENT");
        let manifest = fs::read(&pointer).map_err(StoreError::file("read", pointer))?;
        if names.iter().any(|name| name.as_bytes() == manifest.trim_ascii_end()) {
            families = families_of(database)?;
        }
    }
    // This family is created last.
    if families.iter().any(|name| name == family::META) {
        return Ok(true);
    }
    let has_data = |name: &String| {
        let size = || fs::metadata(database.join(name)).map_or(0, |found| found.len());
        name.ends_with(".sst") || name.ends_with(".log") && size() > EMPTY_WAL_BYTES_MAX
    };
    if names.iter().any(has_data) {
        let problem = format!("{} has data but no complete manifest", database.display());
        return Err(StoreError::damaged("database", problem));
    }
    Ok(false)
}

fn names_in(directory: &Path) -> Result<Vec<String>, StoreError> {
    if directory.exists() { files::names(directory) } else { Ok(Vec::new()) }
}
