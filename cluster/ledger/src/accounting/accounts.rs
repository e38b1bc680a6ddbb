//! The ledger's accounts and their balances.

use raftpool_proto::command::Account;
use raftpool_proto::ledger as row;

use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};

/// Accounts whose balance is a sum over all miners.
pub const MINERS_ACCOUNTS: [Account; 7] = [
    Account::Mature,
    Account::InFlight,
    Account::Paid,
    Account::NetworkFees,
    Account::Debt,
    Account::Selling,
    Account::Sold,
];

pub(crate) const SOURCES: [Account; 4] =
    [Account::FeesPplns, Account::FeesSolo, Account::FeesPps, Account::FeesFpps];

/// Returns whether an account represents a party outside the pool. External balances are never
/// positive, and all others are never negative.
pub(crate) fn is_external(account: Account) -> bool {
    matches!(
        account,
        Account::Income
            | Account::Expected
            | Account::Deposits
            | Account::Reconciled
            | Account::Debt
            | Account::Exchanged
    )
}

/// A snapshot of all account balances. Each atomic unit is in exactly one account (guarantee P4),
/// so the external inflows equal the sum of the other accounts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Accounts {
    /// External: total rewards of settled blocks.
    pub income_atomic: u128,
    /// External: expected rewards of blocks that are not final.
    pub expected_atomic: u128,
    /// External: the operator's deposits into the wallet.
    pub deposits_atomic: u128,
    /// External: the amount by which reconciled payouts exceeded the balances of the restored
    /// ledger.
    pub reconciled_atomic: u128,
    /// External: overpayments to miners that have not been repaid yet.
    pub debt_atomic: u128,
    /// Sum of the miners' balances.
    pub balances_atomic: u128,
    /// Total reserved for payouts that are not final.
    pub in_flight_atomic: u128,
    /// Total transferred by payouts.
    pub paid_atomic: u128,
    /// Network fees of payouts, paid by miners.
    pub network_fees_atomic: u128,
    /// Expected rewards of blocks that are not final, not yet attributed to miners.
    pub immature_atomic: u128,
    /// Rewards of settled blocks that have not been distributed to miners yet.
    pub undistributed_atomic: u128,
    /// Pool fees from PPLNS blocks.
    pub fees_pplns_atomic: u128,
    /// Pool fees from solo blocks.
    pub fees_solo_atomic: u128,
    /// Amount that the pool took from the reserve as PPS fees.
    pub fees_pps_atomic: u128,
    /// Amount that the pool took from the reserve as FPPS fees.
    pub fees_fpps_atomic: u128,
    /// Funds PPS and FPPS earnings.
    pub reserve_atomic: u128,
    /// Remainders of integer divisions.
    pub rounding_atomic: u128,
    /// Fees allocated to donations.
    pub donations_atomic: u128,
    /// The pool's budget for the network fees of open payouts.
    pub fee_budget_atomic: u128,
    /// Network fees of payouts, paid by the pool.
    pub network_fees_pool_atomic: u128,
    /// Fees set aside for incentives until the daily run.
    pub incentives_atomic: u128,
    /// The bonus pool.
    pub bonus_atomic: u128,
    /// Total in open sales.
    pub selling_atomic: u128,
    /// Total that miners have sold to the pool.
    pub sold_atomic: u128,
    /// External: coins that the pool has paid for in fiat.
    pub exchanged_atomic: u128,
    /// Coins that the pool has bought and not withdrawn.
    pub bought_atomic: u128,
    /// Funds that left the wallet without paying a miner.
    pub losses_atomic: u128,
}

impl Accounts {
    pub(crate) fn from_row(row: &row::Accounts) -> Self {
        let amount = |account: Account| {
            let amount = row.amounts.get(&account.into());
            amount.map_or(0, |amount| u128::from(amount.unsigned_abs()))
        };
        Self {
            income_atomic: amount(Account::Income),
            expected_atomic: amount(Account::Expected),
            deposits_atomic: amount(Account::Deposits),
            reconciled_atomic: amount(Account::Reconciled),
            debt_atomic: amount(Account::Debt),
            balances_atomic: amount(Account::Mature),
            in_flight_atomic: amount(Account::InFlight),
            paid_atomic: amount(Account::Paid),
            network_fees_atomic: amount(Account::NetworkFees),
            immature_atomic: amount(Account::Immature),
            undistributed_atomic: amount(Account::Undistributed),
            fees_pplns_atomic: amount(Account::FeesPplns),
            fees_solo_atomic: amount(Account::FeesSolo),
            fees_pps_atomic: amount(Account::FeesPps),
            fees_fpps_atomic: amount(Account::FeesFpps),
            reserve_atomic: amount(Account::Reserve),
            rounding_atomic: amount(Account::Rounding),
            donations_atomic: amount(Account::Donations),
            fee_budget_atomic: amount(Account::FeeBudget),
            network_fees_pool_atomic: amount(Account::NetworkFeesPool),
            incentives_atomic: amount(Account::Incentives),
            bonus_atomic: amount(Account::Bonus),
            selling_atomic: amount(Account::Selling),
            sold_atomic: amount(Account::Sold),
            exchanged_atomic: amount(Account::Exchanged),
            bought_atomic: amount(Account::Bought),
            losses_atomic: amount(Account::Losses),
        }
    }

