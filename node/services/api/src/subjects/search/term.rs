//! Interprets what an operator has typed or pasted into a search.

use raftpool_ledger::bans::IpNetwork;

use crate::foundation::input::{address_of_username, is_address, trimmed, without_whitespace};
use crate::foundation::issuer::TokenIssuer;
use crate::foundation::node::control::LookupSubject;
use crate::foundation::node::types::NodeRejection;

/// The parts of a link that precede an address: on the site, in the API and in the panel.
const BEFORE_ADDRESS: [&str; 4] = ["miner", "miners", "address", "id"];

/// What surrounds an address or an ID in a sentence.
const PUNCTUATION: &str = "\"'`“”„‘’«»<>(),;.!?，。";
/// The minimum length of the text before a dot that is read as the address in a username.
const ADDRESS_CHARS_MIN: usize = 10;
/// The minimum number of digits by which the start of a transaction ID is recognized.
const HASH_DIGITS_MIN: usize = 6;
/// A shorter text that is the start of a transaction ID may also be a part of a name.
const UNIQUE_HASH_CHARS_MIN: usize = 16;
/// No coin has shorter addresses, and no worker's name is likely to be as long without a separator.
const WHOLE_ADDRESS_CHARS_MIN: usize = 50;

/// The readings of a search text.
pub(crate) struct Term {
    /// The text in lower case. Of a link, only the part that identifies its page.
    pub(crate) text: String,
    /// The canonical address, if the text or the username in it is a whole one.
    pub(crate) address: Option<String>,
    /// Whether the text has the form and length of an address, but is not a valid one.
    pub(crate) is_invalid_address: bool,
    pub(crate) network: Option<IpNetwork>,
    /// What an address must contain, in lower case. A shortened address has two parts.
    parts: Vec<String>,
}

impl Term {
    pub(crate) fn parse(issuer: &dyn TokenIssuer, typed: &str) -> Self {
        let typed = typed.replace("...", "…");
        let typed = trimmed(trimmed(&typed).trim_matches(|c| PUNCTUATION.contains(c)));
        let network = typed.parse().ok();
        let typed = link_subject(typed).unwrap_or_else(|| typed.to_owned());
        let leading = without_whitespace(address_of_username(&typed));
        let address = issuer.canonical_address(&leading).ok();
        let is_invalid_address = address.is_none()
            && leading.len() >= WHOLE_ADDRESS_CHARS_MIN
            && is_address(&leading)
            && !hash_in(&typed.to_lowercase()).bytes().all(|byte| byte.is_ascii_hexdigit());
        // A worker's name may have a dot as well.
        let is_username = address.is_some() || leading.len() >= ADDRESS_CHARS_MIN;
        let parts = if is_username { leading } else { without_whitespace(&typed) };
        Self {
            text: typed.to_lowercase(),
            address,
            is_invalid_address,
            network,
            parts: parts.to_lowercase().split('…').map(str::to_owned).collect(),
        }
    }

    /// Ignores letter case, although it is significant in the addresses of some coins.
    pub(crate) fn matches_address(&self, address: &str) -> bool {
        let address = address.to_lowercase();
        // Up to its first dot, an IP or email address would read as the address in a username.
        self.network.is_none()
            && !self.is_email()
            && self.parts.iter().all(|part| address.contains(part))
    }

    pub(crate) fn matches_worker(&self, name: &str) -> bool {
        name.to_lowercase().contains(&self.text)
    }

    /// Returns the start of every matching address, if the text has a network prefix such as "xel:".
    /// Addresses with one are in lower case.
    pub(crate) fn address_start(&self) -> Option<&str> {
        let first = self.parts.first()?;
        first.find(':').is_some_and(|position| position >= "xel".len()).then_some(first)
    }

    /// Returns whether the text is an email address, or a part of one.
    pub(crate) fn is_email(&self) -> bool {
        self.text.contains('@')
    }

    /// Returns whether a login with an invalid address is what the text names.
    pub(crate) fn matches_invalid_login(&self, rejection: &NodeRejection) -> bool {
        rejection.invalid_address.as_deref().is_some_and(|address| {
            self.matches_address(address)
                || NodeRejection::is_continued_by(address, &self.text)
                || rejection.worker.as_deref().is_some_and(|name| self.matches_worker(name))
        })
    }

    /// Returns the first bytes of the transaction ID, if the text may be a whole or shortened one.
    pub(crate) fn hash_start(&self) -> Option<Vec<u8>> {
        let digits =
            hash_in(&self.text).split('…').next().filter(|it| it.len() >= HASH_DIGITS_MIN)?;
        hex::decode(digits.get(..digits.len() / 2 * 2)?).ok()
    }

    /// Returns whether the text has the start of a transaction ID, and possibly its end after "…".
    pub(crate) fn matches_hash(&self, hash: &[u8]) -> bool {
        let (typed, id) = (hash_in(&self.text), hex::encode(hash));
        let (start, end) = typed.split_once('…').unwrap_or((typed, ""));
        id.starts_with(start) && id.ends_with(end)
    }

    /// Returns whether a match with an ID may be a coincidence, so that names must be searched too.
    pub(crate) fn is_short_hash(&self) -> bool {
        self.hash_start().is_some() && hash_in(&self.text).len() < UNIQUE_HASH_CHARS_MIN
    }

    /// Returns whether the text is a provider's ID, whole or shortened to its start and possibly its end.
    pub(crate) fn matches_id(&self, id: &str) -> bool {
        let id = id.to_lowercase();
        match self.text.split_once('…') {
            Some((start, end)) => !start.is_empty() && id.starts_with(start) && id.ends_with(end),
            None => id == self.text,
        }
    }

    /// Returns what the nodes may know about the term that the ledger does not.
    pub(crate) fn lookup_subject(&self) -> Option<LookupSubject> {
        if let Some(network) = self.network {
            return Some(LookupSubject::Network(network));
        }
        // An email address is never sent to other nodes, which may be mining-only.
        let is_wanted = self.address.is_none() && !self.is_email();
        let longest = self.parts.iter().max_by_key(|part| part.len())?;
        (is_wanted && !longest.is_empty()).then(|| LookupSubject::Text(longest.clone()))
    }
}

/// Returns what follows a label such as "txid:" or the prefix "0x" in a lower-case text.
fn hash_in(text: &str) -> &str {
    let is_separator = |it: char| it.is_whitespace() || ":：=#".contains(it);
    let last = text.rsplit(is_separator).next().unwrap_or(text);
    let last = last.trim_start_matches(|it| PUNCTUATION.contains(it));
    last.strip_prefix("0x").unwrap_or(last)
}

/// Returns the address or the transaction ID in a link to the site, the panel or an explorer.
fn link_subject(text: &str) -> Option<String> {
    let path = match text.split_once("://") {
        Some((_, rest)) => rest.split_once('/')?.1,
        None => &text[text.find("/miner/")?..],
    };
    let path = path.replace("%3A", ":").replace("%3a", ":").replace("%22", "");
    let tokens: Vec<&str> = path.split(['/', '?', '&', '=', '#']).collect();
    let named = tokens.windows(2).rfind(|pair| BEFORE_ADDRESS.contains(&pair[0]));
    let subject = named.map(|pair| pair[1]).filter(|it| !it.is_empty());
    let subject = subject.or_else(|| tokens.iter().copied().max_by_key(|token| token.len()))?;
    (!subject.is_empty()).then(|| subject.to_owned())
}
