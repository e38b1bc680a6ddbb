//! Handlers that list, search and export the audit log.

use axum::response::Response;

use super::types::ChangeByHand;
use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::dto::PageBack;
use crate::foundation::export::{ExportQuery, Month, Table, time};
use crate::foundation::{At, QueryParams, Rows, query_params};

/// Maximum number of audit log entries that one request reads.
const SCANNED_MAX: usize = 5_000;

const HEADER: [&str; 8] =
    ["time", "log_index", "author", "action", "address", "details", "reason", "reversed_at_index"];

query_params! {
    /// A page of changes.
    ChangesPage {
        /// Terms that must all occur in the author, the description or the reason.
        search: Option<String>,
        /// Pagination cursor: the `next_before` value of the previous page.
        before: Option<u64>,
        /// Maximum number of items to return.
        limit: Rows,
    }
}

/// Returns the audit log, newest first. A settings change includes the complete settings.
pub(crate) async fn changes(
    admin: Admin,
    params: QueryParams<ChangesPage>,
) -> AdminResult<At<PageBack<ChangeByHand>>> {
    let ChangesPage { search, before, limit } = params.params;
    let search = search.unwrap_or_default();
    admin
        .reader
        .read(params.min_index, move |view| {
            let read = |before, limit| view.audits(before, limit);
            // All rows of a command stay on the same page, because they share its log index.
            let page = PageBack::filtered(before, limit, SCANNED_MAX, read, |audit| {
                let mut rows = ChangeByHand::rows(view, &audit)?;
                rows.retain(|row| row.matches_search(&search));
                Ok((!rows.is_empty()).then_some(rows))
            })?;
            Ok(PageBack {
                items: page.items.into_iter().flatten().collect(),
                next_before: page.next_before,
            })
        })
        .await
}

/// Returns one month's entries as CSV, newest first.
pub(crate) async fn export(
    admin: Admin,
    params: QueryParams<ExportQuery>,
) -> AdminResult<Response> {
    let ExportQuery { month, before } = params.params;
    let month = Month::parse_or_current(month.as_deref(), admin.now_ms())?;
    admin.catch_up().await?;
    let read = admin.reader.read(params.min_index, move |view| {
        let audits = view.audits(before, SCANNED_MAX)?;
        let mut rows = Vec::new();
        for audit in audits.iter().filter(|audit| month.contains(audit.time_ms)) {
            rows.extend(ChangeByHand::rows(view, audit)?.into_iter().map(cells));
        }
        Ok(Table { rows, next_before: audits.get(SCANNED_MAX - 1).map(|audit| audit.index) })
    });
    Table::respond(read.await?, before.is_none().then_some(HEADER))
}

fn cells(change: ChangeByHand) -> [String; 8] {
    [
        time(change.time_ms),
        change.index.to_string(),
        change.author,
        change.title,
        change.address.unwrap_or_default(),
        change.details.join("; "),
        change.reason,
        change.reversed_at_index.map(|index| index.to_string()).unwrap_or_default(),
    ]
}
