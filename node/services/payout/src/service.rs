//! Starts, monitors and stops the control loops as one service.

use std::sync::Arc;

use parking_lot::Mutex;
use prometheus::Registry;
use raftpool_coin_traits::payout::PayoutCoin;
use raftpool_ledger::{Clock, Cluster};
use tokio::sync::watch;

use crate::chain::Chain;
use crate::chain::wallet_watch::WalletWatch;
use crate::context::Context;
use crate::control_loop::LoopHandle;
use crate::credits::{CreditRunner, CreditStep};
use crate::driver::PayoutDriver;
use crate::metrics::Metrics;
use crate::queries::PayoutQueries;
use crate::scanner::Scanner;
use crate::settler::BlockSettler;
use crate::status::{BlockStep, PayoutStep, ScanStep, ServiceStatus};
use crate::{BackupWatch, PayoutConfig, StepHook};

/// Dependencies of the payout service.
pub struct PayoutDeps {
    /// The replicated ledger.
    pub cluster: Arc<dyn Cluster>,
    /// Wall-clock time.
    pub clock: Arc<dyn Clock>,
    /// The chain and the wallets.
    pub coin: PayoutCoin,
    pub registry: Registry,
    /// The backups for which payouts wait, if they wait for any.
    pub backups: Option<BackupWatch>,
    /// Called around every externally visible action.
    pub step_hook: Option<StepHook>,
}

/// The service cannot be started.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// A configuration value is invalid.
    #[error("invalid payout configuration: {field} {problem}")]
    Config {
        field: &'static str,
        /// The violated constraint.
        problem: &'static str,
    },
    /// The metrics are already registered.
    #[error("cannot register the payout metrics")]
    Metrics(#[source] prometheus::Error),
}

/// The running control loops. They act only while this node is the leader.
pub struct PayoutService {
    blocks: LoopHandle<BlockStep>,
    payouts: LoopHandle<PayoutStep>,
    scans: LoopHandle<ScanStep>,
    credits: LoopHandle<CreditStep>,
    wallet: WalletWatch,
    queries: PayoutQueries,
    ctx: Arc<Context>,
    stop: watch::Sender<bool>,
}

impl PayoutService {
    /// Starts the control loops on the current tokio runtime.
    pub fn start(config: PayoutConfig, deps: PayoutDeps) -> Result<Self, StartError> {
        let ctx = Arc::new(Context::new(config, deps)?);
        let (stop, stopped) = watch::channel(false);
        let mut driver_view = None;
        let driver = |ctx, alarms| {
            let driver = PayoutDriver::new(ctx, alarms);
            driver_view = Some(driver.driver_view());
            driver
        };
        let payouts = LoopHandle::start("payouts", &ctx, stopped.clone(), driver);
        Ok(Self {
            blocks: LoopHandle::start("blocks", &ctx, stopped.clone(), BlockSettler::new),
            payouts,
            scans: LoopHandle::start("scans", &ctx, stopped.clone(), Scanner::new),
            credits: LoopHandle::start("credits", &ctx, stopped.clone(), CreditRunner::new),
            wallet: WalletWatch::start(&ctx, stopped),
            queries: PayoutQueries::new(ctx.clone(), driver_view.unwrap_or_default()),
            ctx,
            stop,
        })
    }

    /// Returns each control loop's latest steps and all active alarms.
    pub fn status(&self) -> ServiceStatus {
        let (blocks, blocks_acted) = self.blocks.steps();
        let (payouts, payouts_acted) = self.payouts.steps();
        let (scans, scans_acted) = self.scans.steps();
        let mut alarms = self.blocks.alarms();
        alarms.extend(self.payouts.alarms());
        alarms.extend(self.scans.alarms());
        alarms.extend(self.credits.alarms());
        alarms.extend(self.wallet.alarms());
        ServiceStatus {
            running: self.blocks.is_running()
                && self.payouts.is_running()
                && self.scans.is_running()
                && self.credits.is_running(),
            blocks,
            blocks_acted,
            payouts,
            payouts_acted,
            scans,
            scans_acted,
            alarms,
            wallet: self.ctx.wallet_check(),
        }
    }

    /// Returns a query handle that does not borrow the service.
    pub fn queries(&self) -> PayoutQueries {
        self.queries.clone()
    }

    /// Stops the control loops. A step in progress is cancelled, which is as safe as a crash.
    pub async fn shutdown(self) {
        self.stop.send_replace(true);
        self.blocks.join().await;
        self.payouts.join().await;
        self.scans.join().await;
        self.credits.join().await;
        self.wallet.join().await;
    }
}

impl Context {
    /// Checks the configuration and registers the metrics.
    pub fn new(config: PayoutConfig, deps: PayoutDeps) -> Result<Self, StartError> {
        config.validate()?;
        let metrics = Metrics::register(&deps.registry)?;
        Ok(Self {
            chain: Arc::new(Chain::new(deps.coin, config.clone())),
            config,
            cluster: deps.cluster,
            clock: deps.clock,
            backups: deps.backups,
            hook: deps.step_hook,
            metrics,
            scanned_up_to: Mutex::default(),
            wallet_check: Mutex::default(),
        })
    }
}
