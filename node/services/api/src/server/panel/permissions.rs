//! Enforces the roles of the [endpoint table](crate::server::admin::endpoints).

use std::sync::Arc;

use axum::extract::{MatchedPath, Request};
use axum::http::{HeaderValue, header};
use axum::middleware::Next;
use axum::response::Response;
use raftpool_ledger::operators::role_name;

use crate::auth::Caller;
use crate::foundation::admin::Peer;
use crate::foundation::{Problem, problem};
use crate::server::admin::access::Effect;
use crate::server::admin::endpoints::permissions;

/// Middleware that admits a request only if the table allows it for the caller's role.
pub(super) async fn authorize(
    path: MatchedPath,
    caller: Caller,
    mut request: Request,
    next: Next,
) -> Result<Response, Problem> {
    let is_post = !request.method().is_safe();
    let found =
        permissions().find(|(listed, it)| *listed == path.as_str() && it.body.is_some() == is_post);
    let Some((_, permission)) = found else {
        let detail =
            "this operation is not available in the admin panel; use the command line on a node";
        return Err(Problem::new(problem::FORBIDDEN, detail));
    };
    if caller.record.role() < permission.role {
        let (needed, own) = (role_name(permission.role), role_name(caller.record.role()));
        let detail = format!("this operation requires the {needed} role; your role is {own}");
        return Err(Problem::new(problem::FORBIDDEN, detail));
    }
    if permission.effect == Effect::Change {
        caller.require_step_up()?;
    }
    let (name, role) = (caller.name.clone(), caller.record.role());
    request.extensions_mut().insert(Peer::Panel { name, role, session_hash: caller.hash });
    request.extensions_mut().insert(Arc::new(caller));
    let mut response = next.run(request).await;
    let headers = response.headers_mut();
    headers.insert(header::CACHE_CONTROL, HeaderValue::from_static("no-store"));
    Ok(response)
}
