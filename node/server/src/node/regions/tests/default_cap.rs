//! Regions without `mining_only_hashrate_max`: honest ones lose nothing, and a forger gains little
//! (P11, P16, P20).

use raftpool_ledger::testing::settle_block;

use super::*;

/// The block time and the difficulty of a network.
type Network = (u64, u64);
/// 200 MH/s.
const XELIS: Network = (5_000, 1_000_000_000);
/// 5 GH/s.
const MONERO: Network = (120_000, 600_000_000_000);
/// 4 kH/s.
const TEST_NETWORK: Network = (5_000, 20_000);

impl Leader {
    fn on((block_time_ms, difficulty): Network) -> Self {
        let mut leader = Self::new(0);
        leader.network_difficulty = difficulty.into();
        leader.replace(block_time_ms);
        leader
    }

    /// Becomes another node, which has only the ledger and its current job.
    fn replace(&mut self, block_time_ms: u64) {
        self.offers = Offers::new(block_time_ms);
        self.hashrates = Hashrates::new(block_time_ms);
        self.screen = Screen::default();
        self.wait(SECOND);
    }

    fn record_blocks(&mut self, numbers: std::ops::Range<u8>, is_paid_by_chain: bool) {
        for number in numbers {
            self.apply(&command(record_block([number; 32], HEIGHT, share(&self.job(), 1))));
            if is_paid_by_chain {
                let settle = settle_block([number; 32], REWARD_ATOMIC, HEIGHT + u64::from(number));
                self.apply(&compose("test", self.now_ms(), settle));
            }
        }
    }
}

#[test]
fn default_is_a_quarter_of_the_network_plus_twice_the_pools_settled_blocks() {
    let mut leader = Leader::on(MONERO);
    let cap_after = |leader: &mut Leader, seconds: u32| {
        leader.wait(seconds * SECOND);
        leader.cap(None).hashrate
    };
    assert_eq!(cap_after(&mut leader, 0), 1_250_000_000);
    leader.record_blocks(1..100, false);
    assert_eq!(cap_after(&mut leader, 10), 1_250_000_000, "a region can claim any block");
    // A tenth of the 120 blocks in four hours.
    leader.record_blocks(100..112, true);
    assert_eq!(cap_after(&mut leader, 10), 2_250_000_000);
    leader.replace(MONERO.0);
    assert_eq!(cap_after(&mut leader, 14_000), 2_250_000_000);
    assert_eq!(cap_after(&mut leader, 400), 1_250_000_000);
    leader.record_blocks(112..255, true);
    assert_eq!(cap_after(&mut leader, 10), 11_250_000_000);
    leader.change(|it| it.mining_only_hashrate_max = 7);
    assert_eq!(cap_after(&mut leader, 0), 7);
}

#[test]
fn forger_gains_one_burst_and_a_quarter_of_the_network_whatever_difficulty_it_claims() {
    let mut leader = Leader::on(XELIS);
    leader.minimum_difficulty = XELIS.1 / 10;
    leader.wait(SECOND);
    leader.height += 1;
    leader.wait(SECOND);
    for _ in 0..=23 {
        for network_difficulty in [1_250_000_000, 800_000_000].repeat(50) {
            let job = Job { network_difficulty, ..leader.job() };
            let _ = leader.credit(vec![share(&job, XELIS.1 / 10)]);
        }
        // The default moves with the difficulty.
        leader.network_difficulty += 1_000;
        leader.wait(SECOND);
    }
    // 83 seconds of a quarter of the network are 4.15 blocks, and 16 shares are 1.6.
    assert_eq!(leader.view().totals().unwrap().work, u128::from(57 * XELIS.1 / 10));
    assert_contains(leader.alarm().unwrap(), "by default a quarter of the network's hashrate");
}

#[test]
fn leader_without_a_job_takes_the_difficulty_that_a_trusted_node_has_confirmed() {
    let mut leader = Leader::on(XELIS);
    let confirmed = share(&leader.job(), 1);
    leader.offers = Offers::new(XELIS.0);
    assert_eq!(leader.cap(None).hashrate, 0);
    assert_eq!(leader.cap(Some(&confirmed)).hashrate, 50_000_000);
    assert_eq!(leader.cap(None).hashrate, 50_000_000);
}

#[test]
fn honest_region_is_never_released_and_loses_no_share() {
    let first = seed(136);
    // A large farm joins a young pool; all miners of a pool move to the region, whose blocks were
    // fewer than expected; and the pool is the whole network.
    for (settled_blocks, percent) in [(0, 15), (24, 30), (100, 100)] {
        for network in [XELIS, MONERO, TEST_NETWORK] {
            for seed in first..first + cases(3) {
                let mut leader = Leader::on(network);
                leader.record_blocks(0..settled_blocks, true);
                let objections = run_region(&mut leader, network, percent, seed);
                assert_eq!(objections, 0, "seed {seed}: {percent} % of {network:?}");
            }
        }
    }
}

#[test]
fn whole_network_in_a_young_pools_region_is_released_before_it_loses_a_share() {
    let first = seed(136);
    for network in [XELIS, MONERO] {
        for seed in first..first + cases(3) {
            assert!(run_region(&mut Leader::on(network), network, 100, seed) > 0, "seed {seed}");
        }
    }
}

/// Mines the largest shares at random times for five minutes, with `percent` of the network's hashrate
/// and a change of leader. Fails if one is not accepted in time. Returns the number of objections.
fn run_region(leader: &mut Leader, network: Network, percent: u64, seed: u64) -> u32 {
    let (block_time_ms, network_difficulty) = network;
    let difficulty = leader.job().limit.at(network_difficulty, 2_000);
    let mean_gap_us = difficulty * 100_000 / percent * block_time_ms / network_difficulty;
    let mut random = Random::new(seed);
    let (mut next_share_s, mut pending) = (0.0, VecDeque::new());
    let (mut objections, mut objections_in_a_row) = (0, 0);
    for second in 1..=300_u32 {
        if second == 150 {
            leader.replace(block_time_ms);
        } else {
            leader.wait(SECOND);
        }
        let is_objection = leader.check_sample(Ok(())).is_err();
        objections += u32::from(is_objection);
        objections_in_a_row = if is_objection { objections_in_a_row + 1 } else { 0 };
        let (found, mut shares) = (share(&leader.job(), difficulty), Vec::new());
        while next_share_s < f64::from(second) {
            let uniform = f64::from(u32::try_from(1 + random.below(1 << 30)).unwrap());
            let gaps = -(uniform / f64::from(1_u32 << 30)).ln();
            next_share_s += gaps * Duration::from_micros(mean_gap_us).as_secs_f64();
            shares.push(found.clone());
        }
        if objections_in_a_row <= 10 {
            pending.push_back((leader.batch(shares), second + 10));
        }
        pending.retain(|(batch, deadline)| {
            let result = leader.admit(batch);
            assert!(second < *deadline, "seed {seed}: {percent} % of {network:?}: {result:?}");
            result.is_err()
        });
    }
    objections
}
