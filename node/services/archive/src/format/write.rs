//! Writes a table's rows as Parquet, holding the columns of one row group in memory.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::Arc;

use parquet::basic::{Compression, Encoding, ZstdLevel};
use parquet::data_type::{
    ByteArray, ByteArrayType, FixedLenByteArray, FixedLenByteArrayType, Int64Type,
};
use parquet::errors::Result;
use parquet::file::properties::{EnabledStatistics, WriterProperties};
use parquet::file::writer::{SerializedColumnWriter, SerializedFileWriter};
use parquet::schema::types::ColumnPath;
use raftpool_ledger::archive::{ColumnKind, Row, Table, Value};

use super::{WIDE_DIGITS, invalid, schema};

/// A lookup decodes a whole page, or a whole row group if it has no page index.
const PAGE_ROWS: usize = 8_192;
/// A sparse statement needs single entries from all over the table, whose rows are wide.
const ENTRY_GROUP_ROWS: usize = 1_024;
/// Each row group stores every address once more, so the groups of the large tables are large.
const PAGED_GROUP_ROWS: usize = 524_288;
/// The size of small groups doubles after this many of them, which keeps the footer of a very large
/// table small.
const GROUPS_PER_SIZE: usize = 2_048;
const DOUBLINGS_MAX: usize = 4;
/// Limits the distinct text and byte values of a row group.
const GROUP_PAYLOAD_BYTES_MAX: usize = 16 << 20;
const PAGED_ZSTD_LEVEL: i32 = 9;

pub(crate) struct TableWriter<W: Write + Send> {
    table: Table,
    file: SerializedFileWriter<W>,
    group_rows: usize,
    columns: Vec<Buffer>,
    rows: usize,
    payload_bytes: usize,
}

/// One column of the current row group.
enum Buffer {
    Integers(Vec<i64>),
    Decimals(Vec<u128>),
    /// The values, and the distinct ones, whose memory they share.
    Arrays(Vec<ByteArray>, BTreeMap<Vec<u8>, ByteArray>),
}

impl<W: Write + Send> TableWriter<W> {
    pub(crate) fn new(table: Table, out: W) -> Result<Self> {
        let (group_rows, properties) = match table {
            // These have a row for each miner in each block.
            Table::Lines | Table::Statements | Table::Weights => {
                (PAGED_GROUP_ROWS, paged_properties(table)?)
            }
            Table::Entries => (ENTRY_GROUP_ROWS, grouped_properties()),
            _ => (PAGE_ROWS, grouped_properties()),
        };
        Ok(Self {
            table,
            file: SerializedFileWriter::new(out, schema(table)?, Arc::new(properties))?,
            group_rows,
            columns: table.columns().iter().map(|column| Buffer::new(column.kind)).collect(),
            rows: 0,
            payload_bytes: 0,
        })
    }

