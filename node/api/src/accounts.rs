//! Accounts: registering, logging in, and all that lets somebody into one.
//!
//! A node checks what only it can check (a password, a code, a signature) and proposes what it found;
//! the ledger judges at the command's place in the log whether that is enough and still true. Challenges
//! and reset links carry a keyed hash instead of being stored, so any node takes them and strangers who ask
//! for them write nothing.
//!
//! `desk` is what a listener serves accounts from, `visit` and `caller` say who asks, `proof` checks
//! factors, and the other modules are paths by subject.

mod addresses;
mod caller;
mod client;
mod desk;
mod factors;
mod hashing;
mod incentives;
pub(crate) mod invitee;
mod keys;
mod passkeys;
mod payee_signature;
mod payout_methods;
mod profile;
mod proof;
mod reset;
mod sales;
pub(crate) mod sealing;
mod securing;
mod sessions;
mod visit;

use std::sync::Arc;
use std::time::Duration;

use axum::extract::DefaultBodyLimit;
use prometheus::{IntCounter, IntCounterVec, Opts, Registry};
use raftpool_ledger::users::user_name;
use raftpool_secrets::{Keyring, Purpose, password};
use sha2::{Digest, Sha256};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::gateways::GatewayAccess;
use crate::issuer::TokenIssuer;
use crate::notices::Courier;
use crate::problem::Problem;
use hashing::Hashing;

pub(crate) use caller::Caller;
pub(crate) use desk::{Desk, Entrance, key_missing, refusal};
pub use sealing::is_key_right;
pub(crate) use visit::Visit;

/// What the text of a session, of an API token and of a read-only link begins with.
pub const ACCOUNT_SECRET_PREFIXES: [&str; 3] = ["rpb_", "rpa_", "rpl_"];

/// Longest time for a request that changes an account: a password is hashed when the processor has
/// nothing better to do, and a mail takes its time.
pub(crate) const CHANGE_TIMEOUT: Duration = Duration::from_secs(30);

/// Most bytes of a body; a new passkey may come with certificates.
const BODY_BYTES_MAX: usize = 16_384;

/// What accounts need beside what a listener has.
pub struct AccountParts {
    /// Seals what must not be in the books in clear text; the same on every node.
    pub keys: Arc<Keyring>,
    /// What links in mails begin with, such as `https://pool.example`; none: no resets by mail.
    pub site_url: Option<String>,
    /// What authenticator apps and passkeys call the pool; none: its host name.
    pub pool_name: Option<String>,
    /// Sends confirmations, tests and resets.
    pub courier: Arc<dyn Courier>,
    /// Onboards miners at the payment providers.
    pub gateways: Arc<dyn GatewayAccess>,
    /// The process's metrics.
    pub registry: Registry,
    /// Nice value of the thread that hashes passwords: 19 gives way to everything, 0 leaves it as it is.
    pub hashing_nice: i32,
}

