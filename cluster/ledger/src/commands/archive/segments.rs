//! Commands that seal, store and discard a segment.

use prost::Message;
use raftpool_proto::command::{ArchiveFile, DiscardSegment, SealSegment, StoreSegment};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::SegmentStage;

use crate::accounting::check::{check_hash, invalid};
use crate::accounting::draft::Draft;
use crate::storage::archive::Table;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::period::day_of;

const NAME_BYTES_MAX: usize = 255;
const NODES_MAX: usize = 64;

pub(crate) fn seal(draft: &mut Draft<'_>, command: &SealSegment) -> Result<Outcome, CommandError> {
    let number = command.range.unwrap_or_default().number;
    if let Some(known) = draft.get(&key::segment(number))? {
        return if known.hash == chain_hash(&known.previous_hash, command) {
            Ok(Outcome::Done)
        } else {
            Err(invalid("files", format!("differ from those of segment {number}")).into())
        };
    }
    if command.range.is_none() || command.range != draft.view().next_segment()? {
        return Err(invalid("range", "is not that of the segment that is due").into());
    }
    check_files(&command.files)?;
    let previous_hash = draft.get_or_default(&key::segment(number - 1))?.hash;
    let segment = row::Segment {
        range: command.range,
        files: command.files.clone(),
        hash: chain_hash(&previous_hash, command),
        previous_hash,
        ..row::Segment::default()
    };
    draft.put(key::segment(number), &segment);
    Ok(Outcome::Done)
}

/// The ledger cannot see the files, so it trusts the leader that they are durable.
pub(crate) fn store(
    draft: &mut Draft<'_>,
    command: &StoreSegment,
) -> Result<Outcome, CommandError> {
    let mut segment = find(draft, command.number, &command.hash)?;
    if command.node_ids.len() > NODES_MAX || (command.node_ids.is_empty() && !command.is_remote) {
        let problem = format!("must name 1 to {NODES_MAX} nodes, unless the storage is remote");
        return Err(invalid("node_ids", problem).into());
    }
    if segment.stage() == SegmentStage::Sealed {
        segment.set_stage(SegmentStage::Stored);
        segment.node_ids.clone_from(&command.node_ids);
        segment.is_remote = command.is_remote;
        draft.put(key::segment(command.number), &segment);
    }
    Ok(Outcome::Done)
}

pub(crate) fn discard(
    draft: &mut Draft<'_>,
    command: &DiscardSegment,
) -> Result<Outcome, CommandError> {
    let number = command.number;
    if draft.get(&key::segment(number))?.is_none() {
        return Ok(Outcome::Done);
    }
    if find(draft, number, &command.hash)?.stage() > SegmentStage::Stored {
        let problem = format!("pruning of segment {number} has begun: restore its files instead");
        return Err(invalid("number", problem).into());
    }
    draft.delete(key::segment(number));
    Ok(Outcome::Done)
}

/// Rejects a rewind to a time at which commands would change a sealed day. The daily run writes to
/// the previous day.
pub(crate) fn check_rewind(draft: &Draft<'_>, time_ms: u64) -> Result<(), CommandError> {
    match draft.view().newest_segment()? {
        Some(segment) if day_of(time_ms) <= segment.range.end_day => {
            let month = super::month_name(&segment.range);
            let problem = format!("must be more than a day after {month}, which is archived");
            Err(invalid("time_ms", problem).into())
        }
        _ => Ok(()),
    }
}

/// Returns the segment with this number and hash.
pub(super) fn find(
    draft: &Draft<'_>,
    number: u64,
    hash: &[u8],
) -> Result<row::Segment, CommandError> {
    let segment = draft.get(&key::segment(number))?;
    let missing = || invalid("hash", format!("no segment {number} has this hash")).into();
    segment.filter(|it| it.hash == hash).ok_or_else(missing)
}

/// Computes the hash of a segment from its content and its predecessor's hash.
pub(super) fn chain_hash(previous_hash: &[u8], content: &SealSegment) -> Vec<u8> {
    let mut hasher = blake3::Hasher::new();
    hasher.update(previous_hash).update(&content.encode_to_vec());
    hasher.finalize().as_bytes().to_vec()
}

fn check_files(files: &[ArchiveFile]) -> Result<(), Rejection> {
    let tables = files.iter().map(|file| file.table.as_str());
    if !tables.eq(Table::ALL.map(Table::name)) {
        return Err(invalid("files", "must be one for each table, in order"));
    }
    for file in files {
        check_hash("hash", &file.hash)?;
        check_hash("content_hash", &file.content_hash)?;
        if file.name.len() > NAME_BYTES_MAX || !file.name.split('/').all(is_name_part) {
            let problem = format!("must be a relative path of at most {NAME_BYTES_MAX} bytes");
            return Err(invalid("name", problem));
        }
    }
    Ok(())
}

/// Every node uses the name as a path, so it must not escape the archive directory.
fn is_name_part(part: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"._-=".contains(&byte);
    !part.is_empty() && !part.starts_with('.') && part.bytes().all(is_allowed)
}
