//! Notification kinds and channels.

use crate::command::Channel;
use crate::command::NoticeKind::{self, *};

/// All kinds that a user can configure.
pub const KINDS: [NoticeKind; 13] = [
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
pub fn is_on_by_default(kind: NoticeKind) -> bool {
    is_mandatory(kind) || matches!(kind, PayoutSent | PayoutFailed | WorkerSilent | Alarm)
}

/// Returns whether the first enabled contact is notified regardless of the rules.
pub fn is_mandatory(kind: NoticeKind) -> bool {
    matches!(kind, PayoutHeld | ThresholdChanged | NewLogIn | Security)
}

/// Returns the name of a kind in the API, webhooks and metrics.
pub fn kind_name(kind: NoticeKind) -> &'static str {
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

/// Returns the name of a channel in the API and metrics.
pub fn channel_name(channel: Channel) -> &'static str {
    match channel {
        Channel::Unspecified => "unspecified",
        Channel::Email => "email",
        Channel::Sms => "sms",
        Channel::Webhook => "webhook",
        Channel::Telegram => "telegram",
        Channel::Discord => "discord",
        Channel::Ntfy => "ntfy",
    }
}
