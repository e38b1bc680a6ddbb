//! The answer to the authority's question over HTTP, which asks whichever node the name points to.
//!
//! It consists of the question and the account's thumbprint, so a node that knows the account can
//! answer every one. That gives nothing away: only who has the account's key can use the proof.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;

use super::shared::Shared;

/// Longest question; those of today have 43 characters.
const TOKEN_BYTES_MAX: usize = 128;

/// The path that authorities ask.
pub(crate) fn router(shared: Arc<Shared>) -> Router {
    Router::new().route("/.well-known/acme-challenge/{token}", get(answer)).with_state(shared)
}

async fn answer(State(shared): State<Arc<Shared>>, Path(token): Path<String>) -> Response {
    let is_letter = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    let is_token = token.len() <= TOKEN_BYTES_MAX && token.bytes().all(is_letter);
    match shared.thumbprint().filter(|_| is_token) {
        Some(thumbprint) => {
            let kind = [(header::CONTENT_TYPE, "application/octet-stream")];
            (kind, format!("{token}.{thumbprint}")).into_response()
        }
        None => StatusCode::NOT_FOUND.into_response(),
    }
}
