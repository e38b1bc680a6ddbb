//! Hides the miners of a Monero pool that is older than `miners_hidden` (guarantee P20).
//!
//! Such a pool stores the same value as one whose operator wants public lists, so the audit log,
//! which is never pruned, must show that choice.

use std::ops::ControlFlow;

use raftpool_proto::command::Settings;
use raftpool_proto::ledger::audit::Change;

use crate::accounting::audits::audit;
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::each;
use crate::storage::state::Direction;
use crate::storage::version::Rule;

/// The reason with which 0.11.0 stores the unchanged settings if its file asks for public lists.
/// The ledger recognizes the choice by it, so it cannot change.
pub const PUBLIC_MINERS_REASON: &str = "miners_hidden = false was configured";

pub(super) fn hide(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    if draft.view().will_hide_miners()? {
        let settings = Settings { miners_hidden: true, ..draft.get_or_default(&key::settings())? };
        draft.put(key::settings(), &settings);
        audit(draft, "Monero's miners are hidden by default", Change::Settings(settings))?;
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns whether finalizing [`Rule::HiddenByDefault`] will hide this coin's miners.
    pub fn will_hide_miners(&self) -> ViewResult<bool> {
        Ok(!self.has_rule(Rule::HiddenByDefault)?
            && self.is_monero()?
            && self.settings()?.is_some_and(|settings| !settings.miners_hidden)
            && !self.was_added_with_hidden_default()?
            && !self.has_recorded_choice()?)
    }

    /// Returns whether the coin is certainly newer than the setting. The ledger knows only the
    /// version that created the pool, and when the current one was finalized.
    fn was_added_with_hidden_default(&self) -> ViewResult<bool> {
        let created_with = self.load(key::created_with())?.unwrap_or_default().number;
        let finalized = self.finalized_version()?;
        Ok(created_with >= u64::from(Rule::HiddenMiners.version())
            || (Rule::HiddenMiners.applies_at(finalized.version)
                && self.audits(Some(finalized.index), 1)?.is_empty()))
    }

    /// Miners who are public after having been hidden were published on purpose.
    fn has_recorded_choice(&self) -> ViewResult<bool> {
        let mut is_found = false;
        each(self.state, key::audits_below(u64::MAX), Direction::Descending, |_, audit| {
            is_found = matches!(&audit.change, Some(Change::Settings(settings))
                if settings.miners_hidden || audit.reason == PUBLIC_MINERS_REASON);
            Ok(if is_found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) })
        })?;
        Ok(is_found)
    }
}
