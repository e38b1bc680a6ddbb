//! TLS, the PROXY protocol and per-listener settings.

use std::time::Duration;

use raftpool_ledger::command::Scheme;
use raftpool_stratum::{Encryption, Protocol, ServerCertificate, StratumConfig};
use raftpool_testkit::{DEADLINE, hide_stalls, with_timeout};
use raftpool_xelis_mining::{GETWORK, XATUM};
use raftpool_xelis_testkit::tls::*;
use raftpool_xelis_testkit::*;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::rustls::pki_types::CertificateDer;

async fn tls_miner(pool: &Pool, trusted: &CertificateDer<'static>) -> Client {
    let stream = TcpStream::connect(pool.address()).await.unwrap();
    let client = Client::over(handshake(stream, trusted).await.unwrap());
    client.logged_in(MINER, "x").await
}

fn allow_one_connection(config: &mut StratumConfig) {
    (config.section.connections_max, config.section.reserve_for_known_percent) = (1, 0);
}

async fn assert_mines(client: &mut Client) {
    assert!(is_accepted(&client.share(1).await));
}

#[tokio::test]
async fn tls_port_serves_tls_and_rejects_plaintext_with_hint() {
    let pool = Pool::with_tls(Encryption::Tls, |_| {}).await;
    assert_mines(&mut tls_miner(&pool, pool.trusted()).await).await;

    let mut plain = pool.connect().await;
    plain.send(SUBSCRIBE).await;
    plain.assert_closed_with("this port requires TLS").await;
    assert_eq!(pool.metric("arrivals_total", Some("tls")), 1.0);
    assert_eq!(pool.disconnects("plain_on_tls"), 1.0);
}

#[tokio::test]
async fn rejected_connection_gets_reason_over_tls() {
    hide_stalls();
    for encryption in [Encryption::Tls, Encryption::Both] {
        let pool = Pool::with_tls(encryption, allow_one_connection).await;
        let mut honest = tls_miner(&pool, pool.trusted()).await;
        assert!(is_accepted(&honest.share(0).await));
        let output = read_until_closed(&mut pool.wire(Transport::Tls).await).await;
        assert!(output.contains("connection limit"), "{encryption:?}: {output}");
        if encryption == Encryption::Both {
            let mut plain = TcpStream::connect(pool.address()).await.unwrap();
            plain.write_all(b"{").await.unwrap();
            let output = read_until_closed(&mut plain).await;
            assert!(output.contains("connection limit"), "{output}");
        }
        assert_mines(&mut honest).await;
    }
}

/// Handshakes only to deliver a rejection are expensive, so beyond a limit clients get a TLS alert.
#[tokio::test]
async fn connection_storm_on_tls_port_gets_tls_alerts() {
    hide_stalls();
    let pool = Pool::with_tls(Encryption::Tls, allow_one_connection).await;
    let mut honest = tls_miner(&pool, pool.trusted()).await;
    assert!(is_accepted(&honest.share(0).await));
    // No handshake completes, so those that the server starts keep their slots.
    let storm = (0..100).map(|_| async {
        let mut stream = TcpStream::connect(pool.address()).await.unwrap();
        let mut record = [0; 7];
        stream.write_all(&[0x16]).await.ok()?;
        stream.read_exact(&mut record).await.ok()?;
        Some(record)
    });
    let records = with_timeout(futures_util::future::join_all(storm)).await;
    let access_denied = [0x15, 3, 3, 0, 2, 2, 49];
    assert!(records.contains(&Some(access_denied)), "{records:?}");
    assert_mines(&mut honest).await;
}

#[tokio::test]
async fn one_port_serves_plaintext_and_tls() {
    let pool = Pool::one_port().await;
    let mut encrypted = tls_miner(&pool, pool.trusted()).await;
    let mut plain = pool.miner(OTHER_MINER, "x").await;
    for client in [&mut encrypted, &mut plain] {
        assert_mines(client).await;
    }
    assert_eq!(pool.metric("arrivals_total", Some("tls")), 1.0);
    assert_eq!(pool.metric("arrivals_total", Some("plain")), 1.0);
}

