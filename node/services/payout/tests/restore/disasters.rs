//! Deep reorganizations, returning branches, thefts, deposits, a wallet move and restores, in any
//! order (guarantees P3 and P4).
//!
//! The operator acts only on pauses, alarms and the reported differences. The expected amounts come
//! from the chain. Some histories vary the schemes and the miners instead (`ownership.rs`).

use raftpool_payout::AlarmKind;

use super::*;

const LOST_REBROADCAST: &str = "a rebroadcast of a branch that a restore has lost";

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
        LOST_REBROADCAST,
    ];
    let seeds = raftpool_testkit::cases(super::SEEDS);
    let expected = [&expected, ownership::SITUATIONS, also_expected].concat();
    check_seeds(&expected, seeds, Pool::<N>::run_disasters).await;
}

#[derive(Debug, Clone, Copy)]
enum Disaster {
    Fork,
    /// The branch that the latest fork replaced becomes the chain again.
    Return,
    Theft,
    Move,
    Restore,
}

struct History<N: Network> {
    replaced: Option<N::Branch>,
    /// Whether a restore may have lost payouts that were on no chain at that time.
    has_lost_branch: bool,
    /// No reorganization reaches below the first use of the current wallet.
    first_height: u64,
    has_moved: bool,
    has_restored: bool,
}

impl<N: Network> Pool<N> {
    async fn run_disasters(&mut self) {
        if self.seed % 4 == ownership::LONG_SEED {
            return self.run_ownership().await;
        }
        self.apply(finalize_at(COMMAND_VERSION, 1));
        self.backed_up = (self.below(3) == 0).then(watch::Sender::default);
        self.work(1).await;
        self.backup = self.ledger.state();
        let mut history = History::<N> {
            replaced: None,
            has_lost_branch: false,
            first_height: self.network.height(),
            has_moved: false,
            has_restored: false,
        };
        for disaster in self.choose_disasters() {
            for _ in 0..self.below(25) {
                self.event(false).await;
                if self.below(15) == 0 {
                    self.backup = self.ledger.state();
                }
            }
            self.strike(disaster, &mut history).await;
            if self.below(3) > 0 {
                self.recover(&history).await;
            }
        }
        self.recover(&history).await;
        self.check_against_chain(&history);
    }

    fn choose_disasters(&mut self) -> [Disaster; 4] {
        use Disaster::{Fork, Move, Restore, Return, Theft};
        let choices = [Return, Return, Fork, Fork, Fork, Theft, Theft, Move, Restore, Restore];
        let mut chosen = std::array::from_fn(|_| choices[self.below(10) as usize]);
        // Chance alone seldom finds this order.
        if self.below(4) == 0 {
            chosen[1..].copy_from_slice(&[Fork, Restore, Return]);
        }
        chosen
    }

