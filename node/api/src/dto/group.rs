//! Workers as an account sees them: in groups, under names of its own.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::Decimal;
use super::series::Series;
use super::worker::{WorkerCounts, WorkerHealth};

/// The groups of an account.
#[derive(Debug, Serialize, ToSchema)]
pub struct Groups {
    /// The oldest first.
    pub items: Vec<Group>,
    /// The workers that are in none of them.
    pub ungrouped: GroupFigures,
    /// False when there are more workers than one answer adds up: ask for each `address` then.
    pub is_complete: bool,
}

/// One group.
#[derive(Debug, Serialize, ToSchema)]
pub struct Group {
    /// What paths call it by.
    pub id: u64,
    /// What the account calls it.
    pub name: String,
    /// Which workers it takes by itself.
    pub prefixes: Vec<GroupPrefix>,
    /// How it is doing.
    pub figures: GroupFigures,
}

/// Takes workers into a group by their names, new ones included. The longest one that fits counts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GroupPrefix {
    /// What the names begin with, in any case; empty or `*`: every worker.
    pub text: String,
    /// Only workers of this address; null: of each.
    pub address: Option<String>,
}

/// Sums over the workers that are in a group now.
#[derive(Debug, Serialize, ToSchema)]
pub struct GroupFigures {
    /// Its workers, without those that were cleared away.
    pub workers: WorkerCounts,
    /// Workers that were cleared away; what they did still counts.
    pub cleared: u64,
    /// Estimated hashes per second over about the last ten minutes.
    pub hashrate: u64,
    /// Accepted shares, ever.
    pub shares: u64,
    /// Accepted work, ever.
    pub work: Decimal,
    /// Refused shares by reason, ever.
    pub rejects: BTreeMap<&'static str, u64>,
    /// When the newest share was accepted.
    pub last_share_at_ms: Option<u64>,
}

/// The work over time of the workers that are in a group now.
#[derive(Debug, Serialize, ToSchema)]
pub struct GroupSeries {
    /// The spans.
    #[serde(flatten)]
    pub series: Series,
    /// What to give as `before_ms` for older spans, which a large group has no room for; else null.
    pub next_before_ms: Option<u64>,
    /// False when there are more workers than one answer adds up: ask for each `address` then.
    pub is_complete: bool,
}

/// A group's part of what its addresses were credited. The books credit addresses: each day's credits
/// are divided by the work of that day, and rounded down.
#[derive(Debug, Serialize, ToSchema)]
pub struct GroupEarnings {
    /// Days of UTC, today first.
    pub items: Vec<GroupDay>,
    /// Whether older days are left out, because they have more credits than one answer adds up.
    pub is_shortened: bool,
    /// False when there are more workers than one answer adds up: ask for each `address` then.
    pub is_complete: bool,
}

/// One day of a group.
#[derive(Debug, Serialize, ToSchema)]
pub struct GroupDay {
    /// When it begins.
    pub start_ms: u64,
    /// The group's accepted work.
    pub work: Decimal,
    /// Its part of the credits for settled blocks and paid shares.
    pub earned_atomic: Decimal,
}

/// One worker of an account's addresses.
#[derive(Debug, Serialize, ToSchema)]
pub struct AccountWorker {
    /// Whose it is.
    pub address: String,
    /// What everybody sees of it.
    #[serde(flatten)]
    pub health: WorkerHealth,
    /// What this account alone calls it.
    pub private_name: Option<String>,
    /// Its group; null: none.
    pub group: Option<u64>,
    /// Whether it was put there by hand, so that prefixes do not move it.
    pub is_placed: bool,
    /// Whether it is out of sight until its next share.
    pub is_cleared: bool,
}

/// A new group.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct MakeGroup {
    /// One line of 1 to 64 bytes that no other group of the account has.
    pub name: String,
    /// 16 at most.
    #[serde(default)]
    pub prefixes: Vec<GroupPrefix>,
}

/// A group that was just made.
#[derive(Debug, Serialize, ToSchema)]
pub struct GroupMade {
    /// Log index from which on it is there.
    pub index: u64,
    /// What paths call it by.
    pub id: u64,
}

/// Changes of a group; what is left out stays.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeGroup {
    /// Its new name.
    pub name: Option<String>,
    /// All the prefixes it shall have.
    pub prefixes: Option<Vec<GroupPrefix>>,
}

/// Names a worker.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct WorkerOfAddress {
    /// An address of the account.
    pub address: String,
    /// The name its miner gives.
    pub worker: String,
}

/// Changes of many workers, of all of them or none; what is left out stays.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ChangeWorkers {
    /// 1 to 1,000.
    pub workers: Vec<WorkerOfAddress>,
    /// Puts them into this group, whatever prefixes say; 0: into none.
    pub group: Option<u64>,
    /// True leaves their group to the prefixes again.
    pub by_prefix: Option<bool>,
    /// What this account calls them; empty takes it away.
    pub private_name: Option<String>,
    /// Puts them out of sight until their next share, or brings them back.
    pub is_cleared: Option<bool>,
}

/// Clears old machines away.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ClearWorkers {
    /// Workers without a share since this time are out of sight until their next; 0 brings all back.
    pub silent_since_ms: u64,
    /// Only those of this address.
    pub address: Option<String>,
}
