//! The table of the endpoints under `/api/v1`. The router, the `Allow` headers and the OpenAPI
//! document are derived from it. The admin endpoints have their own table, [`crate::paths`].
//!
//! ```text
//! /// Summary, for the OpenAPI document.
//! ///
//! /// Description, if any.
//! GET "/api/v1/blocks/{hash}" => blocks::public::block, Anyone, indexed::<Block>();
//! ```
//!
//! A row names the handler, the [`Auth`] that it requires and its [`Success`] response. The
//! parameters and the request body come from the handler's arguments. The handler's name is the
//! operation ID, so it must not change once it is released.
//!
//! [`Auth`]: crate::foundation::operation::Auth
//! [`Success`]: crate::foundation::operation::Success

/// Defines a function that returns the rows of one OpenAPI tag.
macro_rules! endpoints {
    (
        fn $name:ident, state = $state:ty, tag = $tag:literal $(, body_bytes_max = $limit:expr)?;
        $(
            $(#[doc = $doc:literal])+
            $method:ident $path:literal => $handler:path, $auth:ident, $success:expr;
        )+
    ) => {
        pub(super) fn $name() -> Vec<$crate::server::endpoints::PublicEndpoint<$state>> {
            use axum::routing::MethodFilter;
            use crate::foundation::operation::{Auth, Inputs, Operation};

            type Row = $crate::server::endpoints::PublicEndpoint<$state>;

            let rows = [$(
                Row::new(MethodFilter::$method, $path, $handler, Operation {
                    handler: stringify!($handler),
                    tag: $tag,
                    doc: &[$($doc),+],
                    auth: Auth::$auth,
                    inputs: Inputs::of::<_, $state>($handler),
                    success: $success,
                })
            ),+];
            rows.into_iter()$(.map(|row| row.body_bytes_max($limit)))?.collect()
        }
    };
}

mod accounts;
mod miners;
mod pool;

use std::collections::HashMap;
use std::sync::LazyLock;

use axum::Router;
use axum::extract::MatchedPath;
use axum::http::{Method, header};
use axum::response::{IntoResponse, Response};
use axum::routing::MethodFilter;

use super::state::ApiState;
use crate::foundation::endpoint::{self, Endpoint};
use crate::foundation::input::shorten;
use crate::foundation::operation::{Auth, Operation};
use crate::foundation::{Problem, problem};

pub(crate) type PublicEndpoint<S = ApiState> = Endpoint<S, Operation>;

/// The methods that the table may use, in the order of the `Allow` header.
pub(crate) const METHODS: [(MethodFilter, &str); 5] = [
    (MethodFilter::GET, "GET"),
    (MethodFilter::POST, "POST"),
    (MethodFilter::PUT, "PUT"),
    (MethodFilter::PATCH, "PATCH"),
    (MethodFilter::DELETE, "DELETE"),
];

/// The `Allow` header of a read-only path.
pub(crate) const READ_METHODS: &str = "GET, HEAD";

pub(crate) static ENDPOINTS: LazyLock<Vec<PublicEndpoint>> = LazyLock::new(|| {
    let tables = [
        pool::pool(),
        pool::network(),
        pool::nodes(),
        pool::blocks(),
        pool::payouts(),
        pool::ledger(),
        pool::events(),
        miners::miners(),
        miners::owners(),
        login(),
        accounts::accounts(),
        accounts::groups(),
        accounts::notifications(),
    ];
    tables.into_iter().flatten().collect()
});

/// The `Allow` header of each path that is not read-only.
static ALLOWED_METHODS: LazyLock<HashMap<&str, String>> = LazyLock::new(|| {
    let mut by_path: HashMap<&str, Vec<&str>> = HashMap::new();
    for (method, name) in METHODS {
        let name = if method == MethodFilter::GET { READ_METHODS } else { name };
        for row in ENDPOINTS.iter().filter(|row| row.method == method) {
            by_path.entry(row.path).or_default().push(name);
        }
    }
    let headers = by_path.into_iter().map(|(path, names)| (path, names.join(", ")));
    headers.filter(|(_, header)| header != READ_METHODS).collect()
});

/// Returns the routes of the public listener.
pub(crate) fn router() -> Router<ApiState> {
    endpoint::router(ENDPOINTS.iter())
}

/// Returns the routes that the panel's listener also serves: login, factors and sessions.
pub(crate) fn login_router<S: Clone + Send + Sync + 'static>() -> Router<S> {
    endpoint::router(&login())
}

/// Returns the methods that a path allows, or `None` if it allows only GET and HEAD.
pub(crate) fn methods_of(path: &str) -> Option<&'static str> {
    ALLOWED_METHODS.get(path).map(String::as_str)
}

/// Returns whether a request for `path` changes nothing and needs no credential.
pub(crate) fn is_public_read(method: &Method, path: &str) -> bool {
    let mut reads = ENDPOINTS.iter().filter(|row| row.method == MethodFilter::GET);
    method.is_safe() && !reads.any(|row| row.path == path && row.description.auth != Auth::Anyone)
}

fn login<S: 'static>() -> Vec<PublicEndpoint<S>> {
    accounts::login().into_iter().map(Endpoint::with_any_state).collect()
}

/// Fallback for unsupported methods.
pub(crate) async fn method_not_allowed(method: Method, path: Option<MatchedPath>) -> Response {
    let method = shorten(method.as_str());
    let allowed = path.and_then(|path| methods_of(path.as_str()));
    let allowed = allowed.unwrap_or(READ_METHODS);
    let detail = format!("method {method} is not allowed; use {allowed}");
    let problem = Problem::new(problem::METHOD_NOT_ALLOWED, detail);
    ([(header::ALLOW, allowed)], problem).into_response()
}
