//! The HTTP server: the REST API under `/api/v1`, an event stream, metrics, health checks and the
//! dashboard's files. Start reading at `endpoints`, the table of the public API.
//!
//! Operators use [`admin`], on a Unix domain socket, and the [`panel`]. The crate accesses the
//! cluster only through the [`raftpool_ledger::Cluster`] handle. The state of the running process
//! comes from [`NodeInfoSource`], and that of the other nodes from [`ClusterControl`].
//!
//! # Requests
//!
//! Each subject, such as `blocks`, `miners` or `payouts`, has one folder with its types, its ledger
//! reads (`readers`) and its handlers (`public` and `admin`).
//!
//! | Module | Contents |
//! |---|---|
//! | `endpoints` | The public endpoints, from which their router and OpenAPI document are derived |
//! | [`paths`] | The admin endpoints, with the request and response types that the CLI uses |
//! | [`dto`] | Shared response types. An enumerated value that only a newer node knows is preserved (`dto::open_enum`) |
//! | `http::parameters`, `http::reading` | Request parameters; a single ledger read per request |
//! | `http::guard`, `owners` | The checks common to all requests; proof of address ownership |
//! | `accounts`, `groups`, [`notifications`] | Login ([`Accounts`]), and the handlers for logged-in users |
//! | [`admin`], [`panel`] | The admin socket, and the listener that exposes its handlers to operators by role |
//! | [`search`] | The panel's one search, for whatever a support ticket contains |
//! | [`health`] | The pool's health, as the panel shows it |
//! | `compatibility` | The read APIs of other pool software, over the same readers |
//!
//! # Serving
//!
//! | Module | Contents |
//! |---|---|
//! | `http::server::apps` | A router and handler state for each coin, with limits shared between coins |
//! | `coins::routing` | Removes the prefix `/coins/NAME` and selects the router |
//! | `http::server::tls` | Distinguishes TLS from plain HTTP by the first byte |
//! | `http::server::http2`, `http::server::https` | HTTP/2 when it is negotiated over TLS; redirects of pages to HTTPS |
//! | `events` | One task reads the journal once a second for all subscribers, so every node reports the same events under the same indexes |
//! | `health::probes` | `/livez` and each coin's `/readyz`, on a listener that shares no connections, rate limits or reads with the API |
//!
//! # Invariants
//!
//! - Each response comes from one consistent read and includes its log index, so a client that
//!   moves to another node can request a state that is at least as recent.
//! - The public listener proposes only logins and the changes that address owners and users make to
//!   their own data. Every other change comes through the admin socket or the admin panel, with an
//!   author and a reason.
//! - The ledger checks sessions and roles at the command's position in the log.
//! - Ledger types are never serialized, and amounts and work are returned as decimal strings.
//! - `/livez` queries neither the cluster nor a daemon, so a node is not restarted while it waits
//!   for a quorum.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod foundation;
mod server;
mod subjects;

pub use accounts::ACCOUNT_SECRET_PREFIXES;
pub use auth::{
    AccountDeps, Accounts, AccountsError, ContactChannel, DirectMessage, DirectSender,
    GatewayAccess, Onboarding, OnboardingError, Recipient, is_key_correct,
};
pub use backups::{BackupControl, CreatedBackup};
pub use bans::LocalBans;
pub use cluster::drain::DrainControl;
pub use foundation::At;
pub use foundation::admin::Undone;
pub use foundation::issuer::TokenIssuer;
pub use foundation::node::control;
pub use foundation::node::control::{ClusterControl, MemberChangeError, MemberChangeStatus};
pub use foundation::node::info::{BuildInfo, NodeInfo, NodeInfoSource, PayoutInfo, PoolMetadata};
pub use foundation::problem::{AcceptedFactors, ProblemBody};
pub use foundation::spreadsheet::CsvWriter;
pub use foundation::{dto, input, node};
pub use health::probes::is_ready_for_miners;
pub use ledger::verify::Verifier;
pub use payouts::{BlockOrigin, PayoutInspector};
pub use server::admin::deps::{AdminCoinDeps, AdminDeps};
pub use server::admin::{AdminError, AdminServer};
pub use server::health::{HealthCoinDeps, HealthDeps, HealthError, HealthServer};
pub use server::listener::tls::ApiTls;
pub use server::openapi::openapi_json;
pub use server::public::{ApiConfig, ApiDeps, ApiError, ApiServer, CoinDeps};
pub use server::{panel, paths};
pub use site::SiteFile;
pub use subjects::*;
