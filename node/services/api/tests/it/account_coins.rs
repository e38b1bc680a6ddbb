//! An account with addresses in two coins: one login, with separate figures per coin.

use std::sync::Arc;

use anyhow::{Context, Result};
use prometheus::Registry;
use raftpool_api::{AdminCoinDeps, AdminDeps, CoinDeps, PoolMetadata, TokenIssuer};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::{Settings, Share};
use raftpool_ledger::testing;
use raftpool_ledger::view::LedgerView;
use serde_json::{Value, json};

use crate::browser::{Browser, PASSWORD};
use crate::doubles::TestNodeInfo;
use crate::incentives::{rules, set_rules};
use crate::notifications::add_confirmed;
use crate::socket::{AdminSocket, admin_coin_deps, admin_deps};
use crate::support::{ALICE, NETWORK_DIFFICULTY, TestControl, TestIssuer, TestPool, decimal};

const MONERO: CoinId = testing::SAMPLE_COIN;
const MONA: &str = "4BMona";
const XELIS_ACCOUNT: &str = "/api/v1/account";
const MONERO_ACCOUNT: &str = "/api/v1/coins/monero/account";
/// 0.6 XMR, of which the pool keeps 1%.
const REWARD_ATOMIC: u64 = 600_000_000_000;

/// An issuer whose addresses are case-sensitive and start with 4, and whose signatures are not hex.
struct MoneroIssuer(TestIssuer);

impl TokenIssuer for MoneroIssuer {
    fn random(&self) -> [u8; 32] {
        self.0.random()
    }

    fn canonical_address(&self, text: &str) -> Result<String, String> {
        if text.starts_with('4') { Ok(text.to_owned()) } else { Err("not a Monero address".into()) }
    }

    fn check_payee(&self, address: &str, pool_address: &str) -> Result<(), String> {
        self.0.check_payee(address, pool_address)
    }

    fn check_signature(&self, _: &str, text: &str, signature: &str) -> Result<(), String> {
        if signature == signature_of(text) {
            Ok(())
        } else {
            Err("the signature does not match".into())
        }
    }
}

fn signature_of(text: &str) -> String {
    format!("SigV2{}", &text[text.len() - 32..])
}

/// Creates a pool with both coins, and the account `farm`, which tracks [`ALICE`] and owns
/// [`MONA`].
async fn setup() -> Result<(TestPool, Browser)> {
    let monero = CoinDeps {
        id: MONERO,
        live: Arc::new(TestNodeInfo::default()),
        control: Arc::new(TestControl::default()),
        issuer: Arc::new(MoneroIssuer(TestIssuer::second())),
        about: PoolMetadata::default(),
        registry: Registry::new(),
    };
    let pool =
        TestPool::with_supported_coin(monero, |config| config.request_timeout_ms = 60_000).await?;
    pool.propose(testing::add_coin(testing::sample_coin(), testing::sample_coin_settings()))?;
    pool.in_coin(MONERO, || {
        let share =
            Share { worker: "cpu".into(), ..testing::sample_share(MONA, 100, NETWORK_DIFFICULTY) };
        pool.credit(MONA, "cpu", 500)?;
        pool.propose(testing::record_block([7; 32], 9, share))?;
        pool.settle_block(7, REWARD_ATOMIC)
    })?;
    let farm = pool.register("farm").await?;
    farm.follow(ALICE).await?;
    assert_eq!(read(&farm, MONERO_ACCOUNT, "").await?["coins"], json!(["xelis"]));
    let ownership = format!("{MONERO_ACCOUNT}/addresses/{MONA}/ownership");
    let signed = sign(&farm, "own").await?;
    farm.put(&ownership, signed).await?.expect(204)?;
    Ok((pool, farm))
}

/// Returns a signed challenge for [`MONA`].
async fn sign(browser: &Browser, purpose: &str) -> Result<Value> {
    let body = json!({"purpose": purpose, "name": "farm", "address": MONA});
    let challenge = browser.post(&format!("{MONERO_ACCOUNT}/challenge"), body).await?;
    let text = challenge.text("text")?;
    Ok(json!({"text": text, "signature": signature_of(&text)}))
}

