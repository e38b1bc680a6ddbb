//! Reads the wallet's history in pages.
//!
//! Pages are selected by topoheight rather than by offset. The wallet applies the offset before its
//! filter, and a mining wallet has an entry for every block that it found, so an offset equal to
//! the number of entries received would miss most of the others.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde_json::{Value, json};

use super::{NATIVE_ASSET, WalletClient};
use crate::{
    error::ChainError,
    hash::Hash,
    wallet::{SpentTransfer, WalletSpend},
};

/// Number of entries per request. An entry with 255 payees is about 60 KB, or more if its transfers
/// carry data.
const PAGE_SIZE: usize = 20;
/// Number of incoming transactions that count as a wallet's deposits.
const DEPOSITS_MAX: usize = 100;

impl WalletClient {
    /// Returns the native asset that the newest incoming transfers have brought. Block rewards are
    /// not transfers.
    ///
    /// # Errors
    ///
    /// Fails if the wallet does not respond.
    pub async fn deposits_atomic(&self) -> Result<u64, ChainError> {
        let params = json!({
            "accept_incoming": true,
            "accept_outgoing": false,
            "accept_coinbase": false,
            "accept_burn": false,
            "accept_blob": false,
            "limit": DEPOSITS_MAX,
        });
        let entries: Vec<DepositEntry> = self.rpc.call("list_transactions", params).await?;
        Ok(entries
            .into_iter()
            .filter_map(|entry| entry.incoming)
            .flat_map(|incoming| incoming.transfers)
            .filter(|transfer| transfer.asset == NATIVE_ASSET)
            .fold(0, |sum, transfer| sum.saturating_add(transfer.amount)))
    }

    /// Reads pages until there are no new entries, or a nonce below `from_nonce` is reached.
    ///
    /// A short page may have a successor if the wallet has its own limit. If the wallet ignores the
    /// topoheight filter, the page size is increased instead.
    pub(super) async fn read_spends(
        &self,
        from_nonce: u64,
    ) -> Result<Vec<WalletSpend>, ChainError> {
        let (mut spends, mut known) = (Vec::new(), BTreeSet::new());
        let (mut limit, mut is_growing, mut last_topoheight) = (PAGE_SIZE, false, None);
        loop {
            let page = match self.read_page(limit, last_topoheight).await {
                Err(ChainError::ResponseTooLarge { .. }) if limit > 1 && !is_growing => {
                    limit /= 2;
                    continue;
                }
                page => page?,
            };
            let received = page.len();
            let lowest = page.iter().map(|entry| entry.topoheight).min();
            let new = page.into_iter().filter(|entry| known.insert(entry.hash));
            let new: Vec<HistoryEntry> = new.collect();
            is_growing = new.is_empty();
            if is_growing && received < limit {
                return Ok(spends);
            }
            if is_growing {
                limit *= 2;
                continue;
            }
            last_topoheight = lowest;
            spends.extend(new.into_iter().filter_map(|entry| entry.spend));
            // The next page may have more entries at the lowest topoheight.
            let is_earlier =
                |spend: &WalletSpend| spend.nonce < from_nonce && Some(spend.topoheight) > lowest;
            if spends.iter().any(is_earlier) {
                return Ok(spends);
            }
        }
    }

    async fn read_page(
        &self,
        limit: usize,
        last_topoheight: Option<u64>,
    ) -> Result<Vec<HistoryEntry>, ChainError> {
        let mut params = json!({
            "accept_incoming": false,
            "accept_outgoing": true,
            "accept_coinbase": false,
            "accept_burn": true,
            // The wallet's own blobs consume a nonce, and cannot be listed without the received
            // ones.
            "accept_blob": true,
            "limit": limit,
        });
        if let Some(topoheight) = last_topoheight {
            params["max_topoheight"] = json!(topoheight);
        }
        let read = |entries: Vec<RawEntry>| entries.into_iter().map(HistoryEntry::read).collect();
        let method = "list_transactions";
        self.rpc.read(method, params, read).await
    }
}

/// A history entry, with its spend if it is outgoing.
struct HistoryEntry {
    hash: Hash,
    topoheight: u64,
    spend: Option<WalletSpend>,
}

#[derive(Deserialize)]
struct RawEntry {
    hash: Hash,
    topoheight: u64,
    /// In milliseconds.
    timestamp: Option<u64>,
    /// Includes one field that is named after the entry's type.
    #[serde(flatten)]
    rest: BTreeMap<String, Value>,
}

#[derive(Deserialize)]
struct DepositEntry {
    incoming: Option<Incoming>,
}

#[derive(Deserialize)]
struct Incoming {
    transfers: Vec<IncomingTransfer>,
}

