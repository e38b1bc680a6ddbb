//! Rejected commands, each tested next to the closest accepted one.

use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::command::BonusPeriod::{Month, Week};
use raftpool_ledger::version_needed;

use super::pool::*;

/// Creates users 1 and 2 as referrers whose commissions go to `payee`.
fn referrers() -> Books {
    let mut books = Books::on(MONDAY, rules());
    for miner in ["payee", "a", "b", "pool"] {
        books.mine(miner, 1);
    }
    books.refer(1, "payee");
    books.refer(2, "payee");
    books
}

#[track_caller]
fn cannot_bind(books: &mut Books, miner: &str, user: u64) {
    let binding = books.binding(miner, user);
    books.invalid(binding, "referral_code");
}

#[test]
fn rules_are_taken_up_to_each_bound_and_not_beyond() {
    fn by_hand(count: u32, bytes: usize, bps: u32) -> Incentives {
        let rebates = (0..count).map(|number| (format!("{number:0bytes$}"), bps));
        Incentives { address_rebates_bps: rebates.collect(), ..Incentives::default() }
    }
    fn bonus(period: i32, fee_part_bps: u32) -> Incentives {
        Incentives {
            bonus: Some(BonusRules { period, fee_part_bps, ..BonusRules::default() }),
            ..rules()
        }
    }
    let mut books = Books::on(MONDAY, rules());
    let mut bound = |field: &str, most: u32, rules: fn(u32) -> Incentives| {
        books.done(set(rules(most)));
        for beyond in [most + 1, u32::MAX] {
            books.invalid(set(rules(beyond)), &format!("incentives{field}"));
        }
    };
    bound(".tiers", 16, |count| only_tiers(&vec![tier(u64::MAX, 0, 1); count.min(999) as usize]));
    bound(".tiers", 90, |days| only_tiers(&[tier(0, days, 1)]));
    bound(".address_rebates_bps", 200, |count| by_hand(count.min(999), 3, 1));
    bound(".address_rebates_bps", 128, |bytes| by_hand(1, bytes.min(999) as usize, 1));
    bound(".bonus.period", 1, |period| bonus(period as i32, 0));
    bound(".bonus.days_min", 7, |days| only_bonus(Week, 0, days));
    bound(".bonus.days_min", 28, |days| only_bonus(Month, 0, days));
    bound(".bonus.mark_bps", 10_000, |bps| only_bonus(Week, bps, 0));
    bound("", 10_000, |bps| only_tiers(&[tier(0, 0, bps)]));
    bound("", 10_000, |bps| by_hand(1, 3, bps));
    bound("", 9_000, |bps| bonus(0, bps));
    bound("", 9_000, |referral_bps| Incentives { referral_bps, ..rules() });
    // A 40% rebate and 20% of the remainder leave 48%.
    let donating = |donation_bps| change_settings(Settings { donation_bps, ..settings(rules()) });
    books.done(donating(4_800));
    books.invalid(donating(4_801), "incentives");
}

#[test]
fn a_referrer_needs_a_recent_proof_a_code_of_its_own_and_a_payee_that_it_follows() {
    let mut books = referrers();
    let session = books.session(3);
    let ask = |code: &str, payee| set_referrer(&session, code, payee);
    books.refused(ask("abcdefg8", "a"), NotFollowed("a".into()));
    for miner in ["a", "b", "pool"] {
        books.done(follow_address(&session, miner));
    }
    books.invalid(ask("abcdefg8", "pool"), "payee");
    for code in ["", "abcdefg", &"a".repeat(17), "Abcdefg8", "abcd efg", "abcdefgä"] {
        books.invalid(ask(code, "a"), "code");
    }
    books.refused(ask(&name(1), "a"), Exists("referral code"));
    books.done(ask(&"a".repeat(16), "a"));
    books.done(ask("abcdefg8", "b"));
    books.done(sign_payee(3, "a", "b"));
    let token = sample_credential(CredentialKind::ApiToken, "token");
    books.done(as_user(&session, Change::MakeCredential(token)));
    books.refused(set_referrer("token", "abcdefg8", "a"), SessionNeeded);
    books.now_ms += 6 * MINUTE_MS;
    books.refused(ask("abcdefg8", "a"), StepUpNeeded);
    books.pass(raftpool_ledger::users::DELAY_MS);
    let referrer = books.view().referrer(3).unwrap().unwrap();
    assert_eq!((referrer.code, referrer.payee), ("a".repeat(16), "b".into()));
}

#[test]
fn there_are_no_codes_and_no_bindings_while_referrals_are_off() {
    for rules in [None, Some(only_bonus(Week, 0, 0))] {
        let mut books = referrers();
        books.done(set(rules));
        books.invalid(set_referrer(&name(1), &name(1), "payee"), "referrals");
        let binding = books.binding("a", 1);
        books.invalid(binding, "referrals");
    }
}

