//! The thread that keeps a hasher running and delivers its responses.

use std::convert::Infallible;
use std::io::{self, BufReader, ErrorKind};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::process::Child;
use std::sync::Arc;
use std::time::{Duration, Instant};

use raftpool_base::backoff::Backoff;
use raftpool_base::error::chain;

use super::{HashError, Launcher, Shared};
use crate::protocol::{
    REPORT_INTERVAL, Report, RequestKind, ResponseKind, SeedList, Start, VERSION,
};
use crate::{Hash, Mode};

/// The delay before a restart doubles from the first value to the second. Restarts never stop.
const RESTART_DELAY_MIN: Duration = Duration::from_millis(250);
const RESTART_DELAY_MAX: Duration = Duration::from_secs(30);
/// A hasher that ran for this long resets the restart delay.
const STABLE_AFTER: Duration = Duration::from_secs(60);
/// The socket has room for all pending requests, so a write blocks only if the hasher is stuck.
const WRITE_TIMEOUT: Duration = Duration::from_secs(1);

/// The reason a hasher is being replaced.
#[derive(Debug, thiserror::Error)]
enum Failure {
    #[error("cannot start the hasher")]
    Launch(#[source] io::Error),
    #[error("the hasher exited")]
    Exited,
    #[error("the hasher stopped responding")]
    Hung,
    #[error("cannot communicate with the hasher")]
    Connection(#[source] io::Error),
    #[error("{0}")]
    Reported(String),
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            ErrorKind::UnexpectedEof | ErrorKind::BrokenPipe | ErrorKind::ConnectionReset => {
                Self::Exited
            }
            ErrorKind::WouldBlock | ErrorKind::TimedOut => Self::Hung,
            _ => Self::Connection(error),
        }
    }
}

/// Runs until the pool is dropped.
pub(super) fn run(shared: &Shared, mut launcher: Launcher) {
    let mut backoff = Backoff::new(RESTART_DELAY_MIN, RESTART_DELAY_MAX);
    let mut failed_starts = 0_u32;
    loop {
        let started = Instant::now();
        let (failure, child) = match launcher.launch(failed_starts) {
            Ok((socket, child)) => {
                let Err(failure) = communicate(shared, &Arc::new(socket));
                (failure, child)
            }
            Err(error) => (Failure::Launch(error), None),
        };
        let (was_up, has_timed_out) = disconnect(shared);
        let failure = if has_timed_out { Failure::Hung } else { failure };
        let error = reap(child, &failure);
        failed_starts = if was_up { 0 } else { failed_starts.wrapping_add(1) };
        if started.elapsed() >= STABLE_AFTER {
            backoff.reset();
        }
        let delay = backoff.next_delay();

        let mut state = shared.state.lock();
        if !state.is_stopping {
            tracing::warn!(%error, ?delay, "the RandomX hasher failed; restarting it");
        }
        state.last_error = Some(error);
        shared.changed.wait_while_for(&mut state, |state| !state.is_stopping, delay);
        if state.is_stopping {
            return;
        }
        shared.metrics.restarts.inc();
    }
}

/// Sends the settings and seeds, and then handles responses until the connection fails.
fn communicate(shared: &Shared, socket: &Arc<UnixStream>) -> Result<Infallible, Failure> {
    socket.set_read_timeout(Some(shared.settings.timeout + REPORT_INTERVAL))?;
    socket.set_write_timeout(Some(WRITE_TIMEOUT))?;
    let start = Start {
        version: VERSION,
        threads: shared.settings.threads as u32,
        mode: shared.settings.mode.code(),
    };
    RequestKind::Start(start).send(socket)?;
    let mut state = shared.state.lock();
    if state.is_stopping {
        return Err(Failure::Exited);
    }
    state.socket = Some(Arc::clone(socket));
    // If the hasher has already exited, the loop below reads the reason.
    let _ = RequestKind::Seeds(SeedList::new(&state.seeds)).send(socket);
    drop(state);

    let mut reader = BufReader::new(&**socket);
    loop {
        match ResponseKind::receive(&mut reader)? {
            ResponseKind::Hash(response) => {
                let caller = shared.state.lock().pending.remove(&response.id);
                shared.changed.notify_all();
                if let Some(caller) = caller {
                    let hash = Hash::try_from(response.hash).map_err(|_| HashError::NotReady);
                    let _ = caller.send(hash);
                }
            }
            ResponseKind::Report(report) => {
                let old = replace_report(shared, report.clone());
                log_changes(shared.settings.mode, &old, &report);
            }
            ResponseKind::Failure(reason) => return Err(Failure::Reported(reason)),
        }
    }
}

/// Fails all pending requests. Returns whether the hasher had passed its self-test, and whether a
/// request had timed out.
fn disconnect(shared: &Shared) -> (bool, bool) {
    let mut state = shared.state.lock();
    if let Some(socket) = state.socket.take() {
        // This also terminates a hasher service, which the node cannot kill.
        let _ = socket.shutdown(Shutdown::Both);
    }
    let old = std::mem::take(&mut state.report);
    state.pending.clear();
    shared.metrics.update(&shared.status(&state));
    (old.is_self_tested, std::mem::take(&mut state.has_timed_out))
}

/// Kills the child, so that its memory is freed before the next one starts, and returns a
/// description of the failure.
fn reap(child: Option<Child>, failure: &Failure) -> String {
    let exit = child.and_then(|mut child| {
        let _ = child.kill();
        child.wait().ok()
    });
    match (failure, exit) {
        (Failure::Exited, Some(exit)) => format!("{failure} ({exit})"),
        _ => chain(failure),
    }
}

fn replace_report(shared: &Shared, report: Report) -> Report {
    let mut state = shared.state.lock();
    let old = std::mem::replace(&mut state.report, report);
    shared.metrics.update(&shared.status(&state));
    shared.changed.notify_all();
    old
}

fn log_changes(mode: Mode, old: &Report, new: &Report) {
    if new.is_self_tested && !old.is_self_tested {
        tracing::info!(process_id = new.process_id, ?mode, "the RandomX hasher started");
        if !new.is_jit {
            tracing::warn!(
                "the RandomX hasher cannot run generated code and uses the interpreter, which is \
                 ten times slower; if the node runs with MemoryDenyWriteExecute, install \
                 raftpool-hasher.socket and restart the node"
            );
        }
    }
    let is_only_light = |report: &Report| {
        !report.ready_seeds.is_empty() && !report.is_fast && !report.is_building_dataset
    };
    if let Some(error) = &new.dataset_error {
        if old.dataset_error.is_none() {
            tracing::warn!(%error, "cannot build a RandomX dataset; retrying later");
        }
    } else if mode == Mode::Auto && is_only_light(new) && !is_only_light(old) {
        tracing::info!(
            "the RandomX hasher uses light mode until memory for a dataset is available"
        );
    }
    if new.is_fast && !old.is_fast {
        tracing::info!(
            has_huge_pages = new.has_huge_pages,
            "the RandomX hasher switched to fast mode"
        );
    }
}
