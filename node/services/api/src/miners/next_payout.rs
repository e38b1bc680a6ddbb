//! Tells an operator when a miner is paid next, or what holds the payout up.
//!
//! The ledger decides what it can. Every other cause comes from the alert table's effects and the
//! leader's latest step, so a new alarm or reason to wait needs no change here.

use raftpool_alarms::{AlarmKind, Effect};
use raftpool_base::time::DAY_MS;
use raftpool_health::{HealthFinding, Service};
use raftpool_ledger::StateError;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::Settings;
use raftpool_ledger::sales::provider_title;
use raftpool_ledger::settings::pool_pays_network_fee;
use raftpool_ledger::text::duration;
use raftpool_ledger::view::{self, LedgerView};

use super::admin_types::NextPayout;
use crate::cluster::types::ClusterStatus;
use crate::dto::enums::NextPayoutState as State;

/// What is known about one miner and the pool.
pub(crate) struct PayoutOutlook<'a> {
    pub(crate) miner: &'a view::Miner,
    pub(crate) terms: &'a view::MinerSettings,
    /// The status for the miner's coin.
    pub(crate) cluster: &'a ClusterStatus,
    pub(crate) currency: Currency,
    pub(crate) now_ms: u64,
}

type Verdict = (State, String);

impl PayoutOutlook<'_> {
    pub(crate) fn next_payout(&self, view: &LedgerView<'_>) -> Result<NextPayout, StateError> {
        let (state, text) = self.verdict(view)?;
        Ok(NextPayout { state: state.into(), text: format!("{}.", text.trim_end_matches('.')) })
    }

    fn verdict(&self, view: &LedgerView<'_>) -> Result<Verdict, StateError> {
        if let Some(finding) = self.finding_with(Effect::StopsCluster) {
            let text = if Service::of(self.cluster).is_cut_off {
                format!("Unknown, because this node cannot reach the pool: {}", finding.summary)
            } else {
                format!("Nothing is paid until the cluster recovers: {}", finding.summary)
            };
            return Ok((State::Outage, text));
        }
        if let Some(hold) = &self.terms.hold {
            return Ok((
                State::Held,
                format!("Payouts to this address are on hold: {}", hold.reason),
            ));
        }
        if let Some(reason) = view.payouts_paused()? {
            return Ok((State::Paused, format!("All payouts are paused: {reason}")));
        }
        if let Some(verdict) = self.open_payout(view)? {
            return Ok(verdict);
        }
        if let Some(verdict) = self.gateway(view)? {
            return Ok(verdict);
        }
        let is_requested = view.is_payout_requested(&self.miner.address)?;
        let minimum_atomic = if is_requested { 1 } else { self.terms.threshold_atomic.max(1) };
        match view.settings()? {
            Some(settings) if self.miner.balance_atomic >= minimum_atomic => {
                self.payable(view, &settings)
            }
            _ => Ok(self.below_threshold()),
        }
    }

    fn open_payout(&self, view: &LedgerView<'_>) -> Result<Option<Verdict>, StateError> {
        let open = view.open_payouts()?;
        let found = open.iter().find_map(|payout| {
            let mut payees = payout.payees.iter();
            Some((payout, payees.find(|payee| payee.address == self.miner.address)?))
        });
        Ok(found.map(|(payout, payee)| {
            let amount = self.currency.amount(payee.transfer_atomic);
            let subject = format!("Payout {} of {amount}", payout.id);
            match self.delay() {
                _ if payout.awaits_approval() => {
                    (State::Approval, format!("{subject} is waiting for an operator's approval"))
                }
                Some(cause) => (State::Delayed, format!("{subject} is delayed: {cause}")),
                None => (State::Sending, format!("{subject} is being sent")),
            }
        }))
    }

    fn gateway(&self, view: &LedgerView<'_>) -> Result<Option<Verdict>, StateError> {
        let address = &self.miner.address;
        let Some((_, destination)) = view.destination(address)? else {
            return Ok(None);
        };
        let provider = provider_title(destination.provider());
        let open = view.open_sales()?;
        let text = if let Some(sale) = open.iter().find(|sale| sale.miner == *address) {
            let subject = format!("Sale {} through {provider}", sale.id);
            return Ok(Some(if raftpool_ledger::sales::awaits_approval(sale) {
                (State::Approval, format!("{subject} is waiting for an operator's approval"))
            } else {
                (State::Sending, format!("{subject} is not final yet"))
            }));
        } else if view.is_paid_in_fiat(address)? {
            match view.sale_quote(address, self.now_ms)? {
                Ok(_) => format!("A payment through {provider} is due"),
                Err(blocker) => format!("The next payment through {provider} waits: {blocker}"),
            }
        } else if let Some(from_ms) = view.wallet_payouts_from_ms(address)? {
            let wait = self.time_until(from_ms);
            format!("Payments through {provider} were stopped, and the wallet is paid in {wait}")
        } else {
            return Ok(None);
        };
        Ok(Some((State::Gateway, text)))
    }

    fn below_threshold(&self) -> Verdict {
        let threshold_atomic = self.terms.threshold_atomic;
        let threshold = self.currency.amount(threshold_atomic);
        let delay = self.delay().map(|cause| format!("; payouts are also delayed: {cause}"));
        let delay = delay.unwrap_or_default();
        if self.miner.debt_atomic > 0 {
            let debt = self.currency.amount(self.miner.debt_atomic);
            let text = format!(
                "Earnings must repay a debt of {debt}, and then reach the minimum payout of \
                 {threshold}{delay}"
            );
            return (State::Debt, text);
        }
        let missing =
            self.currency.amount(threshold_atomic.saturating_sub(self.miner.balance_atomic));
        let text = format!("Another {missing} must be ready for the minimum payout of {threshold}");
        (State::BelowThreshold, text + &delay)
    }

    fn payable(&self, view: &LedgerView<'_>, settings: &Settings) -> Result<Verdict, StateError> {
        let ready = self.currency.amount(self.miner.balance_atomic);
        if let Some(cause) = self.delay() {
            return Ok((State::Delayed, format!("{ready} is ready, but delayed: {cause}")));
        }
        let threshold_atomic = self.terms.threshold_atomic;
        let fee_atomic = fee_margin_atomic(view, self.miner, threshold_atomic)?;
        if fee_atomic > 0 && self.miner.balance_atomic < threshold_atomic.saturating_add(fee_atomic)
        {
            let text = format!(
                "{ready} is ready, and is paid once it covers both the minimum payout of {} and its \
                 part of the network fee, which may be up to {}",
                self.currency.amount(threshold_atomic),
                self.currency.amount(fee_atomic)
            );
            return Ok((State::BelowThreshold, text));
        }
        if self.exceeds_daily_limit(view, settings)? {
            let limit = self.currency.amount(settings.payout_daily_limit_atomic);
            let text = format!(
                "{ready} is ready, but too little remains of the pool's daily limit of {limit}, \
                 which resets at midnight UTC"
            );
            return Ok((State::DailyLimit, text));
        }
        if self.is_paid_in_parts(view, settings)? {
            let limit = self.currency.amount(settings.payout_daily_limit_atomic);
            let text = format!(
                "{ready} is ready, and is paid in parts: large balances share half of the pool's \
                 daily limit of {limit}"
            );
            return Ok((State::DailyLimit, text));
        }
        let last_ms = view.last_payout_ms()?;
        let due_ms = last_ms.saturating_add(settings.payout_interval_ms);
        if last_ms > 0 && due_ms > self.now_ms && !view.is_payout_round_unfinished()? {
            let wait = self.time_until(due_ms);
            return Ok((
                State::Scheduled,
                format!("{ready} is ready for the next payout in {wait}"),
            ));
        }
        // A quarantine concerns some payees only, so it matters once a balance is passed over.
        let quarantine = self.leader_findings().find(|finding| is_quarantine(finding));
        let leader = self.cluster.nodes.iter().find(|node| Some(node.id) == self.cluster.leader_id);
        let step = leader.and_then(|node| node.payout_status.as_ref());
        let report = quarantine.map(|finding| &finding.summary).or(step);
        let report = report.map(|report| format!("; the leader reports \"{report}\""));
        Ok((State::Due, format!("{ready} is due now{}", report.unwrap_or_default())))
    }

    /// Returns whether not even the smallest part that a payout would send fits into today's limit.
    fn exceeds_daily_limit(
        &self,
        view: &LedgerView<'_>,
        settings: &Settings,
    ) -> Result<bool, StateError> {
        let limit_atomic = settings.payout_daily_limit_atomic;
        let left_atomic = limit_atomic.saturating_sub(view.payout_debits_on_day(self.now_ms)?);
        let own_atomic = self.terms.threshold_atomic.min(limit_atomic);
        let part_atomic = own_atomic.max(settings.payout_threshold_atomic);
        Ok(limit_atomic > 0 && left_atomic < part_atomic.min(self.miner.balance_atomic))
    }

    fn is_paid_in_parts(
        &self,
        view: &LedgerView<'_>,
        settings: &Settings,
    ) -> Result<bool, StateError> {
        let limit_atomic = settings.payout_daily_limit_atomic;
        if limit_atomic == 0 {
            return Ok(false);
        }
        let recent = view.recent_payees(self.now_ms.saturating_sub(DAY_MS))?;
        let paid_atomic = recent.get(&self.miner.address).map_or(0, |it| it.debits_atomic);
        Ok(paid_atomic.saturating_add(self.miner.balance_atomic) > limit_atomic / 2)
    }

    /// Returns why no payout advances, if the pool's verdict says so.
    fn delay(&self) -> Option<&str> {
        if !Service::of(self.cluster).are_payouts_delayed {
            return None;
        }
        let effects = [Effect::DelaysPayouts, Effect::DisablesWallet, Effect::DisablesDaemons];
        let finding = effects.into_iter().find_map(|effect| self.finding_with(effect))?;
        Some(&finding.summary)
    }

    fn finding_with(&self, effect: Effect) -> Option<&HealthFinding> {
        self.cluster.findings.iter().find(|finding| finding.effect() == effect)
    }

    fn leader_findings(&self) -> impl Iterator<Item = &HealthFinding> {
        self.cluster.findings.iter().filter(|finding| finding.node_id == self.cluster.leader_id)
    }

    fn time_until(&self, at_ms: u64) -> String {
        duration(at_ms.saturating_sub(self.now_ms).saturating_add(999))
    }
}

/// Estimates the most that a balance needs beyond its threshold, for its part of the network fee.
///
/// Only the leader's wallet knows the next fee. At worst, the miner bears a whole budget like the
/// newest one. A first transfer can cost more, but none is charged over a tenth of its debit.
pub(super) fn fee_margin_atomic(
    view: &LedgerView<'_>,
    miner: &view::Miner,
    threshold_atomic: u64,
) -> Result<u64, StateError> {
    if pool_pays_network_fee(&view.settings()?.unwrap_or_default())
        || view.is_payout_requested(&miner.address)?
        || view.is_paid_in_fiat(&miner.address)?
    {
        return Ok(0);
    }
    let budget_atomic = view
        .stored_payouts(None, 1)?
        .first()
        .map(view::Payout::fee_budget_atomic)
        .filter(|budget_atomic| *budget_atomic > 0 && miner.paid_atomic > 0);
    Ok(budget_atomic.unwrap_or(u64::MAX).min(threshold_atomic / 9))
}

fn is_quarantine(finding: &HealthFinding) -> bool {
    finding.fault.as_deref() == Some(AlarmKind::PayeeQuarantined.as_str())
}
