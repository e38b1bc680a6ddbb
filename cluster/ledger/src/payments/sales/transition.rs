//! Sale state transitions, with their effects on accounts, indexes and notifications. All state
//! changes go through this module.

use raftpool_proto::command::{Account, NotificationEvent, NotificationKind, SaleState};
use raftpool_proto::ledger::{EntryKind, Reference};

use super::{Sale, UNCLAIMED_MS_MAX, approval, destination, format_fiat, is_open};
use crate::accounting::accounts::SOURCES;
use crate::accounting::check::{REASON_BYTES_MAX, invalid, require};
use crate::accounting::draft::Draft;
use crate::accounting::journal::view::JournalEntry;
use crate::accounting::journal::{Subject, remaining_supply_atomic};
use crate::accounting::recovery;
use crate::recipients::events::address_event;
use crate::recipients::outbox::notify_user;
use crate::recipients::user_records::store::{recount_sealed, sealing_key};
use crate::storage::arithmetic::{add, subtract};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::version::Rule;

/// Prefix of the sale ID in a journal entry's reason, which is the entry's only reference to the
/// sale.
const ENTRY_REASON: &str = "sale ";

/// Why a sale changes its state. It matters only for a return.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// The recipient's account did not take the payment.
    Destination,
    /// Neither the miner nor an operator has objected, so another sale replaces this one.
    Temporary,
    Other,
}

pub(crate) fn find(draft: &Draft<'_>, id: u64) -> Result<Sale, CommandError> {
    let missing = || invalid("sale_id", format!("sale {id} does not exist"));
    Ok(draft.view().sale(id)?.ok_or_else(missing)?)
}

/// Writes a sale and updates the usage counts of the keys that seal destinations.
pub(crate) fn save(draft: &mut Draft<'_>, sale: &Sale) -> Result<(), CommandError> {
    let before = draft.get_or_default(&key::sale(sale.id))?;
    let keys = |it: &Sale| Vec::from_iter(sealing_key(&it.sealed_destination));
    recount_sealed(draft, &keys(&before), &keys(sale))?;
    draft.put(key::sale(sale.id), sale);
    Ok(())
}

/// Indexes a sale that has the next ID and no state yet.
pub(super) fn register(draft: &mut Draft<'_>, sale: &Sale) -> Result<(), CommandError> {
    let reference = Reference { number: sale.id };
    draft.put(key::sale_key(&sale.key), &reference);
    draft.put(key::miner_sale(&sale.miner, sale.id), &reference);
    // A restore must find a provider that is no longer offered.
    draft.change(key::gateway_of(sale.provider()), |_| Ok(()))?;
    let mut head = draft.view().sales_head()?;
    head.last_id = sale.id;
    draft.put(key::sales_head(), &head);
    Ok(())
}

/// Returns the miner account that holds a sale's coins in its current state.
fn account_of(sale: &Sale) -> Account {
    match sale.state() {
        _ if is_open(sale) => Account::Selling,
        SaleState::Paid => Account::Sold,
        _ => Account::Mature,
    }
}

/// Moves a sale to a new state and saves it. The caller must have checked that the transition is
/// allowed.
pub(super) fn enter_state(
    draft: &mut Draft<'_>,
    sale: &mut Sale,
    state: SaleState,
    reason: &str,
    cause: Cause,
) -> Result<(), CommandError> {
    let from = account_of(sale);
    let is_news = cause == Cause::Destination || !may_be_announced(draft, sale)?;
    sale.set_state(state);
    sale.changed_at_ms = draft.time_ms;
    set_reason(sale, reason);
    if state == SaleState::Returned && draft.has_rule(Rule::FinalSaleFailures)? {
        sale.is_replaced = Some(cause == Cause::Temporary);
    }
    let to = account_of(sale);
    if from != to {
        move_coins(draft, sale, from, to)?;
        update_open(draft, sale, from, to)?;
    }
    if to == Account::Sold {
        sale.paid_at_ms = draft.time_ms;
    }
    if to != Account::Selling {
        sale.sealed_destination.clear();
        // The reasons remain in the audit log.
        for approval in sale.approval.iter_mut().chain(&mut sale.first_approval) {
            approval.reason.clear();
        }
    }
    if from != to && to != Account::Selling {
        conclude(draft, sale, cause, is_news)?;
    }
    save(draft, sale)
}

