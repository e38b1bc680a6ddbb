//! What the holder of an account sends and is told. Whatever holds a secret cannot be printed for
//! debugging, so that it gets into no log. Bytes are base64url without padding.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::incentive::ExportedIncentives;
use super::miner::MinerDetail;

/// Whether accounts can be used here, and how.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountService {
    /// Whether they can.
    pub state: AccountServiceState,
    /// Whether anybody may register.
    pub is_registration_open: bool,
    /// Whether a forgotten password can be replaced by mail.
    pub can_reset_by_mail: bool,
    /// Fewest characters of a password.
    pub password_chars_min: usize,
    /// Whether the request has an open session, token or link.
    pub is_logged_in: bool,
}

/// Whether accounts can be used, or why not.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccountServiceState {
    /// They can.
    On,
    /// The operator has not switched them on.
    Off,
    /// An upgrade of the pool is not finalized.
    NotFinalized,
    /// Not over plain HTTP.
    TlsRequired,
}

/// With what a request speaks for an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Access {
    /// The cookie of a log-in.
    Session,
    /// An API token.
    Token,
    /// An API token that changes nothing.
    ReadOnlyToken,
    /// A read-only link.
    Link,
}

/// An account.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountOverview {
    /// The name to log in with; for a link, the link's label instead.
    pub name: String,
    /// When it was registered.
    pub created_at_ms: u64,
    /// Its role in the panel; null without one, and for tokens and links.
    pub role: Option<String>,
    /// With what it was asked for.
    pub access: Access,
    /// The addresses that it follows.
    pub addresses: Vec<AccountAddress>,
}

/// An address that an account follows.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountAddress {
    /// The address.
    pub address: String,
    /// Whether its wallet has signed for the account.
    pub is_owned: bool,
}

/// The addresses of an account, with their figures.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountMiners {
    /// All of them.
    pub items: Vec<AccountMiner>,
}

/// An address of an account, with its figures.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountMiner {
    /// The address.
    pub address: String,
    /// Whether its wallet has signed for the account.
    pub is_owned: bool,
    /// What is public of it; null when the books do not have it.
    pub miner: Option<MinerDetail>,
}

/// The body of a registration.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RegisterAccount {
    /// 3 to 32 letters, digits and any of `._-`; case does not count.
    pub name: String,
    /// 15 to 256 characters.
    pub password: String,
    /// An address with accepted work, to be followed at once.
    pub address: Option<String>,
    /// For times in notices, such as `Europe/Berlin`; UTC when it is absent or not known.
    pub time_zone: Option<String>,
}

/// The body of a log-in: a passkey, or name and password, with a code where there is a second factor.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AccountLogIn {
    /// The account's name.
    pub name: Option<String>,
    /// Its password.
    pub password: Option<String>,
    /// The code of an authenticator app, or a recovery code.
    pub code: Option<String>,
    /// What a passkey answered.
    pub passkey: Option<PasskeyAssertion>,
}

/// The body of a step-up: what a log-in takes, without the name.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Factors {
    /// The password.
    pub password: Option<String>,
    /// The code of an authenticator app, or a recovery code.
    pub code: Option<String>,
    /// What a passkey answered.
    pub passkey: Option<PasskeyAssertion>,
}

/// What `navigator.credentials.get` gave, in base64url.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasskeyAssertion {
    /// `rawId`.
    pub id: String,
    /// `response.clientDataJSON`.
    pub client_data_json: String,
    /// `response.authenticatorData`.
    pub authenticator_data: String,
    /// `response.signature`.
    pub signature: String,
    /// `response.userHandle`.
    pub user_handle: String,
}

/// A log-in or a registration; the session is in the answer's cookie.
#[derive(Debug, Serialize, ToSchema)]
pub struct LoggedIn {
    /// Log index of it.
    pub index: u64,
    /// The account's name.
    pub name: String,
    /// When the session ends at the latest; null: there is none until an operator has approved.
    pub expires_at_ms: Option<u64>,
}

/// All that lets somebody into an account.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountSecurity {
    /// Whether an authenticator app is set up.
    pub has_totp: bool,
    /// Recovery codes that are not used.
    pub recovery_codes_left: usize,
    /// Its passkeys.
    pub passkeys: Vec<AccountPasskey>,
    /// Its open sessions.
    pub sessions: Vec<AccountSession>,
    /// Its API tokens.
    pub tokens: Vec<AccountKey>,
    /// Its read-only links.
    pub links: Vec<AccountKey>,
}

/// A passkey.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountPasskey {
    /// What it is called by: 16 hex digits.
    pub id: String,
    /// What its holder calls it.
    pub label: String,
    /// When it was added.
    pub created_at_ms: u64,
}

/// An open session.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountSession {
    /// What it is called by: 16 hex digits.
    pub id: String,
    /// Whether it is the one that asks.
    pub is_current: bool,
    /// Whether it is one of the panel.
    pub is_panel: bool,
    /// Browser and IP address of the log-in.
    pub client: String,
    /// When it was opened.
    pub created_at_ms: u64,
    /// When it ends at the latest.
    pub expires_at_ms: u64,
}

