//! Commands that populate a test's ledger.

use std::sync::atomic::Ordering;

use raftpool_ledger::command::{
    BatchId, ChangeSettings, ConfirmPayout, CreditShares, Payee, RecordBlock, RejectCount,
    RejectReason, ReservePayout, Scheme, SecondFactorRule, Settings, SettleBlock, Share,
    SignPayout, WorkerReport, command::Body,
};
use raftpool_ledger::testing::orphan_block;

use super::{ALICE, NETWORK_DIFFICULTY, NOW_MS, TestPool};

impl TestPool {
    pub fn set_up(&self) -> anyhow::Result<()> {
        let settings = Settings {
            network: "devnet".into(),
            pool_address: "xet:pool".into(),
            pplns_fee_bps: 100,
            solo_fee_bps: 50,
            pplns_window_milli: 2000,
            pplns_offered: true,
            solo_offered: true,
            default_scheme: Scheme::Pplns as i32,
            payout_threshold_atomic: 50_000,
            payout_interval_ms: 60_000,
            payout_payees_max: 255,
            operator_second_factor: SecondFactorRule::Optional.into(),
            ..Settings::default()
        };
        let reason = "first settings".into();
        self.propose(Body::ChangeSettings(ChangeSettings {
            replaces: None,
            settings: Some(settings),
            reason,
        }))?;
        Ok(())
    }

    pub fn credit(&self, miner: &str, worker: &str, difficulty: u64) -> anyhow::Result<()> {
        let workers = vec![WorkerReport {
            miner: miner.into(),
            worker: worker.into(),
            difficulty: 64,
            rejects: vec![],
        }];
        let shares = vec![share(miner, worker, difficulty)];
        self.propose(Body::CreditShares(CreditShares { batch: self.batch(), shares, workers }))?;
        Ok(())
    }

    /// Credits one share to each of `workers` new workers.
    pub fn credit_farm(&self, miner: &str, workers: u64) -> anyhow::Result<()> {
        let shares = (0..workers).map(|number| share(miner, &format!("farm{number}"), 1)).collect();
        let batch = CreditShares { batch: self.batch(), shares, workers: Vec::new() };
        self.propose(Body::CreditShares(batch)).map(drop)
    }

    pub fn reject(
        &self,
        miner: &str,
        worker: &str,
        reason: RejectReason,
        count: u64,
    ) -> anyhow::Result<()> {
        let workers = vec![WorkerReport {
            miner: miner.into(),
            worker: worker.into(),
            difficulty: 0,
            rejects: vec![RejectCount { reason: reason as i32, count }],
        }];
        let batch = self.batch();
        self.propose(Body::CreditShares(CreditShares { batch, shares: vec![], workers }))?;
        Ok(())
    }

    pub fn record_block(&self, number: u8) -> anyhow::Result<()> {
        self.record_late_block(number, 0)
    }

    pub fn record_late_block(&self, number: u8, heights_late: u32) -> anyhow::Result<()> {
        self.propose(Body::RecordBlock(RecordBlock {
            hash: vec![number; 32],
            height: 100 + u64::from(number),
            share: Some(share(ALICE, "garage", 100)),
            heights_late,
            node_id: 1,
        }))?;
        Ok(())
    }

    /// Records a block with an expected reward, so that it appears in the journal.
    pub fn record_block_worth(&self, number: u8, expected_atomic: u64) -> anyhow::Result<()> {
        let mut found = share(ALICE, "garage", 100);
        found.expected_reward_atomic = expected_atomic;
        self.propose(Body::RecordBlock(RecordBlock {
            hash: vec![number; 32],
            height: 100 + u64::from(number),
            share: Some(found),
            heights_late: 0,
            node_id: 1,
        }))?;
        Ok(())
    }

    pub fn settle_block(&self, number: u8, amount_atomic: u64) -> anyhow::Result<()> {
        let (hash, topoheight) = (vec![number; 32], 200 + u64::from(number));
        self.propose(Body::SettleBlock(SettleBlock {
            hash,
            amount_atomic,
            topoheight,
            ..SettleBlock::default()
        }))?;
        Ok(())
    }

    pub fn orphan_block(&self, number: u8) -> anyhow::Result<()> {
        let reason = "not in the stable chain";
        self.propose(orphan_block([number; 32], reason))?;
        Ok(())
    }

    /// Reserves a payout. Each debit includes 1,000 atomic units for the network fee.
    pub fn reserve(&self, payout_id: u64, debits: &[(&str, u64)]) -> anyhow::Result<()> {
        let payees = debits.iter().map(|(address, debit_atomic)| Payee {
            address: (*address).into(),
            debit_atomic: *debit_atomic,
            transfer_atomic: debit_atomic - 1_000,
        });
        self.propose(Body::ReservePayout(ReservePayout {
            payout_id,
            nonce: payout_id + 10,
            payees: payees.collect(),
            term: 1,
            ..ReservePayout::default()
        }))?;
        Ok(())
    }

    /// Reserves and signs a payout. Each debit includes 1,000 atomic units for the network fee.
    pub fn pay(&self, payout_id: u64, debits: &[(&str, u64)]) -> anyhow::Result<()> {
        self.reserve(payout_id, debits)?;
        self.propose(Body::SignPayout(SignPayout {
            payout_id,
            tx_hash: tx_hash(payout_id)?,
            tx: b"signed bytes".to_vec(),
            fee_atomic: 800,
            reference_topoheight: 300,
            term: 1,
            coin_data: Vec::new(),
        }))?;
        Ok(())
    }

    pub fn confirm(&self, payout_id: u64) -> anyhow::Result<()> {
        self.propose(Body::ConfirmPayout(ConfirmPayout {
            payout_id,
            tx_hash: tx_hash(payout_id)?,
            block_hash: vec![0xbb; 32],
            topoheight: 301,
        }))?;
        Ok(())
    }

    fn batch(&self) -> Option<BatchId> {
        let sequence = self.sequence.fetch_add(1, Ordering::Relaxed) + 1;
        Some(BatchId { node_id: 1, epoch: 1, sequence })
    }
}

fn tx_hash(payout_id: u64) -> anyhow::Result<Vec<u8>> {
    Ok(vec![0xa0 + u8::try_from(payout_id)?; 32])
}

fn share(miner: &str, worker: &str, difficulty: u64) -> Share {
    Share {
        miner: miner.into(),
        worker: worker.into(),
        scheme: Scheme::Pplns as i32,
        difficulty,
        network_difficulty: NETWORK_DIFFICULTY.to_be_bytes()[6..].to_vec(),
        height: 100,
        received_at_ms: NOW_MS,
        expected_reward_atomic: 0,
        listener_scheme: 0,
        rates: None,
        name_source: 0,
        referral_code: String::new(),
    }
}
