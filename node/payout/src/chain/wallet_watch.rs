//! Asks the wallet from the start on whether it would pay for this node.
//!
//! A payout may only be due in days, and the node that leads then may be another one. A wallet that
//! refuses the password, or is another one, is told at once and on every node that has one; one that
//! does not answer gets some minutes, because it may be starting. One that is offline is reconnected.
//! One that works is compared with the ledger.

use std::sync::Arc;
use std::time::Duration;

use raftpool_coin::payout::{Wallet, WalletError, WalletErrorKind};
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use super::PoolWallet;
use crate::alarm::{Alarm, AlarmKind, Alarms};
use crate::context::Context;
use crate::obstacle::Obstacle;
use crate::wallet_trust;

/// What metrics call it.
const NAME: &str = "wallet";
/// Between two questions.
const INTERVAL: Duration = Duration::from_secs(2);
/// A daemon that restarts is back by then.
const OFFLINE_MAX: Duration = Duration::from_secs(30);
/// A wallet that synchronises or is upgraded is back by then.
const SILENT_MAX: Duration = Duration::from_secs(300);

/// Between two comparisons with the ledger.
const COMPARISON_INTERVAL: Duration = Duration::from_secs(30);
/// The scope of their alarm, which the wallet's other states do not clear.
const COMPARISON_SCOPE: u64 = 1;

/// The running question.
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

    /// Waits for the end, which was asked for.
    pub(crate) async fn ended(self) {
        // It holds nothing that a panic could have left undone.
        let _ = self.task.await;
    }
}

async fn run(ctx: Arc<Context>, alarms: Arc<Alarms>, mut stopped: watch::Receiver<bool>) {
    let Some(wallet) = ctx.chain.wallet.clone() else {
        return;
    };
    let mut seen = Seen { heard_at: Instant::now(), offline_since: None };
    let looks = async {
        loop {
            look(&ctx, &*wallet, &alarms, &mut seen).await;
            tokio::time::sleep(INTERVAL).await;
        }
    };
    tokio::select! {
        () = looks => {}
        () = keep_comparing(&ctx, &wallet, alarms.scoped(COMPARISON_SCOPE)) => {}
        _ = stopped.wait_for(|stopped| *stopped) => {}
    }
}

async fn keep_comparing(ctx: &Context, wallet: &Arc<dyn Wallet>, alarms: Arc<Alarms>) {
    let candidate = PoolWallet::new(ctx.chain.clone(), wallet.clone());
    loop {
        let compared = async {
            let tip = ctx.chain.believed_tip().await?;
            candidate.check_ready(Some(tip.topoheight)).await?;
            wallet_trust::check(ctx, &**wallet).await
        };
        match compared.await {
            Ok(()) => alarms.clear(AlarmKind::WalletUnusable),
            Err(Obstacle::WalletHistory(detail)) => {
                alarms.raise(AlarmKind::WalletUnusable, detail, ctx.now_ms());
            }
            Err(problem) => tracing::debug!(%problem, "cannot compare the wallet with the ledger"),
        }
        tokio::time::sleep(COMPARISON_INTERVAL).await;
    }
}

/// What the earlier questions have shown.
struct Seen {
    heard_at: Instant,
    offline_since: Option<Instant>,
}

async fn look(ctx: &Context, wallet: &dyn Wallet, alarms: &Alarms, seen: &mut Seen) {
    let now_ms = ctx.now_ms();
    let asked = async { Ok((wallet.address().await?, wallet.is_online().await?)) };
    let error: WalletError = match asked.await {
        Ok((found, is_online)) => {
            seen.heard_at = Instant::now();
            let wanted = ctx.chain.pool();
            if found == wanted {
                alarms.clear(AlarmKind::WalletAddress);
                return keep_online(ctx, wallet, is_online, alarms, seen).await;
            }
            alarms.clear(AlarmKind::WalletUnusable);
            let detail =
                format!("the wallet's address is {found}, but the pool's address is {wanted}");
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
        _ if seen.heard_at.elapsed() < SILENT_MAX => return,
        _ => format!("this node's wallet cannot send payouts: {}", error.message),
    };
    alarms.raise(AlarmKind::WalletUnusable, detail, now_ms);
}

async fn keep_online(
    ctx: &Context,
    wallet: &dyn Wallet,
    is_online: bool,
    alarms: &Alarms,
    seen: &mut Seen,
) {
    if !is_online {
        let since = *seen.offline_since.get_or_insert_with(|| {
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
    if seen.offline_since.take().is_some() {
        tracing::info!(wallet = wallet.name(), "wallet is online again");
    }
    alarms.clear(AlarmKind::WalletUnusable);
}
