//! What one operator moves in the panel waits 48 hours, and earnings do not (guarantees P13 and P18).

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::Account::{Bonus, Deposits, FeesPplns, Mature, Reserve};
use raftpool_ledger::operators::WAITING_MOVES_MAX;
use raftpool_ledger::schedule::Blocker;
use raftpool_ledger::{COMMAND_VERSION, Rule};

use super::fixture::*;
use super::moved_funds::{
    COIN, LIMIT, act, by_owner, reserve, sell_through_paypal, two_approvals, with_operators,
};
use super::sales::credit;

const WAIT_MS: u64 = 48 * HOUR_MS;
const ANN: u64 = 10;
const BOB: u64 = 11;

/// The defaults, apart from a gateway.
fn settings() -> Settings {
    Settings { gateway: Some(sample_gateway().into()), ..sample_settings() }
}

fn new_pool() -> TestLedger {
    with_operators(COMMAND_VERSION, settings())
}

/// Returns what the next payout may take from an address.
fn payable(pool: &TestLedger, address: &str) -> u64 {
    let due = pool.view().in_coin(pool.coin, |view| view.payable(1, 100)).unwrap();
    due.into_iter().find(|it| it.0 == address).map_or(0, |it| it.1)
}

fn earned(pool: &TestLedger, address: &str) -> u64 {
    pool.view().miner(address).unwrap().map_or(0, |it| it.earned_atomic)
}

fn pass(pool: &mut TestLedger, time_ms: u64) {
    pool.advance(time_ms);
    pool.sweep();
}

/// Has the owner credit an address, and returns the log index.
fn give(pool: &mut TestLedger, address: &str, amount_atomic: u64) -> u64 {
    by_owner(pool, move_miner_funds(Deposits, Mature, address, amount_atomic));
    pool.index
}

/// Gives user 1, who has a channel, a role.
fn add_observer(pool: &mut TestLedger, role: Role) {
    pool.apply_ok(manage_user(1, Action::SetRole(role.into())));
}

fn events(pool: &TestLedger, kind: SecurityEvent) -> Vec<NotificationEvent> {
    let events = pool.notifications().into_iter().rev().flat_map(|it| it.facts);
    events.filter(|it| it.security() == kind).collect()
}

#[test]
fn one_login_cannot_empty_the_wallet_of_either_coin_within_48_hours() {
    for coin in [CoinId::DEFAULT, SAMPLE_COIN] {
        let taken = [Rule::WaitingMoves.version() - 1, COMMAND_VERSION].map(|version| {
            let mut pool = with_operators(version, settings());
            pool.apply_ok(add_coin(sample_coin(), sample_coin_settings()));
            pool.coin = coin;
            pool.apply_ok(move_funds(Deposits, Reserve, 480 * COIN));
            pool.apply_ok(credit("saver", 370 * COIN));
            by_owner(&mut pool, move_miner_funds(Mature, Reserve, "saver", 370 * COIN));
            by_owner(&mut pool, move_miner_funds(Reserve, Mature, "thief", 850 * COIN));
            [0, WAIT_MS - 1, 1].map(|time_ms| {
                pass(&mut pool, time_ms);
                payable(&pool, "thief") / COIN
            })
        });
        assert_eq!(taken, [[850; 3], [0, 0, 850]]);
    }
}

#[test]
fn earnings_are_paid_while_a_credit_waits_whatever_waives_the_threshold() {
    let mut pool = new_pool();
    give(&mut pool, "b", 500 * COIN);
    give(&mut pool, "own", 500 * COIN);
    let until_ms = pool.now_ms + WAIT_MS;
    pool.apply_ok(request_payout("own"));
    pool.apply_ok(close_coin(true));
    assert_eq!(pool.view().payable(1, 10).unwrap(), [("b".to_owned(), 160 * COIN)]);
    let blocker = pool.view().payment_blocker("own", pool.now_ms).unwrap();
    assert_eq!(blocker, Some(Blocker::Moved { until_ms }));
    let payout = |amount| reserve_payout(1, vec![sample_payee("b", amount, amount)]);
    assert!(!pool.try_apply(payout(160 * COIN + 1)));
    pool.apply_ok(payout(160 * COIN));
}

