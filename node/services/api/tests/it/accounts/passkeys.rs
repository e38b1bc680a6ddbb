//! Passkey challenges, counters and ownership. Output from real browsers is tested in
//! `raftpool-secrets`.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use raftpool_base::time::MINUTE_MS;
use ring::signature::{Ed25519KeyPair, KeyPair};
use sha2::{Digest, Sha256};

use super::*;

const ORIGIN: &str = "http://localhost:8000";

struct Authenticator {
    key: Ed25519KeyPair,
    user_handle: String,
}

fn text(bytes: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

fn client_data(ceremony: &str, challenge: &str) -> String {
    json!({"type": ceremony, "challenge": challenge, "origin": ORIGIN}).to_string()
}

fn authenticator_data(flags: u8, count: u32) -> Vec<u8> {
    [&Sha256::digest("localhost")[..], &[flags], &count.to_be_bytes()].concat()
}

impl Authenticator {
    async fn add(browser: &Browser, seed: u8) -> Result<Self> {
        let browser = browser.with("origin", ORIGIN);
        let options = browser.post(&path("passkey-options"), Value::Null).await?;
        assert_eq!(options.text("rp_id")?, "localhost");
        let this = Self {
            key: Ed25519KeyPair::from_seed_unchecked(&[seed; 32]).map_err(anyhow::Error::msg)?,
            user_handle: options.text("user_handle")?,
        };
        let body = this.create(&options.text("challenge")?);
        browser.post(&path("passkeys"), body).await?.expect(201)?;
        Ok(this)
    }

    /// Returns a registration response. The public key doubles as the credential ID.
    fn create(&self, challenge: &str) -> Value {
        let key = self.key.public_key().as_ref();
        let object = [
            &b"\xa3\x63fmt\x64none\x67attStmt\xa0\x68authData\x58\x81"[..],
            &authenticator_data(0x45, 0),
            &[0; 16],
            &[0, 32],
            key,
            b"\xa4\x01\x01\x03\x27\x20\x06\x21\x58\x20",
            key,
        ]
        .concat();
        let client = client_data("webauthn.create", challenge);
        json!({"label": "laptop", "client_data_json": text(client), "attestation_object": text(object)})
    }

    fn get(&self, challenge: &str, count: u32) -> Value {
        let (client, data) =
            (client_data("webauthn.get", challenge), authenticator_data(0x05, count));
        let signature = self.key.sign(&[&data[..], &Sha256::digest(&client)].concat());
        json!({"passkey": {
            "id": text(self.key.public_key()),
            "client_data_json": text(client),
            "authenticator_data": text(data),
            "signature": text(signature),
            "user_handle": self.user_handle,
        }})
    }
}

async fn challenge(pool: &TestPool) -> Result<String> {
    pool.clock.advance(1);
    pool.browser().post(&path("passkey-challenge"), Value::Null).await?.text("challenge")
}

async fn log_in(pool: &TestPool, assertion: &Value) -> Result<Reply> {
    let browser = pool.browser().with("origin", ORIGIN);
    browser.post(&path("session"), assertion.clone()).await
}

#[tokio::test]
async fn passkey_alone_logs_in_on_any_node_until_removed() -> Result<()> {
    let (pool, browser) = setup().await?;
    let (laptop, other) = (Authenticator::add(&browser, 1).await?, other_node(&pool).await?);
    assert_eq!(pool.browser().log_in(NAME, PASSWORD).await?.code(), "second_factor_required");
    // Without TOTP set up, no code is valid.
    let empty_secret_code = totp::code(&[], totp::step_at(pool.clock.now_ms()));
    log_in_with(pool.browser(), &empty_secret_code).await?.expect(401)?;
    let assertion = laptop.get(&challenge(&pool).await?, 0);
    assert_eq!(log_in(&other, &assertion).await?.expect(201)?["name"], NAME);

    let listed = security(&browser).await?;
    assert_eq!(listed["recovery_codes_left"], 10);
    let own = path(&format!("passkeys/{}", listed["passkeys"][0]["id"].as_str().context("an id")?));
    pool.clock.advance(6 * MINUTE_MS);
    assert_eq!(browser.delete(&own).await?.code(), "step_up_required");
    let assertion = laptop.get(&challenge(&pool).await?, 0);
    browser.with("origin", ORIGIN).post(&path("step-up"), assertion).await?.expect(204)?;
    browser.delete(&own).await?.expect(204)?;
    log_in(&other, &laptop.get(&challenge(&pool).await?, 0)).await?.expect(401)?;
    pool.browser().log_in(NAME, PASSWORD).await?.expect(201).map(drop)
}

#[tokio::test]
async fn assertion_needs_fresh_unused_challenge_and_rising_counter() -> Result<()> {
    let (pool, browser) = setup().await?;
    let laptop = Authenticator::add(&browser, 1).await?;
    let assertion = laptop.get(&challenge(&pool).await?, 0);
    log_in(&pool, &assertion).await?.expect(201)?;
    log_in(&other_node(&pool).await?, &assertion).await?.expect(401)?;

    let valid = challenge(&pool).await?;
    let forged = format!("{:A<1$}", &valid[..40], valid.len());
    assert_eq!(log_in(&pool, &laptop.get(&forged, 0)).await?.code(), "challenge_refused");
    let added =
        browser.with("origin", ORIGIN).post(&path("passkeys"), laptop.create(&valid)).await?;
    assert_eq!(added.code(), "challenge_refused");
    pool.clock.advance(5 * MINUTE_MS);
    assert_eq!(log_in(&pool, &laptop.get(&valid, 0)).await?.code(), "challenge_refused");
    for (count, status) in [(7, 201), (7, 401), (0, 401), (8, 201)] {
        log_in(&pool, &laptop.get(&challenge(&pool).await?, count)).await?.expect(status)?;
    }
    Ok(())
}

#[tokio::test]
async fn passkey_cannot_open_another_account() -> Result<()> {
    let (pool, browser) = setup().await?;
    let own = Authenticator::add(&browser, 1).await?;
    let foreign = Authenticator::add(&pool.register("shed").await?, 2).await?;
    let mut assertion = foreign.get(&challenge(&pool).await?, 0);
    browser.with("origin", ORIGIN).post(&path("step-up"), assertion.clone()).await?.expect(401)?;
    assertion["passkey"]["user_handle"] = own.user_handle.into();
    log_in(&pool, &assertion).await?.expect(401)?;
    assertion["passkey"]["id"] = text(own.key.public_key()).into();
    log_in(&pool, &assertion).await?.expect(401).map(drop)
}

#[tokio::test]
async fn passkey_that_names_another_account_is_no_step_up() -> Result<()> {
    let (pool, browser) = setup().await?;
    let own = Authenticator::add(&browser, 1).await?;
    for (user_handle, status) in [(text(99_u64.to_be_bytes()), 401), (own.user_handle.clone(), 204)]
    {
        let mut assertion = own.get(&challenge(&pool).await?, 0);
        assertion["passkey"]["user_handle"] = user_handle.into();
        browser.with("origin", ORIGIN).post(&path("step-up"), assertion).await?.expect(status)?;
    }
    Ok(())
}
