//! The golden scenario: every kind of command, in an order in which all succeed.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::*;
use raftpool_ledger::testing::{
    add_coin, change_settings, close_coin, create_token, credit_shares, distribute_block,
    distribute_blocks, finalize_at, move_funds, record_block, require_token, revoke_token,
    sample_coin, sample_coin_settings, sample_settings, sample_share, settle_block,
};

use super::features;

pub fn scenario() -> Vec<Body> {
    let mut scenario = [
        work(),
        blocks(),
        payouts(),
        manual_payout_actions(),
        miner_controls(),
        reopened_block(),
        by_owner(),
        reconciled(),
        confirmed(),
        versions(),
        restore(),
        super::users::scenario(),
        super::incentives::scenario(),
    ]
    .concat();
    scenario.extend(super::corrections::scenario(scenario.len() as u64 + 1));
    scenario.extend([
        super::incentives::STEP,
        Body::FinalizeVersion(FinalizeVersion { version: 5, reason: reason(), term: 1 }),
        Body::RewindTime(RewindTime { time_ms: 86_400_000, reason: reason() }),
    ]);
    scenario.extend(super::users::version_6_scenario());
    scenario.extend(import());
    scenario.push(Body::FinalizeVersion(FinalizeVersion { version: 8, reason: reason(), term: 1 }));
    scenario.extend(super::users::invitations());
    scenario.extend(features::price());
    scenario.extend(operator_bans());
    scenario.extend(features::pool_fees());
    scenario.extend(features::branding());
    scenario.push(Body::FinalizeVersion(FinalizeVersion { version: 9, reason: reason(), term: 1 }));
    scenario.push(add_coin(sample_coin(), sample_coin_settings()));
    scenario.push(Body::FinalizeVersion(FinalizeVersion {
        version: 10,
        reason: reason(),
        term: 1,
    }));
    scenario.push(change_settings(Settings {
        history_days: 365,
        history_forever: true,
        ..sample_settings()
    }));
    scenario.extend(super::sales::scenario(&scenario));
    scenario.extend(features::wallet_history());
    scenario.extend(features::wallet_move());
    scenario.extend(features::destinations());
    scenario.extend(features::refunds());
    scenario.extend(features::payees());
    scenario.extend(features::approvals());
    scenario.push(features::second_coin_headline());
    scenario.extend(features::node_invitations());
    scenario.extend(job_terms());
    scenario.push(missing_blocks());
    scenario.extend(features::retired_worker());
    scenario.extend(features::differences());
    scenario.extend(features::payout_request());
    scenario.push(features::cancelled_node_invitation());
    scenario.extend(later_block());
    scenario.extend(features::replanned_payout());
    scenario.extend(features::trust_changes());
    scenario.extend(features::single_field_edits());
    scenario.extend(features::owner_request(super::sales::time_after(&scenario)));
    scenario.extend([finalize_at(19, 1), close_coin(true), close_coin(false), close_coin(true)]);
    scenario.extend([finalize_at(20, 1), close_coin(false), close_coin(true)]);
    scenario.extend(features::named_stops(scenario.len() as u64 + 1));
    scenario.extend(features::waiting_moves(scenario.len() as u64 + 1));
    scenario.push(identified_move());
    scenario.extend(super::users::lost_passkey());
    scenario
}

/// The command that is recorded with an operation ID.
pub fn identified_move() -> Body {
    move_funds(Account::Deposits, Account::Reserve, 2_021)
}

fn job_terms() -> Vec<Body> {
    let rates = ShareRates {
        fee_bps: 250,
        donation_bps: 10,
        network_fees_atomic: 5,
        fallback_from: Scheme::Fpps.into(),
    };
    let share = Share { rates: Some(rates), ..share("a", Scheme::Pplns, 10) };
    vec![
        Body::FinalizeVersion(FinalizeVersion { version: 13, reason: reason(), term: 1 }),
        record_block([130; 32], 130, share),
        settle_block([130; 32], 10_007, 130),
    ]
}

