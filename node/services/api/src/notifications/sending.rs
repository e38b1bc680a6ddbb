//! Sends a message while the client waits for the response.

use std::time::Duration;

use raftpool_ledger::text;

use super::types::{Sending, SendingResult};
use super::{DirectMessage, Recipient};
use crate::accounts::UserService;

/// Maximum length of a server's error message.
const ERROR_CHARS_MAX: usize = 500;

/// Short enough that the request still gets a response, which is the only place a webhook's secret
/// appears.
const SEND_TIMEOUT: Duration = Duration::from_secs(15);

/// Sends a message that links to `page`, a path below `/account`.
///
/// The ledger has already counted the message, so delivery to a slow server continues after the
/// request ends.
pub(super) async fn send(
    service: &UserService,
    recipient: Recipient,
    (kind, title): (&'static str, &str),
    text: String,
    page: &str,
) -> Sending {
    let pool_name = service.branding_name().await;
    let random = service.issuer.random();
    let site = service.accounts.site_url().map(|url| url.trim_end_matches('/'));
    let message = DirectMessage {
        id: std::array::from_fn(|index| random[index]),
        kind,
        title: title.into(),
        text,
        link: site.map(|url| format!("{url}/account/{page}")),
        pool_name,
    };
    let accounts = service.accounts.clone();
    let sending = tokio::spawn(async move { accounts.sender().send(recipient, message).await });
    let (result, detail) = match tokio::time::timeout(SEND_TIMEOUT, sending).await {
        Ok(Ok(Ok(()))) => (SendingResult::Sent, None),
        Ok(Ok(Err(detail))) => (SendingResult::Failed, Some(detail)),
        Ok(Err(_)) | Err(_) => (SendingResult::Unknown, None),
    };
    let detail =
        detail.map(|detail| text::sanitize(&detail).chars().take(ERROR_CHARS_MAX).collect());
    Sending { result, words: detail }
}
