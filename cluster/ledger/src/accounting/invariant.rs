//! The ledger's invariants, and the checks that run on every command, including in release builds.
//!
//! These checks are cheap because they compare running totals; [`crate::verify()`] recomputes those
//! totals from individual records.

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;

use crate::accounting::accounts::is_external;
use crate::storage::coin::CoinParams;
use crate::storage::error::{ApplyError, CommandError, EntryContext};
use crate::storage::key;
use crate::storage::record::load;
use crate::storage::state::StateRead;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Invariant {
    /// Identifier in logs, metrics and the registry.
    pub id: &'static str,
    pub statement: &'static str,
    /// Whether a violation stops the node. Other violations are found only by a full scan.
    pub fatal: bool,
}

pub const INVARIANTS: &[Invariant] = &[
    Invariant {
        id: "L1",
        statement: "all accounts sum to zero, and so does every journal entry",
        fatal: true,
    },
    Invariant {
        id: "L2",
        statement: "no account has the wrong sign, and total inflow does not exceed the maximum \
            supply",
        fatal: true,
    },
    Invariant {
        id: "L3",
        statement: "the log index increases with every command, and ledger time decreases only by \
            a rewind",
        fatal: true,
    },
    Invariant {
        id: "L4",
        statement: "a settled block's amount equals its fee + the reserve's portion + the miners' \
            rewards + a remainder",
        fatal: true,
    },
    Invariant {
        id: "L5",
        statement: "the in-flight amount equals the open payouts' debits from balances, the fee \
            budget equals their debits from the pool's fees, and the amounts selling and sold equal \
            the open and the paid sales",
        fatal: true,
    },
    Invariant {
        id: "L6",
        statement: "a transaction belongs to one payout, all variants of a payout use the same \
            nonce, and no two open payouts share an input",
        fatal: true,
    },
    Invariant {
        id: "L7",
        statement: "a miner's earnings = balance + in flight + paid + network fees + selling + \
            sold - debt",
        fatal: true,
    },
    Invariant {
        id: "L8",
        statement: "the window's total = the sum of its entries = the sum over its miners",
        fatal: true,
    },
    Invariant {
        id: "L9",
        statement: "the frozen weights of a block sum to their frozen total",
        fatal: true,
    },
    Invariant {
        id: "L10",
        statement: "every index entry points to its record, and every count is correct",
        fatal: false,
    },
    Invariant {
        id: "L11",
        statement: "the journal and its summaries sum to the account balances of the pool and of \
            every miner",
        fatal: true,
    },
    Invariant {
        id: "L12",
        statement: "the finalized command version is supported by this binary and never decreases",
        fatal: true,
    },
    Invariant {
        id: "L13",
        statement: "the incentives account holds exactly the amount set aside for miners and \
            referrers",
        fatal: false,
    },
    Invariant {
        id: "L14",
        statement: "each credit and bonus matches its record and appears in the journal exactly \
            once",
        fatal: false,
    },
];

pub(crate) fn broken(id: &'static str, detail: String) -> ApplyError {
    ApplyError::InvariantBroken { id, detail }
}

/// Checks L3 before a command is applied.
pub(crate) fn check_order(head: &row::Head, entry: EntryContext) -> Result<(), ApplyError> {
    if entry.index > head.index {
        return Ok(());
    }
    Err(broken("L3", format!("entry {} follows entry {}", entry.index, head.index)))
}