/// A block in a later hour, which moves the earlier earnings out of the miners' records.
fn later_block() -> Vec<Body> {
    let mut commands = vec![distribute_blocks(0); 18];
    commands.push(record_block([140; 32], 140, share("a", Scheme::Pplns, 10)));
    commands.push(settle_block([140; 32], 10_009, 140));
    commands
}

fn missing_blocks() -> Body {
    Body::CreditShares(CreditShares {
        batch: Some(BatchId { node_id: 13, epoch: 1, sequence: 1 }),
        shares: vec![share("a", Scheme::Solo, 1_000_000); 40],
        workers: Vec::new(),
    })
}

fn operator_bans() -> Vec<Body> {
    let ban = |miner: &str, worker: &str, network: &str| {
        Body::ImposeBan(ImposeBan {
            miner: miner.into(),
            worker: worker.into(),
            network: network.into(),
            reason: reason(),
            until_ms: 300 * 86_400_000,
        })
    };
    vec![
        ban("b", "w", ""),
        ban("b", "", ""),
        ban("", "", "2001:db8::/48"),
        Body::LiftBroadBan(LiftBroadBan {
            miner: "b".into(),
            network: String::new(),
            reason: reason(),
        }),
    ]
}

fn import() -> Vec<Body> {
    let import = |miners: &[&str], is_undo| {
        let balances = miners.iter().map(|miner| OpeningBalance {
            miner: (*miner).to_owned(),
            amount_atomic: 700,
            threshold_atomic: 1_000_000_000,
        });
        Body::ImportBalances(ImportBalances {
            balances: balances.collect(),
            reason: reason(),
            is_undo,
        })
    };
    let finalize = Body::FinalizeVersion(FinalizeVersion { version: 7, reason: reason(), term: 1 });
    vec![finalize, import(&["b", "new"], false), import(&["b"], true)]
}

fn reason() -> String {
    "golden".to_owned()
}

fn hash(byte: u8) -> Vec<u8> {
    vec![byte; 32]
}

pub fn settings() -> Settings {
    Settings {
        pps_offered: true,
        fpps_offered: true,
        donation_bps: 500,
        payout_daily_limit_atomic: 1_000_000,
        payout_approval_above_atomic: Some(1_000),
        ..sample_settings()
    }
}

pub fn share(miner: &str, scheme: Scheme, difficulty: u64) -> Share {
    Share {
        scheme: scheme.into(),
        expected_reward_atomic: 10_000,
        ..sample_share(miner, difficulty, 100)
    }
}

/// A block that an operator confirms.
fn confirmed() -> Vec<Body> {
    vec![
        record_block([9; 32], 50, share("c", Scheme::Solo, 10)),
        Body::SettleBlock(SettleBlock {
            hash: hash(9),
            amount_atomic: 20_000,
            topoheight: 60,
            reason: reason(),
        }),
    ]
}

fn work() -> Vec<Body> {
    let sample = PublishNetworkSample {
        first_topoheight: 11,
        last_topoheight: 20,
        blocks: 10,
        fees_atomic: 4_000,
        rewards_atomic: 90_000,
        fees_max_atomic: 900,
        unreadable_blocks: 0,
    };
    let report = WorkerReport {
        miner: "a".into(),
        worker: "w".into(),
        difficulty: 77,
        rejects: vec![RejectCount { reason: RejectReason::Stale.into(), count: 3 }],
    };
    let shares = vec![
        sample_share("a", 40, 100),
        share("b", Scheme::Pps, 10),
        share("b", Scheme::Fpps, 10),
        share("c", Scheme::Solo, 5),
    ];
    let batch = match credit_shares(1, shares) {
        Body::CreditShares(batch) => {
            Body::CreditShares(CreditShares { workers: vec![report], ..batch })
        }
        other => other,
    };
    vec![
        change_settings(settings()),
        Body::PublishNetworkSample(sample),
        move_funds(Account::Deposits, Account::Reserve, 500_000),
        batch,
    ]
}

