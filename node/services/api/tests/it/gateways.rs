//! Payment gateways over HTTP. The expected amounts are calculated independently of the
//! implementation.

mod accounts;
mod destinations;
mod operators;

use std::sync::Arc;

use anyhow::{Context, Result};
use prometheus::Registry;
use raftpool_api::{CoinDeps, GatewayAccess, Onboarding, OnboardingError, PoolMetadata};
use raftpool_base::time::DAY_MS;
use raftpool_ledger::Clock;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, GatewaySettings, Price, PriceAction, RecordSaleResult, SaleResult, SetPrice, Settings,
};
use raftpool_ledger::testing::{
    SAMPLE_COIN, add_coin, attempt_sale, change_settings, confirm_destination, move_miner_funds,
    reserve_sale, sample_coin, sample_coin_settings, sample_gateway,
};
use raftpool_ledger::view::LedgerView;
use serde_json::{Value, json};

use crate::browser::{Browser, Reply, signed};
use crate::doubles::TestNodeInfo;
use crate::support::{TestControl, TestIssuer, TestPool};

pub const CAROL: &str = "xet:carol";
const EMAIL: &str = "carol@example.org";
const ACCOUNT: &str = "/api/v1/account";

/// A Stripe mock in which only German accounts complete onboarding, French requests fail as
/// unreachable, and Australia is unsupported.
pub struct TestGateways;

impl GatewayAccess for TestGateways {
    fn stripe_onboarding<'a>(
        &'a self,
        account: Option<&'a str>,
        country: &'a str,
        return_url: &'a str,
    ) -> BoxFuture<'a, Result<Onboarding, OnboardingError>> {
        Box::pin(async move {
            if country == "FR" {
                return Err(OnboardingError::Unavailable("cannot reach Stripe".into()));
            }
            if country == "AU" {
                return Err(OnboardingError::UnsupportedCountry);
            }
            let account = account.map_or_else(|| format!("acct_{country}"), str::to_owned);
            let url = format!("https://stripe.example/{account}?return={return_url}");
            Ok(Onboarding { account, url })
        })
    }

    fn is_stripe_account_ready<'a>(
        &'a self,
        account: &'a str,
    ) -> BoxFuture<'a, Result<bool, String>> {
        Box::pin(async move { Ok(account == "acct_DE") })
    }
}

/// With these settings, two coins at 50.00 are worth 98.00 after the spread, and the fee is 0.25 +
/// 0.98.
fn gateway_settings(currency: &str) -> GatewaySettings {
    GatewaySettings { currency: currency.into(), first_max_minor: 50_000, ..sample_gateway() }
}

/// Enables both providers for the default coin and sets a price of 50 USD that expires in three
/// days.
pub fn offer_gateways(pool: &TestPool) -> Result<()> {
    let settings = LedgerView::new(&pool.cluster.state()).settings()?;
    pool.propose(change_settings(Settings {
        gateway: Some(Box::new(gateway_settings("USD"))),
        ..settings.context("no settings")?
    }))?;
    set_price(pool, "USD", 50)
}

fn set_price(pool: &TestPool, currency: &str, whole: u64) -> Result<()> {
    let now_ms = pool.clock.now_ms();
    let body = Body::SetPrice(SetPrice {
        action: PriceAction::Override.into(),
        price: Some(Price {
            currency: currency.into(),
            price_nano: whole * 1_000_000_000,
            set_at_ms: now_ms,
            expires_at_ms: now_ms + 3 * DAY_MS,
        }),
        reason: "test".into(),
    });
    pool.propose(body).map(drop)
}

fn fund(pool: &TestPool, miner: &str, amount_atomic: u64) -> Result<()> {
    pool.credit(miner, "rig", 100)?;
    let body = move_miner_funds(Account::Deposits, Account::Mature, miner, amount_atomic);
    pool.propose(body).map(drop)
}

fn payout_method_path(address: &str) -> String {
    format!("{ACCOUNT}/addresses/{address}/payout-method")
}

