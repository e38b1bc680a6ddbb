//! Extracts the recipients of an outgoing transaction from the wallet's records.

use raftpool_coin_traits::payout::SpentTo;
use raftpool_monero_chain::wallet::Transfer;
use raftpool_monero_chain::{Address, Network};

/// Returns the total that a transaction sent to others, and the individual transfers if all are
/// known.
///
/// The sending wallet counts a transfer to itself as sent, unless there is no other recipient.
/// Every other wallet counts it as change, and so does the ledger.
pub(crate) fn sent_to_others(
    transfer: &Transfer,
    pool: &Address,
    network: Network,
) -> (u64, Vec<SpentTo>) {
    let unknown = (transfer.amount_atomic, Vec::new());
    let mut others = Vec::new();
    let mut others_atomic = 0_u64;
    let mut all_atomic = 0_u64;
    for destination in &transfer.destinations {
        let Ok(address) = Address::parse(&destination.address, network) else {
            return unknown;
        };
        let amount_atomic = destination.amount_atomic;
        all_atomic = all_atomic.saturating_add(amount_atomic);
        if !address.has_keys_of(pool) {
            others_atomic = others_atomic.saturating_add(amount_atomic);
            others.push(SpentTo { address: address.to_string(), data: None, amount_atomic });
        }
    }
    if [all_atomic, others_atomic].contains(&transfer.amount_atomic) {
        (others_atomic, others)
    } else {
        unknown
    }
}

#[cfg(test)]
mod tests {
    use raftpool_monero_chain::regtest::{address, integrated_address};
    use serde_json::json;

    use super::*;

    /// Returns the total and the known amounts of a transaction sent by `address(0)`.
    fn sent(amount: u64, destinations: &[(&str, u64)]) -> (u64, Vec<u64>) {
        let destinations = destinations.iter();
        let destinations =
            destinations.map(|(to, amount)| json!({"address": to, "amount": amount}));
        let transfer = json!({
            "txid": "ab".repeat(32), "type": "out", "height": 1, "amount": amount, "fee": 1,
            "destinations": Vec::from_iter(destinations),
        });
        let transfer = serde_json::from_value(transfer).unwrap();
        let (total, transfers) = sent_to_others(&transfer, &address(0), Network::Regtest);
        (total, transfers.iter().map(|to| to.amount_atomic).collect())
    }

    #[test]
    fn own_transfers_are_change_and_partial_destinations_are_ignored() {
        let addresses = [address(0), integrated_address(&address(0), 7), address(1)];
        let [pool, integrated, miner] = addresses.each_ref().map(Address::as_str);
        assert_eq!(sent(5, &[(miner, 5)]), (5, vec![5]));
        assert_eq!(sent(12, &[(miner, 5), (pool, 7)]), (5, vec![5]));
        assert_eq!(sent(12, &[(integrated, 7), (miner, 5)]), (5, vec![5]));
        assert_eq!(sent(0, &[(pool, 7)]), (0, vec![]));
        assert_eq!(sent(5, &[]), (5, vec![]));
        assert_eq!(sent(9, &[(miner, 5)]), (9, vec![]));
        assert_eq!(sent(9, &[(miner, 5), ("donate.example", 4)]), (9, vec![]));
    }
}
