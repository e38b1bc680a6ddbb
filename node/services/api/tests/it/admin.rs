//! The admin socket's routes, errors and socket file.

use std::os::unix::fs::{FileTypeExt, PermissionsExt};

use anyhow::{Context, ensure};
use raftpool_api::settings::types::AdminSettings;
use raftpool_api::{AdminError, AdminServer};
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::command::ReservePayout;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::testing::{Fault, sample_payee};
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::{Value, json};
use tokio::net::UnixStream;

use crate::socket::{AdminSocket, admin_deps};
use crate::support::{ALICE, BOB, TestPool};

/// An admin socket for a test pool's ledger.
struct TestAdmin {
    pool: TestPool,
    socket: AdminSocket,
}

impl TestAdmin {
    async fn over(pool: TestPool) -> anyhow::Result<Self> {
        let socket = AdminSocket::over(&pool.cluster).await?;
        Ok(Self { pool, socket })
    }

    /// Uses a pool with settings and balances, in which payout 2 is signed and open.
    async fn filled() -> anyhow::Result<Self> {
        Self::over(TestPool::filled().await?).await
    }

    /// Posts a request, and checks that it fails with `status` and changes nothing.
    async fn expect_rejection(
        &self,
        path: &str,
        body: &Value,
        status: u16,
    ) -> anyhow::Result<Value> {
        let before = self.settings_and_pause()?;
        let (found, response) = self.socket.try_post(path, body).await?;
        ensure!(found == status, "{path} {body}: {found} {response}");
        ensure!(before == self.settings_and_pause()?, "{path}: changed though refused");
        Ok(response)
    }

    fn settings_and_pause(&self) -> anyhow::Result<String> {
        let state = self.pool.cluster.state();
        let view = LedgerView::new(&state);
        Ok(format!("{:?} {:?} {:?}", view.settings()?, view.payouts_paused()?, view.open_payout()?))
    }
}

fn request(reason: &str) -> Value {
    json!({"author": "otto", "reason": reason})
}

/// Sets up the pool with payout 1 reserved but not signed.
fn reserve(pool: &TestPool) -> anyhow::Result<()> {
    pool.set_up()?;
    pool.credit(ALICE, "w", 300)?;
    pool.credit(BOB, "w", 100)?;
    pool.record_block(1)?;
    pool.settle_block(1, 1_000_000)?;
    pool.propose(Body::ReservePayout(ReservePayout {
        payout_id: 1,
        nonce: 0,
        payees: vec![sample_payee(ALICE, 100_000, 99_000)],
        term: 1,
        pool_fee_budget_atomic: 0,
        ..ReservePayout::default()
    }))?;
    Ok(())
}

#[tokio::test]
async fn status_shows_pause_open_payout_settings_and_who_changed_them() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    let status = admin.socket.get("/admin/v1/status").await?;
    assert_eq!(status["node_id"], json!(1));
    assert_eq!(status["is_current"], json!(true));
    assert_eq!(status["payouts_paused_reason"], json!(null));
    let payout = &status["open_payouts"][0];
    assert_eq!(payout["id"], json!(2));
    assert_eq!(payout["status"], json!("signed"));
    assert_eq!(payout["variants"][0]["tx_hash"], json!("a2".repeat(32)));
    assert_eq!(status["settings"]["pplns_fee_bps"], json!(100));
    assert_eq!(status["changes"][0]["change"], json!("settings_changed"));

    admin.socket.post("/admin/v1/payouts/pause", &request("a look around")).await?;
    let status = admin.socket.get("/admin/v1/status").await?;
    assert_eq!(status["payouts_paused_reason"], json!("a look around"));
    let change = &status["changes"][0];
    assert_eq!(change["change"], json!("payouts_paused"));
    assert_eq!(change["author"], json!("otto"));
    assert_eq!(change["reason"], json!("a look around"));
    Ok(())
}

