//! Runs the accounts' tests again, with accounts that were created after a restore.

#![allow(clippy::duplicate_mod, reason = "the same tests run on another ledger")]

#[path = "accounts.rs"]
mod accounts;
#[path = "contacts.rs"]
mod contacts;
#[allow(dead_code, unused_imports, reason = "these tests use a part of it")]
#[path = "fixture.rs"]
mod fixture;
#[path = "invitations.rs"]
mod invitations;
#[path = "log_in.rs"]
mod log_in;
#[path = "securing.rs"]
mod securing;

use fixture::*;
use raftpool_ledger::Rule;

const RESTORES: u64 = 1;

#[test]
fn account_that_could_not_reset_its_password_recovers_at_finalization() {
    let version = Rule::ResetAfterRestore.version();
    let mut ledger = TestLedger::before_version_3();
    ledger.apply_ok(finalize_at(version - 1, 1));
    ledger.restore_without_accounts(2);
    ledger.apply_ok(register_user(1, "farm", "s"));
    ledger.apply_ok(add_contact("s", 1, Channel::Email, b"first"));
    ledger.apply_ok(confirm_contact(1, 1));
    let by_email = || reset_password::By::ContactId(1);
    let rejected = Outcome::Rejected(SecretsChanged.into());
    assert_eq!(ledger.reset(ledger.user().secrets_version, by_email()), rejected);

    ledger.apply_ok(finalize_at(version, 1));
    assert!(ledger.authenticates("s"));
    let link = ledger.user().secrets_version;
    assert_eq!(ledger.reset(link, by_email()), Outcome::Done);
    assert_eq!(ledger.reset(link, by_email()), rejected, "a link works once");
    ledger.log_in("t");
}
