//! What was changed by hand: who, when and why, kept for ever beside the state that it changed.

use std::ops::ControlFlow;

use raftpool_proto::ledger as row;
use row::audit::Change as Row;

use crate::bans::BanTarget;
use crate::command::{MoveFunds, Scheme, SetPrice, Settings};
use crate::draft::Draft;
use crate::key;
use crate::reader::{LedgerView, Result};
use crate::record::{damaged, each, hash};
use crate::state::Direction;
use crate::version::has_security;

/// Keeps who changed what, and why, beside the state it changed.
pub(crate) fn audit(books: &mut Draft<'_>, reason: &str, change: Row) -> Result<()> {
    let index = books.entry.index;
    let mut audit = row::Audit {
        index,
        time_ms: books.time_ms,
        author: books.author.to_owned(),
        reason: reason.to_owned(),
        change: Some(change),
        ..row::Audit::default()
    };
    if has_security(books)? {
        audit.author_id = books.author_id;
        if let Some(mut first) = books.get(&key::audit(index))? {
            first.more.push(row::Audit { change: audit.change, ..row::Audit::default() });
            audit = first;
        }
    }
    books.put(key::audit(index), &audit);
    Ok(())
}

/// A change that somebody made by hand.
#[derive(Debug, Clone, PartialEq)]
pub struct Audit {
    /// Index of its log entry.
    pub index: u64,
    /// Ledger time.
    pub time_ms: u64,
    /// Who made it.
    pub author: String,
    /// The id of the author's account, which no later account of that name has.
    pub author_id: Option<u64>,
    /// Why.
    pub reason: String,
    /// What.
    pub change: Change,
    /// What else the same command changed.
    pub more: Vec<Change>,
}

/// What was changed by hand.
#[derive(Debug, Clone, PartialEq)]
pub enum Change {
    /// The settings, as they were from then on.
    Settings(Box<Settings>),
    /// The branding was changed.
    Branding(row::BrandingChanged),
    /// Payouts were paused.
    Paused,
    /// Payouts were resumed.
    Resumed,
    /// A token was made.
    TokenMade {
        /// For which address.
        miner: String,
        /// What it is for.
        label: String,
    },
    /// A token was revoked.
    TokenRevoked {
        /// Of which address.
        miner: String,
        /// What it was for.
        label: String,
    },
    /// It was set whether an address requires a token.
    TokenRequired {
        /// Which address.
        miner: String,
        /// Whether it does.
        is_required: bool,
    },
    /// Money was moved between accounts.
    FundsMoved(Box<MoveFunds>),
    /// Opening balances were credited or taken back.
    BalancesImported(row::BalancesImported),
    /// The price was set, accepted or cleared.
    PriceSet(SetPrice),
    /// The ledger's time was set back.
    TimeRewound {
        /// By how much.
        by_ms: u64,
    },
    /// A move was undone.
    MoveReversed {
        /// Log index of the move.
        index: u64,
        /// The move.
        original: Box<MoveFunds>,
    },
    /// A stray block was recorded as a found one.
    BlockAdopted {
        /// Its hash.
        hash: [u8; 32],
        /// What the chain paid for it.
        amount_atomic: u64,
    },
    /// An operator discarded a block that could not be settled.
    BlockDiscarded {
        /// Its hash.
        hash: [u8; 32],
    },
    /// A payout may be signed.
    PayoutApproved {
        /// Which.
        payout_id: u64,
    },
    /// A payout was undone and payouts were paused.
    PayoutRejected {
        /// Which.
        payout_id: u64,
    },
    /// A sale, a destination or a payment gateway was changed.
    Gateway {
        /// The name of the command.
        action: String,
        /// What it did.
        summary: String,
    },
    /// A reconciliation with the chain was booked, or a part of it.
    PayoutsReconciled {
        /// Whether payouts may be resumed since then.
        is_complete: bool,
    },
    /// A signed payout was given up.
    PayoutAbandoned {
        /// Which.
        payout_id: u64,
    },
    /// An operator undid an unsigned payout.
    PayoutReleased {
        /// Which.
        payout_id: u64,
    },
    /// It was set whether an address is paid.
    AddressHeld {
        /// Which address.
        miner: String,
        /// Whether it is held.
        is_held: bool,
    },
    /// A miner's preferences were set.
    PreferencesSet {
        /// Whose.
        miner: String,
        /// The smallest balance that is paid out; 0: the pool's.
        threshold_atomic: u64,
        /// Scheme of shares that name none; unspecified: the pool's default.
        scheme: Scheme,
    },
    /// A user was made or changed.
    UserManaged(row::UserManaged),
    /// A worker was banned by an operator.
    WorkerBanned {
        /// The miner's address.
        miner: String,
        /// The worker's name.
        worker: String,
        /// When the ban is over.
        until_ms: u64,
    },
    /// An address or a network was banned.
    BroadBanImposed {
        /// Which.
        target: BanTarget,
        /// When the ban expires.
        until_ms: u64,
    },
    /// The ban of an address or a network was lifted.
    BroadBanLifted {
        /// Which.
        target: BanTarget,
    },
    /// A worker's ban was lifted.
    BanLifted {
        /// The miner's address.
        miner: String,
        /// The worker's name.
        worker: String,
    },
    /// A block was settled because an operator confirmed what the chain paid for it.
    BlockConfirmed {
        /// Which.
        hash: [u8; 32],
        /// What it paid.
        amount_atomic: u64,
    },
    /// A block that the books do not have was looked at.
    StrayAcknowledged {
        /// Its hash.
        hash: [u8; 32],
        /// What the chain paid for it.
        amount_atomic: u64,
    },
}

