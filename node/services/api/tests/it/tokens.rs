//! Creating, listing and revoking tokens over the admin socket. A token's secret is shown only
//! once.

use anyhow::Context;
use raftpool_ledger::tokens::token_hash;
use raftpool_ledger::view::LedgerView;
use reqwest::Method;
use serde_json::{Value, json};

use crate::socket::{TestAdmin, by_otto};
use crate::support::{ALICE, NOW_MS};

impl TestAdmin {
    async fn request_tokens(
        &self,
        method: Method,
        path: &str,
        body: Option<&Value>,
    ) -> anyhow::Result<(u16, Value)> {
        let path = format!("/admin/v1/tokens{path}");
        self.socket.request(method, &path, body).await
    }

    async fn get_tokens(&self, path: &str) -> anyhow::Result<Value> {
        self.socket.get(&format!("/admin/v1/tokens{path}")).await
    }

    /// Posts a change with "otto" as the author.
    async fn post_tokens(&self, path: &str, body: Value) -> anyhow::Result<(u16, Value)> {
        self.request_tokens(Method::POST, path, Some(&by_otto(body))).await
    }

    async fn create_token(&self, body: Value) -> anyhow::Result<Value> {
        let (status, created) = self.post_tokens("/make", body).await?;
        assert_eq!(status, 200, "{created}");
        Ok(created)
    }
}

#[tokio::test]
async fn token_is_shown_once_and_stored_as_hash() -> anyhow::Result<()> {
    let fixture = TestAdmin::start().await?;
    let end_ms = NOW_MS + 1;
    let created = fixture
        .create_token(json!({"address": "XET:alice", "label": "garage", "worker": "rig", "expires_at_ms": end_ms}))
        .await?;
    let token = created["token"].as_str().context("no token")?;
    assert!(token.starts_with("rpt_") && token.len() == 47, "{token}");
    assert_eq!((&created["change"], &created["address"]), (&json!("token_made"), &json!(ALICE)));
    let other = fixture.create_token(json!({"address": ALICE})).await?;
    assert_ne!(created["token"], other["token"]);

    let state = fixture.pool.cluster.state();
    let gate = LedgerView::new(&state).token_policy(ALICE)?;
    assert!(gate.tokens.iter().any(|known| known.hash == token_hash(token)));

    let list = fixture.get_tokens(&format!("/{ALICE}")).await?;
    assert_eq!((&list["address"], &list["is_required"]), (&json!(ALICE), &json!(false)));
    let items = list["items"].as_array().context("no items")?;
    let listed = items.iter().find(|item| item["id"] == created["id"]);
    let expected = json!({
        "id": created["id"], "ending": token[43..], "label": "garage", "worker": "rig",
        "made_at_ms": NOW_MS, "author": "otto", "expires_at_ms": end_ms, "is_expired": false,
        "is_restored": false,
    });
    assert_eq!(listed, Some(&expected));
    assert_eq!(items.len(), 2);
    for text in [list.to_string(), format!("{:?}", fixture.pool.cluster.proposals())] {
        assert!(!text.contains(token) && !text.contains("rpt_"), "{text}");
    }
    Ok(())
}

#[tokio::test]
async fn revoking_and_requiring_tokens_is_audited_with_author() -> anyhow::Result<()> {
    let fixture = TestAdmin::start().await?;
    let created = fixture.create_token(json!({"address": ALICE, "label": "garage"})).await?;
    let require = |is_required: bool| json!({"address": ALICE, "is_required": is_required});
    let (status, changed) = fixture.post_tokens("/require", require(true)).await?;
    assert_eq!((status, &changed["change"]), (200, &json!("token_required")));
    let rules = fixture.get_tokens("").await?;
    let rule = json!({"address": ALICE, "is_required": true, "tokens": 1});
    assert_eq!(rules["items"], json!([rule]));
    assert_eq!(rules["next_after"], Value::Null);

    let revoke = json!({"address": ALICE, "id": created["id"]});
    let (status, changed) = fixture.post_tokens("/revoke", revoke.clone()).await?;
    assert_eq!((status, &changed["change"]), (200, &json!("token_revoked")));
    let (status, rejected) = fixture.post_tokens("/revoke", revoke).await?;
    assert_eq!((status, &rejected["code"]), (409, &json!("refused")));
    fixture.post_tokens("/require", require(false)).await?;
    assert_eq!(fixture.get_tokens("").await?["items"], json!([]));

    let status = fixture.socket.get("/admin/v1/status").await?;
    let names: Vec<_> = status["changes"].as_array().context("no changes")?.iter().collect();
    let name =
        |position: usize| (names[position]["change"].clone(), names[position]["author"].clone());
    assert_eq!(name(0), (json!("token_not_required"), json!("otto")));
    assert_eq!(name(1), (json!("token_revoked"), json!("otto")));
    assert_eq!(name(2), (json!("token_required"), json!("otto")));
    assert_eq!(name(3), (json!("token_made"), json!("otto")));
    Ok(())
}

/// Returns invalid requests as (path, body, expected status, expected substring of the detail).
fn bad_requests() -> Vec<(&'static str, Value, u16, &'static str)> {
    let long = "w".repeat(33);
    vec![
        ("/make", json!({"address": "xel:alice"}), 400, "address: it does not begin"),
        ("/make", json!({"address": ALICE, "worker": ""}), 400, "worker"),
        ("/make", json!({"address": ALICE, "worker": long}), 400, "worker"),
        ("/make", json!({"address": ALICE, "worker": "r\u{e4}chner"}), 400, "worker"),
        ("/make", json!({"address": ALICE, "label": "a\nb"}), 400, "label"),
        ("/make", json!({"address": ALICE, "label": "l".repeat(65)}), 400, "label"),
        ("/make", json!({"address": ALICE, "expires_at_ms": NOW_MS}), 409, "expires_at_ms"),
        ("/make", json!({"address": ALICE, "token": "mine"}), 400, "token"),
        ("/revoke", json!({"address": ALICE, "id": "12"}), 400, "16 hex digits"),
        ("/revoke", json!({"address": ALICE, "id": "0".repeat(16)}), 409, "no token 0000"),
        ("/require", json!({"address": ALICE}), 400, "is_required"),
    ]
}

#[tokio::test]
async fn invalid_token_requests_are_rejected_with_reason() -> anyhow::Result<()> {
    let fixture = TestAdmin::start().await?;
    for (path, body, status, expected_detail) in bad_requests() {
        let (found, response) = fixture.post_tokens(path, body.clone()).await?;
        let detail = response["detail"].as_str().context("no detail")?;
        assert!(
            found == status && detail.contains(expected_detail),
            "{path} {body}: {found} {detail}"
        );
    }
    let (status, _) = fixture.request_tokens(Method::GET, "/nobody", None).await?;
    assert_eq!(status, 400);
    let (status, _) = fixture.request_tokens(Method::GET, "/make", None).await?;
    assert_eq!(status, 405);
    assert_eq!(fixture.get_tokens("").await?["items"], json!([]), "changed though refused");
    Ok(())
}
