//! Request bodies and responses of the endpoints that are private to an owner or account.

use std::fmt;
use std::marker::PhantomData;

use axum::Json;
use axum::extract::rejection::JsonRejection;
use axum::http::{HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use serde::de::value::MapAccessDeserializer;
use serde::de::{MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize};

use super::problem::{self, INDEX_HEADER, Problem};
use super::reading::At;

pub(crate) type JsonBody<T> = Result<Json<Object<T>>, JsonRejection>;

/// A request body, which must be a JSON object: serde would also fill a struct from an array.
pub(crate) struct Object<T>(T);

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Object<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(ObjectVisitor(PhantomData))
    }
}

struct ObjectVisitor<T>(PhantomData<T>);

impl<'de, T: Deserialize<'de>> Visitor<'de> for ObjectVisitor<T> {
    type Value = Object<T>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<Object<T>, A::Error> {
        T::deserialize(MapAccessDeserializer::new(map)).map(Object)
    }
}

pub(crate) fn parse_body<T>(body: JsonBody<T>) -> Result<T, Problem> {
    match body {
        Ok(Json(Object(value))) => Ok(value),
        Err(rejection) => Err(Problem::new(problem::BAD_BODY, rejection.body_text())),
    }
}

pub(crate) fn created(index: u64, value: &impl Serialize) -> Response {
    let headers = [(INDEX_HEADER, HeaderValue::from(index))];
    (StatusCode::CREATED, headers, Json(value)).into_response()
}

pub(crate) fn no_content(index: u64) -> Response {
    let headers = [(INDEX_HEADER, HeaderValue::from(index))];
    (StatusCode::NO_CONTENT, headers).into_response()
}

/// Builds a response that must not be cached, with `Cache-Control: no-store` and no ETag.
pub(crate) fn uncached<T: Serialize>(indexed: At<T>) -> Response {
    let mut response = indexed.into_response();
    let headers = response.headers_mut();
    headers.remove(header::ETAG);
    let no_store = HeaderValue::from_static("no-store");
    headers.insert(header::CACHE_CONTROL, no_store);
    response
}
