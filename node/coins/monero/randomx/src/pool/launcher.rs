//! Starts a hasher, either through a socket-activated service or as a child process.

use std::io;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

/// Number of consecutive failed starts after which the service is bypassed.
const SERVICE_ATTEMPTS_MAX: u32 = 3;

/// How to start a hasher. In both cases, the hasher's standard input is its socket.
#[derive(Debug)]
pub struct Launcher {
    /// A Unix socket on which each connection starts a hasher, as with systemd's `Accept=yes`.
    pub socket: Option<PathBuf>,
    /// Starts a child process that calls [`crate::serve`]. It is used if there is no socket, or if
    /// the service fails to start three times in a row.
    pub command: Command,
}

impl Launcher {
    /// Starts a hasher. `failed_starts` is the number of failed starts since a hasher last passed
    /// its self-test.
    pub(super) fn launch(&mut self, failed_starts: u32) -> io::Result<(UnixStream, Option<Child>)> {
        if let Some(path) = &self.socket {
            // If the child process fails too, the service is tried again.
            if failed_starts % (SERVICE_ATTEMPTS_MAX + 1) < SERVICE_ATTEMPTS_MAX {
                return Ok((UnixStream::connect(path)?, None));
            }
            tracing::warn!(
                socket = %path.display(),
                "cannot use the hasher service; starting the hasher as a child process"
            );
        }
        let (ours, theirs) = UnixStream::pair()?;
        let child = self
            .command
            .stdin(OwnedFd::from(theirs))
            .stdout(Stdio::null())
            // Ctrl-C in a terminal must not kill the hasher while the node drains.
            .process_group(0)
            .spawn();
        // This closes our copy of the child's end, which would otherwise hide the child's exit.
        self.command.stdin(Stdio::null());
        Ok((ours, Some(child?)))
    }
}
