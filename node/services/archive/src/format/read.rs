//! Reads files written by [`TableWriter`](super::TableWriter), one slice at a time. A slice is the
//! rows of one page of the first column, or a whole row group if the file has no page index.

use std::ops::Range;
use std::sync::Arc;

use parquet::basic::{Compression, ZstdLevel};
use parquet::column::reader::{get_column_reader, get_typed_column_reader};
use parquet::data_type::{ByteArray, ByteArrayType, DataType, FixedLenByteArrayType, Int64Type};
use parquet::errors::{ParquetError, Result};
use parquet::file::metadata::page_index::RowGroupPageIndex;
use parquet::file::metadata::{
    ColumnChunkMetaData, PageIndexPolicy, ParquetMetaDataReader, RowGroupMetaData,
};
use parquet::file::page_index::column_index::ColumnIndexMetaData;
use parquet::file::page_index::offset_index::PageLocation;
use parquet::file::reader::ChunkReader;
use parquet::file::serialized_reader::SerializedPageReader;
use parquet::file::statistics::Statistics;
use parquet::schema::types::SchemaDescriptor;
use raftpool_ledger::archive::{Column, ColumnKind, Projection, Row, Table, Value};

use super::{invalid, schema};
use crate::checked::CheckedFile;

/// The locations of a file's slices, in a fraction of the memory of the Parquet library's metadata.
pub(crate) struct Footer {
    table: Table,
    schema: SchemaDescriptor,
    slices: Vec<Slice>,
}

struct Slice {
    rows: usize,
    /// Maximum value of the first column.
    key_max: u64,
    columns: Vec<Location>,
}

/// The pages that contain one column of a slice.
struct Location {
    offset: u64,
    length: u32,
    /// Number of values in these pages that precede the slice.
    skipped: u32,
}

impl Footer {
    pub(crate) fn read(file: &CheckedFile, table: Table) -> Result<Self> {
        let reader = ParquetMetaDataReader::new().with_page_index_policy(PageIndexPolicy::Optional);
        let metadata = reader.parse_and_finish(file)?;
        let found = metadata.file_metadata().schema_descr().columns().iter();
        let expected = table.columns().iter().map(|column| column.name);
        if !found.map(|column| column.name()).eq(expected) {
            let problem = format!("the columns are not those of table {}", table.name());
            return Err(ParquetError::General(problem));
        }
        let mut slices = Vec::new();
        for (number, group) in metadata.row_groups().iter().enumerate() {
            slices.extend(slices_of(group, &metadata.page_index_for_row_group(number))?);
        }
        Ok(Self { table, schema: SchemaDescriptor::new(schema(table)?), slices })
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        let columns_bytes = self.table.columns().len() * size_of::<Location>();
        self.slices.len() * (size_of::<Slice>() + columns_bytes)
    }

    /// Returns the slices that may contain rows whose first column is at least `key`.
    pub(crate) fn slices_from(&self, key: u64) -> Range<usize> {
        self.slices.partition_point(|slice| slice.key_max < key)..self.slices.len()
    }

    pub(crate) fn row_count(&self, slice: usize) -> usize {
        self.slices[slice].rows
    }

    /// Decodes a slice returned by [`Self::slices_from`].
    pub(crate) fn rows(
        &self,
        file: &CheckedFile,
        slice: usize,
        projection: Projection,
    ) -> Result<Vec<Row>> {
        let (slice, width) = (&self.slices[slice], projection.columns().count());
        let mut rows = Vec::from_iter((0..slice.rows).map(|_| Row::with_capacity(width)));
        for (position, column) in projection.columns() {
            let values = self.values(file, slice, position, column)?;
            let values = values.filter(|values| values.len() == slice.rows);
            for (row, value) in rows.iter_mut().zip(values.ok_or_else(|| invalid(column))?) {
                row.push(value);
            }
        }
        Ok(rows)
    }

