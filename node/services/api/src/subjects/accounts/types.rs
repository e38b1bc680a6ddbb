//! Request and response types for user accounts.
//!
//! Types that contain a secret do not implement `Debug`, to keep it out of logs. Binary values are
//! base64url without padding.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::link_types::LinkLimit;
use super::recovery_types::RecoveryMethod;
use crate::auth::Access;
use crate::gateways::sale_types::ExportedSales;
use crate::incentives::types::ExportedIncentives;
use crate::miners::types::MinerDetail;

/// Availability and capabilities of the account service.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountService {
    /// Whether accounts are available.
    pub state: AccountServiceState,
    /// Whether registration is open to everyone.
    pub is_registration_open: bool,
    /// Whether a forgotten password can be reset by email.
    pub can_reset_by_mail: bool,
    /// Whether the pool sends notifications by email.
    pub has_mail_alerts: bool,
    /// Whether the pool offers Telegram links.
    pub has_telegram_alerts: bool,
    /// Minimum password length, in characters.
    pub password_chars_min: usize,
    /// Whether the request carries a valid session, API token or read-only link.
    pub is_logged_in: bool,
    /// Whether the request was made to the admin panel's listener.
    pub is_panel: bool,
}

/// Whether accounts are available and, if not, the reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AccountServiceState {
    /// Accounts are available.
    On,
    /// The operator has not enabled accounts.
    Off,
    /// Accounts are unavailable over plain HTTP.
    TlsRequired,
}

/// A user account.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountOverview {
    /// Username. For a read-only link, the label of the link instead.
    pub name: String,
    /// Registration time. For a limited link, the creation time of the link instead.
    pub created_at_ms: u64,
    /// Role in the admin panel; null if the account has none, and for API tokens and links.
    pub role: Option<String>,
    /// The type of credential used for this request.
    pub access: Access,
    /// The group or address to which the link is limited; null if it shows the whole account.
    pub limit: Option<LinkLimit>,
    /// The addresses that the account tracks, of the coin that the path selects.
    pub addresses: Vec<AccountAddress>,
    /// Names of all coins of which the account tracks an address.
    pub coins: Vec<String>,
    /// The topic with which `/api/v1/events` reports changes of this account, for as long as this
    /// credential is valid. It reveals only when they happen. Null in an export.
    pub event_topic: Option<String>,
}

/// An address tracked by an account.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountAddress {
    /// Wallet address.
    pub address: String,
    /// Whether the account has proved ownership of the address with a wallet signature.
    pub is_owned: bool,
}

/// The addresses of an account, with their statistics.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountMiners {
    /// The addresses of the account, of the coin that the path selects.
    pub items: Vec<AccountMiner>,
}

/// An address of an account, with its statistics.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountMiner {
    /// Wallet address.
    pub address: String,
    /// Whether the account has proved ownership of the address with a wallet signature.
    pub is_owned: bool,
    /// Public statistics of the address; null if the ledger has no record of it.
    pub miner: Option<MinerDetail>,
}

/// Request body for registration.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RegisterAccount {
    /// Username: 3 to 32 letters, digits or the characters `._-`; case-insensitive.
    pub name: String,
    /// Password of 15 to 256 characters.
    pub password: String,
    /// An address to track immediately. An address without an accepted share is ignored.
    pub address: Option<String>,
    /// Time zone for notifications, such as `Europe/Berlin`. UTC is used if it is omitted or
    /// unknown.
    pub time_zone: Option<String>,
}

/// Request body for login: either a passkey, or a username and password, plus a code if two-factor
/// authentication (2FA) is enabled.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AccountLogIn {
    /// Username or verified email address.
    pub name: Option<String>,
    /// Password.
    pub password: Option<String>,
    /// A code from an authenticator app, or a recovery code.
    pub code: Option<String>,
    /// The passkey assertion.
    pub passkey: Option<PasskeyAssertion>,
}

/// Request body for reauthentication (step-up): the login credentials without the username.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Factors {
    /// Password.
    pub password: Option<String>,
    /// A code from an authenticator app, or a recovery code.
    pub code: Option<String>,
    /// The passkey assertion.
    pub passkey: Option<PasskeyAssertion>,
}

/// The result of `navigator.credentials.get`, with each value encoded as base64url.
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

/// The result of a login or registration. The response sets the session cookie.
#[derive(Debug, Serialize, ToSchema)]
pub struct LoggedIn {
    /// Log index of the login or registration.
    pub index: u64,
    /// Username.
    pub name: String,
    /// Latest expiry time of the session; null if no session was created because the account awaits
    /// operator approval.
    pub expires_at_ms: Option<u64>,
}

