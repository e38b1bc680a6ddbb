//! The alarms about backups. Each of the three jobs on the remote location has its own, so that none
//! hides another.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use raftpool_alarms::{Alarm, AlarmKind};

use crate::terminal::formatting::{error_chain, sanitize};

/// Failures in a row that raise an alarm. Providers fail single requests routinely.
const FAILURES_MIN: u32 = 2;
/// Limits a provider's response, which can be a whole web page.
const CAUSE_CHARS_MAX: usize = 600;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Job {
    Upload,
    Pruning,
    Check,
}

#[derive(Default)]
pub(in crate::node) struct BackupProblems {
    /// For each failing job, the number of failures in a row and the latest cause.
    failures: Mutex<BTreeMap<Job, (u32, String)>>,
    pub(super) single_disk: Mutex<Option<Alarm>>,
}

impl BackupProblems {
    pub(in crate::node) fn alarms(&self) -> Vec<Alarm> {
        let failures = self.failures.lock();
        let lasting = failures.iter().filter(|(_, (count, _))| *count >= FAILURES_MIN);
        let single_disk = self.single_disk.lock().clone();
        lasting.map(|(job, (_, cause))| job.alarm(cause)).chain(single_disk).collect()
    }

    pub(super) fn record_failure(&self, job: Job, error: &anyhow::Error) {
        let mut failures = self.failures.lock();
        let (count, cause) = failures.entry(job).or_default();
        *count = count.saturating_add(1);
        *cause = sanitize(&error_chain(error)).chars().take(CAUSE_CHARS_MAX).collect();
    }

    pub(super) fn record_success(&self, job: Job) {
        self.failures.lock().remove(&job);
    }

    pub(super) fn is_failing(&self, job: Job) -> bool {
        self.failures.lock().contains_key(&job)
    }
}

impl Job {
    fn alarm(self, cause: &str) -> Alarm {
        let (kind, problem) = match self {
            Self::Upload => (AlarmKind::BackupUpload, "the latest backup has not been copied"),
            Self::Pruning => (AlarmKind::BackupPruning, "old remote backups cannot be deleted"),
            Self::Check => (AlarmKind::BackupCheck, "a remote backup cannot be read or repaired"),
        };
        Alarm::new(kind, format!("{problem}: {cause}"))
    }
}
