//! The alarms in one status of a coin: its outages, and the causes among its findings.

use std::collections::BTreeSet;

use raftpool_alarms::{Alert, Check, Effect, Outage, Subject};
use raftpool_health::{
    ClusterStatus, Health, HealthFinding, Service, Severity, causes, merge_coin_findings,
};
use raftpool_ledger::coin::Coin;
use raftpool_ledger::command::NotificationEvent;
use raftpool_ledger::view::Report;

use super::text;

/// Prefix of the report keys for alarms.
pub(super) const KEY_PREFIX: &str = "alarm ";
const ALARMS_MAX: usize = 100;

/// Payouts wait for these by an operator's choice, or merely slow down. They are no outage.
const PAYOUT_WAITS: [Alert; 4] =
    [Alert::PayoutsPaused, Alert::ApprovalWanted, Alert::PayoutBacklog, Alert::WalletLimitReached];

pub(super) struct Observation {
    /// The outages, and then the causes by severity.
    pub(super) alarms: Vec<Alarm>,
    pub(super) term: u64,
    /// The keys of everything that is wrong, including what a cause explains.
    persisting_keys: BTreeSet<Vec<u8>>,
    /// The nodes whose own findings are unknown.
    unreported_node_ids: Vec<u64>,
}

pub(super) struct Alarm {
    /// The key of its report in the ledger.
    pub(super) key: Vec<u8>,
    pub(super) topic: Topic,
    pub(super) severity: Severity,
    pub(super) event: NotificationEvent,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Topic {
    Outage(Outage),
    Finding(Subject),
}

impl Observation {
    /// Returns `None` without a quorum, when a node cannot tell its own faults from the others'.
    pub(super) fn new(status: &ClusterStatus, coin: &Coin) -> Option<Self> {
        let service = Service::of(status);
        if service.is_cut_off || status.health == Health::NoQuorum {
            return None;
        }
        let causes = causes(status);
        let mut alarms = Vec::new();
        if service.is_mining_stopped {
            let detail = format!("No node accepts {} shares.", coin.display_name);
            alarms.push(Alarm::of_outage(Outage::Mining, &detail));
        }
        if service.are_payouts_delayed && !are_payouts_only_waiting(&causes) {
            let detail = format!("The pool cannot pay its {} miners.", coin.display_name);
            alarms.push(Alarm::of_outage(Outage::Payouts, &detail));
        }
        alarms.extend(of_coin(status, coin, causes).iter().take(ALARMS_MAX).map(Alarm::of_finding));

        let findings = of_coin(status, coin, status.findings.clone());
        let mut persisting_keys: BTreeSet<_> = findings.iter().map(finding_key).collect();
        if service.are_payouts_delayed {
            persisting_keys.insert(report_key(Outage::Payouts.name()));
        }
        let unreported_node_ids =
            status.nodes.iter().filter(|node| !node.has_reported()).map(|node| node.id).collect();
        Some(Self { alarms, term: status.term, persisting_keys, unreported_node_ids })
    }

    /// Returns whether a reported problem may still exist, although it is not among the alarms.
    pub(super) fn may_hide(&self, report: &Report) -> bool {
        let node_id = report.fact.as_ref().and_then(text::node_id);
        self.persisting_keys.contains(&report.key)
            || node_id.is_some_and(|id| self.unreported_node_ids.contains(&id))
    }

    pub(super) fn has_critical_cause(&self) -> bool {
        self.alarms.iter().any(|alarm| !alarm.is_outage() && alarm.severity == Severity::Critical)
    }
}

impl Alarm {
    pub(super) fn is_outage(&self) -> bool {
        matches!(self.topic, Topic::Outage(_))
    }

    /// Returns whether the message about an outage lists this alarm. Only harmless notes are left
    /// out, because an outage can have any cause.
    pub(super) fn may_explain_outage(&self) -> bool {
        let Topic::Finding(subject) = self.topic else {
            return false;
        };
        self.severity < Severity::Info || subject.effect() != Effect::NoEffect
    }

    /// Returns whether this alarm adds nothing for an operator who knows that payouts have stopped.
    pub(super) fn is_payout_warning(&self) -> bool {
        self.topic.is_payout_finding() && self.severity != Severity::Critical
    }

    fn of_outage(outage: Outage, detail: &str) -> Self {
        Self {
            key: report_key(outage.name()),
            topic: Topic::Outage(outage),
            severity: Severity::Critical,
            event: text::outage_event(outage, detail),
        }
    }

    fn of_finding(finding: &HealthFinding) -> Self {
        Self {
            key: finding_key(finding),
            topic: Topic::Finding(finding.subject),
            severity: finding.severity,
            event: text::finding_event(finding),
        }
    }
}

impl Topic {
    pub(super) fn is_payout_finding(self) -> bool {
        let Self::Finding(subject) = self else {
            return false;
        };
        subject == Subject::Check(Check::WalletCheck)
            || matches!(subject.effect(), Effect::DelaysPayouts | Effect::DisablesWallet)
    }
}

pub(super) fn is_outage_key(key: &[u8]) -> bool {
    Outage::ALL.iter().any(|outage| report_key(outage.name()) == key)
}

fn are_payouts_only_waiting(causes: &[HealthFinding]) -> bool {
    let mut delays = causes.iter().filter(|it| it.effect() == Effect::DelaysPayouts).peekable();
    delays.peek().is_some()
        && delays.all(|cause| cause.alert().is_some_and(|alert| PAYOUT_WAITS.contains(&alert)))
}

/// Leaves the findings about nodes and the cluster to the default coin.
fn of_coin(
    status: &ClusterStatus,
    coin: &Coin,
    findings: Vec<HealthFinding>,
) -> Vec<HealthFinding> {
    if coin.params.id.is_default() {
        return findings;
    }
    let mut merged = status.clone();
    merge_coin_findings(&mut merged, vec![(Coin::default(), Vec::new()), (coin.clone(), findings)]);
    merged.findings
}

/// A finding's own key names the node that reports it. For the leader's findings, each election
/// would then resolve one alarm and raise another.
fn finding_key(finding: &HealthFinding) -> Vec<u8> {
    let subject = finding.subject;
    report_key(if subject.is_reported_by_leader() { subject.name() } else { &finding.key })
}

pub(super) fn report_key(name: &str) -> Vec<u8> {
    format!("{KEY_PREFIX}{}", text::event_name(name)).into_bytes()
}
