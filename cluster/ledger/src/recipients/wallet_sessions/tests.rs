use raftpool_base::time::DAY_MS;
use raftpool_proto::command::command::Body;
use raftpool_proto::command::{ChangeByOwner, CreateToken, Scheme, WorkerLabel};

use super::*;
use crate::commands::apply::compose;
use crate::commands::testing::{
    apply_entry, change_settings, credit_shares, finalize_at, sample_settings, sample_share,
    set_paused,
};
use crate::storage::error::EntryContext;
use crate::storage::reader::LedgerView;
use crate::storage::state::MemoryState;

struct Fixture {
    base: MemoryState,
    index: u64,
    now_ms: u64,
}

impl Fixture {
    /// Creates a pool in which miner "a" has an accepted share.
    fn new() -> Self {
        let mut fixture = Self { base: MemoryState::default(), index: 0, now_ms: 1_000 };
        fixture.run(change_settings(sample_settings()));
        fixture.run(credit_shares(1, vec![sample_share("a", 1, 100)]));
        fixture
    }

    fn run(&mut self, body: Body) -> Outcome {
        self.index += 1;
        let entry = EntryContext { index: self.index, term: 1 };
        apply_entry(&mut self.base, entry, &compose("test", self.now_ms, body)).unwrap()
    }

    fn open(&mut self, session: u8, challenge: u8) -> Outcome {
        let expires_at_ms = self.now_ms + 1_000;
        self.run(Body::OpenOwnerSession(OpenOwnerSession {
            miner: "a".into(),
            session_hash: vec![session; 32],
            challenge: vec![challenge; CHALLENGE_BYTES],
            expires_at_ms,
        }))
    }

    fn close(&mut self, session: u8) -> Outcome {
        self.run(Body::CloseOwnerSession(CloseOwnerSession {
            miner: "a".into(),
            session_hash: vec![session; 32],
        }))
    }

    /// Finalizes a command version, as a cluster does once all nodes are upgraded.
    fn finalize(&mut self, version: u32) {
        let outcome = self.run(finalize_at(version, 1));
        assert_eq!(outcome, Outcome::Done);
    }

    fn change(&mut self, session: u8, change: ChangeByOwner) -> Outcome {
        self.run(Body::ChangeByOwner(ChangeByOwner {
            miner: "a".into(),
            session_hash: vec![session; 32],
            ..change
        }))
    }

