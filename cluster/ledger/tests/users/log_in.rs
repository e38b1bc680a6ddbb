//! Tests of sessions, second factors, lockouts and password resets.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::command::reset_password::By;
use raftpool_ledger::users::password_locked_until_ms;

use super::fixture::*;

fn log_in_with(session: &str, proof: Proof) -> Body {
    Body::LogIn(LogIn {
        user_id: 1,
        proof: Some(proof),
        session: Some(sample_credential(CredentialKind::Session, session)),
    })
}

/// Returns a ledger with TOTP enabled, step 10 already used, and `rescue` as a recovery code.
fn with_totp() -> TestLedger {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    let recovery_codes = Some(RecoveryCodes { hashes: vec![hash("rescue")] });
    ledger.apply_ok(change(Change::SetTotp(SetTotp {
        sealed_secret: b"secret".to_vec(),
        step: 10,
        recovery_codes,
    })));
    ledger
}

fn code(ledger: &TestLedger, totp_step: u64) -> Proof {
    Proof { totp_step, ..ledger.password() }
}

fn recovery_code(ledger: &TestLedger) -> Proof {
    Proof { recovery_code_hash: hash("rescue"), ..ledger.password() }
}

fn failure(is_code: bool) -> Body {
    Body::RecordFailedLogin(RecordFailedLogin {
        is_former_app: false,
        source: None,
        user_id: 1,
        is_code,
    })
}

fn reset(password: &str, by: By, proof: Proof) -> Body {
    Body::ResetPassword(ResetPassword {
        user_id: 1,
        secrets_version: proof.secrets_version,
        sealed_password: password.into(),
        by: Some(by),
        proof: Some(proof),
        reverts_factors: true,
    })
}

#[test]
fn a_code_used_on_two_nodes_opens_one_session() {
    let mut ledger = with_totp();
    ledger.assert_rejected(log_in_with("one", ledger.password()), SecondFactorNeeded);
    ledger.assert_rejected(change(Change::StepUp(ledger.password())), SecondFactorNeeded);
    ledger.assert_rejected(log_in_with("one", code(&ledger, 10)), InvalidProof);
    for (session, proof) in [("one", code(&ledger, 11)), ("two", recovery_code(&ledger))] {
        ledger.assert_rejected(
            log_in_with(session, Proof { has_password: false, ..proof.clone() }),
            InvalidProof,
        );
        ledger.apply_ok(log_in_with(session, proof.clone()));
        // A retry after a lost response succeeds.
        ledger.apply_ok(log_in_with(session, proof.clone()));
        ledger.assert_rejected(log_in_with("other", proof), InvalidProof);
    }
    assert_eq!(ledger.user().credentials.len(), 3);
}

#[test]
fn used_recovery_code_cannot_reset_the_password_as_a_former_factor() {
    for is_used in [false, true] {
        let mut ledger = with_totp();
        ledger.advance(2 * DAY_MS);
        ledger.apply_ok(change(Change::StepUp(code(&ledger, 11))));
        ledger.apply_ok(change(Change::AddPasskey(AddPasskey {
            credential_id: vec![1],
            public_key: vec![2],
            ..AddPasskey::default()
        })));
        assert_eq!(ledger.user().former_factors.unwrap().recovery_code_hashes, [hash("rescue")]);
        if is_used {
            ledger.apply_ok(log_in_with("t", recovery_code(&ledger)));
        }
        let is_reset = ledger.try_apply(reset("new", By::ContactId(1), recovery_code(&ledger)));
        assert_eq!(is_reset, !is_used);
    }
}

#[test]
fn removing_the_last_factor_removes_recovery_codes() {
    for removal in [change(Change::RemoveTotp(true)), manage_user(1, Action::RemoveFactors(true))] {
        let mut ledger = with_totp();
        ledger.apply_ok(removal);
        assert!(ledger.user().recovery_code_hashes.is_empty());
        ledger.apply_ok(log_in_with("t", ledger.password()));
    }
}

