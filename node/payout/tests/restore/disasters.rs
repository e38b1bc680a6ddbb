//! Deep reorganizations, returning branches, thefts, deposits, a wallet move and restores, in any
//! order (guarantees P3 and P4).
//!
//! The operator acts only on pauses, alarms and the reported differences. The expected amounts come
//! from the chain.

use raftpool_ledger::state::MemoryState;
use raftpool_payout::AlarmKind;

use super::*;

pub(crate) async fn check<N: Network>(also_expected: &[&str]) {
    let expected = [
        "LOST_BLOCK",
        "LOST_PAYOUT",
        "SHORTFALL",
        "SURPLUS",
        "a write-off",
        "a returning branch",
        "a lost payout",
        "a lost move",
    ];
    check_seeds(&[&expected, also_expected].concat(), Pool::<N>::run_disasters).await;
}

struct History<N: Network> {
    backup: MemoryState,
    replaced: Option<N::Branch>,
    /// The guarantee excludes the return of a branch that was dropped before a restore.
    may_return: bool,
    /// No reorganization reaches below the first use of the current wallet.
    first_height: u64,
    has_moved: bool,
    has_restored: bool,
}

impl<N: Network> Pool<N> {
    async fn run_disasters(&mut self) {
        self.done(finalize_at(COMMAND_VERSION, 1));
        self.work(1).await;
        let mut history = History::<N> {
            backup: self.ledger.state(),
            replaced: None,
            may_return: false,
            first_height: self.network.height(),
            has_moved: false,
            has_restored: false,
        };
        for _ in 0..4 {
            for _ in 0..self.below(25) {
                self.event(false).await;
                if self.below(15) == 0 {
                    history.backup = self.ledger.state();
                }
            }
            self.disaster(&mut history).await;
            if self.below(3) > 0 {
                self.recover(&history).await;
            }
        }
        self.recover(&history).await;
        self.check_against_chain(&history);
    }

    async fn disaster(&mut self, history: &mut History<N>) {
        let choice = self.below(10);
        println!("disaster {choice} at height {}", self.network.height());
        match choice {
            0..=1 if let Some(branch) = history.replaced.take_if(|_| history.may_return) => {
                self.situations.insert("a returning branch");
                self.network.switch_to(branch);
            }
            0..=4 => {
                let first = history.first_height;
                let height = first + self.below(self.network.height() + 1 - first);
                let invalidates = self.below(2) == 0;
                history.replaced = Some(self.network.fork(height, invalidates));
                history.may_return = true;
            }
            5..=6 => {
                let percent = 1 + self.below(60);
                self.network.send_away(percent);
            }
            7 if !history.has_moved => self.move_wallet(history).await,
            _ => self.restore(history).await,
        }
    }

    async fn move_wallet(&mut self, history: &mut History<N>) {
        self.recover(history).await;
        self.pause(true, false);
        let swept_atomic = self.network.send_away(100);
        self.network.mine(STABLE_BLOCKS);
        // This reward stays in the former wallet.
        self.find_block(self.addresses[1].clone(), self.coins(1));
        self.switch_wallet().await;
        self.network.receive(swept_atomic);
        history.replaced = None;
        history.first_height = self.network.height();
        history.has_moved = true;
        self.reconcile().await;
    }

    async fn switch_wallet(&mut self) {
        self.acknowledge_deposits();
        let defunct_payout_ids = queries(&self.leader().driver).defunct_payout_ids().await.unwrap();
        self.network.use_wallet(1);
        self.leader = None;
        let chain = self.network.coin().chain;
        self.done(Body::MoveWallet(MoveWallet {
            network: chain.network(),
            pool_address: chain.pool_address().into(),
            defunct_payout_ids,
            reason: "test".into(),
        }));
    }

    async fn restore(&mut self, history: &mut History<N>) {
        self.leader = None;
        self.wait_after_loss();
        self.ledger = Arc::new(MemoryCluster::with_state(history.backup.clone()));
        history.has_restored = true;
        history.may_return = false;
        if !self.params.id.is_default() {
            // Nothing can exclude a transaction whose inputs neither the backup nor the chain shows.
            history.replaced = None;
        }
        let has_lost_move =
            history.has_moved && self.view(|view| view.former_addresses()).is_empty();
        if has_lost_move {
            self.situations.insert("a lost move");
            self.network.use_wallet(0);
        }
        self.restore_and_reconcile().await;
        self.network.restore_wallet(0);
        self.leader = None;
        if has_lost_move {
            self.repeat_lost_credits();
            self.close_open_payouts(usize::MAX);
            self.switch_wallet().await;
            self.reconcile().await;
        }
        self.repeat_lost_credits();
    }

