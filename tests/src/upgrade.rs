//! Support for upgrade tests: binaries and fixtures of earlier releases, the rolling upgrade
//! script, and miners that watch for jobs during an upgrade.

use std::collections::BTreeMap;
use std::io::{Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use raftpool_testkit::is_updating;
use tempfile::TempDir;
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::cluster::{ClusterPool, Member};
use crate::miner::ScriptedMiner;
use crate::processes::{DEADLINE, MINERS, executable};
use crate::{environment, wait};

/// An earlier release. Each has recorded data, and the tests run only the previous one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Release {
    /// 0.1.0, the first commit in `tests/earlier-releases`.
    First,
    /// 0.2.0, the second commit in `tests/earlier-releases`.
    Second,
    /// 0.3.0, the third commit in `tests/earlier-releases`.
    Third,
    /// 0.4.0, the fourth commit in `tests/earlier-releases`.
    Fourth,
    /// 0.5.0, the fifth commit in `tests/earlier-releases`.
    Fifth,
    /// 0.6.0, the sixth commit in `tests/earlier-releases`.
    Sixth,
    /// 0.7.0, the seventh commit in `tests/earlier-releases`.
    Seventh,
    /// 0.8.0, the eighth commit in `tests/earlier-releases`.
    Eighth,
    /// 0.9.0, the ninth commit in `tests/earlier-releases`.
    Ninth,
    /// 0.10.0, the tenth commit in `tests/earlier-releases`.
    Tenth,
    /// 0.11.0, the commit in `tests/previous-release`.
    Previous,
}

impl Release {
    /// Every release, oldest first.
    pub const ALL: [Self; 11] = [
        Self::First,
        Self::Second,
        Self::Third,
        Self::Fourth,
        Self::Fifth,
        Self::Sixth,
        Self::Seventh,
        Self::Eighth,
        Self::Ninth,
        Self::Tenth,
        Self::Previous,
    ];

    /// Returns the version as it appears in the changelog.
    pub fn version(self) -> &'static str {
        match self {
            Self::First => "0.1.0",
            Self::Second => "0.2.0",
            Self::Third => "0.3.0",
            Self::Fourth => "0.4.0",
            Self::Fifth => "0.5.0",
            Self::Sixth => "0.6.0",
            Self::Seventh => "0.7.0",
            Self::Eighth => "0.8.0",
            Self::Ninth => "0.9.0",
            Self::Tenth => "0.10.0",
            Self::Previous => "0.11.0",
        }
    }

    /// Returns the highest command version that the release supports.
    pub fn command_version(self) -> u32 {
        match self {
            Self::First => 2,
            Self::Second => 3,
            Self::Third => 11,
            Self::Fourth => 12,
            Self::Fifth => 13,
            Self::Sixth => 14,
            Self::Seventh => 15,
            Self::Eighth => 16,
            Self::Ninth => 17,
            Self::Tenth => 18,
            Self::Previous => 19,
        }
    }

    /// Returns the release's binary. Fails if it has not been built.
    pub fn program(self) -> Result<PathBuf> {
        self.binary("raftpool")
    }

    /// Like [`Self::program`], but returns `raftpool-under-test`, whose clock a test can set. It is
    /// only built for the previous release.
    pub fn program_under_test(self) -> Result<PathBuf> {
        self.binary("raftpool-under-test")
    }

    fn binary(self, name: &str) -> Result<PathBuf> {
        let commit = self.commit()?;
        let cache = match std::env::var_os("RAFTPOOL_CACHE") {
            Some(cache) => PathBuf::from(cache),
            None => {
                Path::new(&std::env::var_os("HOME").context("no HOME")?).join(".cache/raftpool")
            }
        };
        let program = cache.join(format!("previous-{commit}/{name}"));
        if program.is_file() {
            return Ok(program);
        }
        environment::cannot_run(&format!(
            "it needs {}; run `ops/setup/previous-release.sh {commit}`",
            program.display()
        ))
    }

    /// Returns whether `UPDATE_EXPECT` is set and the fixture is missing. Existing fixtures are
    /// never replaced.
    pub fn needs_recording(self, name: &str) -> bool {
        is_updating() && !self.fixture(name).exists()
    }

    /// Returns the release's binary if the fixture [needs recording](Self::needs_recording).
    pub fn program_to_record(self, name: &str) -> Result<Option<PathBuf>> {
        if !self.needs_recording(name) {
            return Ok(None);
        }
        self.program().map(Some)
    }

    /// Reads a fixture, decompressing it if its name ends in `.gz`.
    pub fn read_fixture(self, name: &str) -> Result<Vec<u8>> {
        let file = self.fixture(name);
        let bytes = std::fs::read(&file)
            .with_context(|| format!("read {}; UPDATE_EXPECT=1 records it", file.display()))?;
        if !name.ends_with(".gz") {
            return Ok(bytes);
        }
        let mut content = Vec::new();
        GzDecoder::new(bytes.as_slice()).read_to_end(&mut content)?;
        Ok(content)
    }

    /// Writes a fixture, compressing it if its name ends in `.gz`.
    pub fn write_fixture(self, name: &str, content: &[u8]) -> Result<()> {
        std::fs::create_dir_all(self.fixture(""))?;
        let mut file = std::fs::File::create(self.fixture(name))?;
        if !name.ends_with(".gz") {
            return Ok(file.write_all(content)?);
        }
        let mut encoder = GzEncoder::new(file, Compression::best());
        encoder.write_all(content)?;
        Ok(encoder.try_finish()?)
    }

    fn fixture(self, name: &str) -> PathBuf {
        let released = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/released");
        released.join(self.version()).join(name)
    }

    /// Returns the release's commit hash.
    pub fn commit(self) -> Result<&'static str> {
        let lists = [include_str!("../earlier-releases"), include_str!("../previous-release")];
        let lines = lists.into_iter().flat_map(str::lines);
        let commit = lines.filter(|line| !line.starts_with('#')).nth(self as usize);
        commit.with_context(|| format!("no commit is named for {self:?}"))
    }
}

