//! Builds this node's status report for its peers, including its share and hash rates over the last
//! minute.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_adapter::clock::agree;
use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_api::cluster::node_types::Daemon;
use raftpool_api::dto::open_enum::ApiEnum;
use raftpool_api::{NodeInfoSource, is_ready_for_miners};
use raftpool_base::time::DAY_MS;
use raftpool_health::{Fault, MinerAccess, NodeHealth};
use raftpool_leader::time;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::coin::CoinId;
use raftpool_proto::node::{DaemonReport, NodeReport, NotificationChannels, PublicInfo};
use raftpool_raft::{PeerStatus, RaftNode, RaftStatus};
use tokio::time::Instant;

use super::clock_monitor::ledger_time_ms;
use super::coin::NodeCoin;
use super::drain::DrainState;
use super::live_info::{LiveInfo, describe_daemon, payout_alarms, payout_status};
use super::sampler::Observations;
use super::serving::Serving;
use super::watchdog::HUNG;
use crate::config::PublicSection;
use crate::host::disk::Level;
use crate::system::now_ms;
use crate::terminal::formatting::duration;

/// Interval for sampling the accepted share and work counters.
const SAMPLE_INTERVAL: Duration = Duration::from_secs(5);
/// Number of samples over which rates are computed. They span one minute.
const SAMPLES: usize = 13;
/// How far the ledger's time may be ahead of the clock.
const CLOCK_AHEAD_MAX_MS: u64 = 60_000;
/// Certificates that expire sooner are reported as an error.
const CERTIFICATE_DAYS_MIN: u64 = 21;

/// Builds this node's status reports.
pub(super) struct Reporter {
    raft: Arc<RaftNode>,
    /// One for each coin, beginning with the default coin.
    live: Vec<Arc<LiveInfo>>,
    drain: DrainState,
    /// When the process started, by the clock and on the time of periodic duties.
    started: (u64, time::Instant),
    api_address: OnceLock<SocketAddr>,
    samples: Mutex<BTreeMap<CoinId, VecDeque<Sample>>>,
    /// Updated by the background tasks.
    pub(super) observed: Arc<Observations>,
    /// Public information, excluding the endpoints.
    public: PublicInfo,
    channels: Option<NotificationChannels>,
}

/// A reading of the shares and work accepted since the process started.
#[derive(Debug, Clone, Copy)]
struct Sample {
    at: Instant,
    shares: u64,
    work: u64,
}

impl Reporter {
    /// Creates the reporter and starts sampling.
    pub(super) fn start(
        raft: Arc<RaftNode>,
        live: Vec<Arc<LiveInfo>>,
        drain: DrainState,
        public: &PublicSection,
        channels: Option<Vec<String>>,
    ) -> Arc<Self> {
        let reporter = Arc::new(Self {
            raft,
            live,
            drain,
            started: (now_ms(), time::now()),
            api_address: OnceLock::new(),
            samples: Mutex::default(),
            observed: Arc::default(),
            channels: channels.map(|names| NotificationChannels { names }),
            public: PublicInfo {
                name: public.node_name.clone().unwrap_or_default(),
                region: public.region.clone().unwrap_or_default(),
                api_url: public.api_url.clone().unwrap_or_default(),
                endpoints: Vec::new(),
            },
        });
        let weak = Arc::downgrade(&reporter);
        tokio::spawn(async move {
            let mut ticks = tokio::time::interval(SAMPLE_INTERVAL);
            loop {
                ticks.tick().await;
                let Some(reporter) = weak.upgrade() else {
                    return;
                };
                reporter.sample();
            }
        });
        reporter
    }

    pub(super) fn set_api_address(&self, address: SocketAddr) {
        // The address does not change during the lifetime of the process.
        let _ = self.api_address.set(address);
    }

