//! Reads the ledger and the node's state at scrape time, so that metrics cannot drift from the
//! ledger.

use std::sync::{Arc, Weak};

use prometheus::core::{Collector, Desc};
use prometheus::proto::MetricFamily;
use raftpool_alarms::{AlarmKind, Source};
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::coin::{CoinId, CoinParams};
use raftpool_ledger::reserve::Reserve;
use raftpool_ledger::view::{
    Accounts, BlockDelays, LedgerView, NetworkFees, Payout, StrayCounts, Totals,
};
use raftpool_ledger::{Clock, Cluster, StateError};

use super::families::{counter, counters, gauge, gauges};
use crate::foundation::dto::number::age_ms;
use crate::foundation::dto::rejects;
use crate::foundation::node::info::{NodeInfo, NodeInfoSource};
use crate::foundation::read_at;

/// 2^64, the score of one block's expected work. Metrics are floats; the API has the exact values.
const SCORE_ONE: f64 = 18_446_744_073_709_551_616.0;

/// Collects all of a coin's metrics except the request counts.
///
/// The registry outlives the API and is held by the node's components, so the collector uses weak
/// references to avoid a cycle. It reports nothing once the node has stopped.
pub(crate) struct PoolCollector {
    coin: CoinId,
    cluster: Weak<dyn Cluster>,
    clock: Arc<dyn Clock>,
    live: Weak<dyn NodeInfoSource>,
    desc: Desc,
}

struct LedgerMetrics {
    /// `None` until the coin has been added.
    params: Option<CoinParams>,
    totals: Totals,
    accounts: Accounts,
    open_payouts: Vec<Payout>,
    is_paused: bool,
    is_credit_due: bool,
    bans: u64,
    block_delays: BlockDelays,
    network_fees: Option<NetworkFees>,
    strays: StrayCounts,
    /// `None` unless a scheme funded by the reserve is offered.
    reserve: Option<Reserve>,
}

impl PoolCollector {
    pub(crate) fn new(
        coin: CoinId,
        cluster: &Arc<dyn Cluster>,
        clock: Arc<dyn Clock>,
        live: &Arc<dyn NodeInfoSource>,
    ) -> Result<Self, prometheus::Error> {
        let help = "Whether this node can read its ledger.";
        let name = "raftpool_ledger_readable";
        let desc = Desc::new(name.into(), help.into(), vec![], Default::default())?;
        let (cluster, live) = (Arc::downgrade(cluster), Arc::downgrade(live));
        Ok(Self { coin, cluster, clock, live, desc })
    }

    fn collect_from(&self, cluster: &dyn Cluster, live: &dyn NodeInfoSource) -> Vec<MetricFamily> {
        let mut families = Vec::new();
        let (now_ms, info) = (self.clock.now_ms(), live.node());
        let read = read_at(cluster, |view| LedgerMetrics::read(view, now_ms));
        // Process-wide series are reported once, by the default coin.
        if self.coin.is_default() {
            let is_readable = number(read.is_ok());
            families.push(gauge(&self.desc.fq_name, &self.desc.help, is_readable));
            if let Ok(read) = &read {
                let help = "Log index at which this scrape was read.";
                families.push(gauge("raftpool_ledger_index", help, read.index as f64));
            }
            collect_leadership(cluster.leadership(), &mut families);
            collect_process(&info, &mut families);
        }
        match read {
            Ok(read) => read.value.collect(now_ms, &mut families),
            Err(error) => tracing::error!(
                error = &error as &dyn std::error::Error,
                "cannot read the ledger for metrics"
            ),
        }
        collect_chain(&info, now_ms, &mut families);
        families
    }
}

impl Collector for PoolCollector {
    fn desc(&self) -> Vec<&Desc> {
        vec![&self.desc]
    }

    fn collect(&self) -> Vec<MetricFamily> {
        match (self.cluster.upgrade(), self.live.upgrade()) {
            (Some(cluster), Some(live)) => self.collect_from(&*cluster, &*live),
            _ => Vec::new(),
        }
    }
}