    /// Returns every account with its signed balance. External balances are negative, and the sum
    /// is zero.
    pub fn by_account(&self) -> [(Account, i128); 27] {
        let held = |amount: u128| i128::try_from(amount).unwrap_or(i128::MAX);
        [
            (Account::Income, -held(self.income_atomic)),
            (Account::Expected, -held(self.expected_atomic)),
            (Account::Deposits, -held(self.deposits_atomic)),
            (Account::Reconciled, -held(self.reconciled_atomic)),
            (Account::Mature, held(self.balances_atomic)),
            (Account::InFlight, held(self.in_flight_atomic)),
            (Account::Paid, held(self.paid_atomic)),
            (Account::NetworkFees, held(self.network_fees_atomic)),
            (Account::Immature, held(self.immature_atomic)),
            (Account::Undistributed, held(self.undistributed_atomic)),
            (Account::FeesPplns, held(self.fees_pplns_atomic)),
            (Account::FeesSolo, held(self.fees_solo_atomic)),
            (Account::FeesPps, held(self.fees_pps_atomic)),
            (Account::FeesFpps, held(self.fees_fpps_atomic)),
            (Account::Reserve, held(self.reserve_atomic)),
            (Account::Rounding, held(self.rounding_atomic)),
            (Account::Donations, held(self.donations_atomic)),
            (Account::FeeBudget, held(self.fee_budget_atomic)),
            (Account::NetworkFeesPool, held(self.network_fees_pool_atomic)),
            (Account::Incentives, held(self.incentives_atomic)),
            (Account::Bonus, held(self.bonus_atomic)),
            (Account::Debt, -held(self.debt_atomic)),
            (Account::Selling, held(self.selling_atomic)),
            (Account::Sold, held(self.sold_atomic)),
            (Account::Exchanged, -held(self.exchanged_atomic)),
            (Account::Bought, held(self.bought_atomic)),
            (Account::Losses, held(self.losses_atomic)),
        ]
    }

    /// Returns the pool fees of all schemes.
    pub fn pool_fees_atomic(&self) -> u128 {
        self.fees_pplns_atomic
            + self.fees_solo_atomic
            + self.fees_pps_atomic
            + self.fees_fpps_atomic
    }

    /// Returns the total owed to miners: balances, amounts in flight or in open sales,
    /// undistributed rewards, and funds set aside for incentives.
    pub fn owed_atomic(&self) -> u128 {
        self.balances_atomic
            + self.in_flight_atomic
            + self.selling_atomic
            + self.undistributed_atomic
            + self.incentives_atomic
    }

    /// Returns the wallet balance that the ledger implies, excluding unsettled blocks and before
    /// open payouts execute. Negative while a restored ledger lacks blocks that were paid out.
    pub fn expected_in_wallet_atomic(&self) -> i128 {
        let received = self.income_atomic + self.deposits_atomic;
        let spent = self.paid_atomic
            + self.network_fees_atomic
            + self.network_fees_pool_atomic
            + self.losses_atomic;
        received.cast_signed() - spent.cast_signed()
    }
}

impl LedgerView<'_> {
    pub fn accounts(&self) -> Result<Accounts> {
        let accounts = self.load(key::accounts())?.unwrap_or_default();
        Ok(Accounts::from_row(&accounts))
    }
}

/// Returns all accounts, ordered by number.
pub fn accounts() -> impl Iterator<Item = Account> {
    // Account numbers are far below this bound.
    (1..=i32::from(u8::MAX)).filter_map(|number| Account::try_from(number).ok())
}

/// Inverse of [`account_name`].
pub fn account_by_name(name: &str) -> Option<Account> {
    accounts().find(|account| account_name(*account) == name)
}

/// Returns the name of an account in the API, in exports and on the command line.
pub fn account_name(account: Account) -> &'static str {
    match account {
        Account::Unspecified => "unspecified",
        Account::Income => "income",
        Account::Expected => "expected",
        Account::Deposits => "deposits",
        Account::Reconciled => "reconciled",
        Account::Debt => "debt",
        Account::Mature => "mature",
        Account::InFlight => "in_flight",
        Account::Paid => "paid",
        Account::NetworkFees => "network_fees",
        Account::Immature => "immature",
        Account::Undistributed => "undistributed",
        Account::FeesPplns => "fees_pplns",
        Account::FeesSolo => "fees_solo",
        Account::FeesPps => "fees_pps",
        Account::FeesFpps => "fees_fpps",
        Account::Reserve => "reserve",
        Account::Rounding => "rounding",
        Account::Donations => "donations",
        Account::FeeBudget => "fee_budget",
        Account::NetworkFeesPool => "network_fees_pool",
        Account::Incentives => "incentives",
        Account::Bonus => "bonus",
        Account::Selling => "selling",
        Account::Sold => "sold",
        Account::Exchanged => "exchanged",
        Account::Bought => "bought",
        Account::Losses => "losses",
    }
}
