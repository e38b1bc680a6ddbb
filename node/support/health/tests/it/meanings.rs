//! Records what the released alarms and alerts mean. Nodes of different releases exchange the kinds,
//! and operators' tools match on the alerts, so a row changes only on purpose.

use raftpool_health::{
    ClusterStatus, Daemon, Gauges, Health, NodeHealth, Service, evaluate, merge_coin_findings,
    public_health,
};
use raftpool_ledger::coin::Coin;
use raftpool_ledger::testing::SAMPLE_COIN;

use crate::support::{NOW_MS, cluster, with_fault};

/// Each kind with its alert (which names its runbook), severity, scope and public status.
/// Only 0.11.0 reports `distance`, which counts as an unknown kind.
const KINDS: &str = "
    accounts_key             AccountsKeyMismatch     Warning   node  -
    approval_wanted          ApprovalWanted          Warning   coin  delayed
    archive_copies           ArchiveIncomplete       Warning   node  -
    archive_file             ArchiveIncomplete       Warning   node  -
    archive_stalled          ArchiveStalled          Warning   node  -
    backlog                  PayoutBacklog           Warning   coin  delayed
    backup_check             BackupNotCopied         Warning   node  -
    backup_pruning           BackupNotCopied         Warning   node  -
    backup_upload            BackupNotCopied         Warning   node  -
    build_failing            PayoutAlarm             Warning   coin  delayed
    ca_key                   CertificateFaulty       Warning   node  -
    certificate              CertificateExpiring     Warning   node  -
    certificate_expired      CertificateExpired      Critical  node  -
    certificate_reload       CertificateFaulty       Warning   node  -
    chain_reorganized        LedgerMismatch          Critical  coin  delayed
    clock                    ClockWrong              Warning   node  -
    coin                     -                       Warning   node  -
    command_refused          PayoutAlarm             Warning   coin  delayed
    credits_overdue          CreditsOverdue          Warning   coin  -
    cut_off                  -                       Warning   node  -
    daemon_behind            DaemonsApart            Warning   coin  -
    daemon_missing           DaemonsDisagree         Warning   coin  -
    daemons_disagree         DaemonsDisagree         Warning   coin  delayed
    damaged                  LedgerUnreadable        Warning   node  -
    disk_full                DiskFull                Critical  node  degraded
    disk_low                 DiskLow                 Warning   node  -
    distance                 PayoutAlarm             Warning   coin  -
    diverged                 LedgerDiverged          Critical  node  degraded
    dry_run                  CommandRejected         Critical  node  -
    foreign_miner            StrayBlocks             Warning   coin  -
    foreign_spend            ForeignSpend            Critical  coin  delayed
    fork_ahead               ForkAhead               Warning   coin  -
    gateway_paused           GatewayPaused           Warning   coin  -
    gateway_unavailable      GatewayUnavailable      Warning   coin  -
    history_pruned           DaemonsDisagree         Warning   coin  -
    implausible_reward       DaemonsDisagree         Warning   coin  -
    insolvent                WalletBelowLiabilities  Critical  coin  delayed
    jobs_stopped             JobsStopped             Critical  coin  -
    kind_of_a_later_release  PayoutAlarm             Warning   coin  -
    ledger_time              ClockWrong              Warning   node  delayed
    luck_implausible         LuckImplausible         Warning   coin  -
    network_stalled          NetworkStalled          Warning   coin  -
    no_daemon                DaemonUnhealthy         Warning   coin  -
    no_wallet                PayoutAlarm             Warning   coin  delayed
    nonce_behind             PayoutAlarm             Warning   coin  delayed
    nonce_contested          PayoutAlarm             Warning   coin  delayed
    not_backed_up            PayoutNotBackedUp       Warning   coin  -
    not_replicating          FollowerLags            Warning   node  degraded
    notification_limit       NotificationLimitReached Warning  node  -
    notifications            NoticesStuck            Warning   node  -
    payee_quarantined        PayoutAlarm             Warning   coin  -
    pool_fees_too_low        PayoutAlarm             Warning   coin  delayed
    price                    PriceUnavailable        Warning   coin  -
    price_source             PriceSourceFaulty       Warning   coin  -
    region_rejected          RegionRejected          Warning   coin  -
    repaired                 DiskDamaged             Warning   node  -
    reserve_exhausted        ReserveExhausted        Critical  coin  -
    reserve_low              ReserveLow              Warning   coin  -
    sale_approval_wanted     SaleApprovalWanted      Warning   coin  -
    sale_backlog             PayoutBacklog           Warning   coin  -
    sale_unresolved          SaleUnresolved          Warning   coin  -
    settings_differ          PayoutAlarm             Warning   coin  delayed
    single_disk              NoBackup                Warning   node  -
    standstill               PayoutStuck             Warning   coin  delayed
    stopped                  NodeStopped             Critical  node  degraded
    stray_blocks             StrayBlocks             Warning   coin  -
    test_mode                TestModeOnMainnet       Critical  coin  -
    twin                     -                       Warning   node  -
    unexplained_nonce        ForeignSpend            Critical  coin  -
    variants_exhausted       PayoutAlarm             Warning   coin  delayed
    wallet_address           PayoutAlarm             Warning   coin  -
    wallet_limit             WalletLimitReached      Warning   coin  delayed
    wallet_shortfall         LedgerMismatch          Critical  coin  -
    wallet_unusable          PayoutAlarm             Warning   coin  -
    wrong_network            PayoutAlarm             Warning   coin  delayed
