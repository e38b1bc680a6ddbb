//! Sends a message while the client waits for the response.

use std::time::Duration;

use raftpool_ledger::text;

use super::{Letter, Receiver};
use crate::accounts::Desk;
use crate::dto::notice::{Sending, SendingResult};

/// Maximum length of a server's error message.
const WORDS_CHARS_MAX: usize = 500;

/// Short enough that the request still gets a response, which is the only place a webhook's secret
/// appears.
const PATIENCE: Duration = Duration::from_secs(15);

/// Sends a message that links to `page`, a path below `/account`.
///
/// The ledger has already counted the message, so delivery to a slow server continues after the
/// request ends.
pub(super) async fn send(
    desk: &Desk,
    receiver: Receiver,
    (kind, title): (&'static str, &str),
    text: String,
    page: &str,
) -> Sending {
    let pool_name = desk.branding_name().await;
    let random = desk.issuer.random();
    let site = desk.accounts.site_url().map(|url| url.trim_end_matches('/'));
    let letter = Letter {
        id: std::array::from_fn(|place| random[place]),
        kind,
        title: title.into(),
        text,
        link: site.map(|url| format!("{url}/account/{page}")),
        pool_name,
    };
    let accounts = desk.accounts.clone();
    let sending = tokio::spawn(async move { accounts.courier().send(receiver, letter).await });
    let (result, words) = match tokio::time::timeout(PATIENCE, sending).await {
        Ok(Ok(Ok(()))) => (SendingResult::Sent, None),
        Ok(Ok(Err(words))) => (SendingResult::Failed, Some(words)),
        Ok(Err(_)) | Err(_) => (SendingResult::Unknown, None),
    };
    let words = words.map(|words| text::shown(&words).chars().take(WORDS_CHARS_MAX).collect());
    Sending { result, words }
}
