//! The results of the admin panel's search.

use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::accounts::admin_types::UserRow;
use crate::bans::types::Blockers;
use crate::foundation::dto::{Decimal, Page};

/// Response of `GET /admin/v1/search`. Only the first page has more than miners.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct SearchResults {
    /// The miners. A page may be short or empty even if more pages follow.
    pub items: Vec<SearchMatch>,
    /// Pass this as `after` to get the next page; null on the last page.
    pub next_after: Option<String>,
    /// The accounts with this start of a username or this verified email address; at most 20, and
    /// only for the default coin.
    pub accounts: Vec<UserRow>,
    /// Whether the text is an email address, which the operator's role may not search for.
    pub is_email_withheld: bool,
    /// Whether the text looks like a whole address, but is not a valid one of this coin.
    #[serde(default)]
    pub is_invalid_address: bool,
    /// For an IP address or a network, its bans and rejections. Otherwise the matching logins with an
    /// invalid address, or null if there are none.
    pub blockers: Option<Blockers>,
    /// Nodes whose connections and rejections were not searched, because they are unreachable.
    pub unavailable_node_ids: Vec<u64>,
}

/// A miner that matches a search.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SearchMatch {
    /// The miner's address.
    pub address: String,
    /// What matched, such as "Worker attic".
    pub matched: String,
    /// Balance available for payout.
    pub balance_atomic: Decimal,
    /// Time of the last accepted share; null if there is none.
    pub last_share_ms: Option<u64>,
}

/// Response of `GET /admin/v1/miners`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinersFound {
    /// The miners, ordered by address. A page of search results may be short or empty even if more
    /// pages follow.
    #[serde(flatten)]
    pub miners: Page<MinerFound>,
}

/// A miner in the operator's list, which includes miners hidden from the public.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerFound {
    /// The miner's address.
    pub address: String,
    /// Balance available for payout.
    pub balance_atomic: Decimal,
    /// Total amount paid to the miner.
    pub paid_atomic: Decimal,
    /// Time of the last accepted share.
    pub last_share_ms: u64,
    /// Whether the miner's payouts are on hold.
    pub is_held: bool,
}

impl MinerFound {
    pub(crate) fn new(miner: view::Miner, terms: &view::MinerSettings) -> Self {
        Self {
            address: miner.address,
            balance_atomic: miner.balance_atomic.into(),
            paid_atomic: miner.paid_atomic.into(),
            last_share_ms: miner.last_share_ms,
            is_held: terms.hold.is_some(),
        }
    }
}
