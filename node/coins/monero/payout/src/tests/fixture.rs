//! Test fixture with a real daemon, a pool wallet, a wallet for all payees, and a payout service
//! that is replaced when it crashes. Leaders of odd terms have no wallet and use a peer's.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::resume_unwind;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::Duration;

use anyhow::{Result, bail};
use parking_lot::Mutex;
use raftpool_ledger::view::{Payout, PayoutStatus};
use raftpool_monero_chain::daemon::TransactionStatus;
use raftpool_monero_chain::regtest::{self, RegtestDaemon, RegtestWallet};
use raftpool_monero_chain::transport::{BoxFuture, Bytes};
use raftpool_monero_chain::{
    Address, Daemon, DaemonSet, Hash, HttpTransport, Network, Transport, TransportError, Wallet,
};
use raftpool_payout::{CrashPoint, PayoutConfig, PayoutDeps, PayoutService, StepHook};
use tempfile::TempDir;
use tokio::time::{Instant, sleep};

use super::ledger::Ledger;
use super::lending::Lender;
use crate::local::THAWED_OUTPUTS;
use crate::{LocalWallet, MoneroPayouts, Priority, WalletPeers, WalletServer};

const TIMEOUT: Duration = Duration::from_secs(90);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Transport to the pool wallet that blocks build calls while it is armed.
struct BuildGate {
    inner: HttpTransport,
    is_armed: AtomicBool,
    is_blocking: AtomicBool,
}

impl Transport for BuildGate {
    fn name(&self) -> &str {
        self.inner.name()
    }

    fn post<'a>(
        &'a self,
        path: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        Box::pin(async move {
            let builds = String::from_utf8_lossy(&body).contains("do_not_relay");
            while builds && self.is_armed.load(SeqCst) {
                self.is_blocking.store(true, SeqCst);
                sleep(POLL_INTERVAL).await;
            }
            self.inner.post(path, body).await
        })
    }
}

/// Transport to the daemon that counts key image queries.
struct CountingTransport {
    inner: HttpTransport,
    key_image_calls: AtomicU64,
}

impl Transport for CountingTransport {
    fn name(&self) -> &str {
        self.inner.name()
    }

    fn post<'a>(
        &'a self,
        path: &'a str,
        body: Bytes,
    ) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        let is_counted = path == "/is_key_image_spent";
        self.key_image_calls.fetch_add(is_counted.into(), SeqCst);
        self.inner.post(path, body)
    }
}

pub(super) struct PayoutFixture {
    service: Option<PayoutService>,
    pub(super) chain: RegtestDaemon,
    pub(super) pool: RegtestWallet,
    pub(super) payees: RegtestWallet,
    pub(super) ledger: Arc<Ledger>,
    /// The next leader to reach one of these points removes it and crashes there.
    pub(super) crash_points: Arc<Mutex<BTreeSet<CrashPoint>>>,
    /// The fee priority of the next leader.
    pub(super) fee_priority: Priority,
    counter: Arc<CountingTransport>,
    daemons: DaemonSet,
    wallet: LocalWallet,
    build_gate: Arc<BuildGate>,
    started: Instant,
    _directory: TempDir,
}

impl PayoutFixture {
    /// Starts a chain with one block mined outside the pool. The service starts on the first wait.
    pub(super) async fn start() -> Result<Self> {
        let started = Instant::now();
        let directory = tempfile::tempdir()?;
        let chain = RegtestDaemon::start(&directory.path().join("daemon")).await?;
        let [pool, payees] = ["pool", "payees"].map(|name| directory.path().join(name));
        let other = regtest::address(0);
        let (pool, payees, _) = tokio::try_join!(
            RegtestWallet::start(&pool, &chain),
            RegtestWallet::start(&payees, &chain),
            chain.generate(1, &other),
        )?;
        let counter = Arc::new(CountingTransport {
            inner: HttpTransport::new(&chain.url(), Some(chain.login().clone()), TIMEOUT)?,
            key_image_calls: AtomicU64::new(0),
        });
        let daemons = DaemonSet::new(Network::Regtest, vec![Daemon::new(counter.clone())]);
        daemons.poll().await;
        let build_gate = Arc::new(BuildGate {
            inner: HttpTransport::new(&pool.url(), Some(pool.login().clone()), TIMEOUT)?,
            is_armed: AtomicBool::new(false),
            is_blocking: AtomicBool::new(false),
        });
        Ok(Self {
            service: None,
            ledger: Ledger::new(pool.address()),
            chain,
            pool,
            payees,
            crash_points: Arc::default(),
            fee_priority: Priority::Low,
            counter,
            wallet: LocalWallet::new(
                Wallet::new(build_gate.clone(), Network::Regtest),
                daemons.clone(),
            ),
            daemons,
            build_gate,
            started,
            _directory: directory,
        })
    }

