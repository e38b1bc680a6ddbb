//! Request and response types. These define the API; ledger types are never exposed.
//!
//! Each subject defines its own types. This module has the shared ones, and re-exports the others
//! for clients of the API.
//!
//! # Units
//!
//! - Fields ending in `_atomic` are decimal strings in the coin's atomic units.
//! - Work and difficulty are decimal strings in expected hashes.
//! - Fields ending in `_ms` are numbers in milliseconds. Timestamps count from the Unix epoch.
//! - Fields ending in `_bps` are hundredths of a percent.
//! - Hashes are 64 lower-case hex digits.
//! - Ratios are decimal strings with six decimal places, rounded down.
//! - Unknown values and times of events that have not happened yet are `null`.

pub mod enums;
pub(crate) mod keys;
pub(crate) mod number;
pub mod open_enum;
pub mod page;

use std::collections::BTreeMap;

use raftpool_ledger::command::RejectReason;
use raftpool_ledger::view::reject_reason_name;

pub use crate::accounts::invitation_types as invitation;
pub use crate::accounts::recovery_types as recovery;
pub use crate::accounts::types as account;
pub use crate::admin::source;
pub use crate::admin::types as admin;
pub use crate::audit::incident_types as incident;
pub use crate::audit::types as audit;
pub use crate::bans::types as ban;
pub use crate::blocks::delay_types as block_delay;
pub use crate::blocks::effort_types as effort;
pub use crate::blocks::stray_types as stray;
pub use crate::blocks::types as block;
pub use crate::branding::types as branding;
pub use crate::cluster::connect_types as connect;
pub use crate::cluster::drain;
pub use crate::cluster::node_types as node;
pub use crate::cluster::service;
pub use crate::cluster::types as cluster;
pub use crate::coins::types as coin;
pub use crate::events::types as event;
pub use crate::finance::admin as finance;
pub use crate::finance::import;
pub use crate::gateways::sale_types as sale;
pub use crate::gateways::types as gateway;
pub use crate::groups::types as group;
pub use crate::incentives::types as incentive;
pub use crate::ledger::account_types as ledger_accounts;
pub use crate::ledger::archive_types as archive;
pub use crate::ledger::export::{self, selection};
pub use crate::ledger::types as journal;
pub use crate::miners::admin_types as miner_admin;
pub use crate::miners::rejection_types as rejection;
pub use crate::miners::reward_types as reward;
pub use crate::miners::types as miner;
pub use crate::network::types as network;
pub use crate::notifications::types as notification;
pub use crate::owners::destination_types as destination;
pub use crate::owners::types as owner;
pub use crate::panel::types as panel;
pub use crate::payouts::admin_types as payout_rules;
pub use crate::payouts::reconcile;
pub use crate::payouts::types as payout;
pub use crate::pool::types as pool;
pub use crate::price::types as price;
pub use crate::series::types as series;
pub use crate::settings::types as settings;
pub use crate::tokens::types as token;
pub use crate::workers::types as worker;
pub use number::{Decimal, Hash};
pub use page::{Page, PageBack};

/// Converts the ledger's rejected share counts to a map keyed by reason name.
pub(crate) fn rejects(counts: &BTreeMap<i32, u64>) -> BTreeMap<&'static str, u64> {
    let mut by_name = BTreeMap::new();
    for (reason, count) in counts {
        // Reasons unknown to this release are counted as "other".
        let reason = RejectReason::try_from(*reason).unwrap_or(RejectReason::RejectUnspecified);
        let sum: &mut u64 = by_name.entry(reject_reason_name(reason)).or_default();
        *sum = sum.saturating_add(*count);
    }
    by_name
}

/// Converts in-memory rejected share counts to a map keyed by reason name.
pub fn rejects_by_name(counts: BTreeMap<RejectReason, u64>) -> BTreeMap<&'static str, u64> {
    let counts = counts.into_iter();
    counts.map(|(reason, count)| (reject_reason_name(reason), count)).collect()
}

pub(crate) fn with_string_keys<T>(by_name: BTreeMap<&'static str, T>) -> BTreeMap<String, T> {
    let by_name = by_name.into_iter();
    by_name.map(|(name, value)| (name.into(), value)).collect()
}
