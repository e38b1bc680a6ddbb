//! Parsing and validation of admin requests.

use axum::extract::Path;
use axum::extract::rejection::PathRejection;

use super::changes::Admin;
pub(crate) use crate::http::private::{JsonBody, parse_body};
use crate::http::problem::{self, Problem};

pub(crate) type AdminResult<T> = Result<T, Problem>;

/// Returns the canonical form of an address in a request body.
pub(crate) fn body_address(admin: &Admin, text: &str) -> AdminResult<String> {
    let address = admin.issuer.canonical_address(text);
    address.map_err(|error| Problem::field("address", error))
}

/// Returns the canonical form of an address in a request path.
pub(crate) fn path_address(
    admin: &Admin,
    path: Result<Path<String>, PathRejection>,
) -> AdminResult<String> {
    let Path(text) =
        path.map_err(|_| Problem::new(problem::BAD_PATH, "invalid path: expected UTF-8"))?;
    let address = admin.issuer.canonical_address(&text);
    address.map_err(|error| Problem::new(problem::BAD_PATH, error))
}
