# Each alert of raftpool.rules.yml fires in its scenario, and none fires in the last one, a healthy
# pool. Run with `promtool test rules`.
rule_files: [raftpool.rules.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="raftpool",instance="node-1:9100"}', values: '0x10' }
    alert_rule_test:
      - alertname: NodeDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { job: 'raftpool', instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 is not responding'
              runbook: raftpool help NodeDown
  - interval: 1m
    input_series:
      - { series: 'raftpool_raft_is_leader{instance="node-1:9100"}', values: '0x10' }
      - { series: 'raftpool_raft_is_leader{instance="node-2:9100"}', values: '0x10' }
    alert_rule_test:
      - alertname: NoLeader
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: 'page' }
            exp_annotations:
              summary: 'the cluster has no leader'
              runbook: raftpool help NoLeader
  - interval: 1m
    input_series:
      - { series: 'up{job="raftpool",instance="node-1:9100"}', values: '1x10' }
      - { series: 'up{job="raftpool",instance="node-2:9100"}', values: '0x10' }
      - { series: 'up{job="raftpool",instance="node-3:9100"}', values: '0x10' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="InsufficientMembers"}', values: '1x10' }
    alert_rule_test:
      - alertname: InsufficientMembers
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: 'page' }
            exp_annotations:
              summary: 'the cluster has lost quorum: too few voters are running'
              runbook: raftpool help InsufficientMembers
  # Total outages: a three-node pool whose last scrapes succeeded, a single-node pool, and a pool
  # whose dead nodes are no longer scrape targets.
  - interval: 1m
    name: three nodes die at once
    input_series:
      - { series: 'up{job="raftpool",instance="node-1:9100"}', values: '1x5 0x90' }
      - { series: 'up{job="raftpool",instance="node-2:9100"}', values: '1x5 0x90' }
      - { series: 'up{job="raftpool",instance="node-3:9100"}', values: '1x5 0x90' }
      - { series: 'raftpool_raft_is_leader{instance="node-1:9100"}', values: '1x5 stale' }
      - { series: 'raftpool_raft_is_leader{instance="node-2:9100"}', values: '0x5 stale' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="InsufficientMembers"}', values: '0x5 stale' }
      - { series: 'raftpool_health_findings{instance="node-2:9100",alert="InsufficientMembers"}', values: '0x5 stale' }
      - { series: 'raftpool_health_findings{instance="node-3:9100",alert="InsufficientMembers"}', values: '0x5 stale' }
    alert_rule_test:
      - { alertname: InsufficientMembers, eval_time: 5m, exp_alerts: [] }
      - { alertname: NoLeader, eval_time: 5m, exp_alerts: [] }
      - &dead
        alertname: InsufficientMembers
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: 'page' }
            exp_annotations:
              summary: 'the cluster has lost quorum: too few voters are running'
              runbook: raftpool help InsufficientMembers
      - { <<: *dead, eval_time: 90m }
      - &leaderless
        alertname: NoLeader
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: 'page' }
            exp_annotations:
              summary: 'the cluster has no leader'
              runbook: raftpool help NoLeader
  - interval: 1m
    name: a pool of one node dies
    input_series:
      - { series: 'up{job="raftpool",instance="node-1:9100"}', values: '1x5 0x10' }
      - { series: 'raftpool_raft_is_leader{instance="node-1:9100"}', values: '1x5 stale' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="InsufficientMembers"}', values: '0x5 stale' }
    alert_rule_test:
      - { alertname: InsufficientMembers, eval_time: 5m, exp_alerts: [] }
      - *dead
      - *leaderless
  - interval: 1m
    name: nothing is watched any more
    input_series: []
    alert_rule_test:
      - *dead
      - *leaderless
  # Two of three nodes run, but one of them is not participating.
  - interval: 1m
    name: a node that shows why it has stopped does not count
    input_series:
      - { series: 'up{job="raftpool",instance="node-1:9100"}', values: '1x10' }
      - { series: 'up{job="raftpool",instance="node-2:9100"}', values: '1x10' }
      - { series: 'up{job="raftpool",instance="node-3:9100"}', values: '0x10' }
      - { series: 'raftpool_raft_stopped{instance="node-1:9100"}', values: '0x10' }
      - { series: 'raftpool_raft_stopped{instance="node-2:9100"}', values: '1x10' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="InsufficientMembers"}', values: '1x10' }
      - { series: 'raftpool_health_findings{instance="node-2:9100",alert="InsufficientMembers"}', values: '0x10' }
    alert_rule_test:
      - *dead
  - interval: 1m
    name: most nodes run, but form no quorum
    input_series:
      - { series: 'up{job="raftpool",instance="node-2:9100"}', values: '1x10' }
      - { series: 'up{job="raftpool",instance="node-3:9100"}', values: '1x10' }
      - { series: 'raftpool_raft_voters{instance="node-2:9100"}', values: '3x10' }
      - { series: 'raftpool_health_findings{instance="node-2:9100",alert="InsufficientMembers"}', values: '1x10' }
      - { series: 'raftpool_health_findings{instance="node-3:9100",alert="InsufficientMembers"}', values: '1x10' }
      - { series: 'raftpool_health_findings{instance="node-3:9100",alert="InsufficientMembers",coin="monero"}', values: '0x10' }
    alert_rule_test:
      - *dead
  - interval: 1m
    name: one node is cut off from a quorum
    input_series:
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="InsufficientMembers"}', values: '1x10' }
      - { series: 'raftpool_health_findings{instance="node-2:9100",alert="InsufficientMembers"}', values: '0x10' }
    alert_rule_test:
      - { alertname: InsufficientMembers, eval_time: 8m, exp_alerts: [] }
  - interval: 1m
    name: a voter that nobody lists
    input_series:
      - { series: 'up{job="raftpool",instance="node-1:9100"}', values: '1x10' }
      - { series: 'up{job="raftpool",instance="node-2:9100"}', values: '1x10' }
      - { series: 'raftpool_raft_voters{instance="node-1:9100"}', values: '3x10' }
    alert_rule_test:
      - alertname: NodeDown
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a voter is not monitored by Prometheus'
              runbook: raftpool help NodeDown
  - interval: 1m
    name: a node that has never had a template
    input_series:
      - { series: 'raftpool_start_time_seconds{instance="node-1:9100"}', values: '0x10' }
      - { series: 'raftpool_daemon_healthy{instance="node-1:9100",daemon="d:8080"}', values: '0x10' }
      - { series: 'raftpool_start_time_seconds{instance="node-2:9100"}', values: '0x10' }
    alert_rule_test:
      - alertname: TemplateStale
        eval_time: 5m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'page' }
            exp_annotations:
              summary: 'node-1:9100 has received no new block template for 5m 0s'
              runbook: raftpool help TemplateStale
  - interval: 1m
    name: one coin fails while the other works
    input_series:
      - { series: 'raftpool_start_time_seconds{instance="node-1:9100"}', values: '0x30' }
      - { series: 'raftpool_template_age_seconds{instance="node-1:9100"}', values: '3x30' }
      - { series: 'raftpool_daemon_healthy{instance="node-1:9100",daemon="d:8080"}', values: '1x30' }
      - { series: 'raftpool_daemon_healthy{instance="node-1:9100",coin="monero",daemon="d:8080"}', values: '0x30' }
      - { series: 'raftpool_daemon_height{instance="node-1:9100",daemon="d:8080"}', values: '100x30' }
      - { series: 'raftpool_daemon_height{instance="node-1:9100",coin="monero",daemon="d:8080"}', values: '3000000x30' }
      - { series: 'raftpool_stratum_workers{instance="node-1:9100"}', values: '7x30' }
      - { series: 'raftpool_stratum_workers{instance="node-1:9100",coin="monero"}', values: '7x30' }
      - { series: 'raftpool_shares_accepted_total{instance="node-1:9100"}', values: '0+50x30' }
      - { series: 'raftpool_shares_accepted_total{instance="node-1:9100",coin="monero"}', values: '500x30' }
      - { series: 'raftpool_pool_hashrate{instance="node-1:9100"}', values: '9000000x30' }
      - { series: 'raftpool_pool_hashrate{instance="node-1:9100",coin="monero"}', values: '1000x7 0x23' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",kind="insolvent"}', values: '0x30' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",coin="monero",kind="insolvent"}', values: '1x30' }
    alert_rule_test:
      - { alertname: DaemonsApart, eval_time: 20m, exp_alerts: [] }
      - alertname: TemplateStale
        eval_time: 20m
        exp_alerts:
          - exp_labels: { coin: 'monero', instance: 'node-1:9100', severity: 'page' }
            exp_annotations:
              summary: 'monero: node-1:9100 has received no new block template for 20m 0s'
              runbook: raftpool help TemplateStale
      - alertname: NoSharesAccepted
        eval_time: 20m
        exp_alerts:
          - exp_labels: { coin: 'monero', severity: 'page' }
            exp_annotations:
              summary: 'monero: miners are connected but no shares are being accepted'
              runbook: raftpool help NoSharesAccepted
      - alertname: HashrateDrop
        eval_time: 20m
        exp_alerts:
          - exp_labels: { coin: 'monero', severity: 'ticket' }
            exp_annotations:
              summary: 'monero: the pool hashrate is below half of its six-hour average'
              runbook: raftpool help HashrateDrop
      - alertname: WalletBelowLiabilities
        eval_time: 20m
        exp_alerts:
          - exp_labels: { coin: 'monero', severity: 'page' }
            exp_annotations:
              summary: 'monero: the wallet holds less than the pool owes its miners'
              runbook: raftpool help WalletBelowLiabilities
  - interval: 1m
    name: the books cannot be read while miners work
    input_series:
      - { series: 'raftpool_stratum_workers{instance="node-1:9100"}', values: '7x30' }
    alert_rule_test:
      - alertname: NoSharesAccepted
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: 'page' }
            exp_annotations:
              summary: 'miners are connected but no shares are being accepted'
              runbook: raftpool help NoSharesAccepted
  - interval: 1m
    input_series:
      - { series: 'raftpool_raft_last_stop_timestamp_seconds{instance="node-1:9100"}', values: '600x100' }
      - { series: 'raftpool_raft_last_stop_timestamp_seconds{instance="node-2:9100"}', values: '0x100' }
    alert_rule_test:
      - alertname: NodeStoppedBefore
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 restarted after a fatal error within the last hour'
              runbook: raftpool help NodeStoppedBefore
      - { alertname: NodeStoppedBefore, eval_time: 90m, exp_alerts: [] }
  - interval: 1m
    input_series:
      - { series: 'raftpool_raft_diverged{instance="node-1:9100"}', values: '1x10' }
    alert_rule_test:
      - alertname: LedgerDiverged
        eval_time: 1m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'page' }
            exp_annotations:
              summary: 'the ledger of node-1:9100 has diverged from the other nodes'
              runbook: raftpool help LedgerDiverged
  - interval: 1m
    input_series:
      - { series: 'raftpool_raft_stopped{instance="node-1:9100"}', values: '1x10' }
    alert_rule_test:
      - alertname: NodeStopped
        eval_time: 1m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'page' }
            exp_annotations:
              summary: 'node-1:9100 has stopped after a fatal error'
              runbook: raftpool help NodeStopped
  - interval: 1m
    input_series:
      - { series: 'raftpool_ledger_readable{instance="node-1:9100"}', values: '0x10' }
    alert_rule_test:
      - alertname: LedgerUnreadable
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 cannot read its ledger'
              runbook: raftpool help LedgerUnreadable
  - interval: 1m
    input_series:
      - { series: 'raftpool_health_findings{alert="LedgerUnreadable",instance="node-1:9100"}', values: '1x10' }
    alert_rule_test:
      - alertname: LedgerUnreadable
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 cannot read its ledger'
              runbook: raftpool help LedgerUnreadable
  - interval: 1m
    input_series:
      - { series: 'raftpool_raft_term{instance="node-1:9100"}', values: '1+1x30' }
    alert_rule_test:
      - alertname: LeaderChangesOften
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'more than three leader elections in 15 minutes'
              runbook: raftpool help LeaderChangesOften
  # Prometheus extrapolates to the ends of a range, so a count at its limit appears slightly above it.
  - interval: 1m
    input_series:
      - { series: 'raftpool_raft_term{instance="node-1:9100"}', values: '1x10 2 3 4' }
      - { series: 'raftpool_blocks{instance="node-1:9100",status="orphaned"}', values: '1x10 2 3 4' }
      - { series: 'raftpool_blocks{instance="node-1:9100",status="settled"}', values: '1x13' }
      - { series: 'raftpool_backup_copy_failures_total{instance="node-1:9100"}', values: '1x10 2 4 6x12' }
    alert_rule_test:
      - { alertname: LeaderChangesOften, eval_time: 13m }
      - { alertname: OrphanRateHigh, eval_time: 13m }
      - { alertname: BackupNotCopied, eval_time: 24m }
  - interval: 1m
    input_series:
      - { series: 'raftpool_raft_committed_index{instance="node-2:9100"}', values: '5000x10' }
      - { series: 'raftpool_raft_applied_index{instance="node-2:9100"}', values: '5000x10' }
      - { series: 'raftpool_raft_applied_index{instance="node-1:9100"}', values: '3000x10' }
    alert_rule_test:
      - alertname: FollowerLags
        eval_time: 5m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 is 2000 log entries behind'
              runbook: raftpool help FollowerLags
  - interval: 1m
    input_series:
      - { series: 'raftpool_store_log_sync_seconds_bucket{instance="node-1:9100",le="0.2"}', values: '0x40' }
      - { series: 'raftpool_store_log_sync_seconds_bucket{instance="node-1:9100",le="0.4"}', values: '0+60x40' }
      - { series: 'raftpool_store_log_sync_seconds_bucket{instance="node-1:9100",le="+Inf"}', values: '0+60x40' }
    alert_rule_test:
      - alertname: SlowFsync
        eval_time: 30m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'p99 fsync latency is 398ms on node-1:9100'
              runbook: raftpool help SlowFsync
  - interval: 1m
    input_series:
      - { series: 'raftpool_stratum_commit_seconds_bucket{instance="node-1:9100",le="1"}', values: '0x40' }
      - { series: 'raftpool_stratum_commit_seconds_bucket{instance="node-1:9100",le="2"}', values: '0+60x40' }
      - { series: 'raftpool_stratum_commit_seconds_bucket{instance="node-1:9100",le="+Inf"}', values: '0+60x40' }
    alert_rule_test:
      - alertname: SlowCommit
        eval_time: 30m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'p99 share commit latency is 1.99s'
              runbook: raftpool help SlowCommit
  - interval: 1m
    input_series:
      - { series: 'raftpool_build_info{instance="node-1:9100",version="0.1.0"}', values: '1x430' }
      - { series: 'raftpool_build_info{instance="node-2:9100",version="0.2.0"}', values: '1x430' }
    alert_rule_test:
      - alertname: MixedVersions
        eval_time: 7h
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'nodes have run different versions for six hours'
              runbook: raftpool help MixedVersions
  - interval: 1m
    input_series:
      - { series: 'raftpool_build_info{instance="node-1:9100",version="0.3.0",revision="1a2b3c4d5"}', values: '1x430' }
      - { series: 'raftpool_build_info{instance="node-2:9100",version="0.3.0",revision="6e7f8a9b0"}', values: '1x430' }
    alert_rule_test:
      - alertname: MixedVersions
        eval_time: 7h
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'nodes have run different versions for six hours'
              runbook: raftpool help MixedVersions
  - interval: 1m
    input_series:
      - { series: 'raftpool_node_draining{instance="node-1:9100"}', values: '1x120' }
      - { series: 'raftpool_node_draining{instance="node-2:9100"}', values: '0x50 1x40 0x30' }
    alert_rule_test:
      - alertname: DrainedTooLong
        eval_time: 90m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 has been drained for an hour'
              runbook: raftpool help DrainedTooLong
  - interval: 1m
    input_series:
      - { series: 'raftpool_template_age_seconds{instance="node-1:9100"}', values: '90x10' }
    alert_rule_test:
      - alertname: TemplateStale
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'page' }
            exp_annotations:
              summary: 'node-1:9100 has received no new block template for 1m 30s'
              runbook: raftpool help TemplateStale
  - interval: 1m
    input_series:
      - { series: 'raftpool_monero_jobs_stopped{instance="node-1:9100",coin="monero",reason="unsupported_fork"}', values: '1x10' }
      - { series: 'raftpool_monero_jobs_stopped{instance="node-1:9100",coin="monero",reason="no_daemon"}', values: '0x10' }
    alert_rule_test:
      - alertname: JobsStopped
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', coin: 'monero', reason: 'unsupported_fork', severity: 'page' }
            exp_annotations:
              summary: 'node-1:9100 has stopped serving Monero jobs (unsupported_fork)'
              runbook: raftpool help JobsStopped
  - interval: 1m
    input_series:
      - { series: 'raftpool_daemon_healthy{instance="node-1:9100",daemon="d:8080"}', values: '0x10' }
    alert_rule_test:
      - alertname: DaemonUnhealthy
        eval_time: 6m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', daemon: 'd:8080', severity: 'ticket' }
            exp_annotations:
              summary: 'daemon d:8080 is unhealthy and is not used by node-1:9100'
              runbook: raftpool help DaemonUnhealthy
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",coin="monero",kind="not_backed_up"}', values: '0x10 1x10' }
    alert_rule_test:
      - { alertname: PayoutNotBackedUp, eval_time: 10m, exp_alerts: [] }
      - alertname: PayoutNotBackedUp
        eval_time: 17m
        exp_alerts:
          - exp_labels: { coin: 'monero', severity: 'ticket' }
            exp_annotations:
              summary: 'monero: a payout was sent that is missing from the backups'
              runbook: raftpool help PayoutNotBackedUp
  - interval: 1m
    input_series:
      - { series: 'raftpool_chain_warning{instance="node-1:9100",coin="monero",kind="fork_ahead"}', values: '0x10 1x10' }
    alert_rule_test:
      - { alertname: ForkAhead, eval_time: 10m, exp_alerts: [] }
      - alertname: ForkAhead
        eval_time: 17m
        exp_alerts:
          - exp_labels: { coin: 'monero', severity: 'ticket' }
            exp_annotations:
              summary: 'monero: a hard fork is scheduled that this release does not support'
              runbook: raftpool help ForkAhead
  - interval: 1m
    input_series:
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="RegionRejected"}', values: '0x10 1x10' }
    alert_rule_test:
      - { alertname: RegionRejected, eval_time: 10m, exp_alerts: [] }
      - alertname: RegionRejected
        eval_time: 13m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'the leader rejects the work of a mining-only node'
              runbook: raftpool help RegionRejected
  - interval: 1m
    input_series:
      - { series: 'raftpool_chain_warning{instance="node-1:9100",coin="monero",kind="network_stalled"}', values: '0x10 1x10' }
    alert_rule_test:
      - { alertname: NetworkStalled, eval_time: 10m, exp_alerts: [] }
      - alertname: NetworkStalled
        eval_time: 17m
        exp_alerts:
          - exp_labels: { coin: 'monero', severity: 'ticket' }
            exp_annotations:
              summary: 'monero: the network finds no blocks, and miners will be released unless it recovers'
              runbook: raftpool help NetworkStalled
  - interval: 1m
    input_series:
      - { series: 'raftpool_daemon_height{instance="node-1:9100",daemon="d:8080"}', values: '100x10' }
      - { series: 'raftpool_daemon_height{instance="node-2:9100",daemon="e:8080"}', values: '130x10' }
    alert_rule_test:
      - alertname: DaemonsApart
        eval_time: 6m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'a daemon of node-1:9100 is 30 heights behind the highest in the pool'
              runbook: raftpool help DaemonsApart
  # Node 1's Monero daemon is stuck. Node 3 and the XELIS daemon only seem behind.
  - interval: 1m
    input_series:
      - { series: 'raftpool_daemon_height{instance="node-1:9100",daemon="d:8080"}', values: '100x10' }
      - { series: 'raftpool_daemon_height{instance="node-2:9100",daemon="e:8080"}', values: '112x10' }
      - { series: 'raftpool_daemon_height{instance="node-1:9100",coin="monero",daemon="d:18081"}', values: '100x10' }
      - { series: 'raftpool_daemon_height{instance="node-2:9100",coin="monero",daemon="e:18081"}', values: '103x10' }
      - { series: 'raftpool_daemon_height{instance="node-3:9100",coin="monero",daemon="f:18081"}', values: '95x10' }
      - { series: 'raftpool_chain_warning{instance="node-1:9100",coin="monero",kind="daemon_behind"}', values: '1x10' }
      - { series: 'raftpool_chain_warning{instance="node-3:9100",coin="monero",kind="daemon_behind"}', values: '0x10' }
    alert_rule_test:
      - alertname: DaemonsApart
        eval_time: 6m
        exp_alerts:
          - exp_labels: { coin: 'monero', instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'monero: a daemon of node-1:9100 is 3 heights behind the highest in the pool'
              runbook: raftpool help DaemonsApart
  - interval: 1m
    input_series:
      - { series: 'raftpool_shares_accepted_total{instance="node-1:9100"}', values: '500x30' }
      - { series: 'raftpool_stratum_workers{instance="node-1:9100"}', values: '7x30' }
    alert_rule_test:
      - alertname: NoSharesAccepted
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: 'page' }
            exp_annotations:
              summary: 'miners are connected but no shares are being accepted'
              runbook: raftpool help NoSharesAccepted
  - interval: 1m
    input_series:
      - { series: 'raftpool_stratum_shares_total{instance="node-1:9100",result="accepted"}', values: '0+90x60' }
      - { series: 'raftpool_stratum_shares_total{instance="node-1:9100",result="stale"}', values: '0+10x60' }
    alert_rule_test:
      - alertname: RejectRateHigh
        eval_time: 40m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: '10% of the shares on node-1:9100 are rejected'
              runbook: raftpool help RejectRateHigh
  - interval: 1m
    input_series:
      - { series: 'raftpool_stratum_verification_wait_seconds_bucket{instance="node-1:9100",le="2"}', values: '0x40' }
      - { series: 'raftpool_stratum_verification_wait_seconds_bucket{instance="node-1:9100",le="4"}', values: '0+60x40' }
      - { series: 'raftpool_stratum_verification_wait_seconds_bucket{instance="node-1:9100",le="+Inf"}', values: '0+60x40' }
    alert_rule_test:
      - alertname: VerificationSlow
        eval_time: 20m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'p99 wait for share verification is 3.98s on node-1:9100'
              runbook: raftpool help VerificationSlow
  - interval: 1m
    input_series:
      - { series: 'raftpool_pool_hashrate{instance="node-1:9100"}', values: '1000x360 100x30' }
    alert_rule_test:
      - alertname: HashrateDrop
        eval_time: 376m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'the pool hashrate is below half of its six-hour average'
              runbook: raftpool help HashrateDrop
  - interval: 1h
    input_series:
      - { series: 'raftpool_blocks{instance="node-1:9100",status="orphaned"}', values: '0+1x24 24x24' }
      - { series: 'raftpool_blocks{instance="node-1:9100",status="settled"}', values: '0+1x24 24x24' }
    alert_rule_test:
      - alertname: OrphanRateHigh
        eval_time: 24h
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'more than 10% of blocks were orphaned in the last day'
              runbook: raftpool help OrphanRateHigh
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="insolvent"}', values: '1x90' }
    alert_rule_test:
      - alertname: WalletBelowLiabilities
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: 'page' }
            exp_annotations:
              summary: 'the wallet holds less than the pool owes its miners'
              runbook: raftpool help WalletBelowLiabilities
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="wallet_shortfall"}', values: '1x90' }
    alert_rule_test:
      - alertname: LedgerMismatch
        eval_time: 3m
        exp_alerts:
          - exp_labels: { kind: 'wallet_shortfall', severity: 'page' }
            exp_annotations:
              summary: 'the ledger differs from the chain or the wallet (wallet_shortfall)'
              runbook: raftpool help LedgerMismatch
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="foreign_spend"}', values: '1x90' }
    alert_rule_test:
      - alertname: ForeignSpend
        eval_time: 1m
        exp_alerts:
          - exp_labels: { kind: 'foreign_spend', severity: 'page' }
            exp_annotations:
              summary: 'the wallet spent funds that are not recorded in the ledger (foreign_spend)'
              runbook: raftpool help ForeignSpend
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="daemons_disagree"}', values: '1x90' }
    alert_rule_test:
      - alertname: DaemonsDisagree
        eval_time: 6m
        exp_alerts:
          - exp_labels: { kind: 'daemons_disagree', severity: 'ticket' }
            exp_annotations:
              summary: 'block settlement is waiting for the daemons to agree (daemons_disagree)'
              runbook: raftpool help DaemonsDisagree
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="stray_blocks"}', values: '1x90' }
    alert_rule_test:
      - alertname: StrayBlocks
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'blocks on the chain do not match the ledger'
              runbook: raftpool help StrayBlocks
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_open_age_seconds{instance="node-1:9100"}', values: '4000x10' }
    alert_rule_test:
      - alertname: PayoutStuck
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a payout is stalled'
              runbook: raftpool help PayoutStuck
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_open_age_seconds{instance="node-1:9100",coin="monero"}', values: '0+60x130' }
      - { series: 'raftpool_coin_unit_atomic{instance="node-1:9100",coin="monero",symbol="XMR"}', values: '1e12x130' }
    alert_rule_test:
      - { alertname: PayoutStuck, eval_time: 119m, exp_alerts: [] }
      - alertname: PayoutStuck
        eval_time: 122m
        exp_alerts:
          - exp_labels: { coin: 'monero', severity: 'ticket' }
            exp_annotations:
              summary: 'monero: a payout is stalled'
              runbook: raftpool help PayoutStuck
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_open_age_seconds{instance="node-1:9100"}', values: '0+60x130' }
      - { series: 'raftpool_coin_unit_atomic{instance="node-1:9100",symbol="XMR"}', values: '1e12x130' }
    alert_rule_test:
      - { alertname: PayoutStuck, eval_time: 119m, exp_alerts: [] }
      - alertname: PayoutStuck
        eval_time: 122m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a payout is stalled'
              runbook: raftpool help PayoutStuck
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_open_age_seconds{instance="node-1:9100"}', values: '60x10' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="standstill"}', values: '1x10' }
    alert_rule_test:
      - alertname: PayoutStuck
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a payout is stalled'
              runbook: raftpool help PayoutStuck
      - alertname: PayoutAlarm
        eval_time: 10m
        exp_alerts: []
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="approval_wanted"}', values: '1x90' }
    alert_rule_test:
      - alertname: ApprovalWanted
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a payout is waiting for approval'
              runbook: raftpool help ApprovalWanted
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_paused{instance="node-1:9100"}', values: '1x90' }
    alert_rule_test:
      - alertname: PayoutsPaused
        eval_time: 61m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'payouts have been paused for an hour'
              runbook: raftpool help PayoutsPaused
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="build_failing"}', values: '1x90' }
    alert_rule_test:
      - alertname: PayoutAlarm
        eval_time: 6m
        exp_alerts:
          - exp_labels: { kind: 'build_failing', severity: 'ticket' }
            exp_annotations:
              summary: 'a payout alarm needs attention (build_failing)'
              runbook: raftpool help PayoutAlarm
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="reserve_low"}', values: '1x90' }
    alert_rule_test:
      - alertname: ReserveLow
        eval_time: 61m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'the PPS and FPPS reserve is low'
              runbook: raftpool help ReserveLow
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",coin="monero",reconciler="payouts",kind="backlog"}', values: '1x20' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="PayoutBacklog"}', values: '1x20' }
    alert_rule_test:
      - { alertname: PayoutAlarm, eval_time: 16m, exp_alerts: [] }
      - { alertname: PayoutBacklog, eval_time: 14m, exp_alerts: [] }
      - alertname: PayoutBacklog
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: 'ticket', coin: 'monero' }
            exp_annotations:
              summary: 'monero: balances wait hours for their payout'
              runbook: raftpool help PayoutBacklog
  # Only sales are behind.
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",coin="monero",reconciler="payouts",kind="backlog"}', values: '0x20' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="PayoutBacklog"}', values: '1x20' }
    alert_rule_test:
      - { alertname: PayoutBacklog, eval_time: 14m, exp_alerts: [] }
      - alertname: PayoutBacklog
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'balances wait hours for their payout'
              runbook: raftpool help PayoutBacklog
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",coin="monero",reconciler="payouts",kind="wallet_limit"}', values: '1x10' }
    alert_rule_test:
      - { alertname: PayoutAlarm, eval_time: 6m, exp_alerts: [] }
      - alertname: WalletLimitReached
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: 'ticket', coin: 'monero' }
            exp_annotations:
              summary: 'monero: the daily limit of a wallet delays payouts'
              runbook: raftpool help WalletLimitReached
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="network",kind="luck_implausible"}', values: '1x10' }
    alert_rule_test:
      - { alertname: PayoutAlarm, eval_time: 6m, exp_alerts: [] }
      - alertname: LuckImplausible
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a miner or the pool finds implausibly few blocks'
              runbook: raftpool help LuckImplausible
  - interval: 1m
    input_series:
      - { series: 'raftpool_credits_due{instance="node-1:9100"}', values: '1x90' }
      - { series: 'raftpool_credits_due{instance="node-2:9100"}', values: '1x90' }
      - { series: 'raftpool_credits_due{instance="node-3:9100"}', values: '0x90' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="credits",kind="credits_overdue"}', values: '0x60 1x30' }
    alert_rule_test:
      - { alertname: CreditsOverdue, eval_time: 59m, exp_alerts: [] }
      - { alertname: PayoutAlarm, eval_time: 80m, exp_alerts: [] }
      - alertname: CreditsOverdue
        eval_time: 61m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'the daily incentive run is overdue'
              runbook: raftpool help CreditsOverdue
  - interval: 1m
    input_series:
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="reserve_exhausted"}', values: '1x90' }
    alert_rule_test:
      - alertname: ReserveExhausted
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: 'page' }
            exp_annotations:
              summary: 'the PPS and FPPS reserve is exhausted'
              runbook: raftpool help ReserveExhausted
  - interval: 1m
    input_series:
      - { series: 'raftpool_peer_certificate_expires_timestamp_seconds{instance="node-1:9100"}', values: '600000x90' }
      - { series: 'raftpool_stratum_certificate_expires_timestamp_seconds{instance="node-1:9100"}', values: '0x90' }
    alert_rule_test:
      - alertname: CertificateExpiring
        eval_time: 61m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'a certificate of node-1:9100 expires soon'
              runbook: raftpool help CertificateExpiring
  - interval: 1m
    input_series:
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="CertificateExpiring"}', values: '1x90' }
      # A new certificate that lasts six days.
      - { series: 'raftpool_api_certificate_expires_timestamp_seconds{instance="node-2:9100"}', values: '518400x90' }
      - { series: 'raftpool_api_certificate_faults{instance="node-1:9100"}', values: '1x90' }
      - { series: 'raftpool_api_certificate_faults{instance="node-2:9100"}', values: '0x90' }
    alert_rule_test:
      - alertname: CertificateExpiring
        eval_time: 61m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'a certificate of node-1:9100 expires soon'
              runbook: raftpool help CertificateExpiring
      - alertname: CertificateFaulty
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 has a certificate problem'
              runbook: raftpool help CertificateFaulty
  - interval: 1m
    input_series:
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="CertificateExpired"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="ClockWrong"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="ArchiveIncomplete"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="ArchiveStalled"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="DiskLow"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="DiskFull"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="DiskDamaged"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="CommandRejected"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="LinkFaulty"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="MiningInterrupted"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="NoBackup"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="CertificateFaulty"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="NoticesStuck"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="NotificationLimitReached"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="PriceUnavailable"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="PriceSourceFaulty"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="GatewayUnavailable"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="GatewayPaused"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="TestModeOnMainnet"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="SaleUnresolved"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="SaleApprovalWanted"}', values: '1x400' }
      - { series: 'raftpool_health_findings{instance="node-2:9100",alert="DiskLow"}', values: '0x400' }
      - { series: 'raftpool_disk_until_full_seconds{instance="node-1:9100"}', values: '86400x400' }
      - { series: 'raftpool_disk_until_full_seconds{instance="node-2:9100"}', values: '0x400' }
      - { series: 'raftpool_backup_disk_until_full_seconds{instance="node-2:9100"}', values: '86400x400' }
      - { series: 'raftpool_disk_until_full_seconds{instance="node-3:9100"}', values: '9000000x400' }
      - { series: 'raftpool_backup_disk_until_full_seconds{instance="node-3:9100"}', values: '0x400' }
    alert_rule_test:
      - alertname: PriceUnavailable
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'the price feed or a payment gateway has no usable price'
              runbook: raftpool help PriceUnavailable
      - alertname: PriceSourceFaulty
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a price source fails, is frozen or contradicts the price in use'
              runbook: raftpool help PriceSourceFaulty
      - alertname: GatewayUnavailable
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'the leader cannot use a payment provider'
              runbook: raftpool help GatewayUnavailable
      - alertname: TestModeOnMainnet
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'page' }
            exp_annotations:
              summary: 'node-1:9100 has a test setting on mainnet'
              runbook: raftpool help TestModeOnMainnet
      - alertname: GatewayPaused
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a payment gateway is paused'
              runbook: raftpool help GatewayPaused
      - alertname: SaleUnresolved
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a sale has no known outcome, or has a refund to settle'
              runbook: raftpool help SaleUnresolved
      - alertname: SaleApprovalWanted
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'a sale is waiting for approval'
              runbook: raftpool help SaleApprovalWanted
      - alertname: CertificateExpired
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'page' }
            exp_annotations:
              summary: 'a cluster certificate of node-1:9100 has expired'
              runbook: raftpool help CertificateExpired
      - alertname: ClockWrong
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'the clock of node-1:9100 disagrees with the chain, its peers or the ledger'
              runbook: raftpool help ClockWrong
      - alertname: ArchiveIncomplete
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'archive files are missing or damaged according to node-1:9100'
              runbook: raftpool help ArchiveIncomplete
      - alertname: ArchiveStalled
        eval_time: 61m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 cannot archive old history'
              runbook: raftpool help ArchiveStalled
      - alertname: DiskLow
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'the disk of node-1:9100 is low on space'
              runbook: raftpool help DiskLow
      - alertname: DiskDamaged
        eval_time: 2m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 has repaired damaged data, so its disk may be failing'
              runbook: raftpool help DiskDamaged
      - alertname: DiskFillingUp
        eval_time: 61m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'a disk of node-1:9100 will be full within 14 days'
              runbook: raftpool help DiskFillingUp
          - exp_labels: { instance: 'node-2:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'a disk of node-2:9100 will be full within 14 days'
              runbook: raftpool help DiskFillingUp
      - alertname: DiskFull
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'page' }
            exp_annotations:
              summary: 'the disk of node-1:9100 is almost full'
              runbook: raftpool help DiskFull
      - alertname: CommandRejected
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'page' }
            exp_annotations:
              summary: 'node-1:9100 rejected a command that would stop every node'
              runbook: raftpool help CommandRejected
      - alertname: NotificationLimitReached
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'the pool has exhausted a limit on notifications'
              runbook: raftpool help NotificationLimitReached
      - alertname: LinkFaulty
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 reports a host whose links to several nodes fail'
              runbook: raftpool help LinkFaulty
      - alertname: MiningInterrupted
        eval_time: 1m
        exp_alerts:
          - exp_labels: { severity: 'page' }
            exp_annotations:
              summary: 'miners have repeatedly been unable to mine on any node'
              runbook: raftpool help MiningInterrupted
      - alertname: NoBackup
        eval_time: 61m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'what the pool owes is recorded on a single disk'
              runbook: raftpool help NoBackup
      - alertname: CertificateFaulty
        eval_time: 11m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 has a certificate problem'
              runbook: raftpool help CertificateFaulty
      - alertname: NoticesStuck
        eval_time: 11m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'notifications are not being delivered'
              runbook: raftpool help NoticesStuck
  - interval: 1m
    input_series:
      - { series: 'raftpool_accounts_key_mismatch{instance="node-1:9100"}', values: '1x40' }
      - { series: 'raftpool_notices_oldest_due_seconds{instance="node-1:9100"}', values: '0+60x40' }
    alert_rule_test:
      - alertname: AccountsKeyMismatch
        eval_time: 6m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 is missing an accounts encryption key'
              runbook: raftpool help AccountsKeyMismatch
      - alertname: NoticesStuck
        eval_time: 30m
        exp_alerts:
          - exp_labels: { severity: 'ticket' }
            exp_annotations:
              summary: 'notifications are not being delivered'
              runbook: raftpool help NoticesStuck
  - interval: 1m
    input_series:
      - { series: 'raftpool_backup_newest_timestamp_seconds{instance="node-1:9100"}', values: '60x400' }
      - { series: 'raftpool_backup_newest_timestamp_seconds{instance="node-2:9100"}', values: '0x400' }
    alert_rule_test:
      - alertname: BackupOld
        eval_time: 380m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'node-1:9100 has no recent ledger backup'
              runbook: raftpool help BackupOld
  - interval: 1m
    input_series:
      - { series: 'raftpool_backup_copy_failures_total{instance="node-1:9100"}', values: '0+1x60' }
      - { series: 'raftpool_backup_copy_failures_total{instance="node-2:9100"}', values: '0 1x59' }
    alert_rule_test:
      - alertname: BackupNotCopied
        eval_time: 45m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: 'backups of node-1:9100 are not being copied off the host'
              runbook: raftpool help BackupNotCopied
  - interval: 1m
    input_series:
      - { series: 'raftpool_http_requests_total{instance="node-1:9100",route="/",status="2xx"}', values: '0+80x20' }
      - { series: 'raftpool_http_requests_total{instance="node-1:9100",route="/",status="5xx"}', values: '0+20x20' }
    alert_rule_test:
      - alertname: ApiErrors
        eval_time: 12m
        exp_alerts:
          - exp_labels: { instance: 'node-1:9100', severity: 'ticket' }
            exp_annotations:
              summary: '20% of API responses on node-1:9100 are server errors'
              runbook: raftpool help ApiErrors
  - interval: 1m
    input_series:
      - { series: 'up{job="raftpool",instance="node-1:9100"}', values: '1x130' }
      - { series: 'raftpool_raft_is_leader{instance="node-1:9100"}', values: '1x130' }
      - { series: 'raftpool_raft_voters{instance="node-1:9100"}', values: '1x130' }
      - { series: 'raftpool_health_findings{instance="node-1:9100",alert="InsufficientMembers"}', values: '0x130' }
      - { series: 'raftpool_raft_diverged{instance="node-1:9100"}', values: '0x130' }
      - { series: 'raftpool_raft_stopped{instance="node-1:9100"}', values: '0x130' }
      - { series: 'raftpool_raft_last_stop_timestamp_seconds{instance="node-1:9100"}', values: '0x130' }
      - { series: 'raftpool_start_time_seconds{instance="node-1:9100"}', values: '0x130' }
      - { series: 'raftpool_ledger_readable{instance="node-1:9100"}', values: '1x130' }
      - { series: 'raftpool_raft_term{instance="node-1:9100"}', values: '3x130' }
      - { series: 'raftpool_raft_committed_index{instance="node-1:9100"}', values: '0+100x130' }
      - { series: 'raftpool_raft_applied_index{instance="node-1:9100"}', values: '0+100x130' }
      - { series: 'raftpool_build_info{instance="node-1:9100",version="0.1.0"}', values: '1x130' }
      - { series: 'raftpool_template_age_seconds{instance="node-1:9100"}', values: '3x130' }
      - { series: 'raftpool_daemon_healthy{instance="node-1:9100",daemon="d:8080"}', values: '1x130' }
      - { series: 'raftpool_daemon_height{instance="node-1:9100",daemon="d:8080"}', values: '0+12x130' }
      - { series: 'raftpool_daemon_height{instance="node-1:9100",daemon="e:8080"}', values: '0+12x130' }
      - { series: 'raftpool_shares_accepted_total{instance="node-1:9100"}', values: '0+60x130' }
      - { series: 'raftpool_stratum_workers{instance="node-1:9100"}', values: '7x130' }
      - { series: 'raftpool_stratum_shares_total{instance="node-1:9100",result="accepted"}', values: '0+60x130' }
      - { series: 'raftpool_stratum_shares_total{instance="node-1:9100",result="stale"}', values: '0+1x130' }
      - { series: 'raftpool_pool_hashrate{instance="node-1:9100"}', values: '1000x130' }
      - { series: 'raftpool_blocks{instance="node-1:9100",status="orphaned"}', values: '5x130' }
      - { series: 'raftpool_blocks{instance="node-1:9100",status="settled"}', values: '0+1x130' }
      - { series: 'raftpool_payout_open_age_seconds{instance="node-1:9100"}', values: '30x130' }
      - { series: 'raftpool_payout_paused{instance="node-1:9100"}', values: '0x130' }
      - { series: 'raftpool_credits_due{instance="node-1:9100"}', values: '0x110 1x20' }
      - { series: 'raftpool_credits_due{instance="node-2:9100"}', values: '1x130' }
      - { series: 'raftpool_peer_certificate_expires_timestamp_seconds{instance="node-1:9100"}', values: '31536000x130' }
      - { series: 'raftpool_stratum_certificate_expires_timestamp_seconds{instance="node-1:9100"}', values: '0x130' }
      - { series: 'raftpool_api_certificate_expires_timestamp_seconds{instance="node-1:9100"}', values: '31536000x130' }
      - { series: 'raftpool_api_certificate_faults{instance="node-1:9100"}', values: '0x130' }
      - { series: 'raftpool_accounts_key_mismatch{instance="node-1:9100"}', values: '0x130' }
      - { series: 'raftpool_notices_oldest_due_seconds{instance="node-1:9100"}', values: '1x130' }
      - { series: 'raftpool_notices_total{instance="node-1:9100",way="mail",result="retry"}', values: '0+1x130' }
      - { series: 'raftpool_notices_total{instance="node-1:9100",way="mail",result="sent"}', values: '7x130' }
      - { series: 'raftpool_notices_total{instance="node-1:9100",way="webhook",result="retry"}', values: '0+1x130' }
      - { series: 'raftpool_http_requests_total{instance="node-1:9100",route="/",status="2xx"}', values: '0+80x130' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="insolvent"}', values: '0x130' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="foreign_spend"}', values: '0x130' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="daemons_disagree"}', values: '0x130' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="stray_blocks"}', values: '0x130' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="approval_wanted"}', values: '0x130' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="build_failing"}', values: '0x130' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="reserve_low"}', values: '0x130' }
      - { series: 'raftpool_payout_alarm{instance="node-1:9100",reconciler="payouts",kind="reserve_exhausted"}', values: '0x130' }
      - { series: 'raftpool_store_log_sync_seconds_bucket{instance="node-1:9100",le="0.01"}', values: '0+60x130' }
      - { series: 'raftpool_store_log_sync_seconds_bucket{instance="node-1:9100",le="0.1"}', values: '0+60x130' }
      - { series: 'raftpool_store_log_sync_seconds_bucket{instance="node-1:9100",le="+Inf"}', values: '0+60x130' }
      - { series: 'raftpool_stratum_commit_seconds_bucket{instance="node-1:9100",le="0.05"}', values: '0+60x130' }
      - { series: 'raftpool_stratum_commit_seconds_bucket{instance="node-1:9100",le="0.5"}', values: '0+60x130' }
      - { series: 'raftpool_stratum_commit_seconds_bucket{instance="node-1:9100",le="+Inf"}', values: '0+60x130' }
      - { series: 'raftpool_stratum_verification_wait_seconds_bucket{instance="node-1:9100",le="0.1"}', values: '0+60x130' }
      - { series: 'raftpool_stratum_verification_wait_seconds_bucket{instance="node-1:9100",le="1"}', values: '0+60x130' }
      - { series: 'raftpool_stratum_verification_wait_seconds_bucket{instance="node-1:9100",le="+Inf"}', values: '0+60x130' }
    alert_rule_test:
      - { alertname: NodeDown, eval_time: 2h, exp_alerts: [] }
      - { alertname: NoLeader, eval_time: 2h, exp_alerts: [] }
      - { alertname: InsufficientMembers, eval_time: 2h, exp_alerts: [] }
      - { alertname: LedgerDiverged, eval_time: 2h, exp_alerts: [] }
      - { alertname: NodeStopped, eval_time: 2h, exp_alerts: [] }
      - { alertname: NodeStoppedBefore, eval_time: 2h, exp_alerts: [] }
      - { alertname: LedgerUnreadable, eval_time: 2h, exp_alerts: [] }
      - { alertname: LeaderChangesOften, eval_time: 2h, exp_alerts: [] }
      - { alertname: FollowerLags, eval_time: 2h, exp_alerts: [] }
      - { alertname: SlowFsync, eval_time: 2h, exp_alerts: [] }
      - { alertname: SlowCommit, eval_time: 2h, exp_alerts: [] }
      - { alertname: MixedVersions, eval_time: 2h, exp_alerts: [] }
      - { alertname: DrainedTooLong, eval_time: 2h, exp_alerts: [] }
      - { alertname: TemplateStale, eval_time: 2h, exp_alerts: [] }
      - { alertname: JobsStopped, eval_time: 2h, exp_alerts: [] }
      - { alertname: TestModeOnMainnet, eval_time: 2h, exp_alerts: [] }
      - { alertname: DaemonUnhealthy, eval_time: 2h, exp_alerts: [] }
      - { alertname: PayoutNotBackedUp, eval_time: 2h, exp_alerts: [] }
      - { alertname: ForkAhead, eval_time: 2h, exp_alerts: [] }
      - { alertname: NetworkStalled, eval_time: 2h, exp_alerts: [] }
      - { alertname: DaemonsApart, eval_time: 2h, exp_alerts: [] }
      - { alertname: NoSharesAccepted, eval_time: 2h, exp_alerts: [] }
      - { alertname: RejectRateHigh, eval_time: 2h, exp_alerts: [] }
      - { alertname: VerificationSlow, eval_time: 2h, exp_alerts: [] }
      - { alertname: HashrateDrop, eval_time: 2h, exp_alerts: [] }
      - { alertname: OrphanRateHigh, eval_time: 2h, exp_alerts: [] }
      - { alertname: WalletBelowLiabilities, eval_time: 2h, exp_alerts: [] }
      - { alertname: LedgerMismatch, eval_time: 2h, exp_alerts: [] }
      - { alertname: ForeignSpend, eval_time: 2h, exp_alerts: [] }
      - { alertname: DaemonsDisagree, eval_time: 2h, exp_alerts: [] }
      - { alertname: StrayBlocks, eval_time: 2h, exp_alerts: [] }
      - { alertname: PayoutStuck, eval_time: 2h, exp_alerts: [] }
      - { alertname: ApprovalWanted, eval_time: 2h, exp_alerts: [] }
      - { alertname: PayoutBacklog, eval_time: 2h, exp_alerts: [] }
      - { alertname: WalletLimitReached, eval_time: 2h, exp_alerts: [] }
      - { alertname: PayoutsPaused, eval_time: 2h, exp_alerts: [] }
      - { alertname: PayoutAlarm, eval_time: 2h, exp_alerts: [] }
      - { alertname: ReserveLow, eval_time: 2h, exp_alerts: [] }
      - { alertname: LuckImplausible, eval_time: 2h, exp_alerts: [] }
      - { alertname: ReserveExhausted, eval_time: 2h, exp_alerts: [] }
      - { alertname: CreditsOverdue, eval_time: 2h, exp_alerts: [] }
      - { alertname: CertificateExpiring, eval_time: 2h, exp_alerts: [] }
      - { alertname: CertificateFaulty, eval_time: 2h, exp_alerts: [] }
      - { alertname: CertificateExpired, eval_time: 2h, exp_alerts: [] }
      - { alertname: ClockWrong, eval_time: 2h, exp_alerts: [] }
      - { alertname: ArchiveIncomplete, eval_time: 2h, exp_alerts: [] }
      - { alertname: ArchiveStalled, eval_time: 2h, exp_alerts: [] }
      - { alertname: DiskLow, eval_time: 2h, exp_alerts: [] }
      - { alertname: DiskDamaged, eval_time: 2h, exp_alerts: [] }
      - { alertname: DiskFillingUp, eval_time: 2h, exp_alerts: [] }
      - { alertname: DiskFull, eval_time: 2h, exp_alerts: [] }
      - { alertname: LinkFaulty, eval_time: 2h, exp_alerts: [] }
      - { alertname: CommandRejected, eval_time: 2h, exp_alerts: [] }
      - { alertname: MiningInterrupted, eval_time: 2h, exp_alerts: [] }
      - { alertname: NoBackup, eval_time: 2h, exp_alerts: [] }
      - { alertname: BackupOld, eval_time: 2h, exp_alerts: [] }
      - { alertname: BackupNotCopied, eval_time: 2h, exp_alerts: [] }
      - { alertname: ApiErrors, eval_time: 2h, exp_alerts: [] }
      - { alertname: AccountsKeyMismatch, eval_time: 2h, exp_alerts: [] }
      - { alertname: NoticesStuck, eval_time: 2h, exp_alerts: [] }
      - { alertname: PriceUnavailable, eval_time: 2h, exp_alerts: [] }
      - { alertname: PriceSourceFaulty, eval_time: 2h, exp_alerts: [] }
      - { alertname: NotificationLimitReached, eval_time: 2h, exp_alerts: [] }
      - { alertname: GatewayUnavailable, eval_time: 2h, exp_alerts: [] }
      - { alertname: GatewayPaused, eval_time: 2h, exp_alerts: [] }
      - { alertname: SaleUnresolved, eval_time: 2h, exp_alerts: [] }
      - { alertname: SaleApprovalWanted, eval_time: 2h, exp_alerts: [] }
