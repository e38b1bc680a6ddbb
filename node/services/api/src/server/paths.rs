//! Typed endpoints of the admin socket, and those of the public API that the pool's own programs
//! use.
//!
//! The admin constants come from the table in `admin::endpoints`, which also routes them, so the
//! node and the command line cannot disagree.

pub use crate::foundation::paths::{Get, Post, for_coin};
pub use crate::server::admin::endpoints::*;

/// The public endpoints that the pool's own programs use. The OpenAPI document lists all of them.
pub mod public {
    use crate::blocks::types::Block;
    use crate::cluster::types::Nodes;
    use crate::coins::types::CoinList;
    use crate::foundation::At;
    use crate::foundation::dto::PageBack;
    use crate::foundation::paths::Get;
    use crate::miners::types::MinerDetail;
    use crate::payouts::types::PayoutSummary;
    use crate::pool::types::PoolAndNode;

    pub const COINS: Get<At<CoinList>> = Get::new("/api/v1/coins");
    pub const POOL: Get<At<PoolAndNode>> = Get::new("/api/v1/pool");
    pub const NODES: Get<Nodes> = Get::new("/api/v1/nodes");
    pub const BLOCKS: Get<At<PageBack<Block>>> = Get::new("/api/v1/blocks");
    pub const PAYOUTS: Get<At<PageBack<PayoutSummary>>> = Get::new("/api/v1/payouts");
    pub const MINER: Get<At<MinerDetail>> = Get::new("/api/v1/miners/{address}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filling_placeholder_keeps_query_parameters() {
        let tokens = TOKENS.with("min_index", 7).with_segment("xel:abc");
        assert_eq!(tokens.path(), "/admin/v1/tokens/xel:abc");
        assert_eq!(tokens.parameters(), [("min_index", "7".to_owned())]);
        assert_eq!(CHANGE_MEMBERS.with_segment("add").path(), "/admin/v1/cluster/add");
    }

    #[test]
    fn coin_prefix_follows_api_root_and_precedes_page() {
        assert_eq!(for_coin(STATUS.path(), "a"), "/admin/v1/coins/a/status");
        assert_eq!(for_coin("/api/v1/pool", "a"), "/api/v1/coins/a/pool");
        assert_eq!(for_coin("/miner/x", "a"), "/coins/a/miner/x");
    }
}
