//! Searches the response of every documented path for private data.

use std::collections::BTreeMap;

use super::*;

/// Returns every response that `browser` gets, including errors, keyed by path. The event stream is
/// skipped because it repeats these responses.
async fn all_responses(
    fixture: &IncentivesFixture,
    browser: &Browser,
) -> Result<BTreeMap<String, String>> {
    let document: Value = serde_json::from_str(raftpool_api::openapi_json())?;
    let hashes = column(&fixture.read_public("blocks").await?["items"], "hash");
    let mut paths = Vec::new();
    for (template, item) in document["paths"].as_object().context("paths")? {
        if item["get"].is_null() || template == "/api/v1/events" {
            continue;
        }
        for (position, (address, _)) in MINERS.into_iter().enumerate() {
            let parts = template.split('/').map(|part| match part {
                "{address}" => address.to_owned(),
                "{worker}" => "w".to_owned(),
                "{day}" => SUNDAY.to_string(),
                "{hash}" => hashes[position].to_string().replace('"', ""),
                part if part.starts_with('{') => "0".to_owned(),
                part => part.to_owned(),
            });
            paths.push(parts.collect::<Vec<_>>().join("/"));
        }
    }
    paths.dedup();
    let mut responses = BTreeMap::new();
    for path in paths {
        let Reply { status, mut body, .. } = browser.get(&path).await?;
        assert!(status < 500, "{path}: {body}");
        if let Some(fields) = body.as_object_mut() {
            fields.remove("digest");
        }
        responses.insert(path, body.to_string());
    }
    Ok(responses)
}

/// Bob and Dave have identical activity, so any difference would reveal which of them is referred.
#[tokio::test]
async fn responses_do_not_reveal_which_miner_is_referred() -> Result<()> {
    let mut runs = Vec::new();
    for referred in [BOB, DAVE] {
        let fixture = IncentivesFixture::credited(referred).await?;
        fixture.farm.follow(BOB).await?;
        let public = all_responses(&fixture, &fixture.pool.browser()).await?;
        let referrer_responses = all_responses(&fixture, &fixture.farm).await?;
        assert!(referrer_responses[COMMISSIONS].contains("117000"));
        runs.push(Vec::from_iter(public.into_iter().chain(referrer_responses)));
    }
    for (one, other) in runs[0].iter().zip(&runs[1]) {
        assert_eq!(one, other);
    }
    Ok(())
}

#[tokio::test]
async fn account_name_code_addresses_and_combined_totals_stay_private() -> Result<()> {
    let fixture = IncentivesFixture::credited(BOB).await?;
    for miner in [ALICE, ANNA, DAVE] {
        mine(&fixture.pool, miner, 11)?;
    }
    // Friday's hashrate, today's hashrate and this week's work.
    let joint = [JOINT_HASHRATE, JOINT_HASHRATE + 22, work(22)].map(|each| each.to_string());
    let mut secrets = vec!["farm", &fixture.code, "\"addresses\":2"];
    secrets.extend(joint.iter().map(String::as_str));
    let own: String = all_responses(&fixture, &fixture.farm).await?.into_values().collect();
    for secret in &secrets {
        assert!(own.contains(secret), "{secret} is nowhere");
    }

    let referred = fixture.pool.register("shed").await?;
    referred.own("shed", BOB).await?;
    referred.follow(ANNA).await?;
    let (public, signer) = (fixture.pool.browser(), fixture.owner(ANNA).await?);
    for browser in [&public, &referred, &signer] {
        for (path, text) in all_responses(&fixture, browser).await? {
            let mut secrets = secrets.clone();
            let is_own = path.starts_with("/api/v1/account");
            if !is_own {
                secrets.extend(["to_referrer", "to_pot", "shed"]);
            }
            // Alice is the referrer's payee and shares an account with Anna. Carol has a manually
            // set rebate.
            let has_rules = ["/api/v1/pool", "/api/v1/incentives", "/api/v1/incidents"];
            if is_own || path.contains("xet:") || has_rules.contains(&path.as_str()) {
                secrets.extend([ALICE, CAROL].into_iter().filter(|each| !path.contains(each)));
            }
            let found = secrets.into_iter().find(|secret| text.contains(secret));
            assert_eq!(found, None, "{path}: {text}");
        }
    }

    referred.own("shed", ANNA).await?;
    let inherited = read(&referred, &own_credits(ANNA)).await?;
    assert_eq!(column(&inherited["items"], "hashrate"), json!([null]));
    Ok(())
}
