//! Opening balances: the amounts that a previous pool owed its miners when the operator migrated.
//!
//! An address has at most one, so an import can be repeated, interrupted or saved in another form
//! without crediting an address twice. Undoing an opening balance (guarantee P12) allows a
//! corrected one to be imported.

use raftpool_proto::command::{Account, ImportBalances, OpeningBalance, Settings};
use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_address, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::{Subject, remaining_supply_atomic};
use crate::accounting::recovery;
use crate::payments::funds::{check_amount, debit};
use crate::payments::miner_settings;
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};

/// Maximum number of balances per command.
pub const IMPORTED_MAX: usize = 1_000;

/// Credits or undoes opening balances. The ledger cannot see the wallet, so the proposer must check
/// that the wallet covers them.
pub(crate) fn import(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &ImportBalances,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    if command.balances.len() > IMPORTED_MAX {
        return Err(invalid("balances", format!("must be at most {IMPORTED_MAX}")).into());
    }
    draft.begin_entry(EntryKind::OpeningBalance, Subject::Pool, &command.reason);
    let mut summary =
        row::BalancesImported { is_undone: command.is_undo, ..row::BalancesImported::default() };
    for balance in &command.balances {
        check_address(draft, "miner", &balance.miner)?;
        let changed_atomic = if command.is_undo {
            undo(draft, &balance.miner)?
        } else {
            credit(draft, settings, balance)?
        };
        if let Some(amount_atomic) = changed_atomic {
            summary.miners += 1;
            summary.amount_atomic = add(summary.amount_atomic, amount_atomic, "opening balances")?;
        }
    }
    if summary.miners > 0 {
        let change = row::audit::Change::BalancesImported(summary);
        audit(draft, &command.reason, change)?;
    }
    Ok(Outcome::Done)
}

/// Returns the amount credited, or `None` if the address already has this opening balance.
fn credit(
    draft: &mut Draft<'_>,
    settings: &Settings,
    balance: &OpeningBalance,
) -> Result<Option<u64>, CommandError> {
    let miner = &balance.miner;
    let amount_atomic = balance.amount_atomic;
    if *miner == settings.pool_address {
        return Err(invalid("miner", "must not be the pool's own address").into());
    }
    if balance.threshold_atomic > draft.coin.supply_max_atomic {
        return Err(invalid("threshold_atomic", "must not exceed the supply").into());
    }
    let mut record = match draft.get(&key::opening_balance(miner))? {
        Some(known) if known.amount_atomic == amount_atomic => return Ok(None),
        Some(known) if known.amount_atomic > 0 => {
            let problem = format!("{miner} already has a different opening balance");
            return Err(invalid("amount_atomic", problem).into());
        }
        known => known.unwrap_or_default(),
    };
    let currency = draft.coin.currency;
    check_amount(Account::Deposits, remaining_supply_atomic(draft)?, amount_atomic, currency)?;
    let mut open = draft.open_miner(miner)?;
    draft.transfer_for(&mut open, Account::Deposits, Account::Mature, amount_atomic)?;
    // A restored ledger may have lost an import whose balances were paid.
    recovery::offset(draft, &mut open, amount_atomic)?;
    draft.close_miner(open)?;
    record.amount_atomic = amount_atomic;
    let is_higher = balance.threshold_atomic > settings.payout_threshold_atomic;
    if is_higher && miner_settings::replace_threshold(draft, miner, 0, balance.threshold_atomic)? {
        record.threshold_atomic = balance.threshold_atomic;
    }
    draft.put(key::opening_balance(miner), &record);
    Ok(Some(amount_atomic))
}

/// Returns the amount taken back, or `None` if the address has no opening balance. Any part that
/// was already paid out becomes debt.
fn undo(draft: &mut Draft<'_>, miner: &str) -> Result<Option<u64>, CommandError> {
    let Some(record) = draft.get(&key::opening_balance(miner))? else {
        return Ok(None);
    };
    let deposits_atomic = draft.account(Account::Deposits)?;
    let currency = draft.coin.currency;
    check_amount(Account::Deposits, deposits_atomic, record.amount_atomic, currency)?;
    let open = draft.open_miner(miner)?;
    debit(draft, open, Account::Deposits, record.amount_atomic)?;
    if record.threshold_atomic > 0 {
        miner_settings::replace_threshold(draft, miner, record.threshold_atomic, 0)?;
    }
    draft.delete(key::opening_balance(miner));
    Ok(Some(record.amount_atomic))
}

impl LedgerView<'_> {
    /// Returns the amount imported for an address, in atomic units.
    pub fn opening_balance(&self, miner: &str) -> ViewResult<Option<u64>> {
        let record = self.load(key::opening_balance(miner))?;
        Ok(record.map(|record| record.amount_atomic))
    }
}
