//! Makes the document as plain as the answers are.
//!
//! The generator writes the fields of a generic type out wherever it is used, and takes a field that
//! may be null for one that may be missing. Here what has a name is referred to by it, and every
//! field of an answer is required, because answers leave nothing out.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

/// The one answer whose optional fields may really be left out, as those of requests may.
const PROBLEM: &str = "Problem";

/// What is sent to change something, and must change something.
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
            // The generator has no word for it: a change of nothing is refused.
            fields.insert("minProperties".into(), 1.into());
        }
    }
}

/// Names of the schemas that bodies of requests are made of.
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

/// Names of the schemas with fields, by what they say.
fn named(schemas: &Map<String, Value>) -> BTreeMap<String, String> {
    let with_fields = schemas.iter().filter(|(_, schema)| schema.get("properties").is_some());
    with_fields.map(|(name, schema)| (schema.to_string(), name.clone())).collect()
}

/// Puts a reference wherever a named schema is written out.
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

/// Returns whether a schema is that of a map with known keys, which stay optional. Both keywords allow
/// further keys, but for `additionalProperties` generators emit types that accept a misspelt one.
fn rewrite_map(fields: &mut Map<String, Value>) -> bool {
    let is_map = fields.contains_key("properties")
        && fields.get("additionalProperties").is_some_and(Value::is_object);
    if is_map && let Some(values) = fields.remove("additionalProperties") {
        fields.insert("unevaluatedProperties".into(), values);
    }
    is_map
}

/// The generator calls every number of 64 bits `int64`; those of the pool have no sign, and the largest
/// ones that may be sent to it are above those that have one.
fn take_sign_off(fields: &mut Map<String, Value>, is_answer: bool) {
    let is_unsigned = fields.get("minimum") == Some(&json!(0));
    if is_unsigned && fields.get("format") == Some(&json!("int64")) {
        fields.insert("format".into(), "uint64".into());
        if !is_answer {
            fields.insert("maximum".into(), u64::MAX.into());
        }
    }
}

/// What is said of a field that may be null belongs to the field and not to one of its forms.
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