/// Schedules the sale that follows a closed one. Unless that replaces it, ends its approval and
/// tells the seller any news.
pub(super) fn conclude(
    draft: &mut Draft<'_>,
    sale: &Sale,
    cause: Cause,
    is_news: bool,
) -> Result<(), CommandError> {
    destination::record_sale_result(draft, sale, cause)?;
    if cause == Cause::Temporary {
        return Ok(());
    }
    approval::forget(draft, &sale.miner)?;
    if is_news {
        let kind = match sale.state() {
            SaleState::Paid => NotificationKind::PayoutSent,
            _ => NotificationKind::PayoutFailed,
        };
        notify(draft, sale, kind, (sale.amount_atomic, sale.net_minor))?;
    }
    Ok(())
}

/// Returns whether the seller may have learned a sale's outcome in the period that a restore lost.
/// That is not so if the provider still listed the payment as pending afterwards.
fn may_be_announced(draft: &Draft<'_>, sale: &Sale) -> Result<bool, CommandError> {
    if !sale.is_restored || !draft.has_rule(Rule::RestoredAnnouncements)? {
        return Ok(false);
    }
    Ok(match sale.state() {
        SaleState::Unspecified | SaleState::Unknown => true,
        SaleState::Sent => {
            draft.view().last_restore()?.is_some_and(|it| it.is_after(sale.changed_at_ms))
        }
        _ => false,
    })
}

/// Returns the ID of the sale that a journal entry records. If one command changed several sales,
/// returns the last.
pub(super) fn sale_id_of(entry: &JournalEntry) -> Option<u64> {
    let kinds = [EntryKind::SaleReserved, EntryKind::SalePaid, EntryKind::SaleReturned];
    let id = entry.reason.strip_prefix(ENTRY_REASON)?.parse().ok();
    id.filter(|_| kinds.contains(&entry.kind))
}

pub(super) fn set_reason(sale: &mut Sale, reason: &str) {
    reason[..reason.floor_char_boundary(REASON_BYTES_MAX)].clone_into(&mut sale.reason);
}

fn move_coins(
    draft: &mut Draft<'_>,
    sale: &Sale,
    from: Account,
    to: Account,
) -> Result<(), CommandError> {
    let amount_atomic = sale.amount_atomic;
    let kind = match to {
        Account::Selling => EntryKind::SaleReserved,
        Account::Sold => EntryKind::SalePaid,
        _ => EntryKind::SaleReturned,
    };
    draft.begin_entry(kind, Subject::Pool, &format!("{ENTRY_REASON}{}", sale.id));
    let mut open = draft.open_miner(&sale.miner)?;
    if from == Account::Mature {
        check_supply_limit(draft, amount_atomic)?;
        draft.lend_up_to(&mut open, amount_atomic)?;
    }
    draft.transfer_for(&mut open, from, to, amount_atomic)?;
    if to == Account::Sold {
        draft.transfer(Account::Exchanged, Account::Bought, amount_atomic)?;
    }
    if from == Account::Sold {
        // The part that repays the miner's debt needs no coins.
        check_spendable(draft, amount_atomic.saturating_sub(open.miner.debt_atomic))?;
        undo_purchase(draft, amount_atomic)?;
    }
    // The lost period may have included the same return, followed by a payout of these coins.
    if to == Account::Mature
        && (sale.is_restored || draft.view().gateway(sale.provider())?.must_reconcile)
    {
        recovery::offset(draft, &mut open, amount_atomic)?;
    }
    draft.close_miner(open)
}

/// Checks that every account stays within the maximum supply, and therefore cannot overflow.
fn check_supply_limit(draft: &mut Draft<'_>, amount_atomic: u64) -> Result<(), CommandError> {
    let mut left_atomic = remaining_supply_atomic(draft)?;
    for account in [Account::Exchanged, Account::Selling, Account::Debt] {
        left_atomic = left_atomic.saturating_sub(draft.account(account)?);
    }
    let fits = amount_atomic <= left_atomic;
    Ok(require(fits, "amount_atomic", "exceeds the maximum supply")?)
}

