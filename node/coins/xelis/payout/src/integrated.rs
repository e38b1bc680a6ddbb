//! Identifies the integrated address that a transfer in the wallet's history paid.
//!
//! The history shows the plain address and the data as untagged JSON, so several integrated
//! addresses of one key can be indistinguishable.

use raftpool_coin_traits::payout::{Attribution, SpentTo};
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use raftpool_xelis_chain::{Address, Network};
use serde_json::Value;

/// Number of miners read at a time while searching for the integrated addresses of one key.
const PAGE_SIZE: usize = 256;
/// Number of matching addresses at which the search stops.
const CANDIDATES_MAX: usize = 16;

/// Attributes a transfer to the only matching miner or, if there is none, to the address that the
/// official wallet creates for its data.
///
/// If the data has several encodings, either result is a guess, because the ledger may have lost
/// the miner that was really paid.
pub(crate) fn attribute(
    view: &LedgerView<'_>,
    transfer: &SpentTo,
    network: Network,
) -> Result<Attribution, StateError> {
    if transfer.data.is_none() {
        return Ok(Attribution::Certain(transfer.address.clone()));
    }
    let Some((plain, data)) = parse(transfer, network) else {
        return Ok(Attribution::Unknown(Vec::new()));
    };
    let rebuilt = plain.with_json(&data, network).map(|it| it.to_string());
    let rebuilt = match rebuilt {
        Some(address) if Address::has_one_encoding(&data) => {
            return Ok(Attribution::Certain(address));
        }
        rebuilt => rebuilt,
    };
    let known = matching_addresses(view, &plain, &data, network)?;
    Ok(match (&known[..], rebuilt) {
        ([only], _) => Attribution::Guessed(only.clone()),
        ([], Some(rebuilt)) => Attribution::Guessed(rebuilt),
        _ => Attribution::Unknown(known),
    })
}

/// Returns whether a transfer to `address` would appear in the history as `transfer`.
///
/// If the data cannot be re-encoded, any address with the same key is accepted, so that the
/// operator can always record the transaction (guarantee P12).
pub(crate) fn may_have_paid(transfer: &SpentTo, address: &str, network: Network) -> bool {
    let Some((plain, data)) = parse(transfer, network) else {
        return transfer.address == address;
    };
    Address::parse_payee(address, network).is_ok_and(|payee| {
        payee.public_key() == plain.public_key()
            && (payee.data_json().as_ref() == Some(&data)
                || plain.with_json(&data, network).is_none())
    })
}

fn parse(transfer: &SpentTo, network: Network) -> Option<(Address, Value)> {
    let data = transfer.data.as_ref()?.parse().ok()?;
    Some((Address::parse(&transfer.address, network).ok()?, data))
}

fn matching_addresses(
    view: &LedgerView<'_>,
    plain: &Address,
    data: &Value,
    network: Network,
) -> Result<Vec<String>, StateError> {
    let is_match = |text: &&String| {
        Address::parse_payee(text, network).is_ok_and(|address| {
            address.public_key() == plain.public_key() && address.data_json().as_ref() == Some(data)
        })
    };
    let mut found = Vec::new();
    let mut after = plain.key_prefix().to_owned();
    while found.len() < CANDIDATES_MAX {
        let mut page = view.miners(Some(&after), PAGE_SIZE)?;
        page.retain(|miner| miner.address.starts_with(plain.key_prefix()));
        found.extend(page.iter().map(|it| &it.address).filter(is_match).cloned());
        match page.pop() {
            Some(last) if page.len() + 1 == PAGE_SIZE => after = last.address,
            _ => break,
        }
    }
    found.truncate(CANDIDATES_MAX);
    Ok(found)
}
