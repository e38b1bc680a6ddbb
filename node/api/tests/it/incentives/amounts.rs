//! Incentive rules, tier status, credits and bonuses.

use super::*;

#[tokio::test]
async fn rules_show_tier_fees_and_bonus_period_end() -> Result<()> {
    let fixture = IncentivesFixture::new().await?;
    advance_days(&fixture.pool, 1)?;
    let rules = fixture.read_public("incentives").await?;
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
    assert_eq!(fixture.read_public("pool").await?["settings"]["has_incentives"], true);
    Ok(())
}

#[tokio::test]
async fn miner_sees_fee_and_tier_progress_and_account_sees_combined_totals() -> Result<()> {
    let fixture = IncentivesFixture::new().await?;
    let bob = fixture.read_miner(BOB, "incentives").await?;
    assert_eq!(bob["fee"]["effective_fee"], "0.009000");
    assert_eq!(bob["open_fees_atomic"], "1000000");
    let next = &bob["standing"]["next_tiers"];
    assert_eq!(column(next, "hashrate_lacking"), json!([93_000, 0]));
    assert_eq!(column(next, "days_lacking"), json!([0, 59]));
    assert_eq!(bob["standing"]["bonus"]["work"], work(7_000).to_string());
    assert_eq!(bob["standing"]["bonus"]["is_reached"], false);

    let carol = fixture.read_miner(CAROL, "incentives").await?;
    assert_eq!(carol["rebate_bps"], 5_000);
    assert_eq!(carol["standing"]["tier_rebate_bps"], 1_000);
    assert_eq!(carol["standing"]["next_tiers"], json!([]));

    let anna = fixture.read_miner(ANNA, "incentives").await?;
    assert_eq!(anna["rebate_bps"], 2_500);
    assert_eq!(anna["is_counted_with_others"], true);
    fixture.farm.follow(BOB).await?;
    let own = read(&fixture.farm, OWN).await?;
    assert_eq!(column(&own["addresses"], "address"), json!([ALICE, ANNA]));
    assert_eq!(own["standing"]["hashrate"], JOINT_HASHRATE);
    assert_eq!(own["standing"]["bonus"]["is_reached"], true);
    Ok(())
}

#[tokio::test]
async fn credits_show_their_inputs_and_persist_when_incentives_are_off() -> Result<()> {
    let fixture = IncentivesFixture::credited(BOB).await?;
    mine(&fixture.pool, BOB, 93_000)?;
    advance_days(&fixture.pool, 1)?;
    set_rules(&fixture.pool, None)?;
    let newest = fixture.read_miner(BOB, "credits?limit=1").await?;
    assert_eq!(column(&newest["items"], "rebate_atomic"), json!(["250000"]));
    let rest = format!("credits?limit=1&before={}", newest["next_before"]);
    assert_eq!(
        fixture.read_miner(BOB, &rest).await?,
        json!({"next_before": null, "items": [{
            "day": FRIDAY, "fee_atomic": "1000000", "set_aside_atomic": "665000",
            "is_counted_with_others": false, "hashrate": 7_000, "loyal_days": 1,
            "rebate_bps": 1_000, "rebate_atomic": "100000", "commission_atomic": "0",
        }]})
    );
    let full = &read(&fixture.farm, &own_credits("XET:ALICE")).await?["items"];
    assert_eq!(column(full, "hashrate"), json!([null, JOINT_HASHRATE]));
    assert_eq!(column(full, "to_pot_atomic"), json!(["0", "150000"]));
    assert_eq!(column(full, "commission_atomic"), json!(["97500", "117000"]));

    assert_eq!(
        fixture.read_public("incentives").await?,
        json!({"tiers": [], "hashrate_days": 30, "loyalty_days": 90, "referral": null, "bonus": null})
    );
    let bob = fixture.read_miner(BOB, "incentives").await?;
    assert_eq!(bob["fee"]["effective_fee"], "0.010000");
    assert_eq!(bob["standing"], Value::Null);
    Ok(())
}

/// Guarantee P8.
#[tokio::test]
async fn bonus_is_recomputable_and_its_list_omits_hidden_miners() -> Result<()> {
    let fixture = IncentivesFixture::credited(BOB).await?;
    let hide = json!({"is_hidden": true});
    fixture.farm.patch(&miner_path(ANNA, "settings"), hide).await?.expect(200)?;
    advance_days(&fixture.pool, 7)?;
    let all = fixture.read_public("bonuses").await?;
    assert_eq!(column(&all["items"], "last_day"), json!([SUNDAY + 7, SUNDAY]));
    let bonus = &all["items"][1];
    assert_eq!(bonus["pot_atomic"], "760000");
    assert_eq!(bonus["shared_work"], work(143_333).to_string());

    let first = fixture.read_public(&format!("bonuses/{SUNDAY}?limit=2")).await?;
    assert_eq!(column(&first["items"], "miner"), json!([ALICE]));
    let after = decimal(&first["next_after"])?;
    let second = fixture.read_public(&format!("bonuses/{SUNDAY}?after={after}")).await?;
    assert_eq!(column(&second["items"], "miner"), json!([CAROL]));
    let anna = fixture.read_miner(ANNA, "bonuses").await?;
    assert_eq!(column(&anna["items"], "bonus"), json!([bonus]));
    let mut paid = 0;
    for page in [first, second, anna] {
        let part = &page["items"][0];
        let due = 760_000 * decimal(&part["work"])? / decimal(&bonus["shared_work"])?;
        assert_eq!(decimal(&part["amount_atomic"])?, due);
        paid += due;
    }
    assert_eq!(decimal(&bonus["paid_atomic"])?, paid);
    assert_eq!(fixture.read_miner(BOB, "bonuses").await?["items"], json!([]));
    fixture.pool.problem("/api/v1/bonuses/7", 404).await.map(drop)
}
