//! Debian hosts that boot systemd under `systemd-nspawn`, and the packages that they install.

use std::fs::File;
use std::path::{Path, PathBuf};
use std::process::{Child, Output, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_tests::files::repository;
use raftpool_tests::hosts::{Host, PROGRAM};
use raftpool_tests::processes::executable;
use raftpool_tests::wait;
use tokio::process::Command;

const COMMAND_TIMEOUT: Duration = Duration::from_secs(180);

/// A running host, which loses power when it is dropped.
pub struct Machine {
    process: Child,
    disk: PathBuf,
}

/// Returns why this machine cannot boot hosts, if it cannot.
pub async fn missing_requirement() -> Option<&'static str> {
    let requirements = [
        ("hash systemd-nspawn debootstrap", "it needs systemd-nspawn; run `make test-tools`"),
        ("grep -qw overlay /proc/filesystems", "the kernel has no overlay file system"),
        (
            "unshare --mount --cgroup mount -t cgroup2 cgroup2 /sys/fs/cgroup",
            "this user may not mount control groups of version 2",
        ),
    ];
    for (check, reason) in requirements {
        if stdout_of(Command::new("bash").args(["-c", check])).await.is_err() {
            return Some(reason);
        }
    }
    None
}

/// Returns the Debian installation that hosts start from. The first call on a machine downloads it.
pub async fn debian_root() -> Result<String> {
    stdout_of(&mut Command::new(repository().join("ops/setup/debian-root.sh"))).await
}

/// Packages this version in `shared`, and the previous release if its binary is given.
pub async fn build_packages(shared: &Path, previous: Option<&Path>) -> Result<()> {
    let mut script = Command::new(repository().join("tests/testdata/host/packages.sh"));
    stdout_of(script.args([shared, &executable()?.with_file_name("raftpool")]).args(previous))
        .await
        .map(drop)
}

impl Machine {
    /// Boots from `disk`, which is created if it is missing.
    pub async fn boot(host: &Host, disk: &Path, shared: &Path) -> Result<Self> {
        std::fs::create_dir_all(disk)?;
        std::fs::write(disk.join("pid"), "")?;
        let console = File::create(disk.join("console"))?;
        let process = std::process::Command::new(PROGRAM)
            .args(["netns", "exec", &host.namespace, "unshare", "--mount", "--cgroup"])
            .arg(repository().join("tests/testdata/host/boot.sh"))
            .arg(debian_root().await?)
            .args([disk, shared])
            .stdin(Stdio::piped())
            .stdout(console.try_clone()?)
            .stderr(console)
            .spawn()?;
        let machine = Self { process, disk: disk.into() };
        let booted = machine.until("systemctl is-active multi-user.target").await;
        booted
            .with_context(|| std::fs::read_to_string(disk.join("console")).unwrap_or_default())?;
        Ok(machine)
    }

    pub async fn shut_down(mut self) -> Result<()> {
        // The command may be killed before it exits.
        self.output("systemctl poweroff").await?;
        wait::until_true("the host is off", || {
            std::future::ready(self.process.try_wait().map(|it| it.is_some()).map_err(Into::into))
        })
        .await
    }

    /// Runs a command as root, and returns its output if it succeeds.
    pub async fn run(&self, command: &str) -> Result<String> {
        let output = self.output(command).await?;
        let text = text_of(&output);
        println!("--- {}: {command}\n{text}", self.disk.file_name().unwrap_or_default().display());
        ensure!(output.status.success(), "{command}: {}\n{text}", output.status);
        Ok(text)
    }

    /// Runs a command that must fail, and returns its output.
    pub async fn error(&self, command: &str) -> Result<String> {
        self.run(&format!("! {command}")).await
    }

    /// Repeats a command until it succeeds.
    pub async fn until(&self, command: &str) -> Result<String> {
        wait::until_ok(command, || async {
            let output = self.output(command).await?;
            ensure!(output.status.success(), "{}", text_of(&output));
            Ok(text_of(&output))
        })
        .await
    }

    pub async fn output(&self, command: &str) -> Result<Output> {
        let output = Command::new("nsenter")
            .args(["--target", &self.systemd().await?])
            .args(["--mount", "--uts", "--ipc", "--net", "--pid", "--root", "--wd"])
            .args(["bash", "-eo", "pipefail", "-c", &format!("cd /packages; {command}")])
            .env_clear()
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("DEBIAN_FRONTEND", "noninteractive")
            .stdin(Stdio::null())
            .kill_on_drop(true)
            .output();
        Ok(tokio::time::timeout(COMMAND_TIMEOUT, output).await.context(command.to_owned())??)
    }

    /// Returns the process ID of the host's systemd.
    async fn systemd(&self) -> Result<String> {
        let nspawn: u32 = std::fs::read_to_string(self.disk.join("pid"))?.trim().parse()?;
        let mut search = Command::new("pgrep");
        stdout_of(search.args(["--parent", &nspawn.to_string(), "--exact", "systemd"])).await
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        // Waiting closes the script's standard input.
        let _ = self.process.wait();
    }
}

async fn stdout_of(command: &mut Command) -> Result<String> {
    let output = command.output().await?;
    ensure!(output.status.success(), "{command:?}: {}", text_of(&output));
    Ok(String::from_utf8(output.stdout)?.trim().to_owned())
}

fn text_of(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}
