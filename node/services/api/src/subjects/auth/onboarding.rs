//! The API's interface to the payment providers. The payments themselves are sent by the leader.

use raftpool_ledger::cluster::BoxFuture;

/// A Stripe connected account and the link to its onboarding form. No `Debug`, to keep it out of
/// logs.
pub struct Onboarding {
    /// ID of the connected account.
    pub account: String,
    /// A single-use link that expires after a few minutes. Never store or email it.
    pub url: String,
}

/// An error while starting onboarding.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OnboardingError {
    /// The pool's Stripe account cannot pay the miner's country.
    UnsupportedCountry,
    /// Stripe is unavailable to the pool. Contains a message for the miner.
    Unavailable(String),
}

/// Access to the providers that are configured on this node.
pub trait GatewayAccess: Send + Sync + 'static {
    /// Returns a link to Stripe's onboarding form, first creating a connected account if `account`
    /// is `None`.
    ///
    /// `country` is an ISO 3166 alpha-2 code, or empty for the platform's country. Stripe redirects
    /// the browser to `return_url` when the user leaves the form or the link has expired.
    fn stripe_onboarding<'a>(
        &'a self,
        account: Option<&'a str>,
        country: &'a str,
        return_url: &'a str,
    ) -> BoxFuture<'a, Result<Onboarding, OnboardingError>>;

    /// Returns whether a connected account can receive transfers.
    ///
    /// # Errors
    ///
    /// Returns a message without secrets if Stripe is not configured or does not respond.
    fn is_stripe_account_ready<'a>(
        &'a self,
        account: &'a str,
    ) -> BoxFuture<'a, Result<bool, String>>;
}
