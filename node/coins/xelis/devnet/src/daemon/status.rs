//! RPC methods for the status of the chain and the daemon.

use serde_json::{Value, json};

use super::{Daemon, DispatchResult};
use crate::{
    chain::Chain,
    emission::{self, DEV_FEE_CHANGE_HEIGHT, MAXIMUM_SUPPLY_ATOMIC},
    rpc::{Params, RpcError, Service},
};

impl Daemon {
    pub(super) fn call_status(
        &self,
        chain: &mut Chain,
        method: &str,
        params: &Params,
    ) -> DispatchResult {
        let fee = chain.next_base_fee_atomic();
        let result = match method {
            "get_version" => json!(self.dialect().version()),
            "get_info" => self.info(chain),
            "get_height" => json!(chain.height()),
            "get_topoheight" => json!(chain.topoheight()),
            "get_stable_height" => json!(chain.stable_height()),
            "get_stable_topoheight" => json!(chain.stable_topoheight()),
            "get_difficulty" => difficulty(chain),
            "get_tips" => json!(chain.tips()),
            "get_hard_forks" => hard_forks(chain),
            "get_dev_fee_thresholds" => dev_fee_thresholds(),
            "get_size_on_disk" => json!({ "size_bytes": 0, "size_formatted": "0 B" }),
            "count_accounts" => json!(chain.accounts().len()),
            "count_transactions" => json!(chain.executed_count()),
            "get_estimated_fee_per_kb" => {
                json!({ "fee_per_kb": fee, "predicated_fee_per_kb": fee })
            }
            "get_estimated_fee_rates" => {
                json!({ "default": fee, "high": fee, "low": fee, "medium": fee })
            }
            "p2p_status" => params.none().and(self.p2p_status(chain))?,
            _ => return Ok(None),
        };
        params.none()?;
        Ok(Some(result))
    }

    fn p2p_status(&self, chain: &Chain) -> Result<Value, RpcError> {
        let our_topoheight = chain.topoheight();
        let Some(peers) = self.peers() else {
            return Err(RpcError::invalid_params("P2p engine is not running"));
        };
        // The daemon's chain is locked here, so the shared chain may be locked only if it is a
        // different one. The daemon's sync state may have changed since the lock was taken.
        let best_topoheight = if peers == 0 {
            0
        } else if self.shared.owns(chain) {
            our_topoheight
        } else {
            self.shared.with(|chain| chain.topoheight()).max(our_topoheight)
        };
        // The median includes the daemon itself, which is the only sample if it has no peers.
        let median_topoheight = best_topoheight.max(our_topoheight);
        Ok(json!({
            "best_topoheight": best_topoheight,
            "max_peers": 32,
            "median_topoheight": median_topoheight,
            "our_topoheight": our_topoheight,
            "peer_count": peers,
            "peer_id": self.interface.index,
            "tag": null,
        }))
    }

    fn info(&self, chain: &Chain) -> Value {
        let reward = chain.next_reward();
        let burned_atomic = chain.burned_supply_atomic();
        json!({
            "average_block_time": chain.average_block_time_ms(),
            "block_reward": reward.total_atomic,
            "block_time_target": chain.rules.block_time_ms,
            "block_version": chain.rules.block_version(),
            "burned_supply": burned_atomic,
            "circulating_supply": chain.supply_atomic() - burned_atomic,
            "dev_reward": reward.dev_atomic,
            "difficulty": chain.next_difficulty().to_string(),
            "emitted_supply": chain.supply_atomic(),
            "height": chain.height(),
            "maximum_supply": MAXIMUM_SUPPLY_ATOMIC,
            "mempool_size": chain.mempool().len(),
            "miner_reward": reward.miner_atomic,
            "network": chain.rules.network.to_string(),
            "pruned_topoheight": Some(chain.rules.first_topoheight).filter(|first| *first > 0),
            "stable_topoheight": chain.stable_topoheight(),
            "stableheight": chain.stable_height(),
            "top_block_hash": chain.top_hash().to_string(),
            "topoheight": chain.topoheight(),
            "version": self.dialect().version(),
        })
    }
}

fn difficulty(chain: &Chain) -> Value {
    let difficulty = chain.next_difficulty();
    let rate = difficulty.saturating_mul(1_000) / u128::from(chain.rules.block_time_ms.max(1));
    json!({
        "difficulty": difficulty.to_string(),
        "hashrate": rate.to_string(),
        "hashrate_formatted": format_hash_rate(rate),
    })
}

fn format_hash_rate(rate: u128) -> String {
    const UNITS: [&str; 6] = ["H/s", "KH/s", "MH/s", "GH/s", "TH/s", "PH/s"];
    let mut unit = 0;
    let mut scale = 1_u128;
    while unit + 1 < UNITS.len() && rate / scale >= 1_000 {
        scale *= 1_000;
        unit += 1;
    }
    let hundredths = rate.saturating_mul(100) / scale;
    format!("{}.{:02} {}", hundredths / 100, hundredths % 100, UNITS[unit])
}

fn hard_forks(chain: &Chain) -> Value {
    json!([{
        "changelog": "All features from the first block on",
        "height": 0,
        "version": chain.rules.block_version(),
        "version_requirement": null,
    }])
}

fn dev_fee_thresholds() -> Value {
    json!([0, DEV_FEE_CHANGE_HEIGHT].map(|height| json!({
        "fee_percentage": emission::dev_fee_percent(height),
        "height": height,
    })))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hash_rate_format_matches_daemon() {
        assert_eq!(format_hash_rate(2_000), "2.00 KH/s");
        assert_eq!(format_hash_rate(999), "999.00 H/s");
        assert_eq!(format_hash_rate(400_120_000), "400.12 MH/s");
    }
}
