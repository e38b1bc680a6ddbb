//! Extracts the pool ID, address and query from a request.
//!
//! As in ASP.NET, query keys and enum values are case-insensitive and unknown keys are ignored.

use std::collections::HashMap;

use axum::extract::{FromRequestParts, Path, Query};
use axum::http::request::Parts;
use raftpool_ledger::StateError;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::view::LedgerView;

use super::pools::Pools;
use crate::compatibility::CoinState;
use crate::compatibility::paging::Pager;
use crate::compatibility::privacy::is_visible;
use crate::foundation::dto::page::ROWS_MAX;
use crate::foundation::input::shorten;
use crate::foundation::{OfMiner, PathSpec, Problem, problem};

/// Miningcore's default page size.
pub(super) const PAGE_SIZE_DEFAULT: usize = 15;

/// A request, with the handler state of the coin that its pool ID selects.
pub(super) struct Routed(pub(super) CoinState, pub(super) Request);

/// A request for a configured pool ID.
pub(super) struct Request {
    /// The ID as it appears in the path.
    pub(super) pool_id: String,
    pub(super) currency: Currency,
    address: Option<String>,
    query: Vec<(String, String)>,
    is_v2: bool,
}

/// The data that a request may read.
#[derive(Clone, Copy)]
pub(super) enum Scope<'a> {
    /// The path contains no address.
    Pool,
    /// The path contains the address of a visible miner.
    Miner(&'a str),
    /// The path contains an address that is not in the ledger.
    Unknown,
}

impl FromRequestParts<Pools> for Routed {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, pools: &Pools) -> Result<Self, Problem> {
        let path = Path::<HashMap<String, String>>::from_request_parts(parts, pools).await;
        let Path(mut path) =
            path.map_err(|_| Problem::new(problem::BAD_PATH, "the path is not valid UTF-8"))?;
        let Query(query) = Query::<Vec<(String, String)>>::try_from_uri(&parts.uri)
            .map_err(|_| Problem::parameter("", "the query string is malformed"))?;
        let pool = pools.find(path.remove("pool").unwrap_or_default()).await?;
        let request = Request {
            pool_id: pool.id,
            currency: pool.coin.params.currency,
            address: path.remove("address").map(OfMiner::read).transpose()?,
            query,
            is_v2: parts.uri.path().starts_with("/api/v2/"),
        };
        Ok(Self(pool.state, request))
    }
}

impl Request {
    /// Applies the privacy rule to the address in the path.
    pub(super) fn scope(&self, view: &LedgerView<'_>) -> Result<Scope<'_>, StateError> {
        Ok(match &self.address {
            None => Scope::Pool,
            Some(address) if is_visible(view, address)? => Scope::Miner(address),
            Some(_) => Scope::Unknown,
        })
    }

    /// Returns a pager for the requested page. Oversized pages are clamped rather than rejected,
    /// because front ends request 500 rows.
    pub(super) fn pager(&self) -> Result<Pager, Problem> {
        let size = self.number("pageSize")?.unwrap_or(PAGE_SIZE_DEFAULT);
        if size == 0 {
            return Err(Problem::parameter("pageSize", "must be at least 1"));
        }
        let page = self.number("page")?.unwrap_or(0);
        Ok(Pager::new(page, size.min(ROWS_MAX), self.is_v2))
    }

    /// Parses a repeatable enum parameter.
    pub(super) fn choices<T: Copy>(
        &self,
        key: &str,
        options: &[(&str, T)],
    ) -> Result<Vec<T>, Problem> {
        let parse = |text: &str| {
            let found = options.iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
            found.map(|(_, value)| *value).ok_or_else(|| {
                let names: Vec<&str> = options.iter().map(|(name, _)| *name).collect();
                let (names, text) = (names.join(", "), shorten(text));
                Problem::parameter(key, format!("must be one of {names}, not \"{text}\""))
            })
        };
        self.values(key).map(parse).collect()
    }

    /// Parses an enum parameter. The first option is the default.
    pub(super) fn choice<T: Copy, const N: usize>(
        &self,
        key: &str,
        options: [(&str, T); N],
    ) -> Result<T, Problem> {
        let chosen = self.choices(key, &options)?.first().copied();
        Ok(chosen.unwrap_or(options[0].1))
    }

    fn number(&self, key: &str) -> Result<Option<usize>, Problem> {
        let Some(text) = self.values(key).next() else {
            return Ok(None);
        };
        if !text.bytes().all(|byte| byte.is_ascii_digit()) {
            let detail = format!("must be a whole number, not \"{}\"", shorten(text));
            return Err(Problem::parameter(key, detail));
        }
        // A string of digits fails to parse only on overflow.
        Ok(Some(text.parse().unwrap_or(usize::MAX)))
    }

    fn values(&self, key: &str) -> impl Iterator<Item = &str> {
        self.query
            .iter()
            .filter(move |(name, value)| name.eq_ignore_ascii_case(key) && !value.is_empty())
            .map(|(_, value)| value.as_str())
    }
}
