//! A generic SMS gateway whose requests are built from templates.

use hyper::header::CONTENT_TYPE;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;

use super::call::{FORM, JSON, ProviderResponse, Request, parse, with_body};
use crate::{Failure, FailureKind, Suspect};

/// What a form escapes. A space becomes `%20`, because `+` means a space only in a query.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'*').remove(b'-').remove(b'.').remove(b'_');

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
        .uri(parse(&fill(url, values, escape_url))?.as_str());
    for (name, template) in headers {
        head = head.header(name, fill(template, values, str::to_owned));
    }
    let content_type = headers.iter().find(|(name, _)| CONTENT_TYPE == name.as_str());
    let inferred = match body.trim_start().chars().next() {
        Some('{' | '[') if body.contains('"') => JSON,
        Some('<') => "application/xml",
        _ => FORM,
    };
    if content_type.is_none() && !body.is_empty() {
        head = head.header(CONTENT_TYPE, inferred);
    }
    let escape: Escape = match content_type
        .map_or(inferred, |(_, content_type)| content_type)
        .to_ascii_lowercase()
    {
        kind if kind.contains("json") => escape_json,
        kind if kind.contains("xml") => escape_xml,
        kind if kind.starts_with(FORM) => escape_url,
        _ => str::to_owned,
    };
    with_body(head, fill(body, values, escape))
}

pub(super) fn check_response(
    response: &ProviderResponse,
    success: Option<&(String, String)>,
) -> Result<(), Failure> {
    let kind = match (response.status.as_u16(), success) {
        (200..300, None) => return Ok(()),
        (200..300, Some((pointer, expected))) => match response.json.pointer(pointer) {
            Some(Value::String(found)) if found == expected => return Ok(()),
            Some(found) if expected.parse().is_ok_and(|expected: Value| expected == *found) => {
                return Ok(());
            }
            Some(_) => FailureKind::Failed,
            None => FailureKind::Unknown,
        },
        (400..500, _) => FailureKind::Transient,
        _ => FailureKind::Unknown,
    };
    let suspect = match response.status.as_u16() {
        401 | 402 => Suspect::Account,
        300..=399 | 429 | 500.. => Suspect::Provider,
        _ => Suspect::Recipient,
    };
    Err(response.failure(kind, "").suspecting(suspect))
}

/// Returns every form in which `value` may have been sent.
pub(super) fn escaped_forms(value: &str) -> Vec<String> {
    vec![value.to_owned(), escape_url(value), escape_json(value), escape_xml(value)]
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

fn escape_url(value: &str) -> String {
    utf8_percent_encode(value, ESCAPED).to_string()
}

fn escape_json(value: &str) -> String {
    let quoted = Value::from(value).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

fn escape_xml(value: &str) -> String {
    let escaped = value.chars().map(|character| match character {
        '&' | '<' | '>' | '"' | '\'' => format!("&#{};", u32::from(character)),
        _ => character.to_string(),
    });
    escaped.collect()
}
