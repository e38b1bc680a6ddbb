//! Implements [`PayoutChain`] for Monero over the configured daemons.

use std::sync::Arc;

use raftpool_coin_traits::payout::{
    self, DaemonError, Input, OutputSource, PayoutChain, Slots, SubmitStatus, SyncStatus,
};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::coin::CoinParams;
use raftpool_monero_chain::daemon::{KeyImageStatus, SendOutcome};
use raftpool_monero_chain::daemon_set::Health;
use raftpool_monero_chain::{Address, Daemon, Hash, KeyImage};

use crate::daemon::MoneroDaemon;
use crate::errors::daemon_error;
use crate::pool::Pool;
use crate::rules;

/// Maximum block fees accepted from a single daemon: 1 XMR. A full block has about 0.01 XMR of
/// fees. Above the limit, an operator can confirm the block.
const UNVERIFIED_FEES_MAX_ATOMIC: u64 = 1_000_000_000_000;

pub(crate) struct MoneroChain(pub(crate) Arc<Pool>);

impl MoneroChain {
    fn payout_daemon(&self, only: Option<Daemon>) -> Arc<dyn payout::Daemon> {
        let pool = self.0.clone();
        Arc::new(MoneroDaemon { pool, only })
    }
}

impl PayoutChain for MoneroChain {
    fn params(&self) -> CoinParams {
        raftpool_monero_chain::coin().params
    }

    fn network(&self) -> String {
        rules::network_name(self.0.network)
    }

    fn pool_address(&self) -> &str {
        self.0.address.as_str()
    }

    fn wallet_daemon_setting(&self) -> &'static str {
        "--daemon-address"
    }

    fn is_pool(&self, address: &str) -> bool {
        Address::parse(address, self.0.network).is_ok_and(|address| match self.0.view_key.get() {
            Some(key) => key.owns(&address),
            None => address.has_keys_of(&self.0.address),
        })
    }

    fn is_same_wallet(&self, address: &str, other: &str) -> bool {
        let parse = |address| Address::parse(address, self.0.network).ok();
        parse(address).zip(parse(other)).is_some_and(|(one, other)| one.has_keys_of(&other))
    }

    fn unverified_fees_max_atomic(&self) -> u64 {
        UNVERIFIED_FEES_MAX_ATOMIC
    }

    fn slots(&self) -> Slots<'_> {
        Slots::Outputs(self)
    }

    fn daemons(&self) -> Arc<dyn payout::Daemon> {
        self.payout_daemon(None)
    }

    fn trusted_daemons(&self) -> Vec<Arc<dyn payout::Daemon>> {
        let healthy = self.0.daemons.healthy().into_iter();
        healthy.map(|(daemon, _)| self.payout_daemon(Some(daemon))).collect()
    }

    /// Orphaning a block requires this node's own daemons and, in a cluster, confirmation by a
    /// second daemon. The daemons of an offline node leave the set, so their absence shows only in
    /// the count.
    fn untrusted_daemons(&self) -> Vec<(String, String)> {
        let members = self.0.daemons.statuses();
        let mut missing: Vec<_> = members
            .iter()
            .filter(|member| member.health != Health::Healthy)
            .map(|it| (format!("{:?}", it.daemon), format!("it {}", it.health)))
            .collect();
        if !self.0.has_own_daemon {
            let problem = "it has no Monero daemon of its own: configure one";
            missing.push(("the leader".to_owned(), problem.to_owned()));
        }
        if members.len() < 2 {
            let problem = "it lends no Monero daemon, and a second opinion is required";
            let nodes = (self.0.other_nodes)().into_iter();
            missing.extend(nodes.map(|id| (format!("node {id}"), problem.to_owned())));
        }
        missing
    }

    /// A daemon that lags or has no peers is unhealthy and is not queried.
    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, DaemonError>> {
        Box::pin(async move {
            let info = self.payout_daemon(None).info().await?;
            Ok(SyncStatus {
                our_topoheight: info.tip.topoheight,
                best_topoheight: None,
                lacks_peers: false,
            })
        })
    }

    fn submit<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<(SubmitStatus, String), DaemonError>> {
        Box::pin(async move {
            let outcome = self.0.daemons.send_raw_transaction(tx).await.outcome();
            Ok(match outcome {
                Ok(SendOutcome::Accepted) => (SubmitStatus::Accepted, "accepted".to_owned()),
                Ok(SendOutcome::AlreadyKnown) => {
                    (SubmitStatus::Accepted, "already known".to_owned())
                }
                Ok(SendOutcome::DoubleSpend) => {
                    (SubmitStatus::SlotContested, "double spend".to_owned())
                }
                Ok(SendOutcome::Rejected(flags)) if flags.is_empty() => {
                    (SubmitStatus::Rejected, "rejected without a reason".to_owned())
                }
                Ok(SendOutcome::Rejected(flags)) => {
                    (SubmitStatus::Rejected, format!("rejected: {flags:?}"))
                }
                Err(error) if error.may_have_executed() => return Err(daemon_error(error)),
                Err(error) => (SubmitStatus::TryLater, format!("try later: {error}")),
            })
        })
    }

    /// A daemon keeps the transactions of reverted blocks for a week, even those with invalid
    /// rings.
    fn evict(&self, tx: [u8; 32]) -> Option<BoxFuture<'_, Result<(), DaemonError>>> {
        Some(Box::pin(async move {
            let id = Hash(tx);
            let flushed = self.0.daemons.flush_transaction(id).await;
            flushed.map_err(|error| {
                daemon_error(format!(
                    "{error}; if that daemon has --restricted-rpc, run `flush_txpool {id}` in its \
                     console"
                ))
            })
        }))
    }

    fn prepare_settlement(&self) -> BoxFuture<'_, Result<(), DaemonError>> {
        Box::pin(async move { self.0.any_view_key().await.map(drop) })
    }

    fn check_payee(&self, address: &str) -> Result<(), String> {
        let parsed = Address::parse(address, self.0.network);
        parsed.map(drop).map_err(|error| error.to_string())
    }

    fn payees_per_transaction(&self, payees: &[(String, u64)]) -> usize {
        rules::payees_per_transaction(payees)
    }
}

impl OutputSource for MoneroChain {
    fn is_spent(&self, input: Input) -> BoxFuture<'_, Result<bool, DaemonError>> {
        Box::pin(async move {
            let statuses = self.0.key_image_statuses(&[KeyImage(input)]).await;
            Ok(statuses.map_err(daemon_error)? == [KeyImageStatus::SpentInChain])
        })
    }
}