#[test]
fn earnings_need_no_approval_in_place_of_waiting_funds() {
    let mut pool = with_operators(COMMAND_VERSION, two_approvals());
    give(&mut pool, "own", 2 * LIMIT);
    pool.apply_ok(credit("own", COIN));
    assert_eq!(reserve(&mut pool, "own", COIN), (1, false));
    assert!(pool.view().moves_in([("own", COIN)]).unwrap().is_empty());
}

#[test]
fn a_sale_takes_only_earnings_and_a_returned_one_waits() {
    let mut pool = new_pool();
    sell_through_paypal(&mut pool);
    give(&mut pool, "a", 500 * COIN);
    assert!(!pool.try_apply(reserve_sale(1, "a")));
    pool.apply_ok(credit("a", 9 * COIN));
    pool.apply_ok(reserve_sale(1, "a"));
    assert_eq!(pool.view().sale(1).unwrap().unwrap().amount_atomic, 9 * COIN);
    pool.apply_ok(attempt_sale(1, 1));
    pool.apply_ok(record_sale_result(1, SaleResult::Paid));
    let waiting = |pool: &TestLedger| pool.view().miner("a").unwrap().unwrap().waiting_atomic;
    by_owner(&mut pool, resolve_sale(1, SaleState::Paid, SaleState::Returned));
    assert_eq!(waiting(&pool), 509 * COIN);
    by_owner(&mut pool, resolve_sale(1, SaleState::Returned, SaleState::Paid));
    assert_eq!(waiting(&pool), 500 * COIN);
}

#[test]
fn a_credit_does_not_revive_a_payout_that_a_debit_has_stopped() {
    let mut pool = new_pool();
    reserve(&mut pool, "b", 160 * COIN);
    pool.apply_ok(move_miner_funds(Mature, Reserve, "b", 160 * COIN));
    give(&mut pool, "b", 160 * COIN);
    pool.assert_rejected(sign_payout(1), Rejection::PayoutDebited(1));
}

#[test]
fn only_a_second_operator_with_a_role_from_the_command_line_confirms() {
    let mut pool = new_pool();
    let is_confirmed = |pool: &mut TestLedger, id, index| {
        let is_done = act(pool, id, confirm_move(index)) == Outcome::Done;
        assert_eq!(pool.view().waiting_move(index).unwrap().is_none(), is_done);
        is_done
    };
    pool.apply_ok(create_user(12, "puppet", Role::None));
    by_owner(&mut pool, manage_user(12, Action::SetRole(Role::Owner.into())));
    let invitation = ChangeInvitation {
        name: "invitee".into(),
        hash: hash("link"),
        role: Role::Owner.into(),
        reason: "test".into(),
    };
    by_owner(&mut pool, Body::ChangeInvitation(invitation));
    pool.apply_ok(Body::AcceptInvitation(AcceptInvitation {
        hash: hash("link"),
        user_id: 13,
        sealed_password: b"\0\0\0\x01invitee".to_vec(),
    }));
    pass(&mut pool, 30 * DAY_MS);

    let own = give(&mut pool, "own", COIN);
    assert_eq!([ANN, 12, 13].map(|id| is_confirmed(&mut pool, id, own)), [false; 3]);
    pool.apply_ok(log_in(ANN, CredentialKind::Session, "site"));
    let token = sample_credential(CredentialKind::ApiToken, "token");
    pool.apply_ok(as_user("site", Change::CreateCredential(token)));
    pool.author = "bob".into();
    pool.assert_rejected(as_operator("token", confirm_move(own)), SessionExpired);
    assert_eq!(
        act(&mut pool, 12, move_miner_funds(Deposits, Mature, "own", 2 * COIN)),
        Outcome::Done
    );
    let of_puppet = pool.index;
    assert!(!is_confirmed(&mut pool, ANN, of_puppet));
    assert_eq!(payable(&pool, "own"), 0);

    assert!(is_confirmed(&mut pool, BOB, own));
    assert_eq!(payable(&pool, "own"), COIN);
    pool.apply_ok(manage_user(12, Action::SetRole(Role::Owner.into())));
    assert!(is_confirmed(&mut pool, ANN, of_puppet));
    assert_eq!(payable(&pool, "own"), 3 * COIN);
    pool.assert_invalid(confirm_move(own), "index");
}

