//! Parsing and validation of admin requests.

use axum::Extension;
use axum::extract::rejection::PathRejection;
use axum::extract::{FromRequest, Path, Request};
use axum::response::{IntoResponse, Response};
use serde::de::DeserializeOwned;

use super::{Admin, Author, Peer};
use crate::foundation::private::{JsonBody, parse_body};
use crate::foundation::problem::{self, Problem};

pub(crate) type AdminResult<T> = Result<T, Problem>;

/// A request body with the fields `author` and `reason`.
pub(crate) trait ChangeRequest: DeserializeOwned + Send {
    fn author(&self) -> &str;
    fn reason(&self) -> &str;
}

/// Lets handlers extract these request bodies with [`Authored`].
macro_rules! change_requests {
    ($($request:ty),+) => {$(
        impl $crate::foundation::admin::ChangeRequest for $request {
            fn author(&self) -> &str {
                &self.author
            }

            fn reason(&self) -> &str {
                &self.reason
            }
        }
    )+};
}
pub(crate) use change_requests;

/// Extracts the body of a change together with its author. Rejects an invalid author or reason.
pub(crate) struct Authored<T>(pub(crate) Author, pub(crate) T);

impl<S: Send + Sync, T: ChangeRequest> FromRequest<S> for Authored<T> {
    type Rejection = Response;

    async fn from_request(request: Request, state: &S) -> Result<Self, Response> {
        let (Extension(peer), body) =
            <(Extension<Peer>, JsonBody<T>)>::from_request(request, state).await?;
        let body = parse_body(body).map_err(Problem::into_response)?;
        let author = Author::new(body.author().to_owned(), body.reason(), peer);
        Ok(Self(author.map_err(Problem::into_response)?, body))
    }
}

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
