//! Tests what nodes adopt from each other.

use std::os::unix::fs::PermissionsExt;

use serde_json::json;

use super::super::order::PendingOrder;
use super::super::pem::tests::self_signed_pem;
use super::super::pem::with_stamp;
use super::super::plan::Wanted;
use super::super::schedule::{FailedNames, Retirement};
use super::*;
use crate::host::files::PRIVATE;

const NAME: &str = "pool.example";
/// Certificates that are valid from this year have not expired.
const FUTURE: i32 = 2200;

fn open(directory: &Path) -> AcmeStore {
    let section = json!({"names": [NAME], "agrees_to_terms": true, "directory": "ca"});
    AcmeStore::open(directory, serde_json::from_value(section).unwrap())
}

/// Without a time, returns the form in which 0.10.0 stores an account.
fn account(name: &str, created_at_ms: Option<u64>) -> String {
    let mut account = json!({"thumbprint": name, "credentials": {"directory": "ca"}});
    if let Some(created_at_ms) = created_at_ms {
        account["created_at_ms"] = created_at_ms.into();
    }
    account.to_string()
}

fn contents(account: &str, certificate: &str) -> SiteCertificate {
    SiteCertificate { account: account.to_owned(), certificate: certificate.to_owned() }
}

#[test]
fn merge_keeps_newer_certificate_and_leaders_account() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let [old, new] = [2027, 2028].map(|year| self_signed_pem(&[NAME], year));
    let [a, b] = ["a", "b"].map(|name| account(name, None));
    store.merge(&contents(&a, &old), false).unwrap();
    assert_eq!(store.thumbprint().as_deref(), Some("a"));
    store.merge(&contents(&b, &new), false).unwrap();
    assert_eq!(store.contents(), contents(&a, &new));
    store.merge(&contents(&b, &old), true).unwrap();
    assert_eq!(store.contents(), contents(&b, &new));
    assert_eq!(store.thumbprint().as_deref(), Some("b"));
    assert!(store.merge(&contents("", "nonsense"), true).is_err());

    let mut schedule = store.schedule();
    schedule.is_requested = true;
    assert!(store.change_schedule(schedule, 1).unwrap());
    for name in [ACCOUNT_FILE, CERTIFICATE_FILE, SCHEDULE_FILE] {
        let found = directory.path().join(name).metadata().unwrap();
        assert_eq!(found.permissions().mode() & 0o777, PRIVATE, "{name}");
    }
    let again = open(directory.path());
    assert_eq!(again.thumbprint().as_deref(), Some("b"));
    assert!(again.schedule().is_requested);
}

#[test]
fn returning_leader_adopts_the_replacements_even_if_the_ca_backdates_them() {
    let directory = tempfile::tempdir().unwrap();
    let leader = open(directory.path());
    let leaked = contents(&account("a", None), &self_signed_pem(&[NAME], 2028));
    leader.merge(&leaked, true).unwrap();
    let later_ms = leader.read().issued.unwrap().from_ms + 1;
    let certificate = with_stamp(&self_signed_pem(&[NAME], 2027), later_ms);
    let replaced = contents(&account("b", Some(later_ms)), &certificate);
    for other in [&replaced, &leaked] {
        leader.merge(other, false).unwrap();
        assert_eq!(leader.contents(), replaced);
    }
}

#[test]
fn member_sends_its_state_only_if_digests_differ() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let own = contents(&account("a", None), &self_signed_pem(&[NAME], 2027));
    let exchange = |offered: Option<&SiteCertificate>, digest: Vec<u8>| {
        let offered = offered.cloned();
        let request = SiteCertificateRequest { digest, offered, ..Default::default() };
        store.respond(request).unwrap().other
    };
    assert_eq!(exchange(None, digest_of(&own, &[])), Some(contents("", "")));
    exchange(Some(&own), Vec::new());
    assert_eq!(exchange(None, digest_of(&own, &store.schedule().inventory)), None);
    assert_eq!(exchange(None, Vec::new()), Some(own));
}

