//! Faults of daemons, wallets and the chain.

use std::time::Duration;

use raftpool_xelis_devnet::{Endpoint, Fault as RpcFault, FaultKind};
use tokio::time::sleep;

use super::{Fault, Injection, any};
use crate::runtime::note;

/// The error kinds with which a daemon rejects a transaction.
const REJECTIONS: [&str; 8] = [
    "TX_ALREADY_IN_BLOCKCHAIN",
    "TX_ALREADY_IN_MEMPOOL",
    "TX_NONCE_ALREADY_USED",
    "INVALID_TX_NONCE_MEMPOOL_CACHE",
    "INVALID_NONCE",
    "INVALID_REFERENCE_BLOCK_HEIGHT",
    "INVALID_TX_VERSION",
    "INVALID_TX_FEE",
];

impl Injection<'_> {
    pub(super) async fn impair_daemon(self, fault: Fault) -> anyhow::Result<()> {
        let (control, site) = (&self.world.chain.control, self.target.site);
        match fault {
            Fault::DeadDaemon => control.stop_daemon(site).await?,
            Fault::LaggingDaemon => control.set_synced(site, false).await?,
            _ => control.set_peers(site, 0).await?,
        }
        self.duration.await;
        control.start_daemon(site).await?;
        Ok(control.set_peers(site, 8).await?)
    }

    pub(super) async fn stop_wallet(self) -> anyhow::Result<()> {
        let (control, site) = (&self.world.chain.control, self.target.site);
        control.stop_wallet(site).await?;
        self.duration.await;
        Ok(control.start_wallet(site).await?)
    }

    pub(super) async fn hang(self, fault: Fault) {
        let endpoint = if fault == Fault::HungDaemon { Endpoint::Daemon } else { Endpoint::Wallet };
        let kind = any(&[FaultKind::TimeOutBeforeDoing, FaultKind::TimeOutAfterDoing]);
        let (control, index) = (&self.world.chain.control, Some(self.target.site));
        control.fault(RpcFault { index, count: u64::MAX, ..RpcFault::once(endpoint, "*", kind) });
        self.duration.await;
        control.clear_faults();
    }

    pub(super) async fn fail_transactions(self) {
        let control = &self.world.chain.control;
        // Each submission reaches the daemons of all nodes.
        let count = any(&[1_u64, 2, 3]) * self.world.setup.nodes as u64;
        let submit = |kind| RpcFault {
            count,
            ..RpcFault::once(Endpoint::Daemon, "submit_transaction", kind)
        };
        let lost = any(&[FaultKind::TimeOutAfterDoing, FaultKind::AnswerLostAfterDoing]);
        let fault = any(&[
            Some(RpcFault {
                error_kind: Some(any(&REJECTIONS).to_owned()),
                ..submit(FaultKind::Refuse)
            }),
            Some(submit(lost)),
            Some(RpcFault {
                count: 2,
                ..RpcFault::once(Endpoint::Wallet, "build_transaction", lost)
            }),
            None,
        ]);
        let failing = async {
            let Some(fault) = fault else {
                control.stall_execution(true);
                sleep(Duration::from_secs(8)).await;
                note(format_args!("the mempool loses {} transactions", control.drop_mempool()));
                return control.stall_execution(false);
            };
            note(format_args!("{}: {:?} {:?}", fault.method, fault.kind, fault.error_kind));
            control.fault(fault);
        };
        tokio::join!(failing, self.duration);
        control.clear_faults();
    }

    pub(super) async fn reorganize(self) {
        let control = &self.world.chain.control;
        let reorganizing = async {
            for _ in 0..3 {
                let (depth, keeps_transactions) = (rand::random_range(1..=2), rand::random());
                control.return_to_mempool(keeps_transactions);
                let (change, result) = if rand::random() {
                    ("reordered", control.reorder(depth).map(drop))
                } else {
                    ("removed", control.rewind(depth, keeps_transactions))
                };
                note(format_args!("{depth} blocks are {change}: {result:?}"));
                sleep(Duration::from_secs(3)).await;
            }
        };
        tokio::join!(reorganizing, self.duration);
    }
}
