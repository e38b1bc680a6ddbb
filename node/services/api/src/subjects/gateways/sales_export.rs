//! The monthly accounting export.
//!
//! A sale is listed in the month in which it was paid. If it is reversed later, a second row with
//! negative amounts is listed in the month of the reversal, so that a closed month never changes. A
//! refund is listed the same way, in the month in which it was settled.

use axum::Json;
use axum::response::IntoResponse;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::SaleState;
use raftpool_ledger::price::format_nano;
use raftpool_ledger::sales::{Refund, Sale, fiat_value, provider_name};

use super::types::SalesExport;
use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::export::{ExportQuery, Month, time};
use crate::foundation::problem::INDEX_HEADER;
use crate::foundation::spreadsheet::CsvWriter;
use crate::foundation::{Problem, QueryParams, problem};

/// Maximum number of sales that one request reads.
const SALES_READ_MAX: usize = 2_000;

const HEADER: [&str; 16] = [
    "time",
    "event",
    "sale",
    "address",
    "coin",
    "amount",
    "currency",
    "price",
    "spread_bps",
    "gross",
    "fee",
    "net",
    "provider_fee",
    "provider",
    "provider_id",
    "key",
];

pub(crate) async fn export(
    admin: Admin,
    params: QueryParams<ExportQuery>,
) -> AdminResult<impl IntoResponse> {
    let ExportQuery { month, before } = params.params;
    let month = Month::parse_or_current(month.as_deref(), admin.now_ms())?;
    let coin = admin.currency()?;
    // Catch up with the leader, if there is one.
    admin.source().await;
    let read = admin.reader.read(params.min_index, move |view| view.sales(before, SALES_READ_MAX));
    let read = read.await?;
    let csv = table(&read.value, month, coin, before.is_none()).map_err(|error| {
        let detail = format!("cannot write the export: {error}");
        Problem::new(problem::LEDGER_UNREADABLE, detail)
    })?;
    let part = read.map(|sales| SalesExport {
        csv,
        next_before: sales.get(SALES_READ_MAX - 1).map(|sale| sale.id),
    });
    // The default response serializer would replace the line breaks with spaces.
    Ok(([(INDEX_HEADER, part.index.to_string())], Json(part)))
}

fn table(
    sales: &[Sale],
    month: Month,
    coin: Currency,
    has_header: bool,
) -> Result<String, csv::Error> {
    let mut table = CsvWriter::new(Vec::new());
    if has_header {
        table.write_record(HEADER)?;
    }
    for sale in sales.iter().filter(|sale| sale.paid_at_ms > 0) {
        let refunds = sale
            .refunds
            .iter()
            .rev()
            .filter(|refund| refund.settled_at_ms > 0 && month.contains(refund.settled_at_ms))
            .map(|refund| refund_row(sale, coin, refund));
        let is_reversed = sale.state() != SaleState::Paid && month.contains(sale.changed_at_ms);
        let reversal = is_reversed.then(|| row(sale, coin, true));
        let payment = month.contains(sale.paid_at_ms).then(|| row(sale, coin, false));
        for cells in refunds.chain(reversal).chain(payment) {
            table.write_record(cells.iter().map(String::as_str))?;
        }
    }
    Ok(String::from_utf8_lossy(&table.finish()?).into_owned())
}

fn row(sale: &Sale, coin: Currency, is_reversal: bool) -> [String; 16] {
    // Providers do not generally refund their fee.
    let (event, at_ms, sign, provider_fee_minor) = if is_reversal {
        ("reversed", sale.changed_at_ms, "-", 0)
    } else {
        ("paid", sale.paid_at_ms, "", sale.provider_fee_minor)
    };
    let fiat = |minor: u64| {
        let sign = if minor == 0 { "" } else { sign };
        format!("{sign}{}", fiat_value(minor, &sale.currency))
    };
    let coin_sign = if sale.amount_atomic == 0 { "" } else { sign };
    [
        time(at_ms),
        event.to_owned(),
        sale.id.to_string(),
        sale.miner.clone(),
        coin.symbol().to_owned(),
        format!("{coin_sign}{}", coin.amount(sale.amount_atomic).fixed()),
        sale.currency.clone(),
        match sale.price_nano {
            0 => String::new(),
            nano => format_nano(nano),
        },
        sale.spread_bps.to_string(),
        fiat(sale.fee_minor.saturating_add(sale.net_minor)),
        fiat(sale.fee_minor),
        fiat(sale.net_minor),
        fiat(provider_fee_minor),
        provider_name(sale.provider()).to_owned(),
        sale.provider_id.clone(),
        sale.key.clone(),
    ]
}

/// Returns the row for a refund. The pool keeps its fee and the spread, so the row reverses a
/// purchase without either.
fn refund_row(sale: &Sale, coin: Currency, refund: &Refund) -> [String; 16] {
    let purchase = Sale {
        changed_at_ms: refund.settled_at_ms,
        amount_atomic: refund.credited_atomic,
        net_minor: refund.amount_minor,
        price_nano: 0,
        spread_bps: 0,
        fee_minor: 0,
        ..sale.clone()
    };
    let mut cells = row(&purchase, coin, true);
    cells[1] = "refunded".to_owned();
    cells
}