#[test]
fn node_reports_a_missing_name_and_another_ca() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let staging = account("a", None).replace("\"ca\"", "\"staging\"");
    store.merge(&contents(&staging, &self_signed_pem(&["other.example"], 2027)), true).unwrap();
    let found = store.mismatches().join("; ");
    assert!(found.contains("lacks pool.example") && found.contains("CA at staging"), "{found}");
    store.merge(&contents(&account("a", None), &self_signed_pem(&[NAME], 2028)), true).unwrap();
    assert!(store.mismatches().is_empty());
}

#[test]
fn repeated_request_revokes_with_the_issuing_account_before_that_is_deactivated() {
    let directory = tempfile::tempdir().unwrap();
    let store = open(directory.path());
    let certificate = with_stamp(&self_signed_pem(&[NAME], 2027), 2);
    store.merge(&contents(&account("a", Some(1)), &certificate), true).unwrap();
    let mut schedule = Schedule::default();
    let mut request = |id, revokes_certificate| {
        let request = RenewalRequest { id, replaces_account: true, revokes_certificate };
        schedule.accept(request, &store.read(), 0);
    };
    request(1, false);
    // The order fails after the account was replaced.
    store.merge(&contents(&account("b", Some(3)), ""), true).unwrap();
    request(2, true);
    request(3, true);
    assert_eq!(steps(&schedule), ["revoke as a", "deactivate a", "deactivate b"]);
}

fn steps(schedule: &Schedule) -> Vec<String> {
    Vec::from_iter(schedule.retirements.iter().map(|retirement| match retirement {
        Retirement::Certificate { account, .. } => format!("revoke as {}", account.thumbprint),
        Retirement::Account(account) => format!("deactivate {}", account.thumbprint),
    }))
}

/// Runs one of the leader's rounds with a member.
fn synchronize(leader: &AcmeStore, member: &AcmeStore) {
    let response = member.respond(leader.sync_request(false).unwrap()).unwrap();
    leader.merge_schedule(&response.schedule).unwrap();
    if let Some(other) = response.other {
        leader.merge(&other, false).unwrap();
        member.respond(leader.sync_request(true).unwrap()).unwrap();
    }
}

#[test]
fn new_leader_revokes_every_unexpired_certificate_even_after_a_leader_without_an_inventory() {
    let directories = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let follower = open(directories[0].path());
    for (stamp, name, year) in [(1, "a", 2000), (2, "a", FUTURE), (3, "b", FUTURE + 1)] {
        let certificate = with_stamp(&self_signed_pem(&[NAME], year), stamp);
        let request = SiteCertificateRequest {
            offered: Some(contents(&account(name, Some(stamp)), &certificate)),
            // As 0.11.0 sends it.
            schedule: json!({"changed_at_ms": stamp}).to_string(),
            ..SiteCertificateRequest::default()
        };
        follower.respond(request).unwrap();
    }
    let (follower, leader) = (open(directories[0].path()), open(directories[1].path()));
    synchronize(&leader, &follower);
    let mut schedule = leader.schedule();
    let request = RenewalRequest { id: 1, replaces_account: true, revokes_certificate: true };
    schedule.accept(request, &leader.read(), now_ms());
    assert_eq!(steps(&schedule), ["revoke as a", "revoke as b", "deactivate b"]);

    schedule.inventory[0].is_revoked = true;
    leader.change_schedule(schedule, now_ms()).unwrap();
    synchronize(&leader, &follower);
    assert!(follower.schedule() == leader.schedule());
    let idle = follower.respond(leader.sync_request(false).unwrap()).unwrap();
    assert!(idle.other.is_none() && idle.schedule.contains("\"inventory\":[]"));
}

#[test]
fn upgraded_node_gets_the_order_that_the_previous_release_has_dropped() {
    let directories = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [member, upgraded] = directories.each_ref().map(|it| open(it.path()));
    let ordering = serde_json::from_str(&account("a", None)).unwrap();
    let mut schedule = member.schedule();
    schedule.order =
        Some(PendingOrder::new(ordering, Wanted::default(), FailedNames::new(), 0).unwrap());
    member.change_schedule(schedule, 7).unwrap();
    upgraded.merge_schedule(&json!({"changed_at_ms": 7}).to_string()).unwrap();
    synchronize(&upgraded, &member);
    assert!(upgraded.schedule().order.is_some() && upgraded.schedule() == member.schedule());
}
