//! Worker names that come from passwords are shortened in every query (guarantee P20).

use raftpool_ledger::coin::CoinState;
use raftpool_ledger::series::Step;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::view::{LedgerView, NameCursor, NameSearch, SeriesQuery};
use raftpool_ledger::{COMMAND_VERSION, Rule, StateError, shares, version_needed};

use super::{FIRST, SECOND, with_second};
use crate::users::fixture::*;

const SECRET: &str = "Tr0ub4dor-2024";
const SHORT: &str = "***4~1";

/// Creates a ledger whose user has a contact and follows `y` of the second coin, which has no worker
/// but `default`.
fn ledger_at(version: u32) -> TestLedger {
    let mut ledger = with_second(TestLedger::of_version(version), sample_coin_settings());
    ledger.work("y", &["default"]);
    ledger.apply_ok(follow_address("s", "y"));
    ledger.apply_ok(add_contact("s", 1, Channel::Email, b"first"));
    ledger.apply_ok(confirm_contact(1, 1));
    ledger
}

fn share(worker: &str, source: NameSource) -> Share {
    Share { worker: worker.into(), name_source: source.into(), ..sample_share("y", 1, 1_000_000) }
}

fn mine(ledger: &mut TestLedger, worker: &str, source: NameSource) {
    ledger.now_ms += 1_000;
    let outcome = ledger.run(credit_shares(ledger.index, vec![share(worker, source)]));
    assert_eq!(outcome, Outcome::SharesCredited { credited: 1, rejected: Vec::new() });
}

