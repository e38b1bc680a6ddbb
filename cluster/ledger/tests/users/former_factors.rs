//! A user can end a lost phone at once, and an intruder cannot end the user's (guarantee P13).

use raftpool_base::time::HOUR_MS;
use raftpool_ledger::users::DELAY_MS;
use raftpool_ledger::{COMMAND_VERSION, Rule, version_needed};

use super::fixture::*;
use super::recovery::Factor::{App, Code, Passkey};
use super::recovery::{Factor, protected_by};

fn end(proof: Option<Proof>) -> Body {
    as_user("session", Change::EndFormerFactors(EndFormerFactors { proof }))
}

/// Returns an account whose session has replaced `old` by `new`.
fn replaced(old: Factor<'_>, new: Factor<'_>, version: u32) -> TestLedger {
    let mut ledger = protected_by(old, version);
    assert!(old.logs_in(&mut ledger, "session"));
    ledger.apply_ok(as_user("session", Passkey("spare").addition()));
    for change in [old.removal(), new.addition()] {
        ledger.apply_ok(as_user("session", change));
    }
    ledger
}

#[test]
fn former_method_or_recovery_code_ends_the_lost_phone() {
    for (old, new) in [(App("old"), App("new")), (Passkey("old"), Passkey("new"))] {
        for proved in [old, Code("old")] {
            let mut ledger = replaced(old, new, COMMAND_VERSION);
            assert!(ledger.clone().try_apply(old.reset(&ledger)));
            ledger.advance(1);
            let (proof, since_ms) = (proved.proof(&ledger), ledger.now_ms);
            ledger.apply_ok(end(Some(proof.clone())));
            assert_eq!(ledger.user().former_factors, None);
            assert!(ledger.user().totp_step >= proof.totp_step);
            assert_eq!(Code("old").logs_in(&mut ledger, "code"), !matches!(proved, Code(_)));
            assert!(new.logs_in(&mut ledger, "new"));
            assert!(!ledger.security_events(1, since_ms).is_empty());
            // A repeated proposal finds nothing to end.
            ledger.apply_ok(end(Some(proof)));
        }
    }
}

#[test]
fn what_an_intruder_added_ends_nothing() {
    let mut ledger = replaced(Passkey("old"), App("thief"), COMMAND_VERSION);
    for added in [Passkey("thief"), Code("thief")] {
        ledger.apply_ok(as_user("session", added.addition()));
    }
    for added in [App("thief"), Passkey("thief"), Code("thief")] {
        ledger.assert_rejected(end(Some(added.proof(&ledger))), InvalidProof);
    }
    ledger.assert_rejected(end(Some(ledger.password())), SecondFactorNeeded);
    ledger.apply_ok(end(None));
    ledger.apply_ok(Passkey("old").reset(&ledger));
}

#[test]
fn first_method_cannot_be_completed_early() {
    let mut ledger = TestLedger::established(COMMAND_VERSION);
    ledger.log_in("session");
    ledger.apply_ok(as_user("session", App("thief").addition()));
    for proof in [ledger.password(), App("thief").proof(&ledger)] {
        ledger.assert_rejected(end(Some(proof)), InvalidProof);
    }
}

#[test]
fn intruder_cannot_clear_the_delay_after_wrong_codes() {
    let mut ledger = replaced(App("old"), App("thief"), COMMAND_VERSION);
    let (began_ms, mut guesses) = (ledger.now_ms, 0);
    while ledger.now_ms + HOUR_MS < began_ms + DELAY_MS {
        ledger.advance(HOUR_MS);
        ledger.apply_ok(as_user("session", Change::StepUp(App("thief").proof(&ledger))));
        while guesses < 100 && ledger.try_apply(end(None)) {
            guesses += 1;
        }
        assert!(!ledger.try_apply(end(Some(App("old").proof(&ledger)))));
    }
    assert!(guesses < 30, "{guesses}");
    ledger.apply_ok(end(Some(Code("old").proof(&ledger))));
}

#[test]
fn ending_requires_its_version_and_a_recent_login() {
    assert_eq!(version_needed(&end(None)), Rule::EndedFormerFactors.version());
    let mut ledger = replaced(App("old"), App("new"), COMMAND_VERSION);
    ledger.advance(HOUR_MS);
    ledger.assert_rejected(end(Some(Code("old").proof(&ledger))), StepUpNeeded);
}
