//! Mining tokens: login restrictions, expiry and revocation.

use raftpool_ledger::Outcome;
use raftpool_ledger::command::CreateToken;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{create_token, require_token, revoke_token};
use raftpool_ledger::tokens::token_hash;
use raftpool_xelis_testkit::getwork::{GetworkClient, assert_upgrade_rejected};
use raftpool_xelis_testkit::*;

const GARAGE: &str = "rpt_garage-0000000000000000000000000000000";
const ATTIC: &str = "rpt_attic_00000000000000000000000000000000";

fn command(pool: &Pool, body: Body) {
    let outcome = pool.cluster.command(1, body);
    assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
}

/// Starts a pool in which `MINER` requires a token and has two.
async fn pool_requiring_token() -> Pool {
    let pool = Pool::start().await;
    command(&pool, create_token(MINER, GARAGE));
    command(&pool, create_token(MINER, ATTIC));
    command(&pool, require_token(MINER, true));
    pool
}

/// Asserts that a login is rejected with a message that contains `expected`, and returns the
/// message.
async fn assert_login_rejected(pool: &Pool, user: &str, password: &str, expected: &str) -> String {
    let response = pool.connect().await.authorize(user, password).await;
    assert_rejected(&response, 24, expected);
    rejection(&response).1
}

#[tokio::test]
async fn protected_address_accepts_only_valid_tokens() {
    let pool = pool_requiring_token().await;
    assert_login_rejected(&pool, MINER, "x", "requires a token").await;
    for wrong in ["rpt_", "token=x", "rpt_Garage-0000000000000000000000000000000"] {
        let message = assert_login_rejected(&pool, MINER, wrong, "invalid token").await;
        assert!(!message.contains(wrong), "a token is repeated");
    }
    assert_eq!(pool.metric("tokens_refused_total", Some("missing")), 1.0);
    assert_eq!(pool.metric("tokens_refused_total", Some("unknown")), 3.0);

    let named = format!("d=4,token={ATTIC}");
    for password in [GARAGE, &named] {
        let mut client = pool.miner(&worker("rig"), password).await;
        let job = client.job.clone().unwrap();
        let nonce = client.find_nonce(&job, job.difficulty, true, 0);
        assert!(is_accepted(&client.submit(&job.id, nonce).await));
    }
    // Other addresses are unaffected, and a token is valid for only one address.
    pool.miner(OTHER_MINER, "x").await;
    command(&pool, require_token(OTHER_MINER, true));
    assert_login_rejected(&pool, OTHER_MINER, GARAGE, "invalid token").await;
}

#[tokio::test]
async fn revoking_token_closes_only_its_connections() {
    let pool = pool_requiring_token().await;
    let mut garage = pool.miner(MINER, GARAGE).await;
    let mut attic = pool.miner(MINER, ATTIC).await;
    let mut other = pool.miner(OTHER_MINER, "x").await;
    command(&pool, revoke_token(MINER, GARAGE));
    let last = garage.last_line().await.unwrap();
    assert!(last.contains("invalid token") && last.contains("revoked"), "{last}");
    assert_login_rejected(&pool, MINER, GARAGE, "invalid token").await;

    // Another change makes the server recheck all connections.
    command(&pool, create_token(OTHER_MINER, "rpt_unused"));
    command(&pool, revoke_token(OTHER_MINER, "rpt_unused"));
    for client in [&mut attic, &mut other] {
        assert!(is_accepted(&client.share(5).await));
    }
    pool.until_disconnects("token", 1.0).await;
}

