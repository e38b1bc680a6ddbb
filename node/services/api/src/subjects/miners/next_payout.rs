//! Tells an operator when a miner is paid next, or what holds the payout up.
//!
//! It words the ledger's blocker. Every other cause comes from the alert table's effects and the
//! leader's latest step, so a new alarm or reason to wait needs no change here.

use raftpool_alarms::{AlarmKind, Effect};
use raftpool_health::{HealthFinding, Service};
use raftpool_ledger::StateError;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::{Provider, Settings};
use raftpool_ledger::sales::provider_title;
use raftpool_ledger::schedule::Blocker;
use raftpool_ledger::text::duration;
use raftpool_ledger::view::{self, LedgerView};

use super::admin_types::NextPayout;
use crate::cluster::types::ClusterStatus;
use crate::foundation::dto::enums::NextPayoutState as State;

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
        let mut text = format!("{}.", text.trim_end_matches('.'));
        if let Some(until_ms) = view.waiting_until_ms(&self.miner.address)? {
            text += &format!(
                " {} that an operator credited in the panel waits for another {}, unless it is \
                 confirmed: see `raftpool payout status`, or Finance in the panel.",
                self.currency.amount(self.miner.waiting_atomic),
                self.time_until(until_ms)
            );
        }
        Ok(NextPayout { state: state.into(), text })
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
                format!("Payouts to this address are on hold: {}", hold.reason()),
            ));
        }
        if let Some(reason) = view.payouts_paused()? {
            return Ok((State::Paused, format!("All payouts are paused: {reason}")));
        }
        if let Some(verdict) = self.open_payout(view)? {
            return Ok(verdict);
        }
        if view.is_finished()? {
            let text = "The coin is closed, and its payouts are finished";
            return Ok((State::BelowThreshold, text.to_owned()));
        }
        let blocker = view.payment_blocker(&self.miner.address, self.now_ms)?;
        if matches!(blocker, Some(Blocker::Moved { .. })) {
            return Ok((State::Scheduled, "Too little is ready for a payment".to_owned()));
        }
        if let Some(verdict) = self.gateway(view, blocker)? {
            return Ok(verdict);
        }
        match view.settings()? {
            Some(settings) if blocker != Some(Blocker::BelowMinimum) => {
                Ok(self.ready(&settings, blocker))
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

    fn gateway(
        &self,
        view: &LedgerView<'_>,
        blocker: Option<Blocker>,
    ) -> Result<Option<Verdict>, StateError> {
        let address = &self.miner.address;
        if let Some(sale) = view.open_sales()?.iter().find(|sale| sale.miner == *address) {
            let subject = format!("Sale {} through {}", sale.id, provider_title(sale.provider()));
            return Ok(Some(self.sale(&subject, sale.provider(), blocker, State::Sending)));
        }
        let Some((_, destination)) = view.destination(address)? else {
            return Ok(None);
        };
        let provider = provider_title(destination.provider());
        if view.is_paid_in_fiat(address)? {
            let subject = format!("The next payment through {provider}");
            return Ok(Some(self.sale(&subject, destination.provider(), blocker, State::Gateway)));
        }
        Ok(view.wallet_payouts_from_ms(address)?.map(|from_ms| {
            let wait = self.time_until(from_ms);
            let text = format!(
                "Payments through {provider} were stopped, and the wallet is paid in {wait}"
            );
            (State::Gateway, text)
        }))
    }

    /// `usual` is the state of a payment that needs no operator.
    fn sale(
        &self,
        subject: &str,
        provider: Provider,
        blocker: Option<Blocker>,
        usual: State,
    ) -> Verdict {
        let (state, text) = match blocker {
            Some(Blocker::Approval) => {
                (State::Approval, "is waiting for an operator's approval".to_owned())
            }
            Some(blocker @ (Blocker::Paused | Blocker::NoFunds | Blocker::NoPrice)) => {
                (State::Delayed, format!("is delayed: {blocker}"))
            }
            None | Some(Blocker::Open) if Service::of(self.cluster).delays(Some(provider)) => {
                (State::Delayed, "is delayed: the pool's status has the cause".to_owned())
            }
            Some(Blocker::Open) if usual == State::Sending => {
                (usual, "is not final yet".to_owned())
            }
            Some(Blocker::Scheduled { at_ms }) => {
                (usual, format!("is in {} at the earliest", self.time_until(at_ms)))
            }
            Some(blocker) => (usual, format!("waits: {blocker}")),
            None => (usual, "is due".to_owned()),
        };
        (state, format!("{subject} {text}"))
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

    fn ready(&self, settings: &Settings, blocker: Option<Blocker>) -> Verdict {
        let ready = self.currency.amount(self.miner.payable_atomic());
        if let Some(cause) = self.delay() {
            return (State::Delayed, format!("{ready} is ready, but delayed: {cause}"));
        }
        let limit = self.currency.amount(settings.payout_daily_limit_atomic);
        match blocker {
            Some(Blocker::Fee { margin_atomic }) => {
                let text = format!(
                    "{ready} is ready, and is paid once it covers both the minimum payout of {} and \
                     its part of the network fee, which may be up to {}",
                    self.currency.amount(self.terms.threshold_atomic),
                    self.currency.amount(margin_atomic)
                );
                (State::BelowThreshold, text)
            }
            Some(Blocker::DailyLimit) => {
                let text = format!(
                    "{ready} is ready, but too little remains of the pool's daily limit of {limit}, \
                     which resets at midnight UTC"
                );
                (State::DailyLimit, text)
            }
            Some(large @ Blocker::Large { .. }) => {
                let text = format!("{ready} is ready, and is paid in parts: {large} of {limit}");
                (State::DailyLimit, text)
            }
            Some(Blocker::Scheduled { at_ms }) => {
                let wait = self.time_until(at_ms);
                (State::Scheduled, format!("{ready} is ready for the next payout in {wait}"))
            }
            Some(other) => (State::Delayed, format!("{ready} is ready, but waits: {other}")),
            None => (State::Due, format!("{ready} is due now{}", self.leader_report())),
        }
    }

    fn leader_report(&self) -> String {
        // A quarantine concerns some payees only, so it matters once a balance is passed over.
        let quarantine = self.leader_findings().find(|finding| is_quarantine(finding));
        let leader = self.cluster.nodes.iter().find(|node| Some(node.id) == self.cluster.leader_id);
        let step = leader.and_then(|node| node.payout_status.as_ref());
        let report = quarantine.map(|finding| &finding.summary).or(step);
        report.map(|report| format!("; the leader reports \"{report}\"")).unwrap_or_default()
    }

    /// Returns why no payout advances, if the pool's verdict says so.
    fn delay(&self) -> Option<&str> {
        if !Service::of(self.cluster).delays(None) {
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

fn is_quarantine(finding: &HealthFinding) -> bool {
    finding.fault.as_deref() == Some(AlarmKind::PayeeQuarantined.as_str())
}
