//! The table of alerts, and the kinds of alarm that raise them.
//!
//! Released names do not change: nodes of different releases exchange the kinds, and operators'
//! tools match on both. Run `make generated` after editing a row.

use crate::Detection::{Blocks, Minutes};
use crate::Rule::{Estimated, Generated, Handwritten, PrometheusOnly};
use crate::macros::{alerts, checks, kinds};

// By area of the manual. Each row is `Alert "title": Severity, Scope, Effect, delay, policy, Rule`,
// and its runbook is `ops/runbooks/<Alert>.md`. Whatever a reboot causes has a delay of at least 5
// minutes. The policy is `Nature, Reminders, Detection, [the alerts that hide it]`; see `Policy`.
alerts! {
    "Nodes" {
        NoLeader "The cluster has no leader":
            Critical, Pool, StopsCluster, 1 min, Fault, Daily, Minutes(2), [], Handwritten;
        InsufficientMembers "Too few voters are working":
            Critical, Pool, StopsCluster, 1 min, Fault, Daily, Minutes(2), [], Handwritten;
        LedgerDiverged "The nodes' ledgers differ":
            Critical, Node, DegradesService, 0 min, Fault, Daily, Minutes(2),
            [NodeDown], Handwritten;
        NodeStopped "A node has stopped after a fatal error":
            Critical, Node, DegradesService, 0 min, Fault, Daily, Minutes(2), [], Handwritten;
        CommandRejected "A faulty ledger command was blocked":
            Critical, Node, NoEffect, 1 min, Fault, Daily, Minutes(2), [],
            Generated("{instance} rejected a command that would stop every node");
        TestModeOnMainnet "A test setting is active on mainnet":
            Critical, Coin, NoEffect, 1 min, Fault, Daily, Minutes(2), [],
            Generated("{instance} has a test setting on mainnet");
        ClockWrong "A clock is wrong":
            Warning, Node, NoEffect, 1 min, Fault, Once, Minutes(2), [],
            Generated("the clock of {instance} disagrees with the chain, its peers or the ledger");
        NodeStoppedBefore "A node has restarted after a fatal error":
            Info, Node, NoEffect, 0 min, Fault, Once, Minutes(2), [], Handwritten;
        NodeDown "A node is unreachable":
            Warning, Node, DegradesService, 5 min, Fault, Once, Minutes(2), [], Handwritten;
        LinkFaulty "A node's network is faulty":
            Warning, Node, NoEffect, 1 min, Fault, Once, Minutes(2), [],
            Generated("{instance} reports a host whose links to several nodes fail");
        LeaderChangesOften "The leader changes too often":
            Warning, Node, NoEffect, 0 min, Fault, Once, Minutes(70), [], Handwritten;
        FollowerLags "A node has fallen behind the others":
            Warning, Node, DegradesService, 5 min, Fault, Once, Minutes(2), [], Handwritten;
        MixedVersions "Nodes run different versions":
            Info, Pool, NoEffect, 360 min, Decision, Once, Minutes(2), [NodeDown], Handwritten;
        DrainedTooLong "A node is drained":
            Info, Node, ReleasesMiners, 60 min, Decision, Once, Minutes(2), [], Handwritten;
        RegionRejected "A mining-only node's shares are rejected":
            Warning, Coin, NoEffect, 1 min, Fault, Once, Minutes(2), [],
            Generated("the leader rejects the work of a mining-only node");
    }
    "Disks and ledger" {
        DiskFull "A disk is almost full":
            Critical, Node, DegradesService, 1 min, Fault, Daily, Minutes(2), [],
            Generated("the disk of {instance} is almost full");
        DiskLow "A disk is low on space":
            Warning, Node, NoEffect, 10 min, Fault, Once, Minutes(2), [DiskFull],
            Generated("the disk of {instance} is low on space");
        DiskFillingUp "A disk will be full within two weeks":
            Warning, Node, NoEffect, 60 min, Fault, Once, Minutes(2), [], Handwritten;
        LedgerUnreadable "A node cannot read its ledger":
            Warning, Node, NoEffect, 1 min, Fault, Once, Minutes(2), [], Handwritten;
        DiskDamaged "A disk may be failing":
            Warning, Node, NoEffect, 1 min, Fault, Once, Minutes(2), [],
            Generated("{instance} has repaired damaged data, so its disk may be failing");
        SlowFsync "A disk is slow":
            Warning, Node, NoEffect, 10 min, Fault, Once, Minutes(2), [], PrometheusOnly;
        SlowCommit "Shares are stored slowly":
            Warning, Node, NoEffect, 10 min, Fault, Once, Minutes(2), [], PrometheusOnly;
        NoBackup "The ledger is on a single disk":
            Warning, Node, NoEffect, 60 min, Fault, Once, Minutes(2), [],
            Generated("what the pool owes is recorded on a single disk");
        BackupOld "There is no recent backup":
            Warning, Node, NoEffect, 10 min, Fault, Once, Minutes(2), [], Handwritten;
        BackupNotCopied "Backups are not copied off the host":
            Warning, Node, NoEffect, 10 min, Fault, Once, Minutes(70), [], Handwritten;
        PayoutNotBackedUp "A payout is missing from the backups":
            Warning, Coin, NoEffect, 1 min, Fault, Once, Minutes(70), [],
            Generated("a payout was sent that is missing from the backups");
        ArchiveIncomplete "Archived history is missing or damaged":
            Warning, Node, NoEffect, 10 min, Fault, Once, Minutes(10), [],
            Generated("archive files are missing or damaged according to {instance}");
        ArchiveStalled "Old history is not being archived":
            Warning, Node, NoEffect, 60 min, Fault, Once, Minutes(10), [],
            Generated("{instance} cannot archive old history");
    }
    "Daemons and blocks" {
        TemplateStale "A node's mining jobs are out of date":
            Critical, Coin, DegradesService, 1 min, Fault, Daily, Minutes(2),
            [JobsStopped], Handwritten;
        JobsStopped "A node has no jobs for its miners":
            Critical, Coin, ReleasesMiners, 1 min, Fault, Daily, Minutes(2), [], Handwritten;
        DaemonUnhealthy "A daemon is not working":
            Warning, Coin, NoEffect, 5 min, Fault, Once, Minutes(2), [], Handwritten;
        DaemonsApart "A daemon has fallen behind the chain":
            Warning, Coin, NoEffect, 5 min, Fault, Once, Minutes(2), [JobsStopped], Handwritten;
        ForkAhead "Raftpool needs an upgrade before a hard fork":
            Warning, Coin, NoEffect, 5 min, Fault, Once, Minutes(2), [JobsStopped],
            Generated("a hard fork is scheduled that this release does not support");
        NetworkStalled "The coin's network finds no blocks":
            Warning, Coin, NoEffect, 1 min, Fault, Once, Minutes(2), [JobsStopped],
            Generated("the network finds no blocks, and miners will be released unless it recovers");
        DaemonsDisagree "The daemons cannot confirm a block":
            Warning, Coin, NoEffect, 5 min, Fault, Daily, Minutes(2), [],
            Generated("block settlement is waiting for the daemons to agree ({kind})");
        OrphanRateHigh "Many of the pool's blocks are orphaned":
            Warning, Coin, NoEffect, 0 min, Fault, Once, Minutes(2), [], Handwritten;
        StrayBlocks "A block on the chain does not match the ledger":
            Warning, Coin, NoEffect, 5 min, Fault, Once, Minutes(2), [],
            Generated("blocks on the chain do not match the ledger");
        LuckImplausible "Far too few blocks are found":
            Warning, Coin, NoEffect, 5 min, Fault, Once, Minutes(2), [],
            Generated("a miner or the pool finds implausibly few blocks");
    }
    "Miners" {
        MiningInterrupted "Mining keeps stopping":
            Critical, Coin, NoEffect, 0 min, Fault, Daily, Minutes(2), [],
            Generated("miners have repeatedly been unable to mine on any node");
        NoSharesAccepted "Most miners' shares are being rejected":
            Critical, Coin, NoEffect, 0 min, Fault, Daily, Minutes(15),
            [RejectRateHigh, JobsStopped], Estimated;
        RejectRateHigh "Many shares are rejected":
            Warning, Coin, NoEffect, 0 min, Fault, Once, Minutes(15),
            [NoSharesAccepted, JobsStopped], Estimated;
        VerificationSlow "Shares are accepted slowly":
            Warning, Coin, NoEffect, 0 min, Fault, Once, Minutes(15),
            [RejectRateHigh, NoSharesAccepted, JobsStopped], Estimated;
        HashrateDrop "Many miners have stopped sending shares":
            Warning, Coin, NoEffect, 0 min, Fault, Once, Minutes(15),
            [RejectRateHigh, NoSharesAccepted, JobsStopped], Estimated;
    }
    "Payouts and funds" {
        WalletBelowLiabilities "The wallet holds less than the pool owes":
            Critical, Coin, DelaysPayouts, 2 min, Fault, Daily, Minutes(2), [],
            Generated("the wallet holds less than the pool owes its miners");
        LedgerMismatch "The ledger differs from the chain or the wallet":
            Critical, Coin, DelaysPayouts, 2 min, Fault, Daily, Minutes(2), [],
            Generated("the ledger differs from the chain or the wallet ({kind})");
        ForeignSpend "Funds left the wallet unexpectedly":
            Critical, Coin, DelaysPayouts, 0 min, Fault, Daily, Minutes(2), [],
            Generated("the wallet spent funds that are not recorded in the ledger ({kind})");
        ReserveExhausted "The PPS and FPPS reserve is exhausted":
            Critical, Coin, ReleasesMiners, 5 min, Fault, Daily, Minutes(2), [],
            Generated("the PPS and FPPS reserve is exhausted");
        ReserveLow "The PPS and FPPS reserve is low":
            Warning, Coin, NoEffect, 60 min, Fault, Once, Minutes(2), [ReserveExhausted],
            Generated("the PPS and FPPS reserve is low");
        PayoutStuck "A payout is stuck":
            Warning, Coin, DelaysPayouts, 0 min, Fault, Daily, Blocks(16), [], Handwritten;
        PayoutBacklog "Payouts are hours behind":
            Warning, Coin, DelaysPayouts, 15 min, Slowdown, Daily, Minutes(70), [], Handwritten;
        WalletLimitReached "The wallet's daily limit delays payouts":
            Warning, Coin, DelaysPayouts, 1 min, Slowdown, Daily, Minutes(70), [],
            Generated("the daily limit of a wallet delays payouts");
        PayoutsPaused "Payouts are paused":
            Info, Coin, DelaysPayouts, 60 min, Decision, Daily, Minutes(2), [], Handwritten;
        PayoutAlarm "Payouts need attention":
            Warning, Coin, DelaysPayouts, 5 min, Fault, Daily, Minutes(2), [],
            Generated("a payout alarm needs attention ({kind})");
        ApprovalWanted "A payout needs approval":
            Warning, Coin, DelaysPayouts, 10 min, Decision, Daily, Minutes(2), [],
            Generated("a payout is waiting for approval");
        CreditsOverdue "Rebates, commissions and bonuses are overdue":
            Warning, Coin, NoEffect, 0 min, Fault, Daily, Minutes(70), [], Estimated;
        PriceUnavailable "The coin's price is unavailable":
            Warning, Coin, NoEffect, 10 min, Fault, Daily, Minutes(2), [],
            Generated("the price feed or a payment gateway has no usable price");
        PriceSourceFaulty "A price source is faulty":
            Warning, Coin, NoEffect, 10 min, Fault, Once, Minutes(70), [],
            Generated("a price source fails, is frozen or contradicts the price in use");
    }
    "Payment gateways" {
        GatewayUnavailable "A payment provider cannot be used":
            Warning, Coin, NoEffect, 10 min, Fault, Daily, Minutes(10), [],
            Generated("the leader cannot use a payment provider");
        GatewayPaused "A payment gateway is paused":
            Warning, Coin, NoEffect, 10 min, Fault, Daily, Minutes(2), [],
            Generated("a payment gateway is paused");
        SaleUnresolved "A PayPal or Stripe payment is unresolved":
            Warning, Coin, NoEffect, 10 min, Fault, Daily, Minutes(2), [],
            Generated("a sale has no known outcome, or has a refund to settle");
        SaleApprovalWanted "A PayPal or Stripe payment needs approval":
            Warning, Coin, NoEffect, 10 min, Decision, Daily, Minutes(2), [],
            Generated("a sale is waiting for approval");
    }
    "Certificates and API" {
        CertificateExpired "A cluster certificate has expired":
            Critical, Node, NoEffect, 1 min, Fault, Daily, Minutes(2), [],
            Generated("a cluster certificate of {instance} has expired");
        CertificateExpiring "A certificate needs renewal":
            Warning, Node, NoEffect, 60 min, Fault, Once, Minutes(2),
            [CertificateExpired], Handwritten;
        CertificateFaulty "A certificate or its key has a problem":
            Warning, Node, NoEffect, 10 min, Fault, Once, Minutes(2), [], Handwritten;
        ApiErrors "Requests to the site fail":
            Warning, Node, NoEffect, 5 min, Fault, Once, Minutes(2), [], PrometheusOnly;
    }
    "Accounts and notifications" {
        AccountsKeyMismatch "A node lacks the accounts key":
            Warning, Node, NoEffect, 5 min, Fault, Once, Minutes(2), [], Handwritten;
        NoticesStuck "Notifications are not being delivered":
            Warning, Node, NoEffect, 10 min, Fault, Once, Minutes(2), [], Handwritten;
        NotificationLimitReached "A limit on notifications is exhausted":
            Warning, Node, NoEffect, 10 min, Fault, Once, Minutes(2), [],
            Generated("the pool has exhausted a limit on notifications");
    }
}

