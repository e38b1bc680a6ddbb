//! Operator types for payouts: approvals, holds, miner preferences, history and simulation.

use std::collections::BTreeMap;

use raftpool_ledger::command::Scheme;
use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::types::{PayoutSummary, Transfer, transfers_of};
use crate::blocks::effort_types::Luck;
use crate::foundation::admin::Source;
use crate::foundation::dto::enums::{LeftOutName, SchemeName};
use crate::foundation::dto::{Decimal, Page, PageBack};
use crate::gateways::destination_types::PaymentDestination;
use crate::gateways::types::ApprovedSale;
use crate::miners::admin_types::MinerFunds;
use crate::miners::scheme::SchemesInEffect;

/// Request body for `POST /admin/v1/payouts/approve` and `.../reject`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DecisionRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the decision. The reason for a rejection is public.
    pub reason: String,
    /// Payout ID.
    pub payout_id: u64,
}

/// Request body for `POST /admin/v1/payouts/abandon`.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AbandonRequest {
    pub author: String,
    /// The reason is public.
    pub reason: String,
    pub payout_id: u64,
    /// Whether the operator asserts that none of the payout's transactions can execute, overriding
    /// the node's own check.
    #[serde(default)]
    pub is_forced: bool,
}

/// Request body for `POST /admin/v1/holds`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change. It is visible only to operators.
    pub reason: String,
    /// The miner's address.
    pub address: String,
    /// True puts the address's payouts on hold; false resumes them.
    pub is_held: bool,
}

/// Request body for `POST /admin/v1/miners/pay`.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct PayMinerRequest {
    /// Author of the change. The panel uses the logged-in account.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change. It is visible only to operators.
    pub reason: String,
    /// The miner's address.
    pub address: String,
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
    #[serde(default, deserialize_with = "crate::owners::types::deserialize_present")]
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

/// Response of `GET /admin/v1/holds`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Holds {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// The addresses whose payouts are on hold.
    #[serde(flatten)]
    pub holds: Page<Hold>,
}

/// A hold on the payouts of an address.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Hold {
    /// The miner's address.
    pub address: String,
    /// Reason for the hold.
    pub reason: String,
    /// Start time of the hold.
    pub since_ms: u64,
    /// Author of the hold.
    pub author: String,
    /// Whether Support placed it. Removing any other hold needs a cashier.
    pub is_by_support: bool,
    /// The holds that take this one's place, in turn, when it is removed.
    #[serde(default)]
    pub queued: Vec<QueuedHold>,
}

/// A further hold on an address.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct QueuedHold {
    /// Reason for the hold.
    pub reason: String,
    /// Start time of the hold.
    pub since_ms: u64,
    /// Author of the hold.
    pub author: String,
}

/// Response of `GET /admin/v1/payouts`: the payout history, newest first.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct History {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// Topoheight up to which the chain is final; null if no daemon responds.
    pub stable_topoheight: Option<u64>,
    /// The payouts.
    #[serde(flatten)]
    pub payouts: PageBack<HistoryEntry>,
}

/// A payout in the history.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct HistoryEntry {
    /// Totals and status.
    #[serde(flatten)]
    pub summary: PayoutSummary,
    /// Number of stable blocks since, and including, the block that executed the payout; null
    /// unless confirmed and known.
    pub confirmations: Option<u64>,
    /// The operators who approved the payout; null if it has no approval.
    pub approved_by: Option<String>,
    /// The transfer to each recipient; null unless requested.
    pub transfers: Option<Vec<Transfer>>,
}

/// On-chain state of the open payout's nonce, as observed by the leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = NonceInsight)]
pub struct NonceStatus {
    /// Payout ID.
    pub payout_id: u64,
    /// The nonce that the payout is bound to.
    pub nonce: u64,
    /// Next nonce of the pool's account at the stable topoheight.
    pub stable_nonce: u64,
    /// Next nonce of the pool's account at the tip of the chain.
    pub top_nonce: u64,
    /// Topoheight up to which the chain is final.
    pub stable_topoheight: u64,
    /// Whether the nonce has been permanently used by a transaction that does not belong to this
    /// payout.
    pub is_used_by_another: bool,
    /// Time of the observation.
    pub at_ms: u64,
}

/// Response of `GET /admin/v1/payouts/simulation`: the result that a payout run would have now.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct Simulation {
    /// Conditions that currently block a payout; empty if a payout would be reserved.
    pub obstacles: Vec<String>,
    /// The transfers that would be sent.
    pub payees: Vec<Transfer>,
    /// Total that would be debited from balances.
    pub debit_atomic: Decimal,
    /// Amount that would be taken from pool fees to cover the network fee.
    pub pool_fee_budget_atomic: Decimal,
    /// Whether the payout would need operator approval.
    pub needs_approval: bool,
    /// Miners with a balance that would be excluded, largest balance first; at most 100.
    pub left_out: Vec<LeftOut>,
    /// Number of all excluded miners, by reason.
    pub left_out_counts: BTreeMap<String, u64>,
    /// Whether every miner was checked.
    pub is_complete: bool,
    /// Whether the node is the leader, and therefore knows which recipients the wallet recently
    /// rejected.
    pub is_leading: bool,
}

/// A miner with a balance that would be excluded from a payout.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct LeftOut {
    /// The miner's address.
    pub address: String,
    /// The miner's balance.
    pub balance_atomic: Decimal,
    /// Reason for the exclusion.
    pub reason: LeftOutName,
    /// The payout threshold, the reason for the hold, or the reason that the wallet rejected the
    /// address; otherwise null.
    pub detail: Option<String>,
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

impl From<view::Hold> for Hold {
    fn from(hold: view::Hold) -> Self {
        let queued =
            |view::Hold { reason, since_ms, author, .. }| QueuedHold { reason, since_ms, author };
        Self {
            address: hold.miner,
            reason: hold.reason,
            since_ms: hold.since_ms,
            author: hold.author,
            is_by_support: hold.is_by_support,
            queued: hold.queued.into_iter().map(queued).collect(),
        }
    }
}

impl HistoryEntry {
    pub(crate) fn new(
        payout: view::Payout,
        stable_topoheight: Option<u64>,
        with_payees: bool,
    ) -> Self {
        let summary = PayoutSummary::for_operators(&payout);
        let executed = summary.topoheight.zip(stable_topoheight);
        let approvals = payout.first_approval.into_iter().chain(payout.approval);
        let authors = approvals.map(|approval| approval.author);
        Self {
            confirmations: executed.map(|(at, stable)| (stable + 1).saturating_sub(at)),
            summary,
            approved_by: authors.reduce(|first, second| format!("{first}, {second}")),
            transfers: with_payees.then(|| transfers_of(payout.payees)),
        }
    }
}
