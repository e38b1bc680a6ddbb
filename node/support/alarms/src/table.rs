//! The table of alerts, and the kinds of alarm that raise them.
//!
//! Released names do not change: nodes of different releases exchange the kinds, and operators'
//! tools match on both. Run `make generated` after editing a row.

use crate::Rule::{Generated, Handwritten, PrometheusOnly};
use crate::macros::{alerts, checks, kinds};

// By area of the manual. Each row is `Alert: Severity, Scope, Effect, Rule`, and its runbook is
// `ops/runbooks/<Alert>.md`.
alerts! {
    "Nodes" {
        NoLeader: Critical, Pool, StopsCluster, Handwritten;
        InsufficientMembers: Critical, Pool, StopsCluster, Handwritten;
        LedgerDiverged: Critical, Node, DegradesService, Handwritten;
        NodeStopped: Critical, Node, DegradesService, Handwritten;
        CommandRejected: Critical, Node, NoEffect,
            Generated("1m", "{instance} rejected a command that would stop every node");
        TestModeOnMainnet: Critical, Coin, NoEffect,
            Generated("1m", "{instance} has a test setting on mainnet");
        ClockWrong: Warning, Node, NoEffect,
            Generated("1m",
                "the clock of {instance} disagrees with the chain, its peers or the ledger");
        NodeStoppedBefore: Info, Node, NoEffect, Handwritten;
        NodeDown: Warning, Node, DegradesService, Handwritten;
        LinkFaulty: Warning, Node, NoEffect,
            Generated("1m", "{instance} reports a host whose links to several nodes fail");
        LeaderChangesOften: Warning, Node, NoEffect, Handwritten;
        FollowerLags: Warning, Node, DegradesService, Handwritten;
        MixedVersions: Info, Pool, NoEffect, Handwritten;
        DrainedTooLong: Info, Node, ReleasesMiners, Handwritten;
        RegionRejected: Warning, Coin, NoEffect,
            Generated("1m", "the leader rejects the work of a mining-only node");
    }
    "Disks and ledger" {
        DiskFull: Critical, Node, DegradesService,
            Generated("1m", "the disk of {instance} is almost full");
        DiskLow: Warning, Node, NoEffect,
            Generated("10m", "the disk of {instance} is low on space");
        DiskFillingUp: Warning, Node, NoEffect, Handwritten;
        LedgerUnreadable: Warning, Node, NoEffect, Handwritten;
        DiskDamaged: Warning, Node, NoEffect,
            Generated("1m", "{instance} has repaired damaged data, so its disk may be failing");
        SlowFsync: Warning, Node, NoEffect, PrometheusOnly;
        SlowCommit: Warning, Node, NoEffect, PrometheusOnly;
        NoBackup: Info, Pool, NoEffect,
            Generated("6h", "no node has a backup of the ledger");
        BackupOld: Warning, Node, NoEffect, Handwritten;
        BackupNotCopied: Warning, Node, NoEffect, Handwritten;
        PayoutNotBackedUp: Warning, Coin, NoEffect,
            Generated("1m", "a payout was sent that is missing from the backups");
        ArchiveIncomplete: Warning, Node, NoEffect,
            Generated("10m", "archive files are missing or damaged according to {instance}");
        ArchiveStalled: Warning, Node, NoEffect,
            Generated("1h", "{instance} cannot archive old history");
    }
    "Daemons and blocks" {
        TemplateStale: Critical, Coin, DegradesService, Handwritten;
        JobsStopped: Critical, Coin, ReleasesMiners, Handwritten;
        DaemonUnhealthy: Warning, Coin, NoEffect, Handwritten;
        DaemonsApart: Warning, Coin, NoEffect, Handwritten;
        ForkAhead: Warning, Coin, NoEffect,
            Generated("5m", "a hard fork is scheduled that this release does not support");
        NetworkStalled: Warning, Coin, NoEffect,
            Generated("1m",
                "the network finds no blocks, and miners will be released unless it recovers");
        DaemonsDisagree: Warning, Coin, NoEffect,
            Generated("5m", "block settlement is waiting for the daemons to agree ({kind})");
        OrphanRateHigh: Warning, Coin, NoEffect, Handwritten;
        StrayBlocks: Warning, Coin, NoEffect,
            Generated("5m", "blocks on the chain do not match the ledger");
        LuckImplausible: Warning, Coin, NoEffect,
            Generated("5m", "a miner or the pool finds implausibly few blocks");
    }
    "Miners" {
        NoSharesAccepted: Critical, Coin, NoEffect, Handwritten;
        RejectRateHigh: Warning, Coin, NoEffect, Handwritten;
        VerificationSlow: Warning, Coin, NoEffect, Handwritten;
        HashrateDrop: Warning, Coin, NoEffect, Handwritten;
    }
    "Payouts and funds" {
        WalletBelowLiabilities: Critical, Coin, DelaysPayouts,
            Generated("2m", "the wallet holds less than the pool owes its miners");
        LedgerMismatch: Critical, Coin, DelaysPayouts,
            Generated("2m", "the ledger differs from the chain or the wallet ({kind})");
        ForeignSpend: Critical, Coin, DelaysPayouts,
            Generated("0m", "the wallet spent funds that are not recorded in the ledger ({kind})");
        ReserveExhausted: Critical, Coin, ReleasesMiners,
            Generated("5m", "the PPS and FPPS reserve is exhausted");
        ReserveLow: Warning, Coin, NoEffect,
            Generated("1h", "the PPS and FPPS reserve is low");
        PayoutStuck: Warning, Coin, DelaysPayouts, Handwritten;
        PayoutBacklog: Warning, Coin, DelaysPayouts,
            Generated("15m", "balances wait hours for their payout");
        WalletLimitReached: Warning, Coin, DelaysPayouts,
            Generated("1m", "the daily limit of a wallet delays payouts");
        PayoutsPaused: Info, Coin, DelaysPayouts, Handwritten;
        PayoutAlarm: Warning, Coin, DelaysPayouts,
            Generated("5m", "a payout alarm needs attention ({kind})");
        ApprovalWanted: Warning, Coin, DelaysPayouts,
            Generated("10m", "a payout is waiting for approval");
        CreditsOverdue: Warning, Coin, NoEffect, Handwritten;
        PriceUnavailable: Warning, Coin, NoEffect,
            Generated("10m", "the price feed or a payment gateway has no usable price");
        PriceSourceFaulty: Warning, Coin, NoEffect,
            Generated("10m", "a price source fails, is frozen or contradicts the price in use");
    }
    "Payment gateways" {
        GatewayUnavailable: Warning, Coin, NoEffect,
            Generated("10m", "the leader cannot use a payment provider");
        GatewayPaused: Warning, Coin, NoEffect,
            Generated("10m", "a payment gateway is paused");
        SaleUnresolved: Warning, Coin, NoEffect,
            Generated("10m", "a sale has no known outcome, or has a refund to settle");
        SaleApprovalWanted: Warning, Coin, NoEffect,
            Generated("10m", "a sale is waiting for approval");
    }
    "Certificates and API" {
        CertificateExpired: Critical, Node, NoEffect,
            Generated("1m", "a cluster certificate of {instance} has expired");
        CertificateExpiring: Warning, Node, NoEffect, Handwritten;
        CertificateFaulty: Warning, Node, NoEffect, Handwritten;
        ApiErrors: Warning, Node, NoEffect, PrometheusOnly;
    }
    "Accounts and notifications" {
        AccountsKeyMismatch: Warning, Node, NoEffect, Handwritten;
        NoticesStuck: Warning, Node, NoEffect, Handwritten;
    }
}

