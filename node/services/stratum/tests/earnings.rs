//! Guarantee P14: expected pay per hash depends on neither the difficulty nor the protocol.
//!
//! A real server grants each miner's difficulty on a network as hard as a public one. The miners'
//! hashing is then simulated, and a real ledger credits their shares. Pay is compared with the
//! hashes done, which this file counts.

use raftpool_ledger::Outcome;
use raftpool_ledger::command::{Account, Scheme, Share};
use raftpool_ledger::testing::*;
use raftpool_testkit::{Random, seed, setting};
use raftpool_xelis_testkit::*;

use crate::cheating::rig::{Login, Protocol, Rig};

const NETWORK_DIFFICULTY: u64 = 4_000_000_000;
const ANY_DIFFICULTY: u64 = 1_000_000_000_000;
const PROTOCOLS: [Protocol; 3] = [Protocol::Stratum, Protocol::Getwork, Protocol::Xatum];
/// The default window is drawn most often.
const WINDOWS_MILLI: [u32; 5] = [2_000, 2_000, 1, 250, 3_000];
/// The guarantee's bound for the pay of the shares that a miner happened to find.
const BIAS_MAX: f64 = 0.001;
/// The number of shares found may deviate from the hashes done by this many standard deviations.
const DEVIATIONS_MAX: f64 = 4.5;
/// The miners find about 1,200 shares each.
const STEPS: u64 = 2_400;

struct Miner {
    address: &'static str,
    scheme: Scheme,
    difficulty: u64,
    /// The chance that a step's hashes contain a share, which sets the hashrate.
    shares_per_step_milli: u64,
    /// The miner pauses for one period after this many, or never if it is 0.
    periods_on: u64,
    period_steps: u64,
    hashes: f64,
    shares: u64,
    /// The sum over all shares of the chance of a block, times the miner's part of it.
    expected_rewards: f64,
}

impl Miner {
    async fn draw(pool: &Pool, address: &'static str, random: &mut Random) -> Self {
        let requested = match address {
            MINER => ANY_DIFFICULTY,
            _ => 1_000 << random.below(16),
        };
        let scheme = random.pick(&[
            Scheme::Pplns,
            Scheme::Pplns,
            Scheme::Pplns,
            Scheme::Pps,
            Scheme::Fpps,
            Scheme::Solo,
        ]);
        Self {
            address,
            scheme,
            difficulty: granted(pool, random.pick(&PROTOCOLS), scheme, requested).await,
            shares_per_step_milli: 300 + random.below(500),
            periods_on: random.below(4),
            period_steps: 1 + random.below(400),
            hashes: 0.0,
            shares: 0,
            expected_rewards: 0.0,
        }
    }

    /// Hashes for one step, and returns whether that found a share.
    fn hash(&mut self, step: u64, random: &mut Random) -> bool {
        let period = step / self.period_steps;
        if self.periods_on > 0 && period % (self.periods_on + 1) == self.periods_on {
            return false;
        }
        self.hashes += (self.difficulty * self.shares_per_step_milli) as f64 / 1_000.0;
        let has_share = random.chance(self.shares_per_step_milli);
        self.shares += u64::from(has_share);
        has_share
    }
}

async fn granted(pool: &Pool, protocol: Protocol, scheme: Scheme, difficulty: u64) -> u64 {
    let login = Login { address: MINER, worker: "rig", scheme: Some(scheme), difficulty };
    Rig::connect(pool, protocol, login).await.difficulty()
}

async fn start_pool(window_milli: u32, network_difficulty: u64) -> Pool {
    let cluster = GatedCluster::new();
    cluster.command(1, finalize_version(1));
    cluster.change_settings(|settings| {
        settings.pps_offered = true;
        settings.fpps_offered = true;
        settings.pplns_fee_bps = 0;
        settings.solo_fee_bps = 0;
        settings.pplns_window_milli = window_milli;
    });
    let reserve_atomic = 10_000 * EXPECTED_REWARD_ATOMIC;
    cluster.command(1, move_funds(Account::Deposits, Account::Reserve, reserve_atomic));
    let pool = Pool::without_template(config(), cluster, 1).await;
    pool.new_template(template_of(100, network_difficulty));
    pool
}

