//! Audit log entries.

use raftpool_ledger::StateError;
use raftpool_ledger::bans::BanTarget;
use raftpool_ledger::command::MoveFunds;
use raftpool_ledger::operators::role_name;
use raftpool_ledger::price::format_price;
use raftpool_ledger::view::{self, Audit, LedgerView, UserAction, account_name};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::admin::types::AdminSettings;
use crate::dto::Decimal;
use crate::dto::enums::{ChangeKind, ChangeName};

/// An audit log entry: a manual change, or a pause of payouts by a node.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeByHand {
    /// Log index of the change.
    pub index: u64,
    /// Time of the change.
    pub time_ms: u64,
    /// Author of the change.
    pub author: String,
    /// ID of the author's account (16 hex digits), which identifies the author even if the name is
    /// reused; absent for the command line, nodes and wallets.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub author_id: Option<String>,
    /// The amount of the payout, block, move or threshold; absent if the change has no amount.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub amount_atomic: Option<Decimal>,
    /// Reason for the change.
    pub reason: String,
    /// The type of change.
    pub change: ChangeName,
    /// The affected payout, address, block or account; null if there is none.
    pub about: Option<String>,
    /// For a move of funds that was reversed, the log index of the reversal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversed_at_index: Option<u64>,
    /// The complete settings that took effect; present only for a settings change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub settings: Option<AdminSettings>,
}

impl ChangeByHand {
    /// Returns one row per change made by a command, last change first.
    pub(crate) fn rows(view: &LedgerView<'_>, mut audit: Audit) -> Result<Vec<Self>, StateError> {
        let mut changes = std::mem::take(&mut audit.more);
        changes.insert(0, audit.change.clone());
        let row = |change| Self::read(view, Audit { change, ..audit.clone() });
        changes.into_iter().rev().map(row).collect()
    }

    /// Converts an audit record, using the affected account's current name if the account still
    /// exists.
    fn read(view: &LedgerView<'_>, mut audit: Audit) -> Result<Self, StateError> {
        if let view::Change::UserManaged(managed) = &mut audit.change
            && let Some(user) = view.user(managed.user_id)?
        {
            managed.name = user.name;
        }
        Ok(Self {
            reversed_at_index: view.reversal_of(audit.index)?,
            amount_atomic: amount(view, &audit.change)?.map(Decimal::from),
            ..audit.into()
        })
    }

    /// Returns whether every search term occurs in the author, kind, subject or reason, ignoring
    /// case.
    pub(crate) fn matches_search(&self, search: &str) -> bool {
        let about = self.about.as_deref().unwrap_or_default();
        let text =
            format!("{} {} {about} {}", self.author, self.change, self.reason).to_lowercase();
        search.split_whitespace().all(|term| text.contains(&term.to_lowercase()))
    }
}

impl From<Audit> for ChangeByHand {
    fn from(audit: Audit) -> Self {
        Self {
            index: audit.index,
            time_ms: audit.time_ms,
            author: audit.author,
            author_id: audit.author_id.map(|id| format!("{id:016x}")),
            amount_atomic: None,
            reason: audit.reason,
            about: about(&audit.change),
            reversed_at_index: None,
            settings: match &audit.change {
                view::Change::Settings(settings) => Some(settings.as_ref().clone().into()),
                _ => None,
            },
            change: ChangeKind::from(&audit.change).into(),
        }
    }
}

impl From<&view::Change> for ChangeKind {
    fn from(change: &view::Change) -> Self {
        match change {
            view::Change::PayoutApproved { .. } => Self::PayoutApproved,
            view::Change::PayoutRejected { .. } => Self::PayoutRejected,
            view::Change::PayoutsReconciled { .. } => Self::PayoutsReconciled,
            view::Change::PayoutAbandoned { .. } => Self::PayoutAbandoned,
            view::Change::PayoutReleased { .. } => Self::PayoutReleased,
            view::Change::AddressHeld { is_held: true, .. } => Self::AddressHeld,
            view::Change::AddressHeld { .. } => Self::AddressNotHeld,
            view::Change::PreferencesSet { .. } => Self::PreferencesSet,
            view::Change::Settings(_) => Self::SettingsChanged,
            view::Change::Branding(_) => Self::BrandingChanged,
            view::Change::NodeInvitation(it) if it.node_id == 0 => Self::NodeInvited,
            view::Change::NodeInvitation(_) => Self::NodeJoined,
            view::Change::Paused => Self::PayoutsPaused,
            view::Change::Resumed => Self::PayoutsResumed,
            view::Change::TokenCreated { .. } => Self::TokenMade,
            view::Change::TokenRevoked { .. } => Self::TokenRevoked,
            view::Change::TokenRequired { is_required: true, .. } => Self::TokenRequired,
            view::Change::TokenRequired { .. } => Self::TokenNotRequired,
            view::Change::FundsMoved(_) => Self::FundsMoved,
            view::Change::MoveReversed { .. } => Self::MoveReversed,
            view::Change::BalancesImported(summary) if summary.is_undone => Self::ImportUndone,
            view::Change::BalancesImported(_) => Self::BalancesImported,
            view::Change::TimeRewound { .. } => Self::TimeRewound,
            view::Change::Gateway { .. } => Self::GatewayChanged,
            view::Change::PriceSet(change) => change.action().into(),
            view::Change::BlockAdopted { .. } => Self::BlockDistributed,
            view::Change::BlockDiscarded { .. } => Self::BlockDiscarded,
            view::Change::BanLifted { .. } | view::Change::BroadBanLifted { .. } => Self::BanLifted,
            view::Change::BroadBanImposed { target, .. } => match target {
                BanTarget::Address(_) => Self::AddressBanned,
                BanTarget::Network(_) => Self::NetworkBanned,
            },
            view::Change::StrayAcknowledged { .. } => Self::BlockAcknowledged,
            view::Change::BlockConfirmed { .. } => Self::BlockConfirmed,
            view::Change::WorkerBanned { .. } => Self::WorkerBanned,
            view::Change::UserManaged(managed) => match managed.action() {
                UserAction::Created => Self::AccountCreated,
                UserAction::RoleSet => Self::RoleSet,
                UserAction::Activated => Self::AccountActivated,
                UserAction::Suspended => Self::AccountSuspended,
                UserAction::Unlocked => Self::AccountUnlocked,
                UserAction::FactorsRemoved => Self::FactorsRemoved,
                UserAction::CredentialsEnded => Self::AccountLoggedOut,
                UserAction::Deleted => Self::AccountDeleted,
                UserAction::PasswordSet => Self::PasswordSet,
                UserAction::PayeeConfirmed => Self::PayeeConfirmed,
                UserAction::FactorsChanged => Self::FactorsChanged,
                UserAction::Invited => Self::OperatorInvited,
                UserAction::InvitationRevoked => Self::InvitationRevoked,
            },
        }
    }
}

