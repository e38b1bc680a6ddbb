//! Tests of operator invitations.

use raftpool_ledger::operators::{INVITATION_TIME_MS, INVITATIONS_MAX};
use raftpool_ledger::users::DELAY_MS;

use super::books::*;

/// Returns a ledger in which the owner `ann` (ID 10) has invited the cashier `carl` with the secret
/// `link`.
fn invited() -> Books {
    let mut books = Books::new();
    books.done(create_user(10, "ann", Role::Owner));
    books.done(create_user(11, "bob", Role::Owner));
    books.done(log_in(10, CredentialKind::PanelSession, "ann"));
    books.author = "ann".into();
    books.done(invite("carl", hash("link"), Role::Cashier));
    books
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
fn a_link_creates_one_operator_who_waits_like_any_new_approver() {
    let mut books = invited();
    books.refused(accept("guess", 20), Unknown("invitation"));
    books.now_ms += INVITATION_TIME_MS - 1;
    books.done(accept("link", 20));
    books.done(accept("link", 20));
    books.refused(accept("link", 21), Unknown("invitation"));
    let carl = books.view().user_by_name("carl").unwrap().unwrap();
    assert_eq!((carl.id, carl.role()), (20, Role::Cashier));
    assert_eq!(carl.approves_from_ms, books.now_ms + DELAY_MS);
    let audits = books.view().audits(None, 2).unwrap();
    assert_eq!(audits[0].reason, "accepted an invitation from ann");
    assert_eq!(audits[1].author_id, Some(10));
}

#[test]
fn a_link_ends_with_its_time_its_revocation_or_its_inviters_authority() {
    let mut books = invited();
    books.now_ms += INVITATION_TIME_MS;
    books.refused(accept("link", 20), Unknown("invitation"));
    for ending in [
        invite("carl", Vec::new(), Role::None),
        invite("carl", hash("another link"), Role::Viewer),
        manage_user(10, Action::Suspend(true)),
        manage_user(10, Action::Delete(true)),
        manage_user(10, Action::SetRole(Role::Cashier.into())),
        manage_user(10, Action::SetPassword(b"\0\0\0\x01new".to_vec())),
    ] {
        let mut books = invited();
        books.done(ending);
        books.refused(accept("link", 20), Unknown("invitation"));
    }
}

#[test]
fn a_link_never_gives_a_role_to_an_existing_account() {
    let mut books = invited();
    books.refused(invite("farm", hash("x"), Role::Owner), NameTaken);
    books.done(register_user(2, "carl", "stranger"));
    books.refused(accept("link", 20), NameTaken);
    assert_eq!(books.view().user(2).unwrap().unwrap().role(), Role::None);
}

#[test]
fn invitations_are_validated_and_limited() {
    let mut books = invited();
    books.invalid(invite("dora", hash("x"), Role::None), "role");
    books.invalid(invite("dora", vec![1], Role::Viewer), "hash");
    books.invalid(invite("<b>", hash("x"), Role::Viewer), "name");
    let room = books.room_for(|_, number| {
        let name = format!("user{number}");
        invite(&name, hash(&name), Role::Viewer)
    });
    assert_eq!(room + 1, INVITATIONS_MAX as u64);
}
