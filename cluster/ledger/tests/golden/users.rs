//! One user command of each kind. Commands are 200 seconds apart, so a step-up proof lasts for only
//! one command.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::*;
use raftpool_ledger::testing::*;

pub fn scenario() -> Vec<Body> {
    [account(), notifications(), operators()].concat()
}

/// Commands introduced in version 6.
pub fn version_6_scenario() -> Vec<Body> {
    let source = Some(GuessSource { id: 9, is_panel: false });
    let resealed = Resealed {
        user_id: 40,
        before: b"\0\0\0\x01secured".to_vec(),
        after: b"\0\0\0\x02secured".to_vec(),
        fingerprint: Vec::new(),
    };
    vec![
        Body::FinalizeVersion(FinalizeVersion { version: 6, reason: "golden".into(), term: 1 }),
        change_settings(Settings { payout_approval_above_atomic: Some(1), ..sample_settings() }),
        Body::HoldAddress(HoldAddress {
            miner: "b".into(),
            is_held: false,
            reason: "golden".into(),
            ..HoldAddress::default()
        }),
        create_user(40, "careful", Role::None),
        Body::RecordFailedLogin(RecordFailedLogin {
            is_former_app: false,
            user_id: 40,
            is_code: false,
            source,
        }),
        log_in(40, CredentialKind::Session, "careful"),
        as_user("careful", Change::SecureAccount(resealed.before.clone())),
        Body::Reseal(Reseal { values: vec![resealed] }),
    ]
}

/// Invitations, introduced in version 8. One of them stays open.
pub fn invitations() -> Vec<Body> {
    let log_in = |session| log_in(2, CredentialKind::PanelSession, session);
    let invite = |name: &str, byte| {
        let command = ChangeInvitation {
            name: name.into(),
            hash: vec![byte; 32],
            role: Role::Cashier.into(),
            reason: "golden".into(),
        };
        as_operator(name, Body::ChangeInvitation(command))
    };
    vec![
        log_in("invited"),
        invite("invited", 1),
        log_in("undecided"),
        invite("undecided", 2),
        Body::AcceptInvitation(AcceptInvitation {
            hash: vec![1; 32],
            user_id: 78,
            sealed_password: b"\0\0\0\x01invited".to_vec(),
        }),
    ]
}

/// A lost passkey that a recovery code ends, introduced in version 20.
pub fn lost_passkey() -> Vec<Body> {
    let passkey = AddPasskey {
        credential_id: vec![1],
        public_key: vec![1],
        recovery_codes: Some(RecoveryCodes { hashes: vec![vec![1; 32], vec![2; 32]] }),
        ..AddPasskey::default()
    };
    let code = |byte| {
        Some(Proof { has_password: true, recovery_code_hash: vec![byte; 32], ..Proof::default() })
    };
    let session = Some(sample_credential(CredentialKind::Session, "new phone"));
    let password = Proof { has_password: true, ..Proof::default() };
    vec![
        create_user(941, "forgetful", Role::None),
        log_in(941, CredentialKind::Session, "old phone"),
        as_user("old phone", Change::AddPasskey(passkey)),
        Body::LogIn(LogIn { user_id: 941, proof: code(1), session }),
        as_user("new phone", Change::RemovePasskey(vec![1])),
        as_user("new phone", Change::StepUp(password)),
        as_user("new phone", Change::EndFormerFactors(EndFormerFactors { proof: code(2) })),
    ]
}

fn step_up() -> Body {
    as_user("s", Change::StepUp(Proof { has_password: true, ..Proof::default() }))
}

fn account() -> Vec<Body> {
    let proof = AddressProof { miner: "b".into(), owner_session_hash: vec![3; 32] };
    let link = sample_credential(CredentialKind::ReadLink, "link");
    vec![
        register_user(1, "farm", "s"),
        as_user("s", Change::OwnAddress(proof)),
        follow_address("s", "a"),
        create_group("s", 1, "hall", &["h"]),
        assign_workers("s", 1, "a", &["w"]),
        step_up(),
        as_user("s", Change::CreateCredential(link)),
        step_up(),
        add_contact("s", 1, Channel::Email, b"mailbox"),
        confirm_contact(1, 1),
        set_notifications("s", NotificationKind::BlockFound, true),
        Body::CountMessage(CountMessage {
            user_id: 1,
            contact_id: 1,
            is_reset: true,
            network_hash: vec![1; 32],
            sms_per_day_max: 0,
        }),
        Body::ResetPassword(ResetPassword {
            user_id: 1,
            sealed_password: b"another".to_vec(),
            by: Some(reset_password::By::ContactId(1)),
            ..ResetPassword::default()
        }),
        Body::RecordFailedLogin(RecordFailedLogin {
            is_former_app: false,
            source: None,
            user_id: 1,
            is_code: false,
        }),
    ]
}

fn notifications() -> Vec<Body> {
    let payload = NotificationEvent {
        kind: NotificationKind::WorkerSilent.into(),
        miner: "a".into(),
        worker: Some("w".into()),
        ..NotificationEvent::default()
    };
    let finding =
        Finding { user_id: 1, key: b"silent".to_vec(), fact: Some(payload), ..Finding::default() };
    let result = NotificationResult {
        notice_id: 1,
        claim_id: 7,
        delivery: Delivery::Sent.into(),
        ..NotificationResult::default()
    };
    vec![
        Body::RaiseNotifications(RaiseNotifications { term: 1, findings: vec![finding] }),
        Body::ClaimNotifications(ClaimNotifications {
            term: 1,
            claim_id: 7,
            notice_ids: vec![1, 2],
            lease_ms: 60_000,
            ..ClaimNotifications::default()
        }),
        Body::RecordDeliveries(RecordDeliveries { results: vec![result] }),
        record_block([10; 32], 70, sample_share("a", 10, 100)),
        settle_block([10; 32], 10_000, 80),
        sweep(),
        Body::Unsubscribe(Unsubscribe { user_id: 1, contact_id: 1 }),
    ]
}

fn operators() -> Vec<Body> {
    let settings = Settings {
        registration: Registration::Approved.into(),
        payout_two_approvals: true,
        ..sample_settings()
    };
    let preferences = SetMinerPreferences {
        miner: "b".into(),
        payout_threshold_atomic: 1_600,
        scheme: 0,
        reason: "golden".into(),
        ..SetMinerPreferences::default()
    };
    vec![
        create_user(2, "golden", Role::Cashier),
        log_in(2, CredentialKind::PanelSession, "panel"),
        as_operator("panel", Body::SetMinerPreferences(preferences)),
        manage_user(2, Action::SetRole(Role::Owner.into())),
        change_settings(settings),
        register_user(3, "waiting", "none"),
    ]
}
