//! Upgrades: the binaries of earlier releases, the script that puts a new one in place, and miners
//! that watch how long they are without a job.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use tempfile::TempDir;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::cluster::{ClusterPool, Member};
use crate::environment;
use crate::miner::ScriptedMiner;
use crate::processes::{MINERS, executable};

/// An earlier release, whose binary `ops/setup/previous-release.sh` builds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Release {
    /// 0.1.0, the first commit in `tests/earlier-releases`.
    First,
    /// 0.2.0, the second commit in `tests/earlier-releases`.
    Second,
    /// 0.3.0, the commit in `tests/previous-release`.
    Previous,
}

impl Release {
    /// Every release, oldest first.
    pub const ALL: [Self; 3] = [Self::First, Self::Second, Self::Previous];

    /// Its version in the changelog.
    pub fn version(self) -> &'static str {
        match self {
            Self::First => "0.1.0",
            Self::Second => "0.2.0",
            Self::Previous => "0.3.0",
        }
    }

    /// The newest version of commands that it knows.
    pub fn command_version(self) -> u32 {
        match self {
            Self::First => 2,
            Self::Second => 3,
            Self::Previous => 11,
        }
    }

    /// Its binary; `None`, and the test is [skipped](environment::skip), when this copy of the
    /// sources lacks the history to build it.
    ///
    /// # Errors
    /// When it could be built and is not, or the test must not be skipped.
    pub fn program(self) -> Result<Option<PathBuf>> {
        self.binary("raftpool")
    }

    /// Its `raftpool-under-test`, whose clock a test can set. Only the previous release's is built.
    ///
    /// # Errors
    /// As for [`Self::program`].
    pub fn program_under_test(self) -> Result<Option<PathBuf>> {
        self.binary("raftpool-under-test")
    }

    fn binary(self, name: &str) -> Result<Option<PathBuf>> {
        let commit = self.commit()?;
        let cache = match std::env::var_os("RAFTPOOL_CACHE") {
            Some(cache) => PathBuf::from(cache),
            None => {
                Path::new(&std::env::var_os("HOME").context("no HOME")?).join(".cache/raftpool")
            }
        };
        let program = cache.join(format!("previous-{commit}/{name}"));
        if program.is_file() {
            return Ok(Some(program));
        }
        let known = Command::new("git")
            .args(["-C", env!("CARGO_MANIFEST_DIR"), "cat-file", "-e", commit])
            .output();
        if known.is_ok_and(|output| output.status.success()) {
            bail!(
                "{} is not built; run ops/setup/previous-release.sh",
                program.display()
            );
        }
        environment::skip(&format!("commit {commit} is not in this clone")).map(|()| None)
    }

    fn commit(self) -> Result<&'static str> {
        let lists = [
            include_str!("../earlier-releases"),
            include_str!("../previous-release"),
        ];
        let lines = lists.into_iter().flat_map(str::lines);
        let commit = lines
            .filter(|line| !line.starts_with('#'))
            .nth(self as usize);
        commit.with_context(|| format!("no commit is named for {self:?}"))
    }
}

/// Small files to install for an earlier release and this one. The upgrade script hashes every file
/// that it installs or replaces, which takes a busy machine most of a minute for a debug binary.
pub struct Installable {
    /// Runs the earlier release.
    pub old: PathBuf,
    /// Runs this one.
    pub new: PathBuf,
    _directory: TempDir,
}

impl Installable {
    /// Scripts that execute the binaries where they are.
    ///
    /// # Errors
    /// When they cannot be written.
    pub fn launchers(old: &Path) -> Result<Self> {
        Self::make(old, |binary, file| {
            let text = format!("#!/bin/sh\nexec '{}' \"$@\"\n", binary.display());
            write_program(file, &text)
        })
    }

    /// The binaries without symbols, as in the Debian package. Unlike a script, a running binary
    /// cannot be overwritten in place.
    ///
    /// # Errors
    /// When `strip` fails.
    pub fn stripped(old: &Path) -> Result<Self> {
        Self::make(old, |binary, file| {
            let status = Command::new("strip")
                .arg("-o")
                .args([file, binary])
                .status();
            let status = status.context("run strip")?;
            ensure!(status.success(), "strip {}: {status}", binary.display());
            Ok(())
        })
    }

    fn make(binary: &Path, write: impl Fn(&Path, &Path) -> Result<()>) -> Result<Self> {
        let directory = tempfile::tempdir()?;
        let [old, new] = ["old", "new"].map(|name| directory.path().join(name));
        write(binary, &old)?;
        write(&executable()?, &new)?;
        Ok(Self {
            old,
            new,
            _directory: directory,
        })
    }
}

/// Stands in for ssh: runs a command in the folder of a node, which is its host here.
const STAND_IN: &str = "#!/bin/sh\ncd \"$RAFTPOOL_TEST_HOSTS/$1\" && shift && exec sh -c \"$*\"\n";
/// Asks the test to restart the node of this folder, as systemd would, and waits until it has.
const RESTART: &str = "touch restart && while [ -e restart ]; do sleep 0.1; done";

