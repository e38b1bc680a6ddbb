//! Watches every node's findings and Prometheus, and ties each alert to its cause.
//!
//! A cause explains only its own alerts, about its own node or coin, and only from its start until
//! the pool has recovered. Any other alert is a violation.

mod causes;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Result, ensure};
use futures_util::future::join_all;
use raftpool_alarms::AlarmKind;
use raftpool_health::HealthFinding;
use raftpool_server::system::local_http_client;
use raftpool_tests::cluster::{HEALING_DEADLINE, Member};
use raftpool_tests::prometheus::Prometheus;
use raftpool_tests::wait;
use serde::Deserialize;
use tokio::time::{Instant, sleep};

pub use causes::Cause;

use super::journal::{Journal, lock};
use super::stage::Stage;

pub const HOUR: Duration = Duration::from_secs(3_600);
const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Nodes reuse each other's reports for a moment, so a finding can outlast its recovery.
const NODE_LAG: Duration = Duration::from_secs(3);
/// Prometheus needs a health check of the node, a scrape and an evaluation to notice a recovery.
const PROMETHEUS_LAG: Duration = Duration::from_secs(30);
/// An election, or a late response of a busy node, shows as one of these findings. Nobody is alerted
/// before they have lasted a minute, and here they count after [`BLIP`].
const BLIPS: [&str; 8] = [
    "NoLeader",
    "NodeDown",
    "error",
    "InsufficientMembers",
    "links",
    "LinkFaulty",
    "not_serving",
    "cut_off",
];
const BLIP: Duration = Duration::from_secs(5);
/// The period over which Prometheus counts elections.
const ELECTION_WINDOW: Duration = Duration::from_secs(15 * 60);

/// A finding of a node, or an alert that fires in Prometheus.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Sighting {
    /// The alert, or the subject of a finding that has none.
    alert: String,
    kind: Option<String>,
    pub about: Option<u64>,
    pub coin: Option<String>,
    /// `None` for Prometheus.
    reporter: Option<u64>,
}

impl Sighting {
    /// Returns whether this is the alert or the kind of alarm with that name.
    pub fn is(&self, name: &str) -> bool {
        let alert_of_kind = AlarmKind::from_name(name).and_then(AlarmKind::alert);
        let lacks_kind = self.reporter.is_none() && self.kind.is_none();
        self.alert == name
            || self.kind.as_deref() == Some(name)
            || lacks_kind && alert_of_kind.is_some_and(|alert| alert.name() == self.alert)
    }

    fn name(&self) -> &str {
        self.kind.as_deref().unwrap_or(&self.alert)
    }
}

/// Identifies a cause that has begun.
#[derive(Clone, Copy)]
pub struct CauseId(usize);

struct Episode {
    cause: Cause,
    end: Option<Instant>,
    /// The names of the alerts that it has explained.
    explained: BTreeSet<String>,
}

#[derive(Default)]
pub struct Alerts {
    episodes: Mutex<Vec<Episode>>,
    /// When an action or a fault took the leadership from a node.
    depositions: Mutex<Vec<Instant>>,
    interrupted: Mutex<BTreeSet<u64>>,
}

impl Alerts {
    pub fn begin(&self, cause: Cause) -> CauseId {
        let mut episodes = lock(&self.episodes);
        episodes.push(Episode { cause, end: None, explained: BTreeSet::new() });
        CauseId(episodes.len() - 1)
    }

    pub fn end_in(&self, cause: CauseId, remaining: Duration) {
        lock(&self.episodes)[cause.0].end = Some(Instant::now() + remaining);
    }

    /// Records that the leader is about to be removed. One election can take several terms, so two
    /// removals can already make Prometheus report frequent ones.
    pub fn depose_leader(&self) {
        let mut depositions = lock(&self.depositions);
        if let Some(previous) = depositions.last() {
            let remaining = ELECTION_WINDOW.saturating_sub(previous.elapsed());
            self.end_in(self.begin(Cause::changes_of_leader()), remaining);
        }
        depositions.push(Instant::now());
        // The nodes report a longer series, and for longer.
        if depositions.len() > 2 {
            self.end_in(self.begin(Cause::changes_of_leader()), HOUR);
        }
    }

    /// Records a fault that may interrupt a node, and returns whether it has had one before.
    pub fn interrupt(&self, node_id: u64) -> bool {
        !lock(&self.interrupted).insert(node_id)
    }

    pub fn is_draining(&self, node_id: u64) -> bool {
        let episodes = lock(&self.episodes);
        episodes.iter().any(|episode| episode.end.is_none() && episode.cause.drains(node_id))
    }

    pub fn has_explained(&self, cause: CauseId, name: &str) -> bool {
        lock(&self.episodes)[cause.0].explained.contains(name)
    }

    pub fn summarize(&self, journal: &Journal) {
        let episodes = lock(&self.episodes);
        let mut causes = BTreeMap::<&str, u64>::new();
        for name in episodes.iter().flat_map(|episode| &episode.explained) {
            *causes.entry(name).or_default() += 1;
        }
        let causes = Vec::from_iter(causes.iter().map(|(name, count)| format!("{name} {count}")));
        journal.summarize(format!("Alerts, by number of causes: {}", causes.join(", ")));
    }

