//! String enums in API responses: those defined by the API, and those that wrap ledger enums.

use raftpool_ledger::command::{
    BonusPeriod, NetworkFeePayer, NotificationKind, Provider, Registration, Role as OperatorRole,
    SaleState, Scheme, SecondFactorRule, StopKind,
};
use raftpool_ledger::notifications::{KINDS, kind_name};
use raftpool_ledger::operators::role_name;
use raftpool_ledger::reserve::ReserveLevel;
use raftpool_ledger::sales::{PROVIDERS, provider_name, state_name};
use raftpool_ledger::series::Step;
use raftpool_ledger::settings::SCHEMES;
use raftpool_ledger::view::{EntryKind, entry_kind_name, scheme_name};

use super::macros::{api_enums, ledger_enums};
use super::open_enum::{ApiEnum, OpenEnum};

api_enums! {
    /// Status of a found block.
    BlockState as "BlockState" {
        /// Found, but not yet stable.
        Maturing = "maturing",
        /// Stable, and paid by the chain.
        Settled = "settled",
        /// Not part of the stable chain.
        Orphaned = "orphaned",
    }
    /// How a miner is paid: on chain, or through a provider.
    PaymentMethod as "PaymentMethod" {
        Wallet = "wallet",
        Paypal = "paypal",
        Stripe = "stripe",
    }
    /// What decides when a miner is paid next.
    NextPayoutState as "NextPayoutState" {
        /// The cluster cannot commit.
        Outage = "outage",
        /// The address is on hold.
        Held = "held",
        /// All payouts are paused.
        Paused = "paused",
        /// The miner's payout or sale awaits approval.
        Approval = "approval",
        /// An alarm holds payouts up.
        Delayed = "delayed",
        /// The miner's payout or sale is not final yet.
        Sending = "sending",
        /// The rules of a payment gateway apply.
        Gateway = "gateway",
        /// Earnings repay a debt first.
        Debt = "debt",
        /// The balance is below the payout threshold.
        BelowThreshold = "below_threshold",
        /// Too little remains of the daily limit.
        DailyLimit = "daily_limit",
        /// The balance waits for the payout interval.
        Scheduled = "scheduled",
        /// The balance is payable now.
        Due = "due",
    }
    /// Status of a payout. `released` means that it was cancelled before it was signed.
    PayoutStage as "PayoutStage" {
        /// The balances are reserved; no transaction is signed.
        Reserved = "reserved",
        /// The transaction is being broadcast, or is not yet final.
        Signed = "signed",
        /// The transaction is final.
        Confirmed = "confirmed",
        /// Cancelled before it was signed.
        Released = "released",
        /// Abandoned after it was signed.
        Abandoned = "abandoned",
    }
    /// The type of a difference between the ledger and the chain or the wallet.
    DifferenceKind as "DifferenceKind" {
        /// A settled block is no longer on the chain.
        LostBlock = "lost_block",
        /// A confirmed payout is no longer on the chain.
        LostPayout = "lost_payout",
        /// The wallet sent a transaction that is not in the ledger.
        UnknownSpend = "unknown_spend",
        /// The wallet holds less than the ledger's accounts.
        Shortfall = "shortfall",
        /// The wallet holds more than the ledger's accounts.
        Surplus = "surplus",
        /// The pool's own accounts have not covered a recorded loss.
        Uncovered = "uncovered",
    }
    /// The type of a public incident.
    IncidentKind as "IncidentKind" {
        /// Payouts were paused.
        PayoutsPaused = "payouts_paused",
        /// Payouts were resumed.
        PayoutsResumed = "payouts_resumed",
        /// A restored ledger was reconciled with the chain, so payouts may resume.
        PayoutsReconciled = "payouts_reconciled",
        /// A payout was cancelled before it was signed, and its balances were returned.
        PayoutRejected = "payout_rejected",
        /// A payout was abandoned after it was signed.
        PayoutAbandoned = "payout_abandoned",
        /// The pool's settings were changed.
        SettingsChanged = "settings_changed",
    }
    /// The type of a manual change.
    ChangeKind as "ChangeKind" {
        SettingsChanged = "settings_changed",
        BrandingChanged = "branding_changed",
        CoinClosed = "coin_closed",
        CoinReopened = "coin_reopened",
        PayoutsPaused = "payouts_paused",
        PayoutsResumed = "payouts_resumed",
        PauseEnded = "pause_ended",
        PayoutsReconciled = "payouts_reconciled",
        PayoutApproved = "payout_approved",
        PayoutRejected = "payout_rejected",
        PayoutAbandoned = "payout_abandoned",
        PayoutReleased = "payout_released",
        AddressHeld = "address_held",
        AddressNotHeld = "address_not_held",
        PayoutRequested = "payout_requested",
        PreferencesSet = "preferences_set",
        TokenCreated = "token_made",
        TokenRevoked = "token_revoked",
        TokenRequired = "token_required",
        TokenNotRequired = "token_not_required",
        BanLifted = "ban_lifted",
        BlockAcknowledged = "block_acknowledged",
        BlockConfirmed = "block_confirmed",
        BlockDistributed = "block_distributed",
        BlockDiscarded = "block_discarded",
        FundsMoved = "funds_moved",
        MoveReversed = "move_reversed",
        MoveConfirmed = "move_confirmed",
        FeesWithdrawn = "fees_withdrawn",
        CreditReversed = "credit_reversed",
        WithdrawalReversed = "withdrawal_reversed",
        BalancesImported = "balances_imported",
        ImportUndone = "import_undone",
        TimeRewound = "time_rewound",
        NodeInvited = "node_invited",
        NodeJoined = "node_joined",
        TrustChanged = "trust_changed",
        GatewayChanged = "gateway_changed",
        GatewayPaused = "gateway_paused",
        GatewayResumed = "gateway_resumed",
        GatewayReconciled = "gateway_reconciled",
        ReconciliationWaived = "reconciliation_waived",
        DestinationConfirmed = "destination_confirmed",
        SaleApproved = "sale_approved",
        SaleRejected = "sale_rejected",
        SaleResolved = "sale_resolved",
        SaleRecorded = "sale_recorded",
        RefundSettled = "refund_settled",
        PriceSet = "price_set",
        PriceAccepted = "price_accepted",
        PriceCleared = "price_cleared",
        WorkerBanned = "worker_banned",
        AddressBanned = "address_banned",
        NetworkBanned = "network_banned",
        AccountCreated = "account_created",
        OperatorInvited = "operator_invited",
        InvitationRevoked = "invitation_revoked",
        AccountActivated = "account_activated",
        AccountSuspended = "account_suspended",
        AccountUnlocked = "account_unlocked",
        AccountLoggedOut = "account_logged_out",
        AccountDeleted = "account_deleted",
        RoleSet = "role_set",
        FactorsRemoved = "factors_removed",
        PasswordSet = "password_set",
        PayeeConfirmed = "payee_confirmed",
        FactorsChanged = "factors_changed",
    }
    /// What an operator did to a miner's balance or payment.
    StatementAction as "StatementAction" {
        Credit = "credit",
        CreditReversed = "credit_reversed",
        Debit = "debit",
        DebitReversed = "debit_reversed",
        FeesWithdrawn = "fees_withdrawn",
        WithdrawalReversed = "withdrawal_reversed",
        PayoutRejected = "payout_rejected",
        PayoutCancelled = "payout_cancelled",
        SaleRejected = "sale_rejected",
    }
    /// The type of a ban that applies on one node only.
    BanKind as "BanKind" {
        Worker = "worker",
        Ip = "ip",
    }
    /// The reason that a miner with a balance would be excluded from a payout.
    LeftOutReason as "LeftOutReason" {
        BelowThreshold = "below_threshold",
        Held = "held",
        /// The daily payout limit has been reached.
        DailyLimit = "daily_limit",
        /// The wallet recently failed on this address.
        Quarantined = "quarantined",
        /// The network fee would be too large a part of the balance.
        FeeTooHigh = "fee_too_high",
        PoolItself = "pool_itself",
        /// The payout has the maximum number of payees.
        NoRoom = "no_room",
        /// Excluded for another reason.
        NotPlanned = "not_planned",
        /// The address is paid through a payment gateway.
        Gateway = "gateway",
        /// Funds that an operator has credited in the panel are in their waiting period.
        Moved = "moved",
    }
    /// The criterion by which miners are ranked.
    Ranking as "Ranking" {
        Hashrate = "hashrate",
        Window = "window",
        Paid = "paid",
    }
    /// The reason that the client must fetch all data again.
    ResetReason as "ResetReason" {
        /// The client's last event is too old to resume from.
        TooOld = "too_old",
        /// The client's last event is ahead of this node.
        TooNew = "too_new",
        /// The client has not read for a minute.
        TooSlow = "too_slow",
    }
    /// Drain phase of a node: `asking` (checking whether it may drain), `waiting` (waiting for load
    /// balancers and DNS resolvers), `leaving` (disconnecting miners) or `drained`.
    DrainPhase as "DrainPhaseName" {
        Asking = "asking",
        Waiting = "waiting",
        Leaving = "leaving",
        Drained = "drained",
    }
    /// Mining protocol.
    Protocol as "ProtocolName" {
        Stratum = "stratum",
        Xatum = "xatum",
        Getwork = "getwork",
    }
    /// Whether miner connections use TLS.
    Encryption as "EncryptionName" {
        Plain = "plain",
        Tls = "tls",
        Both = "both",
    }
    /// State of a worker: `ok` (online), `low` (below half of its usual hashrate), `offline` (no
    /// accepted share for 5 to 15 minutes, depending on its share rate, and for at least 20 share
    /// intervals) or `banned` (its shares are temporarily rejected).
    WorkerState as "WorkerStateName" {
        /// Submitting shares normally.
        Ok = "ok",
        /// Below half of its usual hashrate.
        Low = "low",
        /// No longer submitting shares.
        Offline = "offline",
        /// Its shares are temporarily rejected.
        Banned = "banned",
    }
    /// Cause of a rejection whose error code has several.
    ProblemReason as "ProblemReason" {
        NameTaken = "name_taken",
        NameInvalid = "name_invalid",
        PasswordTooShort = "password_too_short",
        PasswordTooLong = "password_too_long",
        RegistrationClosed = "registration_closed",
        AccountPending = "account_pending",
        AccountSuspended = "account_suspended",
        AlreadyExists = "already_exists",
        LimitReached = "limit_reached",
        DailyLimitReached = "daily_limit_reached",
        CodeExpired = "code_expired",
        CodeWrong = "code_wrong",
        ReferralCodeMalformed = "referral_code_malformed",
        NotOwned = "not_owned",
        UnknownMiner = "unknown_miner",
        RecoveryTooNew = "recovery_too_new",
        OperatorAccount = "operator_account",
        OperatorFactorRequired = "operator_factor_required",
        OperatorFactorPending = "operator_factor_pending",
    }
    /// Role of a node in the cluster.
    Role as "RoleName" {
        Leader = "leader",
        Follower = "follower",
        Candidate = "candidate",
        Learner = "learner",
        Stopped = "stopped",
        Unreachable = "unreachable",
    }
}

