# Alerts for a Raftpool cluster. Scrape every node's health listener as job "raftpool".
# Each alert has a runbook in ops/runbooks/ and a test in raftpool.rules.test.yml.
# Severity "page" needs an immediate response; "ticket" can wait for working hours.
# A sum or count over no series is empty and matches no comparison, so rules for which missing
# series mean an outage supply a default with `or vector(…)`.
# The series of every coin but the default one have a `coin` label. Rules keep it, so that no alert
# adds the values of two coins and no coin hides the failure of another.
groups:
  - name: raftpool-cluster
    rules:
      - alert: NodeDown
        expr: 'up{job="raftpool"} == 0 or max(raftpool_raft_voters) > count(up{job="raftpool"})'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.instance }}{{ . }} is not responding{{ else }}a voter is not monitored by Prometheus{{ end }}'
          runbook: raftpool help NodeDown
      - alert: NoLeader
        expr: '(sum(raftpool_raft_is_leader) or vector(0)) == 0'
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'the cluster has no leader'
          runbook: raftpool help NoLeader
      # One node that finds a quorum proves it, whereas one that finds none may be cut off.
      - alert: InsufficientMembers
        expr: '(min(raftpool_health_findings{alert="InsufficientMembers",coin=""} unless on (instance) raftpool_raft_stopped == 1) or vector(1)) > 0'
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'the cluster has lost quorum: too few voters are running'
          runbook: raftpool help InsufficientMembers
      - alert: LedgerDiverged
        expr: 'raftpool_raft_diverged == 1'
        labels: { severity: page }
        annotations:
          summary: 'the ledger of {{ $labels.instance }} has diverged from the other nodes'
          runbook: raftpool help LedgerDiverged
      - alert: NodeStopped
        expr: 'raftpool_raft_stopped == 1'
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.instance }} has stopped after a fatal error'
          runbook: raftpool help NodeStopped
      - alert: NodeStoppedBefore
        expr: 'time() - (raftpool_raft_last_stop_timestamp_seconds > 0) < 3600'
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} restarted after a fatal error within the last hour'
          runbook: raftpool help NodeStoppedBefore
      - alert: LedgerUnreadable
        expr: 'raftpool_ledger_readable == 0 or on (instance) max by (instance) (raftpool_health_findings{alert="LedgerUnreadable"}) > 0'
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} cannot read its ledger'
          runbook: raftpool help LedgerUnreadable
      - alert: LeaderChangesOften
        expr: 'delta(raftpool_raft_term[15m]) > 3.5'
        labels: { severity: ticket }
        annotations:
          summary: 'more than three leader elections in 15 minutes'
          runbook: raftpool help LeaderChangesOften
      - alert: FollowerLags
        expr: 'max(raftpool_raft_committed_index) - on() group_right() raftpool_raft_applied_index > 1000'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} is {{ $value }} log entries behind'
          runbook: raftpool help FollowerLags
      - alert: SlowFsync
        expr: 'histogram_quantile(0.99, sum by (instance, le) (rate(raftpool_store_log_sync_seconds_bucket[5m]))) > 0.1'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'p99 fsync latency is {{ $value | humanizeDuration }} on {{ $labels.instance }}'
          runbook: raftpool help SlowFsync
      - alert: SlowCommit
        expr: 'histogram_quantile(0.99, sum by (instance, le) (rate(raftpool_stratum_commit_seconds_bucket[5m]))) > 0.5'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'p99 share commit latency is {{ $value | humanizeDuration }}'
          runbook: raftpool help SlowCommit
      - alert: MixedVersions
        expr: 'count(count by (version, revision) (raftpool_build_info)) > 1'
        for: 6h
        labels: { severity: ticket }
        annotations:
          summary: 'nodes have run different versions for six hours'
          runbook: raftpool help MixedVersions
      - alert: DrainedTooLong
        expr: 'raftpool_node_draining == 1'
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} has been drained for an hour'
          runbook: raftpool help DrainedTooLong
  - name: raftpool-mining
    rules:
      - alert: TemplateStale
        expr: 'raftpool_template_age_seconds > 60 or ((time() - raftpool_start_time_seconds > 60) + on (instance) group_right () (0 * max without (daemon) (raftpool_daemon_healthy)) unless on (instance, coin) raftpool_template_age_seconds)'
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}{{ $labels.instance }} has received no new block template for {{ $value | humanizeDuration }}'
          runbook: raftpool help TemplateStale
      - alert: JobsStopped
        expr: 'raftpool_monero_jobs_stopped == 1'
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.instance }} has stopped serving Monero jobs ({{ $labels.reason }})'
          runbook: raftpool help JobsStopped
      - alert: DaemonUnhealthy
        expr: 'raftpool_daemon_healthy == 0'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}daemon {{ $labels.daemon }} is unhealthy and is not used by {{ $labels.instance }}'
          runbook: raftpool help DaemonUnhealthy
      # Scrapes have different ages, so a lag of a few Monero blocks counts only if the node confirms it.
      - alert: DaemonsApart
        expr: 'max by (coin) (raftpool_daemon_height) - on (coin) group_right () min by (coin, instance) (raftpool_daemon_height) > 20 or (max by (coin) (raftpool_daemon_height) - on (coin) group_right () min by (coin, instance) (raftpool_daemon_height) > 2 and on (coin, instance) raftpool_chain_warning{kind="daemon_behind"} == 1)'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}a daemon of {{ $labels.instance }} is {{ $value }} heights behind the highest in the pool'
          runbook: raftpool help DaemonsApart
      - alert: NoSharesAccepted
        expr: 'sum by (coin) (raftpool_stratum_workers) > 0 unless max by (coin) (increase(raftpool_shares_accepted_total[10m])) > 0'
        for: 5m
        labels: { severity: page }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}miners are connected but no shares are being accepted'
          runbook: raftpool help NoSharesAccepted
      - alert: RejectRateHigh
        expr: 'sum by (coin, instance) (rate(raftpool_stratum_shares_total{result!="accepted"}[10m])) / sum by (coin, instance) (rate(raftpool_stratum_shares_total[10m])) > 0.05'
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}{{ $value | humanizePercentage }} of the shares on {{ $labels.instance }} are rejected'
          runbook: raftpool help RejectRateHigh
      - alert: VerificationSlow
        expr: 'histogram_quantile(0.99, sum by (coin, instance, le) (rate(raftpool_stratum_verification_wait_seconds_bucket[5m]))) > 1'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}p99 wait for share verification is {{ $value | humanizeDuration }} on {{ $labels.instance }}'
          runbook: raftpool help VerificationSlow
      - alert: HashrateDrop
        expr: 'max by (coin) (raftpool_pool_hashrate) < 0.5 * max by (coin) (avg_over_time(raftpool_pool_hashrate[6h]))'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}the pool hashrate is below half of its six-hour average'
          runbook: raftpool help HashrateDrop
      - alert: OrphanRateHigh
        expr: 'max by (coin) (delta(raftpool_blocks{status="orphaned"}[1d])) > 3.5 and max by (coin) (delta(raftpool_blocks{status="orphaned"}[1d])) > 0.1 * (max by (coin) (delta(raftpool_blocks{status="settled"}[1d])) + max by (coin) (delta(raftpool_blocks{status="orphaned"}[1d])))'
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}more than 10% of blocks were orphaned in the last day'
          runbook: raftpool help OrphanRateHigh
  - name: raftpool-money
    rules:
      # A Monero payout needs 21 blocks, which take more than an hour in 3.5 % of cases. As the default
      # coin, Monero has no `coin` label, so it is recognized by its symbol.
      - alert: PayoutStuck
        expr: 'max by (coin) (raftpool_payout_alarm{kind="standstill"}) == 1 or (max by (coin) (raftpool_payout_open_age_seconds) > 3600 unless on (coin) raftpool_coin_unit_atomic{symbol="XMR"}) or max by (coin) (raftpool_payout_open_age_seconds) > 7200'
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}a payout is stalled'
          runbook: raftpool help PayoutStuck
      # A backlog of sales has no gauge with a coin, so it is read from the findings.
      - alert: PayoutBacklog
        expr: 'max by (coin) (raftpool_payout_alarm{kind="backlog"}) == 1 or (max(raftpool_health_findings{alert="PayoutBacklog"}) > 0 unless on () raftpool_payout_alarm{kind="backlog"} == 1)'
        for: 15m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}balances wait hours for their payout'
          runbook: raftpool help PayoutBacklog
      - alert: PayoutsPaused
        expr: 'max by (coin) (raftpool_payout_paused) == 1'
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}payouts have been paused for an hour'
          runbook: raftpool help PayoutsPaused
      - alert: CreditsOverdue
        expr: 'avg by (coin) (raftpool_credits_due) > 0.5'
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}the daily incentive run is overdue'
          runbook: raftpool help CreditsOverdue
  - name: raftpool-surface
    rules:
      - alert: CertificateExpiring
        expr: 'min by (instance) ({__name__=~"raftpool_peer_certificate_expires_timestamp_seconds|raftpool_peer_authority_expires_timestamp_seconds"} > 0) - time() < 14 * 86400 or max by (instance) (raftpool_health_findings{alert="CertificateExpiring"}) > 0'
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: 'a certificate of {{ $labels.instance }} expires soon'
          runbook: raftpool help CertificateExpiring
      - alert: CertificateFaulty
        expr: 'max by (instance) (raftpool_api_certificate_faults > 0 or raftpool_health_findings{alert="CertificateFaulty"} > 0)'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} has a certificate problem'
          runbook: raftpool help CertificateFaulty
      - alert: DiskFillingUp
        expr: '(raftpool_disk_until_full_seconds > 0 < 14 * 86400) or (raftpool_backup_disk_until_full_seconds > 0 < 14 * 86400)'
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: 'a disk of {{ $labels.instance }} will be full within 14 days'
          runbook: raftpool help DiskFillingUp
      - alert: BackupOld
        expr: '(time() - raftpool_backup_newest_timestamp_seconds > 6 * 3600 and raftpool_backup_newest_timestamp_seconds > 0) or increase(raftpool_backup_failures_total[2h]) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} has no recent ledger backup'
          runbook: raftpool help BackupOld
      - alert: BackupNotCopied
        expr: 'increase(raftpool_backup_copy_failures_total[30m]) > 5.5'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'backups of {{ $labels.instance }} are not being copied off the host'
          runbook: raftpool help BackupNotCopied
      - alert: ApiErrors
        expr: 'sum by (instance) (rate(raftpool_http_requests_total{status="5xx"}[5m])) / sum by (instance) (rate(raftpool_http_requests_total[5m])) > 0.05'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $value | humanizePercentage }} of API responses on {{ $labels.instance }} are server errors'
          runbook: raftpool help ApiErrors
      - alert: AccountsKeyMismatch
        expr: 'raftpool_accounts_key_mismatch == 1'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} is missing an accounts encryption key'
          runbook: raftpool help AccountsKeyMismatch
      # Only the leader can tell a failing channel from one failing recipient.
      - alert: NoticesStuck
        expr: 'max(raftpool_notices_oldest_due_seconds) > 900 or max(raftpool_health_findings{alert="NoticesStuck"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'notifications are not being delivered'
          runbook: raftpool help NoticesStuck
  # These rules forward the nodes' own alarms. `make generated` writes them from the table in
  # node/support/alarms/src/table.rs.
  - name: raftpool-alarms
    rules:
      - alert: CommandRejected
        expr: 'max by (instance) (raftpool_health_findings{alert="CommandRejected"}) > 0'
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.instance }} rejected a command that would stop every node'
          runbook: raftpool help CommandRejected
      - alert: TestModeOnMainnet
        expr: 'max by (instance) (raftpool_health_findings{alert="TestModeOnMainnet"}) > 0'
        for: 1m
        labels: { severity: page }
        annotations:
          summary: '{{ $labels.instance }} has a test setting on mainnet'
          runbook: raftpool help TestModeOnMainnet
      - alert: ClockWrong
        expr: 'max by (instance) (raftpool_health_findings{alert="ClockWrong"}) > 0'
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: 'the clock of {{ $labels.instance }} disagrees with the chain, its peers or the ledger'
          runbook: raftpool help ClockWrong
      - alert: LinkFaulty
        expr: 'max by (instance) (raftpool_health_findings{alert="LinkFaulty"}) > 0'
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} reports a host whose links to several nodes fail'
          runbook: raftpool help LinkFaulty
      - alert: RegionRejected
        expr: 'max(raftpool_health_findings{alert="RegionRejected"}) > 0'
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: 'the leader rejects the work of a mining-only node'
          runbook: raftpool help RegionRejected
      - alert: DiskFull
        expr: 'max by (instance) (raftpool_health_findings{alert="DiskFull"}) > 0'
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'the disk of {{ $labels.instance }} is almost full'
          runbook: raftpool help DiskFull
      - alert: DiskLow
        expr: 'max by (instance) (raftpool_health_findings{alert="DiskLow"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'the disk of {{ $labels.instance }} is low on space'
          runbook: raftpool help DiskLow
      - alert: DiskDamaged
        expr: 'max by (instance) (raftpool_health_findings{alert="DiskDamaged"}) > 0'
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} has repaired damaged data, so its disk may be failing'
          runbook: raftpool help DiskDamaged
      - alert: NoBackup
        expr: 'max(raftpool_health_findings{alert="NoBackup"}) > 0'
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: 'what the pool owes is recorded on a single disk'
          runbook: raftpool help NoBackup
      - alert: PayoutNotBackedUp
        expr: 'max by (coin) (raftpool_payout_alarm{kind="not_backed_up"}) == 1'
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}a payout was sent that is missing from the backups'
          runbook: raftpool help PayoutNotBackedUp
      - alert: ArchiveIncomplete
        expr: 'max by (instance) (raftpool_health_findings{alert="ArchiveIncomplete"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'archive files are missing or damaged according to {{ $labels.instance }}'
          runbook: raftpool help ArchiveIncomplete
      - alert: ArchiveStalled
        expr: 'max by (instance) (raftpool_health_findings{alert="ArchiveStalled"}) > 0'
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: '{{ $labels.instance }} cannot archive old history'
          runbook: raftpool help ArchiveStalled
      - alert: ForkAhead
        expr: 'max by (coin) (raftpool_chain_warning{kind="fork_ahead"}) == 1'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}a hard fork is scheduled that this release does not support'
          runbook: raftpool help ForkAhead
      - alert: NetworkStalled
        expr: 'max by (coin) (raftpool_chain_warning{kind="network_stalled"}) == 1'
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}the network finds no blocks, and miners will be released unless it recovers'
          runbook: raftpool help NetworkStalled
      - alert: DaemonsDisagree
        expr: 'max by (coin, kind) (raftpool_payout_alarm{kind=~"daemons_disagree|implausible_reward|daemon_missing|history_pruned"}) == 1'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}block settlement is waiting for the daemons to agree ({{ $labels.kind }})'
          runbook: raftpool help DaemonsDisagree
      - alert: StrayBlocks
        expr: 'max by (coin) (raftpool_payout_alarm{kind=~"foreign_miner|stray_blocks"}) == 1'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}blocks on the chain do not match the ledger'
          runbook: raftpool help StrayBlocks
      - alert: LuckImplausible
        expr: 'max by (coin) (raftpool_payout_alarm{kind="luck_implausible"}) == 1'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}a miner or the pool finds implausibly few blocks'
          runbook: raftpool help LuckImplausible
      - alert: MiningInterrupted
        expr: 'max(raftpool_health_findings{alert="MiningInterrupted"}) > 0'
        labels: { severity: page }
        annotations:
          summary: 'miners have repeatedly been unable to mine on any node'
          runbook: raftpool help MiningInterrupted
      - alert: WalletBelowLiabilities
        expr: 'max by (coin) (raftpool_payout_alarm{kind="insolvent"}) == 1'
        for: 2m
        labels: { severity: page }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}the wallet holds less than the pool owes its miners'
          runbook: raftpool help WalletBelowLiabilities
      - alert: LedgerMismatch
        expr: 'max by (coin, kind) (raftpool_payout_alarm{kind=~"wallet_shortfall|chain_reorganized"}) == 1'
        for: 2m
        labels: { severity: page }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}the ledger differs from the chain or the wallet ({{ $labels.kind }})'
          runbook: raftpool help LedgerMismatch
      - alert: ForeignSpend
        expr: 'max by (coin, kind) (raftpool_payout_alarm{kind=~"foreign_spend|unexplained_nonce"}) == 1'
        labels: { severity: page }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}the wallet spent funds that are not recorded in the ledger ({{ $labels.kind }})'
          runbook: raftpool help ForeignSpend
      - alert: ReserveExhausted
        expr: 'max by (coin) (raftpool_payout_alarm{kind="reserve_exhausted"}) == 1'
        for: 5m
        labels: { severity: page }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}the PPS and FPPS reserve is exhausted'
          runbook: raftpool help ReserveExhausted
      - alert: ReserveLow
        expr: 'max by (coin) (raftpool_payout_alarm{kind="reserve_low"}) == 1'
        for: 1h
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}the PPS and FPPS reserve is low'
          runbook: raftpool help ReserveLow
      - alert: WalletLimitReached
        expr: 'max by (coin) (raftpool_payout_alarm{kind="wallet_limit"}) == 1'
        for: 1m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}the daily limit of a wallet delays payouts'
          runbook: raftpool help WalletLimitReached
      - alert: PayoutAlarm
        expr: 'max by (coin, kind) (raftpool_payout_alarm{kind!~"foreign_miner|daemons_disagree|implausible_reward|daemon_missing|history_pruned|stray_blocks|insolvent|wallet_shortfall|chain_reorganized|foreign_spend|unexplained_nonce|not_backed_up|standstill|backlog|wallet_limit|approval_wanted|luck_implausible|reserve_low|reserve_exhausted|credits_overdue"}) == 1'
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}a payout alarm needs attention ({{ $labels.kind }})'
          runbook: raftpool help PayoutAlarm
      - alert: ApprovalWanted
        expr: 'max by (coin) (raftpool_payout_alarm{kind="approval_wanted"}) == 1'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: '{{ with $labels.coin }}{{ . }}: {{ end }}a payout is waiting for approval'
          runbook: raftpool help ApprovalWanted
      - alert: PriceUnavailable
        expr: 'max(raftpool_health_findings{alert="PriceUnavailable"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'the price feed or a payment gateway has no usable price'
          runbook: raftpool help PriceUnavailable
      - alert: PriceSourceFaulty
        expr: 'max(raftpool_health_findings{alert="PriceSourceFaulty"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'a price source fails, is frozen or contradicts the price in use'
          runbook: raftpool help PriceSourceFaulty
      - alert: GatewayUnavailable
        expr: 'max(raftpool_health_findings{alert="GatewayUnavailable"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'the leader cannot use a payment provider'
          runbook: raftpool help GatewayUnavailable
      - alert: GatewayPaused
        expr: 'max(raftpool_health_findings{alert="GatewayPaused"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'a payment gateway is paused'
          runbook: raftpool help GatewayPaused
      - alert: SaleUnresolved
        expr: 'max(raftpool_health_findings{alert="SaleUnresolved"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'a sale has no known outcome, or has a refund to settle'
          runbook: raftpool help SaleUnresolved
      - alert: SaleApprovalWanted
        expr: 'max(raftpool_health_findings{alert="SaleApprovalWanted"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'a sale is waiting for approval'
          runbook: raftpool help SaleApprovalWanted
      - alert: CertificateExpired
        expr: 'max by (instance) (raftpool_health_findings{alert="CertificateExpired"}) > 0'
        for: 1m
        labels: { severity: page }
        annotations:
          summary: 'a cluster certificate of {{ $labels.instance }} has expired'
          runbook: raftpool help CertificateExpired
      - alert: NotificationLimitReached
        expr: 'max(raftpool_health_findings{alert="NotificationLimitReached"}) > 0'
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: 'the pool has exhausted a limit on notifications'
          runbook: raftpool help NotificationLimitReached
