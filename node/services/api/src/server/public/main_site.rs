//! What a mining-only node leaves to the pool's other nodes: everything that needs a credential or
//! changes the ledger.
//!
//! Those nodes would deny its commands anyway. Rejecting the requests here tells people where to go,
//! and keeps their passwords and sessions away from this host.

use axum::http::Method;

use crate::accounts::is_account_path;
use crate::cluster::known_nodes::KnownNodes;
use crate::foundation::{App, Problem, problem};
use crate::server::endpoints::is_public_read;

/// Says that accounts are off, which the site needs to know.
const ACCOUNT_SERVICE: &str = "/api/v1/account/service";

/// Returns the response of a mining-only node to a request for `route`, unless it serves it.
pub(super) fn rejection(
    app: &App,
    nodes: &KnownNodes,
    method: &Method,
    route: &str,
) -> Option<Problem> {
    let is_served =
        is_public_read(method, route) && (route == ACCOUNT_SERVICE || !is_account_path(route));
    (!is_served).then(|| {
        let site = nodes.main_site_url(app).unwrap_or_else(|| "the pool's main site".to_owned());
        let detail =
            format!("this server offers only public data; use {site} for accounts and settings");
        Problem::new(problem::MAIN_SITE_REQUIRED, detail)
    })
}
