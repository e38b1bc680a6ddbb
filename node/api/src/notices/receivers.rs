//! Parsing, decryption, fingerprinting and display of contacts.

use axum::http::Uri;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use raftpool_ledger::view::Contact;
use raftpool_secrets::{Keyring, Purpose};

use super::{Receiver, Way};
use crate::accounts::Desk;
use crate::dto::notice::AddContact;
use crate::groups::given::wrong;
use crate::problem::{self, Problem};
use crate::typed::trimmed;

/// Maximum length of a recipient or token.
const TEXT_BYTES_MAX: usize = 1_024;

/// Number of trailing URL characters that are shown, so users can tell their contacts apart.
const ENDING_CHARS: usize = 4;

/// Validates a new recipient. Generates a secret in the Standard Webhooks format for a webhook.
pub(super) fn of_typed(desk: &Desk, given: AddContact) -> Result<Receiver, Problem> {
    let (courier, way) = (desk.accounts.courier(), given.way);
    if !courier.ways().contains(&way) {
        return Err(wrong("way", "this pool does not offer this channel"));
    }
    let typed = trimmed(&given.to);
    if typed.len() > TEXT_BYTES_MAX || typed.contains(char::is_control) {
        return Err(wrong(
            "to",
            format!("must be a single line of at most {TEXT_BYTES_MAX} bytes"),
        ));
    }
    let to = courier.check(way, typed).map_err(|why| wrong("to", why))?;
    let token = given.token.as_deref().map(trimmed);
    let secret = match (way, token.filter(|token| !token.is_empty())) {
        (Way::Webhook, None) => Some(format!("whsec_{}", STANDARD.encode(desk.issuer.random()))),
        (_, None) => None,
        (Way::Ntfy, Some(token)) if is_token(token) => Some(token.to_owned()),
        (Way::Ntfy, Some(_)) => return Err(wrong("token", "must be a single word, such as tk_…")),
        (_, Some(_)) => return Err(wrong("token", "is supported only for ntfy")),
    };
    Ok(Receiver { way, to, secret })
}

fn is_token(text: &str) -> bool {
    text.len() <= TEXT_BYTES_MAX && text.bytes().all(|byte| byte.is_ascii_graphic())
}

pub(super) fn opened(desk: &Desk, user: u64, contact: &Contact) -> Result<Receiver, Problem> {
    let unknown =
        || Problem::new(problem::REFUSED, "this node does not support the contact's channel");
    let way = Way::of(contact.channel()).ok_or_else(unknown)?;
    let plain = desk.open(Purpose::CONTACT, user, &contact.sealed)?;
    Ok(Receiver::of_plain(way, &plain))
}

/// Returns the fingerprint under which the ledger counts a recipient's codes.
///
/// Aliases that providers deliver to the same mailbox share a fingerprint. Otherwise an attacker
/// could bypass the limit with any number of aliases.
pub(super) fn fingerprint(desk: &Desk, receiver: &Receiver) -> Vec<u8> {
    let first = fingerprints(desk.keys(), receiver).into_iter().next();
    first.map(Vec::from).unwrap_or_default()
}

/// Returns the fingerprint under each key, starting with the sealing key.
pub(crate) fn fingerprints(keys: &Keyring, receiver: &Receiver) -> Vec<[u8; 32]> {
    let to = receiver.to.to_lowercase();
    let person = match (receiver.way, to.rsplit_once('@')) {
        (Way::Mail, Some((name, domain))) => {
            let name = name.split('+').next().unwrap_or(name);
            match domain.trim_end_matches('.') {
                "gmail.com" | "googlemail.com" => format!("{}@gmail.com", name.replace('.', "")),
                domain => format!("{name}@{domain}"),
            }
        }
        _ => to,
    };
    keys.hashes(Purpose::CONTACT, &[person.as_bytes()])
}

/// Formats a stored contact for its owner. Returns `None` if it cannot be decrypted.
pub(crate) fn shown_contact(desk: &Desk, user: u64, contact: &Contact) -> Option<String> {
    opened(desk, user, contact).ok().as_ref().map(shown)
}

/// Formats a recipient for display. URLs are abbreviated, because anyone who knows one can post to
/// it and, with ntfy, read from it.
pub(super) fn shown(receiver: &Receiver) -> String {
    if matches!(receiver.way, Way::Mail | Way::Sms | Way::Telegram) {
        return receiver.to.clone();
    }
    let url = receiver.to.parse::<Uri>().unwrap_or_default();
    let path = url.path();
    let ending = path.get(path.len() - ENDING_CHARS.min(path.len() / 2)..);
    format!("{}/…{}", url.host().unwrap_or_default(), ending.unwrap_or_default())
}