#[derive(Deserialize)]
struct IncomingTransfer {
    asset: Hash,
    amount: u64,
}

#[derive(Deserialize)]
struct Outgoing {
    transfers: Vec<OutgoingTransfer>,
    fee: u64,
    nonce: u64,
}

#[derive(Deserialize)]
struct OutgoingTransfer {
    destination: String,
    asset: Hash,
    amount: u64,
    /// Holds `data`, unless that could not be decrypted.
    #[serde(default)]
    extra_data: Value,
}

impl HistoryEntry {
    fn read(entry: RawEntry) -> Result<Self, String> {
        let RawEntry { hash, topoheight, timestamp, mut rest } = entry;
        let spend = match rest.remove("outgoing") {
            Some(outgoing) => Some(parse_outgoing(hash, topoheight, timestamp, &outgoing)?),
            // Only entries with a nonce were sent by the wallet. Incoming entries may be returned
            // despite the filter.
            None => rest.into_iter().find_map(|(name, content)| {
                Some(WalletSpend {
                    hash,
                    nonce: content["nonce"].as_u64()?,
                    fee_atomic: content["fee"].as_u64()?,
                    topoheight,
                    timestamp_ms: timestamp,
                    transfers: Vec::new(),
                    other_use: Some(name),
                    other_use_atomic: other_use_atomic(&content),
                })
            }),
        };
        Ok(Self { hash, topoheight, spend })
    }
}

/// Returns the native asset in a burn, in a contract call, or in the call of a deployment.
fn other_use_atomic(content: &Value) -> u64 {
    let native = NATIVE_ASSET.to_string();
    let call = content.get("invoke").unwrap_or(content);
    let burned = content.get("amount").filter(|_| content["asset"] == native);
    let amounts = [burned, call["deposits"].get(&native), call.get("max_gas")];
    amounts.into_iter().flatten().filter_map(Value::as_u64).fold(0, u64::saturating_add)
}

fn parse_outgoing(
    hash: Hash,
    topoheight: u64,
    timestamp_ms: Option<u64>,
    outgoing: &Value,
) -> Result<WalletSpend, String> {
    let Outgoing { transfers, fee, nonce } =
        Outgoing::deserialize(outgoing).map_err(|error| format!("{hash}: {error}"))?;
    let native = transfers.into_iter();
    let native = native.filter(|transfer| transfer.asset == NATIVE_ASSET);
    Ok(WalletSpend {
        hash,
        nonce,
        fee_atomic: fee,
        topoheight,
        timestamp_ms,
        transfers: native
            .map(|transfer| SpentTransfer {
                address: transfer.destination,
                // Data that could not be decrypted is null, and must not be mistaken for a plain
                // transfer.
                data: (!transfer.extra_data.is_null()).then(|| transfer.extra_data["data"].clone()),
                amount_atomic: transfer.amount,
            })
            .collect(),
        other_use: None,
        other_use_atomic: 0,
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_kind_of_spend_has_its_time_and_its_native_total() {
        let (native, other) = (NATIVE_ASSET.to_string(), Hash([1; 32]).to_string());
        let call = json!({"deposits": {&native: 20, &other: 4_000}, "max_gas": 300});
        for (kind, mut content, total_atomic) in [
            ("burn", json!({"asset": native, "amount": 20}), 21),
            ("burn", json!({"asset": other, "amount": 20}), 1),
            ("invoke_contract", call.clone(), 321),
            ("deploy_contract", json!({"invoke": call}), 321),
            ("deploy_contract", json!({"invoke": null}), 1),
        ] {
            (content["fee"], content["nonce"]) = (json!(1), json!(0));
            let entry = json!({"hash": other, "topoheight": 1, "timestamp": 7, kind: content});
            let entry = HistoryEntry::read(serde_json::from_value(entry).unwrap());
            let spend = entry.unwrap().spend.unwrap();
            assert_eq!((spend.total_atomic(), spend.timestamp_ms), (total_atomic, Some(7)));
        }
    }

    #[test]
    fn undecryptable_data_is_not_treated_as_a_plain_transfer() {
        let shown = [
            json!(null),
            json!({"data": 7, "flag": "private"}),
            json!({"data": null, "flag": "failed"}),
        ];
        let transfers = shown.map(|extra_data| {
            json!({"destination": "a", "asset": NATIVE_ASSET, "amount": 1, "extra_data": extra_data})
        });
        let outgoing = json!({"transfers": transfers, "fee": 1, "nonce": 0});
        let spend = parse_outgoing(Hash([0; 32]), 1, None, &outgoing).unwrap();
        let data = Vec::from_iter(spend.transfers.into_iter().map(|it| it.data));
        assert_eq!(data, [None, Some(json!(7)), Some(Value::Null)]);
    }
}
