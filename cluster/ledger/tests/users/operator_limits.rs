//! Tests of the changes that a single operator account cannot make on its own (guarantee P13).

use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_ledger::Rule;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::schedule::Blocker;
use raftpool_ledger::users::DELAY_MS;

use super::fixture::*;
use super::moved_funds::*;
use super::sales::credit;

type Edit = fn(&mut Settings);

fn terms(settings: &mut Settings) -> &mut GatewaySettings {
    settings.gateway.as_mut().unwrap()
}

fn edited(pool: &TestLedger, edit: Edit) -> Body {
    let mut settings = pool.view().settings().unwrap().unwrap();
    edit(&mut settings);
    change_settings(settings)
}

fn limited() -> Settings {
    Settings { payout_daily_limit_atomic: 30 * COIN, donation_bps: 100, ..two_approvals() }
}

/// Returns a pool in which only the second coin requires two approvals.
fn with_strict_second_coin(version: u32) -> TestLedger {
    let mut pool = with_operators(version, raftpool_ledger::testing::sample_settings());
    let settings = Settings {
        payout_approval_above_atomic: Some(0),
        payout_two_approvals: true,
        ..sample_coin_settings()
    };
    pool.apply_ok(add_coin(sample_coin(), settings));
    pool
}

#[test]
fn limits_fees_and_incentives_are_relaxed_only_on_the_admin_socket() {
    #[rustfmt::skip]
    let edits: [(&str, Edit); 15] = [
        ("payout_daily_limit_atomic", |it| it.payout_daily_limit_atomic = 0),
        ("payout_daily_limit_atomic", |it| it.payout_daily_limit_atomic += 1),
        ("pplns_fee_bps", |it| it.pplns_fee_bps += 1),
        ("solo_fee_bps", |it| it.solo_fee_bps += 1),
        ("pps_fee_bps", |it| it.pps_fee_bps += 1),
        ("fpps_fee_bps", |it| it.fpps_fee_bps += 1),
        ("donation_bps", |it| it.donation_bps -= 1),
        ("pplns_window_milli", |it| it.pplns_window_milli = 1),
        ("incentives", |it| it.incentives.get_or_insert_default().referral_bps = 9_000),
        ("gateway.max_minor", |it| terms(it).max_minor += 1),
        ("gateway.first_max_minor", |it| terms(it).first_max_minor += 1),
        ("gateway", |it| terms(it).spread_bps += 1),
        ("gateway", |it| terms(it).fee_bps += 1),
        ("gateway", |it| terms(it).min_minor -= 1),
        ("operator_second_factor", |it| it.set_operator_second_factor(SecondFactorRule::Optional)),
    ];
    for (name, edit) in edits {
        let rejected = before_and_after(|version| {
            let operator_second_factor = SecondFactorRule::Auto.into();
            let settings = Settings { operator_second_factor, ..limited() };
            let mut pool = with_operators(version, settings);
            let change = edited(&pool, edit);
            let outcome = act(&mut pool, 10, change.clone());
            pool.apply_ok(change);
            match outcome {
                Outcome::Done => None,
                Outcome::Rejected(Rejection::Invalid { field, .. }) => Some(field),
                other => panic!("{name}: {other:?}"),
            }
        });
        assert_eq!(rejected, [None, Some(name)]);

        let one_approval = Settings { payout_two_approvals: false, ..limited() };
        let mut pool = with_operators(Rule::RestrictedSettings.version(), one_approval);
        let change = edited(&pool, edit);
        by_owner(&mut pool, change);
    }
}

#[test]
fn an_owner_can_still_tighten_limits_and_lower_fees() {
    let edits: [Edit; 5] = [
        |it| it.payout_daily_limit_atomic -= 1,
        |it| it.pplns_fee_bps -= 1,
        |it| terms(it).spread_bps -= 1,
        |it| it.gateway = None,
        |it| it.set_operator_second_factor(SecondFactorRule::Required),
    ];
    let mut pool = with_operators(Rule::RestrictedSettings.version(), limited());
    for edit in edits {
        let change = edited(&pool, edit);
        by_owner(&mut pool, change);
    }
}

