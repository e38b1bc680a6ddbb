//! Referral codes that arrive with a share.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::testing::import_balance;
use raftpool_ledger::version_needed;

use super::pool::*;

/// Creates users 1 and 2 as referrers whose commissions go to `payee`.
fn referrers() -> TestLedger {
    let mut ledger = TestLedger::on(MONDAY, rules());
    ledger.mine("payee", 1);
    ledger.refer(1, "payee");
    ledger.refer(2, "payee");
    ledger
}

fn share(miner: &str, code: &str) -> Share {
    Share { referral_code: code.into(), ..sample_share(miner, 1, 1_000_000) }
}

fn referrer_of(ledger: &TestLedger, miner: &str) -> Option<u64> {
    ledger.view().referral(miner).unwrap().map(|it| it.user_id)
}

fn referred(ledger: &TestLedger) -> [u64; 2] {
    [1, 2].map(|user| ledger.view().referrer(user).unwrap().unwrap().referred)
}

#[test]
fn code_in_first_share_earns_same_commission_as_signed_binding() {
    let mut ledger = referrers();
    ledger.credit_all(vec![share("new", &name(1)), share("new", &name(2))]);
    ledger.apply_ok(record_block([1; 32], 1, share("finder", &name(2))));
    assert_eq!(referrer_of(&ledger, "new"), Some(1));
    assert_eq!(referrer_of(&ledger, "finder"), Some(2));
    assert_eq!(referred(&ledger), [1, 1]);
    ledger.mine("new", 1);
    ledger.mine("signer", 1);
    ledger.bind("signer", 1);
    ledger.end_day();
    let commission = |miner| ledger.credits(miner)[0].to_referrer_atomic;
    assert!(commission("new") > 0);
    assert_eq!(commission("new"), commission("signer"));
}

#[test]
fn share_cannot_bind_a_code_to_a_known_address() {
    let mut ledger = referrers();
    ledger.mine("mined", 1);
    ledger.apply_ok(import_balance("imported", 700));
    let miners = ["mined", "imported", "payee", "earlier"];
    let mut shares = vec![share("earlier", "")];
    shares.extend(miners.map(|miner| share(miner, &name(1))));
    ledger.credit_all(shares);
    ledger.apply_ok(record_block([1; 32], 1, share("mined", &name(1))));
    assert_eq!(miners.map(|miner| referrer_of(&ledger, miner)), [None; 4]);
    assert_eq!(referred(&ledger), [0, 0]);
}

/// Guarantee P1. `credit_all` fails unless every share is credited.
#[test]
fn share_with_invalid_code_is_still_credited() {
    let mut ledger = referrers();
    ledger.apply_ok(manage_user(2, Action::Suspend(true)));
    let codes = ["invented", "\0ä", &"a".repeat(70_000), &name(2)].map(str::to_owned);
    for (miner, code) in ["a", "b", "c", "d"].into_iter().zip(codes) {
        ledger.credit_all(vec![share(miner, &code)]);
        assert_eq!(referrer_of(&ledger, miner), None);
    }
    ledger.apply_ok(set_incentives(None));
    ledger.credit_all(vec![share("off", &name(1))]);
    assert_eq!(referrer_of(&ledger, "off"), None);
}

#[test]
fn owner_can_replace_login_code_once_within_30_days() {
    let mut ledger = referrers();
    ledger.credit_all(["a", "b", "c"].map(|miner| share(miner, &name(1))).into());
    ledger.bind("a", 2);
    ledger.bind("b", 1);
    assert_eq!((referrer_of(&ledger, "a"), referred(&ledger)), (Some(2), [2, 1]));
    for (miner, user) in [("a", 1), ("b", 2)] {
        let again = ledger.binding(miner, user);
        ledger.assert_invalid(again, "referral_code");
    }
    ledger.now_ms += 30 * DAY_MS;
    let late = ledger.binding("c", 2);
    ledger.assert_invalid(late, "referral_code");
}

#[test]
fn login_code_has_no_effect_before_version_8() {
    for (code, version) in [("", 1), ("farmcode", 8)] {
        let share = share("new", code);
        let block = record_block([1; 32], 1, share.clone());
        assert_eq!(version_needed(&block), version);
        assert_eq!(version_needed(&credit_shares(1, vec![share])), version);
    }
    let digests = ["", "farmcode"].map(|code| {
        let mut ledger = TestLedger::established(7);
        ledger.credit_all(vec![share("new", code)]);
        ledger.view().digest().unwrap()
    });
    assert_eq!(digests[0], digests[1]);
}
