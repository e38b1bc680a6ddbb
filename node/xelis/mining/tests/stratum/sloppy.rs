//! How the pool handles buggy or misconfigured miners and proxies.

use raftpool_stratum::{Encryption, Protocol, StratumConfig};
use raftpool_xelis_mining::{GETWORK, XATUM};
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::arrivals::{proxied, proxy_header};
use crate::emulators::{Answer, Emulator, Kind, Wire};
use crate::harness::tls::*;
use crate::harness::*;

/// Returns the next `mining.print` message.
async fn told(client: &mut Client) -> String {
    loop {
        let line = client.line().await;
        if line["method"] == "mining.print" {
            return line["params"][1].as_str().unwrap().to_owned();
        }
    }
}

async fn submit_as(client: &mut Client, sender: &str, id: u64, nonce: u64) -> Value {
    let job = client.job.clone().unwrap().id;
    let params = json!([sender, job, format!("{nonce:016x}")]);
    let share = json!({"id": id, "method": "mining.submit", "params": params});
    client.send(&share.to_string()).await;
    client.answer(id).await
}

/// Covers the login, jobs in quick succession and interleaved responses, over TCP and TLS.
#[tokio::test]
async fn a_miner_that_keeps_one_line_of_each_read_mines() {
    let pool = Pool::one_port().await;
    for (number, protection) in [(1, Protection::Plain), (2, Protection::Tls)] {
        let wire: Box<dyn Wire> = Box::new(pool.wire(protection).await);
        let name = format!("tnn-{protection:?}");
        // Fix the difficulty, because at this share rate it would soon be too high for a test.
        let user = format!("{MINER}+1");
        let miner = Emulator::login(Kind::TnnMiner2026, wire, &user, &name);
        let mut miner = miner.await.unwrap();
        for height in 0..5 {
            pool.new_template(template(100 + number * 10 + height));
            let works = async {
                miner.next_job().await.unwrap();
                miner.share(true).await
            };
            let answer = tokio::time::timeout(DEADLINE, works).await;
            let answer = answer.expect("it has difficulty and job in time");
            assert_eq!(answer, Ok(Answer::Accepted), "{name}");
        }
        let worker = pool.ledger_worker(MINER, &name).unwrap();
        assert_eq!(worker.shares, 5);
    }
}

#[tokio::test]
async fn all_other_miners_get_their_first_lines_at_once() {
    let pool = Pool::start().await;
    let mut miner = TcpStream::connect(pool.address()).await.unwrap();
    let subscribe = json!({"id": 1, "method": "mining.subscribe", "params": ["test/1.0"]});
    let authorize = json!({"id": 2, "method": "mining.authorize", "params": [MINER, "w", "x"]});
    for request in [subscribe, authorize] {
        miner.write_all(format!("{request}\n").as_bytes()).await.unwrap();
        let mut piece = [0; 4_096];
        let read = tokio::time::timeout(DEADLINE, miner.read(&mut piece));
        let read = read.await.expect("an answer in time").unwrap();
        let lines = String::from_utf8_lossy(&piece[..read]).lines().count();
        let expected = if request["id"] == 1 { 1 } else { 3 };
        assert_eq!(lines, expected, "the answer, the difficulty and the job");
    }
}

#[tokio::test]
async fn a_share_for_another_address_is_refused_and_booked_to_nobody() {
    let pool = Pool::start().await;
    let mut client = pool.miner(&format!("{MINER}.rig1"), "x").await;
    assert_eq!(refusal(&client.authorize(OTHER_MINER, "x").await).0, 24);
    for (id, sender) in [
        (10, format!("{OTHER_MINER}.friend")),
        (11, format!(" {OTHER_MINER}+5/friend")),
        (12, OTHER_MINER.to_owned()),
        (13, format!("{OTHER_MINER}x")),
        (14, format!("{MINER}x")),
    ] {
        let answer = submit_as(&mut client, &sender, id, id).await;
        assert_refused(&answer, 24, "another address");
    }
    assert!(pool.ledger_miner(MINER).is_none() && pool.ledger_miner(OTHER_MINER).is_none());
    let own = [
        MINER,
        "rig1",
        "",
        "worker",
        "xel:rig",
        &format!("{MINER}.rig1+5"),
        &format!("{MINER}_rig1"),
    ]
    .map(str::to_owned);
    for (id, sender) in (20..).zip(&own) {
        assert!(is_accepted(&submit_as(&mut client, sender, id, id).await), "{sender}");
    }
    let worker = pool.ledger_worker(MINER, "rig1").unwrap();
    assert_eq!(worker.shares, own.len() as u64);
}

