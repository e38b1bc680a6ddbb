//! Request schemas from the providers' specifications. Every request to a fake is validated against
//! them.
//!
//! | service | description |
//! |---|---|
//! | Twilio | `twilio/twilio-oai`, `twilio_api_v2010.json` |
//! | Vonage | `Nexmo/api-specification`, `sms.yml` 1.0.5 |
//! | Telegram | Bot API 10.1, as `PaulSonOfLars/telegram-bot-api-spec` has it in JSON |
//! | Discord | `discord/discord-api-spec`, version 10 |
//! | ntfy | its manual, "Publish as JSON" |

use serde_json::{Value, json};

use crate::internet::RecordedRequest;

pub const TWILIO_SID: &str = "AC00000000000000000000000000000000";
pub const BOT_TOKEN: &str = "424242:bot-token";
const FORM: &str = "application/x-www-form-urlencoded";
const JSON: &str = "application/json";

/// A field's name, whether it is required, and its validator.
type Field = (&'static str, bool, fn(&Value) -> bool);

const TWILIO: &[Field] = &[
    ("To", true, |to| text(to).strip_prefix('+').is_some_and(is_phone)),
    ("From", false, Value::is_string),
    ("MessagingServiceSid", false, |sid| text(sid).starts_with("MG") && text(sid).len() == 34),
    ("Body", true, has_at_most::<1_600>),
];
const VONAGE: &[Field] = &[
    ("api_key", true, has_at_most::<8>),
    ("api_secret", true, has_at_most::<16>),
    ("from", true, Value::is_string),
    ("to", true, |to| is_phone(text(to))),
    ("text", false, Value::is_string),
    ("client-ref", false, has_at_most::<40>),
];
const SEND_MESSAGE: &[Field] = &[
    ("chat_id", true, |id| id.is_i64() || id.is_string()),
    ("text", true, has_at_most::<4_096>),
    ("link_preview_options", false, |options| options["is_disabled"].is_boolean()),
];
const GET_UPDATES: &[Field] = &[
    ("offset", false, Value::is_i64),
    ("limit", false, |limit| matches!(limit.as_u64(), Some(1..=100))),
    ("timeout", false, Value::is_u64),
    ("allowed_updates", false, Value::is_array),
];
const DISCORD: &[Field] = &[
    ("content", true, has_at_most::<2_000>),
    ("allowed_mentions", false, |allowed| allowed["parse"].is_array()),
    ("flags", false, Value::is_u64),
];
const NTFY: &[Field] = &[
    ("topic", true, has_at_most::<64>),
    ("message", false, |message| (1..=4_096).contains(&text(message).len())),
    ("title", false, Value::is_string),
    ("click", false, |url| url::Url::parse(text(url)).is_ok()),
];

/// Returns the service's success response, or the validation error.
pub fn respond(seen: &RecordedRequest) -> Result<(u16, Value), String> {
    let bot = |method| format!("/bot{BOT_TOKEN}/{method}");
    let success = match seen.header("host") {
        "twilio.test" if seen.method == "GET" => {
            let start = format!("/2010-04-01/Accounts/{TWILIO_SID}/Messages/");
            let sid = seen.path.strip_prefix(&start).and_then(|it| it.strip_suffix(".json"));
            let is_valid = |sid: &&str| sid.len() == 34 && !seen.header("authorization").is_empty();
            json!({ "sid": sid.filter(is_valid).ok_or("not described")?, "status": "delivered" })
        }
        "twilio.test" => {
            let path = format!("/2010-04-01/Accounts/{TWILIO_SID}/Messages.json");
            check(seen, &path, FORM, TWILIO)?;
            let sid = format!("SM{:032}", 1);
            return Ok((201, json!({ "sid": sid, "status": "queued" })));
        }
        "vonage.test" => {
            check(seen, "/sms/json", FORM, VONAGE)?;
            json!({ "message-count": "1", "messages": [{ "status": "0" }] })
        }
        "telegram.test" if seen.path.ends_with("/getUpdates") => {
            check(seen, &bot("getUpdates"), JSON, GET_UPDATES)?;
            json!({ "ok": true, "result": [] })
        }
        "telegram.test" if seen.path.ends_with("/getMe") => {
            check(seen, &bot("getMe"), JSON, &[])?;
            json!({ "ok": true, "result": { "username": "Pool_bot" } })
        }
        "telegram.test" if seen.path.ends_with("/getWebhookInfo") => {
            check(seen, &bot("getWebhookInfo"), JSON, &[])?;
            json!({ "ok": true, "result": { "url": "" } })
        }
        "telegram.test" => {
            check(seen, &bot("sendMessage"), JSON, SEND_MESSAGE)?;
            json!({ "ok": true, "result": { "message_id": 1 } })
        }
        "discord.test" => {
            let id = seen.path.split('/').nth(3).unwrap_or_default();
            check(seen, &format!("/api/webhooks/{id}/hook-token?wait=true"), JSON, DISCORD)?;
            json!({ "id": "1" })
        }
        "ntfy.test" | "ntfy.sh" => {
            check(seen, "/", JSON, NTFY)?;
            json!({ "id": "1", "event": "message" })
        }
        _ => json!({}),
    };
    Ok((200, success))
}

fn check(
    seen: &RecordedRequest,
    path: &str,
    content_type: &str,
    fields: &[Field],
) -> Result<(), String> {
    let head = (seen.method.as_str(), seen.path.as_str(), seen.header("content-type"));
    if head != ("POST", path, content_type) {
        return Err(format!("not described: {head:?}"));
    }
    let mut actual = seen.fields().as_object().unwrap().clone();
    for (name, is_required, is_valid) in fields {
        if !actual.remove(*name).map_or(!is_required, |value| is_valid(&value)) {
            return Err(format!("wrong or missing: {name}"));
        }
    }
    actual.keys().next().map_or(Ok(()), |name| Err(format!("not described: {name}")))
}

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn has_at_most<const CHARS: usize>(value: &Value) -> bool {
    (1..=CHARS).contains(&text(value).chars().count())
}

fn is_phone(digits: &str) -> bool {
    (7..=15).contains(&digits.len()) && digits.bytes().all(|byte| byte.is_ascii_digit())
}
