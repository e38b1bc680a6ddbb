//! The challenge text that an owner signs.
//!
//! The text has one canonical form. For the default coin it is at most 255 bytes long, which is the
//! most that its wallet can sign. It names the site and the purpose, so that the signer can review
//! them, and the cluster, so that it is invalid in other clusters with the same pool address.

use raftpool_ledger::coin::Coin;
use raftpool_ledger::command::Provider;
use raftpool_ledger::sales::provider_title;
use sha2::{Digest, Sha256};

pub(super) const NONCE_BYTES: usize = 16;
/// How long a challenge is valid after its creation.
pub(super) const VALIDITY_MS: u64 = 600_000;
/// How far the issuing node's clock may be ahead of this node's.
const CLOCK_SKEW_MS_MAX: u64 = 60_000;
/// Number of digits of the cluster ID that a challenge includes.
const CLUSTER_DIGITS: usize = 16;

/// Maximum length of a destination that is included in full.
const DESTINATION_BYTES_MAX: usize = 61;
/// Maximum length of a commission address that is included in full.
const PAYEE_BYTES_MAX: usize = 64;
/// Length of the prefix that precedes the hash of a longer destination or address.
const DESTINATION_START_BYTES: usize = 24;

/// The fields of a challenge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Challenge {
    pub(super) miner: String,
    pub(super) site: String,
    /// The cluster and the coin, as [`scope`] returns them.
    pub(super) scope: String,
    pub(super) created_at_ms: u64,
    pub(super) nonce: [u8; NONCE_BYTES],
}

