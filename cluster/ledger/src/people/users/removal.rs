//! Previews of what ends when a user removes an address or deletes the account.

use raftpool_proto::ledger::{PartOutcome, SecuringEffect, User};

use super::effects::{observe, preview};
use super::{addresses, lifecycle};
use crate::storage::outcome::Rejection;
use crate::storage::reader::{LedgerView, Result as ViewResult};

impl LedgerView<'_> {
    /// Returns what ends with an address of an account, or without one, with the account itself. The
    /// caller must have authenticated the user.
    pub fn preview_removal(
        &self,
        user_id: u64,
        miner: Option<&str>,
        now_ms: u64,
    ) -> ViewResult<Result<Vec<SecuringEffect>, Rejection>> {
        preview(self, user_id, now_ms, |draft, user| {
            let mut effects = observe(draft, user, |draft, user| match miner {
                Some(miner) => addresses::unfollow(draft, user, miner),
                None => {
                    lifecycle::delete_own_account(draft, user)?;
                    *user = User { id: user.id, ..User::default() };
                    Ok(())
                }
            })?;
            effects.retain(|it| it.outcome() == PartOutcome::Removed);
            Ok(effects)
        })
    }
}
