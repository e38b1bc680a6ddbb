//! Liveness (`/livez`) and readiness (`/readyz`) probes.
//!
//! Both are served by the API listener and by a dedicated probe listener (`server`), which keeps
//! responding when the API is saturated.

mod checks;
mod verbose;

use std::sync::Arc;

use axum::Json;
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use raftpool_coin_traits::Condition;

use crate::cluster::node_types::Readiness;
use crate::foundation::{App, Problem, RawParams};
use checks::Purpose;

pub(crate) use checks::Checks;
pub use checks::is_ready_for_miners;

/// `GET /livez` on the API's listener.
pub(crate) async fn livez(
    State(checks): State<Arc<Checks>>,
    uri: Uri,
) -> Result<Response, Problem> {
    respond_livez(&checks, &uri)
}

/// `GET /readyz` on the API's listener, which is public.
pub(crate) async fn readyz(
    app: App,
    State(checks): State<Arc<Checks>>,
    uri: Uri,
) -> Result<Response, Problem> {
    let (mut conditions, is_verbose) = check_readiness(&checks, &uri).await?;
    if !app.serves_diagnostics {
        let is_ready = conditions.iter().all(Condition::is_satisfied);
        let verdict = Condition::new("ready", is_ready, "the health listener has the details");
        return Ok(readiness_response(vec![verdict], is_verbose));
    }
    checks.redact(&mut conditions).await;
    Ok(readiness_response(conditions, is_verbose))
}

/// Responds from memory only.
pub(crate) fn respond_livez(checks: &Arc<Checks>, uri: &Uri) -> Result<Response, Problem> {
    let parameters = RawParams::parse(uri, &["verbose"])?;
    let liveness = checks.liveness();
    if parameters.has("verbose") {
        return Ok(verbose_response("livez", &[liveness]));
    }
    let status = status_of(liveness.met);
    Ok((status, Json(liveness)).into_response())
}

/// `GET /readyz` on the private listener.
pub(crate) async fn respond_readyz(checks: &Arc<Checks>, uri: &Uri) -> Result<Response, Problem> {
    let (conditions, is_verbose) = check_readiness(checks, uri).await?;
    Ok(readiness_response(conditions, is_verbose))
}

/// Evaluates the requested readiness conditions. Also returns whether `verbose` is set.
async fn check_readiness(checks: &Checks, uri: &Uri) -> Result<(Vec<Condition>, bool), Problem> {
    let parameters = RawParams::parse(uri, &["for", "verbose"])?;
    let purpose: Option<Purpose> = parameters.read("for")?;
    let purpose = purpose.unwrap_or(Purpose::Everything);
    Ok((checks.readiness(purpose).await, parameters.has("verbose")))
}

fn readiness_response(conditions: Vec<Condition>, is_verbose: bool) -> Response {
    if is_verbose {
        return verbose_response("readyz", &conditions);
    }
    let readiness = Readiness::from(conditions);
    (status_of(readiness.ready), Json(readiness)).into_response()
}

fn verbose_response(name: &str, conditions: &[Condition]) -> Response {
    let is_met = conditions.iter().all(Condition::is_satisfied);
    (status_of(is_met), verbose::lines(name, conditions)).into_response()
}

fn status_of(is_met: bool) -> StatusCode {
    if is_met { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }
}
