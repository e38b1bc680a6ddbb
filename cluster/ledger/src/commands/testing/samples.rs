//! Sample commands for tests, which override only the fields that they exercise.

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{
    Account, BanWorker, BatchId, ChangeSettings, ConfirmMove, CreateToken, CreditShares,
    DistributeBlock, DistributeBlocks, HoldAddress, ImportBalances, MoveFunds, OpeningBalance,
    OrphanBlock, RecordBlock, ReportBlock, RequireToken, ReverseMove, RevokeToken, Scheme,
    Settings, SettleBlock, Share,
};

use crate::mining::tokens::{token_hash, token_id};

/// Returns settings for a devnet pool: PPLNS at 1% over two blocks, and solo at 0.5%.
pub fn sample_settings() -> Settings {
    Settings {
        network: "devnet".into(),
        pool_address: "pool".into(),
        pplns_fee_bps: 100,
        solo_fee_bps: 50,
        pplns_window_milli: 2_000,
        pplns_offered: true,
        solo_offered: true,
        default_scheme: Scheme::Pplns.into(),
        payout_threshold_atomic: 1_000,
        payout_interval_ms: 60_000,
        payout_payees_max: 255,
        pps_fee_bps: 200,
        fpps_fee_bps: 300,
        reserve_ruin_per_million: 1_000,
        ..Settings::default()
    }
}

/// Returns a share from the miner's worker `w`.
pub fn sample_share(miner: &str, difficulty: u64, network_difficulty: u64) -> Share {
    Share {
        miner: miner.into(),
        worker: "w".into(),
        scheme: Scheme::Unspecified.into(),
        difficulty,
        network_difficulty: network_difficulty.to_be_bytes().to_vec(),
        height: 1,
        received_at_ms: 0,
        expected_reward_atomic: 0,
        listener_scheme: 0,
        rates: None,
        name_source: 0,
        referral_code: String::new(),
    }
}

pub fn change_settings(settings: Settings) -> Body {
    Body::ChangeSettings(ChangeSettings {
        replaces: None,
        settings: Some(settings),
        reason: "test".into(),
    })
}

/// Credits a batch from node 1 in epoch 1.
pub fn credit_shares(sequence: u64, shares: Vec<Share>) -> Body {
    let batch = Some(BatchId { node_id: 1, epoch: 1, sequence });
    Body::CreditShares(CreditShares { batch, shares, workers: Vec::new() })
}

pub fn record_block(hash: [u8; 32], height: u64, share: Share) -> Body {
    let hash = hash.to_vec();
    Body::RecordBlock(RecordBlock { hash, height, share: Some(share), ..RecordBlock::default() })
}

pub fn settle_block(hash: [u8; 32], amount_atomic: u64, topoheight: u64) -> Body {
    Body::SettleBlock(SettleBlock {
        hash: hash.to_vec(),
        amount_atomic,
        topoheight,
        ..SettleBlock::default()
    })
}

/// Runs the next step of distributing a settled block.
pub fn distribute_block(hash: [u8; 32]) -> Body {
    Body::DistributeBlock(DistributeBlock { hash: hash.to_vec() })
}

/// Distributes the next part of the oldest settled blocks.
pub fn distribute_blocks(blocks_max: u32) -> Body {
    Body::DistributeBlocks(DistributeBlocks { blocks_max })
}

/// Orphans a block as the settler does, keeping its weights.
pub fn orphan_block(hash: [u8; 32], reason: &str) -> Body {
    let hash = hash.to_vec();
    let reason = reason.into();
    Body::OrphanBlock(OrphanBlock { hash, reason, keeps_weights: true, is_manual: false })
}

/// Orphans a block as an operator does.
pub fn discard_block(hash: [u8; 32], reason: &str) -> Body {
    let hash = hash.to_vec();
    let reason = reason.into();
    Body::OrphanBlock(OrphanBlock { hash, reason, keeps_weights: true, is_manual: true })
}

