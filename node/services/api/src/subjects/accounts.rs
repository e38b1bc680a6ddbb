//! User accounts: registration, login and credentials.
//!
//! A node performs the checks that the ledger cannot (a password, a code, a signature) and proposes
//! the result. The ledger then decides, at the command's log position, whether that proof is
//! sufficient and still valid. Challenges and reset links carry a keyed hash instead of being
//! stored, so any node accepts them and unauthenticated requests for them write nothing.
//!
//! `service` holds a listener's account state, `request` and `caller` identify the client, and
//! `proof` verifies authentication factors. The other modules contain the endpoints by subject.

pub(crate) mod addresses;
pub(crate) mod admin;
pub mod admin_types;
mod caller;
mod client;
pub(crate) mod factors;
mod hashing;
pub(crate) mod incentives;
pub mod invitation_types;
pub(crate) mod invitations;
pub(crate) mod invitee;
pub(crate) mod keys;
pub(crate) mod passkeys;
pub(crate) mod payee_signature;
pub(crate) mod payout_methods;
pub(crate) mod profile;
mod proof;
pub mod recovery_types;
mod request;
pub(crate) mod reseal;
pub(crate) mod reset;
pub(crate) mod sales;
pub(crate) mod sealing;
pub(crate) mod securing;
mod service;
pub(crate) mod sessions;
pub mod types;

use std::sync::Arc;
use std::time::Duration;

use prometheus::{IntCounter, IntCounterVec, Opts, Registry};
use raftpool_ledger::users::normalize_user_name;
use raftpool_secrets::{Keyring, Purpose, password};
use sha2::{Digest, Sha256};

use crate::foundation::issuer::TokenIssuer;
use crate::foundation::problem::Problem;
use crate::gateways::GatewayAccess;
use crate::notifications::DirectSender;
use hashing::Hashing;

pub(crate) use caller::Caller;
pub(crate) use request::AccountRequest;
pub use sealing::is_key_correct;
pub(crate) use service::{ListenerKind, UserService, key_missing, rejection_problem};

/// Prefixes of session secrets, API tokens and read-only links, in that order.
pub const ACCOUNT_SECRET_PREFIXES: [&str; 3] = ["rpb_", "rpa_", "rpl_"];

/// Timeout of a request that changes an account. It allows for low-priority password hashing and
/// for sending email.
pub(crate) const CHANGE_TIMEOUT: Duration = Duration::from_secs(30);

/// Dependencies of accounts, in addition to those of the listener.
pub struct AccountDeps {
    /// Encrypts values that the ledger must not store in plain text. Must be the same on every
    /// node.
    pub keys: Arc<Keyring>,
    /// Base URL of links in emails, such as `https://pool.example`. `None` disables password resets
    /// by email.
    pub site_url: Option<String>,
    /// The pool's name in authenticator apps and passkeys. Defaults to the host name.
    pub pool_name: Option<String>,
    /// Sends confirmation, test and password reset messages.
    pub sender: Arc<dyn DirectSender>,
    /// Onboards miners at the payment providers.
    pub gateways: Arc<dyn GatewayAccess>,
    pub registry: Registry,
    /// Nice value of the password hashing thread. 19 is the lowest priority, and 0 leaves it
    /// unchanged.
    pub hashing_nice: i32,
}

/// Error returned when accounts fail to start.
#[derive(Debug, thiserror::Error)]
pub enum AccountsError {
    #[error("cannot start the password hashing thread")]
    Thread(#[source] std::io::Error),
    /// Metrics with the same names are already registered.
    #[error("cannot register the account metrics")]
    RegisterMetrics(#[source] prometheus::Error),
}

/// Account state shared by all listeners of a node. The hashing thread exits when the last clone is
/// dropped.
#[derive(Clone)]
pub struct Accounts {
    deps: Arc<AccountDeps>,
    hashing: Hashing,
    logins: IntCounterVec,
    key_check: Arc<sealing::KeyCheck>,
}

impl Accounts {
    /// Starts the password hashing thread and registers the metrics. Call once per node.
    pub fn start(deps: AccountDeps) -> Result<Self, AccountsError> {
        let (logins, hashes) = metrics(&deps.registry).map_err(AccountsError::RegisterMetrics)?;
        Ok(Self {
            hashing: Hashing::start(deps.hashing_nice, hashes).map_err(AccountsError::Thread)?,
            deps: Arc::new(deps),
            logins,
            key_check: Arc::default(),
        })
    }

    pub(crate) fn sender(&self) -> &Arc<dyn DirectSender> {
        &self.deps.sender
    }

    /// Returns the base URL of links, without a trailing slash.
    pub(crate) fn site_url(&self) -> Option<&str> {
        let url = self.deps.site_url.as_deref()?;
        Some(url.trim_end_matches('/'))
    }

    /// Validates a new password, and returns its encrypted hash for storage in the ledger.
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
        let (hash, keys) = (hash.await?, &self.deps.keys);
        Ok(keys.seal(Purpose::PASSWORD, &user.to_be_bytes(), &hash, issuer.random()))
    }
}

/// Returns whether `path` is an account endpoint. Other sites may neither call these nor read their
/// responses.
pub(crate) fn is_account_path(path: &str) -> bool {
    let rest = path.strip_prefix("/api/v1/account");
    rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
}

/// Returns the canonical form of an account name.
pub(crate) fn canonical_name(typed: &str) -> Result<String, Problem> {
    normalize_user_name(typed).map_err(|rejection| rejection_problem(&rejection))
}

/// Returns a random non-zero ID, as the ledger requires.
pub(crate) fn random_id(issuer: &dyn TokenIssuer) -> u64 {
    short_id(&issuer.random()).max(1)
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

/// Hashes `bytes` to a 64-bit ID.
fn short_id(bytes: &[u8]) -> u64 {
    u64::from_be_bytes(first_bytes(Sha256::digest(bytes).into()))
}

fn first_bytes<const N: usize>(bytes: [u8; 32]) -> [u8; N] {
    const { assert!(N <= 32) };
    std::array::from_fn(|index| bytes[index])
}
