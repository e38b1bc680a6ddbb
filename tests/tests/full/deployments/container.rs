//! Emulates a container of the `docker/Dockerfile` image without a container engine: a separate
//! network, a read-only root with only the given mounts, and the image's user.

use std::fs::{self, File, Permissions};
use std::net::IpAddr;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use raftpool_tests::hosts::{Host, Hosts, PROGRAM};
use raftpool_tests::processes::{executable, tail};
use tokio::process::{Child, Command};

/// The image's user ID and group ID.
pub const USER: u32 = 10_001;
/// The image's working directory, owned by [`USER`].
pub const HOME: &str = "/var/lib/raftpool";

pub struct Container {
    pub host: Host,
    /// The capabilities of a container that runs as root; `None` for the image's user.
    pub root_capabilities: Option<Vec<String>>,
    pub environment: Vec<(String, String)>,
    mounts: Vec<(&'static str, PathBuf, String)>,
    log: PathBuf,
}

/// Starts the DNS server for all containers. It is killed when the returned handle is dropped.
///
/// `resolver_options` are the extra lines that the engine would write to `/etc/resolv.conf`.
pub fn start_dns_server(
    hosts: &Hosts,
    directory: &Path,
    names: &[(String, IpAddr)],
    resolver_options: &str,
) -> Result<Child> {
    let own = hosts.own_ip();
    let resolver = format!("nameserver {own}\n{resolver_options}\n");
    fs::write(directory.join("resolv.conf"), resolver)?;
    let records = names.iter().map(|(name, ip)| format!("--host-record={name},{ip}"));
    Command::new("/usr/sbin/dnsmasq")
        .args(["--no-daemon", "--conf-file=/dev/null", "--no-hosts", "--no-resolv"])
        .args(["--local=/#/", &format!("--listen-address={own}")])
        .args(records)
        .stderr(File::create(directory.join("dnsmasq.log"))?)
        .kill_on_drop(true)
        .spawn()
        .context("run dnsmasq; `make test-tools` installs it")
}

pub fn set_owner(path: &Path, user: u32, group: u32, mode: u32) -> Result<()> {
    chown(path, Some(user), Some(group))?;
    Ok(fs::set_permissions(path, Permissions::from_mode(mode))?)
}

/// Runs a scenario in a temporary directory, and prints the containers' logs if it fails.
pub async fn with_logs(scenario: impl AsyncFnOnce(&Path) -> Result<()>) -> Result<()> {
    let directory = tempfile::tempdir()?;
    let result = scenario(directory.path()).await;
    if result.is_err() {
        for entry in fs::read_dir(directory.path())? {
            let path = entry?.path();
            if path.extension().is_some_and(|extension| extension == "log") {
                let log = fs::read_to_string(&path)?;
                println!("--- {}\n{}", path.display(), tail(&log, 20));
            }
        }
    }
    result
}

impl Container {
    pub fn new(name: &str, host: Host, directory: &Path) -> Result<Self> {
        let mut container = Self {
            host,
            root_capabilities: None,
            environment: Vec::new(),
            mounts: Vec::new(),
            log: directory.join(format!("{name}.log")),
        };
        container.mount(executable()?, "/usr/local/bin/raftpool", true);
        container.mount(directory.join("resolv.conf"), "/etc/resolv.conf", true);
        // Unlike a release, a development build may link a shared RocksDB.
        if let Some(libraries) = option_env!("ROCKSDB_LIB_DIR") {
            container.mount(libraries.into(), libraries, true);
        }
        Ok(container)
    }

    pub fn mount(&mut self, source: PathBuf, target: &str, is_read_only: bool) {
        let option = if is_read_only { "--ro-bind" } else { "--bind" };
        self.mounts.push((option, source, target.to_owned()));
    }

    /// Starts a process that is killed when the returned handle is dropped.
    pub fn spawn(&self, args: &[&str]) -> Result<Child> {
        self.command(args)?.spawn().context("start a container")
    }

    fn command(&self, args: &[&str]) -> Result<Command> {
        let mut command = Command::new(PROGRAM);
        command.args(["netns", "exec", &self.host.namespace, "bwrap"]);
        command.args(["--unshare-pid", "--die-with-parent", "--proc", "/proc"]);
        command.args(["--dev", "/dev", "--dir", "/etc", "--dir", HOME, "--chdir", HOME]);
        for system in ["/usr", "/bin", "/lib", "/lib64"] {
            command.args(["--ro-bind-try", system, system]);
        }
        command.args(["--tmpfs", "/usr/local/bin"]);
        for (option, source, target) in &self.mounts {
            let parent = Path::new(target).parent().context("an absolute path")?;
            command.arg("--dir").arg(parent);
            command.arg(option).arg(source).arg(target);
        }
        command.args(["--remount-ro", "/"]);
        match &self.root_capabilities {
            Some(capabilities) => {
                command.args(["--cap-drop", "ALL"]);
                for capability in capabilities {
                    command.args(["--cap-add", &format!("CAP_{capability}")]);
                }
            }
            None => {
                let (user, group) = (format!("--reuid={USER}"), format!("--regid={USER}"));
                command.args(["setpriv", &user, &group, "--clear-groups"]);
            }
        }
        let log = File::options().create(true).append(true).open(&self.log)?;
        command
            .args(args)
            .env_clear()
            .env("PATH", "/usr/local/bin:/usr/bin:/bin")
            .envs(self.environment.iter().cloned())
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .kill_on_drop(true);
        Ok(command)
    }

    /// Runs a command that must succeed, and returns its standard output.
    pub async fn output(&self, args: &[&str]) -> Result<String> {
        let output = self.command(args)?.stdout(Stdio::piped()).spawn()?.wait_with_output().await?;
        ensure!(output.status.success(), "{args:?}: {output:?}");
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Runs a command and fails unless it succeeds.
    pub async fn run(&self, args: &[&str]) -> Result<()> {
        let status = self.spawn(args)?.wait().await?;
        ensure!(status.success(), "{args:?}: {status}");
        Ok(())
    }
}
