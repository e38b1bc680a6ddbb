//! Notification kinds and channels, and the payloads of security notifications.

use raftpool_proto::command::NotificationKind;
use raftpool_proto::command::NotificationKind::*;
use raftpool_proto::command::{Channel, NotificationEvent, SecurityEvent};

use crate::storage::coin::CoinId;

/// All kinds that a user can configure.
pub const KINDS: [NotificationKind; 13] = [
    PayoutSent,
    PayoutHeld,
    PayoutFailed,
    ThresholdChanged,
    NewLogIn,
    Security,
    BlockFound,
    WorkerSilent,
    WorkerBack,
    LowWork,
    Refusals,
    PoolOutage,
    Alarm,
];

pub const CHANNELS: [Channel; 6] = [
    Channel::Email,
    Channel::Sms,
    Channel::Webhook,
    Channel::Telegram,
    Channel::Discord,
    Channel::Ntfy,
];

/// Returns whether a kind is enabled for a user without rules.
pub fn is_on_by_default(kind: NotificationKind) -> bool {
    is_mandatory(kind) || matches!(kind, PayoutSent | PayoutFailed | WorkerSilent | Alarm)
}

/// Returns whether the first enabled contact is notified regardless of the rules.
pub fn is_mandatory(kind: NotificationKind) -> bool {
    matches!(kind, PayoutHeld | ThresholdChanged | NewLogIn | Security)
}

/// Returns the name of a kind in the API, webhooks and metrics.
pub fn kind_name(kind: NotificationKind) -> &'static str {
    match kind {
        Unspecified => "unspecified",
        PayoutSent => "payout_sent",
        PayoutHeld => "payout_held",
        PayoutFailed => "payout_failed",
        ThresholdChanged => "threshold_changed",
        NewLogIn => "new_log_in",
        Security => "security",
        BlockFound => "block_found",
        Overflow => "overflow",
        WorkerSilent => "worker_silent",
        WorkerBack => "worker_back",
        LowWork => "low_work",
        Refusals => "refusals",
        PoolOutage => "pool_outage",
        Alarm => "alarm",
    }
}

pub(crate) fn security_payload(event: SecurityEvent) -> NotificationEvent {
    NotificationEvent {
        kind: NotificationKind::Security.into(),
        security: event.into(),
        ..NotificationEvent::default()
    }
}

/// Returns whether a command carries a security event that nodes before version 18 do not know.
pub(crate) fn has_staff_event(command: &raftpool_proto::command::RaiseNotifications) -> bool {
    use SecurityEvent::{ApproverAwaited, SchemeSet, TokensRevoked};
    command
        .findings
        .iter()
        .filter_map(|finding| finding.fact.as_ref())
        .any(|event| matches!(event.security(), ApproverAwaited | SchemeSet | TokensRevoked))
}

/// Returns whether a command carries an alarm's details, which nodes before version 19 would drop.
pub(crate) fn has_typed_alarm(command: &raftpool_proto::command::RaiseNotifications) -> bool {
    command.findings.iter().flat_map(|finding| &finding.fact).any(|event| event.alarm.is_some())
}

/// Returns whether a command announces a disabled contact, which nodes before version 19 do not know.
pub(crate) fn has_bounce(command: &raftpool_proto::command::RaiseNotifications) -> bool {
    let mut events = command.findings.iter().flat_map(|finding| &finding.fact);
    events.any(|event| event.security() == SecurityEvent::ContactBounced)
}

/// Returns whether a command carries a security event that nodes before version 20 do not know.
pub(crate) fn has_move_event(command: &raftpool_proto::command::RaiseNotifications) -> bool {
    use SecurityEvent::{FundsMoved, FundsRedirected, OperatorRemoved};
    let mut events = command.findings.iter().flat_map(|finding| &finding.fact);
    events.any(|event| matches!(event.security(), FundsMoved | FundsRedirected | OperatorRemoved))
}

/// Builds the payload of a security event that concerns an address.
pub(crate) fn address_security_payload(
    event: SecurityEvent,
    coin: CoinId,
    miner: &str,
    effective_at_ms: Option<u64>,
) -> NotificationEvent {
    NotificationEvent {
        miner: miner.to_owned(),
        coin: coin.field(),
        effective_at_ms: effective_at_ms.unwrap_or(0),
        ..security_payload(event)
    }
}
