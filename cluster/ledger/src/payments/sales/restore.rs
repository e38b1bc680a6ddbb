//! Handling of open and lost sales after a restore.
//!
//! A sale that was open in the backup is never sent again, because it may since have been returned
//! and its coins paid out differently.
//!
//! A lost sale is charged to the miner. What the balance does not cover is debt until the payouts
//! are reconciled, because the backup's blocks may still have to be credited. The rest paid for lost
//! work, and becomes prepaid like the excess of a lost payout (`accounting/recovery.rs`).

use std::mem::take;

use raftpool_proto::command::{Account, RecordSale, SaleState, Settings};
use raftpool_proto::ledger::EntryKind;

use super::gateway::require_reconciliation;
use super::idempotency::amount_of;
use super::progress::record_provider_info;
use super::settings::is_offered;
use super::transition::{Cause, enter_state, register, save};
use super::{
    GatewayEvent, PROVIDERS, Sale, approval, check_provider, daily_limit, describe, destination,
    record_audit, state_name,
};
use crate::accounting::check::{check_address, check_reason, invalid, require};
use crate::accounting::draft::Draft;
use crate::accounting::journal::Subject;
use crate::accounting::recovery;
use crate::payments::payouts::lost;
use crate::payments::price::is_currency;
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::version::Rule;

/// Bounds the list of open sales, including lost sales that are recorded after a restore.
const OPEN_WITH_RECORDED_MAX: usize = 4_096;

/// Prepares a restored ledger's sales for reconciliation. Does nothing for a coin that never had a
/// gateway.
pub(crate) fn begin(
    draft: &mut Draft<'_>,
    kept_until_ms: u64,
    reason: &str,
) -> Result<(), CommandError> {
    let gateway_settings = draft.view().gateway_settings()?;
    let open = draft.view().open_sales()?;
    for provider in PROVIDERS {
        if is_offered(&gateway_settings, provider)
            || draft.get(&key::gateway_of(provider))?.is_some()
        {
            let own = open.iter().filter(|sale| sale.provider() == provider);
            let since_ms = own.map(|it| it.reserved_at_ms).fold(kept_until_ms, u64::min);
            require_reconciliation(draft, provider, since_ms, reason)?;
        }
    }
    for mut sale in open {
        sale.is_restored = true;
        if matches!(sale.state(), SaleState::Reserved | SaleState::Sending) {
            let reason = "it was open when the ledger was restored";
            enter_state(draft, &mut sale, SaleState::Unknown, reason, Cause::Other)?;
        } else {
            save(draft, &sale)?;
        }
    }
    // The lost period may have used or withdrawn them.
    approval::retain(draft, |_| false)?;
    destination::review_restored(draft, kept_until_ms)
}

pub(crate) fn record(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &RecordSale,
) -> Result<Outcome, CommandError> {
    check(draft, command)?;
    let prefix = draft.view().sale_key_prefix()?;
    let Some(amount_atomic) = amount_of(&command.key, &prefix, &command.miner) else {
        return Err(invalid("key", "is not a key of this pool for this address").into());
    };
    let known = draft.view().sale_by_key(&command.key)?;
    let mut sale = match known {
        Some(sale) => sale,
        None => lost_sale(draft, command, amount_atomic)?,
    };
    require(
        (sale.provider, sale.net_minor) == (command.provider, command.net_minor)
            && sale.currency == command.currency,
        "key",
        "belongs to a sale with another provider or amount",
    )?;
    record_provider_info(&mut sale, &command.provider_id, command.provider_fee_minor)?;
    let is_undecided = matches!(sale.state(), SaleState::Unspecified | SaleState::Unknown);
    if !is_undecided || !sale.is_restored {
        return Ok(Outcome::Done);
    }
    let is_charged =
        sale.state() == SaleState::Unspecified && command.state() != SaleState::Returned;
    if is_charged {
        record_excess(draft, &sale)?;
    }
    enter_state(draft, &mut sale, command.state(), &command.reason, Cause::Other)?;
    if !draft.view().must_reconcile_payouts()? && prepay_excess(draft, &command.reason)? {
        recovery::cover(draft, settings, true, &command.reason)?;
    }
    let state = state_name(command.state());
    let summary = format!("{} recorded as {state}", describe(&sale));
    record_audit(
        draft,
        ("record_sale", GatewayEvent::SaleRecorded),
        Some(&sale),
        summary,
        &command.reason,
    )?;
    Ok(Outcome::Done)
}

