//! Exposes the state of this node's payout service to the API.

use std::sync::Arc;

use raftpool_api::dto::Decimal;
use raftpool_api::payouts::admin_types::{
    LeftOut, NonceStatus, PastPayments, PastRecipient, Simulation,
};
use raftpool_api::payouts::types::transfers_of;
use raftpool_api::{BlockOrigin, PayoutInspector};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_payout as payout;
use raftpool_payout::{LeftOutReason, Payment, PayoutQueries, Reconciliation, Statements};

use super::coin::NodeCoin;

/// Handles payout queries for one coin, once its payout service is running.
pub(super) struct NodePayouts(pub(super) Arc<NodeCoin>);

impl NodePayouts {
    fn queries(&self) -> Result<PayoutQueries, String> {
        let queries = self.0.serving.inspect(|serving| serving.payouts.queries());
        queries.ok_or_else(|| "this node is not serving yet".into())
    }
}

impl PayoutInspector for NodePayouts {
    fn nonce(&self) -> Option<NonceStatus> {
        self.nonce_of(self.queries().ok()?.nonce()?.payout_id)
    }

    fn nonce_of(&self, payout_id: u64) -> Option<NonceStatus> {
        let info = self.queries().ok()?.nonce_of(payout_id)?;
        Some(NonceStatus {
            payout_id: info.payout_id,
            nonce: info.nonce,
            stable_nonce: info.stable_nonce,
            top_nonce: info.top_nonce,
            stable_topoheight: info.stable_topoheight,
            is_used_by_another: info.is_used_by_another,
            at_ms: info.at_ms,
        })
    }

    fn simulate(&self) -> BoxFuture<'_, Result<Simulation, String>> {
        Box::pin(async move { self.queries()?.simulate().await.map(convert_simulation) })
    }

    fn reconciliation(
        &self,
        statements: Statements,
    ) -> BoxFuture<'_, Result<Reconciliation, String>> {
        Box::pin(async move { self.queries()?.reconciliation_with(&statements).await })
    }

    fn block_payment(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<Payment, String>> {
        Box::pin(async move { self.queries()?.block_payment(hash).await })
    }

    fn block_origin(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<BlockOrigin, String>> {
        Box::pin(async move {
            let (mined_at_ms, network_difficulty) = self.queries()?.block_origin(hash).await?;
            Ok(BlockOrigin { mined_at_ms, network_difficulty })
        })
    }

    fn wallet_surplus_atomic(&self) -> BoxFuture<'_, Result<i128, String>> {
        Box::pin(async move { self.queries()?.wallet_surplus_atomic().await })
    }

    fn past_recipients(&self) -> BoxFuture<'_, Result<PastPayments, String>> {
        Box::pin(async move {
            let past = self.queries()?.past_recipients().await?;
            let recipients = past.recipients.into_iter().map(|recipient| PastRecipient {
                address: recipient.address,
                data: recipient.data,
                total_atomic: Decimal(recipient.total_atomic),
                last_atomic: recipient.last_atomic.into(),
                last_tx_hash: hex::encode(recipient.last_tx_hash),
            });
            Ok(PastPayments {
                recipients: recipients.collect(),
                unexplained_transactions: past.unexplained_transactions,
            })
        })
    }

    fn defunct_payout_ids(&self) -> BoxFuture<'_, Result<Vec<u64>, String>> {
        Box::pin(async move { self.queries()?.defunct_payout_ids().await })
    }

    fn own_addresses(&self) -> BoxFuture<'_, Result<Vec<String>, String>> {
        Box::pin(async move { self.queries()?.own_addresses().await })
    }

    fn scanned_topoheight(&self) -> Option<u64> {
        self.queries().ok()?.scanned_up_to()
    }

    fn stable_topoheight(&self) -> BoxFuture<'_, Option<u64>> {
        Box::pin(async move { self.queries().ok()?.stable_topoheight().await.ok() })
    }
}

fn convert_simulation(simulation: payout::Simulation) -> Simulation {
    let counts = simulation.left_out_counts.into_iter();
    let debits = simulation.payees.iter().map(|p| u128::from(p.debit_atomic));
    Simulation {
        debit_atomic: debits.sum::<u128>().into(),
        obstacles: simulation.blockers,
        payees: transfers_of(simulation.payees),
        pool_fee_budget_atomic: simulation.pool_fee_budget_atomic.into(),
        needs_approval: simulation.needs_approval,
        left_out: simulation.left_out.into_iter().map(convert_left_out).collect(),
        left_out_counts: counts.map(|(reason, count)| (reason.into(), count)).collect(),
        is_complete: simulation.is_complete,
        is_leading: simulation.is_leading,
    }
}

fn convert_left_out(left: payout::LeftOut) -> LeftOut {
    LeftOut {
        address: left.address,
        balance_atomic: left.balance_atomic.into(),
        reason: left.reason.as_str().into(),
        detail: match left.reason {
            LeftOutReason::BelowThreshold { threshold_atomic } => {
                Some(threshold_atomic.to_string())
            }
            LeftOutReason::Moved { until_ms } => {
                Some(format!("waits until {}", crate::terminal::formatting::date_time(until_ms)))
            }
            LeftOutReason::Held(reason)
            | LeftOutReason::Gateway(reason)
            | LeftOutReason::Quarantined(reason) => Some(reason),
            LeftOutReason::DailyLimit
            | LeftOutReason::FeeTooHigh
            | LeftOutReason::PoolItself
            | LeftOutReason::NoRoom
            | LeftOutReason::NotPlanned => None,
        },
    }
}