#[tokio::test]
async fn a_miner_with_several_rigs_on_a_connection_is_told_that_they_are_one_worker() {
    let pool = Pool::start().await;
    let mut client = pool.miner(&format!("{MINER}.rig1"), "x").await;
    let rig2 = format!("{MINER}.rig2");
    let authorize = json!({"id": 7, "method": "mining.authorize", "params": [rig2, "x"]});
    client.send(&authorize.to_string()).await;
    assert_eq!(client.answer(7).await, json!({"id": 7, "result": true}));
    let words = told(&mut client).await;
    assert!(words.contains("\"rig2\"") && words.contains("\"rig1\""), "{words}");

    // A miner that does not authorize its rigs is warned once, at the first share from another rig.
    let mut client = pool.miner(&format!("{MINER}.rig1"), "x").await;
    let job = client.job.clone().unwrap().id;
    for (id, nonce) in [(8, 1), (9, 2)] {
        let params = json!([rig2, job, format!("{nonce:016x}")]);
        let share = json!({"id": id, "method": "mining.submit", "params": params});
        client.send(&share.to_string()).await;
    }
    let (mut told, mut answered) = (0, 0);
    while answered < 2 {
        let line = client.line().await;
        told += usize::from(line["method"] == "mining.print");
        answered += usize::from(line["result"] == true);
    }
    assert_eq!(told, 1);
    assert!(pool.ledger_worker(MINER, "rig2").is_none());
}

#[tokio::test]
async fn a_mail_address_is_booked_nowhere() {
    let pool = Pool::start().await;
    for (number, mail) in
        ["/anna@mail.example", ".anna@mail.example", "/anna%40mail.example"].iter().enumerate()
    {
        let mut client = pool.miner(&format!("{MINER}.rig{number}{mail}"), "x").await;
        assert!(is_accepted(&client.share(number as u64).await));
    }
    let _getwork = pool.getwork_miner(MINER, "rig7%2Fanna@mail.example").await;
    let sessions = pool.server.sessions();
    let names: Vec<_> = sessions.iter().map(|session| &*session.worker).collect();
    assert_eq!(names, ["rig7"], "the others have left");
    let workers = pool.read(|view| view.workers(MINER, None, 10));
    let names: Vec<_> = workers.iter().map(|worker| &*worker.name).collect();
    assert_eq!(names, ["rig0", "rig1", "rig2"]);
}

