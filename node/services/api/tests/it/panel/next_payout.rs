//! An operator's view of a miner's funds and next payout.

use anyhow::{Context, Result};
use raftpool_alarms::{AlarmKind, Effect};
use raftpool_api::cluster::types::ClusterStatus;
use raftpool_health::{NodeHealth, evaluate};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, HoldAddress, MoveFunds, NetworkFeePayer, PausePayouts, Payee, ReservePayout, Settings,
};
use raftpool_ledger::testing::{change_settings, finalize_version, request_payout};
use raftpool_ledger::view::LedgerView;
use raftpool_testkit::TestClock;
use serde_json::Value;

use super::health::{cluster, with_fault};
use crate::gateways::{CAROL, offer_gateways, seller};
use crate::socket::{AdminSocket, admin_deps};
use crate::support::{ALICE, BOB, NOW_MS, TestControl, TestPool};

/// Returns the status of a cluster whose leader, node 3, has this report.
async fn led_by(report: NodeHealth) -> ClusterStatus {
    let mut status = ClusterStatus { leader_id: Some(3), ..cluster(report).await };
    evaluate(&mut status, None, NOW_MS);
    status
}

async fn funds(pool: &TestPool, miner: &str, status: ClusterStatus) -> Result<Value> {
    let control = TestControl { status: Some(status), ..TestControl::default() };
    let socket = AdminSocket::with_control(admin_deps(&pool.cluster), control).await?;
    Ok(socket.get(&format!("/admin/v1/miners/{miner}")).await?["funds"].take())
}

/// Checks the next payout in a healthy cluster.
async fn expect(pool: &TestPool, miner: &str, state: &str, text: &str) -> Result<()> {
    let next = funds(pool, miner, led_by(NodeHealth::default()).await).await?["next_payout"].take();
    assert_eq!(next["state"], state, "{next}");
    assert!(next["text"].as_str().context("text")?.contains(text), "{next}");
    Ok(())
}

fn change(pool: &TestPool, change: impl FnOnce(&mut Settings)) -> Result<()> {
    let mut settings = LedgerView::new(&pool.cluster.state()).settings()?.context("settings")?;
    change(&mut settings);
    pool.propose(change_settings(settings)).map(drop)
}

#[tokio::test]
async fn operator_sees_the_figures_and_payouts_that_the_miner_sees() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.record_block_worth(6, 1_000_000)?;
    let funds = funds(&pool, ALICE, led_by(NodeHealth::default()).await).await?;
    let public = pool.json(&format!("/api/v1/miners/{ALICE}")).await?;
    for (name, public_name) in [
        ("confirming_atomic", "immature_atomic"),
        ("ready_atomic", "balance_atomic"),
        ("sending_atomic", "in_flight_atomic"),
        ("total_paid_atomic", "paid_atomic"),
    ] {
        assert!(funds[name] == public[public_name] && funds[name] != "0", "{name}: {funds}");
    }
    let payouts = pool.json(&format!("/api/v1/miners/{ALICE}/payouts")).await?;
    assert_eq!(funds["recent_payouts"], payouts["items"]);
    Ok(())
}

#[tokio::test]
async fn balance_at_its_threshold_waits_for_the_network_fee_unless_the_pool_pays_that() -> Result<()>
{
    let pool = TestPool::filled().await?;
    pool.confirm(2)?;
    let path = format!("/api/v1/miners/{BOB}");
    let balance_atomic =
        pool.json(&path).await?["balance_atomic"].as_str().context("balance")?.parse()?;
    change(&pool, |it| it.payout_threshold_atomic = balance_atomic)?;
    expect(&pool, BOB, "below_threshold", "its part of the network fee").await?;
    // Payout 2 has debited 100,000 and transferred 99,000.
    assert_eq!(pool.json(&path).await?["fee_margin_atomic"], "1000");
    change(&pool, |it| it.set_network_fee_payer(NetworkFeePayer::Pool))?;
    expect(&pool, BOB, "scheduled", "is ready").await
}

#[tokio::test]
async fn payout_without_a_fee_does_not_promise_that_the_next_is_free() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.confirm(2)?;
    change(&pool, |it| it.payout_threshold_atomic = 90_000)?;
    let payee = Payee { address: ALICE.into(), debit_atomic: 100_000, transfer_atomic: 100_000 };
    pool.propose(Body::ReservePayout(ReservePayout {
        payout_id: 3,
        nonce: 13,
        payees: vec![payee],
        term: 1,
        ..ReservePayout::default()
    }))?;
    assert_eq!(pool.json(&format!("/api/v1/miners/{BOB}")).await?["fee_margin_atomic"], "10000");
    Ok(())
}

#[tokio::test]
async fn balance_is_paid_in_parts_once_the_days_total_exceeds_half_of_the_limit() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.confirm(2)?;
    let miner = pool.json(&format!("/api/v1/miners/{BOB}")).await?;
    let balance_atomic: u64 = miner["balance_atomic"].as_str().context("balance")?.parse()?;
    // Payout 1 has debited 300,000 today.
    change(&pool, |it| it.payout_daily_limit_atomic = 2 * (balance_atomic + 300_000))?;
    expect(&pool, BOB, "scheduled", "is ready for the next payout").await?;
    change(&pool, |it| it.payout_daily_limit_atomic -= 2)?;
    expect(&pool, BOB, "daily_limit", "is paid in parts").await
}

