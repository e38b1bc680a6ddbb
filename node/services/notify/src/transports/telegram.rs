//! The pool's Telegram bot, which sends messages and receives `/start` commands.

use std::time::Duration;

use raftpool_net::http::Client;
use serde_json::{Value, json};

use super::call::{JSON, call, post, with_body};
use crate::config::{require, require_url};
use crate::contact::is_alphanumeric_or;
use crate::{ConfigError, Failure, FailureKind, Service, TelegramConfig, chats};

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
        self.call_api("sendMessage", body).await.map(drop)
    }

    /// Polls for updates forever. Telegram allows only one poller per bot, so only the leader runs
    /// this.
    pub(crate) async fn run_updates(&self, service: &Service) {
        let mut offset = 0;
        loop {
            match self.process_updates(service, offset).await {
                Ok(next) => offset = next,
                Err(failure) => {
                    tracing::warn!(%failure, "cannot fetch the Telegram bot's incoming messages");
                    tokio::time::sleep(PAUSE_AFTER_FAILURE).await;
                }
            }
            tokio::time::sleep(PAUSE).await;
        }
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
        let TelegramConfig { url, token } = &self.config;
        let url = format!("{}/bot{token}/{method}", url.trim_end_matches('/'));
        let request = |body: &Value| with_body(post(&url, JSON), body.to_string());
        let mut response = call(&self.client, None, request(&body)?).await?;
        // A group that has become a supergroup has a new ID, which every rejection names.
        if let Some(chat) = response.json["parameters"]["migrate_to_chat_id"].as_i64() {
            body["chat_id"] = chat.to_string().into();
            response = call(&self.client, None, request(&body)?).await?;
        }
        // A response without `ok` comes from an intermediary and says nothing about the chat.
        let kind = match (response.json["ok"].as_bool(), response.status.as_u16()) {
            (Some(true), _) => return Ok(response.json["result"].clone()),
            (Some(false), 403) => FailureKind::Gone,
            (Some(false), 400) => FailureKind::Rejected,
            (_, 400..500) => FailureKind::Transient,
            _ => FailureKind::Unknown,
        };
        let secrets = token.split(':').map(str::to_owned).collect();
        Err(response.failure(kind, "/description").redact(secrets))
    }
}
