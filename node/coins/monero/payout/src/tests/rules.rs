//! Tests for the transaction construction rules.

use std::collections::BTreeSet;

use raftpool_coin_traits::payout::{InputRequest, Selection};
use raftpool_monero_chain::regtest::{address, integrated_address};
use raftpool_monero_chain::wallet::{Output, Priority};
use raftpool_monero_chain::{Hash, KeyImage};

use crate::demand::Demand;
use crate::link::BuildOrder;
use crate::rules::{
    capacity, own_transfers_atomic, payees_per_transaction, select_inputs, weight_min,
};

pub(crate) fn output(number: u64, amount_atomic: u64, height: u64) -> Output {
    let mut id = [0; 32];
    id[..8].copy_from_slice(&number.to_be_bytes());
    Output {
        key_image: KeyImage(id),
        amount_atomic,
        tx_hash: Hash(id),
        height,
        is_unlocked: true,
        is_frozen: false,
    }
}

#[test]
fn an_integrated_address_is_paid_alone_and_one_output_stays_free() {
    let plain = (address(1).to_string(), 1);
    let alone = (integrated_address(&address(1), 1).to_string(), 1);
    let fit = |payees: &[&(String, u64)]| {
        let payees: Vec<_> = payees.iter().copied().cloned().collect();
        payees_per_transaction(&payees)
    };
    assert_eq!(fit(&[&plain; 15]), 14);
    assert_eq!(fit(&[&alone, &plain]), 1);
    assert_eq!(fit(&[&plain, &plain, &alone, &plain]), 2);
}

#[test]
fn only_stable_outputs_are_chosen_whether_frozen_or_not() {
    let mut outputs = [output(1, 10, 80), output(2, 90, 81), output(3, 90, 50)];
    (outputs[0].is_frozen, outputs[2].is_unlocked) = (true, false);
    let taken = BTreeSet::new();
    let request = InputRequest { amount_atomic: 11, anchor: None, taken: &taken };
    let spendable_atomic = 10;
    let short = Selection::Short { spendable_atomic };
    assert_eq!(select_inputs(request, &outputs, 100), short);
}

#[test]
fn own_transfer_forces_anchor_or_splits_change() {
    let own = |amounts: &[u64], inputs: usize| {
        let numbered = (0..).zip(amounts);
        let outputs: Vec<_> = numbered.map(|(n, amount)| output(n, *amount, 1)).collect();
        let order = BuildOrder {
            payout_id: 1,
            transfers: vec![("miner".to_owned(), 100)],
            inputs: outputs[..inputs].iter().map(|it| it.key_image).collect(),
            fee_budget_atomic: 2,
            priority: Priority::Low,
            demand: Demand { payouts: 17, payout_atomic: 100 },
        };
        own_transfers_atomic(&order, &outputs)
    };
    // Without the anchor, 1,000 would not cover 100 + 928.
    assert_eq!(own(&[60, 1_000], 2), [928]);
    assert_eq!(own(&[60, 60], 2), [0_u64; 0]);
    assert_eq!(own(&[1_000], 1), [449]);
    assert_eq!(own(&[1_000; 17], 1), [0_u64; 0]);
    assert_eq!(own(&[200], 1), [0_u64; 0]);
}

#[test]
fn weight_estimate_is_just_below_real_weights() {
    for (payees, real) in [(1, 1_507), (2, 2_095), (3, 2_301)] {
        let estimate = weight_min(1, payees);
        assert!((real * 9 / 10..=real).contains(&estimate), "{estimate}");
    }
}

#[test]
fn outputs_of_open_payouts_are_not_spendable_soon() {
    let outputs = [output(1, 10, 50), output(2, 900, 50), output(3, 20, 50)];
    let taken = BTreeSet::from([outputs[1].key_image.0]);
    assert_eq!(capacity(Demand::default(), &outputs, &taken, 100).spendable_soon_atomic, 30);
}
