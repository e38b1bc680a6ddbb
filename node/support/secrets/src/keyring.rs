//! The keys that protect account data. The first key encrypts and hashes; all keys decrypt and
//! verify.
//!
//! A sealed value consists of the key ID (4 bytes, big-endian), a random salt (32 bytes), and the
//! ChaCha20-Poly1305 ciphertext with its tag (16 bytes). Each value has its own key, derived from
//! the salt, the purpose and the account. It therefore cannot be decrypted in any other context,
//! and there is no limit on the number of values per master key.

use std::fmt;

use ring::{aead, hmac};
use subtle::ConstantTimeEq;

/// Number of bytes that sealing adds to a plaintext.
pub const SEALED_OVERHEAD: usize = 4 + SALT_BYTES + 16;

/// Written in a comment after the key, so that older versions ignore it.
const CHECKSUM_PREFIX: &str = "checksum=";
const SALT_BYTES: usize = 32;
/// Maximum number of keys in a file. A hash is compared under each of them.
const KEYS_MAX: usize = 16;
/// Minimum length of a truncated hash. A shorter one could be guessed.
const HASH_BYTES_MIN: usize = 16;

/// Domain separator that binds a sealed value or a hash to one use. Stored data depends on the
/// string, so it must never change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Purpose(pub &'static str);

impl Purpose {
    /// A password hash.
    pub const PASSWORD: Self = Self("password");
    /// The secret of an authenticator app.
    pub const TOTP: Self = Self("totp");
    /// The origin of a login, such as its IP address.
    pub const CLIENT: Self = Self("client");
    /// An email address, a phone number or another notification target.
    pub const CONTACT: Self = Self("contact");
    /// The PayPal or Stripe account to which an address is paid.
    pub const DESTINATION: Self = Self("destination");
    /// The network from which a user registered.
    pub const NETWORK: Self = Self("network");
}

/// An invalid key file. Errors never include key material.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum KeyringError {
    #[error("no key found; each key is a line with a number, a colon and 64 hex digits")]
    Empty,
    /// The given line does not begin with an ID.
    #[error("line {0} must begin with a positive number and a colon, such as \"1:\"")]
    Id(usize),
    /// The given line has no valid key after its ID.
    #[error("line {0} must have 64 hex digits after the colon")]
    Key(usize),
    /// Two lines have this ID.
    #[error("duplicate key number {0}; give the new key a different number")]
    DuplicateId(u32),
    /// The key on the given line does not match its checksum.
    #[error("the key on line {0} does not match its checksum; copy the file again")]
    Checksum(usize),
    #[error("too many keys; the maximum is {KEYS_MAX}")]
    TooMany,
}

/// A failure to decrypt a sealed value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum OpenError {
    /// The keyring has no key with this ID.
    #[error("the data is encrypted with key {0}, which is not in this node's key file")]
    UnknownKey(u32),
    /// The key with that ID is different, or the value was modified or sealed for another purpose
    /// or account.
    #[error("the data is corrupt, or was encrypted with a different key than this node's")]
    Corrupt,
}

/// One or more keys. The `Debug` output shows only their IDs.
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

/// Returns the ID of the key that sealed a value, or `None` if the value is too short.
pub fn key_id_of(sealed: &[u8]) -> Option<u32> {
    let id = sealed.first_chunk()?;
    (sealed.len() >= SEALED_OVERHEAD).then(|| u32::from_be_bytes(*id))
}

