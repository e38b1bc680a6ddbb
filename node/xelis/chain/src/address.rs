//! Addresses: strict parsing, so that every accepted text can really be paid.
//!
//! The official parser lets some texts through that cannot be paid (a key that is no curve point)
//! or that are second spellings of the same key (trailing bytes). One such payee would block its
//! whole payout, so they are refused here, before any miner can authorize with them.

mod data;
mod rebuild;

use std::fmt;

use bech32::{Bech32, Hrp, primitives::decode::CheckedHrpstring};
use curve25519_dalek::ristretto::CompressedRistretto;
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};
use serde_json::Value;

use crate::network::Network;

/// Bytes of an address: the key and one byte for the kind of address.
const PAYLOAD_SIZE: usize = 33;
/// The kind byte of an address without attached data.
const NORMAL: u8 = 0;
/// The kind byte of an address that carries data for the receiver.
const INTEGRATED: u8 = 1;
/// The chain's own texts have no bech32 `1` but this between prefix and data.
const SEPARATOR: char = ':';
/// Longest text that is looked at: far above a normal address, near the largest integrated one.
const TEXT_SIZE_MAX: usize = 2048;

/// What encrypting its data adds to a transfer, in bytes: two handles, a tag and two lengths.
const ENCRYPTION_BYTES: usize = 69;
/// Characters of a text that the key alone decides: the prefix, and 255 of its bits.
const KEY_CHARACTERS: usize = 4 + 51;

/// Most bytes of [`Address::extra_data_bytes`] in one transaction.
pub const EXTRA_DATA_BYTES_MAX: usize = 32 * 1024;

/// Canonical text of a valid Ristretto key on the right network, with the data of an integrated address
/// if it is one. Its serde form is the text of a plain address.
#[derive(Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Address {
    text: String,
    key: [u8; 32],
    /// Empty for a plain address.
    data: Vec<u8>,
}

impl Address {
    /// Reads a plain address of `network`, such as one that blocks pay.
    ///
    /// # Errors
    ///
    /// As [`Address::parse_payee`], and for an integrated address.
    pub fn parse(text: &str, network: Network) -> Result<Self, AddressError> {
        let address = Self::parse_payee(text, network)?;
        match address.is_integrated() {
            true => Err(AddressError::Integrated),
            false => Ok(address),
        }
    }

    /// Reads a plain or integrated address of `network`.
    ///
    /// # Errors
    ///
    /// Strict: no trailing bytes, canonical text (no blanks, lower case), a valid non-zero point, the
    /// prefix of `network`.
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

    /// The plain address of a public key.
    ///
    /// # Errors
    ///
    /// Fails when the bytes are no valid Ristretto point or all zero.
    pub fn from_key(key: [u8; 32], network: Network) -> Result<Self, AddressError> {
        Self::with_data(key, Vec::new(), network)
    }

    /// The address of a public key with encoded data; a plain one when there is none.
    ///
    /// # Errors
    ///
    /// As [`Address::from_key`], and when the data is invalid or too long.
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
            return Err(match data::has_u128(&data) {
                true => AddressError::U128Data,
                false => AddressError::UnsupportedData,
            });
        }
        let kind = if data.is_empty() { NORMAL } else { INTEGRATED };
        let payload = [&key[..], &[kind], &data].concat();
        let prefix = network.prefix();
        // The checksum covers the prefix but not the separator, so only the separator is exchanged.
        let text = bech32::encode::<Bech32>(Hrp::parse_unchecked(prefix), &payload)
            .map_err(|_| AddressError::NotCanonical)?
            .replacen('1', ":", 1);
        Ok(Self { text, key, data })
    }

    /// The integrated address of this key that the official wallet creates for `json`; none if that is
    /// not valid data.
    pub fn with_json(&self, json: &Value, network: Network) -> Option<Self> {
        Self::with_data(self.key, rebuild::encode(json)?, network).ok()
    }

    /// Whether only one address of a key can have data that the wallet's history shows as `json`.
    pub fn has_one_encoding(json: &Value) -> bool {
        rebuild::has_one_encoding(json)
    }

    /// Checks that the official wallet can pay it. Parsing does not, because a ledger may hold a balance
    /// for such an address.
    ///
    /// # Errors
    ///
    /// When its data contains the 128-bit type, on which the wallet panics.
    pub fn check_payable(&self) -> Result<(), AddressError> {
        match data::has_u128(&self.data) {
            true => Err(AddressError::U128Data),
            false => Ok(()),
        }
    }

    /// Whether it carries data for the receiver, such as an exchange's deposit id.
    pub fn is_integrated(&self) -> bool {
        !self.data.is_empty()
    }

    /// Its encoded data; empty for a plain address.
    pub fn data(&self) -> &[u8] {
        &self.data
    }

    /// Its data as the wallet's history shows it; none for a plain address.
    pub fn data_json(&self) -> Option<Value> {
        data::to_json(&self.data)
    }

    /// The bytes that its data adds to a transaction.
    pub fn extra_data_bytes(&self) -> usize {
        match self.data.len() {
            0 => 0,
            bytes => bytes + ENCRYPTION_BYTES,
        }
    }

    /// The text that every address of this key begins with.
    pub fn key_prefix(&self) -> &str {
        &self.text[..KEY_CHARACTERS]
    }

    /// The canonical text.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// The compressed Ristretto public key.
    pub fn public_key(&self) -> &[u8; 32] {
        &self.key
    }

    /// Whether this address can be used on `network`. The test networks share one prefix.
    pub fn is_on(&self, network: Network) -> bool {
        self.text.starts_with(network.prefix())
    }
}