#[test]
fn replayed_challenge_and_cloned_passkey_are_rejected() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(change(Change::AddPasskey(AddPasskey {
        credential_id: vec![1],
        public_key: vec![2],
        ..AddPasskey::default()
    })));
    let secrets_version = ledger.user().secrets_version;
    let passkey = |sign_count, challenged_at_ms, is_user_verified| Proof {
        secrets_version,
        passkey: Some(PasskeyUse {
            credential_id: vec![1],
            sign_count,
            is_user_verified,
            challenged_at_ms,
        }),
        ..Proof::default()
    };
    ledger.assert_rejected(log_in_with("t", ledger.password()), SecondFactorNeeded);
    ledger.assert_rejected(log_in_with("t", code(&ledger, 1)), InvalidProof);
    ledger.assert_rejected(log_in_with("t", passkey(0, 1, false)), InvalidProof);
    ledger.apply_ok(log_in_with("t", passkey(0, 1, true)));
    ledger.assert_rejected(log_in_with("u", passkey(0, 1, true)), InvalidProof);
    ledger.apply_ok(log_in_with("u", Proof { has_password: true, ..passkey(5, 2, false) }));
    ledger.assert_rejected(log_in_with("v", passkey(5, 3, true)), InvalidProof);
    ledger.apply_ok(change(Change::RemovePasskey(vec![1])));
    ledger.assert_rejected(log_in_with("v", passkey(6, 4, true)), InvalidProof);
}

#[test]
fn password_change_ends_other_sessions_and_in_flight_logins() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(manage_user(1, Action::SetRole(Role::Viewer.into())));
    ledger.apply_ok(log_in(1, CredentialKind::PanelSession, "panel"));
    let old = ledger.password();
    ledger.apply_ok(log_in_with("other", old.clone()));
    ledger.apply_ok(change(Change::SetPassword(b"another".to_vec())));
    assert_eq!(
        ["s", "other", "panel"].map(|each| ledger.authenticates(each)),
        [true, false, false]
    );
    ledger.assert_rejected(log_in_with("late", old), SecretsChanged);
    ledger.apply_ok(log_in_with("new", ledger.password()));
}

#[test]
fn sessions_end_by_age_idleness_or_eviction() {
    let mut ledger = TestLedger::new();
    for number in 0..8 {
        ledger.now_ms += 1;
        ledger.apply_ok(change(Change::Touch(true)));
        ledger.apply_ok(log_in_with(&number.to_string(), ledger.password()));
    }
    assert_eq!(["s", "0", "1"].map(|each| ledger.authenticates(each)), [true, false, true]);
    ledger.apply_ok(change(Change::EndOtherSessions(true)));
    assert_eq!(ledger.user().credentials.len(), 1);
    let session = Some(NewCredential {
        idle_ms: HOUR_MS,
        ..sample_credential(CredentialKind::Session, "idle")
    });
    ledger.apply_ok(Body::LogIn(LogIn { user_id: 1, proof: Some(ledger.password()), session }));
    for _ in 0..2 {
        ledger.now_ms += HOUR_MS - 1;
        ledger.apply_ok(as_user("idle", Change::Touch(true)));
    }
    ledger.now_ms += HOUR_MS;
    ledger.assert_rejected(as_user("idle", Change::Touch(true)), SessionExpired);
    ledger.now_ms = 31 * DAY_MS - 1;
    assert!(ledger.authenticates("s"));
    ledger.now_ms += 1;
    ledger.assert_rejected(change(Change::Touch(true)), SessionExpired);
}

#[test]
fn wrong_passwords_cause_growing_delays_then_a_15_minute_lock() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    let mut seconds = Vec::new();
    for _ in 0..21 {
        ledger.apply_ok(failure(false));
        let before_ms = ledger.now_ms;
        if let Some(until_ms) = password_locked_until_ms(&ledger.user(), None, before_ms) {
            ledger.assert_rejected(log_in_with("t", ledger.password()), Locked { until_ms });
            ledger.assert_rejected(failure(false), Locked { until_ms });
            ledger.now_ms = until_ms;
        }
        seconds.push((ledger.now_ms - before_ms) / 1_000);
    }
    assert_eq!(seconds, [&[0; 5][..], &[1, 2, 4, 8, 16, 32], &[60; 8], &[900, 0]].concat());
    assert_eq!(ledger.notifications()[0].facts[0].security(), SecurityEvent::Locked);
    ledger.apply_ok(log_in_with("t", ledger.password()));
    assert_eq!(ledger.user().password_lock, None);
}

