//! Reconciliation on a chain of outputs, where the wallet's history lists transactions without payees.
//!
//! A payout record explains a transaction that spends its anchor and sends exactly its total. Any other
//! transaction is reported without payees: the operator must name them, or write it off.

use raftpool_coin::payout::{Input, Wallet, WalletSpend};
use raftpool_ledger::StateError;
use raftpool_ledger::command::{ExecutedSpend, PaidTo};
use raftpool_ledger::view::{LedgerView, Payout, PayoutStatus};

use super::{Reconciliation, paid_to};
use crate::context::Context;
use crate::obstacle::Obstacle;

/// The newest payouts that are searched for an explanation, in addition to the open ones.
const SEARCHED: usize = 256;

/// The topoheight from which the wallet's history concerns this pool, and the outputs being spent.
pub(super) async fn prepare(
    ctx: &Context,
    wallet: &dyn Wallet,
    watched_topoheight: u64,
) -> Result<(u64, Vec<Input>), Obstacle> {
    let first = ctx.read(|view| view.stored_payout(1))?;
    let from = first.map_or(watched_topoheight, |payout| payout.reserved_height);
    let pending = wallet.pending_inputs().await;
    Ok((from, pending.map_err(Obstacle::wallet("pending outputs"))?))
}

impl Reconciliation {
    pub(super) async fn explain_outputs(
        &mut self,
        ctx: &Context,
        from: u64,
        pending: &[Input],
        mut history: Vec<WalletSpend>,
    ) -> Result<(), Obstacle> {
        let records = ctx.read(|view| {
            Ok([view.open_payouts()?, view.stored_payouts(None, SEARCHED)?].concat())
        })?;
        let is_expected = |input: &Input| {
            let mut signed = records
                .iter()
                .filter(|it| it.status == PayoutStatus::Signed);
            signed.any(|payout| payout.inputs.contains(input))
        };
        if !pending.iter().all(is_expected) {
            self.problems.push(
                "a pool transaction that belongs to no open payout is not in the wallet's history \
                 yet: wait until it is executed and stable"
                    .to_owned(),
            );
        }
        history.retain(|spend| spend.topoheight >= from);
        // Explained ones first: recording them frees the amounts that their payouts hold in flight.
        history.sort_by_key(|spend| (explanation(&records, spend).is_none(), spend.topoheight));
        for spend in history {
            let owner = ctx.read(|view| owner(view, &spend))?;
            let status = owner.as_ref().map(|payout| &payout.status);
            if matches!(status, Some(PayoutStatus::Confirmed { .. })) {
                continue;
            }
            let execution = ctx.chain.execution(spend.hash).await?;
            let Some(execution) = execution.filter(|it| it.topoheight <= self.stable_topoheight)
            else {
                self.problems.push(format!(
                    "the wallet reports transaction {}, but no daemon reports it as executed and \
                     stable: wait, or rescan the wallet",
                    hex::encode(spend.hash)
                ));
                continue;
            };
            let payees = match owner.as_ref().or_else(|| explanation(&records, &spend)) {
                Some(payout) => payees_of(payout),
                None => ctx.read(|view| paid_to(view, &spend.transfers, &*ctx.chain.coin))?,
            };
            self.spends.push(ExecutedSpend {
                nonce: 0,
                tx_hash: spend.hash.to_vec(),
                fee_atomic: spend.fee_atomic,
                block_hash: execution.block_hash.to_vec(),
                topoheight: execution.topoheight,
                payees,
                inputs: spend.inputs.iter().map(|input| input.to_vec()).collect(),
                amount_atomic: spend.amount_atomic,
                is_written_off: false,
            });
        }
        Ok(())
    }
}

fn owner(view: &LedgerView<'_>, spend: &WalletSpend) -> Result<Option<Payout>, StateError> {
    view.payout_id_of(&spend.hash)?
        .map_or(Ok(None), |id| view.stored_payout(id))
}

fn explanation<'a>(records: &'a [Payout], spend: &WalletSpend) -> Option<&'a Payout> {
    records.iter().find(|payout| {
        let total: u64 = payout
            .payees
            .iter()
            .map(|payee| payee.transfer_atomic)
            .sum();
        let anchor = payout.inputs.first();
        total == spend.amount_atomic && anchor.is_some_and(|anchor| spend.inputs.contains(anchor))
    })
}

fn payees_of(payout: &Payout) -> Vec<PaidTo> {
    let paid = payout.payees.iter().map(|payee| PaidTo {
        address: payee.address.clone(),
        amount_atomic: payee.transfer_atomic,
    });
    paid.collect()
}
