//! Rejected commands, each tested next to the closest accepted one.

use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::command::BonusPeriod::{Month, Week};
use raftpool_ledger::testing::{bind_referral_code, move_miner_funds};
use raftpool_ledger::version_needed;

use super::pool::*;

/// Creates users 1 and 2 as referrers whose commissions go to `payee`.
fn referrers() -> TestLedger {
    let mut ledger = TestLedger::on(MONDAY, rules());
    for miner in ["payee", "a", "b", "pool"] {
        ledger.mine(miner, 1);
    }
    ledger.refer(1, "payee");
    ledger.refer(2, "payee");
    ledger
}

#[track_caller]
fn cannot_bind(ledger: &mut TestLedger, miner: &str, user: u64) {
    let binding = ledger.binding(miner, user);
    ledger.assert_invalid(binding, "referral_code");
}

#[test]
fn rules_are_accepted_up_to_each_limit() {
    fn address_rebates(count: u32, bytes: usize, bps: u32) -> Incentives {
        let rebates = (0..count).map(|number| (format!("{number:0bytes$}"), bps));
        Incentives { address_rebates_bps: rebates.collect(), ..Incentives::default() }
    }
    fn bonus(period: i32, fee_part_bps: u32) -> Incentives {
        Incentives {
            bonus: Some(BonusRules { period, fee_part_bps, ..BonusRules::default() }),
            ..rules()
        }
    }
    let mut ledger = TestLedger::on(MONDAY, rules());
    let mut bound = |field: &str, max: u32, rules: fn(u32) -> Incentives| {
        ledger.apply_ok(set_incentives(rules(max)));
        for beyond in [max + 1, u32::MAX] {
            ledger.assert_invalid(set_incentives(rules(beyond)), &format!("incentives{field}"));
        }
    };
    bound(".tiers", 16, |count| only_tiers(&vec![tier(u64::MAX, 0, 1); count.min(999) as usize]));
    bound(".tiers", 90, |days| only_tiers(&[tier(0, days, 1)]));
    bound(".address_rebates_bps", 200, |count| address_rebates(count.min(999), 3, 1));
    bound(".address_rebates_bps", 128, |bytes| address_rebates(1, bytes.min(999) as usize, 1));
    bound(".bonus.period", 1, |period| bonus(period as i32, 0));
    bound(".bonus.days_min", 7, |days| only_bonus(Week, 0, days));
    bound(".bonus.days_min", 28, |days| only_bonus(Month, 0, days));
    bound(".bonus.mark_bps", 10_000, |bps| only_bonus(Week, bps, 0));
    bound("", 10_000, |bps| only_tiers(&[tier(0, 0, bps)]));
    bound("", 10_000, |bps| address_rebates(1, 3, bps));
    bound("", 9_000, |bps| bonus(0, bps));
    bound("", 9_000, |referral_bps| Incentives { referral_bps, ..rules() });
    // A 40% rebate and 20% of the remainder leave 48%.
    let donating = |donation_bps| change_settings(Settings { donation_bps, ..settings(rules()) });
    ledger.apply_ok(donating(4_800));
    ledger.assert_invalid(donating(4_801), "incentives");
}

#[test]
fn referrer_needs_step_up_unique_code_and_followed_payee() {
    let mut ledger = referrers();
    let session = ledger.session(3);
    let request = |code: &str, payee| set_referrer(&session, code, payee);
    ledger.assert_rejected(request("abcdefg8", "a"), NotFollowed("a".into()));
    for miner in ["a", "b", "pool"] {
        ledger.apply_ok(follow_address(&session, miner));
    }
    ledger.assert_invalid(request("abcdefg8", "pool"), "payee");
    for code in ["", "abcdefg", &"a".repeat(17), "Abcdefg8", "abcd efg", "abcdefgä"] {
        ledger.assert_invalid(request(code, "a"), "code");
    }
    ledger.assert_rejected(request(&name(1), "a"), Exists("referral code"));
    ledger.apply_ok(request(&"a".repeat(16), "a"));
    ledger.apply_ok(request("abcdefg8", "b"));
    ledger.apply_ok(sign_payee(3, "a", "b"));
    let token = sample_credential(CredentialKind::ApiToken, "token");
    ledger.apply_ok(as_user(&session, Change::CreateCredential(token)));
    ledger.assert_rejected(set_referrer("token", "abcdefg8", "a"), SessionNeeded);
    ledger.now_ms += 6 * MINUTE_MS;
    ledger.assert_rejected(request("abcdefg8", "a"), StepUpNeeded);
    ledger.advance(raftpool_ledger::users::DELAY_MS);
    let referrer = ledger.view().referrer(3).unwrap().unwrap();
    assert_eq!((referrer.code, referrer.payee), ("a".repeat(16), "b".into()));
}

#[test]
fn codes_and_bindings_are_rejected_while_referrals_are_off() {
    for rules in [None, Some(only_bonus(Week, 0, 0))] {
        let mut ledger = referrers();
        ledger.apply_ok(set_incentives(rules));
        ledger.assert_invalid(set_referrer(&name(1), &name(1), "payee"), "referrals");
        let binding = ledger.binding("a", 1);
        ledger.assert_invalid(binding, "referrals");
    }
}

