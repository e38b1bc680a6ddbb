//! Dry run of the next payout, using the driver's planner without proposing anything.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use raftpool_coin_traits::payout::PayoutChain;
use raftpool_ledger::StateError;
use raftpool_ledger::command::{Payee, Provider};
use raftpool_ledger::schedule::Blocker;
use raftpool_ledger::view::LedgerView;

use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::driver::view::DriverView;
use crate::plan::claims::Claims;
use crate::plan::deferrals::{Deferral, Deferrals};
use crate::plan::quarantine::PayeeIsolation;
use crate::plan::search::Search;
use crate::plan::{PayoutPlan, PlanLimits, Planner};
use crate::wait_reason::WaitReason;

/// Number of miners read per page.
const PAGE: usize = 1_000;
/// Maximum number of miners examined, which bounds the run time.
const MINERS_MAX: usize = 20_000;
/// Maximum number of unpaid miners that are listed. The others are only counted.
const LEFT_OUT_LISTED_MAX: usize = 100;

/// The result of a payout dry run.
#[derive(Debug, Clone, PartialEq)]
pub struct Simulation {
    /// The current reasons to wait. A payout would be reserved if this is empty.
    pub blockers: Vec<String>,
    /// The payees and their amounts. Empty if no payout can be planned.
    pub payees: Vec<Payee>,
    /// The network fee budget that would be taken from the pool's fees.
    pub pool_fee_budget_atomic: u64,
    /// Whether the payout would wait for an operator's approval.
    pub needs_approval: bool,
    /// Miners with a balance who would not be paid, largest balance first. The list is capped.
    pub left_out: Vec<LeftOut>,
    /// The number of all such miners, keyed by reason.
    pub left_out_counts: BTreeMap<&'static str, u64>,
    /// Whether every miner was examined before the limit was reached.
    pub is_complete: bool,
    /// Whether this node is the leader, and therefore knows which payees recently caused wallet
    /// failures.
    pub is_leading: bool,
}

/// A miner with a balance who would not be paid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeftOut {
    pub address: String,
    pub balance_atomic: u64,
    pub reason: LeftOutReason,
}

/// The reason a miner with a balance would not be paid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LeftOutReason {
    /// The balance is below the pool's threshold or the miner's own higher one.
    BelowThreshold {
        /// The threshold that applies, plus the fee budget if only that is missing.
        threshold_atomic: u64,
    },
    /// An operator has put the address on hold for this reason.
    Held(String),
    /// The address is paid through a gateway. Contains the state of its next sale.
    Gateway(String),
    /// The balance is too small without the funds that wait after a move in the panel.
    Moved { until_ms: u64 },
    /// The payment would exceed the daily limit.
    DailyLimit,
    /// The address causes wallet failures or is unpayable, for this reason.
    Quarantined(String),
    /// The network fee is too high for the balance.
    FeeTooHigh,
    /// The address is the pool's own, and the wallet cannot pay itself.
    PoolItself,
    /// The transaction is full. A later payout includes the miner.
    NoRoom,
    /// No payout can be planned. See [`Simulation::blockers`].
    NotPlanned,
}

impl LeftOutReason {
    /// Returns the name used in the API.
    pub fn as_str(&self) -> &'static str {
        match self {
            Self::BelowThreshold { .. } => "below_threshold",
            Self::Held(_) => "held",
            Self::Gateway(_) => "gateway",
            Self::Moved { .. } => "moved",
            Self::DailyLimit => "daily_limit",
            Self::Quarantined(_) => "quarantined",
            Self::FeeTooHigh => "fee_too_high",
            Self::PoolItself => "pool_itself",
            Self::NoRoom => "no_room",
            Self::NotPlanned => "not_planned",
        }
    }
}

