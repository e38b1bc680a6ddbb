//! Notices as an account sees them: where they go, which it wants, and what became of each.

use raftpool_ledger::command::{Channel, NoticeKind};
use raftpool_ledger::notices::{KINDS, kind_name};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Decimal;
use super::word::{Word, Words};

/// How a contact is reached.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
pub enum Way {
    Mail,
    Sms,
    Webhook,
    Telegram,
    Discord,
    Ntfy,
}

/// What a notice is about.
pub type NoticeKindName = Word<NoticeKind>;

/// The contacts of an account.
#[derive(Debug, Serialize, ToSchema)]
pub struct Contacts {
    /// The oldest first.
    pub items: Vec<Contact>,
    /// Most contacts of an account.
    pub contacts_max: u64,
    /// The ways that the pool offers.
    pub ways: Vec<Way>,
    /// The pool's bot at Telegram, which answers `/start` with the number of the chat.
    pub telegram_bot: Option<String>,
}

/// Where notices go.
#[derive(Debug, Serialize, ToSchema)]
pub struct Contact {
    /// What paths call it by.
    pub id: u64,
    /// How it is reached.
    pub way: Way,
    /// Mailbox, number or chat; of a URL, which is a secret, the host and the end. Null when this node
    /// lacks the key that it is sealed with.
    pub to: Option<String>,
    /// Whether it gets notices.
    pub state: ContactState,
    /// Kinds that do not go here.
    pub muted_kinds: Vec<NoticeKindName>,
}

/// Whether a contact gets notices; `bounced` is off because the receiver refuses them or is gone.
#[derive(Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
pub enum ContactState {
    Unconfirmed,
    On,
    Off,
    Bounced,
}

/// A new contact.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AddContact {
    /// How it is reached.
    pub way: Way,
    /// A mailbox, a number with its country's code, the number of a chat, or a URL.
    pub to: String,
    /// The access token of a protected topic of ntfy.
    pub token: Option<String>,
}

/// A contact that waits for its code.
#[derive(Serialize, ToSchema)]
pub struct ContactAdded {
    /// Log index from which on it is there.
    pub index: u64,
    /// What paths call it by.
    pub id: u64,
    /// What a webhook's requests are signed with, shown this once; null for other ways.
    pub secret: Option<String>,
    /// What became of the message with the code.
    pub sending: Sending,
}

/// What became of a message that was sent at once.
#[derive(Debug, Serialize, ToSchema)]
pub struct Sending {
    /// In a word.
    pub result: SendingResult,
    /// Of a failure: what the server said, or why it was not reached.
    pub words: Option<String>,
}

/// Whether the server took a message; `unknown` when it has not answered yet, and may still take it.
#[derive(Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
pub enum SendingResult {
    Sent,
    Failed,
    Unknown,
}

/// Proves that the account reads what is sent to a contact.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ConfirmContact {
    /// The eight digits of the message; blanks and dashes do not matter.
    pub code: String,
}

/// Changes of a confirmed contact; what is left out stays.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeContact {
    /// Whether it gets notices.
    pub is_on: Option<bool>,
    /// All the kinds that shall not go here.
    pub muted_kinds: Option<Vec<NoticeKindName>>,
}

/// What an account wants to be told, and when.
#[derive(Debug, Serialize, ToSchema)]
pub struct NoticeSettings {
    /// Every kind, as it is for the account as a whole.
    pub kinds: Vec<NoticeSwitch>,
    /// Exceptions. That of a worker goes before that of its group, and that before its address's.
    pub rules: Vec<NoticeRule>,
    /// Zone and quiet hours.
    pub hours: NoticeHours,
}

/// One kind for the account as a whole.
#[derive(Debug, Serialize, ToSchema)]
pub struct NoticeSwitch {
    /// Which.
    pub kind: NoticeKindName,
    /// Whether it is sent.
    pub is_on: bool,
    /// Whether the first contact that is on gets it even when it is off.
    pub is_mandatory: bool,
    /// Its limit; null for a kind without one.
    pub percent: Option<u32>,
    /// The smallest thing it can be switched for.
    pub finest: NoticeScope,
}