/// The action that a signed challenge authorizes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChallengePurpose<'a> {
    /// Opens an owner session.
    Settings,
    /// Makes the named account the owner of the address.
    Own(&'a str),
    /// Resets the password of the named account.
    Reset(&'a str),
    /// Pays the address through this account at a provider.
    Destination(Provider, &'a str),
    /// Sends referral commissions to this address instead of the signing address.
    Payee(&'a str),
}

/// The values that a challenge is validated against.
pub(super) struct ChallengeContext<'a> {
    pub(super) miner: &'a str,
    pub(super) cluster_id: &'a str,
    pub(super) coin: &'a Coin,
    pub(super) sites: &'a [String],
    /// The later of the node's clock and the ledger time.
    pub(super) now_ms: u64,
}

/// Returns the string that identifies a cluster and a coin in a challenge.
///
/// Coins may share keys and even addresses, so a signature for one must not be valid for another.
pub(super) fn scope(cluster_id: &str, coin: &Coin) -> String {
    let cluster = cluster_id.get(..CLUSTER_DIGITS).unwrap_or(cluster_id);
    if coin.params.id.is_default() {
        cluster.to_owned()
    } else {
        format!("{cluster} for {}", coin.name)
    }
}

impl ChallengePurpose<'_> {
    /// Describes the purpose. The text is too short for both an account name and an address, but
    /// the signature identifies the address.
    fn description(self, miner: &str) -> String {
        match self {
            Self::Settings => format!("change the settings of {miner}"),
            Self::Own(name) => format!("let the account {name} manage your address"),
            Self::Reset(name) => format!("set a new password for the account {name}"),
            Self::Destination(provider, account) => {
                let account = abbreviated(account, DESTINATION_BYTES_MAX);
                format!("send your payouts to {} {account}", provider_title(provider))
            }
            Self::Payee(payee) => {
                let payee = abbreviated(payee, PAYEE_BYTES_MAX);
                format!("send your commissions to {payee}")
            }
        }
    }
}

/// Returns the account, or if it is too long, its prefix and 128 bits of its SHA-256 hash. Accounts
/// contain no spaces, so the two forms cannot be confused.
fn abbreviated(account: &str, bytes_max: usize) -> String {
    if account.len() <= bytes_max {
        return account.to_owned();
    }
    let start = &account[..account.floor_char_boundary(DESTINATION_START_BYTES)];
    let hash = Sha256::digest(account.as_bytes());
    format!("{start}... #{}", hex::encode(&hash[..16]))
}

impl Challenge {
    fn text(&self) -> String {
        self.text_for(ChallengePurpose::Settings)
    }

    pub(super) fn text_for(&self, purpose: ChallengePurpose<'_>) -> String {
        let purpose = purpose.description(&self.miner);
        let Self { site, scope, created_at_ms, .. } = self;
        let nonce = hex::encode(self.nonce);
        format!(
            "Sign in at {site} to {purpose}. Raftpool {scope}, time {created_at_ms}, nonce {nonce}"
        )
    }

    /// Parses a challenge that the wallet of `miner` supposedly signed for this purpose.
    pub(super) fn parse_for(
        text: &str,
        purpose: ChallengePurpose<'_>,
        miner: &str,
    ) -> Result<Self, String> {
        let for_settings = text.replacen(
            &purpose.description(miner),
            &ChallengePurpose::Settings.description(miner),
            1,
        );
        let challenge = Self::read(&for_settings)?;
        if purpose == ChallengePurpose::Settings
            || (for_settings != text && challenge.text_for(purpose) == text)
        {
            Ok(challenge)
        } else {
            Err("the challenge was issued for a different action; request a new one".to_owned())
        }
    }

    /// Parses a challenge, which must match the output of [`Challenge::text`] exactly.
    fn read(text: &str) -> Result<Self, String> {
        let challenge = Self::parse_fields(text).filter(|challenge| challenge.text() == text);
        challenge.ok_or_else(|| {
            "the challenge was not issued by this pool; sign the text exactly as provided"
                .to_owned()
        })
    }

    fn parse_fields(text: &str) -> Option<Self> {
        let (head, tail) = text.split_once(", time ")?;
        let (created_at_ms, digits) = tail.split_once(", nonce ")?;
        let mut nonce = [0; NONCE_BYTES];
        hex::decode_to_slice(digits, &mut nonce).ok()?;
        let (site, rest) =
            head.strip_prefix("Sign in at ")?.split_once(" to change the settings of ")?;
        let (miner, scope) = rest.split_once(". Raftpool ")?;
        Some(Self {
            miner: miner.to_owned(),
            site: site.to_owned(),
            scope: scope.to_owned(),
            created_at_ms: created_at_ms.parse().ok()?,
            nonce,
        })
    }

    /// Checks that the challenge is for this miner and pool and has not expired.
    pub(super) fn check(&self, context: &ChallengeContext<'_>) -> Result<(), String> {
        let reject = |detail: &str| Err(detail.to_owned());
        if self.miner != context.miner {
            return reject("the challenge is for another address");
        }
        if self.scope != scope(context.cluster_id, context.coin) {
            return reject("the challenge is for another cluster or coin; request a new one");
        }
        if !context.sites.contains(&self.site) {
            return Err(format!(
                "the challenge is for {}, which is not one of this pool's sites; request a new one \
                 on the pool's own site",
                self.site
            ));
        }
        if self.created_at_ms > context.now_ms.saturating_add(CLOCK_SKEW_MS_MAX) {
            return reject("the challenge's timestamp is in the future; request a new one");
        }
        if context.now_ms.saturating_sub(self.created_at_ms) >= VALIDITY_MS {
            return reject(
                "the challenge has expired (after 10 minutes); request a new one and sign it",
            );
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn current() -> Challenge {
        Challenge {
            miner: "xel:a".into(),
            site: "pool.example".into(),
            scope: "0123456789abcdef".into(),
            created_at_ms: 5_000_000,
            nonce: [0xab; NONCE_BYTES],
        }
    }

    #[test]
    fn challenge_text_round_trips_and_is_canonical() {
        let (challenge, text) = (current(), current().text());
        assert_eq!(Challenge::read(&text), Ok(challenge.clone()));
        let others = [
            text.to_uppercase(),
            text.replace("abab", "ABAB"),
            text.replace("5000000", "05000000"),
            text.replace("5000000", "+5000000"),
            format!("{text} "),
            text.replace("xel:a", "xel:b to change the settings of xel:a"),
            String::new(),
        ];
        for other in others {
            assert_ne!(Challenge::read(&other), Ok(challenge.clone()), "{other}");
        }
    }

    #[test]
    fn challenge_is_bound_to_miner_site_cluster_and_time() {
        let sites = ["pool.example".to_owned()];
        let coin = Coin::default();
        let context = || ChallengeContext {
            coin: &coin,
            miner: "xel:a",
            cluster_id: "0123456789abcdef0123456789abcdef",
            sites: &sites,
            now_ms: 5_000_000,
        };
        for (now_ms, is_valid) in [
            (5_000_000, true),
            (5_599_999, true),
            (5_600_000, false),
            (4_940_000, true),
            (4_939_999, false),
        ] {
            let checked = current().check(&ChallengeContext { now_ms, ..context() });
            assert_eq!(checked.is_ok(), is_valid, "{now_ms}");
        }
        let reject = |context: ChallengeContext<'_>| current().check(&context).unwrap_err();
        reject(ChallengeContext { miner: "xel:b", ..context() });
        reject(ChallengeContext { cluster_id: "1123456789abcdef", ..context() });
        let elsewhere = ["other.example".to_owned()];
        let site = reject(ChallengeContext { sites: &elsewhere, ..context() });
        assert!(site.contains("pool.example"), "{site}");
        reject(ChallengeContext { sites: &[], ..context() });
    }

    #[test]
    fn longest_challenge_fits_wallet_limit() {
        let challenge = Challenge {
            miner: "x".repeat(63),
            site: "x".repeat(64),
            scope: "0".repeat(CLUSTER_DIGITS),
            created_at_ms: 9_999_999_999_999,
            nonce: [0; NONCE_BYTES],
        };
        let mut texts = vec![challenge.text()];
        for account in (1..=127).map(|bytes| "x".repeat(bytes)) {
            texts.push(
                challenge.text_for(ChallengePurpose::Destination(Provider::Paypal, &account)),
            );
            texts.push(challenge.text_for(ChallengePurpose::Payee(&account)));
        }
        for text in texts {
            assert!(text.len() <= 255, "{}", text.len());
        }
    }

    #[test]
    fn challenge_is_valid_only_for_its_destination() {
        let long = |domain: &str| format!("{}@{domain}", "a".repeat(100));
        let (one, other) = (long("one.example"), long("two.example"));
        let purposes = [
            ChallengePurpose::Destination(Provider::Paypal, "a@b.example"),
            ChallengePurpose::Destination(Provider::Paypal, "a@b.example.org"),
            ChallengePurpose::Destination(Provider::Stripe, "a@b.example"),
            ChallengePurpose::Destination(Provider::Paypal, &one),
            ChallengePurpose::Destination(Provider::Paypal, &other),
            ChallengePurpose::Own("a@b.example"),
            ChallengePurpose::Payee("a@b.example"),
            ChallengePurpose::Payee(&one),
            ChallengePurpose::Payee(&other),
        ];
        for signed in purposes {
            let text = current().text_for(signed);
            assert!(Challenge::parse_for(&text, ChallengePurpose::Settings, "xel:a").is_err());
            assert!(Challenge::parse_for(&current().text(), signed, "xel:a").is_err());
            for wanted in purposes {
                let read = Challenge::parse_for(&text, wanted, "xel:a");
                assert_eq!(read.is_ok(), signed == wanted, "{text} for {wanted:?}");
            }
        }
    }
}
