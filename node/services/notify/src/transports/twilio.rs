//! Twilio's responses. It accepts a message before it knows the result, so the same errors arrive
//! either at once or in the message's later status.

use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::header::AUTHORIZATION;
use raftpool_net::http::Client;

use super::call::{ProviderResponse, call, with_body};
use crate::contact::is_alphanumeric_or;
use crate::{Failure, FailureKind, SmsProvider, Suspect};

/// Returns the URL of the account's messages, without an extension.
pub(super) fn messages_url(url: &str, account_sid: &str) -> String {
    format!("{}/2010-04-01/Accounts/{account_sid}/Messages", url.trim_end_matches('/'))
}

pub(super) fn authorization(account_sid: &str, token: &str) -> String {
    format!("Basic {}", BASE64_STANDARD.encode(format!("{account_sid}:{token}")))
}

/// Returns the SID of an accepted message.
pub(super) fn check_response(response: &ProviderResponse) -> Result<Option<String>, Failure> {
    let (kind, suspect) = match response.status.as_u16() {
        200..300 => {
            let sid = response.json["sid"].as_str().filter(|sid| is_alphanumeric_or(sid, ""));
            return Ok(sid.map(str::to_owned));
        }
        401 | 404 => (FailureKind::Transient, Suspect::Account),
        429 => (FailureKind::Transient, Suspect::Provider),
        400..500 => classify(response.json["code"].as_u64()),
        _ => (FailureKind::Unknown, Suspect::Provider),
    };
    Err(response.failure(kind, "/message").suspecting(suspect))
}

/// Returns the result of an accepted message, or `None` if Twilio does not tell it.
pub(super) async fn fetch_result(
    client: &Client,
    provider: &SmsProvider,
    sid: &str,
) -> Option<Result<(), Failure>> {
    let SmsProvider::Twilio { url, account_sid, token, .. } = provider else {
        return None;
    };
    let head = hyper::Request::get(format!("{}/{sid}.json", messages_url(url, account_sid)))
        .header(AUTHORIZATION, authorization(account_sid, token));
    let message = call(client, None, with_body(head, String::new()).ok()?).await.ok()?.json;
    match message["status"].as_str()? {
        // Some carriers never confirm a delivery.
        "sent" | "delivered" => Some(Ok(())),
        "failed" | "undelivered" => {
            let (code, text) = (&message["error_code"], message["error_message"].as_str());
            let (kind, suspect) = classify(code.as_u64());
            let detail = format!("Twilio error {code} {}", text.unwrap_or_default());
            Some(Err(kind.with_detail(detail).suspecting(suspect)))
        }
        _ => None,
    }
}

/// Twilio may change its codes. An unknown one disables nobody, and is reported once it affects
/// several users.
fn classify(code: Option<u64>) -> (FailureKind, Suspect) {
    match code {
        // The recipient replied STOP.
        Some(21610) => (FailureKind::Gone, Suspect::Recipient),
        // The number is invalid, not mobile, unknown to its carrier, or a landline.
        Some(21211 | 21614 | 30005 | 30006) => (FailureKind::Rejected, Suspect::Recipient),
        // The sender is invalid, or the account is suspended.
        Some(21212 | 30002) => (FailureKind::Transient, Suspect::Account),
        // Including 30032 and 30034: an unregistered sender fails only in the US and Canada.
        _ => (FailureKind::Transient, Suspect::Recipient),
    }
}
