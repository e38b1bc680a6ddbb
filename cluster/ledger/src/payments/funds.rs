//! Manual transfers between accounts: funding or drawing on the reserve and the bonus pool, taking
//! or donating pool fees, and adjusting a miner's balance.

pub(crate) mod opening;
pub(crate) mod pool_fees;
pub(crate) mod reclaim;
pub(crate) mod refund;
pub(crate) mod reversal;
pub(crate) mod waits;

use raftpool_proto::command::{Account, MoveFunds, NotificationEvent, SecurityEvent, Settings};
use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounting::accounts::{account_name, is_external};
use crate::accounting::audits::audit;
use crate::accounting::check::{check_address, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::journal::{Subject, remaining_supply_atomic};
use crate::accounting::miners::OpenMiner;
use crate::accounting::recovery;
use crate::accounting::spendable::is_own;
use crate::payments::{incentives, undo};
use crate::recipients::events::announce;
use crate::recipients::outbox::kinds::security_payload;
use crate::storage::coin::Currency;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Applies a `MoveFunds` command. The ledger cannot see the wallet, so the proposer must check a
/// deposit against it.
pub(crate) fn move_funds(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &MoveFunds,
) -> Result<Outcome, CommandError> {
    take_number(draft, command.number)?;
    let (from, to) = (command.from(), command.to());
    // Logs from before version 4 may contain correction transfers, which were rejected.
    let is_allowed = is_ordinary_route(from, to)
        || is_correction_route(from, to) && draft.has_rule(Rule::Corrections)?
        || to == Account::Reconciled && spends_bought(draft, from)?;
    if !is_allowed {
        return Err(invalid("from", ROUTES).into());
    }
    if from == Account::Bonus {
        incentives::bonus::check_uncommitted(draft, settings)?;
    }
    if to != Account::Reconciled && spends_bought(draft, from)? {
        check_reconciled(draft)?;
        check_spendable(draft, command)?;
    } else if spends_own_funds(command) && draft.has_rule(Rule::MissingFunds)? {
        check_spendable(draft, command)?;
    }
    if command.amount_atomic == 0 {
        return Err(invalid("amount_atomic", "must be above 0").into());
    }
    check_reason(&command.reason)?;
    draft.begin_entry(EntryKind::FundsMoved, Subject::Pool, &command.reason);
    if to == Account::Mature && command.miner == settings.pool_address {
        let problem = "must not be the pool's own address, which cannot be paid";
        return Err(invalid("miner", problem).into());
    }
    waits::debit(draft, command, None)?;
    transfer(draft, command)?;
    let change = row::audit::Change::FundsMoved(command.clone());
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Rejects a numbered move that has been applied already.
fn take_number(draft: &mut Draft<'_>, number: u64) -> Result<(), CommandError> {
    if number == 0 {
        return Ok(());
    }
    if draft.view().next_move_number()? != Some(number) {
        let problem = "this move or another one was made in the meantime: check the audit log";
        return Err(invalid("number", problem).into());
    }
    draft.change(key::fee_payments(), |payments| {
        payments.moves = number;
        Ok(())
    })
}

impl LedgerView<'_> {
    /// Returns the number that the next numbered move must carry, or `None` before
    /// [`Rule::NumberedMoves`].
    pub fn next_move_number(&self) -> ViewResult<Option<u64>> {
        let moves = self.load(key::fee_payments())?.unwrap_or_default().moves;
        Ok(self.has_rule(Rule::NumberedMoves)?.then(|| moves.saturating_add(1)))
    }
}

/// Returns whether bought coins are being moved under the rules that make them cover a restore's
/// losses.
fn spends_bought(draft: &Draft<'_>, from: Account) -> Result<bool, CommandError> {
    Ok(from == Account::Bought && draft.has_rule(Rule::BoughtCoinsCover)?)
}

/// A restored ledger may lack a withdrawal of its bought coins (guarantee P4).
fn check_reconciled(draft: &Draft<'_>) -> Result<(), CommandError> {
    if draft.view().must_reconcile_payouts()? {
        let problem = "cannot be taken from bought coins until the restored ledger is reconciled";
        return Err(invalid("amount_atomic", problem).into());
    }
    Ok(())
}

pub(super) fn spends_own_funds(command: &MoveFunds) -> bool {
    command.to() == Account::Mature && is_own(command.from())
}

/// Rejects an amount that the account holds, but that may have left the wallet (guarantee P4).
pub(super) fn check_spendable(
    draft: &mut Draft<'_>,
    command: &MoveFunds,
) -> Result<(), CommandError> {
    let mut spendable_atomic = draft.spendable_atomic(command.from())?;
    if command.to() == Account::Mature && draft.has_rule(Rule::CashOnly)? {
        // The part that repays the miner's debt needs no coins, so a debt can be written off.
        check_address(draft, "miner", &command.miner)?;
        let debt_atomic = draft.get_or_default(&key::miner(&command.miner))?.debt_atomic;
        spendable_atomic = spendable_atomic.saturating_add(debt_atomic);
    }
    if spendable_atomic < command.amount_atomic.min(draft.account(command.from())?) {
        let problem = format!(
            "must be at most {}: the rest is retained until `reconciled` is covered and missing \
             funds are recorded, and for miners' debts",
            draft.coin.currency.amount(spendable_atomic)
        );
        return Err(invalid("amount_atomic", problem).into());
    }
    Ok(())
}

/// Performs a transfer if the balances allow it, without checking the route.
pub(super) fn transfer(draft: &mut Draft<'_>, command: &MoveFunds) -> Result<(), CommandError> {
    let from = command.from();
    let to = command.to();
    let amount_atomic = command.amount_atomic;
    let currency = draft.coin.currency;
    let check = |account, held_atomic| check_amount(account, held_atomic, amount_atomic, currency);
    if is_external(to) {
        check(to, draft.account(to)?)?;
    }
    match from {
        Account::Mature => {}
        from if is_external(from) => check(from, remaining_supply_atomic(draft)?)?,
        from => check(from, draft.account(from)?)?,
    }
    if ![from, to].contains(&Account::Mature) {
        if !command.miner.is_empty() {
            return Err(invalid(
                "miner",
                "must be empty unless funds are moved to or from a miner",
            )
            .into());
        }
        return draft.transfer(from, to, amount_atomic);
    }
    check_address(draft, "miner", &command.miner)?;
    if to == Account::Mature {
        let mut open = draft.open_miner(&command.miner)?;
        draft.transfer_for(&mut open, from, to, amount_atomic)?;
        // A restored ledger may have lost a withdrawal of the same coins.
        if spends_bought(draft, from)? {
            recovery::offset(draft, &mut open, amount_atomic)?;
        }
        return draft.close_miner(open);
    }
    let Some(miner) = draft.get(&key::miner(&command.miner))? else {
        return Err(Rejection::UnknownMiner(command.miner.clone()).into());
    };
    let open = draft.open_miner(&command.miner)?;
    if !command.allows_debt {
        if draft.has_rule(Rule::UndonePayments)? {
            undo::check_debit(draft, &open, amount_atomic)?;
        } else {
            check(from, miner.balance_atomic)?;
        }
    }
    debit(draft, open, to, amount_atomic)
}

/// Takes earnings back from a miner, moved funds first, and notifies the address's followers. Any
/// shortfall in the balance becomes debt, which stops the payments that have not left.
pub(crate) fn debit(
    draft: &mut Draft<'_>,
    mut open: OpenMiner,
    to: Account,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    let earned_atomic = open.miner.earned_atomic;
    if amount_atomic > earned_atomic {
        let problem = format!(
            "exceeds the total earnings of {} ({})",
            open.address,
            draft.coin.currency.amount(earned_atomic)
        );
        return Err(invalid("amount_atomic", problem).into());
    }
    undo::record_debit(draft, &mut open, amount_atomic)?;
    draft.lend_up_to(&mut open, amount_atomic)?;
    draft.transfer_for(&mut open, Account::Mature, to, amount_atomic)?;
    open.miner.moved_atomic = open.miner.moved_atomic.saturating_sub(amount_atomic);
    if amount_atomic > 0 && draft.has_rule(Rule::DebitNotification)? {
        let event = NotificationEvent {
            miner: open.address.clone(),
            amount_atomic,
            ..security_payload(SecurityEvent::BalanceDebited)
        };
        announce(draft, event)?;
    }
    draft.close_miner(open)
}

pub(crate) fn involves_bonus_pool(command: &MoveFunds) -> bool {
    [command.from(), command.to()].contains(&Account::Bonus)
}

pub(crate) fn moves_bought_coins(command: &MoveFunds) -> bool {
    command.from() == Account::Bought
}

/// Returns whether the transfer is a correction, which requires command version 4.
pub(crate) fn is_correction(command: &MoveFunds) -> bool {
    command.allows_debt || is_correction_route(command.from(), command.to())
}

const ROUTES: &str = "unsupported route; funds can be moved from deposits to the reserve; from the \
    reserve to PPS and FPPS fees; from fees to the reserve, donations or a miner; from rounding to \
    the reserve or a miner; from donations to a miner; from deposits, fees or rounding to the \
    bonus pool; from bought coins to a miner, fees or the reserve; and from the bonus pool to PPLNS \
    fees or the reserve. Corrections can move funds \
    between a miner and any of these accounts, and from these accounts to deposits or reconciled";

fn is_fee(account: Account) -> bool {
    use Account as A;
    matches!(account, A::FeesPplns | A::FeesSolo | A::FeesPps | A::FeesFpps)
}

fn is_ordinary_route(from: Account, to: Account) -> bool {
    use Account as A;
    match (from, to) {
        (A::Deposits | A::Rounding, A::Reserve | A::Bonus) => true,
        (A::Bonus, to) => matches!(to, A::FeesPplns | A::Reserve),
        (A::Bought, to) => is_fee(to) || matches!(to, A::Mature | A::Reserve),
        (A::Reserve, to) => matches!(to, A::FeesPps | A::FeesFpps),
        (A::Rounding | A::Donations, A::Mature) => true,
        (from, A::Reserve | A::Mature | A::Donations | A::Bonus) => is_fee(from),
        _ => false,
    }
}

fn is_correction_route(from: Account, to: Account) -> bool {
    use Account as A;
    let is_pool_account = |account| {
        is_fee(account) || matches!(account, A::Reserve | A::Bonus | A::Rounding | A::Donations)
    };
    match (from, to) {
        (A::Mature, to) => is_pool_account(to) || to == A::Deposits,
        (A::Deposits | A::Reserve | A::Bonus, A::Mature) | (A::Deposits, A::Reconciled) => true,
        (from, A::Deposits | A::Reconciled) => is_pool_account(from),
        _ => false,
    }
}

pub(super) fn check_amount(
    account: Account,
    held_atomic: u64,
    amount_atomic: u64,
    currency: Currency,
) -> Result<(), Rejection> {
    if amount_atomic <= held_atomic {
        return Ok(());
    }
    Err(Rejection::InsufficientFunds { account: account_name(account), held_atomic, currency })
}
