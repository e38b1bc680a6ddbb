//! Operators credit, withdraw, approve and undo at random, while the real payout and gateway drivers
//! run. Every record must then agree with what they did, and with the chain and the provider.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use prometheus::Registry;
use raftpool_api::AdminDeps;
use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_gateway::fake::{CLIENT_ID, Fake, SECRET};
use raftpool_gateway::{Driver, DriverDeps, Metrics, PayPal, REQUEST_TIMEOUT, Status, Transport};
use raftpool_leader::ControlLoop;
use raftpool_ledger::command::{GatewaySettings, Provider, Settings};
use raftpool_ledger::testing::{change_settings, sample_gateway, sample_price};
use raftpool_net::http::Client;
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout_testkit::nonces::fixtures::{miner, settings};
use raftpool_payout_testkit::nonces::harness::{Nonces, PayoutFixture};
use raftpool_payout_testkit::{Node, START_MS};
use raftpool_testkit::{Random, cases, is_full_size, seed};
use serde_json::{Value, json};

use crate::gateways::choose_paypal;
use crate::socket::{AdminSocket, admin_deps};
use crate::support::{TestPool, keys};

/// Every amount is a multiple of this, which exceeds all network fees together.
const UNIT: u64 = 10_000_000;
const STEPS: usize = 24;
/// With these, a case stays within one month.
const DAYS_MAX: u64 = 12;
const AUTHORS: [&str; 3] = ["ada", "bea", "cyd"];
const SELLER: u64 = 1;
/// The address to which fees are withdrawn.
const OWNER: u64 = 4;

/// What an operator did, and what the records must call it.
#[derive(Clone)]
struct Action {
    index: u64,
    author: &'static str,
    title: &'static str,
    /// The addresses whose statements have it, and its name there.
    addresses: Vec<String>,
    name: Option<&'static str>,
    amount_atomic: u64,
    /// The ID of the payout or the sale.
    id: u64,
}

struct World {
    pool: TestPool,
    socket: AdminSocket,
    payouts: PayoutFixture,
    payout_driver: Node<PayoutDriver>,
    paypal: Fake,
    sale_driver: Driver,
    random: Random,
    actions: Vec<Action>,
    /// The credits and withdrawals that have not been reversed.
    standing: Vec<Action>,
    earned_atomic: BTreeMap<String, u64>,
    /// The addresses that were debited for coins that the chain or the provider had paid.
    debtors: BTreeSet<String>,
}

#[tokio::test]
async fn every_record_says_what_the_operators_the_chain_and_the_provider_did() -> Result<()> {
    let (first, mut seen) = (seed(143), BTreeSet::new());
    for case in first..first + cases(8) {
        let mut world = World::start(case).await?;
        for _ in 0..STEPS {
            world.act().await.with_context(|| format!("case {case}"))?;
        }
        world.check().await.with_context(|| format!("case {case}"))?;
        seen.extend(world.actions.iter().map(|action| action.title));
        seen.extend((!world.debtors.is_empty()).then_some("debt"));
    }
    assert!(!is_full_size() || first != 143 || seen.len() == 9, "only {seen:?}");
    Ok(())
}

impl World {
    async fn start(case: u64) -> Result<Self> {
        let pool = TestPool::with_deps(START_MS, |_| {}).await?;
        let mut payouts = PayoutFixture::empty(Nonces::new(), START_MS);
        (payouts.ledger, payouts.clock) = (pool.cluster.clone(), pool.clock.clone());
        payouts.config.sample_blocks = 10;
        payouts.apply(change_settings(settings()));
        payouts.finalize();
        let gateway = GatewaySettings {
            providers: vec![Provider::Paypal.into()],
            first_max_minor: 50_000,
            approval_above_minor: 1,
            ..sample_gateway()
        };
        payouts.apply(change_settings(Settings {
            solo_fee_bps: 5_000,
            payout_threshold_atomic: UNIT / 2,
            payout_approval_above_atomic: Some(0),
            gateway: Some(Box::new(gateway)),
            ..settings()
        }));
        payouts.apply(sample_price("USD", 100_000_000_000, START_MS));
        let paypal = Fake::paypal(pool.clock.clone()).await?;
        let client = Client::without_ca_certs();
        let transport = Transport { client, base_url: paypal.url(), timeout: REQUEST_TIMEOUT };
        let sale_driver = Driver::new(DriverDeps {
            id: Provider::Paypal,
            provider: Ok(Arc::new(PayPal::new(transport, CLIENT_ID, SECRET, pool.clock.clone()))),
            keys: Some(Arc::new(keys())),
            cluster: pool.cluster.clone(),
            clock: pool.clock.clone(),
            pool_name: "Test Pool".into(),
            metrics: Metrics::new(&Registry::new())?,
        });
        let deps = AdminDeps { clock: pool.clock.clone(), ..admin_deps(&pool.cluster) };
        let mut world = Self {
            socket: AdminSocket::with(deps).await?,
            payout_driver: payouts.driver(),
            pool,
            payouts,
            paypal,
            sale_driver,
            random: Random::new(case),
            actions: Vec::new(),
            standing: Vec::new(),
            earned_atomic: BTreeMap::new(),
            debtors: BTreeSet::new(),
        };
        world.earn(&miner(SELLER), UNIT);
        world.earn(&miner(2), 100 * UNIT);
        let browser = world.pool.register("carol").await?;
        browser.own("carol", &miner(SELLER)).await?;
        choose_paypal(&world.pool, &browser, &miner(SELLER)).await?;
        world.run_drivers().await;
        Ok(world)
    }