fn read<T>(ledger: &TestLedger, query: impl Fn(&LedgerView<'_>) -> Result<T, StateError>) -> T {
    query(&LedgerView::new(&CoinState::new(&ledger.state, SECOND))).unwrap()
}

fn names(ledger: &TestLedger, after: Option<&str>) -> Vec<String> {
    read(ledger, |view| view.workers("y", after, 100)).into_iter().map(|it| it.name).collect()
}

fn group_of(ledger: &TestLedger, worker: &str) -> Option<u64> {
    read(ledger, |view| view.user_worker(&ledger.user(), "y", worker)).unwrap().group_id
}

fn offline(worker: &str) -> Body {
    let mut finding = finding(NotificationKind::WorkerSilent, worker);
    finding.fact.as_mut().unwrap().miner = "y".into();
    raise(vec![finding])
}

fn mute(worker: &str) -> NotificationRule {
    NotificationRule {
        kind: NotificationKind::WorkerSilent.into(),
        miner: "y".into(),
        worker: Some(worker.into()),
        ..NotificationRule::default()
    }
}

fn set_rules(set: Vec<NotificationRule>, remove: Vec<NotificationRule>) -> Body {
    change(Change::SetNotificationRules(SetNotificationRules { set, remove, replaces_all: false }))
}

fn notified(ledger: &TestLedger) -> Vec<String> {
    let events = ledger.notifications().into_iter().flat_map(|it| it.facts);
    events.filter_map(|event| event.worker).collect()
}

#[test]
fn finalization_hides_existing_names_and_keeps_what_belongs_to_them() {
    let mut ledger = ledger_at(Rule::PasswordNames.version() - 1);
    for name in [SECRET, "rig1", "gone"] {
        mine(&mut ledger, name, NameSource::Unspecified);
    }
    ledger.apply_ok(record_block([1; 32], 1, share("gone", NameSource::Unspecified)));
    let session = ledger.sign("y").owner_session_hash;
    ledger.apply_ok(retire_worker("y", &session, "gone"));
    ledger.apply_ok(create_group("s", 1, "hall", &[]));
    ledger.apply_ok(assign_workers("s", 1, "y", &[SECRET]));
    ledger.apply_ok(set_rules(vec![mute(SECRET)], Vec::new()));
    ledger.apply_ok(ban_worker("y", SECRET, "invalid shares", ledger.now_ms + 60_000));
    ledger.apply_ok(offline("rig1"));
    let marked = credit_shares(1, vec![share(SECRET, NameSource::Password)]);
    assert_eq!(version_needed(&marked), Rule::PasswordNames.version());
    assert_eq!(names(&ledger, None), [SECRET, "default", "rig1"]);

    ledger.coin = FIRST;
    ledger.apply_ok(finalize_at(Rule::PasswordNames.version(), 1));
    ledger.coin = SECOND;
    // `default` has no number, and the others are numbered by their last share.
    assert_eq!(names(&ledger, None), ["***1~2", SHORT, "default"]);
    assert_eq!(read(&ledger, |view| view.blocks(None, 1))[0].worker, "***e~3");
    assert_eq!(notified(&ledger), ["***1~2"]);
    assert_eq!(ledger.view().workers("a", None, 1).unwrap()[0].name, "w");

    mine(&mut ledger, "rig1", NameSource::Login);
    // A stranger who read the name before the upgrade is faster than the rig.
    mine(&mut ledger, SECRET, NameSource::Login);
    mine(&mut ledger, SECRET, NameSource::Password);
    assert_eq!(names(&ledger, None), [SHORT, "default", "rig1"]);
    assert_eq!(read(&ledger, |view| view.worker("y", SHORT)).unwrap().shares, 3);
    assert_eq!(group_of(&ledger, SHORT), Some(1));
    assert!(read(&ledger, |view| view.ban("y", SHORT, 0)).is_some());
    ledger.apply_ok(offline(SECRET));
    assert_eq!(notified(&ledger), ["rig1"], "the rule still applies");
}

#[test]
fn stranger_can_neither_reveal_a_name_nor_hide_one() {
    let mut ledger = ledger_at(COMMAND_VERSION);
    mine(&mut ledger, SECRET, NameSource::Password);
    mine(&mut ledger, "rig1", NameSource::Login);
    let session = ledger.sign("y").owner_session_hash;
    ledger.apply_ok(retire_worker("y", &session, SHORT));
    mine(&mut ledger, SECRET, NameSource::Login);
    mine(&mut ledger, "rig1", NameSource::Password);
    mine(&mut ledger, "Another4", NameSource::Password);
    assert_eq!(names(&ledger, None), [SHORT, "***4~2", "default", "rig1"]);
}

#[test]
fn no_query_or_change_confirms_a_guess() {
    let mut ledger = ledger_at(COMMAND_VERSION);
    mine(&mut ledger, SECRET, NameSource::Password);
    let query = SeriesQuery { step: Step::TenMinutes, since_ms: 0, before_ms: u64::MAX };
    for (name, is_found) in [(SHORT, true), (SECRET, false), ("***5~1", false)] {
        assert_eq!(read(&ledger, |view| view.worker("y", name)).is_some(), is_found);
        assert_eq!(read(&ledger, |view| view.worker_series("y", name, query)).is_some(), is_found);
        assert_eq!(ledger.try_apply(assign_workers("s", 0, "y", &[name])), is_found);
        assert_eq!(ledger.try_apply(set_rules(vec![mute(name)], Vec::new())), is_found);
    }
    assert_eq!(names(&ledger, Some("Tq")), names(&ledger, Some("Ts")));

    mine(&mut ledger, "hunter2", NameSource::Password);
    ledger.apply_ok(create_group("s", 1, "guess", &["hun"]));
    assert_eq!(group_of(&ledger, "***2~2"), None);
    ledger.own("s", "y");
    assert_eq!(group_of(&ledger, "***2~2"), Some(1));
}

#[test]
fn notifications_have_the_shortened_name() {
    let mut ledger = ledger_at(COMMAND_VERSION);
    ledger.apply_ok(set_notifications("s", NotificationKind::BlockFound, true));
    ledger.apply_ok(record_block([1; 32], 1, share(SECRET, NameSource::Password)));
    ledger.advance(1_000);
    ledger.apply_ok(set_rules(vec![mute(SHORT)], Vec::new()));
    ledger.apply_ok(set_rules(Vec::new(), vec![mute(SHORT)]));
    ledger.apply_ok(offline(SECRET));
    let queued = ledger.view().due_notifications(u64::MAX, 9).unwrap();
    let events = queued.iter().flat_map(|it| &it.facts);
    assert_eq!(Vec::from_iter(events.filter_map(|it| it.worker.as_deref())), [SHORT, SHORT]);
}

#[test]
fn pool_that_mines_only_monero_hides_old_and_new_names() {
    let mut ledger = TestLedger {
        state: MemoryState::default(),
        now_ms: 1,
        author: "test".into(),
        index: 0,
        coin: FIRST,
    };
    ledger.apply_ok(finalize_at(Rule::PasswordNames.version() - 1, 1));
    let monero = CoinDefinition { id: FIRST.number(), ..sample_coin() };
    ledger.apply_ok(add_coin(monero, sample_coin_settings()));
    mine(&mut ledger, SECRET, NameSource::Unspecified);
    ledger.apply_ok(finalize_at(Rule::PasswordNames.version(), 1));
    mine(&mut ledger, "hunter2", NameSource::Password);
    let workers = ledger.view().workers("y", None, 9).unwrap();
    assert_eq!(Vec::from_iter(workers.iter().map(|it| &it.name)), ["***2~2", SHORT]);
}

#[test]
fn bans_are_listed_and_lifted_by_the_shortened_name() {
    let mut ledger = ledger_at(COMMAND_VERSION);
    mine(&mut ledger, SECRET, NameSource::Password);
    let until_ms = ledger.now_ms + 60_000;
    ledger.apply_ok(ban_worker("y", SHORT, "by an operator", until_ms));
    ledger.apply_ok(Body::BanWorker(BanWorker {
        miner: "y".into(),
        worker: "never-accepted".into(),
        reason: "invalid shares".into(),
        until_ms,
        is_password_name: true,
    }));
    let listed = [SHORT.to_owned(), format!("***d~{}", ledger.index)];
    let enforced = read(&ledger, |view| view.bans_with_whole_names(0)).into_exposed();
    assert_eq!(Vec::from_iter(enforced.iter().map(|ban| &ban.worker)), [SECRET, "never-accepted"]);
    let first = read(&ledger, |view| view.bans(None, 1, 0)).remove(0).worker;
    let second = read(&ledger, |view| view.bans(Some(("y", &first)), 1, 0)).remove(0).worker;
    assert_eq!([first, second], listed);
    for worker in listed {
        ledger.apply_ok(Body::LiftBan(LiftBan { miner: "y".into(), worker, reason: "ok".into() }));
    }
    assert_eq!(read(&ledger, |view| view.active_ban_count(0)), 0);
}

#[test]
fn block_of_a_worker_beyond_the_limit_has_no_name() {
    let mut ledger = ledger_at(COMMAND_VERSION);
    let names = Vec::from_iter((1..shares::WORKERS_PER_MINER_MAX).map(|it| it.to_string()));
    ledger.work("y", &Vec::from_iter(names.iter().map(String::as_str)));
    ledger.apply_ok(record_block([1; 32], 1, share(SECRET, NameSource::Password)));
    assert_eq!(read(&ledger, |view| view.blocks(None, 1))[0].worker, "");
}

#[test]
fn a_search_in_steps_of_any_size_finds_public_names_and_confirms_no_guess() {
    let mut ledger = ledger_at(COMMAND_VERSION);
    mine(&mut ledger, SECRET, NameSource::Password);
    mine(&mut ledger, "Rig-2024", NameSource::Login);
    ledger.work("x", &["old-2024"]);
    ledger.work("zz", &["rig-2024"]);
    let session = ledger.sign("x").owner_session_hash;
    ledger.apply_ok(retire_worker("x", &session, "old-2024"));
    for keys_max in [2, 3, 100] {
        let find = |worker_text: &str| {
            let is_address = &|address: &str| address == worker_text;
            let search = NameSearch { is_address, worker_text, keys_max, matches_max: 20 };
            let (mut found, mut next) = (Vec::new(), Some(String::new()));
            while let Some(text) = next {
                let (page, cursor) =
                    read(&ledger, |view| view.find_names(&search, NameCursor::parse(&text)));
                found.extend(
                    page.iter().map(|it| format!("{}:{}", it.address, it.workers.concat())),
                );
                next = cursor.map(|cursor| cursor.to_string());
            }
            found
        };
        assert_eq!(find("2024"), ["y:Rig-2024", "zz:rig-2024", "x:old-2024"], "{keys_max}");
        assert_eq!(find("***4"), [format!("y:{SHORT}")]);
        assert_eq!(find("zz"), ["zz:"]);
        assert!(find("tr0ub").is_empty());
    }
}

#[test]
fn longer_ban_keeps_a_name_as_hidden_or_public_as_it_was() {
    let mut ledger = ledger_at(COMMAND_VERSION);
    let (miner, worker, reason) = ("y".into(), SECRET.into(), "invalid shares".into());
    let until_ms = ledger.now_ms + 60_000;
    let ban = BanWorker { miner, worker, reason, until_ms, is_password_name: true };
    ledger.apply_ok(Body::BanWorker(ban));
    let hidden = format!("***4~{}", ledger.index);
    ledger.apply_ok(ban_worker("y", &hidden, "by an operator", until_ms + 1));
    ledger.apply_ok(ban_worker("y", "rig1", "invalid shares", until_ms + 1));
    let bans = read(&ledger, |view| view.bans(None, 9, until_ms));
    assert_eq!(Vec::from_iter(bans.iter().map(|ban| &ban.worker)), [&hidden, "rig1"]);
}

#[test]
fn removing_a_rule_confirms_no_guess() {
    let version = Rule::NamesWithSecrets.version();
    for (version, left) in [(version - 1, 0), (version, 1)] {
        let mut ledger = ledger_at(version);
        mine(&mut ledger, SECRET, NameSource::Password);
        let workers = |ledger: &TestLedger| {
            let rules = ledger.view().notification_settings(1).unwrap().rules;
            Vec::from_iter(rules.into_iter().filter_map(|rule| rule.worker))
        };
        ledger.apply_ok(set_rules(vec![mute(SHORT)], Vec::new()));
        assert_eq!(workers(&ledger), [SHORT]);
        ledger.apply_ok(set_rules(Vec::new(), vec![mute("wrong"), mute(SECRET)]));
        assert_eq!(workers(&ledger).len(), left);
        ledger.apply_ok(set_rules(Vec::new(), vec![mute(SHORT)]));
        assert!(workers(&ledger).is_empty());
    }
}

#[test]
fn bans_confirm_no_guess_by_lookup_order_or_cursor() {
    let mut ledger = ledger_at(COMMAND_VERSION);
    mine(&mut ledger, SECRET, NameSource::Password);
    for worker in ["Tq", SECRET, "Ts"] {
        ledger.apply_ok(ban_worker("y", worker, "invalid shares", ledger.now_ms + 60_000));
    }
    assert!(read(&ledger, |view| view.ban("y", SECRET, 0)).is_none());
    let listed = |after| {
        let bans = read(&ledger, |view| view.bans(after, 9, 0));
        Vec::from_iter(bans.into_iter().map(|ban| ban.worker))
    };
    assert_eq!(listed(None), [SHORT, "Tq", "Ts"]);
    assert_eq!(listed(Some(("y", "Tr"))), ["Ts"]);
}

#[test]
fn finalization_hides_names_that_lost_a_slash_in_both_coins_until_they_are_used_again() {
    let (with_secret, harmless) = ("rig7Hunter2024-mezdvb", "rig5-k3f9ac");
    let version = Rule::NamesWithSecrets.version();
    for (coin, source) in [(FIRST, NameSource::Unspecified), (SECOND, NameSource::Login)] {
        let mut ledger = ledger_at(version - 1);
        ledger.coin = coin;
        for name in [with_secret, harmless, "rig1"] {
            mine(&mut ledger, name, source);
        }
        ledger.apply_ok(record_block([1; 32], 1, share(with_secret, source)));
        let shown = |ledger: &TestLedger| {
            let state = CoinState::new(&ledger.state, coin);
            let view = LedgerView::new(&state);
            assert_eq!(view.worker("y", with_secret).unwrap(), None);
            assert_eq!(view.blocks(None, 1).unwrap()[0].worker, "***b~2");
            let workers = view.workers("y", None, 9).unwrap();
            Vec::from_iter(workers.into_iter().map(|it| it.name).filter(|name| name != "default"))
        };
        ledger.coin = FIRST;
        ledger.apply_ok(finalize_at(version, 1));
        ledger.coin = coin;
        assert_eq!(shown(&ledger), ["***b~2", "***c~1", "rig1"]);
        mine(&mut ledger, harmless, source);
        assert_eq!(shown(&ledger), ["***b~2", "rig1", harmless]);
    }
}
