//! Contacts receive notifications only after opting in.

use anyhow::{Context, Result};
use raftpool_api::notifications::unsubscribe_url;
use raftpool_base::time::HOUR_MS;
use raftpool_ledger::command::Role;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::notifications::WRONG_CODES_MAX;
use raftpool_ledger::testing::manage_user;
use raftpool_ledger::view::LedgerView;
use raftpool_secrets::{Purpose, StartToken};
use reqwest::redirect::Policy;
use serde_json::{Value, json};

use super::{
    CONTACTS, NOTIFICATIONS, add, add_confirmed, added, confirm, farm_user_id,
    latest_offline_notification, report_offline,
};
use crate::browser::{Browser, Reply};
use crate::groups::{column, farm};
use crate::support::{BOB, keys};

async fn send(browser: &Browser, id: u64, action: &str) -> Result<Reply> {
    browser.post(&format!("{CONTACTS}/{id}/{action}"), Value::Null).await
}

async fn listed(browser: &Browser, field: &str) -> Result<Value> {
    Ok(column(&browser.get(CONTACTS).await?.expect(200)?["items"], field))
}

#[tokio::test]
async fn unconfirmed_contact_receives_only_its_code() -> Result<()> {
    let (pool, farm) = farm().await?;
    let id = added(&farm, "mail", " a@example.org\n").await?;
    let path = format!("{CONTACTS}/{id}");
    send(&farm, id, "test").await?.expect(409)?;
    assert!(farm.patch(&path, json!({ "is_on": true })).await?.status >= 400);
    confirm(&farm, id, "0000-0000").await?.expect(400)?;
    report_offline(&pool, BOB, "rig", 0)?;
    assert_eq!(latest_offline_notification(&farm).await?, Value::Null);
    let sent = pool.sender.sent();
    assert_eq!((sent.len(), sent[0].0.to.as_str()), (1, "a@example.org"));
    assert!(!sent[0].1.text.contains("farm"), "a stranger chooses the name");

    let typed = pool.sender.last_code()?.replace('-', " ");
    confirm(&farm, id, &typed).await?.expect(204)?;
    confirm(&farm, id, &typed).await?.expect(204)?;
    assert_eq!(send(&farm, id, "test").await?.expect(200)?["result"], "sent");
    report_offline(&pool, BOB, "rig", 0)?;
    assert_eq!(latest_offline_notification(&farm).await?["contact"], id);
    farm.delete(&path).await?.expect(204)?;
    assert_eq!(listed(&farm, "id").await?, json!([]));
    Ok(())
}

#[tokio::test]
async fn telegram_link_needs_recent_login_and_replaces_unused_link() -> Result<()> {
    const LINK: &str = "/api/v1/account/telegram-link";
    let (pool, farm) = farm().await?;
    let mut tokens = Vec::new();
    for _ in 0..2 {
        let link = farm.post(LINK, Value::Null).await?.expect(201)?;
        let url = link["url"].as_str().context("no URL")?;
        let token = url.strip_prefix("https://t.me/test_pool_bot?start=");
        tokens.push(token.and_then(StartToken::parse).context("no token")?);
    }
    let user = farm_user_id(&pool)?;
    let stored = LedgerView::new(&pool.cluster.state()).notification_settings(user)?;
    let is_valid = |token: &StartToken| token.matches(&keys(), &stored.contacts[0].code_hash);
    assert!(!is_valid(&tokens[0]) && is_valid(&tokens[1]));
    assert_eq!(tokens[1].user_id, user);
    assert_eq!(listed(&farm, "state").await?, json!(["unconfirmed"]));
    send(&farm, tokens[1].contact_id, "code").await?.expect(409)?;
    assert!(pool.sender.sent().is_empty());

    let token = farm.token(false).await?;
    token.post(LINK, Value::Null).await?.expect(403)?;
    pool.clock.advance(HOUR_MS);
    let late = farm.post(LINK, Value::Null).await?;
    assert_eq!(late.code(), "step_up_required");
    Ok(())
}

