//! How a coin's wallet shapes its transactions on the fake chain.

use std::collections::BTreeSet;

use raftpool_coin_traits::payout::{Capacity, Input, InputRequest, Selection};
use raftpool_ledger::coin::{CoinId, CoinParams, Currency};
use raftpool_ledger::view::Payout;

use super::chain::STABILITY;

/// An unspent output of the wallet.
#[derive(Clone, Copy)]
pub struct Output {
    pub id: Input,
    pub amount_atomic: u64,
    pub height: u64,
    pub is_change: bool,
}

/// The rules of a coin with outputs. `outputs` are the wallet's, and `height` is the chain's.
pub trait OutputRules: Send + Sync {
    fn params(&self) -> CoinParams;
    /// Returns the address of the pool's first wallet (0) or its second (1).
    fn address(&self, wallet: u64) -> &str;
    fn payees_per_transaction(&self, payees: &[(String, u64)]) -> usize;
    fn fee_atomic(&self, inputs: usize, transfers: usize) -> u64;
    /// Returns the amounts that a payout's transaction sends to the wallet, besides its change.
    fn own_transfers_atomic(&self, payout: &Payout, outputs: &[Output]) -> Vec<u64>;
    fn capacity(&self, outputs: &[Output], taken: &BTreeSet<Input>, height: u64) -> Capacity;
    fn select_inputs(
        &self,
        request: InputRequest<'_>,
        outputs: &[Output],
        height: u64,
    ) -> Selection;
}

/// A coin whose change is locked until it is stable. An address that starts with `alone` needs a
/// transaction of its own.
pub struct SimpleRules;

impl OutputRules for SimpleRules {
    fn params(&self) -> CoinParams {
        CoinParams {
            id: CoinId::new(2),
            currency: Currency::new("OUT", 12).unwrap(),
            payees_max: 3,
            open_payouts_max: 4,
            ..CoinParams::DEFAULT
        }
    }

    fn address(&self, wallet: u64) -> &str {
        ["pool", "new-pool"][wallet as usize]
    }

    fn payees_per_transaction(&self, payees: &[(String, u64)]) -> usize {
        payees.iter().take_while(|it| !it.0.starts_with("alone")).count().max(1)
    }

    fn fee_atomic(&self, inputs: usize, _: usize) -> u64 {
        100 + 50 * inputs.max(1) as u64
    }

    fn own_transfers_atomic(&self, _: &Payout, _: &[Output]) -> Vec<u64> {
        Vec::new()
    }

    fn capacity(&self, _: &[Output], _: &BTreeSet<Input>, _: u64) -> Capacity {
        Capacity::default()
    }

    fn select_inputs(
        &self,
        request: InputRequest<'_>,
        outputs: &[Output],
        height: u64,
    ) -> Selection {
        let unlocked = outputs.iter().filter(|it| !it.is_change || it.height + STABILITY <= height);
        request.largest_first(unlocked.map(|it| (it.id, it.amount_atomic)).collect(), 8)
    }
}
