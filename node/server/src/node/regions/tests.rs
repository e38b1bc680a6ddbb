//! A leader with a real ledger, and honest and forging regions, in simulated time (P1, P2, P16).

mod default_cap;

use std::collections::VecDeque;
use std::time::Duration;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, Scheme, Settings, Share, ShareRates};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::terms::SchemeChoice;
use raftpool_ledger::testing::{
    apply_entry, change_settings, credit_shares, finalize_version, record_block, sample_settings,
};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{EntryContext, Outcome, compose};
use raftpool_stratum::ShareLimit;
use raftpool_testkit::{Random, assert_contains, cases, seed};
use tokio::time::Instant;

use super::cap::{Cap, PoolHashrate};
use super::offers::{Job, Offers};
use super::screen::{Screen, Standing};

const REGION: u64 = 1;
const HEIGHT: u64 = 1_000;
const NETWORK_DIFFICULTY: u128 = 512_000_000;
/// 1/1024 of a window of two blocks.
const LARGEST: u64 = 1_000_000;
const REWARD_ATOMIC: u64 = 42_000_000;
const BLOCK_TIME_MS: u64 = 5_000;
const GRACE_HEIGHTS: u64 = 3;
const SECOND: Duration = Duration::from_secs(1);

struct Leader {
    ledger: MemoryState,
    offers: Offers,
    hashrate: PoolHashrate,
    screen: Screen,
    started_at: Instant,
    now: Instant,
    height: u64,
    network_difficulty: u128,
    minimum_difficulty: u64,
    sequence: u64,
}

impl Leader {
    fn new(mining_only_hashrate_max: u64) -> Self {
        let now = Instant::now();
        let mut leader = Self {
            ledger: MemoryState::default(),
            offers: Offers::new(BLOCK_TIME_MS),
            hashrate: PoolHashrate::default(),
            screen: Screen::default(),
            started_at: now,
            now,
            height: HEIGHT,
            network_difficulty: NETWORK_DIFFICULTY,
            minimum_difficulty: 1_000,
            sequence: 0,
        };
        leader.apply(&command(change_settings(sample_settings())));
        leader.apply(&command(finalize_version(1)));
        leader.change(|it| it.mining_only_hashrate_max = mining_only_hashrate_max);
        leader.wait(SECOND);
        leader
    }

    fn view(&self) -> LedgerView<'_> {
        LedgerView::new(&self.ledger)
    }

    fn apply(&mut self, command: &Command) {
        let entry = EntryContext { index: self.view().index().unwrap() + 1, term: 1 };
        let outcome = apply_entry(&mut self.ledger, entry, command).unwrap();
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }

    fn change(&mut self, edit: impl FnOnce(&mut Settings)) {
        let mut settings = self.view().settings().unwrap().unwrap();
        edit(&mut settings);
        self.apply(&command(change_settings(settings)));
    }

    fn job(&self) -> Job {
        Job {
            height: self.height,
            network_difficulty: self.network_difficulty,
            reward_atomic: REWARD_ATOMIC,
            offer: self.view().offer().unwrap().unwrap(),
            limit: ShareLimit {
                window_shares_min: 1_024,
                minimum_difficulty: self.minimum_difficulty,
            },
        }
    }

    fn wait(&mut self, time: Duration) {
        self.now += time;
        self.offers.record(Some(self.job()), GRACE_HEIGHTS, self.now);
    }

    fn batch(&mut self, shares: Vec<Share>) -> Command {
        self.sequence += 1;
        compose("test", self.now_ms(), credit_shares(self.sequence, shares))
    }

    fn now_ms(&self) -> u64 {
        u64::try_from((self.now - self.started_at).as_millis()).unwrap()
    }

    fn cap(&mut self) -> Cap {
        let (largest, now_ms) = (self.offers.largest_share(), self.now_ms());
        self.hashrate.cap(&LedgerView::new(&self.ledger), largest.as_ref(), now_ms).unwrap()
    }

    fn check_sample(&mut self, price: Result<(), String>) -> Result<(), String> {
        let cap = self.cap();
        self.screen.check_sample(REGION, price, cap, self.now)
    }

    fn admit(&mut self, command: &Command) -> Result<(), String> {
        let price = self.offers.check(command, self.now);
        let cap = self.cap();
        let standing = Standing::read(&self.view(), command, cap).unwrap();
        self.screen.admit(REGION, command, price, standing, self.now)
    }

    fn credit(&mut self, shares: Vec<Share>) -> Result<(), String> {
        let batch = self.batch(shares);
        self.admit(&batch).map(|()| self.apply(&batch))
    }

    fn alarm(&self) -> Option<String> {
        self.screen.alarms(self.now).pop().map(|alarm| alarm.detail)
    }
}