fn amount(view: &LedgerView<'_>, change: &view::Change) -> Result<Option<u64>, StateError> {
    use view::Change as C;
    Ok(match change {
        C::PayoutApproved { payout_id }
        | C::PayoutRejected { payout_id }
        | C::PayoutReleased { payout_id }
        | C::PayoutAbandoned { payout_id } => {
            let payout = view.payout(*payout_id)?;
            payout.map(|it| it.payees.iter().map(|payee| payee.debit_atomic).sum())
        }
        C::PreferencesSet { threshold_atomic: atomic, .. }
        | C::StrayAcknowledged { amount_atomic: atomic, .. }
        | C::BlockConfirmed { amount_atomic: atomic, .. }
        | C::BlockAdopted { amount_atomic: atomic, .. } => Some(*atomic),
        C::FundsMoved(funds) | C::MoveReversed { original: funds, .. } => Some(funds.amount_atomic),
        C::BalancesImported(summary) => Some(summary.amount_atomic),
        _ => None,
    })
}

/// Returns a short description of the subject of a change.
fn about(change: &view::Change) -> Option<String> {
    use view::Change as C;
    match change {
        C::PayoutApproved { payout_id }
        | C::PayoutRejected { payout_id }
        | C::PayoutReleased { payout_id }
        | C::PayoutAbandoned { payout_id } => Some(format!("payout {payout_id}")),
        C::AddressHeld { miner, .. }
        | C::PreferencesSet { miner, .. }
        | C::TokenCreated { miner, .. }
        | C::TokenRevoked { miner, .. }
        | C::TokenRequired { miner, .. }
        | C::BanLifted { miner, .. } => Some(miner.clone()),
        C::StrayAcknowledged { hash, .. }
        | C::BlockConfirmed { hash, .. }
        | C::BlockAdopted { hash, .. }
        | C::BlockDiscarded { hash } => Some(hex::encode(hash)),
        C::Branding(change) => Some(crate::branding::types::summary(change)),
        C::FundsMoved(funds) => Some(move_summary(funds)),
        C::NodeInvitation(invitation) => Some(invitation_summary(invitation)),
        C::BalancesImported(summary) => Some(format!("addresses: {}", summary.miners)),
        C::Gateway { summary, .. } => Some(summary.clone()),
        C::PriceSet(change) => change.price.as_ref().map(format_price),
        C::TimeRewound { by_ms } => Some(format!("by {} s", by_ms / 1_000)),
        C::MoveReversed { index, original } => {
            Some(format!("move {index}: {}", move_summary(original)))
        }
        C::BroadBanImposed { target, .. } | C::BroadBanLifted { target } => {
            Some(target.to_string())
        }
        C::WorkerBanned { miner, worker, .. } => Some(format!("{miner}.{worker}")),
        C::UserManaged(managed) => {
            let name = match managed.name.as_str() {
                "" => format!("account {:016x}", managed.user_id),
                name => name.to_owned(),
            };
            Some(match managed.action() {
                UserAction::Created | UserAction::RoleSet | UserAction::Invited => {
                    format!("{name}, role {}", role_name(managed.role()))
                }
                _ => name,
            })
        }
        C::Settings(_) | C::Paused | C::Resumed | C::PayoutsReconciled { .. } => None,
    }
}

fn invitation_summary(invitation: &view::NodeInvitationAudit) -> String {
    let view::NodeInvitationAudit { id, replaces_node_id, node_id, address } = invitation;
    let joined = (*node_id != 0).then(|| format!(", node {node_id} at {address}"));
    let replaces = (*replaces_node_id != 0).then(|| format!(", replaces node {replaces_node_id}"));
    format!("invitation {id}{}{}", joined.unwrap_or_default(), replaces.unwrap_or_default())
}

fn move_summary(funds: &MoveFunds) -> String {
    let (from, to) = (account_name(funds.from()), account_name(funds.to()));
    let move_summary = format!("{} from {from} to {to}", funds.amount_atomic);
    match funds.miner.as_str() {
        "" => move_summary,
        miner => format!("{move_summary} of {miner}"),
    }
}
