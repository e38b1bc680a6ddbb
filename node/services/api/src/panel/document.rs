//! The OpenAPI document of the panel's endpoints, from which the frontend's types are generated.
//!
//! It is not served, and omits parameters and error responses.

use std::collections::BTreeMap;

use raftpool_ledger::operators::role_name;
use serde_json::{Value, json};

use super::permissions::permissions;
use crate::http::endpoint::{SchemaFn, Schemas};
use crate::http::openapi::normalize::normalize;

/// Returns the document as sorted, indented and deterministic JSON.
pub fn openapi_json() -> String {
    let mut schemas = Schemas::new();
    let mut content =
        |schema_fn: SchemaFn| json!({"application/json": {"schema": schema_fn(&mut schemas)}});
    let mut paths = Value::Null;
    for (path, permission) in permissions() {
        let mut operation = json!({
            "x-role": role_name(permission.role),
            "responses": {"200": {"description": "Success", "content": content(permission.response)}},
        });
        if let Some(body) = permission.body {
            operation["requestBody"] = json!({"required": true, "content": content(body)});
        }
        let method = if permission.body.is_some() { "post" } else { "get" };
        paths[path][method] = operation;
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
