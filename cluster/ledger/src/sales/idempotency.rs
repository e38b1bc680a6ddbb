//! Idempotency keys: `rp-POOL-ADDRESS-AMOUNT-UNIQUE`, all parts hexadecimal.
//!
//! A key alone is enough to record a sale that a restore has lost. It fits PayPal's `sender_item_id`.

use std::ops::ControlFlow;

use prost::Message;

use super::Sale;
use crate::check::hex;
use crate::command::Settings;
use crate::draft::Draft;
use crate::key;
use crate::reader::{LedgerView, Result};
use crate::record::{each_key, text};
use crate::state::Direction;

const KEY_BYTES_MAX: usize = 62;

/// What the keys of this pool and coin begin with, in every cluster that has run its ledger.
pub fn key_prefix(settings: &Settings) -> String {
    let hash = blake3::derive_key("raftpool sale key: pool", settings.pool_address.as_bytes());
    format!("rp-{}-", hex(&hash[..4]))
}

fn address_tag(address: &[u8]) -> String {
    hex(&blake3::derive_key("raftpool sale key: address", address)[..8])
}

/// Sale IDs repeat after a restore. The digest does not, because it covers the restore itself.
pub(super) fn new_key(ledger: &Draft<'_>, settings: &Settings, sale: &Sale) -> Result<String> {
    let input = [&ledger.view().digest()?[..], &sale.encode_to_vec()[..]].concat();
    let unique = hex(&blake3::derive_key("raftpool sale key: unique", &input)[..8]);
    let (prefix, address) = (key_prefix(settings), address_tag(sale.miner.as_bytes()));
    Ok(format!(
        "{prefix}{address}-{:x}-{unique}",
        sale.amount_atomic
    ))
}

/// The address's tag and the amount.
fn parts(key: &str) -> Option<(&str, u64)> {
    let parts = Vec::from_iter(key.split('-'));
    let ["rp", _, address, amount, unique] = parts[..] else {
        return None;
    };
    let is_hex = |part: &str| part.bytes().all(|it| it.is_ascii_hexdigit());
    let is_valid = key.len() <= KEY_BYTES_MAX && is_hex(amount) && is_hex(unique);
    let amount_atomic = u64::from_str_radix(amount, 16).ok()?;
    (is_valid && amount_atomic > 0).then_some((address, amount_atomic))
}

/// The coins that a key names, if it is a key of this pool for this address.
pub(super) fn amount_of(key: &str, settings: &Settings, miner: &str) -> Option<u64> {
    let (address, amount_atomic) = parts(key)?;
    let is_ours = key.starts_with(&key_prefix(settings));
    (is_ours && address == address_tag(miner.as_bytes())).then_some(amount_atomic)
}

impl LedgerView<'_> {
    /// The address that an idempotency key names, if the ledger knows it. Reads every miner's key.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn miner_of_key(&self, sale_key: &str) -> Result<Option<String>> {
        let Some((tag, _)) = parts(sale_key) else {
            return Ok(None);
        };
        let (mut found, miners) = (None, key::miners_after(None));
        each_key(self.state, miners, Direction::Ascending, |miner| {
            let address = key::text_after_kind(miner);
            if address_tag(address) != tag {
                return ControlFlow::Continue(());
            }
            found = Some(text(address));
            ControlFlow::Break(())
        })?;
        found.transpose()
    }
}