/// Runs a command such as `pool apply --yes` with a released CLI, and returns its stdout. The
/// configuration file is inserted after the first two arguments.
pub fn run_cli_with(program: &Path, command: &str, config: &Path) -> Result<String> {
    let args: Vec<&str> = command.split(' ').collect();
    let (name, options) = args.split_at_checked(2).context("expected two words")?;
    let output = Command::new(program)
        .args(name)
        .arg(config)
        .args(options)
        .env("SUDO_USER", "operator")
        .stdin(Stdio::null())
        .output()?;
    ensure!(output.status.success(), "{command}: {output:?}");
    Ok(String::from_utf8(output.stdout)?)
}

/// Small installable files for an earlier release and the current build. The upgrade script hashes
/// every file that it installs or replaces, which takes most of a minute for a debug binary on a
/// busy machine.
pub struct UpgradeBinaries {
    /// Runs the earlier release.
    pub old: PathBuf,
    /// Runs the current build.
    pub new: PathBuf,
    _directory: TempDir,
}

impl UpgradeBinaries {
    /// Creates wrapper scripts that execute the binaries in place.
    pub fn launchers(old: &Path) -> Result<Self> {
        Self::create(old, write_launcher)
    }

    /// Creates stripped binaries, as in the Debian package. Unlike a script, a running binary
    /// cannot be overwritten in place.
    pub fn stripped(old: &Path) -> Result<Self> {
        Self::create(old, |binary, file| {
            let status = Command::new("strip").arg("-o").args([file, binary]).status();
            let status = status.context("run strip")?;
            ensure!(status.success(), "strip {}: {status}", binary.display());
            Ok(())
        })
    }

    fn create(binary: &Path, write: impl Fn(&Path, &Path) -> Result<()>) -> Result<Self> {
        let directory = tempfile::tempdir()?;
        let [old, new] = ["old", "new"].map(|name| directory.path().join(name));
        write(binary, &old)?;
        write(&executable()?, &new)?;
        Ok(Self { old, new, _directory: directory })
    }
}

/// Replacement for ssh that treats a node's directory as its host and runs the command there.
pub const FAKE_SSH: &str =
    "#!/bin/sh\ncd \"$RAFTPOOL_TEST_HOSTS/$1\" && shift && exec sh -c \"$*\"\n";
/// Restart command that signals the test to restart the node, in place of systemd, and waits until
/// it has.
const RESTART: &str = "touch restart && while [ -e restart ]; do sleep 0.1; done";

/// Writes an executable file.
pub fn write_program(file: &Path, text: &str) -> Result<()> {
    std::fs::write(file, text)?;
    std::fs::set_permissions(file, std::fs::Permissions::from_mode(0o755))?;
    Ok(())
}

/// Writes a script to `file` that executes `binary` in place.
pub fn write_launcher(binary: &Path, file: &Path) -> Result<()> {
    write_program(file, &format!("#!/bin/sh\nexec '{}' \"$@\"\n", binary.display()))
}

