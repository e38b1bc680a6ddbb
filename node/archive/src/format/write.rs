//! Writes a table's rows as Parquet, holding one row group in memory.

use std::io::Write;
use std::sync::Arc;

use parquet::data_type::{
    ByteArray, ByteArrayType, DataType, FixedLenByteArray, FixedLenByteArrayType, Int64Type,
};
use parquet::errors::Result;
use parquet::file::properties::{EnabledStatistics, WriterProperties};
use parquet::file::writer::{SerializedColumnWriter, SerializedFileWriter};
use raftpool_ledger::archive::{Column, ColumnKind, Row, Table, Value};

use super::{WIDE_DIGITS, compression, invalid, payload_bytes, schema};

/// A lookup decodes a whole row group, so groups start small.
const GROUP_ROWS: usize = 8_192;
/// The group size doubles after this many groups, which keeps the footer of a very large table
/// small.
const GROUPS_PER_SIZE: usize = 2_048;
const DOUBLINGS_MAX: usize = 4;
const GROUP_PAYLOAD_BYTES_MAX: usize = 16 << 20;

pub(crate) struct TableWriter<W: Write + Send> {
    table: Table,
    file: SerializedFileWriter<W>,
    rows: Vec<Row>,
    payload_bytes: usize,
}

impl<W: Write + Send> TableWriter<W> {
    pub(crate) fn new(table: Table, out: W) -> Result<Self> {
        let properties = WriterProperties::builder()
            .set_compression(compression())
            .set_statistics_enabled(EnabledStatistics::Chunk)
            .set_offset_index_disabled(true)
            .build();
        Ok(Self {
            table,
            file: SerializedFileWriter::new(out, schema(table)?, Arc::new(properties))?,
            rows: Vec::new(),
            payload_bytes: 0,
        })
    }

    /// Adds a row. Rows must be added in key order.
    pub(crate) fn add(&mut self, row: Row) -> Result<()> {
        self.payload_bytes += payload_bytes(&row);
        self.rows.push(row);
        let doublings = self.file.flushed_row_groups().len() / GROUPS_PER_SIZE;
        let rows_max = GROUP_ROWS << doublings.min(DOUBLINGS_MAX);
        if self.rows.len() >= rows_max || self.payload_bytes >= GROUP_PAYLOAD_BYTES_MAX {
            self.write_group()?;
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> Result<W> {
        if !self.rows.is_empty() {
            self.write_group()?;
        }
        self.file.into_inner()
    }

    fn write_group(&mut self) -> Result<()> {
        let mut group = self.file.next_row_group()?;
        for (position, column) in self.table.columns().iter().enumerate() {
            let mut writer = group.next_column()?.ok_or_else(|| invalid(column))?;
            let values = self.rows.iter().map(|row| row.get(position));
            match column.kind {
                ColumnKind::Unsigned | ColumnKind::Signed => {
                    write_column::<Int64Type>(&mut writer, column, values.map(integer).collect())
                }
                ColumnKind::Wide => {
                    let values = values.map(decimal).collect();
                    write_column::<FixedLenByteArrayType>(&mut writer, column, values)
                }
                ColumnKind::Text | ColumnKind::Bytes => {
                    let values = values.map(byte_array).collect();
                    write_column::<ByteArrayType>(&mut writer, column, values)
                }
            }?;
            writer.close()?;
        }
        group.close()?;
        self.rows.clear();
        self.payload_bytes = 0;
        Ok(())
    }
}

fn write_column<T: DataType>(
    writer: &mut SerializedColumnWriter<'_>,
    column: &Column,
    values: Option<Vec<T::T>>,
) -> Result<()> {
    let values = values.ok_or_else(|| invalid(column))?;
    writer.typed::<T>().write_batch(&values, None, None)?;
    Ok(())
}

fn integer(value: Option<&Value>) -> Option<i64> {
    match value? {
        Value::Unsigned(number) => Some(number.cast_signed()),
        Value::Signed(number) => Some(*number),
        _ => None,
    }
}

fn decimal(value: Option<&Value>) -> Option<FixedLenByteArray> {
    match value? {
        Value::Wide(number) if *number < 10_u128.pow(WIDE_DIGITS) => {
            Some(number.to_be_bytes().to_vec().into())
        }
        _ => None,
    }
}

fn byte_array(value: Option<&Value>) -> Option<ByteArray> {
    match value? {
        Value::Text(text) => Some(text.as_str().into()),
        Value::Bytes(bytes) => Some(bytes.as_slice().into()),
        _ => None,
    }
}
