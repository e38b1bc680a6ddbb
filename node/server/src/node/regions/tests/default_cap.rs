//! Regions without `mining_only_hashrate_max`: honest ones lose nothing, and a forger gains no more
//! than the trusted nodes verify (P11, P16, P20).

use super::*;

/// The block time and the difficulty of a network.
type Network = (u64, u64);
/// 200 MH/s.
const XELIS: Network = (5_000, 1_000_000_000);
/// 5 GH/s.
const MONERO: Network = (120_000, 600_000_000_000);

/// Miners whose shares arrive at random times.
struct Miners {
    difficulty: u64,
    mean_gap: Duration,
    next_share_s: f64,
}

impl Miners {
    /// They have `parts` ten-thousandths of the network's hashrate, and are one rig or more.
    fn new(leader: &Leader, network: Network, parts: u64) -> Self {
        let hashrate = hashrate_of(network, parts);
        let difficulty = leader.largest().min(hashrate * 10);
        let mean_gap = Duration::from_micros(difficulty * 1_000_000 / hashrate);
        Self { difficulty, mean_gap, next_share_s: mean_gap.as_secs_f64() }
    }

    fn shares_of_next_second(&mut self, job: &Job, random: &mut Random) -> Vec<Share> {
        let mut count = 0;
        while self.next_share_s < 1.0 {
            let uniform = f64::from(u32::try_from(1 + random.below(1 << 30)).unwrap());
            let gaps = -(uniform / f64::from(1_u32 << 30)).ln();
            self.next_share_s += gaps * self.mean_gap.as_secs_f64();
            count += 1;
        }
        self.next_share_s -= 1.0;
        vec![share(job, self.difficulty); count]
    }
}

fn hashrate_of((block_time_ms, difficulty): Network, parts: u64) -> u64 {
    difficulty * 1_000 / block_time_ms * parts / 10_000
}

impl Leader {
    /// The pool has had `parts` ten-thousandths of the network's hashrate for an hour.
    fn on(network: Network, parts: u64) -> Self {
        let mut leader = Self::new(0);
        leader.network_difficulty = network.1.into();
        for _ in 0..6 {
            leader.wait(600 * SECOND);
            leader.verify(hashrate_of(network, parts) * 600);
        }
        leader.replace(network.0);
        leader
    }

    /// Becomes another node, which has only the ledger and its current job.
    fn replace(&mut self, block_time_ms: u64) {
        self.offers = Offers::new(block_time_ms);
        self.hashrate = PoolHashrate::default();
        self.screen = Screen::default();
        self.wait(SECOND);
    }

    /// Credits the work of a trusted node.
    fn verify(&mut self, work: u64) {
        if work > 0 {
            let batch = self.batch(vec![share(&self.job(), work)]);
            self.apply(&batch);
        }
    }

    fn largest(&self) -> u64 {
        self.offers.largest_share().unwrap().difficulty
    }

    /// Claims the largest shares as each of `regions` until it is rejected. Returns the credited work.
    fn forge(&mut self, regions: u64) -> u64 {
        let (largest, mut work) = (share(&self.job(), self.largest()), 0);
        for node_id in 1..=regions {
            loop {
                let batch = self.batch(vec![largest.clone()]);
                let cap = self.cap();
                let standing = Standing::read(&self.view(), &batch, cap).unwrap();
                if self.screen.admit(node_id, &batch, Ok(()), standing, self.now).is_err() {
                    break;
                }
                self.apply(&batch);
                work += largest.difficulty;
            }
        }
        work
    }
}

#[test]
fn forger_is_credited_the_trusted_nodes_work_and_one_burst() {
    for (network, regions) in [(XELIS, 1), (XELIS, 2), (MONERO, 1), (MONERO, 2)] {
        let (mut leader, hashrate) = (Leader::on(network, 10), hashrate_of(network, 10));
        let mut forged = 0;
        for _ in 0..60 {
            leader.verify(hashrate * 20);
            leader.wait(20 * SECOND);
            forged += leader.forge(regions);
        }
        // The forgers at most triple the pool's hashrate, by which the burst is measured.
        let (verified, burst) = (1_200 * hashrate, 3 * 60 * hashrate + 16 * leader.largest());
        let each = forged / regions;
        assert!((verified..=verified + burst).contains(&each), "{network:?}: {each}, {verified}");
        assert_contains(leader.alarm().unwrap(), "the default of `mining_only_hashrate_max`");
    }
}

#[test]
fn forger_saves_up_nothing_and_gains_nothing_while_the_trusted_nodes_are_idle() {
    let mut leader = Leader::on(MONERO, 0);
    assert_eq!(leader.check_sample(Ok(())), Ok(()));
    leader.verify(1_000 * leader.largest());
    leader.wait(7_200 * SECOND);
    assert_eq!(leader.forge(1), 16 * leader.largest());
    leader.wait(7_200 * SECOND);
    assert_eq!(leader.forge(1), 0);
}

#[test]
fn region_below_the_trusted_nodes_is_never_released() {
    let first = seed(136);
    for (trusted, region) in [(3, 2), (60, 40), (600, 400)] {
        for network in [XELIS, MONERO] {
            for seed in first..first + cases(3) {
                let objections = run_region(network, trusted, region, seed);
                assert_eq!(objections, 0, "seed {seed}: {region} beside {trusted} on {network:?}");
            }
        }
    }
}

#[test]
fn larger_region_is_released_before_it_loses_a_share() {
    let first = seed(136);
    // A farm of 1 % of the network joins a pool without miners, or a pool grows sixfold.
    for (trusted, region) in [(0, 100), (100, 500)] {
        for network in [XELIS, MONERO] {
            for seed in first..first + cases(3) {
                let objections = run_region(network, trusted, region, seed);
                assert!(objections > 0, "seed {seed}: {region} beside {trusted} on {network:?}");
            }
        }
    }
}

/// Mines for ten minutes with ten-thousandths of the network's hashrate, through a change of leader.
/// The region's miners move to the trusted nodes two seconds after an objection, and return when it
/// ends. Fails if a share is not accepted in time. Returns the number of objections.
fn run_region(network: Network, trusted: u64, region: u64, seed: u64) -> u32 {
    let (mut leader, mut random) = (Leader::on(network, trusted), Random::new(seed));
    let mut own = (trusted > 0).then(|| Miners::new(&leader, network, trusted));
    let (mut miners, mut pending) = (Miners::new(&leader, network, region), VecDeque::new());
    let (mut objections, mut objections_in_a_row) = (0, 0);
    for second in 1..=600_u32 {
        if second == 450 {
            leader.replace(network.0);
        } else {
            leader.wait(SECOND);
        }
        let is_objection = leader.check_sample(Ok(())).is_err();
        objections += u32::from(is_objection);
        objections_in_a_row = if is_objection { objections_in_a_row + 1 } else { 0 };
        let job = leader.job();
        let mut shares = miners.shares_of_next_second(&job, &mut random);
        let mut verified =
            own.as_mut().map_or_else(Vec::new, |it| it.shares_of_next_second(&job, &mut random));
        if objections_in_a_row > 2 {
            verified.append(&mut shares);
        }
        leader.verify(verified.iter().map(|share| share.difficulty).sum());
        if !shares.is_empty() {
            pending.push_back((leader.batch(shares), second + 10));
        }
        pending.retain(|(batch, deadline)| {
            let result = leader.admit(batch).map(|()| leader.apply(batch));
            assert!(second < *deadline, "seed {seed}: {region} on {network:?}: {result:?}");
            result.is_err()
        });
    }
    objections
}
