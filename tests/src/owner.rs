//! Somebody who mines, has the key of the address, and so may change what is his.

use std::net::SocketAddr;

use anyhow::{Context, Result, ensure};
use raftpool_chain::signature::SigningKey;
use raftpool_chain::{Address, Network};
use serde_json::{Value, json};

use crate::account::Visitor;
use crate::miner::ScriptedMiner;

/// An owner with an accepted share.
pub struct Owner {
    key: SigningKey,
    /// What is mined to.
    pub address: String,
}

impl Owner {
    /// Makes a key out of a number and mines a share to its address.
    ///
    /// # Errors
    /// When the pool does not accept the share.
    pub async fn with_work(stratum: SocketAddr, number: u8) -> Result<Self> {
        let key = SigningKey::from_uniform_bytes(&[number; 64]);
        let address = Address::from_key(key.public_key(), Network::Devnet)?.to_string();
        let mut miner = ScriptedMiner::connect(stratum, &address, "rig", "x").await?;
        // Some pools of tests take any nonce, and all others one that was looked for.
        miner.submit_fresh(1).await?;
        miner.read_answers().await?;
        if miner.accepted == 0 {
            miner.mine(miner.difficulty).await?;
        }
        ensure!(miner.accepted == 1, "refused: {:?}", miner.refused);
        Ok(Self { key, address })
    }

    /// The wallet's signature of a text, in hexadecimal.
    ///
    /// # Errors
    /// When the text cannot be signed.
    pub fn sign(&self, text: &str) -> Result<String> {
        Ok(hex::encode(self.key.sign_text(text)?))
    }

    /// Signs a text of the pool, and gives the session that it opens.
    ///
    /// # Errors
    /// When the node does not open one.
    pub async fn session(&self, api: SocketAddr) -> Result<String> {
        let client = reqwest::Client::new();
        let challenge = client.post(self.url(api, "challenge")).send().await?;
        let challenge: Value = challenge.error_for_status()?.json().await?;
        let text = challenge["text"].as_str().context("a text")?;
        let signature = self.sign(text)?;
        let body = json!({"text": text, "signature": signature});
        let opened = client.post(self.url(api, "session")).json(&body).send();
        let opened: Value = opened.await?.error_for_status()?.json().await?;
        Ok(opened["session"].as_str().context("a session")?.to_owned())
    }

    /// Signs for the payment destination that an account has chosen for the address.
    ///
    /// # Errors
    /// When the node rejects it.
    pub async fn sign_destination(&self, account: &mut Visitor) -> Result<()> {
        let path = |rest| format!("/api/v1/miners/{}/destination/{rest}", self.address);
        let challenge = account.ask("POST", &path("challenge"), Value::Null).await?;
        let challenge = challenge.expect(200)?;
        let text = challenge["text"].as_str().context("a text")?;
        let proof = json!({"text": text, "signature": self.sign(text)?});
        let reply = account.ask("PUT", &path("signature"), proof).await?;
        reply.expect(204).map(drop)
    }

    /// Ends a session.
    ///
    /// # Errors
    /// When the node does not do it.
    pub async fn close(&self, api: SocketAddr, session: &str) -> Result<()> {
        let request = reqwest::Client::new().delete(self.url(api, "session"));
        let closed = request.bearer_auth(session).send().await?;
        closed.error_for_status()?;
        Ok(())
    }

    /// The status with which a node answers whoever asks for the settings with a session.
    ///
    /// # Errors
    /// When it does not answer.
    pub async fn status_of(&self, api: SocketAddr, session: &str) -> Result<u16> {
        let request = reqwest::Client::new().get(self.url(api, "settings"));
        let answer = request.bearer_auth(session).send().await?;
        Ok(answer.status().as_u16())
    }

    fn url(&self, api: SocketAddr, what: &str) -> String {
        format!("http://{api}/api/v1/miners/{}/{what}", self.address)
    }
}
