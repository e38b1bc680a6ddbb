//! The parts that the CSV exports of a calendar month share.

use std::fmt;

use axum::Json;
use axum::response::{IntoResponse, Response};
use jiff::Timestamp;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::admin::AdminResult;
use super::input::trimmed;
use super::parameters::query_params;
use super::problem::{self, INDEX_HEADER, Problem};
use super::reading::At;
use super::spreadsheet::CsvWriter;

query_params! {
    /// A part of an export.
    ExportQuery {
        /// The month in UTC, such as 2026-11; defaults to the current month.
        month: Option<String>,
        /// Pagination cursor: the `next_before` value of the previous part.
        before: Option<u64>,
    }
}

/// A part of an export.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ExportPart {
    /// Rows of CSV, newest first. The first part starts with the header.
    pub csv: String,
    /// Pass this as `before` to get the next part; null for the last one.
    pub next_before: Option<u64>,
}

/// A calendar month in UTC, by its first day. It is displayed as "2026-11".
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Month(Date);

/// The rows of one part, and the cursor of the next.
pub(crate) struct Table<const COLUMNS: usize> {
    pub(crate) rows: Vec<[String; COLUMNS]>,
    pub(crate) next_before: Option<u64>,
}

impl<const COLUMNS: usize> Table<COLUMNS> {
    /// Responds with an [`ExportPart`].
    pub(crate) fn respond(
        table: At<Self>,
        header: Option<[&str; COLUMNS]>,
    ) -> AdminResult<Response> {
        let csv = table.value.to_csv(header).map_err(|error| {
            Problem::new(problem::LEDGER_UNREADABLE, format!("cannot write the export: {error}"))
        })?;
        let part = table.map(|table| ExportPart { csv, next_before: table.next_before });
        // The default response serializer would replace the line breaks with spaces.
        Ok(([(INDEX_HEADER, part.index.to_string())], Json(part)).into_response())
    }

    fn to_csv(&self, header: Option<[&str; COLUMNS]>) -> Result<String, csv::Error> {
        let mut writer = CsvWriter::new(Vec::new());
        if let Some(header) = header {
            writer.write_record(header)?;
        }
        for cells in &self.rows {
            writer.write_record(cells.iter().map(String::as_str))?;
        }
        Ok(String::from_utf8_lossy(&writer.finish()?).into_owned())
    }
}

impl Month {
    pub(crate) fn of(at_ms: u64) -> Self {
        Self(TimeZone::UTC.to_datetime(timestamp(at_ms)).date().first_of_month())
    }

    pub(crate) fn parse_or_current(input: Option<&str>, now_ms: u64) -> AdminResult<Self> {
        let Some(input) = input else {
            return Ok(Self::of(now_ms));
        };
        let first_day = trimmed(input)
            .split_once(['-', '/'])
            .and_then(|(year, month)| Date::new(year.parse().ok()?, month.parse().ok()?, 1).ok());
        first_day.filter(|day| day.year() >= 1970).map(Self).ok_or_else(|| {
            let detail = "invalid month: expected a year and a month, such as 2026-11";
            Problem::new(problem::BAD_PARAMETER, detail)
        })
    }

    pub(crate) fn contains(self, at_ms: u64) -> bool {
        Self::of(at_ms) == self
    }
}

impl fmt::Display for Month {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}", self.0.strftime("%Y-%m"))
    }
}

/// Formats a time as RFC 3339 in UTC, to the second.
pub(crate) fn time(at_ms: u64) -> String {
    timestamp(at_ms).to_string()
}

fn timestamp(at_ms: u64) -> Timestamp {
    Timestamp::from_second((at_ms / 1_000).cast_signed()).unwrap_or(Timestamp::MAX)
}