#[tokio::test]
async fn payouts_are_paused_and_resumed() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    let paused = admin.socket.post("/admin/v1/payouts/pause", &request("why")).await?;
    assert_eq!(paused["change"], json!("payouts_paused"));
    let public = admin.pool.json("/api/v1/pool").await?;
    assert_eq!(public["payouts"]["paused_reason"], json!("why"));

    let resumed = admin.socket.post("/admin/v1/payouts/resume", &request("done")).await?;
    assert_eq!(resumed["change"], json!("payouts_resumed"));
    assert!(resumed["index"].as_u64() > paused["index"].as_u64());
    let public = admin.pool.json("/api/v1/pool").await?;
    assert_eq!(public["payouts"]["paused_reason"], json!(null));
    Ok(())
}

#[tokio::test]
async fn releasing_unsigned_payout_is_idempotent() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    reserve(&pool)?;
    let admin = TestAdmin::over(pool).await?;
    let released = admin.socket.post("/admin/v1/payouts/release", &request("too early")).await?;
    assert_eq!(released["payout_id"], json!(1));
    let payout = admin.pool.json("/api/v1/payouts/1").await?;
    assert_eq!(payout["status"], json!("released"));
    assert_eq!(payout["release_reason"], "the pool cancelled the payout before it was sent");
    let history = admin.socket.get("/admin/v1/payouts").await?;
    assert_eq!(history["items"][0]["release_reason"], "too early");

    let named = json!({"author": "otto", "reason": "again", "payout_id": 1});
    admin.socket.post("/admin/v1/payouts/release", &named).await?;
    let nothing = admin.expect_rejection("/admin/v1/payouts/release", &request("x"), 409).await?;
    assert_eq!(nothing["code"], json!("overtaken"));
    assert_eq!(nothing["detail"], json!("there is no open payout"));
    Ok(())
}

#[tokio::test]
async fn signed_or_unknown_payout_is_not_released() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    let response = admin.expect_rejection("/admin/v1/payouts/release", &request("x"), 409).await?;
    assert_eq!(response["code"], json!("refused"));
    assert_eq!(
        response["detail"],
        json!("payout 2 has a signed transaction that may have been sent")
    );
    for (id, expected_detail) in [(1, "payout 1 is not open"), (7, "payout 7 is not open")] {
        let body = json!({"author": "otto", "reason": "x", "payout_id": id});
        let response = admin.expect_rejection("/admin/v1/payouts/release", &body, 409).await?;
        assert_eq!(response["detail"], json!(expected_detail));
    }
    Ok(())
}

#[tokio::test]
async fn release_carries_the_current_term() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    reserve(&pool)?;
    let admin = TestAdmin::over(pool).await?;
    admin.pool.cluster.set_leadership(Leadership { node_id: 1, term: 9, leader_id: Some(1) });
    admin.socket.post("/admin/v1/payouts/release", &request("x")).await?;
    let proposals = admin.pool.cluster.proposals();
    let newest = proposals.last().context("nothing was proposed")?;
    assert_eq!(newest.author, "otto");
    assert!(
        matches!(&newest.body, Some(Body::ReleasePayout(release)) if release.term == 9),
        "{newest:?}"
    );
    Ok(())
}

#[tokio::test]
async fn settings_are_changed_as_a_whole_and_shown() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    let current = admin.socket.get("/admin/v1/settings").await?["settings"].clone();
    let mut wanted = current.clone();
    wanted["pplns_fee_bps"] = json!(250);
    wanted["schemes"] = json!(["pplns"]);
    wanted["payout_threshold_atomic"] = json!("77000");
    let body =
        json!({"author": "otto", "reason": "dearer", "settings": wanted, "replaces": current});
    let changed = admin.socket.post("/admin/v1/settings", &body).await?;
    assert_eq!(changed["change"], json!("settings_changed"));
    let shown = admin.socket.get("/admin/v1/settings").await?;
    assert_eq!(shown["settings"], wanted);
    let public = admin.pool.json("/api/v1/pool").await?;
    assert_eq!(
        public["settings"]["schemes"],
        json!([{"name": "pplns", "fee_bps": 250, "is_default": true}])
    );

    // Repeating the request fails, because the settings it replaces are no longer current.
    let response = admin.expect_rejection("/admin/v1/settings", &body, 409).await?;
    assert_eq!(response["code"], json!("overtaken"));
    Ok(())
}