impl LedgerMetrics {
    fn read(view: &LedgerView<'_>, now_ms: u64) -> Result<Self, StateError> {
        Ok(Self {
            params: view.coin_params()?,
            bans: view.active_ban_count(now_ms)?,
            totals: view.totals()?,
            accounts: view.accounts()?,
            open_payouts: view.open_payouts()?,
            is_paused: view.payouts_paused()?.is_some(),
            is_credit_due: view.is_credit_due(now_ms)?,
            block_delays: view.block_delays()?,
            network_fees: view.network_fees()?,
            strays: view.stray_counts()?,
            reserve: view.reserve_in_use()?,
        })
    }

    fn collect(&self, now_ms: u64, families: &mut Vec<MetricFamily>) {
        let Some(CoinParams { currency, .. }) = self.params else {
            return;
        };
        families.push(gauges(
            "raftpool_coin_unit_atomic",
            "Atomic units in one coin, with the coin's ticker symbol (`symbol`).",
            [([("symbol", currency.symbol())], currency.one_atomic() as f64)],
        ));
        self.collect_accounts(families);
        if let Some(reserve) = &self.reserve {
            super::reserve::collect(reserve, families);
        }
        self.collect_work(families);
        self.collect_payouts(now_ms, families);
        super::block_delay::collect(&self.block_delays, families);
        super::network::collect(self.network_fees, self.strays, families);
        let help = "Workers currently banned on all nodes.";
        families.push(gauge("raftpool_bans", help, self.bans as f64));
        let help = "Whether the daily incentive run (rebates, commissions and bonuses) has steps \
                    remaining.";
        let is_due = number(self.is_credit_due);
        families.push(gauge("raftpool_credits_due", help, is_due));
    }

    fn collect_accounts(&self, families: &mut Vec<MetricFamily>) {
        let accounts = [
            ("income", self.accounts.income_atomic),
            ("deposits", self.accounts.deposits_atomic),
            ("reconciled", self.accounts.reconciled_atomic),
            ("debt", self.accounts.debt_atomic),
            ("balances", self.accounts.balances_atomic),
            ("in_flight", self.accounts.in_flight_atomic),
            ("paid", self.accounts.paid_atomic),
            ("network_fees", self.accounts.network_fees_atomic),
            ("network_fees_pool", self.accounts.network_fees_pool_atomic),
            ("undistributed", self.accounts.undistributed_atomic),
            ("pool_fees", self.accounts.pool_fees_atomic()),
            ("reserve", self.accounts.reserve_atomic),
            ("fee_budget", self.accounts.fee_budget_atomic),
            ("rounding", self.accounts.rounding_atomic),
            ("donations", self.accounts.donations_atomic),
            ("incentives", self.accounts.incentives_atomic),
            ("bonus", self.accounts.bonus_atomic),
            ("selling", self.accounts.selling_atomic),
            ("sold", self.accounts.sold_atomic),
            ("exchanged", self.accounts.exchanged_atomic),
            ("losses", self.accounts.losses_atomic),
            ("bought", self.accounts.bought_atomic),
            ("expected", self.accounts.expected_atomic),
            ("immature", self.accounts.immature_atomic),
        ];
        families.push(gauges(
            "raftpool_account_atomic",
            "Balance of each ledger account, in atomic units. The sum of income, deposits, \
             reconciled, debt, exchanged and expected equals the sum of all other accounts.",
            accounts.map(|(name, amount)| ([("account", name)], amount as f64)),
        ));
    }

    fn collect_work(&self, families: &mut Vec<MetricFamily>) {
        let totals = &self.totals;
        let blocks_final = totals.blocks_settled.saturating_add(totals.blocks_orphaned);
        let blocks = [
            ("maturing", totals.blocks.saturating_sub(blocks_final)),
            ("settled", totals.blocks_settled),
            ("orphaned", totals.blocks_orphaned),
        ];
        families.push(gauges(
            "raftpool_blocks",
            "Blocks found, by status.",
            blocks.map(|(status, count)| ([("status", status)], count as f64)),
        ));
        let help = "Shares credited in the ledger.";
        families.push(counter("raftpool_shares_accepted_total", help, totals.shares as f64));
        let rejected = rejects(&totals.rejects).into_iter();
        families.push(counters(
            "raftpool_shares_rejected_total",
            "Rejected shares reported to the ledger, by reason.",
            rejected.map(|(reason, count)| ([("reason", reason)], count as f64)),
        ));
        let help = "Accepted work in expected hashes.";
        families.push(counter("raftpool_work_hashes_total", help, totals.work as f64));
        let help = "Estimated hashrate over roughly the last 10 minutes, in hashes per second.";
        families.push(gauge("raftpool_pool_hashrate", help, totals.hashrate as f64));
        let help = "Work in the PPLNS window, in expected blocks.";
        let window = totals.window_score as f64 / SCORE_ONE;
        families.push(gauge("raftpool_pplns_window_blocks", help, window));
        let help = "Work since the last found block, in expected blocks.";
        let effort = totals.round_score as f64 / SCORE_ONE;
        families.push(gauge("raftpool_round_effort_blocks", help, effort));
        let help = "Total number of miners ever seen.";
        families.push(gauge("raftpool_miners", help, totals.miners as f64));
    }

