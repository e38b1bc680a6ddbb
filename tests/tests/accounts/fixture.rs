//! Pools with accounts, and steps shared by several tests.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::{Context, Result};
use raftpool_secrets::totp;
use raftpool_server::system::now_ms;
use raftpool_tests::account::TestBrowser;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool};
use raftpool_tests::node::NodeProcess;
use raftpool_tests::processes::PoolOptions;
use raftpool_tests::scenario::hashing_options;
use serde_json::{Value, json};

pub fn options(sections: String) -> PoolOptions {
    PoolOptions { has_accounts: true, sections, ..hashing_options() }
}

pub async fn three_nodes(sections: String) -> Result<Arc<ClusterPool>> {
    ClusterPool::start(ClusterOptions {
        pool: options(sections),
        // Only the test should cause leader changes, even on a busy machine.
        election_timeout_ms: 1_500,
        ..ClusterOptions::default()
    })
    .await
}

pub fn api(node: &NodeProcess) -> Result<SocketAddr> {
    Ok(node.addresses().context("the node does not run")?.api)
}

pub fn panel(node: &NodeProcess) -> Result<SocketAddr> {
    node.addresses().and_then(|all| all.panel).context("no panel")
}

pub fn text(value: &Value) -> Result<String> {
    Ok(value.as_str().with_context(|| format!("{value} is no text"))?.to_owned())
}

/// An authenticator app that is set up for an account.
pub struct TotpApp {
    pub secret_base32: String,
    pub secret: Vec<u8>,
    pub recovery_codes: Vec<String>,
}

impl TotpApp {
    pub async fn set_up(browser: &mut TestBrowser) -> Result<Self> {
        let offer = browser.send("POST", "/totp", Value::Null).await?;
        let secret_base32 = text(&offer.expect(200)?["secret"])?;
        let secret = totp::decode_secret(&secret_base32).context("no base32")?;
        let body =
            json!({"secret": secret_base32, "code": totp::code(&secret, totp::step_at(now_ms()))});
        let mut set = browser.send("PUT", "/totp", body).await?.expect(201)?;
        Ok(Self {
            secret_base32,
            secret,
            recovery_codes: serde_json::from_value(set["recovery_codes"].take())?,
        })
    }

    /// Returns the code of the next time step, which setup has not used and which is valid for at
    /// least a minute.
    pub fn next_code(&self) -> String {
        totp::code(&self.secret, totp::step_at(now_ms()) + 1)
    }
}
