//! Incentive rules, tier status, credits and bonuses.

use super::*;

#[tokio::test]
async fn the_rules_say_what_each_tier_costs_and_when_the_pot_is_shared() -> Result<()> {
    let scene = Scene::new().await?;
    pass_days(&scene.pool, 1)?;
    let rules = scene.public("incentives").await?;
    assert_eq!(column(&rules["tiers"], "rebate_bps"), json!([1_000, 2_500, 4_000]));
    assert_eq!(
        rules["tiers"][1]["fees"],
        json!([
            {"scheme": "pplns", "fee_bps": 100, "effective_fee": "0.007500"},
            {"scheme": "solo", "fee_bps": 50, "effective_fee": "0.003750"},
        ])
    );
    assert_eq!(rules["referral"]["commission_bps"], 1_300);
    let bonus = &rules["bonus"];
    assert_eq!(bonus["ends_at_ms"], (SUNDAY + 1) * DAY_MS);
    assert_eq!(bonus["pot_atomic"], "760000");
    assert_eq!(bonus["mark_work"], (work(157_333) / 10).to_string());
    assert_eq!(scene.public("pool").await?["settings"]["has_incentives"], true);
    Ok(())
}

#[tokio::test]
async fn a_miner_sees_its_fee_and_what_it_lacks_and_an_account_what_it_has_together() -> Result<()>
{
    let scene = Scene::new().await?;
    let bob = scene.of_miner(BOB, "incentives").await?;
    assert_eq!(bob["fee"]["effective_fee"], "0.009000");
    assert_eq!(bob["open_fees_atomic"], "1000000");
    let next = &bob["standing"]["next_tiers"];
    assert_eq!(column(next, "hashrate_lacking"), json!([93_000, 0]));
    assert_eq!(column(next, "days_lacking"), json!([0, 59]));
    assert_eq!(bob["standing"]["bonus"]["work"], work(7_000).to_string());
    assert_eq!(bob["standing"]["bonus"]["is_reached"], false);

    let carol = scene.of_miner(CAROL, "incentives").await?;
    assert_eq!(carol["rebate_bps"], 5_000);
    assert_eq!(carol["standing"]["tier_rebate_bps"], 1_000);
    assert_eq!(carol["standing"]["next_tiers"], json!([]));

    let anna = scene.of_miner(ANNA, "incentives").await?;
    assert_eq!(anna["rebate_bps"], 2_500);
    assert_eq!(anna["is_counted_with_others"], true);
    scene.farm.follow(BOB).await?;
    let own = read(&scene.farm, OWN).await?;
    assert_eq!(column(&own["addresses"], "address"), json!([ALICE, ANNA]));
    assert_eq!(own["standing"]["hashrate"], JOINT_HASHRATE);
    assert_eq!(own["standing"]["bonus"]["is_reached"], true);
    Ok(())
}

#[tokio::test]
async fn credits_have_what_they_came_from_and_stay_when_incentives_are_off() -> Result<()> {
    let scene = Scene::credited(BOB).await?;
    mine(&scene.pool, BOB, 93_000)?;
    pass_days(&scene.pool, 1)?;
    set_rules(&scene.pool, None)?;
    let newest = scene.of_miner(BOB, "credits?limit=1").await?;
    assert_eq!(column(&newest["items"], "rebate_atomic"), json!(["250000"]));
    let rest = format!("credits?limit=1&before={}", newest["next_before"]);
    assert_eq!(
        scene.of_miner(BOB, &rest).await?,
        json!({"next_before": null, "items": [{
            "day": FRIDAY, "fee_atomic": "1000000", "set_aside_atomic": "665000",
            "is_counted_with_others": false, "hashrate": 7_000, "loyal_days": 1,
            "rebate_bps": 1_000, "rebate_atomic": "100000", "commission_atomic": "0",
        }]})
    );
    let full = &read(&scene.farm, &own_credits("XET:ALICE")).await?["items"];
    assert_eq!(column(full, "hashrate"), json!([null, JOINT_HASHRATE]));
    assert_eq!(column(full, "to_pot_atomic"), json!(["0", "150000"]));
    assert_eq!(column(full, "commission_atomic"), json!(["97500", "117000"]));

    assert_eq!(
        scene.public("incentives").await?,
        json!({"tiers": [], "hashrate_days": 30, "loyalty_days": 90, "referral": null, "bonus": null})
    );
    let bob = scene.of_miner(BOB, "incentives").await?;
    assert_eq!(bob["fee"]["effective_fee"], "0.010000");
    assert_eq!(bob["standing"], Value::Null);
    Ok(())
}

/// Guarantee P8.
#[tokio::test]
async fn a_bonus_is_computed_again_from_its_parts_among_which_no_hidden_miner_is() -> Result<()> {
    let scene = Scene::credited(BOB).await?;
    let hide = json!({"is_hidden": true});
    scene.farm.patch(&path_of(ANNA, "settings"), hide).await?.expect(200)?;
    pass_days(&scene.pool, 7)?;
    let all = scene.public("bonuses").await?;
    assert_eq!(column(&all["items"], "last_day"), json!([SUNDAY + 7, SUNDAY]));
    let bonus = &all["items"][1];
    assert_eq!(bonus["pot_atomic"], "760000");
    assert_eq!(bonus["shared_work"], work(143_333).to_string());

    let first = scene.public(&format!("bonuses/{SUNDAY}?limit=2")).await?;
    assert_eq!(column(&first["items"], "miner"), json!([ALICE]));
    let after = decimal(&first["next_after"])?;
    let second = scene.public(&format!("bonuses/{SUNDAY}?after={after}")).await?;
    assert_eq!(column(&second["items"], "miner"), json!([CAROL]));
    let anna = scene.of_miner(ANNA, "bonuses").await?;
    assert_eq!(column(&anna["items"], "bonus"), json!([bonus]));
    let mut paid = 0;
    for page in [first, second, anna] {
        let part = &page["items"][0];
        let due = 760_000 * decimal(&part["work"])? / decimal(&bonus["shared_work"])?;
        assert_eq!(decimal(&part["amount_atomic"])?, due);
        paid += due;
    }
    assert_eq!(decimal(&bonus["paid_atomic"])?, paid);
    assert_eq!(scene.of_miner(BOB, "bonuses").await?["items"], json!([]));
    scene.pool.problem("/api/v1/bonuses/7", 404).await.map(drop)
}
