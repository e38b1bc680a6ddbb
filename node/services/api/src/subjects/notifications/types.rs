//! An account's notification contacts, settings and delivery history.

use raftpool_ledger::command::NotificationKind;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::auth::ContactChannel;
use crate::foundation::dto::Decimal;
use crate::foundation::dto::open_enum::OpenEnum;

/// The type of a notification.
pub type NotificationKindName = OpenEnum<NotificationKind>;

/// The notification contacts of an account.
#[derive(Debug, Serialize, ToSchema)]
pub struct Contacts {
    /// The contacts, oldest first.
    pub items: Vec<Contact>,
    /// Maximum number of contacts per account.
    pub contacts_max: u64,
    /// The notification channels that the pool offers.
    pub ways: Vec<ContactChannel>,
    /// The pool's Telegram bot, which replies to `/start` with the chat ID.
    pub telegram_bot: Option<String>,
}

/// A destination for notifications.
#[derive(Debug, Serialize, ToSchema)]
pub struct Contact {
    /// Contact ID, used in endpoint paths.
    pub id: u64,
    /// Notification channel.
    pub way: ContactChannel,
    /// Email address, phone number or chat ID. A URL is secret, so only its host and last
    /// characters are shown. Empty until a Telegram link is used. Null if this node lacks the key to
    /// decrypt the value.
    pub to: Option<String>,
    /// Whether the contact receives notifications.
    pub state: ContactState,
    /// Notification types that are muted for this contact.
    pub muted_kinds: Vec<NotificationKindName>,
}

/// State of a contact. `bounced` means that it was disabled because the recipient rejects
/// notifications or no longer exists.
#[derive(Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
pub enum ContactState {
    Unconfirmed,
    On,
    Off,
    Bounced,
}

/// Request body for adding a contact.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AddContact {
    /// Notification channel.
    pub way: ContactChannel,
    /// An email address, a phone number with country code, a chat ID or a URL.
    pub to: String,
    /// Access token for a protected ntfy topic.
    pub token: Option<String>,
}

/// A newly added contact that awaits verification.
#[derive(Serialize, ToSchema)]
pub struct ContactAdded {
    /// Log index at which the contact was added.
    pub index: u64,
    /// Contact ID, used in endpoint paths.
    pub id: u64,
    /// The signing secret for webhook requests, returned only once; null for other channels.
    pub secret: Option<String>,
    /// Delivery result of the message with the verification code.
    pub sending: Sending,
}

/// A link that verifies a Telegram chat.
#[derive(Serialize, ToSchema)]
pub struct TelegramLink {
    /// Log index at which the contact was added.
    pub index: u64,
    /// ID of the contact, which is unverified until the link is used.
    pub id: u64,
    /// The `t.me` link. It is returned only once; keep it secret.
    pub url: String,
}

/// Delivery result of a message that was sent immediately.
#[derive(Debug, Serialize, ToSchema)]
pub struct Sending {
    /// The result.
    pub result: SendingResult,
    /// For a failure, the server's response or the reason that it could not be reached. For email,
    /// SMS and Telegram, only operators get it, and others a fixed text.
    pub words: Option<String>,
}

/// Whether the server accepted a message. `unknown` means that it has not responded yet and may
/// still accept it.
#[derive(Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
pub enum SendingResult {
    Sent,
    Failed,
    Unknown,
}

/// Request body for verifying a contact.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfirmContact {
    /// The eight-digit verification code. Spaces and hyphens are ignored.
    pub code: String,
}

/// Request body for updating a verified contact. Omitted fields are unchanged.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeContact {
    /// Whether the contact receives notifications.
    pub is_on: Option<bool>,
    /// The complete list of notification types to mute for this contact.
    pub muted_kinds: Option<Vec<NotificationKindName>>,
}

/// The notification settings of an account.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = NoticeSettings)]
pub struct NotificationSettings {
    /// The account-wide setting for each notification type.
    pub kinds: Vec<NotificationSwitch>,
    /// Overrides. A worker rule takes precedence over a group rule, which takes precedence over an
    /// address rule.
    pub rules: Vec<NotificationRule>,
    /// Time zone and quiet hours.
    pub hours: NotificationHours,
}