#[test]
fn code_guesses_are_limited_to_four_a_day_and_recovery_still_works() {
    let mut ledger = with_totp();
    for _ in 0..25 {
        ledger.now_ms += 6 * HOUR_MS;
        ledger.apply_ok(failure(true));
    }
    let until_ms = ledger.now_ms + 6 * HOUR_MS;
    ledger.assert_rejected(log_in_with("t", code(&ledger, 11)), Locked { until_ms });
    ledger.apply_ok(log_in_with("t", recovery_code(&ledger)));
    ledger.apply_ok(manage_user(1, Action::Unlock(true)));
    ledger.apply_ok(log_in_with("u", code(&ledger, 11)));
}

#[test]
fn reset_works_once_and_never_bypasses_the_second_factor() {
    let mut ledger = with_totp();
    ledger.apply_ok(create_credential(CredentialKind::ApiToken, "token"));
    ledger.advance(2 * DAY_MS);
    let mail = || By::ContactId(1);
    ledger.assert_rejected(reset("new", mail(), ledger.password()), SecondFactorNeeded);
    let again = reset("newer", mail(), code(&ledger, 12));
    ledger.apply_ok(reset("new", mail(), code(&ledger, 11)));
    ledger.assert_rejected(again, SecretsChanged);
    assert_eq!(ledger.user().sealed_password, b"new");
    assert_eq!(ledger.user().credentials, []);
    ledger.assert_rejected(log_in_with("t", ledger.password()), SecondFactorNeeded);
}

#[test]
fn reset_requires_a_confirmed_email_or_an_owned_wallet() {
    let mut ledger = TestLedger::with_contact(Channel::Sms);
    ledger.apply_ok(add_contact("s", 2, Channel::Email, b"unconfirmed"));
    for id in 1..=3 {
        ledger.assert_rejected(
            reset("new", By::ContactId(id), ledger.password()),
            Unknown("contact"),
        );
    }
    let signed = By::Address(ledger.sign("a"));
    ledger.assert_rejected(reset("new", signed.clone(), ledger.password()), NotOwned("a".into()));
    ledger.own("s", "a");
    ledger.advance(2 * DAY_MS);
    let signed = By::Address(ledger.sign("a"));
    ledger.apply_ok(reset("new", signed.clone(), ledger.password()));
    ledger
        .assert_rejected(reset("newer", signed, ledger.password()), Rejection::OwnerSessionExpired);
}

#[test]
fn restore_invalidates_credentials_and_reset_links() {
    let mut ledger = TestLedger::with_contact(Channel::Email);
    ledger.apply_ok(create_credential(CredentialKind::ApiToken, "token"));
    ledger.apply_ok(create_credential(CredentialKind::ReadLink, "link"));
    let link = reset("new", By::ContactId(1), ledger.password());
    ledger.apply_ok(record_restore());
    ledger.assert_rejected(link, SecretsChanged);
    ledger.apply_ok(log_in_with("t", ledger.password()));
    assert_eq!(
        ["s", "token", "link", "t"].map(|each| ledger.authenticates(each)),
        [false, false, false, true]
    );
}

#[test]
fn oldest_session_is_ended_only_by_sessions_of_its_kind() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(create_credential(CredentialKind::ApiToken, "token"));
    for count in 2..=10 {
        ledger.advance(1);
        ledger.apply_ok(log_in_with(&format!("session {count}"), ledger.password()));
        assert_eq!(ledger.authenticates("s"), count <= 8, "{count}");
        assert!(ledger.authenticates("token"), "{count}");
    }
}

#[test]
fn sources_whose_failures_have_expired_make_no_other_share_a_lock() {
    let mut ledger = TestLedger::new();
    let source = |id| Some(GuessSource { id, is_panel: false });
    let failure_from = |id| {
        Body::RecordFailedLogin(RecordFailedLogin {
            is_former_app: false,
            source: source(id),
            user_id: 1,
            is_code: false,
        })
    };
    (1..=32).for_each(|id| ledger.apply_ok(failure_from(id)));
    ledger.advance(2 * HOUR_MS);
    ledger.apply_ok(failure_from(99));
    let counted = Vec::from_iter(ledger.user().password_locks.iter().map(|it| it.source));
    assert_eq!(counted, [source(99)]);
}
