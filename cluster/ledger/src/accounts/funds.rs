//! Moving money between accounts by an operator's decision: filling the reserve or the pot, taking
//! surplus out of them, taking or giving away the pool's fees.

use raftpool_proto::ledger as row;
use row::EntryKind;

use crate::accounts::account_name;
use crate::arithmetic::take;
use crate::audits::audit;
use crate::check::{check_address, check_reason, invalid};
use crate::command::{Account, MoveFunds, Settings};
use crate::draft::Draft;
use crate::invariant::MAX_SUPPLY_ATOMIC;
use crate::journal::Subject;
use crate::stop::Stop;
use crate::{Outcome, Rejection, incentives};

/// Moves money. What comes from a deposit is in the wallet already, which is compared with what
/// the pool owes before every payout.
pub(crate) fn move_funds(
    books: &mut Draft<'_>,
    settings: &Settings,
    command: &MoveFunds,
) -> Result<Outcome, Stop> {
    let (from, to) = (command.from(), command.to());
    let amount_atomic = command.amount_atomic;
    check_way(from, to)?;
    if from == Account::Bonus {
        incentives::bonus::check_free(books, settings)?;
    }
    if amount_atomic == 0 {
        return Err(invalid("amount_atomic", "must be above 0").into());
    }
    check_reason(&command.reason)?;
    check_amount(books, from, amount_atomic)?;
    books.begin_entry(EntryKind::FundsMoved, Subject::Pool, &command.reason);
    match to {
        Account::Mature => {
            check_address("miner", &command.miner)?;
            if command.miner == settings.pool_address {
                let problem = "must not be the pool's own address, which cannot be paid";
                return Err(invalid("miner", problem).into());
            }
            let mut open = books.open_miner(&command.miner)?;
            books.transfer_of(&mut open, from, to, amount_atomic)?;
            books.close_miner(open)?;
        }
        _ if !command.miner.is_empty() => {
            return Err(invalid("miner", "must be empty unless the money goes to a miner").into());
        }
        _ => books.transfer(from, to, amount_atomic)?,
    }
    let change = row::audit::Change::FundsMoved(command.clone());
    audit(books, &command.reason, change);
    Ok(Outcome::Done)
}

/// Whether the pot of the bonus gives or gets the money.
pub(crate) fn is_of_pot(command: &MoveFunds) -> bool {
    [command.from(), command.to()].contains(&Account::Bonus)
}

fn check_way(from: Account, to: Account) -> Result<(), Rejection> {
    use Account as A;
    let is_fee = |account| {
        matches!(
            account,
            A::FeesPplns | A::FeesSolo | A::FeesPps | A::FeesFpps
        )
    };
    let is_allowed = match (from, to) {
        (A::Deposits | A::Rounding, A::Reserve | A::Bonus) => true,
        (A::Bonus, to) => matches!(to, A::FeesPplns | A::Reserve),
        (A::Reserve, to) => matches!(to, A::FeesPps | A::FeesFpps),
        (A::Rounding | A::Donations, A::Mature) => true,
        (from, to) if is_fee(from) => {
            matches!(to, A::Reserve | A::Mature | A::Donations | A::Bonus)
        }
        _ => false,
    };
    match is_allowed {
        true => Ok(()),
        false => Err(invalid(
            "from",
            "money moves from deposits to the reserve, from the reserve to the fees of PPS and \
             FPPS, from fees to the reserve, donations or a miner, from rounding to the reserve \
             or a miner, and from donations to a miner; to the bonus from deposits, fees and \
             rounding, and from it to the fees of PPLNS or the reserve",
        )),
    }
}

/// What can exist beside what came in already.
pub(crate) fn room_atomic(books: &mut Draft<'_>) -> Result<u64, Stop> {
    let mut room = MAX_SUPPLY_ATOMIC;
    for outer in [Account::Income, Account::Deposits, Account::Reconciled] {
        room = take(room, books.account(outer)?, "supply without what came in")?;
    }
    Ok(room)
}

fn check_amount(books: &mut Draft<'_>, from: Account, amount_atomic: u64) -> Result<(), Stop> {
    let held_atomic = match from {
        Account::Deposits => room_atomic(books)?,
        from => books.account(from)?,
    };
    if amount_atomic <= held_atomic {
        return Ok(());
    }
    Err(Rejection::InsufficientFunds {
        account: account_name(from),
        held_atomic,
    }
    .into())
}
