//! The pool's Telegram bot, which sends messages and receives `/start` commands.

use std::convert::Infallible;
use std::time::Duration;

use raftpool_ledger::text::sanitize;
use raftpool_net::http::Client;
use serde_json::{Value, json};

use super::call::{JSON, call, post, with_body};
use crate::config::{require, require_url};
use crate::contact::is_alphanumeric_or;
use crate::{ConfigError, Failure, FailureKind, Service, Suspect, TelegramConfig, chats};

/// Long-polling timeout for updates. Must be shorter than the response timeout.
const POLL_S: u64 = 10;
/// Together with the pause, this leaves most of the bot's rate limit for notifications.
const UPDATES_MAX: u64 = 5;
const PAUSE: Duration = Duration::from_secs(1);
const PAUSE_AFTER_FAILURE: Duration = Duration::from_secs(60);

pub(crate) struct Bot {
    config: TelegramConfig,
    client: Client,
}

impl Bot {
    pub(super) fn new(config: TelegramConfig, client: Client) -> Result<Self, ConfigError> {
        require_url(&config.url, "the Telegram URL")?;
        let is_token = is_alphanumeric_or(&config.token, ":-_");
        require(
            is_token,
            "the Telegram token",
            "a bot token from BotFather, such as 123456:ABC-def",
        )?;
        Ok(Self { config, client })
    }

    /// Sends plain text. Without `parse_mode`, Telegram does not interpret markup.
    pub(super) async fn send(&self, chat: &str, text: &str) -> Result<(), Failure> {
        let preview = json!({ "is_disabled": true });
        let body = json!({ "chat_id": chat, "text": text, "link_preview_options": preview });
        let Err(failure) = self.call_api("sendMessage", body).await else {
            return Ok(());
        };
        // Another bot gets the same rejections for chats that it does not know.
        if matches!(failure.kind, FailureKind::Rejected | FailureKind::Gone) {
            let checked = self.check_name().await;
            checked.map_err(|cause| Failure { kind: FailureKind::Transient, ..cause })?;
        }
        Err(failure)
    }

    /// Checks the bot without polling, which would interrupt the leader.
    pub(super) async fn check(&self) -> Result<(), Failure> {
        self.check_name().await?;
        let webhook = self.call_api("getWebhookInfo", json!({})).await?;
        if webhook["url"].as_str().is_some_and(|url| !url.is_empty()) {
            return Err(account_failure("the bot has a webhook, so no chat can be connected"));
        }
        Ok(())
    }

    /// Polls for updates forever. Telegram allows only one poller per bot, so only the leader runs
    /// this.
    pub(crate) async fn run_updates(&self, service: &Service) {
        let mut offset = 0;
        loop {
            let Err(failure) = self.poll(service, &mut offset).await;
            tracing::warn!(%failure, "cannot fetch the Telegram bot's incoming messages");
            service.metrics.blame.record_poll(Err(&failure), service.clock.now_ms());
            tokio::time::sleep(PAUSE_AFTER_FAILURE).await;
        }
    }

    /// Polls until a request fails. Polling another bot would take its program's messages.
    async fn poll(&self, service: &Service, offset: &mut u64) -> Result<Infallible, Failure> {
        self.check_name().await?;
        loop {
            *offset = self.process_updates(service, *offset).await?;
            service.metrics.blame.record_poll(Ok(()), service.clock.now_ms());
            tokio::time::sleep(PAUSE).await;
        }
    }

    async fn check_name(&self) -> Result<(), Failure> {
        let me = self.call_api("getMe", json!({})).await?;
        let (actual, expected) = (me["username"].as_str().unwrap_or_default(), &self.config.bot);
        if actual.eq_ignore_ascii_case(expected) {
            return Ok(());
        }
        Err(account_failure(&format!("the token belongs to the bot @{actual}, not to @{expected}")))
    }

    /// Handles one batch of updates and returns the offset that acknowledges it. Offset 0 requests
    /// all unacknowledged updates.
    async fn process_updates(&self, service: &Service, offset: u64) -> Result<u64, Failure> {
        let params = json!({
            "offset": offset,
            "limit": UPDATES_MAX,
            "timeout": POLL_S,
            "allowed_updates": ["message"],
        });
        let updates = self.call_api("getUpdates", params).await?;
        let mut next = 0;
        for update in updates.as_array().map_or(&[][..], Vec::as_slice) {
            next = update["update_id"].as_u64().unwrap_or_default().saturating_add(1);
            let message = &update["message"];
            if let Some(chat) = message["chat"]["id"].as_i64()
                && let Some(text) = message["text"].as_str()
                && text.starts_with("/start")
            {
                let (chat, argument) = (chat.to_string(), text.split_whitespace().nth(1));
                let reply = chats::respond(service, &chat, argument).await;
                // A user who gets no reply can send the command again.
                let _ = self.send(&chat, &reply).await;
            }
        }
        Ok(next)
    }

    async fn call_api(&self, method: &str, mut body: Value) -> Result<Value, Failure> {
        let TelegramConfig { url, token, .. } = &self.config;
        let url = format!("{}/bot{token}/{method}", url.trim_end_matches('/'));
        let request = |body: &Value| with_body(post(&url, JSON), body.to_string());
        let mut response = call(&self.client, None, request(&body)?).await?;
        // A group that has become a supergroup has a new ID, which every rejection names.
        if let Some(chat) = response.json["parameters"]["migrate_to_chat_id"].as_i64() {
            body["chat_id"] = chat.to_string().into();
            response = call(&self.client, None, request(&body)?).await?;
        }
        // A response without `ok` comes from an intermediary and says nothing about the chat.
        let (kind, suspect) = match (response.json["ok"].as_bool(), response.status.as_u16()) {
            (Some(true), _) => return Ok(response.json["result"].clone()),
            (Some(false), 403) => (FailureKind::Gone, Suspect::Recipient),
            (Some(false), 400) => (FailureKind::Rejected, Suspect::Recipient),
            // The token is invalid, or a webhook or another program receives the bot's messages.
            (Some(false), 401 | 404 | 409) => (FailureKind::Transient, Suspect::Account),
            (_, 400..500) => (FailureKind::Transient, Suspect::Provider),
            _ => (FailureKind::Unknown, Suspect::Provider),
        };
        let secrets = token.split(':').map(str::to_owned).collect();
        Err(response.failure(kind, "/description").suspecting(suspect).redact(secrets))
    }
}

fn account_failure(detail: &str) -> Failure {
    FailureKind::Transient.with_detail(sanitize(detail)).suspecting(Suspect::Account)
}
