//! The limits on what payouts store.

use raftpool_base::time::WEEK_MS;

use super::*;

fn variant(number: u8, tx_bytes: usize, coin_data_bytes: usize) -> Body {
    Body::SignPayout(SignPayout {
        payout_id: 1,
        tx_hash: vec![number; 32],
        tx: vec![1; tx_bytes],
        coin_data: vec![1; coin_data_bytes],
        term: 1,
        ..SignPayout::default()
    })
}

#[test]
fn variants_are_limited_in_size_and_number() {
    let mut ledger = with_outputs();
    reserve(&mut ledger, 1, "a", &[1]);
    ledger.assert_invalid(variant(1, 1_048_577, 0), "tx");
    ledger.assert_invalid(variant(1, 1, 32_769), "coin_data");
    ledger.apply_ok(variant(1, 1_048_576, 32_768));
    for number in 2..=64 {
        ledger.apply_ok(variant(number, 1, 0));
    }
    ledger.assert_invalid(variant(65, 1, 0), "payout_id");
}

#[test]
fn at_most_256_payout_requests_are_open() {
    let mut ledger = with_nonces();
    for number in 0..256 {
        let miner = format!("m{number}");
        ledger.apply_ok(import_balance(&miner, 1));
        ledger.apply_ok(request_payout(&miner));
    }
    earn(&mut ledger, "a", 1);
    ledger.assert_invalid(request_payout("a"), "miner");
    ledger.apply_ok(request_payout("m0"));
    ledger.advance(WEEK_MS);
    ledger.apply_ok(request_payout("a"));
}
