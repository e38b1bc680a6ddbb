//! What is sent, whichever way it takes, and what can come of it.

use raftpool_ledger::text::shown;
use serde_json::Value;

const TITLE_BYTES_MAX: usize = 200;
/// With title and link it fits into the 4,096 of Telegram and ntfy.
const TEXT_BYTES_MAX: usize = 3_000;
const WORDS_BYTES_MAX: usize = 200;
/// How much of a server's words is searched for what has to be hidden.
const WORDS_READ_BYTES_MAX: usize = 8_192;
/// Shorter texts are part of too many words to be hidden.
const HIDDEN_BYTES_MIN: usize = 4;

/// Plain text with at most one link.
#[derive(Debug, Clone)]
pub struct Message {
    /// In hex; the same with every try.
    pub(crate) id: String,
    pub(crate) kind: &'static str,
    pub(crate) title: String,
    pub(crate) text: String,
    pub(crate) link: Option<String>,
    pub(crate) unsubscribe_url: Option<String>,
    /// For programs: what the text says, and how many more facts there were.
    pub(crate) facts: Vec<Value>,
    pub(crate) more: u64,
    /// The name of the coin that it is about, unless that is the default coin.
    pub(crate) coin: Option<String>,
    /// Overrides the configured name of the pool.
    pub(crate) pool_name: Option<String>,
}

impl Message {
    /// A message whose title is one line, and which has no control character but the text's line
    /// breaks. `kind` is the `type` of a webhook.
    pub fn new(
        id: [u8; 16],
        kind: &'static str,
        title: &str,
        text: &str,
        link: Option<&str>,
    ) -> Self {
        let lines: Vec<_> = text.lines().map(shown).collect();
        Self {
            id: hex::encode(id),
            kind,
            title: cut(&shown(title), TITLE_BYTES_MAX),
            text: cut(&lines.join("\n"), TEXT_BYTES_MAX),
            link: link.map(|link| shown(link).into_owned()),
            unsubscribe_url: None,
            facts: Vec::new(),
            more: 0,
            coin: None,
            pool_name: None,
        }
    }

    /// The same message under the name in the pool's branding, if it has one.
    #[must_use]
    pub fn with_pool_name(self, name: Option<String>) -> Self {
        let pool_name = name.map(|name| shown(&name).into_owned());
        Self { pool_name, ..self }
    }

    /// The title behind the pool's name, unless it has that already.
    pub(crate) fn headline(&self, pool: &str) -> String {
        match self.title.contains(pool) {
            true => self.title.clone(),
            false => format!("{pool}: {}", self.title),
        }
    }

    /// A text with the link below it.
    pub(crate) fn linked(&self, text: &str) -> String {
        match &self.link {
            Some(link) => format!("{text}\n\n{link}"),
            None => text.to_owned(),
        }
    }
}

/// A message is not known to have been taken.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{words}")]
pub struct Failure {
    /// What follows from it.
    pub kind: FailureKind,
    /// What the server said, on one line, with `***` for the contact and for credentials.
    pub words: String,
    /// For how many seconds the server wants to be left alone; 0 when it did not say.
    pub pause_s: u64,
}

/// What follows from a failure.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FailureKind {
    /// It was not taken, and may be later. So are the pool's own faults, such as a wrong password.
    Later,
    /// It may have been taken.
    Unknown,
    /// This message will never be taken; the contact is not to blame.
    Failed,
    /// The contact was refused.
    Refused,
    /// The contact is no more, or wants no more.
    Gone,
}

impl FailureKind {
    pub(crate) fn saying(self, words: impl Into<String>) -> Failure {
        Failure { kind: self, words: words.into(), pause_s: 0 }
    }
}

impl Failure {
    /// Fit for the books and the log: servers repeat what they were sent.
    pub(crate) fn hiding(mut self, mut secrets: Vec<String>) -> Self {
        let words = cut(&self.words, WORDS_READ_BYTES_MAX);
        let mut words = shown(&words).into_owned();
        secrets.retain(|secret| secret.len() >= HIDDEN_BYTES_MIN);
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        for secret in secrets {
            let (lower, secret) = (words.to_ascii_lowercase(), secret.to_ascii_lowercase());
            for (at, _) in lower.rmatch_indices(&secret) {
                words.replace_range(at..at + secret.len(), "***");
            }
        }
        let words: Vec<_> = words.split_whitespace().collect();
        self.words = cut(&words.join(" "), WORDS_BYTES_MAX);
        self
    }
}

/// At most so many bytes, the last three of them dots when something is left out.
pub(crate) fn cut(text: &str, bytes_max: usize) -> String {
    if text.len() <= bytes_max {
        return text.to_owned();
    }
    let end = text.floor_char_boundary(bytes_max.saturating_sub(3));
    format!("{}...", &text[..end])
}
