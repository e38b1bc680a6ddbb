//! Receipts for the second factor that the preview of a password reset has accepted.
//!
//! An app's code expires within a minute and a passkey's challenge within five, which can be less
//! than a user needs to read the preview. A receipt has the verified values and a keyed hash, so no
//! node stores it. The ledger still accepts each code and challenge only once.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use raftpool_ledger::command::{PasskeyUse, Proof};
use raftpool_ledger::view::User;
use raftpool_secrets::{Keyring, Purpose};
use sha2::{Digest, Sha256};

const RECEIPT: Purpose = Purpose("second factor receipt");

/// The reset for which a receipt is valid.
pub(super) struct Receipts([u8; 32]);

impl Receipts {
    /// `method` is the link or the signed text, whose expiry ends the receipt too. `user` has the
    /// factors that the reset requires, so a receipt for a new one cannot stand in for a former one.
    pub(super) fn new(method: &str, user: &User) -> Self {
        let keys = user.passkeys.iter().map(|it| &it.public_key[..]);
        let mut hash = Sha256::new().chain_update(user.id.to_be_bytes());
        for part in [method.as_bytes(), &user.sealed_totp[..]].into_iter().chain(keys) {
            hash.update(Sha256::digest(part));
        }
        Self(hash.finalize().into())
    }

    /// Returns `None` if nothing in the proof expires.
    pub(super) fn issue(&self, keys: &Keyring, proof: &Proof) -> Option<String> {
        if proof.totp_step == 0 && proof.passkey.is_none() {
            return None;
        }
        let used = proof.passkey.clone().unwrap_or_default();
        let numbers = [proof.totp_step, used.sign_count.into(), used.challenged_at_ms];
        let payload = [numbers.map(u64::to_be_bytes).concat(), used.credential_id].concat();
        let hash = keys.hash(RECEIPT, &[&self.0, &payload]);
        Some(URL_SAFE_NO_PAD.encode([&payload[..], &hash].concat()))
    }

    /// Returns the proof for which this reset's receipt was issued.
    pub(super) fn redeem(&self, keys: &Keyring, receipt: &str) -> Option<Proof> {
        let bytes = URL_SAFE_NO_PAD.decode(receipt).ok()?;
        let (payload, hash) = bytes.split_last_chunk::<32>()?;
        let (numbers, id) = payload.split_first_chunk::<24>()?;
        let numbers: [[u8; 8]; 3] = numbers.as_chunks::<8>().0.try_into().ok()?;
        let [totp_step, sign_count, challenged_at_ms] = numbers.map(u64::from_be_bytes);
        let passkey = PasskeyUse {
            credential_id: id.to_vec(),
            sign_count: sign_count.try_into().ok()?,
            is_user_verified: true,
            challenged_at_ms,
        };
        let passkey = (!id.is_empty()).then_some(passkey);
        let proof = Proof { totp_step, passkey, ..Proof::default() };
        keys.verify_hash(RECEIPT, &[&self.0, payload], hash).then_some(proof)
    }
}
