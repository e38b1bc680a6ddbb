//! Tests of sessions, second factors, lockouts and password resets.

use raftpool_ledger::command::reset_password::By;
use raftpool_ledger::users::password_locked_until_ms;

use super::books::*;

fn enter(session: &str, proof: Proof) -> Body {
    Body::LogIn(LogIn {
        user_id: 1,
        proof: Some(proof),
        session: Some(sample_credential(CredentialKind::Session, session)),
    })
}

/// Returns a ledger with TOTP enabled, step 10 already used, and `rescue` as a recovery code.
fn with_totp() -> Books {
    let mut books = Books::with_contact(Channel::Email);
    let recovery_codes = Some(RecoveryCodes { hashes: vec![hash("rescue")] });
    books.done(change(Change::SetTotp(SetTotp {
        sealed_secret: b"secret".to_vec(),
        step: 10,
        recovery_codes,
    })));
    books
}

fn code(books: &Books, totp_step: u64) -> Proof {
    Proof { totp_step, ..books.password() }
}

fn rescue(books: &Books) -> Proof {
    Proof { recovery_code_hash: hash("rescue"), ..books.password() }
}

fn failure(is_code: bool) -> Body {
    Body::NoteFailedLogIn(NoteFailedLogIn { source: None, user_id: 1, is_code })
}

fn reset(password: &str, by: By, proof: Proof) -> Body {
    Body::ResetPassword(ResetPassword {
        user_id: 1,
        secrets_version: proof.secrets_version,
        sealed_password: password.into(),
        by: Some(by),
        proof: Some(proof),
    })
}

#[test]
fn a_code_used_on_two_nodes_opens_one_session() {
    let mut books = with_totp();
    books.refused(enter("one", books.password()), SecondFactorNeeded);
    books.refused(change(Change::StepUp(books.password())), SecondFactorNeeded);
    books.refused(enter("one", code(&books, 10)), ProofRefused);
    for (session, proof) in [("one", code(&books, 11)), ("two", rescue(&books))] {
        books.refused(enter(session, Proof { has_password: false, ..proof.clone() }), ProofRefused);
        books.done(enter(session, proof.clone()));
        // A retry after a lost response succeeds.
        books.done(enter(session, proof.clone()));
        books.refused(enter("other", proof), ProofRefused);
    }
    assert_eq!(books.user().credentials.len(), 3);
}

#[test]
fn recovery_codes_go_with_the_last_factor() {
    for removal in [change(Change::RemoveTotp(true)), manage_user(1, Action::RemoveFactors(true))] {
        let mut books = with_totp();
        books.done(removal);
        assert!(books.user().recovery_code_hashes.is_empty());
        books.done(enter("t", books.password()));
    }
}

#[test]
fn a_passkey_signs_each_challenge_once_and_a_copy_of_it_is_refused() {
    let mut books = Books::new();
    books.done(change(Change::AddPasskey(AddPasskey {
        credential_id: vec![1],
        public_key: vec![2],
        ..AddPasskey::default()
    })));
    let passkey = |sign_count, challenged_at_ms, is_user_verified| Proof {
        passkey: Some(PasskeyUse {
            credential_id: vec![1],
            sign_count,
            is_user_verified,
            challenged_at_ms,
        }),
        ..Proof::default()
    };
    books.refused(enter("t", books.password()), SecondFactorNeeded);
    books.refused(enter("t", code(&books, 1)), ProofRefused);
    books.refused(enter("t", passkey(0, 1, false)), ProofRefused);
    books.done(enter("t", passkey(0, 1, true)));
    books.refused(enter("u", passkey(0, 1, true)), ProofRefused);
    books.done(enter("u", Proof { has_password: true, ..passkey(5, 2, false) }));
    books.refused(enter("v", passkey(5, 3, true)), ProofRefused);
    books.done(change(Change::RemovePasskey(vec![1])));
    books.refused(enter("v", passkey(6, 4, true)), ProofRefused);
}

#[test]
fn a_changed_password_ends_other_sessions_and_log_ins_that_are_on_their_way() {
    let mut books = Books::new();
    books.done(manage_user(1, Action::SetRole(Role::Viewer.into())));
    books.done(log_in(1, CredentialKind::PanelSession, "panel"));
    let old = books.password();
    books.done(enter("other", old.clone()));
    books.done(change(Change::SetPassword(b"another".to_vec())));
    assert_eq!(["s", "other", "panel"].map(|each| books.is_open(each)), [true, false, false]);
    books.refused(enter("late", old), SecretsChanged);
    books.done(enter("new", books.password()));
}

