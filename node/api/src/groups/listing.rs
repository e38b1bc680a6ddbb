//! Paginates an account's workers across all its addresses.

use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, User, UserWorker};
use raftpool_ledger::worker_state::Presence;

use super::roster::{WORKERS_READ_MAX, addresses_of, group_of};
use crate::dto::Page;
use crate::dto::group::AccountWorker;
use crate::dto::word::Words;
use crate::dto::worker::{OfflineAfter, WorkerHealth};
use crate::parameters::shared::ByName;
use crate::parameters::{Address, takes};

const WORKERS_AT_ONCE: usize = 500;

takes! {
    /// Which of an account's workers.
    WorkersWanted {
        /// Return only workers in this group; 0 selects workers that are not in any group.
        group: Option<u64>,
        /// Return only workers of this address.
        address: Option<Address>,
        /// Return only workers whose name or private name contains this text (case-insensitive).
        search: Option<String>,
        /// Return only workers in this state. By default, all workers that are not hidden are
        /// returned.
        only: Option<Sort>,
        ..page: ByName
    }
}

/// The state by which workers are filtered. Every worker is in exactly one.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Sort {
    Active,
    Offline,
    Cleared,
}

impl Words for Sort {
    const NAME: &'static str = "WorkerSort";
    const ABOUT: &'static str = "Whether a worker is online, offline or hidden.";

    fn all() -> impl Iterator<Item = Self> {
        [Self::Active, Self::Offline, Self::Cleared].into_iter()
    }

    fn word(self) -> &'static str {
        match self {
            Self::Active => "active",
            Self::Offline => "offline",
            Self::Cleared => "cleared",
        }
    }
}

impl WorkersWanted {
    /// Returns a page of matching workers. If the scan limit is reached, the page may be short or
    /// empty and still have a cursor.
    pub(super) fn find(
        &self,
        view: &LedgerView<'_>,
        user: &User,
        now_ms: u64,
        offline: OfflineAfter,
    ) -> Result<Page<AccountWorker>, StateError> {
        let now_ms = now_ms.max(view.time_ms()?);
        let search = self.search.as_deref().map(|text| text.trim().to_lowercase());
        let cursor = self.page.after.as_deref().unwrap_or_default();
        let (first, behind) = cursor.split_once('/').unwrap_or((cursor, ""));
        let (mut items, mut looked_at) = (Vec::new(), 0);
        let mut last = (first, behind.to_owned());
        let addresses = addresses_of(view, user, self.address.as_deref()).into_iter();
        for address in addresses.filter(|address| *address >= first) {
            let mut has_more = true;
            while has_more {
                let after = (last.0 == address).then_some(last.1.as_str());
                let workers = view.user_workers(user, address, after, WORKERS_AT_ONCE)?;
                has_more = workers.len() == WORKERS_AT_ONCE;
                for seen in workers {
                    let presence = view.presence(address, &seen.worker, now_ms, offline)?;
                    let fits = self.fits(&seen, search.as_deref(), &presence);
                    if (fits && items.len() == self.page.limit) || looked_at == WORKERS_READ_MAX {
                        return Ok(Page::up_to(items, Some(format!("{}/{}", last.0, last.1))));
                    }
                    looked_at += 1;
                    last = (address, seen.worker.name.clone());
                    if fits {
                        items.push(AccountWorker {
                            address: address.to_owned(),
                            health: WorkerHealth::read(
                                view,
                                address,
                                seen.worker,
                                now_ms,
                                offline,
                            )?,
                            private_name: seen.name,
                            group: seen.group_id,
                            is_placed: seen.is_placed,
                            is_cleared: seen.is_cleared,
                        });
                    }
                }
            }
        }
        Ok(Page::up_to(items, None))
    }

    fn fits(&self, seen: &UserWorker, search: Option<&str>, presence: &Presence) -> bool {
        let sort = match (seen.is_cleared, *presence == Presence::Online) {
            (true, _) => Sort::Cleared,
            (false, true) => Sort::Active,
            (false, false) => Sort::Offline,
        };
        let mut names = seen.name.iter().chain([&seen.worker.name]);
        self.only.map_or(!seen.is_cleared, |only| only == sort)
            && self.group.is_none_or(|group| group == group_of(seen))
            && search.is_none_or(|text| names.any(|name| name.to_lowercase().contains(text)))
    }
}
