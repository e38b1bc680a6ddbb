//! Tests of worker groups, private worker names and cleared workers.

use raftpool_ledger::command::change_workers::Place;
use raftpool_ledger::view::UserWorker;

use super::books::*;

/// Returns `part` of each worker of `a`, ordered by worker name.
fn seen<T>(books: &Books, part: fn(UserWorker) -> T) -> Vec<T> {
    let workers = books.view().user_workers(&books.user(), "a", None, 99).unwrap();
    workers.into_iter().map(part).collect()
}

fn groups(books: &Books) -> Vec<u64> {
    seen(books, |worker| worker.group_id.unwrap_or_default())
}

fn choose(worker: &str, choice: ChangeWorkers) -> Body {
    let workers = vec![WorkerId { miner: "a".into(), worker: worker.into() }];
    change(Change::ChangeWorkers(ChangeWorkers { workers, ..choice }))
}

fn name(worker: &str, name: &str) -> Body {
    choose(worker, ChangeWorkers { name: Some(name.into()), ..ChangeWorkers::default() })
}

fn group_of_address(id: u64, name: &str, miner: &str) -> Group {
    Group {
        id,
        name: name.into(),
        prefixes: vec![Prefix { miner: miner.into(), text: "w".into() }],
    }
}

#[test]
fn a_worker_is_where_it_was_put_or_else_in_the_group_of_its_longest_prefix() {
    let mut books = Books::new();
    books.done(make_group("s", 2, "cellar", &["rig-c"]));
    books.done(make_group("s", 1, "rigs", &["rig"]));
    books.work("a", &["RIG-a", "rig-b", "rig-c1"]);
    assert_eq!(groups(&books), [1, 1, 2, 0]);
    books.done(place_workers("s", 2, "a", &["RIG-a", "w", "w"]));
    books.done(place_workers("s", 0, "a", &["rig-b"]));
    books.done(name("w", "old one"));
    assert_eq!(groups(&books), [2, 0, 2, 2]);
    let page = books.view().user_workers(&books.user(), "a", Some("RIG-a"), 1).unwrap();
    assert!(page[0].is_placed && page[0].group_id.is_none());
    books.done(choose(
        "rig-b",
        ChangeWorkers { place: Some(Place::ByPrefix(true)), ..ChangeWorkers::default() },
    ));
    books.done(change(Change::DeleteGroup(2)));
    assert_eq!(groups(&books), [1, 1, 1, 0]);
    assert_eq!(seen(&books, |worker| worker.name)[3].as_deref(), Some("old one"));
    assert_eq!(books.user().worker_choices, 1);
}

#[test]
fn groups_reach_over_addresses_and_forget_one_that_is_left() {
    let mut books = Books::new();
    let of_b = |books: &Books| {
        books.view().user_worker(&books.user(), "b", "w").unwrap().unwrap().group_id
    };
    let only_b = change(Change::MakeGroup(group_of_address(2, "second", "b")));
    books.refused(only_b.clone(), NotFollowed("b".into()));
    books.done(follow_address("s", "b"));
    books.done(only_b);
    books.done(make_group("s", 1, "all", &["w"]));
    assert_eq!((groups(&books)[0], of_b(&books)), (1, Some(2)));
    books.done(place_workers("s", 2, "b", &["w"]));
    books.done(change(Change::UnfollowAddress("b".into())));
    books.done(follow_address("s", "b"));
    assert_eq!(of_b(&books), Some(1));
}

#[test]
fn groups_and_names_are_for_their_users_eyes() {
    let mut books = Books::new();
    books.done(make_group("s", 1, "all", &[""]));
    books.done(name("w", "mine"));
    let other = books.join(2);
    books.done(follow_address(&other, "a"));
    books.refused(place_workers(&other, 1, "a", &["w"]), Unknown("group"));
    books.refused(as_user(&other, Change::DeleteGroup(1)), Unknown("group"));
    let view = books.view();
    let seen = view.user_worker(&view.user(2).unwrap().unwrap(), "a", "w").unwrap().unwrap();
    assert_eq!((seen.group_id, seen.name), (None, None));
    assert_eq!(view.worker_label("a", "w").unwrap(), None);
}

#[test]
fn what_would_be_ambiguous_or_unknown_is_refused_as_a_whole() {
    let mut books = Books::new();
    books.done(make_group("s", 1, "hall", &["h"]));
    books.done(make_group("s", 1, "hall", &["h"]));
    books.refused(make_group("s", 2, "Hall", &[]), Exists("group name"));
    books.refused(make_group("s", 2, "house", &["H"]), Exists("prefix"));
    for bad in [" ", "two\nlines", "a\u{202e}b", &"x".repeat(65)] {
        books.invalid(make_group("s", 2, bad, &[]), "name");
    }
    let unknown = Rejection::UnknownWorker { miner: "a".into(), worker: "x".into() };
    books.refused(place_workers("s", 1, "a", &["w", "x"]), unknown);
    books.refused(place_workers("s", 1, "b", &["w"]), NotFollowed("b".into()));
    assert_eq!(groups(&books), [0]);
    books.done(change(Change::ChangeGroup(group_of_address(1, "Hall", "a"))));
    assert_eq!(groups(&books), [1]);
}

#[test]
fn groups_and_placed_workers_are_bounded() {
    let mut books = Books::new();
    assert_eq!(books.room_for(|_, id| make_group("s", id, &id.to_string(), &[])), 64);
    let names = Vec::from_iter((0..500).map(|number| number.to_string()));
    let names = Vec::from_iter(names.iter().map(String::as_str));
    let another_farm = |books: &mut Books, id: u64| {
        books.work(&id.to_string(), &names);
        books.done(follow_address("s", &id.to_string()));
        place_workers("s", 100, &id.to_string(), &names)
    };
    assert_eq!(books.room_for(another_farm) * 500, 20_000);
}

#[test]
fn a_worker_that_was_cleared_away_comes_back_with_its_next_share() {
    let mut books = Books::new();
    let cleared = |books: &Books| seen(books, |worker| worker.is_cleared);
    let all = |silent_since_ms| {
        change(Change::ClearWorkers(ClearWorkers { miner: String::new(), silent_since_ms }))
    };
    let one = |worker, is_cleared| {
        choose(worker, ChangeWorkers { is_cleared: Some(is_cleared), ..ChangeWorkers::default() })
    };
    books.now_ms += DAY_MS;
    books.work("a", &["x"]);
    books.done(all(books.now_ms - HOUR_MS));
    assert_eq!(cleared(&books), [true, false]);
    books.done(one("w", false));
    books.done(one("x", true));
    assert_eq!(cleared(&books), [false, true]);
    books.done(all(u64::MAX));
    assert_eq!(cleared(&books), [true, true]);
    books.now_ms += 1;
    books.work("a", &["x"]);
    assert_eq!(cleared(&books), [true, false]);
    books.done(all(0));
    assert_eq!(cleared(&books), [false, false]);
}