#[tokio::test]
async fn code_is_invalidated_by_wrong_guesses_new_code_or_expiry() -> Result<()> {
    let (pool, farm) = farm().await?;
    let id = added(&farm, "mail", "a@example.org").await?;
    let first = pool.sender.last_code()?;
    for _ in 0..WRONG_CODES_MAX {
        confirm(&farm, id, "00000000").await?.expect(400)?;
    }
    confirm(&farm, id, &first).await?.expect(409)?;
    send(&farm, id, "code").await?.expect(200)?;
    confirm(&farm, id, &first).await?.expect(400)?;
    confirm(&farm, id, &pool.sender.last_code()?).await?.expect(204)?;

    let late = added(&farm, "mail", "b@example.org").await?;
    pool.clock.advance(25 * HOUR_MS);
    confirm(&farm, late, &pool.sender.last_code()?).await?.expect(409)?;
    Ok(())
}

#[tokio::test]
async fn mailbox_gets_three_codes_per_day_across_accounts_and_aliases() -> Result<()> {
    let (pool, farm) = farm().await?;
    let other = pool.register("other").await?;
    let id = added(&farm, "mail", "a@example.org").await?;
    send(&farm, id, "code").await?.expect(200)?;
    farm.delete(&format!("{CONTACTS}/{id}")).await?.expect(204)?;
    added(&other, "mail", "A+1@example.org").await?;
    let proposals = pool.cluster.proposal_count();
    add(&farm, "mail", "a+2@EXAMPLE.org").await?.expect(429)?;
    assert_eq!(pool.sender.sent().len(), 3);
    assert_eq!(pool.cluster.proposal_count(), proposals);
    added(&farm, "mail", "b@example.org").await?;
    Ok(())
}

#[tokio::test]
async fn test_message_shows_relay_error_only_to_operators_and_counts_toward_sms_limit() -> Result<()>
{
    let (pool, farm) = farm().await?;
    let full = add_confirmed(&pool, &farm, "mail", "full@example.org").await?;
    let failed = json!({ "result": "failed", "words": "the message could not be delivered" });
    assert_eq!(send(&farm, full, "test").await?.expect(200)?, failed);
    pool.propose(manage_user(farm_user_id(&pool)?, Action::SetRole(Role::Viewer.into())))?;
    let failed = json!({ "result": "failed", "words": "552 5.2.2 mailbox full" });
    assert_eq!(send(&farm, full, "test").await?.expect(200)?, failed);
    let phone = add_confirmed(&pool, &farm, "sms", "+12025550123").await?;
    send(&farm, phone, "test").await?.expect(200)?;
    send(&farm, phone, "test").await?.expect(429)?;
    add(&farm, "sms", "+12025550124").await?.expect(429)?;
    assert_eq!(pool.sender.sent().len(), 5);
    Ok(())
}

#[tokio::test]
async fn contacts_are_encrypted_and_urls_and_secrets_are_masked() -> Result<()> {
    let (pool, farm) = farm().await?;
    let url = "https://example.org/hidden-hook";
    let hook = add(&farm, "webhook", url).await?.expect(201)?;
    let secret = hook["secret"].as_str().context("no secret")?;
    let ntfy = json!({ "way": "ntfy", "to": "https://example.net/hidden-rigs", "token": "tk_1" });
    assert!(farm.post(CONTACTS, ntfy).await?.expect(201)?["secret"].is_null());
    add_confirmed(&pool, &farm, "mail", "a@example.org").await?;
    let sent = pool.sender.sent();
    let secrets: Vec<_> = sent.iter().map(|(to, _)| to.secret.as_deref()).collect();
    assert_eq!(secrets, [Some(secret), Some("tk_1"), None]);
    let shown = json!(["example.org/…hook", "example.net/…rigs", "a@example.org"]);
    assert_eq!(listed(&farm, "to").await?, shown);
    let export = farm.get("/api/v1/account/export").await?.expect(200)?.to_string();
    assert!(export.contains("webhook") && !export.contains("example."), "{export}");

    let user = farm_user_id(&pool)?;
    let stored = LedgerView::new(&pool.cluster.state()).notification_settings(user)?;
    let sealed = &stored.contacts[0].sealed;
    assert!(!String::from_utf8_lossy(sealed).contains("example"));
    let opened = keys().open(Purpose::CONTACT, &user.to_be_bytes(), sealed)?;
    assert_eq!(opened, format!("{url}\n{secret}").as_bytes());
    Ok(())
}

