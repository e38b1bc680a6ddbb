//! Miners and their workers.

use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::history::WorkHistory;
use crate::blocks::effort_types::Luck;
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{ProviderName, RankingName, SchemeName};
use crate::foundation::dto::number::{ratio, time_ms};
use crate::gateways::queue::NextSale;
use crate::miners::admin_types::Preferences;
use crate::workers::types::{Hashrates, WorkerSums};

/// A miner's balances and counters.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Miner {
    /// Payout address.
    pub address: String,
    /// Settled balance that is not yet reserved for a payout.
    pub balance_atomic: Decimal,
    /// Amount in a payout that is not final yet.
    pub in_flight_atomic: Decimal,
    /// Total amount paid to the address.
    pub paid_atomic: Decimal,
    /// Amount in a sale to the pool that is not final yet.
    pub selling_atomic: Decimal,
    /// Total amount sold to the pool.
    pub sold_atomic: Decimal,
    /// Total network fees that the miner has paid on payouts.
    pub network_fees_atomic: Decimal,
    /// Amount received in excess of earnings, following a correction. It is withheld from future
    /// earnings.
    pub debt_atomic: Decimal,
    /// Total credited for work, rebates, commissions and bonuses.
    pub earned_atomic: Decimal,
    /// The miner's fraction of the PPLNS window; null if the window is empty.
    pub window_share: Option<String>,
    /// Total accepted shares.
    pub shares: u64,
    /// Total accepted work.
    pub work: Decimal,
    /// Time of the last accepted share.
    pub last_share_at_ms: Option<u64>,
}

/// A miner, with totals for its workers.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerDetail {
    /// Balances and counters.
    #[serde(flatten)]
    pub miner: Miner,
    /// Estimated earnings from blocks that are not final, based on each block's expected reward
    /// when it was found. This amount is not guaranteed, because the blocks can still be orphaned.
    pub immature_atomic: Decimal,
    /// Minimum balance for a payout to this miner; null until the pool is set up.
    pub payout_threshold_atomic: Option<Decimal>,
    /// The miner's preferences and the effective values.
    pub preferences: Preferences,
    /// The reward scheme in effect for most of the miner's hashrate.
    pub scheme: SchemeName,
    /// The scheme that PPLNS replaces for a worker, because the reserve is exhausted; otherwise null.
    pub fallback_from: Option<SchemeName>,
    /// Whether an operator has put the miner's payouts on hold. The miner continues to earn.
    pub on_hold: bool,
    /// Totals for the miner's workers.
    pub workers: WorkerSums,
    /// Hashrate over several periods.
    pub hashrates: Hashrates,
    /// The work of the last day and week; null until the miner has a day of history, and again after
    /// a week without work.
    pub history: Option<WorkHistory>,
    /// Expected and found blocks; null if the owner hid the address, and until work has been counted.
    pub luck: Option<Luck>,
    /// Work since the address's last block, where "1.000000" is the expected work of a block; null
    /// if `luck` is.
    pub round_effort: Option<String>,
    /// Estimated reward if a PPLNS block were found now and paid the next reward and average fees of
    /// `/api/v1/network`; null if the node lacks these, or the coin is closed.
    pub if_block_now_atomic: Option<Decimal>,
    /// Estimated daily earnings, after the fee of each worker's scheme and before any rebate; null if
    /// the coin is closed, or the node lacks the difficulty, next reward or average fees of
    /// `/api/v1/network`. Based on the last day's hashrate. Without `history`, it assumes that the last
    /// hour's continues (the last ten minutes' for a miner who started within the hour).
    pub estimated_day_atomic: Option<Decimal>,
    /// The provider through which the miner is paid now; null while it is paid on chain.
    pub payout_provider: Option<ProviderName>,
    /// The balance from which the provider's next payment is due, at the current price; null without
    /// a provider or a price.
    pub sale_minimum_atomic: Option<Decimal>,
    /// What the provider's next payment waits for; null without a provider.
    pub next_sale: Option<NextSale>,
    /// The time until which the balance is not paid to the wallet, because payments through a
    /// provider were stopped, for example by a password reset; null if the balance does not wait.
    pub wallet_payouts_from_ms: Option<u64>,
    /// Whether a request by an operator or the owner waives the payout threshold for the next payout.
    pub is_payout_requested: bool,
    /// An estimate of the most that the balance needs beyond the payout threshold, which applies
    /// after the network fee; null if it needs nothing more.
    pub fee_margin_atomic: Option<Decimal>,
    /// The part of the balance that is not payable yet; null if there is none.
    pub waiting: Option<WaitingFunds>,
    /// Whether the balance is due, but the pool's daily limit keeps it out of the next on-chain
    /// payout.
    #[serde(default)]
    pub waits_for_daily_limit: bool,
}

/// Funds that one operator has credited in the admin panel. They wait 48 hours, unless another
/// operator confirms them. Earnings are paid meanwhile.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct WaitingFunds {
    /// The amount. It exceeds the balance if it has repaid a debt.
    pub amount_atomic: Decimal,
    /// When the last of it becomes payable.
    pub until_ms: u64,
    /// The part of the balance that is payable meanwhile.
    pub payable_atomic: Decimal,
}

/// What a miner was credited for work, rebates, commissions and bonuses. A block's reward counts
/// when the block is settled.
#[derive(Debug, Serialize, ToSchema)]
pub struct MinerEarnings {
    /// Earnings in the last 24 hours; null if they have too many journal entries.
    pub last_day_atomic: Option<Decimal>,
    /// The last 14 UTC days, beginning with today.
    pub items: Vec<DayEarnings>,
    /// Whether the oldest days are omitted, because a request reads at most 20,000 journal entries.
    pub is_shortened: bool,
}

/// A miner's earnings on one UTC day.
#[derive(Debug, Serialize, ToSchema)]
pub struct DayEarnings {
    /// Start time of the day.
    pub start_ms: u64,
    /// Amount credited on that day.
    pub earned_atomic: Decimal,
}

/// Response of `/api/v1/miners/top`.
#[derive(Debug, Serialize, ToSchema)]
pub struct TopMiners {
    /// The ranking criterion.
    pub by: RankingName,
    /// The miners, highest ranked first.
    pub items: Vec<TopMiner>,
}

/// A miner in a ranking.
#[derive(Debug, Serialize, ToSchema)]
pub struct TopMiner {
    /// Balances and counters.
    #[serde(flatten)]
    pub miner: Miner,
    /// Estimated hashrate over approximately the last ten minutes, in hashes per second.
    pub hashrate: u64,
}

/// Workers in the state `ok` or `low`, and the miners that have such a worker.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Active {
    /// Number of online miners.
    pub miners: u64,
    /// Number of online workers.
    pub workers: u64,
}

impl Miner {
    /// `window_score` is the total score of the window, from the same ledger read.
    pub(crate) fn new(miner: view::Miner, window_score: u128) -> Self {
        Self {
            address: miner.address,
            balance_atomic: miner.balance_atomic.into(),
            in_flight_atomic: miner.in_flight_atomic.into(),
            paid_atomic: miner.paid_atomic.into(),
            selling_atomic: miner.selling_atomic.into(),
            sold_atomic: miner.sold_atomic.into(),
            network_fees_atomic: miner.network_fees_atomic.into(),
            debt_atomic: miner.debt_atomic.into(),
            earned_atomic: miner.earned_atomic.into(),
            window_share: ratio(miner.window_score, window_score),
            shares: miner.shares,
            work: miner.work.into(),
            last_share_at_ms: time_ms(miner.last_share_ms),
        }
    }
}