    /// Builds a report of the process's current state.
    pub(super) fn report(&self) -> NodeReport {
        let status = self.raft.status();
        let common = NodeReport {
            version: env!("CARGO_PKG_VERSION").into(),
            revision: crate::embedded::get().revision.map(Into::into),
            started_at_ms: self.started_at_ms(),
            api_address: self.api_address.get().map_or_else(String::new, ToString::to_string),
            database_bytes: status.log.database_bytes + status.state.database_bytes,
            drain_phase: self
                .drain
                .get()
                .map_or_else(String::new, |(phase, _)| phase.wire_name().to_owned()),
            notification_channels: self.channels.clone(),
            ..NodeReport::default()
        };
        let alarms = self.node_alarms(status);
        let mut report = self.coin_report(&self.live[0], common.clone(), &alarms);
        for live in &self.live[1..] {
            let own = self.coin_report(live, common.clone(), &alarms);
            report.coins.insert(live.coin.id.number(), own);
        }
        report
    }

    /// Follows corrections of the clock. The uptime tells others which duties have run, so it counts
    /// on their time.
    fn started_at_ms(&self) -> u64 {
        let (read_ms, at) = self.started;
        let uptime_ms = u64::try_from((time::now() - at).as_millis()).unwrap_or(u64::MAX);
        let derived_ms = now_ms().saturating_sub(uptime_ms);
        if agree(derived_ms, read_ms) { read_ms } else { derived_ms }
    }

    /// Adds one coin's state and alarms to the node-level report and alarms.
    fn coin_report(
        &self,
        live: &LiveInfo,
        mut report: NodeReport,
        node_alarms: &[Alarm],
    ) -> NodeReport {
        let coin = &*live.coin;
        let (shares_thousandths, work) = self.rates(coin);
        report.shares_per_second_thousandths = shares_thousandths;
        report.work_per_second_hashes = work;
        report.public = Some(self.public_info(coin));
        report.is_unconfigured = coin.config.is_none();
        let served = coin.serving.inspect(|serving| add_serving_state(&mut report, serving));
        let (mut daemons, mut alarms) = served.unwrap_or_default();
        if coin.closure().is_some_and(|closure| closure.is_finished()) {
            (daemons, alarms) = Default::default();
            (report.daemons, report.errors) = Default::default();
        } else if let Some(Err(error)) =
            coin.config.as_ref().map(|config| config.sections.daemon.require_urls())
        {
            alarms.push(Alarm::new(AlarmKind::NoDaemon, error.to_string()));
        }
        match coin.availability(&self.raft) {
            // Nothing updates the state of the daemons, which would be blamed for falling behind.
            _ if live.is_hung() => {
                (daemons, alarms) = Default::default();
                (report.daemons, report.errors) = Default::default();
                report.waiting_reason = HUNG.into();
            }
            Ok(()) => report.serving = true,
            Err(reason) => report.waiting_reason = reason,
        }
        report.errors.extend(node_alarms.iter().map(|alarm| alarm.detail.clone()));
        alarms.extend_from_slice(node_alarms);
        // These are not added to the errors, which are shown as reasons why a node does not serve
        // or pay.
        alarms.extend(coin.price_alarms.lock().clone());
        alarms.extend(coin.regions.alarms());
        alarms.extend(coin.gateway_reports.lock().values().flat_map(|it| it.alarms.clone()));
        for mode in coin.test_modes() {
            alarms.push(Alarm::new(AlarmKind::TestMode, mode.to_string()));
        }
        // A coin that fails before it is in the ledger has no status of its own.
        if coin.id.is_default() {
            alarms.extend(self.observed.gateways.get().and_then(|it| it.alarm()));
            let pending = self.coins().filter(|coin| !coin.is_added());
            for detail in pending.filter_map(|coin| coin.failure()) {
                alarms.push(Alarm::new(AlarmKind::CoinNotAdded, detail));
            }
        }
        let faults = alarms.into_iter().map(Fault::from).collect();
        let dns = coin.dns.lock().clone();
        let outcomes = Some(coin.outcomes.lock().clone());
        let mut gauges = coin.gauges.lock().clone();
        gauges.changed_keys = self.observed.startup.get().map(|startup| startup.changed_keys());
        let delayed_providers = coin.delayed_providers().into_iter().map(Into::into).collect();
        let miner_access = self.miner_access(live, report.serving);
        let health =
            NodeHealth { daemons, dns, faults, gauges, outcomes, delayed_providers, miner_access };
        report.vitals_json = serde_json::to_string(&health).unwrap_or_default();
        report
    }