#[test]
fn appointed_approver_needs_confirmation_on_the_admin_socket() {
    let promotion = || manage_user(12, Action::SetRole(Role::Cashier.into()));
    let invite = |pool: &mut TestLedger| {
        let invitation = ChangeInvitation {
            name: "double".into(),
            hash: vec![1; 32],
            role: Role::Owner.into(),
            reason: "test".into(),
        };
        by_owner(pool, Body::ChangeInvitation(invitation));
        pool.apply_ok(Body::AcceptInvitation(AcceptInvitation {
            hash: vec![1; 32],
            user_id: 12,
            sealed_password: b"\0\0\0\x01double".to_vec(),
        }));
    };
    let promote = |pool: &mut TestLedger| {
        pool.register(12);
        by_owner(pool, promotion());
    };
    let appointments: [&dyn Fn(&mut TestLedger); 2] = [&invite, &promote];
    for appoint in appointments {
        let outcomes = before_and_after(|version| {
            let mut pool = with_operators(version, two_approvals());
            appoint(&mut pool);
            pool.advance(30 * DAY_MS);
            by_owner(&mut pool, promotion());
            let (payout_id, _) = reserve(&mut pool, "b", 160 * COIN);
            by_owner(&mut pool, approve(payout_id));
            let outcome = act(&mut pool, 12, approve(payout_id));
            pool.apply_ok(promotion());
            assert_eq!(act(&mut pool, 12, approve(payout_id)), Outcome::Done);
            pool.apply_ok(sign_payout(payout_id));
            outcome
        });
        let unconfirmed = Outcome::Rejected(ApproverNotConfirmed.into());
        assert_eq!(outcomes, [Outcome::Done, unconfirmed]);
    }
}

#[test]
fn two_approvals_in_any_coin_protect_roles_and_the_2fa_rule() {
    let mut pool = with_strict_second_coin(Rule::RestrictedSettings.version());
    let optional = edited(&pool, |it| {
        it.set_operator_second_factor(SecondFactorRule::Optional);
    });
    assert_ne!(act(&mut pool, 10, optional), Outcome::Done);
    by_owner(&mut pool, manage_user(1, Action::SetRole(Role::Cashier.into())));
    pool.advance(DELAY_MS);
    pool.coin = SAMPLE_COIN;
    pool.reserve(1);
    let unconfirmed = Outcome::Rejected(ApproverNotConfirmed.into());
    assert_eq!(act(&mut pool, 1, approve(1)), unconfirmed);
}

fn requiring_2fa(version: u32) -> TestLedger {
    let settings =
        Settings { operator_second_factor: SecondFactorRule::Required.into(), ..two_approvals() };
    let mut pool = with_operators(version, settings);
    pool.apply_ok(log_in(10, CredentialKind::PanelSession, "ann"));
    pool.author = "ann".into();
    pool
}

#[test]
fn first_2fa_method_unlocks_the_panel_after_delay_or_confirmation() {
    let with_new_factor = |version| {
        let mut pool = requiring_2fa(version);
        pool.apply_ok(manage_user(1, Action::SetRole(Role::Viewer.into())));
        let totp = SetTotp { sealed_secret: b"secret".into(), ..SetTotp::default() };
        pool.apply_ok(as_user("ann", Change::SetTotp(totp)));
        pool
    };
    let hold_b = |pool: &mut TestLedger| {
        let session = format!("panel {}", pool.index);
        let proof = Proof {
            secrets_version: pool.view().user(10).unwrap().unwrap().secrets_version,
            has_password: true,
            totp_step: pool.index,
            ..Proof::default()
        };
        pool.apply_ok(Body::LogIn(LogIn {
            user_id: 10,
            proof: Some(proof),
            session: Some(sample_credential(CredentialKind::PanelSession, &session)),
        }));
        pool.run(as_operator(&session, hold("b", true)))
    };
    let pending = || Outcome::Rejected(OperatorFactorPending.into());
    let at_once = before_and_after(|version| hold_b(&mut with_new_factor(version)));
    assert_eq!(at_once, [Outcome::Done, pending()]);

    let mut pool = with_new_factor(Rule::RestrictedSettings.version());
    let warnings = pool.security_events(1, pool.now_ms);
    assert_eq!(warnings, [SecurityEvent::OperatorFactorAdded]);
    let mut confirmed = pool.clone();
    confirmed.apply_ok(manage_user(10, Action::SetRole(Role::Owner.into())));
    assert_eq!(hold_b(&mut confirmed), Outcome::Done);
    pool.advance(DELAY_MS - 1);
    assert_eq!(hold_b(&mut pool), pending());
    pool.advance(1);
    assert_eq!(hold_b(&mut pool), Outcome::Done);
}

