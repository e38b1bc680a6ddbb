//! Hides the worker names that may contain a rig's password (guarantee P20).
//!
//! Records stay under the whole name, so a worker keeps its identity. A query takes and returns a
//! *shortened name* in its place, such as `***4~1`, unless its signature has [`Whole`]. The number
//! counts an address's hidden names. Unlike a hash, it cannot be used to test a guess.

pub(crate) mod verify;
mod view;

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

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

/// Length of the hash after the last hyphen of a name that lost characters at login.
pub const SUFFIX_CHARS: usize = 6;
/// The characters of that hash, without those that are easily confused.
pub const SUFFIX_ALPHABET: &[u8; 32] = b"23456789abcdefghijkmnpqrstuvwxyz";

/// A value with whole worker names, which may be passwords. It cannot be displayed, serialized or
/// used in place of a public name.
#[derive(Clone, PartialEq, Eq)]
pub struct Whole<T>(T);

/// The name under which a worker is recorded. A public name is a plain string.
pub type WholeName = Whole<Arc<str>>;

impl<T> Whole<T> {
    /// Wraps a value from a login or a record. A name from a request must not be wrapped, because a
    /// lookup would then confirm a guess.
    pub fn new(value: T) -> Self {
        Self(value)
    }

    /// Returns the value for a key, a command, a comparison with a login, or the address's owner.
    pub fn expose(&self) -> &T {
        &self.0
    }

    /// Like [`Self::expose`], by value.
    pub fn into_exposed(self) -> T {
        self.0
    }
}

impl<T> fmt::Debug for Whole<T> {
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
    let is_unspecified = source == NameSource::Unspecified;
    if is_settled || (is_unspecified && worker.name_number == 0) || !may_be_password(name) {
        return Ok(());
    }
    if !draft.view().is_monero()? {
        // No login of this coin can give a name with a secret.
        if worker.name_number > 0 {
            worker.set_name_source(NameSource::Login);
        }
    } else if !is_unspecified {
        worker.set_name_source(source);
        if source == NameSource::Password && worker.name_number == 0 {
            let number = last_number(draft, address)?.saturating_add(1);
            assign_number(draft, address, name, worker, number);
        }
    }
    Ok(())
}

/// Hides the names of a coin's existing workers until a share gives their source, because earlier
/// versions did not record it.
pub(crate) fn hide_existing(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    if draft.view().is_monero()? { hide(draft, may_be_password) } else { Ok(()) }
}

/// Hides the existing names that lost characters until a share uses them again, because earlier
/// versions made such a name of a login like `ADDRESS.RIG/SECRET`.
pub(crate) fn hide_suffixed(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    hide(draft, has_hash_suffix)
}

/// Returns whether a name ends like one that lost characters at login, such as a slash.
pub fn has_hash_suffix(name: &str) -> bool {
    name.rsplit_once('-').is_some_and(|(_, suffix)| {
        suffix.len() == SUFFIX_CHARS && suffix.bytes().all(|byte| SUFFIX_ALPHABET.contains(&byte))
    })
}

fn hide(draft: &mut Draft<'_>, may_be_secret: fn(&str) -> bool) -> Result<(), CommandError> {
    let mut by_address: BTreeMap<String, Vec<(String, row::Worker)>> = BTreeMap::new();
    for range in [key::all_workers_after(None), key::all_retired_workers()] {
        for found in keys(draft.state(), range, usize::MAX)? {
            let address = key::leading_address(found.as_bytes());
            let address = text(address.ok_or_else(|| damaged("worker key"))?)?;
            let name = text(key::worker_name(found.as_bytes(), &address))?;
            // One corrupt record must not stop the upgrade.
            if may_be_secret(&name)
                && let Some(worker) = load_readable(draft.state(), &found)?
                && worker.name_source() != NameSource::Password
            {
                by_address.entry(address).or_default().push((name, worker));
            }
        }
    }
    for (address, mut workers) in by_address {
        // Numbers in the order of the names would tell how a name begins.
        workers.sort_by_key(|(_, worker)| (worker.last_share_ms, worker.shares));
        let mut number = last_number(draft, &address)?;
        for (name, mut worker) in workers {
            worker.set_name_source(NameSource::Unspecified);
            if worker.name_number == 0 {
                number = number.saturating_add(1);
                assign_number(draft, &address, &name, &mut worker, number);
            }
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

fn last_number(draft: &Draft<'_>, address: &str) -> Result<u64, StateError> {
    let last = draft.view().page_rev(key::numbered_names(address), 1, |key, _| {
        key::number_at_end(key).ok_or_else(|| damaged("numbered name"))
    })?;
    Ok(last.into_iter().next().unwrap_or(0))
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
