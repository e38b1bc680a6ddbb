//! The start of the pool's history in its wallet.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{FinalizeVersion, RecordWalletHistory, WalletFunding, WalletStart};
use raftpool_ledger::testing::sample_settings;

/// Finalizes command version 12, which it requires.
pub fn scenario() -> Vec<Body> {
    vec![
        Body::FinalizeVersion(FinalizeVersion { version: 12, reason: "golden".into(), term: 1 }),
        Body::RecordWalletHistory(RecordWalletHistory {
            pool_address: sample_settings().pool_address,
            start: Some(WalletStart { topoheight: 70, nonce: 3 }),
            funding: Some(WalletFunding { tx_hash: vec![12; 32], topoheight: 60 }),
        }),
    ]
}
