//! CSV downloads of a miner's rewards, payouts and statements.
//!
//! Each file comes from a single read, so it is consistent. A longer history continues in the file
//! that the `Link` header names. These reads are slow, so they run in their own lane with few permits.

use std::sync::Arc;

use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use raftpool_ledger::archive::DayTotal;
use raftpool_ledger::incentives::{date_of, day_of, first_day_of_year, start_ms};
use raftpool_ledger::view::{
    EntryKind, JournalEntry, JournalLine, MINERS_ACCOUNTS, entry_kind_name,
};

use super::export::{ExportCoin, miners_accounts};
use super::statement::statement_page;
use crate::dto::PageBack;
use crate::http::app::App;
use crate::http::parameters::path_params::{OfMiner, PathParams};
use crate::http::parameters::{QueryParams, Year, query_params};
use crate::http::problem::{INDEX_HEADER, LEDGER_UNREADABLE, Problem};
use crate::http::reading::At;
use crate::http::spreadsheet::CsvWriter;
use crate::miners::public::rewards_of;
use crate::payouts::types::MinerPayout;

/// Maximum number of rows in a file.
const ROWS_MAX: usize = 10_000;

query_params! {
    /// Where a file starts.
    Older {
        /// Return only rows whose first column is below this number.
        before: Option<u64>,
    }
}

/// Download a miner's rewards as CSV.
///
/// There is one row for each block, among the latest 10,000, that paid the miner. If older blocks
/// exist, the `Link` header names the next file. Amounts are in atomic units, and times are in
/// milliseconds since the Unix epoch.
#[utoipa::path(
    get,
    path = "/api/v1/miners/{address}/rewards.csv",
    tag = "miners",
    params(OfMiner, Older),
    responses((
        status = 200,
        description = "Data as of the log index in the `x-raftpool-index` header",
        body = String,
        content_type = "text/csv"
    ))
)]
pub(crate) async fn rewards_csv(
    State(app): State<App>,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams<Older>,
) -> Result<Response, Problem> {
    let Older { before } = query.params;
    let weights = Arc::clone(&app.weights);
    let found = app
        .downloads
        .read_miner(query.min_index, address, move |view, address| {
            rewards_of(view, &weights, address, before, ROWS_MAX, ROWS_MAX)
        })
        .await?;
    let columns = [
        "block_number",
        "block_hash",
        "height",
        "status",
        "scheme",
        "found_at_ms",
        "settled_at_ms",
        "part",
        "amount_atomic",
        "is_expected",
    ];
    csv_response(&app, "rewards", found.index, &columns, &found.value)
}

/// Download a miner's latest 10,000 payouts as CSV.
///
/// If older payouts exist, the `Link` header names the next file. Amounts are in atomic units, and
/// times are in milliseconds since the Unix epoch.
#[utoipa::path(
    get,
    path = "/api/v1/miners/{address}/payouts.csv",
    tag = "miners",
    params(OfMiner, Older),
    responses((
        status = 200,
        description = "Data as of the log index in the `x-raftpool-index` header",
        body = String,
        content_type = "text/csv"
    ))
)]
pub(crate) async fn payouts_csv(
    State(app): State<App>,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams<Older>,
) -> Result<Response, Problem> {
    let Older { before } = query.params;
    let found = app.downloads.read_miner(query.min_index, address, move |view, address| {
        let payouts = view.miner_payouts(address, before, ROWS_MAX + 1)?;
        let row = |payout| PayoutRow::from(MinerPayout::new(&payout, address));
        Ok(PageBack::new(payouts, ROWS_MAX, |payout| payout.id, row))
    });
    let At { index, value, .. } = found.await?;
    let columns = [
        "payout_id",
        "status",
        "reserved_at_ms",
        "confirmed_at_ms",
        "tx_hash",
        "topoheight",
        "debit_atomic",
        "transfer_atomic",
    ];
    csv_response(&app, "payouts", index, &columns, &value)
}

/// Download the latest 10,000 rows of a miner's statement as CSV.
///
/// The last columns contain the changes to the miner's ledger accounts; `mature` is the balance. If
/// older rows exist, the `Link` header names the next file. Amounts are in atomic units, and times
/// are in milliseconds since the Unix epoch.
#[utoipa::path(
    get,
    path = "/api/v1/miners/{address}/statement.csv",
    tag = "books",
    params(OfMiner, Older),
    responses((
        status = 200,
        description = "Data as of the log index in the `x-raftpool-index` header",
        body = String,
        content_type = "text/csv"
    ))
)]
pub(crate) async fn statement_csv(
    State(app): State<App>,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams<Older>,
) -> Result<Response, Problem> {
    let Older { before } = query.params;
    let row = |(entry, line): (JournalEntry, JournalLine)| {
        (
            (entry.index, entry_kind_name(entry.kind), entry.time_ms),
            (entry.block_number, entry.payout_id, entry.day),
            (line.fee_atomic > 0).then_some(line.fee_atomic),
            MINERS_ACCOUNTS.map(|account| line.amounts.get(&account).copied()),
        )
    };
    let found = app.downloads.read_miner(query.min_index, address, move |view, address| {
        let PageBack { items, next_before } = statement_page(view, address, before, ROWS_MAX)?;
        Ok(PageBack { items: items.into_iter().map(row).collect(), next_before })
    });
    let At { index, value, .. } = found.await?;
    let mut columns = vec!["index", "kind", "time_ms"];
    columns.extend(["block_number", "payout_id", "day", "fee_atomic"]);
    columns.extend(miners_accounts());
    csv_response(&app, "statement", index, &columns, &value)
}

