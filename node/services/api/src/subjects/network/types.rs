//! Chain state and the network's average transaction fees, with the samples behind the average.

use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{StateError, view};
use serde::Serialize;
use utoipa::ToSchema;

use crate::cluster::node_types::Daemon;
use crate::foundation::dto::Decimal;
use crate::foundation::dto::number::age_ms;
use crate::foundation::node::info::{NodeInfo, PoolMetadata};

/// Response of `/api/v1/network`: the current state of the chain, as seen by the responding node.
#[derive(Debug, Serialize, ToSchema)]
pub struct Network {
    /// Name of the network; null until the pool is set up.
    pub name: Option<String>,
    /// Address prefix of the network, without the colon.
    pub address_prefix: &'static str,
    /// ID of the responding node.
    pub node_id: u64,
    /// Highest block height reported by the node's daemons; null if no daemon responds.
    pub height: Option<u64>,
    /// Height up to which the chain is final; null if no daemon responds.
    pub stable_height: Option<u64>,
    /// Topoheight of the chain when the latest block template was created. Without a template, this
    /// field, `difficulty`, `hashrate`, `next_reward_atomic` and `template_age_ms` are null.
    pub topoheight: Option<u64>,
    /// Difficulty of the next block, in expected hashes, as a decimal string.
    pub difficulty: Option<String>,
    /// Estimated network hashrate (difficulty divided by the block time), in hashes per second, as
    /// a decimal string.
    pub hashrate: Option<String>,
    /// Miner reward of the next block, excluding fees; also null if the daemon did not report it.
    pub next_reward_atomic: Option<Decimal>,
    /// Age of the latest block template.
    pub template_age_ms: Option<u64>,
    /// Published average of transaction fees per block; "0" if there are no samples.
    pub average_fees_atomic: Decimal,
    /// Target time between blocks.
    pub block_time_ms: u64,
    /// Number of heights after which a block's position in the chain is final.
    pub stability_heights: u64,
    /// The node's daemons and how closely they agree.
    pub daemons: DaemonAgreement,
}

/// Agreement between the daemons of a node.
#[derive(Debug, Serialize, ToSchema)]
pub struct DaemonAgreement {
    /// Number of configured daemons.
    pub configured: u64,
    /// Number of daemons currently in use.
    pub healthy: u64,
    /// Difference between the highest and the lowest height of the daemons in use; null if there
    /// are fewer than two.
    pub heights_apart: Option<u64>,
}

impl Network {
    /// `name` and `average_fees_atomic` come from the ledger.
    pub(crate) fn new(
        (name, average_fees_atomic): (Option<String>, u64),
        about: &PoolMetadata,
        node_id: u64,
        node_info: NodeInfo,
        now_ms: u64,
    ) -> Self {
        let height = node_info.daemons.iter().filter_map(|daemon| daemon.height).max();
        let daemons = DaemonAgreement::of(&node_info.daemons);
        let template = node_info.template;
        let stability_heights = node_info.stability_heights;
        Self {
            name,
            address_prefix: about.address_prefix,
            node_id,
            height,
            stable_height: height.map(|height| height.saturating_sub(stability_heights)),
            topoheight: template.as_ref().map(|template| template.topoheight),
            next_reward_atomic: template
                .as_ref()
                .and_then(|template| template.miner_reward_atomic.map(Decimal::from)),
            template_age_ms: template
                .as_ref()
                .map(|template| age_ms(now_ms, template.received_at_ms)),
            difficulty: template.as_ref().map(|template| template.network_difficulty.clone()),
            hashrate: template.map(|template| template.network_hashrate),
            average_fees_atomic: average_fees_atomic.into(),
            block_time_ms: about.block_time_ms,
            stability_heights,
            daemons,
        }
    }
}

impl DaemonAgreement {
    fn of(daemons: &[Daemon]) -> Self {
        let healthy = || daemons.iter().filter(|daemon| daemon.healthy);
        let heights = || healthy().filter_map(|daemon| daemon.height);
        let apart = heights().max().zip(heights().min());
        Self {
            configured: daemons.len() as u64,
            healthy: healthy().count() as u64,
            heights_apart: apart.filter(|_| heights().count() > 1).map(|(max, min)| max - min),
        }
    }
}

/// Response of `/api/v1/network/fees`.
///
/// The average is the total fees of all samples with `is_counted`, divided by their total number of
/// blocks and rounded down. The 10% of samples with the lowest mean fees and the 10% with the
/// highest are excluded, with each count rounded down. If two means are equal, the earlier sample
/// ranks lower.
#[derive(Debug, Serialize, ToSchema)]
pub struct NetworkFees {
    /// Published average of transaction fees per block; "0" if there are no samples.
    pub average_fees_atomic: Decimal,
    /// Number of blocks that the samples cover.
    pub blocks: u64,
    /// Maximum number of blocks covered. The oldest samples are dropped first.
    pub blocks_max: u64,
    /// Topoheight of the first block covered; null if there are no samples.
    pub first_topoheight: Option<u64>,
    /// Topoheight of the last block covered, up to which the stable chain has been scanned; null if
    /// there are no samples.
    pub last_topoheight: Option<u64>,
    /// All samples, newest first.
    pub items: Vec<NetworkSample>,
}

/// Totals for a range of stable network blocks.
#[derive(Debug, Serialize, ToSchema)]
pub struct NetworkSample {
    /// Topoheight of the first block in the range.
    pub first_topoheight: u64,
    /// Topoheight of the last block in the range.
    pub last_topoheight: u64,
    /// Number of blocks in the range.
    pub blocks: u64,
    /// Transaction fees paid to the miners of these blocks.
    pub fees_atomic: Decimal,
    /// Block rewards paid to those miners, excluding fees.
    pub rewards_atomic: Decimal,
    /// Highest total fees of a single block.
    pub fees_max_atomic: Decimal,
    /// Number of blocks before the range that no daemon could return.
    pub unreadable_blocks: u64,
    /// Time at which the sample was published.
    pub published_at_ms: u64,
    /// Whether the sample is included in the average.
    pub is_counted: bool,
}

impl From<view::NetworkSample> for NetworkSample {
    fn from(sample: view::NetworkSample) -> Self {
        Self {
            first_topoheight: sample.first_topoheight,
            last_topoheight: sample.last_topoheight,
            blocks: sample.blocks,
            fees_atomic: sample.fees_atomic.into(),
            rewards_atomic: sample.rewards_atomic.into(),
            fees_max_atomic: sample.fees_max_atomic.into(),
            unreadable_blocks: sample.unreadable_blocks,
            published_at_ms: sample.published_at_ms,
            is_counted: sample.is_counted,
        }
    }
}

impl NetworkFees {
    pub(crate) fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let fees = view.network_fees()?;
        let samples = view.network_samples()?;
        Ok(Self {
            average_fees_atomic: fees.map_or(0, |fees| fees.average_fees_atomic).into(),
            blocks: fees.map_or(0, |fees| fees.blocks),
            blocks_max: view.coin_params()?.map_or(0, |it| it.network_blocks_kept),
            first_topoheight: fees.map(|fees| fees.first_topoheight),
            last_topoheight: fees.map(|fees| fees.last_topoheight),
            items: samples.into_iter().map(NetworkSample::from).collect(),
        })
    }
}