ledger_enums! {
    /// A reward scheme.
    SchemeName of Scheme: SCHEMES.into_iter(), scheme_name;
    /// The party that pays the network fee of payouts.
    FeePayer of NetworkFeePayer:
        [NetworkFeePayer::Miners, NetworkFeePayer::Pool].into_iter(), payer_name;
    /// Funding level of the reserve.
    ReserveLevelName of ReserveLevel: [
        ReserveLevel::Safe,
        ReserveLevel::Low,
        ReserveLevel::Exhausted,
        ReserveLevel::Stopped,
    ].into_iter(), level_name;
    /// The type of a journal entry.
    EntryKindName of EntryKind: ENTRY_KINDS.into_iter(), entry_kind_name;
    /// Interval length of a time series.
    StepName of Step: Step::ALL.into_iter(), step_name;
    /// An operator role. Each role includes the permissions of the roles listed before it.
    OperatorRoleName of OperatorRole: [
        OperatorRole::Viewer,
        OperatorRole::Support,
        OperatorRole::Cashier,
        OperatorRole::Owner,
    ].into_iter(), role_name;
    /// Who may create an account: anyone, applicants that an operator approves, or nobody.
    RegistrationName of Registration:
        [Registration::Open, Registration::Approved, Registration::Closed].into_iter(),
        registration_name;
    /// Whether operators need two-factor authentication.
    SecondFactorRuleName of SecondFactorRule:
        [SecondFactorRule::Auto, SecondFactorRule::Required, SecondFactorRule::Optional].into_iter(),
        second_factor_rule_name;
    /// Bonus period, in UTC: a week from Monday to Sunday, or a calendar month.
    BonusPeriodName of BonusPeriod: [BonusPeriod::Week, BonusPeriod::Month].into_iter(), period_name;
    /// What placed a hold or a pause.
    StopKindName of StopKind:
        [StopKind::Operator, StopKind::Audit, StopKind::Restore, StopKind::WalletMove].into_iter(),
        stop_kind_name;
    /// A payment provider.
    ProviderName of Provider: PROVIDERS.into_iter(), provider_name;
    /// Status of a sale. An `unknown` sale waits for an operator; the coins of a `returned` or
    /// `reversed` sale are back in the balance.
    SaleStateName of SaleState: [
        SaleState::Reserved,
        SaleState::Sending,
        SaleState::Sent,
        SaleState::Unknown,
        SaleState::Paid,
        SaleState::Returned,
        SaleState::Reversed,
    ].into_iter(), state_name;
}

