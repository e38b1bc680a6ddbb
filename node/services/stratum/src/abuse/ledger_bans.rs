//! Matches a miner against the ledger's bans of workers, addresses and networks.
//!
//! If several bans match, the one that expires last applies.

use std::collections::HashMap;
use std::net::IpAddr;

use raftpool_ledger::StateError;
use raftpool_ledger::bans::{BanTarget, IpNetwork};
use raftpool_ledger::view::{Ban, BroadBan, LedgerView};

use super::reputation::{BanInfo, Reputation, Scope};

/// Returns the ban that applies to one miner.
pub(crate) fn find(
    view: &LedgerView<'_>,
    reputation: &Reputation,
    now_ms: u64,
) -> Result<Option<BanInfo>, StateError> {
    let address = BanTarget::Address(reputation.address.to_string());
    let own = view.worker_ban_by_whole_name(&reputation.address, &reputation.worker, now_ms)?;
    let broad = [view.broad_ban(&address, now_ms)?, view.network_ban(reputation.source, now_ms)?];
    Ok(longest(own.as_ref(), broad.iter().flatten()))
}

/// All active bans, for checking every connected miner at once.
pub(super) struct LedgerBans {
    workers: HashMap<(String, String), Ban>,
    broad: HashMap<BanTarget, BroadBan>,
}

impl LedgerBans {
    pub(super) fn read(view: &LedgerView<'_>, now_ms: u64) -> Result<Self, StateError> {
        let key = |ban: &Ban| (ban.miner.clone(), ban.worker.clone());
        let workers = view.bans_with_whole_names(now_ms)?.into_exposed().into_iter();
        let broad = view.broad_bans(now_ms)?.into_iter();
        Ok(Self {
            workers: workers.map(|ban| (key(&ban), ban)).collect(),
            broad: broad.map(|ban| (ban.target.clone(), ban)).collect(),
        })
    }

    pub(super) fn of(&self, address: &str, worker: &str, source: IpAddr) -> Option<BanInfo> {
        let own = self.workers.get(&(address.to_owned(), worker.to_owned()));
        if self.broad.is_empty() {
            return longest(own, std::iter::empty());
        }
        let networks = IpNetwork::containing(source).map(BanTarget::Network);
        let targets = networks.chain([BanTarget::Address(address.to_owned())]);
        longest(own, targets.filter_map(|target| self.broad.get(&target)))
    }
}

fn longest<'a>(own: Option<&Ban>, broad: impl Iterator<Item = &'a BroadBan>) -> Option<BanInfo> {
    let stored = |scope, reason: &str, since_ms, until_ms| BanInfo {
        reason: reason.into(),
        since_ms,
        until_ms,
        scope,
        stored_at: Some(0),
    };
    let own = own.map(|ban| stored(Scope::Worker, &ban.reason, ban.since_ms, ban.until_ms));
    let broad = broad.map(|ban| {
        let scope = match ban.target {
            BanTarget::Address(_) => Scope::Address,
            BanTarget::Network(_) => Scope::Network,
        };
        stored(scope, &ban.reason, ban.since_ms, ban.until_ms)
    });
    own.into_iter().chain(broad).max_by_key(|ban| ban.until_ms)
}
