//! Lost blocks repay the payouts that a restored ledger recovers (guarantee P4).

use std::collections::BTreeMap;

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::*;
use raftpool_ledger::testing::*;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, Outcome, StateError, compose};
use raftpool_testkit::Random;

const REWARD: u64 = 1_000_000_000;
/// A reward less the pool's 10 %.
const SHARED: u64 = 900_000_000;
const RESERVE: u64 = 2 * REWARD;
const PAYOUT_TOPOHEIGHT: u8 = 100;

struct Pool(MemoryCluster);

impl Pool {
    /// Creates a ledger whose window has these miners and difficulties.
    fn new(version: u32, window: &BTreeMap<String, u64>) -> Self {
        let pool = Self(MemoryCluster::new());
        pool.done(finalize_at(version, 1));
        let settings = Settings { pplns_fee_bps: 1_000, solo_fee_bps: 1_000, ..sample_settings() };
        pool.done(change_settings(settings));
        pool.done(move_funds(Account::Deposits, Account::Reserve, RESERVE));
        for ((miner, difficulty), sequence) in window.iter().zip(1..) {
            pool.done(credit_shares(sequence, vec![sample_share(miner, *difficulty, 1 << 20)]));
        }
        pool
    }

    #[track_caller]
    fn done(&self, body: Body) {
        self.done_at(1_000_000, body);
    }

    #[track_caller]
    fn done_at(&self, time_ms: u64, body: Body) {
        let outcome = self.0.propose_now(compose("test", time_ms, body)).unwrap().outcome;
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }

    fn view<T>(&self, query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError>) -> T {
        query(&LedgerView::new(&self.0.state())).unwrap()
    }

    /// Restores the ledger, and recovers one payout.
    fn recover(&self, paid: &BTreeMap<String, u64>) {
        let version = self.view(|view| view.finalized_version()).version;
        self.done(Body::RecordRestore(RecordRestore {
            version,
            reason: "test".into(),
            ..RecordRestore::default()
        }));
        self.done(Body::PausePayouts(PausePayouts {
            paused: true,
            until_reconciled: true,
            reason: "test".into(),
            ..PausePayouts::default()
        }));
        self.record_payout(paid);
    }

    fn pause_at(&self, time_ms: u64, paused: bool) {
        if paused {
            return self.done_at(time_ms, set_paused(true, "test"));
        }
        for pause in self.view(|view| view.pauses()) {
            self.done_at(time_ms, end_pause(pause.id));
        }
    }

    /// Pays a balance with a payout of the ledger's own.
    fn pay(&self, miner: &str, amount_atomic: u64) {
        let id = self.view(|view| view.next_payout_id());
        let payee = Payee {
            address: miner.into(),
            debit_atomic: amount_atomic,
            transfer_atomic: amount_atomic,
        };
        self.done(reserve_payout(id, vec![payee]));
        let tx_hash = vec![id as u8; 32];
        self.done(Body::SignPayout(SignPayout {
            payout_id: id,
            tx_hash: tx_hash.clone(),
            tx: vec![1],
            term: 1,
            ..SignPayout::default()
        }));
        self.done(Body::ConfirmPayout(ConfirmPayout {
            payout_id: id,
            tx_hash,
            block_hash: vec![PAYOUT_TOPOHEIGHT; 32],
            topoheight: PAYOUT_TOPOHEIGHT.into(),
        }));
    }

    /// Repeats a lost move, and leaves the former wallet's blocks at `topoheights` undistributed.
    fn move_wallet(&self, topoheights: &[u8]) {
        for &at in topoheights {
            self.done(report_block([at; 32], 1, at.into(), REWARD));
            let command = AcknowledgeBlock { hash: vec![at; 32], reason: "test".into() };
            self.done(Body::AcknowledgeBlock(command));
        }
        self.done(Body::MoveWallet(MoveWallet {
            network: sample_settings().network,
            pool_address: "second".into(),
            reason: "test".into(),
            ..MoveWallet::default()
        }));
    }

    fn record_payout(&self, paid: &BTreeMap<String, u64>) {
        self.done(self.reconciliation(self.view(|view| view.next_payout_id()), paid));
    }