/// Plans the next payout and lists the miners that it leaves out.
pub(crate) async fn simulate(
    ctx: &Context,
    driver_view: DriverView,
) -> Result<Simulation, WaitReason> {
    let DriverView { is_leading, mut isolation, defunct, .. } = driver_view;
    // Do not resume the driver's payee search, which can take minutes.
    isolation.estimates = Search::default();
    isolation.deferrals = Deferrals::default();
    let now_ms = ctx.now_ms();
    let snapshot = ctx.read(|view| LedgerSnapshot::read(view, now_ms))?;
    let settings = snapshot.settings.clone().ok_or(WaitReason::NoSettings)?;
    let limits = PlanLimits::new(&settings, &snapshot, ctx.chain.coin.params());
    let mut blockers = wait_reasons(ctx, &snapshot, &isolation, now_ms);
    let mut planner = Planner { ctx, isolation: &mut isolation };
    let candidates = planner.candidates(&limits).unwrap_or_default();
    let planned = match ctx.chain.ready_wallet(None).await {
        Ok(wallet) => planner.plan(&limits, &wallet, &Claims::attempts(&snapshot, &defunct)).await,
        Err(reason) => Err(reason),
    };
    let planned = planned.unwrap_or_else(|reason| {
        blockers.push(reason.to_string());
        PayoutPlan::default()
    });
    let classifier = ExclusionClassifier::new(ctx, &limits, &candidates, &planned, &isolation);
    let (left_out, left_out_counts, is_complete) =
        ctx.read(|view| classifier.classify_all(view))?;
    let needs_approval =
        ctx.read(|view| view.payout_needs_approval(&settings, &planned.payees, now_ms))?;
    Ok(Simulation {
        blockers,
        needs_approval,
        payees: planned.payees,
        pool_fee_budget_atomic: planned.pool_fee_budget_atomic,
        left_out,
        left_out_counts,
        is_complete,
        is_leading,
    })
}

/// Returns the reasons the driver would wait before planning.
fn wait_reasons(
    ctx: &Context,
    snapshot: &LedgerSnapshot,
    isolation: &PayeeIsolation,
    now_ms: u64,
) -> Vec<String> {
    let mut wait_reasons = Vec::new();
    if let Some(reason) = &snapshot.paused {
        wait_reasons.push(WaitReason::Paused(reason.clone()).to_string());
    }
    if let Some(open) = snapshot.open.first().filter(|_| snapshot.is_full(ctx)) {
        wait_reasons.push(format!("payout {} is not final yet", open.id));
    }
    let wait_ms = snapshot.due_in_ms(isolation.is_urgent(), now_ms);
    if wait_ms > 0 {
        wait_reasons.push(WaitReason::NotDue(wait_ms).to_string());
    }
    wait_reasons
}

/// Determines why a miner is not among the payees.
struct ExclusionClassifier<'a> {
    coin: &'a dyn PayoutChain,
    candidates: BTreeSet<&'a str>,
    payees: BTreeSet<&'a str>,
    isolation: &'a PayeeIsolation,
    disabled_gateways: &'a [Provider],
    now_ms: u64,
    /// Whether a daily limit leaves no room for another payee.
    is_day_full: bool,
}

