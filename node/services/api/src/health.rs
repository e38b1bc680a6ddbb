//! The pool's health model, from which every health report is derived.
//!
//! | Module | Contents |
//! |---|---|
//! | [`types`] | What a node reports about itself, and the findings |
//! | `gauges` | Reads a node's report from its metrics |
//! | `findings` | Derives one coin's findings from the reports of all nodes |
//! | [`outcomes`] | Whether a node credits work, and the chain pays the pool's blocks |
//! | `losses` | The findings about those outcomes, and their known causes |
//! | `coins` | Merges the findings of all coins |
//! | [`service`] | Whether mining and payouts work |
//! | `probes` | `/livez` and `/readyz` |

mod coins;
mod findings;
mod gauges;
mod losses;
pub mod outcomes;
pub(crate) mod probes;
pub mod service;
pub mod types;

pub use coins::merge_coin_findings;
pub(crate) use findings::public_health;
pub use findings::{evaluate, findings, mark_recovery};
pub use losses::{WalletAudit, merge_outcomes};
