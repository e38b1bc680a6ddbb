//! Two coins with different decimals in one state. The whole state is verified when a test ends.

mod accounts;

use std::collections::BTreeMap;

use raftpool_ledger::coin::{CoinId, CoinState};
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{StateError, compose, verify};

use crate::golden::recorded;
use crate::users::books::*;

const FIRST: CoinId = CoinId::DEFAULT;
const SECOND: CoinId = SAMPLE_COIN;

/// Adds the second coin, with work by miner `x`. Subsequent commands target that coin.
fn with_second(mut books: Books, settings: Settings) -> Books {
    books.done(add_coin(sample_coin(), settings));
    books.coin = SECOND;
    books.work("x", &["w"]);
    books
}

fn two_coins() -> Books {
    with_second(Books::new(), sample_coin_settings())
}

/// Runs a query in both coins.
fn both<T>(books: &Books, query: impl Fn(&LedgerView<'_>) -> Result<T, StateError>) -> [T; 2] {
    [FIRST, SECOND].map(|coin| books.view().in_coin(coin, &query).unwrap())
}

fn solo_block(books: &mut Books, number: u8, share: Share, amount_atomic: u64) {
    let share = Share { scheme: Scheme::Solo.into(), ..share };
    books.done(record_block([number; 32], number.into(), share));
    books.done(settle_block([number; 32], amount_atomic, number.into()));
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
fn the_recorded_log_gives_the_same_records_in_either_coin_and_leaves_the_other_alone() {
    let mut log = recorded();
    let is_pool_wide = |command: &Command| matches!(command.body, Some(Body::FinalizeVersion(_)));
    log.truncate(log.iter().position(is_pool_wide).unwrap());
    let replay = |coin: CoinId, other: CoinId| {
        let cluster = MemoryCluster::new();
        let definition = CoinDefinition { payees_max: 255, ..sample_coin() };
        let add = add_coin(definition, sample_settings());
        for body in [change_settings(sample_settings()), add] {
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
fn the_view_of_any_coin_can_be_built_on_that_of_any_other() {
    let mut books = two_coins();
    let third =
        CoinDefinition { id: 7, name: "third".into(), symbol: "TRD".into(), ..sample_coin() };
    books.coin = CoinId::new(7);
    books.done(add_coin(third, sample_coin_settings()));
    books.work("z", &["w"]);
    let coins = [(FIRST, "a"), (SECOND, "x"), (books.coin, "z")];
    for (base, _) in coins {
        let base = CoinState::new(&books.state, base);
        for (coin, miner) in coins {
            let state = CoinState::new(&base, coin);
            let view = LedgerView::new(&state);
            assert_eq!(view.miners(None, 1).unwrap()[0].address, miner);
            assert!(view.user(1).unwrap().is_some());
            let held = compose("test", 1, hold(miner, true));
            assert_eq!(view.refusal_of(&held).unwrap(), None);
            assert_eq!(view.verify().unwrap(), []);
        }
    }
}

#[test]
fn a_coin_is_unknown_until_it_is_added_and_never_changes() {
    let mut books = Books::new();
    books.coin = SECOND;
    let settings = change_settings(sample_coin_settings());
    books.refused(settings.clone(), Rejection::UnknownCoin(SECOND));
    let too_many_payees = add_coin(sample_coin(), sample_settings());
    books.invalid(too_many_payees, "payout_payees_max");
    let closed = Settings { registration: Registration::Closed.into(), ..sample_coin_settings() };
    books.invalid(add_coin(sample_coin(), closed), "registration");
    books.refused(settings, Rejection::UnknownCoin(SECOND));

    for payout_threshold_atomic in [5, 6] {
        let settings = Settings { payout_threshold_atomic, ..sample_coin_settings() };
        books.done(add_coin(sample_coin(), settings));
    }
    let thresholds = both(&books, |view| Ok(view.settings()?.unwrap().payout_threshold_atomic));
    assert_eq!(thresholds, [1_000, 5]);
    for (id, name, symbol, field) in [
        (2, "other", "OTH", "coin"),
        (3, "monero", "OTH", "coin"),
        (3, "other", "XEL", "coin"),
        (1, "other", "OTH", "id"),
        (3, "Other", "OTH", "name"),
    ] {
        let coin = CoinDefinition { id, name: name.into(), symbol: symbol.into(), ..sample_coin() };
        books.invalid(add_coin(coin, sample_coin_settings()), field);
    }
    assert_eq!(books.view().coins().unwrap().len(), 2);
}

#[test]
fn amounts_are_limited_by_their_own_coin_and_shown_in_its_currency() {
    const REWARD: u64 = 35_000_000_000_000;
    let settings = Settings { pps_offered: true, ..sample_coin_settings() };
    let mut books = with_second(Books::new(), settings);
    let share = |miner| Share {
        scheme: Scheme::Pps.into(),
        expected_reward_atomic: REWARD,
        ..sample_share(miner, 1, 1)
    };
    for number in 1..=100 {
        solo_block(&mut books, number, share("x"), REWARD);
    }
    let room_atomic = (1 << 63) - 1 - 100 * REWARD;
    books.done(move_funds(Account::Deposits, Account::Reserve, room_atomic));
    let beyond = move_funds(Account::Deposits, Account::Reserve, 1);
    let Outcome::Rejected(full) = books.run(beyond) else {
        panic!("the supply was exceeded");
    };
    assert!(full.to_string().ends_with("only 0 XMR"), "{full}");
    books.run(credit_shares(1_000, vec![share("y")]));
    let [none, paid] = both(&books, |view| view.miner("y"));
    assert_eq!(none, None);
    assert_eq!(paid.unwrap().balance_atomic, REWARD / 100 * 98);

    books.coin = FIRST;
    let found = record_block([1; 32], 1, share("a"));
    books.invalid(found, "expected_reward_atomic");
}

#[test]
fn network_samples_cover_the_blocks_of_their_own_coin() {
    let mut books = two_coins();
    let sample = |first_topoheight, blocks: u64| {
        Body::PublishNetworkSample(PublishNetworkSample {
            first_topoheight,
            last_topoheight: first_topoheight + blocks - 1,
            blocks,
            ..PublishNetworkSample::default()
        })
    };
    books.invalid(sample(0, 721), "blocks");
    for coin in [FIRST, SECOND] {
        books.coin = coin;
        books.done(sample(0, 700));
        books.done(sample(700, 30));
    }
    let kept = both(&books, |view| Ok(view.network_fees()?.unwrap().blocks));
    assert_eq!(kept, [730, 30]);
}

#[test]
fn a_rewind_under_one_coin_sets_back_every_coin() {
    let mut books = two_coins();
    let time_ms = books.now_ms;
    books.now_ms += 100 * DAY_MS;
    for (coin, miner) in [(FIRST, "a"), (SECOND, "x")] {
        books.coin = coin;
        books.work(miner, &["w"]);
        books.done(silent("w"));
    }
    books.now_ms = time_ms;
    let reason = "test".into();
    books.done(Body::RewindTime(RewindTime { time_ms, reason }));
    assert_eq!(books.view().time_ms().unwrap(), time_ms);
    let times = both(&books, |view| {
        let last_share_ms = view.miners(None, 1)?[0].last_share_ms;
        Ok([last_share_ms, view.reports(1)?[0].raised_at_ms])
    });
    assert_eq!(times, [[time_ms; 2]; 2]);
}

/// Promise P3.
#[test]
fn a_restore_ends_the_sessions_of_an_added_coin_and_pauses_it_until_it_is_reconciled() {
    let mut books = two_coins();
    books.sign("x");
    books.coin = FIRST;
    books.done(begin_anew());
    assert_eq!(both(&books, |it| Ok(it.beginning()?.is_some())), [true; 2]);
    let [_, sessions] = both(&books, |view| view.open_owner_sessions("x", books.now_ms));
    assert!(sessions.is_empty());
    books.coin = SECOND;
    let resume = Body::PausePayouts(PausePayouts::default());
    books.refused(resume, Rejection::PayoutsNotReconciled);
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
