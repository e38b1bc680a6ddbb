//! Manual transfers between accounts: funding or drawing on the reserve and the bonus pool, taking
//! or donating pool fees, and adjusting a miner's balance.

use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounts::{account_name, is_outer};
use crate::arithmetic::take;
use crate::audits::audit;
use crate::check::{check_address, check_reason, invalid};
use crate::coin::Currency;
use crate::command::{Account, Fact, MoveFunds, SecurityEvent, Settings};
use crate::draft::Draft;
use crate::journal::Subject;
use crate::miners::OpenMiner;
use crate::notices::events::announce;
use crate::payouts::recovery;
use crate::stop::Stop;
use crate::users::policy;
use crate::version::known::WALLET_VERSION;
use crate::version::{has_corrections, is_finalized};
use crate::{ACCESS_VERSION, Outcome, Rejection, incentives, key};

/// Applies a `MoveFunds` command. The ledger cannot see the wallet, so the proposer must check a
/// deposit against it.
pub(crate) fn move_funds(
    books: &mut Draft<'_>,
    settings: &Settings,
    command: &MoveFunds,
) -> Result<Outcome, Stop> {
    let (from, to) = (command.from(), command.to());
    // Logs from before version 4 may contain correction transfers, which were rejected.
    let is_allowed = is_ordinary_route(from, to)
        || is_correction_route(from, to) && has_corrections(books)?
        || to == Account::Reconciled && spends_bought(books, from)?;
    if !is_allowed {
        return Err(invalid("from", ROUTES).into());
    }
    if from == Account::Bonus {
        incentives::bonus::check_free(books, settings)?;
    }
    if to != Account::Reconciled && spends_bought(books, from)? {
        check_not_retained(books, command.amount_atomic)?;
    }
    if command.amount_atomic == 0 {
        return Err(invalid("amount_atomic", "must be above 0").into());
    }
    check_reason(&command.reason)?;
    books.begin_entry(EntryKind::FundsMoved, Subject::Pool, &command.reason);
    if to == Account::Mature && command.miner == settings.pool_address {
        let problem = "must not be the pool's own address, which cannot be paid";
        return Err(invalid("miner", problem).into());
    }
    transfer(books, command)?;
    let change = row::audit::Change::FundsMoved(command.clone());
    audit(books, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Returns whether bought coins are being moved under the rules that make them cover a restore's
/// losses.
fn spends_bought(ledger: &Draft<'_>, from: Account) -> Result<bool, Stop> {
    Ok(from == Account::Bought && is_finalized(ledger, WALLET_VERSION)?)
}

/// Bought coins that match an uncovered `reconciled` balance may already have left the wallet
/// (guarantee P4).
fn check_not_retained(ledger: &mut Draft<'_>, amount_atomic: u64) -> Result<(), Stop> {
    if ledger.view().must_reconcile_payouts()? {
        let problem = "cannot be taken from bought coins until the restored ledger is reconciled";
        return Err(invalid("amount_atomic", problem).into());
    }
    let held_atomic = ledger.account(Account::Bought)?;
    let retained_atomic = held_atomic.min(ledger.account(Account::Reconciled)?);
    let available_atomic = held_atomic - retained_atomic;
    if retained_atomic > 0 && amount_atomic > available_atomic {
        let currency = ledger.coin.currency;
        let problem = format!(
            "must be at most {}: {} of the bought coins is retained until `reconciled` is covered",
            currency.amount(available_atomic),
            currency.amount(retained_atomic)
        );
        return Err(invalid("amount_atomic", problem).into());
    }
    Ok(())
}

/// Performs a transfer if the balances allow it, without checking the route.
pub(super) fn transfer(books: &mut Draft<'_>, command: &MoveFunds) -> Result<(), Stop> {
    let (from, to, amount_atomic) = (command.from(), command.to(), command.amount_atomic);
    let currency = books.coin.currency;
    let check = |account, held_atomic| check_amount(account, held_atomic, amount_atomic, currency);
    if is_outer(to) {
        check(to, books.account(to)?)?;
    }
    match from {
        Account::Mature => {}
        from if is_outer(from) => check(from, room_atomic(books)?)?,
        from => check(from, books.account(from)?)?,
    }
    if ![from, to].contains(&Account::Mature) {
        if !command.miner.is_empty() {
            return Err(invalid(
                "miner",
                "must be empty unless funds are moved to or from a miner",
            )
            .into());
        }
        return books.transfer(from, to, amount_atomic);
    }
    check_address(books, "miner", &command.miner)?;
    if to == Account::Mature {
        let mut open = books.open_miner(&command.miner)?;
        books.transfer_of(&mut open, from, to, amount_atomic)?;
        // A restored ledger may have lost a withdrawal of the same coins.
        if spends_bought(books, from)? {
            recovery::offset(books, &mut open, amount_atomic)?;
        }
        return books.close_miner(open);
    }
    let Some(miner) = books.get(&key::miner(&command.miner))? else {
        return Err(Rejection::UnknownMiner(command.miner.clone()).into());
    };
    if !command.allows_debt {
        check(from, miner.balance_atomic)?;
    }
    let open = books.open_miner(&command.miner)?;
    debit(books, open, to, amount_atomic)
}

/// Takes earnings back from a miner, moved funds first, and notifies the address's followers. Any
/// shortfall in the balance becomes debt.
pub(crate) fn debit(
    books: &mut Draft<'_>,
    mut open: OpenMiner,
    to: Account,
    amount_atomic: u64,
) -> Result<(), Stop> {
    let earned_atomic = open.miner.earned_atomic;
    if amount_atomic > earned_atomic {
        let problem = format!(
            "exceeds the total earnings of {} ({})",
            open.address,
            books.coin.currency.amount(earned_atomic)
        );
        return Err(invalid("amount_atomic", problem).into());
    }
    books.lend_up_to(&mut open, amount_atomic)?;
    books.transfer_of(&mut open, Account::Mature, to, amount_atomic)?;
    open.miner.moved_atomic = open.miner.moved_atomic.saturating_sub(amount_atomic);
    if amount_atomic > 0 && is_finalized(books, ACCESS_VERSION)? {
        let fact = Fact {
            miner: open.address.clone(),
            amount_atomic,
            ..policy::fact(SecurityEvent::BalanceDebited)
        };
        announce(books, fact)?;
    }
    books.close_miner(open)
}

pub(crate) fn is_of_pot(command: &MoveFunds) -> bool {
    [command.from(), command.to()].contains(&Account::Bonus)
}

pub(crate) fn is_of_purchases(command: &MoveFunds) -> bool {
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
    let is_of_pool = |account| {
        is_fee(account) || matches!(account, A::Reserve | A::Bonus | A::Rounding | A::Donations)
    };
    match (from, to) {
        (A::Mature, to) => is_of_pool(to) || to == A::Deposits,
        (A::Deposits | A::Reserve | A::Bonus, A::Mature) | (A::Deposits, A::Reconciled) => true,
        (from, A::Deposits | A::Reconciled) => is_of_pool(from),
        _ => false,
    }
}

/// Returns the coin's maximum supply minus the total inflow.
pub(crate) fn room_atomic(books: &mut Draft<'_>) -> Result<u64, Stop> {
    let mut room = books.coin.supply_max_atomic;
    for outer in [Account::Income, Account::Deposits, Account::Reconciled] {
        room = take(room, books.account(outer)?, "maximum supply minus total inflow")?;
    }
    Ok(room)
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
