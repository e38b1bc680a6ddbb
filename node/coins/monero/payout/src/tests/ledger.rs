//! An in-memory Monero ledger with a manually advanced clock.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use raftpool_ledger::cluster::{Leadership, read};
use raftpool_ledger::coin::CoinCluster;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, AddCoin, CoinDefinition, Command, HoldAddress, RecordRestore, Scheme, Settings, Share,
};
use raftpool_ledger::testing::{
    MemoryCluster, change_settings, credit_shares, finalize_at, move_miner_funds, record_block,
    sample_settings, sample_share, set_paused,
};
use raftpool_ledger::view::{LedgerView, Payout};
use raftpool_ledger::weights::MINERS_PER_STEP;
use raftpool_ledger::{COMMAND_VERSION, Clock, Cluster, Outcome, StateError, compose};
use raftpool_monero_chain::{Address, PAYEES_MAX, coin};

use super::XMR;

const INTERVAL_MS: u64 = 60_000;

pub(super) struct Ledger {
    memory: Arc<MemoryCluster>,
    now_ms: AtomicU64,
}

impl Clock for Ledger {
    fn now_ms(&self) -> u64 {
        self.now_ms.load(Relaxed)
    }
}

impl Ledger {
    pub(super) fn new(pool_address: &Address) -> Arc<Self> {
        Self::with_version(pool_address, COMMAND_VERSION)
    }

    pub(super) fn with_version(pool_address: &Address, version: u32) -> Arc<Self> {
        let ledger = Self { memory: Arc::default(), now_ms: AtomicU64::new(1_700_000_000_000) };
        let settings = Settings {
            pool_address: pool_address.to_string(),
            solo_fee_bps: 0,
            payout_threshold_atomic: XMR / 10,
            payout_interval_ms: INTERVAL_MS,
            payout_payees_max: PAYEES_MAX,
            ..sample_settings()
        };
        let add = AddCoin {
            // As release 0.4.0 stored it.
            coin: Some(CoinDefinition { open_payouts_max: 8, ..coin().to_definition() }),
            settings: Some(settings.into()),
            reason: "test".into(),
        };
        for body in
            [finalize_at(version, 1), change_settings(sample_settings()), Body::AddCoin(add)]
        {
            let command = compose("test", ledger.now_ms(), body);
            let committed = ledger.memory.propose_now(command).unwrap();
            assert_eq!(committed.outcome, Outcome::Done);
        }
        Arc::new(ledger)
    }

    /// Returns the ledger that would result from restoring a backup of the current state.
    pub(super) fn restored(&self) -> Arc<Self> {
        let restored = Self {
            memory: Arc::new(MemoryCluster::with_state(self.memory.state())),
            now_ms: self.now_ms().into(),
        };
        restored.commit(Body::RecordRestore(RecordRestore {
            version: self.view(|view| view.finalized_version()).version,
            reason: "test".into(),
        }));
        Arc::new(restored)
    }

    pub(super) fn cluster(&self) -> Arc<dyn Cluster> {
        CoinCluster::wrap(self.memory.clone(), coin().params.id)
    }

    pub(super) fn commit(&self, body: Body) {
        assert_eq!(self.propose(body), Outcome::Done);
    }

    fn propose(&self, body: Body) -> Outcome {
        let command =
            Command { coin: coin().params.id.field(), ..compose("test", self.now_ms(), body) };
        self.memory.propose_now(command).unwrap().outcome
    }

    pub(super) fn view<T: Send>(
        &self,
        query: impl FnOnce(&LedgerView<'_>) -> Result<T, StateError> + Send,
    ) -> T {
        read(&*self.cluster(), |state| query(&LedgerView::new(state))).unwrap()
    }

    pub(super) fn open_payouts(&self) -> Vec<Payout> {
        self.view(|view| view.open_payouts())
    }

    /// Records a block found by a solo miner.
    pub(super) fn record(&self, hash: [u8; 32], height: u64, miner: &Address) {
        let share = Share {
            scheme: Scheme::Solo.into(),
            height,
            ..sample_share(miner.as_str(), 1_000, 10)
        };
        self.commit(record_block(hash, height, share));
    }

    /// Records a block shared equally by more miners than one command can credit, and returns the
    /// miners.
    pub(super) fn record_shared(&self, hash: [u8; 32], height: u64) -> Vec<String> {
        let miners = Vec::from_iter((0..=MINERS_PER_STEP).map(|number| format!("miner{number}")));
        let share = |miner: &String| sample_share(miner, 1, 1_000_000);
        let outcome = self.propose(credit_shares(1, miners[1..].iter().map(share).collect()));
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
        self.commit(record_block(hash, height, share(&miners[0])));
        miners
    }

    /// Credits a balance from the wallet's surplus.
    pub(super) fn credit(&self, miner: &Address, amount_atomic: u64) {
        self.commit(move_miner_funds(
            Account::Deposits,
            Account::Mature,
            miner.as_str(),
            amount_atomic,
        ));
    }

    pub(super) fn pause(&self, paused: bool) {
        self.commit(set_paused(paused, "test"));
    }

    pub(super) fn hold(&self, miner: &Address, is_held: bool) {
        self.commit(Body::HoldAddress(HoldAddress {
            miner: miner.to_string(),
            is_held,
            reason: "test".into(),
        }));
    }

    pub(super) fn change_settings(&self, change: impl FnOnce(&mut Settings)) {
        let mut settings = self.view(|view| view.settings()).unwrap();
        change(&mut settings);
        self.commit(change_settings(settings));
    }

    pub(super) fn begin_next_round(&self) {
        self.advance(INTERVAL_MS);
    }

    pub(super) fn advance(&self, ms: u64) {
        self.now_ms.fetch_add(ms, Relaxed);
    }

    /// Makes node 1 the leader of a new term and returns the term.
    pub(super) fn elect(&self) -> u64 {
        let leadership = self.memory.leadership();
        let term = leadership.term + 1;
        self.memory.set_leadership(Leadership { term, ..leadership });
        term
    }
}