    /// The pool's fee is as much again.
    fn earn(&mut self, address: &str, amount_atomic: u64) {
        self.payouts.credit(address, 2 * amount_atomic);
        *self.earned_atomic.entry(address.into()).or_default() += amount_atomic;
    }

    /// Runs until every payment has ended or awaits approval.
    async fn run_drivers(&mut self) {
        for _ in 0..4 {
            self.pool.clock.advance(MINUTE_MS);
            self.sale_driver.step().await;
            self.payout_driver.run_until_idle().await;
            self.payouts.mine_to_stability();
        }
    }

    async fn act(&mut self) -> Result<()> {
        let address = miner(1 + self.random.below(3));
        let amount_atomic = UNIT * (1 + self.random.below(3));
        match self.random.below(12) {
            0 => self.earn(&address, amount_atomic),
            1..=3 => self.credit(address, amount_atomic).await?,
            4 => self.credit(miner(OWNER), amount_atomic).await?,
            5..=7 => self.reverse().await?,
            8..=9 => self.decide_payout().await?,
            _ => self.decide_sale().await?,
        }
        self.run_drivers().await;
        Ok(())
    }

    /// Posts a change as a random operator, and returns it without its subjects.
    async fn post(&mut self, path: &str, mut body: Value, title: &'static str) -> Result<Action> {
        let author = self.random.pick(&AUTHORS);
        (body["author"], body["reason"]) = (author.into(), "a try".into());
        let response = self.socket.post(&format!("/admin/v1/{path}"), &body).await?;
        ensure!(response["title"] == title, "{path}: {response}");
        let index = response["index"].as_u64().context("no index")?;
        let addresses = Vec::new();
        Ok(Action { index, author, title, addresses, name: None, amount_atomic: 0, id: 0 })
    }

    async fn credit(&mut self, address: String, amount_atomic: u64) -> Result<()> {
        let amount = amount_atomic.to_string();
        let (action, name) = if address == miner(OWNER) {
            let number = self.socket.get("/admin/v1/fees").await?["next_withdrawal"].take();
            let body = json!({"address": address, "amount_atomic": amount, "number": number});
            (self.post("fees/withdraw", body, "Fees withdrawn").await?, "fees_withdrawn")
        } else {
            let body = json!({
                "from": "fees_solo", "to": "mature", "miner": address, "amount_atomic": amount,
            });
            (self.post("funds/move", body, "Funds moved").await?, "credit")
        };
        *self.earned_atomic.entry(address.clone()).or_default() += amount_atomic;
        let action = Action { addresses: vec![address], name: Some(name), amount_atomic, ..action };
        self.standing.push(action.clone());
        self.actions.push(action);
        Ok(())
    }

    async fn reverse(&mut self) -> Result<()> {
        if self.standing.is_empty() {
            return Ok(());
        }
        let position = self.random.below(self.standing.len() as u64);
        let Action { index, addresses, amount_atomic, .. } =
            self.standing.remove(position.try_into()?);
        let address = &addresses[0];
        let (title, name) = if *address == miner(OWNER) {
            ("Withdrawal reversed", "withdrawal_reversed")
        } else {
            ("Credit reversed", "credit_reversed")
        };
        let action = self.post("funds/reverse", json!({"index": index}), title).await?;
        let received_atomic = self.received_atomic(address).await?;
        let earned_atomic = self.earned_atomic.entry(address.clone()).or_default();
        *earned_atomic -= amount_atomic;
        if received_atomic > *earned_atomic {
            self.debtors.insert(address.clone());
        }
        self.actions.push(Action { addresses, name: Some(name), ..action });
        Ok(())
    }

