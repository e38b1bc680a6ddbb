//! Pool-wide settings, balances and statistics.

use std::collections::BTreeMap;

use raftpool_health::outcomes::RecentBlocks;
use raftpool_ledger::command::Settings;
use raftpool_ledger::settings::{fee_bps, offered};
use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::dto::enums::{FeePayer, ProviderName, SchemeName};
use crate::foundation::dto::keys::RejectCounts;
use crate::foundation::dto::{Decimal, Hash, rejects, with_string_keys};
use crate::gateways::queue::SaleGroup;
use crate::miners::types::Active;
use crate::payouts::types::PayoutSummary;
use crate::price::types::Price;
use crate::series::types::Series;
use crate::workers::types::Hashrates;

/// A consistent snapshot of the pool's settings, balances and counters.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Pool {
    /// Digest of all ledger changes so far. It is identical on all nodes at the same index.
    pub digest: Hash,
    /// The pool's settings; null until the pool is set up.
    pub settings: Option<PoolSettings>,
    /// Estimated hashrate over approximately the last ten minutes, in hashes per second.
    pub hashrate: u64,
    /// Hashrate over several periods.
    pub hashrates: Hashrates,
    /// Time at which the latest block was found; null before the first block.
    pub last_block_found_at_ms: Option<u64>,
    /// Lifetime totals.
    pub totals: Totals,
    /// Balances of the ledger accounts.
    pub accounts: Accounts,
    /// The PPLNS window.
    pub window: Window,
    /// Work since the last found block, where "1.000000" is the expected work of a block.
    pub round_effort: String,
    /// Current state of payouts.
    pub payouts: PayoutState,
    /// The coin's current price in a fiat currency; null if there is none.
    pub price: Option<Price>,
}

impl Pool {
    /// Removes the price if it has expired by the node's clock. Ledger time cannot be used, because
    /// it does not advance while the ledger is idle.
    pub(crate) fn expire_price(&mut self, now_ms: u64) {
        self.price.take_if(|price| price.expires_at_ms <= now_ms);
    }
}

/// Response of `/api/v1/pool`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct PoolAndNode {
    /// Pool data from the ledger.
    #[serde(flatten)]
    pub pool: Pool,
    /// Numbers of online miners and workers; at most ten seconds old.
    pub active: Active,
    /// The part of the hashrate whose blocks are shared under PPLNS; at most ten seconds old.
    pub pplns_hashrate: u64,
    /// The responding node.
    pub node: crate::cluster::node_types::Node,
}

/// The pool's reward and payout settings.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PoolSettings {
    /// Name of the network.
    pub network: String,
    /// The address that receives block rewards.
    pub pool_address: String,
    /// The reward schemes offered.
    pub schemes: Vec<OfferedScheme>,
    /// Minimum balance for a payout.
    pub payout_threshold_atomic: Decimal,
    /// Minimum time between payouts.
    pub payout_interval_ms: u64,
    /// Maximum number of recipients per transaction.
    pub payout_payees_max: u32,
    /// Maximum total debited from balances by payouts per UTC day; null means no limit.
    pub payout_daily_limit_atomic: Option<Decimal>,
    /// The party that pays the network fee of payouts: "miners" or "pool".
    pub network_fee_payer: FeePayer,
    /// Whether the pool offers rebates, referrals or a bonus. See `/api/v1/incentives`.
    pub has_incentives: bool,
    /// Whether miners can be paid through a payment gateway.
    pub has_gateways: bool,
    /// The payment providers that the pool offers.
    pub providers: Vec<ProviderName>,
    /// Whether all miners are hidden from public lists.
    pub miners_hidden: bool,
}

/// A reward scheme that the pool offers.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct OfferedScheme {
    /// The name by which miners select the scheme.
    pub name: SchemeName,
    /// Pool fee.
    pub fee_bps: u32,
    /// Whether this is the default for miners that do not select a scheme.
    pub is_default: bool,
}

/// Lifetime totals of the pool.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Totals {
    /// Accepted shares.
    pub shares: u64,
    /// Accepted work.
    pub work: Decimal,
    /// Rejected shares, by reason.
    #[schema(value_type = RejectCounts)]
    pub rejects: BTreeMap<String, u64>,
    /// Number of blocks recorded.
    pub blocks: u64,
    /// Number of those blocks that are not settled yet.
    pub blocks_maturing: u64,
    /// Number of those blocks that the chain paid.
    pub blocks_settled: u64,
    /// Number of those blocks that were orphaned.
    pub blocks_orphaned: u64,
    /// Number of confirmed payouts.
    pub payouts: u64,
    /// Number of miners ever seen.
    pub miners: u64,
}