#[test]
fn a_second_owner_reverses_a_theft_and_the_victim_does_not_wait() {
    let mut pool = new_pool();
    pool.apply_ok(create_user(12, "carol", Role::Owner));
    by_owner(&mut pool, move_miner_funds(Mature, FeesPplns, "b", 160 * COIN));
    let debit = pool.index;
    by_owner(&mut pool, move_miner_funds(FeesPplns, Mature, "thief", 160 * COIN));
    let theft = pool.index;
    pass(&mut pool, WAIT_MS - 1);
    for index in [theft, debit] {
        assert_eq!(act(&mut pool, 12, reverse_move(index)), Outcome::Done);
    }
    assert_eq!((payable(&pool, "b"), earned(&pool, "thief")), (160 * COIN, 0));
    assert_eq!(pool.view().waiting_moves().unwrap(), []);
}

#[test]
fn moved_fees_and_new_recipients_wait_for_the_daily_credit() {
    let paying = |address: &str| {
        let fee_recipients_bps = [(address.to_owned(), 10_000)].into();
        change_settings(Settings { fee_recipients_bps, ..settings() })
    };
    let credited = |pool: &mut TestLedger, time_ms, address| {
        pass(pool, time_ms);
        pool.apply_ok(Body::PayFeeRecipients(PayFeeRecipients {}));
        payable(pool, address) / COIN
    };
    let mut pool = new_pool();
    pool.apply_ok(paying("company"));
    pool.apply_ok(move_miner_funds(Mature, FeesPplns, "b", 10 * COIN));
    by_owner(&mut pool, move_miner_funds(Mature, FeesPplns, "b", 100 * COIN));
    assert_eq!([0, DAY_MS, DAY_MS].map(|ms| credited(&mut pool, ms, "company")), [10, 10, 110]);

    pool.apply_ok(move_miner_funds(Mature, FeesPplns, "b", 50 * COIN));
    by_owner(&mut pool, paying("thief"));
    assert_eq!([DAY_MS, DAY_MS].map(|ms| credited(&mut pool, ms, "thief")), [0, 50]);
}

/// Returns a pool in which `own` alone has worked for a bonus, two hours before its period ends.
fn before_bonus() -> (TestLedger, Settings) {
    let incentives = Incentives { bonus: Some(BonusRules::default()), ..Incentives::default() };
    let settings = Settings { incentives: Some(incentives.into()), ..settings() };
    let mut pool = with_operators(COMMAND_VERSION, settings.clone());
    // The first Monday is day 4.
    let monday_ms = (pool.now_ms / (7 * DAY_MS) + 2) * 7 * DAY_MS + 4 * DAY_MS;
    pool.now_ms = monday_ms - 2 * DAY_MS;
    run_credits(&mut pool, 0);
    pool.work("own", &["w"]);
    pool.now_ms = monday_ms - 2 * HOUR_MS;
    pool.apply_ok(move_funds(Deposits, Bonus, 10 * COIN));
    (pool, settings)
}

/// Lets time pass, and returns how many coins `own` has earned.
fn run_credits(pool: &mut TestLedger, time_ms: u64) -> u64 {
    pass(pool, time_ms);
    while pool.view().is_credit_due(pool.now_ms).unwrap() {
        pool.apply_ok(Body::CreditMiners(CreditMiners {}));
    }
    earned(pool, "own") / COIN
}

#[test]
fn a_bonus_leaves_out_waiting_funds_and_their_reversal_takes_nothing_from_it() {
    for wait_ms in [0, WAIT_MS] {
        let (mut pool, _) = before_bonus();
        by_owner(&mut pool, move_miner_funds(Mature, Bonus, "b", 100 * COIN));
        let index = pool.index;
        assert_eq!(run_credits(&mut pool, 3 * HOUR_MS), 10);
        pass(&mut pool, wait_ms);
        pool.apply_ok(reverse_move(index));
        assert_eq!([payable(&pool, "own"), payable(&pool, "b")], [10 * COIN, 160 * COIN]);
    }
}

#[test]
fn a_bonus_waits_for_rules_that_one_operator_has_changed() {
    let (mut pool, mut settings) = before_bonus();
    let rules = BonusRules { pot_min_atomic: 1, ..BonusRules::default() };
    settings.incentives.as_mut().unwrap().bonus = Some(rules);
    by_owner(&mut pool, change_settings(settings));
    assert_eq!([3 * HOUR_MS, DAY_MS, DAY_MS].map(|ms| run_credits(&mut pool, ms)), [0, 0, 10]);
}

