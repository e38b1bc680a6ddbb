//! The keys of a pool's accounts: the first one seals and hashes, all of them open and recognise.
//!
//! A sealed value is the key's id (4 bytes, big-endian), a random salt (32), and ChaCha20-Poly1305 of the
//! text with its tag (16). Each value has a key of its own, derived from the salt, the purpose and the
//! account, so it opens nowhere else and no number of values wears a key out.

use std::fmt;

use ring::{aead, hmac};
use subtle::ConstantTimeEq;

/// Bytes by which a sealed value is longer than its text.
pub const SEALED_OVERHEAD: usize = 4 + SALT_BYTES + 16;

/// In a comment behind a key, which older programs skip.
const CHECKSUM_MARK: &str = "checksum=";
const SALT_BYTES: usize = 32;
/// Most keys of a file; a hash is compared under each.
const KEYS_MAX: usize = 16;
/// A hash that is cut shorter could be guessed.
const HASH_BYTES_MIN: usize = 16;

/// What something is sealed or hashed for; it is good for nothing else. The word is part of what is
/// stored, and never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Purpose(pub &'static str);

impl Purpose {
    /// The hash of a password.
    pub const PASSWORD: Self = Self("password");
    /// The secret of an authenticator app.
    pub const TOTP: Self = Self("totp");
    /// From where, and with what, somebody logged in.
    pub const CLIENT: Self = Self("client");
    /// A mailbox, a phone number, or another target of notices.
    pub const CONTACT: Self = Self("contact");
    /// The PayPal or Stripe account to which an address is paid.
    pub const DESTINATION: Self = Self("destination");
    /// The network that somebody registered from.
    pub const NETWORK: Self = Self("network");
}

/// Why a text is no key file. No error repeats a part of it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyringError {
    /// It has no key.
    #[error("no key found; each key is a line with a number, a colon and 64 hex digits")]
    Empty,
    /// The line of this number does not begin with an id.
    #[error("line {0} must begin with a positive number and a colon, such as \"1:\"")]
    Id(usize),
    /// The line of this number has no key behind its id.
    #[error("line {0} must have 64 hex digits after the colon")]
    Key(usize),
    /// Two lines have this id.
    #[error("duplicate key number {0}; give the new key a different number")]
    Repeated(u32),
    /// The key in the line of this number is not the one that was written there.
    #[error("the key on line {0} does not match its checksum; copy the file again")]
    Checksum(usize),
    /// It has too many keys.
    #[error("too many keys; the maximum is {KEYS_MAX}")]
    TooMany,
}

/// Why a sealed value does not open.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    /// The keyring has no key of this id.
    #[error("the data is encrypted with key {0}, which is not in this node's key file")]
    UnknownKey(u32),
    /// The key of that id is another one, or the value is changed or belongs elsewhere.
    #[error("the data is corrupt, or was encrypted with a different key than this node's")]
    Damaged,
}

/// One key or several. Printed for debugging, it shows their ids alone.
#[derive(Clone)]
pub struct Keyring {
    first: Key,
    others: Vec<Key>,
}

#[derive(Clone)]
struct Key {
    id: u32,
    sealing: hmac::Key,
    hashing: hmac::Key,
}

/// The id of the key that a value is sealed with; none when it is too short to be sealed.
pub fn key_id_of(sealed: &[u8]) -> Option<u32> {
    let id = sealed.first_chunk()?;
    (sealed.len() >= SEALED_OVERHEAD).then(|| u32::from_be_bytes(*id))
}

impl Keyring {
    /// Reads a key file: lines of `ID:HEX`, empty ones, and comments after `#`.
    ///
    /// # Errors
    /// Which line is no key, or that there are none or too many.
    pub fn parse(text: &str) -> Result<Self, KeyringError> {
        let mut keys: Vec<Key> = Vec::new();
        for (line, number) in text.trim_start_matches('\u{feff}').lines().zip(1..) {
            let (line, comment) = line.split_once('#').unwrap_or((line, ""));
            if line.trim().is_empty() {
                continue;
            }
            let key = Key::parse(line, number)?;
            let written = comment.trim().strip_prefix(CHECKSUM_MARK);
            if written.is_some_and(|written| !written.eq_ignore_ascii_case(&key.checksum())) {
                return Err(KeyringError::Checksum(number));
            }
            if keys.iter().any(|known| known.id == key.id) {
                return Err(KeyringError::Repeated(key.id));
            }
            if keys.len() == KEYS_MAX {
                return Err(KeyringError::TooMany);
            }
            keys.push(key);
        }
        let mut keys = keys.into_iter();
        Ok(Self { first: keys.next().ok_or(KeyringError::Empty)?, others: keys.collect() })
    }

    /// The line of a key file for this key, without a line break.
    pub fn line(id: u32, key: &[u8; 32]) -> String {
        let checksum = Key::new(id, key).checksum();
        format!("{id}:{} # {CHECKSUM_MARK}{checksum}", hex::encode(key))
    }

    /// The ids of all keys, that of the sealing one first.
    pub fn ids(&self) -> Vec<u32> {
        self.keys().map(|key| key.id).collect()
    }

