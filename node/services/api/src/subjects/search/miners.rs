//! Finds the miners that a search term concerns.

use std::collections::BTreeMap;

use raftpool_ledger::StateError;
use raftpool_ledger::sales::provider_title;
use raftpool_ledger::view::{LedgerView, Miner, NameCursor, NameSearch, Payout, PayoutStatus};

use super::term::Term;
use super::types::{SearchMatch, SearchResults};
use crate::foundation::node::control::Lookup;

/// Number of addresses and workers after which a scan ends.
const NAMES_SCANNED_MAX: usize = 20_000;
/// Maximum number of transactions that are compared with a shortened ID.
const TRANSACTIONS_MAX: usize = 16;
/// Number of the newest sales in which a provider's payment ID is found.
const SALES_SCANNED_MAX: usize = 2_000;
/// Number of matches after which a scan ends.
const MATCHES_MAX: usize = 20;
/// Maximum number of worker names that a match lists.
const WORKERS_NAMED_MAX: usize = 3;

/// Returns one page of miners. `lookup` is what the nodes know about the term.
pub(super) fn find(
    view: &LedgerView<'_>,
    term: &Term,
    lookup: &Lookup,
    after: Option<String>,
) -> Result<SearchResults, StateError> {
    let mut results = SearchResults::default();
    if term.text.is_empty() {
        return Ok(results);
    }
    if after.is_none() {
        let mut found = exact_matches(view, term, lookup)?;
        let is_settled = !found.is_empty() && !term.is_short_hash();
        if !is_settled {
            found.extend(rejected_newcomers(view, term, lookup)?);
        }
        for (address, matched) in found {
            let miner = view.miner(&address)?;
            results.items.push(SearchMatch::new(address, matched, miner.as_ref()));
        }
        if is_settled {
            return Ok(results);
        }
    }
    results.next_after = scan(view, term, after.as_deref(), &mut results.items)?;
    Ok(results)
}

/// Returns the addresses that the term identifies without a scan, with what matched.
fn exact_matches(
    view: &LedgerView<'_>,
    term: &Term,
    lookup: &Lookup,
) -> Result<BTreeMap<String, String>, StateError> {
    if let Some(address) = &term.address {
        return Ok([(address.clone(), "Address".to_owned())].into());
    }
    if term.network.is_some() {
        let sources = lookup.sources.iter();
        return Ok(sources
            .map(|(miner, ip)| (miner.clone(), format!("IP address {ip}")))
            .collect());
    }
    let mut found = BTreeMap::new();
    if let Some(start) = term.hash_start() {
        for (hash, id) in view.transactions_under(&start, TRANSACTIONS_MAX)? {
            if term.matches_hash(&hash)
                && let Some(payout) = view.payout(id)?
            {
                found.extend(payees(view, payout, hash)?);
            }
        }
    }
    let sales = view.sales(None, SALES_SCANNED_MAX)?.into_iter();
    found.extend(sales.filter(|sale| term.matches_id(&sale.provider_id)).map(|sale| {
        let matched = format!("{} payment {}", provider_title(sale.provider()), sale.id);
        (sale.miner, matched)
    }));
    Ok(found)
}

/// Returns the payees of a payout that was found by the transaction `hash`.
fn payees(
    view: &LedgerView<'_>,
    payout: Payout,
    hash: [u8; 32],
) -> Result<Vec<(String, String)>, StateError> {
    let currency = view.currency()?;
    let state = match payout.status {
        PayoutStatus::Confirmed { tx_hash, .. } if tx_hash == hash => "confirmed",
        PayoutStatus::Confirmed { .. } => "confirmed in another transaction",
        PayoutStatus::Reserved | PayoutStatus::Signed => "not confirmed yet",
        PayoutStatus::Released { .. } => "cancelled",
        PayoutStatus::Abandoned { .. } => "abandoned",
    };
    let matches = payout.payees.into_iter().map(|payee| {
        let amount = currency.amount(payee.transfer_atomic);
        (payee.address, format!("Payout {} of {amount}, {state}", payout.id))
    });
    Ok(matches.collect())
}

/// Returns the matches that the scan cannot find, because the ledger has no share of theirs.
fn rejected_newcomers(
    view: &LedgerView<'_>,
    term: &Term,
    lookup: &Lookup,
) -> Result<BTreeMap<String, String>, StateError> {
    let mut found = BTreeMap::new();
    for rejection in &lookup.rejections {
        let (Some(miner), Some(worker)) = (&rejection.miner, &rejection.worker) else {
            continue;
        };
        let is_new = (term.matches_address(miner) && view.miner(miner)?.is_none())
            || (term.matches_worker(worker) && view.worker(miner, worker)?.is_none());
        if is_new && found.len() < MATCHES_MAX {
            found.insert(miner.clone(), format!("Rejected worker {worker}"));
        }
    }
    Ok(found)
}

/// Adds the miners after `after` whose address or worker matches, and returns the next cursor.
fn scan(
    view: &LedgerView<'_>,
    term: &Term,
    after: Option<&str>,
    items: &mut Vec<SearchMatch>,
) -> Result<Option<String>, StateError> {
    let search = NameSearch {
        is_address: &|address| term.matches_address(address),
        worker_text: &term.text,
        keys_max: NAMES_SCANNED_MAX,
        matches_max: MATCHES_MAX,
    };
    let (matches, next) = view.find_names(&search, NameCursor::parse(after.unwrap_or_default()))?;
    for found in matches {
        if !items.iter().any(|it| it.address == found.address) {
            let miner = view.miner(&found.address)?;
            items.push(SearchMatch::new(found.address, describe(found.workers), miner.as_ref()));
        }
    }
    Ok(next.map(|cursor| cursor.to_string()))
}

/// Says what matched: these workers, or without any, the address.
fn describe(mut workers: Vec<String>) -> String {
    // The order of the keys would hint at hidden names.
    workers.sort_unstable();
    match workers.as_slice() {
        [] => "Address".to_owned(),
        [only] => format!("Worker {only}"),
        names if names.len() <= WORKERS_NAMED_MAX => format!("Workers {}", names.join(", ")),
        names => {
            let (named, more) = names.split_at(WORKERS_NAMED_MAX);
            format!("Workers {} and {} more", named.join(", "), more.len())
        }
    }
}

impl SearchMatch {
    fn new(address: String, matched: String, miner: Option<&Miner>) -> Self {
        Self {
            address,
            matched,
            balance_atomic: miner.map_or(0, |miner| miner.balance_atomic).into(),
            last_share_ms: miner.map(|miner| miner.last_share_ms).filter(|at_ms| *at_ms > 0),
        }
    }
}
