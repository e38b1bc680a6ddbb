//! Typed paths of endpoints, and the prefix that selects a coin.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use axum::routing::MethodFilter;

/// The roots after which a coin's prefix is inserted.
pub(crate) const API_ROOTS: [&str; 2] = ["/api/v1", "/admin/v1"];

/// The segment that precedes a coin's name in a path.
pub(crate) const COIN_PREFIX: &str = "/coins/";

/// Returns the path of an endpoint or page for the named coin. Single-coin releases do not serve
/// such paths, even for the default coin.
pub fn for_coin(path: &str, coin_name: &str) -> String {
    let root = API_ROOTS.into_iter().find(|root| path.starts_with(*root));
    let (root, rest) = path.split_at(root.map_or(0, str::len));
    format!("{root}{COIN_PREFIX}{coin_name}{rest}")
}

/// Splits a path that starts with `/coins/{name}` into the coin name and the remainder.
pub(crate) fn split_page(path: &str) -> Option<(&str, &str)> {
    let remainder = path.strip_prefix(COIN_PREFIX)?;
    let (name, rest) = remainder.split_at(remainder.find('/').unwrap_or(remainder.len()));
    (!name.is_empty()).then_some((name, rest))
}

/// A GET endpoint with response type `T`.
pub struct Get<T> {
    path: Cow<'static, str>,
    parameters: Vec<(&'static str, String)>,
    response: PhantomData<fn() -> T>,
}

/// A POST endpoint with request body `B` and response type `T`.
pub struct Post<B, T> {
    path: Cow<'static, str>,
    types: PhantomData<fn(B) -> T>,
}

impl<T> Get<T> {
    pub(crate) const METHOD: MethodFilter = MethodFilter::GET;

    pub(crate) const fn new(path: &'static str) -> Self {
        Self { path: Cow::Borrowed(path), parameters: Vec::new(), response: PhantomData }
    }

    pub fn path(&self) -> &str {
        &self.path
    }

    /// Returns the query parameters.
    pub fn parameters(&self) -> &[(&'static str, String)] {
        &self.parameters
    }

    /// Replaces the path's `{placeholder}`.
    pub fn with_segment(self, segment: &str) -> Self {
        Self { path: fill_placeholder(&self.path, segment).into(), ..self }
    }

    /// Adds a query parameter.
    pub fn with(mut self, name: &'static str, value: impl fmt::Display) -> Self {
        self.parameters.push((name, value.to_string()));
        self
    }
}

impl<B, T> Post<B, T> {
    pub(crate) const METHOD: MethodFilter = MethodFilter::POST;

    pub(crate) const fn new(path: &'static str) -> Self {
        Self { path: Cow::Borrowed(path), types: PhantomData }
    }

    pub fn path(&self) -> &str {
        &self.path
    }

    /// Replaces the path's `{placeholder}`.
    pub fn with_segment(self, segment: &str) -> Self {
        Self { path: fill_placeholder(&self.path, segment).into(), ..self }
    }
}

fn fill_placeholder(path: &str, segment: &str) -> String {
    let parts = path.split_once('{');
    let parts = parts.and_then(|(before, rest)| Some((before, rest.split_once('}')?.1)));
    let (before, after) = parts.unwrap_or((path, ""));
    format!("{before}{segment}{after}")
}