fn paypal() -> Value {
    json!({"provider": "paypal", "email": EMAIL})
}

/// Registers an account that owns an address with a balance of two coins.
async fn owner(pool: &TestPool, name: &str, miner: &str) -> Result<Browser> {
    fund(pool, miner, 200_000_000)?;
    let browser = pool.register(name).await?;
    browser.own(name, miner).await?;
    Ok(browser)
}

/// Confirms a destination with the wallet's signature. `miner` is the miner's API path.
async fn sign(browser: &Browser, miner: &str) -> Result<()> {
    let path = |rest| format!("{miner}/destination/{rest}");
    let challenge = browser.post(&path("challenge"), Value::Null).await?;
    let proof = signed(&challenge.text("text")?);
    browser.put(&path("signature"), proof).await?.expect(204)?;
    Ok(())
}

/// Registers an owner whose balance is reserved for a PayPal sale.
pub async fn seller(pool: &TestPool, name: &str, miner: &str, sale_id: u64) -> Result<Browser> {
    let browser = owner(pool, name, miner).await?;
    choose_paypal(pool, &browser, miner).await?;
    reserve(pool, miner, sale_id)?;
    Ok(browser)
}

/// Switches an owned address to PayPal, skipping the waiting period.
pub async fn choose_paypal(pool: &TestPool, browser: &Browser, miner: &str) -> Result<()> {
    browser.put(&payout_method_path(miner), paypal()).await?.expect(204)?;
    sign(browser, &format!("/api/v1/miners/{miner}")).await?;
    let found = LedgerView::new(&pool.cluster.state()).destination(miner)?;
    pool.propose(confirm_destination(miner, found.context("no destination")?.1.id))?;
    Ok(())
}

fn reserve(pool: &TestPool, miner: &str, sale_id: u64) -> Result<()> {
    pool.propose(reserve_sale(sale_id, miner)).map(drop)
}

pub fn attempt_sale_once(pool: &TestPool, sale_id: u64) -> Result<()> {
    pool.propose(attempt_sale(sale_id, 1)).map(drop)
}

/// Records a sale's result. The provider's payment ID looks like a spreadsheet formula, which
/// exports must escape.
fn record_sale_result(pool: &TestPool, sale_id: u64, result: SaleResult) -> Result<()> {
    let body = Body::RecordSaleResult(RecordSaleResult {
        term: 1,
        sale_id,
        result: result.into(),
        provider_id: "=A1".into(),
        provider_fee_minor: 25,
        ..RecordSaleResult::default()
    });
    pool.propose(body).map(drop)
}

/// Creates a pool whose second coin has 12 decimals and a price of 5,000 JPY. Carol holds two of
/// these coins.
async fn pool_with_jpy_coin() -> Result<TestPool> {
    let deps = CoinDeps {
        id: SAMPLE_COIN,
        live: Arc::new(TestNodeInfo::default()),
        control: Arc::new(TestControl::default()),
        issuer: Arc::new(TestIssuer::second()),
        about: PoolMetadata::default(),
        registry: Registry::new(),
    };
    let pool =
        TestPool::with_supported_coin(deps, |config| config.request_timeout_ms = 60_000).await?;
    pool.propose(add_coin(sample_coin(), sample_coin_settings()))?;
    pool.in_coin(SAMPLE_COIN, || {
        pool.propose(change_settings(Settings {
            gateway: Some(Box::new(gateway_settings("JPY"))),
            ..sample_coin_settings()
        }))?;
        set_price(&pool, "JPY", 5_000)?;
        fund(&pool, CAROL, 2_000_000_000_000)
    })?;
    Ok(pool)
}

async fn read(browser: &Browser, path: &str) -> Result<Value> {
    browser.get(path).await?.expect(200)
}

/// Returns the values of the given fields as a JSON array.
fn pick(object: &Value, fields: &[&str]) -> Value {
    fields.iter().map(|field| object[*field].clone()).collect()
}
