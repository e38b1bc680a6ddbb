//! The RandomX hasher as a real process: results, seed changes, failures and sandboxes.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, mpsc};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use prometheus::{Registry, TextEncoder};
use raftpool_monero_randomx::{
    Algorithm, BLOB_BYTES_MAX, Hash, HashError, HasherPool, Launcher, Mode, Seed, Settings, Status,
};
use raftpool_tests::processes::{DEADLINE, executable};
use raftpool_tests::{environment, wait};
use rustix::process::{Pid, Signal, kill_process};

/// A job from monerod, and the nonces and hashes of two shares that XMRig 6.26.0 found for it.
const SEED: &str = "418015bb9ae982a1975da7d79277c2705727a56894ba0fb246adaabb1f4632e3";
const BLOB: &str = "101080b392d906418015bb9ae982a1975da7d79277c2705727a56894ba0fb246adaabb1f4632e3\
                    00000000ec0c7e4331dbe0265846aa53199aefab14ec381cd73be6d6348e48f025e0d0f301";
const SHARES: [(u8, &str); 2] = [
    (0x2f, "658fa1f6036740865de5b9dd157e9e2adda956bf5f15d6a751b700070ca2fd02"),
    (0xa5, "ad19d5fd70caa0d6f29bcf9d3788357ea0b05a5421aca312b67c6c353ba20100"),
];
const NONCE_OFFSET: usize = 39;

/// Sets `PR_SET_MDWE`, as systemd's `MemoryDenyWriteExecute` does, and runs its arguments.
const DENY_WRITE_EXECUTE: &str = "
import ctypes, os, sys
if ctypes.CDLL(None).prctl(65, *map(ctypes.c_ulong, (1, 0, 0, 0))): sys.exit(1)
os.execv(sys.argv[1], sys.argv[1:])";

pub(crate) fn seed() -> Seed {
    let mut seed = [0; 32];
    hex::decode_to_slice(SEED, &mut seed).expect("32 bytes");
    seed
}

pub(crate) fn hash(pool: &HasherPool, seed: &Seed, nonce: u8) -> Result<Hash, HashError> {
    let mut blob = hex::decode(BLOB).expect("hexadecimal digits");
    blob[NONCE_OFFSET] = nonce;
    pool.hash(Algorithm::RandomXV1, seed, &blob)
}

pub(crate) fn check_share(pool: &HasherPool, index: usize) -> Result<()> {
    let (nonce, expected) = SHARES[index % SHARES.len()];
    assert_eq!(hex::encode(hash(pool, &seed(), nonce)?), expected);
    Ok(())
}

pub(crate) fn child() -> Result<Launcher> {
    let mut command = Command::new(executable()?);
    command.arg("hasher");
    Ok(Launcher { socket: None, command })
}

pub(crate) fn start(
    launcher: Launcher,
    timeout: Duration,
    registry: &Registry,
) -> Result<HasherPool> {
    let settings = Settings { mode: Mode::Light, threads: 2, timeout };
    let pool = HasherPool::start(launcher, settings, registry)?;
    pool.set_seed(seed());
    Ok(pool)
}

pub(crate) async fn wait_for(
    pool: &HasherPool,
    condition: impl Fn(&Status) -> bool,
) -> Result<Status> {
    wait::until_ok("the hasher reaches the state", || async {
        let status = pool.status();
        ensure!(condition(&status), "{status:?}");
        Ok(status)
    })
    .await
}

pub(crate) async fn wait_for_exit(status: &Status) -> Result<()> {
    let path = format!("/proc/{}/stat", status.process_id.context("no process")?);
    wait::until("the hasher exits", DEADLINE, || async {
        let is_running = std::fs::read_to_string(&path).is_ok_and(|stat| !stat.contains(") Z "));
        Ok((!is_running).then_some(()))
    })
    .await
}

