//! Checks every endpoint against the OpenAPI document: response fields, errors and the handling of
//! hostile values.
//!
//! The cases are derived from the document, so new endpoints are covered automatically.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use anyhow::{Context, ensure};
use raftpool_ledger::testing::finalize_version;
use serde_json::{Map, Value};

use crate::incentives::{SUNDAY, advance_days, rules, set_rules};
use crate::support::{ALICE, TestPool};

/// Out-of-range numbers, injection attempts and invalid encodings.
const HOSTILE_VALUES: [&str; 30] = [
    "",
    "0",
    "-1",
    "1e9",
    "0x10",
    "1.5",
    "+1",
    "%20",
    "18446744073709551615",
    "18446744073709551616",
    "340282366920938463463374607431768211456",
    "NaN",
    "null",
    "true",
    "[]",
    "%00",
    "%ff%fe",
    "%",
    "%zz",
    "..%2f..%2f..%2fetc%2fpasswd",
    "%2e%2e",
    "'%20OR%201=1--",
    "%3Cscript%3Ealert(1)%3C%2Fscript%3E",
    "$%7Bjndi:ldap:%2F%2Fx%7D",
    "%F0%9F%92%A9",
    "%E2%80%AE",
    "xet:alice",
    "0101010101010101010101010101010101010101010101010101010101010101",
    "a;b|c&d",
    "\u{1}",
];

struct Contract {
    document: Value,
    /// Whether a response may omit the fields that its schema does not require.
    allows_omissions: bool,
}

impl Contract {
    fn read() -> anyhow::Result<Self> {
        let document = serde_json::from_str(raftpool_api::openapi_json())?;
        Ok(Self { document, allows_omissions: false })
    }

    fn of_panel() -> anyhow::Result<Self> {
        let document = serde_json::from_str(&raftpool_api::panel::openapi_json())?;
        Ok(Self { document, allows_omissions: true })
    }

    /// Returns the method, path template and operation of each endpoint.
    fn operations(&self) -> Vec<(&str, &str, &Value)> {
        let paths = self.document["paths"].as_object().into_iter().flatten();
        let operations = paths.flat_map(|(path, item)| {
            let methods = item.as_object().into_iter().flatten();
            methods.map(move |(method, operation)| (method.as_str(), path.as_str(), operation))
        });
        operations.collect()
    }

    fn codes(&self) -> BTreeSet<&str> {
        let codes = &self.document["components"]["schemas"]["ProblemCode"]["enum"];
        codes.as_array().into_iter().flatten().filter_map(Value::as_str).collect()
    }

    fn resolve<'a>(&'a self, schema: &'a Value) -> &'a Value {
        match schema["$ref"].as_str().and_then(|name| name.strip_prefix('#')) {
            Some(pointer) => self.document.pointer(pointer).unwrap_or(&Value::Null),
            None => schema,
        }
    }

