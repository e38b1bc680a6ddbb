//! Tests that two approvals require two people, and of other restrictions on operators.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::Rule;
use raftpool_ledger::testing::move_funds;
use raftpool_ledger::users::DELAY_MS;

use super::fixture::*;

fn settings(above_atomic: u64) -> Settings {
    Settings {
        payout_approval_above_atomic: Some(above_atomic),
        payout_two_approvals: true,
        ..sample_settings()
    }
}

/// Returns a ledger with the owner `ann` (ID 10) and the cashier `bob` (ID 11). Their sessions are
/// named after them.
fn with_operators(version: u32, above_atomic: u64) -> TestLedger {
    let mut ledger = TestLedger::of_version(version);
    ledger.apply_ok(change_settings(settings(above_atomic)));
    for (id, name, role) in [(10, "ann", Role::Owner), (11, "bob", Role::Cashier)] {
        ledger.apply_ok(create_user(id, name, role));
        ledger.apply_ok(log_in(id, CredentialKind::PanelSession, name));
    }
    ledger
}

fn act(ledger: &mut TestLedger, name: &str, body: Body) -> bool {
    ledger.author = name.into();
    ledger.try_apply(as_operator(name, body))
}

fn approve() -> Body {
    Body::ApprovePayout(ApprovePayout { payout_id: 1, reason: "test".into() })
}

/// Pays 2,000 unless the payout needs approval. Returns whether it was paid.
fn is_paid(ledger: &mut TestLedger, payout_id: u64) -> bool {
    ledger.reserve(payout_id);
    is_signed_and_confirmed(ledger, payout_id)
}

fn is_signed_and_confirmed(ledger: &mut TestLedger, payout_id: u64) -> bool {
    ledger.try_apply(sign_payout(payout_id))
        && ledger.try_apply(Body::ConfirmPayout(ConfirmPayout {
            payout_id,
            tx_hash: vec![payout_id as u8; 32],
            block_hash: vec![9; 32],
            topoheight: 9,
        }))
}

#[test]
fn holds_do_not_split_a_payout_into_unapproved_ones() {
    assert_fixed_in_v6(|version| {
        let mut ledger = with_operators(version, 3_000);
        assert!(act(&mut ledger, "bob", hold("b", true)));
        let is_first_paid = is_paid(&mut ledger, 1);
        // Later versions count the payee's whole balance, which exceeds the limit.
        assert_eq!(is_first_paid, version <= 6);
        assert!(act(&mut ledger, "bob", hold("b", false)));
        is_first_paid && is_paid(&mut ledger, 2)
    });
}

/// Guarantees P13 and P18.
#[test]
fn routine_work_starts_the_cumulative_period_only_in_the_panel_under_two_approvals() {
    let credit =
        |miner, amount| move_miner_funds(Account::Deposits, Account::Mature, miner, amount);
    let pays_whole_balance = |ledger: &mut TestLedger, payout_id| {
        ledger.apply_ok(credit("a", 2_000));
        let payee = Payee { address: "a".into(), debit_atomic: 2_000, transfer_atomic: 1_990 };
        ledger.apply_ok(reserve_payout(payout_id, vec![payee]));
        is_signed_and_confirmed(ledger, payout_id)
    };
    let version = Rule::PanelApprovalPeriod.version();
    for (version, is_from_panel, payout_two_approvals, is_cumulative) in [
        (version, false, false, false),
        (version, false, true, false),
        (version, true, false, false),
        (version, true, true, true),
        (version - 1, false, false, true),
    ] {
        let settings = Settings { payout_two_approvals, ..settings(3_000) };
        for task in [
            request_payout("b"),
            hold("b", true),
            credit("b", 1),
            change_settings(Settings { payout_threshold_atomic: 777, ..settings.clone() }),
        ] {
            let mut ledger = with_operators(version, 3_000);
            ledger.apply_ok(change_settings(settings.clone()));
            ledger.apply_ok(credit("b", 1));
            if is_from_panel {
                assert_eq!(ledger.view().starts_cumulative_period(&task).unwrap(), is_cumulative);
                assert!(act(&mut ledger, "ann", task));
            } else {
                ledger.apply_ok(task);
            }
            assert!(pays_whole_balance(&mut ledger, 1));
            assert_eq!(pays_whole_balance(&mut ledger, 2), !is_cumulative);
        }
    }
}

#[test]
fn second_payout_is_blamed_on_the_period_only_if_their_sum_exceeds_the_limit() {
    for (limit_atomic, is_exceeded) in [(2_000, true), (3_999, true), (4_000, false)] {
        let mut ledger = with_operators(6, limit_atomic);
        assert!(act(&mut ledger, "bob", hold("b", true)));
        ledger.reserve(1);
        let same_size = ledger.view().payout(1).unwrap().unwrap();
        let result = ledger.view().exceeds_limit_cumulatively(&same_size).unwrap();
        assert_eq!(result, is_exceeded, "{limit_atomic}");
        assert!(is_signed_and_confirmed(&mut ledger, 1));
        assert_eq!(is_paid(&mut ledger, 2), !is_exceeded, "{limit_atomic}");
    }
}

