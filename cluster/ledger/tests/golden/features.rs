//! The parts of the golden log that each cover one small feature.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::*;
use raftpool_ledger::testing::*;
use raftpool_ledger::users::credential_hash;

/// A report, a jump that an operator accepts, and a manual price that is cleared.
/// Requires command version 8.
pub fn price() -> Vec<Body> {
    let set = |action: PriceAction, price_nano, set_at_ms| {
        Body::SetPrice(SetPrice {
            action: action.into(),
            price: Some(Price {
                currency: "USD".into(),
                price_nano,
                set_at_ms,
                expires_at_ms: set_at_ms + 1_800_000,
            }),
            reason: "golden".into(),
        })
    };
    vec![
        set(PriceAction::Report, 50_000_000, 1),
        set(PriceAction::Report, 90_000_000, 2),
        set(PriceAction::Accept, 90_000_000, 2),
        set(PriceAction::Override, 70_000_000, 3),
        set(PriceAction::Clear, 0, 0),
    ]
}

/// Fee recipients and withdrawals.
pub fn pool_fees() -> Vec<Body> {
    let reason = || "golden".to_owned();
    let fund = |from: Account, to: Account| {
        Body::MoveFunds(MoveFunds {
            from: from.into(),
            to: to.into(),
            amount_atomic: 100_000,
            reason: reason(),
            ..MoveFunds::default()
        })
    };
    vec![
        fund(Account::Deposits, Account::Reserve),
        fund(Account::Reserve, Account::FeesPps),
        Body::WithdrawFees(WithdrawFees {
            miner: "owner".into(),
            amount_atomic: 50_000,
            number: 1,
            reason: reason(),
        }),
        change_settings(Settings {
            fee_recipients_bps: [("owner".into(), 7_000), ("partner".into(), 3_000)].into(),
            ..sample_settings()
        }),
        Body::PayFeeRecipients(PayFeeRecipients {}),
    ]
}

/// Branding commands in the golden log.
pub fn branding() -> Vec<Body> {
    let link = BrandLink { label: "Support".into(), url: "mailto:help@acme.example".into() };
    vec![Body::SetBranding(SetBranding {
        reason: "golden".into(),
        name: Some("Acme Hash".into()),
        accent_colour: Some("#1d4ed8".into()),
        headline: Some("Mine with Acme".into()),
        announcement: Some("Maintenance on Friday".into()),
        links: Some(BrandLinks { items: vec![link] }),
        terms: Some("One.\nTwo.".into()),
        logo: Some(b"\x89PNG\r\n\x1a\n".to_vec()),
        headline_coin: 0,
    })]
}

/// Requires command version 12 and a second coin.
pub fn second_coin_headline() -> Body {
    Body::SetBranding(SetBranding {
        reason: "golden".into(),
        headline: Some("Mine Monero with Acme".into()),
        headline_coin: SAMPLE_COIN.field(),
        ..SetBranding::default()
    })
}

/// The start of the pool's history in its wallet.
/// Finalizes command version 12, which it requires.
pub fn wallet_history() -> Vec<Body> {
    vec![
        Body::FinalizeVersion(FinalizeVersion { version: 12, reason: "golden".into(), term: 1 }),
        Body::RecordWalletHistory(RecordWalletHistory {
            pool_address: sample_settings().pool_address,
            start: Some(WalletStart { topoheight: 70, nonce: 3 }),
            funding: Some(WalletFunding { tx_hash: vec![12; 32], topoheight: 60 }),
            rescanned_topoheight: 0,
        }),
    ]
}

/// A reported and recorded shortfall.
/// Finalizes command version 13, which it requires.
pub fn differences() -> Vec<Body> {
    let shortfall = Difference {
        kind: DifferenceKind::Shortfall.into(),
        amount_atomic: 7,
        ..Difference::default()
    };
    vec![
        Body::ReportDifferences(ReportDifferences {
            differences: vec![shortfall.clone()],
            term: 1,
        }),
        Body::RepairDifference(RepairDifference {
            difference: Some(shortfall),
            reason: "golden".into(),
        }),
    ]
}

