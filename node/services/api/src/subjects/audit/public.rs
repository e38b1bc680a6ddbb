//! The public list of incidents.

use raftpool_ledger::view::Change;

use super::incident_types::{ChangedSetting, Incident};
use crate::foundation::dto::PageBack;
use crate::foundation::dto::enums::IncidentKind;
use crate::foundation::privacy::redact;
use crate::foundation::{ApiResult, App, NewestFirst, QueryParams, query_params};

/// Maximum number of audit entries that one request scans for incidents.
const SCAN_MAX: usize = 1_000;

query_params! {
    /// A page of incidents.
    IncidentsPage {
        /// Return only incidents of this type.
        what: Option<IncidentKind>,
        ..page: NewestFirst
    }
}

pub(crate) async fn incidents(
    app: App,
    query: QueryParams<IncidentsPage>,
) -> ApiResult<PageBack<Incident>> {
    let IncidentsPage { what, page } = query.params;
    app.reader
        .read(query.min_index, move |view| {
            let read = |before, count| view.audits(before, count);
            PageBack::filtered(page.before, page.limit, SCAN_MAX, read, |audit| {
                let is_wanted = |of: &Incident| what.is_none_or(|what| of.what == what);
                let after = match &audit.change {
                    Change::Settings(after) => Some(after.clone()),
                    _ => None,
                };
                let mut incident = Incident::of(audit).filter(is_wanted);
                if let (Some(incident), Some(after)) = (&mut incident, after)
                    && let Some(before) = view.settings_before(incident.index, SCAN_MAX)?
                {
                    incident.settings = ChangedSetting::between(before, after);
                }
                if let Some(reason) = incident.as_mut().and_then(|it| it.reason.as_mut()) {
                    redact(view, reason)?;
                }
                Ok(incident)
            })
        })
        .await
}
