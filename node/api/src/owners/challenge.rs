//! The challenge text that an owner signs.
//!
//! The text has one canonical form. For the default coin it is at most 255 bytes long, which is the
//! most that its wallet can sign. It names the site and the purpose, so that the signer can review
//! them, and the cluster, so that it is invalid in other clusters with the same pool address.
//!
//! Releases before command version 3 use a legacy form that names neither site nor cluster. That
//! form is used until version 3 is finalized, because one node may issue a challenge and another
//! verify it.

use raftpool_ledger::coin::Coin;
use raftpool_ledger::command::Provider;
use raftpool_ledger::sales::provider_title;
use sha2::{Digest, Sha256};

pub(super) const NONCE_BYTES: usize = 16;
/// How long a challenge is valid after its creation.
pub(super) const GOOD_FOR_MS: u64 = 600_000;
/// How far the issuing node's clock may be ahead of this node's.
const AHEAD_MS_MAX: u64 = 60_000;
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
    pub(super) place: Place,
    pub(super) made_at_ms: u64,
    pub(super) nonce: [u8; NONCE_BYTES],
}

/// The action that a signed challenge authorizes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Aim<'a> {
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

/// Where a challenge is valid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Place {
    /// On one site of one cluster, for one coin. `cluster` is the [`scope`].
    Site { site: String, cluster: String },
    /// On any pool with this address. Used before command version 3.
    Pool { address: String },
}

/// The values that a challenge is validated against.
pub(super) struct Here<'a> {
    pub(super) miner: &'a str,
    pub(super) pool_address: &'a str,
    pub(super) cluster_id: &'a str,
    pub(super) coin: &'a Coin,
    /// The pool's sites. If none is published, this is empty and any site is accepted.
    pub(super) sites: &'a [String],
    /// Whether nodes of the cluster may still issue legacy challenges.
    pub(super) takes_old: bool,
    /// The later of the node's clock and the ledger time.
    pub(super) now_ms: u64,
}

/// Returns the string that identifies a cluster and a coin in a challenge.
///
/// Coins may share keys and even addresses, so a signature for one must not be valid for another.
/// The default coin is not named, for compatibility with single-coin releases.
pub(super) fn scope(cluster_id: &str, coin: &Coin) -> String {
    let cluster = cluster_id.get(..CLUSTER_DIGITS).unwrap_or(cluster_id);
    match coin.params.id.is_default() {
        true => cluster.to_owned(),
        false => format!("{cluster} for {}", coin.name),
    }
}

