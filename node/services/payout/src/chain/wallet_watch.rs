//! Monitors this node's wallet from startup.
//!
//! The next payout may be days away and led by another node, so every node checks its own wallet. A
//! wallet that has not yet worked, rejects the password or has a wrong address raises an alarm
//! immediately. An offline wallet is reconnected, and a working one is compared with the ledger.

use std::sync::Arc;
use std::time::Duration;

use raftpool_coin_traits::payout::{Wallet, WalletError, WalletErrorKind};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::PoolWallet;
use crate::alarm::{Alarm, AlarmKind, Alarms};
use crate::context::Context;
use crate::wait_reason::WaitReason;
use crate::wallet_trust;

/// The label used in metrics.
const NAME: &str = "wallet";
/// Interval between polls.
const INTERVAL: Duration = Duration::from_secs(2);
/// Long enough for a daemon or a wallet to restart.
const OFFLINE_MAX: Duration = Duration::from_secs(30);

/// Interval between comparisons with the ledger.
const COMPARISON_INTERVAL: Duration = Duration::from_secs(30);
/// A separate alarm scope for comparisons, so that the other wallet checks do not clear their
/// alarm.
const COMPARISON_SCOPE: u64 = 1;

/// Handle to the monitoring task.
pub(crate) struct WalletWatch {
    alarms: Arc<Alarms>,
    task: JoinHandle<()>,
}

impl WalletWatch {
    pub(crate) fn start(ctx: &Arc<Context>, stopped: watch::Receiver<bool>) -> Self {
        let alarms = Arc::new(Alarms::new(NAME, ctx.metrics.alarm.clone()));
        let task = tokio::spawn(run(ctx.clone(), alarms.clone(), stopped));
        Self { alarms, task }
    }

    pub(crate) fn alarms(&self) -> Vec<Alarm> {
        self.alarms.list()
    }

    /// Waits for the task to exit after a stop was requested.
    pub(crate) async fn join(self) {
        // A panic in the task leaves nothing to clean up.
        let _ = self.task.await;
    }
}

async fn run(ctx: Arc<Context>, alarms: Arc<Alarms>, mut stopped: watch::Receiver<bool>) {
    let Some(wallet) = ctx.chain.wallet.clone() else {
        return;
    };
    let mut state = WatchState { last_response_at: None, offline_since: None };
    let polling = async {
        loop {
            poll_wallet(&ctx, &*wallet, &alarms, &mut state).await;
            tokio::time::sleep(INTERVAL).await;
        }
    };
    tokio::select! {
        () = polling => {}
        () = comparison_loop(&ctx, &wallet, alarms.scoped(COMPARISON_SCOPE)) => {}
        _ = stopped.wait_for(|stopped| *stopped) => {}
    }
}

async fn comparison_loop(ctx: &Context, wallet: &Arc<dyn Wallet>, alarms: Arc<Alarms>) {
    let candidate = PoolWallet::new(ctx.chain.clone(), wallet.clone());
    let mut gap = None;
    loop {
        let compared = async {
            let tip = ctx.chain.trusted_tip().await?;
            candidate.check_ready(Some(tip.topoheight)).await?;
            wallet_trust::check(ctx, &**wallet).await?;
            wallet_trust::close_gap(ctx, &**wallet, &mut gap).await
        };
        match compared.await {
            Ok(()) => alarms.clear(AlarmKind::WalletUnusable),
            Err(WaitReason::WalletHistory(detail)) => {
                alarms.raise(AlarmKind::WalletUnusable, detail, ctx.now_ms());
            }
            Err(problem) => tracing::debug!(%problem, "cannot compare the wallet with the ledger"),
        }
        tokio::time::sleep(COMPARISON_INTERVAL).await;
    }
}

/// State carried between polls.
struct WatchState {
    last_response_at: Option<Instant>,
    offline_since: Option<Instant>,
}

async fn poll_wallet(ctx: &Context, wallet: &dyn Wallet, alarms: &Alarms, state: &mut WatchState) {
    let now_ms = ctx.now_ms();
    let query = async { Ok((wallet.address().await?, wallet.is_online().await?)) };
    let error: WalletError = match query.await {
        Ok((found, is_online)) => {
            state.last_response_at = Some(Instant::now());
            let wanted = ctx.chain.pool();
            if found == wanted {
                alarms.clear(AlarmKind::WalletAddress);
                return ensure_online(ctx, wallet, is_online, alarms, state).await;
            }
            alarms.clear(AlarmKind::WalletUnusable);
            let detail =
                format!("the wallet's address is {found}, but the pool wallet address is {wanted}");
            return alarms.raise(AlarmKind::WalletAddress, detail, now_ms);
        }
        Err(error) => error,
    };
    let detail = match error.kind {
        WalletErrorKind::Denied(status) => format!(
            "{} denied access to this node (HTTP status {status}): wallet.username or the password \
             in wallet.password_file is incorrect",
            wallet.name()
        ),
        _ if state.last_response_at.is_some_and(|at| at.elapsed() < OFFLINE_MAX) => return,
        _ => format!("this node's wallet cannot send payouts: {}", error.message),
    };
    alarms.raise(AlarmKind::WalletUnusable, detail, now_ms);
}

async fn ensure_online(
    ctx: &Context,
    wallet: &dyn Wallet,
    is_online: bool,
    alarms: &Alarms,
    state: &mut WatchState,
) {
    if !is_online {
        let since = *state.offline_since.get_or_insert_with(|| {
            tracing::warn!(wallet = wallet.name(), "wallet is offline; reconnecting it");
            Instant::now()
        });
        if let Err(error) = wallet.reconnect().await {
            if since.elapsed() >= OFFLINE_MAX {
                let detail = format!(
                    "the wallet is offline and cannot be reconnected: {}; if it cannot reach its \
                     daemon, start the daemon or correct {}",
                    error.message,
                    ctx.chain.coin.wallet_daemon_setting()
                );
                alarms.raise(AlarmKind::WalletUnusable, detail, ctx.now_ms());
            }
            return;
        }
    }
    if state.offline_since.take().is_some() {
        tracing::info!(wallet = wallet.name(), "wallet is online again");
    }
    alarms.clear(AlarmKind::WalletUnusable);
}