/// An API token or a read-only link, as far as it can be told after it was made.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountKey {
    /// What it is called by: 16 hex digits.
    pub id: String,
    /// What it is for.
    pub label: String,
    /// Whether it changes nothing.
    pub is_read_only: bool,
    /// When it was made.
    pub created_at_ms: u64,
    /// When it ends; null: never.
    pub expires_at_ms: Option<u64>,
}

/// The body of a request for an API token.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MakeAccountToken {
    /// What it is for: one line of 64 bytes at most.
    pub label: String,
    /// Whether it changes nothing.
    #[serde(default)]
    pub is_read_only: bool,
    /// When it ends; null: never.
    pub expires_at_ms: Option<u64>,
}

/// The body of a request for a read-only link.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MakeAccountLink {
    /// One line of 64 bytes at most, which whoever has the link sees as well.
    pub label: String,
    /// When it ends; null: never.
    pub expires_at_ms: Option<u64>,
}

/// A new API token or read-only link.
#[derive(Serialize, ToSchema)]
pub struct AccountKeyMade {
    /// Log index of its making.
    pub index: u64,
    /// What it is called by: 16 hex digits.
    pub id: String,
    /// To be given as a bearer token; told this once.
    pub secret: String,
}

/// The body of a new password.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPassword {
    /// 15 to 256 characters.
    pub password: String,
}

/// A secret for an authenticator app, which counts once a code has shown that the app has it.
#[derive(Serialize, ToSchema)]
pub struct TotpOffer {
    /// In base32, to be typed.
    pub secret: String,
    /// For a QR code.
    pub uri: String,
}

/// The body that sets an authenticator app up.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTotp {
    /// The secret that was offered.
    pub secret: String,
    /// What the app shows now.
    pub code: String,
}

/// New recovery codes.
#[derive(Serialize, ToSchema)]
pub struct RecoveryCodesMade {
    /// Log index of the change.
    pub index: u64,
    /// Told this once; empty when those from before stay.
    pub recovery_codes: Vec<String>,
}

/// What `navigator.credentials.get` needs, beside `userVerification: "required"`.
#[derive(Debug, Serialize, ToSchema)]
pub struct PasskeyChallenge {
    /// In base64url; good once, on any node, for five minutes.
    pub challenge: String,
    /// The host name that passkeys are bound to.
    pub rp_id: String,
}

/// What `navigator.credentials.create` needs, beside `residentKey` and `userVerification: "required"`.
#[derive(Debug, Serialize, ToSchema)]
pub struct PasskeyOptions {
    /// In base64url; good for this session, for five minutes.
    pub challenge: String,
    /// The host name that the passkey is bound to.
    pub rp_id: String,
    /// The pool's name.
    pub rp_name: String,
    /// `user.id`, in base64url.
    pub user_handle: String,
    /// The account's name.
    pub user_name: String,
    /// COSE numbers, the preferred one first.
    pub algorithms: Vec<i32>,
    /// Credential ids of the passkeys that the account has, in base64url.
    pub exclude: Vec<String>,
}

/// The body of a new passkey: what `navigator.credentials.create` gave, in base64url.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPasskey {
    /// What its holder calls it: one line of 64 bytes at most.
    pub label: String,
    /// `response.clientDataJSON`.
    pub client_data_json: String,
    /// `response.attestationObject`.
    pub attestation_object: String,
}

/// What a wallet signs for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SigningPurpose {
    /// That an account owns its address.
    Own,
    /// That the account which owns its address gets a new password.
    Reset,
}

/// The body of a request for a text to sign.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AskChallenge {
    /// What for.
    pub purpose: SigningPurpose,
    /// The account's name.
    pub name: String,
    /// The wallet's address.
    pub address: String,
}

/// The body that proves an address to be the account's.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SignedText {
    /// The text that was signed.
    pub text: String,
    /// What the wallet answered: 128 hex digits.
    pub signature: String,
}

/// The body of a request for a mail that resets the password.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AskResetMail {
    /// The account's name.
    pub name: String,
}

/// The body that replaces a forgotten password: `token` or `wallet`, and the second factor if there is one.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasswordReset {
    /// The new password.
    pub password: String,
    /// What follows `#` in the mail's link.
    pub token: Option<String>,
    /// The signature of an address that the account owns.
    pub wallet: Option<WalletProof>,
    /// The code of an authenticator app, or a recovery code.
    pub code: Option<String>,
    /// What a passkey answered.
    pub passkey: Option<PasskeyAssertion>,
}

/// A wallet's word for a new password.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WalletProof {
    /// The account's name.
    pub name: String,
    /// An address that it owns.
    pub address: String,
    /// The text that was signed.
    pub text: String,
    /// What the wallet answered: 128 hex digits.
    pub signature: String,
}

/// What the pool keeps of an account, without secrets and without the text of contacts.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountExport {
    /// Name and addresses.
    pub account: AccountOverview,
    /// Factors, sessions, tokens and links.
    pub security: AccountSecurity,
    /// Groups, and what was chosen for workers.
    pub groups: serde_json::Value,
    /// Contacts, settings and history of notices.
    pub notices: serde_json::Value,
    /// Standing, referrals, code and commissions.
    pub incentives: ExportedIncentives,
}