struct Game {
    pool: Pool,
    miners: [Miner; 2],
    /// The difficulty of the rest of the pool, which mines under PPLNS without a pause.
    others_difficulty: u64,
    batches: u64,
    /// What the miners' parts of the blocks that were actually found add up to.
    found_rewards: [f64; 2],
}

impl Game {
    /// Credits a share. Averaging over whether it is a block removes the noise of the pool's luck.
    fn submit(&mut self, address: &str, scheme: Scheme, difficulty: u64, random: &mut Random) {
        let share = Share {
            scheme: scheme.into(),
            expected_reward_atomic: EXPECTED_REWARD_ATOMIC,
            ..sample_share(address, difficulty, NETWORK_DIFFICULTY)
        };
        self.batches += 1;
        let is_block = random.below(NETWORK_DIFFICULTY) < difficulty;
        let mut hash = [0; 32];
        hash[..8].copy_from_slice(&self.batches.to_be_bytes());
        let body = if is_block {
            record_block(hash, 100, share)
        } else {
            credit_shares(self.batches, vec![share])
        };
        let outcome = self.pool.cluster.command(1, body);
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");

        let window_score = self.pool.totals().window_score as f64;
        for (miner, found_rewards) in self.miners.iter_mut().zip(&mut self.found_rewards) {
            let part = match scheme {
                Scheme::Pplns if miner.scheme == Scheme::Pplns => {
                    let stored = self.pool.ledger_miner(miner.address);
                    stored.map_or(0.0, |stored| stored.window_score as f64 / window_score)
                }
                Scheme::Solo if miner.address == address => 1.0,
                _ => 0.0,
            };
            miner.expected_rewards += part * difficulty as f64 / NETWORK_DIFFICULTY as f64;
            *found_rewards += if is_block { part } else { 0.0 };
        }
        if is_block {
            let settle = settle_block(hash, EXPECTED_REWARD_ATOMIC, self.batches);
            assert_eq!(self.pool.cluster.command(1, settle), Outcome::Done);
        }
    }

    fn submit_for_others(&mut self, random: &mut Random) {
        self.submit("others", Scheme::Pplns, self.others_difficulty, random);
    }

    fn play(&mut self, window_milli: u32, random: &mut Random) {
        let window_hashes = NETWORK_DIFFICULTY / 1_000 * u64::from(window_milli);
        self.submit("earlier", Scheme::Pplns, window_hashes, random);
        for step in 0..STEPS {
            for index in 0..self.miners.len() {
                let miner = &mut self.miners[index];
                if miner.hash(step, random) {
                    let Miner { address, scheme, difficulty, .. } = *miner;
                    self.submit(address, scheme, difficulty, random);
                }
            }
            if random.chance(500) {
                self.submit_for_others(random);
            }
        }
        // The miners' last shares earn until they have left the window.
        for _ in 0..=window_hashes / self.others_difficulty {
            self.submit_for_others(random);
        }
    }

    /// Returns a miner's expected pay in block rewards.
    fn pay_of(&self, index: usize) -> f64 {
        let miner = &self.miners[index];
        let earned_atomic = self.pool.ledger_miner(miner.address).unwrap().earned_atomic as f64;
        if matches!(miner.scheme, Scheme::Pps | Scheme::Fpps) {
            // The ledger keeps the fraction of an atomic unit.
            return (earned_atomic + 0.5) / EXPECTED_REWARD_ATOMIC as f64;
        }
        // The average is valid only if the ledger paid the real blocks by the same parts.
        let found_atomic = self.found_rewards[index] * EXPECTED_REWARD_ATOMIC as f64;
        let rounding_atomic = self.pool.totals().blocks as f64;
        assert!((earned_atomic - found_atomic).abs() <= rounding_atomic, "{earned_atomic} earned");
        miner.expected_rewards
    }
}

