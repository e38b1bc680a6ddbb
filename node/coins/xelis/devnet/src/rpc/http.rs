//! JSON-RPC over HTTP.

use axum::{
    http::{StatusCode, header},
    response::{IntoResponse, Response},
};

use super::{Outcome, Service, process};
use crate::net::Connection;

/// Executes the request in an HTTP body.
pub(crate) async fn handle_http<S: Service>(
    service: &S,
    connection: &Connection,
    body: &[u8],
) -> Response {
    match process(service, body).await {
        Outcome::Respond(None) => StatusCode::OK.into_response(),
        Outcome::Respond(Some(response)) => {
            ([(header::CONTENT_TYPE, "application/json")], response.to_string()).into_response()
        }
        Outcome::Http500 => StatusCode::INTERNAL_SERVER_ERROR.into_response(),
        Outcome::Disconnect => {
            connection.abort();
            std::future::pending().await
        }
        Outcome::Hang => std::future::pending().await,
    }
}
