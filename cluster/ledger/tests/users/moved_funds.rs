//! Tests that funds moved by a single owner remain subject to approval until they are paid
//! (guarantee P13).

use raftpool_base::time::DAY_MS;
use raftpool_ledger::Rule;
use raftpool_ledger::command::Account::{Bonus, Deposits, FeesPplns, Mature};
use raftpool_ledger::sales::awaits_approval;
use raftpool_ledger::testing::{move_miner_funds, report_block, reserve_payout, sample_payee};
use raftpool_ledger::users::DELAY_MS;

use super::fixture::*;
use super::sales::credit;

pub const COIN: u64 = 100_000_000;
pub const LIMIT: u64 = 10 * COIN;
const FEE: u64 = 10;

pub fn two_approvals() -> Settings {
    Settings {
        payout_approval_above_atomic: Some(LIMIT),
        payout_two_approvals: true,
        gateway: Some(sample_gateway().into()),
        ..sample_settings()
    }
}

/// Returns a ledger with the owner `ann` (ID 10), the cashier `bob` (ID 11), and the miner `b` with
/// 160 coins. No operator has influenced payouts for a day.
pub fn with_operators(version: u32, settings: Settings) -> TestLedger {
    let mut pool = TestLedger::established(version);
    pool.apply_ok(change_settings(settings));
    pool.apply_ok(create_user(10, "ann", Role::Owner));
    pool.apply_ok(create_user(11, "bob", Role::Cashier));
    pool.apply_ok(credit("b", 160 * COIN));
    pool.advance(DAY_MS);
    pool
}

/// Runs a command as operator `id` in a new panel session.
pub fn act(pool: &mut TestLedger, id: u64, body: Body) -> Outcome {
    let session = format!("panel {}", pool.index);
    pool.apply_ok(log_in(id, CredentialKind::PanelSession, &session));
    pool.author = pool.view().user(id).unwrap().unwrap().name;
    let outcome = pool.run(as_operator(&session, body));
    pool.author = "test".into();
    outcome
}

#[track_caller]
pub fn by_owner(pool: &mut TestLedger, body: Body) {
    assert_eq!(act(pool, 10, body), Outcome::Done);
}

/// Runs `scenario` under the command version before `Rule::MovedFunds`, and under `Rule::MovedFunds`.
pub fn before_and_after<T>(scenario: impl Fn(u32) -> T) -> [T; 2] {
    [Rule::MovedFunds.version() - 1, Rule::MovedFunds.version()].map(scenario)
}

/// Sets up `a` to be paid through PayPal at 1 USD per coin, in sales of at most 9.80 USD.
pub fn sell_through_paypal(pool: &mut TestLedger) {
    let mut settings = pool.view().settings().unwrap().unwrap();
    let terms = settings.gateway.as_mut().unwrap();
    (terms.max_minor, terms.first_max_minor) = (980, 980);
    pool.apply_ok(change_settings(settings));
    pool.apply_ok(sample_price("USD", 1_000_000_000, pool.now_ms));
    pool.log_in("seller");
    pool.apply_ok(sample_destination("seller", "a", Provider::Paypal, 7));
    if pool.view().has_rule(Rule::MovedFunds).unwrap() {
        pool.apply_ok(sign_destination("a", 7));
    }
    pool.advance(DELAY_MS);
}

/// Reserves a payout, and returns its ID and whether it needs approval.
pub fn reserve(pool: &mut TestLedger, miner: &str, debit_atomic: u64) -> (u64, bool) {
    let is_free = |id: &u64| pool.view().payout(*id).unwrap().is_none();
    let payout_id = (1..1_000).find(is_free).unwrap();
    let payees = vec![sample_payee(miner, debit_atomic, debit_atomic - FEE)];
    let settings = pool.view().settings().unwrap().unwrap();
    let view = pool.view();
    let simulated = view.payout_needs_approval(&settings, &payees, pool.now_ms);
    pool.apply_ok(reserve_payout(payout_id, payees));
    let payout = pool.view().payout(payout_id).unwrap().unwrap();
    assert_eq!(payout.awaits_approval(), simulated.unwrap());
    (payout_id, payout.awaits_approval())
}

pub fn approve(payout_id: u64) -> Body {
    let reason = "test".into();
    Body::ApprovePayout(ApprovePayout { payout_id, reason })
}

fn send(pool: &mut TestLedger, payout_id: u64) {
    pool.apply_ok(sign_payout(payout_id));
    pool.apply_ok(Body::ConfirmPayout(ConfirmPayout {
        payout_id,
        tx_hash: vec![payout_id as u8; 32],
        block_hash: vec![9; 32],
        topoheight: 9,
    }));
}