#[tokio::test]
async fn invalid_settings_are_rejected_with_the_ledger_message() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    let current = admin.socket.get("/admin/v1/settings").await?["settings"].clone();
    for (field, value, status, expected_detail) in [
        ("pplns_fee_bps", json!(10_001), 409, "pplns_fee_bps: must be at most 10000 (100%)"),
        ("network", json!("mainnet"), 409, "network is devnet and cannot be changed to mainnet"),
        (
            "pool_address",
            json!("xet:other"),
            409,
            "pool_address is xet:pool and cannot be changed to xet:other",
        ),
        ("schemes", json!(["solo"]), 409, "default_scheme: must be one of the offered schemes"),
        (
            "schemes",
            json!(["prop"]),
            400,
            "schemes: invalid value \"prop\": expected pplns, pps, fpps or solo",
        ),
        (
            "payout_threshold_atomic",
            json!("18446744073709551616"),
            400,
            "payout_threshold_atomic: 18446744073709551616 is too large",
        ),
    ] {
        let mut wanted = current.clone();
        wanted[field] = value;
        let body = json!({"author": "otto", "reason": "x", "settings": wanted});
        let response = admin.expect_rejection("/admin/v1/settings", &body, status).await?;
        assert_eq!(response["detail"], json!(expected_detail), "{response}");
    }
    Ok(())
}

#[tokio::test]
async fn settings_round_trip_through_json() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    let state = admin.pool.cluster.state();
    let stored = LedgerView::new(&state).settings()?.context("settings")?;
    let wire = AdminSettings::from(stored.clone());
    let back: AdminSettings = serde_json::from_str(&serde_json::to_string(&wire)?)?;
    assert_eq!(raftpool_ledger::command::Settings::try_from(back)?, stored);
    Ok(())
}

#[tokio::test]
async fn invalid_bodies_are_rejected_without_a_proposal() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    let proposed = admin.pool.cluster.proposal_count();
    let long = "x".repeat(501);
    for (body, expected_detail) in [
        (json!({"reason": "x"}), "author"),
        (json!({"author": "otto"}), "reason"),
        (json!({"author": " ", "reason": "x"}), "author: must not be empty"),
        (json!({"author": "otto", "reason": ""}), "reason: must not be empty"),
        (
            json!({"author": "otto", "reason": long}),
            "reason: is 501 bytes long; the maximum is 500",
        ),
        (json!({"author": "o\u{1b}[2J", "reason": "x"}), "author: must be a single line"),
        (json!({"author": "otto", "reason": "a\nb"}), "reason: must be a single line"),
        (json!({"author": "otto", "reason": "x", "pause": true}), "unknown field"),
        (json!([1]), "invalid"),
        (json!({"author": "otto", "reason": "x".repeat(70_000)}), ""),
    ] {
        let response = admin.expect_rejection("/admin/v1/payouts/pause", &body, 400).await?;
        assert_eq!(response["code"], json!("bad_body"));
        let detail = response["detail"].as_str().unwrap_or_default();
        assert!(detail.contains(expected_detail), "`{detail}` has no `{expected_detail}`");
    }
    let empty = admin.socket.request(Method::POST, "/admin/v1/payouts/pause", None).await?;
    assert_eq!(empty.0, 400);
    assert_eq!(admin.pool.cluster.proposal_count(), proposed);
    Ok(())
}

#[tokio::test]
async fn unknown_paths_and_methods_are_rejected() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    for (method, path, status) in [
        (Method::GET, "/admin/v1/payouts/pause", 405),
        (Method::POST, "/admin/v1/status", 405),
        (Method::DELETE, "/admin/v1/settings", 405),
        (Method::GET, "/api/v1/pool", 404),
        (Method::GET, "/", 404),
        (Method::GET, "/admin/v1/status?x=1", 400),
    ] {
        let (found, response) = admin.socket.request(method.clone(), path, None).await?;
        assert_eq!(found, status, "{method} {path}: {response}");
    }
    // The public listener does not serve admin routes.
    admin.pool.problem("/admin/v1/status", 404).await?;
    Ok(())
}

