//! Idempotency keys of the form `rp-POOL-ADDRESS-AMOUNT-UNIQUE`, with hexadecimal parts.
//!
//! The key alone is enough to record a sale that was lost in a restore. It fits in PayPal's
//! `sender_item_id`.

use std::ops::ControlFlow;

use prost::Message;
use raftpool_proto::command::Settings;

use super::Sale;
use crate::accounting::draft::Draft;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};
use crate::storage::record::{each_key, text};
use crate::storage::state::Direction;

const KEY_BYTES_MAX: usize = 62;

/// Returns the key prefix for a coin with these settings, assuming it has never changed wallets.
/// See [`LedgerView::sale_key_prefix`].
pub fn key_prefix(settings: &Settings) -> String {
    prefix_of(&settings.pool_address)
}

fn prefix_of(first_address: &str) -> String {
    let hash = blake3::derive_key("raftpool sale key: pool", first_address.as_bytes());
    format!("rp-{}-", hex::encode(&hash[..4]))
}

fn address_tag(address: &[u8]) -> String {
    hex::encode(&blake3::derive_key("raftpool sale key: address", address)[..8])
}

/// Derives the key for a new sale. It includes the ledger digest because sale IDs repeat after a
/// restore, whereas the digest covers the restore itself.
pub(super) fn new_key(draft: &Draft<'_>, sale: &Sale) -> Result<String> {
    let input = [&draft.view().digest()?[..], &sale.encode_to_vec()[..]].concat();
    let unique = hex::encode(&blake3::derive_key("raftpool sale key: unique", &input)[..8]);
    let prefix = draft.view().sale_key_prefix()?;
    let address = address_tag(sale.miner.as_bytes());
    Ok(format!("{prefix}{address}-{:x}-{unique}", sale.amount_atomic))
}

/// Extracts the address tag and the amount from a key.
fn parse_key(key: &str) -> Option<(&str, u64)> {
    let parse_key = Vec::from_iter(key.split('-'));
    let ["rp", _, address, amount, unique] = parse_key[..] else {
        return None;
    };
    let is_hex = |part: &str| part.bytes().all(|it| it.is_ascii_hexdigit());
    let is_valid = key.len() <= KEY_BYTES_MAX && is_hex(amount) && is_hex(unique);
    let amount_atomic = u64::from_str_radix(amount, 16).ok()?;
    (is_valid && amount_atomic > 0).then_some((address, amount_atomic))
}

/// Returns the amount encoded in a key, if the key belongs to this pool and address.
pub(super) fn amount_of(key: &str, prefix: &str, miner: &str) -> Option<u64> {
    let (address, amount_atomic) = parse_key(key)?;
    let is_ours = key.starts_with(prefix);
    (is_ours && address == address_tag(miner.as_bytes())).then_some(amount_atomic)
}

impl LedgerView<'_> {
    /// Returns the key prefix of this pool and coin, which is the same in every cluster that has
    /// run this ledger.
    ///
    /// It is derived from the coin's first address, because providers retain keys from before a
    /// wallet move.
    pub fn sale_key_prefix(&self) -> Result<String> {
        Ok(match self.former_addresses()?.first() {
            Some(address) => prefix_of(address),
            None => key_prefix(&self.settings()?.unwrap_or_default()),
        })
    }

    /// Returns the address that an idempotency key refers to, if it is known. Scans the keys of all
    /// miners.
    pub fn miner_of_key(&self, sale_key: &str) -> Result<Option<String>> {
        let Some((tag, _)) = parse_key(sale_key) else {
            return Ok(None);
        };
        let mut found = None;
        let miners = key::miners_after(None);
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