impl Keyring {
    /// Parses a key file, which consists of `ID:HEX` lines, blank lines and `#` comments.
    pub fn parse(text: &str) -> Result<Self, KeyringError> {
        let mut keys: Vec<Key> = Vec::new();
        for (line, number) in text.lines().zip(1..) {
            let (line, comment) = line.split_once('#').unwrap_or((line, ""));
            if line.trim().is_empty() {
                continue;
            }
            let key = Key::parse(line, number)?;
            let written = comment.trim().strip_prefix(CHECKSUM_PREFIX);
            if written.is_some_and(|written| !written.eq_ignore_ascii_case(&key.checksum())) {
                return Err(KeyringError::Checksum(number));
            }
            if keys.iter().any(|known| known.id == key.id) {
                return Err(KeyringError::DuplicateId(key.id));
            }
            if keys.len() == KEYS_MAX {
                return Err(KeyringError::TooMany);
            }
            keys.push(key);
        }
        let mut keys = keys.into_iter();
        Ok(Self { first: keys.next().ok_or(KeyringError::Empty)?, others: keys.collect() })
    }

    /// Formats a key as a key file line, without a line break.
    pub fn line(id: u32, key: &[u8; 32]) -> String {
        let checksum = Key::new(id, key).checksum();
        format!("{id}:{} # {CHECKSUM_PREFIX}{checksum}", hex::encode(key))
    }

    /// Returns the IDs of all keys, starting with the sealing key.
    pub fn ids(&self) -> Vec<u32> {
        self.keys().map(|key| key.id).collect()
    }

    /// Returns the ID of the key used for new values.
    pub fn sealing_id(&self) -> u32 {
        self.first.id
    }

    /// Encrypts a value for one purpose and one account. `random` must be fresh for every call.
    pub fn seal(
        &self,
        purpose: Purpose,
        user: &[u8],
        plaintext: &[u8],
        random: [u8; 32],
    ) -> Vec<u8> {
        let mut text = plaintext.to_vec();
        let cipher = self.first.cipher(purpose, user, &random);
        cipher
            .seal_in_place_append_tag(zero_nonce(), aead::Aad::empty(), &mut text)
            .expect("only texts of more than 256 GB are refused");
        [&self.first.id.to_be_bytes()[..], &random, &text].concat()
    }

    /// Decrypts a value that was sealed for this purpose and account.
    pub fn open(&self, purpose: Purpose, user: &[u8], sealed: &[u8]) -> Result<Vec<u8>, OpenError> {
        let id = key_id_of(sealed).ok_or(OpenError::Corrupt)?;
        let key = self.keys().find(|key| key.id == id);
        let key = key.ok_or(OpenError::UnknownKey(id))?;
        let (salt, text) = sealed[size_of::<u32>()..].split_at(SALT_BYTES);
        let mut text = text.to_vec();
        let cipher = key.cipher(purpose, user, salt);
        let plaintext = cipher.open_in_place(zero_nonce(), aead::Aad::empty(), &mut text);
        Ok(plaintext.map_err(|_| OpenError::Corrupt)?.to_vec())
    }

    /// Returns the HMAC-SHA-256 of `parts` under the first key.
    pub fn hash(&self, purpose: Purpose, parts: &[&[u8]]) -> [u8; 32] {
        mac(&self.first.hashing, purpose, parts)
    }

    /// Returns the hash under every key, for finding values hashed before a key rotation.
    pub fn hashes(&self, purpose: Purpose, parts: &[&[u8]]) -> Vec<[u8; 32]> {
        let hashes = self.keys().map(|key| mac(&key.hashing, purpose, parts));
        hashes.collect()
    }

    /// Returns whether `hash` is the hash under any key, or a prefix of at least 16 bytes of it.
    /// The comparison takes constant time.
    pub fn verify_hash(&self, purpose: Purpose, parts: &[&[u8]], hash: &[u8]) -> bool {
        let has_prefix = |whole: &[u8; 32]| {
            let prefix = whole.get(..hash.len());
            prefix.is_some_and(|prefix| prefix.ct_eq(hash).into())
        };
        hash.len() >= HASH_BYTES_MIN && self.hashes(purpose, parts).iter().any(has_prefix)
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

/// A fixed nonce is safe because each derived key seals only one value.
fn zero_nonce() -> aead::Nonce {
    aead::Nonce::assume_unique_for_key([0; aead::NONCE_LEN])
}

/// Each part is prefixed with its length, so that different lists never have the same encoding.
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