#[tokio::test]
async fn rigs_with_any_names_are_workers_of_their_own_and_told_their_names() {
    let pool = Pool::configured(|config| config.bans.shares_min = 3).await;
    let mut clients = Vec::new();
    for name in ["Гараж", "Чердак", "rig#5", "rig(5)"] {
        let mut client = pool.connect().await;
        client.login(&format!("{MINER}.{name}"), "x").await;
        let words = told(&mut client).await;
        let booked = words.split('"').nth(1).unwrap().to_owned();
        let worker = pool.server.sessions().pop().unwrap().worker;
        assert_eq!(booked, worker, "{name}");
        clients.push(client);
    }
    // One rig sends only garbage, and only that rig is banned.
    let mut bad = clients.remove(0);
    for _ in 0..3 {
        bad.send(r#"{"id":9,"method":"mining.submit","params":["w","zz","1"]}"#).await;
    }
    bad.assert_closed_with("banned").await;
    for (nonce, client) in clients.iter_mut().enumerate() {
        pool.new_template(template(101 + nonce as u64));
        let job = client.next_job().await;
        assert!(is_accepted(&client.submit(&job.id, nonce as u64).await));
    }
    assert_eq!(pool.read(|view| view.workers(MINER, None, 10)).len(), 3);
}

#[tokio::test]
async fn a_difficulty_is_what_was_meant_or_the_miner_is_told() {
    let pool = Pool::start().await;
    pool.new_template(template(101));
    for (user, password) in [
        (MINER.to_owned(), "d=5,000"),
        (MINER.to_owned(), "d=5k"),
        (MINER.to_owned(), "d = 5000"),
        (format!("{MINER}+5k"), "x"),
    ] {
        let client = pool.miner(&user, password).await;
        assert_eq!(client.difficulty, 5_000, "{user} {password}");
    }
    for worker in ["rig+5k", "rig?d=5,000", "rig?diff=5%20000"] {
        let client = pool.getwork_miner(MINER, worker).await;
        assert_eq!(client.job.unwrap().difficulty, 5_000, "{worker}");
    }
    let mut client = pool.connect().await;
    client.login(MINER, "d=much").await;
    assert!(told(&mut client).await.contains("\"much\""));

    let pool =
        Pool::with(StratumConfig { minimum_difficulty: 100, starting_difficulty: 100, ..config() })
            .await;
    let mut client = pool.connect().await;
    client.login(MINER, "d=5").await;
    let words = told(&mut client).await;
    assert!(words.contains('5') && words.contains("100"), "{words}");
}

/// Miners pass on names in the system's legacy code page.
#[tokio::test]
async fn a_line_that_is_not_utf_8_is_read_all_the_same() {
    let pool = Pool::start().await;
    for name in [&b"\xc3\xe0\xf0\xe0\xe6"[..], b"\xd7\xe5\xf0\xe4\xe0\xea"] {
        let mut client = pool.connect().await;
        client
            .send(r#"{"id":1,"method":"mining.subscribe","params":["SRBMiner-MULTI/2.8"]}"#)
            .await;
        let mut line = br#"{"id":2,"method":"mining.authorize","params":[""#.to_vec();
        line.extend_from_slice(MINER.as_bytes());
        line.push(b'.');
        line.extend_from_slice(name);
        line.extend_from_slice(b"\",\"x\"]}\n");
        client.send_bytes(&line).await;
        client.next_job().await;
        assert!(is_accepted(&client.share(1).await));
    }
    assert_eq!(pool.read(|view| view.workers(MINER, None, 10)).len(), 2);
}

/// Covers every protocol, every encryption mode and both header versions.
#[tokio::test]
async fn a_proxy_that_is_not_listed_is_told_why_and_never_banned() {
    let files = Files::new();
    let mut config = over_tls(Encryption::Plain, &files);
    config.listeners.clear();
    for encryption in [Encryption::Plain, Encryption::Both, Encryption::Tls] {
        for speaks in [Protocol::STRATUM, XATUM, GETWORK] {
            config.listeners.push(listener(speaks, encryption));
        }
    }
    config.bans.garbage_per_ip = 2;
    let pool = Pool::with(config).await;
    let old = b"PROXY TCP4 203.0.113.7 127.0.0.1 4444 5077\r\n".to_vec();
    let mut count = 0.0;
    for header in [proxy_header([203, 0, 113, 7]), old] {
        for address in pool.server.local_addresses() {
            let mut proxy = TcpStream::connect(address).await.unwrap();
            proxy.write_all(&header).await.unwrap();
            proxy.write_all(b"{\"id\":1}\n").await.unwrap();
            said(&mut proxy).await;
            count += 1.0;
            pool.until_disconnects("unlisted_proxy", count).await;
        }
    }
    assert_eq!(pool.server.local_bans(), []);
    pool.miner(MINER, "x").await;
}

#[tokio::test]
async fn a_listed_proxy_with_an_old_header_is_told_so() {
    let pool = proxied(|_| {}).await;
    let mut proxy = pool.connect().await;
    proxy.send("PROXY TCP4 203.0.113.7 127.0.0.1 4444 5077\r").await;
    proxy.assert_closed_with("version 1").await;
}
