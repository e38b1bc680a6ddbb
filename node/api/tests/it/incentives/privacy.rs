//! Searches the response of every documented path for private data.

use std::collections::BTreeMap;

use super::*;

/// Returns every response that `browser` gets, including errors, keyed by path. The event stream is
/// skipped because it repeats these responses.
async fn everything(scene: &Scene, who: &Browser) -> Result<BTreeMap<String, String>> {
    let document: Value = serde_json::from_str(raftpool_api::openapi_json())?;
    let hashes = column(&scene.public("blocks").await?["items"], "hash");
    let mut paths = Vec::new();
    for (template, item) in document["paths"].as_object().context("paths")? {
        if item["get"].is_null() || template == "/api/v1/events" {
            continue;
        }
        for (place, (address, _)) in MINERS.into_iter().enumerate() {
            let parts = template.split('/').map(|part| match part {
                "{address}" => address.to_owned(),
                "{worker}" => "w".to_owned(),
                "{day}" => SUNDAY.to_string(),
                "{hash}" => hashes[place].to_string().replace('"', ""),
                part if part.starts_with('{') => "0".to_owned(),
                part => part.to_owned(),
            });
            paths.push(parts.collect::<Vec<_>>().join("/"));
        }
    }
    paths.dedup();
    let mut told = BTreeMap::new();
    for path in paths {
        let Reply { status, mut body, .. } = who.get(&path).await?;
        assert!(status < 500, "{path}: {body}");
        if let Some(fields) = body.as_object_mut() {
            fields.remove("digest");
        }
        told.insert(path, body.to_string());
    }
    Ok(told)
}

/// Bob and Dave have identical activity, so any difference would reveal which of them is referred.
#[tokio::test]
async fn the_public_and_the_referrer_are_told_the_same_whoever_is_referred() -> Result<()> {
    let mut worlds = Vec::new();
    for referred in [BOB, DAVE] {
        let scene = Scene::credited(referred).await?;
        scene.farm.follow(BOB).await?;
        let public = everything(&scene, &scene.pool.browser()).await?;
        let of_referrer = everything(&scene, &scene.farm).await?;
        assert!(of_referrer[COMMISSIONS].contains("117000"));
        worlds.push(Vec::from_iter(public.into_iter().chain(of_referrer)));
    }
    for (one, other) in worlds[0].iter().zip(&worlds[1]) {
        assert_eq!(one, other);
    }
    Ok(())
}

#[tokio::test]
async fn nobody_else_is_told_an_accounts_name_code_addresses_or_joint_figures() -> Result<()> {
    let scene = Scene::credited(BOB).await?;
    for miner in [ALICE, ANNA, DAVE] {
        mine(&scene.pool, miner, 11)?;
    }
    // Friday's hashrate, today's hashrate and this week's work.
    let joint = [JOINT_HASHRATE, JOINT_HASHRATE + 22, work(22)].map(|each| each.to_string());
    let mut secrets = vec!["farm", &scene.code, "\"addresses\":2"];
    secrets.extend(joint.iter().map(String::as_str));
    let own: String = everything(&scene, &scene.farm).await?.into_values().collect();
    for secret in &secrets {
        assert!(own.contains(secret), "{secret} is nowhere");
    }

    let referred = scene.pool.register("shed").await?;
    referred.own("shed", BOB).await?;
    referred.follow(ANNA).await?;
    let (public, signer) = (scene.pool.browser(), scene.owner(ANNA).await?);
    for who in [&public, &referred, &signer] {
        for (path, text) in everything(&scene, who).await? {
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
