//! Computes the changes of an import, and checks them against the ledger and the wallet.

use std::collections::{HashMap, HashSet};
use std::fmt::Write;

use anyhow::ensure;
use raftpool_api::finance::import::{ImportWallet, OpeningBalances};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::coins::Recipient;
use raftpool_server::terminal::formatting::pluralize;

use super::AlreadyPaid;
use super::already_paid::evidence_of_payment;
use super::amounts::atomic_units_advice;
use super::rows::{Balance, format_list};

/// A whole number of coins from which a value is more likely to be in atomic units.
const IMPLAUSIBLE_COINS: u64 = 100_000;

#[derive(Default)]
pub(super) struct Plan {
    is_undo: bool,
    coin: PoolCoin,
    ignored_columns: Vec<String>,
    /// The balances to credit, or to revert with `--undo`.
    pub(super) new: Vec<Balance>,
    /// Number of addresses that are already in the desired state.
    unchanged: usize,
    /// The addresses of `new` whose opening balance in the ledger is zero.
    zeroed: HashSet<String>,
    /// Balances that were already imported with a different amount, each with that amount.
    conflicts: Vec<(Balance, u64)>,
    /// Balances that the wallet may already have paid.
    suspects: Vec<String>,
    /// The part of those balances that appears to be paid.
    suspect_atomic: u128,
    /// Number of wallet transactions that cannot be compared with the balances.
    unexplained_transactions: u64,
    pool_threshold_atomic: u128,
    /// `None` if the wallet was not checked.
    surplus_atomic: Option<u128>,
}

impl Plan {
    pub(super) fn new(is_undo: bool, coin: PoolCoin, ignored_columns: Vec<String>) -> Self {
        Self { is_undo, coin, ignored_columns, ..Self::default() }
    }

    /// Adds a batch of rows, comparing each with the opening balance that the ledger has for its
    /// address.
    pub(super) fn add(&mut self, batch: &[Balance], ledger: &OpeningBalances) {
        self.pool_threshold_atomic = ledger.pool_threshold_atomic.0;
        for (balance, known) in batch.iter().zip(&ledger.amounts_atomic) {
            let known = known.map(|known| u64::try_from(known.0).unwrap_or(u64::MAX));
            match (self.is_undo, known) {
                // An undo takes back what was imported, whatever the file says.
                (true, Some(amount_atomic)) => {
                    self.new.push(Balance { amount_atomic, ..balance.clone() })
                }
                (true, None) => self.unchanged += 1,
                (false, Some(known)) if known == balance.amount_atomic => self.unchanged += 1,
                (false, None) => self.new.push(balance.clone()),
                // Zero is left by an undo, or by a balance that was skipped.
                (false, Some(0)) => {
                    self.zeroed.insert(balance.address.clone());
                    self.new.push(balance.clone());
                }
                (false, Some(known)) => self.conflicts.push((balance.clone(), known)),
            }
        }
    }

    /// Returns whether the wallet's history can change the plan.
    pub(super) fn needs_wallet(&self, decision: Option<AlreadyPaid>) -> bool {
        let may_be_deducted = decision == Some(AlreadyPaid::Deduct) && !self.conflicts.is_empty();
        !self.new.is_empty() || may_be_deducted
    }

