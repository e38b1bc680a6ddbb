//! Exposes the state of this node's payout service to the API.

use std::sync::Arc;

use raftpool_api::dto::Decimal;
use raftpool_api::dto::import::{PastPayments, PastRecipient};
use raftpool_api::dto::payout::transfers_of;
use raftpool_api::dto::payout_rules::{LeftOut, NonceInsight, Simulation};
use raftpool_api::dto::reconcile::{StatedTransfer, UncertainTransfer};
use raftpool_api::{BlockOrigin, BlockPayment, PayoutInspector, ReconciliationReport};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_ledger::command::PaidTo;
use raftpool_payout as payout;
use raftpool_payout::{LeftOutReason, PayoutQueries};

use super::coin::NodeCoin;

/// Handles payout queries for one coin, once its payout service is running.
pub(super) struct NodePayouts(pub(super) Arc<NodeCoin>);

impl NodePayouts {
    fn queries(&self) -> Option<PayoutQueries> {
        self.0.serving.inspect(|serving| serving.payouts.queries())
    }
}

impl PayoutInspector for NodePayouts {
    fn nonce(&self) -> Option<NonceInsight> {
        self.nonce_of(self.queries()?.nonce()?.payout_id)
    }

    fn nonce_of(&self, payout_id: u64) -> Option<NonceInsight> {
        let info = self.queries()?.nonce_of(payout_id)?;
        Some(NonceInsight {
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
        let queries = self.queries();
        Box::pin(async move {
            let queries = queries.ok_or("this node is not serving yet")?;
            queries.simulate().await.map(converted)
        })
    }

    fn reconciliation(
        &self,
        paid: Vec<StatedTransfer>,
        write_off: Vec<String>,
    ) -> BoxFuture<'_, Result<ReconciliationReport, String>> {
        let queries = self.queries();
        Box::pin(async move {
            let queries = queries.ok_or("this node is not serving yet")?;
            let paid = paid.into_iter().map(convert_stated).collect();
            let statements = payout::Statements { paid, write_off };
            queries.reconciliation_with(&statements).await.map(report)
        })
    }

    fn block_payment(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<BlockPayment, String>> {
        let queries = self.queries();
        Box::pin(async move {
            let queries = queries.ok_or("this node is not serving yet")?;
            let paid = queries.block_payment(hash).await?;
            Ok(BlockPayment {
                amount_atomic: paid.amount_atomic,
                fees_atomic: paid.fees_atomic,
                topoheight: paid.topoheight,
            })
        })
    }

    fn block_origin(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<BlockOrigin, String>> {
        let queries = self.queries();
        Box::pin(async move {
            let queries = queries.ok_or("this node is not serving yet")?;
            let (mined_at_ms, network_difficulty) = queries.block_origin(hash).await?;
            Ok(BlockOrigin { mined_at_ms, network_difficulty })
        })
    }

    fn wallet_surplus_atomic(&self) -> BoxFuture<'_, Result<i128, String>> {
        let queries = self.queries();
        Box::pin(async move {
            let queries = queries.ok_or("this node is not serving yet")?;
            queries.wallet_surplus_atomic().await
        })
    }

    fn past_recipients(&self) -> BoxFuture<'_, Result<PastPayments, String>> {
        let queries = self.queries();
        Box::pin(async move {
            let queries = queries.ok_or("this node is not serving yet")?;
            let past = queries.past_recipients().await?;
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
        let queries = self.queries();
        Box::pin(async move {
            let queries = queries.ok_or("this node is not serving yet")?;
            queries.defunct_payout_ids().await
        })
    }

    fn scanned_topoheight(&self) -> Option<u64> {
        self.queries()?.scanned_up_to()
    }

    fn stable_topoheight(&self) -> BoxFuture<'_, Option<u64>> {
        let queries = self.queries();
        Box::pin(async move { queries?.stable_topoheight().await.ok() })
    }
}

fn convert_stated(transfer: StatedTransfer) -> (String, PaidTo) {
    let paid = PaidTo {
        address: transfer.address,
        amount_atomic: u64::try_from(transfer.amount_atomic.0).unwrap_or(u64::MAX),
    };
    (transfer.tx_hash, paid)
}

fn convert_uncertain(transfer: payout::UncertainTransfer) -> (Vec<u8>, UncertainTransfer) {
    let converted = UncertainTransfer {
        address: transfer.entry.address,
        data: transfer.entry.data.unwrap_or_default(),
        amount_atomic: transfer.entry.amount_atomic.into(),
        guess: transfer.guess,
        candidates: transfer.candidates,
    };
    (transfer.tx_hash, converted)
}

fn report(report: payout::Reconciliation) -> ReconciliationReport {
    ReconciliationReport {
        problems: report.problems,
        spends: report.spends,
        uncertain: report.uncertain.into_iter().map(convert_uncertain).collect(),
        payee_problems: report.payee_problems,
        non_payments: report.non_payments,
        ledger_nonce: report.ledger_nonce,
        stable_nonce: report.stable_nonce,
        top_nonce: report.top_nonce,
        stable_height: report.stable_height,
        stable_topoheight: report.stable_topoheight,
        wallet_atomic: report.wallet_atomic,
        owed_atomic: report.owed_atomic,
    }
}

fn converted(simulation: payout::Simulation) -> Simulation {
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
