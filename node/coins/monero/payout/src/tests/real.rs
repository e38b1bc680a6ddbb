//! Tests settlement and payouts with the real `monerod` and `monero-wallet-rpc`.

mod mempool;

use anyhow::Result;
use raftpool_ledger::testing::orphan_block;
use raftpool_ledger::view::{BlockStatus, PayoutStatus};
use raftpool_monero_chain::Hash;
use raftpool_monero_chain::regtest::{self, BLOCKS_FOR_RINGS, integrated_address};
use raftpool_monero_chain::wallet::{Payee, Priority};
use raftpool_payout::testing::PENDING_BLOCKS_MAX;
use raftpool_payout::{AlarmKind, CrashPoint};

use super::XMR;
use super::fixture::PayoutFixture;
use crate::PAYOUT_STABILITY_BLOCKS;

/// Every crash point is reachable with Monero, so a new one fails this test until a stage reaches
/// it.
#[tokio::test]
#[ignore = "needs Monero"]
async fn blocks_settle_and_payouts_execute_once_despite_leader_crashes() -> Result<()> {
    let mut fixture = PayoutFixture::start().await?;
    fixture.crash_points.lock().extend(CrashPoint::ALL);
    fixture.fee_priority = Priority::Normal;
    settle_blocks(&mut fixture).await?;
    pay_each_kind_of_address(&mut fixture).await?;
    credit_a_fee_recipient(&mut fixture).await?;
    cancel_a_payout_and_pause_for_an_unknown_spend(&mut fixture).await?;
    let is_done = async |fixture: &PayoutFixture| Ok(fixture.crash_points.lock().is_empty());
    fixture.wait("a death at every point", is_done).await?;
    assert!(fixture.ledger.view(|view| view.verify()).is_empty());
    Ok(())
}

async fn settle_blocks(fixture: &mut PayoutFixture) -> Result<()> {
    fixture.ledger.pause(true);
    let pool = fixture.pool.address().clone();
    let standard = fixture.payees.address().clone();
    let integrated = integrated_address(&standard, 7);
    let found = fixture.find_block(&pool, &standard).await?;
    fixture.ledger.apply(orphan_block(found, "by mistake"));
    fixture.find_block(&pool, &integrated).await?;
    let foreign = fixture.find_block(&regtest::address(0), &standard).await?;
    fixture.find_block(&pool, &standard).await?;
    fixture.chain.reorganize(1, &regtest::address(0)).await?;
    fixture.ledger.record_solo([7; 32], 5, standard.as_str());
    // Only the last of these blocks is recorded. Each miner's part of it is below the payout
    // threshold.
    fixture.chain.generate(6, &pool).await?;
    let shared = fixture.chain.client().tip().await?;
    let miners = fixture.ledger.record_shared(shared.hash.0, shared.height);
    fixture.mine(BLOCKS_FOR_RINGS - 6).await?;
    let is_done = async |fixture: &PayoutFixture| {
        let ledger = &fixture.ledger;
        let (maturing, strays) = ledger.view(|it| Ok((it.blocks_maturing()?, it.stray_blocks()?)));
        let is_distributed = ledger.view(|it| it.blocks_undistributed()).is_empty();
        let alarms = fixture.service().status().alarms;
        let is_alarmed = alarms.iter().any(|it| it.kind == AlarmKind::ForeignMiner);
        let is_only_foreign = maturing.len() == 1 && maturing[0].hash == foreign;
        Ok(is_only_foreign && strays.len() == 5 && is_distributed && is_alarmed)
    };
    let description = "3 settled, 2 orphaned, 1 foreign and 5 stray blocks";
    fixture.wait(description, is_done).await?;
    let reward = fixture.chain.client().header_by_hash(Hash(found)).await?;
    let block = fixture.ledger.view(|view| view.block(&found)).unwrap();
    assert!(block.is_reopened);
    assert!(
        matches!(block.status, BlockStatus::Settled { amount_atomic, .. }
            if amount_atomic == reward.reward_atomic),
        "{block:?}"
    );
    // The fee is 1 %.
    let part = (shared.reward_atomic - shared.reward_atomic / 100) / miners.len() as u64;
    for address in &miners {
        let miner = fixture.ledger.view(|view| view.miner(address)).unwrap();
        assert!(miner.balance_atomic.abs_diff(part) <= 1, "{miner:?}");
    }
    Ok(())
}

