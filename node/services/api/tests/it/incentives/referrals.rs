//! Referral codes: creation, binding, and visibility to both parties.

use raftpool_base::time::DAY_MS;

use super::*;
use crate::browser::signed;
use crate::socket::AdminSocket;

#[tokio::test]
async fn pasted_codes_are_accepted_and_both_parties_see_commissions() -> Result<()> {
    let fixture = IncentivesFixture::new().await?;
    let (bob, code) = (fixture.owner(BOB).await?, &fixture.code);
    let open = json!({"binding": null, "can_bind_until_ms": NOW_MS + 30 * DAY_MS});
    assert_eq!(read(&bob, &miner_path(BOB, "referral")).await?, open);
    for typed in [
        format!(" {} - {}\u{200b}\n", code[..5].to_uppercase(), &code[5..]),
        format!("https://my-pool.example/start?href=x&ref={code}&from=chat#top"),
        format!("<pool.example/?ref={code}>."),
        format!("“{code}”"),
    ] {
        bind(&bob, BOB, &typed).await?.expect(200)?;
    }
    let shed = fixture.pool.register("shed").await?;
    shed.own("shed", DAVE).await?;
    bind(&shed, DAVE, code).await?.expect(200)?;
    advance_days(&fixture.pool, 1)?;
    let bound = json!({"can_bind_until_ms": null, "binding": {
        "first_day": FRIDAY, "last_day": FRIDAY + 364, "ends_at_ms": (FRIDAY + 365) * DAY_MS,
        "commission_atomic": "117000",
    }});
    assert_eq!(read(&fixture.owner(BOB).await?, &miner_path(BOB, "referral")).await?, bound);
    assert_eq!(read(&shed, OWN).await?["addresses"][0]["referral"], bound);
    let credits = read(&shed, &own_credits(DAVE)).await?;
    assert_eq!(credits["items"][0]["to_referrer_atomic"], "117000");

    let days = json!([{"day": FRIDAY, "payee": ALICE, "amount_atomic": "234000"}]);
    assert_eq!(read(&fixture.farm, COMMISSIONS).await?["items"], days);
    fixture.farm.log_in("farm", PASSWORD).await?.expect(201)?;
    let moved = fixture.farm.put(REFERRER, json!({"payee": " XET:an\nna"})).await?;
    let moved = moved.expect(200)?;
    let from_ms = moved["ledger_time_ms"].as_u64().map(|now_ms| now_ms + 48 * 3_600_000);
    let referrer = json!({
        "code": code, "payee": ALICE, "next_payee": ANNA, "next_payee_from_ms": from_ms,
        "unsigned_payees": [{"payee": ANNA, "signer": ALICE, "can_sign_here": true}],
        "referred": 2, "earned_atomic": "234000",
    });
    assert_eq!(moved["referrer"], referrer);
    let exported = &read(&fixture.farm, "/api/v1/account/export").await?["incentives"];
    assert_eq!(exported["referrer"], referrer);
    assert_eq!(exported["commissions"], days);
    Ok(())
}

#[tokio::test]
async fn rejected_binding_reports_cause_and_is_not_proposed() -> Result<()> {
    let fixture = IncentivesFixture::new().await?;
    let (pool, farm, code) = (&fixture.pool, &fixture.farm, fixture.code.as_str());
    let assert_rejected =
        async |browser: &Browser, address: &str, code: &str, status: u16, cause: &str| {
            let proposed = pool.cluster.proposal_count();
            let problem = bind(browser, address, code).await?.expect(status)?.to_string();
            assert!(problem.contains(cause), "{code}: {problem}");
            assert_eq!(pool.cluster.proposal_count(), proposed);
            anyhow::Ok(())
        };
    let bob = fixture.owner(BOB).await?;
    for typed in ["", "abc", "https://pool.example/start", "äöüäöüäö", ALICE] {
        assert_rejected(&bob, BOB, typed, 400, "ref=CODE").await?;
    }
    assert_rejected(&bob, BOB, "2222222222", 409, "not a valid referral code for this pool")
        .await?;
    assert_rejected(farm, ANNA, code, 409, "your own").await?;
    farm.follow(DAVE).await?;
    for other in [&bob, farm, &pool.browser()] {
        assert_rejected(other, DAVE, code, 401, "session_required").await?;
    }
    let closed = json!({"binding": null, "can_bind_until_ms": null});
    for (rules, days, cause) in [(None, 0, "not offered"), (Some(rules()), 30, "30 days")] {
        set_rules(pool, rules)?;
        pool.clock.advance(days * DAY_MS);
        let bob = fixture.owner(BOB).await?;
        assert_rejected(&bob, BOB, code, 409, cause).await?;
        assert_eq!(read(&bob, &miner_path(BOB, "referral")).await?, closed);
    }
    Ok(())
}

#[tokio::test]
async fn setting_payee_needs_recent_login_and_links_cannot_see_commissions() -> Result<()> {
    let IncentivesFixture { pool, farm, code } = IncentivesFixture::new().await?;
    assert!(code.len() == 10 && !code.contains(['0', 'o', '1', 'i', 'l']), "{code}");
    let shed = pool.register("shed").await?;
    let payee = json!({"payee": ANNA});
    shed.put(REFERRER, json!({"payee": "anna"})).await?.expect(400)?;
    shed.put(REFERRER, payee.clone()).await?.expect(404)?;
    shed.follow(ANNA).await?;
    let other = shed.put(REFERRER, payee.clone()).await?.expect(200)?;
    assert_ne!(other["referrer"]["code"], code);

    let (token, link) = (farm.token(false).await?, farm.link().await?);
    pool.clock.advance(6 * 60_000);
    for (browser, error_code) in
        [(&token, "forbidden"), (&link, "forbidden"), (&farm, "step_up_required")]
    {
        assert_eq!(browser.put(REFERRER, payee.clone()).await?.code(), error_code);
    }
    for path in [OWN, COMMISSIONS, &own_credits(ANNA)] {
        token.get(path).await?.expect(200)?;
        link.get(path).await?.expect(403)?;
    }
    Ok(())
}