#[tokio::test]
async fn unconfirmed_change_reports_whether_it_may_take_effect() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    let pause = "/admin/v1/payouts/pause";
    for (fault, status, code, expected_detail) in [
        (Fault::NotAccepted, 503, "not_accepted", "nothing has changed"),
        (Fault::UnknownLost, 504, "outcome_unknown", "may or may not take effect"),
    ] {
        admin.pool.cluster.fail_next(1, fault);
        let response = admin.expect_rejection(pause, &request("x"), status).await?;
        assert_eq!(response["code"], json!(code));
        assert!(
            response["detail"].as_str().unwrap_or_default().contains(expected_detail),
            "{response}"
        );
    }
    admin.pool.cluster.fail_next(1, Fault::UnknownApplied);
    let (status, _) = admin.socket.try_post(pause, &request("y")).await?;
    assert_eq!(status, 504);
    let shown = admin.socket.get("/admin/v1/status").await?;
    assert_eq!(shown["payouts_paused_reason"], json!("y"));
    Ok(())
}

#[tokio::test]
async fn without_leader_status_is_stale_and_changes_are_not_accepted() -> anyhow::Result<()> {
    let admin = TestAdmin::filled().await?;
    let current = admin.socket.get("/admin/v1/settings").await?["settings"].clone();
    admin.pool.cluster.fail_linearize("no leader");
    let status = admin.socket.get("/admin/v1/status").await?;
    assert_eq!(status["is_current"], json!(false));
    let body = json!({"author": "otto", "reason": "x", "settings": current, "replaces": current});
    for (path, body) in [("/admin/v1/payouts/release", request("x")), ("/admin/v1/settings", body)]
    {
        let response = admin.expect_rejection(path, &body, 503).await?;
        assert_eq!(response["code"], json!("not_accepted"));
    }
    Ok(())
}

#[tokio::test]
async fn socket_is_private_and_removed_on_shutdown() -> anyhow::Result<()> {
    let mut admin = TestAdmin::filled().await?;
    let found = std::fs::symlink_metadata(&admin.socket.path)?;
    assert!(found.file_type().is_socket());
    assert_eq!(found.permissions().mode() & 0o777, 0o600);
    let server = admin.socket.server.take().context("a server")?;
    server.shutdown().await;
    assert!(!admin.socket.path.exists());
    assert!(UnixStream::connect(&admin.socket.path).await.is_err());
    Ok(())
}

#[tokio::test]
async fn stale_socket_is_replaced_but_live_one_is_not() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let directory = tempfile::tempdir()?;
    let path = directory.path().join("admin.sock");
    // The standard library leaves the file behind, like a killed process.
    drop(std::os::unix::net::UnixListener::bind(&path)?);
    assert!(path.exists());
    let server = AdminServer::start(&path, admin_deps(&pool.cluster)).await?;
    assert!(UnixStream::connect(&path).await.is_ok());

    let second = AdminServer::start(&path, admin_deps(&pool.cluster)).await;
    let error = second.err().context("two on one socket")?;
    assert!(matches!(error, AdminError::InUse(_)), "{error}");
    assert!(error.to_string().contains("stop it first"), "{error}");
    assert!(UnixStream::connect(&path).await.is_ok(), "the first one suffered");
    server.shutdown().await;
    Ok(())
}

#[tokio::test]
async fn unusable_socket_path_gives_descriptive_error() -> anyhow::Result<()> {
    let pool = TestPool::empty().await?;
    let directory = tempfile::tempdir()?;
    let missing = directory.path().join("nowhere/admin.sock");
    let long = directory.path().join("x".repeat(120));
    let file = directory.path().join("file");
    std::fs::write(&file, "precious")?;
    for (path, expected_detail) in
        [(&missing, "does not exist"), (&long, "is too long"), (&file, "is not a socket")]
    {
        let error = AdminServer::start(path, admin_deps(&pool.cluster))
            .await
            .err()
            .with_context(|| format!("started on {}", path.display()))?;
        assert!(error.to_string().contains(expected_detail), "{error}");
    }
    assert_eq!(std::fs::read_to_string(&file)?, "precious");
    Ok(())
}