    /// Returns the number of `/is_key_image_spent` calls made by all leaders.
    pub(super) fn key_image_calls(&self) -> u64 {
        self.counter.key_image_calls.load(SeqCst)
    }

    fn log(&self, text: &str) {
        println!("{:>4} s: {text}", self.started.elapsed().as_secs());
    }

    /// Mines blocks to an address outside the pool.
    pub(super) async fn mine(&self, blocks: u64) -> Result<()> {
        self.log(&format!("mining {blocks} blocks"));
        self.chain.generate(blocks, &regtest::address(0)).await?;
        Ok(())
    }

    /// Mines a block to `to` and records it as found by `miner`.
    pub(super) async fn find_block(&self, to: &Address, miner: &Address) -> Result<[u8; 32]> {
        self.chain.generate(1, to).await?;
        let tip = self.chain.client().tip().await?;
        self.ledger.record_solo(tip.hash.0, tip.height, miner.as_str());
        Ok(tip.hash.0)
    }

    pub(super) fn service(&self) -> &PayoutService {
        self.service.as_ref().unwrap()
    }

    pub(super) async fn stop_leader(&mut self) {
        if let Some(service) = self.service.take() {
            service.shutdown().await;
        }
    }

    fn start_leader(&mut self) -> Result<()> {
        let term = self.ledger.next_term();
        self.log(&format!("term {term} begins"));
        let server = WalletServer::new(self.wallet.clone(), self.ledger.cluster());
        let lender: Arc<dyn WalletPeers> = Arc::new(Lender(1, server));
        let borrows = term % 2 == 1;
        let payouts = MoneroPayouts {
            daemons: self.daemons.clone(),
            has_own_daemon: true,
            other_nodes: Arc::new(Vec::new),
            network: Network::Regtest,
            pool_address: self.pool.address().clone(),
            cluster: self.ledger.cluster(),
            wallet: (!borrows).then(|| self.wallet.clone()),
            peers: borrows.then_some(lender),
            view_key: None,
            fee_priority: self.fee_priority,
        };
        let crash_points = self.crash_points.clone();
        let hook: StepHook = Arc::new(move |point| {
            if crash_points.lock().remove(&point) {
                println!("the leader dies at {point}");
                resume_unwind(Box::new(()));
            }
        });
        let short = Duration::from_millis(300);
        let config = PayoutConfig {
            step_interval: short,
            wake_debounce: short,
            resend_interval: short,
            retry_interval: short,
            observation_gap: short,
            orphan_margin_heights: 2,
            sample_blocks: 10,
            stall_timeout: Duration::from_secs(600),
            wallet_timeout: Duration::from_secs(30),
            ..PayoutConfig::default()
        };
        let parts =
            PayoutDeps { step_hook: Some(hook), ..self.ledger.deps_with(payouts.into_coin()) };
        self.service = Some(PayoutService::start(config, parts)?);
        Ok(())
    }

