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

/// What the keys of a coin with these settings begin with, unless it has moved to another wallet; see
/// [`LedgerView::sale_key_prefix`].
pub fn key_prefix(settings: &Settings) -> String {
    prefix_of(&settings.pool_address)
}

fn prefix_of(first_address: &str) -> String {
    let hash = blake3::derive_key("raftpool sale key: pool", first_address.as_bytes());
    format!("rp-{}-", hex(&hash[..4]))
}

fn address_tag(address: &[u8]) -> String {
    hex(&blake3::derive_key("raftpool sale key: address", address)[..8])
}

/// Sale IDs repeat after a restore. The digest does not, because it covers the restore itself.
pub(super) fn new_key(ledger: &Draft<'_>, sale: &Sale) -> Result<String> {
    let input = [&ledger.view().digest()?[..], &sale.encode_to_vec()[..]].concat();
    let unique = hex(&blake3::derive_key("raftpool sale key: unique", &input)[..8]);
    let prefix = ledger.view().sale_key_prefix()?;
    let address = address_tag(sale.miner.as_bytes());
    Ok(format!("{prefix}{address}-{:x}-{unique}", sale.amount_atomic))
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
pub(super) fn amount_of(key: &str, prefix: &str, miner: &str) -> Option<u64> {
    let (address, amount_atomic) = parts(key)?;
    let is_ours = key.starts_with(prefix);
    (is_ours && address == address_tag(miner.as_bytes())).then_some(amount_atomic)
}

impl LedgerView<'_> {
    /// What the keys of this pool and coin begin with, in every cluster that has run its ledger. It is
    /// derived from the coin's first address, because providers keep the keys from before a move.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn sale_key_prefix(&self) -> Result<String> {
        Ok(match self.former_addresses()?.first() {
            Some(address) => prefix_of(address),
            None => key_prefix(&self.settings()?.unwrap_or_default()),
        })
    }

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
