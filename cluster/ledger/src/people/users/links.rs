//! Read-only links that are limited to one group or address.

use raftpool_proto::command::{CredentialKind, NewCredential};
use raftpool_proto::ledger::User;

use crate::accounting::check::require;
use crate::accounting::draft::Draft;
use crate::people::groups::view::group_position;
use crate::recipients::user_records::following::check_followed;
use crate::storage::error::CommandError;
use crate::storage::version::Rule;

pub(super) fn check_limit(
    draft: &Draft<'_>,
    user: &User,
    new: &NewCredential,
) -> Result<(), CommandError> {
    let Some(limit) = &new.limit else {
        return Ok(());
    };
    let problem = "is unavailable until the pool's upgrade is finalized";
    require(draft.has_rule(Rule::LimitedLinks)?, "limit", problem)?;
    require(new.kind() == CredentialKind::ReadLink, "limit", "applies only to a link")?;
    if limit.group_id == 0 {
        check_followed(user, &limit.miner)?;
    } else {
        require(limit.miner.is_empty(), "limit", "must be either a group or an address")?;
        group_position(&draft.view().groups(user.id)?, limit.group_id)?;
    }
    Ok(())
}
