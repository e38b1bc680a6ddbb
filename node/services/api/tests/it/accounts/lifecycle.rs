//! The account lifecycle from registration to deletion, and the data that is stored.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{ChangeSettings, Registration};
use raftpool_ledger::testing::manage_user;
use raftpool_ledger::view::LedgerView;
use raftpool_secrets::Purpose;

use super::*;
use crate::notifications::add_confirmed;
use crate::support::ALICE;

#[tokio::test]
async fn registration_normalizes_input_and_logs_in() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    let browser = pool.browser();
    let body = json!({"name": " Farm ", "password": PASSWORD, "address": " XET:Alice\n", "time_zone": "europe/berlin"});
    assert_eq!(browser.post(ACCOUNT, body).await?.expect(201)?["name"], NAME);
    let account = browser.get(ACCOUNT).await?.expect(200)?;
    assert_eq!(account["addresses"], json!([{"address": ALICE, "is_owned": false}]));
    let user = LedgerView::new(&pool.cluster.state()).user_by_name(NAME)?;
    assert_eq!(user.context("the account")?.time_zone, "Europe/Berlin");
    pool.browser().log_in("FARM ", PASSWORD).await?.expect(201)?;
    Ok(())
}

#[tokio::test]
async fn address_without_shares_does_not_fail_registration() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    let browser = pool.browser();
    let body = json!({"name": NAME, "password": PASSWORD, "address": "xet:nobody"});
    browser.post(ACCOUNT, body).await?.expect(201)?;
    let account = browser.get(ACCOUNT).await?.expect(200)?;
    assert_eq!(account["addresses"], json!([]));
    Ok(())
}

#[tokio::test]
async fn rejected_registration_gives_reason_and_writes_nothing() -> Result<()> {
    let (pool, _) = setup().await?;
    let proposed = pool.cluster.proposal_count();
    for (field, value, code, expected_detail) in [
        ("name", "FARM", "refused", "name"),
        ("name", "me@example.org", "bad_body", "name: "),
        ("name", "f\u{430}rm", "bad_body", "name: "),
        (
            "password",
            "hunter2",
            "bad_body",
            "password: must have at least 15 characters, but has 7",
        ),
        ("password", "shedshedshedshed", "bad_body", "password: "),
        ("address", "alice", "bad_body", "address: "),
        ("role", "owner", "bad_body", "role"),
    ] {
        let mut body = json!({"name": "shed", "password": PASSWORD});
        body[field] = value.into();
        let reply = pool.browser().post(ACCOUNT, body).await?;
        assert!(
            reply.code() == code && reply.text("detail")?.contains(expected_detail),
            "{reply:?}"
        );
    }
    assert_eq!(pool.cluster.proposal_count(), proposed);
    Ok(())
}

#[tokio::test]
async fn daily_registration_limit_spans_all_nodes_and_exempts_private_addresses() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    let node = || pool.add_node(keys(), crate::support::trust_loopback, |cluster| cluster);
    let (first, second) = (node().await?, node().await?);
    let register = async |node: &TestPool, ip: &str, name: &str| {
        let browser = node.browser().with("x-forwarded-proto", "https").with("x-forwarded-for", ip);
        browser.post(ACCOUNT, json!({"name": name, "password": PASSWORD})).await
    };
    for number in 0..10 {
        register(&first, "192.0.2.7", &format!("farm-{number}")).await?.expect(201)?;
        pool.register(&format!("forwarded-{number}")).await?;
    }
    pool.register("forwarded-too").await?;
    let reply = register(&second, "192.0.2.7", NAME).await?;
    assert_eq!(reply.code(), "too_many_requests");
    let wait_s: u64 = reply.headers["retry-after"].to_str()?.parse()?;
    pool.clock.advance(wait_s * 1_000);
    register(&second, "192.0.2.7", NAME).await?.expect(201).map(drop)
}

