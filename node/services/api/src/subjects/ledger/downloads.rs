//! CSV downloads of a miner's rewards, payouts and statements.
//!
//! Each file comes from a single read, so it is consistent. A longer history continues in the file
//! that the `Link` header names. These reads are slow, so they run in their own lane with few permits.

use std::ops::Range;
use std::sync::Arc;

use axum::extract::State;
use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use raftpool_ledger::StateError;
use raftpool_ledger::archive::{DayTotal, Table};
use raftpool_ledger::incentives::{date_of, day_of, first_day_of_year, start_ms};
use raftpool_ledger::view::{
    EntryKind, JournalEntry, JournalLine, LedgerView, MINERS_ACCOUNTS, Payout, entry_kind_name,
};

use super::export::{ExportCoin, miners_accounts};
use super::statement::statement_page;
use crate::blocks::readers::rewards_of;
use crate::blocks::weights::WeightsCache;
use crate::foundation::dto::PageBack;
use crate::foundation::problem::{INDEX_HEADER, LEDGER_UNREADABLE};
use crate::foundation::spreadsheet::CsvWriter;
use crate::foundation::{
    App, At, DOWNLOAD_ARCHIVE_ROWS_MAX, OfMiner, PathParams, Problem, QueryParams, Year,
    query_params,
};
use crate::payouts::types::MinerPayout;

/// Maximum number of rows in a file.
pub(super) const ROWS_MAX: usize = 10_000;
/// A file of payouts ends with the archived month that reaches this number of payees. They are
/// stored by payout, so finding one miner's may decode them all.
pub(super) const ARCHIVED_PAYEES_MAX: u64 = DOWNLOAD_ARCHIVE_ROWS_MAX as u64 / 4;
/// Limits the memory for other miners' payees, and the reading beyond the end of a file.
const PAYOUTS_PER_READ: usize = 50;

query_params! {
    /// The cursor of a download.
    DownloadParams {
        /// Return only rows whose first column is below this number.
        before: Option<u64>,
    }
}

