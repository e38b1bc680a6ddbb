//! Delays an operator's first 2FA method (guarantee P13).

use raftpool_base::time::HOUR_MS;
use raftpool_proto::command::by_user::Change;
use raftpool_proto::command::{NotificationEvent, Role, SecurityEvent};
use raftpool_proto::ledger::User;

use super::has_second_factor;
use crate::accounting::draft::Draft;
use crate::recipients::outbox::kinds::security_payload;
use crate::recipients::outbox::notify_operators;
use crate::recipients::policy::DELAY_MS;
use crate::storage::error::CommandError;
use crate::storage::version::Rule;

/// Time after its creation during which an operator account can add its first 2FA method without a
/// delay.
const ENROLMENT_MS: u64 = HOUR_MS;

/// A password is enough to add a first 2FA method, so the other operators get time to react before
/// that method unlocks the panel. The caller must save the user.
pub(crate) fn delay_first_factor(
    draft: &mut Draft<'_>,
    user: &mut User,
    change: &Change,
) -> Result<(), CommandError> {
    let is_delayed = matches!(change, Change::SetTotp(_) | Change::AddPasskey(_))
        && user.role() != Role::None
        && !has_second_factor(user)
        && draft.time_ms.saturating_sub(user.registered_at_ms) >= ENROLMENT_MS
        && draft.has_rule(Rule::OperatorFactorDelay)?;
    if !is_delayed {
        return Ok(());
    }
    user.factor_counts_from_ms = draft.time_ms.saturating_add(DELAY_MS);
    let event = NotificationEvent {
        name: user.name.clone(),
        effective_at_ms: user.factor_counts_from_ms,
        ..security_payload(SecurityEvent::OperatorFactorAdded)
    };
    notify_operators(draft, &event)
}