type LeftOutMiners = (Vec<LeftOut>, BTreeMap<&'static str, u64>, bool);

impl<'a> ExclusionClassifier<'a> {
    fn new(
        ctx: &'a Context,
        limits: &PlanLimits,
        candidates: &'a [(String, u64)],
        planned: &'a PayoutPlan,
        isolation: &'a PayeeIsolation,
    ) -> Self {
        let taken: u128 = candidates.iter().map(|(_, each)| u128::from(*each)).sum();
        let is_day_full = limits.left_today_atomic.is_some_and(|left| {
            u128::from(left).saturating_sub(taken) < u128::from(limits.threshold_atomic)
        });
        let is_day_full = is_day_full || planned.reduced_by.is_some();
        Self {
            coin: &*ctx.chain.coin,
            candidates: candidates.iter().map(|(each, _)| each.as_str()).collect(),
            payees: planned.payees.iter().map(|p| p.address.as_str()).collect(),
            isolation,
            disabled_gateways: &ctx.config.disabled_gateways,
            now_ms: ctx.now_ms(),
            is_day_full,
        }
    }

    fn classify_all(&self, view: &LedgerView<'_>) -> Result<LeftOutMiners, StateError> {
        let mut left_out = Vec::new();
        let mut counts = BTreeMap::new();
        let mut after: Option<String> = None;
        let mut seen = 0;
        let threshold_atomic = view.settings()?.unwrap_or_default().payout_threshold_atomic;
        let mut exceptions = view.held_or_requested_addresses()?;
        exceptions.extend(view.waiting_moves()?.into_iter().map(|it| it.miner));
        loop {
            let page = view.balances(after.as_deref(), PAGE)?;
            seen += page.len();
            after = page.last().map(|(address, _)| address.clone());
            let is_last = page.len() < PAGE;
            for (address, balance_atomic) in page {
                if balance_atomic == 0 || self.payees.contains(address.as_str()) {
                    continue;
                }
                // Most balances are only small, and their own threshold matters only in the list.
                let is_only_small = balance_atomic < threshold_atomic
                    && !exceptions.contains(&address)
                    && address != self.coin.pool_address()
                    && view.destination(&address)?.is_none();
                let reason = if is_only_small {
                    LeftOutReason::BelowThreshold { threshold_atomic }
                } else {
                    self.classify(view, &address, balance_atomic)?
                };
                *counts.entry(reason.as_str()).or_default() += 1;
                left_out.push(LeftOut { address, balance_atomic, reason });
            }
            left_out.sort_by_key(|left| Reverse(left.balance_atomic));
            left_out.truncate(LEFT_OUT_LISTED_MAX);
            if is_last || seen >= MINERS_MAX {
                for left in &mut left_out {
                    left.reason = self.classify(view, &left.address, left.balance_atomic)?;
                }
                return Ok((left_out, counts, is_last));
            }
        }
    }

    fn classify(
        &self,
        view: &LedgerView<'_>,
        address: &str,
        balance_atomic: u64,
    ) -> Result<LeftOutReason, StateError> {
        if address == self.coin.pool_address() {
            return Ok(LeftOutReason::PoolItself);
        }
        let terms = view.miner_settings(address)?;
        if let Some(hold) = terms.hold {
            return Ok(LeftOutReason::Held(hold.reason()));
        }
        if view.waiting_until_ms(address)?.is_some()
            && let Some(Blocker::Moved { until_ms }) = view.payment_blocker(address, self.now_ms)?
        {
            return Ok(LeftOutReason::Moved { until_ms });
        }
        if view.is_sold_without(self.disabled_gateways, address)? {
            let state = match view.sale_quote(address, self.now_ms)? {
                Ok(_) => "a sale is due".to_owned(),
                Err(reason) => reason.to_string(),
            };
            return Ok(LeftOutReason::Gateway(state));
        }
        let threshold_atomic = view.minimum_payout_atomic(address)?;
        if balance_atomic < threshold_atomic {
            return Ok(LeftOutReason::BelowThreshold { threshold_atomic });
        }
        // Checked late, because recognizing other forms of the pool's address is too slow for every
        // miner.
        if self.coin.is_pool(address) {
            return Ok(LeftOutReason::PoolItself);
        }
        if let Some(reason) = self.isolation.exclusion_reason(address) {
            return Ok(LeftOutReason::Quarantined(reason.to_owned()));
        }
        if let Some(deferral) = self.isolation.deferrals.get(address) {
            return Ok(match deferral {
                Deferral::Large { .. } => LeftOutReason::DailyLimit,
                Deferral::BelowMinimum { needed_atomic } => {
                    LeftOutReason::BelowThreshold { threshold_atomic: needed_atomic }
                }
            });
        }
        Ok(if self.isolation.unaffordable.contains(address) {
            LeftOutReason::FeeTooHigh
        } else if self.payees.is_empty() && self.candidates.contains(address) {
            LeftOutReason::NotPlanned
        } else if self.is_day_full {
            LeftOutReason::DailyLimit
        } else {
            LeftOutReason::NoRoom
        })
    }
}
