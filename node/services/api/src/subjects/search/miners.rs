//! Finds the miners that a search term concerns.

use std::collections::BTreeMap;

use raftpool_ledger::StateError;
use raftpool_ledger::sales::provider_title;
use raftpool_ledger::view::{LedgerView, Miner, PayoutStatus};

use super::term::Term;
use super::types::{SearchMatch, SearchResults};
use crate::foundation::node::control::Lookup;

/// Maximum number of addresses that one request scans.
const ADDRESSES_SCANNED_MAX: usize = 20_000;
/// A request also ends with the address that takes it to this many workers.
const WORKERS_SCANNED_MAX: usize = 100_000;
/// Maximum number of an address's retired workers that are scanned.
const RETIRED_SCANNED_MAX: usize = 1_000;
/// Number of the newest sales in which a provider's payment ID is found.
const SALES_SCANNED_MAX: usize = 2_000;
/// Number of matches after which a scan ends.
const MATCHES_MAX: usize = 20;
/// Number of addresses per read.
const CHUNK: usize = 500;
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
        let exact = exact_matches(view, term, lookup)?;
        let is_settled = !exact.is_empty();
        let found = if is_settled { exact } else { rejected_newcomers(view, term, lookup)? };
        for (address, matched) in found {
            let miner = view.miner(&address)?;
            results.items.push(SearchMatch::new(address, matched, miner.as_ref()));
        }
        if is_settled {
            return Ok(results);
        }
    }
    results.next_after = scan(view, term, after, &mut results.items)?;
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
    if let Some(hash) = term.transaction_hash()
        && let Some(id) = view.payout_id_of(&hash)?
        && let Some(payout) = view.payout(id)?
    {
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
            (payee.address, format!("Payout {id} of {amount}, {state}"))
        });
        return Ok(matches.collect());
    }
    let matches = view
        .sales(None, SALES_SCANNED_MAX)?
        .into_iter()
        .filter(|sale| sale.provider_id.eq_ignore_ascii_case(&term.text))
        .map(|sale| {
            let matched = format!("{} payment {}", provider_title(sale.provider()), sale.id);
            (sale.miner, matched)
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
    mut after: Option<String>,
    items: &mut Vec<SearchMatch>,
) -> Result<Option<String>, StateError> {
    let (items_max, mut workers_scanned) = (items.len() + MATCHES_MAX, 0);
    for _ in 0..ADDRESSES_SCANNED_MAX / CHUNK {
        let miners = view.miners(after.as_deref(), CHUNK)?;
        for miner in &miners {
            if items.len() >= items_max || workers_scanned >= WORKERS_SCANNED_MAX {
                return Ok(after);
            }
            let address = &miner.address;
            after = Some(address.clone());
            let matched = if term.matches_address(address) {
                Some("Address".to_owned())
            } else {
                let mut workers = view.workers(address, None, usize::MAX)?;
                workers.extend(view.workers_retired_since(address, 0, RETIRED_SCANNED_MAX)?);
                workers_scanned += workers.len();
                let names = workers.iter().map(|worker| worker.name.as_str());
                name_workers(&Vec::from_iter(names.filter(|name| term.matches_worker(name))))
            };
            if let Some(matched) = matched
                && !items.iter().any(|it| it.address == *address)
            {
                items.push(SearchMatch::new(address.clone(), matched, Some(miner)));
            }
        }
        if miners.len() < CHUNK {
            return Ok(None);
        }
    }
    Ok(after)
}

fn name_workers(names: &[&str]) -> Option<String> {
    match names {
        [] => None,
        [only] => Some(format!("Worker {only}")),
        _ if names.len() <= WORKERS_NAMED_MAX => Some(format!("Workers {}", names.join(", "))),
        _ => {
            let (named, more) = names.split_at(WORKERS_NAMED_MAX);
            Some(format!("Workers {} and {} more", named.join(", "), more.len()))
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
