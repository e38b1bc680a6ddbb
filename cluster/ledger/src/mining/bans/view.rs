//! Queries for bans.

use std::net::IpAddr;

use raftpool_proto::ledger::Ban;

use super::{BanTarget, IpNetwork};
use crate::mining::password_names::{Whole, WholeName};
use crate::storage::key::{self, Range};
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::count;

/// A ban of every worker of an address, or of every miner in a network.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BroadBan {
    pub target: BanTarget,
    pub reason: String,
    /// Ledger time at which the ban began.
    pub since_ms: u64,
    pub until_ms: u64,
    pub author: String,
}

/// Expired bans are ignored, whether or not they have been removed.
///
/// Ledger time does not advance without proposals, so callers also pass the current time, and the
/// later of the two is used.
impl LedgerView<'_> {
    /// Returns the ban that applies to a worker at `now_ms`: its own or its address's, whichever
    /// expires later.
    pub fn ban(&self, address: &str, worker: &str, now_ms: u64) -> Result<Option<Ban>> {
        let address_ban = self.broad_ban(&BanTarget::Address(address.to_owned()), now_ms)?;
        let address_ban = address_ban.map(|ban| Ban {
            miner: address.to_owned(),
            worker: worker.to_owned(),
            network: String::new(),
            reason: ban.reason,
            since_ms: ban.since_ms,
            until_ms: ban.until_ms,
            author: ban.author,
            name_number: 0,
        });
        let own = self.worker_ban(address, worker, now_ms)?;
        Ok(own.into_iter().chain(address_ban).max_by_key(|ban| ban.until_ms))
    }

    /// Returns the active ban of exactly this address or network.
    pub fn broad_ban(&self, target: &BanTarget, now_ms: u64) -> Result<Option<BroadBan>> {
        let Some(ban) = self.load(target.key())? else {
            return Ok(None);
        };
        let is_active = ban.until_ms > self.time_ms()?.max(now_ms);
        is_active.then(|| read_broad_ban(ban)).transpose()
    }

    /// Returns the last to expire of the active network bans that cover `ip`.
    pub fn network_ban(&self, ip: IpAddr, now_ms: u64) -> Result<Option<BroadBan>> {
        // Fast path: this runs on every login, and most pools have no broad bans.
        if self.load(key::bans_head())?.unwrap_or_default().broad_count == 0 {
            return Ok(None);
        }
        let mut bans = Vec::new();
        for network in IpNetwork::containing(ip) {
            bans.extend(self.broad_ban(&BanTarget::Network(network), now_ms)?);
        }
        Ok(bans.into_iter().max_by_key(|ban| ban.until_ms))
    }

    /// Returns all active broad bans, addresses first.
    pub fn broad_bans(&self, now_ms: u64) -> Result<Vec<BroadBan>> {
        let time_ms = self.time_ms()?.max(now_ms);
        let mut bans = self.stored_broad_bans()?;
        bans.retain(|ban| ban.until_ms > time_ms);
        Ok(bans)
    }

    /// Returns all broad bans, including expired ones.
    pub(super) fn stored_broad_bans(&self) -> Result<Vec<BroadBan>> {
        self.page(key::broad_bans(), usize::MAX, |_, ban| read_broad_ban(ban))
    }

    /// Returns the active ban of the worker with a public name, ignoring broad bans.
    pub fn worker_ban(&self, address: &str, worker: &str, now_ms: u64) -> Result<Option<Ban>> {
        let name = WholeName::new(self.whole_name(address, worker)?.into());
        let ban = self.worker_ban_by_whole_name(address, &name, now_ms)?;
        Ok(ban.filter(|ban| ban.worker == worker))
    }

    /// Like [`Self::worker_ban`], for a name from a login. The ban has the public name.
    pub fn worker_ban_by_whole_name(
        &self,
        address: &str,
        name: &WholeName,
        now_ms: u64,
    ) -> Result<Option<Ban>> {
        let time_ms = self.time_ms()?.max(now_ms);
        let ban = self.load(key::ban(address, name.expose()))?;
        ban.filter(|ban| ban.until_ms > time_ms).map(|ban| self.shorten_ban(ban)).transpose()
    }

    /// Returns active worker bans after the worker `after`, grouped by miner and ordered by public
    /// name.
    pub fn bans(&self, after: Option<(&str, &str)>, limit: usize, now_ms: u64) -> Result<Vec<Ban>> {
        let start = after.map(|(address, _)| (address, ""));
        let mut bans = self.public_bans(key::bans_after(start), now_ms)?;
        if let Some((address, name)) = after {
            bans.retain(|ban| ban.miner != address || ban.worker.as_str() > name);
        }
        bans.truncate(limit);
        Ok(bans)
    }

    /// Returns the active bans of an address's workers, ordered by public name.
    pub fn worker_bans(&self, address: &str, now_ms: u64) -> Result<Vec<Ban>> {
        self.public_bans(key::bans_of(address), now_ms)
    }

    /// Returns all active worker bans, for comparison with logins.
    pub fn bans_with_whole_names(&self, now_ms: u64) -> Result<Whole<Vec<Ban>>> {
        self.active_bans(key::bans_after(None), now_ms).map(Whole::new)
    }

    fn public_bans(&self, range: Range<Ban>, now_ms: u64) -> Result<Vec<Ban>> {
        let stored = self.active_bans(range, now_ms)?;
        let mut bans: Vec<Ban> =
            stored.into_iter().map(|ban| self.shorten_ban(ban)).collect::<Result<_>>()?;
        // A position in the order of the keys would let a reader spell out a hidden name.
        for of_miner in bans.chunk_by_mut(|a, b| a.miner == b.miner) {
            of_miner.sort_unstable_by(|a, b| a.worker.cmp(&b.worker));
        }
        Ok(bans)
    }

    /// The table has at most [`super::BANS_MAX`] rows.
    fn active_bans(&self, range: Range<Ban>, now_ms: u64) -> Result<Vec<Ban>> {
        let time_ms = self.time_ms()?.max(now_ms);
        let mut bans = self.page(range, usize::MAX, |_, ban| Ok(ban))?;
        bans.retain(|ban| ban.until_ms > time_ms);
        Ok(bans)
    }

    /// Returns the number of active worker bans.
    pub fn active_ban_count(&self, now_ms: u64) -> Result<u64> {
        let time_ms = self.time_ms()?.max(now_ms);
        count(self.state, key::ban_ends_after(time_ms))
    }

    /// Returns the log index of the latest command that set or lifted a ban, or 0 if there was
    /// none.
    pub fn bans_changed_index(&self) -> Result<u64> {
        let head = self.load(key::bans_head())?.unwrap_or_default();
        Ok(head.changed_index)
    }
}

fn read_broad_ban(ban: Ban) -> Result<BroadBan> {
    Ok(BroadBan {
        target: BanTarget::read(&ban.miner, &ban.network)?,
        reason: ban.reason,
        since_ms: ban.since_ms,
        until_ms: ban.until_ms,
        author: ban.author,
    })
}