    /// Finds the balances that the wallet may already have paid. If one is skipped, its threshold
    /// is still imported.
    pub(super) fn compare_with_wallet(
        &mut self,
        wallet: &ImportWallet,
        decision: Option<AlreadyPaid>,
    ) {
        self.surplus_atomic = Some(wallet.surplus_atomic.0);
        self.unexplained_transactions = wallet.history.unexplained_transactions;
        let coin = &self.coin;
        let recipients = wallet.history.recipients.iter().map(|sent| {
            let (address, data) = (sent.address.clone(), sent.data.clone());
            (Recipient { address, data }, sent)
        });
        let recipients: HashMap<_, _> = recipients.collect();
        let paid_part = |balance: &Balance| {
            evidence_of_payment(balance, recipients.get(&balance.recipient)?, coin)
        };
        for balance in &mut self.new {
            let Some((paid_atomic, evidence)) = paid_part(balance) else {
                continue;
            };
            let [amount, paid] = [balance.amount_atomic, paid_atomic].map(|it| coin.amount(it));
            let address = &balance.address;
            self.suspects.push(format!("{address}: balance {amount}, paid {paid}; {evidence}"));
            self.suspect_atomic += u128::from(paid_atomic);
            match decision {
                Some(AlreadyPaid::Deduct) => balance.amount_atomic -= paid_atomic,
                Some(AlreadyPaid::Skip) => balance.amount_atomic = 0,
                Some(AlreadyPaid::Import) | None => {}
            }
        }
        // Skipping a balance again changes nothing.
        let planned = self.new.len();
        self.new.retain(|it| it.amount_atomic > 0 || !self.zeroed.contains(&it.address));
        self.unchanged += planned - self.new.len();
        if decision == Some(AlreadyPaid::Deduct) {
            // A repeated command finds the reduced amounts in the ledger.
            let count = self.conflicts.len();
            self.conflicts.retain(|(balance, known)| {
                paid_part(balance).is_none_or(|(paid, _)| balance.amount_atomic - paid != *known)
            });
            self.unchanged += count - self.conflicts.len();
        }
    }

    pub(super) fn new_atomic(&self) -> u128 {
        self.new.iter().map(|it| u128::from(it.amount_atomic)).sum()
    }

    pub(super) fn preview(&self) -> String {
        let coin = &self.coin;
        let mut text = String::new();
        let mut line = |name: &str, value: String| {
            let _ = writeln!(text, "{name:<24}{value}");
        };
        let (changed, unchanged) = if self.is_undo {
            ("Addresses to take back", "Not imported")
        } else {
            ("Addresses to import", "Already imported")
        };
        if !self.ignored_columns.is_empty() {
            line("Ignored columns", self.ignored_columns.join(", "));
        }
        line(changed, self.new.len().to_string());
        line(unchanged, self.unchanged.to_string());
        line("Total", coin.amount(self.new_atomic()));
        if let Some(largest) = self.new.iter().max_by_key(|it| it.amount_atomic) {
            let (amount, address) = (coin.amount(largest.amount_atomic), largest.address.as_str());
            line("Largest", format!("{amount}, {address}"));
        }
        if !self.is_undo {
            let thresholds = self.new.iter().map(|it| u128::from(it.threshold_atomic));
            let (higher, lower): (Vec<_>, Vec<_>) = thresholds
                .filter(|threshold| *threshold > 0)
                .partition(|threshold| *threshold > self.pool_threshold_atomic);
            let (higher, lower, pool) =
                (higher.len(), lower.len(), coin.amount(self.pool_threshold_atomic));
            let value = format!("{higher} above the pool's {pool}; {lower} use the pool's");
            line("Payout thresholds", value);
            for (name, warning) in
                [("Without a threshold", self.threshold_warning()), ("Units", self.unit_warning())]
            {
                if let Some(warning) = warning {
                    line(name, warning);
                }
            }
        }
        if let Some(surplus_atomic) = self.surplus_atomic {
            line("Unassigned in wallet", coin.amount(surplus_atomic));
        }
        if self.unexplained_transactions > 0 {
            let transactions = pluralize(self.unexplained_transactions, "transaction");
            let value = format!(
                "unavailable for {transactions}, whose payees only the sending wallet knows"
            );
            line("Already-paid check", value);
        }
        if !self.suspects.is_empty() {
            let (amount, suspects) =
                (coin.amount(self.suspect_atomic), format_list(&self.suspects));
            line("Possibly already paid", format!("{amount}{suspects}"));
        }
        text
    }

    /// An export lacks the minimums that the old pool applied to everyone, or to all exchanges.
    fn threshold_warning(&self) -> Option<String> {
        let balances = Vec::from_iter(self.new.iter().filter(|it| it.threshold_atomic == 0));
        let due = balances
            .iter()
            .filter(|it| u128::from(it.amount_atomic) >= self.pool_threshold_atomic)
            .count();
        (!balances.is_empty()).then(|| {
            format!(
                "{}, of which {due} already reach the pool's {}\n  if the old pool's minimum was \
                 higher, first run {}\n  if it was higher for exchanges, first put it in their \
                 rows' `threshold` column",
                balances.len(),
                self.coin.amount(self.pool_threshold_atomic),
                self.coin.command("pool set payout_threshold AMOUNT")
            )
        })
    }