impl Aim<'_> {
    /// Describes the purpose. The text is too short for both an account name and an address, but
    /// the signature identifies the address.
    fn words(self, miner: &str) -> String {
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
        self.text_for(Aim::Settings)
    }

    pub(super) fn text_for(&self, aim: Aim<'_>) -> String {
        let aim = aim.words(&self.miner);
        let (miner, made_at_ms) = (&self.miner, self.made_at_ms);
        let nonce = hex::encode(self.nonce);
        match &self.place {
            Place::Site { site, cluster } => format!(
                "Sign in at {site} to {aim}. Raftpool {cluster}, time {made_at_ms}, nonce {nonce}"
            ),
            Place::Pool { address } => format!(
                "Raftpool sign-in for {miner} at the pool of {address}, time {made_at_ms}, nonce {nonce}"
            ),
        }
    }

    /// Parses a challenge that the wallet of `miner` supposedly signed for this purpose.
    pub(super) fn read_for(text: &str, aim: Aim<'_>, miner: &str) -> Result<Self, String> {
        let for_settings = text.replacen(&aim.words(miner), &Aim::Settings.words(miner), 1);
        let challenge = Self::read(&for_settings)?;
        match aim == Aim::Settings || (for_settings != text && challenge.text_for(aim) == text) {
            true => Ok(challenge),
            false => {
                Err("the challenge was issued for a different action; request a new one".to_owned())
            }
        }
    }

    /// Parses a challenge, which must match the output of [`Challenge::text`] exactly.
    fn read(text: &str) -> Result<Self, String> {
        let challenge = Self::parts(text).filter(|challenge| challenge.text() == text);
        challenge.ok_or_else(|| {
            "the challenge was not issued by this pool; sign the text exactly as provided"
                .to_owned()
        })
    }

    fn parts(text: &str) -> Option<Self> {
        let (head, tail) = text.split_once(", time ")?;
        let (made_at_ms, digits) = tail.split_once(", nonce ")?;
        let mut nonce = [0; NONCE_BYTES];
        hex::decode_to_slice(digits, &mut nonce).ok()?;
        let (miner, place) = match head.strip_prefix("Sign in at ") {
            Some(rest) => {
                let (site, rest) = rest.split_once(" to change the settings of ")?;
                let (miner, cluster) = rest.split_once(". Raftpool ")?;
                let (site, cluster) = (site.to_owned(), cluster.to_owned());
                (miner, Place::Site { site, cluster })
            }
            None => {
                let rest = head.strip_prefix("Raftpool sign-in for ")?;
                let (miner, address) = rest.split_once(" at the pool of ")?;
                let address = address.to_owned();
                (miner, Place::Pool { address })
            }
        };
        Some(Self { miner: miner.to_owned(), place, made_at_ms: made_at_ms.parse().ok()?, nonce })
    }

    /// Checks that the challenge is for this miner and pool and has not expired.
    pub(super) fn check(&self, here: &Here<'_>) -> Result<(), String> {
        let refused = |why: &str| Err(why.to_owned());
        if self.miner != here.miner {
            return refused("the challenge is for another address");
        }
        match &self.place {
            Place::Pool { address } if address != here.pool_address => {
                return refused("the challenge is for another pool");
            }
            Place::Pool { .. } if !here.takes_old => {
                return refused("the challenge does not specify a site; request a new one");
            }
            Place::Site { cluster, .. } if *cluster != scope(here.cluster_id, here.coin) => {
                return refused("the challenge is for another cluster or coin; request a new one");
            }
            Place::Site { site, .. } if !here.sites.is_empty() && !here.sites.contains(site) => {
                return Err(format!(
                    "the challenge is for {site}, which is not one of this pool's sites"
                ));
            }
            _ => {}
        }
        if self.made_at_ms > here.now_ms.saturating_add(AHEAD_MS_MAX) {
            return refused("the challenge's timestamp is in the future; request a new one");
        }
        if here.now_ms.saturating_sub(self.made_at_ms) >= GOOD_FOR_MS {
            return refused(
                "the challenge has expired (after 10 minutes); request a new one and sign it",
            );
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn old() -> Challenge {
        Challenge {
            miner: "xel:a".into(),
            place: Place::Pool { address: "xel:p".into() },
            made_at_ms: 5_000_000,
            nonce: [0xab; NONCE_BYTES],
        }
    }

    fn new() -> Challenge {
        Challenge {
            place: Place::Site { site: "pool.example".into(), cluster: "0123456789abcdef".into() },
            ..old()
        }
    }

    #[test]
    fn a_text_says_what_it_was_made_of_and_has_one_form() {
        for challenge in [old(), new()] {
            let text = challenge.text();
            assert_eq!(Challenge::read(&text), Ok(challenge.clone()));
            let others = [
                text.to_uppercase(),
                text.replace("abab", "ABAB"),
                text.replace("5000000", "05000000"),
                text.replace("5000000", "+5000000"),
                format!("{text} "),
                text.replace("xel:a", "xel:a at the pool of xel:q"),
                text.replace("xel:a", "xel:b to change the settings of xel:a"),
                String::new(),
            ];
            for other in others {
                let read = Challenge::read(&other);
                let is_other = read.as_ref().is_ok_and(|read| *read != challenge);
                assert!(read.is_err() || is_other, "{other}");
            }
        }
    }

    #[test]
    fn a_text_is_good_for_its_miner_its_site_its_cluster_and_its_time() {
        let sites = ["pool.example".to_owned()];
        let coin = Coin::default();
        let here = || Here {
            coin: &coin,
            miner: "xel:a",
            pool_address: "xel:p",
            cluster_id: "0123456789abcdef0123456789abcdef",
            sites: &sites,
            takes_old: false,
            now_ms: 5_000_000,
        };
        for (now_ms, is_good) in [
            (5_000_000, true),
            (5_599_999, true),
            (5_600_000, false),
            (4_940_000, true),
            (4_939_999, false),
        ] {
            let checked = new().check(&Here { now_ms, ..here() });
            assert_eq!(checked.is_ok(), is_good, "{now_ms}");
        }
        let refused = |here: Here<'_>| new().check(&here).unwrap_err();
        refused(Here { miner: "xel:b", ..here() });
        refused(Here { cluster_id: "1123456789abcdef", ..here() });
        let elsewhere = ["other.example".to_owned()];
        let site = refused(Here { sites: &elsewhere, ..here() });
        assert!(site.contains("pool.example"), "{site}");
        let unpublished = Here { sites: &[], ..here() };
        assert_eq!(new().check(&unpublished), Ok(()));
        assert!(old().check(&here()).is_err());
        let mixed = |pool_address| Here { takes_old: true, pool_address, ..here() };
        assert_eq!(old().check(&mixed("xel:p")), Ok(()));
        assert!(old().check(&mixed("xel:q")).is_err());
    }

    #[test]
    fn the_longest_names_leave_a_text_that_a_wallet_can_sign() {
        let longest = |place| Challenge {
            miner: "x".repeat(63),
            place,
            made_at_ms: 9_999_999_999_999,
            nonce: [0; NONCE_BYTES],
        };
        let places = [
            Place::Pool { address: "x".repeat(63) },
            Place::Site { site: "x".repeat(64), cluster: "0".repeat(CLUSTER_DIGITS) },
        ];
        for place in places {
            let challenge = longest(place);
            let mut texts = vec![challenge.text()];
            for account in (1..=127).map(|bytes| "x".repeat(bytes)) {
                texts.push(challenge.text_for(Aim::Destination(Provider::Paypal, &account)));
                texts.push(challenge.text_for(Aim::Payee(&account)));
            }
            for text in texts {
                assert!(text.len() <= 255, "{}", text.len());
            }
        }
    }

    #[test]
    fn a_text_for_a_destination_is_valid_for_no_other() {
        let long = |domain: &str| format!("{}@{domain}", "a".repeat(100));
        let (one, other) = (long("one.example"), long("two.example"));
        let aims = [
            Aim::Destination(Provider::Paypal, "a@b.example"),
            Aim::Destination(Provider::Paypal, "a@b.example.org"),
            Aim::Destination(Provider::Stripe, "a@b.example"),
            Aim::Destination(Provider::Paypal, &one),
            Aim::Destination(Provider::Paypal, &other),
            Aim::Own("a@b.example"),
            Aim::Payee("a@b.example"),
            Aim::Payee(&one),
            Aim::Payee(&other),
        ];
        for signed in aims {
            let text = new().text_for(signed);
            assert!(Challenge::read_for(&text, Aim::Settings, "xel:a").is_err());
            assert!(Challenge::read_for(&new().text(), signed, "xel:a").is_err());
            for wanted in aims {
                let read = Challenge::read_for(&text, wanted, "xel:a");
                assert_eq!(read.is_ok(), signed == wanted, "{text} for {wanted:?}");
            }
        }
    }
}
