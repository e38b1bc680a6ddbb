//! Responds to ACME HTTP challenges, which can reach any node that the domain resolves to.
//!
//! The response is the token plus the account's thumbprint, so a node that knows the account can
//! respond to every token. This is safe, because only the holder of the account key can use the
//! proof.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, State};
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;

use super::store::AcmeStore;

/// Maximum token length. Current tokens have 43 characters.
const TOKEN_BYTES_MAX: usize = 128;

pub(crate) fn router(store: Arc<AcmeStore>) -> Router {
    Router::new()
        .route("/.well-known/acme-challenge/{token}", get(key_authorization))
        .with_state(store)
}

async fn key_authorization(
    State(store): State<Arc<AcmeStore>>,
    Path(token): Path<String>,
) -> Response {
    let is_base64url = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
    let is_token = token.len() <= TOKEN_BYTES_MAX && token.bytes().all(is_base64url);
    match store.thumbprint().filter(|_| is_token) {
        Some(thumbprint) => {
            let kind = [(header::CONTENT_TYPE, "application/octet-stream")];
            (kind, format!("{token}.{thumbprint}")).into_response()
        }
        None => StatusCode::NOT_FOUND.into_response(),
    }
}