    /// Responds to what the pool reports until everybody is paid and nothing is reported.
    async fn recover(&mut self, history: &History<N>) {
        for _ in 0..60 {
            if let Some(branch) = history.replaced.as_ref().filter(|_| self.below(2) == 0) {
                self.network.rebroadcast(branch);
            }
            self.network.mine(STABLE_BLOCKS);
            self.settle_blocks();
            self.time.advance(1_000);
            self.work(10).await;
            self.acknowledge_deposits();
            if self.view(|view| view.payouts_paused()).is_some() {
                self.reconcile().await;
                self.work(3).await;
                self.close_payout();
                self.pause(false, false);
                continue;
            }
            self.repeat_lost_credits();
            let is_reported = !self.view(|view| view.differences()).is_empty();
            if is_reported {
                self.record_balance().await;
            }
            self.unblock_payouts().await;
            let threshold_atomic = self.coins(1) / 100;
            let is_paid = self.view(|view| view.payable(threshold_atomic, 1)).is_empty()
                && self.view(|view| view.open_payouts()).is_empty();
            self.work(4).await;
            if is_paid && self.view(|view| view.differences()).is_empty() {
                return assert_eq!(self.leader().alarms.list(), []);
            }
        }
        let step = self.leader().driver.step().await;
        let alarms = self.leader().alarms.list();
        panic!("no recovery: {step}, {alarms:?}, {:?}", self.view(|view| view.differences()));
    }

    /// The fake chains deliver a deposit as a block, which the scanner reports.
    fn acknowledge_deposits(&self) {
        for stray in self.view(|view| view.stray_blocks()) {
            let is_mined = self.records.blocks.iter().any(|(it, ..)| it.hash == stray.hash);
            if stray.acknowledgement.is_none() && !(is_mined && self.network.has_block(stray.hash))
            {
                self.done(Body::AcknowledgeBlock(AcknowledgeBlock {
                    hash: stray.hash.to_vec(),
                    reason: "a deposit".into(),
                }));
            }
        }
    }

    async fn record_balance(&mut self) {
        let queries = queries(&self.leader().driver);
        let mut statements = Statements::default();
        for difference in queries.reconciliation().await.unwrap().differences {
            match difference.kind() {
                DifferenceKind::Shortfall => statements.shortfall_atomic = difference.amount_atomic,
                DifferenceKind::Surplus => statements.surplus_atomic = difference.amount_atomic,
                DifferenceKind::Uncovered => {
                    self.network.receive(difference.amount_atomic);
                }
                _ => return self.pause(true, false),
            }
        }
        let found = queries.reconciliation_with(&statements).await.unwrap();
        if let Ok(commands) = found.commands("test")
            && !found.repairs.is_empty()
            && found.spends.is_empty()
        {
            self.situations.extend(found.repairs.iter().map(|it| it.kind().as_str_name()));
            commands.into_iter().for_each(|command| self.done(command));
        }
    }

    async fn unblock_payouts(&mut self) {
        let step = self.leader().driver.step().await.to_string();
        let alarms = Vec::from_iter(self.leader().alarms.list().iter().map(|alarm| alarm.kind));
        let has_nonces = self.params.id.is_default();
        if step.contains("send any small amount") {
            self.situations.insert("a free nonce below a payout");
            self.network.receive(self.coins(1));
            self.network.send_away(1);
        } else if alarms.contains(&AlarmKind::BuildFailing) && !has_nonces && self.below(3) == 0 {
            self.situations.insert("a payout without its inputs");
            self.close_open_payouts(1);
        } else if alarms.contains(&AlarmKind::Insolvent)
            || alarms.contains(&AlarmKind::BuildFailing)
        {
            self.network.receive(self.coins(5));
        }
    }

    fn close_open_payouts(&self, count: usize) {
        self.pause(true, false);
        for payout in self.view(|view| view.open_payouts()).iter().take(count) {
            if payout.variants.is_empty() {
                self.cancel(payout.id);
            } else {
                self.done(abandon_payout(payout.id, "test", true));
            }
        }
    }

    fn check_against_chain(&self, history: &History<N>) {
        assert_eq!(self.view(|view| view.verify()), []);
        let accounts = self.view(|view| view.accounts());
        let held = i128::from(self.network.balance_atomic());
        assert_eq!(held, accounts.expected_in_wallet_atomic(), "{accounts:#?}");
        let transactions = self.network.transactions().split_off(self.past_transactions);
        let slack_atomic: u64 = transactions.iter().map(|it| it.fee_atomic).sum();
        for address in &self.addresses[1..] {
            let transfers = transactions.iter().flat_map(|it| &it.transfers);
            let received: u64 = transfers.filter(|it| it.0 == *address).map(|it| it.1).sum();
            let miner = self.view(|view| view.miner(address)).unwrap_or_default();
            assert_eq!(miner.paid_atomic, received, "charged wrongly: {miner:?}");
            let ever_earned = self.earned(address);
            assert!(received <= ever_earned, "paid twice, earned {ever_earned}: {miner:?}");
            let own = self.records.blocks.iter().filter(|(_, finder, _)| finder == address);
            let dropped =
                own.map(|(income, ..)| income).filter(|it| !self.network.has_block(it.hash));
            let earned = ever_earned
                - dropped.map(|it| it.amount_atomic - it.amount_atomic / 10).sum::<u64>();
            // A restored ledger cannot know which dropped blocks a recovered payout has paid.
            let credited_max =
                if history.has_restored { ever_earned + slack_atomic } else { earned };
            assert!(
                (earned..=credited_max).contains(&miner.earned_atomic),
                "earned {earned} of {ever_earned}: {miner:?}"
            );
        }
        assert_eq!(self.view(|view| view.miner(STRANGER)), None);
    }
}
