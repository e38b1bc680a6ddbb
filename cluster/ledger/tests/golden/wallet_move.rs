//! A move to another wallet.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{MoveWallet, PausePayouts, ReconcilePayouts};
use raftpool_ledger::testing::sample_settings;

pub fn scenario() -> Vec<Body> {
    vec![
        Body::MoveWallet(MoveWallet {
            network: sample_settings().network,
            pool_address: "new pool".into(),
            defunct_payout_ids: (1..=9).collect(),
            reason: "golden".into(),
        }),
        Body::ReconcilePayouts(ReconcilePayouts {
            is_complete: true,
            reason: "golden".into(),
            ..ReconcilePayouts::default()
        }),
        Body::PausePayouts(PausePayouts { reason: "golden".into(), ..PausePayouts::default() }),
    ]
}