/// The account-wide setting for one notification type.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = NoticeSwitch)]
pub struct NotificationSwitch {
    /// Notification type.
    pub kind: NotificationKindName,
    /// Whether notifications of this type are sent.
    pub is_on: bool,
    /// Whether the first enabled contact receives this type even if the type is turned off.
    pub is_mandatory: bool,
    /// Threshold, in percent; null for a type without a threshold.
    pub percent: Option<u32>,
    /// The narrowest scope for which this type can be configured.
    pub finest: NotificationScope,
}

/// Scope of a notification type. Types with worker scope can also be configured per group.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
#[schema(as = NoticeScope)]
pub enum NotificationScope {
    Account,
    Address,
    Worker,
}

/// Turns a notification type on or off for an address, a worker of an address or a group. If none
/// is given, the rule applies to the whole account.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NoticeRule)]
pub struct NotificationRule {
    /// Notification type.
    pub kind: NotificationKindName,
    /// An address of the account.
    pub address: Option<String>,
    /// A worker of that address.
    pub worker: Option<String>,
    /// A group ID.
    pub group: Option<u64>,
    /// Whether notifications of this type are sent; null removes the rule.
    pub is_on: Option<bool>,
    /// Threshold for low hashrate or rejected shares, in percent (1 to 100); null inherits it from
    /// the next broader rule.
    pub percent: Option<u32>,
}

/// Request body for updating notification rules atomically.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = ChangeNoticeRules)]
pub struct ChangeNotificationRules {
    /// The rules. Each replaces the existing rule with the same type and target.
    pub rules: Vec<NotificationRule>,
}

/// The time zone and quiet hours of an account.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = NoticeHours)]
pub struct NotificationHours {
    /// An IANA time zone name, such as `Europe/Berlin`.
    pub time_zone: String,
    /// Start of quiet hours, during which notifications are deferred, such as `22:00`; null
    /// disables quiet hours.
    pub quiet_from: Option<String>,
    /// End of quiet hours, such as `07:30`.
    pub quiet_until: Option<String>,
}

/// A notification sent to one contact.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Notice)]
pub struct Notification {
    /// Notification ID. Used as the pagination cursor.
    pub id: u64,
    /// Notification type.
    pub kind: NotificationKindName,
    /// ID of the contact, which may have been removed since.
    pub contact: u64,
    /// Notification channel of the contact.
    pub way: Option<ContactChannel>,
    /// The first ten subjects of the notification.
    pub subjects: Vec<NotificationSubject>,
    /// Number of additional subjects.
    pub more: u64,
    /// Name of the coin that the subjects and the amount belong to; null for the default coin, and
    /// if the notification concerns no coin.
    pub coin: Option<String>,
    /// Total amount of all subjects; null if the notification does not concern an amount.
    pub amount_atomic: Option<Decimal>,
    /// Delivery state.
    pub state: NotificationState,
    /// The reason for the state, quoting the server's response on the same terms as `Sending`.
    pub words: Option<String>,
    /// Number of delivery attempts.
    pub tries: u32,
    /// Time at which the notification was raised.
    pub raised_at_ms: u64,
    /// Scheduled delivery time of a waiting notification.
    pub due_at_ms: Option<u64>,
}

/// One subject of a notification.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = NoticeSubject)]
pub struct NotificationSubject {
    /// The affected address.
    pub address: Option<String>,
    /// The affected worker.
    pub worker: Option<String>,
    /// Name of the worker, group or alarm at that time.
    pub name: Option<String>,
    /// Additional details, such as the browser used for a login.
    pub text: Option<String>,
}

/// Delivery state of a notification. `unknown` means that it may have been sent and is not retried;
/// `dropped` means that it was not sent.
#[derive(Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
#[schema(as = NoticeState)]
pub enum NotificationState {
    Waiting,
    Sent,
    Failed,
    Unknown,
    Dropped,
}