    fn unit_warning(&self) -> Option<String> {
        let one_atomic = self.coin.currency.one_atomic();
        let largest = self
            .new
            .iter()
            .flat_map(|it| [it.amount_atomic, it.threshold_atomic, it.paid_atomic.unwrap_or(0)])
            .filter(|atomic| atomic.is_multiple_of(one_atomic))
            .max()?
            / one_atomic;
        let advice = atomic_units_advice(self.coin.currency);
        (largest >= IMPLAUSIBLE_COINS).then(|| format!("`{largest}` {advice}"))
    }

    /// Fails with instructions if the operator must resolve a problem before the import.
    pub(super) fn check(&self, already_paid: Option<AlreadyPaid>) -> anyhow::Result<()> {
        let conflict = |(balance, known): &(Balance, u64)| {
            let [known, new] = [*known, balance.amount_atomic].map(|it| self.coin.amount(it));
            format!("{}: {known} was imported, the file has {new}", balance.address)
        };
        ensure!(
            self.conflicts.is_empty(),
            "these addresses already have a different opening balance; correct them with \
             `raftpool miner adjust` and leave them out, or take the import back with --undo:{}",
            format_list(&Vec::from_iter(self.conflicts.iter().map(conflict)))
        );
        ensure!(
            self.suspects.is_empty() || already_paid.is_some(),
            "some balances may have been paid already; check the transactions listed above, then \
             pass --already-paid with deduct, skip or import"
        );
        let available_atomic = self.surplus_atomic.unwrap_or(u128::MAX);
        let missing_atomic = self.new_atomic().saturating_sub(available_atomic);
        ensure!(
            missing_atomic == 0,
            "the wallet does not cover the balances; send it another {} first",
            self.coin.amount(missing_atomic)
        );
        Ok(())
    }
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;

    pub(crate) const MINER: &str =
        "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";

    /// A thousandth of an XMR.
    pub(crate) const MILLI: u64 = 1_000_000_000;

    pub(crate) fn balance(
        amount_atomic: u64,
        threshold_atomic: u64,
        paid_atomic: Option<u64>,
    ) -> Balance {
        let (address, recipient) = (MINER.into(), Recipient::plain(MINER));
        Balance { address, recipient, amount_atomic, threshold_atomic, paid_atomic }
    }

    fn preview(coin: PoolCoin, balances: &[Balance]) -> String {
        let mut plan = Plan::new(false, coin, Vec::new());
        let amounts_atomic = vec![None; balances.len()];
        plan.add(
            balances,
            &OpeningBalances { amounts_atomic, pool_threshold_atomic: (10 * MILLI).into() },
        );
        plan.preview()
    }

    #[test]
    fn preview_counts_the_miners_whose_minimum_may_fall() {
        let rows = [(50, 500), (30, 0), (9, 0)];
        let rows = rows.map(|(amount, threshold)| balance(amount * MILLI, threshold * MILLI, None));
        let text = preview(PoolCoin::sample(), &rows);
        assert!(text.contains("2, of which 1 already reach the pool's 0.010000000000"), "{text}");
        assert!(!preview(PoolCoin::sample(), &rows[..1]).contains("Without a threshold"));
    }

    #[test]
    fn preview_reports_atomic_units_that_fit_the_supply() {
        for coin in [PoolCoin::default(), PoolCoin::sample()] {
            let one = coin.currency.one_atomic();
            let is_reported = |row| preview(coin.clone(), &[row]).contains("atomic units");
            assert!(is_reported(balance(5_000_000 * one, 0, None)));
            assert!(is_reported(balance(one, 5_000_000 * one, None)));
            assert!(!is_reported(balance(20 * one, 1_000 * one, Some(200_000 * one + 1))));
        }
    }
}
