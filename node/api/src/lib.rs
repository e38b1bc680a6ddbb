//! The pool over HTTP: REST under `/api/v1`, metrics, health, and the dashboard's files.
//!
//! Every answer is computed from one consistent read of the ledger and carries the log index of
//! that read, so a client that moves to another node can ask for a state that is "not older".
//! The public listener reads, and proposes what owners of addresses and [`Accounts`] change of their
//! own. Operators have [`admin`], on a Unix-domain socket, and the [`panel`]: all other
//! commands are proposed there. The cluster is known only as the [`raftpool_ledger::Cluster`]
//! handle. What only the running process knows comes through [`LiveFacts`], and what it knows of the
//! other nodes through [`ClusterControl`].
//!
//! Each coin is served by the same handlers over its own view of the ledger; `coins` selects one by the
//! prefix of the path.
//!
//! [`dto`] says what answers look like, `readers` how they are read from the ledger, `parameters` what
//! can be asked for, and `routes` and [`admin`] put them together. Ledger types are never serialized.
//! [`paths`] names what the command line asks for, with the types of question and answer.
//!
//! What may surprise: the health answers are made here, but `/livez` touches neither the
//! cluster nor the daemons, so that a node that waits for a quorum is not restarted for it.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

pub mod bans;
pub mod control;
pub mod drain;
pub mod export;
pub mod facts;
pub mod issuer;
pub mod notices;
pub mod panel;
pub mod paths;
pub mod payouts;
pub mod typed;

mod backups;
pub mod server;

pub mod admin;

mod accounts;
mod app;
mod branding;
mod census;
mod coins;
mod compatibility;
mod document;
mod events;
mod gateways;
mod groups;
mod guard;
mod health;
mod json;
mod naming;
mod origins;
mod owners;
mod privacy;
mod private;
mod proposing;
mod rates;
mod referral_code;
mod router;
mod routes;
mod site;
mod spreadsheet;
mod summary;
mod visitor;
mod weights;

mod parameters;
mod problem;
mod readers;
mod reading;

pub mod dto;
mod number;

mod metrics;

pub use accounts::{ACCOUNT_SECRET_PREFIXES, AccountParts, Accounts, AccountsError, is_key_right};
pub use admin::{AdminCoinParts, AdminError, AdminParts, AdminServer, Verifier};
pub use backups::{BackupControl, BackupMade};
pub use bans::LocalBans;
pub use control::{ChangeRefusal, ClusterControl, MemberChanged};
pub use document::openapi_json;
pub use drain::DrainControl;
pub use facts::{About, BuildFacts, Condition, LiveFacts, NodeFacts, PayoutFacts, TemplateFacts};
pub use gateways::{GatewayAccess, Onboarding, OnboardingError};
pub use health::{HealthCoinParts, HealthError, HealthParts, HealthServer};
pub use issuer::TokenIssuer;
pub use payouts::{BlockOrigin, BlockPayment, Finding, PayoutInsight};
pub use problem::ProblemBody;
pub use reading::At;
pub use server::{ApiConfig, ApiError, ApiParts, ApiServer, ApiTls, CoinParts};
pub use site::SiteFile;
pub use spreadsheet::TableWriter;
