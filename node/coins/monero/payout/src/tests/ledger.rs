//! The shared test pool, set up for Monero.

use std::ops::Deref;
use std::sync::Arc;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, HoldAddress, RecordRestore, SetMinerPreferences, Settings,
};
use raftpool_ledger::testing::{
    change_settings, credit_shares, move_miner_funds, record_block, sample_settings, sample_share,
};
use raftpool_ledger::weights::MINERS_PER_STEP;
use raftpool_ledger::{COMMAND_VERSION, Outcome};
use raftpool_monero_chain::{Address, PAYEES_MAX, coin};
use raftpool_payout_testkit::{START_MS, TestPool};

use super::XMR;

const INTERVAL_MS: u64 = 60_000;

pub(super) struct Ledger(TestPool);

impl Deref for Ledger {
    type Target = TestPool;

    fn deref(&self) -> &TestPool {
        &self.0
    }
}

impl Ledger {
    pub(super) fn new(pool_address: &Address) -> Arc<Self> {
        let settings = Settings {
            pool_address: pool_address.to_string(),
            solo_fee_bps: 0,
            payout_threshold_atomic: XMR / 10,
            payout_interval_ms: INTERVAL_MS,
            payout_payees_max: PAYEES_MAX,
            ..sample_settings()
        };
        let mut coin = coin();
        // As release 0.4.0 stored it.
        coin.params.open_payouts_max = 8;
        Arc::new(Self(TestPool::empty((), START_MS).with_coin(COMMAND_VERSION, &coin, settings)))
    }

    /// Returns the ledger that would result from restoring a backup of the current state.
    pub(super) fn restored(&self) -> Arc<Self> {
        let restored = self.copy();
        restored.apply(Body::RecordRestore(RecordRestore {
            version: self.view(|view| view.finalized_version()).version,
            reason: "test".into(),
            ..RecordRestore::default()
        }));
        Arc::new(Self(restored))
    }

    /// Records a block shared equally by more miners than one command can credit, and returns the
    /// miners.
    pub(super) fn record_shared(&self, hash: [u8; 32], height: u64) -> Vec<String> {
        let miners = Vec::from_iter((0..=MINERS_PER_STEP).map(|number| format!("miner{number}")));
        let share = |miner: &String| sample_share(miner, 1, 1_000_000);
        let outcome = self.propose(credit_shares(1, miners[1..].iter().map(share).collect()));
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
        self.apply(record_block(hash, height, share(&miners[0])));
        miners
    }

    /// Credits a balance from the wallet's surplus.
    pub(super) fn credit(&self, miner: &Address, amount_atomic: u64) {
        self.apply(move_miner_funds(
            Account::Deposits,
            Account::Mature,
            miner.as_str(),
            amount_atomic,
        ));
    }

    pub(super) fn set_threshold(&self, miner: &Address, payout_threshold_atomic: u64) {
        self.apply(Body::SetMinerPreferences(SetMinerPreferences {
            miner: miner.to_string(),
            payout_threshold_atomic,
            reason: "test".into(),
            ..SetMinerPreferences::default()
        }));
    }

    pub(super) fn hold(&self, miner: &Address, is_held: bool) {
        self.apply(Body::HoldAddress(HoldAddress {
            miner: miner.to_string(),
            is_held,
            reason: "test".into(),
            ..HoldAddress::default()
        }));
    }

    pub(super) fn change_settings(&self, change: impl FnOnce(&mut Settings)) {
        let mut settings = self.view(|view| view.settings()).unwrap();
        change(&mut settings);
        self.apply(change_settings(settings));
    }

    pub(super) fn begin_next_round(&self) {
        self.clock.advance(INTERVAL_MS);
    }
}