fn command(body: Body) -> Command {
    compose("test", 1, body)
}

fn share(job: &Job, difficulty: u64) -> Share {
    let terms = job.offer.terms(SchemeChoice::default()).unwrap();
    Share {
        miner: "miner".into(),
        scheme: terms.scheme.into(),
        rates: terms.rates,
        difficulty,
        network_difficulty: job.network_difficulty.to_be_bytes().to_vec(),
        height: job.height,
        expected_reward_atomic: job.reward_atomic,
        ..Share::default()
    }
}

fn rates(share: &mut Share) -> &mut ShareRates {
    share.rates.as_mut().unwrap()
}

#[test]
fn shares_and_blocks_are_accepted_up_to_each_bound_and_no_further() {
    type Claim = fn(&mut Share, u32);
    let network: Claim = |it, value| it.network_difficulty = value.to_be_bytes().to_vec();
    let reward: Claim = |it, value| it.expected_reward_atomic = value.into();
    let fee: Claim = |it, value| rates(it).fee_bps = value;
    let fpps: Claim = |it, value| {
        it.set_scheme(Scheme::Fpps);
        rates(it).fee_bps = 300;
        rates(it).network_fees_atomic = value.into();
    };
    let [pplns, pps, solo] = [Scheme::Pplns, Scheme::Pps, Scheme::Solo].map(|it| it as u32);
    let rows: [(&str, Claim, u32, u32); 13] = [
        ("network difficulty", network, 409_600_000, 409_599_999),
        ("network difficulty", network, 640_000_000, 640_000_001),
        ("share difficulty", |it, value| it.difficulty = value.into(), 1_001_000, 1_001_001),
        ("height", |it, value| it.height = value.into(), 1_032, 1_033),
        ("reward", reward, 44_100_000, 44_100_001),
        ("reward", reward, 40_000_000, 39_999_999),
        ("fee", fee, 100, 99),
        ("fee", fee, 100, 101),
        ("donation", |it, value| rates(it).donation_bps = value, 0, 1),
        ("transaction fees", fpps, 1_050, 1_051),
        ("transaction fees", |it, value| rates(it).network_fees_atomic = value.into(), 0, 1),
        ("not offered", |it, value| it.scheme = value.cast_signed(), pplns, pps),
        ("replace", |it, value| rates(it).fallback_from = value.cast_signed(), pps, solo),
    ];
    let mut leader = Leader::new(0);
    let mut job = leader.job();
    job.offer.settings.fpps_offered = true;
    job.offer.network_fees_atomic = 1_000;
    leader.offers.record(Some(job.clone()), GRACE_HEIGHTS, leader.now);
    for (subject, claim, last_accepted, first_rejected) in rows {
        let [accepted, rejected] = [last_accepted, first_rejected].map(|value| {
            let mut claimed = share(&job, 1_000);
            claim(&mut claimed, value);
            let batch = leader.batch(vec![share(&job, 1_000), claimed.clone()]);
            let block = command(record_block([1; 32], claimed.height, claimed));
            [leader.admit(&batch), leader.admit(&block)]
        });
        assert_eq!(accepted, [Ok(()), Ok(())], "{subject}");
        for result in rejected {
            assert_contains(result.expect_err(subject), subject);
        }
    }
}

#[test]
fn monero_region_that_is_many_minutes_behind_is_not_credited() {
    let mut leader = Leader::new(0);
    leader.offers = Offers::new(120_000);
    for _ in 0..20 {
        leader.height += 1;
        leader.now += 120 * SECOND;
        leader.offers.record(Some(leader.job()), 0, leader.now);
    }
    // Two earlier jobs are less than five minutes old, and the tolerance adds two blocks.
    for (blocks_behind, is_credited) in [(14, false), (5, false), (4, true), (0, true)] {
        let job = Job { height: leader.height - blocks_behind, ..leader.job() };
        let result = leader.credit(vec![share(&job, LARGEST)]);
        assert_eq!(result.is_ok(), is_credited, "{blocks_behind} blocks behind");
    }
    assert_eq!(leader.view().totals().unwrap().work, u128::from(2 * LARGEST));
}

