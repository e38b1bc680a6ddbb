//! Tests of operator invitations.

use raftpool_ledger::operators::{INVITATION_TIME_MS, INVITATIONS_MAX};
use raftpool_ledger::users::DELAY_MS;

use super::fixture::*;

/// Returns a ledger in which the owner `ann` (ID 10) has invited the cashier `carl` with the secret
/// `link`.
fn invited() -> TestLedger {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(create_user(10, "ann", Role::Owner));
    ledger.apply_ok(create_user(11, "bob", Role::Owner));
    ledger.apply_ok(log_in(10, CredentialKind::PanelSession, "ann"));
    ledger.author = "ann".into();
    ledger.apply_ok(invite("carl", hash("link"), Role::Cashier));
    ledger
}

fn invite(name: &str, hash: Vec<u8>, role: Role) -> Body {
    let command =
        ChangeInvitation { name: name.into(), hash, role: role.into(), reason: "test".into() };
    as_operator("ann", Body::ChangeInvitation(command))
}

fn accept(secret: &str, user_id: u64) -> Body {
    Body::AcceptInvitation(AcceptInvitation {
        hash: hash(secret),
        user_id,
        sealed_password: b"\0\0\0\x01chosen".to_vec(),
    })
}

#[test]
fn invitation_creates_one_operator_subject_to_the_approver_delay() {
    let mut ledger = invited();
    ledger.assert_rejected(accept("guess", 20), Unknown("invitation"));
    ledger.now_ms += INVITATION_TIME_MS - 1;
    ledger.apply_ok(accept("link", 20));
    ledger.apply_ok(accept("link", 20));
    ledger.assert_rejected(accept("link", 21), Unknown("invitation"));
    let carl = ledger.view().user_by_name("carl").unwrap().unwrap();
    assert_eq!((carl.id, carl.role()), (20, Role::Cashier));
    assert_eq!(carl.approves_from_ms, ledger.now_ms + DELAY_MS);
    let audits = ledger.view().audits(None, 2).unwrap();
    assert_eq!(audits[0].reason, "accepted an invitation from ann");
    assert_eq!(audits[1].author_id, Some(10));
}

#[test]
fn invitation_ends_on_expiry_revocation_or_loss_of_authority() {
    let mut ledger = invited();
    ledger.now_ms += INVITATION_TIME_MS;
    ledger.assert_rejected(accept("link", 20), Unknown("invitation"));
    for ending in [
        invite("carl", Vec::new(), Role::None),
        invite("carl", hash("another link"), Role::Viewer),
        manage_user(10, Action::Suspend(true)),
        manage_user(10, Action::Delete(true)),
        manage_user(10, Action::SetRole(Role::Cashier.into())),
        manage_user(10, Action::SetPassword(b"\0\0\0\x01new".to_vec())),
    ] {
        let mut ledger = invited();
        ledger.apply_ok(ending);
        ledger.assert_rejected(accept("link", 20), Unknown("invitation"));
    }
}

#[test]
fn invitation_never_grants_a_role_to_an_existing_account() {
    let mut ledger = invited();
    ledger.assert_rejected(invite("farm", hash("x"), Role::Owner), NameTaken);
    ledger.apply_ok(register_user(2, "carl", "stranger"));
    ledger.assert_rejected(accept("link", 20), NameTaken);
    assert_eq!(ledger.view().user(2).unwrap().unwrap().role(), Role::None);
}

#[test]
fn invitations_are_validated_and_limited() {
    let mut ledger = invited();
    ledger.assert_invalid(invite("dora", hash("x"), Role::None), "role");
    ledger.assert_invalid(invite("dora", vec![1], Role::Viewer), "hash");
    ledger.assert_invalid(invite("<b>", hash("x"), Role::Viewer), "name");
    let room = ledger.count_until_limit(|_, number| {
        let name = format!("user{number}");
        invite(&name, hash(&name), Role::Viewer)
    });
    assert_eq!(room + 1, INVITATIONS_MAX as u64);
}
