//! Normalizes the generated OpenAPI document to match the actual responses.
//!
//! The generator inlines the fields of a generic type wherever it is used, and treats nullable
//! fields as optional. This module replaces inlined schemas with references and marks every
//! response field as required, because responses never omit fields.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

/// The only response whose optional fields can be omitted, like those of requests.
const PROBLEM: &str = "Problem";

/// A request body that must have at least one field.
const CHANGE: &str = "ChangeSettings";

/// Rewrites the schemas of a document.
pub(crate) fn tidy(document: &mut Value) {
    let sent = sent(document);
    let Some(Value::Object(schemas)) = document.pointer_mut("/components/schemas") else {
        return;
    };
    let named = named(schemas);
    for (name, schema) in schemas {
        let is_answer = name != PROBLEM && !sent.contains(name);
        if let Value::Object(fields) = schema {
            for value in fields.values_mut() {
                refer(value, &named);
            }
        }
        rewrite(schema, is_answer);
        if let (CHANGE, Value::Object(fields)) = (name.as_str(), schema) {
            // The generator cannot express that an empty change is rejected.
            fields.insert("minProperties".into(), 1.into());
        }
    }
}

/// Returns the names of the schemas reachable from request bodies.
fn sent(document: &Value) -> BTreeSet<String> {
    let operations = inside(&document["paths"]).flat_map(inside);
    let mut left: Vec<&Value> = operations.map(|each| &each["requestBody"]).collect();
    let mut names = BTreeSet::new();
    while let Some(value) = left.pop() {
        left.extend(inside(value));
        if let Some((_, name)) = value["$ref"].as_str().and_then(|to| to.rsplit_once('/'))
            && names.insert(name.to_owned())
        {
            left.push(&document["components"]["schemas"][name]);
        }
    }
    names
}

fn inside(value: &Value) -> impl Iterator<Item = &Value> {
    let fields = value.as_object().into_iter().flat_map(Map::values);
    fields.chain(value.as_array().into_iter().flatten())
}

/// Maps the serialized form of each schema that has properties to its name.
fn named(schemas: &Map<String, Value>) -> BTreeMap<String, String> {
    let with_fields = schemas.iter().filter(|(_, schema)| schema.get("properties").is_some());
    with_fields.map(|(name, schema)| (schema.to_string(), name.clone())).collect()
}

/// Replaces inlined copies of named schemas with references.
fn refer(value: &mut Value, named: &BTreeMap<String, String>) {
    if value.get("properties").is_some()
        && let Some(name) = named.get(&value.to_string())
    {
        *value = json!({ "$ref": format!("#/components/schemas/{name}") });
        return;
    }
    match value {
        Value::Object(fields) => fields.values_mut().for_each(|value| refer(value, named)),
        Value::Array(items) => items.iter_mut().for_each(|item| refer(item, named)),
        _ => {}
    }
}

fn rewrite(value: &mut Value, is_answer: bool) {
    match value {
        Value::Object(fields) => {
            let is_map = rewrite_map(fields);
            if is_answer
                && !is_map
                && let Some(Value::Object(properties)) = fields.get("properties")
            {
                let names: Vec<_> = properties.keys().cloned().collect();
                fields.insert("required".into(), names.into());
            }
            take_sign_off(fields, is_answer);
            raise_description(fields);
            let values = fields.values_mut();
            values.for_each(|value| rewrite(value, is_answer));
        }
        Value::Array(items) => items.iter_mut().for_each(|item| rewrite(item, is_answer)),
        _ => {}
    }
}

/// Rewrites `additionalProperties` to `unevaluatedProperties` in a map with known keys, and returns
/// whether the schema is such a map. Its keys stay optional.
///
/// Both keywords allow further keys, but for `additionalProperties`, client generators emit types
/// that accept misspelt keys.
fn rewrite_map(fields: &mut Map<String, Value>) -> bool {
    let is_map = fields.contains_key("properties")
        && fields.get("additionalProperties").is_some_and(Value::is_object);
    if is_map && let Some(values) = fields.remove("additionalProperties") {
        fields.insert("unevaluatedProperties".into(), values);
    }
    is_map
}

/// Changes the format of unsigned integers to `uint64`. The generator labels every 64-bit integer
/// `int64`, but requests may contain values above `i64::MAX`.
fn take_sign_off(fields: &mut Map<String, Value>, is_answer: bool) {
    let is_unsigned = fields.get("minimum") == Some(&json!(0));
    if is_unsigned && fields.get("format") == Some(&json!("int64")) {
        fields.insert("format".into(), "uint64".into());
        if !is_answer {
            fields.insert("maximum".into(), u64::MAX.into());
        }
    }
}

/// Moves the description of a nullable field from its `oneOf` variant to the field itself.
fn raise_description(fields: &mut Map<String, Value>) {
    let Some(Value::Array(forms)) = fields.get_mut("oneOf") else {
        return;
    };
    let is_nullable = forms.iter().any(|form| form["type"] == "null");
    let described =
        forms.iter_mut().filter_map(Value::as_object_mut).find(|form| form.contains_key("$ref"));
    let description = described.and_then(|form| form.remove("description"));
    if is_nullable && let Some(description) = description {
        fields.insert("description".into(), description);
    }
}
