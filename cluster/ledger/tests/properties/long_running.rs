//! Random scenarios that span months with incentives enabled, checked against the naive model.
//!
//! `RAFTPOOL_TEST_SEED` selects other scenarios. Each scenario's seed is printed.

use std::collections::BTreeMap;

use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};
use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::*;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::*;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{compose, verify};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::Log;
use super::model::{Model, summary};
use super::steps::{self, Step};

const SCENARIOS: u64 = 250;
/// Random commands per scenario, excluding the additional steps of incentive runs.
const COMMANDS: usize = 400;
/// The work of 0.5 H/s over 30 days. Its multiples often hit a threshold exactly.
const WORK: u64 = 15 * 86_400;
/// The later addresses start mining as the scenario progresses.
const MINERS: [&str; 9] = ["a", "ab", "b", "c", "pool", "d", "e", "f", "g"];

/// The minimum number of occurrences of each case for the comparison to be meaningful.
const REQUIRED_CASES: [(&str, u64); 33] = [
    ("fee: PPLNS", 1_000),
    ("fee: SOLO", 300),
    ("fee: PPS", 1_000),
    ("fee: FPPS", 1_000),
    ("fee: too little is kept", 10),
    ("rebate", 3_000),
    ("rebate: by hand", 300),
    ("rebate: by hashrate", 300),
    ("rebate: by loyalty", 300),
    ("rebate: counted together", 300),
    ("rebate: capped", 50),
    ("rebate: of a missed day", 300),
    ("returned: switched off", 50),
    ("commission", 500),
    ("commission: capped", 10),
    ("no commission: deleted", 20),
    ("no commission: suspended", 20),
    ("no commission: own address", 20),
    ("no commission: not yet", 10),
    ("no commission: the year is over", 20),
    ("binding: a second one", 20),
    ("binding: too late", 20),
    ("binding: too late for the account", 5),
    ("binding: own or suspended", 20),
    ("into the pot", 1_000),
    ("into the pot: capped", 20),
    ("bonus: BONUS_PERIOD_WEEK", 300),
    ("bonus: BONUS_PERIOD_MONTH", 100),
    ("no bonus: below the mark", 100),
    ("no bonus: too few days", 100),
    ("no bonus: held", 20),
    ("no bonus: small pot", 20),
    ("rules refused", 100),
];

#[test]
fn incentives_equal_the_naive_model_over_100_000_commands() {
    let seed = raftpool_testkit::seed(7);
    let mut seen = BTreeMap::<String, u64>::new();
    let mut commands = 0;
    for seed in seed..seed + raftpool_testkit::cases(SCENARIOS) {
        print!("seed {seed}, ");
        let mut scenario = Scenario::new(seed);
        while scenario.commands < COMMANDS {
            scenario.advance();
        }
        scenario.check_all();
        assert!(scenario.log.replay(17).0.pairs() == scenario.state.pairs(), "a replica differs");
        commands += scenario.commands;
        for (case, count) in scenario.model.incentives.case_counts {
            *seen.entry(case).or_default() += count;
        }
    }
    println!("\n{commands} commands: {seen:#?}");
    if raftpool_testkit::is_full_size() {
        assert!(commands >= 100_000);
        for (case, min_count) in REQUIRED_CASES {
            assert!(seen.get(case) >= Some(&min_count), "{case} is too rare");
        }
    }
}

struct Scenario {
    random: StdRng,
    log: Log,
    state: MemoryState,
    model: Model,
    now_ms: u64,
    commands: usize,
    users: [u64; 3],
    maturing: Vec<[u8; 32]>,
    /// Steps from the short scenarios: payouts, fund moves, preferences and network samples.
    others: Vec<Step>,
}

impl Scenario {
    fn new(seed: u64) -> Self {
        let mut random = StdRng::seed_from_u64(seed);
        let source = TestRng::from_seed(RngAlgorithm::ChaCha, &random.random::<[u8; 32]>());
        let mut runner = TestRunner::new_with_rng(Config::default(), source);
        let mut scenario = Self {
            // Between 2026 and 2030.
            now_ms: random.random_range(20_454..22_000) * DAY_MS,
            random,
            log: Log { entries: Vec::new() },
            state: MemoryState::default(),
            model: Model::default(),
            commands: 0,
            users: [1, 2, 3],
            maturing: Vec::new(),
            others: steps::steps(150).new_tree(&mut runner).unwrap().current(),
        };
        let users = scenario.users.map(register);
        // The model implements the rules of this version.
        let finalize = finalize_at(3, 1);
        for body in steps::prologue().into_iter().chain([finalize]).chain(users) {
            scenario.apply(body);
        }
        scenario.commands = 0;
        scenario.change_settings();
        scenario.refer(1);
        scenario.refer(2);
        scenario
    }

