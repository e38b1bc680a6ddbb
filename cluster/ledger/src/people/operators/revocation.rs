//! An operator's revocation of a mining token.

use raftpool_proto::command::{RevokeToken, SecurityEvent};

use crate::accounting::draft::Draft;
use crate::mining::tokens::revoke;
use crate::recipients::outbox::kinds::address_security_payload;
use crate::recipients::outbox::notify_user;
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::version::Rule;

/// Revokes a token for an operator, and tells the account that owns the address.
pub(crate) fn revoke_as_operator(
    draft: &mut Draft<'_>,
    command: &RevokeToken,
) -> Result<Outcome, CommandError> {
    let outcome = revoke(draft, command)?;
    if draft.has_rule(Rule::RevokedMiningTokens)?
        && let Some(user) = draft.view().owning_user(&command.miner)?
    {
        let event = SecurityEvent::TokensRevoked;
        let payload = address_security_payload(event, draft.coin.id, &command.miner, None);
        notify_user(draft, &user, payload)?;
    }
    Ok(outcome)
}
