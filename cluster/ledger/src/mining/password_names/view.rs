//! Translates between the whole names in records and the public names in queries.

use raftpool_proto::ledger as row;

use super::{MASK, WholeName, number_in, shortened, shortened_name};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{keys, load_readable};

impl LedgerView<'_> {
    /// Returns the name that anyone may see, or `None` if the worker has no record.
    pub fn public_name(&self, address: &str, name: &WholeName) -> Result<Option<String>> {
        self.recorded_public_name(address, name.expose())
    }

    fn recorded_public_name(&self, address: &str, whole_name: &str) -> Result<Option<String>> {
        for key in [key::worker(address, whole_name), key::retired_worker(address, whole_name)] {
            // Blocks name their workers, and a corrupt worker must not keep one from settling.
            if let Some(worker) = load_readable(self.state, &key)? {
                let shortened = shortened_name(whole_name, &worker);
                return Ok(Some(shortened.unwrap_or_else(|| whole_name.to_owned())));
            } else if self.state.get(key.as_bytes())?.is_some() {
                return Ok(Some(MASK.to_owned()));
            }
        }
        Ok(None)
    }

    /// Replaces a whole name from a record with the public one.
    pub(crate) fn shorten_name(&self, address: &str, name: &mut String) -> Result<()> {
        if let Some(public) = self.recorded_public_name(address, name)? {
            *name = public;
        }
        Ok(())
    }

    /// Replaces the whole name in a ban, whose worker may have no record.
    pub(crate) fn shorten_ban(&self, mut ban: row::Ban) -> Result<row::Ban> {
        match self.recorded_public_name(&ban.miner, &ban.worker)? {
            Some(public) => ban.worker = public,
            None if ban.name_number > 0 => ban.worker = shortened(&ban.worker, ban.name_number),
            None => {}
        }
        Ok(ban)
    }

    /// Returns the whole name that a shortened one stands for. Any other name is unchanged, even a
    /// hidden one, so a name that a visitor or a follower gives needs [`Self::find_worker`].
    pub(crate) fn whole_name(&self, address: &str, name: &str) -> Result<String> {
        let Some(number) = number_in(name) else {
            return Ok(name.to_owned());
        };
        let is_match = |whole: &String| shortened(whole, number) == name;
        let numbered = self.load(key::numbered_name(address, number))?;
        if let Some(whole) = numbered.map(|record| record.name).filter(is_match) {
            return Ok(whole);
        }
        let bans = self.page(key::bans_of(address), usize::MAX, |_, ban| Ok(ban))?;
        let banned = bans.into_iter().filter(|ban| ban.name_number == number);
        Ok(banned.map(|ban| ban.worker).find(is_match).unwrap_or_else(|| name.to_owned()))
    }

    /// Returns the whole name and the record of the worker with a public name. The whole name of a
    /// hidden worker finds nothing, because a match would confirm a guess.
    pub(crate) fn find_worker(
        &self,
        address: &str,
        name: &str,
    ) -> Result<Option<(String, row::Worker)>> {
        let whole = self.whole_name(address, name)?;
        let worker = self.worker_row(address, &whole)?;
        let worker = worker.filter(|it| whole != name || shortened_name(name, it).is_none());
        Ok(worker.map(|worker| (whole, worker)))
    }

    /// Returns whether some worker of an address has ever had a shortened name.
    pub fn has_numbered_names(&self, address: &str) -> Result<bool> {
        Ok(!keys(self.state, key::numbered_names(address), 1)?.is_empty())
    }
}
