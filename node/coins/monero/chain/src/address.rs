//! Parsing and validation of Monero addresses.

use std::fmt;

use curve25519_dalek::{EdwardsPoint, edwards::CompressedEdwardsY, traits::IsIdentity};
use raftpool_coin_traits::Addresses;

use crate::{Network, hash::keccak, verify_signature};

const PLAIN_CHARS: usize = 95;
const INTEGRATED_CHARS: usize = 106;
const CHECKSUM_BYTES: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum AddressKind {
    /// A wallet's primary address.
    Standard,
    /// An additional address of a wallet. It cannot receive block rewards.
    Subaddress,
    /// A standard address with a payment ID. It cannot share a transaction with other payees.
    Integrated,
}

/// An address parsing error. The messages are user-facing.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// The text looks like another coin's address.
    #[error("invalid Monero address: this looks like {0} address")]
    OtherCoin(&'static str),
    /// The text has the wrong length, given in characters.
    #[error("invalid Monero address: expected 95 characters, found {0}")]
    Length(usize),
    /// The text contains a character outside the base58 alphabet.
    #[error("invalid Monero address: it cannot contain {0:?}")]
    Character(char),
    /// The checksum does not match, which indicates a mistyped character.
    #[error("invalid Monero address: the checksum does not match; copy the address again")]
    Checksum,
    /// The address belongs to another Monero network.
    #[error("invalid Monero address: it is for {found}, but the pool is on {expected}")]
    WrongNetwork { found: Network, expected: Network },
    /// The address contains keys that no wallet can have.
    #[error("invalid Monero address: it does not contain valid public keys")]
    InvalidKey,
}

/// A validated address. Each address has exactly one text representation.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Address {
    text: String,
    kind: AddressKind,
    pub(crate) spend_key: [u8; 32],
    pub(crate) view_key: [u8; 32],
    pub(crate) payment_id: Option<[u8; 8]>,
}

impl Address {
    /// Parses an address of any kind for `network`. Ignores surrounding whitespace and a `monero:`
    /// URI prefix.
    pub fn parse(text: &str, network: Network) -> Result<Self, AddressError> {
        let text = text.trim();
        let text = text.strip_prefix("monero:").unwrap_or(text);
        let bytes = decode(text)?;
        let kind = kind_of(bytes[0], network)?;
        if (kind == AddressKind::Integrated) != (text.len() == INTEGRATED_CHARS) {
            return Err(AddressError::Length(text.len()));
        }
        let key = |start: usize| {
            let key = <[u8; 32]>::try_from(&bytes[start..start + 32]).ok();
            key.filter(|key| public_key(key).is_some()).ok_or(AddressError::InvalidKey)
        };
        Ok(Self {
            text: text.to_owned(),
            kind,
            spend_key: key(1)?,
            view_key: key(33)?,
            payment_id: bytes.get(65..73).and_then(|id| id.try_into().ok()),
        })
    }

    /// Returns whether both addresses have the same keys, as an integrated address and its standard
    /// address do.
    pub fn has_keys_of(&self, other: &Self) -> bool {
        (self.spend_key, self.view_key) == (other.spend_key, other.view_key)
    }

    pub fn kind(&self) -> AddressKind {
        self.kind
    }

    pub fn as_str(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// Decodes an address into its 69 or 77 bytes and verifies the checksum.
fn decode(text: &str) -> Result<Vec<u8>, AddressError> {
    let is_base58 = |c: char| c.is_ascii_alphanumeric() && !"0OIl".contains(c);
    let length = text.chars().count();
    let problem = if length != PLAIN_CHARS && length != INTEGRATED_CHARS {
        Some(AddressError::Length(length))
    } else {
        let foreign = text.chars().find(|c| !is_base58(*c));
        foreign.map(AddressError::Character)
    };
    if let Some(problem) = problem {
        return Err(other_coin(text).map_or(problem, AddressError::OtherCoin));
    }
    // Only a mistyped character can overflow a block of base58.
    let bytes = base58_monero::decode(text).map_err(|_| AddressError::Checksum)?;
    let (content, checksum) = bytes.split_at(bytes.len() - CHECKSUM_BYTES);
    if keccak(&[content]).starts_with(checksum) { Ok(bytes) } else { Err(AddressError::Checksum) }
}

fn other_coin(text: &str) -> Option<&'static str> {
    let start: String = text.chars().take(5).collect();
    let start = start.to_ascii_lowercase();
    let known = [
        ("xel:", "a XELIS"),
        ("xet:", "a XELIS"),
        ("bc1", "a Bitcoin"),
        ("ltc1", "a Litecoin"),
        ("0x", "an Ethereum"),
        ("zeph", "a Zephyr"),
    ];
    let found = known.iter().find(|(prefix, _)| start.starts_with(prefix));
    found.map(|(_, name)| *name)
}

fn kind_of(prefix: u8, expected: Network) -> Result<AddressKind, AddressError> {
    use AddressKind::{Integrated, Standard, Subaddress};
    for found in [expected, Network::Mainnet, Network::Testnet, Network::Stagenet] {
        let prefixes = found.address_prefixes();
        match prefixes.iter().position(|known| *known == prefix) {
            Some(index) if found == expected => {
                return Ok([Standard, Subaddress, Integrated][index]);
            }
            Some(_) => return Err(AddressError::WrongNetwork { found, expected }),
            None => {}
        }
    }
    Err(AddressError::OtherCoin("another coin's"))
}

/// Decodes a public key, accepting only canonical points that a wallet can have. Anyone could sign
/// for a point of small order.
pub(crate) fn public_key(bytes: &[u8; 32]) -> Option<EdwardsPoint> {
    let point = CompressedEdwardsY(*bytes).decompress()?;
    let is_valid = point.compress().0 == *bytes && point.is_torsion_free() && !point.is_identity();
    is_valid.then_some(point)
}

/// Validates miner addresses for one network. An integrated address counts as a separate miner, and
/// its standard address signs for it.
#[derive(Debug, Clone, Copy)]
pub struct MoneroAddresses {
    network: Network,
}

impl MoneroAddresses {
    pub fn new(network: Network) -> Self {
        Self { network }
    }

    fn payee(self, text: &str) -> Result<Address, String> {
        Address::parse(text, self.network).map_err(|error| error.to_string())
    }
}

impl Addresses for MoneroAddresses {
    fn canonical(&self, text: &str) -> Result<String, String> {
        Ok(self.payee(text)?.text)
    }

    /// Recognizing the pool's subaddresses requires the view key, so only the payout service
    /// excludes them.
    fn check_payee(&self, address: &str, pool_address: &str) -> Result<(), String> {
        let address = self.payee(address)?;
        let pool = self.payee(pool_address);
        let is_own = pool.is_ok_and(|pool| pool.has_keys_of(&address));
        match (is_own, address.kind() == AddressKind::Integrated) {
            (false, _) => Ok(()),
            (true, false) => Err("the pool cannot pay its own wallet".into()),
            (true, true) => {
                Err("the pool cannot pay an integrated address of its own wallet".into())
            }
        }
    }

    fn check_signature(&self, address: &str, text: &str, signature: &str) -> Result<(), String> {
        verify_signature(&self.payee(address)?, text.as_bytes(), signature)
            .map_err(|error| error.to_string())
    }
}
