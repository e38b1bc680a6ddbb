//! Previews of removals, and changes that name their account.

use raftpool_ledger::command::Incentives;

use super::*;
use crate::gateways::{choose_paypal, offer_gateways};
use crate::incentives::{rules, set_rules};
use crate::support::{ALICE, BOB};

/// Returns the kinds that a preview lists, each with its name or else its address.
async fn ending(browser: &Browser, subject: &str) -> Result<Vec<String>> {
    let preview = browser.post(&path(&format!("{subject}/preview")), Value::Null).await?;
    let removed = preview.expect(200)?["removed"].take();
    let describe = |part: &Value| {
        let about = part["name"].as_str().or(part["address"].as_str());
        format!("{} {}", part["kind"].as_str().unwrap_or_default(), about.unwrap_or_default())
    };
    Ok(removed.as_array().context("a list")?.iter().map(describe).collect())
}

#[tokio::test]
async fn previews_list_the_gateway_commissions_and_links_that_end() -> Result<()> {
    let (pool, browser) = setup().await?;
    offer_gateways(&pool)?;
    set_rules(&pool, Some(Incentives { referral_bps: 1_000, ..rules() }))?;
    browser.own(NAME, ALICE).await?;
    browser.follow(BOB).await?;
    choose_paypal(&pool, &browser, ALICE).await?;
    browser.put(&path("referrer"), json!({"payee": BOB})).await?.expect(200)?;
    let link = json!({"label": "customer", "limit": {"address": BOB}});
    browser.post(&path("links"), link).await?.expect(201)?;

    let proposed = pool.cluster.proposal_count();
    let of_alice = ending(&browser, "addresses/xet:alice/removal").await?;
    let of_bob = ending(&browser, "addresses/xet:bob/removal").await?;
    assert_eq!(
        of_alice,
        [
            "gateway_payments paypal",
            "destination paypal",
            "tracking xet:alice",
            "ownership xet:alice"
        ]
    );
    assert_eq!(of_bob, ["payee xet:bob", "tracking xet:bob", "link customer"]);
    let (mut all, mut both) = (ending(&browser, "deletion").await?, [of_alice, of_bob].concat());
    all.sort();
    both.sort();
    assert_eq!(all, both);
    assert_eq!(pool.cluster.proposal_count(), proposed);
    let program = browser.token(false).await?;
    program.post(&path("deletion/preview"), Value::Null).await?.expect(403).map(drop)
}

#[tokio::test]
async fn window_of_one_account_reads_and_changes_nothing_in_another() -> Result<()> {
    let (pool, browser) = setup().await?;
    let first_window = browser.with("x-raftpool-account", NAME);
    browser.post(ACCOUNT, json!({"name": "shed", "password": PASSWORD})).await?.expect(201)?;
    browser.follow(ALICE).await?;
    let proposed = pool.cluster.proposal_count();
    for path in [ACCOUNT.to_owned(), path("addresses/xet:alice"), path("totp"), path("sessions")] {
        assert_eq!(first_window.delete(&path).await?.code(), "other_account", "{path}");
    }
    for path in [ACCOUNT.to_owned(), path("export"), path("addresses"), path("security")] {
        assert_eq!(first_window.get(&path).await?.code(), "other_account", "{path}");
    }
    assert_eq!(pool.cluster.proposal_count(), proposed);
    browser.with("x-raftpool-account", "shed").delete(ACCOUNT).await?.expect(204)?;
    browser.log_in(NAME, PASSWORD).await?.expect(201).map(drop)
}