#[test]
fn only_its_owner_binds_an_address() {
    let mut ledger = referrers();
    let with = |session_hash: Vec<u8>| bind_referral_code("a", &session_hash, &name(1));
    ledger.apply_ok(follow_address(&name(2), "a"));
    for session in [hash("none"), ledger.sign("b").owner_session_hash, hash(&name(2))] {
        ledger.assert_rejected(with(session), Rejection::OwnerSessionExpired);
    }
    ledger.own_all(2, &["a"]);
    ledger.apply_ok(with(hash(&name(2))));
    assert_eq!(ledger.view().referral("a").unwrap().unwrap().user_id, 1);
}

#[test]
fn address_binds_once_and_only_to_another_active_account() {
    let mut ledger = referrers();
    cannot_bind(&mut ledger, "a", 3);
    cannot_bind(&mut ledger, "payee", 1);
    ledger.own_all(1, &["b"]);
    cannot_bind(&mut ledger, "b", 1);
    ledger.apply_ok(manage_user(1, Action::Suspend(true)));
    cannot_bind(&mut ledger, "a", 1);
    ledger.apply_ok(manage_user(1, Action::Activate(true)));
    ledger.bind("a", 1);
    ledger.bind("a", 1);
    assert_eq!(ledger.view().referrer(1).unwrap().unwrap().referred, 1);
    cannot_bind(&mut ledger, "a", 2);
    ledger.apply_ok(manage_user(1, Action::Delete(true)));
    cannot_bind(&mut ledger, "a", 2);
    cannot_bind(&mut ledger, "b", 1);
    ledger.bind("b", 2);
}

#[test]
fn address_binds_within_30_days_of_accounts_first_share() {
    let mut ledger = referrers();
    ledger.now_ms += 30 * DAY_MS - 1;
    ledger.bind("a", 1);
    ledger.now_ms += 1;
    cannot_bind(&mut ledger, "b", 1);
    ledger.mine("new", 1);
    ledger.clone().bind("new", 1);
    ledger.own_all(3, &["b", "new"]);
    cannot_bind(&mut ledger, "new", 1);

    ledger.apply_ok(move_funds(Account::Reserve, Account::FeesPps, 1));
    ledger.apply_ok(move_one(Account::FeesPps, Account::Mature));
    cannot_bind(&mut ledger, "idle", 1);
    ledger.mine("idle", 1);
    ledger.bind("idle", 1);
}

/// Moves one atomic unit. Moves to a miner's balance go to `idle`.
fn move_one(from: Account, to: Account) -> Body {
    let miner = if to == Account::Mature { "idle" } else { "" };
    move_miner_funds(from, to, miner, 1)
}

#[test]
fn operator_cannot_move_set_aside_funds_or_announced_bonus() {
    let mut ledger = referrers();
    ledger.apply_ok(fund_bonus_pool(100));
    let allowed_accounts = |ledger: &mut TestLedger,
                            build_move: fn(Account) -> Body|
     -> Vec<Account> {
        let all = ledger.accounts().by_account().map(|(account, _)| account);
        all.into_iter().filter(|other| ledger.run(build_move(*other)) == Outcome::Done).collect()
    };
    assert_eq!(allowed_accounts(&mut ledger, |to| move_one(Account::Bonus, to)), []);
    ledger.apply_ok(set_incentives(None));
    assert_eq!(
        allowed_accounts(&mut ledger, |to| move_one(Account::Bonus, to)),
        [Account::Deposits, Account::Mature, Account::FeesPplns, Account::Reserve]
    );
    assert_eq!(allowed_accounts(&mut ledger, |to| move_one(Account::Incentives, to)), []);
    assert_eq!(allowed_accounts(&mut ledger, |from| move_one(from, Account::Incentives)), []);
    let insufficient = Rejection::InsufficientFunds {
        account: "bonus",
        held_atomic: 96,
        currency: CoinParams::DEFAULT.currency,
    };
    ledger.assert_rejected(move_funds(Account::Bonus, Account::Reserve, 99), insufficient);
    ledger.assert_invalid(move_one(Account::Reserve, Account::Bonus), "from");
}

/// A command above the finalized version never reaches the log, because the cluster checks
/// `version_needed`.
#[test]
fn incentives_require_version_3() {
    let mut ledger = TestLedger::before_version_3();
    let binding = ledger.binding("a", 1);
    let referrer = set_referrer("s", "abcdefg8", "a");
    let emptying = move_one(Account::Bonus, Account::Reserve);
    for body in [
        &STEP,
        &set_incentives(Incentives::default()),
        &fund_bonus_pool(1),
        &emptying,
        &binding,
        &referrer,
    ] {
        assert_eq!(version_needed(body), 3, "{body:?}");
    }
    assert_eq!(version_needed(&set_incentives(None)), 1);
    ledger.now_ms += 2 * DAY_MS;
    assert!(!ledger.is_due());
    ledger.assert_rejected(STEP, NotFinalized);
    ledger.assert_rejected(referrer, NotFinalized);
    ledger.apply_ok(finalize_version(1));
    ledger.apply_ok(STEP);
    assert_eq!(ledger.view().credit_run().unwrap().day, 0, "off by default");
}