/// Turns the debt that remains from lost sales into prepaid amounts, and returns whether there were
/// such sales. The caller covers the amounts.
pub(crate) fn prepay_excess(draft: &mut Draft<'_>, reason: &str) -> Result<bool, CommandError> {
    let mut head = draft.view().sales_head()?;
    let excesses = take(&mut head.lost_excess_atomic);
    if excesses.is_empty() {
        return Ok(false);
    }
    let sold_at_ms = take(&mut head.lost_at_ms);
    draft.put(key::sales_head(), &head);
    draft.begin_entry(EntryKind::PayoutReconciled, Subject::Pool, reason);
    for (miner, excess_atomic) in excesses {
        let mut open = draft.open_miner(&miner)?;
        let amount_atomic = excess_atomic.min(open.miner.debt_atomic);
        open.miner.prepaid_atomic =
            add(open.miner.prepaid_atomic, amount_atomic, "prepaid amount")?;
        draft.transfer_for(&mut open, Account::Reconciled, Account::Mature, amount_atomic)?;
        draft.close_miner(open)?;
        recovery::record_advance(draft, amount_atomic, 0, sold_at_ms)?;
    }
    Ok(true)
}

/// Notes what a lost sale is about to take beyond the balance. A balance that is missing because the
/// restored ledger has paid it again is owed instead.
fn record_excess(draft: &mut Draft<'_>, sale: &Sale) -> Result<(), CommandError> {
    let view = draft.view();
    let Some(restore) = view.last_restore()? else {
        return Ok(());
    };
    if !view.has_rule(Rule::PrepaidSales)? || !view.gateway(sale.provider())?.must_reconcile {
        return Ok(());
    }
    let balance_atomic = draft.get_or_default(&key::miner(&sale.miner))?.balance_atomic;
    let owed_atomic = lost::paid_again_atomic(draft, &sale.miner, sale.amount_atomic)?;
    let excess_atomic = sale.amount_atomic.saturating_sub(balance_atomic) - owed_atomic;
    if excess_atomic == 0 {
        return Ok(());
    }
    draft.change(key::sales_head(), |head| {
        let sum_atomic = head.lost_excess_atomic.entry(sale.miner.clone()).or_default();
        *sum_atomic = add(*sum_atomic, excess_atomic, "excess")?;
        head.lost_at_ms = head.lost_at_ms.max(sale.reserved_at_ms.min(restore.time_ms));
        Ok(())
    })
}

fn check(draft: &Draft<'_>, command: &RecordSale) -> Result<(), CommandError> {
    use SaleState::{Paid, Returned, Sent};
    check_reason(&command.reason)?;
    check_address(draft, "miner", &command.miner)?;
    let gateway = draft.view().gateway(check_provider(command.provider)?)?;
    let open = draft.view().sales_head()?.open_ids.len();
    for (is_valid, field, problem) in [
        (gateway.is_paused, "provider", "must be paused first"),
        (is_currency(&command.currency), "currency", "must be a three-letter code"),
        (command.net_minor > 0, "net_minor", "must be above 0"),
        (!command.provider_id.is_empty(), "provider_id", "must not be empty"),
        (
            matches!(command.state(), Sent | Paid | Returned),
            "state",
            "must be sent, paid or returned",
        ),
        (
            command.state() != Sent || open < OPEN_WITH_RECORDED_MAX,
            "state",
            "too many sales are open: try again when some have ended",
        ),
    ] {
        require(is_valid, field, problem)?;
    }
    Ok(())
}

/// Creates the record of a lost sale. Its price and fee are unknown, and it has a seller only if
/// the backup contains the destination.
fn lost_sale(
    draft: &mut Draft<'_>,
    command: &RecordSale,
    amount_atomic: u64,
) -> Result<Sale, CommandError> {
    let view = draft.view();
    let seller = view.destination(&command.miner)?;
    let seller = seller.filter(|it| it.1.provider == command.provider);
    let sale = Sale {
        id: view.next_sale_id()?,
        miner: command.miner.clone(),
        provider: command.provider,
        key: command.key.clone(),
        user_id: seller.map_or(0, |it| it.0),
        amount_atomic,
        currency: command.currency.clone(),
        net_minor: command.net_minor,
        reserved_at_ms: command.created_at_ms.min(draft.time_ms),
        is_restored: true,
        ..Sale::default()
    };
    register(draft, &sale)?;
    daily_limit::count(draft, &sale, sale.reserved_at_ms)?;
    Ok(sale)
}
