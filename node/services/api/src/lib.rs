//! The HTTP server: the REST API under `/api/v1`, an event stream, metrics, health checks and the
//! dashboard's files. Start reading at `server::endpoints`, the table of the public API.
//!
//! Operators use the [`AdminServer`], on a Unix domain socket, and the [`panel`]. Both serve the
//! table in [`paths`]. The crate accesses the cluster only through the [`raftpool_ledger::Cluster`]
//! handle. The state of the running process comes from [`NodeInfoSource`], and that of the other
//! nodes from [`ClusterControl`].
//!
//! # Layers
//!
//! | Folder | Contents | May use |
//! |---|---|---|
//! | `foundation` | Parameters, errors, reads, proposals, CSV, shared types ([`dto`]), the node's interfaces, and the means to declare an endpoint | No subject |
//! | `subjects` | One folder for each subject, such as [`blocks`] or [`payouts`], with its types, reads (`readers`), handlers (`public` and `admin`) and caches | The foundation, and the subjects below it |
//! | `server` | Listeners, TLS, routers, the endpoint tables, the assembled state and the OpenAPI documents | Everything |
//!
//! `tests/it/layers.rs` lists the order of the modules and enforces it. The root re-exports the
//! subjects, so their paths omit the layer, as in `crate::blocks`.
//!
//! A handler takes `App` or `Admin` for the ledger and the node, and `State<T>` for any other field
//! of `server::state`, such as its subject's cache.
//!
//! # Serving
//!
//! | Module | Contents |
//! |---|---|
//! | `server::public::apps` | The handler state of each coin, with limits shared between coins |
//! | `server::public::guard` | The checks common to all public requests |
//! | `server::coin_routing` | Removes the prefix `/coins/NAME` and selects the router |
//! | `server::listener` | TLS and plain HTTP on one port, HTTP/2 over TLS, and redirects of pages to HTTPS |
//! | `server::health` | `/livez` and each coin's `/readyz`, on a listener that shares no connections, rate limits or reads with the API |
//! | `auth`, [`owners`] | The identity of a logged-in user; proof of address ownership |
//! | [`events`] | One task reads the journal once a second for all subscribers, so every node reports the same events under the same indexes |
//! | `compatibility` | The read APIs of other pool software, over the same readers |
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
pub use foundation::admin::{Changed, ManualCredit, Undone};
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