    /// Collects a schema's properties, including those of its `allOf` parts.
    fn fields<'a>(&'a self, schema: &'a Value, into: &mut Map<String, Value>) {
        let schema = self.resolve(schema);
        for part in schema["allOf"].as_array().into_iter().flatten() {
            self.fields(part, into);
        }
        for (name, field) in schema["properties"].as_object().into_iter().flatten() {
            into.insert(name.clone(), field.clone());
        }
    }

    /// Returns whether a schema or one of its `allOf` parts requires a field.
    fn requires(&self, schema: &Value, name: &str) -> bool {
        let schema = self.resolve(schema);
        let list = |keyword: &str| schema[keyword].as_array().into_iter().flatten();
        list("required").any(|required| required == name)
            || list("allOf").any(|part| self.requires(part, name))
    }

    /// Recursively checks that a value has exactly the fields of its schema.
    fn check(&self, schema: &Value, value: &Value, location: &str) -> anyhow::Result<()> {
        let schema = self.resolve(schema);
        if ["type", "allOf", "oneOf"].iter().all(|keyword| schema[keyword].is_null())
            && schema["description"].is_string()
        {
            // Documented as any value.
            return Ok(());
        }
        if let Some(alternatives) = schema["oneOf"].as_array() {
            let errors: Vec<_> = alternatives
                .iter()
                .filter_map(|alternative| self.check(alternative, value, location).err())
                .map(|error| error.to_string())
                .collect();
            ensure!(errors.len() < alternatives.len(), "{}", errors.join("; or "));
            return Ok(());
        }
        if let Some(variants) = schema["enum"].as_array() {
            ensure!(variants.contains(value), "{location}: {value} is none of {variants:?}");
        }
        match value {
            Value::Object(fields) => {
                let mut known = Map::new();
                self.fields(schema, &mut known);
                if known.is_empty() {
                    let entry_schema = &schema["additionalProperties"];
                    ensure!(entry_schema.is_object(), "{location}: no fields are documented");
                    return Ok(());
                }
                let names: BTreeSet<_> = fields.keys().collect();
                let documented: BTreeSet<_> = known.keys().collect();
                let is_map = schema["unevaluatedProperties"].is_object();
                let may_omit =
                    |name: &str| is_map || self.allows_omissions && !self.requires(schema, name);
                ensure!(
                    names.is_subset(&documented)
                        && documented.difference(&names).all(|name| may_omit(name)),
                    "{location}: has {names:?}, documented {documented:?}"
                );
                for (name, value) in fields {
                    self.check(&known[name], value, &format!("{location}.{name}"))?;
                }
            }
            Value::Array(items) => {
                for (index, item) in items.iter().enumerate() {
                    let item_schema = schema["prefixItems"].get(index).unwrap_or(&schema["items"]);
                    self.check(item_schema, item, &format!("{location}[]"))?;
                }
            }
            _ => {
                let kind = match value {
                    Value::Null => "null",
                    Value::Bool(_) => "boolean",
                    Value::String(_) => "string",
                    _ => "integer",
                };
                let kinds = &schema["type"];
                let is_documented = *kinds == kind
                    || kinds.as_array().is_some_and(|kinds| kinds.iter().any(|each| each == kind));
                ensure!(is_documented, "{location}: {value} is no {kinds}");
            }
        }
        Ok(())
    }

    fn check_response(
        &self,
        method: &str,
        path: &str,
        status: u16,
        body: &Value,
    ) -> anyhow::Result<()> {
        let path = path.split('?').next().unwrap_or_default();
        let matches_path = |template: &str| {
            let mut pairs = template.split('/').zip(path.split('/'));
            template.split('/').count() == path.split('/').count()
                && pairs.all(|(part, actual)| part == actual || part.starts_with('{'))
        };
        let mut operations = self.operations().into_iter();
        let found =
            operations.find(|each| each.0.eq_ignore_ascii_case(method) && matches_path(each.1));
        let Some((_, template, operation)) = found else {
            return Ok(());
        };
        let responses = &operation["responses"];
        let fallback = if status >= 400 { &responses["default"] } else { &Value::Null };
        let documented = responses.get(status.to_string()).unwrap_or(fallback);
        ensure!(documented.is_object(), "{method} {path}: {status} is not documented: {body}");
        if status >= 400 {
            let code = body["code"].as_str().unwrap_or_default();
            ensure!(self.codes().contains(code), "{method} {path}: {body}");
        }
        match &documented["content"]["application/json"]["schema"] {
            Value::Null => Ok(()),
            schema => self.check(schema, body, template),
        }
    }
}

/// Checks a response's status and body against the document, if the path is documented.
pub fn check_response(method: &str, path: &str, status: u16, body: &Value) -> anyhow::Result<()> {
    static CONTRACT: LazyLock<Contract> = LazyLock::new(|| Contract::read().expect("a document"));
    CONTRACT.check_response(method, path, status, body)
}

/// Like [`check_response`], for the panel's document.
pub fn check_panel_response(
    method: &str,
    path: &str,
    status: u16,
    body: &Value,
) -> anyhow::Result<()> {
    static CONTRACT: LazyLock<Contract> =
        LazyLock::new(|| Contract::of_panel().expect("a document"));
    CONTRACT.check_response(method, path, status, body)
}

/// Returns a path parameter value that exists in the filled pool.
fn valid_value(name: &str) -> String {
    match name {
        "address" => ALICE.into(),
        "worker" => "garage".into(),
        "day" => SUNDAY.to_string(),
        "code" => "abcd2345".into(),
        "hash" => "01".repeat(32),
        "id" | "group" | "contact" | "token" => "1".into(),
        other => panic!("no value for the part {other} of a path; name one here"),
    }
}

fn parameters(operation: &Value, location: &str) -> Vec<String> {
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    let names = parameters
        .filter(|parameter| parameter["in"] == location)
        .filter_map(|parameter| parameter["name"].as_str());
    names.map(str::to_owned).collect()
}

fn valid_path(template: &str, operation: &Value) -> String {
    let names = parameters(operation, "path");
    names.iter().fold(template.to_owned(), |path, name| {
        path.replace(&format!("{{{name}}}"), &valid_value(name))
    })
}

#[test]
fn both_documents_declare_every_path_parameter() -> anyhow::Result<()> {
    for contract in [Contract::read()?, Contract::of_panel()?] {
        for (method, template, operation) in contract.operations() {
            let placeholders: Vec<_> = template.split(['{', '}']).skip(1).step_by(2).collect();
            assert_eq!(parameters(operation, "path"), placeholders, "{method} {template}");
        }
    }
    Ok(())
}

