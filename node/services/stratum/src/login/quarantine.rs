//! Keeps out a miner whose shares the ledger cannot apply.
//!
//! Share batches enter the log without a dry run, so one share for a record that is corrupt on every
//! node would stop them all, and again whenever its miner reconnects. The dry run happens once per
//! login instead. Nothing is stored, so the quarantine ends when the record can be used again.

use raftpool_base::error::chain;
use raftpool_ledger::cluster::{self, Cluster};
use raftpool_ledger::command::Share;
use raftpool_ledger::terms::PaymentTerms;
use raftpool_ledger::view::LedgerView;

use crate::login::Login;
use crate::login::worker_name::public_name;
use crate::protocol::rejection::{RejectionKind, RequestRejection};
use crate::server::disconnect::DisconnectReason;

/// Rejects a login if crediting a share to its worker would stop this node.
pub(super) fn check(
    cluster: &dyn Cluster,
    miner: &str,
    login: &Login,
    terms: PaymentTerms,
    now_ms: u64,
) -> Result<(), RequestRejection> {
    let share = Share {
        miner: miner.to_owned(),
        worker: login.worker.clone(),
        scheme: terms.scheme.into(),
        rates: terms.rates,
        difficulty: 1,
        network_difficulty: u64::MAX.to_be_bytes().to_vec(),
        expected_reward_atomic: 1,
        ..Share::default()
    };
    let trial = cluster::read(cluster, |state| {
        let view = LedgerView::new(state);
        Ok(view.miner(miner)?.map_or(Ok(()), |_| view.dry_run_share(share, now_ms)))
    });
    let error = match trial {
        Ok(Ok(())) => return Ok(()),
        Ok(Err(error)) => chain(&error),
        Err(error) => chain(&error),
    };
    let worker = &*public_name(&login.worker, login.name_source);
    tracing::error!(miner, worker, error, "address is quarantined: its shares cannot be credited");
    Err(RequestRejection::other("the pool cannot credit this address, contact its operator")
        .with_kind(RejectionKind::Unavailable)
        .and_close(DisconnectReason::Unavailable))
}
