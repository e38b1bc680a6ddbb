//! Lists miners for operators, all or those whose address matches a [search term](Term).

use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, Miner};

use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::dto::Page;
use crate::foundation::dto::page::ROWS_MAX;
use crate::foundation::{At, QueryParams, Rows, query_params};
use crate::search::term::Term;
use crate::search::types::{MinerFound, MinersFound};

/// Maximum number of miners scanned for one page of results.
const SCANNED_MAX: usize = 10_000;

query_params! {
    /// A page of a search for miners.
    MinersPage {
        /// An address, a part of one, or a miner's username.
        search: Option<String>,
        /// Pagination cursor: the `next_after` value of the previous page.
        after: Option<String>,
        /// Maximum number of items to return.
        limit: Rows,
    }
}

pub(crate) async fn search(
    admin: Admin,
    params: QueryParams<MinersPage>,
) -> AdminResult<At<MinersFound>> {
    let MinersPage { search, after, limit } = params.params;
    let term = Term::parse(&*admin.issuer, search.as_deref().unwrap_or_default());
    let found = admin.reader.read(params.min_index, move |view| find(view, &term, after, limit));
    Ok(found.await?.map(|miners| MinersFound { miners }))
}

fn find(
    view: &LedgerView<'_>,
    term: &Term,
    after: Option<String>,
    limit: usize,
) -> Result<Page<MinerFound>, StateError> {
    let start = term.address_start();
    let row = |miner: Miner| {
        let terms = view.miner_settings(&miner.address);
        terms.map(|terms| MinerFound::new(miner, &terms))
    };
    if let Some(miner) = view.miner(term.address.as_ref().unwrap_or(&term.text))? {
        return Ok(Page::with_cursor(vec![row(miner)?], None));
    }
    let mut after = after.max(start.map(str::to_owned));
    let mut items = Vec::new();
    for _ in 0..SCANNED_MAX / ROWS_MAX {
        let mut miners = view.miners(after.as_deref(), ROWS_MAX)?;
        miners.retain(|miner| miner.address.starts_with(start.unwrap_or_default()));
        let is_last = miners.len() < ROWS_MAX;
        for miner in miners {
            if items.len() == limit {
                return Ok(Page::with_cursor(items, after));
            }
            after = Some(miner.address.clone());
            if term.matches_address(&miner.address) {
                items.push(row(miner)?);
            }
        }
        if is_last {
            return Ok(Page::with_cursor(items, None));
        }
    }
    Ok(Page::with_cursor(items, after))
}
