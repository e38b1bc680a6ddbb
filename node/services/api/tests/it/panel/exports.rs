//! The monthly exports of payouts and the audit log.

use anyhow::{Context, Result};
use raftpool_base::time::DAY_MS;
use raftpool_ledger::Clock;
use raftpool_ledger::command::HoldAddress;
use raftpool_ledger::command::command::Body;
use serde_json::{Value, json};

use super::fixture::PanelFixture;
use crate::support::{ALICE, BOB, NOW_MS};

/// Returns the rows, with the header, of the month that contains `at_ms`.
async fn export(fixture: &PanelFixture, subject: &str, at_ms: u64) -> Result<Vec<Vec<String>>> {
    let month = jiff::Timestamp::from_millisecond(at_ms.try_into()?)?.strftime("%Y-%m");
    let part = fixture.socket.get(&format!("/admin/v1/{subject}/export?month={month}")).await?;
    assert!(part["next_before"].is_null());
    let text = part["csv"].as_str().context("no CSV")?;
    let reader = csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes());
    reader.into_records().map(|row| Ok(row?.iter().map(str::to_owned).collect())).collect()
}

#[tokio::test]
async fn a_transfer_is_exported_in_the_month_of_its_confirmation() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.clock.advance(31 * DAY_MS);
    fixture.pool.confirm(2)?;
    let first = export(&fixture, "payouts", NOW_MS).await?;
    let hash = "a1".repeat(32);
    assert_eq!(first.len(), 3);
    assert_eq!(first[0][1..7], ["payout", "transaction", "address", "coin", "sent", "network_fee"]);
    // The two recipients share a fee of 800.
    assert_eq!(first[1][1..7], ["1", &hash, ALICE, "XEL", "0.00399000", "0.00000400"]);
    assert_eq!(first[2][1..7], ["1", &hash, BOB, "XEL", "0.00299000", "0.00000400"]);
    let second = export(&fixture, "payouts", fixture.pool.clock.now_ms()).await?;
    assert_eq!(Vec::from_iter(second.iter().map(|row| &*row[1])), ["payout", "2"]);
    Ok(())
}

#[tokio::test]
async fn the_audit_log_exports_one_month_and_text_stays_text() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.clock.advance(31 * DAY_MS);
    let reason = "=SUM(1,2) \"quoted\"".to_owned();
    fixture.pool.propose(Body::HoldAddress(HoldAddress {
        miner: BOB.into(),
        is_held: true,
        reason,
        ..HoldAddress::default()
    }))?;
    let rows = export(&fixture, "changes", fixture.pool.clock.now_ms()).await?;
    assert_eq!(rows.len(), 2, "{rows:?}");
    assert_eq!(rows[1][2..7], ["test", "Hold placed", BOB, "", "'=SUM(1,2) \"quoted\""]);
    let earlier = export(&fixture, "changes", NOW_MS).await?;
    assert!(earlier.len() > 2 && earlier.iter().all(|row| row[3] != "Hold placed"));
    Ok(())
}

#[tokio::test]
async fn income_is_exported_as_it_is_now_with_a_row_for_every_day() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let today = NOW_MS / DAY_MS;
    let export = async |query: String| fixture.read(&format!("/income/export?{query}")).await;
    let cells = |part: &Value, row: usize| {
        let line = part["csv"].as_str().and_then(|csv| csv.split("\r\n").nth(row));
        Vec::from_iter(line.unwrap_or_default().split(',').map(str::to_owned))
    };
    let before = export(format!("first_day={}", today - 1)).await?;
    assert_eq!(
        [0, 8, 10].map(|it| cells(&before, 0).remove(it)),
        ["date", "net_xel", "adjustments_xel"]
    );
    assert_eq!([0, 8].map(|it| cells(&before, 1).remove(it)), ["2027-01-14", "0.00000000"]);
    assert_eq!(cells(&before, 2)[10], "0.00000000");
    let debit = json!({"from": "mature", "to": "fees_pplns", "miner": BOB, "amount_atomic": "3"});
    fixture.post("owner", "/funds/move", debit, "ok").await?;
    assert_eq!(cells(&export(String::new()).await?, 1)[10], "-0.00000003");

    let period = format!("first_day={}&last_day={}", today - 400, u64::MAX);
    let first = export(period.clone()).await?;
    let second = export(format!("{period}&from_day={}", first["next_from_day"])).await?;
    let lines = |part: &Value| part["csv"].as_str().map(|csv| csv.lines().count());
    assert_eq!((lines(&first), lines(&second)), (Some(1 + 366), Some(35)));
    assert_eq!((&*cells(&second, 34)[0], &second["next_from_day"]), ("2027-01-15", &Value::Null));
    assert_eq!(lines(&export(format!("first_day={}", u64::MAX)).await?), Some(1));
    Ok(())
}