    fn view<T>(&self, query: impl Fn(&LedgerView<'_>) -> T) -> T {
        query(&LedgerView::new(&self.base))
    }
}

fn hide() -> ChangeByOwner {
    ChangeByOwner { is_hidden: Some(true), ..ChangeByOwner::default() }
}

#[test]
fn change_requires_open_session_of_same_address() {
    let mut fixture = Fixture::new();
    let expired = Outcome::Rejected(Rejection::OwnerSessionExpired);
    assert_eq!(fixture.change(1, hide()), expired);
    assert_eq!(fixture.open(1, 1), Outcome::Done);
    assert_eq!(fixture.change(2, hide()), expired);
    let other_address = Body::ChangeByOwner(ChangeByOwner {
        miner: "b".into(),
        session_hash: vec![1; 32],
        ..hide()
    });
    assert_eq!(fixture.run(other_address), expired);
    assert!(!fixture.view(|view| view.is_hidden("a").unwrap()));
    assert_eq!(fixture.change(1, hide()), Outcome::Done);
    assert!(fixture.view(|view| view.is_hidden("a").unwrap()));
}

#[test]
fn session_ends_on_expiry_or_close() {
    let mut fixture = Fixture::new();
    fixture.open(1, 1);
    fixture.now_ms += 999;
    assert_eq!(fixture.change(1, hide()), Outcome::Done);
    fixture.now_ms += 1;
    let expired = Outcome::Rejected(Rejection::OwnerSessionExpired);
    assert_eq!(fixture.change(1, hide()), expired);
    fixture.open(2, 2);
    assert_eq!(fixture.close(2), Outcome::Done);
    assert_eq!(fixture.change(2, hide()), expired);
}

#[test]
fn challenge_cannot_be_reused_even_after_close() {
    let mut fixture = Fixture::new();
    assert_eq!(fixture.open(1, 1), Outcome::Done);
    assert_eq!(fixture.open(1, 1), Outcome::Done, "proposed again");
    let used = Outcome::Rejected(Rejection::ChallengeUsed);
    assert_eq!(fixture.open(2, 1), used);
    fixture.close(1);
    assert_eq!(fixture.open(2, 1), used);
    assert_eq!(fixture.open(1, 1), used, "a closed session does not open again");
}

#[test]
fn legacy_limits_apply_before_version_3() {
    let mut fixture = Fixture::new();
    for number in 1..=8 {
        assert_eq!(fixture.open(number, number), Outcome::Done);
    }
    let full = Outcome::Rejected(Rejection::TooManyOwnerSessions { sessions_max: 8 });
    assert_eq!(fixture.open(9, 9), full);
    for _ in 0..200 {
        assert_eq!(fixture.change(1, hide()), Outcome::Done);
    }
    let too_many = Outcome::Rejected(Rejection::TooManyOwnerChanges { changes_max: 200 });
    assert_eq!(fixture.change(1, hide()), too_many);
    fixture.now_ms += DAY_MS;
    assert_eq!(fixture.open(9, 9), Outcome::Done, "the old ones are let go");
    assert_eq!(fixture.change(9, hide()), Outcome::Done);
}

#[test]
fn session_with_unknown_address_or_invalid_expiry_is_rejected() {
    let mut fixture = Fixture::new();
    let session = |miner: &str, expires_at_ms| {
        Body::OpenOwnerSession(OpenOwnerSession {
            miner: miner.into(),
            session_hash: vec![1; 32],
            challenge: vec![1; CHALLENGE_BYTES],
            expires_at_ms,
        })
    };
    let unknown = Outcome::Rejected(Rejection::UnknownMiner("b".into()));
    assert_eq!(fixture.run(session("b", 2_000)), unknown);
    for expires_at_ms in [1_000, 1_001 + SESSION_TIME_MAX_MS] {
        let outcome = fixture.run(session("a", expires_at_ms));
        let is_rejected = matches!(outcome, Outcome::Rejected(Rejection::Invalid { field, .. }) if field == "expires_at_ms");
        assert!(is_rejected, "{outcome:?}");
    }
}

#[test]
fn omitted_fields_are_kept_and_invalid_change_has_no_effect() {
    let mut fixture = Fixture::new();
    fixture.open(1, 1);
    let pool_threshold = sample_settings().payout_threshold_atomic;
    let both = ChangeByOwner {
        payout_threshold_atomic: Some(pool_threshold + 5),
        scheme: Some(Scheme::Solo.into()),
        ..ChangeByOwner::default()
    };
    assert_eq!(fixture.change(1, both), Outcome::Done);
    let scheme =
        ChangeByOwner { scheme: Some(Scheme::Unspecified.into()), ..ChangeByOwner::default() };
    assert_eq!(fixture.change(1, scheme), Outcome::Done);
    let terms = |fixture: &Fixture| {
        fixture.view(|view| {
            let terms = view.miner_settings("a").unwrap();
            (terms.own_threshold_atomic, terms.own_scheme)
        })
    };
    assert_eq!(terms(&fixture), (pool_threshold + 5, Scheme::Unspecified));
    let partly_invalid = ChangeByOwner {
        payout_threshold_atomic: Some(0),
        label: Some(WorkerLabel { worker: "nobody".into(), label: "x".into() }),
        ..hide()
    };
    let outcome = fixture.change(1, partly_invalid);
    assert!(matches!(outcome, Outcome::Rejected(Rejection::UnknownWorker { .. })));
    assert_eq!(terms(&fixture), (pool_threshold + 5, Scheme::Unspecified));
    assert!(!fixture.view(|view| view.is_hidden("a").unwrap()));
}

#[test]
fn labels_can_be_set_listed_and_removed() {
    let mut fixture = Fixture::new();
    fixture.open(1, 1);
    let label = |fixture: &mut Fixture, label: &str| {
        let label = WorkerLabel { worker: "w".into(), label: label.into() };
        fixture.change(1, ChangeByOwner { label: Some(label), ..ChangeByOwner::default() })
    };
    assert_eq!(label(&mut fixture, "Cellar, left"), Outcome::Done);
    let labels = |fixture: &Fixture| fixture.view(|view| view.worker_labels("a", 10).unwrap());
    assert_eq!(labels(&fixture), [("w".to_owned(), "Cellar, left".to_owned())]);
    for wrong in ["two\nlines", &"x".repeat(65)] {
        assert!(matches!(label(&mut fixture, wrong), Outcome::Rejected(_)));
    }
    assert_eq!(label(&mut fixture, ""), Outcome::Done);
    assert_eq!(labels(&fixture), []);
}

#[test]
fn owner_manages_tokens_only_for_own_address() {
    let mut fixture = Fixture::new();
    fixture.open(1, 1);
    let token = |miner: &str| ChangeByOwner {
        token: Some(Box::new(CreateToken {
            miner: miner.into(),
            token_hash: vec![7; 32],
            ..CreateToken::default()
        })),
        is_token_required: Some(true),
        ..ChangeByOwner::default()
    };
    assert!(matches!(fixture.change(1, token("b")), Outcome::Rejected(_)));
    assert!(!fixture.view(|view| view.token_policy("a").unwrap().is_required));
    assert_eq!(fixture.change(1, token("a")), Outcome::Done);
    let gate = |fixture: &Fixture| {
        let gate = fixture.view(|view| view.token_policy("a").unwrap());
        (gate.is_required, gate.tokens.len())
    };
    assert_eq!(gate(&fixture), (true, 1));
    let revoke = ChangeByOwner { revoked_token_id: vec![7; 8], ..ChangeByOwner::default() };
    assert_eq!(fixture.change(1, revoke), Outcome::Done);
    assert_eq!(gate(&fixture), (true, 0));
}

#[test]
fn stolen_sessions_cannot_lock_out_owner() {
    let mut fixture = Fixture::new();
    fixture.finalize(3);
    let show = || ChangeByOwner { is_hidden: Some(false), ..ChangeByOwner::default() };
    // The maximum number of open sessions is stolen and exhausted.
    for stolen in 1..=8 {
        assert_eq!(fixture.open(stolen, stolen), Outcome::Done);
        for _ in 0..CHANGES_PER_SESSION_MAX {
            assert_eq!(fixture.change(stolen, hide()), Outcome::Done);
        }
        let changes_max = CHANGES_PER_SESSION_MAX;
        let used_up = Outcome::Rejected(Rejection::OwnerSessionUsedUp { changes_max });
        assert_eq!(fixture.change(stolen, hide()), used_up);
    }
    for stolen in 1..=8 {
        assert_eq!(fixture.close(stolen), Outcome::Done);
    }
    assert_eq!(fixture.open(9, 9), Outcome::Done);
    for stolen in 1..=8 {
        let expired = Outcome::Rejected(Rejection::OwnerSessionExpired);
        assert_eq!(fixture.change(stolen, hide()), expired);
    }
    for _ in 0..CHANGES_PER_SESSION_MAX {
        assert_eq!(fixture.change(9, show()), Outcome::Done);
    }
    assert!(!fixture.view(|view| view.is_hidden("a").unwrap()));
}

#[test]
fn closed_sessions_do_not_count_towards_open_limit() {
    let mut fixture = Fixture::new();
    fixture.finalize(3);
    for number in 1..=64 {
        assert_eq!(fixture.open(number, number), Outcome::Done);
        assert_eq!(fixture.close(number), Outcome::Done);
    }
    let sessions_max = SESSIONS_KEPT_MAX;
    let full = Outcome::Rejected(Rejection::TooManyOwnerSessions { sessions_max });
    assert_eq!(fixture.open(65, 65), full, "used texts are remembered, so many");
    fixture.now_ms += 1_000;
    assert_eq!(fixture.open(65, 65), Outcome::Done);
}

#[test]
fn labels_with_invisible_characters_are_rejected_from_version_3() {
    let mut fixture = Fixture::new();
    let token = |label: &str, worker: &str, number| ChangeByOwner {
        token: Some(Box::new(CreateToken {
            miner: "a".into(),
            token_hash: vec![number; 32],
            label: label.into(),
            worker: worker.into(),
            ..CreateToken::default()
        })),
        ..ChangeByOwner::default()
    };
    let label = |label: &str| ChangeByOwner {
        label: Some(WorkerLabel { worker: "w".into(), label: label.into() }),
        ..ChangeByOwner::default()
    };
    fixture.open(1, 1);
    let unsafe_texts = ["two\nlines", "red\u{1b}[31m", "a\u{202e}b", "a\u{200b}b"];
    for (text, number) in unsafe_texts.into_iter().zip(10..) {
        let before = fixture.change(1, token(text, "", number));
        assert_eq!(before, Outcome::Done, "as it was: {text:?}");
    }
    fixture.finalize(3);
    for (text, number) in unsafe_texts.into_iter().zip(20..) {
        for change in [token(text, "", number), token("", text, number), label(text)] {
            let outcome = fixture.change(1, change);
            assert!(matches!(outcome, Outcome::Rejected(_)), "{text:?}: {outcome:?}");
        }
    }
    assert_eq!(fixture.change(1, token("garage", "rig", 30)), Outcome::Done);
    assert_eq!(fixture.change(1, label("Keller, links")), Outcome::Done);
}

#[test]
fn reason_with_control_characters_is_sanitized_not_rejected() {
    let mut fixture = Fixture::new();
    let pause = || set_paused(true, "it said\n\u{1b}[2Jdone\u{202e}");
    let reason = |fixture: &Fixture| fixture.view(|view| view.payouts_paused().unwrap().unwrap());
    fixture.run(pause());
    assert!(reason(&fixture).contains('\n'), "as it was");
    fixture.finalize(3);
    assert_eq!(fixture.run(pause()), Outcome::Done);
    assert_eq!(reason(&fixture), "it said  [2Jdone");
}
