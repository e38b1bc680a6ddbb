//! Selects the payees and amounts of the next payout, for both the driver and simulations.
//!
//! Balances are taken in the order of the ledger's queue. The fee and the spendable funds are known
//! only for a given batch, so the planner tightens its constraints and chooses again until the
//! batch satisfies both.
//!
//! A balance that is too small for its share of the fee waits even if the pool pays the fee, as dust
//! would otherwise drain the pool's fee balance. A closed coin's balances can no longer grow or
//! multiply, so the pool pays them all.

mod batch;
mod choice;
pub(crate) mod claims;
mod deferrals;
pub(crate) mod fees;
pub(crate) mod quarantine;
mod requests;
pub(crate) mod search;
pub(crate) mod simulation;

use std::mem::take;

use raftpool_coin_traits::payout::{Allowance, Input, InputRequest, Selection, WalletErrorKind};
use raftpool_ledger::coin::{CoinParams, Currency};
use raftpool_ledger::command::{Payee, Settings};
use raftpool_ledger::settings::pool_pays_network_fee;

use crate::chain::PoolWallet;
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::plan::choice::{Constraints, Shortage};
use crate::plan::claims::Claims;
use crate::plan::fees::{
    FeeLimits, FeeSplit, fee_budget_atomic, split_fee, whole_balances, whole_budget_atomic,
};
use crate::plan::quarantine::PayeeIsolation;
use crate::plan::search::{Probe, Search};
use crate::wait_reason::WaitReason;

/// The ledger's constraints on the next payout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PlanLimits {
    pub(crate) threshold_atomic: u64,
    pub(crate) payees_max: usize,
    /// The remainder of today's limit, or `None` if unlimited.
    pub(crate) left_today_atomic: Option<u64>,
    /// The daily payout limit, or 0 if unlimited.
    pub(crate) daily_limit_atomic: u64,
    /// What the open payouts may still take from the wallet's own daily limit.
    pub(crate) unsigned_atomic: u64,
    pub(crate) is_fee_borne_by_pool: bool,
    pub(crate) is_closed: bool,
    pub(crate) pool_fees_atomic: u128,
    pub(crate) currency: Currency,
}

impl PlanLimits {
    pub(crate) fn new(settings: &Settings, snapshot: &LedgerSnapshot, params: CoinParams) -> Self {
        let limit = settings.payout_daily_limit_atomic;
        Self {
            threshold_atomic: settings.payout_threshold_atomic.max(1),
            payees_max: settings.payout_payees_max.min(params.payees_max).max(1) as usize,
            left_today_atomic: (limit > 0)
                .then(|| limit.saturating_sub(snapshot.taken_today_atomic)),
            daily_limit_atomic: limit,
            unsigned_atomic: snapshot.unsigned_atomic(),
            is_fee_borne_by_pool: pool_pays_network_fee(settings),
            is_closed: snapshot.is_closed,
            pool_fees_atomic: snapshot.fee_budget_max_atomic.into(),
            currency: params.currency,
        }
    }
}

/// A payout that could be reserved.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct PayoutPlan {
    pub(crate) payees: Vec<Payee>,
    pub(crate) pool_fee_budget_atomic: u64,
    /// Empty on a chain with nonces.
    pub(crate) inputs: Vec<Input>,
    /// Whether payable balances were left out for lack of room or of spendable funds.
    pub(crate) continues_round: bool,
    /// The wallet's daily limit, if it left out or reduced a balance.
    pub(crate) reduced_by: Option<Allowance>,
}

/// Addresses, each with the amount to debit from its balance.
type Candidates = Vec<(String, u64)>;

/// Plans payouts around this node's excluded and suspect payees. Unpayable addresses found while
/// planning are excluded as well.
pub(crate) struct Planner<'a> {
    pub(crate) ctx: &'a Context,
    pub(crate) isolation: &'a mut PayeeIsolation,
}

