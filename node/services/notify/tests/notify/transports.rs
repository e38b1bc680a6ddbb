//! Tests the requests of the HTTP transports and their classification of responses.

use base64::prelude::{BASE64_STANDARD, Engine};
use raftpool_notify::FailureKind::{self, Failed, Gone, Rejected, Transient, Unknown};
use raftpool_notify::{Config, Message, SmsProvider, Transport, webhook_signature};
use serde_json::{Value, json};

use crate::internet::{
    FakeInternet, RecordedRequest, Reply, START_MS, WEBHOOK_SECRET, config, contact, message,
    twilio, with_sms,
};
use crate::services::{BOT_TOKEN, TWILIO_SID};

pub fn gateway(method: &str, path: &str, body: &str, success: Option<&str>) -> Config {
    with_sms(SmsProvider::Gateway {
        method: method.into(),
        url: format!("https://gateway.test{path}"),
        headers: vec![("X-Key".into(), "Key {secret}".into())],
        body: body.into(),
        secret: "s&cret".into(),
        success: success.map(|expected| ("/code".into(), expected.into())),
    })
}

async fn sent(config: Config, transport: Transport, message: &Message) -> RecordedRequest {
    let internet = FakeInternet::start().await;
    internet.transports(config).send(&contact(transport), message).await.unwrap();
    internet.one()
}

/// Asserts the failure kind of each response. Each body has "No" in the service's error message
/// field.
async fn assert_failure_kinds(
    config: Config,
    transport: Transport,
    cases: &[(u16, Value, FailureKind)],
) {
    let internet = FakeInternet::start().await;
    let transports = internet.transports(config);
    let failure = async || transports.send(&contact(transport), &message()).await.unwrap_err();
    for (status, body, kind) in cases {
        internet.reply(Reply::Json(*status, body.clone()));
        let failure = failure().await;
        assert_eq!((failure.kind, failure.detail), (*kind, format!("HTTP {status} No")), "{body}");
    }
    for reply in [Reply::Drop, Reply::Json(502, Value::Null)] {
        internet.reply(reply);
        assert_eq!(failure().await.kind, Unknown);
    }
    internet.addresses.lock().push_back(Vec::new());
    assert_eq!(failure().await.kind, Transient);
}