fn split(text: &str) -> Result<(&str, &str), AddressError> {
    if text.len() > TEXT_SIZE_MAX {
        return Err(AddressError::TooLong { max: TEXT_SIZE_MAX });
    }
    // Blanks and invisible characters come along when an address is copied.
    if let Some(stray) = text.chars().find(|character| !character.is_ascii_graphic()) {
        return Err(AddressError::StrayCharacter(u32::from(stray)));
    }
    let (prefix, data) = text.split_once(SEPARATOR).ok_or(AddressError::NoPrefix)?;
    if text.bytes().any(|byte| byte.is_ascii_uppercase()) {
        return Err(AddressError::UpperCase);
    }
    Ok((prefix, data))
}

/// The key, and the data of an integrated address.
fn decode(prefix: &str, text: &str) -> Result<([u8; 32], Vec<u8>), AddressError> {
    // The bech32 decoder takes 1023 characters at most, and would report a wrong checksum.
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

/// Why a text is no address the pool can pay.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// No `xel:` or `xet:` at the start.
    #[error("the address has no prefix; it must start with xel: or xet:")]
    NoPrefix,
    /// A blank, a letter of another script, or something that is not seen at all.
    #[error("the address contains an invalid, possibly invisible character: U+{0:04X}")]
    StrayCharacter(u32),
    /// A prefix of another coin.
    #[error("the address has an unknown prefix; it must start with xel: or xet:")]
    UnknownPrefix,
    /// The prefix of another network.
    #[error("the address starts with {prefix}:, but {network} addresses start with {expected}:")]
    WrongNetwork {
        /// The prefix found.
        prefix: String,
        /// The network asked for.
        network: Network,
        /// Its prefix.
        expected: &'static str,
    },
    /// The official software refuses upper case too.
    #[error("the address must be in lower case")]
    UpperCase,
    /// A character outside of the alphabet, a wrong checksum, or a prefix that was exchanged.
    #[error("the address is mistyped: its checksum does not match")]
    Checksum,
    /// An address with attached data where only a plain one will do.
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
    /// A kind of address that does not exist today.
    #[error("the address has unknown type {0}")]
    UnknownKind(u8),
    /// Too short or too long although the checksum fits.
    #[error("the address contains {bytes} bytes instead of 33")]
    WrongLength {
        /// Bytes found.
        bytes: usize,
    },
    /// Longer than any address.
    #[error("the address is longer than {max} characters")]
    TooLong {
        /// The limit, in bytes.
        max: usize,
    },
    /// A second spelling of the same key.
    #[error("the address is not in canonical form")]
    NotCanonical,
    /// Nobody could be paid there.
    #[error("the address does not contain a valid public key")]
    NotAPoint,
    /// The neutral element: nobody owns it.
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
    /// The network follows from the prefix; where it matters the caller checks [`Address::is_on`].
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let network = if text.starts_with("xet:") { Network::Testnet } else { Network::Mainnet };
        Self::parse(&text, network).map_err(de::Error::custom)
    }
}

#[cfg(test)]
mod tests;