// By source. Each row is `Kind "released name" => Alert`, followed by the kind's effect, title and
// detection if they differ from the alert's. `None` is for an alarm whose own text says what to do,
// which has the row of `Check::Error`.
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
        CommandRejected "command_refused" => PayoutAlarm
            => "The ledger rejects a block or a payout";
        /// The ledger's settings specify a different network or pool address than this node's.
        SettingsDiffer "settings_differ" => PayoutAlarm
            => "The leader's network or address differs from the ledger's";
        /// The daemon is on a different network.
        WrongNetwork "wrong_network" => PayoutAlarm
            => "A daemon is on the wrong network";
        /// Payouts or the settlement of a block need a wallet, and no node has a working one.
        NoWallet "no_wallet" => PayoutAlarm
            => "No node has a working wallet";
        /// The wallet is not the pool's wallet.
        WalletAddress "wallet_address" => PayoutAlarm, DisablesWallet
            => "A node has the wrong wallet";
        /// The wallet denies this node access, has been unresponsive for minutes, or cannot be
        /// brought online.
        WalletUnusable "wallet_unusable" => PayoutAlarm, DisablesWallet
            => "A wallet is not working";
        /// The wallet holds less than the pool owes.
        Insolvent "insolvent" => WalletBelowLiabilities;
        /// The wallet holds less than the ledger's accounts, and no transaction explains it.
        /// Payouts continue while it covers the liabilities.
        WalletShortfall "wallet_shortfall" => LedgerMismatch, NoEffect
            => "Funds are missing from the wallet";
        /// The chain has dropped settled blocks or confirmed payouts.
        ChainReorganized "chain_reorganized" => LedgerMismatch
            => "The chain has dropped settled blocks or payouts";
        /// The open payout's nonce was used by a transaction that is not in the ledger.
        ForeignSpend "foreign_spend" => ForeignSpend;
        /// The wallet sent a transaction that is not in the ledger. Its effect is a pause, which
        /// has its own alert and lasts until an operator resumes payouts.
        UnexplainedNonce "unexplained_nonce" => ForeignSpend, NoEffect;
        /// The chain's next nonce stays below one that the ledger has recorded as used.
        NonceBehind "nonce_behind" => PayoutAlarm
            => "The chain lacks a recorded payout";
        /// Daemons report another pending transaction with the open payout's nonce.
        NonceContested "nonce_contested" => PayoutAlarm
            => "Another transaction competes with a payout";
        /// Every variant of the open payout was rejected, and no more may be built.
        VariantsExhausted "variants_exhausted" => PayoutAlarm
            => "The chain keeps rejecting a payout";
        /// The wallet fails to build the open payout.
        BuildFailing "build_failing" => PayoutAlarm
            => "The wallet cannot build a payout";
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
        PayeeQuarantined "payee_quarantined" => PayoutAlarm, NoEffect
            => "Some miners cannot be paid", Minutes(70);
        /// The open payout awaits an operator's approval.
        ApprovalWanted "approval_wanted" => ApprovalWanted;
        /// The pool is configured to pay the network fee, but its funds are too low.
        PoolFeesTooLow "pool_fees_too_low" => PayoutAlarm
            => "The pool's funds do not cover the network fee";
        /// An address or the pool has found implausibly few blocks for its work.
        LuckImplausible "luck_implausible" => LuckImplausible;
        /// The reserve that funds PPS and FPPS is below 1.5 times its required amount.
        ReserveLow "reserve_low" => ReserveLow;
        /// The reserve is exhausted: new PPS and FPPS work is credited under PPLNS or rejected.
        ReserveExhausted "reserve_exhausted" => ReserveExhausted;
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
        /// A balance has waited for hours for a limit of the gateways.
        SaleBacklog "sale_backlog" => PayoutBacklog, NoEffect;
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
        /// A pool-wide limit on notifications, such as the day's SMS, is exhausted.
        NotificationLimit "notification_limit" => NotificationLimitReached;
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
        Twin "twin" => None
            => "Two processes use one node's ID";
        /// The node cannot reach the leader or, if it was the leader, a majority.
        CutOff "cut_off" => None, ReleasesMiners
            => "A node is cut off from the cluster";
        /// A voter lacks log entries and is not storing them.
        NotReplicating "not_replicating" => FollowerLags;
        /// The node lacks a key that the ledger's secrets need.
        AccountsKey "accounts_key" => AccountsKeyMismatch;
        /// A mainnet pool owes funds, and has neither a second node nor a recent backup on another disk.
        SingleDisk "single_disk" => NoBackup;
        /// Uploads to the remote location of the backups keep failing.
        BackupUpload "backup_upload" => BackupNotCopied;
        /// Expired remote backups cannot be deleted.
        BackupPruning "backup_pruning" => BackupNotCopied
            => "Old remote backups cannot be deleted";
        /// A remote backup file can be neither read nor replaced.
        BackupCheck "backup_check" => BackupNotCopied
            => "Remote backups cannot be read";
        /// An archive file is missing or damaged.
        ArchiveFile "archive_file" => ArchiveIncomplete;
        /// No majority of the voters has a month's archive.
        ArchiveCopies "archive_copies" => ArchiveIncomplete;
        /// Old history cannot be archived.
        ArchiveStalled "archive_stalled" => ArchiveStalled;
        /// A configured coin cannot be added to the ledger.
        CoinNotAdded "coin" => None
            => "A configured coin cannot be added";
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