/// Writes a file that can be executed.
///
/// # Errors
/// When it cannot be written.
pub fn write_program(file: &Path, text: &str) -> Result<()> {
    std::fs::write(file, text)?;
    std::fs::set_permissions(file, std::fs::Permissions::from_mode(0o755))?;
    Ok(())
}

/// `rolling-upgrade.sh` over all nodes of a pool, whose folders are its hosts and hold `./raftpool`.
///
/// # Errors
/// When it cannot be prepared.
pub fn script(pool: &ClusterPool, binary: &Path) -> Result<Command> {
    let stand_in = pool.root().join("ssh");
    write_program(&stand_in, STAND_IN)?;
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut command = Command::new(repository.join("ops/bin/rolling-upgrade.sh"));
    command
        .env("RAFTPOOL_SSH", &stand_in)
        .env("RAFTPOOL_TEST_HOSTS", pool.root())
        .args(["--config", "pool.toml", "--program", "./raftpool"])
        .args(["--restart", RESTART, "--timeout", "60", "--binary"])
        .arg(binary);
    for member in pool.members() {
        let host = member.directory().strip_prefix(pool.root())?.display();
        command.arg(format!("{}={host}", member.id));
    }
    Ok(command)
}

/// Runs the script, and restarts every node that it wants to be restarted. `between` hears of each node
/// that has been.
///
/// # Errors
/// When the script cannot be run, or a node does not end or come up as it should.
pub async fn run_script(
    pool: &ClusterPool,
    mut command: Command,
    mut between: impl AsyncFnMut(&Member) -> Result<()>,
) -> Result<Output> {
    let mut script = tokio::task::spawn_blocking(move || command.output());
    let mut ticks = tokio::time::interval(Duration::from_millis(50));
    loop {
        tokio::select! {
            ended = &mut script => return Ok(ended??),
            _ = ticks.tick() => {}
        }
        for member in pool.members() {
            let asked = member.directory().join("restart");
            if asked.exists() {
                let name = member.process.name();
                ensure!(member.process.stop().await, "{name} ended badly");
                member.process.start(&[]).await?;
                std::fs::remove_file(asked)?;
                between(&member).await?;
            }
        }
    }
}

/// How long a miner was without a job.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Longest {
    /// From the end of a connection until the first job of the next one.
    pub without_job: Duration,
    /// From one job to the next, whatever lay between.
    pub between_jobs: Duration,
    /// Connections that ended.
    pub breaks: u32,
}

/// Miners that have one connection each, go to the next node when it ends, and do nothing but wait for
/// jobs.
pub struct JobWatch {
    stop: watch::Sender<bool>,
    miners: JoinSet<Longest>,
}

/// Longest wait for a connection with its first job before the next node is tried.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

impl JobWatch {
    /// Starts so many miners.
    pub fn start(pool: &Arc<ClusterPool>, miners: usize) -> Self {
        let (stop, stopped) = watch::channel(false);
        let mut set = JoinSet::new();
        for number in 0..miners {
            set.spawn(watch_jobs(pool.clone(), number, stopped.clone()));
        }
        Self { stop, miners: set }
    }

    /// Ends them, and says what each has seen at worst.
    pub async fn stop(mut self) -> Vec<Longest> {
        self.stop.send_replace(true);
        let mut all = Vec::new();
        while let Some(longest) = self.miners.join_next().await {
            all.extend(longest.ok());
        }
        all
    }
}

async fn watch_jobs(
    pool: Arc<ClusterPool>,
    number: usize,
    stopped: watch::Receiver<bool>,
) -> Longest {
    let mut longest = Longest::default();
    let (mut ended_at, mut job_at) = (None::<Instant>, None::<Instant>);
    let mut next = number;
    while !*stopped.borrow() {
        next += 1;
        let members = pool.members();
        let node = members[next % members.len()].process.stratum();
        let Some(node) = node else {
            // Not even listening: a miner's list has more.
            tokio::task::yield_now().await;
            continue;
        };
        let worker = format!("watch{number}");
        let connect = ScriptedMiner::connect(node, MINERS[0], &worker, "x");
        let connected = tokio::time::timeout(CONNECT_TIMEOUT, connect).await;
        let Ok(Ok(mut miner)) = connected else {
            tokio::time::sleep(Duration::from_millis(5)).await;
            continue;
        };
        let now = Instant::now();
        if let Some(ended_at) = ended_at {
            longest.without_job = longest.without_job.max(now - ended_at);
            longest.breaks += 1;
        }
        job_at.get_or_insert(now);
        while !*stopped.borrow() {
            match miner.read_within(Duration::from_millis(50)).await {
                Ok(Some(message)) if message["method"] == "mining.notify" => {
                    let now = Instant::now();
                    let before = job_at.replace(now).unwrap_or(now);
                    longest.between_jobs = longest.between_jobs.max(now - before);
                }
                Ok(_) => {}
                Err(_) => break,
            }
        }
        ended_at = Some(Instant::now());
    }
    longest
}
