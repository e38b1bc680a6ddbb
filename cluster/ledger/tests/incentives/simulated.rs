//! Mining simulations against the real ledger. They check that incentives cost what was forecast,
//! and that no arrangement of a miner's work gains more than the rules allow. Compared runs have
//! the same shares and the same luck.
//!
//! `--nocapture` prints the figures. `RAFTPOOL_TEST_SEED` sets the seed, which is printed.

use raftpool_ledger::command::Scheme::{Fpps, Pplns, Pps, Solo};
use raftpool_ledger::incentives::{Cost, Forecast};
use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};

use super::pool::*;

/// Block reward, excluding transaction fees.
const BLOCK: u64 = 1_000_000_000;
const FEES: u64 = BLOCK / 8;
/// Shares per rig per day.
const ROUNDS: u64 = 4;
/// Network difficulty at which 10,000 H/s finds eight blocks a day.
const NETWORK: u64 = 10_000 * 86_400 / 8;
/// Days of mining before measurement starts. The following day is a Monday.
const PAST_DAYS: u64 = 63;

/// An address and its hashrate in H/s. A hashrate of 0 submits shares of the minimum difficulty.
type Rig = (&'static str, u64);

fn offer() -> Incentives {
    Incentives {
        tiers: vec![tier(0, 45, 1_500), tier(1_000, 0, 2_000), tier(2_500, 0, 4_000)],
        address_rebates_bps: [("friend".into(), 5_000)].into(),
        referral_bps: 1_000,
        bonus: Some(BonusRules {
            mark_bps: 400,
            days_min: 5,
            fee_part_bps: 1_000,
            ..BonusRules::default()
        }),
    }
}

/// Returns the rigs that mine in every simulation. Two are at a tier boundary, and one mines every
/// third day.
fn regulars(day: u64) -> Vec<Rig> {
    let mut rigs = vec![
        ("large", 2_500),
        ("hall1", 1_500),
        ("hall2", 1_400),
        ("referred", 1_200),
        ("edge", 1_000),
        ("friend", 600),
        ("small", 300),
    ];
    rigs.extend(day.is_multiple_of(3).then_some(("guest", 900)));
    rigs
}

#[derive(Clone)]
struct Simulation {
    books: Books,
    random: StdRng,
    /// Assigned to the rigs round-robin.
    schemes: Vec<Scheme>,
    /// Returns the additional rigs for a given day.
    own: fn(u64) -> Vec<Rig>,
}

impl Simulation {
    /// Creates a pool with mining history and incentives disabled. `arrange` runs after the first
    /// day's shares.
    fn new(schemes: &[Scheme], own: fn(u64) -> Vec<Rig>, arrange: impl Fn(&mut Books)) -> Self {
        let mut pool = Self {
            books: Books::on(MONDAY, Incentives::default()),
            random: StdRng::seed_from_u64(seed()),
            schemes: schemes.to_vec(),
            own,
        };
        pool.books.done(Body::PublishNetworkSample(PublishNetworkSample {
            first_topoheight: 1,
            last_topoheight: 10,
            blocks: 10,
            fees_atomic: 10 * FEES,
            rewards_atomic: 10 * BLOCK,
            fees_max_atomic: FEES,
            unreadable_blocks: 0,
        }));
        for day in 0..PAST_DAYS {
            let shares = (0..ROUNDS).flat_map(|_| pool.shares()).collect();
            let books = &mut pool.books;
            books.credit_all(shares);
            if day == 0 {
                books.done(set(offer()));
                books.own_all(1, &["hall1", "hall2"]);
                books.refer(2, "small");
                books.bind("referred", 2);
                arrange(books);
                books.done(set(None));
            }
            books.end_day();
        }
        pool
    }

    /// Returns one share per rig, with the hashrate varied by up to 20%.
    fn shares(&mut self) -> Vec<Share> {
        let day = self.books.now_ms / DAY_MS - MONDAY;
        let rigs = regulars(day).into_iter().chain((self.own)(day));
        let share = |((miner, hashrate), scheme): (Rig, &Scheme)| {
            let work = hashrate * 864 * self.random.random_range(80..=120) / ROUNDS;
            Share {
                scheme: (*scheme).into(),
                expected_reward_atomic: BLOCK,
                ..sample_share(miner, work.max(1), NETWORK)
            }
        };
        rigs.zip(self.schemes.iter().cycle()).map(share).collect()
    }

    /// Mines for `days` days. Each share solves a block with a probability proportional to its
    /// difficulty.
    fn mine(&mut self, days: u64) {
        for _ in 0..days {
            for _ in 0..ROUNDS {
                let shares = self.shares().into_iter();
                let (found, others): (Vec<_>, _) = shares
                    .partition(|share| self.random.random_range(0..NETWORK) < share.difficulty);
                self.books.credit_all(others);
                for share in found {
                    let (hash, height) = (self.random.random(), self.books.index);
                    self.books.done(record_block(hash, height, share));
                    self.books.done(settle_block(hash, BLOCK + FEES, height));
                }
            }
            self.books.end_day();
        }
    }

    /// Returns the sum of the accounts that belong to the operator.
    fn wealth(&self) -> u128 {
        let accounts = self.books.accounts();
        accounts.pool_fees_atomic() + accounts.reserve_atomic + accounts.rounding_atomic
    }

    fn forecast(&self) -> Cost {
        let mut forecast = Forecast::new(&settings(offer()), self.books.now_ms);
        (0..1_000).find_map(|_| forecast.step(&self.books.view()).unwrap()).unwrap()
    }
}

fn seed() -> u64 {
    std::env::var("RAFTPOOL_TEST_SEED").map_or(7, |text| text.parse().unwrap())
}

/// Mines each of six months without incentives, forecasts their cost, and mines the month again
/// with them. The drop in income must match that month's forecast within `replayed`, and the
/// previous month's within `following`.
fn check_forecast(schemes: &[Scheme], replayed: f64, following: f64) {
    let mut pool = Simulation::new(schemes, |_| Vec::new(), |_| {});
    let (mut told, mut fell) = (Vec::new(), Vec::new());
    for _ in 0..6 {
        let mut twin = pool.clone();
        twin.books.done(set(offer()));
        twin.mine(30);
        pool.mine(30);
        let (cost, fall) = (pool.forecast(), pool.wealth() - twin.wealth());
        assert!(fall <= cost.at_most_atomic.into());
        let parts = [cost.rebates_atomic, cost.commissions_atomic, cost.pot_atomic];
        assert!(!parts.contains(&0), "{cost:?}");
        told.push(parts.iter().sum::<u64>() as f64);
        fell.push(fall as f64);
    }
    let worst = |fell: &[f64]| {
        let errors = fell.iter().zip(&told).map(|(fell, told)| (fell / told - 1.0).abs());
        errors.fold(0.0, f64::max)
    };
    let (same, next) = (worst(&fell), worst(&fell[1..]));
    let in_all = fell.iter().sum::<f64>() / told.iter().sum::<f64>();
    println!(
        "seed {}, {schemes:?}: income fell by {in_all:.4} of the forecast; worst month off by {:.2} % \
         replayed, {:.2} % following",
        seed(),
        100.0 * same,
        100.0 * next,
    );
    assert!(same < replayed && next < following);
    assert!((in_all - 1.0).abs() < replayed / 2.0);
}

/// Four times the 8% by which luck differs between two months of 211 blocks.
const LUCK: f64 = 0.33;

#[test]
fn income_falls_by_the_forecast_under_pplns() {
    check_forecast(&[Pplns], 0.02, LUCK);
}

/// The forecast is based on work, whereas the fees depend on who finds blocks.
#[test]
fn income_falls_by_the_forecast_under_solo() {
    check_forecast(&[Solo], 0.08, LUCK);
}

/// Months differ only in which miners are above a tier boundary.
#[test]
fn income_falls_by_the_forecast_under_pps_and_fpps() {
    check_forecast(&[Fpps], 0.001, 0.2);
    check_forecast(&[Pps], 0.001, 0.2);
}

#[test]
fn income_falls_by_the_forecast_under_all_schemes_side_by_side() {
    check_forecast(&[Pplns, Solo, Pps, Fpps], 0.03, LUCK);
}

const OWN: [&str; 4] = ["x1", "x2", "x3", "x4"];
/// The day on which hashrate is rented, a Wednesday.
const RENTED_ON: u64 = PAST_DAYS + 2;
/// Allowed loss from integer division, as a percentage of the fees.
const ROUNDING: f64 = 0.001;

/// Returns a miner's rebates, commissions and bonuses over four weeks, as percentages of the fees
/// paid.
fn returns(
    what: &str,
    scheme: Scheme,
    own: fn(u64) -> Vec<Rig>,
    arrange: fn(&mut Books),
) -> [f64; 3] {
    let mut pool = Simulation::new(&[scheme], own, arrange);
    pool.books.done(set(offer()));
    pool.mine(28);
    let credits = OWN.iter().flat_map(|miner| pool.books.credits(miner));
    let fees: u64 = credits.map(|credit| credit.fee_atomic).sum();
    assert!(fees > 0);
    let got = OWN.map(|miner| pool.books.got(miner));
    let sums = [0, 1, 2].map(|kind| got.iter().map(|each| each[kind]).sum::<i64>());
    let percent = sums.map(|sum| 100.0 * sum as f64 / fees as f64);
    println!(
        "seed {}, {scheme:?}, {what}: rebate, commission, bonus {percent:.3?} % of the fees",
        seed()
    );
    percent
}

#[track_caller]
fn assert_near(found: [f64; 3], wanted: [f64; 3]) {
    let is_near = |kind: usize| (found[kind] - wanted[kind]).abs() < ROUNDING;
    assert!((0..3).all(is_near), "{found:?} is not {wanted:?}");
}

/// Returns four 300 H/s rigs spread over `addresses` addresses, plus a minimal rig that makes `x4`
/// known to the pool.
fn spread(addresses: usize) -> Vec<Rig> {
    (0..4).map(|rig| (OWN[rig % addresses], 300)).chain([("x4", 0)]).collect()
}

#[test]
fn splitting_joining_and_referring_oneself_gain_no_more_than_is_stated() {
    for scheme in [Pplns, Solo, Pps, Fpps] {
        let plain = returns("one address", scheme, |_| spread(1), |_| {});
        let bonus = plain[2];
        assert!(bonus > 3.0, "the control shares no bonus");
        assert_near(plain, [20.0, 0.0, bonus]);

        // Both addresses reach the bonus threshold. Their smaller rebate slightly increases the
        // bonus pool.
        let halves = returns("two addresses", scheme, |_| spread(2), |_| {});
        assert_near(halves, [15.0, 0.0, halves[2].clamp(bonus, bonus + 0.1)]);
        let quarters = returns("four addresses", scheme, |_| spread(4), |_| {});
        assert_near(quarters, [15.0, 0.0, 0.0]);
        let joined =
            returns("four in an account", scheme, |_| spread(4), |books| books.own_all(3, &OWN));
        assert_near(joined, plain);

        let refer_himself = |books: &mut Books| {
            books.refer(3, "x4");
            books.bind("x1", 3);
            // A referral cycle. Commissions are not fees, so they generate no further commissions.
            books.refer(4, "x1");
            books.bind("x4", 4);
        };
        let referred = returns("refers himself", scheme, |_| spread(1), refer_himself);
        assert_near(referred, [20.0, 8.0, bonus]);
    }
}

/// Returns the rented rigs, whose hashrate exceeds that of the rest of the pool and is six times
/// the top tier's minimum.
fn rented(day: u64) -> Vec<Rig> {
    vec![("x1", 4_000); if day == RENTED_ON { 4 } else { 0 }]
}

fn warm() -> Vec<Rig> {
    OWN.map(|miner| (miner, 0)).to_vec()
}

#[test]
fn renting_for_a_day_and_keeping_addresses_warm_gain_nothing() {
    for scheme in [Pplns, Solo, Pps, Fpps] {
        assert_near(returns("rents for a day", scheme, rented, |_| {}), [0.0; 3]);
        let on_warm = |day| [warm(), rented(day)].concat();
        let joined = |books: &mut Books| books.own_all(3, &OWN);
        assert_near(returns("rents on warm addresses", scheme, on_warm, joined), [0.0; 3]);

        let on_top = |day| [spread(1), rented(day)].concat();
        let [rebate, ..] = returns("rents on top of his rigs", scheme, on_top, |_| {});
        assert!((rebate - 20.0).abs() < ROUNDING, "the tier of his own rigs");

        // Renting on a separate address preserves the other rigs' active days, and the rented
        // hashrate itself earns no incentives.
        let beside = |day| [vec![("x2", 300); 4], rented(day)].concat();
        let [rebate, _, bonus] = returns("rents beside his rigs", scheme, beside, |_| {});
        assert!(rebate < 20.0 && bonus > 0.0);

        let in_turn = |day| {
            let hashrate = if day < PAST_DAYS { 0 } else { 2_000 };
            [warm(), vec![(OWN[day as usize % 4], hashrate)]].concat()
        };
        assert_near(returns("warm addresses in turn", scheme, in_turn, |_| {}), [0.0; 3]);
    }
}
