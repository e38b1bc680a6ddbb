//! Reconciliation on an output-based chain, where the wallet's history lists transactions without
//! payees.
//!
//! A transaction matches a payout record if it spends the payout's anchor and sends exactly its
//! total. Any other transaction is reported without payees, and the operator must name them or
//! write it off.

use raftpool_coin_traits::payout::{Input, WalletSpend};
use raftpool_ledger::command::ExecutedSpend;
use raftpool_ledger::view::{Payout, PayoutStatus};

use super::Reconciliation;
use super::payees::{owning_payout, payees_of};
use crate::context::Context;
use crate::wait_reason::WaitReason;

/// Number of recent payouts searched for a match, in addition to the open ones.
const SEARCH_DEPTH: usize = 256;

impl Reconciliation {
    pub(super) async fn match_outputs(
        &mut self,
        ctx: &Context,
        pending: &[Input],
        mut history: Vec<WalletSpend>,
    ) -> Result<(), WaitReason> {
        let records = ctx.read(|view| {
            Ok([view.open_payouts()?, view.stored_payouts(None, SEARCH_DEPTH)?].concat())
        })?;
        let is_expected = |input: &Input| {
            let mut signed = records.iter().filter(|it| it.status == PayoutStatus::Signed);
            signed.any(|payout| payout.inputs.contains(input))
        };
        if !pending.iter().all(is_expected) {
            self.problems.push(
                "a pool transaction that belongs to no open payout is not in the wallet's history \
                 yet: wait until it is executed and stable"
                    .to_owned(),
            );
        }
        // Matched transactions come first, because recording them frees the amounts that their
        // payouts hold in flight.
        history.sort_by_key(|spend| (matching_payout(&records, spend).is_none(), spend.topoheight));
        for spend in history {
            let owner = ctx.read(|view| owning_payout(view, &spend.hash))?;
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
            let record = owner.as_ref().or_else(|| matching_payout(&records, &spend));
            self.spends.push(ExecutedSpend {
                nonce: 0,
                tx_hash: spend.hash.to_vec(),
                fee_atomic: spend.fee_atomic,
                block_hash: execution.block_hash.to_vec(),
                topoheight: execution.topoheight,
                payees: record.map(payees_of).unwrap_or_default(),
                inputs: spend.inputs.iter().map(|input| input.to_vec()).collect(),
                amount_atomic: spend.amount_atomic,
                is_written_off: false,
            });
        }
        Ok(())
    }
}

fn matching_payout<'a>(records: &'a [Payout], spend: &WalletSpend) -> Option<&'a Payout> {
    records.iter().find(|payout| {
        let total: u64 = payout.payees.iter().map(|payee| payee.transfer_atomic).sum();
        let anchor = payout.inputs.first();
        total == spend.amount_atomic && anchor.is_some_and(|anchor| spend.inputs.contains(anchor))
    })
}
