//! The closed sets of words in answers: those of the API itself, and those whose words the ledger
//! gives.

use raftpool_ledger::command::{
    BonusPeriod, NetworkFeePayer, Registration, Role as OperatorRole, Scheme,
};
use raftpool_ledger::operators::role_name;
use raftpool_ledger::reserve::ReserveLevel;
use raftpool_ledger::series::Step;
use raftpool_ledger::settings::SCHEMES;
use raftpool_ledger::view::{BlockStatus, EntryKind, PayoutStatus, entry_kind_name, scheme_name};

use super::word::{Word, Words};

/// Declares sets of the API's own, with the name that the document has for each.
macro_rules! words {
    ($($(#[doc = $doc:literal])+ $set:ident as $document:literal {
        $($(#[doc = $about:literal])* $item:ident = $word:literal,)+
    })+) => {$(
        $(#[doc = $doc])+
        // Most words say all there is to say.
        #[allow(missing_docs)]
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum $set {
            $($(#[doc = $about])* $item,)+
        }

        impl Words for $set {
            const NAME: &'static str = $document;
            const ABOUT: &'static str = concat!($($doc),+);

            fn all() -> impl Iterator<Item = Self> {
                [$(Self::$item),+].into_iter()
            }

            fn word(self) -> &'static str {
                match self {
                    $(Self::$item => $word,)+
                }
            }
        }
    )+};
}

words! {
    /// Where a found block stands.
    BlockState as "BlockState" {
        /// Found; the chain may still drop it.
        Maturing = "maturing",
        /// Paid by the chain for good.
        Settled = "settled",
        /// Given up.
        Orphaned = "orphaned",
    }
    /// Where a payout stands.
    PayoutStage as "PayoutStage" {
        /// Taken from balances; nothing is signed.
        Reserved = "reserved",
        /// Signed; it is being sent, or waits to be final.
        Signed = "signed",
        /// Executed by the chain for good.
        Confirmed = "confirmed",
        /// Given back before anything was signed.
        Released = "released",
        /// Given up after it was signed.
        Abandoned = "abandoned",
    }
    /// What happened to the pool that visitors should know.
    IncidentKind as "IncidentKind" {
        /// Nobody is paid until payouts are resumed.
        PayoutsPaused = "payouts_paused",
        /// Payouts go on.
        PayoutsResumed = "payouts_resumed",
        /// Restored books were compared with the chain, so that payouts may be resumed.
        PayoutsReconciled = "payouts_reconciled",
        /// A payout was undone before it was signed, and its balances given back.
        PayoutRejected = "payout_rejected",
        /// A payout was given up although it was signed.
        PayoutAbandoned = "payout_abandoned",
        /// The rules of the pool were changed.
        SettingsChanged = "settings_changed",
    }
    /// What was changed by hand.
    ChangeKind as "ChangeKind" {
        SettingsChanged = "settings_changed",
        PayoutsPaused = "payouts_paused",
        PayoutsResumed = "payouts_resumed",
        PayoutsReconciled = "payouts_reconciled",
        PayoutApproved = "payout_approved",
        PayoutRejected = "payout_rejected",
        PayoutAbandoned = "payout_abandoned",
        PayoutReleased = "payout_released",
        AddressHeld = "address_held",
        AddressNotHeld = "address_not_held",
        PreferencesSet = "preferences_set",
        TokenMade = "token_made",
        TokenRevoked = "token_revoked",
        TokenRequired = "token_required",
        TokenNotRequired = "token_not_required",
        BanLifted = "ban_lifted",
        BlockAcknowledged = "block_acknowledged",
        BlockConfirmed = "block_confirmed",
        FundsMoved = "funds_moved",
        WorkerBanned = "worker_banned",
        AccountCreated = "account_created",
        AccountActivated = "account_activated",
        AccountSuspended = "account_suspended",
        AccountUnlocked = "account_unlocked",
        AccountLoggedOut = "account_logged_out",
        AccountDeleted = "account_deleted",
        RoleSet = "role_set",
        FactorsRemoved = "factors_removed",
        PasswordSet = "password_set",
    }
    /// Whom one node refuses.
    BanKind as "BanKind" {
        Worker = "worker",
        Ip = "ip",
    }
    /// Why a miner with a balance would not be paid.
    LeftOutReason as "LeftOutReason" {
        BelowThreshold = "below_threshold",
        Held = "held",
        /// The day's payouts have taken as much as they may.
        DailyLimit = "daily_limit",
        /// The wallet has refused it of late.
        Quarantined = "quarantined",
        /// The network's fee would take too much of it.
        FeeTooHigh = "fee_too_high",
        PoolItself = "pool_itself",
        /// The payout has as many payees as it may.
        NoRoom = "no_room",
        /// The plan left it out for another reason.
        NotPlanned = "not_planned",
    }
    /// What miners are ordered by.
    Ranking as "Ranking" {
        Hashrate = "hashrate",
        Window = "window",
        Paid = "paid",
    }
    /// Why everything has to be asked for anew.
    ResetReason as "ResetReason" {
        /// The client's place is too far back.
        TooOld = "too_old",
        /// This node has not come that far.
        TooNew = "too_new",
        /// The client has not read for a minute.
        TooSlow = "too_slow",
    }
    /// How far a node is that lets go of its work: it asks whether it may; it waits for balancers and
    /// resolvers; its miners go; or it is drained.
    DrainPhase as "DrainPhaseName" {
        Asking = "asking",
        Waiting = "waiting",
        Leaving = "leaving",
        Drained = "drained",
    }
    /// What miners speak.
    Protocol as "ProtocolName" {
        Stratum = "stratum",
        Xatum = "xatum",
        Getwork = "getwork",
    }
    /// Whether miners use TLS.
    Encryption as "EncryptionName" {
        Plain = "plain",
        Tls = "tls",
        Both = "both",
    }
    /// How a worker is: it works; it works at less than half of its usual speed; nothing has come of
    /// it for a quarter of an hour; or the pool takes none of its shares for the time being.
    WorkerState as "WorkerStateName" {
        /// It works.
        Ok = "ok",
        /// It works at less than half of its usual speed.
        Low = "low",
        /// No share of it was accepted for a quarter of an hour.
        Offline = "offline",
        /// The pool takes none of its shares for the time being.
        Banned = "banned",
    }
    /// What a node does in the cluster.
    Role as "RoleName" {
        Leader = "leader",
        Follower = "follower",
        Candidate = "candidate",
        Learner = "learner",
        Stopped = "stopped",
        Unreachable = "unreachable",
    }
}

/// Declares sets of the ledger, with the name that the document has for each.
macro_rules! words_of_the_ledger {
    ($($(#[doc = $doc:literal])+ $name:ident of $set:ty: $all:expr, $word:path;)+) => {$(
        $(#[doc = $doc])+
        pub type $name = Word<$set>;

        impl Words for $set {
            const NAME: &'static str = stringify!($name);
            const ABOUT: &'static str = concat!($($doc),+);

            fn all() -> impl Iterator<Item = Self> {
                $all
            }

            fn word(self) -> &'static str {
                $word(self)
            }
        }
    )+};
}

words_of_the_ledger! {
    /// A way of sharing rewards.
    SchemeName of Scheme: SCHEMES.into_iter(), scheme_name;
    /// Who bears the network fee of payouts.
    FeePayer of NetworkFeePayer:
        [NetworkFeePayer::Miners, NetworkFeePayer::Pool].into_iter(), payer_name;
    /// How full the reserve is.
    ReserveLevelName of ReserveLevel: [
        ReserveLevel::Safe,
        ReserveLevel::Low,
        ReserveLevel::Exhausted,
        ReserveLevel::Stopped,
    ].into_iter(), level_name;
    /// What an entry of the journal is about.
    EntryKindName of EntryKind: ENTRY_KINDS.into_iter(), entry_kind_name;
    /// Length of a span of time.
    StepName of Step: Step::ALL.into_iter(), step_name;
    /// What an operator may do; each role may what those before it may.
    OperatorRoleName of OperatorRole: [
        OperatorRole::Viewer,
        OperatorRole::Support,
        OperatorRole::Cashier,
        OperatorRole::Owner,
    ].into_iter(), role_name;
    /// Who may make an account: everybody, whom an operator approves, or nobody.
    RegistrationName of Registration:
        [Registration::Open, Registration::Approved, Registration::Closed].into_iter(),
        registration_name;
    /// After which a bonus is paid: a week from Monday to Sunday, or a month of the calendar, in UTC.
    BonusPeriodName of BonusPeriod: [BonusPeriod::Week, BonusPeriod::Month].into_iter(), period_name;
}

/// Where a found block stands.
pub type BlockStateName = Word<BlockState>;
/// Where a payout stands.
pub type PayoutStageName = Word<PayoutStage>;
/// What happened to the pool that visitors should know.
pub type IncidentName = Word<IncidentKind>;
/// What was changed by hand.
pub type ChangeName = Word<ChangeKind>;
/// Whom one node refuses.
pub type BanKindName = Word<BanKind>;
/// Why a miner with a balance would not be paid.
pub type LeftOutName = Word<LeftOutReason>;
/// What miners are ordered by.
pub type RankingName = Word<Ranking>;
/// Why everything has to be asked for anew.
pub type ResetReasonName = Word<ResetReason>;
/// How far a node is that lets go of its work.
pub type DrainPhaseName = Word<DrainPhase>;
/// What miners speak.
pub type ProtocolName = Word<Protocol>;
/// Whether miners use TLS.
pub type EncryptionName = Word<Encryption>;
/// How a worker is.
pub type WorkerStateName = Word<WorkerState>;
/// What a node does in the cluster.
pub type RoleName = Word<Role>;

const ENTRY_KINDS: [EntryKind; 15] = [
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
];

/// Name of whoever bears the network fee, as in the configuration.
pub(crate) fn payer_name(payer: NetworkFeePayer) -> &'static str {
    match payer {
        NetworkFeePayer::Miners => "miners",
        NetworkFeePayer::Pool => "pool",
    }
}

/// Name of a level as it appears in the API and the metrics.
pub(crate) fn level_name(level: ReserveLevel) -> &'static str {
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

impl From<&BlockStatus> for BlockState {
    fn from(status: &BlockStatus) -> Self {
        match status {
            BlockStatus::Maturing => Self::Maturing,
            BlockStatus::Settled { .. } => Self::Settled,
            BlockStatus::Orphaned { .. } => Self::Orphaned,
        }
    }
}

impl From<&PayoutStatus> for PayoutStage {
    fn from(status: &PayoutStatus) -> Self {
        match status {
            PayoutStatus::Reserved => Self::Reserved,
            PayoutStatus::Signed => Self::Signed,
            PayoutStatus::Confirmed { .. } => Self::Confirmed,
            PayoutStatus::Released { .. } => Self::Released,
            PayoutStatus::Abandoned { .. } => Self::Abandoned,
        }
    }
}
