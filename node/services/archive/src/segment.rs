//! Writes a segment's files from the ledger and compares files with the ledger. All functions
//! block.

use std::fs::File;

use raftpool_ledger::Cluster;
use raftpool_ledger::archive::{ContentHash, Row, Segment, Table, month_name};
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::{ArchiveFile, SegmentRange};
use raftpool_ledger::view::LedgerView;

use crate::checked::Digest;
use crate::directory::{ArchiveDirectory, has_content};
use crate::error::ArchiverError;
use crate::format::TableWriter;

/// Rows per read. Keeps each read's state snapshot short-lived.
const PAGE_ROWS: usize = 4_096;
const EXTENSION: &str = "parquet";
/// Number of hash bytes in a file name.
const NAME_HASH_BYTES: usize = 8;

/// Receives the rows of a table in order.
pub(crate) type RowSink<'a> = &'a mut dyn FnMut(Row) -> Result<(), ArchiverError>;

/// Writes one table of a segment as `COIN/TABLE/NUMBER-MONTH-HASH.parquet`.
pub(crate) fn write_table(
    directory: &ArchiveDirectory,
    cluster: &dyn Cluster,
    coin_name: &str,
    range: &SegmentRange,
    table: Table,
) -> Result<ArchiveFile, ArchiverError> {
    let (number, month) = (range.number, month_name(range));
    let stem = format!("{coin_name}/{}/{number:04}-{month}", table.name());
    write_rows(directory, &stem, table, |sink| each_row(cluster, range, table, sink))
}

pub(crate) fn write_rows(
    directory: &ArchiveDirectory,
    stem: &str,
    table: Table,
    produce: impl FnOnce(RowSink<'_>) -> Result<(), ArchiverError>,
) -> Result<ArchiveFile, ArchiverError> {
    let (out, partial) = directory.create_partial(stem)?;
    let (mut writer, mut content) = (TableWriter::new(table, out)?, ContentHash::new(table));
    produce(&mut |row: Row| {
        content.add(&row);
        Ok(writer.add(row)?)
    })?;
    let metadata = writer.finish()?.metadata();
    let hash = File::open(&partial).and_then(|written| Ok(Digest::of(&written)?.hash));
    let hash = hash.map_err(ArchiverError::file("read", &partial))?;
    let file = ArchiveFile {
        table: table.name().into(),
        name: format!("{stem}-{}.{EXTENSION}", hex::encode(&hash[..NAME_HASH_BYTES])),
        size_bytes: metadata.map_err(ArchiverError::file("inspect", &partial))?.len(),
        hash: hash.to_vec(),
        rows: content.rows(),
        content_hash: content.finish().to_vec(),
    };
    directory.install(&partial, &file)?;
    Ok(file)
}

/// Checks that a segment's files contain exactly this ledger's rows. Pruning must not have begun.
pub(crate) fn compare(
    directory: &ArchiveDirectory,
    cluster: &dyn Cluster,
    segment: &Segment,
) -> Result<(), ArchiverError> {
    for (table, file) in Table::ALL.into_iter().zip(&segment.files) {
        directory.check_rows(file, table)?;
        let mut content = ContentHash::new(table);
        each_row(cluster, &segment.range, table, &mut |row: Row| {
            content.add(&row);
            Ok(())
        })?;
        if !has_content(file, &content) {
            return Err(ArchiverError::wrong_rows(&file.name, "this node has other rows"));
        }
    }
    Ok(())
}

/// Renames other files with the same segment number, so that a query over `*.parquet` counts no row
/// twice.
///
/// They are not deleted, because after a restore they may be the only record of the lost history.
pub(crate) fn set_aside_others(
    directory: &ArchiveDirectory,
    segment: &Segment,
) -> Result<(), ArchiverError> {
    let prefix = format!("{:04}-", segment.range.number);
    for file in &segment.files {
        let own = directory.path(&file.name)?;
        let Some(parent) = own.parent() else { continue };
        for entry in std::fs::read_dir(parent).map_err(ArchiverError::file("list", parent))? {
            let entry = entry.map_err(ArchiverError::file("list", parent))?;
            let path = entry.path();
            let is_table = path.extension().is_some_and(|found| found == EXTENSION);
            if is_table && path != own && entry.file_name().to_string_lossy().starts_with(&prefix) {
                let renamed = std::fs::rename(&path, path.with_extension("superseded"));
                renamed.map_err(ArchiverError::file("rename", &path))?;
            }
        }
    }
    Ok(())
}

fn each_row(
    cluster: &dyn Cluster,
    range: &SegmentRange,
    table: Table,
    sink: RowSink<'_>,
) -> Result<(), ArchiverError> {
    let mut last: Option<Row> = None;
    loop {
        let page = read(cluster, |state| {
            LedgerView::new(state).segment_rows(range, table, last.as_ref(), PAGE_ROWS)
        })?;
        last = page.last().cloned();
        if last.is_none() {
            return Ok(());
        }
        for row in page {
            sink(row)?;
        }
    }
}
