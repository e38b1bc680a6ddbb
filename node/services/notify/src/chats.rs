//! Handles the Telegram bot's `/start` command. With the token of a start link, it verifies the
//! chat as a contact. Without one, it replies with the chat ID, which Telegram's apps do not show.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Channel, ConfirmContact};
use raftpool_ledger::view::{Contact, ContactState};
use raftpool_secrets::{Purpose, StartToken};

use crate::{NotifyError, Service};

const CONNECTED: &str =
    "Alerts are on for this chat. If you did not request them, block this bot to stop them.";
const ALREADY_CONNECTED: &str = "This chat is already a notification channel of your account.";
const TURNED_OFF: &str = "This chat is a notification channel of your account, but it is off. \
                          Select Turn on in your notification settings.";
const EXPIRED: &str =
    "This link has expired or was already used. Create a new one in your notification settings.";
const UNAVAILABLE: &str = "The pool cannot connect this chat right now. Open the link again later.";

/// Returns the reply to a `/start` command with an optional argument.
pub(crate) async fn respond(service: &Service, chat: &str, argument: Option<&str>) -> String {
    let Some(token) = argument.and_then(StartToken::parse) else {
        return format!(
            "Your chat ID is {chat}. Enter it in your account's notification settings."
        );
    };
    let reply = match connect(service, chat, &token).await {
        Ok(reply) => reply,
        Err(NotifyError::Rejected(_)) => EXPIRED,
        Err(error) => {
            tracing::warn!(obstacle = %error, "cannot verify a Telegram chat");
            UNAVAILABLE
        }
    };
    reply.to_owned()
}

/// Verifies the chat as the token's contact, or enables the contact that it already is. Proposes a
/// command only for a valid token, so an unauthenticated sender can neither fill the log nor exhaust
/// the verification attempts.
async fn connect(
    service: &Service,
    chat: &str,
    token: &StartToken,
) -> Result<&'static str, NotifyError> {
    let (user_id, keys) = (token.user_id, &*service.keys);
    service.cluster.linearize().await?;
    let reading = service.read(move |view, _| view.notification_settings(user_id));
    let mut contacts = reading.await?.contacts;
    contacts.retain(|contact| contact.channel() == Channel::Telegram);
    let is_linked = |it: &&Contact| it.id == token.contact_id && token.matches(keys, &it.code_hash);
    let Some(linked) = contacts.iter().find(is_linked) else {
        return Ok(EXPIRED);
    };
    let is_verified = |contact: &Contact| contact.state() != ContactState::Unconfirmed;
    let is_this_chat = |contact: &&Contact| {
        let plain = keys.open(Purpose::CONTACT, &user_id.to_be_bytes(), &contact.sealed);
        is_verified(contact) && plain.is_ok_and(|plain| plain == chat.as_bytes())
    };
    let existing = contacts.iter().find(is_this_chat);
    if let Some(existing) = existing.filter(|_| is_verified(linked)) {
        let is_on = existing.state() == ContactState::On;
        return Ok(if is_on { ALREADY_CONNECTED } else { TURNED_OFF });
    }
    if is_verified(linked) {
        return Ok(EXPIRED);
    }
    let confirm = ConfirmContact {
        user_id,
        contact_id: linked.id,
        code_hash: linked.code_hash.clone(),
        sealed: token.seal_chat(keys, chat),
        existing_contact_id: existing.map_or(0, |existing| existing.id),
    };
    service.propose(Body::ConfirmContact(confirm)).await?;
    Ok(CONNECTED)
}