#[tokio::test]
async fn webhook_signature_follows_standard_webhooks() {
    // The published test vector.
    let (key, id) = ("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw", "msg_p5jXN8AQM9LWM0D4loKWxJek");
    let signature =
        webhook_signature(&format!("whsec_{key}"), id, 1_614_265_330, r#"{"test": 2432232314}"#);
    assert_eq!(signature.unwrap(), "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");

    let seen = sent(config(), Transport::Webhook, &message()).await;
    assert_eq!(seen.path, "/in?key=hook-key");
    assert_eq!(seen.header("webhook-timestamp").parse(), Ok(START_MS / 1_000));
    let signature =
        webhook_signature(WEBHOOK_SECRET, seen.header("webhook-id"), START_MS / 1_000, &seen.body);
    assert_eq!(seen.header("webhook-signature"), signature.unwrap());
    let no = || json!({ "message": "No" });
    assert_failure_kinds(
        config(),
        Transport::Webhook,
        &[(410, no(), Gone), (404, no(), Transient)],
    )
    .await;
}

#[tokio::test]
async fn twilio_request_format_and_error_codes() {
    let service = format!("MG{:032}", 0);
    for (field, from) in [("From", "MGPool"), ("MessagingServiceSid", &service)] {
        let seen = sent(twilio(from), Transport::Sms, &message()).await;
        let body = "Pool: A test. It works. https://pool.test/a";
        assert_eq!(seen.fields(), json!({ "To": "+447700900123", field: from, "Body": body }));
        let login = BASE64_STANDARD.encode(format!("{TWILIO_SID}:twilio-token"));
        assert_eq!(seen.header("authorization"), format!("Basic {login}"));
    }
    let cases = [
        (400, 21610, Gone),
        (400, 21211, Rejected),
        (400, 21606, Transient),
        (401, 20003, Transient),
        (429, 20429, Transient),
        (500, 20500, Unknown),
    ];
    let cases =
        cases.map(|(status, code, kind)| (status, json!({ "code": code, "message": "No" }), kind));
    assert_failure_kinds(twilio("Pool"), Transport::Sms, &cases).await;
}

#[tokio::test]
async fn vonage_rejections_are_detected_in_200_responses() {
    assert_eq!(sent(config(), Transport::Sms, &message()).await.fields()["to"], "447700900123");
    let body = |status| json!({ "messages": [{ "status": status, "error-text": "No" }] });
    let cases =
        [("1", Transient), ("3", Transient), ("5", Unknown), ("7", Rejected), ("9", Transient)];
    assert_failure_kinds(
        config(),
        Transport::Sms,
        &cases.map(|(status, kind)| (200, body(status), kind)),
    )
    .await;
}

#[tokio::test]
async fn gateway_values_are_escaped_by_context() {
    let message = Message::new([0; 16], "test", "Pool", "\"&to=<{secret}", None);
    let by = async |method, path, body| {
        sent(gateway(method, path, body, None), Transport::Sms, &message).await
    };
    let text = "Pool. \"&to=<(secret)";
    let seen = by("get", "/s?p={secret}&to={to}&t={text}", "").await;
    let path = "/s?p=s%26cret&to=%2B447700900123&t=Pool.%20%22%26to%3D%3C%28secret%29";
    assert_eq!((&*seen.method, &*seen.path, seen.header("x-key")), ("GET", path, "Key s&cret"));
    for body in ["to={to}&t={text}&id={id}", r#"{"to":"{to}","t":"{text}","id":"{id}"}"#] {
        let fields = json!({ "to": "+447700900123", "t": text, "id": "0".repeat(32) });
        assert_eq!(by("POST", "/", body).await.fields(), fields);
    }
    let seen = by("POST", "/{to}", "<t>{text}</t>").await;
    assert_eq!(seen.body, "<t>Pool. &#34;&#38;to=&#60;(secret)</t>");
}

#[tokio::test]
async fn gateway_success_follows_configured_field() {
    let internet = FakeInternet::start().await;
    let transports = internet.transports(gateway("GET", "/{to}/{text}", "", Some("100")));
    for (status, body, kind) in [
        (200, json!({ "code": 100 }), None),
        (202, json!({ "code": "100" }), None),
        (200, json!({ "code": 500 }), Some(Failed)),
        (200, json!("welcome"), Some(Unknown)),
        (429, json!({}), Some(Transient)),
        (503, json!({ "code": 100 }), Some(Unknown)),
    ] {
        internet.reply(Reply::Json(status, body));
        let sent = transports.send(&contact(Transport::Sms), &message()).await;
        assert_eq!(sent.err().map(|failure| failure.kind), kind);
    }
}

#[tokio::test]
async fn chat_requests_match_specs_and_rejections_are_classified() {
    let text = "Pool: A test\nIt works.\n\nhttps://pool.test/a";
    let telegram = sent(config(), Transport::Telegram, &message()).await.fields();
    assert_eq!([&telegram["chat_id"], &telegram["text"]], ["-1001234", text]);
    let no = || json!({ "ok": false, "description": "No" });
    let cases = [(403, no(), Gone), (400, no(), Rejected), (401, no(), Transient)];
    assert_failure_kinds(config(), Transport::Telegram, &cases).await;

    let discord = sent(config(), Transport::Discord, &message()).await.fields();
    assert_eq!(discord["content"], text.replacen(':', "\\:", 1));
    let no = json!({ "code": 10015, "message": "No" });
    assert_failure_kinds(config(), Transport::Discord, &[(404, no, Gone)]).await;

    let ntfy = sent(config(), Transport::Ntfy, &message()).await;
    assert_eq!(ntfy.header("authorization"), "Bearer tk_token");
    let ntfy = ntfy.fields();
    assert_eq!([&ntfy["topic"], &ntfy["click"]], ["my-rigs", "https://pool.test/a"]);
    let no = || json!({ "error": "No" });
    assert_failure_kinds(
        config(),
        Transport::Ntfy,
        &[(403, no(), Rejected), (429, no(), Transient)],
    )
    .await;
}

#[tokio::test]
async fn the_longest_message_fits_every_service() {
    let long = "ä*".repeat(5_000);
    let message = Message::new([0; 16], "test", &long, &long, Some("https://pool.test/a"));
    for transport in [Transport::Telegram, Transport::Discord, Transport::Ntfy] {
        assert!(sent(config(), transport, &message).await.body.contains("https://pool.test/a"));
    }
    let sms = sent(config(), Transport::Sms, &message).await.fields();
    assert_eq!(sms["text"].as_str().unwrap().len(), 160);
}

#[tokio::test]
async fn sms_transliterates_other_scripts() {
    let config = Config { pool_name: "Наш майнинг".into(), ..config() };
    let sms = sent(config, Transport::Sms, &message()).await.fields();
    assert_eq!(sms["text"], "Nash maining: A test. It works. https://pool.test/a");
}

#[tokio::test]
async fn transliteration_creates_no_link() {
    let message = Message::new([0; 16], "test", "a\u{ff0e}org b\u{2024}org", "c.\u{20ac}", None);
    let sms = sent(config(), Transport::Sms, &message).await.fields();
    assert_eq!(sms["text"], "Pool: a?org b?org. c.?");
}

#[tokio::test]
async fn failure_keeps_retry_delay_and_redacts_secrets() {
    let internet = FakeInternet::start().await;
    let transports = internet.transports(twilio("Pool"));
    let telegram = json!({ "description": BOT_TOKEN, "parameters": { "retry_after": 7 } });
    for (transport, body, detail, pause_s) in [
        (Transport::Telegram, telegram, "***:***", 7),
        (Transport::Discord, json!({ "message": "a\nHOOK-TOKEN", "retry_after": 1.2 }), "a ***", 2),
        (
            Transport::Sms,
            json!({ "message": format!("{TWILIO_SID} to 447700900123") }),
            "*** to ***",
            60,
        ),
        // Redacting the token would confirm a correct guess to the webhook's owner.
        (Transport::Webhook, json!({ "message": "hook-key twilio-token" }), "*** twilio-token", 60),
    ] {
        internet.reply(Reply::Json(429, body));
        let failure = transports.send(&contact(transport), &message()).await.unwrap_err();
        assert_eq!(
            (failure.detail, failure.retry_after_s),
            (format!("HTTP 429 {detail}"), pause_s)
        );
    }
}