#[test]
fn former_terms_last_while_their_job_does_and_five_minutes_longer() {
    let mut leader = Leader::new(0);
    let former = share(&leader.job(), LARGEST);
    leader.change(|it| (it.pplns_fee_bps, it.pplns_window_milli) = (200, 1_000));
    leader.height += GRACE_HEIGHTS;
    for _ in 0..60 {
        leader.wait(60 * SECOND);
    }
    leader.height += 1;
    leader.wait(300 * SECOND);
    assert_eq!(leader.credit(vec![former.clone()]), Ok(()));
    leader.wait(SECOND);
    assert_contains(leader.credit(vec![former.clone()]).unwrap_err(), "share difficulty");
    assert_contains(leader.credit(vec![Share { difficulty: 1, ..former }]).unwrap_err(), "fee");
}

#[test]
fn block_of_a_region_that_was_cut_off_is_recorded_but_its_shares_are_not() {
    let mut leader = Leader::new(0);
    let late = share(&leader.job(), LARGEST);
    leader.height += 720;
    leader.wait(3_600 * SECOND);
    assert_contains(leader.credit(vec![late.clone()]).unwrap_err(), "height");
    assert_eq!(leader.admit(&command(record_block([1; 32], HEIGHT, late))), Ok(()));
}

#[test]
fn voter_whose_daemon_is_stuck_or_down_is_blamed_instead_of_the_region() {
    let mut leader = Leader::new(0);
    let known = share(&leader.job(), LARGEST);
    let harder = Job { network_difficulty: 2 * NETWORK_DIFFICULTY, ..leader.job() };
    let ahead = share(&Job { height: HEIGHT + 49, ..harder.clone() }, LARGEST);
    let problem = leader.credit(vec![ahead.clone()]).unwrap_err();
    assert_contains(problem, "the voters' daemons are behind");

    leader.offers.record(None, GRACE_HEIGHTS, leader.now);
    assert_eq!(leader.credit(vec![known]), Ok(()));
    for newer in [ahead, share(&harder, LARGEST)] {
        let problem = leader.credit(vec![newer]).unwrap_err();
        assert_contains(problem, "the voters' daemons provide no recent job");
    }
}

#[test]
fn repeated_work_is_charged_once_and_never_rejected_after_it_was_applied() {
    let mut leader = Leader::new(1);
    let largest = share(&leader.job(), LARGEST);
    let batch = leader.batch(vec![largest.clone(); 15]);
    let block = command(record_block([1; 32], HEIGHT, largest.clone()));
    for command in [&batch, &block, &batch, &block] {
        assert_eq!(leader.admit(command), Ok(()));
    }
    let same_id = command(credit_shares(leader.sequence, vec![largest.clone()]));
    assert_contains(leader.admit(&same_id).unwrap_err(), "hashrate");

    leader.apply(&batch);
    leader.apply(&block);
    (leader.offers, leader.screen) = (Offers::new(BLOCK_TIME_MS), Screen::default());
    assert_eq!([leader.admit(&batch), leader.admit(&block)], [Ok(()), Ok(())]);
    assert_contains(leader.credit(vec![largest]).unwrap_err(), "no recent job");
}

#[test]
fn forger_is_credited_the_cap_and_one_burst() {
    const CAP: u64 = 100_000;
    let mut leader = Leader::new(CAP);
    for _ in 0..=60 {
        for _ in 0..30 {
            let _ = leader.credit(vec![share(&leader.job(), LARGEST)]);
        }
        leader.wait(60 * SECOND);
    }
    assert_eq!(leader.view().totals().unwrap().work, u128::from(3_660 * CAP + 16 * LARGEST));
    assert_contains(leader.alarm().unwrap(), "node 1: its hashrate is above the 100000 H/s");
    leader.wait(60 * SECOND);
    assert_eq!(leader.alarm(), None);
}

#[test]
fn region_at_three_times_its_cap_is_told_in_time_to_lose_no_share() {
    const CAP: u64 = 1_000;
    let mut leader = Leader::new(CAP);
    let (mut objections, mut seconds_served) = (0, 0);
    for _ in 0..600 {
        leader.wait(SECOND);
        let result = leader.check_sample(Ok(()));
        objections = if result.is_ok() { 0 } else { objections + 1 };
        if objections <= 12 {
            assert_eq!(leader.credit(vec![share(&leader.job(), CAP); 3]), Ok(()));
            seconds_served += 1;
        }
    }
    assert!((190..=230).contains(&seconds_served), "{seconds_served}");
}