#[tokio::test]
async fn operators_close_registration_approve_and_suspend() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    let allow = |registration| {
        let settings = LedgerView::new(&pool.cluster.state()).settings()?;
        let mut settings = settings.context("settings")?;
        settings.set_registration(registration);
        let (settings, reason) = (Some(settings), "who may register".into());
        pool.propose(Body::ChangeSettings(ChangeSettings { settings, reason, replaces: None }))
    };
    let (browser, body) = (pool.browser(), json!({"name": NAME, "password": PASSWORD}));
    allow(Registration::Closed)?;
    assert_eq!(browser.get(&path("service")).await?.body["is_registration_open"], false);
    assert_eq!(browser.post(ACCOUNT, body.clone()).await?.code(), "refused");

    allow(Registration::Approved)?;
    let waiting = browser.post(ACCOUNT, body).await?.expect(201)?;
    assert!(waiting["expires_at_ms"].is_null() && browser.cookie().is_none());
    assert_eq!(browser.log_in(NAME, PASSWORD).await?.code(), "forbidden");
    let user = LedgerView::new(&pool.cluster.state()).user_by_name(NAME)?;
    let id = user.context("the account")?.id;
    pool.propose(manage_user(id, Action::Activate(true)))?;
    browser.log_in(NAME, PASSWORD).await?.expect(201)?;

    pool.propose(manage_user(id, Action::Suspend(true)))?;
    assert_eq!(browser.get(ACCOUNT).await?.code(), "login_required");
    assert_eq!(browser.log_in(NAME, PASSWORD).await?.code(), "forbidden");
    assert_eq!(browser.log_in(NAME, NEW_PASSWORD).await?.code(), "login_wrong");
    Ok(())
}

#[tokio::test]
async fn secrets_and_contacts_are_not_in_commands_ledger_or_export() -> Result<()> {
    let (pool, browser) = setup().await?;
    add_confirmed(&pool, &browser, "mail", "hidden@example.org").await?;
    let phone = Phone::set_up(&pool, &browser).await?;
    let cookie = browser.cookie().context("a cookie")?.replace("raftpool=", "");
    let mut texts =
        vec![PASSWORD.into(), "hidden@".into(), totp::encode_secret(&phone.secret), cookie];
    for kind in ["tokens", "links"] {
        let created = browser.post(&path(kind), json!({"label": "in clear"})).await?;
        texts.push(created.text("secret")?);
    }
    texts.extend(phone.recovery_codes);
    let export = browser.get(&path("export")).await?;
    assert!(export.headers["content-disposition"].to_str()?.starts_with("attachment"));
    let export = export.expect(200)?.to_string();
    let (state, commands) = (pool.cluster.state(), format!("{:?}", pool.cluster.proposals()));
    let found_in = |secret: &[u8]| {
        let is_in = |bytes: &[u8]| bytes.windows(secret.len()).any(|part| part == secret);
        let as_numbers = format!("{secret:?}").replace(['[', ']'], "");
        [
            is_in(commands.as_bytes()) || commands.contains(&as_numbers),
            state.pairs().iter().any(|(key, value)| is_in(key) || is_in(value)),
            is_in(export.as_bytes()),
        ]
    };
    for text in texts {
        assert_eq!(found_in(text.as_bytes()), [false; 3], "{text}");
    }
    let user = LedgerView::new(&state).user_by_name(NAME)?.context("the account")?;
    let hash = keys().open(Purpose::PASSWORD, &user.id.to_be_bytes(), &user.sealed_password)?;
    assert_eq!(found_in(&hash), [false; 3]);
    assert_eq!(found_in(&phone.secret), [false; 3]);
    assert_eq!(found_in(b"127.0.0.1"), [false, false, true]);
    // Control: the search finds data that is present.
    assert_eq!(found_in(b"in clear"), [true; 3]);
    assert_eq!(found_in(&user.sealed_password), [true, true, false]);
    Ok(())
}

#[tokio::test]
async fn deleting_account_keeps_balance_and_frees_name() -> Result<()> {
    let (pool, browser) = setup().await?;
    browser.own(NAME, ALICE).await?;
    let (program, guest) = (browser.token(false).await?, browser.link().await?);
    let miner = format!("/api/v1/miners/{ALICE}");
    let before = pool.json(&miner).await?;
    browser.delete(ACCOUNT).await?.expect(204)?;
    assert_eq!(browser.cookie(), None);
    assert_eq!(browser.log_in(NAME, PASSWORD).await?.code(), "login_wrong");
    assert_eq!(pool.json(&miner).await?["balance_atomic"], before["balance_atomic"]);
    let successor = pool.register(NAME).await?;
    assert_eq!(successor.get(ACCOUNT).await?.body["addresses"], json!([]));
    for gone in [program, guest] {
        assert_eq!(gone.get(ACCOUNT).await?.code(), "login_required");
    }
    Ok(())
}