";

#[test]
fn reported_kinds_keep_their_meaning() {
    for row in KINDS.trim().lines() {
        let cells = Vec::from_iter(row.split_whitespace());
        let status = cluster(with_fault(cells[0]));
        assert_eq!(meaning(status, None), cells[1..].join(" "), "{}", cells[0]);
    }
}

#[test]
fn alerts_derived_from_the_status_keep_their_meaning() {
    type Cause = fn(&mut ClusterStatus);
    #[rustfmt::skip]
    let rows: [(&str, Cause); 12] = [
        ("NoLeader Critical pool no_quorum", |it| it.leader_id = None),
        ("InsufficientMembers Critical pool no_quorum", |it| it.is_member = false),
        ("LedgerDiverged Critical pool degraded", |it| it.nodes[0].digest = Some("ffff".into())),
        ("MixedVersions Info pool -", |it| it.nodes[0].version = Some("2.0.0".into())),
        ("NodeDown Warning node degraded", |it| it.nodes[2].reachable = false),
        ("DrainedTooLong Info node -", |it| it.nodes[2].drain_phase = Some("drained".to_owned().into())),
        ("DaemonsApart Warning coin -", |it| report(it, 2).daemons = vec![daemon(1), daemon(99)]),
        ("TemplateStale Critical coin degraded", |it| gauges(it, 2).template_age_ms = Some(60_001)),
        ("NodeStoppedBefore Info node -", |it| gauges(it, 2).stopped_at_ms = Some(NOW_MS)),
        ("BackupOld Warning node -", |it| gauges(it, 2).backup_failures = 1),
        ("BackupNotCopied Warning node -", |it| gauges(it, 0).backup_copy_failures = 1),
        ("DiskFillingUp Warning node -", |it| gauges(it, 2).disk_full_in_ms = Some(1)),
    ];
    let healthy = cluster(NodeHealth::default());
    for (expected, cause) in rows {
        let mut status = healthy.clone();
        cause(&mut status);
        assert_eq!(meaning(status, None), expected);
    }
    assert_eq!(meaning(healthy, Some("a reason")), "PayoutsPaused Info coin delayed");
}

#[test]
fn daemon_that_is_far_behind_is_one_finding() {
    let daemons = vec![daemon(1), daemon(99)];
    let status = cluster(NodeHealth { daemons, ..with_fault("daemon_behind") });
    assert_eq!(meaning(status, None), "DaemonsApart Warning coin -");
}

/// Describes the only finding of a status.
fn meaning(mut status: ClusterStatus, paused_reason: Option<&str>) -> String {
    evaluate(&mut status, paused_reason, NOW_MS);
    let [finding] = status.findings.as_slice() else {
        panic!("expected one finding: {:?}", status.findings);
    };
    // Of another coin's findings, only those about that coin are kept.
    let mut other = Coin::default();
    other.params.id = SAMPLE_COIN;
    let mut merged = status.clone();
    let coins = vec![(Coin::default(), Vec::new()), (other, vec![finding.clone()])];
    merge_coin_findings(&mut merged, coins);
    let scope = match (merged.findings.is_empty(), finding.node_id) {
        (false, _) => "coin",
        (true, Some(_)) => "node",
        (true, None) => "pool",
    };
    let service = Service::of(&status);
    let health = public_health(&status, service.is_mining_stopped || service.is_cut_off);
    let effect = match (health, service.are_payouts_delayed) {
        (Health::Healthy, false) => "-",
        (Health::Healthy, true) => "delayed",
        (Health::Degraded, false) => "degraded",
        (Health::NoQuorum, true) => "no_quorum",
        both => panic!("{both:?}"),
    };
    let alert = finding.runbook.as_deref().unwrap_or("-");
    format!("{alert} {:?} {scope} {effect}", finding.severity)
}

fn report(status: &mut ClusterStatus, index: usize) -> &mut NodeHealth {
    status.nodes[index].vitals.get_or_insert_default()
}

fn gauges(status: &mut ClusterStatus, index: usize) -> &mut Gauges {
    &mut report(status, index).gauges
}

fn daemon(height: u64) -> Daemon {
    Daemon { name: height.to_string(), healthy: true, height: Some(height), problem: None }
}