    fn miner_access(&self, live: &LiveInfo, is_serving: bool) -> Option<MinerAccess> {
        let is_ready = is_serving && is_ready_for_miners(&live.conditions());
        live.coin.serving.inspect_mining(|mining| MinerAccess {
            is_ready,
            is_full: mining.stratum.is_full(),
            ..mining.advertised.access(mining.certificate.as_deref())
        })
    }

    fn coins(&self) -> impl Iterator<Item = &NodeCoin> {
        self.live.iter().map(|live| &*live.coin)
    }

    /// Returns the node-level alarms, which apply whether or not the node is serving.
    fn node_alarms(&self, status: RaftStatus) -> Vec<Alarm> {
        let (peer, now_ms) = (status.peer.as_ref(), now_ms());
        let is_mining_only = self.raft.is_mining_only(self.raft.identity().node_id);
        let expired = peer.and_then(|peer| expired_error(peer, is_mining_only, now_ms));
        let expiring = peer.filter(|_| expired.is_none());
        let reload = peer.and_then(|peer| peer.reload_problem.as_ref());
        let reload = reload.map(|it| {
            format!("cannot load the peer certificates, so the next start will fail: {it}")
        });
        let (level, free_bytes) = *self.observed.disk.lock();
        let disk = |at| (level == at).then(|| disk_error(free_bytes));
        let channels = self.observed.notifications.get();
        let ahead = clock_error(ledger_time_ms(&self.raft), now_ms, &status.leadership);
        let mut alarms = Alarm::active([
            (AlarmKind::ClockOffset, self.observed.clock_offset_ms.lock().map(offset_error)),
            (AlarmKind::LedgerTimeAhead, ahead),
            (AlarmKind::DiskLow, disk(Level::Low)),
            (AlarmKind::DiskFull, disk(Level::Full)),
            (AlarmKind::DryRunFailed, status.failed_dry_run),
            (AlarmKind::NotificationsFailing, channels.and_then(|it| it.failing(now_ms))),
            (AlarmKind::NotificationLimit, channels.and_then(|it| it.exhausted())),
            (AlarmKind::CertificateExpired, expired),
            (AlarmKind::CertificateReload, reload.or_else(|| self.raft.ignored_certificate())),
            (AlarmKind::CaKey, self.raft.authority_problem()),
            (AlarmKind::Stopped, status.stopped),
            (AlarmKind::Damaged, status.damage),
            (AlarmKind::Repaired, repaired_error(&status.damaged_copies)),
            (AlarmKind::Diverged, status.divergence),
            (AlarmKind::Twin, status.duplicate),
            (AlarmKind::CutOff, status.address_problem),
            (
                AlarmKind::CertificateExpiring,
                expiring.and_then(|peer| certificate_error(peer, now_ms)),
            ),
            (AlarmKind::AccountsKey, self.observed.key_status.borrow().problem.clone()),
        ]);
        alarms.extend(self.observed.archive.get().into_iter().flat_map(|it| it.alarms()));
        alarms.extend(self.observed.backups.alarms());
        alarms
    }

    /// Returns the public information: the node's names and, once it is mining, its endpoints.
    fn public_info(&self, coin: &NodeCoin) -> PublicInfo {
        let endpoints = coin
            .serving
            .inspect_mining(|mining| mining.advertised.endpoints(mining.certificate.as_deref()));
        PublicInfo { endpoints: endpoints.unwrap_or_default(), ..self.public.clone() }
    }

    fn sample(&self) {
        for coin in self.coins() {
            let sample = Sample::of(coin);
            let mut samples = self.samples.lock();
            let samples = samples.entry(coin.id).or_default();
            samples.push_back(sample);
            if samples.len() > SAMPLES {
                samples.pop_front();
            }
        }
    }