/// Why accounts did not start.
#[derive(Debug, thiserror::Error)]
pub enum AccountsError {
    /// The system gives no thread.
    #[error("cannot start the password hashing thread")]
    Thread(#[source] std::io::Error),
    /// The registry has metrics of these names already.
    #[error("cannot register the account metrics")]
    RegisterMetrics(#[source] prometheus::Error),
}

/// What all listeners of a node share for accounts. The hashing thread ends with the last clone.
#[derive(Clone)]
pub struct Accounts {
    parts: Arc<AccountParts>,
    hashing: Hashing,
    logins: IntCounterVec,
    key_check: Arc<sealing::KeyCheck>,
}

impl Accounts {
    /// Starts the thread that hashes passwords; once for a node.
    ///
    /// # Errors
    /// When the system gives no thread, or the registry has these metrics already.
    pub fn start(parts: AccountParts) -> Result<Self, AccountsError> {
        let (logins, hashes) = metrics(&parts.registry).map_err(AccountsError::RegisterMetrics)?;
        Ok(Self {
            hashing: Hashing::start(parts.hashing_nice, hashes).map_err(AccountsError::Thread)?,
            parts: Arc::new(parts),
            logins,
            key_check: Arc::default(),
        })
    }

    pub(crate) fn courier(&self) -> &Arc<dyn Courier> {
        &self.parts.courier
    }

    /// What links begin with, without a slash at its end.
    pub(crate) fn site_url(&self) -> Option<&str> {
        let url = self.parts.site_url.as_deref()?;
        Some(url.trim_end_matches('/'))
    }

    /// What the books keep of a new password, if it will do.
    pub(crate) async fn seal_password(
        &self,
        issuer: &dyn TokenIssuer,
        user: u64,
        name: &str,
        typed: &str,
    ) -> Result<Vec<u8>, Problem> {
        password::check(typed, name).map_err(|weakness| bad_field("password", weakness))?;
        let (typed, salt) = (typed.to_owned(), first_bytes(issuer.random()));
        let hash = self.hashing.run(move |hasher| hasher.hash(&typed, &salt));
        let (hash, keys) = (hash.await?, &self.parts.keys);
        Ok(keys.seal(Purpose::PASSWORD, &user.to_be_bytes(), &hash, issuer.random()))
    }
}

/// Whether a path is one of accounts, which pages of other sites may neither read nor ask.
pub(crate) fn is_theirs(path: &str) -> bool {
    let rest = path.strip_prefix("/api/v1/account");
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// The one spelling of an account's name.
pub(crate) fn name_of(typed: &str) -> Result<String, Problem> {
    user_name(typed).map_err(|rejection| refusal(&rejection))
}

/// An id as the ledger wants them: random, and not zero.
pub(crate) fn random_id(issuer: &dyn TokenIssuer) -> u64 {
    short_id(&issuer.random()).max(1)
}

/// The paths of the public listener.
pub(crate) fn resources() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(profile::register_account, profile::delete_account))
        .routes(routes!(profile::export_account))
        .routes(routes!(keys::make_account_token))
        .routes(routes!(keys::revoke_account_token))
        .routes(routes!(keys::make_account_link))
        .routes(routes!(keys::revoke_account_link))
        .routes(routes!(addresses::account_addresses))
        .routes(routes!(addresses::follow_address, addresses::unfollow_address))
        .routes(routes!(addresses::account_challenge))
        .routes(routes!(addresses::own_address))
        .routes(routes!(incentives::account_incentives))
        .routes(routes!(incentives::set_referrer))
        .routes(routes!(payee_signature::payee_challenge))
        .routes(routes!(payee_signature::sign_payee))
        .routes(routes!(incentives::account_commissions))
        .routes(routes!(incentives::account_credits))
        .routes(routes!(payout_methods::payout_methods))
        .routes(routes!(payout_methods::choose_payout_method, payout_methods::remove_payout_method))
        .routes(routes!(payout_methods::start_stripe_onboarding))
        .routes(routes!(sales::account_sales))
        .routes(routes!(sales::account_sale))
        .routes(routes!(securing::secure_account))
        .routes(routes!(reset::ask_reset_mail))
        .routes(routes!(reset::reset_password))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .merge(entrance())
}

/// The paths that the panel's listener has as well: logging in, factors and sessions.
pub(crate) fn entrance<S: Clone + Send + Sync + 'static>() -> OpenApiRouter<S> {
    OpenApiRouter::new()
        .routes(routes!(profile::account_service))
        .routes(routes!(profile::account))
        .routes(routes!(profile::account_security))
        .routes(routes!(sessions::log_in, sessions::log_out))
        .routes(routes!(sessions::step_up))
        .routes(routes!(sessions::end_other_sessions))
        .routes(routes!(sessions::end_session))
        .routes(routes!(factors::change_password))
        .routes(routes!(factors::offer_totp, factors::set_totp, factors::remove_totp))
        .routes(routes!(factors::renew_recovery_codes))
        .routes(routes!(passkeys::passkey_challenge))
        .routes(routes!(passkeys::passkey_options))
        .routes(routes!(passkeys::add_passkey))
        .routes(routes!(passkeys::remove_passkey))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
}

fn metrics(registry: &Registry) -> Result<(IntCounterVec, IntCounter), prometheus::Error> {
    let logins = Opts::new(
        "raftpool_account_logins_total",
        "Login attempts on this node, by result: accepted, wrong, or limited (rate limited, or the \
         node was too busy).",
    );
    let logins = IntCounterVec::new(logins, &["result"])?;
    for result in ["accepted", "wrong", "limited"] {
        logins.with_label_values(&[result]);
    }
    let hashes = IntCounter::new("raftpool_password_hashes_total", "Password hashes computed.")?;
    registry.register(Box::new(logins.clone()))?;
    registry.register(Box::new(hashes.clone()))?;
    Ok((logins, hashes))
}

fn bad_field(field: &str, why: impl std::fmt::Display) -> Problem {
    Problem::field(field, why)
}

/// 64 bits that stand for any number of bytes.
fn short_id(bytes: &[u8]) -> u64 {
    u64::from_be_bytes(first_bytes(Sha256::digest(bytes).into()))
}

fn first_bytes<const N: usize>(bytes: [u8; 32]) -> [u8; N] {
    const { assert!(N <= 32) };
    std::array::from_fn(|place| bytes[place])
}
