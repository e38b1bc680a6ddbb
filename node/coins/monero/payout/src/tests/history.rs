//! A wallet whose history is larger than any response (guarantee P3).

use std::sync::Arc;

use raftpool_monero_chain::transport::{BoxFuture, Bytes};
use raftpool_monero_chain::wallet::Transfer;
use raftpool_monero_chain::{DaemonSet, Hash, Network, Transport, TransportError, Wallet};
use serde_json::{Value, json};

use crate::LocalWallet;
use crate::link::{Call, WalletLink};

/// About three years.
const TIP_HEIGHT: u64 = 800_000;
const ENTRIES_PER_RESPONSE_MAX: usize = 100;

fn payout_heights() -> impl Iterator<Item = u64> {
    (1_000..=TIP_HEIGHT).step_by(1_000)
}

struct OldWallet;

impl Transport for OldWallet {
    fn name(&self) -> &str {
        "fake"
    }

    fn post<'a>(&'a self, _: &'a str, body: Bytes) -> BoxFuture<'a, Result<Bytes, TransportError>> {
        Box::pin(async move {
            let request: Value = serde_json::from_slice(&body).unwrap();
            if request["method"] == "get_height" {
                return Ok(json!({"result": {"height": TIP_HEIGHT + 1}}).to_string().into());
            }
            let above = request["params"]["min_height"].as_u64().unwrap();
            let last = request["params"]["max_height"].as_u64().unwrap_or(u64::MAX);
            let entry = |height| json!({"txid": Hash([0; 32]), "type": "out", "height": height, "amount": 1, "fee": 1});
            let out: Vec<_> =
                payout_heights().filter(|at| (above + 1..=last).contains(at)).map(entry).collect();
            if out.len() > ENTRIES_PER_RESPONSE_MAX {
                return Err(TransportError::OutcomeUnknown("the response is too large".into()));
            }
            Ok(json!({"result": {"out": out}}).to_string().into())
        })
    }
}

#[tokio::test]
async fn years_of_history_list_each_payout_once() {
    let client = Wallet::new(Arc::new(OldWallet), Network::Regtest);
    let daemons = DaemonSet::new(Network::Regtest, Vec::new());
    let wallet = WalletLink::Local(LocalWallet::new(client, daemons));
    for from in [0, 1_000, 1_001, TIP_HEIGHT, TIP_HEIGHT + 1] {
        let listed: Vec<Transfer> = wallet.call(Call::Spends(from)).await.unwrap();
        let expected = payout_heights().filter(|height| *height >= from);
        assert!(listed.iter().map(|transfer| transfer.height).eq(expected), "from {from}");
    }
}