/// Checks L1, L2, L5 and L8 on the running totals after a command is applied.
pub(crate) fn check_totals(state: &dyn StateRead, coin: &CoinParams) -> Result<(), ApplyError> {
    let accounts = load(state, &key::accounts())?.unwrap_or_default();
    if let Some((id, detail)) = find_imbalance(&accounts, coin) {
        return Err(broken(id, detail));
    }
    let payouts = load(state, &key::payout_head())?.unwrap_or_default();
    let in_flight = amount(&accounts, Account::InFlight);
    if in_flight != i128::from(payouts.open_debit_atomic) {
        let open = payouts.open_debit_atomic;
        let detail = format!("{in_flight} in flight, {open} in the open payout");
        return Err(broken("L5", detail));
    }
    let budget = amount(&accounts, Account::FeeBudget);
    if budget != i128::from(payouts.open_fee_budget_atomic) {
        let open = payouts.open_fee_budget_atomic;
        let detail = format!("fee budget {budget}, {open} in the open payout");
        return Err(broken("L5", detail));
    }
    check_sales(state, &accounts)?;
    let window = load(state, &key::window())?.unwrap_or_default();
    if (window.first_entry == window.next_entry) != window.total_score.is_empty() {
        let first = window.first_entry;
        let next = window.next_entry;
        return Err(broken("L8", format!("entries {first} to {next} do not match the total")));
    }
    Ok(())
}

/// Checks L5 for sales. The sales head is not read if the ledger has never had a sale.
fn check_sales(state: &dyn StateRead, accounts: &row::Accounts) -> Result<(), ApplyError> {
    let open = if accounts.amounts.contains_key(&i32::from(Account::Selling)) {
        load(state, &key::sales_head())?.unwrap_or_default().open_atomic
    } else {
        0
    };
    let [selling, sold, exchanged] =
        [Account::Selling, Account::Sold, Account::Exchanged].map(|it| amount(accounts, it));
    if selling == i128::from(open) && sold == -exchanged {
        return Ok(());
    }
    let detail =
        format!("{selling} selling, {open} in open sales, {sold} sold, {exchanged} exchanged");
    Err(broken("L5", detail))
}

/// Returns the signed balance of an account.
pub(crate) fn amount(accounts: &row::Accounts, account: Account) -> i128 {
    let amount = accounts.amounts.get(&account.into());
    amount.copied().unwrap_or_default().into()
}

/// Returns the violated invariant and a description if the accounts do not balance.
pub(crate) fn find_imbalance(
    accounts: &row::Accounts,
    coin: &CoinParams,
) -> Option<(&'static str, String)> {
    let sum: i128 = accounts.amounts.values().copied().map(i128::from).sum();
    if sum != 0 {
        return Some(("L1", format!("the sum of all accounts is {sum}")));
    }
    for (number, amount) in &accounts.amounts {
        let account = Account::try_from(*number).unwrap_or_default();
        let is_wrong = match account {
            Account::Unspecified => true,
            account if is_external(account) => *amount > 0,
            _ => *amount < 0,
        };
        if is_wrong {
            return Some(("L2", format!("account {account:?} ({number}) holds {amount}")));
        }
    }
    let inflow = [Account::Income, Account::Deposits, Account::Reconciled];
    let inflow: i128 = inflow.map(|external| -amount(accounts, external)).iter().sum();
    (inflow > i128::from(coin.supply_max_atomic))
        .then(|| ("L2", format!("total inflow {inflow} exceeds the maximum supply")))
}

/// Checks L7 after a miner is changed.
pub(crate) fn check_miner(address: &str, miner: &row::Miner) -> Result<(), CommandError> {
    let held = [
        miner.balance_atomic,
        miner.in_flight_atomic,
        miner.paid_atomic,
        miner.network_fees_atomic,
        miner.selling_atomic,
        miner.sold_atomic,
    ];
    let held: u128 = held.into_iter().map(u128::from).sum();
    if u128::from(miner.earned_atomic) + u128::from(miner.debt_atomic) == held {
        return Ok(());
    }
    let earned = miner.earned_atomic;
    Err(broken("L7", format!("{address} earned {earned}, but its accounts hold {held}")).into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_unique() {
        let ids: std::collections::BTreeSet<_> = INVARIANTS.iter().map(|each| each.id).collect();
        assert_eq!(ids.len(), INVARIANTS.len());
    }
}
