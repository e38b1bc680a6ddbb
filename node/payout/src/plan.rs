//! Selects the payees and amounts of the next payout, for both the driver and simulations.
//!
//! The largest balances come first. While there are suspects, a payout takes half of them instead.
//! A balance that exceeds the remaining daily limit is paid in part if that part reaches both the
//! pool's and the miner's threshold. If the miner's threshold exceeds the daily limit, the balance
//! is paid one full daily limit at a time.
//!
//! The choice of fee payer changes the amounts sent but not the payees. A balance that is too small
//! for its share of the fee waits even if the pool pays the fee, as dust would otherwise drain the
//! pool's fee balance.

mod batch;
pub(crate) mod claims;
pub(crate) mod fees;
pub(crate) mod quarantine;
pub(crate) mod search;
pub(crate) mod simulation;

use std::mem::take;

use raftpool_coin::payout::{Input, InputRequest, Selection, WalletErrorKind};
use raftpool_ledger::StateError;
use raftpool_ledger::coin::{CoinParams, Currency};
use raftpool_ledger::command::{Payee, Settings};
use raftpool_ledger::settings::pool_pays_network_fee;
use raftpool_ledger::view::LedgerView;

use crate::chain::PoolWallet;
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;
use crate::plan::claims::Claims;
use crate::plan::fees::{FeeLimits, FeeSplit, fee_budget_atomic, split_fee};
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
    pub(crate) is_fee_borne_by_pool: bool,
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
            is_fee_borne_by_pool: pool_pays_network_fee(settings),
            pool_fees_atomic: snapshot.accounts.pool_fees_atomic(),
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
        let chosen = self.choose(limits, &Claims::default());
        Ok(chosen.inspect_err(|_| self.isolation.record_nothing_planned())?.0)
    }

    /// Returns the candidates, whether others were left out for lack of room, and whether one of
    /// those has a larger balance than a candidate.
    fn choose(
        &mut self,
        limits: &PlanLimits,
        claims: &Claims,
    ) -> Result<(Candidates, bool, bool), WaitReason> {
        let (mut found, is_searching) = match self.suspects(limits, claims)? {
            Some(suspects) => (suspects, true),
            None => (self.largest(limits, claims)?, false),
        };
        let payable = found.len();
        let has_skipped = batch::fill(&*self.ctx.chain.coin, &mut found, limits.payees_max);
        let has_more = is_searching || found.len() < payable || !claims.payees.is_empty();
        if found.is_empty() {
            return Err(WaitReason::NothingPayable);
        }
        let Some(left_atomic) = limits.left_today_atomic else {
            return Ok((found, has_more, has_skipped));
        };
        let fitting = self.ctx.read(|view| {
            fit_within_limit(found, left_atomic, |address| {
                let own_atomic = view.miner_settings(address)?.threshold_atomic;
                Ok(min_partial_amount(limits, own_atomic))
            })
        })?;
        if fitting.is_empty() {
            let limit_atomic = limits.daily_limit_atomic;
            return Err(WaitReason::DailyLimit {
                left_atomic,
                limit_atomic,
                currency: limits.currency,
            });
        }
        Ok((fitting, has_more, has_skipped))
    }

    /// Returns half of the payable suspects, or `None` if there are none.
    fn suspects(
        &mut self,
        limits: &PlanLimits,
        claims: &Claims,
    ) -> Result<Option<Vec<(String, u64)>>, WaitReason> {
        let mut suspects = self.isolation.suspects();
        suspects.retain(|address| !claims.payees.contains(address));
        if suspects.is_empty() {
            return Ok(None);
        }
        let threshold = limits.threshold_atomic;
        let mut found = self.ctx.read(|view| {
            let mut found = Vec::new();
            for address in suspects {
                if let Some(balance) = payable_balance(view, &address, threshold)? {
                    found.push((address, balance));
                }
            }
            Ok(found)
        })?;
        if found.is_empty() {
            self.isolation.drop_suspects();
            return Ok(None);
        }
        found.sort_by(|a, b| b.1.cmp(&a.1).then_with(|| a.0.cmp(&b.0)));
        found.truncate(found.len().div_ceil(2).min(limits.payees_max));
        Ok(Some(found))
    }

    /// Returns the largest payable balances, including more than fit into a payout if there are
    /// that many.
    fn largest(
        &mut self,
        limits: &PlanLimits,
        claims: &Claims,
    ) -> Result<Vec<(String, u64)>, WaitReason> {
        let excluded = self.isolation.excluded().len();
        let mut limit = limits.payees_max + excluded + claims.payees.len() + batch::SKIPPED_MAX;
        loop {
            let disabled = &self.ctx.config.disabled_gateways;
            let payable = self
                .ctx
                .read(|view| view.payable_without(disabled, limits.threshold_atomic, limit))?;
            let is_complete = payable.len() < limit;
            let mut found = Vec::new();
            for (address, balance_atomic) in payable {
                if self.isolation.admit(self.ctx, &address)? && !claims.payees.contains(&address) {
                    found.push((address, balance_atomic));
                }
            }
            if is_complete || found.len() > limits.payees_max {
                return Ok(found);
            }
            // Any number of addresses may be unpayable, and they must not hide other balances.
            limit = limit.saturating_mul(2);
        }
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
            planned = self.plan_affordable(limits, wallet, claims).await;
            if !matches!(planned, Err(WaitReason::FundsLocked | WaitReason::NothingPayable)) {
                break;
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

    /// Plans a payout, skipping any payee that needs its own transaction but cannot afford the
    /// whole fee, since smaller balances may still be able to share one (guarantee P9).
    async fn plan_affordable(
        &mut self,
        limits: &PlanLimits,
        wallet: &PoolWallet,
        claims: &Claims,
    ) -> Result<PayoutPlan, WaitReason> {
        let mut planned = self.plan_within(limits, wallet, claims).await;
        let may_share = limits.payees_max > 1 && self.isolation.suspects().is_empty();
        let mut rest = claims.clone();
        for _ in 0..batch::SKIPPED_MAX {
            if !may_share || !matches!(planned, Err(WaitReason::FeesTooHigh { .. })) {
                break;
            }
            let (candidates, ..) = self.choose(limits, &rest)?;
            let [(address, _)] = &candidates[..] else {
                break;
            };
            rest.payees.insert(address.clone());
            match self.plan_within(limits, wallet, &rest).await {
                Err(WaitReason::NothingPayable) => break,
                result => planned = result,
            }
        }
        planned
    }

    async fn plan_within(
        &mut self,
        limits: &PlanLimits,
        wallet: &PoolWallet,
        claims: &Claims,
    ) -> Result<PayoutPlan, WaitReason> {
        let (mut candidates, mut has_more, has_skipped) = self.choose(limits, claims)?;
        let mut inputs = Vec::new();
        // Each iteration has either more inputs, which raise the fee, or a smaller total.
        loop {
            let chosen = candidates.len();
            let planned = self.price(limits, wallet, &mut candidates, &inputs).await?;
            if !self.ctx.chain.has_outputs() {
                return Ok(planned);
            }
            // Balances ranked below one that is too small for its fee are smaller still.
            has_more &= candidates.len() == chosen || has_skipped;
            let budget_atomic = planned.pool_fee_budget_atomic;
            let debits = candidates.iter().map(|(_, amount)| *amount);
            let amount_atomic = debits.fold(budget_atomic, u64::saturating_add);
            let request =
                InputRequest { amount_atomic, anchor: claims.anchor, taken: &claims.inputs };
            match wallet.select_inputs(request).await? {
                Selection::Inputs(more) if more.len() > inputs.len() => inputs = more,
                Selection::Inputs(inputs) => {
                    return Ok(PayoutPlan { inputs, continues_round: has_more, ..planned });
                }
                Selection::Short { spendable_atomic } => {
                    let left_atomic = spendable_atomic.saturating_sub(budget_atomic);
                    candidates = self.ctx.read(|view| {
                        fit_within_limit(candidates, left_atomic, |address| {
                            Ok(view
                                .miner_settings(address)?
                                .threshold_atomic
                                .max(limits.threshold_atomic))
                        })
                    })?;
                    if candidates.is_empty() || spendable_atomic >= amount_atomic {
                        return Err(WaitReason::FundsLocked);
                    }
                    has_more = true;
                }
            }
        }
    }

    /// Splits the fee, and removes the candidates that cannot afford their share.
    async fn price(
        &mut self,
        plan_limits: &PlanLimits,
        wallet: &PoolWallet,
        candidates: &mut Vec<(String, u64)>,
        inputs: &[Input],
    ) -> Result<PayoutPlan, WaitReason> {
        let limits = FeeLimits {
            headroom_percent: self.ctx.config.fee_headroom_percent,
            share_max_percent: self.ctx.config.fee_share_max_percent,
            budget_percent: self.ctx.config.fee_budget_percent,
            available_atomic: match plan_limits.is_fee_borne_by_pool {
                true => plan_limits.pool_fees_atomic,
                false => u128::MAX,
            },
        };
        let mut fee_atomic = 0;
        while !candidates.is_empty() {
            fee_atomic = self.estimate(wallet, candidates, inputs).await?;
            match split_fee(candidates, fee_atomic, limits) {
                FeeSplit::Pay(payees) => return assign_fee(plan_limits, payees),
                FeeSplit::Fewer(keep) => candidates.truncate(keep),
            }
        }
        Err(WaitReason::FeesTooHigh { fee_atomic, currency: plan_limits.currency })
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

/// Returns a miner's balance if it reaches the thresholds and is not on hold.
fn payable_balance(
    view: &LedgerView<'_>,
    address: &str,
    threshold_atomic: u64,
) -> Result<Option<u64>, StateError> {
    let terms = view.miner_settings(address)?;
    let miner = view.miner(address)?;
    let balance = miner.map_or(0, |miner| miner.balance_atomic);
    let minimum = if view.is_payout_requested(address)? {
        1
    } else {
        terms.threshold_atomic.max(threshold_atomic)
    };
    Ok((terms.hold.is_none() && balance >= minimum).then_some(balance))
}

/// Returns the minimum partial payment: the miner's threshold capped at the daily limit, and at
/// least the pool's threshold.
fn min_partial_amount(limits: &PlanLimits, own_atomic: u64) -> u64 {
    let reachable_atomic = own_atomic.min(limits.daily_limit_atomic);
    reachable_atomic.max(limits.threshold_atomic)
}

/// Takes candidates in order while `left_atomic` lasts. One that does not fit is paid in part if
/// the part reaches its minimum.
fn fit_within_limit(
    candidates: Vec<(String, u64)>,
    mut left_atomic: u64,
    min_partial_amount: impl Fn(&str) -> Result<u64, StateError>,
) -> Result<Vec<(String, u64)>, StateError> {
    let mut fitting = Vec::new();
    for (address, balance_atomic) in candidates {
        let amount_atomic = balance_atomic.min(left_atomic);
        let is_whole = amount_atomic == balance_atomic;
        if is_whole || amount_atomic >= min_partial_amount(&address)? {
            left_atomic -= amount_atomic;
            fitting.push((address, amount_atomic));
        }
    }
    Ok(fitting)
}

/// Charges the fee to the pool if so configured. If the pool cannot cover it, this fails instead of
/// charging the payees, who were promised their whole balance.
fn assign_fee(limits: &PlanLimits, mut payees: Vec<Payee>) -> Result<PayoutPlan, WaitReason> {
    if !limits.is_fee_borne_by_pool {
        return Ok(PayoutPlan { payees, ..PayoutPlan::default() });
    }
    let budget_atomic = fee_budget_atomic(&payees);
    if u128::from(budget_atomic) > limits.pool_fees_atomic {
        return Err(WaitReason::PoolFeesTooLow {
            budget_atomic,
            pool_fees_atomic: limits.pool_fees_atomic,
            currency: limits.currency,
        });
    }
    for payee in &mut payees {
        payee.transfer_atomic = payee.debit_atomic;
    }
    Ok(PayoutPlan { payees, pool_fee_budget_atomic: budget_atomic, ..PayoutPlan::default() })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn candidates(balances: &[u64]) -> Vec<(String, u64)> {
        let named = balances.iter().enumerate();
        named.map(|(number, balance)| (format!("miner-{number}"), *balance)).collect()
    }

    fn amounts(fitting: Vec<(String, u64)>) -> Vec<u64> {
        fitting.into_iter().map(|(_, amount)| amount).collect()
    }

    #[test]
    fn balance_over_daily_limit_is_paid_partially_or_waits() {
        let fit = |left| {
            let fitting = fit_within_limit(candidates(&[900, 500, 300]), left, |_| Ok(100));
            amounts(fitting.unwrap())
        };
        assert_eq!(fit(1_700), [900, 500, 300]);
        assert_eq!(fit(1_500), [900, 500, 100]);
        assert_eq!(fit(1_499), [900, 500]);
        assert_eq!(fit(250), [250]);
        assert!(fit(99).is_empty());
    }

    #[test]
    fn partial_minimum_is_miner_threshold_capped_by_daily_limit() {
        let limits = PlanLimits {
            threshold_atomic: 100,
            payees_max: 1,
            left_today_atomic: Some(1),
            daily_limit_atomic: 1_000,
            is_fee_borne_by_pool: false,
            currency: CoinParams::DEFAULT.currency,
            pool_fees_atomic: 0,
        };
        let minimum = [0, 99, 500, 1_001].map(|own| min_partial_amount(&limits, own));
        assert_eq!(minimum, [100, 100, 500, 1_000]);
    }

    #[test]
    fn pool_pays_fee_only_if_its_balance_covers_it() {
        let payees = vec![Payee { address: "a".into(), debit_atomic: 500, transfer_atomic: 460 }];
        let limits = |pool_fees_atomic| PlanLimits {
            threshold_atomic: 1,
            payees_max: 1,
            left_today_atomic: None,
            daily_limit_atomic: 0,
            is_fee_borne_by_pool: true,
            currency: CoinParams::DEFAULT.currency,
            pool_fees_atomic,
        };
        let planned = assign_fee(&limits(40), payees.clone()).unwrap();
        assert_eq!(planned.pool_fee_budget_atomic, 40);
        assert_eq!(planned.payees[0].transfer_atomic, 500);
        let too_low = assign_fee(&limits(39), payees).unwrap_err();
        assert!(matches!(too_low, WaitReason::PoolFeesTooLow { budget_atomic: 40, .. }));
    }
}
