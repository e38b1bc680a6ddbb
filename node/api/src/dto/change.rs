//! What was changed by hand, by whom, and why.

use raftpool_ledger::StateError;
use raftpool_ledger::operators::role_name;
use raftpool_ledger::view::{self, Audit, LedgerView, UserAction, account_name};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::admin::AdminSettings;
use super::names::{ChangeKind, ChangeName};

/// A change that was made by hand, or by a node that stopped payouts.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ChangeByHand {
    /// Log index of the change.
    pub index: u64,
    /// When it was made.
    pub time_ms: u64,
    /// Who made it.
    pub author: String,
    /// Why.
    pub reason: String,
    /// What was changed.
    pub change: ChangeName,
    /// The payout, address, block or account it is about; null when it is about none.
    pub about: Option<String>,
    /// The whole set of settings that came into force; only where settings were changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub settings: Option<AdminSettings>,
}

impl ChangeByHand {
    /// With the name of the account that it is about, for as long as there is that account.
    pub(crate) fn read(view: &LedgerView<'_>, mut audit: Audit) -> Result<Self, StateError> {
        if let view::Change::UserManaged(managed) = &mut audit.change
            && let Some(user) = view.user(managed.user_id)?
        {
            managed.name = user.name;
        }
        Ok(audit.into())
    }

    /// Whether each word of a search is in its author, kind, subject or reason, in any case.
    pub(crate) fn has_words(&self, search: &str) -> bool {
        let about = self.about.as_deref().unwrap_or_default();
        let text =
            format!("{} {} {about} {}", self.author, self.change, self.reason).to_lowercase();
        search
            .split_whitespace()
            .all(|word| text.contains(&word.to_lowercase()))
    }
}

impl From<Audit> for ChangeByHand {
    fn from(audit: Audit) -> Self {
        Self {
            index: audit.index,
            time_ms: audit.time_ms,
            author: audit.author,
            reason: audit.reason,
            about: about(&audit.change),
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
            view::Change::AddressHeld { is_held: true, .. } => Self::AddressHeld,
            view::Change::AddressHeld { .. } => Self::AddressNotHeld,
            view::Change::PreferencesSet { .. } => Self::PreferencesSet,
            view::Change::Settings(_) => Self::SettingsChanged,
            view::Change::Paused => Self::PayoutsPaused,
            view::Change::Resumed => Self::PayoutsResumed,
            view::Change::TokenMade { .. } => Self::TokenMade,
            view::Change::TokenRevoked { .. } => Self::TokenRevoked,
            view::Change::TokenRequired {
                is_required: true, ..
            } => Self::TokenRequired,
            view::Change::TokenRequired { .. } => Self::TokenNotRequired,
            view::Change::FundsMoved(_) => Self::FundsMoved,
            view::Change::BanLifted { .. } => Self::BanLifted,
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
            },
        }
    }
}

/// What a change is about, in a word.
fn about(change: &view::Change) -> Option<String> {
    use view::Change as C;
    match change {
        C::PayoutApproved { payout_id }
        | C::PayoutRejected { payout_id }
        | C::PayoutAbandoned { payout_id } => Some(format!("payout {payout_id}")),
        C::AddressHeld { miner, .. }
        | C::PreferencesSet { miner, .. }
        | C::TokenMade { miner, .. }
        | C::TokenRevoked { miner, .. }
        | C::TokenRequired { miner, .. }
        | C::BanLifted { miner, .. } => Some(miner.clone()),
        C::StrayAcknowledged { hash, .. } | C::BlockConfirmed { hash, .. } => {
            Some(hex::encode(hash))
        }
        C::FundsMoved(funds) => {
            let (from, to) = (account_name(funds.from()), account_name(funds.to()));
            let moved = format!("{} from {from} to {to}", funds.amount_atomic);
            Some(match funds.miner.as_str() {
                "" => moved,
                miner => format!("{moved} of {miner}"),
            })
        }
        C::WorkerBanned { miner, worker, .. } => Some(format!("{miner}.{worker}")),
        C::UserManaged(managed) => {
            let name = match managed.name.as_str() {
                "" => format!("account {:016x}", managed.user_id),
                name => name.to_owned(),
            };
            Some(match managed.action() {
                UserAction::Created | UserAction::RoleSet => {
                    format!("{name}, role {}", role_name(managed.role()))
                }
                _ => name,
            })
        }
        C::Settings(_) | C::Paused | C::Resumed | C::PayoutsReconciled { .. } => None,
    }
}
