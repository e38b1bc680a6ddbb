//! Referral codes that arrive with a share.

use raftpool_ledger::version_needed;

use super::pool::*;

/// Creates users 1 and 2 as referrers whose commissions go to `payee`.
fn referrers() -> Books {
    let mut books = Books::on(MONDAY, rules());
    books.mine("payee", 1);
    books.refer(1, "payee");
    books.refer(2, "payee");
    books
}

fn share(miner: &str, code: &str) -> Share {
    Share { referral_code: code.into(), ..sample_share(miner, 1, 1_000_000) }
}

fn referrer_of(books: &Books, miner: &str) -> Option<u64> {
    books.view().referral(miner).unwrap().map(|it| it.user_id)
}

fn referred(books: &Books) -> [u64; 2] {
    [1, 2].map(|user| books.view().referrer(user).unwrap().unwrap().referred)
}

#[test]
fn the_first_share_binds_its_address_and_earns_the_same_commission_as_a_signature() {
    let mut books = referrers();
    books.credit_all(vec![share("new", &name(1)), share("new", &name(2))]);
    books.done(record_block([1; 32], 1, share("finder", &name(2))));
    assert_eq!(referrer_of(&books, "new"), Some(1));
    assert_eq!(referrer_of(&books, "finder"), Some(2));
    assert_eq!(referred(&books), [1, 1]);
    books.mine("new", 1);
    books.mine("signer", 1);
    books.bind("signer", 1);
    books.end_day();
    let commission = |miner| books.credits(miner)[0].to_referrer_atomic;
    assert!(commission("new") > 0);
    assert_eq!(commission("new"), commission("signer"));
}

#[test]
fn no_share_attaches_a_code_to_a_known_address() {
    let mut books = referrers();
    books.mine("mined", 1);
    books.done(Body::ImportBalances(ImportBalances {
        balances: vec![OpeningBalance {
            miner: "imported".into(),
            amount_atomic: 700,
            threshold_atomic: 0,
        }],
        reason: "test".into(),
        is_undo: false,
    }));
    let miners = ["mined", "imported", "payee", "earlier"];
    let mut shares = vec![share("earlier", "")];
    shares.extend(miners.map(|miner| share(miner, &name(1))));
    books.credit_all(shares);
    books.done(record_block([1; 32], 1, share("mined", &name(1))));
    assert_eq!(miners.map(|miner| referrer_of(&books, miner)), [None; 4]);
    assert_eq!(referred(&books), [0, 0]);
}

/// Guarantee P1. `credit_all` fails unless every share is credited.
#[test]
fn a_code_that_cannot_be_applied_costs_no_share() {
    let mut books = referrers();
    books.done(manage_user(2, Action::Suspend(true)));
    let codes = ["invented", "\0ä", &"a".repeat(70_000), &name(2)].map(str::to_owned);
    for (miner, code) in ["a", "b", "c", "d"].into_iter().zip(codes) {
        books.credit_all(vec![share(miner, &code)]);
        assert_eq!(referrer_of(&books, miner), None);
    }
    books.done(set(None));
    books.credit_all(vec![share("off", &name(1))]);
    assert_eq!(referrer_of(&books, "off"), None);
}

#[test]
fn the_owner_replaces_a_code_from_a_login_once_and_in_time() {
    let mut books = referrers();
    books.credit_all(["a", "b", "c"].map(|miner| share(miner, &name(1))).into());
    books.bind("a", 2);
    books.bind("b", 1);
    assert_eq!((referrer_of(&books, "a"), referred(&books)), (Some(2), [2, 1]));
    for (miner, user) in [("a", 1), ("b", 2)] {
        let again = books.binding(miner, user);
        books.invalid(again, "referral_code");
    }
    books.now_ms += 30 * DAY_MS;
    let late = books.binding("c", 2);
    books.invalid(late, "referral_code");
}

#[test]
fn a_code_needs_version_8_and_changes_nothing_before() {
    for (code, version) in [("", 1), ("farmcode", 8)] {
        let share = share("new", code);
        let block = record_block([1; 32], 1, share.clone());
        assert_eq!(version_needed(&block), version);
        assert_eq!(version_needed(&credit_shares(1, vec![share])), version);
    }
    let digests = ["", "farmcode"].map(|code| {
        let mut books = Books::established(7);
        books.credit_all(vec![share("new", code)]);
        books.view().digest().unwrap()
    });
    assert_eq!(digests[0], digests[1]);
}