#[tokio::test]
async fn login_code_can_be_checked_and_address_can_still_bind() -> Result<()> {
    let fixture = IncentivesFixture::new().await?;
    let check = async |code: &str| {
        let status = fixture.read_public(&format!("referral-codes/{code}")).await?;
        anyhow::Ok(json!([status["is_valid"], status["applies_at_login"]]))
    };
    assert_eq!(check(&fixture.code.to_uppercase()).await?, json!([true, true]));
    assert_eq!(check("invented").await?, json!([false, false]));
    fixture.pool.problem("/api/v1/referral-codes/x", 400).await?;

    let (address, mut share) = ("xet:new", sample_share("xet:new", 1, 1_000));
    share.referral_code.clone_from(&fixture.code);
    fixture.pool.propose(record_block([78; 32], 78, share))?;
    let (owner, path) = (fixture.owner(address).await?, miner_path(address, "referral"));
    let referral = read(&owner, &path).await?;
    assert!(referral["binding"].is_object() && referral["can_bind_until_ms"].is_u64());
    bind(&owner, address, &fixture.code).await?.expect(200)?;
    assert!(read(&owner, &path).await?["can_bind_until_ms"].is_null());

    set_rules(&fixture.pool, None)?;
    assert_eq!(check(&fixture.code).await?, json!([false, false]));
    Ok(())
}

#[tokio::test]
async fn only_signature_naming_new_payee_confirms_it() -> Result<()> {
    let fixture = IncentivesFixture::new().await?;
    let (pool, farm) = (&fixture.pool, &fixture.farm);
    let paths = ["challenge", "signature"].map(|it| format!("{REFERRER}/{it}"));
    let challenge = async |payee: &str| farm.post(&paths[0], json!({"payee": payee})).await;
    let submit = async |browser: &Browser, payee: &str, mut body: Value| {
        body["payee"] = payee.into();
        browser.put(&paths[1], body).await
    };
    let choose = async |payee: &str| {
        let reply = farm.put(REFERRER, json!({"payee": payee})).await?;
        reply.expect(200)
    };
    challenge(ANNA).await?.expect(404)?;
    choose(ANNA).await?;
    let text = challenge(ANNA).await?.text("text")?;
    assert!(text.contains(" send your commissions to xet:anna. "));

    farm.follow(DAVE).await?;
    choose(DAVE).await?;
    submit(farm, ANNA, signed(&text)).await?.expect(404)?;
    let for_settings = farm.post(&miner_path(ALICE, "challenge"), Value::Null).await?;
    let for_settings = signed(&for_settings.text("text")?);
    let for_ownership = farm.sign("own", "farm", ALICE).await?;
    for body in [signed(&text), for_settings, for_ownership] {
        assert_eq!(submit(farm, DAVE, body).await?.code(), "challenge_refused");
    }
    let text = challenge(DAVE).await?.text("text")?;
    let forged = json!({"text": text, "signature": "00".repeat(64)});
    assert_eq!(submit(farm, DAVE, forged).await?.code(), "signature_wrong");
    let (wallet, token) = (pool.browser(), farm.token(false).await?);
    let wallet = wallet.with_bearer(&create_session(pool, ALICE).await?);
    submit(&wallet, DAVE, signed(&text)).await?.expect(401)?;
    submit(&token, DAVE, signed(&text)).await?.expect(403)?;

    advance_days(pool, 3)?;
    farm.log_in("farm", PASSWORD).await?.expect(201)?;
    assert_eq!(read(farm, OWN).await?["referrer"]["payee"], ALICE);
    let text = challenge(DAVE).await?.text("text")?;
    submit(farm, DAVE, signed(&text)).await?.expect(204)?;
    let referrer = &read(farm, OWN).await?["referrer"];
    assert_eq!(referrer["payee"], DAVE);
    assert_eq!(referrer["unsigned_payees"], json!([]));
    Ok(())
}

#[tokio::test]
async fn admin_socket_confirms_only_the_chosen_payee() -> Result<()> {
    const CONFIRM: &str = "/admin/v1/users/confirm-payee";
    let IncentivesFixture { pool, farm, .. } = IncentivesFixture::new().await?;
    let chosen = farm.put(REFERRER, json!({"payee": ANNA})).await?;
    chosen.expect(200)?;
    let socket = AdminSocket::over(&pool.cluster).await?;
    let body = |payee| json!({"author": "root", "reason": "lost", "name": "farm", "payee": payee});
    let other = body(DAVE);
    let rejected = socket.request(reqwest::Method::POST, CONFIRM, Some(&other));
    assert_eq!(rejected.await?.0, 409);
    let confirmed = socket.post(CONFIRM, &body(ANNA)).await?;
    assert_eq!(confirmed["change"], "payee_confirmed");
    advance_days(&pool, 2)?;
    farm.log_in("farm", PASSWORD).await?.expect(201)?;
    assert_eq!(read(&farm, OWN).await?["referrer"]["payee"], ANNA);
    Ok(())
}