    fn advance(&mut self) {
        let user = self.pick(self.users);
        match self.below(100) {
            0..26 => {
                let shares = (0..=self.below(6)).map(|_| self.share()).collect();
                self.apply(credit_shares(self.unique_number() + 20, shares));
            }
            26..42 => self.find_or_settle(),
            42..58 => self.advance_time(),
            58..62 => self.apply(Body::CreditMiners(CreditMiners {})),
            62..66 => self.change_settings(),
            66..70 => self.move_funds(),
            70..75 => self.own_or_unfollow(user),
            75..77 => self.refer(user),
            77..84 => self.bind(user),
            84..86 => self.manage(user),
            86..88 => {
                let miner = self.miner();
                let is_held = self.below(3) == 0;
                self.apply(Body::HoldAddress(HoldAddress {
                    miner,
                    is_held,
                    reason: "test".into(),
                    ..HoldAddress::default()
                }));
            }
            88..90 => self.repeat(),
            _ => match self.others.pop() {
                Some(Step::Payout(step)) => self.apply(step.resolve(&self.view(), 1)),
                Some(Step::Command(
                    body @ (Body::MoveFunds(_)
                    | Body::SetMinerPreferences(_)
                    | Body::PublishNetworkSample(_)),
                )) => self.apply(body),
                _ => {}
            },
        }
    }

    /// Applies a command to both the ledger and the model. An overdrawn account shows up as an
    /// error in the ledger and as an overflow in the model.
    fn apply(&mut self, body: Body) {
        let is_run = matches!(body, Body::CreditMiners(_));
        let command = compose("test", self.now_ms, body);
        let outcome = self.log.append(&mut self.state, 1, command.clone());
        assert_eq!(summary(&outcome), self.model.apply(1, &command), "{command:?}: {outcome:?}");
        if is_run {
            // With so few miners, each phase takes one step. Any extra steps must be no-ops.
            for _ in 0..3 {
                self.log.append(&mut self.state, 1, command.clone());
            }
            self.model.incentives.compare(&self.view());
        }
        self.model.compare_money(&self.view());
        let accounts = self.view().accounts().unwrap().by_account();
        assert_eq!(accounts.iter().map(|(_, held)| held).sum::<i128>(), 0);
        self.commands += 1;
        if self.below(40) == 0 {
            self.check_all();
        }
    }

    fn check_all(&self) {
        self.model.compare(&self.view());
        assert_eq!(verify(&self.state).unwrap(), []);
    }

    fn advance_time(&mut self) {
        let days = match self.below(100) {
            0 => 330 + self.below(35),
            1..4 => 20 + self.below(45),
            4..10 => 2 + self.below(6),
            _ => 1,
        };
        let any_ms = self.below(DAY_MS);
        self.now_ms = (self.now_ms / DAY_MS + days) * DAY_MS + self.pick([0, any_ms, DAY_MS - 1]);
        // A referral made between midnight and the run earns no commission for the previous day.
        if self.below(8) == 0 {
            self.bind(self.users[0]);
        }
        if self.below(3) > 0 {
            self.apply(Body::CreditMiners(CreditMiners {}));
        }
    }

    fn share(&mut self) -> Share {
        let usual = (1 + self.below(6)) * WORK;
        let difficulty = match self.below(30) {
            0 | 1 => 1,
            2 => 40 * usual,
            _ => usual,
        };
        let network = (10 + self.below(200)) * WORK;
        Share {
            scheme: self.below(5) as i32,
            expected_reward_atomic: self.below(40_000),
            ..sample_share(&self.miner(), difficulty, network)
        }
    }

    fn find_or_settle(&mut self) {
        if self.maturing.is_empty() || self.below(3) == 0 {
            let hash = self.random.random();
            let share = self.share();
            self.maturing.push(hash);
            return self.apply(record_block(hash, 1, share));
        }
        let hash = self.maturing.remove(0);
        let body = match self.below(10) {
            0 => Body::OrphanBlock(OrphanBlock {
                hash: hash.to_vec(),
                reason: "test".into(),
                keeps_weights: false,
                is_manual: false,
            }),
            1 => settle_block(hash, self.below(300), 1),
            2 => settle_block(hash, self.below(1 << 46), 1),
            _ => settle_block(hash, self.below(200_000), 1),
        };
        self.apply(body);
    }

    fn change_settings(&mut self) {
        let donation_bps = self.bps();
        let floor = self.below(150_000);
        let settings = Settings {
            pplns_fee_bps: self.bps(),
            solo_fee_bps: self.bps(),
            pps_fee_bps: self.bps(),
            fpps_fee_bps: self.bps(),
            pps_offered: true,
            fpps_offered: true,
            donation_bps: self.pick([0, 0, donation_bps]),
            reserve_floor_atomic: self.pick([0, floor]),
            network_fee_payer: self.pick([0, 1]),
            incentives: (self.below(10) > 0).then(|| Box::new(self.incentives())),
            ..sample_settings()
        };
        self.apply(change_settings(settings));
    }

