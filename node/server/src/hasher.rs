//! Launches the node's RandomX hasher.

use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use raftpool_monero_randomx::Launcher;

/// Environment variable with the hasher service's socket path. Set by
/// `ops/systemd/raftpool.service`.
pub const SOCKET_VARIABLE: &str = "RAFTPOOL_HASHER_SOCKET";

/// The variable and value that make glibc use transparent huge pages for large allocations.
pub const TUNABLES: (&str, &str) = ("GLIBC_TUNABLES", "glibc.malloc.hugetlb=1");

/// Returns a launcher that uses the hasher service if the environment names one, and otherwise
/// spawns a child process.
pub fn launcher() -> Launcher {
    let socket = std::env::var_os(SOCKET_VARIABLE).filter(|path| !path.is_empty());
    let mut command = this_binary();
    command.arg("hasher");
    Launcher { socket: socket.map(PathBuf::from), command }
}

/// Returns a command that runs this binary with the hasher's environment.
pub fn this_binary() -> Command {
    let name = std::env::args_os().next().unwrap_or_else(|| OsString::from("raftpool"));
    // This link still works after a package upgrade has replaced the file.
    let link = Path::new("/proc/self/exe");
    let mut command = Command::new(if link.exists() { link } else { Path::new(&name) });
    // The node's environment can contain secrets and systemd's notification socket.
    command.arg0(&name).env_clear().env(TUNABLES.0, TUNABLES.1);
    for variable in [TUNABLES.0, "LD_LIBRARY_PATH", "PATH"] {
        command.envs(std::env::var_os(variable).map(|value| (variable, value)));
    }
    command
}