fn blocks() -> Vec<Body> {
    vec![
        record_block([1; 32], 3, share("a", Scheme::Pplns, 10)),
        record_block([2; 32], 4, share("c", Scheme::Solo, 10)),
        record_block([3; 32], 5, share("b", Scheme::Pps, 10)),
        record_block([4; 32], 6, share("b", Scheme::Pplns, 10)),
        settle_block([1; 32], 10_007, 31),
        distribute_block([1; 32]),
        settle_block([2; 32], 10_007, 32),
        settle_block([3; 32], 10_007, 33),
        Body::OrphanBlock(OrphanBlock {
            hash: hash(4),
            reason: reason(),
            keeps_weights: false,
            is_manual: false,
        }),
        Body::ReportBlock(ReportBlock {
            hash: hash(5),
            height: 7,
            topoheight: 34,
            amount_atomic: 9_999,
        }),
        Body::AcknowledgeBlock(AcknowledgeBlock { hash: hash(5), reason: reason() }),
    ]
}

fn reserve(payout_id: u64, debit_atomic: u64) -> Body {
    Body::ReservePayout(ReservePayout {
        payout_id,
        nonce: 6 + payout_id,
        payees: vec![Payee {
            address: "a".into(),
            debit_atomic,
            transfer_atomic: debit_atomic - 20,
        }],
        term: 1,
        ..ReservePayout::default()
    })
}

fn sign(payout_id: u64, byte: u8) -> Body {
    Body::SignPayout(SignPayout {
        payout_id,
        tx_hash: hash(byte),
        tx: vec![byte; 3],
        fee_atomic: 7,
        reference_topoheight: 9,
        term: 1,
        coin_data: Vec::new(),
    })
}

fn pause(paused: bool) -> Body {
    Body::PausePayouts(PausePayouts { paused, reason: reason(), ..PausePayouts::default() })
}

fn payouts() -> Vec<Body> {
    vec![
        reserve(1, 2_000),
        Body::ApprovePayout(ApprovePayout { payout_id: 1, reason: reason() }),
        sign(1, 8),
        Body::ConfirmPayout(ConfirmPayout {
            payout_id: 1,
            tx_hash: hash(8),
            block_hash: hash(9),
            topoheight: 40,
        }),
        reserve(2, 500),
        Body::ReleasePayout(ReleasePayout {
            is_manual: false,
            payout_id: 2,
            reason: reason(),
            term: 1,
        }),
    ]
}

fn manual_payout_actions() -> Vec<Body> {
    let pool_pays_fee = Settings { network_fee_payer: NetworkFeePayer::Pool.into(), ..settings() };
    vec![
        reserve(3, 600),
        Body::RejectPayout(RejectPayout { payout_id: 3, reason: reason() }),
        pause(false),
        reserve(4, 700),
        sign(4, 10),
        pause(true),
        Body::AbandonPayout(AbandonPayout { payout_id: 4, reason: reason(), keeps_nonce: false }),
        pause(false),
        change_settings(pool_pays_fee),
        Body::ReservePayout(ReservePayout {
            payout_id: 5,
            nonce: 12,
            payees: vec![Payee { address: "a".into(), debit_atomic: 800, transfer_atomic: 800 }],
            pool_fee_budget_atomic: 30,
            term: 1,
            ..ReservePayout::default()
        }),
    ]
}

fn miner_controls() -> Vec<Body> {
    let ban = |miner: &str| {
        Body::BanWorker(BanWorker {
            miner: miner.into(),
            worker: "w".into(),
            reason: reason(),
            until_ms: 90_000_000,
            is_password_name: false,
        })
    };
    vec![
        Body::HoldAddress(HoldAddress {
            miner: "c".into(),
            is_held: true,
            reason: reason(),
            ..HoldAddress::default()
        }),
        Body::SetMinerPreferences(SetMinerPreferences {
            miner: "b".into(),
            payout_threshold_atomic: 1_500,
            scheme: Scheme::Fpps.into(),
            reason: reason(),
            ..SetMinerPreferences::default()
        }),
        create_token("a", "rpt_golden"),
        create_token("a", "rpt_other"),
        require_token("a", true),
        revoke_token("a", "rpt_other"),
        ban("a"),
        ban("b"),
        Body::LiftBan(LiftBan { miner: "b".into(), worker: "w".into(), reason: reason() }),
    ]
}

