//! The read model used by the API, the mining frontend and payouts.
//!
//! Queries are methods of [`LedgerView`]. Each module defines its own, along with their result
//! types.

pub use crate::accounting::accounts::{
    Accounts, MINERS_ACCOUNTS, account_by_name, account_name, accounts,
};
pub use crate::accounting::audits::Audit;
pub use crate::accounting::history::JournalEntryId;
pub use crate::accounting::journal::earnings::Earnings;
pub use crate::accounting::journal::income::{Income, IncomePage};
pub use crate::accounting::journal::view::{
    ENTRIES_SCANNED_MAX, JournalEntry, JournalLine, JournalQuery,
};
pub use crate::accounting::journal::waiting::{is_delaying, waiting_atomic};
pub use crate::accounting::miners::view::Miner;
pub use crate::accounting::recovery::RestoreInfo;
pub use crate::commands::search::{NameCursor, NameMatch, NameSearch};
pub use crate::mining::bans::view::BroadBan;
pub use crate::mining::blocks::rewards::BlockPart;
pub use crate::mining::blocks::view::{Block, BlockStatus};
pub use crate::mining::blocks::weights::FrozenWeights;
pub use crate::mining::blocks::{
    BlockDelays, BlockOutcomes, DELAY_BLOCKS_MAX, DELAY_CLASSES, RecentEffort, delay_class,
};
pub use crate::mining::network::view::NetworkSample;
pub use crate::mining::series::view::{SPANS_MAX, SeriesQuery, Span};
pub use crate::mining::shares::view::Totals;
pub use crate::mining::strays::ownership::{StrayScheme, WeightsSource};
pub use crate::mining::strays::repayment::AdoptedPart;
pub use crate::mining::strays::view::{StrayBlock, StrayCounts};
pub use crate::mining::tokens::view::{Admission, Token, TokenError, TokenPolicy, TokenRule};
pub use crate::mining::window::view::WindowEntry;
pub use crate::mining::workers::Worker;
pub use crate::payments::actions::{OperatorAction, PayoutStop};
pub use crate::payments::closure::{Closure, Outstanding};
pub use crate::payments::funds::pool_fees::PoolFees;
pub use crate::payments::miner_settings::view::{Hold, MinerSettings};
pub use crate::payments::payouts::origins::{Move, Origin};
pub use crate::payments::payouts::outline::{PayeeSums, PayoutOutline};
pub use crate::payments::payouts::request::by_owner::{RequestBlocker, RequestTerms};
pub use crate::payments::payouts::view::{Payout, PayoutStatus, Variant};
pub use crate::payments::payouts::wallet_history::WalletHistory;
pub use crate::payments::stops::Stop;
pub use crate::people::groups::view::UserWorker;
pub use crate::storage::names::entry_kind_name;
pub use crate::storage::names::{reject_reason_name, scheme_name};
pub use crate::storage::reader::{LedgerView, Result};
pub use raftpool_proto::command::{WalletFunding, WalletStart};
pub use raftpool_proto::ledger::EntryKind;
pub use raftpool_proto::ledger::audit::Change;
pub use raftpool_proto::ledger::{
    Acknowledgement, Approval, Ban, Contact, ContactState, Credential, FollowedAddress, Invitation,
    Lock, NetworkFees, NodeInvitation, NodeInvitationAudit, Notification, NotificationSettings,
    NotificationState, Outbox, Passkey, PreferencesChanged, Report, Undone, User, UserAction,
    UserManaged, UserTotals, WaitingMove,
};