// Each row is `Check "released name" => Alert, Severity, Scope, delay, policy => "title"`. The alert
// lends its runbook and its effect.
checks! {
    /// Some running nodes cannot reach each other.
    Links "links" => None, Warning, Pool, 5 min, Fault, Once, Minutes(2), []
        => "Some nodes cannot reach each other";
    /// The cluster stops if either of its two voters does.
    TwoVoters "two_voters" => None, Warning, Pool, 60 min, Fault, Once, Minutes(2), []
        => "The cluster needs a third voter";
    /// The quorum depends on one voter until a membership change is finished, which normally takes
    /// seconds.
    UnfinishedChange "unfinished_change" => None, Warning, Pool, 5 min,
        Decision, Once, Minutes(2), []
        => "A membership change is unfinished";
    /// Only one node votes, although the cluster has enough for three voters.
    Learners "learners" => None, Info, Pool, 60 min, Decision, Once, Minutes(2), []
        => "Only one node votes";
    /// No operator would receive an alarm.
    NoChannel "no_channel" => None, Info, Pool, 60 min, Fault, Once, Minutes(2), []
        => "No operator receives alarms";
    /// A node's configuration or secrets have changed since it started.
    RestartPending "restart_pending" => None, Info, Node, 60 min, Decision, Once, Minutes(2), []
        => "Changed files await a restart";
    /// A running node does not serve miners.
    NotServing "not_serving" => None, Warning, Coin, 5 min,
        Fault, Once, Minutes(2), [JobsStopped, DrainedTooLong]
        => "A node is not serving miners";
    /// A serving node is missing from the pool's DNS name.
    Dns "dns" => None, Warning, Node, 10 min, Fault, Once, Minutes(2), []
        => "A node is missing from the pool's DNS name";
    /// A node has an error whose own text says what to do.
    Error "error" => None, Warning, Node, 5 min, Fault, Once, Minutes(2), []
        => "A node reports an error";
    /// A node keeps crashing, or losing the cluster.
    Interrupted "interrupted" => Some(NodeStoppedBefore), Warning, Node, 0 min,
        Fault, Once, Minutes(2), []
        => "A node keeps crashing or losing its connection";
    /// Operators have alarms about problems that recur, and are between two episodes.
    Recurring "recurring" => None, Warning, Coin, 0 min, Fault, Once, Minutes(2), []
        => "Some problems recur";
    /// The leader's audit finds no usable wallet.
    WalletCheck "wallet_check" => None, Warning, Coin, 5 min, Fault, Once, Minutes(2), []
        => "The wallet cannot be checked";
    /// A restored ledger pays nobody before `payout recover`.
    AwaitsRecovery "awaits_recovery" => Some(PayoutsPaused), Info, Coin, 60 min,
        Decision, Daily, Minutes(2), [PayoutsPaused]
        => "Payouts await recovery after a restore";
}
