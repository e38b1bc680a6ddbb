//! A test pool with round numbers, and helpers for miner and operator actions.

pub use raftpool_ledger::incentives::{Credit, CreditPhase};

use raftpool_base::time::DAY_MS;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::testing::{bind_referral_code, finalize_at};
use raftpool_ledger::view::{Accounts, EntryKind};

pub use crate::users::fixture::*;

/// 4 January 2027.
pub const MONDAY: u64 = 20_822;
pub const SUNDAY: u64 = MONDAY + 6;
pub const STEP: Body = Body::CreditMiners(CreditMiners {});

/// A 20% rebate from 1 H/s and 40% from 2 H/s. Of the remaining fee, 10% each goes to the referrer
/// and a weekly bonus pool.
pub fn rules() -> Incentives {
    Incentives {
        tiers: vec![tier(2, 0, 4_000), tier(1, 0, 2_000)],
        referral_bps: 1_000,
        bonus: Some(BonusRules { fee_part_bps: 1_000, ..BonusRules::default() }),
        ..Incentives::default()
    }
}

pub fn tier(hashrate_min: u64, days_min: u32, rebate_bps: u32) -> FeeTier {
    FeeTier { hashrate_min, days_min, rebate_bps }
}

pub fn only_tiers(tiers: &[FeeTier]) -> Incentives {
    Incentives { tiers: tiers.to_vec(), ..Incentives::default() }
}

/// A bonus whose pool is funded only by the operator.
pub fn only_bonus(period: BonusPeriod, mark_bps: u32, days_min: u32) -> Incentives {
    let bonus = BonusRules { period: period.into(), mark_bps, days_min, ..BonusRules::default() };
    Incentives { bonus: Some(bonus), ..Incentives::default() }
}

pub fn settings(rules: impl Into<Option<Incentives>>) -> Settings {
    Settings {
        pps_offered: true,
        fpps_offered: true,
        pplns_window_milli: 20_000,
        incentives: rules.into().map(Box::new),
        ..raftpool_ledger::testing::sample_settings()
    }
}

pub fn set_incentives(rules: impl Into<Option<Incentives>>) -> Body {
    change_settings(settings(rules))
}

pub fn fund_bonus_pool(amount_atomic: u64) -> Body {
    move_funds(Account::Deposits, Account::Bonus, amount_atomic)
}

/// Returns the string used as a user's name, first session and referral code.
pub fn name(user: u64) -> String {
    format!("user{user:04}")
}

pub fn set_referrer(session: &str, code: &str, payee: &str) -> Body {
    let code = code.into();
    let payee = payee.into();
    as_user(session, Change::SetReferrer(SetReferrer { code, payee }))
}

impl TestLedger {
    pub fn on(day: u64, rules: Incentives) -> Self {
        Self::finalized_on(day, rules, raftpool_ledger::COMMAND_VERSION)
    }

    pub fn finalized_on(day: u64, rules: Incentives, version: u32) -> Self {
        let mut ledger = Self {
            state: MemoryState::default(),
            now_ms: day * DAY_MS,
            author: "test".into(),
            index: 0,
            coin: raftpool_ledger::coin::CoinId::DEFAULT,
        };
        ledger.apply_ok(set_incentives(None));
        ledger.apply_ok(finalize_at(version, 1));
        ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, 1 << 46));
        ledger.apply_ok(set_incentives(rules));
        ledger
    }

    pub fn credit_all(&mut self, shares: Vec<Share>) {
        let credited = shares.len() as u32;
        let rejected = Vec::new();
        let outcome = self.run(credit_shares(self.index, shares));
        assert_eq!(outcome, Outcome::SharesCredited { credited, rejected });
    }

    /// Credits a day's work under PPS. Each hash per second earns 49,000 and pays a fee of 1,000.
    pub fn mine(&mut self, miner: &str, hashrate: u64) {
        self.credit_all(vec![Share {
            scheme: Scheme::Pps.into(),
            expected_reward_atomic: 50_000 << 20,
            ..sample_share(miner, hashrate * 86_400, 86_400 << 20)
        }]);
    }

    /// Opens a session for a user, registering the user first if needed.
    pub fn session(&mut self, user: u64) -> String {
        let session = self.index.to_string();
        self.apply_ok(register_user(user, &name(user), &name(user)));
        self.apply_ok(log_in(user, CredentialKind::Session, &session));
        session
    }

    pub fn own_all(&mut self, user: u64, miners: &[&str]) {
        let session = self.session(user);
        miners.iter().for_each(|miner| self.own(&session, miner));
    }

    pub fn refer(&mut self, user: u64, payee: &str) {
        let session = self.session(user);
        self.apply_ok(follow_address(&session, payee));
        self.apply_ok(set_referrer(&session, &name(user), payee));
    }

    /// Opens an owner session and builds the command that binds the address to a user's referral
    /// code.
    pub fn binding(&mut self, miner: &str, user: u64) -> Body {
        bind_referral_code(miner, &self.sign(miner).owner_session_hash, &name(user))
    }

    #[track_caller]
    pub fn bind(&mut self, miner: &str, user: u64) {
        let binding = self.binding(miner, user);
        self.apply_ok(binding);
    }

    pub fn is_due(&self) -> bool {
        self.view().is_credit_due(self.now_ms).unwrap()
    }

    /// Runs all due steps and returns their number.
    pub fn finish_run(&mut self) -> usize {
        for steps in 0..1_000 {
            if !self.is_due() {
                return steps;
            }
            self.apply_ok(STEP);
        }
        panic!("the run does not end")
    }

    pub fn run_on(&mut self, day: u64) {
        self.now_ms = day * DAY_MS;
        self.finish_run();
    }

    pub fn end_day(&mut self) {
        self.run_on(self.now_ms / DAY_MS + 1);
    }

    /// Returns the totals of rebates, commissions and bonuses in a miner's statement.
    pub fn incentive_totals(&self, miner: &str) -> [i64; 3] {
        let lines = self.view().statement(miner, None, usize::MAX).unwrap();
        [EntryKind::RebatesPaid, EntryKind::CommissionsPaid, EntryKind::BonusPaid].map(|kind| {
            let lines = lines.iter().filter(|(entry, _)| entry.kind == kind);
            lines.filter_map(|(_, line)| line.amounts.get(&Account::Mature)).sum()
        })
    }

    /// Returns a miner's credits, newest first.
    pub fn credits(&self, miner: &str) -> Vec<Credit> {
        self.view().credits(miner, None, 1_000).unwrap()
    }

    pub fn accounts(&self) -> Accounts {
        self.view().accounts().unwrap()
    }

    /// Moves out all fees and reserve funds that an operator can take.
    pub fn drain(&mut self) {
        let held = self.accounts();
        for (from, to, amount) in [
            (Account::Reserve, Account::FeesPps, held.reserve_atomic),
            (Account::FeesPplns, Account::Donations, held.fees_pplns_atomic),
        ] {
            if amount > 0 {
                self.apply_ok(move_funds(from, to, amount as u64));
            }
        }
    }
}
