//! A child process with an RPC server on loopback.

use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, mpsc};
use std::{io, thread};

use serde_json::json;
use tokio::net::TcpSocket;
use tokio::time::{Instant, sleep};

use super::{POLL_INTERVAL, RegtestError, TIMEOUT};
use crate::{HttpTransport, Login, Transport, hash::keccak, rpc::Rpc};

/// Startup is retried because another process can still bind a reserved port explicitly.
const START_ATTEMPTS: u32 = 3;
const OUTPUT_LINES: usize = 5;

/// A program that keeps its directory, port and login across restarts.
pub(super) struct Process {
    program: &'static str,
    pub(super) directory: PathBuf,
    pub(super) arguments: Vec<String>,
    pub(super) port: u16,
    pub(super) login: Login,
    running: Option<Running>,
}

struct Running {
    child: Child,
    /// Dropping this ends the thread that spawned the child.
    _parent: mpsc::Sender<()>,
}

impl Process {
    /// Starts the program and waits until it responds. Relative paths in `arguments` resolve
    /// against `directory`.
    pub(super) async fn start(
        program: &'static str,
        directory: &Path,
        arguments: Vec<String>,
    ) -> Result<Self, RegtestError> {
        fs::create_dir_all(directory)?;
        let directory = directory.canonicalize()?;
        // Per-directory credentials keep tests from using each other's processes after a port
        // collision.
        let password = hex::encode(&keccak(&[directory.as_os_str().as_encoded_bytes()])[..8]);
        let username = "regtest".to_owned();
        let mut process = Self {
            program,
            directory,
            arguments,
            port: 0,
            login: Login { username, password },
            running: None,
        };
        let mut attempt = 1;
        loop {
            process.port = free_port()?;
            match process.restart().await {
                Err(RegtestError::Exited { .. }) if attempt < START_ATTEMPTS => attempt += 1,
                result => return result.map(|()| process),
            }
        }
    }

    pub(super) fn url(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    pub(super) fn transport(&self) -> Arc<dyn Transport> {
        let transport = HttpTransport::new(&self.url(), Some(self.login.clone()), TIMEOUT);
        Arc::new(transport.expect("a valid URL and login"))
    }

    /// Sends `SIGKILL` and waits for the process to exit.
    pub(super) fn kill(&mut self) {
        if let Some(mut running) = self.running.take() {
            // Both calls fail only if the process has already exited.
            let _ = running.child.kill();
            let _ = running.child.wait();
        }
    }

    pub(super) async fn restart(&mut self) -> Result<(), RegtestError> {
        self.kill();
        let running = spawn(self.command()?)?;
        let (role, transport) = (self.program, self.transport());
        let (rpc, deadline) = (Rpc { role, transport }, Instant::now() + TIMEOUT);
        let running = self.running.insert(running);
        while rpc.call("get_version", json!({})).await.is_err() {
            if running.child.try_wait()?.is_some() {
                let output = fs::read(self.directory.join("output.log"))?;
                let output = String::from_utf8_lossy(&output);
                let lines: Vec<_> = output.lines().collect();
                return Err(RegtestError::Exited {
                    program: self.program,
                    output: lines[lines.len().saturating_sub(OUTPUT_LINES)..].join("\n"),
                });
            }
            if Instant::now() > deadline {
                return Err(RegtestError::TimedOut(format!("{role} to start")));
            }
            sleep(POLL_INTERVAL).await;
        }
        Ok(())
    }

    fn command(&self) -> io::Result<Command> {
        let output = File::create(self.directory.join("output.log"))?;
        let Login { username, password } = &self.login;
        let mut command = Command::new("setpriv");
        command
            .args(["--pdeathsig", "KILL", self.program])
            .args(["--non-interactive", "--max-concurrency=1", "--disable-rpc-ban"])
            .args(["--rpc-bind-ip=127.0.0.1", "--rpc-ssl=disabled"])
            .arg(format!("--rpc-bind-port={}", self.port))
            .arg(format!("--rpc-login={username}:{password}"))
            .arg("--log-file")
            .arg(self.directory.join("program.log"))
            .args(&self.arguments)
            .current_dir(&self.directory)
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output);
        Ok(command)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
    }
}

/// Returns whether the program's help lists an option. A missing program is reported at its start.
pub(super) async fn has_option(program: &'static str, option: &str) -> bool {
    let help = tokio::task::spawn_blocking(move || Command::new(program).arg("--help").output());
    matches!(help.await, Ok(Ok(help)) if String::from_utf8_lossy(&help.stdout).contains(option))
}

/// Spawns the child from a dedicated thread that lives as long as the child, because the kernel
/// sends the parent-death signal when the spawning *thread* exits.
fn spawn(mut command: Command) -> io::Result<Running> {
    let (started, result) = mpsc::channel();
    let (_parent, released) = mpsc::channel();
    thread::Builder::new().name("monero-regtest".to_owned()).spawn(move || {
        let _ = started.send(command.spawn());
        let _ = released.recv();
    })?;
    let child = result.recv().map_err(io::Error::other)??;
    Ok(Running { child, _parent })
}

/// Reserves a free port for the lifetime of this process, including across child restarts.
///
/// Linux never assigns a bound port automatically, but Monero's programs can still listen on it
/// because they set `SO_REUSEADDR`.
pub(super) fn free_port() -> io::Result<u16> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind(SocketAddr::from((Ipv4Addr::LOCALHOST, 0)))?;
    let port = socket.local_addr()?.port();
    std::mem::forget(socket);
    Ok(port)
}
