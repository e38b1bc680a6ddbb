//! Audit log entries.

use raftpool_ledger::StateError;
use raftpool_ledger::view::{Audit, Change, LedgerView};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::description::describe;
use crate::foundation::admin::{Undone, title};
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::ChangeName;
use crate::settings::types::AdminSettings;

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
    /// The type of change in words, such as "Hold placed".
    pub title: String,
    /// The address of the miner whom the change concerns; absent if there is none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// What changed, one fact per line, such as "Scheme: from pool default to Solo". The wording
    /// is for people, and may change.
    pub details: Vec<String>,
    /// For a move of funds that was reversed, the log index of the reversal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversed_at_index: Option<u64>,
    /// What the whole command meant for payments; absent if it concerned none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub undone: Option<Undone>,
    /// The complete settings that took effect; present only for a settings change.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub settings: Option<AdminSettings>,
}

impl ChangeByHand {
    /// Returns one row per change made by a command, last change first.
    pub(crate) fn rows(view: &LedgerView<'_>, audit: &Audit) -> Result<Vec<Self>, StateError> {
        let changes = std::iter::once(&audit.change).chain(&audit.more);
        changes.rev().map(|change| Self::read(view, audit, change)).collect()
    }

    /// Returns the row of one of a command's changes.
    pub(crate) fn read(
        view: &LedgerView<'_>,
        audit: &Audit,
        change: &Change,
    ) -> Result<Self, StateError> {
        let description = describe(view, audit, change)?;
        Ok(Self {
            index: audit.index,
            time_ms: audit.time_ms,
            author: audit.author.clone(),
            author_id: audit.author_id.map(|id| format!("{id:016x}")),
            amount_atomic: description.amount_atomic.map(Decimal::from),
            reason: audit.reason.clone(),
            change: description.kind.into(),
            title: title(description.kind).to_owned(),
            address: description.address,
            details: description.details,
            reversed_at_index: view.reversal_of(audit.index)?,
            undone: audit.undone.map(Undone::from),
            settings: match change {
                Change::Settings(settings) => Some(settings.clone().into()),
                _ => None,
            },
        })
    }

    /// Returns whether every search term occurs in the entry as it is displayed, or in its type,
    /// ignoring case. A shortened address counts as its two ends.
    pub(crate) fn matches_search(&self, search: &str) -> bool {
        let reversed = if self.reversed_at_index.is_some() { "reversed" } else { "" };
        let text: [&str; 7] = [
            &self.author,
            &self.title,
            self.address.as_deref().unwrap_or_default(),
            &self.details.join(" "),
            reversed,
            &self.reason,
            self.change.as_str(),
        ];
        let text = text.join(" ").to_lowercase();
        let search = search.to_lowercase().replace("...", " ").replace('…', " ");
        search.split_whitespace().all(|term| text.contains(term))
    }
}