impl Planner<'_> {
    /// Returns the payees of the next payout and the amount to debit from each. Fails if no balance
    /// is currently payable.
    pub(crate) fn candidates(
        &mut self,
        limits: &PlanLimits,
    ) -> Result<Vec<(String, u64)>, WaitReason> {
        let claims = Claims::default();
        let mut constraints = Constraints::new(limits, &claims);
        constraints.read_large_balances(self.ctx)?;
        let chosen = self.choose(&mut constraints);
        Ok(chosen.inspect_err(|_| self.isolation.record_nothing_planned())?.candidates)
    }

    /// Plans the next payout with a fee budget that covers the wallet's estimate.
    ///
    /// # Errors
    ///
    /// Fails if no balance is payable, the wallet does not respond, or the fee is too high for
    /// every payee or for the pool when it pays the fee.
    pub(crate) async fn plan(
        &mut self,
        limits: &PlanLimits,
        wallet: &PoolWallet,
        attempts: &[Claims],
    ) -> Result<PayoutPlan, WaitReason> {
        let mut planned = Err(WaitReason::NothingPayable);
        for claims in attempts {
            match self.plan_within(limits, wallet, claims).await {
                Err(WaitReason::NothingPayable) => {}
                Err(WaitReason::BelowMinimum) => {
                    if planned == Err(WaitReason::NothingPayable) {
                        planned = Err(WaitReason::BelowMinimum);
                    }
                }
                Err(reason @ (WaitReason::FundsLocked | WaitReason::AnchorUnavailable)) => {
                    planned = Err(reason);
                }
                outcome => {
                    planned = outcome;
                    break;
                }
            }
        }
        match &planned {
            Ok(_) => self.isolation.has_cancelled_payees = false,
            Err(WaitReason::FundsLocked) => {}
            Err(reason) if reason.is_idle() => self.isolation.record_nothing_planned(),
            Err(_) => {}
        }
        planned
    }

    async fn plan_within(
        &mut self,
        limits: &PlanLimits,
        wallet: &PoolWallet,
        claims: &Claims,
    ) -> Result<PayoutPlan, WaitReason> {
        let mut constraints = Constraints::new(limits, claims);
        constraints.capacity = wallet.capacity(&claims.inputs).await?;
        constraints.allowance = wallet.allowance(claims.anchor).await?.map(|it| Allowance {
            left_atomic: it.left_atomic.saturating_sub(limits.unsigned_atomic),
            ..it
        });
        constraints.read_large_balances(self.ctx)?;
        let planned = self.converge(&mut constraints, wallet).await;
        let planned = planned.map(|it| PayoutPlan { reduced_by: constraints.reduced_by(), ..it });
        if self.isolation.suspects().is_empty()
            && planned.as_ref().err().is_none_or(WaitReason::is_idle)
        {
            self.isolation.unaffordable = constraints.unaffordable;
        }
        planned
    }

    /// Each iteration has more inputs, a higher minimum amount or deduction, or a smaller total.
    async fn converge(
        &mut self,
        constraints: &mut Constraints<'_>,
        wallet: &PoolWallet,
    ) -> Result<PayoutPlan, WaitReason> {
        let Constraints { limits, claims, .. } = *constraints;
        let mut choice = self.choose(constraints)?;
        let mut inputs = Vec::new();
        loop {
            let fee_atomic = self.estimate(wallet, &choice.candidates, &inputs).await?;
            if constraints.require_full_budget(self.ctx, &choice, fee_atomic)? {
                choice = self.choose(constraints)?;
                inputs.clear();
                continue;
            }
            let fee_limits = self.fee_limits(limits);
            let planned = match split_fee(&choice.candidates, fee_atomic, fee_limits) {
                FeeSplit::Pay(payees) => {
                    assign_fee(limits, payees, |address| self.bears_own_fee(address))?
                }
                FeeSplit::TooSmall { .. } if limits.is_closed && limits.is_fee_borne_by_pool => {
                    let budget_atomic = whole_budget_atomic(fee_atomic, fee_limits);
                    charge_pool(limits, whole_balances(&choice.candidates), budget_atomic)?
                }
                FeeSplit::TooSmall { minimum_atomic } => {
                    constraints.require_for_fee(&choice, fee_atomic, minimum_atomic);
                    choice = self.choose(constraints)?;
                    inputs.clear();
                    continue;
                }
            };
            if constraints.require_thresholds(self.ctx, &choice, &planned.payees)? {
                choice = self.choose(constraints)?;
                inputs.clear();
                continue;
            }
            let budget_atomic = planned.pool_fee_budget_atomic;
            let debits = planned.payees.iter().map(|payee| payee.debit_atomic);
            let amount_atomic = debits.fold(budget_atomic, u64::saturating_add);
            if constraints.allowance.is_some_and(|it| it.left_atomic < amount_atomic) {
                constraints.allowance_budget_atomic = budget_atomic;
                choice = self.choose(constraints)?;
                continue;
            }
            if !self.ctx.chain.has_outputs() {
                return Ok(PayoutPlan { continues_round: choice.is_full, ..planned });
            }
            let request =
                InputRequest { amount_atomic, anchor: claims.anchor, taken: &claims.inputs };
            match wallet.select_inputs(request).await? {
                Selection::Inputs(more) if more.len() > inputs.len() => inputs = more,
                Selection::Inputs(inputs) => {
                    return Ok(PayoutPlan { inputs, continues_round: choice.has_more, ..planned });
                }
                Selection::Short { spendable_atomic: 0 } if claims.anchor.is_some() => {
                    return Err(WaitReason::AnchorUnavailable);
                }
                Selection::Short { spendable_atomic } if spendable_atomic < amount_atomic => {
                    constraints.shortage = Some(Shortage { spendable_atomic, budget_atomic });
                    choice = self.choose(constraints)?;
                }
                Selection::Short { .. } => return Err(WaitReason::FundsLocked),
            }
        }
    }

    fn bears_own_fee(&self, address: &str) -> Result<bool, WaitReason> {
        self.ctx.read(|view| view.is_paid_at_owners_cost(address))
    }

    fn fee_limits(&self, limits: &PlanLimits) -> FeeLimits {
        let config = &self.ctx.config;
        FeeLimits {
            headroom_percent: config.fee_headroom_percent,
            share_max_percent: config.fee_share_max_percent,
            budget_percent: config.fee_budget_percent,
            available_atomic: if limits.is_fee_borne_by_pool {
                limits.pool_fees_atomic
            } else {
                u128::MAX
            },
        }
    }

    /// Returns the wallet's fee estimate. After repeated failures, probes the candidates so that
    /// the next plan omits those that cause them.
    async fn estimate(
        &mut self,
        wallet: &PoolWallet,
        candidates: &[(String, u64)],
        inputs: &[Input],
    ) -> Result<u64, WaitReason> {
        let failed = WaitReason::wallet("estimate fee");
        if let Some(error) = self.isolation.estimates.due() {
            let probe = Probe { ctx: self.ctx, wallet, payout: None };
            let mut search = take(&mut self.isolation.estimates);
            let finding = search.run(probe, candidates, self.isolation).await?;
            tracing::info!(?finding, "probed the payees");
            self.isolation.estimates = search;
            return Err(failed(error));
        }
        let estimate = wallet.estimate(candidates, inputs).await;
        let search = &mut self.isolation.estimates;
        match &estimate {
            Ok(_) => *search = Search::default(),
            Err(error) if error.kind == WalletErrorKind::Unreachable => {}
            Err(error) => {
                search.record_failure(error, self.ctx.config.builds_max);
            }
        }
        estimate.map_err(failed)
    }
}

