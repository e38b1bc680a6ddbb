//! The CORS allowlist.

use std::sync::Arc;

use axum::http::{HeaderMap, HeaderValue, header};

/// Origins that may read API responses.
#[derive(Clone)]
pub(crate) struct Origins(Arc<Vec<String>>);

impl Origins {
    pub(crate) fn new(origins: Vec<String>) -> Self {
        Self(Arc::new(origins))
    }

    /// Returns the listed origins, without the wildcard.
    pub(crate) fn explicit(&self) -> impl Iterator<Item = &str> {
        let explicit = self.0.iter().filter(|origin| *origin != "*");
        explicit.map(String::as_str)
    }

    pub(crate) fn allows_all(&self) -> bool {
        self.0.iter().any(|origin| origin == "*")
    }

    /// Returns the `Access-Control-Allow-Origin` value for a request, if its origin is allowed.
    pub(crate) fn allowed(&self, headers: &HeaderMap) -> Option<HeaderValue> {
        if self.allows_all() {
            return Some(HeaderValue::from_static("*"));
        }
        let origin = headers.get(header::ORIGIN)?;
        let is_allowed = self.0.iter().any(|allowed| origin == allowed.as_str());
        is_allowed.then(|| origin.clone())
    }
}