async fn pay_each_kind_of_address(fixture: &mut PayoutFixture) -> Result<()> {
    let pool = fixture.pool.address().clone();
    for _ in 0..16 {
        let subaddress = fixture.payees.create_subaddress().await?;
        fixture.ledger.credit(&subaddress, XMR);
    }
    fixture.ledger.credit(&integrated_address(&pool, 1), 2 * XMR);
    fixture.ledger.pause(false);
    fixture.wait_until_sent().await?;
    let open = fixture.ledger.open_payouts();
    let mut sizes = Vec::from_iter(open.iter().map(|payout| payout.payees.len()));
    // Either solo block may have settled first.
    sizes.sort_unstable();
    assert_eq!(sizes, [1, 3, 14]);
    for payout in &open {
        assert_eq!(payout.variants.len(), 1);
        fixture.check_priority(payout, 0, Priority::Normal).await?;
    }

    // The first of these blocks includes all three payouts.
    fixture.mine(PAYOUT_STABILITY_BLOCKS + 10).await?;
    fixture.check_paid_once(18).await?;
    assert_eq!(fixture.check_transaction_keys().await?, 2);
    let variants = open.iter().flat_map(|payout| &payout.variants);
    let fees: u64 = variants.map(|variant| variant.fee_atomic).sum();
    let is_sampled = async |fixture: &PayoutFixture| {
        let samples = fixture.ledger.view(|view| view.network_samples());
        Ok(samples.iter().any(|sample| sample.fees_atomic == fees))
    };
    fixture.wait("a sample with the fees", is_sampled).await
}

async fn credit_a_fee_recipient(fixture: &mut PayoutFixture) -> Result<()> {
    let recipient = regtest::address(3).to_string();
    let ledger = fixture.ledger.clone();
    let fees_atomic = ledger.view(|view| view.pool_fees()).available_atomic;
    ledger.change_settings(|settings| {
        settings.fee_recipients_bps.insert(recipient.clone(), 10_000);
    });
    let miner = || ledger.view(|view| view.miner(&recipient));
    let is_credited = async |_: &PayoutFixture| Ok(miner().is_some());
    fixture.wait("the fees to be credited", is_credited).await?;
    assert_eq!(miner().unwrap().balance_atomic, fees_atomic);
    // This keeps the recipient out of the next stage's payout.
    ledger.hold(&regtest::address(3), true);
    Ok(())
}

async fn cancel_a_payout_and_pause_for_an_unknown_spend(fixture: &mut PayoutFixture) -> Result<()> {
    let payee = regtest::address(1);
    let ledger = fixture.ledger.clone();
    // The payout stays unsigned while it awaits approval.
    ledger.change_settings(|settings| settings.payout_approval_above_atomic = Some(1));
    ledger.credit(&payee, XMR);
    ledger.begin_next_round();
    let is_open = async |fixture: &PayoutFixture| Ok(!fixture.ledger.open_payouts().is_empty());
    fixture.wait("a reservation", is_open).await?;
    let id = ledger.open_payouts()[0].id;
    ledger.hold(&payee, true);
    let is_closed = async |fixture: &PayoutFixture| Ok(fixture.ledger.open_payouts().is_empty());
    fixture.wait("a cancellation", is_closed).await?;
    let payout = ledger.view(|view| view.payout(id)).unwrap();
    assert!(matches!(payout.status, PayoutStatus::Released { .. }));

    let transfer = Payee { address: regtest::address(2), amount_atomic: XMR };
    let wallet = fixture.pool.client();
    let spend = wallet.build_transaction(&[transfer], Priority::Low).await?;
    let daemon = fixture.chain.client();
    daemon.send_raw_transaction(&spend.blob).await?;
    fixture.chain.wait_until_relayed(spend.id).await?;
    fixture.mine(1).await?;
    ledger.hold(&payee, false);
    let pause_reason = || ledger.view(|view| view.payouts_paused());
    let is_paused = async |_: &PayoutFixture| Ok(pause_reason().is_some());
    fixture.wait("a pause", is_paused).await?;
    assert!(pause_reason().unwrap().contains(&spend.id.to_string()));
    assert_eq!(ledger.view(|view| view.next_payout_id()), id + 1);
    let miner = ledger.view(|view| view.miner(payee.as_str())).unwrap();
    assert_eq!((miner.balance_atomic, miner.in_flight_atomic), (XMR, 0));
    Ok(())
}