    /// Decodes one column of a slice. Returns `None` if a value does not match the column's
    /// kind.
    fn values(
        &self,
        file: &CheckedFile,
        slice: &Slice,
        position: usize,
        column: &Column,
    ) -> Result<Option<Vec<Value>>> {
        let integers = || self.decode::<Int64Type>(file, slice, position);
        let arrays = || self.decode::<ByteArrayType>(file, slice, position);
        Ok(match column.kind {
            ColumnKind::Unsigned => {
                let numbers = integers()?.into_iter().map(i64::cast_unsigned);
                Some(numbers.map(Value::Unsigned).collect())
            }
            ColumnKind::Signed => Some(integers()?.into_iter().map(Value::Signed).collect()),
            ColumnKind::Wide => {
                let decimals = self.decode::<FixedLenByteArrayType>(file, slice, position)?;
                decimals.iter().map(|bytes| wide(bytes.data())).collect()
            }
            ColumnKind::Text => arrays()?.iter().map(text).collect(),
            ColumnKind::Bytes => {
                let value = |bytes: &ByteArray| Some(Value::Bytes(bytes.data().to_vec()));
                arrays()?.iter().map(value).collect()
            }
        })
    }

    fn decode<T: DataType>(
        &self,
        file: &CheckedFile,
        slice: &Slice,
        position: usize,
    ) -> Result<Vec<T::T>> {
        let Location { offset, length, skipped } = slice.columns[position];
        let bytes = file.get_bytes(offset, length as usize)?;
        let column = self.schema.column(position);
        let chunk = ColumnChunkMetaData::builder(column.clone())
            .set_compression(Compression::ZSTD(ZstdLevel::default()))
            .set_data_page_offset(0)
            .set_total_compressed_size(length.into())
            .build()?;
        let rows = skipped as usize + slice.rows;
        let pages = SerializedPageReader::new(Arc::new(bytes), &chunk, rows, None)?;
        let mut reader = get_typed_column_reader::<T>(get_column_reader(column, Box::new(pages)));
        reader.skip_records(skipped as usize)?;
        let mut values = Vec::with_capacity(slice.rows);
        reader.read_records(slice.rows, None, None, &mut values)?;
        Ok(values)
    }
}

fn slices_of(group: &RowGroupMetaData, index: &RowGroupPageIndex) -> Result<Vec<Slice>> {
    let starts = match (index.page_locations(0), index.column_index(0)) {
        (Some(pages), Some(ColumnIndexMetaData::INT64(keys))) => {
            let pages = pages.iter().enumerate();
            Vec::from_iter(pages.map(|(at, page)| (page.first_row_index, keys.max_value(at))))
        }
        _ => match group.column(0).statistics() {
            Some(Statistics::Int64(statistics)) => vec![(0, statistics.max_opt())],
            _ => vec![(0, None)],
        },
    };
    let mut slices = Vec::new();
    for (number, (first, key_max)) in starts.iter().enumerate() {
        let rows = *first..starts.get(number + 1).map_or(group.num_rows(), |next| next.0);
        let locate = |(position, chunk)| {
            let pages = index.page_locations(position).map_or(&[][..], Vec::as_slice);
            locate(chunk, pages, &rows)
        };
        let no_statistics = || ParquetError::General("a row group has no statistics".into());
        slices.push(Slice {
            rows: usize::try_from(rows.end - rows.start)?,
            key_max: key_max.ok_or_else(no_statistics)?.cast_unsigned(),
            columns: group.columns().iter().enumerate().map(locate).collect::<Result<_>>()?,
        });
    }
    Ok(slices)
}

/// Locates the pages with `rows`, or the whole column chunk if they depend on its dictionary.
fn locate(
    chunk: &ColumnChunkMetaData,
    pages: &[PageLocation],
    rows: &Range<i64>,
) -> Result<Location> {
    let pages = &pages[..pages.partition_point(|page| page.first_row_index < rows.end)];
    let first = pages.iter().rfind(|page| page.first_row_index <= rows.start);
    let (offset, length, first_row) = match first.zip(pages.last()) {
        Some((first, last)) if chunk.dictionary_page_offset().is_none() => {
            let end = last.offset + i64::from(last.compressed_page_size);
            (
                u64::try_from(first.offset)?,
                u64::try_from(end - first.offset)?,
                first.first_row_index,
            )
        }
        _ => (chunk.byte_range().0, chunk.byte_range().1, 0),
    };
    let skipped = u32::try_from(rows.start - first_row)?;
    Ok(Location { offset, length: u32::try_from(length)?, skipped })
}

fn wide(bytes: &[u8]) -> Option<Value> {
    Some(Value::Wide(u128::from_be_bytes(bytes.try_into().ok()?)))
}

fn text(bytes: &ByteArray) -> Option<Value> {
    let text = std::str::from_utf8(bytes.data()).ok()?;
    Some(Value::Text(text.to_owned()))
}
