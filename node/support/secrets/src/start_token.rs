//! The token in a Telegram start link, which verifies the chat that sends it to the pool's bot.
//!
//! Telegram allows at most 64 letters, digits, dashes and underscores, and passes them to the bot as
//! `/start TOKEN`. The ledger stores only a keyed hash of the token.

use crate::{Keyring, Purpose};

const PURPOSE: Purpose = Purpose("telegram start token");

/// Identifies an unverified contact, and proves that its account issued the link.
pub struct StartToken {
    pub user_id: u64,
    pub contact_id: u64,
    secret: u128,
}

impl StartToken {
    /// Creates a token. `random` must be fresh for every call.
    pub fn new(user_id: u64, contact_id: u64, random: [u8; 32]) -> Self {
        Self {
            user_id,
            contact_id,
            secret: u128::from_be_bytes(std::array::from_fn(|index| random[index])),
        }
    }

    /// Parses the output of [`Self::text`].
    pub fn parse(text: &str) -> Option<Self> {
        if text.len() != 64 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return None;
        }
        Some(Self {
            user_id: u64::from_str_radix(&text[..16], 16).ok()?,
            contact_id: u64::from_str_radix(&text[16..32], 16).ok()?,
            secret: u128::from_str_radix(&text[32..], 16).ok()?,
        })
    }

    /// Returns the value of the link's `start` parameter.
    pub fn text(&self) -> String {
        let (user_id, contact_id, secret) = (self.user_id, self.contact_id, self.secret);
        format!("{user_id:016x}{contact_id:016x}{secret:032x}")
    }

    /// Returns the hash to store with the contact.
    pub fn hash(&self, keys: &Keyring) -> [u8; 32] {
        keys.hash(PURPOSE, &[self.text().as_bytes()])
    }

    /// Returns whether `hash` is this token's hash under any key.
    pub fn matches(&self, keys: &Keyring, hash: &[u8]) -> bool {
        keys.verify_hash(PURPOSE, &[self.text().as_bytes()], hash)
    }

    /// Encrypts the chat as the account's contact. The salt depends on the token and the chat, so it
    /// repeats only for the same plaintext.
    pub fn seal_chat(&self, keys: &Keyring, chat: &str) -> Vec<u8> {
        let salt = keys.hash(PURPOSE, &[self.text().as_bytes(), chat.as_bytes()]);
        let user = self.user_id.to_be_bytes();
        keys.seal(Purpose::CONTACT, &user, chat.as_bytes(), salt)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn token_round_trips_and_malformed_text_is_rejected() {
        let text = StartToken::new(u64::MAX, 1, [7; 32]).text();
        assert_eq!(text.len(), 64);
        let token = StartToken::parse(&text).unwrap();
        assert_eq!((token.user_id, token.contact_id), (u64::MAX, 1));
        assert_eq!(token.text(), text);
        for other in [String::new(), "ä".repeat(32), format!("+{}", &text[1..])] {
            assert!(StartToken::parse(&other).is_none(), "{other}");
        }
    }
}