    fn incentives(&mut self) -> Incentives {
        let tiers = (0..self.below(5)).map(|_| FeeTier {
            hashrate_min: self.below(2) * self.below(60),
            days_min: (self.below(2) * self.below(20)) as u32,
            rebate_bps: self.bps(),
        });
        Incentives {
            tiers: tiers.collect(),
            address_rebates_bps: (0..self.below(3)).map(|_| (self.miner(), self.bps())).collect(),
            referral_bps: self.bps(),
            bonus: (self.below(5) > 0).then(|| BonusRules {
                period: self.pick([0, 0, 1]),
                mark_bps: self.pick([0, 500, 1_250, 2_500, 10_000]),
                days_min: self.pick([0, 0, 1, 1, 2, 2, 3, 4, 7, 8]),
                fee_part_bps: self.bps(),
                pot_min_atomic: self.pick([0, 0, 100, 50_000]),
            }),
        }
    }

    fn bps(&mut self) -> u32 {
        match self.below(10) {
            0 => self.pick([0, 0, 0, 1, 9_999, 10_000]),
            1 | 2 => self.below(10_001) as u32,
            _ => self.below(4_000) as u32,
        }
    }

    /// Moves funds, often an account's entire balance, since a run must not depend on them.
    fn move_funds(&mut self) {
        use Account::*;
        let (from, to) = self.pick([
            (Deposits, Bonus),
            (Deposits, Reserve),
            (Rounding, Bonus),
            (FeesSolo, Bonus),
            (FeesPplns, Donations),
            (Reserve, FeesPps),
            (FeesPps, Reserve),
            (Bonus, FeesPplns),
            (Bonus, Reserve),
            (Incentives, Reserve),
        ]);
        let held = BTreeMap::from(self.view().accounts().unwrap().by_account())[&from];
        let some = self.below(30_000);
        let amount = self.pick([some, u64::try_from(held).unwrap_or(500_000)]);
        self.apply(move_funds(from, to, amount));
    }

    fn own_or_unfollow(&mut self, user: u64) {
        let session = self.log_in(user);
        let miner = self.miner();
        let change = match self.below(4) {
            0 => Change::UnfollowAddress(miner),
            _ => Change::OwnAddress(AddressProof { owner_session_hash: self.sign(&miner), miner }),
        };
        self.apply(as_user(&session, change));
    }

    fn refer(&mut self, user: u64) {
        let session = self.log_in(user);
        let payee = self.miner();
        if self.below(8) > 0 {
            self.apply(follow_address(&session, &payee));
        }
        let code = name(user);
        self.apply(as_user(&session, Change::SetReferrer(SetReferrer { code, payee })));
    }

    fn bind(&mut self, user: u64) {
        let miner = self.miner();
        let change = ChangeByOwner {
            session_hash: self.sign(&miner),
            miner,
            referral_code: name(user),
            ..ChangeByOwner::default()
        };
        self.apply(Body::ChangeByOwner(change));
    }

    fn manage(&mut self, user: u64) {
        match self.below(8) {
            0 => {
                let next = self.unique_number();
                self.users = self.users.map(|id| if id == user { next } else { id });
                self.apply(manage_user(user, Action::Delete(true)));
                self.apply(register(next));
            }
            1 | 2 => self.apply(manage_user(user, Action::Suspend(true))),
            _ => self.apply(manage_user(user, Action::Activate(true))),
        }
    }

    /// Repeats an earlier command, as after a lost response.
    fn repeat(&mut self) {
        let earlier = self.below(self.unique_number()) as usize;
        let body = self.log.entries[earlier].1.body.clone().unwrap();
        if !matches!(body, Body::RegisterUser(_) | Body::LogIn(_) | Body::ByUser(_)) {
            self.apply(body);
        }
    }

    fn log_in(&mut self, user: u64) -> String {
        let session = self.unique_number().to_string();
        self.apply(log_in(user, CredentialKind::Session, &session));
        session
    }

    /// Opens an owner session for `miner` and returns its hash.
    fn sign(&mut self, miner: &str) -> Vec<u8> {
        let byte = self.unique_number() as u8;
        self.apply(open_owner_session(miner, &[byte; 32], self.now_ms + 60_000));
        vec![byte; 32]
    }

    fn miner(&mut self) -> String {
        let known = (5 + 5 * self.commands / COMMANDS).min(MINERS.len());
        MINERS[self.random.random_range(0..known)].into()
    }

    /// Returns a number that no earlier command has used.
    fn unique_number(&self) -> u64 {
        self.log.entries.len() as u64
    }

    fn view(&self) -> LedgerView<'_> {
        LedgerView::new(&self.state)
    }

    fn below(&mut self, bound: u64) -> u64 {
        self.random.random_range(0..bound)
    }

    fn pick<T: Copy, const N: usize>(&mut self, choices: [T; N]) -> T {
        choices[self.random.random_range(0..N)]
    }
}

/// Returns a user's name, which is also its referral code.
fn name(user: u64) -> String {
    format!("user{user:04}")
}

fn register(user: u64) -> Body {
    register_user(user, &name(user), &name(user))
}
