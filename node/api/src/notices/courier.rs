//! What the API needs of whoever delivers notices: the program ties it to the ways it has.

use raftpool_ledger::cluster::BoxFuture;

pub use crate::dto::notice::Way;

/// Checks contacts, and sends what cannot wait in the outbox because somebody waits for it.
pub trait Courier: Send + Sync + 'static {
    /// The ways that this node is configured for.
    fn ways(&self) -> Vec<Way>;

    /// The name of the pool's bot at Telegram, without `@`; none when it is not known.
    fn telegram_bot(&self) -> Option<String>;

    /// Most SMS that the pool sends on a day.
    fn sms_daily_max(&self) -> u64;

    /// The one spelling of a receiver, on one line.
    ///
    /// # Errors
    /// A sentence for whoever typed it, when nothing can or may be sent there.
    fn check(&self, way: Way, typed: &str) -> Result<String, String>;

    /// Sends at once, and once.
    ///
    /// # Errors
    /// What the server said, or why it was not reached.
    fn send(&self, receiver: Receiver, letter: Letter) -> BoxFuture<'_, Result<(), String>>;
}

/// A contact in clear text; without `Debug`, so that it gets into no log.
#[derive(Clone, PartialEq, Eq)]
pub struct Receiver {
    /// How it is reached.
    pub way: Way,
    /// Mailbox, number, chat or URL, as [`Courier::check`] spells it.
    pub to: String,
    /// What signs a webhook, or the access token of ntfy.
    pub secret: Option<String>,
}

/// What is sent at once; without `Debug`, because it holds codes and links.
#[derive(Clone, PartialEq, Eq)]
pub struct Letter {
    /// Random.
    pub id: [u8; 16],
    /// `confirmation`, `test` or `reset`.
    pub kind: &'static str,
    /// One line.
    pub title: String,
    /// Plain text.
    pub text: String,
    /// Where to go on.
    pub link: Option<String>,
    /// The pool's name in the branding; `None` for the configured name.
    pub pool_name: Option<String>,
}

impl Receiver {
    /// What is sealed: the receiver, and on a second line its secret.
    pub(crate) fn to_plain(&self) -> String {
        match &self.secret {
            Some(secret) => format!("{}\n{secret}", self.to),
            None => self.to.clone(),
        }
    }

    /// From what was sealed.
    pub(crate) fn of_plain(way: Way, plain: &[u8]) -> Self {
        let plain = String::from_utf8_lossy(plain);
        let mut lines = plain.splitn(2, '\n').map(str::to_owned);
        Self { way, to: lines.next().unwrap_or_default(), secret: lines.next() }
    }
}
