//! Aborts the process at a named payout step.
//!
//! The step is either fixed at startup, or named in a file that can change at runtime. Several
//! nodes may watch the same file: the first to reach the step claims it, and no other node acts on
//! it. Further lines in the file are subsequent requests.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context;
use raftpool_payout::{PayoutPoint, StepHook};

/// Names the step at which the process aborts.
pub(super) const CRASH_VARIABLE: &str = "RAFTPOOL_TEST_CRASH_AT";

/// Path of a file that contains a step name.
pub(super) const CRASH_FILE_VARIABLE: &str = "RAFTPOOL_TEST_CRASH_FILE";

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
        "a switch for tests is on: this node ends at a step of a payout"
    );
    Ok(Some(Arc::new(move |point| {
        if at == Some(point)
            || file.as_deref().and_then(|file| claim_request(file, point)).is_some()
        {
            abort_at(point);
        }
    })))
}

/// Claims the request in the file if it is for `point` and no other node has claimed it. The file's
/// extension is changed to this process's id, so that the test can see which process acted.
fn claim_request(file: &Path, point: PayoutPoint) -> Option<()> {
    let text = std::fs::read_to_string(file).ok()?;
    let (first, rest) = text.split_once('\n').unwrap_or((&text, ""));
    let wanted = first
        .trim()
        .parse::<PayoutPoint>()
        .inspect_err(|error| tracing::error!(%error, "unknown order"))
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
    Some(())
}

fn abort_at(point: PayoutPoint) -> ! {
    eprintln!("raftpool: ending at {point}, as a switch for tests asks");
    std::process::abort();
}