async fn read(browser: &Browser, account: &str, rest: &str) -> Result<Value> {
    browser.get(&format!("{account}{rest}")).await?.expect(200)
}

/// Returns one field of each item in a list.
async fn list(browser: &Browser, account: &str, rest: &str, field: &str) -> Result<Value> {
    let page = read(browser, account, rest).await?;
    let items = page["items"].as_array().context("a list")?;
    Ok(items.iter().map(|item| item[field].clone()).collect())
}

#[tokio::test]
async fn sessions_tokens_and_links_see_each_coin_under_its_prefix() -> Result<()> {
    let (_pool, farm) = &setup().await?;
    let group = json!({"name": "All", "prefixes": [{"text": "*"}]});
    let created = farm.post(&format!("{MONERO_ACCOUNT}/groups"), group).await?;
    created.expect(201)?;
    for reader in [farm.clone(), farm.token(true).await?, farm.link().await?] {
        for (account, address, workers) in
            [(XELIS_ACCOUNT, ALICE, vec!["attic", "garage"]), (MONERO_ACCOUNT, MONA, vec!["cpu"])]
        {
            let profile = read(&reader, account, "").await?;
            assert_eq!(profile["coins"], json!(["xelis", "monero"]));
            let own = json!([{"address": address, "is_owned": address == MONA}]);
            assert_eq!(profile["addresses"], own);
            let addresses = list(&reader, account, "/addresses", "address").await?;
            assert_eq!(addresses, json!([address]));
            assert_eq!(list(&reader, account, "/workers", "name").await?, json!(workers));
            let groups = read(&reader, account, "/groups").await?;
            assert_eq!(groups["items"][0]["name"], "All");
            assert_eq!(groups["items"][0]["figures"]["workers"]["active"], workers.len());
        }
    }
    let wrong_coin_path = format!("{MONERO_ACCOUNT}/addresses/{ALICE}");
    farm.put(&wrong_coin_path, Value::Null).await?.expect(400)?;
    Ok(())
}

#[tokio::test]
async fn user_search_finds_an_address_without_a_prefix() -> Result<()> {
    let (pool, _) = setup().await?;
    let issuer = Arc::new(MoneroIssuer(TestIssuer::second()));
    let monero = AdminCoinDeps { issuer, ..admin_coin_deps(MONERO) };
    let coins = vec![admin_coin_deps(CoinId::DEFAULT), monero];
    let socket = AdminSocket::with(AdminDeps { coins, ..admin_deps(&pool.cluster) }).await?;
    for search in [MONA, "fa"] {
        let page = socket.get(&format!("/admin/v1/coins/monero/users?search={search}")).await?;
        assert_eq!(page["items"][0]["name"], "farm", "{search}");
    }
    Ok(())
}

#[tokio::test]
async fn earnings_payouts_and_notifications_are_separate_per_coin() -> Result<()> {
    let (pool, farm) = &setup().await?;
    add_confirmed(pool, farm, "mail", "farm@example.org").await?;
    pool.confirm(2)?;
    pool.in_coin(MONERO, || {
        pool.pay(1, &[(MONA, 500_000_001_000)])?;
        pool.confirm(1)
    })?;
    pool.propose(testing::sweep())?;

    let earned = list(farm, MONERO_ACCOUNT, "/earnings", "earned_atomic").await?;
    assert_eq!(earned[0], "594000000000");
    let earned = list(farm, XELIS_ACCOUNT, "/earnings", "earned_atomic").await?;
    assert!((1..2_000_000).contains(&decimal(&earned[0])?), "{earned}");
    let paid = list(farm, XELIS_ACCOUNT, "/payouts", "transfer_atomic").await?;
    assert_eq!(paid, json!(["99000", "399000"]));
    let paid = list(farm, MONERO_ACCOUNT, "/payouts", "transfer_atomic").await?;
    assert_eq!(paid, json!(["500000000000"]));

    for account in [XELIS_ACCOUNT, MONERO_ACCOUNT] {
        let history = read(farm, account, "/notices").await?;
        let rows = history["items"].as_array().context("a list")?.iter();
        let paid = rows.filter(|row| row["kind"] == "payout_sent");
        let paid: Value = paid.map(|row| json!([row["coin"], row["amount_atomic"]])).collect();
        assert_eq!(paid, json!([["monero", "500000000000"], [null, "99000"]]));
    }
    Ok(())
}

