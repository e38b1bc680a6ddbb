//! Checks the outcome of a history against the chain's transfers and balance.

use super::{DifferenceKind, Network, Pool};

impl<N: Network> Pool<N> {
    /// A wallet's earlier funds are a surplus, which is no reason for an alarm or a pause.
    pub(super) fn check_audit_is_quiet(&mut self) {
        let differences = self.view(|view| view.differences());
        assert!(
            differences.iter().all(|it| it.kind() == DifferenceKind::Surplus),
            "{differences:?}"
        );
        assert_eq!(self.view(|view| view.payouts_paused()), None);
        assert_eq!(self.leader().driver.alarms.list(), []);
    }

    pub(super) fn check_outcome(&self) {
        assert!(self.view(|view| view.verify()).is_empty());
        let transactions = self.network.transactions().split_off(self.past_transactions);
        // Reconciliation splits a fee evenly, which may differ from the split in the lost ledger.
        let slack_atomic: u64 = transactions.iter().map(|it| it.fee_atomic).sum();
        for address in &self.addresses {
            let transfers = transactions.iter().flat_map(|it| &it.transfers);
            let received: u64 = transfers.filter(|it| it.0 == *address).map(|it| it.1).sum();
            let miner = self.miner(address);
            assert_eq!(miner.paid_atomic, received, "charged wrongly: {miner:?}");
            let sales = self.records.sales.iter().filter(|it| it.miner == *address);
            let sold: u64 = sales.map(|sale| sale.amount_atomic).sum();
            let has = received + sold + miner.balance_atomic;
            let earned = self.earned(address);
            assert!(has <= earned, "has {has}, earned {earned}: {miner:?}");
            assert!(miner.debt_atomic <= slack_atomic, "in debt: {miner:?}");
            // The operator may have left some of its own coins in the pool's accounts.
            let is_whole = has + slack_atomic >= earned || *address == self.addresses[0];
            assert!(is_whole, "has {has}, earned {earned}: {miner:?}");
        }
        let accounts = self.view(|view| view.accounts());
        let held = i128::from(self.network.balance_atomic()) - i128::from(self.past_balance_atomic);
        assert_eq!(held, accounts.expected_in_wallet_atomic(), "{accounts:#?}");
        let own = accounts.pool_fees_atomic() + accounts.bought_atomic + accounts.reserve_atomic;
        let needed = accounts.reconciled_atomic + u128::from(self.records.reserve_atomic);
        let is_covered = own + u128::from(slack_atomic) >= needed;
        assert!(is_covered, "the reserve has paid: {accounts:#?}");
    }

    pub(super) fn earned(&self, address: &str) -> u64 {
        let is_operator = address == self.addresses[0];
        let mut earned = self.records.imports.get(address).copied().unwrap_or(0);
        for (income, finder, _) in &self.records.blocks {
            let fee_atomic = income.amount_atomic / 10;
            earned += u64::from(finder == address) * (income.amount_atomic - fee_atomic);
            earned += u64::from(is_operator) * fee_atomic;
        }
        let bought = self.records.sales.iter().map(|sale| sale.amount_atomic);
        earned + u64::from(is_operator) * bought.sum::<u64>()
    }
}
