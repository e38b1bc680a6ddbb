//! Sales in a miner's public endpoints.

use super::*;
use crate::support::BOB;

#[tokio::test]
async fn public_sale_omits_destination_and_fiat_amounts() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    offer_gateways(&pool)?;
    seller(&pool, "carol", CAROL, 1).await?;
    attempt_sale_once(&pool, 1)?;
    record_sale_result(&pool, 1, SaleResult::Paid)?;
    let miner = format!("/api/v1/miners/{CAROL}");
    let sale = json!({
        "id": 1, "provider": "paypal", "status": "paid", "amount_atomic": "200000000",
        "reserved_at_ms": pool.clock.now_ms(),
    });
    assert_eq!(pool.json(&format!("{miner}/sales")).await?["items"], json!([sale]));

    let statement = pool.json(&format!("{miner}/statement")).await?;
    let line =
        |position: usize| pick(&statement["items"][position], &["kind", "sale_id", "provider"]);
    assert_eq!(line(0), json!(["sale_paid", 1, "paypal"]));
    assert_eq!(line(1), json!(["sale_reserved", 1, "paypal"]));
    assert_eq!(line(2), json!(["funds_moved", null, null]));

    // 5.00 at 49.00 a coin, rounded up.
    let method = ["payout_provider", "sale_minimum_atomic"];
    assert_eq!(pick(&pool.json(&miner).await?, &method), json!(["paypal", "10204082"]));
    let on_chain = pool.json(&format!("/api/v1/miners/{BOB}")).await?;
    assert_eq!(pick(&on_chain, &method), json!([null, null]));
    Ok(())
}