    /// Returns whether a cause that had not ended by `time` explains the sighting.
    fn explain(&self, sighting: &Sighting, time: Instant, journal: &Journal) -> bool {
        let mut episodes = lock(&self.episodes);
        let mut current =
            episodes.iter_mut().rev().filter(|it| it.end.is_none_or(|end| end > time));
        let Some(episode) = current.find(|episode| episode.cause.explains(sighting)) else {
            return false;
        };
        if episode.explained.insert(sighting.name().to_owned()) {
            journal.note(format!("{} follows from {}", sighting.name(), episode.cause.description));
        }
        true
    }
}

/// Waits until no node reports an alert of this cause, which then explains no more.
pub async fn await_recovery(stage: &Stage, cause: CauseId) -> Result<()> {
    wait::until("the alerts end", HEALING_DEADLINE, || ensure_recovered(stage, cause)).await
}

/// Ends the cause, unless a node still reports one of its alerts.
pub async fn ensure_recovered(stage: &Stage, cause: CauseId) -> Result<Option<()>> {
    for member in stage.pool.members() {
        for (sighting, summary) in findings(&member).await? {
            let remains = lock(&stage.alerts.episodes)[cause.0].cause.explains(&sighting);
            ensure!(!remains, "{sighting:?}: {summary}");
        }
    }
    stage.alerts.end_in(cause, Duration::ZERO);
    Ok(Some(()))
}

/// Returns what `raftpool cluster status` shows on a node, with each finding's text.
pub async fn findings(member: &Member) -> Result<Vec<(Sighting, String)>> {
    #[derive(Deserialize)]
    struct Status {
        findings: Vec<HealthFinding>,
    }
    let socket = member.data_directory().join("admin.sock");
    let admin = local_http_client().unix_socket(socket).timeout(Duration::from_secs(5)).build()?;
    let response = admin.get("http://localhost/admin/v1/cluster").send().await?;
    let status: Status = response.error_for_status()?.json().await?;
    let sighting = |finding: HealthFinding| {
        let subject = finding.subject.name().to_owned();
        let sighting = Sighting {
            alert: finding.runbook.unwrap_or(subject),
            kind: finding.fault,
            about: finding.node_id,
            coin: finding.coin,
            reporter: Some(member.id),
        };
        (sighting, finding.summary)
    };
    Ok(status.findings.into_iter().map(sighting).collect())
}

/// Checks every node's findings. A node that does not respond is reported by the others.
pub async fn watch_nodes(stage: Arc<Stage>) -> Result<()> {
    let mut unexplained = Unexplained::default();
    loop {
        let (time, members) = (Instant::now() - NODE_LAG, stage.pool.members());
        let reports = join_all(members.iter().map(|member| findings(member))).await;
        unexplained.update(&stage, reports.into_iter().flatten().flatten().collect(), time);
        sleep(POLL_INTERVAL).await;
    }
}

/// Checks the alerts of a Prometheus server with the rules that operators load.
pub async fn watch_prometheus(stage: Arc<Stage>) -> Result<()> {
    let mut prometheus = Prometheus::start_with_committed_rules().await?;
    let mut unexplained = Unexplained::default();
    loop {
        let members = stage.pool.members();
        prometheus.set_targets(&Vec::from_iter(members.iter().map(|member| &member.process)))?;
        sleep(5 * POLL_INTERVAL).await;
        let time = Instant::now() - PROMETHEUS_LAG;
        let firing = wait::until_ok("Prometheus responds", || prometheus.firing_labels()).await?;
        let sightings = firing.iter().map(|labels| {
            let label = |name: &str| labels[name].as_str().map(str::to_owned);
            let sighting = Sighting {
                alert: label("alertname").unwrap_or_default(),
                kind: label("kind"),
                about: label("instance").and_then(|instance| stage.node_scraped_at(&instance)),
                coin: label("coin"),
                reporter: None,
            };
            (sighting, labels.to_string())
        });
        unexplained.update(&stage, sightings.collect(), time);
    }
}

/// The sightings without a cause.
#[derive(Default)]
struct Unexplained {
    since: BTreeMap<Sighting, Instant>,
    /// Keyed by name and node, so that repeated reports of an alert count as one violation.
    reported: BTreeSet<(String, Option<u64>)>,
}

impl Unexplained {
    fn update(&mut self, stage: &Stage, mut sightings: Vec<(Sighting, String)>, time: Instant) {
        let journal = &stage.journal;
        sightings.retain(|(sighting, _)| !stage.alerts.explain(sighting, time, journal));
        self.since.retain(|known, _| sightings.iter().any(|(sighting, _)| sighting == known));
        for (sighting, summary) in sightings {
            let is_new = !self.since.contains_key(&sighting);
            // A node takes seconds to respond while a peer is silent, so a finding is known to have
            // lasted only from the first response to the latest request.
            let since = *self.since.entry(sighting.clone()).or_insert_with(Instant::now);
            let lasted = (time + NODE_LAG).saturating_duration_since(since);
            let name = sighting.name();
            let subject = sighting.about.map_or("the pool".to_owned(), |id| format!("node {id}"));
            let reporter = sighting.reporter.map_or("Prometheus".into(), |id| format!("node {id}"));
            let text = format!("{reporter} reports {name} about {subject}: {summary}");
            if sighting.reporter.is_some() && BLIPS.contains(&name) && lasted < BLIP {
                if is_new {
                    journal.note(text);
                    journal.count("Brief findings of elections and late responses", 1);
                }
            } else if self.reported.insert((name.to_owned(), sighting.about)) {
                journal.violation(format!("an alert has no cause: {text}"));
            }
        }
    }
}
