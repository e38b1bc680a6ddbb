//! XELIS payout rules, and access to the pool's account through the daemons.

use std::sync::Arc;

use raftpool_chain::{
    Address, BoxFuture, EXTRA_DATA_BYTES_MAX, Network, PayoutDaemon, PeersNeeded,
    SubmitTransactionAnswer,
};
use raftpool_coin::payout::{
    Answer, Attribution, Daemon, DaemonError, NonceSource, PayoutChain, Slots, SpentTo, SyncStatus,
};
use raftpool_ledger::StateError;
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::view::LedgerView;

use crate::daemon::adapt;
use crate::errors::daemon_error;
use crate::integrated;

/// Maximum block fees accepted from a single daemon without confirmation by another: 50 XEL, or ten
/// contract calls at the gas limit.
///
/// Transfers add little: a full one (255 payees, 84 KiB) costs 0.02 XEL, or 0.28 XEL if all payees
/// are new. Without this limit, one faulty daemon could make the pool owe more than it has. An
/// operator can confirm a block above the limit.
const FEES_OF_ONE_DAEMON_MAX_ATOMIC: u64 = 10 * CALL_GAS_MAX_ATOMIC;

/// Maximum gas for one contract call (the daemon's `MAX_GAS_USAGE_PER_TX`): 5 XEL.
const CALL_GAS_MAX_ATOMIC: u64 = 500_000_000;

pub(crate) struct XelisChain {
    pub(crate) daemons: Arc<dyn PayoutDaemon>,
    pub(crate) pool_address: Address,
    pub(crate) network: Network,
    pub(crate) peers_needed: PeersNeeded,
}

impl PayoutChain for XelisChain {
    fn params(&self) -> CoinParams {
        CoinParams::DEFAULT
    }

    fn network(&self) -> String {
        self.network.to_string()
    }

    fn pool_address(&self) -> &str {
        self.pool_address.as_str()
    }

    fn position_name(&self) -> &'static str {
        "topoheight"
    }

    fn wallet_daemon_setting(&self) -> &'static str {
        "wallet.daemon_urls"
    }

    fn is_pool(&self, address: &str) -> bool {
        address.starts_with(self.pool_address.key_prefix())
            && Address::parse_payee(address, self.network)
                .is_ok_and(|address| address.public_key() == self.pool_address.public_key())
    }

    fn unverified_fees_max_atomic(&self) -> u64 {
        FEES_OF_ONE_DAEMON_MAX_ATOMIC
    }

    fn slots(&self) -> Slots<'_> {
        Slots::Nonces(self)
    }

    fn daemons(&self) -> Arc<dyn Daemon> {
        adapt(self.daemons.clone())
    }

    fn opinions(&self) -> Vec<Arc<dyn Daemon>> {
        self.daemons.opinions().into_iter().map(adapt).collect()
    }

    fn missing_opinions(&self) -> Vec<(String, String)> {
        self.daemons.missing_opinions()
    }

    fn sync_status(&self) -> BoxFuture<'_, Result<SyncStatus, DaemonError>> {
        Box::pin(async move {
            let sync = self.daemons.sync_status().await.map_err(daemon_error)?;
            Ok(SyncStatus {
                our_topoheight: sync.our_topoheight,
                best_topoheight: sync.best_topoheight,
                lacks_peers: !self.peers_needed.are_met_by(&sync),
            })
        })
    }

    fn submit<'a>(&'a self, tx: &'a [u8]) -> BoxFuture<'a, Result<(Answer, String), DaemonError>> {
        Box::pin(async move {
            let answer = self.daemons.submit_transaction(tx).await.map_err(daemon_error)?;
            Ok((meaning(&answer), describe(&answer)))
        })
    }

    fn check_payee(&self, address: &str) -> Result<(), String> {
        let parsed = Address::parse_payee(address, self.network);
        let checked = parsed.and_then(|address| address.check_payable());
        checked.map_err(|error| error.to_string())
    }

    /// The total data size of integrated addresses is limited per transaction.
    fn fitting_into_transaction(&self, payees: &[(String, u64)]) -> usize {
        let mut bytes = 0;
        let fits = |(address, _): &&(String, u64)| {
            let address = Address::parse_payee(address, self.network);
            bytes += address.map_or(0, |address| address.extra_data_bytes());
            bytes <= EXTRA_DATA_BYTES_MAX
        };
        payees.iter().take_while(fits).count()
    }

    fn payee_of(
        &self,
        view: &LedgerView<'_>,
        transfer: &SpentTo,
    ) -> Result<Attribution, StateError> {
        integrated::attribute(view, transfer, self.network)
    }

    fn may_have_paid(&self, transfer: &SpentTo, address: &str) -> bool {
        integrated::may_have_paid(transfer, address, self.network)
    }
}

impl NonceSource for XelisChain {
    fn stable_nonce(&self) -> BoxFuture<'_, Result<u64, DaemonError>> {
        Box::pin(async move {
            self.daemons.stable_nonce(&self.pool_address).await.map_err(daemon_error)
        })
    }

    fn nonce(&self) -> BoxFuture<'_, Result<u64, DaemonError>> {
        Box::pin(async move { self.daemons.nonce(&self.pool_address).await.map_err(daemon_error) })
    }
}

fn meaning(answer: &SubmitTransactionAnswer) -> Answer {
    use SubmitTransactionAnswer as A;
    match answer {
        A::Accepted | A::AlreadyPending | A::AlreadyExecuted => Answer::Taken,
        A::NonceConflict { .. } => Answer::SlotContested,
        A::TryLater { .. } => Answer::TryLater,
        A::Refused { .. } => Answer::Refused,
    }
}

fn describe(answer: &SubmitTransactionAnswer) -> String {
    use SubmitTransactionAnswer as A;
    match answer {
        A::Accepted => "accepted".into(),
        A::AlreadyPending => "already pending".into(),
        A::AlreadyExecuted => "already executed".into(),
        A::NonceConflict { kind, message } => format!("nonce conflict: {message} ({kind})"),
        A::TryLater { kind, message } => format!("try later: {message} ({kind})"),
        A::Refused { kind, message } => format!("rejected: {message} ({kind})"),
    }
}