pub(crate) async fn rewards_csv(
    app: App,
    State(weights): State<Arc<WeightsCache>>,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams<DownloadParams>,
) -> Result<Response, Problem> {
    let DownloadParams { before } = query.params;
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

pub(crate) async fn payouts_csv(
    app: App,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams<DownloadParams>,
) -> Result<Response, Problem> {
    let DownloadParams { before } = query.params;
    let found = app.downloads.read_miner(query.min_index, address, move |view, address| {
        let row = |payout: &Payout| PayoutRow::from(MinerPayout::new(payout, address));
        payout_rows(view, address, before, ARCHIVED_PAYEES_MAX, row)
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

pub(crate) async fn statement_csv(
    app: App,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams<DownloadParams>,
) -> Result<Response, Problem> {
    let DownloadParams { before } = query.params;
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

pub(crate) async fn yearly_csv(
    app: App,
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
        let period = period_of(year_or_current(view, year)?);
        let days = view.statement_days(address, period.start, period.end)?;
        Ok(PageBack { items: days.into_iter().map(row).collect(), next_before: None })
    });
    let At { index, value, .. } = found.await?;
    let mut columns = vec!["date", "kind", "entries", "fee_atomic"];
    columns.extend(miners_accounts());
    csv_response(&app, "yearly", index, &columns, &value)
}

pub(super) fn year_or_current(view: &LedgerView<'_>, year: Option<u64>) -> Result<u64, StateError> {
    let today = date_of(day_of(view.time_ms()?));
    Ok(year.unwrap_or(today.map_or(0, |date| date.year().unsigned_abs().into())))
}

/// Returns the times of a UTC year, in milliseconds.
pub(super) fn period_of(year: u64) -> Range<u64> {
    let start = |year| first_day_of_year(year).map_or(u64::MAX, start_ms);
    start(year)..start(year + 1)
}

/// Returns a miner's payouts below `before`, newest first, until the file is full or covers months
/// with `payees_max` archived payees.
pub(super) fn payout_rows<T>(
    view: &LedgerView<'_>,
    address: &str,
    mut before: Option<u64>,
    payees_max: u64,
    row: impl Fn(&Payout) -> T,
) -> Result<PageBack<T>, StateError> {
    let (mut oldest_id, mut payees) = (0, 0);
    for segment in view.segments()?.iter().rev() {
        if payees >= payees_max {
            oldest_id = segment.range.end_payout;
            break;
        }
        if before.is_none_or(|before| segment.range.first_payout < before) {
            payees += segment.file(Table::Payouts).map_or(0, |file| file.rows);
        }
    }
    let mut items = Vec::new();
    loop {
        let payouts = view.miner_payouts(address, before, PAYOUTS_PER_READ)?;
        for payout in &payouts {
            if items.len() == ROWS_MAX || payout.id < oldest_id {
                return Ok(PageBack { items, next_before: Some(payout.id + 1) });
            }
            items.push(row(payout));
            before = Some(payout.id);
        }
        if payouts.len() < PAYOUTS_PER_READ {
            return Ok(PageBack { items, next_before: None });
        }
    }
}

#[derive(serde::Serialize)]
struct PayoutRow {
    payout_id: u64,
    status: crate::foundation::dto::enums::PayoutStageName,
    reserved_at_ms: u64,
    confirmed_at_ms: Option<u64>,
    tx_hash: Option<crate::foundation::dto::Hash>,
    topoheight: Option<u64>,
    debit_atomic: crate::foundation::dto::Decimal,
    transfer_atomic: crate::foundation::dto::Decimal,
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
    let columns = [columns, &coin_columns].concat();
    let rows = rows.iter().map(|row| (row, &coin_cells));
    let next_query = next_before.map(|before| format!("before={before}"));
    csv_file(&name, index, &columns, rows, next_query)
}

/// Builds a response with exactly these columns. `next_query` selects the next file.
pub(super) fn csv_file(
    name: &str,
    index: u64,
    columns: &[&str],
    mut rows: impl Iterator<Item = impl serde::Serialize>,
    next_query: Option<String>,
) -> Result<Response, Problem> {
    let mut text = Vec::new();
    let mut writer = CsvWriter::new(&mut text);
    // Write the header even if there are no rows.
    let written = writer
        .write_record(columns.iter().copied())
        .and_then(|()| rows.try_for_each(|row| writer.serialize(&row)));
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
    let link = next_query.map(|query| [(header::LINK, format!("<?{query}>; rel=\"next\""))]);
    Ok((headers, link, text).into_response())
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::archive::ArchivedState;
    use raftpool_ledger::coin::CoinId;
    use raftpool_ledger::command::command::Body;
    use raftpool_ledger::command::{Payee, ReleasePayout, ReservePayout};
    use raftpool_ledger::testing::{
        MemoryArchive, MemoryCluster, change_settings, credit_shares, finalize_version,
        record_block, sample_settings, sample_share, settle_block,
    };
    use raftpool_ledger::{Cluster, Outcome, compose};

    use super::*;

    const MINER: &str = "xet:miner";
    const DAYS: u64 = 310;

    /// Returns a pool with one payout a day, whose first six months are pruned.
    fn pool() -> (MemoryCluster, MemoryArchive) {
        let (cluster, archive) = (MemoryCluster::new(), MemoryArchive::default());
        let propose = |day, body| {
            let outcome =
                cluster.propose_now(compose("test", start_ms(day), body)).unwrap().outcome;
            assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
        };
        let (term, share) = (cluster.leadership().term, sample_share(MINER, 1_000, 1_000));
        propose(0, change_settings(sample_settings()));
        propose(0, finalize_version(term));
        propose(0, record_block([1; 32], 1, share.clone()));
        propose(0, settle_block([1; 32], 1_000_000, 1));
        let payee = Payee { address: MINER.into(), debit_atomic: 9_000, transfer_atomic: 8_000 };
        for day in 1..=DAYS {
            let (payout_id, nonce, payees, reason) = (day, day, vec![payee.clone()], "test".into());
            let reserve = ReservePayout { payout_id, nonce, payees, term, ..Default::default() };
            let release = ReleasePayout { payout_id, reason, term, is_manual: false };
            propose(day, credit_shares(day, vec![share.clone()]));
            propose(day, Body::ReservePayout(reserve));
            propose(day, Body::ReleasePayout(release));
        }
        archive.catch_up(&cluster, CoinId::DEFAULT).unwrap();
        (cluster, archive)
    }

    #[test]
    fn payout_files_split_a_large_archive_and_omit_no_payout() {
        let (cluster, archive) = pool();
        let state = cluster.state();
        let state = ArchivedState::new(&state, &archive);
        // Two months have more than 40 payees.
        for (payees_max, expected_files, rows_max) in [(40, 3, 125), (ARCHIVED_PAYEES_MAX, 1, 200)]
        {
            let (mut next, mut files, mut ids) = (Some(u64::MAX), 0, Vec::new());
            while next.is_some() {
                let file =
                    payout_rows(&LedgerView::new(&state), MINER, next, payees_max, |it| it.id)
                        .unwrap();
                // The scan of a payout ends at the next one's row.
                let rows = archive.take_rows_read() / 2;
                assert!(rows <= rows_max, "{rows} rows");
                ids.extend(file.items);
                (next, files) = (file.next_before, files + 1);
            }
            assert_eq!(files, expected_files);
            assert!(ids.into_iter().eq((1..=DAYS).rev()));
        }
    }
}