/// Charges the fee to the pool if so configured, except for the payees that bear their own. If the
/// pool cannot cover it, this fails instead of charging the payees, who were promised their whole
/// balance.
fn assign_fee(
    limits: &PlanLimits,
    mut payees: Vec<Payee>,
    bears_own_fee: impl Fn(&str) -> Result<bool, WaitReason>,
) -> Result<PayoutPlan, WaitReason> {
    if !limits.is_fee_borne_by_pool {
        return Ok(PayoutPlan { payees, ..PayoutPlan::default() });
    }
    let total_atomic = fee_budget_atomic(&payees);
    for payee in &mut payees {
        if !bears_own_fee(&payee.address)? {
            payee.transfer_atomic = payee.debit_atomic;
        }
    }
    let budget_atomic = total_atomic - fee_budget_atomic(&payees);
    charge_pool(limits, payees, budget_atomic)
}

fn charge_pool(
    limits: &PlanLimits,
    payees: Vec<Payee>,
    budget_atomic: u64,
) -> Result<PayoutPlan, WaitReason> {
    if u128::from(budget_atomic) > limits.pool_fees_atomic {
        return Err(WaitReason::PoolFeesTooLow {
            budget_atomic,
            pool_fees_atomic: limits.pool_fees_atomic,
            is_closed: limits.is_closed,
            currency: limits.currency,
        });
    }
    Ok(PayoutPlan { payees, pool_fee_budget_atomic: budget_atomic, ..PayoutPlan::default() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pool_pays_fee_only_if_its_balance_covers_it() {
        let payees = vec![Payee { address: "a".into(), debit_atomic: 500, transfer_atomic: 460 }];
        let limits = |pool_fees_atomic| PlanLimits {
            is_closed: false,
            threshold_atomic: 1,
            payees_max: 1,
            left_today_atomic: None,
            daily_limit_atomic: 0,
            unsigned_atomic: 0,
            is_fee_borne_by_pool: true,
            currency: CoinParams::DEFAULT.currency,
            pool_fees_atomic,
        };
        let planned = assign_fee(&limits(40), payees.clone(), |_| Ok(false)).unwrap();
        assert_eq!(planned.pool_fee_budget_atomic, 40);
        assert_eq!(planned.payees[0].transfer_atomic, 500);
        let too_low = assign_fee(&limits(39), payees, |_| Ok(false)).unwrap_err();
        assert!(matches!(too_low, WaitReason::PoolFeesTooLow { budget_atomic: 40, .. }));
    }
}