    fn reverse_payout(&self, id: u8) {
        let difference = Some(Difference {
            kind: DifferenceKind::LostPayout.into(),
            hash: vec![id; 32],
            number: id.into(),
            ..Difference::default()
        });
        self.done(Body::RepairDifference(RepairDifference { difference, reason: "test".into() }));
    }

    fn reconciliation(&self, nonce: u64, paid: &BTreeMap<String, u64>) -> Body {
        let id = self.view(|view| view.next_payout_id());
        let payees = paid.clone().into_iter();
        let spend = ExecutedSpend {
            nonce,
            tx_hash: vec![id as u8; 32],
            block_hash: vec![PAYOUT_TOPOHEIGHT; 32],
            topoheight: PAYOUT_TOPOHEIGHT.into(),
            payees: payees
                .map(|(address, amount_atomic)| PaidTo { address, amount_atomic })
                .collect(),
            ..ExecutedSpend::default()
        };
        Body::ReconcilePayouts(ReconcilePayouts {
            spend: Some(spend),
            is_complete: true,
            reason: "test".into(),
            ..ReconcilePayouts::default()
        })
    }

    /// Reports the blocks at `topoheights`, adopts `batch` of them at a time, and checks that each
    /// credits what its preview shows.
    fn distribute(&self, topoheights: &[u8], scheme: Scheme, batch: usize) {
        for &at in topoheights {
            self.done(report_block([at; 32], 1, at.into(), REWARD));
        }
        let stray = |at: &u8| self.view(|view| view.stray_block(&[*at; 32])).unwrap();
        for strays in Vec::from_iter(topoheights.iter().map(stray)).chunks(batch) {
            for stray in strays {
                self.done(Body::AdoptBlock(AdoptBlock {
                    hash: stray.hash.to_vec(),
                    scheme: scheme.into(),
                    miner: if scheme == Scheme::Solo { "finder".into() } else { String::new() },
                    mined_at_ms: 1,
                    network_difficulty: vec![10],
                    reason: "test".into(),
                    ..AdoptBlock::default()
                }));
            }
            for stray in strays {
                let mut expected = self.balances();
                for part in self.view(|view| view.adopted_parts(stray)) {
                    let kept = part.amount_atomic - part.prepaid_atomic - part.repaid_atomic;
                    *expected.entry(part.miner).or_default() += kept;
                }
                self.done(settle_block(stray.hash, REWARD, stray.topoheight));
                self.done(distribute_block(stray.hash));
                assert_eq!(self.balances(), expected);
            }
        }
        assert_eq!(self.view(|view| view.verify()), []);
    }

    fn balances(&self) -> BTreeMap<String, u64> {
        let miners = self.view(|view| view.miners(None, usize::MAX));
        miners.into_iter().map(|miner| (miner.address, miner.balance_atomic)).collect()
    }
}

fn one(miner: &str, amount: u64) -> BTreeMap<String, u64> {
    BTreeMap::from([(miner.to_owned(), amount)])
}

fn random_window(random: &mut Random) -> BTreeMap<String, u64> {
    let miners = 0..=random.below(4);
    miners.map(|_| (format!("m{}", random.below(6)), 1 + random.below(100))).collect()
}

