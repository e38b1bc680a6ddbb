//! The wallet's history of coinbases and payments.

use raftpool_xelis_chain::Hash;
use serde::Deserialize;
use serde_json::{Value, json};

use super::Wallet;
use crate::{
    chain::{Chain, OrderedBlock},
    rpc::{Params, RpcError, read_hash},
    transaction::{NATIVE_ASSET, Payment, Purpose, Transaction, address_text},
};

#[derive(Deserialize)]
#[serde(default)]
struct ListParams {
    min_topoheight: Option<u64>,
    max_topoheight: Option<u64>,
    accept_incoming: bool,
    accept_outgoing: bool,
    accept_coinbase: bool,
    accept_blob: bool,
    limit: Option<usize>,
    skip: Option<usize>,
}

impl Default for ListParams {
    fn default() -> Self {
        Self {
            min_topoheight: None,
            max_topoheight: None,
            accept_incoming: true,
            accept_outgoing: true,
            accept_coinbase: true,
            accept_blob: true,
            limit: None,
            skip: None,
        }
    }
}

#[derive(Deserialize)]
struct ByHash {
    hash: String,
}

/// A history entry: a block reward or a transaction.
enum Entry<'a> {
    Coinbase,
    Outgoing(&'a Transaction),
    Incoming(&'a Transaction),
    Blob(&'a Transaction),
}

/// An entry with its block and topoheight.
struct HistoryRecord<'a> {
    ordered: &'a OrderedBlock,
    topoheight: u64,
    entry: Entry<'a>,
}

impl ListParams {
    fn accept(&self, entry: &Entry<'_>) -> bool {
        match entry {
            Entry::Coinbase => self.accept_coinbase,
            Entry::Outgoing(_) => self.accept_outgoing,
            Entry::Incoming(_) => self.accept_incoming,
            Entry::Blob(_) => self.accept_blob,
        }
    }
}

impl Wallet {
    /// Lists entries, newest first. `skip` applies before filtering by kind, and `limit` after it.
    pub(super) fn list_transactions(&self, params: Params) -> Result<Value, RpcError> {
        let query: ListParams = params.read_or_default()?;
        Ok(self.with_chain(|chain| {
            let last = query.max_topoheight.unwrap_or(u64::MAX).min(chain.topoheight());
            let first = query.min_topoheight.unwrap_or(0).max(chain.rules.first_topoheight);
            (first..=last)
                .rev()
                .flat_map(|topoheight| self.recorded(chain, topoheight))
                .skip(query.skip.unwrap_or(0))
                .filter(|recorded| query.accept(&recorded.entry))
                .take(query.limit.unwrap_or(usize::MAX))
                .map(|recorded| self.record_json(chain, &recorded))
                .collect()
        }))
    }

    pub(super) fn get_transaction(&self, params: Params) -> Result<Value, RpcError> {
        let params: ByHash = params.read()?;
        let hash = read_hash(&params.hash)?;
        self.with_chain(|chain| self.entry_of(chain, &hash)).ok_or_else(|| {
            RpcError::unspecified(format!("Transaction {hash} was not found in the wallet"))
        })
    }

    pub(super) fn pending_transactions(&self) -> Value {
        self.with_chain(|chain| {
            let own = chain
                .mempool()
                .iter()
                .filter(|pending| pending.transaction.draft.source == self.key);
            own.map(|pending| {
                json!({
                    "first_seen": pending.first_seen_s,
                    "hash": pending.transaction.hash.to_string(),
                    "outgoing": self.outgoing(&pending.transaction),
                })
            })
            .collect()
        })
    }

    fn entry_of(&self, chain: &Chain, hash: &Hash) -> Option<Value> {
        let block = chain.executor_of(hash)?;
        let recorded = self.recorded(chain, chain.topoheight_of(&block)?);
        let shown = recorded.iter().map(|recorded| self.record_json(chain, recorded));
        let hash = hash.to_string();
        shown.into_iter().find(|entry| entry["hash"] == hash)
    }

    /// Returns the wallet's entries at `topoheight`, newest first.
    fn recorded<'a>(&self, chain: &'a Chain, topoheight: u64) -> Vec<HistoryRecord<'a>> {
        let Some(ordered) = chain.ordered(topoheight) else {
            return Vec::new();
        };
        let executed = ordered.executed.iter().rev();
        let transactions = executed.filter_map(|execution| chain.transaction(&execution.hash));
        let mut entries: Vec<Entry<'_>> =
            transactions.filter_map(|transaction| self.entry(transaction)).collect();
        let miner = chain.block(&ordered.hash).map(|block| block.header.miner_key);
        if miner == Some(self.key) {
            entries.push(Entry::Coinbase);
        }
        let locate = |entry| HistoryRecord { ordered, topoheight, entry };
        entries.into_iter().map(locate).collect()
    }

    fn entry<'a>(&self, transaction: &'a Transaction) -> Option<Entry<'a>> {
        let draft = &transaction.draft;
        let mut receivers = draft.payments.iter().map(|payment| payment.destination);
        if draft.source == self.key {
            return Some(Entry::Outgoing(transaction));
        }
        let is_for_us = receivers.any(|receiver| receiver == self.key);
        match draft.purpose {
            Purpose::Transfers if is_for_us => Some(Entry::Incoming(transaction)),
            Purpose::Blob if is_for_us => Some(Entry::Blob(transaction)),
            _ => None,
        }
    }

    fn record_json(&self, chain: &Chain, recorded: &HistoryRecord<'_>) -> Value {
        let ordered = recorded.ordered;
        let (hash, kind, content) = match &recorded.entry {
            Entry::Coinbase => {
                let content = json!({ "reward": ordered.reward.miner_atomic });
                (ordered.hash, "coinbase", content)
            }
            Entry::Outgoing(sent) => (sent.hash, "outgoing", self.outgoing(sent)),
            Entry::Incoming(received) => (received.hash, "incoming", self.incoming(received)),
            Entry::Blob(received) => (received.hash, "incoming_blob", self.blob(received)),
        };
        let block = chain.block(&ordered.hash);
        json!({
            "hash": hash.to_string(),
            "timestamp": block.map(|block| block.header.timestamp_ms),
            "topoheight": recorded.topoheight,
            kind: content,
        })
    }

    fn outgoing(&self, transaction: &Transaction) -> Value {
        let transfers: Vec<Value> = transaction
            .draft
            .payments
            .iter()
            .map(|payment| {
                json!({
                    "amount": payment.amount_atomic,
                    "asset": NATIVE_ASSET,
                    "destination": address_text(&payment.destination, self.network),
                    "extra_data": self.extra_data(payment),
                })
            })
            .collect();
        json!({
            "fee": transaction.draft.fee_atomic,
            "nonce": transaction.draft.nonce,
            "transfers": transfers,
        })
    }

    /// The history lists the plain address, with the decrypted data in a separate field.
    fn extra_data(&self, payment: &Payment) -> Option<Value> {
        let data = payment.payee(self.network)?.data_json()?;
        Some(json!({ "data": data, "flag": "private", "shared_key": hex::encode([0; 32]) }))
    }

    fn incoming(&self, transaction: &Transaction) -> Value {
        let transfers: Vec<Value> = transaction
            .draft
            .payments
            .iter()
            .filter(|payment| payment.destination == self.key)
            .map(|payment| {
                json!({ "amount": payment.amount_atomic, "asset": NATIVE_ASSET, "extra_data": null })
            })
            .collect();
        json!({ "from": self.text(&transaction.draft.source), "transfers": transfers })
    }

    fn blob(&self, transaction: &Transaction) -> Value {
        let draft = &transaction.draft;
        let keys = draft.payments.iter().map(|payment| &payment.destination);
        json!({
            "from": self.text(&draft.source),
            "destinations": keys.map(|key| self.text(key)).collect::<Vec<_>>(),
            "data": { "shared_key": null, "data": null, "flag": "failed" },
        })
    }

    fn text(&self, key: &[u8; 32]) -> String {
        address_text(key, self.network)
    }
}
