//! Records on-chain transactions that the ledger has lost, after a restore from a backup or from a
//! node that lacked the newest entries.
//!
//! The ledger trusts the operator, who takes the transaction from the chain and the wallet. It
//! becomes an ordinary payout that is confirmed immediately: its nonce is used, and its transfers
//! and fee are debited from the payees' balances. Any shortfall was earned by work that was also
//! lost. It is taken from a separate account (`reconciled`), so that it is neither forgotten nor
//! paid again (`accounting/recovery.rs`).
//!
//! The order matters. A block that is recorded in the restored ledger, but was settled in the lost
//! history, must be settled again first. Otherwise its miners' rewards would be mistaken for lost
//! work and then paid twice. Reconciliation is therefore rejected while a stable block is
//! unsettled.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use raftpool_proto::command::{
    Account, ConfirmPayout, ExecutedSpend, PaidTo, Payee, ReconcilePayouts, Settings,
};
use raftpool_proto::ledger as row;
use row::EntryKind;
use row::payout::End;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_address, check_hash, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::{Subject, remaining_supply_atomic};
use crate::accounting::settings::pool_pays_network_fee;
use crate::accounting::{losses, recovery};
use crate::payments::payouts::confirm::confirm;
use crate::payments::payouts::open::{all_open, refund_unexecutable};
use crate::payments::payouts::pause::reword_restore;
use crate::payments::payouts::sign::find_variant;
use crate::payments::payouts::{daily_limit, end, fee_budget, inputs, lost, wallet_history};
use crate::payments::sales;
use crate::storage::arithmetic::{add, subtract};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::record::each;
use crate::storage::state::Direction;
use crate::storage::version::Rule;