/// Builds a `rolling-upgrade.sh` command for all nodes of a pool. Each node's directory acts as its
/// host and contains `./raftpool`.
pub fn script(pool: &ClusterPool, binary: &Path) -> Result<Command> {
    let fake_ssh = pool.root().join("ssh");
    write_program(&fake_ssh, FAKE_SSH)?;
    let repository = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut command = Command::new(repository.join("ops/bin/rolling-upgrade.sh"));
    command
        .env("RAFTPOOL_SSH", &fake_ssh)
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

/// Runs the script and restarts nodes when it requests it. Calls `after_restart` for each restarted
/// node.
pub async fn run_script(
    pool: &ClusterPool,
    command: Command,
    after_restart: impl AsyncFnMut(&Member) -> Result<()>,
) -> Result<Output> {
    run_script_with(pool, command, async |_| Ok(()), after_restart).await
}

/// Like [`run_script`], but also calls `while_stopped` between a node's stop and start, while the
/// script waits.
pub async fn run_script_with(
    pool: &ClusterPool,
    command: Command,
    mut while_stopped: impl AsyncFnMut(&Member) -> Result<()>,
    after_restart: impl AsyncFnMut(&Member) -> Result<()>,
) -> Result<Output> {
    let restart = async |member: &Member| {
        let name = member.process.name();
        ensure!(member.process.stop().await, "{name} did not stop cleanly");
        while_stopped(member).await?;
        member.process.start(&[]).await
    };
    run_script_restarting(pool, command, restart, after_restart).await
}

/// Like [`run_script`], but leaves the restart of each node to `restart`.
pub async fn run_script_restarting(
    pool: &ClusterPool,
    mut command: Command,
    mut restart: impl AsyncFnMut(&Member) -> Result<()>,
    mut after_restart: impl AsyncFnMut(&Member) -> Result<()>,
) -> Result<Output> {
    let mut script = tokio::task::spawn_blocking(move || command.output());
    let mut ticks = tokio::time::interval(Duration::from_millis(50));
    loop {
        tokio::select! {
            ended = &mut script => return Ok(ended??),
            _ = ticks.tick() => {}
        }
        for member in pool.members() {
            let restart_marker = member.directory().join("restart");
            if restart_marker.exists() {
                restart(&member).await?;
                std::fs::remove_file(restart_marker)?;
                after_restart(&member).await?;
            }
        }
    }
}

/// A miner's observations of its node.
#[derive(Debug, Clone, Copy, Default)]
struct MinerState {
    is_connected: bool,
    templates: u64,
    disconnects: u64,
}

/// One miner per node, which only waits for jobs and always reconnects to the same node.
pub struct JobWatch {
    /// Per node: its miner's state, and the number of disconnects explained by stops.
    miners: BTreeMap<u64, (watch::Receiver<MinerState>, u64)>,
    _tasks: JoinSet<Result<()>>,
}

impl JobWatch {
    /// Connects the miners and waits for jobs. The chain must be advancing.
    pub async fn start(pool: &ClusterPool) -> Result<Self> {
        let (mut miners, mut tasks) = (BTreeMap::new(), JoinSet::new());
        for member in pool.members() {
            let (sender, seen) = watch::channel(MinerState::default());
            miners.insert(member.id, (seen, 0));
            tasks.spawn(watch_jobs(member, sender));
        }
        let mut watch = Self { miners, _tasks: tasks };
        watch.check(None).await?;
        Ok(watch)
    }

    /// Checks that every node other than `stopped` sends new templates and has not disconnected its
    /// miner since its own last stop. The miner of `stopped` must have been disconnected.
    pub async fn check(&mut self, stopped: Option<u64>) -> Result<()> {
        for (id, (seen, expected)) in &mut self.miners {
            let before = *seen.borrow();
            let is_stopped = stopped == Some(*id);
            // Wait for two templates, because the first may already have been in flight.
            let reached = seen.wait_for(|now| {
                if is_stopped { !now.is_connected } else { now.templates >= before.templates + 2 }
            });
            let now = *tokio::time::timeout(DEADLINE, reached)
                .await
                .with_context(|| format!("the miner of node {id} is stuck at {before:?}"))??;
            ensure!(
                (now.disconnects > *expected) == is_stopped,
                "the miner of node {id} saw {now:?} while {stopped:?} was stopped"
            );
            *expected = now.disconnects;
        }
        Ok(())
    }
}

async fn watch_jobs(member: Arc<Member>, seen: watch::Sender<MinerState>) -> Result<()> {
    loop {
        let mut miner = wait::until("the node serves miners", Duration::MAX, || async {
            let node = member.process.stratum().context("no listener")?;
            let miner = ScriptedMiner::connect(node, MINERS[0], "watch", "x");
            miner.await.map(Some)
        })
        .await?;
        seen.send_modify(|seen| seen.is_connected = true);
        let work_hash = |miner: &ScriptedMiner| miner.job.as_ref().map(|job| job[2].clone());
        let mut previous = work_hash(&miner);
        while miner.read_within(DEADLINE).await.is_ok() {
            if work_hash(&miner) != previous {
                previous = work_hash(&miner);
                seen.send_modify(|seen| seen.templates += 1);
            }
        }
        seen.send_modify(|seen| {
            seen.is_connected = false;
            seen.disconnects += 1;
        });
    }
}
