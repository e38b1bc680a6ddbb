//! The table of versioned rules: everything that depends on the finalized command version.
//!
//! Code never compares a version with a number. It names its rule, with `has_rule` or in the command
//! table. A released rule and the branch for ledgers without it both stay, because old logs must
//! keep producing the same ledger.

/// Defines [`Rule`]. A group has a command version, and a row has a name and a description. The newest
/// group is listed in `docs/internals/command-versions.md`, and its links are relative to that page.
macro_rules! rules {
    ($($version:literal { $($name:ident $description:literal;)+ })+) => {
        /// A behaviour that applies from the finalization of its command version.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Rule {
            $($(#[doc = $description] $name,)+)+
        }

        impl Rule {
            /// All rules, oldest first.
            pub const ALL: &[Self] = &[$($(Self::$name,)+)+];

            /// Returns the command version that introduced the rule.
            pub const fn version(self) -> u32 {
                match self {
                    $($(Self::$name)|+ => $version,)+
                }
            }

            #[cfg(test)]
            fn description(self) -> &'static str {
                match self {
                    $($(Self::$name => $description,)+)+
                }
            }
        }
    };
}

rules! {
    1 {
        Initial "Shares, blocks and payouts";
    }
    2 {
        Finalization "Finalization of upgrades";
        Reconciliation "Reconciliation after a restore";
    }
    3 {
        Accounts "Accounts, the admin panel and notifications";
        Incentives "Incentives";
        RestoreRecord "A restore is recorded, and ends all sessions";
        PlainText "Names and reasons are stored without invisible characters";
        SessionLimits "The limits on an address owner's changes apply to each session";
        SiteChallenges "An ownership message names the pool's site";
        CertificateRevocation "`cluster revoke`";
        BlockConfirmation "`block confirm`";
    }
    4 {
        Corrections "Reversals, debits and the distribution of stray blocks";
        LatePayouts "An abandoned payout that executes is charged to its payees";
        RestoreOffsets "After a restore, recovered payouts are offset against repeated credits and bonuses";
        IntegratedAddresses "Miner logins with integrated addresses";
    }
    5 {
        TimeRewind "`cluster set-time`";
        SettingsConflicts "Protection against concurrent changes to the settings";
        IdleAccountReview "A second check before an idle account is deleted";
    }
    6 {
        SensitiveChanges "The policy for sensitive changes";
        SecurityNotifications "More security notifications, which also reach disabled and removed contacts";
        MessageQuotas "Nobody can exhaust another account's quota of codes and warnings";
        PayoutHashNotifications "A payout's notification names its transaction";
        QuietHoursChanges "New quiet hours apply to postponed notifications";
        EmailLogin "Login by email address";
        LoginSources "Failed logins are counted for each source";
        SuspendedAccounts "A suspended account is not deleted as idle";
        StrictApprovals "Stricter payout approvals";
        OperatorSecondFactor "The `operator_second_factor` setting";
        UrgentPayoutPause "Pausing payouts in the panel needs no recent login";
        CompleteAuditLog "The audit log has cancelled payouts, operators' own credential changes and each author's account";
        Reencryption "`account reencrypt`";
    }
    7 {
        Imports "Importing balances from another pool";
    }
    8 {
        LoginReferrals "Referral codes in a miner's login";
        OperatorInvitations "Operator invitations";
        Branding "Branding";
        Prices "Fiat values";
        FeeRecipients "Fee recipients and withdrawals";
        BroadBans "Bans of whole addresses and networks";
        WorkerBackNotification "New accounts start with the `worker_back` notification";
    }
    9 {
        Coins "Several coins";
        OutputPayouts "Payouts that spend wallet outputs, for Monero";
    }
    10 {
        Archive "The history archive; months older than `history_days` move out of the ledger";
        RebateParties "A rebate records the addresses whose work was counted together";
    }
    11 {
        Sales "Payment gateways";
    }
    12 {
        NodeInvitations "Invitations for nodes";
        DefaultCoin "A new pool can start with any coin";
        HeadlineCoin "The branding selects the site's main coin";
        WalletMove "Moving a coin to another wallet";
        WalletHistory "The start of each wallet's history";
        PeerWallets "A borrowed wallet is compared with the ledger, and uses the leader's fee priority";
        BoughtCoinsCover "Bought coins cover the losses of a restore";
        DestinationSignatures "Wallet signatures for payment destinations";
        DestinationNotifications "Notifications of changed destinations are never dropped, and worse gateway terms are announced";
        RestoredDestinations "A restore restarts the waiting period of destinations";
        PayeeSignatures "Wallet signatures for commission addresses";
        SecuredAccounts "Securing an account reverts its changes of mining settings, and restores no removed recovery method";
        AccountSetup "An account's setup period ends with its second session";
        MovedFunds "The rules for moved funds";
        DebitNotification "A miner is notified when an operator debits the balance";
        RestrictedSettings "Restricted settings";
        ConfirmedApprovers "While two approvals are required, a new approver needs confirmation on the command line";
        OperatorFactorDelay "An operator's first second factor has a waiting period, unless the account is new";
        Refunds "Refunds, and the reasons for retried gateway payments";
        UrgentGatewayPause "Pausing a gateway applies to all coins, and needs no recent login in the panel";
        PriceHistory "The hourly limit on price moves";
        PanelPrice "An owner can set the price in the panel";
        PagedArchive "Smaller archive files";
    }
    13 {
        JobTerms "Fees and the reserve's fallback are fixed by a share's job";
        WorkerSchemes "Each worker's scheme is recorded";
        BlockWindow "Each block's PPLNS window is recorded";
        Luck "Counts of missing blocks";
        RetiredWorkers "Retired worker names";
        BrandingNotification "Notifications of changes to the branding";
        RestrictedSchemes "Two approvals restrict the schemes and the reserve floor";
        LostBlocks "After a restore, lost blocks repay recovered payouts";
        WalletRescan "After a restore, a wallet move rescans the chain";
        Repairs "The audit's list of differences, and their repair";
        CaRotation "CA rotation";
        InvitationCancellation "Cancelling a node's invitation";
        PayoutRequests "`miner pay`";
        StoppedSalesWait "The wait after stopped gateway payments";
        PayoutQueue "Payouts in the order in which balances became due";
        MoreOpenPayouts "64 open Monero payouts instead of 8";
        JointDistribution "Several blocks are credited together";
        HourlyEarnings "Hourly totals of earnings";
    }
    14 {
        SocketOnlyWaiver "The ledger accepts the waiver of a gateway's reconciliation only from the command line";
        BoundAnchors "The payees of an abandoned Monero payout are paid only with its first output, until the ledger records that output as spent or a repair is applied";
        PeerOutputs "A borrowed Monero wallet lists its outputs regardless of the mempool";
        ReplannedPayouts "A reopened payout that must be signed again is reduced by the rewards that were reversed";
        MissingFunds "Withdrawals, fee payments and bonuses leave the funds that are missing";
        MiningOnlyNodes "Nodes can be admitted for mining only, or restricted to it";
        TrustAudit "The audit log records CA rotations, revocations and restrictions of nodes";
    }
    15 {
        CashOnly "The pool does not spend what miners owe it";
        WholeBalanceApproval "A partly paid balance counts in full towards the approval limit";
        RestoredWork "Lost blocks follow the schemes and the PPLNS window of the backup";
        RecoveryStatus "`status` reports that a restored pool awaits `payout recover`";
        MoreStrayBlocks "100,000 stray blocks instead of 1,000";
        RegionCap "The `mining_only_hashrate_max` setting";
    }
    16 {
        NotificationPacing "Payouts and blocks are reported in digests, and urgent notifications have a reserve";
        PoolBlockNotifications "An operator's `block_found` covers all of the pool's blocks";
        ResetAfterRestore "An account that was created after a restore can reset its password";
        PanelApprovalPeriod "Only a change in the panel, under two approvals, starts the cumulative period";
        ReserveHistory "The reserve's required size considers the orphans among thousands of blocks";
    }
    17 {
        HiddenMiners "The `miners_hidden` setting";
        HeldBonuses "Held addresses share bonuses";
        FirstBonus "A first bonus starts at its announcement";
        LastingLoyalty "Active days survive growth";
        SparingRecovery "Securing keeps alerts and replaced 2FA";
        RecoveryReport "Securing reports its effects";
        Promoters "Referrers need not mine";
        SaleSchedule "Sales are daily, share the limit like payouts, and survive a moved price or missing funds";
        SaleCauses "A seller learns why a payment waits or has failed";
        PrepaidSales "A lost sale is prepaid instead of owed";
    }
    18 {
        UndonePayments "A reversal, debit, rejection or hold stops what has not left, and reports the rest";
        SupportHolds "Support removes only the holds that Support placed";
        NumberedMoves "A move that the panel sends again applies once";
        LastingShortage "A provider's lack of funds lasts while somebody is due";
        OrdinarySales "A seller's minimum leaves room for the other sellers";
        ApprovedMinimum "An approved sale survives a price that takes it below the miner's minimum";
        SellersAwaitPool "Downtime and restores send no seller's balance on chain";
        RestoredAnnouncements "A restored ledger does not announce a payment again";
        StaffChanges "An edit of a miner's settings changes only its own field and records the old value; users learn of a new scheme and of revoked tokens";
        OwnerPayoutRequests "An address's owner can request a payout";
        RemovedChannelMessages "A channel that a new password removes gets a last message";
    }
    19 {
        SingleHold "A second hold on an address is never dropped silently";
        FinalSaleFailures "Rejecting a sale that has failed leaves it as it is";
        HiddenByDefault "A Monero pool hides its miners unless an operator has chosen otherwise";
        PasswordNames "A worker name that comes from a password is private";
        DefaultRegionCap "Leaving the default of `mining_only_hashrate_max` is a [restricted change](../features/panel.md#restricted-settings)";
        RestorePredecessor "A restored ledger [names the cluster](../reference/backups.md#after-a-restore) that it came from";
        SecondFactorByDefault "`operator_second_factor = \"auto\"` always requires 2FA; a pool whose operators did not need it stores `\"optional\"`";
        TypedAlarms "An alarm's state is stored in a message of its own";
        AlarmBudgets "Alarms have [their own budget](../features/notifications.md#daily-budgets) in every limit, and verification codes a small one";
        ClosedCoins "A coin can be [closed](../setup/coins.md#close-a-coin) and reopened";
        FundsLeftBehind "A wallet move records the funds and blocks of the former wallet";
        LimitedLinks "A read-only link can be [limited](../mining/account.md#api-tokens-and-read-only-links) to one group or address";
        CurrentFactorReset "A [password reset](../mining/account.md#reset-a-forgotten-password) requires and keeps the current 2FA method, unless the user did not set it up";
        RevokedMiningTokens "An address's owner is notified when an operator revokes a mining token";
        BoundPreviews "The ledger rejects a change from the panel if its [preview](../features/panel.md#confirmations) is outdated";
        NamedActions "The audit log names each gateway action and fee withdrawal, and has the former role or price; a sale records who rejected it";
        RefundsSettleDebits "A cancelled payment settles the debit that stopped it, without a `debt_repaid` entry";
        ChannelRecovery "An undeliverable channel is announced on the others, and connecting a Telegram chat again enables it";
    }
    20 {
        DerivedClosure "[Closing a coin](../setup/coins.md#close-a-coin) leaves its settings as they are, and changing them cannot stop its last payouts";
        NamedStops "A second [hold or pause](../operations/payouts.md#pauses-and-holds) is added to the first, and a command ends only its author's, or the one that it names";
        NamesWithSecrets "A worker name that may have come from `RIG/SECRET` is private until it is used again, and removing a notification rule confirms no guess at a private name";
        OperationIds "A command that moves funds [never acts twice](../reference/guarantees.md#every-coin-is-accounted-for-p4) with the same `--id`";
        WaitingMoves "Funds that one operator moves in the panel [wait 48 hours](../features/panel.md#the-48-hour-wait), and all operators are notified";
        EndedFormerFactors "A user who proves a replaced 2FA method or a recovery code can [end the replaced methods](../mining/account.md#replace-a-lost-phone) at once, and wrong codes for a replaced app delay a reset";
    }
}