/// Records one transaction, completes the reconciliation, or both.
pub(crate) fn reconcile(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &ReconcilePayouts,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let Some(mut pause) = draft.get(&key::pause())? else {
        return Err(Rejection::PayoutsNotPaused.into());
    };
    check_blocks(draft, command.stable_height)?;
    let has_offsets = draft.has_rule(Rule::RestoreOffsets)?;
    let is_restored = pause.until_reconciled && has_offsets;
    let mut is_late = false;
    if let Some(spend) = &command.spend
        && !is_recorded(draft, spend)?
    {
        check_spend(draft, settings, spend)?;
        let lowest_nonce = lowest_nonce(draft)?;
        match matching_payout(draft, spend)? {
            Some(confirmation) => {
                confirm(draft, &confirmation)?;
            }
            None => {
                check_unused(draft, spend, lowest_nonce)?;
                is_late = !is_restored && !spend.is_written_off && lost::may_have_appeared(draft)?;
                record_spend(draft, settings, spend, is_restored || is_late, &command.reason)?;
            }
        }
        losses::remove(draft, |it| it.hash == spend.tx_hash)?;
    }
    if is_restored {
        recovery::offset_through_today(draft, settings)?;
    }
    if is_late {
        wallet_history::scan_again(draft)?;
    }
    if command.is_complete {
        sales::restore::prepay_excess(draft, &command.reason)?;
    }
    if is_late || (command.is_complete && has_offsets) {
        recovery::cover(draft, settings, is_restored || is_late, &command.reason)?;
    }
    if command.is_complete {
        pause.until_reconciled = false;
        if let Some(reason) = recovery::end_recovery(draft)? {
            reword_restore(&mut pause, reason);
        }
        draft.put(key::pause(), &pause);
    }
    let change = row::audit::Change::PayoutsReconciled(command.is_complete);
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Rejects the command while a stable block is unsettled or not fully distributed.
fn check_blocks(draft: &Draft<'_>, stable_height: u64) -> Result<(), CommandError> {
    let mut waiting = Vec::new();
    for range in [key::blocks_maturing(), key::blocks_undistributed()] {
        each(draft.state(), range, Direction::Ascending, |_, found| {
            waiting.push(found.number);
            Ok(ControlFlow::Continue(()))
        })?;
    }
    for number in waiting {
        let block = draft.get_or_default(&key::block(number))?;
        if block.height <= stable_height {
            let problem = format!(
                "is {stable_height}, but block {} at height {} is not settled yet: wait until it \
                 is settled, or its miners would be paid twice",
                hex::encode(&block.hash),
                block.height
            );
            return Err(invalid("stable_height", problem).into());
        }
    }
    Ok(())
}

/// Returns whether the transaction already belongs to a confirmed payout.
fn is_recorded(draft: &Draft<'_>, spend: &ExecutedSpend) -> Result<bool, CommandError> {
    let owner = draft.get(&key::variant_owner(&spend.tx_hash))?;
    let Some(owner) = owner else {
        return Ok(false);
    };
    let payout = draft.get_or_default(&key::payout(owner.number))?;
    Ok(end::confirmation(&payout).is_some_and(|it| it.tx_hash == spend.tx_hash))
}

fn check_spend(
    draft: &Draft<'_>,
    settings: &Settings,
    spend: &ExecutedSpend,
) -> Result<(), CommandError> {
    check_hash("tx_hash", &spend.tx_hash)?;
    check_hash("block_hash", &spend.block_hash)?;
    if spend.nonce == u64::MAX {
        return Err(invalid("nonce", "must be below the maximum 64-bit value").into());
    }
    if spend.fee_atomic > draft.coin.supply_max_atomic {
        return Err(invalid("fee_atomic", "exceeds the maximum supply").into());
    }
    let is_nonce_write_off =
        spend.is_written_off && spend.inputs.is_empty() && draft.has_rule(Rule::Repairs)?;
    if inputs::spend_uses_outputs(spend) && !is_nonce_write_off {
        inputs::check_spend(draft, spend)?;
    }
    let payees_max = draft.coin.payees_max;
    if spend.payees.is_empty() != spend.is_written_off || spend.payees.len() > payees_max as usize {
        return Err(invalid("payees", format!("must have 1 to {payees_max} entries")).into());
    }
    let mut seen = BTreeSet::new();
    for PaidTo { address, amount_atomic } in &spend.payees {
        check_address(draft, "address", address)?;
        if *address == settings.pool_address {
            return Err(invalid("address", "must not be the pool's own address").into());
        }
        if !seen.insert(address) {
            return Err(invalid("payees", format!("{address} is listed twice")).into());
        }
        if *amount_atomic == 0 || *amount_atomic > draft.coin.supply_max_atomic {
            let problem = "must be above 0 and at most the maximum supply";
            return Err(invalid("amount_atomic", problem).into());
        }
    }
    Ok(())
}

/// Returns the confirmation of the open or abandoned payout that has this transaction as a variant.
/// An open payout whose nonce was used by another transaction can never execute, so it is refunded.
fn matching_payout(
    draft: &mut Draft<'_>,
    spend: &ExecutedSpend,
) -> Result<Option<ConfirmPayout>, CommandError> {
    let confirmation = |payout_id| ConfirmPayout {
        payout_id,
        tx_hash: spend.tx_hash.clone(),
        block_hash: spend.block_hash.clone(),
        topoheight: spend.topoheight,
    };
    if !spend.inputs.is_empty() {
        return match draft.get(&key::variant_owner(&spend.tx_hash))? {
            Some(owner) => Ok(Some(confirmation(owner.number))),
            None => inputs::end_conflicting_payout(draft, spend).map(|()| None),
        };
    }
    let mut open = all_open(draft)?;
    if draft.has_rule(Rule::ReplannedPayouts)? {
        // A replacement has a later ID than the payouts that follow it on the chain.
        open.sort_by_key(|payout| payout.nonce);
    }
    let next = open.into_iter().next();
    if let Some(owner) = draft.get(&key::variant_owner(&spend.tx_hash))?
        && next.as_ref().is_none_or(|next| next.id != owner.number)
        && draft.has_rule(Rule::LatePayouts)?
    {
        return Ok(Some(confirmation(owner.number)));
    }
    let Some(payout) = next else {
        return Ok(None);
    };
    // A reorganization can free a nonce below that of a reopened payout.
    if spend.nonce < payout.nonce && draft.has_rule(Rule::Repairs)? {
        return Ok(None);
    }
    if payout.nonce != spend.nonce {
        let problem =
            format!("must be {}: the open payout's nonce must be reconciled first", payout.nonce);
        return Err(invalid("nonce", problem).into());
    }
    if find_variant(draft, &payout, &spend.tx_hash)?.is_some() {
        return Ok(Some(confirmation(payout.id)));
    }
    let reason = format!("transaction {} has used its nonce", hex::encode(&spend.tx_hash));
    refund_unexecutable(draft, payout, &reason)?;
    Ok(None)
}

/// Creates a confirmed payout for a transaction that matches no payout in the ledger.
fn record_spend(
    draft: &mut Draft<'_>,
    settings: &Settings,
    spend: &ExecutedSpend,
    is_restored: bool,
    reason: &str,
) -> Result<(), CommandError> {
    let mut head = draft.get_or_default(&key::payout_head())?;
    let id = add(head.last_id, 1, "payout id")?;
    draft.begin_entry(EntryKind::PayoutReconciled, Subject::Payout(id), reason);
    let has_repairs = draft.has_rule(Rule::Repairs)?;
    if spend.is_written_off && has_repairs {
        losses::record_loss(draft, spend.amount_atomic.saturating_add(spend.fee_atomic))?;
    }
    let spend = &as_recorded(spend, id);
    let pool_part = if pool_pays_network_fee(settings) {
        spend.fee_atomic.min(fee_budget::available_atomic(draft)?)
    } else {
        0
    };
    let mut payout = row::Payout {
        id,
        nonce: spend.nonce,
        payees: payees_of(spend, spend.fee_atomic - pool_part)?,
        reserved_at_ms: draft.time_ms,
        term: draft.entry.term,
        variants: 1,
        is_recovered: is_restored && has_repairs,
        inputs: spend.inputs.clone(),
        reserved_height: spend.inputs.first().map_or(0, |_| spend.topoheight),
        pool_fee_budget_atomic: pool_part,
        pool_fee_budget_from: fee_budget::set_aside(draft, pool_part)?,
        ..row::Payout::default()
    };
    if is_restored {
        lost::check_reopened(draft, spend)?;
    }
    let mut debits = 0_u64;
    let mut excess_atomic = 0_u64;
    for payee in &payout.payees {
        debits = add(debits, payee.debit_atomic, "debits")?;
        excess_atomic = add(excess_atomic, charge(draft, payee, is_restored)?, "excess")?;
        let index = row::Reference { number: id };
        draft.put(key::miner_payout(&payee.address, id), &index);
    }
    if payout.is_recovered && !spend.is_written_off {
        recovery::record_advance(draft, excess_atomic, spend.topoheight, 0)?;
    }
    fee_budget::close(draft, &payout, pool_part)?;
    payout.end = Some(End::Confirmed(row::Confirmed {
        tx_hash: spend.tx_hash.clone(),
        block_hash: spend.block_hash.clone(),
        topoheight: spend.topoheight,
        confirmed_at_ms: draft.time_ms,
    }));
    store(draft, &payout, spend)?;
    daily_limit::count(&mut head, draft.time_ms, debits)?;
    head.last_id = id;
    head.nonce_floor =
        add(spend.nonce, 1, "nonce")?.max(if has_repairs { head.nonce_floor } else { 0 });
    head.last_reserved_ms = draft.time_ms;
    draft.put(key::payout_head(), &head);
    Ok(())
}

/// Returns the lowest nonce that an unknown transaction can have used. A payout can be reopened
/// while a later one stays confirmed.
fn lowest_nonce(draft: &Draft<'_>) -> Result<u64, CommandError> {
    let reopened = all_open(draft)?.into_iter().filter(|payout| payout.is_reopened);
    Ok(reopened.map(|payout| payout.nonce).fold(draft.view().payout_nonce_floor()?, u64::min))
}

fn check_unused(
    draft: &Draft<'_>,
    spend: &ExecutedSpend,
    nonce_floor: u64,
) -> Result<(), CommandError> {
    if spend.inputs.is_empty() && spend.nonce < nonce_floor {
        let problem = format!(
            "is {}, but the ledger has already used all nonces below {nonce_floor}",
            spend.nonce
        );
        return Err(invalid("nonce", problem).into());
    }
    if let Some(known) = draft.get(&key::variant_owner(&spend.tx_hash))? {
        let problem = format!("belongs to payout {}, which was abandoned", known.number);
        return Err(invalid("tx_hash", problem).into());
    }
    Ok(())
}

/// On a chain without nonces, the payout ID serves as the nonce. The fee of a write-off is part
/// of the loss.
fn as_recorded(spend: &ExecutedSpend, id: u64) -> ExecutedSpend {
    let mut spend = spend.clone();
    if !spend.inputs.is_empty() {
        spend.nonce = id;
    }
    if spend.is_written_off {
        spend.fee_atomic = 0;
    }
    spend
}

fn store(
    draft: &mut Draft<'_>,
    payout: &row::Payout,
    spend: &ExecutedSpend,
) -> Result<(), CommandError> {
    let id = payout.id;
    // The transaction's bytes are unknown and no longer needed.
    let variant = row::Variant {
        tx_hash: spend.tx_hash.clone(),
        tx: Vec::new(),
        fee_atomic: spend.fee_atomic,
        reference_topoheight: 0,
        coin_data: Vec::new(),
    };
    draft.put(key::variant(id, 0), &variant);
    let owner = row::Reference { number: id };
    draft.put(key::variant_owner(&spend.tx_hash), &owner);
    draft.put(key::payout(id), payout);
    draft.change(key::totals(), |totals| {
        totals.payouts = add(totals.payouts, 1, "number of payouts")?;
        Ok(())
    })
}

/// Returns the payees with the fee split equally among them. Leftover units go one each to the
/// first payees.
fn payees_of(spend: &ExecutedSpend, fee_atomic: u64) -> Result<Vec<Payee>, CommandError> {
    let count = spend.payees.len().max(1) as u64;
    let part = fee_atomic / count;
    let remainder = fee_atomic % count;
    let payee = |(paid, position): (&PaidTo, u64)| {
        let part = part + u64::from(position < remainder);
        Ok(Payee {
            address: paid.address.clone(),
            debit_atomic: add(paid.amount_atomic, part, "debit")?,
            transfer_atomic: paid.amount_atomic,
        })
    };
    spend.payees.iter().zip(0..).map(payee).collect()
}

/// Debits a payment from a balance. Returns the shortfall that is attributed to lost work.
fn charge(draft: &mut Draft<'_>, payee: &Payee, is_restored: bool) -> Result<u64, CommandError> {
    let owed_atomic = if is_restored {
        lost::paid_again_atomic(draft, &payee.address, payee.debit_atomic)?
    } else {
        0
    };
    let mut open = draft.open_miner(&payee.address)?;
    draft.transfer_for(&mut open, Account::Debt, Account::Mature, owed_atomic)?;
    let lost = payee.debit_atomic.saturating_sub(open.miner.balance_atomic);
    if lost > remaining_supply_atomic(draft)? {
        return Err(invalid("amount_atomic", "exceeds the maximum supply").into());
    }
    if is_restored {
        open.miner.prepaid_atomic = add(open.miner.prepaid_atomic, lost, "prepaid amount")?;
    }
    let part = subtract(payee.debit_atomic, payee.transfer_atomic, "fee portion")?;
    for (from, to, amount) in [
        (Account::Reconciled, Account::Mature, lost),
        (Account::Mature, Account::Paid, payee.transfer_atomic),
        (Account::Mature, Account::NetworkFees, part),
    ] {
        draft.transfer_for(&mut open, from, to, amount)?;
    }
    draft.close_miner(open)?;
    Ok(lost)
}
