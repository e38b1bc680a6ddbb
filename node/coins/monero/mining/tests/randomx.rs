//! Tests share verification with the real RandomX in light mode.

use std::os::unix::net::UnixListener;
use std::process::Command;
use std::sync::Arc;
use std::time::Duration;

use raftpool_monero_chain::Difficulty;
use raftpool_monero_mining::Hasher;
use raftpool_monero_mining::miner::Miner;
use raftpool_monero_randomx::{Algorithm, HasherPool, Launcher, Mode, Settings};

use crate::harness::{CONVERSATIONS, MINER, Pool, assert_rejected, decode_hex, parse_conversation};

/// Creates a hasher whose service runs on a thread of this process.
fn hasher(directory: &std::path::Path) -> Arc<dyn Hasher> {
    let path = directory.join("hasher");
    let listener = UnixListener::bind(&path).unwrap();
    std::thread::spawn(move || {
        raftpool_monero_randomx::serve(&listener.accept().unwrap().0, || {})
    });
    let launcher = Launcher { socket: Some(path), command: Command::new("false") };
    let settings = Settings { mode: Mode::Light, threads: 1, timeout: Duration::from_secs(60) };
    Arc::new(HasherPool::start(launcher, settings, &prometheus::Registry::new()).unwrap())
}

#[tokio::test]
async fn randomx_verifies_recorded_and_mined_shares() {
    let directory = tempfile::tempdir().unwrap();
    let hasher = hasher(directory.path());
    for conversation in CONVERSATIONS {
        let lines = parse_conversation(conversation);
        let (job, share) = (&lines[1].1["result"]["job"], &lines[2].1["params"]);
        let seed: [u8; 32] = decode_hex(&job["seed_hash"]).try_into().unwrap();
        let mut blob = decode_hex(&job["blob"]);
        blob[39..43].copy_from_slice(&decode_hex(&share["nonce"]));
        hasher.set_seed(seed);
        let hash = hasher.hash(Algorithm::RandomXV1, &seed, &blob).unwrap();
        assert_eq!(hash.to_vec(), decode_hex(&share["result"]));
        assert!(Difficulty::new(50).unwrap().is_met_by(&hash));
    }

    let pool = Pool::start_with(|_, monero| monero.hasher = hasher.clone()).await;
    let login = format!("{MINER}.rig+2");
    let miner = Miner::connect(pool.address(), &login, Some(hasher)).await;
    let mut miner = miner.unwrap();
    miner.mine_share().await.unwrap();
    let mut forged = miner.find_share().await.unwrap();
    forged.result = Some([0; 32]);
    assert_rejected(miner.submit(&forged).await, "wrong result");
    assert_eq!(pool.credited("rig"), 1);
}
