//! User commands for tests. Sessions are passed as plain-text secrets.

use raftpool_proto::command::by_user::Change;
use raftpool_proto::command::change_workers::Place;
use raftpool_proto::command::command::Body;
use raftpool_proto::command::manage_user::Action;
use raftpool_proto::command::*;

use crate::people::operators::by_operator;
use crate::people::users::{by_user, credential_hash};
use crate::storage::version::COMMAND_VERSION;

/// Appears to be sealed with key 1 but cannot be decrypted.
const SEALED: &[u8] = b"\0\0\0\x01sealed";

/// Finalizes the latest command version, enabling all commands.
pub fn finalize_version(term: u64) -> Body {
    finalize_at(COMMAND_VERSION, term)
}

pub fn finalize_at(version: u32, term: u64) -> Body {
    Body::FinalizeVersion(FinalizeVersion { version, reason: "test".into(), term })
}

/// Returns a credential with the maximum lifetime for its kind.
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

/// Registers a user from a unique network and opens a session.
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

/// Creates a user as the admin socket does.
pub fn create_user(user_id: u64, name: &str, role: Role) -> Body {
    Body::CreateUser(CreateUser {
        user_id,
        name: name.into(),
        sealed_password: SEALED.to_vec(),
        role: role.into(),
        reason: "test".into(),
    })
}

/// Logs in with only the user's initial password.
pub fn log_in(user_id: u64, kind: CredentialKind, session: &str) -> Body {
    Body::LogIn(LogIn {
        user_id,
        proof: Some(Proof { has_password: true, ..Proof::default() }),
        session: Some(sample_credential(kind, session)),
    })
}

/// Wraps a change by the holder of a session or token.
pub fn as_user(session: &str, change: Change) -> Body {
    by_user(&hash(session), change)
}

/// Wraps a command sent from the operator panel.
pub fn as_operator(session: &str, body: Body) -> Body {
    by_operator(&hash(session), body)
}

/// Applies an operator's action to a user.
pub fn manage_user(user_id: u64, action: Action) -> Body {
    Body::ManageUser(ManageUser { user_id, reason: "test".into(), action: Some(action) })
}

pub fn follow_address(session: &str, miner: &str) -> Body {
    let follow = FollowAddress { miner: miner.into(), label: String::new() };
    as_user(session, Change::FollowAddress(follow))
}

/// Creates a group whose prefixes apply to every address.
pub fn create_group(session: &str, id: u64, name: &str, prefixes: &[&str]) -> Body {
    let prefix = |text: &&str| Prefix { miner: String::new(), text: (*text).into() };
    let group = Group { id, name: name.into(), prefixes: prefixes.iter().map(prefix).collect() };
    as_user(session, Change::CreateGroup(group))
}

/// Assigns workers to a group.
pub fn assign_workers(session: &str, group_id: u64, miner: &str, workers: &[&str]) -> Body {
    let id = |worker: &&str| WorkerId { miner: miner.into(), worker: (*worker).into() };
    let change = ChangeWorkers {
        workers: workers.iter().map(id).collect(),
        place: Some(Place::GroupId(group_id)),
        ..ChangeWorkers::default()
    };
    as_user(session, Change::ChangeWorkers(change))
}

/// Adds a contact that [`confirm_contact`] can confirm. Equal `sealed` bytes identify the same
/// recipient.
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

/// Confirms a contact from [`add_contact`] with the correct code.
pub fn confirm_contact(user_id: u64, contact_id: u64) -> Body {
    Body::ConfirmContact(ConfirmContact {
        user_id,
        contact_id,
        code_hash: hash("code"),
        ..ConfirmContact::default()
    })
}

/// Enables or disables a notification kind for the whole account.
pub fn set_notifications(session: &str, kind: NotificationKind, is_on: bool) -> Body {
    let rule = NotificationRule { kind: kind.into(), is_on, ..NotificationRule::default() };
    let rules = SetNotificationRules { set: vec![rule], ..SetNotificationRules::default() };
    as_user(session, Change::SetNotificationRules(rules))
}

/// Opens a session of an address's owner. The challenge is the first half of the hash.
pub fn open_owner_session(miner: &str, session_hash: &[u8], expires_at_ms: u64) -> Body {
    Body::OpenOwnerSession(OpenOwnerSession {
        miner: miner.into(),
        session_hash: session_hash.to_vec(),
        challenge: session_hash[..16].to_vec(),
        expires_at_ms,
    })
}

/// Retires a worker name, in its owner's session.
pub fn retire_worker(miner: &str, session_hash: &[u8], worker: &str) -> Body {
    Body::ChangeByOwner(ChangeByOwner {
        miner: miner.into(),
        session_hash: session_hash.to_vec(),
        retired_worker: Some(worker.into()),
        ..ChangeByOwner::default()
    })
}

/// Requests a payout of an address's balance, in its owner's session.
pub fn request_own_payout(miner: &str, session_hash: &[u8]) -> Body {
    Body::ChangeByOwner(ChangeByOwner {
        miner: miner.into(),
        session_hash: session_hash.to_vec(),
        requests_payout: true,
        ..ChangeByOwner::default()
    })
}

/// Binds an address to a referrer, in its owner's session.
pub fn bind_referral_code(miner: &str, session_hash: &[u8], code: &str) -> Body {
    Body::ChangeByOwner(ChangeByOwner {
        miner: miner.into(),
        session_hash: session_hash.to_vec(),
        referral_code: code.into(),
        ..ChangeByOwner::default()
    })
}

/// Runs one housekeeping step.
pub fn sweep() -> Body {
    Body::Sweep(Sweep {})
}

fn hash(text: &str) -> Vec<u8> {
    credential_hash(text).to_vec()
}

/// Records the signer's consent to a commission payee. The challenge depends only on the user and
/// the payee.
pub fn sign_payee(user_id: u64, signer: &str, payee: &str) -> Body {
    Body::SignPayee(SignPayee {
        user_id,
        payee: payee.into(),
        signer: signer.into(),
        challenge: credential_hash(&format!("{user_id} {payee}"))[..16].to_vec(),
    })
}