    async fn decide_payout(&mut self) -> Result<()> {
        let Some(payout) = self.payouts.open_payout() else {
            return Ok(());
        };
        let (id, body) = (payout.id, json!({"payout_id": payout.id}));
        if self.random.chance(500) {
            let action = self.post("payouts/approve", body, "Payout approved").await?;
            self.actions.push(Action { id, ..action });
            return Ok(());
        }
        let action = self.post("payouts/reject", body, "Payout rejected").await?;
        let addresses = payout.payees.into_iter().map(|payee| payee.address).collect();
        self.actions.push(Action { id, addresses, name: Some("payout_rejected"), ..action });
        self.payouts.pause(false);
        Ok(())
    }

    async fn decide_sale(&mut self) -> Result<()> {
        let Some(id) = self.payouts.view(|view| view.open_sales()).first().map(|sale| sale.id)
        else {
            // An address is sold at most once a day.
            if self.payouts.now_ms() < START_MS + DAYS_MAX * DAY_MS {
                self.pool.clock.advance(DAY_MS);
            }
            return Ok(());
        };
        let body = json!({"sale_id": id});
        let action = if self.random.chance(500) {
            self.post("sales/approve", body, "Gateway payment approved").await?
        } else {
            let action = self.post("sales/reject", body, "Gateway payment rejected").await?;
            Action { addresses: vec![miner(SELLER)], name: Some("sale_rejected"), ..action }
        };
        self.actions.push(Action { id, ..action });
        Ok(())
    }

    async fn items(&self, path: &str) -> Result<Vec<Value>> {
        let mut page = self.socket.get(&format!("/admin/v1/{path}")).await?;
        ensure!(page["next_before"].is_null(), "{path} has more pages");
        Ok(serde_json::from_value(page["items"].take())?)
    }

    /// Returns what PayPal has paid for the sale with this key.
    fn paypal_amount(&self, sale: &Value) -> Option<String> {
        let payments = self.paypal.payments().into_iter();
        let mut paid = payments.filter(|it| it.status == Status::Paid && sale["key"] == it.key);
        paid.next().map(|payment| payment.amount)
    }

    /// Returns the coins that the chain has transferred to an address, or that PayPal has paid for.
    async fn received_atomic(&self, address: &str) -> Result<u64> {
        let mut total_atomic = self.payouts.executed_to(address);
        for sale in self.items("sales?limit=100").await? {
            if sale["address"] == address && self.paypal_amount(&sale).is_some() {
                total_atomic += atomic(&sale["amount_atomic"]).unsigned_abs();
            }
        }
        Ok(total_atomic)
    }

