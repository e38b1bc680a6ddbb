//! Aborts or pauses the process at a named payout step.
//!
//! The step is either fixed at startup, or named in a file that can change at runtime. Several
//! nodes may watch the same file: the first to reach the step claims it, and no other node acts on
//! it. Further lines in the file are subsequent requests.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use raftpool_payout::{PayoutPoint, StepHook};
use rustix::process::{Signal, getpid, kill_process};

/// Names the step at which the process aborts.
pub(super) const CRASH_VARIABLE: &str = "RAFTPOOL_TEST_CRASH_AT";

/// Path of a file that contains a step name, optionally prefixed with `pause:`.
pub(super) const CRASH_FILE_VARIABLE: &str = "RAFTPOOL_TEST_CRASH_FILE";

/// Prefix that suspends the process at the step instead of aborting it.
const PAUSE_PREFIX: &str = "pause:";

/// Longer than it takes for a process-wide signal to stop every thread.
const STOP_DELAY: Duration = Duration::from_millis(50);

/// Builds the step hook from the values of the two variables. Fails if [`CRASH_VARIABLE`] names no
/// step.
pub(super) fn crash_hook(at: Option<&str>, file: Option<&str>) -> anyhow::Result<Option<StepHook>> {
    let at: Option<PayoutPoint> = at.map(str::parse).transpose().context(CRASH_VARIABLE)?;
    let file = file.map(PathBuf::from);
    if at.is_none() && file.is_none() {
        return Ok(None);
    }
    tracing::warn!(
        at = at.map(tracing::field::display),
        file = file.as_deref().map(|file| tracing::field::display(file.display())),
        "a switch for tests is on: this node ends or stops at a step of a payout"
    );
    Ok(Some(Arc::new(move |point| {
        if at == Some(point) {
            abort_at(point);
        }
        match file.as_deref().and_then(|file| claim_request(file, point)) {
            Some(CrashAction::Abort) => abort_at(point),
            Some(CrashAction::Pause) => pause(point),
            None => {}
        }
    })))
}

/// The action requested by a crash file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum CrashAction {
    Abort,
    Pause,
}

impl CrashAction {
    fn parse(text: &str) -> anyhow::Result<(Self, PayoutPoint)> {
        let text = text.trim();
        let (action, name) = match text.strip_prefix(PAUSE_PREFIX) {
            Some(name) => (Self::Pause, name),
            None => (Self::Abort, text),
        };
        Ok((action, name.parse().context(CRASH_FILE_VARIABLE)?))
    }
}

/// Claims the request in the file if it is for `point` and no other node has claimed it. The file's
/// extension is changed to this process's id, so that the test can see which process acted.
fn claim_request(file: &Path, point: PayoutPoint) -> Option<CrashAction> {
    let text = std::fs::read_to_string(file).ok()?;
    let (first, rest) = text.split_once('\n').unwrap_or((&text, ""));
    let (action, wanted) = CrashAction::parse(first)
        .inspect_err(|error| tracing::error!(error = format!("{error:#}"), "unknown order"))
        .ok()?;
    if wanted != point {
        return None;
    }
    // If several nodes have read the file, only one rename succeeds.
    let taken = file.with_extension(std::process::id().to_string());
    std::fs::rename(file, taken).ok()?;
    // Written before this node aborts, so that the next leader cannot pass a step before its
    // request exists.
    if !rest.is_empty()
        && let Err(error) = std::fs::write(file, rest)
    {
        tracing::error!(%error, "the next orders are lost");
    }
    Some(action)
}

fn abort_at(point: PayoutPoint) -> ! {
    eprintln!("raftpool: ending at {point}, as a switch for tests asks");
    std::process::abort();
}

/// Suspends the process, and returns when it is resumed.
fn pause(point: PayoutPoint) {
    eprintln!("raftpool: stopping at {point}, as a switch for tests asks");
    if let Err(error) = kill_process(getpid(), Signal::STOP) {
        tracing::error!(%error, "this process cannot stop itself");
    }
    // The signal may reach another thread first; this one must not continue in the meantime.
    std::thread::sleep(STOP_DELAY);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn crash_file_is_claimed_once_at_the_named_point() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("crash");
        let point = PayoutPoint::BeforeSend;
        assert_eq!(claim_request(&file, point), None, "without a file");
        for (text, action) in
            [("before-send", CrashAction::Abort), ("pause:before-send\n", CrashAction::Pause)]
        {
            std::fs::write(&file, text).unwrap();
            assert_eq!(claim_request(&file, PayoutPoint::AfterSend), None, "another point");
            assert!(file.is_file(), "{text}");
            assert_eq!(claim_request(&file, point), Some(action));
            assert_eq!(claim_request(&file, point), None, "it was taken");
            let taken = file.with_extension(std::process::id().to_string());
            assert_eq!(std::fs::read_to_string(taken).unwrap(), text);
        }
    }

    #[test]
    fn unknown_step_error_lists_valid_steps() {
        for text in ["", "before-lunch", "pause:", "pause:before-lunch"] {
            let error = format!("{:#}", CrashAction::parse(text).unwrap_err());
            assert!(error.contains("before-send"), "{error}");
            assert!(error.contains(CRASH_FILE_VARIABLE), "{error}");
        }
        let error = crash_hook(Some("before-lunch"), None).err().unwrap();
        assert!(format!("{error:#}").contains(CRASH_VARIABLE));
    }

    #[test]
    fn hook_is_installed_only_when_requested() {
        assert!(crash_hook(None, None).unwrap().is_none());
        assert!(crash_hook(Some("after-sign"), None).unwrap().is_some());
        let hook = crash_hook(None, Some("nowhere")).unwrap().unwrap();
        // The hook does nothing if the file does not exist.
        hook(PayoutPoint::AfterSign);
    }
}