fn cancel(pool: &mut TestLedger, payout_id: u64) {
    let release = ReleasePayout { payout_id, term: 1, reason: "test".into(), is_manual: true };
    by_owner(pool, Body::ReleasePayout(release));
}

/// Sends a payout and returns `true`, unless it needs approval, in which case the owner cancels it.
fn is_paid(pool: &mut TestLedger, miner: &str, amount_atomic: u64) -> bool {
    let (payout_id, needs_approval) = reserve(pool, miner, amount_atomic);
    if needs_approval {
        cancel(pool, payout_id)
    } else {
        send(pool, payout_id)
    }
    !needs_approval
}

/// Completes a sale from `a` and returns `true`, unless it needs approval, in which case the owner
/// rejects it.
fn is_sold(pool: &mut TestLedger) -> bool {
    let id = pool.view().next_sale_id().unwrap();
    pool.apply_ok(reserve_sale(id, "a"));
    let needs_approval = awaits_approval(&pool.view().sale(id).unwrap().unwrap());
    if needs_approval {
        by_owner(pool, resolve_sale(id, SaleState::Reserved, SaleState::Returned));
    } else {
        pool.apply_ok(attempt_sale(id, 1));
        pool.apply_ok(record_sale_result(id, SaleResult::Paid));
    }
    !needs_approval
}

/// Attempts the given number of payouts of `LIMIT` to `miner`, and returns how many are paid
/// without approval.
fn unapproved_payouts(pool: &mut TestLedger, miner: &str, max: usize) -> usize {
    (0..max).filter(|_| is_paid(pool, miner, LIMIT)).count()
}

fn take_from_b(pool: &mut TestLedger, to: Account) {
    by_owner(pool, move_miner_funds(Mature, to, "b", 160 * COIN));
}

fn reverse(index: u64) -> Body {
    let reason = "test".into();
    Body::ReverseMove(ReverseMove { index, reason })
}

#[test]
fn payout_names_who_moved_how_much_from_whom() {
    let debit = |miner, coins| move_miner_funds(Mature, FeesPplns, miner, coins * COIN);
    let give = |miner, coins| move_miner_funds(FeesPplns, Mature, miner, coins * COIN);
    let advance = |coins| move_miner_funds(Deposits, Mature, "own", coins * COIN);
    let explained = |before: &[Body], after: &[Body]| {
        let mut pool = with_operators(Rule::MovedFunds.version(), two_approvals());
        pool.apply_ok(credit("own", 30 * COIN));
        before.iter().for_each(|body| by_owner(&mut pool, body.clone()));
        let balance_atomic = pool.view().miner("own").unwrap().unwrap().balance_atomic;
        reserve(&mut pool, "own", balance_atomic);
        after.iter().for_each(|body| by_owner(&mut pool, body.clone()));
        let moves = pool.view().moves_in([("own", balance_atomic)]).unwrap().into_iter();
        let lines = moves.map(|it| {
            let origin = it.origin.unwrap();
            let from = origin.miner.unwrap_or(format!("{:?}", origin.account));
            format!("{} {} from {from}", origin.author, it.amount_atomic / COIN)
        });
        lines.collect::<Vec<_>>()
    };
    let plain = [debit("b", 25), give("own", 25)];
    let disguises: [&[Body]; 5] = [
        &plain,
        &[debit("b", 20), debit("b", 5), give("own", 10), give("own", 15)],
        &[debit("b", 25), give("other", 25), debit("other", 25), give("own", 25)],
        &[advance(25), debit("b", 25)],
        &[advance(25), debit("b", 25), give("own", 25), debit("own", 25)],
    ];
    for steps in disguises {
        assert_eq!(explained(steps, &[]), ["ann 25 from b"], "{steps:?}");
    }
    assert_eq!(explained(&plain, &[advance(25)]), ["ann 25 from b"]);
    let mixed = [debit("b", 5), advance(25)];
    assert_eq!(explained(&mixed, &[]), ["ann 20 from Deposits", "ann 5 from b"]);
    assert!(explained(&[debit("b", 25)], &[]).is_empty());
}

