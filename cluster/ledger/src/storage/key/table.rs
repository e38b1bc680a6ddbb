//! The record table: each record kind's tag, scope, key parts and type.

use raftpool_proto::command::{NotificationEvent, Settings};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::EntryKind;

use super::typed::{Key, Kind, Mark, Part, Scope};
use crate::storage::step::{Owner, Step};

macro_rules! records {
    (@given) => { false };
    (@given given) => { true };
    (@push $key:ident) => {};
    (@push $key:ident $last:ident) => {
        $last.push_last(&mut $key.bytes);
    };
    (@push $key:ident $part:ident $($more:ident)+) => {
        $part.push(&mut $key.bytes);
        records!(@push $key $($more)+);
    };
    ($($(#[$doc:meta])* $kind:ident $tag:tt $scope:ident $name:ident($($part:ident: $type:ty),*)
        -> $record:ty $(, $given:ident)?;)*) => {$(
        pub(super) const $kind: Kind<$record> = Kind::new(&$tag);

        $(#[$doc])*
        pub fn $name($($part: $type),*) -> Key<$record> {
            #[allow(unused_mut)]
            let mut key = $kind.key();
            records!(@push key $($part)*);
            key
        }
    )*
        /// The tag of each record kind, and whether it is marked `given`. The content of such a
        /// record cannot be derived from other records, so no scan can detect that it is missing.
        pub const RECORD_KINDS: &[(u8, bool)] = &[$(($tag[0], records!(@given $($given)?)),)*];

        /// The scope of each record kind, indexed by tag. Kinds that share a tag share a scope.
        pub(super) const SCOPES: [Option<Scope>; 256] = {
            let mut scopes = [None; 256];
            $(
                assert!(matches!(scopes[$tag[0]], None | Some(Scope::$scope)), "conflicting scopes");
                scopes[$tag[0]] = Some(Scope::$scope);
            )*
            scopes
        };
    };
}

// Tags are permanent. 0x11 and 0x33 are retired and must not be reused.
records! {
    HEAD [0x01] Global head() -> row::Head, given;
    SETTINGS [0x02] PerCoin settings() -> Settings, given;
    PAUSE [0x03] PerCoin pause() -> row::Pause, given;
    ACCOUNTS [0x04] PerCoin accounts() -> row::Accounts;
    TOTALS [0x05] PerCoin totals() -> row::Totals;
    WINDOW [0x06] PerCoin window() -> row::Window;
    PAYOUT_HEAD [0x07] PerCoin payout_head() -> row::PayoutHead;
    DIFFERENCES [0xb4] PerCoin differences() -> raftpool_proto::command::ReportDifferences, given;
    AUDIT [0x08] PerCoin audit(index: u64) -> row::Audit, given;
    NODE [0x09] PerCoin node(node_id: u64) -> row::Node, given;
    COINS [0x0d] Global coins() -> row::Coins, given;
    PRICES [0x0c] PerCoin prices() -> row::Prices, given;
    BRANDING [0x0a] Global branding() -> row::Branding, given;
    BRANDING_LOGO [0x0b, 0] Global branding_logo() -> row::BrandingContent, given;
    BRANDING_TERMS [0x0b, 1] Global branding_terms() -> row::BrandingContent, given;
    /// The command version with which the pool was created, if that was 6 or later.
    CREATED_WITH [0x0e] Global created_with() -> row::Reference, given;
    FINALIZED_VERSION [0x0f] Global finalized_version() -> row::FinalizedVersion, given;
    WINDOW_ENTRY [0x10] PerCoin window_entry(number: u64) -> row::WindowEntry;

    RETIRED_WORKER [0xd8] PerCoin retired_worker(address: &str, name: &str) -> row::Worker;
    /// Index of a miner's retired workers by the time of their retirement.
    RETIREMENT [0xd9, 0] PerCoin retirement(address: &str, time_ms: u64, name: &str) -> Mark;
    RETIRED_REJECTS [0xd9, 1] PerCoin retired_rejects(address: &str) -> row::RetiredRejects;
    RETIREMENT_CURSOR [0xd9, 2] PerCoin retirement_cursor() -> row::RetirementCursor, given;
    /// Index of a miner's current and retired workers by the number in their shortened names.
    NUMBERED_NAME [0xd9, 3] PerCoin numbered_name(address: &str, number: u64) -> row::NumberedName;

    MINER [0x20] PerCoin miner(address: &str) -> row::Miner;
    WORKER [0x21] PerCoin worker(address: &str, name: &str) -> row::Worker;
    /// Index of positive balances. The payout queue replaces it from command version 13.
    BALANCE [0x22] PerCoin balance(balance_atomic: u64, address: &str) -> Mark;
    MINER_NUMBER [0x23] PerCoin miner_number(number: u64) -> row::MinerNumber;
    SPAN [0x24] PerCoin span(owner: Owner<'_>, step: Step, number: u64) -> row::Span;
    OPENING_BALANCE [0x25] PerCoin opening_balance(address: &str) -> row::Imported, given;
    LUCK_FINDINGS [0xb0] PerCoin luck_findings() -> row::LuckFindings, given;

    BLOCK [0x30] PerCoin block(number: u64) -> row::Block;
    BLOCK_NUMBER [0x31] PerCoin block_number(hash: &[u8]) -> row::Reference;
    BLOCK_MATURING [0x32] PerCoin block_maturing(number: u64) -> row::Reference;
    NETWORK_FEES [0x34] PerCoin network_fees() -> row::NetworkFees;
    NETWORK_SAMPLE [0x35] PerCoin network_sample(first_topoheight: u64) -> row::NetworkSample;
    STRAY_BLOCKS [0x36] PerCoin stray_blocks_head() -> row::StrayBlocks;
    STRAY_BLOCK [0x37] PerCoin stray_block(hash: &[u8]) -> row::StrayBlock;

    PAYOUT [0x40] PerCoin payout(id: u64) -> row::Payout;
    VARIANT [0x41] PerCoin variant(id: u64, number: u64) -> row::Variant;
    VARIANT_OWNER [0x42] PerCoin variant_owner(tx_hash: &[u8]) -> row::Reference;
    MINER_PAYOUT [0x43] PerCoin miner_payout(address: &str, id: u64) -> row::Reference;
    PREFERENCES [0x44] PerCoin preferences(address: &str) -> row::MinerPreferences;
    /// A hold on payouts to an address, with its reason.
    HOLD [0x45] PerCoin hold(address: &str) -> row::Hold;
    PAYOUT_REQUEST [0xbe] PerCoin payout_request(address: &str) -> row::PayoutRequest, given;
    /// Index of owners' unpaid requests by the balance at their time, which the record repeats.
    OWNER_REQUEST [0xbf] PerCoin owner_request(balance_atomic: u64, address: &str) -> row::Reference;
    /// Index of the balances that reach the miner's own threshold, before command version 13.
    OWN_BALANCE [0x46] PerCoin own_balance(balance_atomic: u64, address: &str) -> Mark;
    /// The payout queue: the due balances, by the log index at which they became due.
    QUEUED [0xd0] PerCoin queued(index: u64, address: &str) -> Mark;
    /// The number of the last miner that the running review of the payout queue has covered.
    QUEUE_REVIEW [0xd1] PerCoin queue_review() -> row::Reference, given;
    /// Index of abandoned payouts.
    ABANDONED [0x47] PerCoin abandoned(id: u64) -> row::Reference;
    RECOVERY [0x48] PerCoin recovery() -> row::Recovery, given;
    /// The log index at which the transfer at `index` was reversed.
    REVERSAL [0x49] PerCoin reversal(index: u64) -> row::Reference, given;
    /// The command that used an operation ID.
    OPERATION [0x4f] Global operation(id: &str) -> row::AppliedOperation, given;
    APPROVAL_WATCH [0x4a] PerCoin approval_watch() -> row::ApprovalWatch, given;
    MOVED_FUNDS [0x59] PerCoin moved_funds() -> row::MovedFunds, given;
    FORMER_WALLETS [0x4e] PerCoin former_wallets() -> row::FormerWallets, given;
    CLOSURE [0x4d] PerCoin closure() -> row::Closure, given;
    FEE_PAYMENTS [0x4b] PerCoin fee_payments() -> row::FeePayments, given;
    WALLET_HISTORY [0x4c] PerCoin wallet_history() -> row::WalletHistory, given;

    /// Index of the addresses that have a destination, by `CoinId::field`.
    DESTINATION_USER [0xa0] Global destination_user(coin: u64, address: &str) -> row::Reference;
    DESTINATION_REVIEW [0x58] Global destination_review() -> row::DestinationReview, given;
    SALES_HEAD [0xa1] PerCoin sales_head() -> row::SalesHead;
    SALE [0xa2] PerCoin sale(id: u64) -> row::Sale;
    SALE_KEY [0xa3] PerCoin sale_key(idempotency_key: &str) -> row::Reference;
    MINER_SALE [0xa4] PerCoin miner_sale(address: &str, id: u64) -> row::Reference;
    /// Index of the sales whose last refund waits for an operator.
    REFUNDED_SALE [0x5c] PerCoin refunded_sale(id: u64) -> row::Reference;
    GATEWAY [0xa5] PerCoin gateway(provider: u64) -> row::Gateway, given;

    BANS_HEAD [0x50, 0] PerCoin bans_head() -> row::Bans;
    BAN [0x50, 1] PerCoin ban(address: &str, worker: &str) -> row::Ban;
    /// Index of bans by expiry time.
    BAN_END [0x50, 2] PerCoin ban_end(until_ms: u64, address: &str, worker: &str) -> Mark;
    /// The ban of a network or of an address; the other part is empty.
    BROAD_BAN [0x50, 3] PerCoin broad_ban(network: &str, address: &str) -> row::Ban;
    TOKEN [0x51] PerCoin token(address: &str, id: &[u8]) -> row::Token;
    TOKEN_RULE [0x52] PerCoin token_rule(address: &str) -> row::TokenRule;
    TOKENS_HEAD [0x53] PerCoin tokens_head() -> row::TokensHead;
    OWNER [0x54] PerCoin owner(address: &str) -> row::Owner, given;
    LABEL [0x55] PerCoin label(address: &str, worker: &str) -> row::OwnLabel, given;
    /// The latest restore of the ledger.
    BEGINNING [0x56] PerCoin beginning() -> row::LastRestore, given;
    /// The time to which the ledger was last rewound.
    REWOUND [0x57] Global rewound() -> row::Reference, given;

    JOURNAL_ENTRY [0x60] PerCoin journal_entry(index: u64, entry: EntryKind) -> row::JournalEntry;
    JOURNAL_LINE [0x61] PerCoin journal_line(index: u64, entry: EntryKind, miner: u64) -> row::JournalLine;
    /// Index of the entries in which a miner has a line.
    STATEMENT [0x62] PerCoin statement(miner: u64, index: u64, entry: EntryKind) -> Mark;
    JOURNAL_OF_BLOCK [0x63] PerCoin journal_of_block(block: u64, index: u64, entry: EntryKind) -> Mark;
    JOURNAL_OF_PAYOUT [0x64] PerCoin journal_of_payout(payout: u64, index: u64, entry: EntryKind) -> Mark;
    /// Index of entries by start time.
    JOURNAL_TIME [0x65] PerCoin journal_time(time_ms: u64, index: u64) -> row::Reference;
    /// A block's weights, starting at miner number `first`.
    BLOCK_WEIGHTS [0x66] PerCoin block_weights(number: u64, first: u64) -> row::Weights;
    WINDOW_SUM [0x67] PerCoin window_sum(miner: u64) -> row::Score;
    /// Index of the blocks that are not fully distributed.
    BLOCK_UNDISTRIBUTED [0x68] PerCoin block_undistributed(number: u64) -> row::Reference;
    /// A miner's recent days, in a ring of records.
    EARNINGS [0xd2] PerCoin earnings(miner: u64, position: u64) -> row::DayEarnings, given;
    /// The first hour whose earnings are all in the hourly totals.
    EARNINGS_START [0xd3] Global earnings_start() -> row::Reference, given;
    PAID_HOUR [0x69] PerCoin paid_hour() -> row::PaidHour, given;
    DEBT_HOUR [0x6c] PerCoin debt_hour() -> row::PaidHour, given;
    RESERVE [0x6a] PerCoin reserve() -> row::Reserve, given;
    RESERVE_INCOMES [0x6b] PerCoin reserve_incomes() -> row::ReserveIncomes, given;

    USER_TOTALS [0x70] Global user_totals() -> row::UserTotals;
    USER [0x71] Global user(id: u64) -> row::User;
    USER_NAME [0x72, 0] Global user_name(name: &str) -> row::Reference;
    CREDENTIAL [0x72, 1] Global credential(hash: &[u8]) -> row::Reference;
    FOLLOWER [0x72, 2] Global follower(address: &str, user: u64) -> row::Reference;
    OWNING_USER [0x72, 3] Global owning_user(address: &str) -> row::Reference;
    OPERATOR [0x72, 4] Global operator(name: &str) -> row::Reference;
    PENDING_USER [0x72, 5] Global pending_user(name: &str) -> row::Reference;
    /// Index of users by the time of their next inactivity check.
    USER_REVIEW [0x72, 6] Global user_review(time_ms: u64, user: u64) -> row::Reference;
    COUNT [0x73] Global count(day: u64, quota: u64, who: &[u8]) -> row::Count, given;
    GROUPS [0x74] Global groups(user: u64) -> row::Groups, given;
    WORKER_CHOICE [0x75] Global worker_choice(user: u64, address: &str, name: &str) -> row::WorkerChoice;
    NOTICE_SETTINGS [0x76] Global notice_settings(user: u64) -> row::NotificationSettings, given;
    OUTBOX [0x77] Global outbox() -> row::Outbox;
    NOTICE [0x78] Global notice(id: u64) -> row::Notification;
    NOTICE_DUE [0x79, 0] Global notice_due(time_ms: u64, id: u64) -> row::Reference;
    NOTICE_ENDED [0x79, 1] Global notice_ended(id: u64) -> row::Reference;
    USER_NOTICE [0x79, 2] Global user_notice(user: u64, id: u64) -> row::Reference;
    REPORT_END [0x79, 3] Global report_end(time_ms: u64, user: u64, subject: &[u8]) -> row::Reference;
    /// Index of confirmed mailboxes, for logins.
    MAILBOX [0x79, 4] Global mailbox(fingerprint: &[u8], user: u64) -> row::Reference;
    /// An event of an address whose followers have not been notified yet.
    EVENT [0x7a] Global event(id: u64) -> NotificationEvent;
    REPORT [0x7b] Global report(user: u64, subject: &[u8]) -> row::Report;
    INVITATIONS [0x7c] Global invitations() -> row::Invitations, given;
    NODE_INVITATIONS [0x7d] Global node_invitations() -> row::NodeInvitations, given;

    CREDIT_HEAD [0x80] PerCoin credit_head() -> row::CreditHead, given;
    CREDIT [0x81] PerCoin credit(miner: u64, day: u64) -> row::Credit, given;
    REFERRER [0x82] PerCoin referrer(user: u64) -> row::Referrer;
    REFERRAL_CODE [0x83] Global referral_code(code: &str) -> row::Reference;
    REFERRAL [0x84] PerCoin referral(miner: u64) -> row::Referral, given;
    /// The commission that the current daily run has accrued for a referrer but not yet paid.
    COMMISSION_DUE [0x85] PerCoin commission_due(user: u64) -> row::Commission;
    COMMISSION [0x86] PerCoin commission(user: u64, day: u64) -> row::Commission;
    BONUS [0x87] PerCoin bonus(last_day: u64) -> row::Bonus, given;
    BONUS_PART [0x88] PerCoin bonus_part(last_day: u64, miner: u64) -> row::BonusPart;

    ARCHIVE_HEAD [0x90] PerCoin archive_head() -> row::ArchiveHead;
    SEGMENT [0x91] PerCoin segment(number: u64) -> row::Segment;
    MINER_SUMMARY [0x92] PerCoin miner_summary(miner: u64, segment: u64) -> row::MinerSummary;
    CREDIT_SUMMARY [0x93] PerCoin credit_summary(day: u64) -> row::CreditSummary;
    /// The sum of the pruned days of a miner or worker.
    PRUNED_WORK [0x94] PerCoin pruned_work(owner: Owner<'_>) -> row::Span;
    /// Exists only for a credit that combined several addresses.
    CREDIT_PARTY [0x95] PerCoin credit_party(miner: u64, day: u64) -> row::Party, given;
}