#[tokio::test]
async fn next_payout_follows_the_ledger() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.propose(finalize_version(1))?;
    expect(&pool, ALICE, "sending", "Payout 2 of 0.00099 XEL is being sent.").await?;
    pool.confirm(2)?;
    expect(&pool, BOB, "scheduled", "is ready for the next payout in 1 minute.").await?;
    change(&pool, |it| it.payout_daily_limit_atomic = 840_000)?;
    expect(&pool, BOB, "daily_limit", "daily limit of 0.0084 XEL").await?;
    let public = format!("/api/v1/miners/{BOB}");
    assert_eq!(pool.json(&public).await?["waits_for_daily_limit"], true);
    change(&pool, |it| it.payout_daily_limit_atomic = 1_000_000)?;
    expect(&pool, BOB, "daily_limit", "is paid in parts").await?;
    change(&pool, |it| it.payout_daily_limit_atomic = 0)?;
    assert_eq!(pool.json(&public).await?["waits_for_daily_limit"], false);
    change(&pool, |it| it.payout_approval_above_atomic = Some(0))?;
    pool.reserve(3, &[(ALICE, 100_000)])?;
    expect(&pool, ALICE, "approval", "waiting for an operator's approval").await?;
    change(&pool, |it| it.payout_threshold_atomic = 100_000_000)?;
    expect(&pool, BOB, "below_threshold", "minimum payout of 1 XEL.").await?;
    pool.propose(request_payout(BOB))?;
    expect(&pool, BOB, "scheduled", "is ready").await?;
    pool.propose(Body::MoveFunds(MoveFunds {
        from: Account::Mature.into(),
        to: Account::FeesPplns.into(),
        miner: BOB.into(),
        amount_atomic: 800_000,
        reason: "a correction".into(),
        allows_debt: true,
        number: 0,
    }))?;
    expect(&pool, BOB, "debt", "must repay a debt of 0.002").await?;
    let pause = PausePayouts { paused: true, reason: "a check".into(), ..PausePayouts::default() };
    pool.propose(Body::PausePayouts(pause))?;
    expect(&pool, BOB, "paused", "All payouts are paused: a check.").await?;
    let hold = HoldAddress {
        miner: BOB.into(),
        is_held: true,
        reason: "a theft".into(),
        ..HoldAddress::default()
    };
    pool.propose(Body::HoldAddress(hold))?;
    expect(&pool, BOB, "held", "on hold: a theft.").await
}

#[tokio::test]
async fn every_alarm_that_delays_payouts_is_named_and_harmless_ones_are_not() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.confirm(2)?;
    let state =
        async |status| anyhow::Ok(funds(&pool, BOB, status).await?["next_payout"]["state"].take());
    for kind in AlarmKind::ALL.iter().filter(|kind| kind.effect() == Effect::DelaysPayouts) {
        assert_eq!(state(led_by(with_fault(kind.as_str())).await).await?, "delayed", "{kind}");
    }
    for kind in ["disk_low", "stray_blocks", "payee_quarantined", "wallet_unusable"] {
        assert_eq!(state(led_by(with_fault(kind)).await).await?, "scheduled", "{kind}");
    }
    // Another voter's wallet signs for the leader, until none is left.
    let mut walletless = led_by(NodeHealth::default()).await;
    for node in &mut walletless.nodes {
        node.vitals = Some(with_fault("wallet_unusable"));
    }
    evaluate(&mut walletless, None, NOW_MS);
    assert_eq!(state(walletless).await?, "delayed");
    let mut lost = led_by(NodeHealth::default()).await;
    lost.nodes[1..].iter_mut().for_each(|node| node.reachable = false);
    evaluate(&mut lost, None, NOW_MS);
    assert_eq!(state(lost).await?, "outage");
    Ok(())
}

#[tokio::test]
async fn due_balance_shows_what_the_leader_waits_for() -> Result<()> {
    let pool = TestPool::filled().await?;
    pool.confirm(2)?;
    let mut status = led_by(NodeHealth::default()).await;
    status.nodes[2].payout_status = Some("waiting: a new reason".into());
    let mut deps = admin_deps(&pool.cluster);
    deps.clock = TestClock::at(NOW_MS + 60_000);
    let control = TestControl { status: Some(status), ..TestControl::default() };
    let socket = AdminSocket::with_control(deps, control).await?;
    let next = socket.get(&format!("/admin/v1/miners/{BOB}")).await?["funds"]["next_payout"].take();
    assert_eq!(next["state"], "due");
    assert!(next["text"].as_str().context("text")?.contains("waiting: a new reason"), "{next}");
    Ok(())
}

#[tokio::test]
async fn miner_of_a_gateway_is_told_about_its_sale() -> Result<()> {
    let pool = TestPool::with_accounts().await?;
    offer_gateways(&pool)?;
    seller(&pool, "carol", CAROL, 1).await?;
    let funds = funds(&pool, CAROL, led_by(NodeHealth::default()).await).await?;
    let text = funds["next_payout"]["text"].as_str().context("text")?;
    assert!(text.starts_with("Sale 1 through PayPal "), "{text}");
    assert_ne!(funds["sending_atomic"], "0");
    Ok(())
}
