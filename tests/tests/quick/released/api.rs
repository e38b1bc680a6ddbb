//! Compatibility of the HTTP API, checked against its OpenAPI document.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use raftpool_tests::files::read;
use serde_json::Value;

use super::list::{Surface, compare};

/// Recursion limit for self-referential schemas. Greater than the depth of any response.
const DEPTH_MAX: usize = 8;

/// Collects the parameters and fields of each operation in an OpenAPI document.
struct Document<'a> {
    schemas: &'a Value,
    found: Surface,
}

impl<'a> Document<'a> {
    fn read(kind: &str, document: &'a Value) -> Result<Surface> {
        let mut all = Self { schemas: &document["components"]["schemas"], found: Surface::new() };
        for (path, operations) in document["paths"].as_object().context("paths")? {
            for (method, operation) in operations.as_object().context("operations")? {
                all.operation(&format!("{kind} {} {path}", method.to_uppercase()), operation);
            }
        }
        let problems = document["components"]["responses"].as_object();
        for (_, problem) in problems.into_iter().flatten() {
            all.content(&format!("{kind} problem"), problem);
        }
        Ok(all.found)
    }

    fn operation(&mut self, name: &str, operation: &'a Value) {
        let items = self.found.entry(name.to_owned()).or_default();
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            if parameter["in"] == "query" {
                items.insert(format!("?{}", parameter["name"].as_str().unwrap_or_default()));
            }
        }
        let responses = operation["responses"].as_object().into_iter().flatten();
        for (_, response) in responses.filter(|(status, _)| status.starts_with('2')) {
            self.content(name, response);
        }
        self.content(&format!("{name} body"), &operation["requestBody"]);
    }

    fn content(&mut self, name: &str, message: &'a Value) {
        for content in message["content"].as_object().into_iter().flat_map(|all| all.values()) {
            self.fields(name, "", &content["schema"], DEPTH_MAX);
        }
    }

    /// Collects the fields of the object at `path` within a message, recursively.
    fn fields(&mut self, name: &str, path: &str, schema: &'a Value, depth: usize) {
        if depth == 0 {
            return;
        }
        for variant in self.variants(schema) {
            for (field, value) in variant["properties"].as_object().into_iter().flatten() {
                self.field(name, path, field, value, depth - 1);
            }
            for others in ["additionalProperties", "unevaluatedProperties"] {
                if variant[others].is_object() {
                    self.field(name, path, "*", &variant[others], depth - 1);
                }
            }
            if variant["items"].is_object() {
                self.fields(name, &format!("{path}[]"), &variant["items"], depth - 1);
            }
        }
    }

    /// Records a field with its types (`height:integer`) and any enumerated values
    /// (`status=settled`).
    fn field(&mut self, name: &str, path: &str, field: &str, schema: &'a Value, depth: usize) {
        let mut items = BTreeSet::new();
        for variant in self.variants(schema) {
            let item = self.variants(&variant["items"]);
            for variant in item.into_iter().chain([variant]) {
                let kinds = variant["type"]
                    .as_array()
                    .map_or(vec![&variant["type"]], |all| all.iter().collect());
                let kinds = kinds.into_iter().filter_map(Value::as_str);
                let plain = kinds.filter(|kind| !["array", "object", "null"].contains(kind));
                items.extend(plain.map(|kind| format!("{field}:{kind}")));
                let values =
                    variant["enum"].as_array().into_iter().flatten().chain(variant.get("const"));
                items.extend(
                    values.filter_map(Value::as_str).map(|value| format!("{field}={value}")),
                );
            }
        }
        if items.is_empty() {
            items.insert(field.to_owned());
        }
        let subject = format!("{name} {path}").trim_end().to_owned();
        self.found.entry(subject).or_default().extend(items);
        let inner = format!("{path}.{field}");
        self.fields(name, inner.trim_start_matches('.'), schema, depth);
    }

    /// Resolves a schema's references and alternatives, and returns all resulting schemas.
    fn variants(&self, schema: &'a Value) -> Vec<&'a Value> {
        let mut variants = Vec::new();
        let mut pending = vec![schema];
        while let Some(schema) = pending.pop() {
            if let Some(reference) = schema["$ref"].as_str() {
                pending.push(&self.schemas[reference.rsplit('/').next().unwrap_or_default()]);
            }
            for kind in ["oneOf", "anyOf", "allOf"] {
                pending.extend(schema[kind].as_array().into_iter().flatten());
            }
            variants.push(schema);
        }
        variants
    }
}

#[test]
fn released_api_surface_is_preserved() -> Result<()> {
    let document: Value = serde_json::from_str(&read("dashboard/openapi.json")?)?;
    compare("api", Document::read("api", &document)?)
}

#[test]
fn released_panel_api_surface_is_preserved() -> Result<()> {
    let document: Value = serde_json::from_str(&read("dashboard/panel.openapi.json")?)?;
    compare("panel", Document::read("panel", &document)?)
}
