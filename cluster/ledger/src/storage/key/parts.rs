//! Extracts the parts of a key.

use raftpool_proto::ledger as row;
use raftpool_proto::ledger::EntryKind;

use super::table::BAN;
use super::typed::{Key, Mark, PREFIX};

fn number_at(key: &[u8], position: usize) -> Option<u64> {
    let bytes = key.get(position..position + 8)?.try_into().ok()?;
    Some(u64::from_be_bytes(bytes))
}

/// Returns the text directly after the kind, such as a miner's address.
pub(crate) fn text_after_kind(key: &[u8]) -> &[u8] {
    key.get(PREFIX..).unwrap_or_default()
}

/// Returns the number directly after the kind.
pub(crate) fn number_after_kind(key: &[u8]) -> Option<u64> {
    number_at(key, PREFIX)
}

/// Returns the text after a number, such as the address in a balance key.
pub(crate) fn text_after_number(key: &[u8]) -> &[u8] {
    key.get(PREFIX + 8..).unwrap_or_default()
}

/// Returns the name in a worker key.
pub(crate) fn worker_name<'k>(key: &'k [u8], address: &str) -> &'k [u8] {
    key.get(PREFIX + 2 + address.len()..).unwrap_or_default()
}

/// Returns the name in a key of the index of retirements.
pub(crate) fn retired_name<'k>(key: &'k [u8], address: &str) -> &'k [u8] {
    key.get(PREFIX + 1 + 2 + address.len() + 8..).unwrap_or_default()
}

/// Returns the miner's address in a token or worker key.
pub(crate) fn leading_address(key: &[u8]) -> Option<&[u8]> {
    let length: [u8; 2] = key.get(PREFIX..PREFIX + 2)?.try_into().ok()?;
    key.get(PREFIX + 2..PREFIX + 2 + usize::from(u16::from_be_bytes(length)))
}

/// Returns the key of the ban that an expiry index key refers to.
pub(crate) fn ban_from_expiry_key(end: &Key<Mark>) -> Key<row::Ban> {
    let worker = end.as_bytes().get(PREFIX + 1 + 8..);
    BAN.prefix(worker.unwrap_or_default())
}

pub(crate) fn number_at_end(key: &[u8]) -> Option<u64> {
    number_at(key, key.len().checked_sub(8)?)
}

/// Returns the miner number in a journal line key.
pub(crate) fn miner_of_line(key: &[u8]) -> Option<u64> {
    number_at(key, PREFIX + 9)
}

/// Returns the log index and kind at the end of a journal index key.
pub(crate) fn entry_at_end(key: &[u8]) -> Option<(u64, EntryKind)> {
    let (entry, rest) = key.split_last()?;
    let index = number_at(rest, rest.len().checked_sub(8)?)?;
    Some((index, EntryKind::try_from(i32::from(*entry)).ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::storage::key::*;

    #[test]
    fn key_parts_round_trip() {
        let balance = balance(7, "x").into_bytes();
        assert_eq!(number_after_kind(&balance), Some(7));
        assert_eq!(text_after_number(&balance), b"x");
        assert_eq!(worker_name(worker("ab", "rig").as_bytes(), "ab"), b"rig");
        assert_eq!(leading_address(token("ab", &[7; 8]).as_bytes()), Some(&b"ab"[..]));
        assert!(ban_from_expiry_key(&ban_end(5, "ab", "rig")) == ban("ab", "rig"));
        let entry = EntryKind::PayoutConfirmed;
        let entry_id = |key: Key<Mark>| entry_at_end(key.as_bytes());
        assert_eq!(entry_id(statement(3, 9, entry)), Some((9, entry)));
        assert_eq!(entry_id(journal_of_block(3, 9, entry)), Some((9, entry)));
        let line = journal_line(9, entry, 3).into_bytes();
        assert_eq!(miner_of_line(&line), Some(3));
    }
}