#[test]
fn splitting_moved_funds_pays_at_most_the_limit_per_day() {
    let paid = before_and_after(|version| {
        let mut pool = with_operators(version, two_approvals());
        take_from_b(&mut pool, FeesPplns);
        let mut left = Vec::from_iter((0..16).map(|number| format!("own{number}")));
        for address in &left {
            by_owner(&mut pool, move_miner_funds(FeesPplns, Mature, address, LIMIT));
        }
        [30 * DAY_MS, DAY_MS - 1, 1].map(|wait_ms| {
            pool.advance(wait_ms);
            let before = left.len();
            left.retain(|address| !is_paid(&mut pool, address, LIMIT));
            before - left.len()
        })
    });
    assert_eq!(paid, [[16, 0, 0], [1, 0, 1]]);
}

#[test]
fn sales_and_payouts_of_withdrawn_fees_share_the_limit() {
    let paid = before_and_after(|version| {
        let mut pool = with_operators(version, two_approvals());
        take_from_b(&mut pool, FeesPplns);
        let withdrawal = WithdrawFees {
            miner: "a".into(),
            amount_atomic: 160 * COIN,
            number: 1,
            reason: "test".into(),
        };
        by_owner(&mut pool, Body::WithdrawFees(withdrawal));
        sell_through_paypal(&mut pool);
        let first_day = [is_sold(&mut pool), is_paid(&mut pool, "a", COIN)];
        pool.advance(DAY_MS);
        (first_day, [is_sold(&mut pool), is_sold(&mut pool)])
    });
    assert_eq!(paid, [([true; 2], [true; 2]), ([true, false], [true, false])]);
}

#[test]
fn a_reversed_debit_and_an_adopted_block_are_moved_funds() {
    let credits: [fn(&mut TestLedger); 2] = [
        |pool| {
            pool.apply_ok(move_miner_funds(Mature, FeesPplns, "b", 160 * COIN));
            let reversal = reverse(pool.index);
            by_owner(pool, reversal);
        },
        |pool| {
            pool.apply_ok(report_block([7; 32], 800, 800, 50 * COIN));
            let adoption = AdoptBlock {
                hash: vec![7; 32],
                scheme: Scheme::Solo.into(),
                miner: "b".into(),
                mined_at_ms: 1,
                network_difficulty: vec![100],
                reason: "test".into(),
                ..AdoptBlock::default()
            };
            by_owner(pool, Body::AdoptBlock(adoption));
            pool.apply_ok(settle_block([7; 32], 50 * COIN, 800));
        },
    ];
    for give in credits {
        let paid = before_and_after(|version| {
            let mut pool = with_operators(version, two_approvals());
            give(&mut pool);
            pool.advance(DAY_MS);
            unapproved_payouts(&mut pool, "b", 4)
        });
        assert_eq!(paid, [4, 1]);
    }
}

#[test]
fn paid_sales_returned_by_an_owner_count_as_moved_funds() {
    let paid = before_and_after(|version| {
        let mut pool = with_operators(version, two_approvals());
        pool.apply_ok(credit("a", 3 * LIMIT));
        sell_through_paypal(&mut pool);
        assert!((0..3).all(|_| is_sold(&mut pool)));
        for id in 1..=3 {
            let body = resolve_sale(id, SaleState::Paid, SaleState::Returned);
            by_owner(&mut pool, body);
        }
        unapproved_payouts(&mut pool, "a", 3)
    });
    assert_eq!(paid, [3, 1]);
}

#[test]
fn fee_recipients_inherit_their_share_of_moved_funds() {
    let paid = before_and_after(|version| {
        let settings = Settings {
            fee_recipients_bps: [("first".into(), 5_000), ("second".into(), 5_000)].into(),
            ..two_approvals()
        };
        let mut pool = with_operators(version, settings);
        pool.apply_ok(credit("c", 160 * COIN));
        pool.apply_ok(move_miner_funds(Mature, FeesPplns, "c", 160 * COIN));
        take_from_b(&mut pool, FeesPplns);
        pool.advance(DAY_MS);
        pool.apply_ok(Body::PayFeeRecipients(PayFeeRecipients {}));
        unapproved_payouts(&mut pool, "second", 4)
    });
    assert_eq!(paid, [4, 1]);
}

