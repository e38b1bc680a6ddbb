//! Securing an account, login by email address, and wrong sealing keys.

use raftpool_secrets::Keyring;

use super::*;
use crate::notices::confirmed;
use crate::support::{ALICE, BOB};

#[tokio::test]
async fn securing_ends_every_credential_and_reverts_what_is_listed_as_pending() -> Result<()> {
    let (pool, browser) = begin().await?;
    browser.own(NAME, ALICE).await?;
    let intruder = pool.browser();
    intruder.log_in(NAME, PASSWORD).await?.expect(201)?;
    intruder.own(NAME, BOB).await?;
    confirmed(&pool, &intruder, "mail", "intruder@example.org").await?;
    let (token, link) = (intruder.token(false).await?, intruder.link().await?);
    let pending = security(&browser).await?["pending"].take();
    let about = [&pending[0]["about"], &pending[1]["about"]];
    assert_eq!(about, [BOB, "intruder@example.org"]);

    let body = json!({"password": NEW_PASSWORD});
    browser.post(&path("secure"), body).await?.expect(204)?;
    for ended in [&browser, &intruder, &token, &link] {
        ended.get(ACCOUNT).await?.expect(401)?;
    }
    browser.log_in(NAME, NEW_PASSWORD).await?.expect(201)?;
    assert_eq!(security(&browser).await?["pending"], json!([]));
    let addresses = browser.get(ACCOUNT).await?.expect(200)?["addresses"].take();
    assert_eq!(addresses, json!([{"address": ALICE, "is_owned": true}]));
    Ok(())
}

#[tokio::test]
async fn a_mailbox_logs_in_while_one_account_has_confirmed_it() -> Result<()> {
    let (pool, browser) = begin().await?;
    let log_in = async || pool.browser().log_in("farm@example.org", PASSWORD).await;
    log_in().await?.expect(401)?;
    confirmed(&pool, &browser, "mail", "farm@example.org").await?;
    assert_eq!(log_in().await?.expect(201)?["name"], NAME);
    let other = pool.register("other").await?;
    confirmed(&pool, &other, "mail", "farm@example.org").await?;
    log_in().await?.expect(401).map(drop)
}

#[tokio::test]
async fn a_mistyped_key_seals_nothing() -> Result<()> {
    let (pool, _) = begin().await?;
    let mistyped = Keyring::parse(&Keyring::line(1, &[8; 32]))?;
    let node = pool.beside(mistyped, |_| {}, |cluster| cluster).await?;
    let body = json!({"name": "other", "password": PASSWORD});
    node.browser().post(ACCOUNT, body).await?.expect(503)?;
    pool.register("other").await.map(drop)
}

#[tokio::test]
async fn securing_removes_the_chosen_recovery_methods_and_keeps_the_others() -> Result<()> {
    let (pool, browser) = begin().await?;
    browser.own(NAME, ALICE).await?;
    browser.own(NAME, BOB).await?;
    let mail_id = confirmed(&pool, &browser, "mail", "farm@example.org").await?;
    let wallet = |address| json!({"kind": "wallet", "id": address, "name": address});
    let listed = security(&browser).await?["recovery_methods"].take();
    assert_eq!(listed, json!([wallet(ALICE)]));

    pool.clock.advance(2 * DAY_MS);
    browser.log_in(NAME, PASSWORD).await?.expect(201)?;
    let mail = json!({"kind": "email", "id": mail_id.to_string(), "name": "farm@example.org"});
    let listed = security(&browser).await?["recovery_methods"].take();
    assert_eq!(listed, json!([wallet(ALICE), wallet(BOB), mail]));
    let unknown = json!({"password": NEW_PASSWORD, "remove": [BOB, "xet:nobody"]});
    let rejected = browser.post(&path("secure"), unknown).await?;
    assert_eq!(rejected.code(), "bad_body");

    let body = json!({"password": NEW_PASSWORD, "remove": [BOB, mail["id"]]});
    browser.post(&path("secure"), body).await?.expect(204)?;
    browser.log_in(NAME, NEW_PASSWORD).await?.expect(201)?;
    let after = security(&browser).await?;
    assert_eq!(after["recovery_methods"], json!([wallet(ALICE)]));
    let kinds = [&after["pending"][0]["kind"], &after["pending"][1]["kind"]];
    assert_eq!(kinds, ["wallet_removed", "contact_removed"]);
    Ok(())
}
