//! Incentives in statements, earnings, the pool's accounts and the export.

use std::collections::BTreeSet;

use super::*;
use crate::socket::AdminSocket;

#[tokio::test]
async fn statement_csv_and_earnings_include_all_three_incentives() -> Result<()> {
    let fixture = IncentivesFixture::credited(BOB).await?;
    let bonus = 760_000 * 61_111 / 143_333;
    let lines = &fixture.read_miner(ALICE, "statement").await?["items"];
    assert_eq!(column(lines, "day"), json!([SUNDAY, FRIDAY, FRIDAY, null]));
    assert_eq!(column(lines, "fee_atomic"), json!([null, null, null, "1000000"]));
    let table = fixture.read_miner(ALICE, "statement.csv").await?;
    let rows = table.as_str().context("a table")?.lines().map(|row| {
        let cells: Vec<_> = row.split(',').collect();
        format!("{} {}", cells[1], cells[5..].join(","))
    });
    assert_eq!(
        rows.collect::<Vec<_>>(),
        [
            "kind day,fee_atomic,mature,in_flight,paid,network_fees,debt,selling,sold",
            &format!("bonus_paid {SUNDAY},,{bonus},,,,,,"),
            &format!("commissions_paid {FRIDAY},,117000,,,,,,"),
            &format!("rebates_paid {FRIDAY},,250000,,,,,,"),
            "block_settled ,1000000,199000000,,,,,,",
        ]
    );
    let older = format!("statement.csv?before={}", lines[2]["index"]);
    let older = fixture.read_miner(ALICE, &older).await?;
    assert_eq!(older.as_str().map(|text| text.lines().count()), Some(2));
    let miner = fixture.read_public("miners/xet:alice").await?;
    assert_eq!(decimal(&miner["earned_atomic"])?, 199_367_000 + bonus);

    let path = "/api/v1/account/groups/0/earnings?address=xet:alice";
    assert_eq!(
        column(&read(&fixture.farm, path).await?["items"], "earned_atomic"),
        json!([bonus.to_string(), "0", "250000", "199000000", "0", "0", "0", "0"])
    );
    let bonus_journal = fixture.read_public("journal?account=bonus").await?;
    assert_eq!(column(&bonus_journal["items"], "kind"), json!(["rebates_paid", "bonus_paid"]));
    Ok(())
}

/// Guarantee P4.
#[tokio::test]
async fn pool_accounts_sum_to_income_while_fees_are_set_aside() -> Result<()> {
    let fixture = IncentivesFixture::new().await?;
    advance_days(&fixture.pool, 1)?;
    mine(&fixture.pool, BOB, 1)?;
    let accounts = &fixture.read_public("pool").await?["accounts"];
    assert_eq!(accounts["incentives_atomic"], "665000");
    assert_eq!(accounts["bonus_atomic"], "760000");
    let sums = ["income_atomic", "liabilities_atomic", "pool_fees_by_scheme_atomic"];
    let all = accounts.as_object().context("accounts")?.iter();
    let held = all.filter(|(name, _)| !sums.contains(&name.as_str()));
    let held: Result<u128> = held.map(|(_, amount)| decimal(amount)).sum();
    assert_eq!(held?, decimal(&accounts["income_atomic"])?);
    Ok(())
}

#[tokio::test]
async fn export_format_changes_only_if_pool_had_incentives() -> Result<()> {
    let export_format = async |pool: &TestPool, query: &str| {
        let socket = AdminSocket::over(&pool.cluster).await?;
        let rows = socket.lines(&format!("/admin/v1/ledger/export{query}")).await?;
        let kinds: BTreeSet<_> = rows.iter().filter_map(|row| row["row"].as_str()).collect();
        let text = json!(rows).to_string();
        let has_fields = text.contains("day\"") || text.contains("fee_atomic");
        anyhow::Ok(json!([rows[0]["format"], Vec::from_iter(kinds).join(" "), has_fields]))
    };
    let without_incentives = export_format(&TestPool::with_accounts().await?, "").await?;
    assert_eq!(without_incentives, json!([1, "accounts entry head line miner", false]));
    let fixture = IncentivesFixture::credited(BOB).await?;
    set_rules(&fixture.pool, None)?;
    let kinds = "accounts bonus bonus_part credit entry head line miner rules work";
    assert_eq!(export_format(&fixture.pool, "").await?, json!([3, kinds, true]));
    let part = export_format(&fixture.pool, "?miner=xet:bob").await?;
    assert_eq!(part, json!([2, "entry head line", true]));
    Ok(())
}