#[test]
fn sessions_end_by_age_by_idleness_and_to_make_room() {
    let mut books = Books::new();
    for number in 0..8 {
        books.now_ms += 1;
        books.done(change(Change::Touch(true)));
        books.done(enter(&number.to_string(), books.password()));
    }
    assert_eq!(["s", "0", "1"].map(|each| books.is_open(each)), [true, false, true]);
    books.done(change(Change::EndOtherSessions(true)));
    assert_eq!(books.user().credentials.len(), 1);
    let session = Some(NewCredential {
        idle_ms: HOUR_MS,
        ..sample_credential(CredentialKind::Session, "idle")
    });
    books.done(Body::LogIn(LogIn { user_id: 1, proof: Some(books.password()), session }));
    for _ in 0..2 {
        books.now_ms += HOUR_MS - 1;
        books.done(as_user("idle", Change::Touch(true)));
    }
    books.now_ms += HOUR_MS;
    books.refused(as_user("idle", Change::Touch(true)), SessionOver);
    books.now_ms = 31 * DAY_MS - 1;
    assert!(books.is_open("s"));
    books.now_ms += 1;
    books.refused(change(Change::Touch(true)), SessionOver);
}

#[test]
fn wrong_passwords_cost_growing_delays_and_then_a_quarter_of_an_hour() {
    let mut books = Books::with_contact(Channel::Email);
    let mut seconds = Vec::new();
    for _ in 0..21 {
        books.done(failure(false));
        let before_ms = books.now_ms;
        if let Some(until_ms) = password_locked_until_ms(&books.user(), None, before_ms) {
            books.refused(enter("t", books.password()), Locked { until_ms });
            books.refused(failure(false), Locked { until_ms });
            books.now_ms = until_ms;
        }
        seconds.push((books.now_ms - before_ms) / 1_000);
    }
    assert_eq!(seconds, [&[0; 5][..], &[1, 2, 4, 8, 16, 32], &[60; 8], &[900, 0]].concat());
    assert_eq!(books.notices()[0].facts[0].security(), SecurityEvent::Locked);
    books.done(enter("t", books.password()));
    assert_eq!(books.user().password_lock, None);
}

#[test]
fn who_has_the_password_gets_four_guesses_at_the_code_a_day_and_locks_nobody_out() {
    let mut books = with_totp();
    for _ in 0..25 {
        books.now_ms += 6 * HOUR_MS;
        books.done(failure(true));
    }
    let until_ms = books.now_ms + 6 * HOUR_MS;
    books.refused(enter("t", code(&books, 11)), Locked { until_ms });
    books.done(enter("t", rescue(&books)));
    books.done(manage_user(1, Action::Unlock(true)));
    books.done(enter("u", code(&books, 11)));
}

#[test]
fn a_reset_works_once_and_never_around_the_second_factor() {
    let mut books = with_totp();
    books.done(make_credential(CredentialKind::ApiToken, "token"));
    books.pass(2 * DAY_MS);
    let mail = || By::ContactId(1);
    books.refused(reset("new", mail(), books.password()), SecondFactorNeeded);
    let again = reset("newer", mail(), code(&books, 12));
    books.done(reset("new", mail(), code(&books, 11)));
    books.refused(again, SecretsChanged);
    assert_eq!(books.user().sealed_password, b"new");
    assert_eq!(books.user().credentials, []);
    books.refused(enter("t", books.password()), SecondFactorNeeded);
}

#[test]
fn a_reset_takes_a_confirmed_mailbox_or_the_wallet_of_an_owned_address() {
    let mut books = Books::with_contact(Channel::Sms);
    books.done(add_contact("s", 2, Channel::Email, b"unconfirmed"));
    for id in 1..=3 {
        books.refused(reset("new", By::ContactId(id), books.password()), Unknown("contact"));
    }
    let signed = By::Address(books.sign("a"));
    books.refused(reset("new", signed.clone(), books.password()), NotOwned("a".into()));
    books.own("s", "a");
    books.pass(2 * DAY_MS);
    let signed = By::Address(books.sign("a"));
    books.done(reset("new", signed.clone(), books.password()));
    books.refused(reset("newer", signed, books.password()), Rejection::OwnerSessionOver);
}

#[test]
fn restored_books_let_no_credential_and_no_reset_link_in() {
    let mut books = Books::with_contact(Channel::Email);
    books.done(make_credential(CredentialKind::ApiToken, "token"));
    books.done(make_credential(CredentialKind::ReadLink, "link"));
    let link = reset("new", By::ContactId(1), books.password());
    books.done(begin_anew());
    books.refused(link, SecretsChanged);
    books.done(enter("t", books.password()));
    assert_eq!(
        ["s", "token", "link", "t"].map(|each| books.is_open(each)),
        [false, false, false, true]
    );
}
