//! Reads the top-level buckets of a bbolt database (format version 2, little-endian).
//!
//! A database is a B+ tree of pages. Pages 0 and 1 each point to a root; the valid one with the
//! higher transaction ID is current.

use std::collections::HashSet;
use std::io::{Read, Seek, SeekFrom};

use anyhow::{Context, Result, bail, ensure};

const MAGIC: u64 = 0xED0C_DAED;
const VERSION: u64 = 2;
/// Size of a page header, of an element in a page, and of a bucket header.
const HEADER: usize = 16;
/// Bytes of a meta page that its checksum covers, after the page header.
const META: usize = 56;
const BRANCH: u64 = 1;
const LEAF: u64 = 2;
const DAMAGED: &str = "the database is truncated or damaged";

type Entries = Vec<(Vec<u8>, Vec<u8>)>;

pub(super) fn is_database(start: &[u8]) -> bool {
    integer(start, HEADER, 4).is_ok_and(|magic| magic == MAGIC)
}

pub(super) struct Database<F> {
    file: F,
    length: u64,
    page_size: u64,
    /// The top-level buckets by name.
    buckets: Entries,
}

impl<F: Read + Seek> Database<F> {
    pub(super) fn open(mut file: F) -> Result<Self> {
        let mut database =
            Self { length: file.seek(SeekFrom::End(0))?, file, page_size: 0, buckets: Vec::new() };
        let size = (HEADER + META + 8) as u64;
        let first = database.bytes(0, size)?;
        database.page_size = integer(&first, HEADER + 8, 4)?;
        ensure!(database.page_size >= size, DAMAGED);
        let second = database.bytes(database.page_size, size)?;
        // Both meta pages must be valid. bbolt falls back to the other page, but that could
        // silently undo the last payout.
        let (_, root) = read_meta(&first)?.max(read_meta(&second)?);
        let root = database.page(root)?;
        database.buckets = database.walk(root)?;
        Ok(database)
    }

    /// Returns the entries of a bucket in key order, or `None` if it does not exist.
    pub(super) fn bucket(&mut self, name: &[u8]) -> Result<Option<Entries>> {
        let Some((_, value)) = self.buckets.iter().find(|(key, _)| key == name) else {
            return Ok(None);
        };
        let root = match integer(value, 0, 8)? {
            // A small bucket holds its only page inline.
            0 => value.get(HEADER..).context(DAMAGED)?.to_vec(),
            id => self.page(id)?,
        };
        self.walk(root).map(Some)
    }

    fn walk(&mut self, root: Vec<u8>) -> Result<Entries> {
        let (mut entries, mut children, mut visited) = (Entries::new(), Vec::new(), HashSet::new());
        let (mut page, mut total) = (root, 0);
        loop {
            let elements = (1..=size(&page, 10, 2)?).map(|number| number * HEADER);
            match integer(&page, 8, 2)? {
                BRANCH => {
                    for element in elements.rev() {
                        children.push(integer(&page, element + 8, 8)?);
                    }
                }
                LEAF => {
                    for element in elements {
                        let (key, value) = read_leaf(&page, element)?;
                        // Overlapping elements must not take more memory than the file has bytes.
                        total += (key.len() + value.len()) as u64;
                        let is_ordered = entries.last().is_none_or(|(last, _)| **last < *key);
                        ensure!(is_ordered && total <= self.length, DAMAGED);
                        entries.push((key.to_vec(), value.to_vec()));
                    }
                }
                _ => bail!(DAMAGED),
            }
            let Some(id) = children.pop() else {
                return Ok(entries);
            };
            ensure!(visited.insert(id), DAMAGED);
            page = self.page(id)?;
        }
    }

    fn page(&mut self, id: u64) -> Result<Vec<u8>> {
        let offset = id.checked_mul(self.page_size).context(DAMAGED)?;
        let header = self.bytes(offset, HEADER as u64)?;
        ensure!(integer(&header, 0, 8)? == id, DAMAGED);
        let pages = integer(&header, 12, 4)? + 1;
        self.bytes(offset, pages.saturating_mul(self.page_size))
    }

    fn bytes(&mut self, offset: u64, count: u64) -> Result<Vec<u8>> {
        ensure!(offset.saturating_add(count) <= self.length, DAMAGED);
        let mut bytes = vec![0; usize::try_from(count)?];
        self.file.seek(SeekFrom::Start(offset))?;
        self.file.read_exact(&mut bytes)?;
        Ok(bytes)
    }
}

/// Returns the transaction ID and the root page ID.
fn read_meta(page: &[u8]) -> Result<(u64, u64)> {
    let meta = page.get(HEADER..HEADER + META).context(DAMAGED)?;
    let fnv = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    let checksum = meta.iter().fold(0xcbf2_9ce4_8422_2325, fnv);
    ensure!(checksum == integer(page, HEADER + META, 8)?, DAMAGED);
    let version = integer(meta, 4, 4)?;
    ensure!(version == VERSION, "unsupported bbolt format {version}");
    Ok((integer(meta, 48, 8)?, integer(meta, 16, 8)?))
}

fn read_leaf(page: &[u8], element: usize) -> Result<(&[u8], &[u8])> {
    let rest = page.get(element + size(page, element + 4, 4)?..);
    let split = rest.context(DAMAGED)?.split_at_checked(size(page, element + 8, 4)?);
    let (key, rest) = split.context(DAMAGED)?;
    let value = rest.get(..size(page, element + 12, 4)?);
    Ok((key, value.context(DAMAGED)?))
}

fn integer(bytes: &[u8], offset: usize, width: usize) -> Result<u64> {
    let digits = bytes.get(offset..offset + width).context(DAMAGED)?;
    let value = |value, byte: &u8| value << 8 | u64::from(*byte);
    Ok(digits.iter().rev().fold(0, value))
}

fn size(bytes: &[u8], offset: usize, width: usize) -> Result<usize> {
    Ok(usize::try_from(integer(bytes, offset, width)?)?)
}