impl Rule {
    /// Returns whether the rule applies in a cluster that has finalized `version`.
    pub const fn applies_at(self, version: u32) -> bool {
        version >= self.version()
    }
}

#[cfg(test)]
mod tests {
    use std::fmt::Write;

    use super::*;
    use crate::storage::version::supported::COMMAND_VERSION_MIN;

    const PAGE: &str =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/internals/command-versions.md");
    const HEADER: &str = "| Command version | Change |\n|---|---|\n";

    #[test]
    fn versions_are_consecutive() {
        for pair in Rule::ALL.windows(2) {
            let step = pair[1].version().checked_sub(pair[0].version());
            assert!(matches!(step, Some(0 | 1)), "{pair:?}");
        }
    }

    #[test]
    fn committed_rule_list_is_current() {
        let mut rows = String::new();
        for rule in Rule::ALL.iter().filter(|rule| rule.version() > COMMAND_VERSION_MIN) {
            writeln!(rows, "| {} | {} |", rule.version(), rule.description()).unwrap();
        }
        let page = std::fs::read_to_string(PAGE).unwrap();
        let (before, rest) = page.split_once(HEADER).unwrap();
        let after = rest.split_inclusive('\n').skip_while(|line| line.starts_with('|'));
        let after = String::from_iter(after);
        let current = format!("{before}{HEADER}{rows}{after}");
        if raftpool_testkit::is_updating() {
            std::fs::write(PAGE, current).unwrap();
        } else {
            assert!(page == current, "the list of rules is outdated: run `make generated`");
        }
    }
}
