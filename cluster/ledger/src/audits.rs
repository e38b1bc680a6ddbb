//! The audit log: a permanent record of the author, time and reason of each manual change.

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
use crate::version::has_security_rules;

/// Records a change in the audit log.
pub(crate) fn audit(draft: &mut Draft<'_>, reason: &str, change: Row) -> Result<()> {
    let index = draft.entry.index;
    let mut audit = row::Audit {
        index,
        time_ms: draft.time_ms,
        author: draft.author.to_owned(),
        reason: reason.to_owned(),
        change: Some(change),
        ..row::Audit::default()
    };
    if has_security_rules(draft)? {
        audit.author_id = draft.author_id;
        if let Some(mut first) = draft.get(&key::audit(index))? {
            first.more.push(row::Audit { change: audit.change, ..row::Audit::default() });
            audit = first;
        }
    }
    draft.put(key::audit(index), &audit);
    Ok(())
}

/// An entry of the audit log.
#[derive(Debug, Clone, PartialEq)]
pub struct Audit {
    /// Log index of the command.
    pub index: u64,
    /// Ledger time.
    pub time_ms: u64,
    pub author: String,
    /// ID of the author's account, which distinguishes it from later accounts with the same name.
    pub author_id: Option<u64>,
    pub reason: String,
    pub change: Change,
    /// Further changes by the same command.
    pub more: Vec<Change>,
}

/// A manual change.
#[derive(Debug, Clone, PartialEq)]
pub enum Change {
    /// The new settings.
    Settings(Box<Settings>),
    Branding(row::BrandingChanged),
    /// An invitation for a node was created or redeemed.
    NodeInvitation(row::NodeInvitationAudit),
    Paused,
    Resumed,
    TokenCreated {
        miner: String,
        label: String,
    },
    TokenRevoked {
        miner: String,
        label: String,
    },
    /// The token requirement of an address was set or cleared.
    TokenRequired {
        miner: String,
        is_required: bool,
    },
    FundsMoved(Box<MoveFunds>),
    /// Opening balances were credited or taken back.
    BalancesImported(row::BalancesImported),
    /// The price was set, accepted or cleared.
    PriceSet(SetPrice),
    /// Ledger time was set back.
    TimeRewound {
        by_ms: u64,
    },
    /// A manual transfer was reversed.
    MoveReversed {
        /// Log index of the original transfer.
        index: u64,
        original: Box<MoveFunds>,
    },
    /// A stray block was recorded as a found block.
    BlockAdopted {
        hash: [u8; 32],
        /// Reward paid by the chain.
        amount_atomic: u64,
    },
    /// An operator discarded a block that could not be settled.
    BlockDiscarded {
        hash: [u8; 32],
    },
    /// A payout was approved for signing.
    PayoutApproved {
        payout_id: u64,
    },
    /// A payout was cancelled and payouts were paused.
    PayoutRejected {
        payout_id: u64,
    },
    /// A sale, a destination or a payment gateway was changed.
    Gateway {
        /// Name of the command.
        action: String,
        /// Description of the change.
        summary: String,
    },
    /// All or part of a reconciliation with the chain was recorded.
    PayoutsReconciled {
        /// Whether the reconciliation ended, so that payouts may be resumed.
        is_complete: bool,
    },
    /// A signed payout was abandoned.
    PayoutAbandoned {
        payout_id: u64,
    },
    /// An operator cancelled an unsigned payout.
    PayoutReleased {
        payout_id: u64,
    },
    /// A payout hold was placed on an address or lifted.
    AddressHeld {
        miner: String,
        is_held: bool,
    },
    PreferencesSet {
        miner: String,
        /// Minimum balance for a payout; 0 means the pool's threshold.
        threshold_atomic: u64,
        /// Scheme for shares that specify none; unspecified means the pool's default.
        scheme: Scheme,
    },
    /// A user was created or changed.
    UserManaged(row::UserManaged),
    /// A worker was banned by an operator.
    WorkerBanned {
        miner: String,
        worker: String,
        until_ms: u64,
    },
    /// An address or a network was banned.
    BroadBanImposed {
        target: BanTarget,
        until_ms: u64,
    },
    /// The ban of an address or a network was lifted.
    BroadBanLifted {
        target: BanTarget,
    },
    /// A worker's ban was lifted.
    BanLifted {
        miner: String,
        worker: String,
    },
    /// A block was settled because an operator confirmed its reward.
    BlockConfirmed {
        hash: [u8; 32],
        amount_atomic: u64,
    },
    /// An operator acknowledged a stray block.
    StrayAcknowledged {
        hash: [u8; 32],
        /// Reward paid by the chain.
        amount_atomic: u64,
    },
}

impl LedgerView<'_> {
    /// Returns audit entries below log index `before`, newest first.
    pub fn audits(&self, before: Option<u64>, limit: usize) -> Result<Vec<Audit>> {
        let range = key::audits_below(before.unwrap_or(u64::MAX));
        self.page_rev(range, limit, |_, audit| {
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

    /// Returns the settings in effect before log index `index`, if they were set within the
    /// preceding `changes_max` audit entries.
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

    /// Returns the ledger time of the first settings, with which the pool was created. A restore
    /// preserves it.
    pub fn created_at_ms(&self) -> Result<Option<u64>> {
        let (mut first, all) = (None, key::audits_below(u64::MAX));
        each(self.state, all, Direction::Ascending, |_, audit| {
            first = Some(audit.time_ms);
            Ok(ControlFlow::Break(()))
        })?;
        Ok(first)
    }

    /// Returns the settings in effect at `time_ms` according to the audit log. Changes within the
    /// same millisecond cannot be distinguished.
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

fn read(change: Row) -> Result<Change> {
    Ok(match change {
        Row::Settings(settings) => Change::Settings(Box::new(settings)),
        Row::BrandingChanged(change) => Change::Branding(change),
        Row::NodeInvitation(invitation) => Change::NodeInvitation(invitation),
        Row::Paused(true) => Change::Paused,
        Row::Paused(false) => Change::Resumed,
        Row::TokenMade(created) => {
            Change::TokenCreated { miner: created.miner, label: created.label }
        }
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
