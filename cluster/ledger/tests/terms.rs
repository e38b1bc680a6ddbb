//! Guarantee P14: a share is paid on the terms of its job, whatever has changed since.

use raftpool_ledger::Rule;
use raftpool_ledger::terms::{PaymentTerms, SchemeChoice};
use raftpool_testkit::{Random, seed};

use crate::users::fixture::*;

const REWARD: u64 = 8_000_000;
const SCHEMES: [Scheme; 4] = [Scheme::Pplns, Scheme::Solo, Scheme::Pps, Scheme::Fpps];

fn offering(schemes: &[Scheme], fee_bps: u32) -> Settings {
    Settings {
        pplns_offered: schemes.contains(&Scheme::Pplns),
        solo_offered: schemes.contains(&Scheme::Solo),
        pps_offered: schemes.contains(&Scheme::Pps),
        fpps_offered: schemes.contains(&Scheme::Fpps),
        default_scheme: schemes[0].into(),
        pplns_fee_bps: fee_bps,
        solo_fee_bps: fee_bps,
        pps_fee_bps: fee_bps,
        fpps_fee_bps: fee_bps,
        pplns_window_milli: 2_000,
        ..sample_settings()
    }
}

/// Creates a pool without fees, whose window is full of `b`'s work.
fn pool(version: u32, reserve_atomic: u64) -> TestLedger {
    let mut ledger = TestLedger::of_version(version);
    ledger.apply_ok(change_settings(offering(&SCHEMES, 0)));
    ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, reserve_atomic));
    assert!(submit(&mut ledger, sample_share("b", 2, 1)));
    ledger
}

fn job(ledger: &TestLedger, login: Scheme) -> Result<PaymentTerms, Rejection> {
    let offer = ledger.view().offer().unwrap().unwrap();
    offer.terms(SchemeChoice { login, ..SchemeChoice::default() })
}

/// Returns a share of `a` with a quarter of a block's work.
fn share(terms: PaymentTerms) -> Share {
    Share {
        scheme: terms.scheme.into(),
        rates: terms.rates,
        expected_reward_atomic: REWARD,
        ..sample_share("a", 1, 4)
    }
}

fn submit(ledger: &mut TestLedger, share: Share) -> bool {
    let outcome = ledger.run(credit_shares(ledger.index, vec![share]));
    matches!(outcome, Outcome::SharesCredited { credited: 1, .. })
}

fn find_block(ledger: &mut TestLedger, share: Share) {
    ledger.apply_ok(record_block([1; 32], 1, share));
    ledger.apply_ok(settle_block([1; 32], REWARD, 1));
}

fn earnings(ledger: &TestLedger) -> [u64; 2] {
    ["a", "b"].map(|miner| ledger.view().miner(miner).unwrap().unwrap().earned_atomic)
}

fn sample_fees(topoheight: u64, fees_atomic: u64) -> Body {
    Body::PublishNetworkSample(PublishNetworkSample {
        first_topoheight: topoheight,
        last_topoheight: topoheight,
        blocks: 1,
        fees_atomic,
        fees_max_atomic: fees_atomic,
        rewards_atomic: REWARD,
        ..PublishNetworkSample::default()
    })
}

#[test]
fn no_change_after_a_job_affects_its_shares() {
    let mut random = Random::new(seed(14));
    for _ in 0..64 {
        let mut ledger = pool(Rule::JobTerms.version(), 100 * REWARD);
        let percent = random.pick(&[0, 1, 4_u32]);
        ledger.apply_ok(change_settings(offering(&SCHEMES, 100 * percent)));
        ledger.apply_ok(sample_fees(1, 8_000));
        let scheme = random.pick(&SCHEMES);
        let terms = job(&ledger, scheme).unwrap();

        let later = offering(&[random.pick(&SCHEMES)], random.pick(&[0, 5_000]));
        ledger.apply_ok(change_settings(later));
        ledger.apply_ok(sample_fees(2, random.below(100_000)));
        assert!(submit(&mut ledger, share(terms)));
        find_block(&mut ledger, share(terms));

        let gross = match scheme {
            Scheme::Pplns => [REWARD / 4, REWARD / 4 * 3],
            Scheme::Solo => [REWARD, 0],
            Scheme::Pps => [REWARD / 2, 0],
            _ => [(REWARD + 8_000) / 2, 0],
        };
        let net = gross.map(|amount| amount * u64::from(100 - percent) / 100);
        assert_eq!(earnings(&ledger), net, "{scheme:?}");
    }
}

#[test]
fn last_block_reward_of_the_reserve_pays_for_issued_jobs() {
    let mut ledger = pool(Rule::JobTerms.version(), REWARD + 100);
    let issued = job(&ledger, Scheme::Pps).unwrap();
    assert!(submit(&mut ledger, share(issued)));
    assert_eq!(job(&ledger, Scheme::Pps).unwrap().scheme, Scheme::Pplns);
    let accepted = [(); 4].map(|()| submit(&mut ledger, share(issued)));
    assert_eq!(accepted, [true, true, true, false]);

    // A block that was held back until now still belongs to the reserve.
    find_block(&mut ledger, share(issued));
    assert_eq!(earnings(&ledger), [REWARD, 0]);
    assert_eq!(job(&ledger, Scheme::Pps).unwrap().scheme, Scheme::Pplns);
    ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, 9 * REWARD));
    assert_eq!(job(&ledger, Scheme::Pps), Ok(issued));
}

#[test]
fn block_never_pays_a_window_that_is_closed_to_its_finder() {
    for scheme in [Scheme::Unspecified, Scheme::Pps, Scheme::Pplns] {
        let taken = [Rule::JobTerms.version() - 1, Rule::JobTerms.version()].map(|version| {
            let mut ledger = pool(version, 100 * REWARD);
            let closed =
                Settings { reserve_floor_atomic: 1_000 * REWARD, ..offering(&[Scheme::Pps], 0) };
            ledger.apply_ok(change_settings(closed));
            assert!(job(&ledger, scheme).is_err());
            find_block(&mut ledger, share(PaymentTerms { scheme, rates: None }));
            earnings(&ledger)[1]
        });
        assert_eq!(taken, [REWARD / 8 * 7, 0], "{scheme:?}");
    }
}

#[test]
fn fees_cannot_raise_an_fpps_share_above_the_coins_largest_income() {
    let income_max_atomic = 1 << 40;
    let mut ledger = pool(raftpool_ledger::COMMAND_VERSION, 100 * income_max_atomic);
    let share = Share {
        expected_reward_atomic: income_max_atomic,
        rates: Some(ShareRates { network_fees_atomic: 4_000, ..ShareRates::default() }),
        ..share(job(&ledger, Scheme::Fpps).unwrap())
    };
    assert!(submit(&mut ledger, share));
    assert_eq!(earnings(&ledger), [income_max_atomic / 4, 0]);
}
