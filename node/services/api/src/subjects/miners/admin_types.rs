//! Miner details for operators, which include hidden miners.

use raftpool_ledger::command::Scheme;
use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::blocks::effort_types::Luck;
use crate::foundation::admin::Source;
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{NextPayoutStateName, SchemeName};
use crate::gateways::destination_types::PaymentDestination;
use crate::gateways::types::ApprovedSale;
use crate::payouts::admin_types::Hold;
use crate::payouts::types::MinerPayout;
use crate::workers::scheme::SchemesInEffect;

/// Where a miner's earnings are, with the figures that its page on the site shows.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerFunds {
    /// Estimated rewards of blocks that can still be orphaned.
    pub confirming_atomic: Decimal,
    /// The balance, which is paid once it reaches the payout threshold.
    pub ready_atomic: Decimal,
    /// Amount in payouts and sales that are not final.
    pub sending_atomic: Decimal,
    /// Total of all final payouts and sales.
    pub total_paid_atomic: Decimal,
    /// When the miner is paid next, or what holds the payout up.
    pub next_payout: NextPayout,
    /// Time of an operator's open request to pay the balance; null if there is none.
    #[serde(default)]
    pub payout_requested_at_ms: Option<u64>,
    /// The miner's five latest on-chain payouts, newest first.
    pub recent_payouts: Vec<MinerPayout>,
}

/// When a miner is paid next, or what holds the payout up.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct NextPayout {
    /// The deciding condition.
    pub state: NextPayoutStateName,
    /// One sentence for an operator.
    pub text: String,
}

/// Response of `GET /admin/v1/miners/top`. The ranking is refreshed after ten seconds.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct LargestMiners {
    /// The online miners with the highest hashrate, the highest first.
    pub items: Vec<LargestMiner>,
}

/// A miner in the operator's ranking.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct LargestMiner {
    /// The miner's address.
    pub address: String,
    /// Estimated hashrate over approximately the last ten minutes, in hashes per second.
    pub hashrate: u64,
    /// Its part of the hashrate of all online miners, as a decimal from 0 to 1.
    pub share_of_pool: Option<String>,
    /// Number of online workers.
    pub workers: u64,
    /// Balance available for payout.
    pub balance_atomic: Decimal,
}

/// Request body for `POST /admin/v1/miners/preferences`. It replaces the miner's preferences,
/// except those that it keeps.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PreferencesRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// The miner's address.
    pub address: String,
    /// Minimum balance for a payout; "0" means the pool's threshold.
    pub payout_threshold_atomic: Decimal,
    /// Reward scheme for shares that do not specify one; null means the pool's default. If it is
    /// omitted, the miner's scheme stays as it is.
    #[serde(default, deserialize_with = "crate::foundation::dto::deserialize_present")]
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub scheme: Option<Option<String>>,
    /// Whether the miner's threshold stays as it is, whatever `payout_threshold_atomic` says.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_threshold: bool,
    /// Whether the miner's scheme stays as it is, whatever `scheme` says.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_scheme: bool,
}

/// Response of `/admin/v1/miners/{address}`: the payout terms of one miner.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct MinerTerms {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// The address, in canonical form.
    pub address: String,
    /// Balance available for payout.
    pub balance_atomic: Decimal,
    /// Amount in a payout that is not final yet.
    pub in_flight_atomic: Decimal,
    /// Amount received in excess of earnings. It is withheld from future earnings.
    pub debt_atomic: Decimal,
    /// Expected and found blocks; null until work has been counted.
    pub luck: Option<Luck>,
    /// The miner's preferences and the effective values.
    pub preferences: Preferences,
    /// The reward scheme in effect for most of the miner's hashrate.
    pub scheme: Option<SchemeName>,
    /// The scheme that PPLNS replaces for a worker, because the reserve is exhausted; otherwise null.
    pub fallback_from: Option<SchemeName>,
    /// Author of the preferences; null if none are set.
    pub preferred_by: Option<String>,
    /// Time at which the preferences were set; null if none are set.
    pub preferred_at_ms: Option<u64>,
    /// The hold on the miner's payouts; null if there is none.
    pub hold: Option<Hold>,
    /// The PayPal or Stripe account that the owning account has chosen; null if there is none.
    pub destination: Option<PaymentDestination>,
    /// The sale whose approval can still pay the miner; null if there is none.
    pub approved_sale: Option<ApprovedSale>,
    /// The miner's funds and payouts.
    pub funds: MinerFunds,
}

/// A miner's preferences and the effective values. They are public.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Preferences {
    /// The miner's own payout threshold; null if it uses the pool's.
    pub own_threshold_atomic: Option<Decimal>,
    /// The effective payout threshold.
    pub threshold_atomic: Decimal,
    /// The miner's own reward scheme; null if it uses the pool's default.
    pub own_scheme: Option<SchemeName>,
    /// The effective reward scheme for shares that do not specify one.
    pub scheme: SchemeName,
}

impl Preferences {
    pub(crate) fn new(terms: &view::MinerSettings) -> Self {
        let own = terms.own_threshold_atomic;
        Self {
            own_threshold_atomic: (own > 0).then(|| own.into()),
            threshold_atomic: terms.threshold_atomic.into(),
            own_scheme: match terms.own_scheme {
                Scheme::Unspecified => None,
                scheme => Some(scheme.into()),
            },
            scheme: terms.scheme.into(),
        }
    }
}

impl MinerTerms {
    pub(crate) fn new(
        source: Source,
        miner: view::Miner,
        luck: Option<Luck>,
        terms: view::MinerSettings,
        schemes: &SchemesInEffect,
        destination: Option<PaymentDestination>,
        funds: MinerFunds,
    ) -> Self {
        let preferences = Preferences::new(&terms);
        let (preferred_by, preferred_at_ms) = terms.last_change.unzip();
        Self {
            source,
            address: miner.address,
            balance_atomic: miner.balance_atomic.into(),
            in_flight_atomic: miner.in_flight_atomic.into(),
            debt_atomic: miner.debt_atomic.into(),
            luck,
            preferences,
            scheme: Some(schemes.main.into()),
            fallback_from: schemes.fallback_from.map(Into::into),
            preferred_by,
            preferred_at_ms,
            hold: terms.hold.map(Hold::from),
            destination,
            approved_sale: None,
            funds,
        }
    }
}
