//! What a command has found or done.

use raftpool_api::paths::Get;
use raftpool_client::admin_client::{AdminClient, parse_response};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{Exit, is_json, listing};

/// A command's result, as text for people and as JSON for scripts.
#[derive(Debug)]
#[must_use]
pub(crate) struct Report {
    text: String,
    json: Value,
    exit: Exit,
}

impl Report {
    /// Describes the result of a query or a check.
    pub(crate) fn new(text: impl Into<String>, json: impl Serialize) -> Self {
        Self { text: text.into(), json: json!(json), exit: Exit::Success }
    }

    /// Describes a change that was applied. `details` must serialize to an object, or be `()`.
    pub(crate) fn changed(text: impl Into<String>, details: impl Serialize) -> Self {
        Self::new(text, details).with_field("changed", true)
    }

    /// Describes a change that was not needed, because `state` already holds.
    pub(crate) fn unchanged(state: &str, details: impl Serialize) -> Self {
        Self::new(format!("nothing to change: {state}"), details).with_field("changed", false)
    }

    /// Describes what a change would do, as with `--dry-run`.
    pub(crate) fn preview(text: impl Into<String>, details: impl Serialize) -> Self {
        Self::new(text, details).with_field("changed", false)
    }

    /// Ends a command that has no result, or whose [`Listing`](super::Listing) is all of it.
    pub(crate) fn none() -> Self {
        Self::new("", json!({}))
    }

    /// Requests `endpoint`, and describes the response under the heading of the client's coin. The
    /// JSON is the response itself, with the fields that only a newer node knows.
    pub(crate) async fn fetch<T: DeserializeOwned>(
        client: &AdminClient,
        endpoint: Get<T>,
        describe: impl FnOnce(&T) -> String,
    ) -> anyhow::Result<Self> {
        let response = client.get_raw(&endpoint).await?;
        if is_json() {
            return Ok(Self::new("", response));
        }
        let text = describe(&parse_response(endpoint.path(), response)?);
        Ok(Self::new(text, ()).about(client))
    }

    /// Names the client's coin above the text, if the pool has several.
    pub(crate) fn about(self, client: &AdminClient) -> Self {
        Self { text: client.coin().heading() + &self.text, ..self }
    }

    /// Prints the text on standard error, and `secret` alone on standard output, where a script
    /// captures it.
    pub(crate) fn with_secret(self, secret: &str) -> Self {
        eprintln!("{}", self.text);
        Self { text: secret.to_owned(), ..self }
    }

    /// Sets the verdict of a check.
    pub(crate) fn with_exit(self, exit: Exit) -> Self {
        Self { exit, ..self }
    }

    /// Adds a field to the JSON, which must be an object or `null`.
    pub(crate) fn with_field(mut self, name: &str, value: impl Serialize) -> Self {
        self.json[name] = json!(value);
        self
    }

    pub(super) fn print(self) -> Exit {
        if is_json() {
            listing::print_json(&self.json);
        } else if self.text.is_empty() || self.text.ends_with('\n') {
            print!("{}", self.text);
        } else {
            println!("{}", self.text);
        }
        self.exit
    }
}
