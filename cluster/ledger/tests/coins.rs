//! Two coins with different decimals in one state. The whole state is verified when a test ends.

mod accounts;
mod password_names;

use std::collections::BTreeMap;

use raftpool_base::time::DAY_MS;
use raftpool_ledger::coin::{Coin, CoinId, CoinState};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{StateError, compose, verify};

use crate::golden::recorded;
use crate::users::fixture::*;

const FIRST: CoinId = CoinId::DEFAULT;
const SECOND: CoinId = SAMPLE_COIN;

/// Adds the second coin, with work by miner `x`. Subsequent commands target that coin.
fn with_second(mut ledger: TestLedger, settings: Settings) -> TestLedger {
    ledger.apply_ok(add_coin(sample_coin(), settings));
    ledger.coin = SECOND;
    ledger.work("x", &["w"]);
    ledger
}

fn two_coins() -> TestLedger {
    with_second(TestLedger::new(), sample_coin_settings())
}

/// Runs a query in both coins.
fn both<T>(
    ledger: &TestLedger,
    query: impl Fn(&LedgerView<'_>) -> Result<T, StateError>,
) -> [T; 2] {
    [FIRST, SECOND].map(|coin| ledger.view().in_coin(coin, &query).unwrap())
}

fn solo_block(ledger: &mut TestLedger, number: u8, share: Share, amount_atomic: u64) {
    let share = Share { scheme: Scheme::Solo.into(), ..share };
    ledger.apply_ok(record_block([number; 32], number.into(), share));
    ledger.apply_ok(settle_block([number; 32], amount_atomic, number.into()));
}

/// Returns a coin's records without their key prefix, excluding the head, the coin list and the
/// first audit entries.
fn records(state: &MemoryState, coin: CoinId) -> BTreeMap<Vec<u8>, Vec<u8>> {
    let mut records = BTreeMap::new();
    for (key, value) in state.pairs() {
        let (prefix, rest) = key.split_at(4);
        let is_setup = matches!(rest, [0x01 | 0x0d] | [0x08, 0, 0, 0, 0, 0, 0, 0, 1 | 2]);
        if prefix == coin.number().to_be_bytes() && !is_setup {
            records.insert(rest.to_vec(), value.clone());
        }
    }
    records
}

#[test]
fn golden_log_replays_identically_and_in_isolation_per_coin() {
    let mut log = recorded();
    let is_pool_wide = |command: &Command| matches!(command.body, Some(Body::FinalizeVersion(_)));
    log.truncate(log.iter().position(is_pool_wide).unwrap());
    let replay = |coin: CoinId, other: CoinId| {
        let cluster = MemoryCluster::new();
        let definition = CoinDefinition { payees_max: 255, ..sample_coin() };
        let settings = raftpool_ledger::testing::sample_settings();
        for body in [change_settings(settings.clone()), add_coin(definition, settings)] {
            cluster.propose_now(compose("test", 1, body)).unwrap();
        }
        let before = records(&cluster.state(), other);
        let mut outcomes = Vec::new();
        for mut command in log.clone() {
            command.coin = coin.field();
            outcomes.push(cluster.propose_now(command).unwrap().outcome);
        }
        let state = cluster.state();
        assert_eq!(records(&state, other), before);
        assert_eq!(verify(&state).unwrap(), []);
        (outcomes, records(&state, coin))
    };
    let first = replay(FIRST, SECOND);
    assert!(first.1.len() > 100);
    assert_eq!(replay(SECOND, FIRST), first);
}

#[test]
fn coin_views_can_be_nested() {
    let mut ledger = two_coins();
    let third =
        CoinDefinition { id: 7, name: "third".into(), symbol: "TRD".into(), ..sample_coin() };
    ledger.coin = CoinId::new(7);
    ledger.apply_ok(add_coin(third, sample_coin_settings()));
    ledger.work("z", &["w"]);
    let coins = [(FIRST, "a"), (SECOND, "x"), (ledger.coin, "z")];
    for (base, _) in coins {
        let base = CoinState::new(&ledger.state, base);
        for (coin, miner) in coins {
            let state = CoinState::new(&base, coin);
            let view = LedgerView::new(&state);
            assert_eq!(view.miners(None, 1).unwrap()[0].address, miner);
            assert!(view.user(1).unwrap().is_some());
            let held = compose("test", 1, hold(miner, true));
            assert_eq!(view.preview_rejection(&held).unwrap(), None);
            assert_eq!(view.verify().unwrap(), []);
        }
    }
}

#[test]
fn a_coin_is_unknown_until_it_is_added_and_never_changes() {
    let mut ledger = TestLedger::new();
    ledger.coin = SECOND;
    let settings = change_settings(sample_coin_settings());
    ledger.assert_rejected(settings.clone(), Rejection::UnknownCoin(SECOND));
    let too_many_payees = add_coin(sample_coin(), sample_settings());
    ledger.assert_invalid(too_many_payees, "payout_payees_max");
    let closed = Settings { registration: Registration::Closed.into(), ..sample_coin_settings() };
    ledger.assert_invalid(add_coin(sample_coin(), closed), "registration");
    ledger.assert_rejected(settings, Rejection::UnknownCoin(SECOND));

    for payout_threshold_atomic in [5, 6] {
        let settings = Settings { payout_threshold_atomic, ..sample_coin_settings() };
        ledger.apply_ok(add_coin(sample_coin(), settings));
    }
    let thresholds = both(&ledger, |view| Ok(view.settings()?.unwrap().payout_threshold_atomic));
    assert_eq!(thresholds, [1_000, 5]);
    for (id, name, symbol, field) in [
        (2, "other", "OTH", "coin"),
        (3, "monero", "OTH", "coin"),
        (3, "other", "XEL", "coin"),
        (0, "other", "OTH", "id"),
        (1, "other", "OTH", "coin"),
        (3, "Other", "OTH", "name"),
    ] {
        let coin = CoinDefinition { id, name: name.into(), symbol: symbol.into(), ..sample_coin() };
        ledger.assert_invalid(add_coin(coin, sample_coin_settings()), field);
    }
    assert_eq!(ledger.view().coins().unwrap().len(), 2);
}

#[test]
fn new_ledger_can_choose_its_default_coin_once() {
    let state = MemoryState::default();
    let author = "test".into();
    let mut ledger = TestLedger { state, author, now_ms: 1, index: 0, coin: FIRST };
    ledger.apply_ok(finalize_version(1));
    ledger.assert_rejected(add_coin(sample_coin(), sample_coin_settings()), Rejection::NoSettings);
    let monero = CoinDefinition { id: FIRST.number(), ..sample_coin() };
    ledger.assert_invalid(add_coin(monero.clone(), sample_settings()), "payout_payees_max");
    assert_eq!(ledger.view().coins().unwrap(), [Coin::default()]);

    let closed = Settings { registration: Registration::Closed.into(), ..sample_coin_settings() };
    let add = add_coin(monero.clone(), closed.clone());
    assert_eq!(raftpool_ledger::version_needed(&add), 12);
    ledger.apply_ok(add.clone());
    ledger.apply_ok(add);
    assert_eq!(ledger.view().coins().unwrap(), [Coin::from_definition(&monero).unwrap()]);
    assert_eq!(ledger.view().pool_settings().unwrap(), closed);
    assert!(ledger.view().operators_need_second_factor(&closed).unwrap());

    let other = CoinDefinition { name: "other".into(), symbol: "OTH".into(), ..monero };
    ledger.assert_invalid(add_coin(other, sample_coin_settings()), "coin");
    ledger.assert_invalid(change_settings(sample_settings()), "payout_payees_max");
    let xelis = CoinDefinition { id: SECOND.number(), ..Coin::default().to_definition() };
    ledger.apply_ok(add_coin(xelis, raftpool_ledger::testing::sample_settings()));
    assert_eq!(both(&ledger, |view| Ok(view.currency()?.decimals())), [12, 8]);
}

#[test]
fn amounts_are_limited_by_their_own_coin_and_shown_in_its_currency() {
    const REWARD: u64 = 35_000_000_000_000;
    let settings = Settings { pps_offered: true, ..sample_coin_settings() };
    let mut ledger = with_second(TestLedger::new(), settings);
    let share = |miner| Share {
        scheme: Scheme::Pps.into(),
        expected_reward_atomic: REWARD,
        ..sample_share(miner, 1, 1)
    };
    for number in 1..=100 {
        solo_block(&mut ledger, number, share("x"), REWARD);
    }
    let room_atomic = (1 << 63) - 1 - 100 * REWARD;
    ledger.apply_ok(move_funds(Account::Deposits, Account::Reserve, room_atomic));
    let beyond = move_funds(Account::Deposits, Account::Reserve, 1);
    let Outcome::Rejected(full) = ledger.run(beyond) else {
        panic!("the supply was exceeded");
    };
    assert!(full.to_string().ends_with("only 0 XMR"), "{full}");
    ledger.run(credit_shares(1_000, vec![share("y")]));
    let [none, paid] = both(&ledger, |view| view.miner("y"));
    assert_eq!(none, None);
    assert_eq!(paid.unwrap().balance_atomic, REWARD / 100 * 98);

    ledger.coin = FIRST;
    let found = record_block([1; 32], 1, share("a"));
    ledger.assert_invalid(found, "expected_reward_atomic");
}

#[test]
fn network_samples_cover_the_blocks_of_their_own_coin() {
    let mut ledger = two_coins();
    let sample = |first_topoheight, blocks: u64| {
        Body::PublishNetworkSample(PublishNetworkSample {
            first_topoheight,
            last_topoheight: first_topoheight + blocks - 1,
            blocks,
            ..PublishNetworkSample::default()
        })
    };
    ledger.assert_invalid(sample(0, 721), "blocks");
    for coin in [FIRST, SECOND] {
        ledger.coin = coin;
        ledger.apply_ok(sample(0, 700));
        ledger.apply_ok(sample(700, 30));
    }
    let kept = both(&ledger, |view| Ok(view.network_fees()?.unwrap().blocks));
    assert_eq!(kept, [730, 30]);
}

#[test]
fn rewind_applies_to_every_coin() {
    let mut ledger = two_coins();
    let time_ms = ledger.now_ms;
    ledger.now_ms += 100 * DAY_MS;
    for (coin, miner) in [(FIRST, "a"), (SECOND, "x")] {
        ledger.coin = coin;
        ledger.work(miner, &["w"]);
        ledger.apply_ok(worker_offline("w"));
    }
    ledger.now_ms = time_ms;
    let reason = "test".into();
    ledger.apply_ok(Body::RewindTime(RewindTime { time_ms, reason }));
    assert_eq!(ledger.view().time_ms().unwrap(), time_ms);
    let times = both(&ledger, |view| {
        let last_share_ms = view.miners(None, 1)?[0].last_share_ms;
        Ok([last_share_ms, view.reports(1)?.expose()[0].raised_at_ms])
    });
    assert_eq!(times, [[time_ms; 2]; 2]);
}

/// Guarantee P3.
#[test]
fn restore_ends_sessions_and_pauses_payouts_of_added_coin() {
    let mut ledger = two_coins();
    ledger.sign("x");
    ledger.coin = FIRST;
    ledger.apply_ok(record_restore());
    assert_eq!(both(&ledger, |it| Ok(it.last_restore()?.is_some())), [true; 2]);
    let [_, sessions] = both(&ledger, |view| view.open_owner_sessions("x", ledger.now_ms));
    assert!(sessions.is_empty());
    ledger.coin = SECOND;
    let resume = Body::PausePayouts(PausePayouts::default());
    ledger.assert_rejected(resume, Rejection::PayoutsNotReconciled);
}

#[test]
fn a_full_scan_names_the_damaged_coin() {
    let mut state = two_coins().state.clone();
    let totals = vec![0, 0, 0, 2, 0x05];
    state.commit([(totals, None)].into());
    let violations = verify(&state).unwrap();
    assert!(!violations.is_empty());
    for violation in violations {
        assert!(violation.detail.starts_with("monero: "), "{violation:?}");
    }
}
