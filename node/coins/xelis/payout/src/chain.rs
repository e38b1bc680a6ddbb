//! XELIS payout rules, and access to the pool's account through the daemons.

use std::sync::Arc;

use raftpool_coin_traits::payout::{
    Attribution, Daemon, DaemonError, NonceSource, PayoutChain, Slots, SpentTo, SubmitStatus,
    SyncStatus,
};
use raftpool_ledger::StateError;
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::view::LedgerView;
use raftpool_xelis_chain::{
    Address, BoxFuture, EXTRA_DATA_BYTES_MAX, Network, PayoutDaemon, PeersNeeded,
    SubmitTransactionResponse,
};

use crate::daemon::adapt;
use crate::errors::daemon_error;
use crate::integrated;

/// Maximum block fees accepted from a single daemon without confirmation by another: 50 XEL, or ten
/// contract calls at the gas limit.
///
/// Transfers add little: a full one (255 payees, 84 KiB) costs 0.02 XEL, or 0.28 XEL if all payees
/// are new. Without this limit, one faulty daemon could make the pool owe more than it has. An
/// operator can confirm a block above the limit.
const UNVERIFIED_FEES_MAX_ATOMIC: u64 = 10 * CALL_GAS_MAX_ATOMIC;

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

    fn is_same_wallet(&self, address: &str, other: &str) -> bool {
        let parse = |address| Address::parse_payee(address, self.network).ok();
        let both = parse(address).zip(parse(other));
        both.is_some_and(|(one, other)| one.public_key() == other.public_key())
    }

    fn unverified_fees_max_atomic(&self) -> u64 {
        UNVERIFIED_FEES_MAX_ATOMIC
    }

    fn slots(&self) -> Slots<'_> {
        Slots::Nonces(self)
    }

    fn daemons(&self) -> Arc<dyn Daemon> {
        adapt(self.daemons.clone())
    }

    fn trusted_daemons(&self) -> Vec<Arc<dyn Daemon>> {
        self.daemons.healthy_members().into_iter().map(adapt).collect()
    }

    fn untrusted_daemons(&self) -> Vec<(String, String)> {
        self.daemons.unhealthy_members()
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

    fn submit<'a>(
        &'a self,
        tx: &'a [u8],
    ) -> BoxFuture<'a, Result<(SubmitStatus, String), DaemonError>> {
        Box::pin(async move {
            let response = self.daemons.submit_transaction(tx).await.map_err(daemon_error)?;
            Ok((classify(&response), describe(&response)))
        })
    }

    fn check_payee(&self, address: &str) -> Result<(), String> {
        let parsed = Address::parse_payee(address, self.network);
        let checked = parsed.and_then(|address| address.check_payable());
        checked.map_err(|error| error.to_string())
    }

    /// The total data size of integrated addresses is limited per transaction.
    fn payees_per_transaction(&self, payees: &[(String, u64)]) -> usize {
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

fn classify(response: &SubmitTransactionResponse) -> SubmitStatus {
    use SubmitTransactionResponse as A;
    match response {
        A::Accepted | A::AlreadyPending | A::AlreadyExecuted => SubmitStatus::Accepted,
        A::NonceConflict { .. } => SubmitStatus::SlotContested,
        A::TryLater { .. } => SubmitStatus::TryLater,
        A::Rejected { .. } => SubmitStatus::Rejected,
    }
}

fn describe(response: &SubmitTransactionResponse) -> String {
    use SubmitTransactionResponse as A;
    match response {
        A::Accepted => "accepted".into(),
        A::AlreadyPending => "already pending".into(),
        A::AlreadyExecuted => "already executed".into(),
        A::NonceConflict { kind, message } => format!("nonce conflict: {message} ({kind})"),
        A::TryLater { kind, message } => format!("try later: {message} ({kind})"),
        A::Rejected { kind, message } => format!("rejected: {message} ({kind})"),
    }
}
