//! Parsing and validation of admin requests.

use axum::extract::Path;
use axum::extract::rejection::PathRejection;

use super::changes::Admin;
pub(super) use crate::private::{JsonBody, parse_body};
use crate::problem::{self, Problem};

pub(super) type AdminResult<T> = Result<T, Problem>;

/// Returns the canonical form of an address in a request body.
pub(super) fn body_address(admin: &Admin, text: &str) -> AdminResult<String> {
    let address = admin.issuer.canonical_address(text);
    address.map_err(|error| Problem::field("address", error))
}

/// Returns the canonical form of an address in a request path.
pub(super) fn path_address(
    admin: &Admin,
    path: Result<Path<String>, PathRejection>,
) -> AdminResult<String> {
    let Path(text) =
        path.map_err(|_| Problem::new(problem::BAD_PATH, "invalid path: expected UTF-8"))?;
    let address = admin.issuer.canonical_address(&text);
    address.map_err(|error| Problem::new(problem::BAD_PATH, error))
}