/// The credentials and security state of an account.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountSecurity {
    /// Whether an authenticator app is set up.
    pub has_totp: bool,
    /// Number of unused recovery codes.
    pub recovery_codes_left: usize,
    /// Registered passkeys.
    pub passkeys: Vec<AccountPasskey>,
    /// Active sessions.
    pub sessions: Vec<AccountSession>,
    /// API tokens.
    pub tokens: Vec<AccountKey>,
    /// Read-only links.
    pub links: Vec<AccountKey>,
    /// Pending changes. Securing the account reverts them, except removals of recovery methods.
    pub pending: Vec<PendingChange>,
    /// The wallets of all coins and the email addresses that can reset the password, excluding those
    /// that are listed in `pending`.
    pub recovery_methods: Vec<RecoveryMethod>,
    /// Whether no channel is notified when a worker goes offline.
    pub are_alerts_off: bool,
}

/// A sensitive change that has not taken full effect yet.
#[derive(Debug, Serialize, ToSchema)]
pub struct PendingChange {
    /// The type of change.
    pub kind: PendingKind,
    /// The affected address or contact; null for 2FA changes, and for contacts in an export.
    pub about: Option<String>,
    /// Time at which the change takes full effect.
    pub effective_at_ms: u64,
    /// Whether `/api/v1/account/former-factors/end` can complete the change at once.
    pub can_complete: bool,
}

/// The type of a pending change.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PendingKind {
    /// The new wallet cannot reset the password yet.
    WalletAdded,
    /// The removed wallet can still reset the password.
    WalletRemoved,
    /// The new contact cannot reset the password yet.
    ContactAdded,
    /// The removed contact can still reset the password, and still receives security notifications.
    ContactRemoved,
    /// A password reset can still revert to the previous factors.
    FactorsChanged,
    /// Commissions will be paid to the address.
    PayeeChanged,
    /// The address will be paid through a payment gateway.
    PayoutMethodChanged,
}

/// A passkey.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountPasskey {
    /// Passkey ID: 16 hex digits.
    pub id: String,
    /// Label chosen by the user.
    pub label: String,
    /// Time at which the passkey was added.
    pub created_at_ms: u64,
}

/// An active session.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountSession {
    /// Session ID: 16 hex digits.
    pub id: String,
    /// Whether this is the session that sent the request.
    pub is_current: bool,
    /// Whether this is an admin panel session.
    pub is_panel: bool,
    /// Browser and IP address used to log in.
    pub client: String,
    /// Creation time.
    pub created_at_ms: u64,
    /// Latest expiry time.
    pub expires_at_ms: u64,
}

/// An API token or read-only link, without its secret.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountKey {
    /// ID of the token or link: 16 hex digits.
    pub id: String,
    /// Label that describes its purpose.
    pub label: String,
    /// Whether access is read-only.
    pub is_read_only: bool,
    /// The group or address to which a link is limited; null if it shows the whole account.
    pub limit: Option<LinkLimit>,
    /// Creation time.
    pub created_at_ms: u64,
    /// Expiry time; null for no expiry.
    pub expires_at_ms: Option<u64>,
}

/// Request body for creating an API token.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = MakeAccountToken)]
pub struct CreateAccountToken {
    /// Label that describes the token's purpose: one line of at most 64 bytes.
    pub label: String,
    /// Whether access is read-only.
    #[serde(default)]
    pub is_read_only: bool,
    /// Expiry time; null for no expiry.
    pub expires_at_ms: Option<u64>,
}

/// A newly created API token or read-only link.
#[derive(Serialize, ToSchema)]
#[schema(as = AccountKeyMade)]
pub struct AccountKeyCreated {
    /// Log index at which it was created.
    pub index: u64,
    /// ID of the token or link: 16 hex digits.
    pub id: String,
    /// The secret to send as a bearer token. It is returned only once.
    pub secret: String,
}

/// Request body for changing the password.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPassword {
    /// Password of 15 to 256 characters.
    pub password: String,
}

/// A secret for an authenticator app. It takes effect after it is confirmed with a code from the
/// app.
#[derive(Serialize, ToSchema)]
pub struct TotpOffer {
    /// The secret in base32, for manual entry.
    pub secret: String,
    /// The URI to encode in a QR code.
    pub uri: String,
}

/// Request body for setting up an authenticator app.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTotp {
    /// The secret that the pool generated for this setup.
    pub secret: String,
    /// The current code from the app.
    pub code: String,
}