/// Reports a stray block, which pays the pool but is not in the ledger.
pub fn report_block(hash: [u8; 32], height: u64, topoheight: u64, amount_atomic: u64) -> Body {
    Body::ReportBlock(ReportBlock { hash: hash.to_vec(), height, topoheight, amount_atomic })
}

/// Moves funds between two pool accounts.
pub fn move_funds(from: Account, to: Account, amount_atomic: u64) -> Body {
    move_miner_funds(from, to, "", amount_atomic)
}

/// Moves funds to or from a miner's account, without allowing a debt.
pub fn move_miner_funds(from: Account, to: Account, miner: &str, amount_atomic: u64) -> Body {
    Body::MoveFunds(MoveFunds {
        allows_debt: false,
        number: 0,
        from: from.into(),
        to: to.into(),
        miner: miner.into(),
        amount_atomic,
        reason: "test".into(),
    })
}

/// Imports one miner's balance from another pool.
pub fn import_balance(miner: &str, amount_atomic: u64) -> Body {
    let balances = vec![OpeningBalance { miner: miner.into(), amount_atomic, threshold_atomic: 0 }];
    Body::ImportBalances(ImportBalances { balances, reason: "test".into(), is_undo: false })
}

pub fn ban_worker(miner: &str, worker: &str, reason: &str, until_ms: u64) -> Body {
    let miner = miner.into();
    let worker = worker.into();
    let reason = reason.into();
    Body::BanWorker(BanWorker { miner, worker, reason, until_ms, is_password_name: false })
}

/// Creates a token for an address that is valid for any worker and never expires.
pub fn create_token(miner: &str, token: &str) -> Body {
    Body::CreateToken(CreateToken {
        miner: miner.into(),
        token_hash: token_hash(token).to_vec(),
        label: "test".into(),
        reason: "test".into(),
        ..CreateToken::default()
    })
}

pub fn revoke_token(miner: &str, token: &str) -> Body {
    Body::RevokeToken(RevokeToken {
        miner: miner.into(),
        token_id: token_id(&token_hash(token)).to_vec(),
        reason: "test".into(),
    })
}

/// Sets whether an address requires a token.
pub fn require_token(miner: &str, is_required: bool) -> Body {
    Body::RequireToken(RequireToken { miner: miner.into(), is_required, reason: "test".into() })
}

pub fn prefer_scheme(miner: &str, scheme: Scheme) -> Body {
    Body::SetMinerPreferences(raftpool_proto::command::SetMinerPreferences {
        miner: miner.into(),
        payout_threshold_atomic: 0,
        scheme: scheme.into(),
        reason: "test".into(),
        ..raftpool_proto::command::SetMinerPreferences::default()
    })
}

/// Debits a miner even if that creates debt.
pub fn debit_with_debt(miner: &str, to: Account, amount_atomic: u64) -> Body {
    Body::MoveFunds(MoveFunds {
        from: Account::Mature.into(),
        to: to.into(),
        miner: miner.into(),
        amount_atomic,
        reason: "test".into(),
        allows_debt: true,
        number: 0,
    })
}

/// Reverses the move at a log index.
pub fn reverse_move(index: u64) -> Body {
    Body::ReverseMove(ReverseMove { index, reason: "test".into() })
}

/// Ends the wait of the change at a log index.
pub fn confirm_move(index: u64) -> Body {
    Body::ConfirmMove(ConfirmMove { index, reason: "test".into() })
}

/// Places or lifts a hold.
pub fn hold_address(miner: &str, is_held: bool) -> Body {
    Body::HoldAddress(HoldAddress {
        miner: miner.into(),
        is_held,
        reason: "test".into(),
        ..HoldAddress::default()
    })
}

/// Lifts the hold with this ID, whoever placed it.
pub fn lift_hold(miner: &str, hold_id: u64) -> Body {
    Body::HoldAddress(HoldAddress {
        miner: miner.into(),
        hold_id,
        reason: "test".into(),
        ..HoldAddress::default()
    })
}