fn by_owner() -> Vec<Body> {
    let session = |byte: u8, challenge: u8| OpenOwnerSession {
        miner: "b".into(),
        session_hash: vec![byte; 32],
        challenge: vec![challenge; 16],
        expires_at_ms: 12_000_000,
    };
    let change = |change| {
        Body::ChangeByOwner(ChangeByOwner {
            miner: "b".into(),
            session_hash: vec![1; 32],
            ..change
        })
    };
    vec![
        Body::OpenOwnerSession(session(1, 1)),
        Body::OpenOwnerSession(session(2, 2)),
        change(ChangeByOwner {
            payout_threshold_atomic: Some(1_500),
            scheme: Some(Scheme::Solo.into()),
            is_hidden: Some(true),
            is_token_required: Some(false),
            label: Some(WorkerLabel { worker: "w".into(), label: "Cellar, left".into() }),
            ..ChangeByOwner::default()
        }),
        change(ChangeByOwner {
            token: Some(Box::new(CreateToken {
                miner: "b".into(),
                token_hash: vec![9; 32],
                ..CreateToken::default()
            })),
            ..ChangeByOwner::default()
        }),
        change(ChangeByOwner { revoked_token_id: vec![9; 8], ..ChangeByOwner::default() }),
        Body::CloseOwnerSession(CloseOwnerSession { miner: "b".into(), session_hash: vec![1; 32] }),
    ]
}

/// A restore from a backup, followed by an owner signing in again.
fn restore() -> Vec<Body> {
    vec![
        Body::RecordRestore(RecordRestore {
            version: 3,
            reason: reason(),
            ..RecordRestore::default()
        }),
        Body::OpenOwnerSession(OpenOwnerSession {
            miner: "b".into(),
            session_hash: vec![3; 32],
            challenge: vec![3; 16],
            expires_at_ms: 14_000_000,
        }),
        Body::ChangeByOwner(ChangeByOwner {
            miner: "b".into(),
            session_hash: vec![3; 32],
            is_hidden: Some(false),
            ..ChangeByOwner::default()
        }),
    ]
}

fn versions() -> Vec<Body> {
    vec![Body::FinalizeVersion(FinalizeVersion { version: 2, reason: reason(), term: 1 })]
}

fn reopened_block() -> Vec<Body> {
    let orphan = |byte| {
        Body::OrphanBlock(OrphanBlock {
            hash: hash(byte),
            reason: reason(),
            keeps_weights: true,
            is_manual: false,
        })
    };
    vec![
        record_block([6; 32], 8, share("a", Scheme::Pplns, 10)),
        record_block([7; 32], 9, share("a", Scheme::Pplns, 10)),
        orphan(6),
        orphan(7),
        Body::ReopenBlock(ReopenBlock { hash: hash(6), reason: reason() }),
        settle_block([6; 32], 10_007, 35),
    ]
}

fn reconciled() -> Vec<Body> {
    let pause_until_reconciled = Body::PausePayouts(PausePayouts {
        paused: true,
        reason: reason(),
        until_reconciled: true,
        ..PausePayouts::default()
    });
    vec![
        pause_until_reconciled,
        Body::ReconcilePayouts(ReconcilePayouts {
            spend: Some(ExecutedSpend {
                nonce: 12,
                tx_hash: hash(11),
                fee_atomic: 25,
                block_hash: hash(12),
                topoheight: 50,
                payees: vec![PaidTo { address: "a".into(), amount_atomic: 790 }],
                ..ExecutedSpend::default()
            }),
            is_complete: true,
            stable_height: 0,
            reason: reason(),
        }),
        pause(false),
    ]
}
