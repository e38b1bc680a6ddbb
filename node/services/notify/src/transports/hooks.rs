//! Transports with a user-supplied URL: signed webhooks, Discord and ntfy.

use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::header::AUTHORIZATION;
use ring::hmac;
use serde_json::json;

use super::call::{JSON, ProviderResponse, Request, parse, post, with_body};
use crate::message::truncate;
use crate::{Failure, FailureKind, Message, Transport};

const DISCORD_BYTES_MAX: usize = 2_000;
/// Disables the link preview.
const DISCORD_SUPPRESS_EMBEDS: u32 = 1 << 2;

/// Returns the Standard Webhooks `webhook-signature` header, or `None` if the secret is not base64.
pub fn webhook_signature(secret: &str, id: &str, timestamp_s: u64, body: &str) -> Option<String> {
    let key = BASE64_STANDARD.decode(secret.trim_start_matches("whsec_")).ok()?;
    let key = hmac::Key::new(hmac::HMAC_SHA256, &key);
    let tag = hmac::sign(&key, format!("{id}.{timestamp_s}.{body}").as_bytes());
    Some(format!("v1,{}", BASE64_STANDARD.encode(tag)))
}

pub(super) fn webhook(
    url: &str,
    secret: Option<&str>,
    pool: &str,
    message: &Message,
    now_ms: u64,
) -> Result<Request, Failure> {
    let mut data = json!({
        "pool": pool,
        "title": message.title,
        "text": message.text,
        "link": message.link,
        "facts": message.facts,
        "more": message.more,
    });
    if let Some(coin) = &message.coin {
        data["coin"] = json!(coin);
    }
    let body = json!({ "type": message.kind, "data": data }).to_string();
    let (id, now_s) = (format!("msg_{}", message.id), now_ms / 1_000);
    let mut head = post(url, JSON).header("webhook-id", &id).header("webhook-timestamp", now_s);
    if let Some(secret) = secret {
        let signature = webhook_signature(secret, &id, now_s, &body)
            .ok_or_else(|| FailureKind::Failed.with_detail("the secret is not valid base64"))?;
        head = head.header("webhook-signature", signature);
    }
    with_body(head, body)
}

pub(super) fn discord(url: &str, pool: &str, message: &Message) -> Result<Request, Failure> {
    let mut url = parse(url)?;
    // Without this, the response does not confirm that the message was stored.
    url.query_pairs_mut().append_pair("wait", "true");
    let mut text = String::new();
    for character in format!("{}\n{}", message.headline(pool), message.text).chars() {
        if r"\*_~`|<>[]#-@:".contains(character) {
            text.push('\\');
        }
        text.push(character);
    }
    let max_len = DISCORD_BYTES_MAX.saturating_sub(message.append_link("").len());
    let body = json!({
        "content": message.append_link(&truncate(&text, max_len)),
        "allowed_mentions": { "parse": [] },
        "flags": DISCORD_SUPPRESS_EMBEDS,
    });
    with_body(post(url.as_str(), JSON), body.to_string())
}

/// Builds a JSON request to the server's root, which keeps message text out of headers.
pub(super) fn ntfy(
    url: &str,
    token: Option<&str>,
    pool: &str,
    message: &Message,
) -> Result<Request, Failure> {
    let mut url = parse(url)?;
    let mut body = json!({
        "topic": url.path().trim_start_matches('/'),
        "title": message.headline(pool),
        "message": message.text,
    });
    if let Some(link) = &message.link {
        body["click"] = json!(link);
    }
    url.set_path("/");
    let mut head = post(url.as_str(), JSON);
    if let Some(token) = token {
        head = head.header(AUTHORIZATION, format!("Bearer {token}"));
    }
    with_body(head, body.to_string())
}

pub(super) fn check_response(
    transport: Transport,
    response: &ProviderResponse,
) -> Result<(), Failure> {
    let kind = match (transport, response.status.as_u16()) {
        (_, 200..300) => return Ok(()),
        // Both services respond with JSON, so this comes from an intermediary that is blocking the
        // pool.
        (Transport::Discord | Transport::Ntfy, 400..500) if !response.json.is_object() => {
            FailureKind::Transient
        }
        (Transport::Webhook, 410) => FailureKind::Gone,
        (Transport::Discord, 401 | 404) if is_webhook_gone(response) => FailureKind::Gone,
        (_, 500..) => FailureKind::Unknown,
        // A user's own endpoint may return any status while it is being redeployed.
        (_, 408 | 429) | (Transport::Webhook, _) => FailureKind::Transient,
        _ => FailureKind::Rejected,
    };
    let detail_pointer = if transport == Transport::Ntfy { "/error" } else { "/message" };
    Err(response.failure(kind, detail_pointer))
}

/// Discord's codes for an unknown webhook and for an invalid webhook token.
fn is_webhook_gone(response: &ProviderResponse) -> bool {
    matches!(response.json["code"].as_u64(), Some(10015 | 50027))
}
