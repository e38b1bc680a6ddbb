//! What the control loop needs from a payment provider.

use raftpool_ledger::cluster::BoxFuture;

use crate::Money;

/// A request to pay. The same value always produces the same bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Payment {
    /// The idempotency key, which also identifies the payment in the provider's listings.
    pub key: String,
    /// An email address for PayPal, or a connected account's ID for Stripe.
    pub destination: String,
    /// What the recipient receives.
    pub amount: Money,
    /// The pool's name, for the provider's message to the recipient. Empty in a [`Record`].
    pub sender: String,
}

/// Where the money of a payment is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Status {
    /// The provider has not decided, or reports a status that this version does not know.
    Pending,
    /// The recipient has no account with the provider yet.
    Unclaimed,
    /// The recipient has the money, or part of it after a partial reversal.
    Paid,
    /// The money never left the pool's account, or came back unclaimed.
    Returned,
    /// The recipient or the provider has sent the whole payment back.
    Reversed,
}

/// Whom the provider names as the cause of a failed payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Attribution {
    /// The pool's account, so other payments would fail too.
    Pool,
    /// The recipient's account.
    Destination,
    /// Nobody, or an error that this version does not know.
    Nobody,
}

/// The provider's record of a payment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    /// The provider's ID, for [`Provider::look_up`].
    pub reference: String,
    /// The payment's ID in the provider's history, if that is not `reference` and is known yet.
    pub transaction_id: Option<String>,
    /// What the provider was asked to pay. `None` until PayPal has created the batch's item.
    pub payment: Option<Payment>,
    /// Where the money is.
    pub status: Status,
    /// The provider's fee, if it reports one.
    pub fee: Option<Money>,
    /// The provider's codes for why it is held or has failed; may be empty.
    pub cause: String,
    /// Who caused a failure.
    pub attribution: Attribution,
}

/// A payment in the provider's transaction history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Listed {
    /// The key that it was sent with; empty in [`Listing::keyless`].
    pub key: String,
    /// The ID for [`Provider::look_up`].
    pub reference: String,
    /// When the provider created it.
    pub created_ms: u64,
    /// The amount that was sent.
    pub amount: Money,
    /// The provider's fee, if the history shows it with the payment.
    pub fee: Option<Money>,
    /// All that has come back, if that is only a part of the amount.
    pub partial_reversal: Option<Money>,
    /// Where the money is. The history may lag behind [`Provider::look_up`].
    pub status: Status,
}

/// The payments of a period.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Listing {
    /// The payments whose key has the requested prefix.
    pub payments: Vec<Listed>,
    /// The payments whose key the provider has omitted. They may belong to any user of the account.
    pub keyless: Vec<Listed>,
    /// Later payments may be missing.
    pub complete_until_ms: u64,
}

/// Why a call failed. No variant contains a credential or a destination.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProviderError {
    /// This request had no effect, and may succeed later.
    #[error("{0}")]
    Unavailable(String),
    /// This request had no effect, because the credentials or permissions are insufficient.
    #[error("access denied ({0})")]
    Denied(String),
    /// This request had no effect, because the pool's balance with the provider is too low.
    #[error("insufficient funds in the pool's account")]
    InsufficientFunds,
    /// This request had no effect, because of the pool's account or its terms.
    #[error("the pool's account cannot make the payment ({0})")]
    Account(String),
    /// This request had no effect, because it is invalid. That says nothing about earlier requests.
    #[error("request rejected ({0})")]
    Rejected(String),
    /// The key was used before, and the provider does not identify the payment or has a different one.
    #[error("the key was already used for a payment that cannot be matched")]
    KeyUsed,
    /// This request may have taken effect.
    #[error("outcome unknown ({0})")]
    Unknown(String),
}

/// The result of a call to a provider.
pub type Call<'a, T> = BoxFuture<'a, Result<T, ProviderError>>;

/// A payment provider. Every call has a time limit.
pub trait Provider: Send + Sync + 'static {
    /// Verifies the credentials and permissions without moving money.
    fn check(&self) -> Call<'_, ()>;

    /// Sends a payment, or repeats it, and returns the provider's ID for the payment with that key.
    fn pay<'a>(&'a self, payment: &'a Payment) -> Call<'a, String>;

    /// The ID of the payment with this key, regardless of its age. `None` proves nothing, because a
    /// request may still be in progress and not every provider can search.
    fn find<'a>(&'a self, key: &'a str) -> Call<'a, Option<String>>;

    /// The current state of a payment, or `None` if only [`Provider::list`] can report on this ID.
    /// An ID that the provider does not know is [`ProviderError::Rejected`].
    fn look_up<'a>(&'a self, reference: &'a str) -> Call<'a, Option<Record>>;

    /// Asks to cancel an unclaimed payment. Only [`Provider::look_up`] tells whether it came back.
    fn cancel<'a>(&'a self, reference: &'a str) -> Call<'a, ()>;

    /// The payments created from `from_ms` until `to_ms` whose key starts with `key_prefix` or is omitted.
    fn list<'a>(&'a self, key_prefix: &'a str, from_ms: u64, to_ms: u64) -> Call<'a, Listing>;
}
