//! Mining tokens: login restrictions, expiry and revocation.

use raftpool_ledger::Outcome;
use raftpool_ledger::command::MakeToken;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{make_token, require_token, revoke_token};
use raftpool_ledger::tokens::token_hash;

use crate::harness::getwork::{GetworkClient, assert_turned_away};
use crate::harness::*;

const GARAGE: &str = "rpt_garage-0000000000000000000000000000000";
const ATTIC: &str = "rpt_attic_00000000000000000000000000000000";

fn command(pool: &Pool, body: Body) {
    let outcome = pool.cluster.command(1, body);
    assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
}

/// Starts a pool in which `MINER` requires a token and has two.
async fn guarded() -> Pool {
    let pool = Pool::start().await;
    command(&pool, make_token(MINER, GARAGE));
    command(&pool, make_token(MINER, ATTIC));
    command(&pool, require_token(MINER, true));
    pool
}

/// Asserts that a login is rejected with a message that contains `expected`, and returns the
/// message.
async fn assert_kept_out(pool: &Pool, user: &str, password: &str, words: &str) -> String {
    let answer = pool.connect().await.authorize(user, password).await;
    assert_refused(&answer, 24, words);
    refusal(&answer).1
}

#[tokio::test]
async fn an_address_that_requires_a_token_lets_in_whoever_gives_one_and_nobody_else() {
    let pool = guarded().await;
    assert_kept_out(&pool, MINER, "x", "requires a token").await;
    for wrong in ["rpt_", "token=x", "rpt_Garage-0000000000000000000000000000000"] {
        let message = assert_kept_out(&pool, MINER, wrong, "invalid token").await;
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
    assert_kept_out(&pool, OTHER_MINER, GARAGE, "invalid token").await;
}

#[tokio::test]
async fn a_revoked_token_closes_its_connections_and_no_others() {
    let pool = guarded().await;
    let mut garage = pool.miner(MINER, GARAGE).await;
    let mut attic = pool.miner(MINER, ATTIC).await;
    let mut other = pool.miner(OTHER_MINER, "x").await;
    command(&pool, revoke_token(MINER, GARAGE));
    let last = garage.last_words().await.unwrap();
    assert!(last.contains("invalid token") && last.contains("revoked"), "{last}");
    assert_kept_out(&pool, MINER, GARAGE, "invalid token").await;

    // Another change makes the server recheck all connections.
    command(&pool, make_token(OTHER_MINER, "rpt_unused"));
    command(&pool, revoke_token(OTHER_MINER, "rpt_unused"));
    for client in [&mut attic, &mut other] {
        assert!(is_accepted(&client.share(5).await));
    }
    pool.until_disconnects("token", 1.0).await;
}

#[tokio::test]
async fn a_share_under_way_is_answered_before_its_token_closes_the_connection() {
    let pool = guarded().await;
    let mut client = pool.miner(MINER, GARAGE).await;
    let mut idle = pool.miner(MINER, GARAGE).await;
    let job = client.job.clone().unwrap();
    let id = pool.cluster.hold_up(client.send_share(&job.id, 5)).await;
    command(&pool, revoke_token(MINER, GARAGE));
    // Both connections are signalled together, and this one has no share to wait for.
    idle.assert_closed_with("revoked").await;
    pool.cluster.open();
    assert!(is_accepted(&client.answer(id).await));
    client.assert_closed_with("revoked").await;
    assert_eq!(pool.ledger_miner(MINER).unwrap().shares, 1);
}

#[tokio::test]
async fn a_requirement_closes_whoever_came_without_a_token() {
    let pool = Pool::start().await;
    command(&pool, make_token(MINER, GARAGE));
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
async fn a_token_ends_at_its_time_and_holds_for_its_worker() {
    let pool = Pool::start().await;
    let token = Body::MakeToken(MakeToken {
        miner: MINER.into(),
        token_hash: token_hash(GARAGE).to_vec(),
        worker: "rig".into(),
        expires_at_ms: 1_700_000_500_000,
        ..MakeToken::default()
    });
    command(&pool, token);
    command(&pool, require_token(MINER, true));
    assert_kept_out(&pool, &worker("other"), GARAGE, "only for worker \"rig\"").await;
    let rig = worker("rig");
    let mut client = pool.miner(&rig, GARAGE).await;
    pool.clock.advance(500_000);
    client.assert_closed_with("expired").await;
    assert_kept_out(&pool, &rig, GARAGE, "expired").await;
}

/// The token dates from a version that removed unsupported characters from worker names without a
/// replacement.
#[tokio::test]
async fn a_token_for_a_workers_former_name_lets_it_in_and_stays_good() {
    let pool = Pool::start().await;
    let token = Body::MakeToken(MakeToken {
        miner: MINER.into(),
        token_hash: token_hash(GARAGE).to_vec(),
        worker: "rig5".into(),
        ..MakeToken::default()
    });
    command(&pool, token);
    command(&pool, make_token(MINER, ATTIC));
    assert_kept_out(&pool, &worker("rig#6"), GARAGE, "only for worker \"rig5\"").await;
    let mut client = pool.miner(&worker("rig#5"), GARAGE).await;
    let mut attic = pool.miner(MINER, ATTIC).await;
    // A revocation makes the server recheck all connections.
    command(&pool, revoke_token(MINER, ATTIC));
    attic.assert_closed_with("revoked").await;
    assert!(is_accepted(&client.share(5).await));
}

#[tokio::test]
async fn getwork_takes_a_token_from_the_query_or_the_header() {
    let pool = guarded().await;
    let http = pool.serve_http().await;
    let path = format!("/getwork/{MINER}/w");
    for (query, word) in [
        ("", "requires a token"),
        ("?token=", "requires a token"),
        ("?token=rpt_wrong", "invalid token"),
        // A query value cannot inject other password options.
        ("?token=x,scheme=nonsense", "invalid token"),
    ] {
        assert_turned_away(http, &format!("{path}{query}"), 400, word).await;
    }
    let query = format!("{path}?x=1&token={GARAGE}");
    let mut client = GetworkClient::connect(http, &query).await.unwrap();
    client.next_job().await;
    assert_eq!(header(http, &path, GARAGE).await, 101);
    assert_eq!(header(http, &path, "rpt_wrong").await, 400);
    command(&pool, revoke_token(MINER, GARAGE));
    assert!(client.last_words().await.contains("revoked"));
}

/// Requests an upgrade with a bearer token and returns the response status.
async fn header(http: std::net::SocketAddr, path: &str, token: &str) -> u16 {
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
async fn whoever_is_refused_again_and_again_is_closed_on_and_a_good_token_is_not() {
    let pool = guarded().await;
    // Thirty rejections are tolerated, three per connection.
    for _ in 0..10 {
        let mut client = pool.connect().await;
        for _ in 0..3 {
            assert_eq!(refusal(&client.authorize(MINER, "rpt_guess").await).0, 24);
        }
        assert_eq!(client.last_words().await, None);
    }
    let mut client = pool.connect().await;
    assert_eq!(refusal(&client.authorize(MINER, "rpt_guess").await).0, 24);
    assert_eq!(client.last_words().await, None, "closed on at the first refusal");
    // An honest miner on the same IP address is unaffected.
    pool.miner(MINER, GARAGE).await;
}

#[tokio::test]
async fn a_token_is_in_no_metric_and_in_no_command() {
    let pool = Pool::start().await;
    command(&pool, make_token(MINER, GARAGE));
    let mut client = pool.miner(MINER, GARAGE).await;
    assert!(is_accepted(&client.share(5).await));
    assert_kept_out(&pool, MINER, "rpt_wrong", "invalid token").await;
    let metrics = format!("{:?}", pool.registry.gather());
    let commands = format!("{:?}", pool.cluster.memory.proposals());
    let sessions = format!("{:?}", pool.server.sessions());
    for text in [metrics, commands, sessions] {
        assert!(!text.contains("rpt_"), "{text}");
    }
}