query_params! {
    /// The period of a yearly statement.
    OfYear {
        /// Calendar year (UTC), from 1970 to 9998. Defaults to the current year.
        year: Option<Year>,
    }
}

/// Download a miner's yearly statement as CSV.
///
/// There is one row for each UTC day and kind of journal entry. The last columns contain the changes
/// to the miner's ledger accounts; `mature` is the balance. Amounts are in atomic units.
#[utoipa::path(
    get,
    path = "/api/v1/miners/{address}/yearly.csv",
    tag = "books",
    params(OfMiner, OfYear),
    responses((
        status = 200,
        description = "Data as of the log index in the `x-raftpool-index` header",
        body = String,
        content_type = "text/csv"
    ))
)]
pub(crate) async fn yearly_csv(
    State(app): State<App>,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams<OfYear>,
) -> Result<Response, Problem> {
    let year = query.params.year.map(|Year(year)| year);
    let row = |((day, kind), total): ((u64, EntryKind), DayTotal)| {
        let date = date_of(day).map(|date| date.to_string());
        (
            (date, entry_kind_name(kind), total.lines),
            (total.fee_atomic > 0).then_some(total.fee_atomic),
            MINERS_ACCOUNTS.map(|account| total.amounts.get(&account).copied()),
        )
    };
    let found = app.downloads.read_miner(query.min_index, address, move |view, address| {
        let today = date_of(day_of(view.time_ms()?));
        let current = today.map_or(0, |date| u64::from(date.year().unsigned_abs()));
        let year = year.unwrap_or(current);
        let start = |year| first_day_of_year(year).map_or(u64::MAX, start_ms);
        let days = view.statement_days(address, start(year), start(year + 1))?;
        Ok(PageBack { items: days.into_iter().map(row).collect(), next_before: None })
    });
    let At { index, value, .. } = found.await?;
    let mut columns = vec!["date", "kind", "entries", "fee_atomic"];
    columns.extend(miners_accounts());
    csv_response(&app, "yearly", index, &columns, &value)
}

#[derive(serde::Serialize)]
struct PayoutRow {
    payout_id: u64,
    status: crate::dto::enums::PayoutStageName,
    reserved_at_ms: u64,
    confirmed_at_ms: Option<u64>,
    tx_hash: Option<crate::dto::Hash>,
    topoheight: Option<u64>,
    debit_atomic: crate::dto::Decimal,
    transfer_atomic: crate::dto::Decimal,
}

impl From<MinerPayout> for PayoutRow {
    fn from(own: MinerPayout) -> Self {
        Self {
            payout_id: own.payout.id,
            status: own.payout.status,
            reserved_at_ms: own.payout.reserved_at_ms,
            confirmed_at_ms: own.payout.confirmed_at_ms,
            tx_hash: own.payout.tx_hash,
            topoheight: own.payout.topoheight,
            debit_atomic: own.debit_atomic,
            transfer_atomic: own.transfer_atomic,
        }
    }
}

/// Builds the CSV response. For coins other than the default, the file name and the last three
/// columns identify the coin.
fn csv_response(
    app: &App,
    name: &'static str,
    index: u64,
    columns: &[&str],
    PageBack { items: rows, next_before }: &PageBack<impl serde::Serialize>,
) -> Result<Response, Problem> {
    let (name, coin_columns, coin_cells) = match ExportCoin::of(app.coin()?) {
        Some(coin) => (
            format!("{}-{name}", coin.name),
            vec!["coin", "symbol", "decimals"],
            vec![coin.name, coin.symbol, coin.decimals.to_string()],
        ),
        None => (name.to_owned(), Vec::new(), Vec::new()),
    };
    let mut text = Vec::new();
    let mut writer = CsvWriter::new(&mut text);
    // Write the header even if there are no rows.
    let written = writer
        .write_record(columns.iter().copied().chain(coin_columns))
        .and_then(|()| rows.iter().try_for_each(|row| writer.serialize(&(row, &coin_cells))));
    let written = written.is_ok() && writer.flush().is_ok();
    drop(writer);
    if !written {
        let detail = "cannot generate the CSV file";
        return Err(Problem::new(LEDGER_UNREADABLE, detail));
    }
    let disposition = format!("attachment; filename=\"{name}.csv\"");
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static("text/csv; charset=utf-8")),
        (
            header::CONTENT_DISPOSITION,
            HeaderValue::try_from(disposition).unwrap_or(HeaderValue::from_static("attachment")),
        ),
        (INDEX_HEADER, HeaderValue::from(index)),
    ];
    let link =
        next_before.map(|before| [(header::LINK, format!("<?before={before}>; rel=\"next\""))]);
    Ok((headers, link, text).into_response())
}