#[test]
fn lost_blocks_are_paid_once_in_total_and_exactly_if_the_window_is_right() {
    const ROUNDING: u64 = 50;
    for seed in 0..400 {
        println!("seed {seed}");
        let mut random = Random::new(seed);
        let window = random_window(&mut random);
        let actual = if seed % 3 == 0 { window.clone() } else { random_window(&mut random) };
        let earned = |miner: &str, blocks: u64| {
            blocks * SHARED * actual[miner] / actual.values().sum::<u64>()
        };
        let earlier = 1 + random.below(5);
        let mut paid = BTreeMap::new();
        for miner in actual.keys() {
            if paid.is_empty() || random.below(3) > 0 {
                paid.insert(miner.clone(), earned(miner, 1 + random.below(earlier)));
            }
        }
        let later = (1..=random.below(3) as u8).map(|at| PAYOUT_TOPOHEIGHT + at);
        let mut blocks = Vec::from_iter((1..=earlier as u8).chain(later));
        blocks.sort_by_cached_key(|_| random.below(100));

        let pool = Pool::new(COMMAND_VERSION, &window);
        if seed < 200 {
            pool.recover(&paid);
        } else {
            let (mut before, mut after) = (BTreeMap::new(), BTreeMap::new());
            for (miner, amount) in &paid {
                let part = 1 + random.below(amount - 1);
                before.insert(miner.clone(), part);
                after.insert(miner.clone(), amount - part);
            }
            pool.recover(&before);
            pool.move_wallet(&Vec::from_iter(1..=random.below(earlier + 1) as u8));
            pool.record_payout(&after);
        }
        pool.distribute(&blocks, Scheme::Pplns, 1 + random.below(4) as usize);

        let balances = pool.balances();
        let total: u64 = balances.values().chain(paid.values()).sum();
        assert!(total.abs_diff(blocks.len() as u64 * SHARED) <= ROUNDING, "{total}");
        let reserve = pool.view(|view| view.accounts()).reserve_atomic;
        assert!(reserve.abs_diff(RESERVE.into()) <= ROUNDING.into(), "{reserve}");
        for miner in actual.keys().filter(|_| actual == window) {
            let has = balances[miner] + paid.get(miner).unwrap_or(&0);
            assert!(has.abs_diff(earned(miner, blocks.len() as u64)) <= ROUNDING, "{miner}: {has}");
        }
    }
}

#[test]
fn repayment_is_exact_across_distribution_steps() {
    let window = (0..1_200).map(|number| (format!("m{number}"), 1)).collect();
    let pool = Pool::new(COMMAND_VERSION, &window);
    pool.recover(&one("b", 123_456_789));
    pool.distribute(&[1], Scheme::Pplns, 1);
    assert_eq!(pool.balances().values().sum::<u64>(), SHARED - 123_456_789);
}

#[test]
fn miners_do_not_repay_what_their_block_cannot_have_funded() {
    let recovered = || {
        let pool = Pool::new(COMMAND_VERSION, &one("a", 1));
        pool.recover(&one("b", SHARED));
        pool
    };
    let pool = recovered();
    pool.distribute(&[PAYOUT_TOPOHEIGHT + 1], Scheme::Pplns, 1);
    assert_eq!(pool.balances()["a"], SHARED, "the block is newer than the payout");
    pool.distribute(&[1], Scheme::Solo, 1);
    assert_eq!(pool.balances()["finder"], SHARED, "the finder was not paid");

    let pool = recovered();
    pool.distribute(&[1], Scheme::Pps, 1);
    pool.distribute(&[2], Scheme::Pplns, 1);
    assert_eq!(pool.balances()["a"], SHARED, "a PPS block has refilled the reserve");

    let pool = recovered();
    pool.recover(&one("c", 7));
    pool.distribute(&[1], Scheme::Pplns, 1);
    assert_eq!(pool.balances()["a"], SHARED - 7, "b was paid before an earlier restore");

    let pool = recovered();
    let mut settings = pool.view(|view| view.settings()).unwrap();
    settings.fee_recipients_bps.insert("b".into(), 10_000);
    pool.done(change_settings(settings));
    pool.distribute(&[1], Scheme::Pplns, 1);
    assert_eq!(pool.balances()["a"], SHARED, "b received the pool's fees");
}

#[test]
fn blocks_repay_other_addresses_only_from_version_13() {
    for (version, balance) in [(12, SHARED), (13, 0)] {
        let pool = Pool::new(version, &one("a", 1));
        pool.recover(&one("b", SHARED));
        pool.distribute(&[1], Scheme::Pplns, 1);
        assert_eq!(pool.balances()["a"], balance);
    }
}

#[test]
fn block_that_is_reversed_and_returns_counts_once_against_the_advance() {
    let pool = Pool::new(COMMAND_VERSION, &one("a", 1));
    pool.recover(&one("b", 2 * SHARED));
    pool.distribute(&[1], Scheme::Pplns, 1);
    let kind = DifferenceKind::LostBlock.into();
    let difference = Some(Difference { kind, hash: vec![1; 32], ..Difference::default() });
    pool.done(Body::RepairDifference(RepairDifference { difference, reason: "test".into() }));
    pool.done(Body::ReopenBlock(ReopenBlock { hash: vec![1; 32], reason: "test".into() }));
    pool.done(settle_block([1; 32], REWARD, 1));
    pool.distribute(&[2, 3], Scheme::Pplns, 1);
    assert_eq!(pool.balances()["a"], SHARED);
}

