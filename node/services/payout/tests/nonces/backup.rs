//! A signed payout is in a backup before it is sent (guarantees P3 and P10).

use std::time::Duration;

use raftpool_ledger::Cluster;
use raftpool_ledger::cluster::Leadership;
use raftpool_payout::testing::PayoutDriver;
use raftpool_payout::{AlarmKind, BackedUp};
use raftpool_payout_testkit::Node;
use tokio::sync::watch;
use tokio::time::advance;

use super::fixtures::miner;
use super::harness::{PayoutFixture, assert_waiting};

/// Signs a payout, and checks that it waits until just before the timeout.
async fn wait_for_backup(backups: &watch::Sender<BackedUp>) -> (PayoutFixture, Node<PayoutDriver>) {
    let mut fixture = PayoutFixture::new();
    fixture.backups = Some(backups.subscribe());
    // The chain shows the payees, so even the only node sends after the timeout.
    fixture.is_replicated = false;
    fixture.credit(&miner(1), 1_000_000);
    let mut driver = fixture.driver();
    driver.run_steps(3).await;
    backups.send_replace(BackedUp { index: 1, transactions: [[7; 32]].into() });
    advance(fixture.config.backup_timeout - Duration::from_secs(1)).await;
    assert_waiting(&driver.step().await, "once it is in a backup");
    assert_waiting(&fixture.driver().step().await, "once it is in a backup");
    assert!(fixture.chain.lock().submitted.is_empty());
    assert_eq!(driver.alarms(), []);
    (fixture, driver)
}

#[tokio::test(start_paused = true)]
async fn payout_is_sent_once_a_backup_has_its_transaction() {
    let backups = watch::Sender::default();
    let (fixture, mut driver) = wait_for_backup(&backups).await;
    let tx_hash = fixture.open_payout().unwrap().variants[0].tx_hash;
    backups.send_replace(BackedUp { index: 2, transactions: [tx_hash].into() });
    fixture.finish(&mut driver).await;
    assert_eq!(driver.alarms(), []);
}

#[tokio::test(start_paused = true)]
async fn payout_is_sent_after_the_timeout_with_an_alarm_until_backups_catch_up() {
    let backups = watch::Sender::default();
    let (fixture, mut driver) = wait_for_backup(&backups).await;
    advance(Duration::from_secs(1)).await;
    fixture.finish(&mut driver).await;
    driver.step().await;
    assert_eq!(driver.alarms(), [AlarmKind::NotBackedUp]);
    backups.send_modify(|backup| backup.index = fixture.view(|view| view.index()));
    driver.step().await;
    assert_eq!(driver.alarms(), []);
}

/// Advances the timers and the wall clock.
async fn pass(fixture: &PayoutFixture, time: Duration) {
    fixture.clock.advance(time.as_millis().try_into().unwrap());
    advance(time).await;
}

/// Reserves a payout whose backups never succeed.
async fn reserve(backups: &watch::Sender<BackedUp>) -> (PayoutFixture, Node<PayoutDriver>) {
    let mut fixture = PayoutFixture::new();
    fixture.backups = Some(backups.subscribe());
    fixture.credit(&miner(1), 1_000_000);
    let mut driver = fixture.driver();
    driver.step().await;
    assert!(fixture.open_payout().unwrap().variants.is_empty());
    (fixture, driver)
}

async fn assert_sent_after(
    fixture: &PayoutFixture,
    driver: &mut Node<PayoutDriver>,
    wait: Duration,
) {
    pass(fixture, wait.saturating_sub(Duration::from_secs(1))).await;
    assert_waiting(&driver.step().await, "once it is in a backup");
    pass(fixture, Duration::from_secs(1)).await;
    driver.step().await;
    assert_eq!(fixture.chain.lock().submitted.len(), 1);
    assert_eq!(driver.alarms(), [AlarmKind::NotBackedUp]);
}

#[tokio::test(start_paused = true)]
async fn wait_for_a_backup_continues_under_a_new_leader() {
    let backups = watch::Sender::default();
    let (fixture, mut first) = reserve(&backups).await;
    let (leading, half) = (fixture.ledger.leadership(), fixture.config.backup_timeout / 2);
    let following = Leadership { leader_id: Some(2), ..leading };
    let mut second = fixture.driver();
    fixture.ledger.set_leadership(following);
    second.step().await;
    fixture.ledger.set_leadership(leading);
    first.run_steps(2).await;
    fixture.ledger.set_leadership(following);
    second.step().await;
    pass(&fixture, half).await;
    fixture.ledger.set_leadership(Leadership { term: leading.term + 1, ..leading });
    assert_sent_after(&fixture, &mut second, half).await;
}