/// Rejects the return of sold coins that the wallet needs for others (guarantee P4).
fn check_spendable(draft: &mut Draft<'_>, amount_atomic: u64) -> Result<(), CommandError> {
    let missing_atomic = amount_atomic
        .saturating_sub(draft.spendable_atomic(Account::Bought)?)
        .saturating_sub(draft.spendable_atomic(Account::FeesPplns)?);
    if missing_atomic > 0 && draft.has_rule(Rule::CashOnly)? {
        return Err(short_of_sale(draft, missing_atomic));
    }
    Ok(())
}

fn short_of_sale(draft: &Draft<'_>, missing_atomic: u64) -> CommandError {
    let missing = draft.coin.currency.amount(missing_atomic);
    invalid("to", format!("the bought coins and the fees are {missing} short of the sale")).into()
}

/// Reverses the pool's purchase, drawing on its fees if the bought coins were already withdrawn.
/// Before version 12, any shortfall becomes an uncovered loss, which stops all payouts.
fn undo_purchase(draft: &mut Draft<'_>, amount_atomic: u64) -> Result<(), CommandError> {
    let mut left_atomic = amount_atomic;
    for source in [Account::Bought].into_iter().chain(SOURCES) {
        let part_atomic = draft.account(source)?.min(left_atomic);
        draft.transfer(source, Account::Exchanged, part_atomic)?;
        left_atomic -= part_atomic;
    }
    if left_atomic > 0 && draft.has_rule(Rule::Refunds)? {
        return Err(short_of_sale(draft, left_atomic));
    }
    let fits = left_atomic <= remaining_supply_atomic(draft)?;
    require(fits, "amount_atomic", "exceeds the maximum supply")?;
    draft.transfer(Account::Reconciled, Account::Exchanged, left_atomic)
}

fn update_open(
    draft: &mut Draft<'_>,
    sale: &Sale,
    from: Account,
    to: Account,
) -> Result<(), CommandError> {
    draft.change(key::sales_head(), |head| {
        if to == Account::Selling {
            head.open_ids.push(sale.id);
            head.open_atomic = add(head.open_atomic, sale.amount_atomic, "open sales")?;
        } else if from == Account::Selling {
            head.open_ids.retain(|id| *id != sale.id);
            head.open_atomic = subtract(head.open_atomic, sale.amount_atomic, "open sales")?;
        }
        Ok(())
    })
}

/// Notifies only the seller. Followers of the address must not learn the provider or the amount.
pub(crate) fn notify(
    draft: &mut Draft<'_>,
    sale: &Sale,
    kind: NotificationKind,
    (amount_atomic, amount_minor): (u64, u64),
) -> Result<(), CommandError> {
    let Some(user) = draft.view().user(sale.user_id)? else {
        return Ok(());
    };
    let mut event = NotificationEvent {
        number: sale.id,
        text: format_fiat(amount_minor, &sale.currency),
        provider: sale.provider,
        coin: draft.coin.id.field(),
        ..address_event(kind, &sale.miner, amount_atomic)
    };
    if sale.state() != SaleState::Paid && draft.has_rule(Rule::SaleCauses)? {
        event.name.clone_from(&sale.reason);
    }
    if kind == NotificationKind::PayoutHeld {
        event.effective_at_ms = sale.changed_at_ms.saturating_add(UNCLAIMED_MS_MAX);
    }
    notify_user(draft, &user, event)
}

/// Replaces a sealed destination in a user's open sales of this coin.
pub(crate) fn reseal(
    draft: &mut Draft<'_>,
    user_id: u64,
    before: &[u8],
    after: &[u8],
) -> Result<(), CommandError> {
    let open = draft.view().open_sales()?;
    for mut sale in open {
        if sale.user_id == user_id && sale.sealed_destination == before {
            sale.sealed_destination = after.to_vec();
            save(draft, &sale)?;
        }
    }
    Ok(())
}