/// Status of a found block.
pub type BlockStateName = OpenEnum<BlockState>;
/// Status of a payout.
pub type PayoutStageName = OpenEnum<PayoutStage>;
/// What an operator did to a miner's balance or payment.
pub type StatementActionName = OpenEnum<StatementAction>;
/// The type of a public incident.
pub type IncidentName = OpenEnum<IncidentKind>;
/// The type of a manual change.
pub type ChangeName = OpenEnum<ChangeKind>;
/// The type of a difference between the ledger and the chain or the wallet.
pub type DifferenceName = OpenEnum<DifferenceKind>;
/// The type of a ban that applies on one node only.
pub type BanKindName = OpenEnum<BanKind>;
/// The reason that a miner with a balance would be excluded from a payout.
pub type LeftOutName = OpenEnum<LeftOutReason>;
/// The criterion by which miners are ranked.
pub type RankingName = OpenEnum<Ranking>;
/// How a miner is paid.
pub type PaymentMethodName = OpenEnum<PaymentMethod>;
/// The reason that the client must fetch all data again.
pub type ResetReasonName = OpenEnum<ResetReason>;
/// Drain phase of a node.
pub type DrainPhaseName = OpenEnum<DrainPhase>;
/// Mining protocol.
pub type ProtocolName = OpenEnum<Protocol>;
/// Whether miner connections use TLS.
pub type EncryptionName = OpenEnum<Encryption>;
/// What decides when a miner is paid next.
pub type NextPayoutStateName = OpenEnum<NextPayoutState>;
/// State of a worker.
pub type WorkerStateName = OpenEnum<WorkerState>;
/// Cause of a rejection whose error code has several.
pub type ProblemReasonName = OpenEnum<ProblemReason>;
/// Role of a node in the cluster.
pub type RoleName = OpenEnum<Role>;