/// New recovery codes.
#[derive(Serialize, ToSchema)]
#[schema(as = RecoveryCodesMade)]
pub struct RecoveryCodesCreated {
    /// Log index of the change.
    pub index: u64,
    /// The recovery codes, returned only once; empty if the existing codes remain valid.
    pub recovery_codes: Vec<String>,
}

/// Options for `navigator.credentials.get`, to be used with `userVerification: "required"`.
#[derive(Debug, Serialize, ToSchema)]
pub struct PasskeyChallenge {
    /// Challenge in base64url. It is valid for one use, on any node, for five minutes.
    pub challenge: String,
    /// Relying party ID: the host name that passkeys are bound to.
    pub rp_id: String,
}

/// Options for `navigator.credentials.create`, to be used with `residentKey` and
/// `userVerification: "required"`.
#[derive(Debug, Serialize, ToSchema)]
pub struct PasskeyOptions {
    /// Challenge in base64url. It is valid for this session, for five minutes.
    pub challenge: String,
    /// Relying party ID: the host name that the passkey is bound to.
    pub rp_id: String,
    /// Name of the pool.
    pub rp_name: String,
    /// `user.id`, in base64url.
    pub user_handle: String,
    /// Username.
    pub user_name: String,
    /// COSE algorithm identifiers, in order of preference.
    pub algorithms: Vec<i32>,
    /// Credential IDs of the account's existing passkeys, in base64url.
    pub exclude: Vec<String>,
}

/// Request body for adding a passkey: the result of `navigator.credentials.create`, in base64url.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewPasskey {
    /// Label for the passkey: one line of at most 64 bytes.
    pub label: String,
    /// `response.clientDataJSON`.
    pub client_data_json: String,
    /// `response.attestationObject`.
    pub attestation_object: String,
}

/// The purpose of a wallet signature.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum SigningPurpose {
    /// Proves that an account owns the address.
    Own,
    /// Resets the password of the account that owns the address.
    Reset,
}

/// Request body for creating a challenge for a wallet to sign.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AskChallenge)]
pub struct ChallengeRequest {
    /// The purpose of the signature.
    pub purpose: SigningPurpose,
    /// Username.
    pub name: String,
    /// Wallet address.
    pub address: String,
}

/// Request body for sending a password reset email.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = AskResetMail)]
pub struct ResetMailRequest {
    /// Username or verified email address.
    pub name: String,
}

/// Request body for resetting a forgotten password: `token` or `wallet`, plus a 2FA method if 2FA
/// is enabled.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PasswordReset {
    /// The new password.
    pub password: String,
    /// The reset token: the text after `#` in the emailed link.
    pub token: Option<String>,
    /// A wallet signature from an address that the account owns.
    pub wallet: Option<WalletProof>,
    /// A code from an authenticator app, or a recovery code.
    pub code: Option<String>,
    /// The passkey assertion.
    pub passkey: Option<PasskeyAssertion>,
    /// The `receipt` from the preview of this reset, instead of `code` or `passkey`.
    pub receipt: Option<String>,
    /// Undoes the 2FA changes of the last 48 hours, for a user who did not make them. The code or
    /// passkey must then be of a method from before them.
    #[serde(default)]
    pub reverts_factors: bool,
}

/// A wallet signature that authorizes a password reset.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WalletProof {
    /// Username.
    pub name: String,
    /// An address that the account owns, of the coin that the path selects.
    pub address: String,
    /// The challenge text that was signed.
    pub text: String,
    /// The signature, as returned by the coin's wallet.
    pub signature: String,
}

/// The data that the pool stores for an account, excluding secrets and contact destinations.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountExport {
    /// Username, and the addresses of the default coin.
    pub account: AccountOverview,
    /// 2FA methods, sessions, API tokens and links.
    pub security: AccountSecurity,
    /// Groups, and worker settings in all coins.
    pub groups: serde_json::Value,
    /// Contacts, notification settings and notification history.
    pub notices: serde_json::Value,
    /// Tier status, referrals, referral code and commissions in the default coin.
    pub incentives: ExportedIncentives,
    /// Payout methods and sales in the default coin.
    pub gateways: ExportedSales,
    /// Addresses and incentives in each of the pool's other coins.
    pub other_coins: Vec<ExportedCoin>,
}

/// The section of an account export for one coin.
#[derive(Debug, Serialize, ToSchema)]
pub struct ExportedCoin {
    /// Name of the coin.
    pub name: String,
    /// The addresses of this coin that the account tracks.
    pub addresses: Vec<AccountAddress>,
    /// Tier status, referrals and commissions in this coin.
    pub incentives: ExportedIncentives,
    /// Payout methods and sales in this coin.
    pub gateways: ExportedSales,
}