#[tokio::test]
async fn share_in_flight_gets_response_before_revocation_closes_connection() {
    let pool = pool_requiring_token().await;
    let mut client = pool.miner(MINER, GARAGE).await;
    let mut idle = pool.miner(MINER, GARAGE).await;
    let job = client.job.clone().unwrap();
    let id = pool.cluster.hold_proposal(client.send_share(&job.id, 5)).await;
    command(&pool, revoke_token(MINER, GARAGE));
    // Both connections are signalled together, and this one has no share to wait for.
    idle.assert_closed_with("revoked").await;
    pool.cluster.open();
    assert!(is_accepted(&client.response(id).await));
    client.assert_closed_with("revoked").await;
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn requiring_token_closes_connections_without_one() {
    let pool = Pool::start().await;
    command(&pool, create_token(MINER, GARAGE));
    let mut without = pool.miner(MINER, "x").await;
    let mut with = pool.miner(MINER, GARAGE).await;
    let mut other = pool.miner(OTHER_MINER, "x").await;
    command(&pool, require_token(MINER, true));
    without.assert_closed_with("requires a token").await;
    for client in [&mut with, &mut other] {
        assert!(is_accepted(&client.share(5).await));
    }
    command(&pool, require_token(MINER, false));
    pool.miner(MINER, "x").await;
}

#[tokio::test]
async fn token_expires_and_is_limited_to_its_worker() {
    let pool = Pool::start().await;
    let token = Body::CreateToken(CreateToken {
        miner: MINER.into(),
        token_hash: token_hash(GARAGE).to_vec(),
        worker: "rig".into(),
        expires_at_ms: 1_700_000_500_000,
        ..CreateToken::default()
    });
    command(&pool, token);
    command(&pool, require_token(MINER, true));
    assert_login_rejected(&pool, &worker("other"), GARAGE, "only for worker \"rig\"").await;
    let rig = worker("rig");
    let mut client = pool.miner(&rig, GARAGE).await;
    pool.clock.advance(500_000);
    client.assert_closed_with("expired").await;
    assert_login_rejected(&pool, &rig, GARAGE, "expired").await;
}

#[tokio::test]
async fn revoked_or_expired_token_stops_a_rig_only_where_one_is_required() {
    let pool = Pool::start().await;
    for miner in [MINER, OTHER_MINER] {
        let expiring = CreateToken {
            miner: miner.into(),
            token_hash: token_hash(ATTIC).to_vec(),
            expires_at_ms: 1_700_000_500_000,
            ..CreateToken::default()
        };
        command(&pool, Body::CreateToken(expiring));
    }
    command(&pool, create_token(MINER, GARAGE));
    command(&pool, require_token(OTHER_MINER, true));
    let mut rigs = vec![pool.miner(MINER, GARAGE).await, pool.miner(MINER, ATTIC).await];
    let mut protected = pool.miner(OTHER_MINER, ATTIC).await;
    command(&pool, revoke_token(MINER, GARAGE));
    pool.clock.advance(500_000);
    protected.assert_closed_with("expired").await;
    rigs.push(pool.miner(MINER, GARAGE).await);
    for rig in &mut rigs {
        assert!(is_accepted(&rig.share(5).await));
    }
    command(&pool, require_token(MINER, true));
    for (rig, cause) in rigs.iter_mut().zip(["revoked", "expired", "revoked"]) {
        rig.assert_closed_with(cause).await;
    }
}

/// The token dates from a version that removed unsupported characters from worker names without a
/// replacement.
#[tokio::test]
async fn token_for_legacy_worker_name_stays_valid() {
    let pool = Pool::start().await;
    let token = Body::CreateToken(CreateToken {
        miner: MINER.into(),
        token_hash: token_hash(GARAGE).to_vec(),
        worker: "rig5".into(),
        ..CreateToken::default()
    });
    command(&pool, token);
    command(&pool, create_token(MINER, ATTIC));
    command(&pool, require_token(MINER, true));
    assert_login_rejected(&pool, &worker("rig#6"), GARAGE, "only for worker \"rig5\"").await;
    let mut client = pool.miner(&worker("rig#5"), GARAGE).await;
    let mut attic = pool.miner(MINER, ATTIC).await;
    // A revocation makes the server recheck all connections.
    command(&pool, revoke_token(MINER, ATTIC));
    attic.assert_closed_with("revoked").await;
    assert!(is_accepted(&client.share(5).await));
}

#[tokio::test]
async fn token_for_a_name_with_a_secret_stays_valid_and_does_not_reveal_it() {
    let pool = Pool::start().await;
    let token = Body::CreateToken(CreateToken {
        miner: MINER.into(),
        token_hash: token_hash(GARAGE).to_vec(),
        worker: "rig7Hunter2024-mezdvb".into(),
        ..CreateToken::default()
    });
    command(&pool, token);
    command(&pool, require_token(MINER, true));
    assert_login_rejected(&pool, &worker("rig7"), GARAGE, "only for worker \"***b\"").await;
    let mut client = pool.miner(&worker("rig7/Hunter2024"), GARAGE).await;
    assert!(is_accepted(&client.share(5).await));
    let recorded = pool.read(|view| view.workers(MINER, None, 9));
    assert_eq!(Vec::from_iter(recorded.into_iter().map(|worker| worker.name)), ["rig7"]);
}

#[tokio::test]
async fn getwork_accepts_token_in_query_or_header() {
    let pool = pool_requiring_token().await;
    let http = pool.serve_http().await;
    let path = format!("/getwork/{MINER}/w");
    for (query, expected) in [
        ("", "requires a token"),
        ("?token=", "requires a token"),
        ("?token=rpt_wrong", "invalid token"),
        // A query value cannot inject other password options.
        ("?token=x,scheme=nonsense", "invalid token"),
    ] {
        assert_upgrade_rejected(http, &format!("{path}{query}"), 400, expected).await;
    }
    let query = format!("{path}?x=1&token={GARAGE}");
    let mut client = GetworkClient::connect(http, &query).await.unwrap();
    client.next_job().await;
    assert_eq!(upgrade_status(http, &path, GARAGE).await, 101);
    assert_eq!(upgrade_status(http, &path, "rpt_wrong").await, 400);
    command(&pool, revoke_token(MINER, GARAGE));
    assert!(client.close_reason().await.contains("revoked"));
}

/// Requests an upgrade with a bearer token and returns the response status.
async fn upgrade_status(http: std::net::SocketAddr, path: &str, token: &str) -> u16 {
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    let mut stream = tokio::net::TcpStream::connect(http).await.unwrap();
    let request = format!(
        "GET {path} HTTP/1.1\r\nHost: pool\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\
         Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\
         Authorization: Bearer {token}\r\n\r\n"
    );
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut head = [0; 12];
    stream.read_exact(&mut head).await.unwrap();
    std::str::from_utf8(&head[9..]).unwrap().parse().unwrap()
}

#[tokio::test]
async fn repeated_bad_tokens_close_connections_but_valid_token_works() {
    let pool = pool_requiring_token().await;
    // Thirty rejections are tolerated, three per connection.
    for _ in 0..10 {
        let mut client = pool.connect().await;
        for _ in 0..3 {
            assert_eq!(rejection(&client.authorize(MINER, "rpt_guess").await).0, 24);
        }
        assert_eq!(client.last_line().await, None);
    }
    let mut client = pool.connect().await;
    assert_eq!(rejection(&client.authorize(MINER, "rpt_guess").await).0, 24);
    assert_eq!(client.last_line().await, None, "closed on at the first refusal");
    // An honest miner on the same IP address is unaffected.
    pool.miner(MINER, GARAGE).await;
}

#[tokio::test]
async fn token_never_appears_in_metrics_or_commands() {
    let pool = pool_requiring_token().await;
    let mut client = pool.miner(MINER, GARAGE).await;
    assert!(is_accepted(&client.share(5).await));
    assert_login_rejected(&pool, MINER, "rpt_wrong", "invalid token").await;
    let metrics = format!("{:?}", pool.registry.gather());
    let commands = format!("{:?}", pool.cluster.memory.proposals());
    let sessions = format!("{:?}", pool.server.sessions());
    for text in [metrics, commands, sessions] {
        assert!(!text.contains("rpt_"), "{text}");
    }
}
