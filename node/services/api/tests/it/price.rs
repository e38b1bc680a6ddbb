//! The coin's price over the admin socket and the public API.

use raftpool_api::paths;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Price, PriceAction, SetPrice};
use serde_json::{Value, json};

use crate::socket::AdminSocket;
use crate::support::{NOW_MS, TestPool};

fn request(change: Value) -> Value {
    json!({"author": "otto", "reason": "test", "change": change})
}

#[tokio::test]
async fn a_price_expires_in_the_api_while_the_ledger_is_idle() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    assert_eq!(pool.json("/api/v1/pool").await?["price"], Value::Null);
    pool.propose(Body::SetPrice(SetPrice {
        action: PriceAction::Report.into(),
        price: Some(Price {
            currency: "USD".into(),
            price_nano: 50_000_000,
            set_at_ms: NOW_MS,
            expires_at_ms: NOW_MS + 60_000,
        }),
        reason: String::new(),
    }))?;
    let price = &pool.json("/api/v1/pool").await?["price"];
    assert_eq!(price["price_nano"], "50000000");
    pool.clock.advance(60_000);
    assert_eq!(pool.json("/api/v1/pool").await?["price"], Value::Null);
    Ok(())
}

#[tokio::test]
async fn manual_prices_are_validated_and_audited() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let socket = AdminSocket::over(&pool.cluster).await?;
    let path = "/admin/v1/price";
    let set = |nano: &str| {
        request(json!({"set": {"currency": "EUR", "price_nano": nano, "lifetime_ms": 3_600_000}}))
    };
    for nano in ["0", "99999999999999999999999"] {
        let (status, body) = socket.try_post(path, &set(nano)).await?;
        assert!(status != 200 && body.to_string().contains("must be between"), "{body}");
    }
    socket.post(path, &set("50000000")).await?;
    assert_eq!(socket.get(path).await?["current"]["currency"], "EUR");
    socket.post(path, &request(json!("clear"))).await?;
    assert_eq!(socket.get(path).await?["current"], Value::Null);
    let changes = socket.get(paths::CHANGES.path()).await?;
    assert_eq!(changes["items"][0]["change"], "price_cleared");
    assert_eq!(changes["items"][1]["change"], "price_set");
    assert_eq!(changes["items"][1]["details"][0], "0.05 EUR");
    Ok(())
}

#[tokio::test]
async fn a_manual_price_far_from_the_feed_needs_confirmation() -> anyhow::Result<()> {
    let pool = TestPool::filled().await?;
    let socket = AdminSocket::over(&pool.cluster).await?;
    pool.propose(Body::SetPrice(SetPrice {
        action: PriceAction::Report.into(),
        price: Some(Price {
            currency: "USD".into(),
            price_nano: 1_000_000_000,
            set_at_ms: NOW_MS,
            expires_at_ms: NOW_MS + 60_000,
        }),
        reason: String::new(),
    }))?;
    let path = "/admin/v1/price";
    let set = |currency: &str, nano: &str| {
        let price = json!({"currency": currency, "price_nano": nano, "lifetime_ms": 3_600_000});
        request(json!({ "set": price }))
    };
    for (currency, nano, cause) in [
        ("USD", "100000000", "0.1 USD is more than 20% from"),
        ("USD", "100000000000", "100 USD is more than 20% from"),
        ("EUR", "1000000000", "1 EUR cannot be compared with"),
    ] {
        let body = set(currency, nano);
        let (status, body) = socket.try_post(path, &body).await?;
        assert!(status == 400 && body.to_string().contains(cause), "{body}");
        assert_eq!(socket.get(path).await?["manual"], Value::Null);
    }
    socket.post(path, &set("USD", "1200000000")).await?;
    let mut confirmed = set("USD", "100000000");
    confirmed["change"]["set"]["is_confirmed"] = json!(true);
    socket.post(path, &confirmed).await?;
    assert_eq!(socket.get(path).await?["manual"]["price_nano"], "100000000");
    Ok(())
}
