//! Nobody receives from a lost block without having mined under its scheme at the backup (guarantee
//! P4).
//!
//! Schemes and miners change before the backup, after it and after the restore. The expected amounts
//! come from the chain's rewards and from the work that the history has drawn.

use raftpool_ledger::view::StrayScheme;

use super::*;

pub(super) const SITUATIONS: &[&str] = &[
    "lost PPLNS blocks",
    "lost blocks of the reserve",
    "ambiguous schemes",
    "a closed window",
    "a limited wallet",
    "a second restore",
];
/// The history that loses more blocks than command version 14 can list.
pub(super) const LONG_SEED: u64 = 3;
const LONG_BLOCKS: u64 = 1_010;
/// Large enough that the share which finds a block has no noticeable weight.
const WORK_UNIT: u64 = 1 << 40;

#[derive(Debug, Clone, PartialEq)]
struct Rig {
    address: String,
    scheme: Scheme,
    work: u64,
}

impl Rig {
    fn share(&self, difficulty: u64, network_difficulty: u64, reward_atomic: u64) -> Share {
        Share {
            scheme: self.scheme.into(),
            expected_reward_atomic: reward_atomic,
            ..sample_share(&self.address, difficulty, network_difficulty)
        }
    }
}

fn work_of(rigs: &[Rig], scheme: Scheme) -> u64 {
    rigs.iter().filter(|rig| rig.scheme == scheme).map(|rig| rig.work).sum()
}

impl<N: Network> Pool<N> {
    pub(super) async fn run_ownership(&mut self) {
        let (offered, rigs) = self.mine_until_backup().await;
        let kept_blocks = self.records.blocks.len();
        let at_backup = self.earnings();
        let is_steady = self.below(2) == 0;
        let lost_rigs = if is_steady { rigs.clone() } else { self.draw_rigs(offered) };
        self.mine_until_loss(&lost_rigs).await;
        self.restore_and_mine().await;
        if self.below(3) == 0 {
            self.situations.insert("a second restore");
            self.backup = self.ledger.state();
            self.restore_and_mine().await;
        }
        self.reconcile().await;

        let before = self.earnings();
        let lost = self.records.blocks[kept_blocks..].to_vec();
        let scheme = self.choose_scheme(offered, &rigs, lost[0].2);
        self.distribute_all(&lost, scheme);
        let lost_atomic: u64 = lost.iter().map(|(income, ..)| income.amount_atomic).sum();
        let fees_atomic: u64 = self.network.transactions().iter().map(|it| it.fee_atomic).sum();
        let slack_atomic = fees_atomic + 100 * lost.len() as u64;
        let is_exact = is_steady && rigs.iter().all(|rig| rig.scheme == scheme);
        for (address, earned) in self.earnings() {
            let rig = rigs.iter().find(|rig| rig.address == address && rig.scheme == Scheme::Pplns);
            let work = rig.filter(|_| scheme == Scheme::Pplns).map_or(0, |rig| rig.work);
            let part_atomic = lost_atomic / 10 * 9 * work / work_of(&rigs, scheme);
            let credited = earned - before[&address];
            let credited_max = if work == 0 { 0 } else { part_atomic + slack_atomic };
            assert!(credited <= credited_max, "{address} got {credited} as {scheme:?}: {rigs:?}");
            if is_exact && work > 0 {
                let in_all = earned - at_backup[&address];
                assert!(in_all.abs_diff(part_atomic) <= slack_atomic, "{in_all} of {part_atomic}");
            }
        }
        let held = self.network.balance_atomic() - self.past_balance_atomic;
        assert_eq!(i128::from(held), self.view(|view| view.accounts()).expected_in_wallet_atomic());
        assert_eq!(self.view(|view| view.verify()), []);
        self.check_income(held);
    }

    /// Nothing was withdrawn, so the pool has earned whatever the wallet holds beyond the deposit
    /// and the miners' funds.
    fn check_income(&self, held_atomic: u64) {
        let accounts = self.view(|view| view.accounts());
        let gain_atomic = i128::from(held_atomic)
            - (accounts.deposits_atomic + accounts.owed_atomic()).cast_signed();
        let days = self.view(|view| view.income(0, 0, usize::MAX)).days;
        assert_eq!(
            days.values().map(|day| day.net_atomic()).sum::<i128>(),
            gain_atomic,
            "{days:?}"
        );
    }

    /// Returns the schemes that are offered at the backup, and the rigs that mine then.
    async fn mine_until_backup(&mut self) -> (&'static [Scheme], Vec<Rig>) {
        use Scheme::{Fpps, Pplns, Pps};
        const OFFERS: [&[Scheme]; 5] = [&[Pplns], &[Pplns], &[Pps, Fpps], &[Pps], &[Pplns, Pps]];
        // This is rejected unless the history has drawn a backup of an earlier version.
        self.propose(finalize_at(Rule::RestoredWork.version() - 1, 1));
        if self.below(3) == 0 {
            self.situations.insert("a limited wallet");
            self.network.limit_wallet(self.coins(3));
        }
        let reserve_atomic = self.deposit(self.coins(100)).await;
        self.apply(move_funds(Account::Deposits, Account::Reserve, reserve_atomic));
        let mut offered = OFFERS[0];
        let mut rigs = Vec::new();
        for _ in 0..2 + self.below(2) {
            offered = OFFERS[self.below(5) as usize];
            self.offer(offered);
            rigs = self.draw_rigs(offered);
            self.mine_round(&rigs).await;
        }
        self.backup = self.ledger.state();
        (offered, rigs)
    }