#[test]
fn payouts_are_evaluated_separately_a_day_after_an_intervention() {
    let mut ledger = with_operators(6, 3_000);
    assert!(act(&mut ledger, "bob", hold("b", true)) && is_paid(&mut ledger, 1));
    ledger.advance(DAY_MS);
    assert!(is_paid(&mut ledger, 2) && is_paid(&mut ledger, 3));
}

#[test]
fn one_owner_cannot_redirect_fees_while_two_approvals_are_required() {
    let paying = |address: &str| {
        change_settings(Settings {
            fee_recipients_bps: [(address.to_owned(), 10_000)].into(),
            ..settings(3_000)
        })
    };
    let mut ledger = with_operators(8, 3_000);
    assert!(!act(&mut ledger, "ann", paying("ann")));
    ledger.apply_ok(paying("company"));
    // Payouts now count cumulatively towards the approval threshold.
    assert!(is_paid(&mut ledger, 1) && !is_paid(&mut ledger, 2));
    assert!(!act(&mut ledger, "ann", paying("ann")));
    assert!(act(&mut ledger, "ann", paying("company")));
    assert!(act(&mut ledger, "ann", change_settings(settings(3_000))));
}

#[test]
fn lowering_the_number_of_payees_makes_the_approval_threshold_cumulative() {
    let mut ledger = with_operators(8, 3_000);
    let lower = Settings { payout_payees_max: 200, ..settings(3_000) };
    assert!(act(&mut ledger, "ann", change_settings(lower)));
    assert!(is_paid(&mut ledger, 1) && !is_paid(&mut ledger, 2));
}

#[test]
fn fee_withdrawal_makes_the_approval_threshold_cumulative() {
    let mut ledger = with_operators(8, 3_000);
    for (from, to) in [(Account::Deposits, Account::Reserve), (Account::Reserve, Account::FeesPps)]
    {
        ledger.apply_ok(move_funds(from, to, 1));
    }
    let withdrawal = Body::WithdrawFees(WithdrawFees {
        miner: "ann".into(),
        amount_atomic: 1,
        number: 1,
        reason: "test".into(),
    });
    assert!(act(&mut ledger, "ann", withdrawal));
    assert!(is_paid(&mut ledger, 1) && !is_paid(&mut ledger, 2));
}

#[test]
fn approval_by_a_removed_operator_does_not_count() {
    for action in
        [Action::Suspend(true), Action::Delete(true), Action::SetRole(Role::Support.into())]
    {
        assert_fixed_in_v6(|version| {
            let mut ledger = with_operators(version, 0);
            ledger.reserve(1);
            assert!(act(&mut ledger, "bob", approve()));
            assert!(act(&mut ledger, "ann", manage_user(11, action.clone())));
            assert!(act(&mut ledger, "ann", approve()));
            ledger.try_apply(sign_payout(1))
        });
    }
}

#[test]
fn owner_cannot_add_an_instant_approver_or_weaken_the_rule() {
    let with_new_cashier = |version, waited_ms| {
        let mut ledger = with_operators(version, 0);
        ledger.reserve(1);
        assert!(act(&mut ledger, "ann", approve()));
        assert!(act(&mut ledger, "ann", manage_user(1, Action::SetRole(Role::Cashier.into()))));
        ledger.advance(waited_ms);
        ledger.apply_ok(log_in(1, CredentialKind::PanelSession, "farm"));
        act(&mut ledger, "farm", approve()) && ledger.try_apply(sign_payout(1))
    };
    assert_fixed_in_v6(|version| with_new_cashier(version, DELAY_MS - 1));
    assert!(with_new_cashier(6, DELAY_MS));
    for weaker in [settings(101), sample_settings()] {
        assert_fixed_in_v6(|version| {
            act(&mut with_operators(version, 100), "ann", change_settings(weaker.clone()))
        });
    }
    assert!(act(&mut with_operators(6, 100), "ann", change_settings(settings(99))));
}

#[test]
fn new_pool_requires_2fa_for_everything_except_pausing() {
    let mut ledger = TestLedger {
        state: raftpool_ledger::state::MemoryState::default(),
        now_ms: DAY_MS,
        author: "ann".into(),
        index: 0,
        coin: raftpool_ledger::coin::CoinId::DEFAULT,
    };
    ledger.apply_ok(finalize_version(1));
    ledger.apply_ok(change_settings(raftpool_ledger::testing::sample_settings()));
    ledger.apply_ok(create_user(10, "ann", Role::Owner));
    ledger.apply_ok(log_in(10, CredentialKind::PanelSession, "ann"));
    let pause = |paused| {
        let pause = PausePayouts { paused, reason: "test".into(), ..PausePayouts::default() };
        as_operator("ann", Body::PausePayouts(pause))
    };
    ledger.assert_rejected(pause(false), OperatorFactorNeeded);
    let totp = SetTotp { sealed_secret: b"secret".into(), ..SetTotp::default() };
    ledger.apply_ok(as_user("ann", Change::SetTotp(totp)));
    ledger.apply_ok(pause(false));
    ledger.apply_ok(as_user("ann", Change::RemoveTotp(true)));
    ledger.advance(HOUR_MS);
    ledger.apply_ok(pause(true));
}