    fn author_of(&self, title: &str, payment: &Value) -> Option<&'static str> {
        let found = self.actions.iter().find(|it| it.title == title && payment["id"] == it.id);
        found.map(|action| action.author)
    }

    async fn check(&self) -> Result<()> {
        self.check_payouts().await?;
        self.check_sales().await?;
        self.check_audit_log().await?;
        for address in self.earned_atomic.keys() {
            self.check_statement(address).await.with_context(|| format!("statement {address}"))?;
        }
        let withdrawals = self.standing.iter().filter(|it| it.title == "Fees withdrawn");
        let expected: u64 = withdrawals.map(|action| action.amount_atomic).sum();
        let path = format!("/admin/v1/income/export?first_day={}", START_MS / DAY_MS);
        let days = rows(self.socket.get(&path).await?["csv"].as_str().context("no CSV")?)?;
        let total: i64 = days.iter().map(|day| coins(&day["withdrawals_xel"])).sum();
        ensure!(total == i64::try_from(expected)?, "{expected} were withdrawn: {days:?}");
        Ok(())
    }

    async fn check_payouts(&self) -> Result<()> {
        let executed: Vec<_> = self.payouts.chain.lock().executed().cloned().collect();
        let mut confirmed = 0;
        for payout in self.items("payouts?limit=100").await? {
            let sent = executed.iter().find(|tx| payout["tx_hash"] == hex::encode(tx.hash().0));
            ensure!((payout["status"] == "confirmed") == sent.is_some(), "{payout}");
            if let Some(tx) = sent {
                let total: u64 = tx.transfers.iter().map(|(_, amount)| amount).sum();
                ensure!(payout["transfer_atomic"].as_str() == Some(&total.to_string()), "{payout}");
                confirmed += 1;
            }
            let rejected_by = self.author_of("Payout rejected", &payout);
            ensure!(payout["is_rejected"] == rejected_by.is_some(), "{payout}");
            ensure!(payout["stopped_by"] == json!(rejected_by), "{payout}");
            let approved_by = self.author_of("Payout approved", &payout);
            ensure!(payout["approved_by"] == json!(approved_by), "{payout}");
        }
        ensure!(confirmed == executed.len(), "the history lacks one of {executed:?}");
        let exported = self.export("payouts").await?;
        for address in self.earned_atomic.keys() {
            let own = exported.iter().filter(|row| row["address"] == *address);
            let sent: i64 = own.map(|row| coins(&row["sent"])).sum();
            ensure!(sent.unsigned_abs() == self.payouts.executed_to(address), "{exported:?}");
        }
        Ok(())
    }

    async fn check_sales(&self) -> Result<()> {
        let mut paid = Vec::new();
        for sale in self.items("sales?limit=100").await? {
            let labelled = (sale["status"] == "paid").then(|| sale["net"].clone());
            ensure!(json!(labelled) == json!(self.paypal_amount(&sale)), "{sale}");
            paid.extend(self.paypal_amount(&sale));
            let rejected_by = self.author_of("Gateway payment rejected", &sale);
            ensure!(sale["is_rejected"] == rejected_by.is_some(), "{sale}");
            ensure!(sale["rejected_by"] == json!(rejected_by), "{sale}");
        }
        ensure!(paid.len() == self.paypal.payments().len(), "the history lacks a payment");
        let exported = self.export("sales").await?;
        ensure!(exported.iter().map(|row| &row["net"]).eq(&paid), "{exported:?}");
        Ok(())
    }

    async fn check_audit_log(&self) -> Result<()> {
        let (listed, exported) =
            (self.items("changes?limit=100").await?, self.export("changes").await?);
        for Action { index, author, title, .. } in &self.actions {
            let entry = listed.iter().find(|it| it["index"] == *index).context("not listed")?;
            ensure!(entry["title"] == *title && entry["author"] == *author, "{entry}");
            let row = exported.iter().find(|row| row["log_index"] == index.to_string());
            let row = row.context("not exported")?;
            ensure!(row["action"] == *title && row["author"] == *author, "{row:?}");
            let is_backwards = row["details"].contains("from Miner balances to Solo fee balance");
            ensure!(is_backwards == title.ends_with("reversed"), "{row:?}");
            ensure!(!row["details"].contains("debited"), "{row:?}");
        }
        Ok(())
    }

    async fn check_statement(&self, address: &str) -> Result<()> {
        let own = self.actions.iter().filter(|it| it.addresses.iter().any(|it| it == address));
        let expected = Vec::from_iter(own.rev().map(|it| json!([it.index, it.name])));
        let path = format!("/api/v1/miners/{address}/statement");
        let statement = self.pool.json(&format!("{path}?limit=100")).await?;
        let lines = statement["items"].as_array().context("no lines")?;
        let named = lines.iter().filter(|line| !line["action"].is_null());
        let named = Vec::from_iter(named.map(|line| json!([line["index"], line["action"]])));
        ensure!(named == expected, "{named:?}, and not {expected:?}");
        let csv = self.pool.get(&format!("{path}.csv")).await?.text().await?;
        let exported = rows(&csv)?.into_iter().filter(|row| !row["action"].is_empty());
        let exported = exported.map(|row| json!([row["index"].parse::<u64>().ok(), row["action"]]));
        ensure!(exported.eq(expected), "{csv}");
        ensure!(!AUTHORS.iter().any(|name| format!("{statement}").contains(&format!("\"{name}"))));

        let has_debt = statement["debt_atomic"] != "0" || csv.contains("debt_repaid");
        ensure!(has_debt == self.debtors.contains(address), "debt: {csv}");
        let total = |account: &str| -> i64 {
            lines.iter().map(|line| atomic(&line["own_amounts"][account])).sum()
        };
        let received_atomic = i64::try_from(self.received_atomic(address).await?)?;
        ensure!(total("paid") + total("sold") == received_atomic, "{csv}");
        let kept = ["mature", "debt", "in_flight", "selling", "network_fees"].map(total);
        let earned_atomic = i64::try_from(self.earned_atomic[address])?;
        ensure!(kept.iter().sum::<i64>() == earned_atomic - received_atomic, "{csv}");
        Ok(())
    }

    async fn export(&self, subject: &str) -> Result<Vec<BTreeMap<String, String>>> {
        let part = self.socket.get(&format!("/admin/v1/{subject}/export")).await?;
        rows(part["csv"].as_str().context("no CSV")?)
    }
}

fn rows(text: &str) -> Result<Vec<BTreeMap<String, String>>> {
    Ok(csv::Reader::from_reader(text.as_bytes()).deserialize().collect::<Result<_, _>>()?)
}

/// Reads an amount in atomic units, which is 0 if it is absent.
fn atomic(amount: &Value) -> i64 {
    amount.as_str().map_or(0, coins)
}

/// Reads an amount with all of its decimals, in atomic units.
fn coins(amount: &str) -> i64 {
    amount.replace('.', "").parse().expect("an amount")
}