    async fn mine_until_loss(&mut self, rigs: &[Rig]) {
        for _ in 0..=self.below(3) {
            self.mine_round(rigs).await;
        }
        if self.seed == LONG_SEED {
            for _ in 0..LONG_BLOCKS {
                let income = self.network.receive(self.coins(1));
                self.records.blocks.push((income, rigs[0].address.clone(), self.now_ms()));
            }
        }
        self.network.mine(STABLE_BLOCKS);
    }

    /// Other miners fill the window before the operator recovers anything.
    async fn restore_and_mine(&mut self) {
        self.leader = None;
        self.clock.advance(1_000);
        self.pool.ledger = Arc::new(MemoryCluster::with_state(self.backup.clone()));
        self.record_restore();
        self.offer(&[Scheme::Pplns]);
        let newcomers = self.draw_rigs(&[Scheme::Pplns]);
        self.submit_shares(&newcomers);
        self.work(1).await;
    }

    fn offer(&self, schemes: &[Scheme]) {
        self.apply(change_settings(Settings {
            pplns_offered: schemes.contains(&Scheme::Pplns),
            pps_offered: schemes.contains(&Scheme::Pps),
            fpps_offered: schemes.contains(&Scheme::Fpps),
            default_scheme: schemes[0].into(),
            ..self.view(|view| view.settings()).unwrap()
        }));
    }

    fn draw_rigs(&mut self, offered: &[Scheme]) -> Vec<Rig> {
        let mut addresses = self.addresses[1..].to_vec();
        (0..=self.below(3))
            .map(|_| Rig {
                address: addresses.swap_remove(self.below(addresses.len() as u64) as usize),
                scheme: offered[self.below(offered.len() as u64) as usize],
                work: 1 + self.below(9),
            })
            .collect()
    }

    /// Each scheme gets two blocks' work, so any PPLNS rigs replace the whole window.
    fn submit_shares(&self, rigs: &[Rig]) {
        let share = |rig: &Rig| {
            let network_difficulty = work_of(rigs, rig.scheme) * WORK_UNIT / 2 - 1;
            rig.share(rig.work * WORK_UNIT, network_difficulty, self.coins(1))
        };
        let sequence = self.view(|view| view.index());
        let outcome = self.propose(credit_shares(sequence, rigs.iter().map(share).collect()));
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }

    /// Finds and settles a block, and pays what the wallet allows.
    async fn mine_round(&mut self, rigs: &[Rig]) {
        self.clock.advance(HOUR_MS);
        self.submit_shares(rigs);
        let finder = &rigs[self.below(rigs.len() as u64) as usize];
        let income = self.network.receive(self.coins(1));
        let share = finder.share(1, WORK_UNIT, self.coins(1));
        self.apply(record_block(income.hash, income.height, share));
        self.records.blocks.push((income, finder.address.clone(), self.now_ms()));
        self.network.mine(STABLE_BLOCKS);
        self.settle_blocks();
        self.work(5).await;
    }

    /// The operator chooses only if the pool asks, which it must if the choice matters.
    fn choose_scheme(&mut self, offered: &[Scheme], rigs: &[Rig], mined_at_ms: u64) -> Scheme {
        if !offered.contains(&Scheme::Pplns) {
            self.situations.insert("a closed window");
            assert_eq!(self.view(|view| view.weights_nearest(mined_at_ms)), None);
        }
        let is_mixed = work_of(rigs, Scheme::Pplns) > 0 && work_of(rigs, Scheme::Pps) > 0;
        match self.view(|view| view.stray_scheme(mined_at_ms)) {
            StrayScheme::Presumed(scheme) => {
                assert!(!is_mixed && work_of(rigs, scheme) > 0, "{scheme:?} for {rigs:?}");
                self.situations.insert(match scheme {
                    Scheme::Pplns => "lost PPLNS blocks",
                    _ => "lost blocks of the reserve",
                });
                scheme
            }
            StrayScheme::Ambiguous(mined) => {
                assert!(is_mixed && mined.len() == 2, "{mined:?} for {rigs:?}");
                for (scheme, work) in &mined {
                    assert_eq!(work / WORK_UNIT, work_of(rigs, *scheme));
                }
                self.situations.insert("ambiguous schemes");
                mined[0].0
            }
        }
    }

    fn distribute_all(&self, lost: &[(Income, String, u64)], scheme: Scheme) {
        for &(Income { hash, height, amount_atomic }, ..) in lost {
            self.apply(report_block(hash, height, height, amount_atomic));
        }
        for &(income, _, mined_at_ms) in lost {
            let weights = self.view(|view| view.weights_nearest(mined_at_ms));
            self.apply(Body::AdoptBlock(AdoptBlock {
                hash: income.hash.to_vec(),
                scheme: scheme.into(),
                weights_block_number: weights.map_or(0, |weights| weights.block_number),
                mined_at_ms,
                network_difficulty: vec![10],
                reason: "test".into(),
                ..AdoptBlock::default()
            }));
            self.apply(settle_block(income.hash, income.amount_atomic, income.height));
        }
    }

    fn earnings(&self) -> BTreeMap<String, u64> {
        self.addresses.iter().map(|it| (it.clone(), self.miner(it).earned_atomic)).collect()
    }
}