#[test]
fn pausing_a_gateway_needs_no_2fa_but_resuming_it_does() {
    let pause = |paused| as_operator("ann", pause_gateway(Provider::Paypal, paused));
    let paused = before_and_after(|version| {
        let mut pool = requiring_2fa(version);
        pool.assert_rejected(pause(false), OperatorFactorNeeded);
        pool.advance(10 * MINUTE_MS);
        pool.try_apply(pause(true))
    });
    assert_eq!(paused, [false, true]);
}

#[test]
fn a_gateway_is_paused_for_every_coin_and_resumed_for_one() {
    let paused = before_and_after(|version| {
        let mut pool = with_operators(version, two_approvals());
        let settings =
            Settings { gateway: Some(sample_gateway().into()), ..sample_coin_settings() };
        pool.apply_ok(add_coin(sample_coin(), settings));
        [true, false].map(|paused| {
            pool.apply_ok(pause_gateway(Provider::Paypal, paused));
            [CoinId::DEFAULT, SAMPLE_COIN].map(|coin| {
                let view = pool.view();
                let gateway = view.in_coin(coin, |view| view.gateway(Provider::Paypal));
                gateway.unwrap().is_paused
            })
        })
    });
    let released = [[true, false], [false, false]];
    assert_eq!(paused, [released, [[true, true], [false, true]]]);
}

#[test]
fn worse_sale_terms_are_announced_48_hours_in_advance() {
    let selling = |version, edits: &[Edit]| {
        let mut pool = with_operators(version, two_approvals());
        pool.apply_ok(credit("a", LIMIT));
        sell_through_paypal(&mut pool);
        let original = pool.view().settings().unwrap().unwrap();
        for edit in edits {
            let mut settings = original.clone();
            edit(&mut settings);
            pool.apply_ok(change_settings(settings));
        }
        pool
    };
    let sale_blocker = |pool: &TestLedger| pool.view().sale_quote("a", pool.now_ms).unwrap().err();
    let harsh: Edit = |it| terms(it).fee_minor = 390;
    let remove: Edit = |it| it.gateway = None;
    for edits in [&[harsh][..], &[remove, harsh]] {
        let at_once = before_and_after(|version| sale_blocker(&selling(version, edits)));
        assert!(matches!(at_once, [None, Some(Blocker::Scheduled { .. })]), "{at_once:?}");
        let mut pool = selling(Rule::RestrictedSettings.version(), edits);
        let warnings = pool.security_events(1, pool.now_ms);
        assert_eq!(warnings, [SecurityEvent::SaleTermsChanged]);
        pool.advance(DELAY_MS - 1);
        pool.assert_invalid(reserve_sale(1, "a"), "miner");
        pool.advance(1);
        pool.apply_ok(reserve_sale(1, "a"));
    }
    let pool = selling(Rule::RestrictedSettings.version(), &[|it| terms(it).fee_minor = 0]);
    assert_eq!(sale_blocker(&pool), None);
    assert_eq!(pool.security_events(1, pool.now_ms), []);
}
