//! The demo's simulated PayPal, and the terms on which the demo pool buys coins.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::Context;
use raftpool_api::paths;
use raftpool_api::settings::admin_types::SettingsRequest;
use raftpool_client::admin_client::AdminClient;
use raftpool_gateway::fake::{CLIENT_ID, Fake, SECRET};
use raftpool_server::system::{SystemClock, user_name};
use serde_json::json;

use super::DemoRunArgs;
use super::network::write;

const REASON: &str = "demo setup";
const TIMEOUT: Duration = Duration::from_secs(60);
const PAUSE: Duration = Duration::from_secs(1);

/// With `--gateway`, runs the simulated PayPal until the demo exits. Returns its section of the
/// node configuration.
pub(super) async fn start(args: &DemoRunArgs) -> anyhow::Result<String> {
    if !args.gateway {
        return Ok(String::new());
    }
    write(&args.directory.join("paypal-secret"), SECRET)?;
    let fake = Fake::paypal(Arc::new(SystemClock)).await;
    let fake = fake.context("cannot start the simulated PayPal")?;
    // Persist the payments, because a resumed pool reconciles its earlier sales against them.
    let file = args.directory.join("paypal.json");
    let text = std::fs::read(&file).unwrap_or_default();
    fake.edit_payments(|payments| *payments = serde_json::from_slice(&text).unwrap_or_default());
    let url = fake.url();
    tokio::spawn(async move {
        let mut saved = fake.payments();
        loop {
            tokio::time::sleep(PAUSE).await;
            let payments = fake.payments();
            if payments != saved && write(&file, &json!(payments).to_string()).is_ok() {
                saved = payments;
            }
        }
    });
    Ok(format!(
        "[gateways.paypal]\nclient_id = \"{CLIENT_ID}\"\nsecret_file = \"../paypal-secret\"\n\
         url = \"{url}\"\n"
    ))
}

/// Enables PayPal, unless the pool already has a gateway, and returns a line for the screen.
pub(super) async fn enable(client: AdminClient) -> anyhow::Result<Option<String>> {
    let deadline = Instant::now() + TIMEOUT;
    loop {
        match configure(&client).await {
            Ok(()) => return Ok(Some("miners can be paid through a simulated PayPal".into())),
            // The nodes may be electing a leader.
            Err(_) if Instant::now() < deadline => {}
            Err(error) => return Err(error.context("cannot enable the gateway")),
        }
        tokio::time::sleep(PAUSE).await;
    }
}

async fn configure(client: &AdminClient) -> anyhow::Result<()> {
    let settings = client.get(paths::SETTINGS).await?.value.settings;
    let mut settings = settings.context("the pool has no settings yet")?;
    let terms = settings.0.get("gateway");
    if terms.is_some_and(|terms| !terms["providers"][0].is_null()) {
        return Ok(());
    }
    let terms = json!({
        "providers": ["paypal"],
        "currency": "USD",
        "spread_bps": 200,
        "fee_minor": 0,
        "min_minor": 1,
        "first_max_minor": 2_000,
        "max_minor": 50_000,
        "daily_limit_minor": 10_000_000,
        "approval_above_minor": 50_000,
    });
    settings.0.insert("gateway".into(), terms);
    let request =
        SettingsRequest { author: user_name(), reason: REASON.into(), settings, replaces: None };
    client.post(paths::CHANGE_SETTINGS, &request).await?;
    Ok(())
}