    /// Adds a row. Rows must be added in key order.
    pub(crate) fn add(&mut self, row: Row) -> Result<()> {
        let mut values = row.into_iter();
        for (buffer, column) in self.columns.iter_mut().zip(self.table.columns()) {
            let added_bytes = values.next().and_then(|value| buffer.push(value));
            self.payload_bytes += added_bytes.ok_or_else(|| invalid(column))?;
        }
        self.rows += 1;
        let doublings = self.file.flushed_row_groups().len() / GROUPS_PER_SIZE;
        let rows_max = PAGED_GROUP_ROWS.min(self.group_rows << doublings.min(DOUBLINGS_MAX));
        if self.rows >= rows_max || self.payload_bytes >= GROUP_PAYLOAD_BYTES_MAX {
            self.write_group()?;
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> Result<W> {
        if self.rows > 0 {
            self.write_group()?;
        }
        self.file.into_inner()
    }

    fn write_group(&mut self) -> Result<()> {
        let mut group = self.file.next_row_group()?;
        for (buffer, column) in self.columns.iter_mut().zip(self.table.columns()) {
            let mut writer = group.next_column()?.ok_or_else(|| invalid(column))?;
            std::mem::replace(buffer, Buffer::new(column.kind)).write(&mut writer)?;
            writer.close()?;
        }
        group.close()?;
        (self.rows, self.payload_bytes) = (0, 0);
        Ok(())
    }
}

impl Buffer {
    fn new(kind: ColumnKind) -> Self {
        match kind {
            ColumnKind::Unsigned | ColumnKind::Signed => Self::Integers(Vec::new()),
            ColumnKind::Wide => Self::Decimals(Vec::new()),
            ColumnKind::Text | ColumnKind::Bytes => Self::Arrays(Vec::new(), BTreeMap::new()),
        }
    }

    /// Returns the length of a new text or byte value, or `None` if the column cannot hold the value.
    fn push(&mut self, value: Value) -> Option<usize> {
        match (self, value) {
            (Self::Integers(values), Value::Unsigned(number)) => values.push(number.cast_signed()),
            (Self::Integers(values), Value::Signed(number)) => values.push(number),
            (Self::Decimals(values), Value::Wide(number)) if number < 10_u128.pow(WIDE_DIGITS) => {
                values.push(number);
            }
            (buffer, Value::Text(text)) => return buffer.push(Value::Bytes(text.into_bytes())),
            (Self::Arrays(values, distinct), Value::Bytes(bytes)) => {
                let mut added_bytes = 0;
                let shared = distinct.entry(bytes).or_insert_with_key(|bytes| {
                    added_bytes = bytes.len();
                    bytes.clone().into()
                });
                values.push(shared.clone());
                return Some(added_bytes);
            }
            _ => return None,
        }
        Some(0)
    }

    fn write(self, writer: &mut SerializedColumnWriter<'_>) -> Result<()> {
        match self {
            Self::Integers(values) => {
                writer.typed::<Int64Type>().write_batch(&values, None, None)?;
            }
            Self::Decimals(values) => {
                let bytes = |number: &u128| FixedLenByteArray::from(number.to_be_bytes().to_vec());
                for page in values.chunks(PAGE_ROWS) {
                    let page = Vec::from_iter(page.iter().map(bytes));
                    writer.typed::<FixedLenByteArrayType>().write_batch(&page, None, None)?;
                }
            }
            Self::Arrays(values, _) => {
                writer.typed::<ByteArrayType>().write_batch(&values, None, None)?;
            }
        }
        Ok(())
    }
}

fn grouped_properties() -> WriterProperties {
    WriterProperties::builder()
        .set_compression(Compression::ZSTD(ZstdLevel::default()))
        .set_statistics_enabled(EnabledStatistics::Chunk)
        .set_offset_index_disabled(true)
        .build()
}

/// Pages of numbers use no dictionary, so that each can be decoded alone. Lookups skip the addresses,
/// which therefore form one page: their order repeats in every block and compresses to almost nothing.
fn paged_properties(table: Table) -> Result<WriterProperties> {
    let mut builder = WriterProperties::builder()
        .set_compression(Compression::ZSTD(ZstdLevel::try_new(PAGED_ZSTD_LEVEL)?))
        .set_statistics_enabled(EnabledStatistics::Chunk)
        .set_dictionary_enabled(false)
        .set_dictionary_page_size_limit(2 * GROUP_PAYLOAD_BYTES_MAX)
        .set_data_page_row_count_limit(PAGE_ROWS);
    for (position, column) in table.columns().iter().enumerate() {
        let path = ColumnPath::from(column.name);
        if position == 0 {
            builder = builder.set_column_statistics_enabled(path.clone(), EnabledStatistics::Page);
        }
        builder = match column.kind {
            ColumnKind::Unsigned | ColumnKind::Signed => {
                builder.set_column_encoding(path, Encoding::DELTA_BINARY_PACKED)
            }
            ColumnKind::Wide => builder.set_column_encoding(path, Encoding::PLAIN),
            ColumnKind::Text | ColumnKind::Bytes => builder
                .set_column_dictionary_enabled(path.clone(), true)
                .set_column_data_page_row_count_limit(path, PAGED_GROUP_ROWS),
        };
    }
    Ok(builder.build())
}