#[tokio::test(start_paused = true)]
async fn wait_for_a_backup_continues_after_a_restart() {
    let backups = watch::Sender::default();
    let (fixture, mut driver) = reserve(&backups).await;
    driver.run_steps(2).await;
    let half = fixture.config.backup_timeout / 2;
    pass(&fixture, half).await;
    let mut restarted = fixture.driver();
    restarted.step().await;
    assert_sent_after(&fixture, &mut restarted, half).await;
}

#[tokio::test(start_paused = true)]
async fn payout_that_is_signed_long_after_its_reservation_still_waits_for_a_backup() {
    for (is_restarted, divisor) in [(false, 1), (true, 5)] {
        let backups = watch::Sender::default();
        let (fixture, mut driver) = reserve(&backups).await;
        let timeout = fixture.config.backup_timeout;
        pass(&fixture, timeout * 2).await;
        driver.step().await;
        assert_eq!(fixture.open_payout().unwrap().variants.len(), 1);
        if is_restarted {
            driver = fixture.driver();
        }
        assert_waiting(&driver.step().await, "once it is in a backup");
        assert_sent_after(&fixture, &mut driver, timeout / divisor).await;
    }
}

/// Why the first transaction of a payout is replaced.
#[derive(Debug, Clone, Copy)]
enum Cause {
    Rejected,
    Underpriced,
}

/// Signs a replacement for a transaction that is in a backup, and checks that the replacement waits
/// until just before its own timeout.
async fn wait_with_replacement(
    backups: &watch::Sender<BackedUp>,
    cause: Cause,
) -> (PayoutFixture, Node<PayoutDriver>) {
    let (fixture, mut driver) = wait_for_backup(backups).await;
    let first = fixture.open_payout().unwrap().variants.remove(0);
    backups.send_replace(BackedUp { index: 2, transactions: [first.tx_hash].into() });
    match cause {
        Cause::Rejected => fixture.chain.lock().rejected_salts = [1].into(),
        Cause::Underpriced => {
            fixture.chain.lock().fee_min = first.fee_atomic + 50;
            fixture.wallet.lock().extra_fee = 60;
        }
    }
    driver.run_steps(10).await;
    assert_eq!(fixture.open_payout().unwrap().variants.len(), 2, "{cause:?}");
    advance(fixture.config.backup_timeout - Duration::from_secs(1)).await;
    assert_waiting(&driver.step().await, "once it is in a backup");
    // A new leader does not know which variants were sent.
    fixture.driver().run_steps(10).await;
    assert!(fixture.chain.lock().submitted.iter().all(|tx| tx.encode() == first.tx), "{cause:?}");
    (fixture, driver)
}

#[tokio::test(start_paused = true)]
async fn replacement_is_sent_only_once_a_backup_has_it() {
    for cause in [Cause::Rejected, Cause::Underpriced] {
        let backups = watch::Sender::default();
        let (fixture, mut driver) = wait_with_replacement(&backups, cause).await;
        let variants = fixture.open_payout().unwrap().variants;
        let transactions = variants.iter().map(|variant| variant.tx_hash).collect();
        backups.send_replace(BackedUp { index: 3, transactions });
        fixture.finish(&mut driver).await;
        assert_eq!(driver.alarms(), [], "{cause:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn replacement_is_sent_after_its_timeout_with_an_alarm_until_a_backup_has_it() {
    let backups = watch::Sender::default();
    let (fixture, mut driver) = wait_with_replacement(&backups, Cause::Rejected).await;
    let tx_hash = fixture.open_payout().unwrap().variants[1].tx_hash;
    advance(Duration::from_secs(1)).await;
    fixture.finish(&mut driver).await;
    driver.step().await;
    assert_eq!(driver.alarms(), [AlarmKind::NotBackedUp]);
    backups.send_modify(|backup| backup.transactions.extend([tx_hash]));
    driver.step().await;
    assert_eq!(driver.alarms(), []);
}