#[test]
fn blocks_with_different_weights_repay_the_advance_once() {
    let pool = Pool::new(14, &one("a", 1));
    pool.recover(&one("b", SHARED));
    pool.distribute(&[1], Scheme::Pplns, 1);
    pool.done(credit_shares(2, vec![sample_share("b", 1, 1 << 20)]));
    pool.distribute(&[2], Scheme::Pplns, 1);
    assert_eq!(pool.balances().values().sum::<u64>(), SHARED);
    assert!(pool.balances()["b"] > 0, "this version borrows the current window");
}

#[test]
fn pps_block_does_not_let_a_paid_miner_be_credited_again() {
    let pool = Pool::new(COMMAND_VERSION, &one("a", 1));
    pool.recover(&one("a", SHARED));
    pool.distribute(&[1], Scheme::Pps, 1);
    pool.distribute(&[2], Scheme::Pplns, 1);
    assert_eq!(pool.balances()["a"], 0);
}

#[test]
fn blocks_repay_a_payout_that_appears_after_the_reconciliation() {
    let pool = Pool::new(COMMAND_VERSION, &one("a", 1));
    pool.recover(&one("b", SHARED));
    pool.pause_at(30 * DAY_MS, true);
    pool.record_payout(&one("c", SHARED));
    pool.distribute(&[1, 2, 3], Scheme::Pplns, 1);
    assert_eq!(pool.balances()["a"], SHARED);
    assert_eq!(pool.view(|view| view.accounts()).reserve_atomic, RESERVE.into());
}

#[test]
fn recovered_payout_that_is_dropped_and_abandoned_leaves_no_balance() {
    let pool = Pool::new(COMMAND_VERSION, &one("a", 1));
    pool.recover(&one("b", SHARED));
    pool.reverse_payout(1);
    pool.done(abandon_payout(1, "test", true));
    pool.distribute(&[1], Scheme::Pplns, 1);
    assert_eq!(pool.balances().values().sum::<u64>(), SHARED);
    assert_eq!(pool.balances()["b"], 0);
}

#[test]
fn second_payment_is_owed_only_while_a_lost_payout_can_execute() {
    for (version, days, debt_atomic) in [(13, 6, SHARED), (13, 8, 0), (12, 6, 0)] {
        let pool = Pool::new(version, &one("a", 1));
        pool.done(import_balance("a", SHARED));
        pool.recover(&one("b", 1));
        pool.pause_at(DAY_MS, false);
        pool.pay("a", SHARED);
        pool.pause_at(days * DAY_MS, true);
        // Lost work may have earned the part above the restored balance.
        pool.record_payout(&one("a", SHARED + 5));
        let miner = pool.view(|view| view.miner("a")).unwrap();
        assert_eq!(miner.debt_atomic, debt_atomic, "version {version}, day {days}");
        assert_eq!(pool.view(|view| view.verify()), []);
    }
}

#[test]
fn reopened_payout_does_not_resend_what_a_returning_branch_has_paid() {
    let pool = Pool::new(COMMAND_VERSION, &one("a", 1));
    pool.done(import_balance("a", 2 * SHARED));
    pool.recover(&one("b", 1));
    pool.pause_at(DAY_MS, false);
    pool.pay("a", SHARED);
    pool.pay("a", SHARED);
    pool.pause_at(30 * DAY_MS, true);
    pool.reverse_payout(3);
    pool.reverse_payout(2);
    let returned = pool.reconciliation(2, &one("a", 2 * SHARED));
    let outcome = pool.0.propose_now(compose("test", 0, returned.clone())).unwrap().outcome;
    assert!(format!("{outcome:?}").contains("reopened payout 3: abandon it"), "{outcome:?}");
    pool.done(abandon_payout(3, "test", true));
    pool.done(returned);
    let miner = pool.view(|view| view.miner("a")).unwrap();
    assert_eq!(miner.paid_atomic, 2 * SHARED);
    assert_eq!([miner.balance_atomic, miner.in_flight_atomic, miner.debt_atomic], [0; 3]);
}