/// Changes by hand. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// Changes made by hand, newest first, below the log index `before`.
    pub fn audits(&self, before: Option<u64>, limit: usize) -> Result<Vec<Audit>> {
        let range = key::audits_below(before.unwrap_or(u64::MAX));
        self.page_back(range, limit, |_, audit| {
            let change = |change: Option<Row>| read(change.ok_or_else(|| damaged("audit"))?);
            let more = audit.more.into_iter().map(|further| change(further.change));
            Ok(Audit {
                author_id: (audit.author_id > 0).then_some(audit.author_id),
                more: more.collect::<Result<_>>()?,
                index: audit.index,
                time_ms: audit.time_ms,
                author: audit.author,
                reason: audit.reason,
                change: change(audit.change)?,
            })
        })
    }

    /// The settings that were in force before a log index, if they were set within the last
    /// `changes_max` changes before it.
    pub fn settings_before(&self, index: u64, changes_max: usize) -> Result<Option<Settings>> {
        let (mut found, mut count, range) = (None, 0, key::audits_below(index));
        each(self.state, range, Direction::Descending, |_, audit| {
            count += 1;
            if let Some(Row::Settings(settings)) = audit.change {
                found = Some(settings);
            }
            Ok(match found.is_some() || count >= changes_max {
                true => ControlFlow::Break(()),
                false => ControlFlow::Continue(()),
            })
        })?;
        Ok(found)
    }

    /// Ledger time of the first settings, with which the pool was created; a restore keeps it.
    pub fn created_at_ms(&self) -> Result<Option<u64>> {
        let (mut first, all) = (None, key::audits_below(u64::MAX));
        each(self.state, all, Direction::Ascending, |_, audit| {
            first = Some(audit.time_ms);
            Ok(ControlFlow::Break(()))
        })?;
        Ok(first)
    }

    /// The settings that were in force at a ledger time, as far as the changes by hand tell; those of
    /// two changes within the same millisecond cannot be told apart.
    pub fn settings_at(&self, time_ms: u64) -> Result<Option<Settings>> {
        let mut found = None;
        each(
            self.state,
            key::audits_below(u64::MAX),
            Direction::Descending,
            |_, audit| match audit.change {
                Some(Row::Settings(settings)) if audit.time_ms <= time_ms => {
                    found = Some(settings);
                    Ok(ControlFlow::Break(()))
                }
                _ => Ok(ControlFlow::Continue(())),
            },
        )?;
        Ok(found)
    }
}

#[expect(clippy::too_many_lines, reason = "one arm for each kind of change")]
fn read(change: Row) -> Result<Change> {
    Ok(match change {
        Row::Settings(settings) => Change::Settings(Box::new(settings)),
        Row::BrandingChanged(change) => Change::Branding(change),
        Row::Paused(true) => Change::Paused,
        Row::Paused(false) => Change::Resumed,
        Row::TokenMade(made) => Change::TokenMade { miner: made.miner, label: made.label },
        Row::TokenRevoked(revoked) => {
            Change::TokenRevoked { miner: revoked.miner, label: revoked.label }
        }
        Row::TokenRequired(rule) => {
            Change::TokenRequired { miner: rule.miner, is_required: rule.is_required }
        }
        Row::UserManaged(managed) => Change::UserManaged(managed),
        Row::WorkerBanned(ban) => {
            Change::WorkerBanned { miner: ban.miner, worker: ban.worker, until_ms: ban.until_ms }
        }
        Row::BroadBanImposed(ban) => Change::BroadBanImposed {
            target: BanTarget::read(&ban.miner, &ban.network)?,
            until_ms: ban.until_ms,
        },
        Row::BroadBanLifted(lift) => {
            Change::BroadBanLifted { target: BanTarget::read(&lift.miner, &lift.network)? }
        }
        Row::BanLifted(lift) => Change::BanLifted { miner: lift.miner, worker: lift.worker },
        Row::StrayAcknowledged(stray) => Change::StrayAcknowledged {
            hash: hash(&stray.hash)?,
            amount_atomic: stray.amount_atomic,
        },
        Row::BlockConfirmed(block) => {
            Change::BlockConfirmed { hash: hash(&block.hash)?, amount_atomic: block.amount_atomic }
        }
        Row::FundsMoved(funds) => Change::FundsMoved(Box::new(funds)),
        Row::BalancesImported(summary) => Change::BalancesImported(summary),
        Row::PriceSet(change) => Change::PriceSet(change),
        Row::TimeRewound(by_ms) => Change::TimeRewound { by_ms },
        Row::MoveReversed(reversed) => Change::MoveReversed {
            index: reversed.index,
            original: Box::new(reversed.original.unwrap_or_default()),
        },
        Row::BlockAdopted(block) => {
            Change::BlockAdopted { hash: hash(&block.hash)?, amount_atomic: block.amount_atomic }
        }
        Row::BlockDiscarded(block) => Change::BlockDiscarded { hash: hash(&block)? },
        Row::PayoutApproved(payout_id) => Change::PayoutApproved { payout_id },
        Row::PayoutRejected(payout_id) => Change::PayoutRejected { payout_id },
        Row::Gateway(row::GatewayAudit { action, summary }) => Change::Gateway { action, summary },
        Row::PayoutsReconciled(is_complete) => Change::PayoutsReconciled { is_complete },
        Row::PayoutAbandoned(payout_id) => Change::PayoutAbandoned { payout_id },
        Row::PayoutReleased(payout_id) => Change::PayoutReleased { payout_id },
        Row::AddressHeld(hold) => Change::AddressHeld { miner: hold.miner, is_held: hold.is_held },
        Row::PreferencesSet(preferences) => Change::PreferencesSet {
            scheme: preferences.scheme(),
            miner: preferences.miner,
            threshold_atomic: preferences.payout_threshold_atomic,
        },
    })
}