#[test]
fn bonus_funded_or_narrowed_by_an_owner_counts_as_moved_funds() {
    let paid = |version, influence: fn(&mut TestLedger)| {
        let incentives = Incentives { bonus: Some(BonusRules::default()), ..Incentives::default() };
        let settings = Settings { incentives: Some(incentives.into()), ..two_approvals() };
        let mut pool = with_operators(version, settings);
        influence(&mut pool);
        for _ in 0..16 {
            pool.work("own", &["w"]);
            pool.work("b", &["w"]);
            pool.advance(DAY_MS);
            for _ in 0..8 {
                pool.run(Body::CreditMiners(CreditMiners {}));
            }
        }
        unapproved_payouts(&mut pool, "own", 4)
    };
    let funded: fn(&mut TestLedger) = |pool| take_from_b(pool, Bonus);
    let narrowed: fn(&mut TestLedger) = |pool| {
        pool.apply_ok(move_funds(Deposits, Bonus, 160 * COIN));
        by_owner(pool, hold("b", true));
    };
    for influence in [funded, narrowed] {
        assert_eq!(before_and_after(|version| paid(version, influence)), [4, 1]);
    }
    let ordinary: fn(&mut TestLedger) =
        |pool| pool.apply_ok(move_funds(Deposits, Bonus, 160 * COIN));
    assert_eq!(paid(Rule::MovedFunds.version(), ordinary), 4);
}

#[test]
fn delaying_a_payout_or_crediting_during_one_gains_nothing() {
    let mut pool = with_operators(Rule::MovedFunds.version(), two_approvals());
    let (earned, _) = reserve(&mut pool, "b", LIMIT);
    by_owner(&mut pool, move_miner_funds(Deposits, Mature, "b", 2 * LIMIT));
    send(&mut pool, earned);
    pool.advance(DAY_MS);
    let (delayed, needs_approval) = reserve(&mut pool, "b", LIMIT);
    assert!(!needs_approval);
    pool.advance(3 * DAY_MS);
    send(&mut pool, delayed);
    assert!(!is_paid(&mut pool, "b", LIMIT));
}

#[test]
fn earnings_are_exempt_and_approval_does_not_reset_the_limit() {
    let mut pool = with_operators(Rule::MovedFunds.version(), two_approvals());
    pool.apply_ok(credit("c", 2 * LIMIT));
    by_owner(&mut pool, move_miner_funds(Deposits, Mature, "c", LIMIT));
    by_owner(&mut pool, move_miner_funds(Deposits, Mature, "own", 2 * LIMIT));
    pool.advance(DAY_MS);
    assert_eq!(unapproved_payouts(&mut pool, "own", 2), 1);
    assert_eq!(unapproved_payouts(&mut pool, "b", 3), 3);

    let (payout_id, needs_approval) = reserve(&mut pool, "c", LIMIT);
    assert!(needs_approval);
    by_owner(&mut pool, approve(payout_id));
    pool.assert_rejected(sign_payout(payout_id), Rejection::NotApproved(payout_id));
    assert_eq!(act(&mut pool, 11, approve(payout_id)), Outcome::Done);
    send(&mut pool, payout_id);
    assert_eq!(unapproved_payouts(&mut pool, "c", 2), 2);
    assert_eq!(unapproved_payouts(&mut pool, "own", 1), 0);
}

#[test]
fn small_reversed_and_cancelled_corrections_need_no_approval() {
    let mut pool = with_operators(Rule::MovedFunds.version(), two_approvals());
    by_owner(&mut pool, move_miner_funds(Deposits, Mature, "b", 100 * COIN));
    let reversal = reverse(pool.index);
    by_owner(&mut pool, reversal);
    by_owner(&mut pool, move_miner_funds(Deposits, Mature, "b", 6 * COIN));
    pool.advance(DAY_MS);
    let (payout_id, _) = reserve(&mut pool, "b", LIMIT);
    cancel(&mut pool, payout_id);
    assert_eq!(unapproved_payouts(&mut pool, "b", 5), 5);
}

#[test]
fn moves_via_admin_socket_or_with_one_approval_are_not_tracked() {
    let mut pool = with_operators(Rule::MovedFunds.version(), two_approvals());
    assert_eq!(unapproved_payouts(&mut pool, "b", 3), 3);
    pool.apply_ok(change_settings(Settings { payout_two_approvals: false, ..two_approvals() }));
    by_owner(&mut pool, move_miner_funds(Deposits, Mature, "c", 3 * LIMIT));
    pool.apply_ok(change_settings(two_approvals()));
    pool.advance(DAY_MS);
    assert_eq!(unapproved_payouts(&mut pool, "c", 3), 3);
}

#[test]
fn a_miner_is_notified_of_a_debit_and_of_a_reversed_credit() {
    let debits = before_and_after(|version| {
        let mut pool = with_operators(version, two_approvals());
        pool.apply_ok(credit("a", 5 * COIN));
        let reversal = reverse(pool.index);
        by_owner(&mut pool, move_miner_funds(Mature, FeesPplns, "a", 2 * COIN));
        pool.apply_ok(credit("a", 2 * COIN));
        pool.apply_ok(reversal);
        pool.sweep();
        let notifications = pool.notifications().into_iter().rev();
        let events = notifications.flat_map(|notification| notification.facts);
        let debits = events.filter(|event| event.security() == SecurityEvent::BalanceDebited);
        Vec::from_iter(debits.map(|event| (event.miner, event.amount_atomic / COIN)))
    });
    let expected = vec![("a".to_owned(), 2), ("a".to_owned(), 5)];
    assert_eq!(debits, [vec![], expected]);
}