/// `SIGSTOP` takes effect only when the main thread runs. Until then, other threads can still hash.
pub(crate) async fn wait_for_stop(status: &Status) -> Result<()> {
    let path = format!("/proc/{}/stat", status.process_id.context("no process")?);
    wait::until("the hasher is stopped", DEADLINE, || async {
        let stat = std::fs::read_to_string(&path)?;
        Ok(stat.contains(") T ").then_some(()))
    })
    .await
}

pub(crate) fn signal(status: &Status, signal: Signal) -> Result<()> {
    let id = status.process_id.context("no process")?.try_into()?;
    Ok(kill_process(Pid::from_raw(id).context("process 0")?, signal)?)
}

fn has_metric(registry: &Registry, line: &str) -> Result<bool> {
    let text = TextEncoder::new().encode_to_string(&registry.gather())?;
    Ok(text.lines().any(|exported| exported == line))
}

#[tokio::test(flavor = "multi_thread")]
async fn previous_seed_stays_usable_and_unknown_seeds_are_rejected() -> Result<()> {
    let registry = Registry::new();
    let pool = start(child()?, DEADLINE, &registry)?;
    // More callers than hashing threads, all arriving before the hasher is ready.
    std::thread::scope(|scope| {
        let pool = &pool;
        for index in 0..4 {
            scope.spawn(move || check_share(pool, index).expect("a hash"));
        }
    });
    let (second, third) = ([2; 32], [3; 32]);
    assert_eq!(hash(&pool, &second, 0), Err(HashError::UnknownSeed));
    for blob in [Vec::new(), vec![0; BLOB_BYTES_MAX + 1]] {
        let result = pool.hash(Algorithm::RandomXV1, &seed(), &blob);
        assert_eq!(result, Err(HashError::InvalidBlob));
    }
    pool.hash(Algorithm::RandomXV1, &seed(), &[0; BLOB_BYTES_MAX])?;

    pool.prepare(second);
    wait_for(&pool, |status| status.ready_seeds == [seed(), second]).await?;
    pool.set_seed(second);
    assert_eq!(pool.status().ready_seeds, [second, seed()]);
    assert_ne!(hex::encode(hash(&pool, &second, SHARES[0].0)?), SHARES[0].1);
    check_share(&pool, 0)?;

    pool.set_seed(third);
    assert_eq!(hash(&pool, &seed(), 0), Err(HashError::UnknownSeed));
    let status = wait_for(&pool, |status| status.ready_seeds == [third, second]).await?;
    // Two caches of 256 MiB remain. Those of the first seed and the self-test have been freed.
    assert!((512..768).contains(&(status.resident_bytes >> 20)), "{status:?}");
    assert!(status.is_up && !status.is_fast && status.restarts == 0, "{status:?}");
    assert!(has_metric(&registry, "raftpool_hasher_seeds_ready 2")?);
    assert!(has_metric(&registry, r#"raftpool_hasher_requests_total{result="ok"} 7"#)?);
    drop(pool);
    wait_for_exit(&status).await
}

#[tokio::test(flavor = "multi_thread")]
async fn killed_hasher_fails_pending_requests_and_restarts_with_its_seeds() -> Result<()> {
    let registry = Registry::new();
    let pool = Arc::new(start(child()?, DEADLINE, &registry)?);
    pool.prepare([2; 32]);
    let status = wait_for(&pool, |status| status.ready_seeds.len() == 2).await?;
    // A stopped hasher keeps the request pending until the kill.
    signal(&status, Signal::STOP)?;
    wait_for_stop(&status).await?;
    let (sender, thread) = mpsc::channel();
    let caller = std::thread::spawn({
        let pool = Arc::clone(&pool);
        move || {
            let _ = sender.send(std::fs::read_link("/proc/thread-self"));
            hash(&pool, &seed(), 0)
        }
    });
    let stat = Path::new("/proc").join(thread.recv()??).join("stat");
    wait::until("the caller waits for the response", DEADLINE, || async {
        Ok(std::fs::read_to_string(&stat)?.contains(") S ").then_some(()))
    })
    .await?;
    signal(&status, Signal::KILL)?;
    assert_eq!(caller.join().ok(), Some(Err(HashError::ChildFailed)));

    check_share(&pool, 0)?;
    let status = wait_for(&pool, |status| status.ready_seeds == [seed(), [2; 32]]).await?;
    let error = status.last_error.context("no error")?;
    assert!(error.contains("SIGKILL") && status.restarts > 0, "{error}");
    let restarts = format!("raftpool_hasher_restarts_total {}", status.restarts);
    assert!(has_metric(&registry, &restarts)?);
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hasher_that_cannot_start_is_retried_and_requests_time_out() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let command = Command::new(directory.path().join("missing"));
    let launcher = Launcher { socket: None, command };
    let pool = start(launcher, Duration::from_millis(50), &Registry::new())?;
    assert_eq!(hash(&pool, &seed(), 0), Err(HashError::NotReady));
    let status = wait_for(&pool, |status| status.restarts >= 2).await?;
    let error = status.last_error.context("no error")?;
    assert!(!status.is_up && error.starts_with("cannot start the hasher"), "{error}");
    Ok(())
}

/// Starts a hasher for each connection, as `raftpool-hasher.socket` does.
struct Activator(Child);

impl Activator {
    async fn start(socket: &Path) -> Result<Self> {
        let child = Command::new("systemd-socket-activate")
            .args(["--accept", "--inetd", "--listen"])
            .arg(socket)
            .arg(executable()?)
            .arg("hasher")
            .stdin(Stdio::null())
            .spawn()
            .context("run systemd-socket-activate; `make test-tools` installs systemd")?;
        let activator = Self(child);
        wait::until_true("the socket exists", || async { Ok(socket.exists()) }).await?;
        Ok(activator)
    }
}

impl Drop for Activator {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn denying_write_execute(program: PathBuf) -> Command {
    let mut command = Command::new("/usr/bin/python3");
    command.args(["-c", DENY_WRITE_EXECUTE]).arg(program);
    command
}

#[tokio::test(flavor = "multi_thread")]
async fn hardened_node_uses_jit_service_or_falls_back_to_interpreter() -> Result<()> {
    if !denying_write_execute("/bin/true".into()).status()?.success() {
        return environment::cannot_run("the kernel has no PR_SET_MDWE (Linux 6.3)");
    }
    let directory = tempfile::tempdir()?;
    let socket = directory.path().join("hasher.sock");
    let start_hardened = || {
        let mut command = denying_write_execute(executable()?);
        command.arg("hasher");
        let socket = Some(socket.clone());
        start(Launcher { socket, command }, DEADLINE, &Registry::new())
    };

    let pool = start_hardened()?;
    check_share(&pool, 0)?;
    let status = pool.status();
    // Three attempts to reach the missing service, and no crash of the child.
    assert!(!status.is_jit && status.restarts == 3, "{status:?}");
    drop(pool);

    let _activator = Activator::start(&socket).await?;
    let pool = start_hardened()?;
    check_share(&pool, 1)?;
    let status = pool.status();
    assert!(status.is_jit, "{status:?}");
    // The pool cannot kill this hasher, so it must exit because its connection closes.
    drop(pool);
    wait_for_exit(&status).await
}

#[test]
fn benchmark_prints_rates_and_hasher_requires_a_socket() -> Result<()> {
    let run = |arguments: &str| -> Result<_> {
        let mut command = Command::new(executable()?);
        Ok(command.args(arguments.split(' ')).stdin(Stdio::null()).output()?)
    };
    let output = run("hasher bench --mode light --seconds 1 --threads 1")?;
    ensure!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout)?;
    for label in ["bare library:", "hasher process:", "ratio:", "resident memory:"] {
        let value =
            text.lines().find_map(|line| line.strip_prefix(label)?.split_whitespace().next());
        ensure!(value.context(label)?.parse::<f64>()? > 0.0, "{text}");
    }

    let output = run("hasher")?;
    let error = String::from_utf8(output.stderr)?;
    ensure!(!output.status.success() && error.contains("expected a Unix socket"), "{error}");
    Ok(())
}
