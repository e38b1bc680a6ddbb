//! Searching miners, accounts and the audit log.

use raftpool_ledger::command::Registration;
use raftpool_ledger::testing::{follow_address, register_user};
use serde_json::json;

use super::fixture::{PanelFixture, column};
use crate::support::{ALICE, BOB};

#[tokio::test]
async fn miner_search_matches_address_substring_and_paginates() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    for number in 0..210 {
        fixture.pool.credit(&format!("xet:m{number:03}z"), "rig", 1)?;
    }
    for (search, expected) in [
        ("%20XET:Alice%20", &[ALICE][..]),
        ("xet:b", &[BOB]),
        ("09Z", &["xet:m009z", "xet:m109z", "xet:m209z"]),
        ("xet:m1…99z", &["xet:m199z"]),
        ("xet:m...00z", &["xet:m000z", "xet:m100z", "xet:m200z"]),
        ("xet:alice.garage", &[ALICE]),
        ("Solo:xet:alice%2B5000", &[ALICE]),
        ("xet:m1...99z/rig.2", &["xet:m199z"]),
        (".garage", &[]),
        ("nobody", &[]),
    ] {
        let (mut found, mut after) = (Vec::new(), Some(String::new()));
        while let Some(cursor) = after {
            let page = fixture.read(&format!("/miners?limit=2&search={search}{cursor}")).await?;
            found.extend(column(&page["items"], "address").into_iter().cloned());
            after = page["next_after"].as_str().map(|next| format!("&after={next}"));
        }
        assert_eq!(found, expected, "{search}");
    }
    Ok(())
}

#[tokio::test]
async fn accounts_are_found_by_name_address_role_and_state() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.propose(follow_address("ann", ALICE))?;
    fixture.pool.propose(
        fixture.settings_change(|settings| settings.set_registration(Registration::Approved))?,
    )?;
    fixture.pool.propose(register_user(6, "anton", "anton"))?;
    for (query, expected) in [
        ("search=%20AN", &["ann", "anton"][..]),
        ("search=an&after=ann", &["anton"]),
        ("search=XET:ALICE", &["ann"]),
        ("search=xet:alice.garage", &["ann"]),
        ("operators=1&after=cashier&limit=2", &["owner", "support"]),
        ("pending=1", &["anton"]),
    ] {
        let page = fixture.read(&format!("/users?{query}")).await?;
        assert_eq!(column(&page["items"], "name"), expected, "{query}");
    }
    let approve = json!({"name": "anton", "is_suspended": false});
    fixture.post("support", "/users/suspend", approve, "ok").await?;
    assert_eq!(fixture.read("/users?pending=1").await?["items"], json!([]));
    let ann = fixture.read("/users/by-name/Ann").await?;
    assert_eq!(
        ann["addresses"],
        json!([{"address": ALICE, "is_owned": false, "destination": null}])
    );
    assert_eq!(ann["sessions"], 1);
    fixture.post("support", "/users/unlock", json!({"name": "nobody"}), "not_found").await?;
    fixture
        .post("owner", "/users/role", json!({"name": "ann", "role": "king"}), "bad_body")
        .await?;
    Ok(())
}

#[tokio::test]
async fn audit_log_is_searchable_and_hides_deleted_account_name() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture
        .post("support", "/users/suspend", json!({"name": "ann", "is_suspended": true}), "ok")
        .await?;
    fixture.post("support", "/holds", json!({"address": BOB, "is_held": true}), "ok").await?;
    let search = "/changes?search=Suspended%20SUPPORT";
    assert_eq!(column(&fixture.read(search).await?["items"], "details"), [&json!(["ann"])]);
    let bob_changes = fixture.read("/changes?search=xet:bob").await?;
    assert_eq!(column(&bob_changes["items"], "change"), ["address_held"]);
    fixture.post("owner", "/users/delete", json!({"name": "ann"}), "ok").await?;
    assert_eq!(
        column(&fixture.read(search).await?["items"], "details"),
        [&json!(["account 0000000000000005"])]
    );
    Ok(())
}