#[tokio::test]
async fn pay_equals_the_hashes_done_at_any_granted_difficulty() {
    let mut random = Random::new(seed(74));
    let mut failures = Vec::new();
    for round in 0..setting("RAFTPOOL_TEST_ROUNDS", 10) {
        let window_milli = WINDOWS_MILLI[round as usize % WINDOWS_MILLI.len()];
        let pool = start_pool(window_milli, NETWORK_DIFFICULTY).await;
        let miners = [
            Miner::draw(&pool, MINER, &mut random).await,
            Miner::draw(&pool, OTHER_MINER, &mut random).await,
        ];
        // Smaller shares would take too long to pass a window.
        let requested = (NETWORK_DIFFICULTY / 1_000 * u64::from(window_milli)) >> random.below(12);
        let others_difficulty = granted(&pool, Protocol::Stratum, Scheme::Pplns, requested).await;
        let mut game =
            Game { pool, miners, others_difficulty, batches: 0, found_rewards: [0.0; 2] };
        game.play(window_milli, &mut random);

        for (index, miner) in game.miners.iter().enumerate() {
            let paid_hashes = game.pay_of(index) * NETWORK_DIFFICULTY as f64;
            let bias = paid_hashes / (miner.shares * miner.difficulty) as f64 - 1.0;
            let gain = paid_hashes / miner.hashes - 1.0;
            let luck_max = DEVIATIONS_MAX / (miner.hashes / miner.difficulty as f64).sqrt();
            if bias.abs() > BIAS_MAX || gain.abs() > BIAS_MAX + luck_max {
                let Miner { scheme, difficulty, .. } = miner;
                failures.push(format!(
                    "{scheme:?} at {difficulty}, window {window_milli}: {bias:+.5} on its shares, \
                     {gain:+.3} on its hashes"
                ));
            }
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[tokio::test]
async fn smaller_window_limits_the_next_job_of_a_connected_miner() {
    let pool = start_pool(2_000, NETWORK_DIFFICULTY).await;
    let mut miner = pool.miner(MINER, &format!("d={ANY_DIFFICULTY}")).await;
    assert_eq!(miner.difficulty, 7_812_500);
    pool.cluster.change_settings(|settings| settings.pplns_window_milli = 500);
    for height in 101.. {
        pool.new_template(template_of(height, NETWORK_DIFFICULTY));
        if miner.next_job().await.difficulty == 1_953_125 {
            break;
        }
    }
}

/// A late block is submitted in case the chain still pays it, and its share is paid with it.
#[tokio::test]
async fn stale_block_costs_the_reserve_only_a_small_share() {
    let pool = start_pool(100_000, NETWORK_DIFFICULTY).await;
    let largest = granted(&pool, Protocol::Stratum, Scheme::Pps, ANY_DIFFICULTY).await;
    assert!(largest <= NETWORK_DIFFICULTY / 500, "{largest}");

    let pool = start_pool(2_000, 64).await;
    let mut miner = pool.miner(MINER, &format!("d={ANY_DIFFICULTY},scheme=pps")).await;
    let stale = miner.job.clone().unwrap();
    pool.new_template(template_of(120, 80));
    miner.next_job().await;
    let nonce = miner.find_nonce(&stale, 64, true, 0);
    assert!(is_accepted(&miner.submit(&stale.id, nonce).await));
    assert_eq!(pool.totals().blocks, 1);
    // One hash, which is the least that a share can be worth, for an expected 64.
    assert_eq!(pool.ledger_miner(MINER).unwrap().earned_atomic, EXPECTED_REWARD_ATOMIC / 64);
}
