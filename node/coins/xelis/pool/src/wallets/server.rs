//! Serves this node's wallet to the other nodes.

use std::sync::Arc;

use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::read;
use raftpool_ledger::view::{LedgerView, Payout};
use raftpool_proto::node::wallet_request::Call;
use raftpool_proto::node::wallet_response::Reply;
use raftpool_proto::node::{
    Nothing, WalletBuild, WalletBuilt, WalletRequest, WalletResponse, WalletTransfer,
};
use raftpool_xelis_chain::{Address, BuiltTransaction, Network, Transfer, Wallet};
use tokio::sync::Semaphore;

use super::{failure, wire_transfer};

/// Maximum number of concurrent wallet requests.
const REQUESTS_MAX: usize = 8;

pub(crate) struct WalletServer {
    wallet: Arc<dyn Wallet>,
    cluster: Arc<dyn Cluster>,
    network: Network,
    payees_max: u32,
    permits: Semaphore,
}

impl WalletServer {
    pub(crate) fn new(
        wallet: Arc<dyn Wallet>,
        cluster: Arc<dyn Cluster>,
        network: Network,
        payees_max: u32,
    ) -> Self {
        Self { wallet, cluster, network, payees_max, permits: Semaphore::new(REQUESTS_MAX) }
    }

    /// Handles a request from another node. Fails if the request is not allowed or the wallet's
    /// error has no encodable kind.
    pub(crate) async fn reply(
        &self,
        from_node: u64,
        request: WalletRequest,
    ) -> Result<WalletResponse, String> {
        let call = request.call.ok_or("the request is empty")?;
        let _permit = self.permits.try_acquire().map_err(|_| "the wallet is busy")?;
        let is_leader_only =
            matches!(call, Call::Build(_) | Call::Probe(_) | Call::ClearTransactionCache(_));
        if is_leader_only && self.cluster.leadership().leader_id != Some(from_node) {
            return Err(format!("node {from_node} is not the leader"));
        }
        let wallet = &self.wallet;
        let reply = match call {
            Call::Address(_) => wallet.address().await.map(Reply::Address),
            Call::IsOnline(_) => wallet.is_online().await.map(Reply::IsOnline),
            Call::Topoheight(_) => wallet.topoheight().await.map(Reply::Number),
            Call::Nonce(_) => wallet.nonce().await.map(Reply::Number),
            Call::Rescan(from_topoheight) => {
                let begun = wallet.rescan(from_topoheight).await;
                begun.map(|()| Reply::Done(Nothing {}))
            }
            Call::Balance(_) => wallet.balance_atomic().await.map(Reply::Number),
            Call::EstimateFee(query) if query.transfers.is_empty() => {
                wallet.allowance().await.map(|allowance| match allowance {
                    Some(allowance) => Reply::Rejected(failure::encode_allowance(allowance)),
                    None => Reply::Done(Nothing {}),
                })
            }
            Call::EstimateFee(query) => {
                let transfers = self.transfers(&query.transfers)?;
                let estimate = wallet.estimate_fee_atomic(&transfers).await;
                estimate.map(Reply::Number)
            }
            Call::ClearTransactionCache(_) => {
                let cleared = wallet.clear_transaction_cache().await;
                cleared.map(|()| Reply::Done(Nothing {}))
            }
            // The transaction never leaves this node, so it need not match a payout.
            Call::Probe(build) => {
                let transfers = self.transfers(&build.transfers)?;
                let probed = wallet.probe(&transfers, build.nonce, build.fee_atomic);
                probed.await.map(|()| Reply::Done(Nothing {}))
            }
            Call::Build(build) => {
                self.check_recorded(&build).await?;
                let transfers = self.transfers(&build.transfers)?;
                tracing::info!(from_node, nonce = build.nonce, "signing a payout for the leader");
                let built = wallet.build(&transfers, build.nonce, build.fee_atomic).await;
                built.map(write_built)
            }
        };
        let reply = match reply {
            Ok(reply) => reply,
            Err(error) => Reply::Rejected(failure::encode(error)?),
        };
        Ok(WalletResponse { reply: Some(reply) })
    }

    async fn check_recorded(&self, build: &WalletBuild) -> Result<(), String> {
        let caught_up = self.cluster.linearize().await;
        caught_up.map_err(|error| error.to_string())?;
        let found = read(&*self.cluster, |state| {
            let view = LedgerView::new(state);
            Ok((view.open_payout()?, view.payouts_paused()?))
        });
        match found.map_err(|error| error.to_string())? {
            (Some(open), None) if is_signable(&open, build) => Ok(()),
            _ => Err("the request does not match an open payout that is ready for signing".into()),
        }
    }

    fn transfers(&self, transfers: &[WalletTransfer]) -> Result<Vec<Transfer>, String> {
        if transfers.len() > self.payees_max as usize {
            return Err("the request has too many transfers".into());
        }
        let one = |each: &WalletTransfer| {
            let destination = Address::parse_payee(&each.address, self.network);
            Ok(Transfer {
                destination: destination.map_err(|error| error.to_string())?,
                amount_atomic: each.amount_atomic,
            })
        };
        transfers.iter().map(one).collect()
    }
}

fn is_signable(open: &Payout, build: &WalletBuild) -> bool {
    let payees = open.payees.iter();
    let transfers = payees.map(|payee| wire_transfer(&payee.address, payee.transfer_atomic));
    transfers.eq(build.transfers.iter().cloned())
        && build.nonce == open.nonce
        && build.fee_atomic <= open.fee_budget_atomic()
        && !open.awaits_approval()
}

fn write_built(built: BuiltTransaction) -> Reply {
    let transfers = built.transfers.iter();
    Reply::Built(WalletBuilt {
        hash: built.hash.0.to_vec(),
        transfers: transfers.map(|(address, amount)| wire_transfer(address, *amount)).collect(),
        tx: built.bytes,
        source: built.source,
        nonce: built.nonce,
        fee_atomic: built.fee_atomic,
        reference_topoheight: built.reference_topoheight,
    })
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::command::Payee;
    use raftpool_ledger::view::PayoutStatus;

    use super::*;

    #[test]
    fn signs_only_the_recorded_approved_payout_within_budget() {
        let open = Payout {
            id: 1,
            nonce: 7,
            payees: vec![Payee {
                address: "alice".into(),
                debit_atomic: 110,
                transfer_atomic: 100,
            }],
            variants: Vec::new(),
            reserved_at_ms: 0,
            status: PayoutStatus::Reserved,
            needs_approval: false,
            needs_two_approvals: false,
            first_approval: None,
            approval: None,
            pool_fee_budget_atomic: 0,
            inputs: Vec::new(),
            reserved_height: 0,
        };
        let build = |payees: &[(&str, u64)], nonce, fee_atomic| WalletBuild {
            transfers: payees.iter().map(|(to, amount)| wire_transfer(to, *amount)).collect(),
            nonce,
            fee_atomic,
        };
        let right = build(&[("alice", 100)], 7, 10);
        assert!(is_signable(&open, &right));
        for wrong in [
            build(&[("bob", 100)], 7, 10),
            build(&[("alice", 101)], 7, 10),
            build(&[("alice", 100), ("bob", 1)], 7, 10),
            build(&[("alice", 100)], 8, 10),
            build(&[("alice", 100)], 7, 11),
        ] {
            assert!(!is_signable(&open, &wrong), "{wrong:?}");
        }
        let unapproved = Payout { needs_approval: true, ..open };
        assert!(!is_signable(&unapproved, &right));
    }
}
