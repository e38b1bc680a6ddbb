//! Finds addresses, workers and transactions by a part of their text.
//!
//! Names have no index, so a search reads keys in order: those of the addresses, then of the current
//! workers, then of the retired ones. It decodes only records that may match, and one call reads a
//! limited number of keys, whatever the size of the pool.

use std::fmt;
use std::ops::ControlFlow;

use raftpool_proto::ledger as row;

use crate::mining::password_names::{may_be_in_shortened, shortened_name};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{damaged, decode};
use crate::storage::state::Direction;

/// What to find, and how much one call may read.
pub struct NameSearch<'a> {
    pub is_address: &'a dyn Fn(&str) -> bool,
    /// What a worker's public name must contain, in lower case.
    pub worker_text: &'a str,
    /// A call ends with the address that takes it to this many keys. At twice as many, it skips that
    /// address's other workers.
    pub keys_max: usize,
    pub matches_max: usize,
}

/// An address that matches, or that has matching workers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NameMatch {
    pub address: String,
    /// Public names; empty if the address itself matches.
    pub workers: Vec<String>,
}

/// Where a search continues. It names no worker, because a name may be a password.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NameCursor {
    list: List,
    /// The last address that was read in the list; empty at its start.
    after: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
enum List {
    #[default]
    Addresses,
    Workers,
    RetiredWorkers,
}

/// The lists in the order of a search, each with its prefix in a cursor's text.
const LISTS: [(List, &str); 3] =
    [(List::Addresses, ""), (List::Workers, "workers/"), (List::RetiredWorkers, "retired/")];

impl NameCursor {
    /// Reads the displayed form. Any other text is taken for an address.
    pub fn parse(text: &str) -> Self {
        let read = |&(list, prefix): &(List, &str)| {
            Some(Self { list, after: text.strip_prefix(prefix)?.to_owned() })
        };
        LISTS.iter().rev().find_map(read).unwrap_or_default()
    }
}

impl fmt::Display for NameCursor {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let prefix = LISTS.iter().find(|(list, _)| *list == self.list).map_or("", |it| it.1);
        write!(formatter, "{prefix}{}", self.after)
    }
}

impl LedgerView<'_> {
    /// Returns the matches after `start`, and a cursor unless the search is complete.
    pub fn find_names(
        &self,
        search: &NameSearch<'_>,
        start: NameCursor,
    ) -> Result<(Vec<NameMatch>, Option<NameCursor>)> {
        let first = start.list;
        let may_be_shortened = may_be_in_shortened(search.worker_text);
        let mut scan =
            Scan { search, may_be_shortened, cursor: start, keys: 0, matches: Vec::new() };
        for (list, _) in LISTS.into_iter().filter(|(list, _)| *list >= first) {
            if list != first {
                scan.cursor = NameCursor { list, after: String::new() };
            }
            let after = Some(scan.cursor.after.as_str()).filter(|after| !after.is_empty());
            let miners = key::miners_after(after);
            let workers = key::workers_after_miner(after, list == List::RetiredWorkers);
            let (start, end) =
                if list == List::Addresses { miners.bounds() } else { workers.bounds() };
            let mut flow = Ok(ControlFlow::Continue(()));
            self.state.scan(start, end, Direction::Ascending, &mut |key, value| {
                flow = scan.visit(key, value);
                flow.as_ref().map_or(ControlFlow::Break(()), |flow| *flow)
            })?;
            if flow?.is_break() {
                return Ok((scan.matches, Some(scan.cursor)));
            }
        }
        Ok((scan.matches, None))
    }

    /// Returns up to `limit` transactions whose hash begins with `start`, each with its payout's ID.
    pub fn transactions_under(&self, start: &[u8], limit: usize) -> Result<Vec<([u8; 32], u64)>> {
        self.page(key::variant_owners_under(start), limit, |key, owner| {
            let hash = key::text_after_kind(key).try_into();
            Ok((hash.map_err(|_| damaged("transaction key"))?, owner.number))
        })
    }
}

struct Scan<'a> {
    search: &'a NameSearch<'a>,
    /// Whether a shortened name can match, which only a worker's record shows.
    may_be_shortened: bool,
    cursor: NameCursor,
    keys: usize,
    matches: Vec<NameMatch>,
}

impl Scan<'_> {
    fn visit(&mut self, key: &[u8], value: &[u8]) -> Result<ControlFlow<()>> {
        let is_worker = self.cursor.list != List::Addresses;
        let address =
            if is_worker { key::leading_address(key) } else { Some(key::text_after_kind(key)) };
        let address = as_text(address)?;
        if address != self.cursor.after {
            if self.keys >= self.search.keys_max || self.matches.len() >= self.search.matches_max {
                return Ok(ControlFlow::Break(()));
            }
            address.clone_into(&mut self.cursor.after);
        } else if self.keys >= self.search.keys_max.saturating_mul(2) {
            return Ok(ControlFlow::Break(()));
        }
        self.keys += 1;
        if is_worker {
            self.visit_worker(address, as_text(Some(key::worker_name(key, address)))?, value)?;
        } else if (self.search.is_address)(address) {
            self.matches.push(NameMatch { address: address.to_owned(), workers: Vec::new() });
        }
        Ok(ControlFlow::Continue(()))
    }

    fn visit_worker(&mut self, address: &str, whole_name: &str, value: &[u8]) -> Result<()> {
        let text = self.search.worker_text;
        let is_match = |name: &str| name.to_lowercase().contains(text);
        if !self.may_be_shortened && !is_match(whole_name) {
            return Ok(());
        }
        // The whole name of a hidden worker must not match, because that would confirm a guess.
        let shortened = shortened_name(whole_name, &decode::<row::Worker>(value)?);
        let name = shortened.unwrap_or_else(|| whole_name.to_owned());
        if !is_match(&name) || (self.search.is_address)(address) {
            return Ok(());
        }
        match self.matches.iter_mut().rfind(|it| it.address == address) {
            Some(known) => known.workers.push(name),
            None => {
                self.matches.push(NameMatch { address: address.to_owned(), workers: vec![name] })
            }
        }
        Ok(())
    }
}

fn as_text(part: Option<&[u8]>) -> Result<&str> {
    part.and_then(|part| str::from_utf8(part).ok()).ok_or_else(|| damaged("name in a key"))
}
