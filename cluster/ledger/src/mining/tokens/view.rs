//! Token queries and worker authorization.

use raftpool_proto::ledger as row;

use crate::mining::tokens::{TOKEN_ID_BYTES, token_id};
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{hash, text};

/// A token's stored metadata, without the secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Token {
    pub hash: [u8; 32],
    /// The token's last characters.
    pub ending: String,
    pub label: String,
    /// The only worker that may use the token, or `None` for any worker of the address.
    pub worker: Option<String>,
    /// Expiry time, or `None` if the token never expires.
    pub expires_at_ms: Option<u64>,
    /// Ledger time of creation.
    pub created_at_ms: u64,
    pub author: String,
}

impl Token {
    pub fn id(&self) -> [u8; TOKEN_ID_BYTES] {
        token_id(&self.hash)
    }

    pub fn is_expired(&self, now_ms: u64) -> bool {
        self.expires_at_ms.is_some_and(|end_ms| end_ms <= now_ms)
    }
}

/// Summary of an address's token configuration.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TokenRule {
    pub address: String,
    /// Whether workers must present a token.
    pub is_required: bool,
    /// Number of tokens, including expired ones.
    pub tokens: u64,
}

/// The data needed to authorize workers for one address.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TokenPolicy {
    /// Whether workers must present a token.
    pub is_required: bool,
    /// The address's tokens, in ID order.
    pub tokens: Vec<Token>,
}

/// How a worker was authorized.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Admission {
    /// No token is required and no valid one was given.
    Open,
    /// A valid token was presented.
    ByToken {
        /// The token's expiry time, or `None` if it never expires.
        expires_at_ms: Option<u64>,
    },
}

/// The reason why a worker is denied.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TokenError {
    /// A token is required, and none was given.
    #[error("this address requires a token: use one of its tokens as the password")]
    Missing,
    /// The token does not exist for this address, or was revoked.
    #[error("invalid token: it is mistyped, revoked or belongs to another address")]
    Unknown,
    #[error("the token has expired")]
    Expired,
    /// The token is restricted to another worker.
    #[error("the token is valid only for worker \"{0}\"")]
    OtherWorker(String),
}

impl TokenError {
    /// Returns the label used in metrics and logs.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Missing => "missing",
            Self::Unknown => "unknown",
            Self::Expired => "expired",
            Self::OtherWorker(_) => "other_worker",
        }
    }
}

impl TokenPolicy {
    /// Authorizes a worker, given the hash of the token that it presented, if any.
    ///
    /// Where no token is required, an invalid one is ignored. Rejecting it would stop the owner's
    /// rigs and keep nobody out, because anyone can log in without a token.
    pub fn admit(
        &self,
        worker: &str,
        token_hash: Option<&[u8; 32]>,
        now_ms: u64,
    ) -> std::result::Result<Admission, TokenError> {
        match self.check(worker, token_hash, now_ms) {
            Err(_) if !self.is_required => Ok(Admission::Open),
            checked => checked,
        }
    }

    fn check(
        &self,
        worker: &str,
        token_hash: Option<&[u8; 32]>,
        now_ms: u64,
    ) -> std::result::Result<Admission, TokenError> {
        let presented = token_hash.ok_or(TokenError::Missing)?;
        let token = self.find(presented).ok_or(TokenError::Unknown)?;
        if token.is_expired(now_ms) {
            return Err(TokenError::Expired);
        }
        match &token.worker {
            Some(only) if only != worker => Err(TokenError::OtherWorker(only.clone())),
            _ => Ok(Admission::ByToken { expires_at_ms: token.expires_at_ms }),
        }
    }

    /// Finds a token in constant time, so that timing does not reveal how close a guess was.
    fn find(&self, presented: &[u8; 32]) -> Option<&Token> {
        let presented = blake3::Hash::from_bytes(*presented);
        let mut found = None;
        for token in &self.tokens {
            if blake3::Hash::from_bytes(token.hash) == presented {
                found = Some(token);
            }
        }
        found
    }
}

/// Token queries.
impl LedgerView<'_> {
    /// Returns an address's token policy. An address without token configuration admits any worker.
    pub fn token_policy(&self, address: &str) -> Result<TokenPolicy> {
        let Some(rule) = self.load(key::token_rule(address))? else {
            return Ok(TokenPolicy::default());
        };
        let tokens =
            self.page(key::tokens_of(address), usize::MAX, |_, token| read_token(token))?;
        Ok(TokenPolicy { is_required: rule.is_required, tokens })
    }

    /// Lists the addresses that have or require tokens, in address order, starting after `after`.
    pub fn token_rules(&self, after: Option<&str>, limit: usize) -> Result<Vec<TokenRule>> {
        self.page(key::token_rules_after(after), limit, |key, rule| {
            Ok(TokenRule {
                address: text(key::text_after_kind(key))?,
                is_required: rule.is_required,
                tokens: rule.tokens,
            })
        })
    }

    /// Returns the log index of the latest change to any token or requirement, or 0 if there was
    /// none.
    pub fn tokens_changed_index(&self) -> Result<u64> {
        let head = self.load(key::tokens_head())?;
        Ok(head.unwrap_or_default().changed_index)
    }
}

fn read_token(token: row::Token) -> Result<Token> {
    Ok(Token {
        hash: hash(&token.hash)?,
        ending: token.ending,
        label: token.label,
        worker: (!token.worker.is_empty()).then_some(token.worker),
        expires_at_ms: (token.expires_at_ms > 0).then_some(token.expires_at_ms),
        created_at_ms: token.made_at_ms,
        author: token.author,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token(number: u8, worker: Option<&str>, expires_at_ms: Option<u64>) -> Token {
        Token {
            hash: [number; 32],
            ending: String::new(),
            label: String::new(),
            worker: worker.map(str::to_owned),
            expires_at_ms,
            created_at_ms: 1,
            author: "test".into(),
        }
    }

    #[test]
    fn only_valid_tokens_are_admitted() {
        let mut token_policy = TokenPolicy {
            is_required: true,
            tokens: vec![
                token(1, None, None),
                token(2, Some("rig"), None),
                token(3, None, Some(100)),
            ],
        };
        let forever = Ok(Admission::ByToken { expires_at_ms: None });
        assert_eq!(token_policy.admit("rig", None, 0), Err(TokenError::Missing));
        assert_eq!(token_policy.admit("rig", Some(&[1; 32]), 0), forever);
        assert_eq!(token_policy.admit("rig", Some(&[9; 32]), 0), Err(TokenError::Unknown));
        let mut near_miss = [1; 32];
        near_miss[31] = 0;
        assert_eq!(token_policy.admit("rig", Some(&near_miss), 0), Err(TokenError::Unknown));
        assert_eq!(token_policy.admit("rig", Some(&[2; 32]), 0), forever);
        assert_eq!(
            token_policy.admit("other", Some(&[2; 32]), 0),
            Err(TokenError::OtherWorker("rig".into()))
        );
        let until = Ok(Admission::ByToken { expires_at_ms: Some(100) });
        assert_eq!(token_policy.admit("rig", Some(&[3; 32]), 99), until);
        assert_eq!(token_policy.admit("rig", Some(&[3; 32]), 100), Err(TokenError::Expired));
        token_policy.is_required = false;
        assert_eq!(token_policy.admit("rig", None, 0), Ok(Admission::Open));
        for invalid in [2, 3, 9] {
            assert_eq!(token_policy.admit("other", Some(&[invalid; 32]), 100), Ok(Admission::Open));
        }
    }
}
