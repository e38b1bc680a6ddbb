//! Sends a message while the client waits for the response.

use std::time::Duration;

use raftpool_ledger::command::Role;
use raftpool_ledger::text;
use raftpool_ledger::view::User;

use super::types::{Sending, SendingResult};
use crate::auth::{Caller, ContactChannel, DirectMessage, Recipient};

/// Maximum length of a server's error message.
const ERROR_CHARS_MAX: usize = 500;

/// Short enough that the request still gets a response, which is the only place a webhook's secret
/// appears.
const SEND_TIMEOUT: Duration = Duration::from_secs(15);

/// Shown instead of an error that only operators may read.
pub(super) const NOT_DELIVERED: &str = "the message could not be delivered";

/// Returns whether a user may read the errors of a channel. Anyone can have an account, and the errors
/// of the pool's own relay or provider can name its hosts and settings.
pub(super) fn may_read_errors(user: &User, channel: Option<ContactChannel>) -> bool {
    use ContactChannel::{Discord, Ntfy, Webhook};
    let is_users_server = matches!(channel, Some(Webhook | Discord | Ntfy));
    is_users_server || user.role() >= Role::Viewer
}

/// Sends a message that links to `page`, a path below `/account`.
///
/// The ledger has already counted the message, so delivery to a slow server continues after the
/// request ends.
pub(super) async fn send(
    caller: &Caller,
    recipient: Recipient,
    (kind, title): (&'static str, &str),
    text: String,
    page: &str,
) -> Sending {
    let (service, channel) = (&caller.service, recipient.transport);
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
        Ok(Ok(Err(detail))) if may_read_errors(&caller.record, Some(channel)) => {
            (SendingResult::Failed, Some(detail))
        }
        Ok(Ok(Err(detail))) => {
            tracing::info!(?channel, kind, detail, "cannot send a message to a user");
            (SendingResult::Failed, Some(NOT_DELIVERED.to_owned()))
        }
        Ok(Err(_)) | Err(_) => (SendingResult::Unknown, None),
    };
    let detail =
        detail.map(|detail| text::sanitize(&detail).chars().take(ERROR_CHARS_MAX).collect());
    Sending { result, words: detail }
}