/// Balances of the ledger accounts. The external sources (`income_atomic`, `expected_atomic`,
/// `deposits_atomic`, `reconciled_atomic`, `debt_atomic` and `exchanged_atomic`) sum to the same
/// amount as all other accounts. `pool_fees_by_scheme_atomic` and `liabilities_atomic` are derived
/// values, not accounts. If all miners are hidden, the accounts that payments change are null.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Accounts {
    /// Total income from settled blocks.
    pub income_atomic: Decimal,
    /// Expected income from blocks that are not final.
    pub expected_atomic: Decimal,
    /// Total deposited into the wallet by the operator.
    pub deposits_atomic: Decimal,
    /// Amount by which payouts discovered after a ledger restore exceeded the restored balances.
    pub reconciled_atomic: Option<Decimal>,
    /// Amount that miners received in excess of their earnings and have not repaid yet.
    pub debt_atomic: Option<Decimal>,
    /// Miner balances available for payout.
    pub balances_atomic: Option<Decimal>,
    /// Amount in a payout that is not final yet.
    pub in_flight_atomic: Option<Decimal>,
    /// Total paid to miners.
    pub paid_atomic: Option<Decimal>,
    /// Network fees of payouts, paid by miners.
    pub network_fees_atomic: Decimal,
    /// Network fees of payouts, paid by the pool.
    pub network_fees_pool_atomic: Decimal,
    /// Expected rewards of blocks that are not final, before distribution.
    pub immature_atomic: Decimal,
    /// Rewards of settled blocks that have not been credited to miners yet.
    pub undistributed_atomic: Decimal,
    /// Pool fees from all schemes.
    pub pool_fees_atomic: Decimal,
    /// The reserve that funds PPS and FPPS.
    pub reserve_atomic: Decimal,
    /// Amount that the pool set aside for the network fee of the open payout.
    pub fee_budget_atomic: Decimal,
    /// Fees set aside until the daily incentive run has paid rebates and commissions.
    pub incentives_atomic: Decimal,
    /// The bonus pool for the next bonus.
    pub bonus_atomic: Decimal,
    /// Amount in sales that are not final yet.
    pub selling_atomic: Option<Decimal>,
    /// Total that miners have sold to the pool through payment gateways.
    pub sold_atomic: Option<Decimal>,
    /// Total that the pool has paid for in a fiat currency; the source of `bought_atomic`.
    pub exchanged_atomic: Option<Decimal>,
    /// Funds that left the wallet without paying a miner.
    pub losses_atomic: Decimal,
    /// Coins that the pool has bought and not withdrawn.
    pub bought_atomic: Option<Decimal>,
    /// Rounding remainders.
    pub rounding_atomic: Decimal,
    /// Pool fees allocated to donations.
    pub donations_atomic: Decimal,
    /// Pool fees by scheme. PPS and FPPS fees remain in the reserve until they are withdrawn.
    pub pool_fees_by_scheme_atomic: BTreeMap<String, Decimal>,
    /// Total owed to miners: the sum of `balances_atomic`, `in_flight_atomic`, `selling_atomic` and
    /// `undistributed_atomic`.
    pub liabilities_atomic: Option<Decimal>,
    /// Null unless all miners are hidden. It is then the net sum of the accounts that payments change
    /// (`balances`, `in_flight`, `paid`, `selling`, `sold` and `bought`, less `debt`, `reconciled` and
    /// `exchanged`), and each of those is null, as is `liabilities_atomic`.
    pub miners_atomic: Option<Decimal>,
}

impl Accounts {
    /// Replaces the accounts that payments change with their sum.
    pub(crate) fn hide_payments(&mut self) {
        let take = |amount: &mut Option<Decimal>| amount.take().unwrap_or_default().0;
        let held = [
            &mut self.balances_atomic,
            &mut self.in_flight_atomic,
            &mut self.paid_atomic,
            &mut self.selling_atomic,
            &mut self.sold_atomic,
            &mut self.bought_atomic,
        ];
        let held_atomic: u128 = held.into_iter().map(take).sum();
        let sources =
            [&mut self.debt_atomic, &mut self.reconciled_atomic, &mut self.exchanged_atomic];
        let sources_atomic: u128 = sources.into_iter().map(take).sum();
        self.miners_atomic = Some(held_atomic.saturating_sub(sources_atomic).into());
        self.liabilities_atomic = None;
    }
}

/// The PPLNS window, measured in multiples of the expected work of a block.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct Window {
    /// Work currently in the window.
    pub blocks_of_work: String,
    /// Size of the full window; null until the pool is set up.
    pub blocks_of_work_max: Option<String>,
}

/// Current state of payouts.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PayoutState {
    /// The reason that payouts are paused; null if they are not paused.
    pub paused_reason: Option<String>,
    /// The oldest open (not yet final) payout.
    pub open: Option<PayoutSummary>,
    /// All open payouts, oldest first. Some coins have several at once.
    pub open_payouts: Vec<PayoutSummary>,
    /// Time at which the latest payout was reserved.
    pub last_reserved_at_ms: Option<u64>,
    /// Earliest time of the next payout; null before the first payout or until the pool is set up.
    pub next_earliest_at_ms: Option<u64>,
    /// The miners that are due for a payout. They are paid in the order in which they became due.
    pub queue: PayoutQueue,
    /// What is open or due through gateways. Only the admin socket reports it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[schema(ignore)]
    pub sales: Vec<SaleGroup>,
}

