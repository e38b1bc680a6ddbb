//! Transport-independent messages and delivery failures.

use raftpool_ledger::text::sanitize;
use serde_json::Value;

const TITLE_BYTES_MAX: usize = 200;
/// With the title and link, this fits the 4,096 limit of Telegram and ntfy.
const TEXT_BYTES_MAX: usize = 3_000;
const DETAIL_BYTES_MAX: usize = 200;
/// Number of bytes of a server's response that are scanned for secrets.
const DETAIL_SCAN_BYTES_MAX: usize = 8_192;
/// Shorter strings occur in too many words to be redacted.
const REDACTED_BYTES_MIN: usize = 4;

/// Plain text with at most one link.
#[derive(Debug, Clone)]
pub struct Message {
    /// Hex-encoded, and identical across attempts.
    pub(crate) id: String,
    pub(crate) kind: &'static str,
    pub(crate) title: String,
    pub(crate) text: String,
    pub(crate) link: Option<String>,
    pub(crate) unsubscribe_url: Option<String>,
    /// The machine-readable form of the text. `more` is the number of omitted entries.
    pub(crate) facts: Vec<Value>,
    pub(crate) more: u64,
    /// The name of the coin concerned, or `None` for the default coin.
    pub(crate) coin: Option<String>,
    /// Overrides the configured name of the pool.
    pub(crate) pool_name: Option<String>,
}

impl Message {
    /// Creates a message with a single-line title. All control characters are replaced, except for
    /// line breaks in the text. `kind` is the webhook's `type` field.
    pub fn new(
        id: [u8; 16],
        kind: &'static str,
        title: &str,
        text: &str,
        link: Option<&str>,
    ) -> Self {
        let lines: Vec<_> = text.lines().map(sanitize).collect();
        Self {
            id: hex::encode(id),
            kind,
            title: truncate(&sanitize(title), TITLE_BYTES_MAX),
            text: truncate(&lines.join("\n"), TEXT_BYTES_MAX),
            link: link.map(|link| sanitize(link).into_owned()),
            unsubscribe_url: None,
            facts: Vec::new(),
            more: 0,
            coin: None,
            pool_name: None,
        }
    }

    /// Sets the pool name from the branding, if there is one.
    #[must_use]
    pub fn with_pool_name(self, name: Option<String>) -> Self {
        let pool_name = name.map(|name| sanitize(&name).into_owned());
        Self { pool_name, ..self }
    }

    /// Returns the title prefixed with the pool name, unless it already contains it.
    pub(crate) fn headline(&self, pool: &str) -> String {
        if self.title.contains(pool) {
            self.title.clone()
        } else {
            format!("{pool}: {}", self.title)
        }
    }

    /// Returns `text` followed by the link.
    pub(crate) fn append_link(&self, text: &str) -> String {
        match &self.link {
            Some(link) => format!("{text}\n\n{link}"),
            None => text.to_owned(),
        }
    }
}

/// A delivery attempt that was not confirmed as accepted.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{detail}")]
pub struct Failure {
    pub kind: FailureKind,
    pub suspect: Suspect,
    /// The server's response on one line, with the contact and credentials replaced by `***`.
    pub detail: String,
    /// The retry delay requested by the server, in seconds, or 0 if there is none.
    pub retry_after_s: u64,
}

/// Classifies a failure for retries and for the contact's state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    /// Not accepted, but a retry may succeed. Includes the pool's own faults, such as a wrong
    /// password.
    Transient,
    /// The message may have been accepted.
    Unknown,
    /// This message will never be accepted, but the contact is not at fault.
    Failed,
    /// The contact was rejected, which a fault of the pool can also cause.
    Rejected,
    /// The provider states unmistakably that the contact no longer exists or has opted out.
    Gone,
}

/// Whom a response concerns.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Suspect {
    /// Possibly only this recipient or message.
    Recipient,
    /// The pool's account with the provider, such as its credentials, sender or balance.
    Account,
    /// The provider, or the connection to it.
    Provider,
}

impl FailureKind {
    pub(crate) fn with_detail(self, detail: impl Into<String>) -> Failure {
        let suspect = match self {
            Self::Transient | Self::Unknown => Suspect::Provider,
            Self::Failed | Self::Rejected | Self::Gone => Suspect::Recipient,
        };
        Failure { kind: self, suspect, detail: detail.into(), retry_after_s: 0 }
    }
}

impl Failure {
    pub(crate) fn suspecting(self, suspect: Suspect) -> Self {
        Self { suspect, ..self }
    }

    /// Redacts `secrets` and truncates the detail for the ledger and the log, because servers echo
    /// the request.
    pub(crate) fn redact(mut self, mut secrets: Vec<String>) -> Self {
        let detail = truncate(&self.detail, DETAIL_SCAN_BYTES_MAX);
        let mut detail = sanitize(&detail).into_owned();
        secrets.retain(|secret| secret.len() >= REDACTED_BYTES_MIN);
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        for secret in secrets {
            let (lower, secret) = (detail.to_ascii_lowercase(), secret.to_ascii_lowercase());
            for (at, _) in lower.rmatch_indices(&secret) {
                detail.replace_range(at..at + secret.len(), "***");
            }
        }
        let detail: Vec<_> = detail.split_whitespace().collect();
        self.detail = truncate(&detail.join(" "), DETAIL_BYTES_MAX);
        self
    }
}

/// Truncates `text` to at most `bytes_max` bytes, ending in `...` if it was shortened.
pub(crate) fn truncate(text: &str, bytes_max: usize) -> String {
    if text.len() <= bytes_max {
        return text.to_owned();
    }
    let end = text.floor_char_boundary(bytes_max.saturating_sub(3));
    format!("{}...", &text[..end])
}
