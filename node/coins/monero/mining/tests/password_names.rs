//! The mining server does not repeat a password that names a worker (guarantee P20).

use raftpool_ledger::cluster;
use raftpool_ledger::view::LedgerView;
use raftpool_testkit::eventually;
use raftpool_xelis_testkit::mistakes::{Setups, Software};
use serde_json::{Value, json};

use crate::harness::{MINER, Pool, Socket, assert_error};

const SECRET: &str = "Tr0ub4dor-2024";

struct Rig {
    socket: Socket,
    login: Value,
}

impl Rig {
    async fn log_in(pool: &Pool, suffix: &str, password: &str) -> Self {
        let mut socket = pool.socket().await;
        let params = json!({"login": format!("{MINER}{suffix}+1"), "pass": password});
        let login = socket.call("login", params).await;
        Self { socket, login }
    }

    async fn submit(&mut self, nonce: &str) -> Value {
        let session = &self.login["result"];
        let params =
            json!({"id": session["id"], "job_id": session["job"]["job_id"], "nonce": nonce});
        self.socket.call("submit", params).await
    }

    async fn mine(&mut self, nonce: u32) {
        let response = self.submit(&hex::encode(nonce.to_le_bytes())).await;
        assert_eq!(response["result"]["status"], "OK", "{response}");
    }
}

fn sessions(pool: &Pool) -> Vec<String> {
    pool.server.sessions_of(MINER).into_iter().map(|session| session.worker).collect()
}

#[tokio::test]
async fn secret_after_the_name_and_a_slash_is_discarded() {
    let pool = Pool::start().await;
    for (nonce, separator) in (1..).zip([".", "/", "+"]) {
        let mut rig = Rig::log_in(&pool, &format!("{separator}rig7/{SECRET}"), "x").await;
        rig.mine(nonce).await;
    }
    assert_eq!(pool.credited("rig7"), 3);
}

#[tokio::test]
async fn rig_is_credited_under_its_shortened_name() {
    let pool = Pool::start().await;
    let mut secret = Rig::log_in(&pool, "", SECRET).await;
    secret.mine(1).await;
    let mut named = Rig::log_in(&pool, ".rig1", "x").await;
    named.mine(1).await;
    secret.mine(2).await;
    named.mine(2).await;
    let mut new = Rig::log_in(&pool, "", "rig2").await;
    assert_eq!(sessions(&pool), ["***4~1", "rig1", "***2"]);
    new.mine(1).await;
    let expected = ["***4~1", "rig1", "***2~2"];
    assert_eq!(sessions(&pool), expected);
    assert_eq!(expected.map(|name| pool.credited(name)), [2, 2, 1]);
}

#[tokio::test]
async fn rig_without_a_valid_share_is_banned_under_its_shortened_name() {
    let setups = Setups::new(Software::Monero, MINER);
    let pool = Pool::start().await;
    let mut rig = Rig::log_in(&pool, "", SECRET).await;
    for attempt in 0.. {
        let response = rig.submit("not a nonce").await.to_string();
        assert!(attempt < 1_000 && !response.contains(SECRET), "{response}");
        if response.contains("is banned") {
            break;
        }
    }
    let bans = || cluster::read(&*pool.cluster, |state| LedgerView::new(state).bans(None, 9, 0));
    eventually("the ban is in the ledger", || !bans().unwrap().is_empty()).await;
    assert_error(&Rig::log_in(&pool, "", SECRET).await.login, "worker ***4 is banned");
    let rejections = pool.server.worker_rejections(MINER);
    assert_eq!(rejections[0].worker, "***4");
    let of_source = pool.server.source_rejections(pool.address().ip());
    let all = format!("{:?} {rejections:?} {of_source:?} {:?}", bans(), pool.server.local_bans());
    assert!(!all.contains(SECRET), "{all}");
    let log = setups.log();
    assert!(log.contains("worker=\"***4\"") && !log.contains(SECRET), "{log}");
}