#[tokio::test]
#[ignore = "needs Monero"]
async fn payouts_survive_a_killed_wallet_and_reorganizations_of_1_and_19_blocks() -> Result<()> {
    let mut fixture = PayoutFixture::start().await?;
    let other = regtest::address(0);
    fixture.ledger.pause(true);
    fixture.chain.generate(6, fixture.pool.address()).await?;
    fixture.mine(BLOCKS_FOR_RINGS - 6).await?;
    for _ in 0..14 {
        let subaddress = fixture.payees.create_subaddress().await?;
        fixture.ledger.credit(&subaddress, XMR);
    }
    fixture.kill_wallet_in_next_build().await?;
    fixture.wait_until_sent().await?;
    assert_eq!(fixture.key_image_calls(), 1, "the tip has not changed");
    fixture.mine(1).await?;
    fixture.chain.reorganize(1, &other).await?;
    fixture.wait_until_sent().await?;
    fixture.mine(11).await?;
    let is_executed = async |fixture: &PayoutFixture| {
        let last = fixture.service().status().payouts;
        Ok(last.is_some_and(|it| it.step.to_string().contains("is confirming")))
    };
    fixture.wait("the leader to see it", is_executed).await?;
    // One call for each tip at which the transaction may have been moving from the mempool to a
    // block.
    assert!(fixture.key_image_calls() <= 4, "{}", fixture.key_image_calls());

    // The first payout's 15 outputs are unlocked now, so this ring includes some of them.
    fixture.ledger.credit(fixture.payees.address(), XMR);
    fixture.ledger.begin_next_round();
    fixture.wait_until_sent().await?;
    fixture.mine(8).await?;
    let before = fixture.ledger.open_payouts();
    assert_eq!(before.len(), 2);
    assert!(before.iter().all(|payout| payout.variants.len() == 1));

    fixture.stop_leader().await;
    // The fee budgets do not cover this priority, which must not prevent the replacement.
    fixture.fee_priority = Priority::Elevated;
    fixture.chain.reorganize(19, &other).await?;
    // Both transactions are back in the mempool, although only the first is still valid.
    let is_pending = async |fixture: &PayoutFixture| {
        let last = fixture.service().status().payouts;
        Ok(last.is_some_and(|it| it.step.to_string().ends_with("is waiting for a block")))
    };
    fixture.wait("the leader to see them", is_pending).await?;
    // Mine empty blocks so that the valid transaction is evicted too.
    for _ in 0..PENDING_BLOCKS_MAX {
        fixture.chain.reorganize(0, &other).await?;
    }
    let is_replaced =
        async |fixture: &PayoutFixture| Ok(fixture.ledger.open_payouts()[1].variants.len() > 1);
    fixture.wait("a replacement", is_replaced).await?;
    fixture.wait_until_sent().await?;
    let after = fixture.ledger.open_payouts();
    let variants = Vec::from_iter(after.iter().map(|payout| payout.variants.len()));
    assert_eq!(variants, [1, 2]);
    fixture.check_priority(&after[1], 1, Priority::Low).await?;
    for variant in &after[1].variants {
        let key_images = raftpool_monero_chain::daemon::spent_key_images(&variant.tx).unwrap();
        assert!(key_images.iter().any(|it| it.0 == before[1].inputs[0]));
    }

    fixture.mine(PAYOUT_STABILITY_BLOCKS).await?;
    assert_eq!(fixture.ledger.open_payouts().len(), 2, "19 blocks are not enough");
    fixture.mine(1).await?;
    fixture.check_paid_once(15).await?;
    fixture.check_transaction_keys().await.map(drop)
}

/// 800 payees an hour are 587 in 22 blocks. Their transactions fill more than one block.
#[tokio::test]
#[ignore = "needs Monero"]
async fn six_outputs_are_split_so_that_the_next_round_pays_800_an_hour() -> Result<()> {
    let mut fixture = PayoutFixture::start().await?;
    fixture.chain.generate(6, fixture.pool.address()).await?;
    fixture.mine(BLOCKS_FOR_RINGS - 6).await?;
    fixture.ledger.change_settings(|settings| settings.payout_threshold_atomic = XMR / 20);
    let rounds = [6 * 8, 42 * 14];
    for _ in 0..rounds.iter().sum::<usize>() {
        let subaddress = fixture.payees.create_subaddress().await?;
        fixture.ledger.credit(&subaddress, XMR / 10);
    }
    let mut paid = 0;
    for (payouts, payees) in [1..=6, 7..=48].into_iter().zip(rounds) {
        for id in payouts.clone() {
            let is_reserved = async |fixture: &PayoutFixture| {
                Ok(fixture.ledger.view(|view| view.next_payout_id()) > id)
            };
            fixture.wait("a reservation", is_reserved).await?;
        }
        for id in payouts.clone() {
            let is_signed = async |fixture: &PayoutFixture| {
                Ok(!fixture.ledger.view(|view| view.payout(id)).unwrap().variants.is_empty())
            };
            fixture.wait("a transaction", is_signed).await?;
        }
        for payout in fixture.ledger.open_payouts() {
            fixture.wait("its relay", async |it: &PayoutFixture| it.is_sent(&payout).await).await?;
        }
        fixture.stop_leader().await;
        fixture.mine(PAYOUT_STABILITY_BLOCKS + 2).await?;
        paid += payees;
        assert_eq!(fixture.payees.received().await?.len(), paid);
    }
    fixture.check_paid_once(paid).await
}
