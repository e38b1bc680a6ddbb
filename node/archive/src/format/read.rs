//! Reads files written by [`TableWriter`](super::TableWriter), one row group at a time.

use std::fs::File;
use std::sync::Arc;

use parquet::column::reader::{get_column_reader, get_typed_column_reader};
use parquet::data_type::{ByteArray, ByteArrayType, DataType, FixedLenByteArrayType, Int64Type};
use parquet::errors::{ParquetError, Result};
use parquet::file::metadata::{ColumnChunkMetaData, ParquetMetaDataReader, RowGroupMetaData};
use parquet::file::reader::ChunkReader;
use parquet::file::serialized_reader::SerializedPageReader;
use parquet::file::statistics::Statistics;
use parquet::schema::types::SchemaDescriptor;
use raftpool_ledger::archive::{Column, ColumnKind, Row, Table, Value};

use super::{compression, invalid, schema};

/// The locations of a file's row groups, in about 1/30 of the memory of the Parquet library's
/// metadata.
pub(crate) struct Footer {
    table: Table,
    schema: SchemaDescriptor,
    groups: Vec<Group>,
}

struct Group {
    rows: usize,
    /// Maximum value of the first column.
    key_max: u64,
    /// Offset and length of each column chunk.
    chunks: Vec<(u64, u64)>,
}

impl Footer {
    pub(crate) fn read(file: &File, table: Table) -> Result<Self> {
        let metadata = ParquetMetaDataReader::new().parse_and_finish(file)?;
        let found = metadata.file_metadata().schema_descr().columns().iter();
        let expected = table.columns().iter().map(|column| column.name);
        if !found.map(|column| column.name()).eq(expected) {
            let problem = format!("the columns are not those of table {}", table.name());
            return Err(ParquetError::General(problem));
        }
        let groups = metadata.row_groups().iter().map(Group::from_metadata);
        Ok(Self {
            table,
            schema: SchemaDescriptor::new(schema(table)?),
            groups: groups.collect::<Result<_>>()?,
        })
    }

    pub(crate) fn memory_bytes(&self) -> usize {
        let chunks_bytes = self.table.columns().len() * size_of::<(u64, u64)>();
        self.groups.len() * (size_of::<Group>() + chunks_bytes)
    }

    /// Returns the row groups that may contain rows whose first column is at least `key`.
    pub(crate) fn groups_from(&self, key: u64) -> std::ops::Range<usize> {
        self.groups.partition_point(|group| group.key_max < key)..self.groups.len()
    }

    /// Decodes a row group returned by [`Self::groups_from`]. Moves the file's cursor.
    pub(crate) fn rows(&self, file: &File, group: usize) -> Result<Vec<Row>> {
        let (group, columns) = (&self.groups[group], self.table.columns());
        let mut rows = Vec::from_iter((0..group.rows).map(|_| Row::with_capacity(columns.len())));
        for (position, column) in columns.iter().enumerate() {
            let values = self.values(file, group, position, column)?;
            let values = values.filter(|values| values.len() == group.rows);
            for (row, value) in rows.iter_mut().zip(values.ok_or_else(|| invalid(column))?) {
                row.push(value);
            }
        }
        Ok(rows)
    }

    /// Decodes one column of a row group. Returns `None` if a value does not match the column's
    /// kind.
    fn values(
        &self,
        file: &File,
        group: &Group,
        position: usize,
        column: &Column,
    ) -> Result<Option<Vec<Value>>> {
        let integers = || self.decode::<Int64Type>(file, group, position);
        let arrays = || self.decode::<ByteArrayType>(file, group, position);
        Ok(match column.kind {
            ColumnKind::Unsigned => {
                let numbers = integers()?.into_iter().map(i64::cast_unsigned);
                Some(numbers.map(Value::Unsigned).collect())
            }
            ColumnKind::Signed => Some(integers()?.into_iter().map(Value::Signed).collect()),
            ColumnKind::Wide => {
                let decimals = self.decode::<FixedLenByteArrayType>(file, group, position)?;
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
        file: &File,
        group: &Group,
        position: usize,
    ) -> Result<Vec<T::T>> {
        let (offset, length) = group.chunks[position];
        let bytes = file.get_bytes(offset, usize::try_from(length)?)?;
        let column = self.schema.column(position);
        let chunk = ColumnChunkMetaData::builder(column.clone())
            .set_compression(compression())
            .set_data_page_offset(0)
            .set_total_compressed_size(length.cast_signed())
            .build()?;
        let pages = SerializedPageReader::new(Arc::new(bytes), &chunk, group.rows, None)?;
        let mut reader = get_typed_column_reader::<T>(get_column_reader(column, Box::new(pages)));
        let mut values = Vec::with_capacity(group.rows);
        reader.read_records(group.rows, None, None, &mut values)?;
        Ok(values)
    }
}

impl Group {
    fn from_metadata(group: &RowGroupMetaData) -> Result<Self> {
        let key_max = match group.column(0).statistics() {
            Some(Statistics::Int64(statistics)) => statistics.max_opt().copied(),
            _ => None,
        };
        let no_statistics = || ParquetError::General("a row group has no statistics".into());
        Ok(Self {
            rows: usize::try_from(group.num_rows())?,
            key_max: key_max.ok_or_else(no_statistics)?.cast_unsigned(),
            chunks: Vec::from_iter(group.columns().iter().map(|chunk| chunk.byte_range())),
        })
    }
}

fn wide(bytes: &[u8]) -> Option<Value> {
    Some(Value::Wide(u128::from_be_bytes(bytes.try_into().ok()?)))
}

fn text(bytes: &ByteArray) -> Option<Value> {
    let text = std::str::from_utf8(bytes.data()).ok()?;
    Some(Value::Text(text.to_owned()))
}