/// A move to another wallet.
pub fn wallet_move() -> Vec<Body> {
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

/// A destination that the wallet signs for, its removal, and one that awaits a signature.
pub fn destinations() -> Vec<Body> {
    vec![
        log_in(110, CredentialKind::Session, "destination"),
        sample_destination("destination", "seller", Provider::Paypal, 8),
        sign_destination("seller", 8),
        Body::ChangeByOwner(ChangeByOwner {
            miner: "seller".into(),
            session_hash: credential_hash("destination").to_vec(),
            removes_destination: true,
            ..ChangeByOwner::default()
        }),
        log_in(110, CredentialKind::Session, "unsigned destination"),
        sample_destination("unsigned destination", "seller", Provider::Paypal, 9),
    ]
}

pub fn retired_worker() -> Vec<Body> {
    vec![
        Body::CreditShares(CreditShares {
            batch: Some(BatchId { node_id: 14, epoch: 1, sequence: 1 }),
            shares: Vec::new(),
            workers: vec![WorkerReport {
                miner: "seller".into(),
                worker: "old".into(),
                difficulty: 7,
                rejects: vec![RejectCount { reason: RejectReason::Stale.into(), count: 2 }],
            }],
        }),
        log_in(110, CredentialKind::Session, "retirement"),
        raftpool_ledger::testing::retire_worker("seller", &credential_hash("retirement"), "old"),
    ]
}

/// One settled and one unsettled refund.
pub fn refunds() -> Vec<Body> {
    vec![
        note_refund(1, 100),
        settle_refund(1, 100, Account::Unspecified),
        record_sale_result(1, SaleResult::Reversed),
    ]
}

/// A commission payee that is signed for and confirmed, and one that awaits a removed payee's consent.
/// Must run after the wallet move.
pub fn payees() -> Vec<Body> {
    let incentives = Incentives { referral_bps: 1_000, ..Incentives::default() };
    // Minutes pass between commands, so each sensitive change needs a new session.
    let log_in = |session| log_in(145, CredentialKind::Session, session);
    let choose = |session, payee: &str| {
        let code = "payeecode".into();
        let payee = payee.into();
        as_user(session, Change::SetReferrer(SetReferrer { code, payee }))
    };
    vec![
        change_settings(Settings {
            pool_address: "new pool".into(),
            incentives: Some(incentives.into()),
            ..sample_settings()
        }),
        register_user(145, "payees", "payees"),
        follow_address("payees", "a"),
        follow_address("payees", "b"),
        log_in("first payee"),
        choose("first payee", "a"),
        log_in("signed payee"),
        choose("signed payee", "b"),
        sign_payee(145, "a", "b"),
        manage_user(145, Action::ConfirmPayee("b".into())),
        log_in("removed payee"),
        as_user("removed payee", Change::UnfollowAddress("a".into())),
        log_in("unsigned payee"),
        choose("unsigned payee", "b"),
    ]
}

/// A funds move by an owner while two approvals are required.
/// Must run after the wallet move.
pub fn approvals() -> Vec<Body> {
    let deposit = MoveFunds {
        from: Account::Deposits.into(),
        to: Account::Bonus.into(),
        amount_atomic: 5,
        reason: "golden".into(),
        ..MoveFunds::default()
    };
    vec![
        change_settings(Settings {
            pool_address: "new pool".into(),
            payout_approval_above_atomic: Some(1),
            payout_two_approvals: true,
            ..sample_settings()
        }),
        log_in(2, CredentialKind::PanelSession, "moving"),
        as_operator("moving", Body::MoveFunds(deposit)),
    ]
}

/// A request to pay a balance below the threshold.
pub fn payout_request() -> Vec<Body> {
    vec![
        move_miner_funds(Account::Deposits, Account::Mature, "leaving", 5),
        request_payout("leaving"),
    ]
}

/// An owner's request to pay a balance.
pub fn owner_request(now_ms: u64) -> Vec<Body> {
    vec![
        finalize_at(18, 1),
        move_miner_funds(Account::Deposits, Account::Mature, "laptop", 900),
        open_owner_session("laptop", &[18; 32], now_ms + 3_000_000),
        request_own_payout("laptop", &[18; 32]),
    ]
}

pub fn cancelled_node_invitation() -> Body {
    Body::CancelNodeInvitation(CancelNodeInvitation { hash: vec![1; 32], reason: "golden".into() })
}

/// An invitation for a node, and its redemption.
pub fn node_invitations() -> Vec<Body> {
    vec![
        Body::InviteNode(InviteNode {
            hash: vec![1; 32],
            lifetime_ms: 3_600_000,
            replaces_node_id: 3,
            reason: "golden".into(),
            is_mining_only: false,
        }),
        Body::RedeemNodeInvitation(RedeemNodeInvitation {
            hash: vec![1; 32],
            claim: vec![2; 32],
            node_ids_up_to: 3,
            address: "node-4:5078".into(),
        }),
    ]
}

/// An invitation for a mining-only node, and the audit of a CA rotation.
pub fn trust_changes() -> Vec<Body> {
    vec![
        Body::InviteNode(InviteNode {
            hash: vec![3; 32],
            lifetime_ms: 3_600_000,
            replaces_node_id: 0,
            reason: "golden".into(),
            is_mining_only: true,
        }),
        Body::RecordTrustChange(RecordTrustChange {
            kind: record_trust_change::Kind::RotationFinished.into(),
            node_id: 2,
            authority_fingerprint: vec![4; 32],
            reason: "golden".into(),
        }),
    ]
}

/// A payout that the chain drops, and whose payee has not earned all of it.
pub fn replanned_payout() -> Vec<Body> {
    const ID: u64 = 8;
    let (miner, tx_hash) = ("replanned", vec![150; 32]);
    let spend = ExecutedSpend {
        nonce: 1_000,
        tx_hash: tx_hash.clone(),
        fee_atomic: 10,
        block_hash: vec![151; 32],
        payees: vec![PaidTo { address: miner.into(), amount_atomic: 990 }],
        ..ExecutedSpend::default()
    };
    let lost = Difference {
        kind: DifferenceKind::LostPayout.into(),
        hash: tx_hash,
        number: ID,
        ..Difference::default()
    };
    let debit = MoveFunds {
        from: Account::Mature.into(),
        to: Account::Deposits.into(),
        miner: miner.into(),
        amount_atomic: 400,
        reason: "golden".into(),
        allows_debt: true,
        number: 0,
    };
    vec![
        finalize_at(14, 1),
        move_miner_funds(Account::Deposits, Account::Mature, miner, 1_000),
        set_paused(true, "golden"),
        Body::ReconcilePayouts(ReconcilePayouts {
            spend: Some(spend),
            reason: "golden".into(),
            ..ReconcilePayouts::default()
        }),
        Body::RepairDifference(RepairDifference {
            difference: Some(lost),
            reason: "golden".into(),
        }),
        Body::MoveFunds(debit),
        set_paused(false, "golden"),
        Body::ReplanPayout(ReplanPayout { payout_id: ID, term: 1 }),
    ]
}

/// Two edits of a miner's settings, each of which keeps the other's field.
pub fn single_field_edits() -> Vec<Body> {
    let edit = |keeps_threshold: bool| {
        Body::SetMinerPreferences(raftpool_ledger::command::SetMinerPreferences {
            miner: "b".into(),
            reason: "golden".into(),
            keeps_threshold,
            keeps_scheme: !keeps_threshold,
            ..Default::default()
        })
    };
    vec![finalize_at(18, 1), edit(true), edit(false)]
}

/// Two pauses and a wallet move's hold, from log index `first`. The pauses end, and the hold stays.
pub fn named_stops(first: u64) -> Vec<Body> {
    let (reason, kind) = (|| "golden".to_owned(), StopKind::WalletMove.into());
    let finding = PausePayouts { paused: true, is_by_audit: true, ..PausePayouts::default() };
    let hold = HoldAddress { miner: "a".into(), is_held: true, reason: reason(), kind, hold_id: 0 };
    vec![
        Body::PausePayouts(PausePayouts { reason: reason(), ..finding }),
        set_paused(true, "golden"),
        set_paused(false, "golden"),
        raftpool_ledger::testing::end_pause(first),
        Body::HoldAddress(hold),
    ]
}

/// Two credits in the panel, of which the first is confirmed. Requires command version 20.
/// `first_index` is the log index of the first of these commands.
pub fn waiting_moves(first_index: u64) -> Vec<Body> {
    let credit = |session, amount_atomic| {
        let moved = move_miner_funds(Account::Deposits, Account::Mature, "waiting", amount_atomic);
        as_operator(session, moved)
    };
    vec![
        log_in(2, CredentialKind::PanelSession, "crediting"),
        credit("crediting", 5),
        log_in(2, CredentialKind::PanelSession, "crediting again"),
        credit("crediting again", 7),
        confirm_move(first_index + 1),
    ]
}
