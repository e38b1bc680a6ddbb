//! What the API needs from the payment providers. Payments themselves are the leader's job.

use raftpool_ledger::cluster::BoxFuture;

/// A Stripe connected account and the link to its form. It has no `Debug`, so that it is never logged.
pub struct Onboarding {
    /// ID of the connected account.
    pub account: String,
    /// The link, which works once and for a few minutes; never store or mail it.
    pub url: String,
}

/// Why onboarding cannot start.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OnboardingError {
    /// The pool's Stripe account cannot pay the miner's country.
    UnsupportedCountry,
    /// The pool cannot use Stripe; a message for the miner.
    Unavailable(String),
}

/// The providers that this node is configured for.
pub trait GatewayAccess: Send + Sync + 'static {
    /// Creates a Stripe connected account unless `account` names one, and returns a link to Stripe's
    /// form. `country` is an ISO 3166 alpha-2 code, or empty for the platform's country. Stripe sends
    /// the browser to `return_url` when the form is left or the link has expired.
    ///
    /// # Errors
    /// See [`OnboardingError`].
    fn stripe_onboarding<'a>(
        &'a self,
        account: Option<&'a str>,
        country: &'a str,
        return_url: &'a str,
    ) -> BoxFuture<'a, Result<Onboarding, OnboardingError>>;

    /// Whether a connected account can receive transfers.
    ///
    /// # Errors
    /// A message without secrets, when Stripe is not configured or does not respond.
    fn is_stripe_account_ready<'a>(
        &'a self,
        account: &'a str,
    ) -> BoxFuture<'a, Result<bool, String>>;
}