/// P8: responses contain exactly the fields that the document describes.
#[tokio::test]
async fn responses_have_exactly_the_documented_fields() -> anyhow::Result<()> {
    let contract = Contract::read()?;
    let pool = TestPool::filled().await?;
    pool.propose(finalize_version(1))?;
    set_rules(&pool, Some(rules()))?;
    pool.settle_block(4, 1_000_000)?;
    advance_days(&pool, 3)?;
    pool.record_block_worth(9, 1_000_000)?;
    let mut tried = 0;
    for (method, template, operation) in contract.operations() {
        // Owner-only endpoints are tested in `owners.rs`.
        if method != "get" || !operation["security"].is_null() {
            continue;
        }
        let content = &operation["responses"]["200"]["content"]["application/json"];
        if content.is_null() {
            continue;
        }
        let path = valid_path(template, operation);
        let response = pool.get(&path).await?;
        ensure!(response.status() == 200, "{path}: {}", response.status());
        let is_indexed = response.headers().contains_key("x-raftpool-index");
        let headers = &operation["responses"]["200"]["headers"];
        ensure!(is_indexed == headers.is_object(), "{path}: the index is documented wrongly");
        let body: Value = response.json().await?;
        contract.check(&content["schema"], &body, template)?;
        tried += 1;
    }
    assert!(tried >= 25, "only {tried}");
    Ok(())
}

/// P9: no parameter value makes a node fail. Each request succeeds or is rejected with an error
/// code.
#[tokio::test]
async fn hostile_parameters_never_cause_server_errors() -> anyhow::Result<()> {
    let contract = Contract::read()?;
    let codes = contract.codes();
    let pool = TestPool::with(|config| {
        config.min_index_timeout_ms = 1;
        config.event_streams_per_ip_max = usize::MAX;
        config.event_streams_max = usize::MAX;
    });
    let pool = pool.await?;
    pool.set_up()?;
    pool.credit(ALICE, "garage", 300)?;
    pool.record_block_worth(1, 1_000_000)?;
    let mut tried = 0;
    for (method, template, operation) in contract.operations() {
        let path = valid_path(template, operation);
        let mut paths = Vec::new();
        for value in HOSTILE_VALUES {
            for name in parameters(operation, "query") {
                paths.push(format!("{path}?{name}={value}"));
                paths.push(format!("{path}?{name}={value}&{name}={value}"));
            }
            for name in parameters(operation, "path") {
                let hostile = template.replace(&format!("{{{name}}}"), value);
                paths.push(valid_path(&hostile, operation));
            }
            paths.push(format!("{path}?{value}"));
        }
        let long = "9".repeat(4_000);
        let names = parameters(operation, "query");
        paths.extend(names.iter().map(|name| format!("{path}?{name}={long}")));
        for path in paths {
            let status = raw_status(&pool, method, &path, &codes).await?;
            let is_expected = matches!(status, 200 | 400 | 401 | 404 | 503);
            ensure!(is_expected, "{method} {path}: {status}");
            tried += 1;
        }
        let unknown = format!("{path}?unknown_parameter=1");
        ensure!(
            matches!(raw_status(&pool, method, &unknown, &codes).await?, 400 | 401),
            "{unknown}"
        );
    }
    assert!(tried > 2_000, "only {tried}");
    assert_eq!(pool.get("/livez").await?.status(), 200);
    Ok(())
}

/// Sends a raw request and returns its status. An error response must be a problem with a
/// documented code.
async fn raw_status(
    pool: &TestPool,
    method: &str,
    path: &str,
    codes: &BTreeSet<&str>,
) -> anyhow::Result<u16> {
    use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
    let stream = tokio::net::TcpStream::connect(pool.server.local_addr()).await?;
    let mut stream = BufReader::new(stream);
    let method = method.to_uppercase();
    let head = format!("{method} {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
    stream.write_all(head.as_bytes()).await?;
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    let status = line.get(9..12).with_context(|| format!("{path}: {line:?}"))?;
    let status: u16 = status.parse()?;
    if status == 200 {
        // Skip the body, because an event stream would never end.
        return Ok(status);
    }
    let mut rest = String::new();
    stream.read_to_string(&mut rest).await?;
    let body = rest.split_once("\r\n\r\n").map_or("", |(_, body)| body);
    if body.is_empty() {
        // The HTTP library rejects malformed requests without a body.
        return Ok(status);
    }
    let problem: Value = serde_json::from_str(body).with_context(|| format!("{path}: {rest}"))?;
    let code = problem["code"].as_str().unwrap_or_default();
    ensure!(codes.contains(code), "{path}: {problem}");
    Ok(status)
}
