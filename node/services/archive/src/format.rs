//! The Parquet encoding of any table.
//!
//! | Column kind | Parquet | DuckDB |
//! |---|---|---|
//! | Unsigned | INT64, unsigned | UBIGINT |
//! | Signed | INT64 | BIGINT |
//! | Wide | 16 bytes, DECIMAL(38, 0) | DECIMAL(38, 0) |
//! | Text | BYTE_ARRAY, string | VARCHAR |
//! | Bytes | BYTE_ARRAY | BLOB |
//!
//! Parquet has no 128-bit integer, and DuckDB reads a decimal of more than 38 digits as a float. A
//! larger value is therefore an error, never rounded; it would take 5 * 10^18 blocks' worth of work.
//!
//! A query or a content hash does not depend on how a file's rows are grouped and encoded.
//! The encodings are limited to those that DuckDB reads.

mod read;
mod write;

use std::sync::Arc;

use parquet::basic::{LogicalType, Repetition, Type as Physical};
use parquet::errors::{ParquetError, Result};
use parquet::schema::types::{Type, TypePtr};
use raftpool_ledger::archive::{Column, ColumnKind, Row, Table, Value};

pub(crate) use read::Footer;
pub(crate) use write::TableWriter;

/// Decimal digits of work, scores and weights. A month with a larger value cannot be archived.
const WIDE_DIGITS: u32 = 38;
const WIDE_BYTES: i32 = 16;

fn schema(table: Table) -> Result<TypePtr> {
    let fields = table.columns().iter().map(field).collect::<Result<_>>()?;
    let group = Type::group_type_builder(table.name()).with_fields(fields);
    Ok(Arc::new(group.build()?))
}

fn field(column: &Column) -> Result<TypePtr> {
    let of = |physical| Type::primitive_type_builder(column.name, physical);
    let digits = WIDE_DIGITS.cast_signed();
    let builder = match column.kind {
        ColumnKind::Unsigned => {
            of(Physical::INT64).with_logical_type(Some(LogicalType::integer(64, false)))
        }
        ColumnKind::Signed => of(Physical::INT64),
        ColumnKind::Wide => of(Physical::FIXED_LEN_BYTE_ARRAY)
            .with_length(WIDE_BYTES)
            .with_logical_type(Some(LogicalType::decimal(0, digits)))
            .with_precision(digits)
            .with_scale(0),
        ColumnKind::Text => of(Physical::BYTE_ARRAY).with_logical_type(Some(LogicalType::String)),
        ColumnKind::Bytes => of(Physical::BYTE_ARRAY),
    };
    Ok(Arc::new(builder.with_repetition(Repetition::REQUIRED).build()?))
}

/// Returns the total length of a row's text and byte values.
fn payload_bytes(row: &Row) -> usize {
    let of = |value: &Value| match value {
        Value::Text(text) => text.len(),
        Value::Bytes(bytes) => bytes.len(),
        Value::Unsigned(_) | Value::Signed(_) | Value::Wide(_) => 0,
    };
    row.iter().map(of).sum()
}

/// Returns the memory used by decoded rows.
pub(crate) fn memory_bytes(rows: &[Row]) -> usize {
    let of = |row: &Row| size_of::<Row>() + size_of_val(row.as_slice()) + payload_bytes(row);
    rows.iter().map(of).sum()
}

fn invalid(column: &Column) -> ParquetError {
    ParquetError::General(format!("invalid value in column {}", column.name))
}