pub const ENTRY_KINDS: [EntryKind; 24] = [
    EntryKind::BlockFound,
    EntryKind::BlockSettled,
    EntryKind::BlockDistributed,
    EntryKind::BlockOrphaned,
    EntryKind::BlockReopened,
    EntryKind::WorkPaid,
    EntryKind::PayoutReserved,
    EntryKind::PayoutConfirmed,
    EntryKind::PayoutReleased,
    EntryKind::PayoutAbandoned,
    EntryKind::PayoutReconciled,
    EntryKind::FundsMoved,
    EntryKind::RebatesPaid,
    EntryKind::CommissionsPaid,
    EntryKind::BonusPaid,
    EntryKind::DebtRepaid,
    EntryKind::CreditOffset,
    EntryKind::OpeningBalance,
    EntryKind::FeesPaid,
    EntryKind::SaleReserved,
    EntryKind::SalePaid,
    EntryKind::SaleReturned,
    EntryKind::BlockReversed,
    EntryKind::PayoutReversed,
];

fn stop_kind_name(kind: StopKind) -> &'static str {
    match kind {
        StopKind::Operator => "operator",
        StopKind::Audit => "audit",
        StopKind::Restore => "restore",
        StopKind::WalletMove => "wallet_move",
    }
}

/// Returns the name of the network fee payer, as used in the configuration.
fn payer_name(payer: NetworkFeePayer) -> &'static str {
    match payer {
        NetworkFeePayer::Miners => "miners",
        NetworkFeePayer::Pool => "pool",
    }
}

/// Returns the name of a reserve level, as used in the API and metrics.
pub fn level_name(level: ReserveLevel) -> &'static str {
    match level {
        ReserveLevel::Safe => "safe",
        ReserveLevel::Low => "low",
        ReserveLevel::Exhausted => "exhausted",
        ReserveLevel::Stopped => "stopped",
    }
}

fn registration_name(registration: Registration) -> &'static str {
    match registration {
        Registration::Open => "open",
        Registration::Approved => "approved",
        Registration::Closed => "closed",
    }
}

fn second_factor_rule_name(rule: SecondFactorRule) -> &'static str {
    match rule {
        SecondFactorRule::Auto => "auto",
        SecondFactorRule::Required => "required",
        SecondFactorRule::Optional => "optional",
    }
}

fn period_name(period: BonusPeriod) -> &'static str {
    match period {
        BonusPeriod::Week => "week",
        BonusPeriod::Month => "month",
    }
}

fn step_name(step: Step) -> &'static str {
    match step {
        Step::TenMinutes => "ten_minutes",
        Step::Hour => "hour",
        Step::Day => "day",
    }
}

impl ApiEnum for NotificationKind {
    const NAME: &'static str = "NoticeKind";
    const DESCRIPTION: &'static str = "The type of a notification.";

    fn all() -> impl Iterator<Item = Self> {
        KINDS.into_iter().chain([Self::Overflow])
    }

    fn wire_name(self) -> &'static str {
        kind_name(self)
    }
}
