//! Typed endpoints of the admin socket, and those of the public API that the pool's own programs
//! use.
//!
//! The admin constants come from the table in `admin::endpoints`, which also routes them, so the
//! node and the command line cannot disagree.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use axum::routing::MethodFilter;

pub use crate::server::admin::endpoints::*;

/// The roots after which a coin's prefix is inserted.
pub(crate) const API_ROOTS: [&str; 2] = ["/api/v1", "/admin/v1"];
/// The segment that precedes a coin's name in a path.
pub(crate) const COIN_PREFIX: &str = "/coins/";

/// Returns the path of an endpoint or page for the named coin. Single-coin releases do not serve
/// such paths, even for the default coin.
pub fn for_coin(path: &str, coin_name: &str) -> String {
    let root = API_ROOTS.into_iter().find(|root| path.starts_with(*root));
    let (root, rest) = path.split_at(root.map_or(0, str::len));
    format!("{root}{COIN_PREFIX}{coin_name}{rest}")
}

/// A GET endpoint with response type `T`.
pub struct Get<T> {
    path: Cow<'static, str>,
    parameters: Vec<(&'static str, String)>,
    response: PhantomData<fn() -> T>,
}

/// A POST endpoint with request body `B` and response type `T`.
pub struct Post<B, T> {
    path: Cow<'static, str>,
    types: PhantomData<fn(B) -> T>,
}

impl<T> Get<T> {
    pub(crate) const METHOD: MethodFilter = MethodFilter::GET;

    pub(crate) const fn new(path: &'static str) -> Self {
        Self { path: Cow::Borrowed(path), parameters: Vec::new(), response: PhantomData }
    }

    pub fn path(&self) -> &str {
        &self.path
    }

    /// Returns the query parameters.
    pub fn parameters(&self) -> &[(&'static str, String)] {
        &self.parameters
    }

    /// Replaces the path's `{placeholder}`.
    pub fn with_segment(self, segment: &str) -> Self {
        Self { path: fill_placeholder(&self.path, segment).into(), ..self }
    }

    /// Adds a query parameter.
    pub fn with(mut self, name: &'static str, value: impl fmt::Display) -> Self {
        self.parameters.push((name, value.to_string()));
        self
    }
}

impl<B, T> Post<B, T> {
    pub(crate) const METHOD: MethodFilter = MethodFilter::POST;

    pub(crate) const fn new(path: &'static str) -> Self {
        Self { path: Cow::Borrowed(path), types: PhantomData }
    }

    pub fn path(&self) -> &str {
        &self.path
    }

    /// Replaces the path's `{placeholder}`.
    pub fn with_segment(self, segment: &str) -> Self {
        Self { path: fill_placeholder(&self.path, segment).into(), ..self }
    }
}

fn fill_placeholder(path: &str, segment: &str) -> String {
    let parts = path.split_once('{');
    let parts = parts.and_then(|(before, rest)| Some((before, rest.split_once('}')?.1)));
    let (before, after) = parts.unwrap_or((path, ""));
    format!("{before}{segment}{after}")
}

/// The public endpoints that the pool's own programs use. The OpenAPI document lists all of them.
pub mod public {
    use super::Get;
    use crate::blocks::types::Block;
    use crate::cluster::types::Nodes;
    use crate::coins::types::CoinList;
    use crate::foundation::dto::PageBack;
    use crate::foundation::reading::At;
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