#[test]
fn only_a_lasting_rejection_raises_the_alarm() {
    let mut leader = Leader::new(0);
    let mut region = Offers::new(BLOCK_TIME_MS);
    let easier = Job { network_difficulty: NETWORK_DIFFICULTY / 100, ..leader.job() };
    region.record(Some(easier), GRACE_HEIGHTS, leader.now);
    let sample = leader.batch(Vec::from_iter(region.largest_share()));
    for _ in 0..=5 {
        assert_eq!(leader.alarm(), None);
        assert!(leader.admit(&sample).is_err());
        leader.wait(SECOND);
    }
    assert_contains(leader.alarm().unwrap(), "its network difficulty is 5120000 instead of");
    leader.network_difficulty /= 100;
    leader.wait(SECOND);
    assert_eq!((leader.admit(&sample), leader.alarm()), (Ok(()), None));
}

#[test]
fn blocks_that_stay_rejected_hold_up_neither_later_work_nor_the_alarm() {
    let mut leader = Leader::new(1);
    let honest = share(&leader.job(), LARGEST);
    let forked = Share { expected_reward_atomic: 1, ..honest.clone() };
    for is_alarmed in [false, true, true, true, false] {
        leader.wait(30 * SECOND);
        for number in 1..=100 {
            let block = command(record_block([number; 32], HEIGHT, forked.clone()));
            assert!(leader.admit(&block).is_err());
        }
        assert_eq!(leader.alarm().is_some(), is_alarmed);
    }
    assert_eq!(leader.admit(&command(record_block([0; 32], HEIGHT, honest))), Ok(()));
    for _ in 0..2 {
        leader.wait(5 * SECOND);
        assert!(leader.check_sample(Err("forked".into())).is_err());
    }
    assert_contains(leader.alarm().unwrap(), "forked");
}

#[test]
fn honest_distant_region_loses_no_share_and_raises_no_alarm() {
    let first = seed(91);
    let retries: u64 = (0..cases(30)).map(|case| run_honest_region(first + case)).sum();
    assert!(retries > 0, "the region was never ahead of the leader");
}

/// Runs ten minutes in round trips of 300 ms, at half of the cap. Returns the number of rejections.
fn run_honest_region(seed: u64) -> u64 {
    const ROUND_TRIP: Duration = Duration::from_millis(300);
    const ROUNDS: u64 = 2_000;
    let (mut random, mut leader) = (Random::new(seed), Leader::new(33_334));
    let (mut jobs, mut pending) = (VecDeque::new(), Vec::new());
    let (mut work, mut retries, mut outage_until) = (0, 0, 0);
    for round in 0..ROUNDS + 30 {
        leader.wait(ROUND_TRIP);
        // The region learns of each change before the leader has recorded it.
        if random.chance(60) {
            leader.height += 1;
            leader.network_difficulty = NETWORK_DIFFICULTY * u128::from(1 + random.below(40)) / 10;
        }
        if random.chance(10) {
            leader.change(|it| {
                it.pplns_fee_bps = random.pick(&[0, 50, 100, 900]);
                it.donation_bps = random.pick(&[0, 500]);
                it.set_default_scheme(random.pick(&[Scheme::Pplns, Scheme::Solo]));
            });
        }
        // The next leader has its own record of the same jobs, but knows nothing of the region.
        if round > outage_until + 30 && random.chance(5) {
            (leader.screen, outage_until) = (Screen::default(), round + 10);
        }
        jobs.push_front(leader.job());
        jobs.retain(|job| job.height + GRACE_HEIGHTS >= leader.height);
        if round < ROUNDS && random.chance(500) {
            let old = usize::try_from(random.below(jobs.len() as u64)).unwrap();
            let difficulty = 1 + random.below(10_000);
            let shares = vec![share(&jobs[0], difficulty), share(&jobs[old], difficulty)];
            work += 2 * u128::from(difficulty);
            pending.push((leader.batch(shares), leader.now + 10 * SECOND));
        }
        if round < outage_until {
            continue;
        }
        pending.retain(|(batch, deadline)| {
            let result = leader.admit(batch);
            assert!(leader.now < *deadline, "seed {seed}: {result:?}");
            retries += u64::from(result.is_err());
            // The entry or the response may be lost.
            if result.is_err() || random.chance(50) {
                return true;
            }
            leader.apply(batch);
            random.chance(50)
        });
        assert_eq!(leader.alarm(), None, "seed {seed}");
    }
    assert_eq!(leader.view().totals().unwrap().work, work, "seed {seed}");
    retries
}
