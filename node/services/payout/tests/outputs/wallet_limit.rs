//! Several open payouts under the daily limit of a wallet's host (guarantee P16).

use raftpool_payout::{AlarmKind, PayoutStep};

use super::fixture::{PayoutFixture, REWARD};

fn sent(fixture: &PayoutFixture) -> u64 {
    fixture.chain().executed.iter().map(|(tx, _)| tx.total()).sum()
}

#[tokio::test]
async fn open_payouts_together_fit_the_wallet_limit() {
    let fixture = PayoutFixture::with_miners(10);
    fixture.chain().limit_atomic = Some(7 * REWARD);
    let mut leader = fixture.driver();
    leader.run_until_idle().await;
    assert_eq!(fixture.open_payouts().len(), 3);
    fixture.run(&mut leader, 30).await;
    assert!(
        (7 * REWARD - REWARD / 100..=7 * REWARD).contains(&sent(&fixture)),
        "{}",
        sent(&fixture)
    );
    assert_eq!(fixture.payouts().len(), fixture.confirmed().len(), "none was cancelled");
    assert_eq!(leader.alarms(), [AlarmKind::WalletLimit]);

    fixture.chain().limit_atomic = Some(11 * REWARD);
    fixture.clock.advance(3_600_000);
    fixture.run(&mut leader, 60).await;
    fixture.assert_paid_once();
    assert_eq!(leader.alarms(), []);
}

#[tokio::test]
async fn payout_that_the_wallet_limit_rejects_is_no_build_failure() {
    let fixture = PayoutFixture::with_miners(2);
    let mut leader = fixture.driver();
    assert!(matches!(leader.step().await, PayoutStep::Reserved { .. }));
    fixture.chain().limit_atomic = Some(REWARD);
    assert!(matches!(leader.step().await, PayoutStep::Released { .. }));
    assert_eq!(leader.alarms(), [AlarmKind::WalletLimit]);
    fixture.run(&mut leader, 30).await;
    assert!((REWARD * 4 / 10..=REWARD / 2).contains(&sent(&fixture)), "{}", sent(&fixture));
    assert_eq!(leader.alarms(), [AlarmKind::WalletLimit]);
}
