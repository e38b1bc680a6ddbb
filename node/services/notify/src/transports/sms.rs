//! Single-segment SMS. Providers cannot distinguish a retry from a new message, so only an explicit
//! rejection is classified as [`FailureKind::Transient`].

use base64::prelude::{BASE64_STANDARD, Engine};
use hyper::header::AUTHORIZATION;
use raftpool_net::http::Client;

use super::call::{FORM, ProviderResponse, Request, call, form, post, with_body};
use super::gateway;
use crate::config::{require, require_url};
use crate::contact::is_number;
use crate::message::truncate;
use crate::{ConfigError, Failure, FailureKind, Message, SmsConfig, SmsProvider};

const SEGMENT_CHARS: usize = 160;
/// Length of Twilio's SIDs.
const SID_CHARS: usize = 34;

/// Validates the configuration and normalizes the calling codes to the `+49` form.
pub(super) fn validate_config(mut config: SmsConfig) -> Result<SmsConfig, ConfigError> {
    for country in &mut config.countries {
        *country = format!("+{}", country.replace(' ', "").trim_start_matches(['+', '0']));
    }
    let countries = &config.countries;
    let are_codes = !countries.is_empty() && countries.iter().all(|code| is_number(&code[1..]));
    require(are_codes, "the SMS countries", "one or more calling codes such as \"+49\"")?;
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

pub(super) fn secrets(config: &SmsConfig) -> Vec<String> {
    match &config.provider {
        SmsProvider::Twilio { account_sid, token, .. } => vec![account_sid.clone(), token.clone()],
        SmsProvider::Vonage { key, secret, .. } => vec![key.clone(), secret.clone()],
        SmsProvider::Gateway { secret, .. } => gateway::escaped_forms(secret),
    }
}

pub(super) async fn send(
    client: &Client,
    provider: &SmsProvider,
    to: &str,
    pool: &str,
    message: &Message,
) -> Result<(), Failure> {
    let request = request(provider, to, &segment(pool, message), &message.id)?;
    let response = call(client, None, request).await?;
    match provider {
        SmsProvider::Twilio { .. } => check_twilio_response(&response),
        SmsProvider::Vonage { .. } => check_vonage_response(&response),
        SmsProvider::Gateway { success, .. } => {
            gateway::check_response(&response, success.as_ref())
        }
    }
}

/// Renders the message as one GSM-7 segment. A single character outside GSM-7 would reduce the
/// limit to 70, and some GSM-7 characters count twice.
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
    let text: String = full_text.chars().map(to_gsm7).collect();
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

fn request(provider: &SmsProvider, to: &str, text: &str, id: &str) -> Result<Request, Failure> {
    match provider {
        SmsProvider::Twilio { url, account_sid, token, from } => {
            let url = url.trim_end_matches('/');
            let url = format!("{url}/2010-04-01/Accounts/{account_sid}/Messages.json");
            let login = BASE64_STANDARD.encode(format!("{account_sid}:{token}"));
            let is_service = from.starts_with("MG") && from.len() == SID_CHARS;
            let sender = if is_service { "MessagingServiceSid" } else { "From" };
            let head = post(&url, FORM).header(AUTHORIZATION, format!("Basic {login}"));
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

fn check_twilio_response(response: &ProviderResponse) -> Result<(), Failure> {
    let kind = match (response.status.as_u16(), response.json["code"].as_u64()) {
        (200..300, _) => return Ok(()),
        // The recipient replied STOP.
        (400..500, Some(21610)) => FailureKind::Gone,
        // Not a valid number, or not a mobile number.
        (400..500, Some(21211 | 21614)) => FailureKind::Rejected,
        // Credentials, rate limit, sender number or balance, all of which the operator can fix.
        (400..500, _) => FailureKind::Transient,
        _ => FailureKind::Unknown,
    };
    Err(response.failure(kind, "/message"))
}

/// Vonage reports rejections with HTTP 200.
fn check_vonage_response(response: &ProviderResponse) -> Result<(), Failure> {
    let kind = match response.json["messages"][0]["status"].as_str() {
        Some("0") => return Ok(()),
        // The number is barred or no longer in use.
        Some("7" | "33") => FailureKind::Rejected,
        None if response.status.is_client_error() => FailureKind::Transient,
        Some("5") | None => FailureKind::Unknown,
        // Rate limit, credentials, sender or balance, all of which the operator can fix.
        Some(_) => FailureKind::Transient,
    };
    Err(response.failure(kind, "/messages/0/error-text"))
}
