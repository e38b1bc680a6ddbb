//! How the pool handles buggy or misconfigured miners and proxies.

use raftpool_stratum::{Encryption, Protocol};
use raftpool_testkit::DEADLINE;
use raftpool_xelis_mining::{GETWORK, XATUM};
use raftpool_xelis_testkit::emulators::{Emulator, Kind, ShareResponse};
use raftpool_xelis_testkit::tls::*;
use raftpool_xelis_testkit::*;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// Returns the next `mining.print` message.
async fn printed(client: &mut Client) -> String {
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
    client.response(id).await
}

/// Covers the login, jobs in quick succession and interleaved responses, over TCP and TLS.
#[tokio::test]
async fn miner_that_keeps_one_line_per_read_can_mine() {
    let pool = Pool::one_port().await;
    for (number, transport) in [(1, Transport::Plain), (2, Transport::Tls)] {
        let wire: Box<dyn Wire> = Box::new(pool.wire(transport).await);
        let name = format!("tnn-{transport:?}");
        // Fix the difficulty, because at this share rate it would soon be too high for a test.
        let user = format!("{MINER}+1");
        let miner = Emulator::login(Kind::TnnMiner2026, wire, &user, &name);
        let mut miner = miner.await.unwrap();
        for height in 0..5 {
            pool.new_template(template(100 + number * 10 + height));
            let mine = async {
                miner.next_job().await.unwrap();
                miner.share(true).await
            };
            let response = tokio::time::timeout(DEADLINE, mine).await;
            let response = response.expect("it has difficulty and job in time");
            assert_eq!(response, Ok(ShareResponse::Accepted), "{name}");
        }
        let worker = pool.ledger_worker(MINER, &name).unwrap();
        assert_eq!(worker.shares, 5);
    }
}

#[tokio::test]
async fn other_miners_get_login_lines_without_pacing() {
    let pool = Pool::start().await;
    let mut miner = TcpStream::connect(pool.address()).await.unwrap();
    let subscribe = json!({"id": 1, "method": "mining.subscribe", "params": ["test/1.0"]});
    let authorize = json!({"id": 2, "method": "mining.authorize", "params": [MINER, "w", "x"]});
    for request in [subscribe, authorize] {
        miner.write_all(format!("{request}\n").as_bytes()).await.unwrap();
        let mut buffer = [0; 4_096];
        let read = tokio::time::timeout(DEADLINE, miner.read(&mut buffer));
        let read = read.await.expect("a response in time").unwrap();
        let lines = String::from_utf8_lossy(&buffer[..read]).lines().count();
        let expected = if request["id"] == 1 { 1 } else { 3 };
        assert_eq!(lines, expected, "the answer, the difficulty and the job");
    }
}

#[tokio::test]
async fn share_for_another_address_is_rejected_and_not_credited() {
    let pool = Pool::start().await;
    let mut client = pool.miner(&format!("{MINER}.rig1"), "x").await;
    assert_eq!(rejection(&client.authorize(OTHER_MINER, "x").await).0, 24);
    for (id, sender) in [
        (10, format!("{OTHER_MINER}.friend")),
        (11, format!(" {OTHER_MINER}+5/friend")),
        (12, OTHER_MINER.to_owned()),
        (13, format!("{OTHER_MINER}x")),
        (14, format!("{MINER}x")),
    ] {
        let response = submit_as(&mut client, &sender, id, id).await;
        assert_rejected(&response, 24, "another address");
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
async fn multiple_rigs_on_one_connection_count_as_one_worker_with_warning() {
    let pool = Pool::start().await;
    let mut client = pool.miner(&format!("{MINER}.rig1"), "x").await;
    let rig2 = format!("{MINER}.rig2");
    let authorize = json!({"id": 7, "method": "mining.authorize", "params": [rig2, "x"]});
    client.send(&authorize.to_string()).await;
    assert_eq!(client.response(7).await, json!({"id": 7, "result": true}));
    let message = printed(&mut client).await;
    assert!(message.contains("\"rig2\"") && message.contains("\"rig1\""), "{message}");

    // A miner that does not authorize its rigs is warned once, at the first share from another rig.
    let mut client = pool.miner(&format!("{MINER}.rig1"), "x").await;
    let job = client.job.clone().unwrap().id;
    for (id, nonce) in [(8, 1), (9, 2)] {
        let params = json!([rig2, job, format!("{nonce:016x}")]);
        let share = json!({"id": id, "method": "mining.submit", "params": params});
        client.send(&share.to_string()).await;
    }
    let (mut printed, mut accepted) = (0, 0);
    while accepted < 2 {
        let line = client.line().await;
        printed += usize::from(line["method"] == "mining.print");
        accepted += usize::from(line["result"] == true);
    }
    assert_eq!(printed, 1);
    assert!(pool.ledger_worker(MINER, "rig2").is_none());
}

#[tokio::test]
async fn email_address_in_login_is_not_stored() {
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
async fn sanitized_worker_names_stay_distinct_and_are_reported() {
    let pool = Pool::configured(|config| config.section.bans.shares_min = 3).await;
    let mut clients = Vec::new();
    for name in ["Гараж", "Чердак", "rig#5", "rig(5)"] {
        let mut client = pool.connect().await;
        client.login(&format!("{MINER}.{name}"), "x").await;
        let message = printed(&mut client).await;
        let reported = message.split('"').nth(1).unwrap().to_owned();
        let worker = pool.server.sessions().pop().unwrap().worker;
        assert_eq!(reported, worker, "{name}");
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
async fn difficulty_is_parsed_leniently_or_miner_is_warned() {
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
    assert!(printed(&mut client).await.contains("\"much\""));

    let pool = Pool::configured(|config| {
        config.section.minimum_difficulty = 100;
        config.section.starting_difficulty = 100;
    })
    .await;
    let mut client = pool.connect().await;
    client.login(MINER, "d=5").await;
    let message = printed(&mut client).await;
    assert!(message.contains('5') && message.contains("100"), "{message}");
}

/// Miners pass on names in the system's legacy code page.
#[tokio::test]
async fn non_utf8_worker_name_is_accepted() {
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
async fn unlisted_proxy_is_rejected_but_never_banned() {
    let files = CertificateFiles::generate();
    let mut config = over_tls(Encryption::Plain, &files);
    config.listeners.clear();
    for encryption in [Encryption::Plain, Encryption::Both, Encryption::Tls] {
        for protocol in [Protocol::STRATUM, XATUM, GETWORK] {
            config.listeners.push(listener(protocol, encryption));
        }
    }
    let pool = Pool::with(config).await;
    let old = b"PROXY TCP4 203.0.113.7 127.0.0.1 4444 5077\r\n".to_vec();
    let mut count = 0.0;
    for header in [proxy_header([203, 0, 113, 7]), old] {
        for address in pool.server.local_addresses() {
            let mut proxy = TcpStream::connect(address).await.unwrap();
            proxy.write_all(&header).await.unwrap();
            proxy.write_all(b"{\"id\":1}\n").await.unwrap();
            read_until_closed(&mut proxy).await;
            count += 1.0;
            pool.until_disconnects("unlisted_proxy", count).await;
        }
    }
    pool.miner(MINER, "x").await;
}

#[tokio::test]
async fn proxy_v1_header_is_rejected_with_reason() {
    let pool = proxied(|_| {}).await;
    let mut proxy = pool.connect().await;
    proxy.send("PROXY TCP4 203.0.113.7 127.0.0.1 4444 5077\r").await;
    proxy.assert_closed_with("version 1").await;
}
