//! Listing and lifting the bans that apply only on this node.

use std::collections::HashSet;

use super::bans::{Bans, WORKER};
use super::reputation::BanInfo;

/// A worker's ban that is not in the ledger (yet), for lack of a quorum or of space.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LocalBan {
    /// The miner's address.
    pub address: String,
    pub worker: String,
    pub reason: String,
    /// Expiry time, in milliseconds since the Unix epoch.
    pub until_ms: u64,
}

impl Bans {
    /// Returns the bans that apply only on this node.
    pub(crate) fn local(&self) -> Vec<LocalBan> {
        let now_ms = self.clock.now_ms();
        let mut seen = HashSet::new();
        self.reputations
            .all()
            .into_iter()
            .filter_map(|reputation| {
                let banned = reputation.banned()?;
                let is_local = banned.stored_at.is_none() && banned.until_ms > now_ms;
                let key = (reputation.address.clone(), reputation.worker.expose().clone());
                (is_local && seen.insert(key)).then(|| LocalBan {
                    address: reputation.address.to_string(),
                    worker: reputation.public_name(),
                    reason: banned.reason.to_string(),
                    until_ms: banned.until_ms,
                })
            })
            .collect()
    }

    /// Lifts a local ban and returns whether it existed.
    pub(crate) fn lift(&self, address: &str, worker: &str) -> bool {
        let mut reputations = self.reputations.all();
        reputations.retain(|one| *one.address == *address && one.public_name() == worker);
        let is_local = |banned: BanInfo| banned.stored_at.is_none();
        reputations.retain(|one| one.banned().is_some_and(is_local));
        for reputation in &reputations {
            reputation.replace_ban(None);
        }
        let is_lifted = !reputations.is_empty();
        if is_lifted {
            tracing::info!(miner = address, worker, "local ban lifted");
            self.metrics.abuse.bans_lifted.of(WORKER).inc();
        }
        is_lifted
    }
}