/// Balances that cover their payout threshold and the network fee, and are not on hold;
/// recounted after a second.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PayoutQueue {
    /// Log index at which the balances were counted; not lower than `min_index`, if that was given.
    pub index: u64,
    /// Number of miners, capped at 10,000.
    pub miners: u64,
    /// Sum of their balances; null for the public if all miners are hidden.
    pub amount_atomic: Option<Decimal>,
}

/// Response of `GET /admin/v1/overview`: the main figures of one coin.
#[derive(Debug, Serialize, ToSchema)]
pub struct PoolOverview {
    /// Estimated hashrate over approximately the last ten minutes, in hashes per second.
    pub hashrate: u64,
    /// Online miners and workers; at most ten seconds old.
    pub active: Active,
    /// The pool's work in the last 24 hours, by hour.
    pub series: Series,
    /// Total owed to miners.
    pub liabilities_atomic: Decimal,
    /// The price in use; null if there is none.
    pub price: Option<Price>,
    /// Time at which the latest block was found; null before the first block.
    pub last_block_found_at_ms: Option<u64>,
    /// The newest blocks beside the expected number; null until a node has counted them.
    pub recent_blocks: Option<RecentBlocks>,
    /// Current state of payouts.
    pub payouts: PayoutState,
}

impl From<Settings> for PoolSettings {
    fn from(settings: Settings) -> Self {
        let schemes = offered(&settings).map(|scheme| OfferedScheme {
            name: scheme.into(),
            fee_bps: fee_bps(&settings, scheme),
            is_default: settings.default_scheme == scheme as i32,
        });
        Self {
            schemes: schemes.collect(),
            has_incentives: settings.incentives.is_some(),
            miners_hidden: settings.miners_hidden,
            has_gateways: settings.gateway.as_ref().is_some_and(|it| !it.providers.is_empty()),
            providers: settings
                .gateway
                .iter()
                .flat_map(|it| it.providers())
                .map(Into::into)
                .collect(),
            network_fee_payer: settings.network_fee_payer().into(),
            network: settings.network,
            pool_address: settings.pool_address,
            payout_threshold_atomic: settings.payout_threshold_atomic.into(),
            payout_interval_ms: settings.payout_interval_ms,
            payout_payees_max: settings.payout_payees_max,
            payout_daily_limit_atomic: (settings.payout_daily_limit_atomic > 0)
                .then(|| settings.payout_daily_limit_atomic.into()),
        }
    }
}

impl From<view::Totals> for Totals {
    fn from(totals: view::Totals) -> Self {
        let blocks_final = totals.blocks_settled.saturating_add(totals.blocks_orphaned);
        Self {
            shares: totals.shares,
            work: totals.work.into(),
            rejects: with_string_keys(rejects(&totals.rejects)),
            blocks: totals.blocks,
            blocks_maturing: totals.blocks.saturating_sub(blocks_final),
            blocks_settled: totals.blocks_settled,
            blocks_orphaned: totals.blocks_orphaned,
            payouts: totals.payouts,
            miners: totals.miners,
        }
    }
}

impl From<view::Accounts> for Accounts {
    fn from(accounts: view::Accounts) -> Self {
        let by_scheme = [
            ("pplns", accounts.fees_pplns_atomic),
            ("solo", accounts.fees_solo_atomic),
            ("pps", accounts.fees_pps_atomic),
            ("fpps", accounts.fees_fpps_atomic),
        ];
        let by_scheme = by_scheme.into_iter();
        Self {
            income_atomic: accounts.income_atomic.into(),
            expected_atomic: accounts.expected_atomic.into(),
            deposits_atomic: accounts.deposits_atomic.into(),
            reconciled_atomic: Some(accounts.reconciled_atomic.into()),
            debt_atomic: Some(accounts.debt_atomic.into()),
            balances_atomic: Some(accounts.balances_atomic.into()),
            in_flight_atomic: Some(accounts.in_flight_atomic.into()),
            paid_atomic: Some(accounts.paid_atomic.into()),
            network_fees_atomic: accounts.network_fees_atomic.into(),
            network_fees_pool_atomic: accounts.network_fees_pool_atomic.into(),
            immature_atomic: accounts.immature_atomic.into(),
            undistributed_atomic: accounts.undistributed_atomic.into(),
            pool_fees_atomic: accounts.pool_fees_atomic().into(),
            reserve_atomic: accounts.reserve_atomic.into(),
            fee_budget_atomic: accounts.fee_budget_atomic.into(),
            incentives_atomic: accounts.incentives_atomic.into(),
            bonus_atomic: accounts.bonus_atomic.into(),
            selling_atomic: Some(accounts.selling_atomic.into()),
            sold_atomic: Some(accounts.sold_atomic.into()),
            exchanged_atomic: Some(accounts.exchanged_atomic.into()),
            losses_atomic: accounts.losses_atomic.into(),
            bought_atomic: Some(accounts.bought_atomic.into()),
            rounding_atomic: accounts.rounding_atomic.into(),
            donations_atomic: accounts.donations_atomic.into(),
            pool_fees_by_scheme_atomic: by_scheme
                .map(|(scheme, fees)| (scheme.into(), fees.into()))
                .collect(),
            liabilities_atomic: Some(accounts.owed_atomic().into()),
            miners_atomic: None,
        }
    }
}
