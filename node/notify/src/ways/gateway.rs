//! A generic SMS gateway whose requests are built from templates.

use hyper::header::CONTENT_TYPE;
use serde_json::Value;
use url::form_urlencoded;

use super::call::{Answer, FORM, JSON, Request, parse, with_body};
use crate::{Failure, FailureKind};

type Escape = fn(&str) -> String;

pub(super) fn request(
    method: &str,
    url: &str,
    headers: &[(String, String)],
    body: &str,
    values: &[(&str, &str)],
) -> Result<Request, Failure> {
    let mut head = hyper::Request::builder()
        .method(method.to_ascii_uppercase().as_str())
        .uri(parse(&fill(url, values, in_url))?.as_str());
    for (name, template) in headers {
        head = head.header(name, fill(template, values, str::to_owned));
    }
    let named = headers.iter().find(|(name, _)| CONTENT_TYPE == name.as_str());
    let likely = match body.trim_start().chars().next() {
        Some('{' | '[') if body.contains('"') => JSON,
        Some('<') => "application/xml",
        _ => FORM,
    };
    if named.is_none() && !body.is_empty() {
        head = head.header(CONTENT_TYPE, likely);
    }
    let escape: Escape = match named.map_or(likely, |(_, named)| named).to_ascii_lowercase() {
        kind if kind.contains("json") => in_json,
        kind if kind.contains("xml") => in_xml,
        kind if kind.starts_with(FORM) => in_url,
        _ => str::to_owned,
    };
    with_body(head, fill(body, values, escape))
}

pub(super) fn judge(answer: &Answer, success: Option<&(String, String)>) -> Result<(), Failure> {
    let kind = match (answer.status.as_u16(), success) {
        (200..300, None) => return Ok(()),
        (200..300, Some((pointer, wanted))) => match answer.json.pointer(pointer) {
            Some(Value::String(found)) if found == wanted => return Ok(()),
            Some(found) if wanted.parse().is_ok_and(|wanted: Value| wanted == *found) => {
                return Ok(());
            }
            Some(_) => FailureKind::Failed,
            None => FailureKind::Unknown,
        },
        (400..500, _) => FailureKind::Later,
        _ => FailureKind::Unknown,
    };
    Err(answer.failure(kind, ""))
}

/// Returns every form in which `value` may have been sent.
pub(super) fn spellings(value: &str) -> Vec<String> {
    vec![value.to_owned(), in_url(value), in_json(value), in_xml(value)]
}

/// Substitutes placeholders in one pass, so that a value is never mistaken for a placeholder.
fn fill(template: &str, values: &[(&str, &str)], escape: Escape) -> String {
    let (mut filled, mut rest) = (String::new(), template);
    while let Some(character) = rest.chars().next() {
        if let Some((name, value)) = values.iter().find(|(name, _)| rest.starts_with(name)) {
            filled.push_str(&escape(value));
            rest = &rest[name.len()..];
        } else {
            filled.push(character);
            rest = &rest[character.len_utf8()..];
        }
    }
    filled
}

/// Encodes spaces as `%20`, because `+` means a space only in a query.
fn in_url(value: &str) -> String {
    let encoded: String = form_urlencoded::byte_serialize(value.as_bytes()).collect();
    encoded.replace('+', "%20")
}

fn in_json(value: &str) -> String {
    let quoted = Value::from(value).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

fn in_xml(value: &str) -> String {
    let escaped = value.chars().map(|character| match character {
        '&' | '<' | '>' | '"' | '\'' => format!("&#{};", u32::from(character)),
        _ => character.to_string(),
    });
    escaped.collect()
}