    /// The id of the key that seals.
    pub fn sealing_id(&self) -> u32 {
        self.first.id
    }

    /// Seals a text for one purpose and one account. `random` must be fresh for every call.
    pub fn seal(&self, purpose: Purpose, user: &[u8], plain: &[u8], random: [u8; 32]) -> Vec<u8> {
        let mut text = plain.to_vec();
        let cipher = self.first.cipher(purpose, user, &random);
        cipher
            .seal_in_place_append_tag(only_nonce(), aead::Aad::empty(), &mut text)
            .expect("only texts of more than 256 GB are refused");
        [&self.first.id.to_be_bytes()[..], &random, &text].concat()
    }

    /// Opens what was sealed for this purpose and account.
    ///
    /// # Errors
    /// When its key is not here, or it is not what was sealed.
    pub fn open(&self, purpose: Purpose, user: &[u8], sealed: &[u8]) -> Result<Vec<u8>, OpenError> {
        let id = key_id_of(sealed).ok_or(OpenError::Damaged)?;
        let key = self.keys().find(|key| key.id == id);
        let key = key.ok_or(OpenError::UnknownKey(id))?;
        let (salt, text) = sealed[size_of::<u32>()..].split_at(SALT_BYTES);
        let mut text = text.to_vec();
        let cipher = key.cipher(purpose, user, salt);
        let plain = cipher.open_in_place(only_nonce(), aead::Aad::empty(), &mut text);
        Ok(plain.map_err(|_| OpenError::Damaged)?.to_vec())
    }

    /// A hash that nobody can compute without the first key (HMAC-SHA-256).
    pub fn hash(&self, purpose: Purpose, parts: &[&[u8]]) -> [u8; 32] {
        mac(&self.first.hashing, purpose, parts)
    }

    /// The hash under every key, to find what was hashed before the first one came.
    pub fn hashes(&self, purpose: Purpose, parts: &[&[u8]]) -> Vec<[u8; 32]> {
        let hashes = self.keys().map(|key| mac(&key.hashing, purpose, parts));
        hashes.collect()
    }

    /// Whether `hash` is the hash under some key, or its first 16 bytes or more; the time does not
    /// tell how much of it is right.
    pub fn is_hash(&self, purpose: Purpose, parts: &[&[u8]], hash: &[u8]) -> bool {
        let is_beginning = |whole: &[u8; 32]| {
            let beginning = whole.get(..hash.len());
            beginning.is_some_and(|beginning| beginning.ct_eq(hash).into())
        };
        hash.len() >= HASH_BYTES_MIN && self.hashes(purpose, parts).iter().any(is_beginning)
    }

    fn keys(&self) -> impl Iterator<Item = &Key> {
        std::iter::once(&self.first).chain(&self.others)
    }
}

impl fmt::Debug for Keyring {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("Keyring").field(&self.ids()).finish()
    }
}

impl Key {
    fn parse(line: &str, number: usize) -> Result<Self, KeyringError> {
        let (id, digits) = line.split_once(':').ok_or(KeyringError::Id(number))?;
        let id = id.trim().parse().ok().filter(|id| *id > 0);
        let id = id.ok_or(KeyringError::Id(number))?;
        let mut bytes = [0; 32];
        hex::decode_to_slice(digits.trim(), &mut bytes).map_err(|_| KeyringError::Key(number))?;
        Ok(Self::new(id, &bytes))
    }

    fn new(id: u32, bytes: &[u8; 32]) -> Self {
        let master = hmac::Key::new(hmac::HMAC_SHA256, bytes);
        let derived = |name| hmac::Key::new(hmac::HMAC_SHA256, &mac(&master, Purpose(name), &[]));
        Self { id, sealing: derived("sealing"), hashing: derived("hashing") }
    }

    fn checksum(&self) -> String {
        let hash = mac(&self.hashing, Purpose("checksum"), &[&self.id.to_be_bytes()]);
        hex::encode(&hash[..4])
    }

    fn cipher(&self, purpose: Purpose, user: &[u8], salt: &[u8]) -> aead::LessSafeKey {
        let bytes = mac(&self.sealing, purpose, &[user, salt]);
        let key = aead::UnboundKey::new(&aead::CHACHA20_POLY1305, &bytes);
        aead::LessSafeKey::new(key.expect("32 bytes are the length of its keys"))
    }
}

/// A derived key seals one value, so one nonce does.
fn only_nonce() -> aead::Nonce {
    aead::Nonce::assume_unique_for_key([0; aead::NONCE_LEN])
}

/// Each part comes after its length, so that no two lists of parts are the same bytes.
fn mac(key: &hmac::Key, purpose: Purpose, parts: &[&[u8]]) -> [u8; 32] {
    let mut context = hmac::Context::with_key(key);
    for part in std::iter::once(&purpose.0.as_bytes()).chain(parts) {
        context.update(&(part.len() as u64).to_be_bytes());
        context.update(part);
    }
    let mut bytes = [0; 32];
    bytes.copy_from_slice(context.sign().as_ref());
    bytes
}
