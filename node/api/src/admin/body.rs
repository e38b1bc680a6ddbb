//! What operators send, and how it is refused.

use axum::extract::Path;
use axum::extract::rejection::PathRejection;

use super::changes::Admin;
pub(super) use crate::private::{Given, of_body};
use crate::problem::{self, Problem};

pub(super) type Answer<T> = Result<T, Problem>;

/// The spelling that an address of a body is known under.
pub(super) fn address_of(admin: &Admin, text: &str) -> Answer<String> {
    let address = admin.issuer.canonical_address(text);
    address.map_err(|error| Problem::field("address", error))
}

/// The same for the address that a path names.
pub(super) fn address_in(
    admin: &Admin,
    path: Result<Path<String>, PathRejection>,
) -> Answer<String> {
    let Path(text) =
        path.map_err(|_| Problem::new(problem::BAD_PATH, "invalid path: expected UTF-8"))?;
    let address = admin.issuer.canonical_address(&text);
    address.map_err(|error| Problem::new(problem::BAD_PATH, error))
}