/// What a kind is about; what is about workers can be switched for groups too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
pub enum NoticeScope {
    Account,
    Address,
    Worker,
}

/// Switches a kind for an address, a worker of an address, a group, or with none of them the account.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NoticeRule {
    /// Which kind.
    pub kind: NoticeKindName,
    /// An address of the account.
    pub address: Option<String>,
    /// A worker of that address.
    pub worker: Option<String>,
    /// A group.
    pub group: Option<u64>,
    /// Whether it is sent; null takes the rule away.
    pub is_on: Option<bool>,
    /// The limit of low work or of refusals, 1 to 100; null: that of the next wider rule.
    pub percent: Option<u32>,
}

/// Changes of rules, all of them or none.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeNoticeRules {
    /// Each replaces the one of its kind for the same thing.
    pub rules: Vec<NoticeRule>,
}

/// The account's clock.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NoticeHours {
    /// An IANA name, such as `Europe/Berlin`.
    pub time_zone: String,
    /// When notices begin to wait, such as `22:00`; null: never.
    pub quiet_from: Option<String>,
    /// When they are sent again, such as `07:30`.
    pub quiet_until: Option<String>,
}

/// One message to one contact.
#[derive(Debug, Serialize, ToSchema)]
pub struct Notice {
    /// The cursor of the list.
    pub id: u64,
    /// What it is about.
    pub kind: NoticeKindName,
    /// The contact, which may have been removed since.
    pub contact: u64,
    /// How that is reached.
    pub way: Option<Way>,
    /// The first ten things it tells of.
    pub subjects: Vec<NoticeSubject>,
    /// How many more there are.
    pub more: u64,
    /// The sum over all of them; null when it is not about money.
    pub amount_atomic: Option<Decimal>,
    /// What became of it.
    pub state: NoticeState,
    /// Why, in the server's words where it has said some.
    pub words: Option<String>,
    /// How often sending was begun.
    pub tries: u32,
    /// When it was raised.
    pub raised_at_ms: u64,
    /// When one that waits is sent.
    pub due_at_ms: Option<u64>,
}

/// One thing that a notice tells of.
#[derive(Debug, Serialize, ToSchema)]
pub struct NoticeSubject {
    /// Its address.
    pub address: Option<String>,
    /// Its worker.
    pub worker: Option<String>,
    /// What the worker, group or alarm was called.
    pub name: Option<String>,
    /// What else is said, such as the browser of a log-in.
    pub text: Option<String>,
}

/// What became of a notice; `unknown` may have gone out and is not sent again, `dropped` was not sent.
#[derive(Debug, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[allow(missing_docs)]
pub enum NoticeState {
    Waiting,
    Sent,
    Failed,
    Unknown,
    Dropped,
}

impl Way {
    /// The way that the ledger means; none for one that this program does not know.
    pub fn of(channel: Channel) -> Option<Self> {
        match channel {
            Channel::Unspecified => None,
            Channel::Email => Some(Self::Mail),
            Channel::Sms => Some(Self::Sms),
            Channel::Webhook => Some(Self::Webhook),
            Channel::Telegram => Some(Self::Telegram),
            Channel::Discord => Some(Self::Discord),
            Channel::Ntfy => Some(Self::Ntfy),
        }
    }

    /// What the ledger calls it.
    pub fn channel(self) -> Channel {
        match self {
            Self::Mail => Channel::Email,
            Self::Sms => Channel::Sms,
            Self::Webhook => Channel::Webhook,
            Self::Telegram => Channel::Telegram,
            Self::Discord => Channel::Discord,
            Self::Ntfy => Channel::Ntfy,
        }
    }
}

impl Words for NoticeKind {
    const NAME: &'static str = "NoticeKind";
    const ABOUT: &'static str = "What a notice is about.";

    fn all() -> impl Iterator<Item = Self> {
        KINDS.into_iter().chain([Self::Overflow])
    }

    fn word(self) -> &'static str {
        kind_name(self)
    }
}
