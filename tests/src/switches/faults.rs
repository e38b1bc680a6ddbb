//! Disk faults that are active for as long as they are listed in a file.

use std::io::{self, ErrorKind};
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, bail};
use raftpool_ledger::StateError;
use raftpool_ledger::state::Overlay;
use raftpool_ledger::testing::{corrupt_digest, corrupt_miner};
use raftpool_store::Fault;

use crate::processes::MINERS;

/// Error message of an injected failure.
const FAILURE: &str = "no space left on device, says the file of RAFTPOOL_TEST_FAULT_FILE";

/// The disk faults of this process.
pub(super) struct Faults {
    file: Option<PathBuf>,
    /// The last contents of the file, so that each change is logged once.
    cached: Mutex<Cached>,
    loses_unsynced: bool,
    is_corrupted: AtomicBool,
}

#[derive(Default)]
struct Cached {
    text: String,
    faults: FaultSet,
}

/// The parsed lines of a fault file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
struct FaultSet {
    log_write_fails: bool,
    log_sync_fails: bool,
    log_sync_delay: Duration,
    state_write_fails: bool,
    corrupt_state: bool,
    corrupt_second_miner: bool,
}

impl Faults {
    /// Creates faults controlled by `file`, which need not exist. Fails if it is unreadable or has
    /// an unknown line.
    pub(super) fn new(file: Option<PathBuf>, loses_unsynced: bool) -> anyhow::Result<Self> {
        let faults = Self {
            file,
            cached: Mutex::default(),
            loses_unsynced,
            is_corrupted: AtomicBool::new(false),
        };
        FaultSet::parse(&faults.read()?)?;
        Ok(faults)
    }

    fn read(&self) -> anyhow::Result<String> {
        let Some(file) = &self.file else {
            return Ok(String::new());
        };
        match std::fs::read_to_string(file) {
            Ok(text) => Ok(text),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(String::new()),
            Err(error) => Err(error).with_context(|| format!("read {}", file.display())),
        }
    }

    /// Returns the faults currently in the file. An invalid file is logged and treated as empty.
    fn current(&self) -> FaultSet {
        let text = match self.read() {
            Ok(text) => text,
            Err(error) => {
                tracing::error!(error = format!("{error:#}"), "faults for a test are unknown");
                return FaultSet::default();
            }
        };
        let mut cached = self.cached.lock().unwrap_or_else(PoisonError::into_inner);
        if cached.text != text {
            cached.faults = FaultSet::parse(&text).unwrap_or_else(|error| {
                tracing::error!(error = format!("{error:#}"), "faults for a test are unknown");
                FaultSet::default()
            });
            tracing::warn!(faults = ?cached.faults, "faults for a test have changed");
            cached.text = text;
        }
        cached.faults
    }
}

fn fail(is_failing: bool) -> io::Result<()> {
    match is_failing {
        true => Err(io::Error::other(FAILURE)),
        false => Ok(()),
    }
}

impl Fault for Faults {
    fn before_log_write(&self) -> io::Result<()> {
        fail(self.current().log_write_fails)
    }

    fn before_log_sync(&self) -> io::Result<()> {
        let current = self.current();
        std::thread::sleep(current.log_sync_delay);
        fail(current.log_sync_fails)
    }

    fn before_state_write(&self) -> io::Result<()> {
        fail(self.current().state_write_fails)
    }

    fn loses_unsynced(&self) -> bool {
        self.loses_unsynced
    }

    /// Corrupts the ledger as a bit flip would. `corrupt_state` applies once per process, and has
    /// no visible effect other than a diverging digest.
    fn after_apply(&self, _index: u64, state: &mut Overlay<'_>) -> Result<(), StateError> {
        let current = self.current();
        if current.corrupt_second_miner {
            corrupt_miner(state, MINERS[1])?;
        }
        match current.corrupt_state && !self.is_corrupted.swap(true, Ordering::Relaxed) {
            true => corrupt_digest(state),
            false => Ok(()),
        }
    }
}

impl FaultSet {
    fn parse(text: &str) -> anyhow::Result<Self> {
        let mut faults = Self::default();
        for line in text.lines().map(str::trim).filter(|line| !line.is_empty()) {
            match (line, line.strip_prefix("log_sync_ms=")) {
                ("log_write_fails", _) => faults.log_write_fails = true,
                ("log_sync_fails", _) => faults.log_sync_fails = true,
                ("state_write_fails", _) => faults.state_write_fails = true,
                ("spoil_state", _) => faults.corrupt_state = true,
                ("spoil_second_miner", _) => faults.corrupt_second_miner = true,
                (_, Some(milliseconds)) => {
                    let milliseconds = milliseconds.parse();
                    let milliseconds = milliseconds.with_context(|| line.to_owned())?;
                    faults.log_sync_delay = Duration::from_millis(milliseconds);
                }
                _ => bail!(
                    "`{line}` is none of log_write_fails, log_sync_fails, log_sync_ms=N, \
                     state_write_fails, spoil_state, spoil_second_miner"
                ),
            }
        }
        Ok(faults)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Instant;

    use raftpool_ledger::state::MemoryState;
    use raftpool_ledger::view::LedgerView;

    use super::*;

    #[test]
    fn faults_follow_file_contents() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("faults");
        let faults = Faults::new(Some(file.clone()), false).unwrap();
        let failing = || {
            [
                faults.before_log_write().is_err(),
                faults.before_log_sync().is_err(),
                faults.before_state_write().is_err(),
            ]
        };
        assert_eq!(failing(), [false; 3], "without a file");
        for (text, expected) in [
            ("log_write_fails\n", [true, false, false]),
            ("log_sync_fails\nstate_write_fails", [false, true, true]),
            ("", [false; 3]),
            ("log_sync_brakes\n", [false; 3]),
        ] {
            std::fs::write(&file, text).unwrap();
            assert_eq!(failing(), expected, "{text}");
        }
        std::fs::write(&file, "log_sync_ms=30").unwrap();
        let started = Instant::now();
        faults.before_log_sync().unwrap();
        assert!(started.elapsed() >= Duration::from_millis(30));
        std::fs::remove_file(&file).unwrap();
        assert_eq!(failing(), [false; 3], "the file is gone");
    }

    #[test]
    fn state_is_corrupted_once_and_only_on_request() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("faults");
        let faults = Faults::new(Some(file.clone()), false).unwrap();
        let base = MemoryState::default();
        let mut state = Overlay::new(&base);
        let mut is_corrupted = |index| {
            let digest = |state: &Overlay<'_>| LedgerView::new(state).digest().unwrap();
            let before = digest(&state);
            faults.after_apply(index, &mut state).unwrap();
            digest(&state) != before
        };
        assert!(!is_corrupted(1));
        std::fs::write(&file, "spoil_state").unwrap();
        assert!(is_corrupted(2));
        assert!(!is_corrupted(3));
    }

    #[test]
    fn unknown_lines_are_rejected() {
        for text in ["log_sync_ms=soon", "log_sync_ms", "fails"] {
            let error = format!("{:#}", FaultSet::parse(text).unwrap_err());
            assert!(error.contains(text), "{error}");
        }
        let both = FaultSet::parse(" log_sync_ms=5 \n\nspoil_state\n").unwrap();
        assert_eq!(both.log_sync_delay, Duration::from_millis(5));
        assert!(both.corrupt_state);
    }
}
