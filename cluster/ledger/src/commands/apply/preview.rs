//! Dry runs of operators' commands.

use prost::Message;
use raftpool_proto::command::command::Body;
use raftpool_proto::command::{Account, Command};

use crate::accounting::spendable::is_own;
use crate::commands::apply::compose;
use crate::people::operators::by_operator;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::state::Overlay;

impl LedgerView<'_> {
    /// Like [`Self::preview`], for the command of a panel session. It assumes a recent login,
    /// because the operator is asked for one only on confirming.
    pub fn preview_by_operator<T>(
        &self,
        session_hash: &[u8],
        now_ms: u64,
        mut body: Body,
        read: impl FnOnce(&LedgerView<'_>) -> Result<T>,
    ) -> Result<std::result::Result<T, Rejection>> {
        let now_ms = now_ms.max(self.time_ms()?);
        let mut state = Overlay::new(self.state);
        let mut author = String::new();
        if let Some((mut operator, _)) = self.authenticate(session_hash, now_ms)? {
            for session in operator.credentials.iter_mut().filter(|it| it.hash == session_hash) {
                session.proved_at_ms = now_ms;
            }
            state.put(key::user(operator.id).into_bytes(), operator.encode_to_vec());
            author = operator.name;
        }
        if let Body::ReleasePayout(release) = &mut body {
            // Previews run in term 0.
            release.term = 0;
        }
        let command = compose(author, now_ms, by_operator(session_hash, body));
        LedgerView::new(&state).preview(&command, read)
    }

    /// Returns what `commands` would take from each of the pool's own accounts, and leave uncovered
    /// in `reconciled`, in atomic units. Returns nothing if one of them would be rejected.
    pub fn preview_charges(&self, commands: &[Command]) -> Result<Vec<(Account, u128)>> {
        let before = self.accounts()?;
        let after = self.preview_all(commands, |view| view.accounts())?.unwrap_or(before);
        Ok(std::iter::zip(before.by_account(), after.by_account())
            .filter(|((_, before), (_, after))| after < before)
            .map(|((account, before), (_, after))| (account, before.abs_diff(after)))
            .filter(|(account, _)| is_own(*account) || *account == Account::Reconciled)
            .collect())
    }
}