#[tokio::test]
async fn referral_code_has_a_payee_per_coin_and_both_are_exported() -> Result<()> {
    let (pool, farm) = &setup().await?;
    set_rules(pool, Some(rules()))?;
    let settings = Settings { incentives: Some(rules().into()), ..testing::sample_coin_settings() };
    pool.in_coin(MONERO, || pool.propose(testing::change_settings(settings)))?;
    for (account, payee) in [(XELIS_ACCOUNT, ALICE), (MONERO_ACCOUNT, MONA)] {
        let path = format!("{account}/referrer");
        farm.put(&path, json!({"payee": payee})).await?.expect(200)?;
    }
    // The first payee in Monero needs a signature of the payee in XELIS.
    for (account, is_here, status) in [(MONERO_ACCOUNT, false, 404), (XELIS_ACCOUNT, true, 200)] {
        let referrer = &read(farm, account, "/incentives").await?["referrer"];
        let unsigned = json!([{"payee": MONA, "signer": ALICE, "can_sign_here": is_here}]);
        assert_eq!(referrer["unsigned_payees"], unsigned);
        let path = format!("{account}/referrer/challenge");
        let reply = farm.post(&path, json!({"payee": MONA})).await?;
        if let Some(text) = reply.expect(status)?["text"].as_str() {
            let mut body = crate::browser::signed(text);
            body["payee"] = MONA.into();
            let path = format!("{account}/referrer/signature");
            farm.put(&path, body).await?.expect(204)?;
        }
    }
    let renamed = json!({"workers": [{"address": MONA, "worker": "cpu"}], "private_name": "Desk"});
    let workers = format!("{MONERO_ACCOUNT}/workers");
    farm.patch(&workers, renamed).await?.expect(204)?;

    let export = read(farm, XELIS_ACCOUNT, "/export").await?;
    assert_eq!(read(farm, MONERO_ACCOUNT, "/export").await?, export);
    let (xelis, monero) = (&export["incentives"], &export["other_coins"][0]);
    assert_eq!(export["account"]["addresses"][0]["address"], ALICE);
    assert_eq!(export["groups"]["workers"][0]["private_name"], "Desk");
    assert_eq!(xelis["addresses"], json!([]));
    assert_eq!(xelis["referrer"]["payee"], ALICE);
    assert_eq!(monero["name"], "monero");
    assert_eq!(monero["addresses"], json!([{"address": MONA, "is_owned": true}]));
    assert_eq!(monero["incentives"]["addresses"][0]["address"], MONA);
    let referrer = &monero["incentives"]["referrer"];
    assert_eq!(referrer["code"], xelis["referrer"]["code"]);
    assert_eq!(referrer["payee"], MONA);
    Ok(())
}

#[tokio::test]
async fn password_reset_and_deletion_cover_the_second_coin() -> Result<()> {
    let (pool, farm) = &setup().await?;
    let unauthenticated = pool.browser();
    let mut wallet = sign(&unauthenticated, "reset").await?;
    wallet["name"] = "farm".into();
    wallet["address"] = MONA.into();
    let (path, password) = (format!("{MONERO_ACCOUNT}/reset"), "seven geese climb slowly");
    let body = json!({"password": password, "wallet": wallet});
    let mut forged = body.clone();
    forged["wallet"]["signature"] = "SigV2other".into();
    assert_eq!(unauthenticated.post(&path, forged).await?.code(), "signature_wrong");
    unauthenticated.post(&path, body).await?.expect(204)?;
    farm.get(XELIS_ACCOUNT).await?.expect(401)?;
    farm.log_in("farm", PASSWORD).await?.expect(401)?;
    farm.log_in("farm", password).await?.expect(201)?;

    farm.delete(XELIS_ACCOUNT).await?.expect(204)?;
    farm.get(MONERO_ACCOUNT).await?.expect(401)?;
    let state = pool.cluster.state();
    assert!(LedgerView::new(&state).owning_user(MONA)?.is_none());
    Ok(())
}
