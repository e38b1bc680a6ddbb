//! Counts the payees that a number of blocks pays, and checks their order (guarantee P9).
//!
//! 800 payees an hour are 560 in a round of 21 blocks.

use std::collections::BTreeSet;

use raftpool_monero_chain::Address;
use raftpool_monero_chain::regtest::{address, integrated_address};

use super::XMR;
use super::simulated::{ROUND_BLOCKS, SimulatedPool};

const REWARD: u64 = 6 * XMR / 10;
const BALANCE: u64 = 3 * XMR / 100;

pub(super) fn amount_to(transfers: &[(String, u64)], payee: &Address) -> u64 {
    transfers.iter().filter(|(to, _)| to == payee.as_str()).map(|(_, amount)| amount).sum()
}

fn credit_above_own_threshold(pool: &SimulatedPool, payee: &Address, amount_atomic: u64) {
    pool.ledger.credit(payee, amount_atomic + XMR / 100);
    pool.ledger.set_threshold(payee, amount_atomic);
}

/// Half of the wallet's funds are due, and every fortieth payee needs a transaction of its own.
#[tokio::test]
async fn a_wallet_with_one_output_pays_800_an_hour_from_the_third_round() {
    let mut pool = SimulatedPool::new(&[2_600 * BALANCE]);
    let mut unpaid = BTreeSet::new();
    for number in 1..=1_300 {
        let payee = match number % 40 {
            0 => integrated_address(&address(number), number),
            _ => address(number),
        };
        pool.ledger.credit(&payee, BALANCE);
        unpaid.insert(payee.to_string());
    }
    let mut rounds = Vec::new();
    for _ in 0..4 {
        let transfers = pool.run(ROUND_BLOCKS).await;
        assert!(transfers.iter().all(|(to, _)| unpaid.remove(to)), "a payee was paid twice");
        rounds.push(transfers.len());
    }
    println!("payees per round: {rounds:?}");
    assert!(rounds[2] >= 560 && rounds[3] >= 560);
    assert_eq!(unpaid.len(), 0);
    assert!(pool.ledger.view(|view| view.verify()).is_empty());
}

#[tokio::test]
async fn a_coin_of_release_0_4_0_has_64_open_payouts() {
    let mut pool = SimulatedPool::new(&[REWARD; 70]);
    pool.ledger.change_settings(|settings| settings.payout_payees_max = 1);
    for number in 1..=70 {
        pool.ledger.credit(&address(number), BALANCE);
    }
    assert_eq!(pool.run(1).await.len(), 64);
    assert_eq!(pool.outputs(), 70, "enough outputs are not split");
    assert_eq!(pool.transactions_polled().await, 64);
    assert_eq!(pool.transactions_polled().await, 1, "there is no new block");
}

#[tokio::test]
async fn a_small_pool_keeps_only_the_outputs_that_it_needs() {
    for (miners, outputs) in [(14, 1), (20, 2)] {
        let mut pool = SimulatedPool::new(&[100 * XMR]);
        for _ in 0..4 {
            for number in 1..=miners {
                pool.ledger.credit(&address(number), BALANCE);
            }
            pool.run(30).await;
            assert_eq!(pool.outputs(), outputs);
        }
    }
}

#[tokio::test]
async fn a_small_balance_is_paid_although_larger_ones_keep_arriving() {
    let mut pool = SimulatedPool::new(&[100 * XMR]);
    let small = address(20);
    let mut received = Vec::new();
    for round in 0..2 {
        for payee in (1..=120).map(|number| address(120 * round + number)) {
            pool.ledger.credit(&payee, if payee == small { 12 * XMR / 1_000 } else { BALANCE });
        }
        received.push(amount_to(&pool.run(ROUND_BLOCKS).await, &small));
    }
    assert_eq!(received[0], 0, "older balances come first");
    assert!(received[1] > 11 * XMR / 1_000, "{received:?}");
}

#[tokio::test]
async fn balances_too_small_for_their_fee_delay_nobody_and_raise_no_alarm() {
    let mut pool = SimulatedPool::new(&[100 * XMR]);
    pool.ledger.change_settings(|settings| settings.payout_threshold_atomic = 1);
    // Enough for a fourteenth of a fee, but not for an eighth or a whole one.
    let small = XMR / 7_000;
    for number in 1..=50 {
        pool.ledger.credit(&integrated_address(&address(1), number), small);
        pool.ledger.credit(&address(number), number);
    }
    pool.ledger.clock.advance(86_400_000);
    for number in 51..=64 {
        pool.ledger.credit(&address(number), small);
    }
    assert_eq!(pool.run(ROUND_BLOCKS).await.len(), 14);
    pool.ledger.credit(&address(65), BALANCE);
    assert_eq!(pool.run(ROUND_BLOCKS).await, [], "the round is over");
    assert_eq!(pool.run(1).await.len(), 1);
}

/// Without a pause, the others would keep one of the two outputs locked at all times.
#[tokio::test]
async fn a_balance_that_needs_every_output_is_paid_whole_although_others_keep_arriving() {
    let mut pool = SimulatedPool::new(&[6 * XMR; 2]);
    pool.ledger.change_settings(|settings| settings.payout_interval_ms = 60_000);
    let large = address(100);
    pool.ledger.credit(&address(1), BALANCE);
    let mut transfers = pool.run(11).await;
    credit_above_own_threshold(&pool, &large, 10 * XMR);
    for number in 2..=3 {
        pool.ledger.credit(&address(number), BALANCE);
        transfers.extend(pool.run(11).await);
    }
    assert!(amount_to(&transfers, &large) >= 10 * XMR, "{transfers:?}");
    assert_eq!(transfers.len(), 4);
}

#[tokio::test]
async fn a_threshold_above_what_one_transaction_can_spend_is_paid_in_part() {
    let mut pool = SimulatedPool::new(&[REWARD; 120]);
    credit_above_own_threshold(&pool, &address(1), 70 * XMR);
    pool.ledger.credit(&address(2), BALANCE);
    let transfers = pool.run(1).await;
    assert_eq!(amount_to(&transfers, &address(1)).div_ceil(XMR), 60);
    assert!(amount_to(&transfers, &address(2)) > 0);
}
