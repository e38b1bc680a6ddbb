//! The pool's health model: turns the nodes' reports into a verdict and a list of problems.
//!
//! The server collects the reports into a [`ClusterStatus`] for each coin, and calls
//! [`History::evaluate`]. `status`, `doctor`, the panel, the site and the metrics only present the
//! result. Notifications only time and word its [`Assessment`].
//!
//! | Module | Contents |
//! |---|---|
//! | [`outcomes`] | Whether a node credits work, and the chain pays the pool's blocks |
//! | `report`, `cluster` | What a node says about itself; the reports of all members |
//! | `quorum` | Which voters form a quorum, and whether a member can be stopped |
//! | `finding` | One thing that is wrong |
//! | `checks`, `links`, `losses` | Derive one coin's findings |
//! | `closure` | Removes those that are expected of a closed coin |
//! | `history` | Amends them with what earlier surveys showed |
//! | [`recurrence`] | When a fault that comes and goes counts as recurring |
//! | `coins` | Merges the findings of all coins |
//! | `causes`, `problems` | Reduce findings to their causes; group those, and add the next step |
//! | `service` | The verdict: whether mining and payouts work |
//! | `offer` | Where a miner should connect now |
//! | `assessment` | The outages and problems for operators, and what proves that one has ended |
//!
//! # Invariants
//!
//! - Nothing here does I/O, or reads a clock or a metric.
//! - A finding's [`raftpool_alarms::Subject`] selects its row in the table of alerts, which has its
//!   severity and scope. No decision depends on a finding's text.
//! - Reports and findings are released JSON, which nodes and commands of other releases read.

#![forbid(unsafe_code)]
#![cfg_attr(not(test), deny(clippy::disallowed_methods))]

mod assessment;
mod causes;
mod checks;
mod closure;
mod cluster;
mod coins;
mod finding;
mod history;
mod links;
mod losses;
mod offer;
pub mod outcomes;
mod problems;
mod quorum;
pub mod recurrence;
mod report;
mod service;

pub use assessment::{Assessment, Mining};
pub use causes::causes;
pub use checks::{
    BACKUP_AGE_MS_MAX, evaluate, findings, mark_recovery, public_health, restart_summary,
    update_pause,
};
pub use closure::Closing;
pub use cluster::{ClusterNode, ClusterStatus, Endpoint, Health, PublicInfo, is_open_phase};
pub use coins::{merge_coin_findings, qualify_commands};
pub use finding::{HealthFinding, Severity};
pub use history::{History, Interruptions, LedgerReport};
pub use losses::WalletAudit;
pub use offer::{MinerAccess, Offer, PoolAddress};
pub use problems::{Problem, problems};
pub use recurrence::Episodes;
pub use report::{Certificate, Daemon, DnsReport, Fault, Gauges, NodeHealth};
pub use service::{DelayedMethods, Service, Verdict};
