//! Onboarding that fails because of the pool's Stripe account raises an alert with the cause.

use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use raftpool_gateway::fake::{Fake, SECRET};
use raftpool_server::system::SystemClock;
use raftpool_tests::account::TestBrowser;
use raftpool_tests::command::ensure_contains;
use raftpool_tests::owner::Owner;
use raftpool_tests::processes::Pool;
use serde_json::json;

use crate::fixtures::accounts::{api, options};
use crate::fixtures::health::{alert, wait_until_alert_clears};

const ALERT: &str = "GatewayUnavailable";

#[tokio::test(flavor = "multi_thread")]
async fn a_rejected_onboarding_is_reported_to_the_operator_until_one_succeeds() -> Result<()> {
    let stripe = Fake::stripe(Arc::new(SystemClock)).await?;
    let secret = tempfile::NamedTempFile::new()?;
    std::fs::write(secret.path(), SECRET)?;
    let pool = Pool::start(options(format!(
        "[gateways.stripe]\nhas_written_consent = true\nsecret_file = {:?}\nurl = {:?}\n",
        secret.path(),
        stripe.url()
    )))
    .await?;
    let node = &pool.node;
    node.apply_settings("gateway = { providers = [\"stripe\"] }")?;
    let owner = Owner::with_work(pool.stratum(), 1).await?;
    let address = &owner.address;
    let mut miner = TestBrowser::register(api(node)?, "miner").await?;
    let request = json!({"name": "miner", "purpose": "own", "address": address});
    let challenge = miner.send("POST", "/challenge", request).await?;
    let challenge = challenge.expect(200)?;
    let text = challenge["text"].as_str().context("text")?;
    let proof = json!({"text": text, "signature": owner.sign(text)?});
    let path = format!("/addresses/{address}/ownership");
    miner.send("PUT", &path, proof).await?.expect(204)?;

    let path = format!("/api/v1/account/addresses/{address}/stripe-onboarding");
    let mut onboard = async |country: &str| {
        let request = json!({ "country": country });
        miner.request_once("POST", &path, &request).await
    };
    let unsupported = onboard("AU").await?.expect(400)?;
    ensure_contains(&unsupported.to_string(), "cannot pay this country")?;
    stripe.set_accounts_v1_support(false);
    let unavailable = onboard("DE").await?.expect(503)?.to_string();
    ensure!(!unavailable.contains("Accounts v1"), "{unavailable}");
    ensure_contains(&alert(node, ALERT).await?, "enable Accounts v1 support")?;
    stripe.set_accounts_v1_support(true);
    onboard("DE").await?.expect(200)?;
    wait_until_alert_clears(node, ALERT).await
}
