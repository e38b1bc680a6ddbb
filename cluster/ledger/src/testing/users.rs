//! Commands of users as tests need them. Sessions are given as their texts.

use crate::COMMAND_VERSION;
use crate::command::by_user::Change;
use crate::command::change_workers::Place;
use crate::command::command::Body;
use crate::command::manage_user::Action;
use crate::command::*;
use crate::operators::by_operator;
use crate::users::{by_user, credential_hash};

/// Looks sealed with key 1, and opens to nothing.
const SEALED: &[u8] = b"\0\0\0\x01sealed";

/// Lets every command of this program be used.
pub fn finalize_version(term: u64) -> Body {
    Body::FinalizeVersion(FinalizeVersion { version: COMMAND_VERSION, reason: "test".into(), term })
}

/// A credential that lasts as long as its kind may.
pub fn sample_credential(kind: CredentialKind, text: &str) -> NewCredential {
    let is_session = matches!(kind, CredentialKind::Session | CredentialKind::PanelSession);
    NewCredential {
        kind: kind.into(),
        hash: hash(text),
        label: "test".into(),
        expires_at_ms: if is_session { u64::MAX } else { 0 },
        ..NewCredential::default()
    }
}

/// A user from a network of its own, with a session.
pub fn register_user(user_id: u64, name: &str, session: &str) -> Body {
    Body::RegisterUser(RegisterUser {
        user_id,
        name: name.into(),
        sealed_password: SEALED.to_vec(),
        network_hash: hash(name),
        time_zone: String::new(),
        session: Some(sample_credential(CredentialKind::Session, session)),
    })
}

/// A user as the admin socket makes one.
pub fn create_user(user_id: u64, name: &str, role: Role) -> Body {
    Body::CreateUser(CreateUser {
        user_id,
        name: name.into(),
        sealed_password: SEALED.to_vec(),
        role: role.into(),
        reason: "test".into(),
    })
}

/// A log-in by the user's first password alone.
pub fn log_in(user_id: u64, kind: CredentialKind, session: &str) -> Body {
    Body::LogIn(LogIn {
        user_id,
        proof: Some(Proof { has_password: true, ..Proof::default() }),
        session: Some(sample_credential(kind, session)),
    })
}

/// A change by the bearer of a session or token.
pub fn as_user(session: &str, change: Change) -> Body {
    by_user(&hash(session), change)
}

/// A command from the panel.
pub fn as_operator(session: &str, body: Body) -> Body {
    by_operator(&hash(session), body)
}

/// An operator's change of a user.
pub fn manage_user(user_id: u64, action: Action) -> Body {
    Body::ManageUser(ManageUser { user_id, reason: "test".into(), action: Some(action) })
}

/// Follows an address.
pub fn follow_address(session: &str, miner: &str) -> Body {
    let follow = FollowAddress { miner: miner.into(), label: String::new() };
    as_user(session, Change::FollowAddress(follow))
}

/// A group whose prefixes hold for every address.
pub fn make_group(session: &str, id: u64, name: &str, prefixes: &[&str]) -> Body {
    let prefix = |text: &&str| Prefix { miner: String::new(), text: (*text).into() };
    let group = Group { id, name: name.into(), prefixes: prefixes.iter().map(prefix).collect() };
    as_user(session, Change::MakeGroup(group))
}

/// Puts workers into a group.
pub fn place_workers(session: &str, group_id: u64, miner: &str, workers: &[&str]) -> Body {
    let id = |worker: &&str| WorkerId { miner: miner.into(), worker: (*worker).into() };
    let change = ChangeWorkers {
        workers: workers.iter().map(id).collect(),
        place: Some(Place::GroupId(group_id)),
        ..ChangeWorkers::default()
    };
    as_user(session, Change::ChangeWorkers(change))
}

/// A contact that [`confirm_contact`] confirms; the same bytes are the same receiver.
pub fn add_contact(session: &str, contact_id: u64, channel: Channel, sealed: &[u8]) -> Body {
    let contact = AddContact {
        contact_id,
        channel: channel.into(),
        sealed: sealed.to_vec(),
        fingerprint: blake3::hash(sealed).as_bytes().to_vec(),
        code_hash: hash("code"),
        network_hash: hash(session),
        sms_per_day_max: u64::MAX,
    };
    as_user(session, Change::AddContact(contact))
}

/// The right code for [`add_contact`].
pub fn confirm_contact(user_id: u64, contact_id: u64) -> Body {
    Body::ConfirmContact(ConfirmContact {
        user_id,
        contact_id,
        code_hash: hash("code"),
        sealed: Vec::new(),
    })
}

/// Switches a kind for the whole account.
pub fn switch_notices(session: &str, kind: NoticeKind, is_on: bool) -> Body {
    let rule = NoticeRule { kind: kind.into(), is_on, ..NoticeRule::default() };
    let rules = SetNoticeRules { set: vec![rule], ..SetNoticeRules::default() };
    as_user(session, Change::SetNoticeRules(rules))
}

/// One step of housekeeping.
pub fn sweep() -> Body {
    Body::Sweep(Sweep {})
}

fn hash(text: &str) -> Vec<u8> {
    credential_hash(text).to_vec()
}

/// The signer's consent to a commission payee. The challenge depends only on the user and the payee.
pub fn sign_payee(user_id: u64, signer: &str, payee: &str) -> Body {
    Body::SignPayee(SignPayee {
        user_id,
        payee: payee.into(),
        signer: signer.into(),
        challenge: credential_hash(&format!("{user_id} {payee}"))[..16].to_vec(),
    })
}
