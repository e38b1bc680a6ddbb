//! XELIS addresses, parsed strictly so that every accepted address can be paid.
//!
//! The official parser accepts some addresses that cannot be paid (the key is not a curve point) or
//! that are alternative encodings of the same key (trailing bytes). One such payee would block its
//! entire payout, so they are rejected here, before a miner can log in with them.

mod data;
mod rebuild;

use std::fmt;

use bech32::{Bech32, Hrp, primitives::decode::CheckedHrpstring};
use curve25519_dalek::ristretto::CompressedRistretto;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use serde_json::Value;

use crate::network::Network;

/// Size of a plain address's payload: the key and one byte for the address kind.
const PAYLOAD_SIZE: usize = 33;
/// The kind byte of an address without attached data.
const NORMAL: u8 = 0;
/// The kind byte of an address that carries data for the receiver.
const INTEGRATED: u8 = 1;
/// Replaces the bech32 separator `1` between prefix and data.
const SEPARATOR: char = ':';
/// Maximum input length: far above a plain address, and close to the largest integrated one.
const TEXT_SIZE_MAX: usize = 2048;

/// Encryption overhead of a transfer's data, in bytes: two handles, a tag and two lengths.
const ENCRYPTION_BYTES: usize = 69;
/// Number of leading characters that depend only on the key: the prefix and 255 key bits.
const KEY_CHARACTERS: usize = 4 + 51;

/// Maximum total of [`Address::extra_data_bytes`] in one transaction.
pub const EXTRA_DATA_BYTES_MAX: usize = 32 * 1024;

/// A canonical address with a valid Ristretto key for the expected network, and the attached data
/// if it is an integrated address. Its serde form is the text of a plain address.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Address {
    text: String,
    key: [u8; 32],
    /// Empty for a plain address.
    data: Vec<u8>,
}

impl Address {
    /// Parses a plain address of `network`, such as one that blocks pay.
    ///
    /// # Errors
    ///
    /// Fails like [`Address::parse_payee`], and for an integrated address.
    pub fn parse(text: &str, network: Network) -> Result<Self, AddressError> {
        let address = Self::parse_payee(text, network)?;
        if address.is_integrated() { Err(AddressError::Integrated) } else { Ok(address) }
    }

    /// Parses a plain or integrated address of `network`.
    ///
    /// # Errors
    ///
    /// Fails unless the text is canonical (lower case, without whitespace or trailing bytes), has
    /// the prefix of `network`, and encodes a valid non-zero point.
    pub fn parse_payee(text: &str, network: Network) -> Result<Self, AddressError> {
        let (prefix, data) = split(text)?;
        if prefix != network.prefix() {
            return Err(match prefix {
                "xel" | "xet" => AddressError::WrongNetwork {
                    prefix: prefix.to_owned(),
                    network,
                    expected: network.prefix(),
                },
                _ => AddressError::UnknownPrefix,
            });
        }
        let (key, data) = decode(prefix, data)?;
        let address = Self::with_data(key, data, network)?;
        if address.text != text {
            return Err(AddressError::NotCanonical);
        }
        Ok(address)
    }

    /// Creates the plain address of a public key.
    ///
    /// # Errors
    ///
    /// Fails if the key is all zeros or not a valid Ristretto point.
    pub fn from_key(key: [u8; 32], network: Network) -> Result<Self, AddressError> {
        Self::with_data(key, Vec::new(), network)
    }

    /// Creates the address of a public key with encoded data, or a plain address if `data` is
    /// empty.
    ///
    /// # Errors
    ///
    /// Fails like [`Address::from_key`], and if the data is invalid or too long.
    pub fn with_data(key: [u8; 32], data: Vec<u8>, network: Network) -> Result<Self, AddressError> {
        if key == [0; 32] {
            return Err(AddressError::ZeroKey);
        }
        if CompressedRistretto(key).decompress().is_none() {
            return Err(AddressError::NotAPoint);
        }
        if data.len() > data::BYTES_MAX {
            return Err(AddressError::DataTooLong);
        }
        if !data.is_empty() && data::to_json(&data).is_none() {
            return Err(if data::has_u128(&data) {
                AddressError::U128Data
            } else {
                AddressError::UnsupportedData
            });
        }
        let kind = if data.is_empty() { NORMAL } else { INTEGRATED };
        let payload = [&key[..], &[kind], &data].concat();
        let prefix = network.prefix();
        // The checksum covers the prefix but not the separator, so the separator can simply be
        // replaced.
        let text = bech32::encode::<Bech32>(Hrp::parse_unchecked(prefix), &payload)
            .map_err(|_| AddressError::NotCanonical)?
            .replacen('1', ":", 1);
        Ok(Self { text, key, data })
    }

    /// Returns the integrated address that the official wallet creates for this key and `json`;
    /// `None` if `json` is not valid data.
    pub fn with_json(&self, json: &Value, network: Network) -> Option<Self> {
        Self::with_data(self.key, rebuild::encode(json)?, network).ok()
    }

    /// Returns whether only one address per key can have data that the wallet's history shows as
    /// `json`.
    pub fn has_one_encoding(json: &Value) -> bool {
        rebuild::has_one_encoding(json)
    }

    /// Checks that the official wallet can pay this address. Parsing does not check this, because a
    /// ledger may hold a balance for such an address.
    ///
    /// # Errors
    ///
    /// Fails if the data contains the 128-bit type, on which the wallet panics.
    pub fn check_payable(&self) -> Result<(), AddressError> {
        if data::has_u128(&self.data) { Err(AddressError::U128Data) } else { Ok(()) }
    }

    /// Returns whether the address carries data for the receiver, such as an exchange's deposit ID.
    pub fn is_integrated(&self) -> bool {
        !self.data.is_empty()
    }