#[test]
fn earnings_need_no_approval_while_moved_funds_exceed_a_lowered_limit() {
    let mut pool = with_operators(Rule::MovedFunds.version(), two_approvals());
    by_owner(&mut pool, move_miner_funds(Deposits, Mature, "own", LIMIT));
    pool.advance(2 * DAY_MS);
    assert!(is_paid(&mut pool, "own", 9 * COIN));
    let lowered = Settings { payout_approval_above_atomic: Some(5 * COIN), ..two_approvals() };
    pool.apply_ok(change_settings(lowered));
    assert!(is_paid(&mut pool, "b", COIN));
    assert!(!is_paid(&mut pool, "own", COIN));
}

#[test]
fn confirmed_payout_leaves_no_mark_on_its_unused_fee_or_on_later_payouts() {
    let mut pool = with_operators(Rule::MovedFunds.version(), two_approvals());
    by_owner(&mut pool, move_miner_funds(Deposits, Mature, "b", LIMIT));
    pool.advance(DAY_MS);
    pool.apply_ok(reserve_payout(1, vec![sample_payee("b", LIMIT, LIMIT - 5 * FEE)]));
    send(&mut pool, 1);
    let (payout_id, _) = reserve(&mut pool, "b", COIN);
    cancel(&mut pool, payout_id);
    assert!(is_paid(&mut pool, "b", COIN));
}

#[test]
fn moved_funds_count_for_as_long_as_their_payment_is_open() {
    let mut pool = with_operators(Rule::MovedFunds.version(), two_approvals());
    for miner in ["a", "own"] {
        by_owner(&mut pool, move_miner_funds(Deposits, Mature, miner, LIMIT));
    }
    sell_through_paypal(&mut pool);
    let mut selling = pool.clone();
    selling.apply_ok(reserve_sale(1, "a"));
    reserve(&mut pool, "own", LIMIT);
    for (mut pool, miner) in [(selling, "own"), (pool, "a")] {
        pool.advance(3 * DAY_MS);
        let payees = [sample_payee(miner, LIMIT, LIMIT)];
        assert!(pool.view().payout_needs_approval(&two_approvals(), &payees, pool.now_ms).unwrap());
    }
}

#[test]
fn smallest_mark_on_the_fees_passes_to_a_recipient() {
    let fee_recipients_bps = [("first".into(), 5_000), ("second".into(), 5_000)].into();
    let settings = Settings { fee_recipients_bps, ..two_approvals() };
    let mut pool = with_operators(Rule::MovedFunds.version(), settings);
    pool.apply_ok(move_miner_funds(Mature, FeesPplns, "b", 2 * COIN));
    by_owner(&mut pool, move_miner_funds(Mature, FeesPplns, "b", 1));
    pool.advance(DAY_MS);
    pool.apply_ok(Body::PayFeeRecipients(PayFeeRecipients {}));
    reserve(&mut pool, "first", COIN);
    let moves = pool.view().moves_in([("first", COIN)]).unwrap();
    assert_eq!(Vec::from_iter(moves.iter().map(|it| it.amount_atomic)), [1]);
}

#[test]
fn at_most_1024_payments_of_moved_funds_a_day_need_no_approval() {
    let mut pool = with_operators(Rule::MovedFunds.version(), two_approvals());
    by_owner(&mut pool, move_miner_funds(Deposits, Mature, "own", LIMIT));
    let reservation = |payout_id| reserve_payout(payout_id, vec![sample_payee("own", 1, 1)]);
    for payout_id in 1..=1_024 {
        pool.apply_ok(reservation(payout_id));
        let tx_hash = hash(&payout_id.to_string());
        pool.apply_ok(Body::SignPayout(SignPayout {
            payout_id,
            tx_hash: tx_hash.clone(),
            tx: vec![1],
            term: 1,
            ..SignPayout::default()
        }));
        let confirmed =
            ConfirmPayout { payout_id, tx_hash, block_hash: vec![9; 32], topoheight: 9 };
        pool.apply_ok(Body::ConfirmPayout(confirmed));
    }
    pool.apply_ok(reservation(1_025));
    pool.assert_rejected(sign_payout(1_025), Rejection::NotApproved(1_025));
}
