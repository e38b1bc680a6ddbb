//! Finding the integrated address that a transfer in the wallet's history paid.

use raftpool_chain::{Address, Network};
use raftpool_coin::payout::SpentTo;
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;

/// Miners read at a time while looking for the integrated addresses of one key.
const PAGE: usize = 256;

/// The integrated address that a transfer with data paid. The history hides the types in the data, so it
/// is looked up among the miners of that key; of several that look alike, the largest balance is charged.
pub(crate) fn integrated_payee(
    view: &LedgerView<'_>,
    transfer: &SpentTo,
    network: Network,
) -> Result<Option<String>, StateError> {
    let data = transfer
        .data
        .as_ref()
        .and_then(|data| data.parse::<serde_json::Value>().ok());
    let (Some(data), Ok(plain)) = (&data, Address::parse(&transfer.address, network)) else {
        return Ok(None);
    };
    let is_match = |text: &str| {
        Address::parse_payee(text, network).is_ok_and(|address| {
            address.public_key() == plain.public_key() && address.data_json().as_ref() == Some(data)
        })
    };
    let (mut best, mut after) = (None, plain.key_prefix().to_owned());
    loop {
        let mut page = view.miners(Some(&after), PAGE)?;
        page.retain(|miner| miner.address.starts_with(plain.key_prefix()));
        let matches = page.iter().filter(|miner| is_match(&miner.address));
        let matches = matches.map(|miner| (miner.balance_atomic, miner.address.clone()));
        best = best.max(matches.max());
        match page.pop() {
            Some(last) if page.len() + 1 == PAGE => after = last.address,
            _ => break,
        }
    }
    let likely = || Some(plain.with_json(data, network)?.to_string());
    Ok(best.map(|(_, address)| address).or_else(likely))
}