    /// Returns the encoded data, which is empty for a plain address.
    pub fn data(&self) -> &[u8] {
        &self.data
    }

    /// Returns the data as the wallet's history shows it; `None` for a plain address.
    pub fn data_json(&self) -> Option<Value> {
        data::to_json(&self.data)
    }

    /// Returns the number of bytes that the data adds to a transaction.
    pub fn extra_data_bytes(&self) -> usize {
        match self.data.len() {
            0 => 0,
            bytes => bytes + ENCRYPTION_BYTES,
        }
    }

    /// Returns the prefix that all addresses of this key share.
    pub fn key_prefix(&self) -> &str {
        &self.text[..KEY_CHARACTERS]
    }

    /// Returns the canonical text.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns the compressed Ristretto public key.
    pub fn public_key(&self) -> &[u8; 32] {
        &self.key
    }

    /// Returns whether this address can be used on `network`. The test networks share one prefix.
    pub fn is_on(&self, network: Network) -> bool {
        self.text.starts_with(network.prefix())
    }
}

fn split(text: &str) -> Result<(&str, &str), AddressError> {
    if text.len() > TEXT_SIZE_MAX {
        return Err(AddressError::TooLong { max: TEXT_SIZE_MAX });
    }
    // Copying an address often picks up whitespace and invisible characters.
    if let Some(stray) = text.chars().find(|character| !character.is_ascii_graphic()) {
        return Err(AddressError::StrayCharacter(u32::from(stray)));
    }
    let (prefix, data) = text.split_once(SEPARATOR).ok_or(AddressError::NoPrefix)?;
    if text.bytes().any(|byte| byte.is_ascii_uppercase()) {
        return Err(AddressError::UpperCase);
    }
    Ok((prefix, data))
}

/// Decodes the key, and the data of an integrated address.
fn decode(prefix: &str, text: &str) -> Result<([u8; 32], Vec<u8>), AddressError> {
    // The bech32 decoder accepts at most 1023 characters, and would report a checksum error.
    if text.len() > 1000 {
        return Err(AddressError::DataTooLong);
    }
    let with_bech32_separator = format!("{prefix}1{text}");
    let decoded = CheckedHrpstring::new::<Bech32>(&with_bech32_separator)
        .map_err(|_| AddressError::Checksum)?;
    let mut payload: Vec<u8> = decoded.byte_iter().collect();
    match (payload.get(32), payload.len()) {
        (Some(&INTEGRATED), PAYLOAD_SIZE) => return Err(AddressError::UnsupportedData),
        (Some(&INTEGRATED), _) | (Some(&NORMAL), PAYLOAD_SIZE) => {}
        (Some(&kind), PAYLOAD_SIZE) => return Err(AddressError::UnknownKind(kind)),
        (_, bytes) => return Err(AddressError::WrongLength { bytes }),
    }
    let mut key = [0; 32];
    key.copy_from_slice(&payload[..32]);
    Ok((key, payload.split_off(PAYLOAD_SIZE)))
}

/// The reason why a string is not an address that the pool can pay.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    #[error("the address has no prefix; it must start with xel: or xet:")]
    NoPrefix,
    /// Whitespace, a non-ASCII letter or an invisible character.
    #[error("the address contains an invalid, possibly invisible character: U+{0:04X}")]
    StrayCharacter(u32),
    /// A prefix of another coin.
    #[error("the address has an unknown prefix; it must start with xel: or xet:")]
    UnknownPrefix,
    /// The prefix of another network.
    #[error("the address starts with {prefix}:, but {network} addresses start with {expected}:")]
    WrongNetwork {
        prefix: String,
        /// The expected network.
        network: Network,
        /// The prefix of the expected network.
        expected: &'static str,
    },
    /// The official software also rejects upper case.
    #[error("the address must be in lower case")]
    UpperCase,
    /// A character outside the alphabet, a wrong checksum or a replaced prefix.
    #[error("the address is mistyped: its checksum does not match")]
    Checksum,
    /// An integrated address where a plain one is required.
    #[error("an integrated address cannot be used here")]
    Integrated,
    /// An integrated address with more data than the pool stores.
    #[error("the integrated address contains more than {} bytes of data", data::BYTES_MAX)]
    DataTooLong,
    /// An integrated address whose data is malformed, or could not be reconciled.
    #[error("the integrated address contains invalid or unsupported data")]
    UnsupportedData,
    /// An integrated address whose data contains the 128-bit type, whatever the value.
    #[error("the integrated address contains a 128-bit number, which the XELIS wallet cannot pay")]
    U128Data,
    /// An address kind that is not currently defined.
    #[error("the address has unknown type {0}")]
    UnknownKind(u8),
    /// The checksum is valid, but the payload has the wrong length.
    #[error("the address contains {bytes} bytes instead of 33")]
    WrongLength { bytes: usize },
    #[error("the address is longer than {max} characters")]
    TooLong {
        /// The limit, in bytes.
        max: usize,
    },
    /// An alternative encoding of a valid key.
    #[error("the address is not in canonical form")]
    NotCanonical,
    /// The key is not a curve point, so it cannot be paid.
    #[error("the address does not contain a valid public key")]
    NotAPoint,
    /// The key is the identity element, which has no owner.
    #[error("the address contains an empty public key")]
    ZeroKey,
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Address({})", self.text)
    }
}

impl Serialize for Address {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.text)
    }
}

impl<'de> Deserialize<'de> for Address {
    /// Infers the network from the prefix. Where it matters, the caller checks [`Address::is_on`].
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let network = if text.starts_with("xet:") { Network::Testnet } else { Network::Mainnet };
        Self::parse(&text, network).map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests;