#[test]
fn a_block_waits_only_if_an_operator_has_chosen_its_finder() {
    let mut pool = new_pool();
    pool.apply_ok(report_block([7; 32], 800, 800, 50 * COIN));
    let adoption = AdoptBlock {
        hash: vec![7; 32],
        scheme: Scheme::Solo.into(),
        miner: "own".into(),
        mined_at_ms: 1,
        network_difficulty: vec![100],
        reason: "test".into(),
        ..AdoptBlock::default()
    };
    by_owner(&mut pool, Body::AdoptBlock(adoption));
    pool.apply_ok(settle_block([7; 32], 50 * COIN, 800));
    let share = Share { scheme: Scheme::Solo.into(), ..sample_share("finder", 1, 1_000) };
    assert!(pool.try_apply(record_block([8; 32], 801, share)));
    let confirmation = SettleBlock {
        hash: vec![8; 32],
        amount_atomic: 50 * COIN,
        topoheight: 801,
        reason: "test".into(),
    };
    by_owner(&mut pool, Body::SettleBlock(confirmation));
    let reward_atomic = earned(&pool, "finder");
    assert!(reward_atomic > 45 * COIN);
    assert_eq!([payable(&pool, "own"), payable(&pool, "finder")], [0, reward_atomic]);
    pass(&mut pool, WAIT_MS);
    assert_eq!(payable(&pool, "own"), reward_atomic);
}

#[test]
fn every_operator_hears_of_a_move_in_the_panel_and_of_none_on_the_command_line() {
    let mut pool = new_pool();
    add_observer(&mut pool, Role::Viewer);
    pool.apply_ok(credit("own", COIN));
    let index = give(&mut pool, "own", 2 * COIN);
    by_owner(&mut pool, move_miner_funds(Mature, Reserve, "b", 3 * COIN));
    let told = events(&pool, SecurityEvent::FundsMoved);
    let told = told.iter().map(|it| (&*it.name, &*it.miner, it.amount_atomic, it.effective_at_ms));
    let expected = [("ann", "own", 2 * COIN, pool.now_ms + WAIT_MS), ("ann", "", 3 * COIN, 0)];
    assert_eq!(Vec::from_iter(told), expected);
    assert_eq!(events(&pool, SecurityEvent::FundsMoved)[0].number, index);
}

#[test]
fn an_operator_cannot_be_removed_unnoticed() {
    let demotion = Action::SetRole(Role::None.into());
    for action in [demotion, Action::Suspend(true), Action::Delete(true)] {
        let mut pool = new_pool();
        add_observer(&mut pool, Role::Owner);
        by_owner(&mut pool, manage_user(1, action.clone()));
        let due = pool.view().due_notifications(pool.now_ms, usize::MAX).unwrap();
        let is_warning = |it: &NotificationEvent| {
            matches!(it.security(), SecurityEvent::OperatorRemoved | SecurityEvent::Deleted)
        };
        let warning = due.iter().rfind(|it| it.facts.iter().any(is_warning)).unwrap();
        pool.run(claim(warning.id, 1));
        let claimed = pool.view().notification(warning.id).unwrap().unwrap();
        assert!(claimed.is_claimed, "{action:?}");
    }
}

#[test]
fn a_restore_starts_the_wait_again() {
    let mut pool = new_pool();
    give(&mut pool, "own", COIN);
    pool.now_ms += WAIT_MS;
    let restore =
        RecordRestore { version: COMMAND_VERSION, reason: "test".into(), ..Default::default() };
    pool.apply_ok(Body::RecordRestore(restore));
    pass(&mut pool, WAIT_MS - 1);
    assert_eq!(payable(&pool, "own"), 0);
    pass(&mut pool, 1);
    assert_eq!(payable(&pool, "own"), COIN);
}

#[test]
fn a_full_list_rejects_a_move_but_not_a_reversal() {
    let mut pool = new_pool();
    pool.apply_ok(move_miner_funds(Mature, Reserve, "b", COIN));
    let debit = pool.index;
    for _ in 0..WAITING_MOVES_MAX {
        give(&mut pool, "own", 1);
    }
    assert_ne!(act(&mut pool, ANN, move_miner_funds(Deposits, Mature, "own", 1)), Outcome::Done);
    by_owner(&mut pool, reverse_move(debit));
}
