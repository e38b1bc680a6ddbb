//! Maps Miningcore pool IDs to coins. Each coin is one pool.

use std::collections::BTreeMap;
use std::sync::Arc;

use raftpool_ledger::coin::{Coin, CoinId};

use crate::compatibility::CoinState;
use crate::foundation::coins::Coins;
use crate::foundation::input::shorten;
use crate::foundation::{Problem, problem};

/// Handler state for all coins.
#[derive(Clone)]
pub(super) struct Pools {
    coins: Arc<Coins>,
    states: Arc<BTreeMap<CoinId, CoinState>>,
}

/// A coin, identified by one of its pool IDs.
pub(super) struct Pool {
    pub(super) id: String,
    pub(super) coin: Coin,
    pub(super) state: CoinState,
}

impl Pools {
    pub(super) fn new(coins: &Arc<Coins>, states: &[CoinState]) -> Self {
        let states = states.iter().map(|state| (state.app.coin_id, state.clone()));
        Self { coins: Arc::clone(coins), states: Arc::new(states.collect()) }
    }

    /// Returns every served coin under its first pool ID, which defaults to the coin's name. Other
    /// IDs are aliases and are omitted, so that listing sites do not count the pool twice.
    pub(super) async fn all(&self) -> Vec<Pool> {
        let coins = self.coins.served().await;
        let pools = coins.into_iter().filter_map(|coin| {
            let state = self.states.get(&coin.params.id)?.clone();
            let id = state.app.about.miningcore_pool_ids.first();
            let id = id.unwrap_or(&coin.name).clone();
            Some(Pool { id, coin, state })
        });
        pools.collect()
    }

    /// Looks up a pool by ID or alias.
    pub(super) async fn find(&self, id: String) -> Result<Pool, Problem> {
        let mut known = Vec::new();
        for pool in self.all().await {
            if pool.id == id || pool.state.app.about.miningcore_pool_ids.contains(&id) {
                return Ok(Pool { id, ..pool });
            }
            known.push(format!("\"{}\"", pool.id));
        }
        let detail = format!(
            "unknown pool id \"{}\"; use {}, or add the id to public.miningcore_pool_ids",
            shorten(&id),
            known.join(" or ")
        );
        Err(Problem::new(problem::UNKNOWN_PATH, detail))
    }
}