#[test]
fn only_its_owner_binds_an_address() {
    let mut books = referrers();
    let with = |session_hash| {
        Body::ChangeByOwner(ChangeByOwner {
            miner: "a".into(),
            session_hash,
            referral_code: name(1),
            ..ChangeByOwner::default()
        })
    };
    books.done(follow_address(&name(2), "a"));
    for session in [hash("none"), books.sign("b").owner_session_hash, hash(&name(2))] {
        books.refused(with(session), Rejection::OwnerSessionOver);
    }
    books.own_all(2, &["a"]);
    books.done(with(hash(&name(2))));
    assert_eq!(books.view().referral("a").unwrap().unwrap().user_id, 1);
}

#[test]
fn an_address_is_bound_once_and_to_an_active_account_of_somebody_else() {
    let mut books = referrers();
    cannot_bind(&mut books, "a", 3);
    cannot_bind(&mut books, "payee", 1);
    books.own_all(1, &["b"]);
    cannot_bind(&mut books, "b", 1);
    books.done(manage_user(1, Action::Suspend(true)));
    cannot_bind(&mut books, "a", 1);
    books.done(manage_user(1, Action::Activate(true)));
    books.bind("a", 1);
    books.bind("a", 1);
    assert_eq!(books.view().referrer(1).unwrap().unwrap().referred, 1);
    cannot_bind(&mut books, "a", 2);
    books.done(manage_user(1, Action::Delete(true)));
    cannot_bind(&mut books, "a", 2);
    cannot_bind(&mut books, "b", 1);
    books.bind("b", 2);
}

#[test]
fn an_address_is_bound_within_30_days_of_the_first_share_of_its_account() {
    let mut books = referrers();
    books.now_ms += 30 * DAY_MS - 1;
    books.bind("a", 1);
    books.now_ms += 1;
    cannot_bind(&mut books, "b", 1);
    books.mine("new", 1);
    books.clone().bind("new", 1);
    books.own_all(3, &["b", "new"]);
    cannot_bind(&mut books, "new", 1);

    books.done(move_funds(Account::Reserve, Account::FeesPps, 1));
    books.done(move_one(Account::FeesPps, Account::Mature));
    cannot_bind(&mut books, "idle", 1);
    books.mine("idle", 1);
    books.bind("idle", 1);
}

/// Moves one atomic unit. Moves to a miner's balance go to `idle`.
fn move_one(from: Account, to: Account) -> Body {
    let miner = if to == Account::Mature { "idle" } else { "" };
    Body::MoveFunds(MoveFunds {
        from: from.into(),
        to: to.into(),
        miner: miner.into(),
        amount_atomic: 1,
        reason: "test".into(),
        allows_debt: false,
    })
}

#[test]
fn an_operator_cannot_take_what_is_set_aside_nor_a_pot_that_is_announced() {
    let mut books = referrers();
    books.done(fill_pot(100));
    let ways = |books: &mut Books, way: fn(Account) -> Body| -> Vec<Account> {
        let all = books.accounts().by_account().map(|(account, _)| account);
        all.into_iter().filter(|other| books.run(way(*other)) == Outcome::Done).collect()
    };
    assert_eq!(ways(&mut books, |to| move_one(Account::Bonus, to)), []);
    books.done(set(None));
    assert_eq!(
        ways(&mut books, |to| move_one(Account::Bonus, to)),
        [Account::Deposits, Account::Mature, Account::FeesPplns, Account::Reserve]
    );
    assert_eq!(ways(&mut books, |to| move_one(Account::Incentives, to)), []);
    assert_eq!(ways(&mut books, |from| move_one(from, Account::Incentives)), []);
    let lack = Rejection::InsufficientFunds {
        account: "bonus",
        held_atomic: 96,
        currency: CoinParams::DEFAULT.currency,
    };
    books.refused(move_funds(Account::Bonus, Account::Reserve, 99), lack);
    books.invalid(move_one(Account::Reserve, Account::Bonus), "from");
}

/// A command above the finalized version never reaches the log, because the cluster checks
/// `version_needed`.
#[test]
fn nothing_of_it_is_there_before_version_3_is_finalized() {
    let mut books = Books::before_version_3();
    let (binding, referrer) = (books.binding("a", 1), set_referrer("s", "abcdefg8", "a"));
    let emptying = move_one(Account::Bonus, Account::Reserve);
    for body in [&STEP, &set(Incentives::default()), &fill_pot(1), &emptying, &binding, &referrer] {
        assert_eq!(version_needed(body), 3, "{body:?}");
    }
    assert_eq!(version_needed(&set(None)), 1);
    books.now_ms += 2 * DAY_MS;
    assert!(!books.is_due());
    books.refused(STEP, NotFinalized);
    books.refused(referrer, NotFinalized);
    books.done(finalize_version(1));
    books.done(STEP);
    assert_eq!(books.view().credit_run().unwrap().day, 0, "off by default");
}
