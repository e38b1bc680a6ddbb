//! Computes the changes of an import, and checks them against the ledger and the wallet.

use std::collections::HashMap;
use std::fmt::Write;

use anyhow::ensure;
use raftpool_api::dto::import::{ImportWallet, OpeningBalances, PastRecipient};

use super::Decision;
use super::rows::{Balance, format_list};
use crate::coins::Recipient;
use crate::formatting::pluralize;
use crate::pool_coin::PoolCoin;

/// A pool pays a balance minus its withdrawal fee, which is assumed to be at most 2 % or 0.01
/// coins, whichever is larger.
const FEE_DIVISOR: u128 = 50;
const FEES_PER_COIN: u64 = 100;

#[derive(Default)]
pub(super) struct Plan {
    is_undo: bool,
    coin: PoolCoin,
    /// The balances to credit, or to revert with `--undo`.
    pub(super) new: Vec<Balance>,
    /// Number of addresses that are already in the desired state.
    unchanged: usize,
    /// Addresses that were already imported with a different amount.
    conflicts: Vec<String>,
    /// Balances that the wallet may already have paid.
    suspects: Vec<String>,
    suspect_atomic: u128,
    /// Number of wallet transactions that cannot be compared with the balances.
    unexplained_transactions: u64,
    pool_threshold_atomic: u128,
    /// `None` if the wallet was not checked.
    surplus_atomic: Option<u128>,
}

impl Plan {
    pub(super) fn new(is_undo: bool, coin: PoolCoin) -> Self {
        Self { is_undo, coin, ..Self::default() }
    }

    /// Adds a batch of rows, comparing each with the opening balance that the ledger has for its
    /// address.
    pub(super) fn add(&mut self, batch: &[Balance], ledger: &OpeningBalances) {
        let coin = &self.coin;
        self.pool_threshold_atomic = ledger.pool_threshold_atomic.0;
        for (balance, known) in batch.iter().zip(&ledger.amounts_atomic) {
            let known = known.map(|known| u64::try_from(known.0).unwrap_or(u64::MAX));
            match (self.is_undo, known) {
                (true, Some(amount_atomic)) => {
                    self.new.push(Balance { amount_atomic, ..balance.clone() })
                }
                (true, None) => self.unchanged += 1,
                (false, Some(known)) if known == balance.amount_atomic => self.unchanged += 1,
                (false, None | Some(0)) => self.new.push(balance.clone()),
                (false, Some(known)) => self.conflicts.push(format!(
                    "{}: {} was imported, the file has {}",
                    balance.address,
                    coin.amount(known),
                    coin.amount(balance.amount_atomic)
                )),
            }
        }
    }

    /// Finds the balances that the wallet may already have paid. If one is skipped, its threshold
    /// is still imported.
    pub(super) fn compare_with_wallet(
        &mut self,
        wallet: &ImportWallet,
        decision: Option<Decision>,
    ) {
        self.surplus_atomic = Some(wallet.surplus_atomic.0);
        self.unexplained_transactions = wallet.history.unexplained_transactions;
        let coin = &self.coin;
        let recipients = wallet.history.recipients.iter().map(|sent| {
            let (address, data) = (sent.address.clone(), sent.data.clone());
            (Recipient { address, data }, sent)
        });
        let recipients: HashMap<_, _> = recipients.collect();
        for balance in &mut self.new {
            let recipient = recipients.get(&balance.recipient);
            let Some(evidence) = recipient.and_then(|it| evidence_of_payment(balance, it, coin))
            else {
                continue;
            };
            let (address, amount) = (balance.address.as_str(), coin.amount(balance.amount_atomic));
            self.suspects.push(format!("{address}: balance {amount}; {evidence}"));
            self.suspect_atomic += u128::from(balance.amount_atomic);
            if decision == Some(Decision::Skip) {
                balance.amount_atomic = 0;
            }
        }
    }

    pub(super) fn new_atomic(&self) -> u128 {
        let amounts = self.new.iter().map(|it| u128::from(it.amount_atomic));
        amounts.sum()
    }

    pub(super) fn preview(&self) -> String {
        let coin = &self.coin;
        let mut text = String::new();
        let mut line = |name: &str, value: String| {
            let _ = writeln!(text, "{name:<24}{value}");
        };
        let (changed, unchanged) = match self.is_undo {
            true => ("Addresses to take back", "Not imported"),
            false => ("Addresses to import", "Already imported"),
        };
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

    /// Fails with instructions if the operator must resolve a problem before the import.
    pub(super) fn check(&self, already_paid: Option<Decision>) -> anyhow::Result<()> {
        ensure!(
            self.conflicts.is_empty(),
            "these addresses already have a different opening balance; correct them with \
             `raftpool miner adjust` and leave them out, or take the import back with --undo:{}",
            format_list(&self.conflicts)
        );
        ensure!(
            self.suspects.is_empty() || already_paid.is_some(),
            "some balances may have been paid already; check the transactions listed above, then \
             pass --already-paid skip or --already-paid import"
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

/// Returns evidence that the wallet has already paid this balance, if any.
///
/// Other pools reduce a balance only after the wallet has responded, so a lost response leaves a
/// paid balance in their database.
fn evidence_of_payment(balance: &Balance, sent: &PastRecipient, coin: &PoolCoin) -> Option<String> {
    let (amount_atomic, last_atomic) = (u128::from(balance.amount_atomic), sent.last_atomic.0);
    if amount_atomic == 0 {
        return None;
    }
    let last = format!("{} in {}", coin.amount(last_atomic), sent.last_tx_hash);
    if let Some(paid_atomic) = balance.paid_atomic
        && sent.total_atomic.0 > u128::from(paid_atomic)
    {
        let (total, paid) = (coin.amount(sent.total_atomic), coin.amount(paid_atomic));
        return Some(format!(
            "the wallet sent {total} but only {paid} is recorded as paid; last {last}"
        ));
    }
    let flat_fee_atomic = u128::from(coin.currency.one_atomic() / FEES_PER_COIN);
    let fee_atomic = (amount_atomic / FEE_DIVISOR).max(flat_fee_atomic);
    let is_match = (last_atomic..=last_atomic + fee_atomic).contains(&amount_atomic);
    is_match.then(|| format!("the wallet last sent {last}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINER: &str = "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca";

    #[test]
    fn balance_is_suspect_if_it_matches_last_transfer_or_unrecorded_payment() {
        let is_suspect = |amount_atomic: u64, paid_atomic, total: u64, last: u64| {
            let balance = Balance {
                address: MINER.into(),
                recipient: Recipient::plain(MINER),
                amount_atomic,
                threshold_atomic: 0,
                paid_atomic,
            };
            let sent = PastRecipient {
                address: MINER.into(),
                data: None,
                total_atomic: total.into(),
                last_atomic: last.into(),
                last_tx_hash: "ab".into(),
            };
            evidence_of_payment(&balance, &sent, &PoolCoin::default()).is_some()
        };
        let coin = 100_000_000;
        assert!(is_suspect(coin, None, coin, coin));
        assert!(is_suspect(coin, None, 5 * coin, coin - 50_000), "less a fee");
        assert!(!is_suspect(coin / 2, None, coin, coin), "earned since");
        assert!(!is_suspect(2 * coin, None, coin, coin), "earned since");
        assert!(is_suspect(2 * coin, Some(0), coin, coin), "not recorded");
        assert!(!is_suspect(2 * coin, Some(coin + 50_000), coin, coin));
        assert!(!is_suspect(0, Some(0), coin, coin), "nothing to pay twice");
    }
}
