//! Events that the daemon sends to subscribers.

use serde_json::{Value, json};

use super::{Chain, Hash};
use crate::transaction::Transaction;

/// All event names of the official daemon, in its order. The simulation emits only some of them.
pub const EVENT_NAMES: [&str; 20] = [
    "new_topo_height",
    "new_block",
    "block_ordered",
    "block_orphaned",
    "stable_height_changed",
    "stable_topo_height_changed",
    "transaction_orphaned",
    "transaction_added_in_mempool",
    "transaction_executed",
    "contract_invoke",
    "contract_transfers",
    "contract_event",
    "contract_deploy",
    "new_asset",
    "peer_connected",
    "peer_disconnected",
    "peer_peer_list_updated",
    "peer_state_updated",
    "peer_peer_disconnected",
    "new_block_template",
];

#[derive(Debug, Clone)]
pub struct Event {
    /// Name to subscribe to.
    pub name: &'static str,
    /// The notification's `result`, which contains the event's fields and name.
    pub body: Value,
}

/// A snapshot of the chain's head, compared before and after a change to derive events.
pub(super) struct ChainHead {
    height: u64,
    topoheight: u64,
    top: Hash,
    stable_height: u64,
    stable_topoheight: u64,
}

impl Chain {
    pub(super) fn head(&self) -> ChainHead {
        ChainHead {
            height: self.height(),
            topoheight: self.topoheight(),
            top: self.top_hash(),
            stable_height: self.stable_height(),
            stable_topoheight: self.stable_topoheight(),
        }
    }

    pub(super) fn emit(&mut self, name: &'static str, mut body: Value) {
        body["event"] = json!(name);
        self.events.push(Event { name, body });
    }

    pub(super) fn emit_new_block(&mut self, hash: &Hash) {
        let Some(mut fields) = self.block_json(hash, false) else {
            return;
        };
        fields["transactions"] = json!([]);
        self.emit("new_block", fields);
    }

    /// Notifies subscribers that the block template has changed.
    pub fn emit_new_template(&mut self) {
        let work = self.next_work(super::DEV_KEY);
        self.emit("new_block_template", work.to_json());
    }

    pub(super) fn emit_changes_since(&mut self, before: &ChainHead) {
        let now = self.head();
        if now.topoheight != before.topoheight
            || now.top != before.top
            || now.height != before.height
        {
            self.emit("new_topo_height", json!({ "new_topoheight": now.topoheight }));
        }
        if now.stable_height != before.stable_height {
            self.emit(
                "stable_height_changed",
                json!({
                    "new_stable_height": now.stable_height,
                    "previous_stable_height": before.stable_height,
                }),
            );
        }
        if now.stable_topoheight != before.stable_topoheight {
            self.emit(
                "stable_topo_height_changed",
                json!({
                    "new_stable_topoheight": now.stable_topoheight,
                    "previous_stable_topoheight": before.stable_topoheight,
                }),
            );
        }
    }

    pub(super) fn emit_added_to_mempool(&mut self, transaction: &Transaction, first_seen_s: u64) {
        let size = transaction.bytes.len();
        let kib = (size as u64).div_ceil(1_024);
        let fields = json!({
            "fee": transaction.draft.fee_atomic,
            "fee_per_kb": crate::fees::FEE_PER_KIB_ATOMIC.min(transaction.draft.fee_atomic / kib),
            "first_seen": first_seen_s,
            "hash": transaction.hash.to_string(),
            "size": size,
            "source": crate::transaction::address_text(&transaction.draft.source, self.rules.network),
        });
        self.emit("transaction_added_in_mempool", fields);
    }
}