#[tokio::test]
async fn certificate_is_replaced_without_restart() {
    let mut files = CertificateFiles::generate();
    let config = over_tls(Encryption::Both, &files);
    let certificate = config.certificate.clone().unwrap();
    let pool = Pool::with(config).await;
    let mut before = tls_miner(&pool, &files.trusted).await;

    // A partial update is not applied.
    let [_, key] = files.paths();
    std::fs::write(&key, "no key").unwrap();
    let error = certificate.reload().unwrap_err().to_string();
    assert!(error.contains("pool.key"), "{error}");
    assert_mines(&mut tls_miner(&pool, &files.trusted).await).await;

    let old = files.trusted.clone();
    files.replace();
    let new = files.trusted.clone();
    // The server polls the files.
    let deadline = tokio::time::Instant::now() + DEADLINE;
    loop {
        let stream = TcpStream::connect(pool.address()).await.unwrap();
        if handshake(stream, &new).await.is_ok() {
            break;
        }
        assert!(tokio::time::Instant::now() < deadline, "never taken up");
    }
    let stream = TcpStream::connect(pool.address()).await.unwrap();
    assert!(handshake(stream, &old).await.is_err());
    assert_mines(&mut before).await;
}

#[test]
fn unusable_certificate_is_rejected_with_cause() {
    let files = CertificateFiles::generate();
    let [certificate, key] = files.paths();
    let missing = files.directory.path().join("missing.crt");
    let error = ServerCertificate::open(&missing, &key).unwrap_err();
    assert!(error.to_string().contains("missing.crt"));
    let error = ServerCertificate::open(&key, &key).unwrap_err();
    assert!(error.to_string().contains("no usable certificate"), "{error}");
    let other = CertificateFiles::generate();
    let [_, other_key] = other.paths();
    let error = ServerCertificate::open(&certificate, &other_key).unwrap_err();
    assert!(error.to_string().contains("does not match"), "{error}");
}

#[tokio::test]
async fn invalid_tls_hello_closes_only_that_connection() {
    hide_stalls();
    let pool =
        Pool::with_tls(Encryption::Both, |config| config.limits.hello_timeout_ms = 300).await;
    let mut honest = tls_miner(&pool, pool.trusted()).await;
    let mut noisy = TcpStream::connect(pool.address()).await.unwrap();
    noisy.write_all(&[0x16; 600]).await.unwrap();
    let mut idle = TcpStream::connect(pool.address()).await.unwrap();
    let mut half = TcpStream::connect(pool.address()).await.unwrap();
    half.write_all(&[0x16, 3, 1]).await.unwrap();
    read_until_closed(&mut noisy).await;
    // After a partial TLS hello, no protocol is available to send a message in.
    assert_eq!(read_until_closed(&mut half).await, "");
    let output = read_until_closed(&mut idle).await;
    assert!(output.contains("timed out"), "{output}");
    assert_eq!(pool.disconnects("tls"), 1.0);
    assert_eq!(pool.disconnects("hello"), 2.0);
    assert_mines(&mut honest).await;
}

#[tokio::test]
async fn hello_timeout_starts_once_at_connect() {
    hide_stalls();
    let hello = Duration::from_secs(2);
    let more = [XATUM, GETWORK].map(|protocol| listener(protocol, Encryption::Both));
    let pool = Pool::with_tls(Encryption::Both, |config| {
        config.limits.hello_timeout_ms = 2_000;
        config.listeners.extend(more);
    })
    .await;
    let started = tokio::time::Instant::now();
    let mut clients = Vec::new();
    for address in pool.server.local_addresses() {
        clients.push(Client::connect(*address).await);
    }
    // The first byte ends TLS detection, which may have used most of the timeout.
    for client in &mut clients {
        let early = tokio::time::timeout_at(started + hello.mul_f64(0.7), client.raw_line()).await;
        assert!(early.is_err(), "closed at {:?}", started.elapsed());
        client.send_bytes(b"G").await;
    }
    for client in &mut clients {
        client.last_line().await;
    }
    assert!(started.elapsed() < hello.mul_f64(1.5), "{:?}", started.elapsed());
    pool.until_disconnects("hello", 3.0).await;
}