    /// Keeps a leader running until the condition holds.
    pub(super) async fn wait(
        &mut self,
        description: &str,
        is_done: impl AsyncFn(&Self) -> Result<bool>,
    ) -> Result<()> {
        self.log(&format!("waiting for {description}"));
        let deadline = Instant::now() + TIMEOUT;
        loop {
            if !self.service.as_ref().is_some_and(|it| it.status().running) {
                self.stop_leader().await;
                self.start_leader()?;
            }
            if is_done(self).await? {
                return Ok(());
            }
            if Instant::now() > deadline {
                bail!("timed out waiting for {description}\n{}", self.report().await?);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn report(&self) -> Result<String> {
        let height = self.chain.client().tip().await?.height;
        let mut text = format!("height {height}\n{:#?}\n", self.service().status());
        for payout in self.ledger.view(|view| view.payouts(None, 20)) {
            let ids = Vec::from_iter(payout.variants.iter().map(|it| Hash(it.tx_hash)));
            let found = self.chain.client().transactions(&ids).await?;
            let id = payout.id;
            let payees = payout.payees.len();
            let status = payout.status;
            text += &format!("payout {id} to {payees} payees: {status:?}, variants {found:?}\n");
        }
        // The status shows only the oldest open payout. The simulation shows why no other is
        // opened.
        let next = self.service().queries().simulate().await;
        Ok(format!("{text}next: {next:?}\nkills: {:?}", self.crash_points.lock()))
    }

    /// Waits until no miner is payable and each open payout has a relayed or mined variant.
    pub(super) async fn wait_until_sent(&mut self) -> Result<()> {
        let is_sent = async |fixture: &Self| -> Result<bool> {
            let ledger = &fixture.ledger;
            let (payable, open) =
                ledger.view(|view| Ok((view.payable(super::XMR / 10, 99)?, view.open_payouts()?)));
            let own = regtest::integrated_address(fixture.pool.address(), 1).to_string();
            let mut is_sent = payable.iter().all(|(address, _)| *address == own);
            for payout in open {
                is_sent &= fixture.is_sent(&payout).await?;
            }
            Ok(is_sent)
        };
        self.wait("all payouts to be relayed", is_sent).await
    }

    /// Returns whether a variant of the payout is relayed or mined.
    pub(super) async fn is_sent(&self, payout: &Payout) -> Result<bool> {
        let ids = Vec::from_iter(payout.variants.iter().map(|it| Hash(it.tx_hash)));
        let found = self.chain.client().transactions(&ids).await?;
        Ok(found.iter().any(|status| {
            matches!(
                status,
                TransactionStatus::InPool { is_relayed: true } | TransactionStatus::InBlock { .. }
            )
        }))
    }

    /// Resumes payouts, then kills and restarts the wallet after the next build has frozen its
    /// outputs and that state is saved.
    pub(super) async fn kill_wallet_in_next_build(&mut self) -> Result<()> {
        self.build_gate.is_armed.store(true, SeqCst);
        self.ledger.pause(false);
        let is_blocked = async |fixture: &Self| Ok(fixture.build_gate.is_blocking.load(SeqCst));
        self.wait("a build", is_blocked).await?;
        assert!(self.has_frozen_outputs().await?);
        self.pool.client().store().await?;
        self.pool.kill();
        self.build_gate.is_armed.store(false, SeqCst);
        self.log("restarting the wallet");
        Ok(self.pool.restart().await?)
    }

    async fn has_frozen_outputs(&self) -> Result<bool> {
        let outputs = self.pool.client().unspent_outputs().await?;
        Ok(outputs.iter().any(|output| output.is_frozen))
    }

    /// Asserts that each address has received exactly the amount in the ledger, in one transaction
    /// per payout.
    pub(super) async fn check_paid_once(&mut self, addresses: usize) -> Result<()> {
        let is_final = async |fixture: &Self| Ok(fixture.ledger.open_payouts().is_empty());
        self.wait("all payouts to be confirmed", is_final).await?;
        let miners = self.ledger.view(|view| view.miners(None, usize::MAX));
        let paid = miners.into_iter().filter(|miner| miner.paid_atomic > 0);
        let paid: BTreeMap<_, _> = paid.map(|it| (it.address, it.paid_atomic)).collect();
        assert_eq!(self.payees.received().await?, paid);
        assert_eq!(paid.len(), addresses);
        assert!(self.ledger.view(|view| view.verify()).is_empty());
        let payouts = self.ledger.view(|view| view.payouts(None, 99));
        let confirmed =
            payouts.iter().filter(|it| matches!(it.status, PayoutStatus::Confirmed { .. }));
        self.pool.client().refresh().await?;
        let wallet = self.wallet.execute(crate::link::Call::Spends(0)).await?;
        assert_eq!(wallet.as_array().map(Vec::len), Some(confirmed.count()));
        let is_small = self.pool.client().all_outputs().await?.len() <= THAWED_OUTPUTS;
        assert!(!(is_small && self.has_frozen_outputs().await?));
        Ok(())
    }

    /// Asserts that the real wallet accepts the executed variant's stored key for each payee, and
    /// no other variant's key. Returns the number of transactions with additional keys.
    pub(super) async fn check_transaction_keys(&self) -> Result<usize> {
        let mut with_additional_keys = 0;
        for payout in self.ledger.view(|view| view.payouts(None, 99)) {
            let PayoutStatus::Confirmed { tx_hash, .. } = payout.status else {
                continue;
            };
            for variant in &payout.variants {
                let is_executed = variant.tx_hash == tx_hash;
                let key = &variant.coin_data;
                with_additional_keys += usize::from(is_executed && key.len() > 32);
                let key = hex::encode(key);
                for payee in &payout.payees {
                    let check = self.payees.check_tx_key(Hash(tx_hash), &key, &payee.address);
                    let expected = payee.transfer_atomic * u64::from(is_executed);
                    assert_eq!(check.await?, expected, "{}", payee.address);
                }
            }
        }
        Ok(with_additional_keys)
    }

    /// Asserts that a variant's fee corresponds to `priority`. The rates differ by a factor of
    /// four.
    pub(super) async fn check_priority(
        &self,
        payout: &Payout,
        variant: usize,
        priority: Priority,
    ) -> Result<()> {
        let rates = self.chain.client().fee_estimate().await?.by_priority_atomic;
        let weight = crate::rules::weight_min(payout.inputs.len(), payout.payees.len());
        let min_fee = rates[priority as usize - 1] * weight;
        let fee = payout.variants[variant].fee_atomic;
        assert!((min_fee * 9 / 10..2 * min_fee).contains(&fee), "{fee}, {min_fee}");
        Ok(())
    }
}
