//! The OpenAPI document of the panel's endpoints, from which the frontend's types are generated.
//!
//! It is not served, and omits parameters and error responses.

use std::collections::BTreeMap;

use raftpool_ledger::operators::role_name;
use serde_json::{Value, json};
use utoipa::openapi::{Ref, RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::permissions::PERMISSIONS;
use crate::http::openapi::normalize::normalize;
use crate::http::reading::At;

/// Schemas by name.
type Schemas = Vec<(String, RefOr<Schema>)>;

/// Returns a type's schema and registers the schemas that it references.
pub(super) type SchemaFn = fn(&mut Schemas) -> RefOr<Schema>;

/// Returns the document as sorted, indented and deterministic JSON.
pub fn openapi_json() -> String {
    let mut schemas = Schemas::new();
    let mut content =
        |schema_fn: SchemaFn| json!({"application/json": {"schema": schema_fn(&mut schemas)}});
    let mut paths = Value::Null;
    for permission in PERMISSIONS.iter() {
        let mut operation = json!({
            "x-role": role_name(permission.role),
            "responses": {"200": {"description": "Success", "content": content(permission.response)}},
        });
        if let Some(body) = permission.body {
            operation["requestBody"] = json!({"required": true, "content": content(body)});
        }
        let method = if permission.body.is_some() { "post" } else { "get" };
        paths[&permission.path][method] = operation;
    }
    let mut document = json!({
        "openapi": "3.1.0",
        "info": {"title": "Raftpool admin panel", "version": "1"},
        "paths": paths,
        "components": {"schemas": BTreeMap::from_iter(schemas)},
    });
    normalize(&mut document);
    format!("{document:#}\n")
}

/// Registers a type's schema and returns a reference to it.
pub(super) fn schema_ref<T: ToSchema>(schemas: &mut Schemas) -> RefOr<Schema> {
    T::schemas(schemas);
    schemas.push((T::name().into(), T::schema()));
    Ref::from_schema_name(T::name()).into()
}

/// Returns the schema of a type together with the log index and ledger time at which it was read.
pub(super) fn indexed_schema<T: ToSchema>(schemas: &mut Schemas) -> RefOr<Schema>
where
    At<T>: PartialSchema,
{
    schema_ref::<T>(schemas);
    At::<T>::schema()
}