#[tokio::test]
async fn contacts_need_session_and_adding_one_needs_recent_login() -> Result<()> {
    let (pool, farm) = farm().await?;
    let id = add_confirmed(&pool, &farm, "mail", "a@example.org").await?;
    let (token, link) = (farm.token(false).await?, farm.link().await?);
    for browser in [&token, &link] {
        browser.get(CONTACTS).await?.expect(403)?;
        send(browser, id, "test").await?.expect(403)?;
        add(browser, "mail", "b@example.org").await?.expect(403)?;
    }
    for path in [NOTIFICATIONS, &format!("{NOTIFICATIONS}/settings")] {
        token.get(path).await?.expect(200)?;
        link.get(path).await?.expect(403)?;
    }
    send(&pool.register("other").await?, id, "test").await?.expect(404)?;
    for (transport, to, cause) in [
        ("mail", "example.org", "has an @"),
        ("mail", "b@example.org\nc@example.org", "a single line"),
        ("discord", "https://example.org/x", "does not offer"),
    ] {
        let problem = add(&farm, transport, to).await?.expect(400)?;
        assert!(problem["detail"].to_string().contains(cause), "{problem}");
    }
    pool.clock.advance(HOUR_MS);
    assert_eq!(add(&farm, "mail", "b@example.org").await?.code(), "step_up_required");
    assert_eq!(pool.sender.sent().len(), 1);
    Ok(())
}

#[tokio::test]
async fn one_click_unsubscribe_needs_post_and_valid_token() -> Result<()> {
    let (pool, farm) = farm().await?;
    let id = add_confirmed(&pool, &farm, "mail", "a@example.org").await?;
    let second = add_confirmed(&pool, &farm, "mail", "b@example.org").await?;
    let user = farm_user_id(&pool)?;
    let [url, other] = [id, second].map(|id| unsubscribe_url(&keys(), &pool.url("/"), user, id));
    let provider = reqwest::Client::builder().redirect(Policy::none()).build()?;
    let click = |url: &str| {
        let post = provider.post(url).body("List-Unsubscribe=One-Click");
        let post = post.header("content-type", "application/x-www-form-urlencoded");
        post.header("sec-fetch-site", "cross-site").send()
    };
    let proposals = pool.cluster.proposal_count();
    let scanned = provider.get(&url).send().await?;
    let (_, token) = url.rsplit_once('/').context("no token")?;
    assert_eq!(scanned.headers()["location"], format!("/account/unsubscribe#{token}"));
    let hash_at = url.len() - 21;
    let forged = format!("{}{}", &other[..hash_at], &url[hash_at..]);
    assert_eq!(click(&forged).await?.status(), 404);
    assert_eq!(click(&url[..hash_at]).await?.status(), 400);
    assert_eq!(pool.cluster.proposal_count(), proposals);

    for _ in 0..2 {
        assert_eq!(click(&url).await?.status(), 204);
        assert_eq!(pool.cluster.proposal_count(), proposals + 1);
    }
    assert_eq!(listed(&farm, "state").await?, json!(["off", "on"]));
    send(&farm, id, "test").await?.expect(409)?;
    farm.patch(&format!("{CONTACTS}/{id}"), json!({ "is_on": true })).await?.expect(204)?;
    assert_eq!(listed(&farm, "state").await?, json!(["on", "on"]));
    Ok(())
}