    /// Returns the accepted shares per second, in thousandths, and the work per second, in hashes.
    fn rates(&self, coin: &NodeCoin) -> (u64, u64) {
        let now = Sample::of(coin);
        let samples = self.samples.lock();
        let first = samples.get(&coin.id).and_then(VecDeque::front);
        first.map_or((0, 0), |first| rates_between(*first, now))
    }
}

impl Sample {
    fn of(coin: &NodeCoin) -> Self {
        let accepted = coin.serving.inspect_mining(|mining| mining.stratum.accepted());
        let (shares, work) = accepted.unwrap_or_default();
        let at = Instant::now();
        Self { at, shares, work }
    }
}

fn disk_error(free_bytes: u64) -> String {
    let free = free_bytes >> 20;
    format!(
        "only {free} MiB of disk space is free: free up space, but do not delete anything in the \
         data directory"
    )
}

fn repaired_error(copies: &[PathBuf]) -> Option<String> {
    let directory = copies.first()?.parent()?.display();
    let copies: Vec<_> = copies.iter().map(|copy| copy.display().to_string()).collect();
    Some(format!(
        "the node has repaired damaged data: check the disk of {directory}, then remove {}",
        copies.join(", ")
    ))
}

fn offset_error(offset_ms: i64) -> String {
    let side = if offset_ms > 0 { "ahead" } else { "behind" };
    format!(
        "the system clock is {} {side}; the node ignores it because neither the chain nor the \
         other nodes confirm it",
        duration(offset_ms.unsigned_abs())
    )
}

fn expired_error(peer: &PeerStatus, is_mining_only: bool, now_ms: u64) -> Option<String> {
    let message = if peer.authority_expires_at_ms <= now_ms {
        "the cluster's CA certificate has expired: run `raftpool cluster ca rotate` on a voter"
    } else if peer.certificate_expires_at_ms > now_ms {
        return None;
    } else if is_mining_only {
        "the node certificate has expired: remove this node, and add its host again with \
         `raftpool cluster invite --mining-only`"
    } else {
        "the node certificate has expired: run `raftpool cluster issue` before any node restarts"
    };
    Some(message.to_owned())
}

/// Reports a certificate that expires within weeks and has not been renewed.
fn certificate_error(peer: &PeerStatus, now_ms: u64) -> Option<String> {
    let days_left = |expires_at_ms: u64| expires_at_ms.saturating_sub(now_ms) / DAY_MS;
    let authority = days_left(peer.authority_expires_at_ms);
    if authority < CERTIFICATE_DAYS_MIN {
        return Some(format!(
            "the cluster's CA certificate expires in {authority} days: run `raftpool cluster ca \
             rotate` on a voter"
        ));
    }
    let days = days_left(peer.certificate_expires_at_ms);
    (days < CERTIFICATE_DAYS_MIN).then(|| {
        let reason = peer.renewal_problem.as_deref();
        let reason = reason.unwrap_or("renewal has not been requested yet");
        format!(
            "the node certificate expires in {days} days: {reason}; issue a new one with \
             `raftpool cluster issue`"
        )
    })
}

/// Reports a ledger time that is ahead of the clock, which happens after a node proposes with a
/// wrong clock. Only the leader's clock schedules payouts.
fn clock_error(ledger_ms: u64, now_ms: u64, leadership: &Leadership) -> Option<String> {
    let ahead_ms = ledger_ms.saturating_sub(now_ms);
    (leadership.is_leader() && ahead_ms > CLOCK_AHEAD_MAX_MS).then(|| {
        format!(
            "the ledger's time is {} ahead of this node's clock, which delays payouts by the same \
             amount: reset it with `raftpool cluster set-time`",
            duration(ahead_ms)
        )
    })
}

fn rates_between(first: Sample, last: Sample) -> (u64, u64) {
    let elapsed_ms = u64::try_from((last.at - first.at).as_millis()).unwrap_or(u64::MAX);
    // The interval is too short for a meaningful rate.
    if elapsed_ms < 500 {
        return (0, 0);
    }
    let per_second = |count: u64, scale: u128| {
        let scaled = u128::from(count) * scale * 1_000 / u128::from(elapsed_ms);
        u64::try_from(scaled).unwrap_or(u64::MAX)
    };
    let shares = last.shares.saturating_sub(first.shares);
    let work = last.work.saturating_sub(first.work);
    (per_second(shares, 1_000), per_second(work, 1))
}