#[tokio::test]
async fn listed_proxy_supplies_client_address() {
    let pool = proxied(|config| config.section.connections_per_ip_max = 1).await;
    let connect_from = async |source| {
        let mut client = pool.connect().await;
        client.send_bytes(&proxy_header(source)).await;
        client
    };
    let mut first = connect_from([203, 0, 113, 7]).await.logged_in(MINER, "x").await;
    assert_mines(&mut first).await;
    let remote = pool.server.sessions()[0].remote;
    assert_eq!(remote, "203.0.113.7:4444".parse().unwrap());

    // Limits apply to the client's address, not the proxy's.
    let mut second = connect_from([203, 0, 113, 8]).await;
    second.login(MINER, "x").await;
    let rejection_message = connect_from([203, 0, 113, 7]).await.last_line().await.unwrap();
    assert!(rejection_message.contains("too many connections"), "{rejection_message}");
}

#[tokio::test]
async fn proxy_header_is_required_from_listed_proxies_and_rejected_otherwise() {
    hide_stalls();
    let pool = proxied(|config| config.limits.hello_timeout_ms = 300).await;
    let mut without = pool.connect().await;
    without.send(SUBSCRIBE).await;
    without.assert_closed_with("PROXY protocol").await;
    assert_eq!(pool.disconnects("no_proxy_header"), 1.0);
    let mut slow = pool.connect().await;
    slow.send_bytes(&proxy_header([203, 0, 113, 7])[..20]).await;
    slow.assert_closed_with("timed out").await;
    assert_eq!(pool.disconnects("hello"), 1.0);
    let mut long = pool.connect().await;
    let mut header = proxy_header([203, 0, 113, 7]);
    header[14] = 0xff;
    long.send_bytes(&header).await;
    long.assert_closed_with("PROXY protocol").await;
    assert_eq!(pool.disconnects("proxy_header"), 1.0);

    // From an unlisted network, the header is just a malformed line.
    let pool = Pool::start().await;
    let mut unlisted = pool.connect().await;
    unlisted.send_bytes(&proxy_header([203, 0, 113, 7])).await;
    assert_eq!(rejection(&unlisted.line().await).0, 20);
}

#[tokio::test]
async fn logins_of_other_pools_select_solo_and_a_starting_difficulty() {
    let mut dotted = listener(Protocol::STRATUM, Encryption::Plain);
    dotted.difficulty_after_dot = true;
    let pool = Pool::configured(|config| config.listeners.push(dotted)).await;
    pool.new_template(template_of(101, 100_000));
    let mut usual = pool.connect().await;
    usual.login(&format!("{OTHER_MINER}.7"), "x").await;
    assert_eq!(usual.next_job().await.difficulty, 1, "a worker's name");
    let mut client = Client::connect(pool.server.local_addresses()[1]).await;
    client.login(&format!("solo:{MINER}.7"), "x").await;
    let job = client.next_job().await;
    assert_eq!(job.difficulty, 7);
    let nonce = client.find_nonce(&job, 7, true, 1);
    assert!(is_accepted(&client.submit(&job.id, nonce).await));
    let miner = pool.ledger_miner(MINER).unwrap();
    assert_eq!((miner.shares, miner.window_score), (1, 0), "solo work");
}

#[tokio::test]
async fn listener_overrides_difficulty_and_scheme() {
    let mut solo = listener(Protocol::STRATUM, Encryption::Plain);
    solo.starting_difficulty = Some(7);
    solo.default_scheme = Some(Scheme::Solo);
    let pool = Pool::configured(|config| config.listeners.push(solo)).await;
    // The network difficulty limits the share difficulty, so it must be much higher.
    pool.new_template(template_of(101, 100_000));
    let mut usual = pool.connect().await;
    let mut special = Client::connect(pool.server.local_addresses()[1]).await;
    let mut chooser = Client::connect(pool.server.local_addresses()[1]).await;
    let cases = [
        (&mut usual, MINER, "x", 1),
        (&mut special, OTHER_MINER, "x", 7),
        (&mut chooser, OTHER_MINER, "sd=3,scheme=pplns", 3),
    ];
    for (client, user, password, difficulty) in cases {
        client.login(user, password).await;
        assert_eq!(client.next_job().await.difficulty, difficulty);
    }
    let job = special.job.clone().unwrap();
    let nonce = special.find_nonce(&job, 7, true, 1);
    assert!(is_accepted(&special.submit(&job.id, nonce).await));
    let miner = pool.ledger_miner(OTHER_MINER).unwrap();
    assert_eq!((miner.shares, miner.window_score), (1, 0), "solo work is in no window");
}
