//! Parsing, decryption, fingerprinting and display of contacts.

use axum::http::Uri;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use raftpool_ledger::view::Contact;
use raftpool_secrets::Purpose;

use super::types::AddContact;
use crate::auth::{ContactChannel, Recipient, UserService, fingerprints};
use crate::foundation::input::trimmed;
use crate::foundation::{Problem, problem};

/// Maximum length of a recipient or token.
const TEXT_BYTES_MAX: usize = 1_024;

/// Number of trailing URL characters that are shown, so users can tell their contacts apart.
const SUFFIX_CHARS: usize = 4;

/// Validates a new recipient. Generates a secret in the Standard Webhooks format for a webhook.
pub(super) fn parse_recipient(
    service: &UserService,
    request: AddContact,
) -> Result<Recipient, Problem> {
    let (sender, transport) = (service.accounts.sender(), request.way);
    if !sender.transports().contains(&transport) {
        return Err(Problem::field("way", "this pool does not offer this channel"));
    }
    let input = trimmed(&request.to);
    if input.len() > TEXT_BYTES_MAX || input.contains(char::is_control) {
        return Err(Problem::field(
            "to",
            format!("must be a single line of at most {TEXT_BYTES_MAX} bytes"),
        ));
    }
    let to = sender.check(transport, input).map_err(|detail| Problem::field("to", detail))?;
    let token = request.token.as_deref().map(trimmed);
    let secret = match (transport, token.filter(|token| !token.is_empty())) {
        (ContactChannel::Webhook, None) => {
            Some(format!("whsec_{}", STANDARD.encode(service.issuer.random())))
        }
        (_, None) => None,
        (ContactChannel::Ntfy, Some(token)) if is_token(token) => Some(token.to_owned()),
        (ContactChannel::Ntfy, Some(_)) => {
            return Err(Problem::field("token", "must be a single word, such as tk_…"));
        }
        (_, Some(_)) => return Err(Problem::field("token", "is supported only for ntfy")),
    };
    Ok(Recipient { transport, to, secret })
}

fn is_token(text: &str) -> bool {
    text.len() <= TEXT_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_graphic())
}

pub(super) fn decrypt_recipient(
    service: &UserService,
    user: u64,
    contact: &Contact,
) -> Result<Recipient, Problem> {
    let unknown =
        || Problem::new(problem::REFUSED, "this node does not support the contact's channel");
    let transport = ContactChannel::from_channel(contact.channel()).ok_or_else(unknown)?;
    let plaintext = service.open(Purpose::CONTACT, user, &contact.sealed)?;
    Ok(Recipient::from_plaintext(transport, &plaintext))
}

/// Returns the fingerprint under which the ledger counts a recipient's codes.
///
/// Aliases that providers deliver to the same mailbox share a fingerprint. Otherwise an attacker
/// could bypass the limit with any number of aliases.
pub(super) fn fingerprint(service: &UserService, recipient: &Recipient) -> Vec<u8> {
    let first = fingerprints(service.keys(), recipient).into_iter().next();
    first.map(Vec::from).unwrap_or_default()
}

/// Formats a stored contact for its owner. Returns `None` if it cannot be decrypted.
pub(crate) fn display_contact(
    service: &UserService,
    user: u64,
    contact: &Contact,
) -> Option<String> {
    decrypt_recipient(service, user, contact).ok().as_ref().map(display_address)
}

/// Formats a recipient for display. URLs are abbreviated, because anyone who knows one can post to
/// it and, with ntfy, read from it.
pub(super) fn display_address(recipient: &Recipient) -> String {
    if matches!(
        recipient.transport,
        ContactChannel::Mail | ContactChannel::Sms | ContactChannel::Telegram
    ) {
        return recipient.to.clone();
    }
    let url = recipient.to.parse::<Uri>().unwrap_or_default();
    let path = url.path();
    let suffix = path.get(path.len() - SUFFIX_CHARS.min(path.len() / 2)..);
    format!("{}/…{}", url.host().unwrap_or_default(), suffix.unwrap_or_default())
}
