//! Hides the worker names that Monero rigs give as their passwords (guarantee P20).
//!
//! Records stay under the whole name, so a worker keeps its identity. Every query returns a
//! *shortened name* in its place, such as `***4~1`, and finds the worker only by that, so a reader
//! is safe unless it calls one of the methods with `whole` in their name. The number counts an
//! address's hidden names. Unlike a hash, it cannot be used to test a guess.

pub(crate) mod verify;
mod view;

use std::collections::BTreeMap;
use std::fmt;

use raftpool_proto::command::NameSource;
use raftpool_proto::ledger as row;

use crate::accounting::draft::Draft;
use crate::accounting::miners;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::{damaged, keys, load_readable, text};
use crate::storage::state::StateError;
use crate::storage::text::DEFAULT_WORKER;

/// Begins every shortened name. No login can give a name with this character.
const MASK: &str = "***";
/// Separates a shortened name from its number.
const NUMBER_SIGN: char = '~';
/// The last character would be too large a part of a shorter name.
const ENDING_CHARS_MIN: usize = 4;

/// The whole name of a worker whose name is hidden.
#[derive(Clone, PartialEq, Eq)]
pub struct HiddenName(pub(crate) String);

impl fmt::Debug for HiddenName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(MASK)
    }
}

/// Returns the shortened name without a number, for a worker that may have no record.
pub fn masked(name: &str) -> String {
    let ending = name.chars().skip(ENDING_CHARS_MIN - 1).last();
    MASK.chars().chain(ending).collect()
}

/// Returns whether `name` has the form of a shortened name.
pub fn is_shortened(name: &str) -> bool {
    number_in(name).is_some()
}

/// Returns whether `text` can be a part of a shortened name.
pub(crate) fn may_be_in_shortened(text: &str) -> bool {
    text.len() == 1
        || text.bytes().all(|byte| byte.is_ascii_digit())
        || text.contains(NUMBER_SIGN)
        || text.contains(|character| MASK.contains(character))
}

/// Records where a share says that its worker's name came from.
///
/// Anyone can mine to any address, so a name from a password stays hidden, and a name that began in
/// a login stays public. For a worker that predates the rule, a password overrides a login.
pub(crate) fn record_source(
    draft: &mut Draft<'_>,
    address: &str,
    name: &str,
    worker: &mut row::Worker,
    source: NameSource,
) -> Result<(), StateError> {
    let is_settled = match worker.name_source() {
        NameSource::Unspecified => false,
        NameSource::Login => worker.name_number == 0,
        NameSource::Password => true,
    };
    if is_settled
        || source == NameSource::Unspecified
        || !may_be_password(name)
        || !draft.view().is_monero()?
    {
        return Ok(());
    }
    worker.set_name_source(source);
    if source == NameSource::Password && worker.name_number == 0 {
        let last = draft.view().page_rev(key::numbered_names(address), 1, |key, _| {
            key::number_at_end(key).ok_or_else(|| damaged("numbered name"))
        })?;
        let number = last.first().map_or(1, |last| last.saturating_add(1));
        assign_number(draft, address, name, worker, number);
    }
    Ok(())
}

/// Hides the names of a coin's existing workers until a share gives their source, because earlier
/// versions did not record it.
pub(crate) fn hide_existing(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    if !draft.view().is_monero()? {
        return Ok(());
    }
    let mut by_address: BTreeMap<String, Vec<(String, row::Worker)>> = BTreeMap::new();
    for range in [key::all_workers_after(None), key::all_retired_workers()] {
        for found in keys(draft.state(), range, usize::MAX)? {
            let address = key::leading_address(found.as_bytes());
            let address = text(address.ok_or_else(|| damaged("worker key"))?)?;
            let name = text(key::worker_name(found.as_bytes(), &address))?;
            // One corrupt record must not stop the upgrade.
            if let Some(worker) = load_readable(draft.state(), &found)?
                && may_be_password(&name)
            {
                by_address.entry(address).or_default().push((name, worker));
            }
        }
    }
    for (address, mut workers) in by_address {
        // Numbers in the order of the names would tell how a name begins.
        workers.sort_by_key(|(_, worker)| (worker.last_share_ms, worker.shares));
        for ((name, mut worker), number) in workers.into_iter().zip(1..) {
            assign_number(draft, &address, &name, &mut worker, number);
            draft.put(miners::key_of(&address, &name, &worker), &worker);
        }
    }
    Ok(())
}

/// Returns a worker's shortened name, or `None` if its name is public.
pub(crate) fn shortened_name(name: &str, worker: &row::Worker) -> Option<String> {
    let is_hidden = worker.name_number > 0 && worker.name_source() != NameSource::Login;
    is_hidden.then(|| shortened(name, worker.name_number))
}

fn shortened(name: &str, number: u64) -> String {
    format!("{}{NUMBER_SIGN}{number}", masked(name))
}

fn number_in(name: &str) -> Option<u64> {
    name.strip_prefix(MASK)?.rsplit_once(NUMBER_SIGN)?.1.parse().ok()
}

fn may_be_password(name: &str) -> bool {
    !name.is_empty() && name != DEFAULT_WORKER
}

fn assign_number(
    draft: &mut Draft<'_>,
    address: &str,
    name: &str,
    worker: &mut row::Worker,
    number: u64,
) {
    worker.name_number = number;
    draft.put(key::numbered_name(address, number), &row::NumberedName { name: name.to_owned() });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shortened_name_keeps_at_most_a_quarter_and_hides_the_length() {
        let names = ["a", "abc", "rig1", "rig2", "Tr0ub4dor-2024"].map(|name| shortened(name, 7));
        assert_eq!(names, ["***~7", "***~7", "***1~7", "***2~7", "***4~7"]);
        assert!(names.iter().all(|name| is_shortened(name)));
        assert!(!["***", "***4", "***4~", "rig~7"].into_iter().any(is_shortened));
    }
}
