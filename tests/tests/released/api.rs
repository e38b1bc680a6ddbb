//! Compatibility of the HTTP API, checked against its OpenAPI document.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use serde_json::Value;

use super::list::{Surface, compare, read};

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
        let words = self.found.entry(name.to_owned()).or_default();
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            if parameter["in"] == "query" {
                words.insert(format!("?{}", parameter["name"].as_str().unwrap_or_default()));
            }
        }
        let answers = operation["responses"].as_object().into_iter().flatten();
        for (_, answer) in answers.filter(|(status, _)| status.starts_with('2')) {
            self.content(name, answer);
        }
        self.content(&format!("{name} body"), &operation["requestBody"]);
    }

    fn content(&mut self, name: &str, message: &'a Value) {
        for content in message["content"].as_object().into_iter().flat_map(|all| all.values()) {
            self.fields(name, "", &content["schema"], DEPTH_MAX);
        }
    }

    /// Collects the fields of the object at `path` within a message, recursively.
    fn fields(&mut self, name: &str, place: &str, schema: &'a Value, depth: usize) {
        if depth == 0 {
            return;
        }
        for shape in self.shapes(schema) {
            for (field, value) in shape["properties"].as_object().into_iter().flatten() {
                self.field(name, place, field, value, depth - 1);
            }
            for others in ["additionalProperties", "unevaluatedProperties"] {
                if shape[others].is_object() {
                    self.field(name, place, "*", &shape[others], depth - 1);
                }
            }
            if shape["items"].is_object() {
                self.fields(name, &format!("{place}[]"), &shape["items"], depth - 1);
            }
        }
    }

    /// Records a field with its types (`height:integer`) and any enumerated values
    /// (`status=settled`).
    fn field(&mut self, name: &str, place: &str, field: &str, schema: &'a Value, depth: usize) {
        let mut words = BTreeSet::new();
        for shape in self.shapes(schema) {
            let item = self.shapes(&shape["items"]);
            for shape in item.into_iter().chain([shape]) {
                let kinds = shape["type"]
                    .as_array()
                    .map_or(vec![&shape["type"]], |all| all.iter().collect());
                let kinds = kinds.into_iter().filter_map(Value::as_str);
                let plain = kinds.filter(|kind| !["array", "object", "null"].contains(kind));
                words.extend(plain.map(|kind| format!("{field}:{kind}")));
                let values =
                    shape["enum"].as_array().into_iter().flatten().chain(shape.get("const"));
                words.extend(
                    values.filter_map(Value::as_str).map(|value| format!("{field}={value}")),
                );
            }
        }
        if words.is_empty() {
            words.insert(field.to_owned());
        }
        let subject = format!("{name} {place}").trim_end().to_owned();
        self.found.entry(subject).or_default().extend(words);
        let inner = format!("{place}.{field}");
        self.fields(name, inner.trim_start_matches('.'), schema, depth);
    }

    /// Resolves a schema's references and alternatives, and returns all resulting schemas.
    fn shapes(&self, schema: &'a Value) -> Vec<&'a Value> {
        let mut shapes = Vec::new();
        let mut open = vec![schema];
        while let Some(schema) = open.pop() {
            if let Some(reference) = schema["$ref"].as_str() {
                open.push(&self.schemas[reference.rsplit('/').next().unwrap_or_default()]);
            }
            for kind in ["oneOf", "anyOf", "allOf"] {
                open.extend(schema[kind].as_array().into_iter().flatten());
            }
            shapes.push(schema);
        }
        shapes
    }
}

#[test]
fn every_path_parameter_and_field_of_the_api_that_was_released_is_still_there() -> Result<()> {
    let document: Value = serde_json::from_str(&read("dashboard/openapi.json")?)?;
    compare("api", Document::read("api", &document)?)
}

#[test]
fn every_path_parameter_and_field_of_the_panel_that_was_released_is_still_there() -> Result<()> {
    let document: Value = serde_json::from_str(&read("dashboard/panel.openapi.json")?)?;
    compare("panel", Document::read("panel", &document)?)
}
