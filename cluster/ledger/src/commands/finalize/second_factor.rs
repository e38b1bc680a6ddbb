//! Stores `operator_second_factor` in a pool for which "auto" meant "optional".

use raftpool_proto::command::SecondFactorRule;
use raftpool_proto::ledger::audit::Change;

use crate::accounting::audits::audit;
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;

/// Keeps existing operators from being locked out. A pool without any gets the safe default.
pub(super) fn keep_optional(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let mut settings = draft.get_or_default(&key::settings())?;
    if draft.coin.id.is_default()
        && settings.operator_second_factor() == SecondFactorRule::Auto
        && draft.get(&key::created_with())?.is_none()
        && !draft.view().operators()?.is_empty()
    {
        settings.set_operator_second_factor(SecondFactorRule::Optional);
        draft.put(key::settings(), &settings);
        audit(draft, "operators' 2FA stays optional", Change::Settings(settings))?;
    }
    Ok(())
}
