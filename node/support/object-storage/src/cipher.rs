//! The format of an encrypted object.
//!
//! An object has a version byte, a random salt, and its content in the STREAM construction of
//! `aead-stream`, over ChaCha20-Poly1305. Each segment but the last holds 64 KiB. The object's key is
//! derived from the salt and the object's name, so it cannot be read under another name.

use std::fmt;
use std::io::{self, Cursor, Read};

use aead_stream::aead::consts::{U12, U16};
use aead_stream::aead::inout::InOutBuf;
use aead_stream::aead::{self, AeadCore, AeadInOut, TagPosition};
use aead_stream::{DecryptorBE32, EncryptorBE32};
use bytes::Bytes;
use futures_util::{StreamExt, TryStreamExt, stream};
use ring::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};

use crate::{Chunks, StorageError};

const VERSION: u8 = 1;
const HEADER_BYTES: usize = 1 + 32;
const SEGMENT_BYTES: usize = 64 << 10;
const TAG_BYTES: usize = 16;

/// The secret from which the keys and the names of objects are derived.
#[derive(Clone)]
pub(crate) struct Secret(pub(crate) [u8; 32]);

/// Reads the encrypted form of its source.
pub(crate) struct Encrypting<R> {
    source: R,
    /// `None` after the last segment.
    encryptor: Option<EncryptorBE32<RingCipher>>,
    output: Cursor<Vec<u8>>,
}

/// Lets `aead-stream` use the cipher of `ring`, the only cryptographic provider in the binary.
struct RingCipher(LessSafeKey);

impl Secret {
    /// Returns a keyed hash. `purpose` must not contain a zero byte.
    pub(crate) fn derive(&self, purpose: &str, input: &[u8]) -> blake3::Hash {
        blake3::keyed_hash(&self.0, &[purpose.as_bytes(), &[0], input].concat())
    }

    /// Encrypts `source` as the object `name`. `salt` must be fresh.
    pub(crate) fn encrypt<R>(&self, name: &str, salt: [u8; 32], source: R) -> Encrypting<R> {
        let header = [&[VERSION][..], &salt].concat();
        let encryptor = EncryptorBE32::from_aead(self.cipher(name, &header), &Default::default());
        Encrypting { source, encryptor: Some(encryptor), output: Cursor::new(header) }
    }

    /// Decrypts the object `name`, which errors call `object`. Every chunk is authentic, but only
    /// the end of the stream shows that none is missing.
    pub(crate) fn decrypt(&self, name: String, object: String, chunks: Chunks) -> Chunks {
        let (secret, mut input) = (self.clone(), Input { chunks, pending: Bytes::new() });
        let opened = async move {
            let header = input.take(HEADER_BYTES).await?;
            let decryptor =
                DecryptorBE32::from_aead(secret.cipher(&name, &header), &Default::default());
            Ok::<_, StorageError>(segments(input, decryptor, object))
        };
        stream::once(opened).try_flatten().boxed()
    }

    /// Each object has its own key, so a fixed nonce prefix is safe.
    fn cipher(&self, name: &str, header: &[u8]) -> RingCipher {
        let key = self.derive("object", &[name.as_bytes(), &[0], header].concat());
        let key = UnboundKey::new(&CHACHA20_POLY1305, key.as_bytes());
        RingCipher(LessSafeKey::new(key.expect("a hash has the length of a key")))
    }
}

/// Returns the size of the content of an encrypted object.
pub(crate) fn content_bytes(object_bytes: u64) -> u64 {
    let rest = object_bytes.saturating_sub((HEADER_BYTES + TAG_BYTES) as u64);
    rest - rest / (SEGMENT_BYTES + TAG_BYTES) as u64 * TAG_BYTES as u64
}

impl<R: Read> Read for Encrypting<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.output.position() == self.output.get_ref().len() as u64
            && let Some(encryptor) = &mut self.encryptor
        {
            let mut segment = Vec::with_capacity(SEGMENT_BYTES + TAG_BYTES);
            self.source.by_ref().take(SEGMENT_BYTES as u64).read_to_end(&mut segment)?;
            let encrypted = if segment.len() == SEGMENT_BYTES {
                encryptor.encrypt_next_in_place(&[], &mut segment)
            } else {
                let last = self.encryptor.take().ok_or(aead::Error);
                last.and_then(|last| last.encrypt_last_in_place(&[], &mut segment))
            };
            encrypted.map_err(io::Error::other)?;
            self.output = Cursor::new(segment);
        }
        self.output.read(buffer)
    }
}

struct Input {
    chunks: Chunks,
    pending: Bytes,
}

impl Input {
    /// Returns the next `count` bytes, or fewer at the end.
    async fn take(&mut self, count: usize) -> Result<Vec<u8>, StorageError> {
        let mut taken = Vec::with_capacity(count);
        loop {
            let length = self.pending.len().min(count - taken.len());
            taken.extend_from_slice(&self.pending.split_to(length));
            if taken.len() == count {
                return Ok(taken);
            }
            let Some(chunk) = self.chunks.try_next().await? else {
                // A stream must not be polled after its end.
                self.chunks = stream::empty().boxed();
                return Ok(taken);
            };
            self.pending = chunk;
        }
    }
}

fn segments(input: Input, decryptor: DecryptorBE32<RingCipher>, object: String) -> Chunks {
    let state = (input, Some(decryptor), object);
    let segments = stream::try_unfold(state, |(mut input, decryptor, object)| async move {
        let Some(mut decryptor) = decryptor else {
            return Ok(None);
        };
        let mut segment = input.take(SEGMENT_BYTES + TAG_BYTES).await?;
        let (decrypted, next) = if segment.len() == SEGMENT_BYTES + TAG_BYTES {
            (decryptor.decrypt_next_in_place(&[], &mut segment), Some(decryptor))
        } else {
            (decryptor.decrypt_last_in_place(&[], &mut segment), None)
        };
        if decrypted.is_err() {
            return Err(StorageError::Damaged { object });
        }
        Ok(Some((Bytes::from(segment), (input, next, object))))
    });
    segments.boxed()
}

impl AeadCore for RingCipher {
    type NonceSize = U12;
    type TagSize = U16;
    const TAG_POSITION: TagPosition = TagPosition::Postfix;
}

impl AeadInOut for RingCipher {
    fn encrypt_inout_detached(
        &self,
        nonce: &aead::Nonce<Self>,
        associated_data: &[u8],
        buffer: InOutBuf<'_, '_, u8>,
    ) -> aead::Result<aead::Tag<Self>> {
        let (nonce, data) = (Nonce::assume_unique_for_key(nonce.0), Aad::from(associated_data));
        let tag = self.0.seal_in_place_separate_tag(nonce, data, buffer.into_out_with_copied_in());
        let tag = tag.map_err(|_| aead::Error)?;
        aead::Tag::<Self>::try_from(tag.as_ref()).map_err(|_| aead::Error)
    }

    fn decrypt_inout_detached(
        &self,
        nonce: &aead::Nonce<Self>,
        associated_data: &[u8],
        buffer: InOutBuf<'_, '_, u8>,
        tag: &aead::Tag<Self>,
    ) -> aead::Result<()> {
        let (nonce, data) = (Nonce::assume_unique_for_key(nonce.0), Aad::from(associated_data));
        let text = buffer.into_out_with_copied_in();
        let opened = self.0.open_in_place_separate_tag(nonce, data, tag.0.into(), text, 0..);
        opened.map(drop).map_err(|_| aead::Error)
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Secret")
    }
}
