//! Single-segment SMS. Providers cannot distinguish a retry from a new message, so only an explicit
//! rejection is classified as [`FailureKind::Transient`].

use deunicode::deunicode_char;
use hyper::header::AUTHORIZATION;
use raftpool_net::http::Client;

use super::call::{FORM, ProviderResponse, Request, call, form, post, with_body};
use super::{gateway, twilio};
use crate::config::{require, require_url};
use crate::contact::is_number;
use crate::message::truncate;
use crate::{ConfigError, Failure, FailureKind, Message, SmsConfig, SmsProvider, Suspect};

const SEGMENT_CHARS: usize = 160;
/// Length of Twilio's SIDs.
const SID_CHARS: usize = 34;

/// Validates the configuration and normalizes the countries to the forms `US` and `+49`.
pub(super) fn validate_config(mut config: SmsConfig) -> Result<SmsConfig, ConfigError> {
    let countries: Option<Vec<_>> = config.countries.iter().map(|it| parse_country(it)).collect();
    config.countries = countries.unwrap_or_default();
    let expected = "one or more country codes such as \"US\" or calling codes such as \"+49\"";
    require(!config.countries.is_empty(), "the SMS countries", expected)?;
    let (SmsProvider::Twilio { url, .. }
    | SmsProvider::Vonage { url, .. }
    | SmsProvider::Gateway { url, .. }) = &config.provider;
    require_url(url, "the SMS provider URL")?;
    let sample = |to, text| {
        let request = request(&config.provider, to, text, "0").ok()?;
        Some(format!("{request:?}"))
    };
    let (first, setting) = (sample("+1", "a"), "the SMS request");
    require(first.is_some(), setting, "a valid HTTP method, URL and headers")?;
    let has_both = first != sample("+2", "a") && first != sample("+1", "b");
    require(has_both, setting, "a template with {to} and {text}")?;
    if let SmsProvider::Gateway { success: Some((pointer, _)), .. } = &config.provider {
        require(
            pointer.starts_with('/'),
            "the location of the success field",
            "a JSON pointer such as /status",
        )?;
    }
    Ok(config)
}

fn parse_country(text: &str) -> Option<String> {
    let code = text.replace(' ', "").to_ascii_uppercase();
    if code.parse::<phonenumber::country::Id>().is_ok() {
        return Some(code);
    }
    let digits = code.trim_start_matches(['+', '0']);
    is_number(digits).then(|| format!("+{digits}"))
}

pub(super) fn secrets(config: &SmsConfig) -> Vec<String> {
    match &config.provider {
        SmsProvider::Twilio { account_sid, token, .. } => vec![account_sid.clone(), token.clone()],
        SmsProvider::Vonage { key, secret, .. } => vec![key.clone(), secret.clone()],
        SmsProvider::Gateway { secret, .. } => gateway::escaped_forms(secret),
    }
}

/// Returns the ID of the message if its result can be requested later.
pub(super) async fn send(
    client: &Client,
    provider: &SmsProvider,
    to: &str,
    pool: &str,
    message: &Message,
) -> Result<Option<String>, Failure> {
    let request = request(provider, to, &segment(pool, message), &message.id)?;
    let response = call(client, None, request).await?;
    match provider {
        SmsProvider::Twilio { .. } => twilio::check_response(&response),
        SmsProvider::Vonage { .. } => check_vonage_response(&response).map(|()| None),
        SmsProvider::Gateway { success, .. } => {
            gateway::check_response(&response, success.as_ref()).map(|()| None)
        }
    }
}

/// Renders the message as one GSM-7 segment. A single character outside GSM-7 would reduce the
/// limit to 70, so other scripts are transliterated, and some GSM-7 characters count twice.
fn segment(pool: &str, message: &Message) -> String {
    let to_gsm7 = |character| match character {
        '\n' => ' ',
        '[' | '{' => '(',
        ']' | '}' => ')',
        '\\' | '|' => '/',
        '`' | '^' => '\'',
        '~' => '-',
        ' '..='z' => character,
        _ => '?',
    };
    let full_text = format!("{}. {}", message.headline(pool), message.text);
    let text: String = full_text.chars().flat_map(transliterate).map(to_gsm7).collect();
    match &message.link {
        Some(link)
            if text.len() + link.len() < SEGMENT_CHARS
                && link.chars().all(|one| to_gsm7(one) == one) =>
        {
            format!("{text} {link}")
        }
        _ => truncate(&text, SEGMENT_CHARS),
    }
}

/// Spells a letter in ASCII. Adds no dot and replaces no symbol, because either could turn a worker's
/// name back into a link.
fn transliterate(character: char) -> Vec<char> {
    match deunicode_char(character).filter(|_| character.is_alphabetic()) {
        Some(spelling) => spelling.chars().filter(|it| *it != '.').collect(),
        None => vec![character],
    }
}

fn request(provider: &SmsProvider, to: &str, text: &str, id: &str) -> Result<Request, Failure> {
    match provider {
        SmsProvider::Twilio { url, account_sid, token, from } => {
            let url = format!("{}.json", twilio::messages_url(url, account_sid));
            let login = twilio::authorization(account_sid, token);
            let is_service = from.starts_with("MG") && from.len() == SID_CHARS;
            let sender = if is_service { "MessagingServiceSid" } else { "From" };
            let head = post(&url, FORM).header(AUTHORIZATION, login);
            with_body(head, form(&[("To", to), (sender, from), ("Body", text)]))
        }
        SmsProvider::Vonage { url, key, secret, from } => {
            let url = format!("{}/sms/json", url.trim_end_matches('/'));
            let body = form(&[
                ("api_key", key),
                ("api_secret", secret),
                ("from", from.trim_start_matches('+')),
                ("to", to.trim_start_matches('+')),
                ("text", text),
                ("client-ref", id),
            ]);
            with_body(post(&url, FORM), body)
        }
        SmsProvider::Gateway { method, url, headers, body, secret, .. } => {
            let values = [("{to}", to), ("{text}", text), ("{id}", id), ("{secret}", secret)];
            gateway::request(method, url, headers, body, &values)
        }
    }
}

/// Vonage reports rejections with HTTP 200.
fn check_vonage_response(response: &ProviderResponse) -> Result<(), Failure> {
    let (kind, suspect) = match response.json["messages"][0]["status"].as_str() {
        Some("0") => return Ok(()),
        // The number is barred or no longer in use.
        Some("7" | "33") => (FailureKind::Rejected, Suspect::Recipient),
        // The credentials, a suspension, the balance, or an account without this API.
        Some("4" | "8" | "9" | "11") => (FailureKind::Transient, Suspect::Account),
        // Rate limits.
        Some("1" | "10") => (FailureKind::Transient, Suspect::Provider),
        None if response.status.is_client_error() => (FailureKind::Transient, Suspect::Provider),
        Some("5") | None => (FailureKind::Unknown, Suspect::Provider),
        // For example, a sender that one country does not allow.
        Some(_) => (FailureKind::Transient, Suspect::Recipient),
    };
    Err(response.failure(kind, "/messages/0/error-text").suspecting(suspect))
}