// By source. Each row is `Kind "released name" => Alert`, followed by the kind's effect if that
// differs from the alert's. `None` is for an alarm whose own text says what to do, which has the
// row of `Check::Error`.
kinds! {
    Payout {
        /// A recorded block pays a key other than the pool's. It is never settled.
        ForeignMiner "foreign_miner" => StrayBlocks;
        /// Trusted daemons disagree about the same stable block.
        DaemonsDisagree "daemons_disagree" => DaemonsDisagree, DelaysPayouts;
        /// A daemon reports a block reward above the chain's maximum, or implausible fees that no
        /// second daemon confirms.
        ImplausibleReward "implausible_reward" => DaemonsDisagree;
        /// A block cannot be orphaned because a configured daemon cannot be queried.
        DaemonMissing "daemon_missing" => DaemonsDisagree;
        /// A daemon has pruned data that is needed.
        HistoryPruned "history_pruned" => DaemonsDisagree;
        /// Blocks that are not in the ledger pay the pool's address and have not been reviewed.
        StrayBlocks "stray_blocks" => StrayBlocks;
        /// The ledger rejected a command that the chain's state requires.
        CommandRejected "command_refused" => PayoutAlarm;
        /// The ledger's settings specify a different network or pool address than this node's.
        SettingsDiffer "settings_differ" => PayoutAlarm;
        /// The daemon is on a different network.
        WrongNetwork "wrong_network" => PayoutAlarm;
        /// Payouts or the settlement of a block need a wallet, and no node has a working one.
        NoWallet "no_wallet" => PayoutAlarm;
        /// The wallet is not the pool's wallet.
        WalletAddress "wallet_address" => PayoutAlarm, DisablesWallet;
        /// The wallet denies this node access, has been unresponsive for minutes, or cannot be
        /// brought online.
        WalletUnusable "wallet_unusable" => PayoutAlarm, DisablesWallet;
        /// The wallet holds less than the pool owes.
        Insolvent "insolvent" => WalletBelowLiabilities;
        /// The wallet holds less than the ledger's accounts, and no transaction explains it.
        /// Payouts continue while it covers the liabilities.
        WalletShortfall "wallet_shortfall" => LedgerMismatch, NoEffect;
        /// The chain has dropped settled blocks or confirmed payouts.
        ChainReorganized "chain_reorganized" => LedgerMismatch;
        /// The open payout's nonce was used by a transaction that is not in the ledger.
        ForeignSpend "foreign_spend" => ForeignSpend;
        /// The wallet sent a transaction that is not in the ledger. Its effect is a pause, which
        /// has its own alert and lasts until an operator resumes payouts.
        UnexplainedNonce "unexplained_nonce" => ForeignSpend, NoEffect;
        /// The chain's next nonce stays below one that the ledger has recorded as used.
        NonceBehind "nonce_behind" => PayoutAlarm;
        /// Daemons report another pending transaction with the open payout's nonce.
        NonceContested "nonce_contested" => PayoutAlarm;
        /// Every variant of the open payout was rejected, and no more may be built.
        VariantsExhausted "variants_exhausted" => PayoutAlarm;
        /// The wallet fails to build the open payout.
        BuildFailing "build_failing" => PayoutAlarm;
        /// A payout was sent although no backup contains it, or a destination lacks that backup.
        NotBackedUp "not_backed_up" => PayoutNotBackedUp;
        /// A payout should be in progress, but has not advanced for most of a minute.
        Stalled "standstill" => PayoutStuck;
        /// Payouts do not keep up: a balance has been due for hours beyond the payout interval.
        Backlog "backlog" => PayoutBacklog;
        /// The daily limit of the wallet's host leaves too little for the balances that are due.
        WalletLimit "wallet_limit" => WalletLimitReached;
        /// Payees are excluded because the wallet fails on them, or no wallet can pay their
        /// addresses.
        PayeeQuarantined "payee_quarantined" => PayoutAlarm, NoEffect;
        /// The open payout awaits an operator's approval.
        ApprovalWanted "approval_wanted" => ApprovalWanted;
        /// The pool is configured to pay the network fee, but its funds are too low.
        PoolFeesTooLow "pool_fees_too_low" => PayoutAlarm;
        /// An address or the pool has found implausibly few blocks for its work.
        LuckImplausible "luck_implausible" => LuckImplausible;
        /// The reserve that funds PPS and FPPS is below 1.5 times its required amount.
        ReserveLow "reserve_low" => ReserveLow;
        /// The reserve is exhausted: new PPS and FPPS work is credited under PPLNS or rejected.
        ReserveExhausted "reserve_exhausted" => ReserveExhausted;
        /// A transaction of an abandoned payout was executed, and the cluster's command version
        /// does not yet allow charging it.
        AbandonedExecuted "abandoned_executed" => ForeignSpend;
        /// The daily run of rebates, commissions and bonuses has been due for an hour.
        CreditsOverdue "credits_overdue" => CreditsOverdue;
    }
    Network {
        /// The whole network appears to find no blocks.
        NetworkStalled "network_stalled" => NetworkStalled;
        /// A hard fork is scheduled that this release does not support.
        ForkAhead "fork_ahead" => ForkAhead;
        /// One of the node's daemons lacks several blocks that another daemon already had.
        DaemonBehind "daemon_behind" => DaemonsApart;
    }
    Gateway {
        /// The node cannot use a payment provider.
        GatewayUnavailable "gateway_unavailable" => GatewayUnavailable;
        /// An operator or the leader has paused a gateway.
        GatewayPaused "gateway_paused" => GatewayPaused;
        /// A sale has an unknown outcome, has been pending for too long, or has an unsettled
        /// refund.
        SaleUnresolved "sale_unresolved" => SaleUnresolved;
        /// A sale is awaiting approval.
        SaleApprovalWanted "sale_approval_wanted" => SaleApprovalWanted;
    }
    Node {
        /// Neither the chain nor the other nodes confirm the system clock.
        ClockOffset "clock" => ClockWrong;
        /// The ledger's time is ahead of the node's clock.
        LedgerTimeAhead "ledger_time" => ClockWrong, DelaysPayouts;
        /// The disk is low on space.
        DiskLow "disk_low" => DiskLow;
        /// The disk is almost full.
        DiskFull "disk_full" => DiskFull;
        /// The node rejected a command that would stop every node.
        DryRunFailed "dry_run" => CommandRejected;
        /// The leader rejects a mining-only node's work, because of its terms or its amount.
        RegionRejected "region_rejected" => RegionRejected;
        /// A notification channel keeps failing.
        NotificationsFailing "notifications" => NoticesStuck;
        /// The node or CA certificate expires within weeks and has not been renewed.
        CertificateExpiring "certificate" => CertificateExpiring;
        /// The node or CA certificate has expired.
        CertificateExpired "certificate_expired" => CertificateExpired;
        /// The peer certificates on disk cannot be loaded.
        CertificateReload "certificate_reload" => CertificateFaulty;
        /// The CA's key is unusable, or is on a mining-only node.
        CaKey "ca_key" => CertificateFaulty;
        /// Storage or consensus has stopped after a fatal error.
        Stopped "stopped" => NodeStopped;
        /// The node has found damaged data.
        Damaged "damaged" => LedgerUnreadable;
        /// The node keeps a copy of data that it has repaired.
        Repaired "repaired" => DiskDamaged;
        /// The node's ledger differs from that of other nodes.
        Diverged "diverged" => LedgerDiverged;
        /// Another process uses this node's ID.
        Twin "twin" => None;
        /// The node cannot reach the leader or, if it was the leader, a majority.
        CutOff "cut_off" => None, ReleasesMiners;
        /// The round-trip time to a peer is too long for stable leadership.
        Distance "distance" => LeaderChangesOften;
        /// A voter lacks log entries and is not storing them.
        NotReplicating "not_replicating" => FollowerLags;
        /// The node lacks a key that the ledger's secrets need.
        AccountsKey "accounts_key" => AccountsKeyMismatch;
        /// An archive file is missing or damaged.
        ArchiveFile "archive_file" => ArchiveIncomplete;
        /// No majority of the voters has a month's archive.
        ArchiveCopies "archive_copies" => ArchiveIncomplete;
        /// Old history cannot be archived.
        ArchiveStalled "archive_stalled" => ArchiveStalled;
        /// A configured coin cannot be added to the ledger.
        CoinNotAdded "coin" => None;
        /// The node overrides a test setting for a coin on mainnet.
        TestMode "test_mode" => TestModeOnMainnet;
        /// None of the node's own daemons is usable.
        NoDaemon "no_daemon" => DaemonUnhealthy, DisablesDaemons;
        /// The node has withdrawn a coin's jobs, because work on them would be wasted.
        JobsStopped "jobs_stopped" => JobsStopped;
        /// The price feed or a gateway has no usable price.
        NoPrice "price" => PriceUnavailable;
        /// The leader's price sources fail, are frozen, or contradict the price in use.
        PriceSource "price_source" => PriceSourceFaulty;
    }
}

// Each row is `Check "released name" => Alert, Severity, Scope`. The alert lends its runbook and its
// effect.
checks! {
    /// Some running nodes cannot reach each other.
    Links "links" => None, Warning, Pool;
    /// The cluster stops if either of its two voters does.
    TwoVoters "two_voters" => None, Warning, Pool;
    /// No operator would receive an alarm.
    NoChannel "no_channel" => None, Info, Pool;
    /// A running node does not serve miners.
    NotServing "not_serving" => None, Warning, Coin;
    /// A serving node is missing from the pool's DNS name.
    Dns "dns" => None, Warning, Node;
    /// A node has an error whose own text says what to do.
    Error "error" => None, Warning, Node;
    /// A node keeps crashing, or losing the cluster.
    Interrupted "interrupted" => Some(NodeStoppedBefore), Warning, Node;
    /// The leader's audit finds no usable wallet.
    WalletCheck "wallet_check" => None, Warning, Coin;
    /// A restored ledger pays nobody before `payout recover`.
    AwaitsRecovery "awaits_recovery" => Some(PayoutsPaused), Info, Coin;
}
