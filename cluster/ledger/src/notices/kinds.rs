//! Kinds of notices and their channels.

use crate::command::Channel;
use crate::command::NoticeKind::{self, *};

/// Every kind that has a switch.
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

/// Every channel.
pub const CHANNELS: [Channel; 6] = [
    Channel::Email,
    Channel::Sms,
    Channel::Webhook,
    Channel::Telegram,
    Channel::Discord,
    Channel::Ntfy,
];

/// Whether a user who has set nothing is told.
pub fn is_on_by_default(kind: NoticeKind) -> bool {
    is_mandatory(kind) || matches!(kind, PayoutSent | PayoutFailed | WorkerSilent | Alarm)
}

/// Whether the first contact that is on is told whatever the switches say.
pub fn is_mandatory(kind: NoticeKind) -> bool {
    matches!(kind, PayoutHeld | ThresholdChanged | NewLogIn | Security)
}

/// Name of a kind in the API, in webhooks and in metrics.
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

/// Name of a channel in the API and in metrics.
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
