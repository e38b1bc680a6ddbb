//! Reads a payout's public summary, and its transaction key.

use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, Payout};

use super::types::{PaymentProof, PayoutSummary};
use crate::foundation::dto::Hash;
use crate::foundation::privacy::reveals_amount;
use crate::foundation::{At, Problem, problem};

/// Returns the transaction key of the executed variant, or an error that explains why there is
/// none.
pub(crate) fn payment_proof(found: At<Payout>) -> Result<At<PaymentProof>, Problem> {
    let (payout, index) = (&found.value, found.index);
    let missing = |reason: &str| {
        let detail = format!("payout {} has no transaction key: {reason}", payout.id);
        Problem::new(problem::NOT_FOUND, detail).at_index(index)
    };
    let Some((tx_hash, _)) = payout.status.confirmation() else {
        return Err(missing("it is not confirmed"));
    };
    let mut variants = payout.variants.iter();
    let executed = variants.find(|it| it.tx_hash == tx_hash && !it.coin_data.is_empty());
    let executed = executed.ok_or_else(|| {
        missing("its coin has no such keys, or it was recorded by a reconciliation")
    })?;
    let proof = PaymentProof {
        payout_id: payout.id,
        tx_hash: Hash(tx_hash),
        tx_key: hex::encode(&executed.coin_data),
    };
    Ok(found.map(|_| proof))
}

/// Returns a payout's summary for a request that names none of its payees.
pub(crate) fn public_summary(
    view: &LedgerView<'_>,
    payout: &Payout,
) -> Result<PayoutSummary, StateError> {
    let is_private = reveals_amount(view, payout.payees.len())?;
    let summary = PayoutSummary::from(payout);
    Ok(if is_private {
        PayoutSummary { tx_hash: None, block_hash: None, topoheight: None, ..summary }
    } else {
        summary
    })
}
