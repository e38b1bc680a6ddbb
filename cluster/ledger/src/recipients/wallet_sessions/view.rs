//! Queries for the sessions and settings of address owners.

use raftpool_proto::ledger as row;

use crate::recipients::wallet_sessions::expires_at_ms;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{hash, text};

impl LedgerView<'_> {
    /// Returns the expiry time of an address's open session with this hash, or `None` if there is
    /// none.
    pub fn owner_session_expires_at_ms(
        &self,
        miner: &str,
        session_hash: &[u8; 32],
        now_ms: u64,
    ) -> Result<Option<u64>> {
        let owner = self.load(key::owner(miner))?.unwrap_or_default();
        Ok(expires_at_ms(&owner, session_hash, now_ms))
    }

    /// Returns the hashes of an address's open sessions.
    pub fn open_owner_sessions(&self, miner: &str, now_ms: u64) -> Result<Vec<[u8; 32]>> {
        let owner = self.load(key::owner(miner))?.unwrap_or_default();
        let is_open = |known: &&row::OwnerSession| !known.is_closed && known.expires_at_ms > now_ms;
        let open = owner.sessions.iter().filter(is_open);
        open.map(|session| hash(&session.hash)).collect()
    }

    /// Returns whether an address is omitted from lists of miners and block finders.
    pub fn is_hidden(&self, miner: &str) -> Result<bool> {
        Ok(self.are_miners_hidden()? || self.is_hidden_by_owner(miner)?)
    }

    /// Returns whether the pool hides all miners of this coin.
    pub fn are_miners_hidden(&self) -> Result<bool> {
        Ok(self.settings()?.is_some_and(|settings| settings.miners_hidden))
    }

    /// Returns whether the owner of an address chose to hide it, whatever the pool's setting is.
    pub fn is_hidden_by_owner(&self, miner: &str) -> Result<bool> {
        let owner = self.load(key::owner(miner))?;
        Ok(owner.is_some_and(|owner| owner.is_hidden))
    }

    /// Returns the owner's label for a worker.
    pub fn worker_label(&self, miner: &str, worker: &str) -> Result<Option<String>> {
        let label = self.load(key::label(miner, &self.whole_name(miner, worker)?))?;
        Ok(label.map(|label| label.label))
    }

    /// Returns the `(worker, label)` pairs of an address, ordered by worker name.
    pub fn worker_labels(&self, miner: &str, limit: usize) -> Result<Vec<(String, String)>> {
        let mut labels = self.page(key::labels_of(miner), limit, |key, label| {
            Ok((text(key::worker_name(key, miner))?, label.label))
        })?;
        for (worker, _) in &mut labels {
            self.shorten_name(miner, worker)?;
        }
        labels.sort_unstable();
        Ok(labels)
    }
}