    fn collect_payouts(&self, now_ms: u64, families: &mut Vec<MetricFamily>) {
        let help = "Payouts confirmed.";
        families.push(counter(
            "raftpool_payouts_confirmed_total",
            help,
            self.totals.payouts as f64,
        ));
        let help = "Whether payouts are paused.";
        families.push(gauge("raftpool_payouts_paused", help, number(self.is_paused)));
        let open = &self.open_payouts;
        let is_in =
            |signed: bool| number(open.iter().any(|payout| payout.status.is_signed() == signed));
        families.push(gauges(
            "raftpool_payout_open",
            "Whether a payout is open, by status.",
            [([("status", "reserved")], is_in(false)), ([("status", "signed")], is_in(true))],
        ));
        let help = "Age of the oldest open payout; 0 when none is open.";
        let age = open.first().map_or(0, |payout| age_ms(now_ms, payout.reserved_at_ms));
        families.push(gauge("raftpool_payout_open_age_seconds", help, seconds(age)));
    }
}

fn collect_leadership(leadership: Leadership, families: &mut Vec<MetricFamily>) {
    families.push(gauge(
        "raftpool_leader_known",
        "Whether this node knows the current leader.",
        number(leadership.leader_id.is_some()),
    ));
}

fn collect_process(info: &NodeInfo, families: &mut Vec<MetricFamily>) {
    let revision = info.build.revision.as_deref().unwrap_or_default();
    let build = [("revision", revision), ("version", &info.build.version)];
    families.push(gauges(
        "raftpool_build_info",
        "Build information: the release (`version`) and commit (`revision`) of the running binary.",
        [(build, 1.0)],
    ));
    let help = "Process start time, in seconds since the Unix epoch.";
    families.push(gauge("raftpool_start_time_seconds", help, seconds(info.started_at_ms)));
}

fn collect_chain(info: &NodeInfo, now_ms: u64, families: &mut Vec<MetricFamily>) {
    let daemons = info.daemons.iter();
    families.push(gauges(
        "raftpool_daemon_healthy",
        "Whether each daemon is currently in use.",
        daemons.clone().map(|daemon| ([("daemon", daemon.name.as_str())], number(daemon.healthy))),
    ));
    let heights = daemons.filter_map(|daemon| daemon.height.map(|height| (daemon, height)));
    families.push(gauges(
        "raftpool_daemon_height",
        "Latest height reported by each daemon that responded.",
        heights.map(|(daemon, height)| ([("daemon", daemon.name.as_str())], height as f64)),
    ));
    let is_active = |kind| info.warnings.iter().any(|alarm| alarm.kind == kind);
    families.push(gauges(
        "raftpool_chain_warning",
        "Whether the network finds no blocks (`network_stalled`), a daemon announces an \
         unsupported hard fork (`fork_ahead`), or a Monero daemon is behind (`daemon_behind`).",
        AlarmKind::raised_by(Source::Network)
            .map(|kind| ([("kind", kind.as_str())], number(is_active(kind)))),
    ));
    if let Some(template) = &info.template {
        let help = "Age of the latest block template.";
        let age = age_ms(now_ms, template.received_at_ms);
        families.push(gauge("raftpool_template_age_seconds", help, seconds(age)));
        let help = "Height of the latest block template.";
        families.push(gauge("raftpool_template_height", help, template.height as f64));
    }
    families.retain(|family| !family.get_metric().is_empty());
}

fn number(is_true: bool) -> f64 {
    if is_true { 1.0 } else { 0.0 }
}

fn seconds(time_ms: u64) -> f64 {
    time_ms as f64 / 1000.0
}