    async fn strike(&mut self, disaster: Disaster, history: &mut History<N>) {
        println!("{disaster:?} at height {}", self.network.height());
        match disaster {
            Disaster::Return if let Some(branch) = history.replaced.take() => {
                self.situations.insert("a returning branch");
                self.network.switch_to(branch);
            }
            Disaster::Return | Disaster::Fork => {
                let first = history.first_height;
                let height = first + self.below(self.network.height() + 1 - first);
                let invalidates = self.below(2) == 0;
                history.replaced = Some(self.network.fork(height, invalidates));
            }
            Disaster::Theft => {
                let percent = 1 + self.below(60);
                self.network.send_away(percent);
            }
            Disaster::Move if !history.has_moved => self.move_wallet(history).await,
            Disaster::Move | Disaster::Restore => self.restore(history).await,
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
        self.acknowledge_strays(|_| true);
        let defunct_payout_ids = self.leader().driver.queries().defunct_payout_ids().await.unwrap();
        self.network.use_wallet(1);
        self.leader = None;
        let chain = self.network.connect(&self.ledger).chain;
        self.apply(Body::MoveWallet(MoveWallet {
            network: chain.network(),
            pool_address: chain.pool_address().into(),
            defunct_payout_ids,
            reason: "test".into(),
        }));
    }

    async fn restore(&mut self, history: &mut History<N>) {
        self.leader = None;
        self.wait_after_loss();
        self.pool.ledger = Arc::new(MemoryCluster::with_state(self.backup.clone()));
        history.has_restored = true;
        history.has_lost_branch |= history.replaced.is_some() && self.backed_up.is_none();
        let has_lost_move =
            history.has_moved && self.view(|view| view.former_addresses()).is_empty();
        if has_lost_move {
            self.situations.insert("a lost move");
            self.network.use_wallet(0);
        }
        self.restore_and_reconcile().await;
        self.pool.network.restore_wallet(0);
        self.leader = None;
        if has_lost_move {
            self.close_open_payouts(usize::MAX);
            self.work(3).await;
            self.network.mine(STABLE_BLOCKS);
            self.work(3).await;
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
                self.situations.extend(history.has_lost_branch.then_some(LOST_REBROADCAST));
            }
            self.network.mine(STABLE_BLOCKS);
            self.settle_blocks();
            self.clock.advance(1_000);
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
                && self.open_payouts().is_empty();
            self.work(4).await;
            if is_paid && self.view(|view| view.differences()).is_empty() {
                return assert_eq!(self.leader().driver.alarms.list(), []);
            }
        }
        let step = self.leader().driver.step().await;
        let alarms = self.leader().driver.alarms.list();
        panic!("no recovery: {step}, {alarms:?}, {:?}", self.view(|view| view.differences()));
    }

    /// The fake chains deliver a deposit as a block, which the scanner reports.
    fn acknowledge_deposits(&self) {
        self.acknowledge_strays(|hash| {
            let is_mined = self.records.blocks.iter().any(|(it, ..)| it.hash == hash);
            !(is_mined && self.network.has_block(hash))
        });
    }

    async fn record_balance(&mut self) {
        let queries = self.leader().driver.queries();
        let mut statements = Statements::default();
        let preview = queries.reconciliation().await.unwrap();
        for difference in &preview.differences {
            match difference.kind() {
                DifferenceKind::Shortfall => statements.shortfall_atomic = difference.amount_atomic,
                DifferenceKind::Surplus => statements.surplus_atomic = difference.amount_atomic,
                DifferenceKind::Uncovered => {
                    self.network.receive(difference.amount_atomic);
                }
                _ => return self.pause(true, false),
            }
        }
        if (statements.shortfall_atomic > 0 || statements.surplus_atomic > 0)
            && preview.spends.is_empty()
            && let Ok(found) = self.repair(&queries, &statements).await
        {
            self.situations.extend(found.repairs.iter().map(|it| it.kind().as_str_name()));
        }
    }

    async fn unblock_payouts(&mut self) {
        let step = self.leader().driver.step().await.to_string();
        let alarms = self.leader().driver.alarms();
        let may_lack_inputs = !self.params.id.is_default()
            && alarms
                .iter()
                .any(|it| matches!(it, AlarmKind::BuildFailing | AlarmKind::NonceContested));
        if step.contains("send any small amount") {
            self.situations.insert("a free nonce below a payout");
            self.network.receive(self.coins(1));
            self.network.send_away(1);
        } else if may_lack_inputs && self.below(3) == 0 {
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
        for payout in self.open_payouts().iter().take(count) {
            self.close_by_force(payout);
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
            let miner = self.miner(address);
            assert_eq!(miner.paid_atomic, received, "charged wrongly: {miner:?}");
            let ever_earned = self.earned(address);
            // Nothing can exclude a transaction that neither the backup nor the chain shows.
            let may_owe = self.situations.contains(LOST_REBROADCAST)
                || (history.has_lost_branch && !self.params.id.is_default());
            let received_max = ever_earned + if may_owe { miner.debt_atomic } else { 0 };
            assert!(received <= received_max, "paid twice, earned {ever_earned}: {miner:?}");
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