/// Adds the state of a serving node to `report`, and returns its daemons and alarms.
fn add_serving_state(report: &mut NodeReport, serving: &Serving) -> (Vec<Daemon>, Vec<Alarm>) {
    let mut alarms = Vec::new();
    if let Some(mining) = &serving.mining {
        report.connections = mining.stratum.connections() as u64;
        if let Some(detail) = serving.chain.jobs_fault() {
            alarms.push(Alarm::new(AlarmKind::JobsStopped, detail));
        }
    }
    let daemons = serving.chain.daemons();
    let reports = daemons.iter().map(|daemon| DaemonReport {
        name: daemon.name.clone(),
        healthy: daemon.healthy,
        height: daemon.height,
        problem: daemon.problem.clone().unwrap_or_default(),
    });
    report.daemons = reports.collect();
    if !daemons.is_empty() && !daemons.iter().any(|daemon| daemon.healthy) {
        let error = "no local daemon is usable";
        report.errors.push(error.into());
        alarms.push(Alarm::new(AlarmKind::NoDaemon, error));
    }
    alarms.extend(serving.chain.warnings());
    if let Some(template) = serving.chain.template() {
        report.template_height = Some(template.height);
        report.template_received_at_ms = Some(template.received_at_ms);
    }
    let status = serving.payouts.status();
    report.errors.extend(payout_alarms(&status));
    alarms.extend_from_slice(&status.alarms);
    report.payout_status = payout_status(status);
    (daemons.into_iter().map(describe_daemon).collect(), alarms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ledger_time_ahead_of_clock_is_an_error_only_on_the_leader() {
        let leader = Leadership { node_id: 1, leader_id: Some(1), ..Leadership::default() };
        let follower = Leadership { node_id: 2, ..leader };
        assert_eq!(clock_error(CLOCK_AHEAD_MAX_MS, 0, &leader), None);
        assert_eq!(clock_error(0, 9_999_999, &leader), None);
        assert_eq!(clock_error(9_999_999, 0, &follower), None);
        let error = clock_error(CLOCK_AHEAD_MAX_MS + 7_001, 7_000, &leader).unwrap();
        assert!(error.contains("1 minute ahead"), "{error}");
    }

    #[test]
    fn expiring_certificates_are_reported_with_renewal_problem() {
        let peer = |certificate_days, authority_days, problem: Option<&str>| PeerStatus {
            listening: None,
            address: String::new(),
            certificate_expires_at_ms: certificate_days * DAY_MS,
            authority_expires_at_ms: authority_days * DAY_MS,
            certificate_generation: 1,
            renewal_problem: problem.map(str::to_owned),
            reload_problem: None,
        };
        assert_eq!(certificate_error(&peer(21, 21, Some("late")), 0), None);
        let error = certificate_error(&peer(20, 900, Some("no member keeps it")), 0).unwrap();
        assert!(error.contains("20 days: no member keeps it"), "{error}");
        let error = certificate_error(&peer(90, 9, None), 0).unwrap();
        assert!(error.contains("CA certificate expires in 9 days"), "{error}");
        for error in [error, expired_error(&peer(0, 0, None), false, 0).unwrap()] {
            assert!(error.contains("`raftpool cluster ca rotate`"), "{error}");
        }
        let error = expired_error(&peer(0, 900, None), true, 0).unwrap();
        assert!(error.contains("invite --mining-only") && !error.contains("issue"), "{error}");
    }

    #[test]
    fn rates_use_the_elapsed_time() {
        let first = Sample { at: Instant::now(), shares: 10, work: 1_000 };
        let later = |seconds_milli| Sample {
            at: first.at + Duration::from_millis(seconds_milli),
            shares: 25,
            work: 16_000,
        };
        assert_eq!(rates_between(first, later(10_000)), (1_500, 1_500));
        assert_eq!(rates_between(first, later(100)), (0, 0), "too short to tell");
    }
}
