//! The transaction key of a payout, for the operator and for its payees.

use raftpool_ledger::view::Payout;

use super::types::PaymentProof;
use crate::foundation::dto::Hash;
use crate::foundation::problem::{self, Problem};
use crate::foundation::reading::At;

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
