//! Settlement and payouts with the real `monerod` and `monero-wallet-rpc`.

use anyhow::Result;
use raftpool_ledger::view::BlockStatus;
use raftpool_monero_chain::Hash;
use raftpool_monero_chain::regtest::{self, BLOCKS_FOR_RINGS, integrated_address};
use raftpool_payout::{AlarmKind, PayoutPoint};

use super::XMR;
use super::world::World;
use crate::PAYOUT_STABILITY_BLOCKS;

/// The points that these tests do not reach. None of their steps calls a Monero wallet.
const NOT_MET: [&str; 5] = ["release", "pause", "distribute", "reopen", "credit"];

#[tokio::test]
async fn leaders_that_die_at_each_point_settle_blocks_and_pay_each_kind_of_address_once()
-> Result<()> {
    let mut world = World::start().await?;
    let is_met = |point: &PayoutPoint| !NOT_MET.iter().any(|it| point.as_str().ends_with(*it));
    let points = PayoutPoint::ALL.iter().copied().filter(is_met);
    world.kills.lock().extend(points);
    world.ledger.pause(true);
    let (pool, standard) = (world.pool.address().clone(), world.payees.address().clone());
    let integrated = integrated_address(&standard, 7);
    let found = world.find_block(&pool, &standard).await?;
    world.find_block(&pool, &integrated).await?;
    let foreign = world.find_block(&regtest::address(0), &standard).await?;
    world.find_block(&pool, &standard).await?;
    world.chain.reorganize(1, &regtest::address(0)).await?;
    world.ledger.record([7; 32], 5, &standard);
    // These are not recorded.
    world.chain.generate(6, &pool).await?;
    world.mine(BLOCKS_FOR_RINGS - 6).await?;
    let is_done = async |world: &World| {
        let ledger = &world.ledger;
        let (maturing, strays) = ledger.view(|it| Ok((it.blocks_maturing()?, it.stray_blocks()?)));
        let alarms = world.service().status().alarms;
        let is_alarmed = alarms.iter().any(|it| it.kind == AlarmKind::ForeignMiner);
        let is_only_foreign = maturing.len() == 1 && maturing[0].hash == foreign;
        Ok(is_only_foreign && strays.len() == 6 && is_alarmed)
    };
    let what = "2 settled, 2 orphaned, 1 foreign and 6 stray blocks";
    world.wait(what, is_done).await?;
    let reward = world.chain.client().header_by_hash(Hash(found)).await?;
    let block = world.ledger.view(|view| view.block(&found)).unwrap();
    assert!(
        matches!(block.status, BlockStatus::Settled { amount_atomic, .. }
            if amount_atomic == reward.reward_atomic),
        "{block:?}"
    );

    for _ in 0..16 {
        let subaddress = world.payees.create_subaddress().await?;
        world.ledger.credit(&subaddress, XMR);
    }
    world.ledger.credit(&integrated_address(&pool, 1), 2 * XMR);
    world.ledger.pause(false);
    world.wait_until_sent().await?;
    let open = world.ledger.open();
    let sizes = Vec::from_iter(open.iter().map(|payout| payout.payees.len()));
    assert_eq!(sizes, [1, 1, 14, 2]);

    // The first of these blocks has all four.
    world.mine(PAYOUT_STABILITY_BLOCKS + 10).await?;
    world.check_paid_once(18).await?;
    let variants = open.iter().flat_map(|payout| &payout.variants);
    let fees: u64 = variants.map(|variant| variant.fee_atomic).sum();
    let is_sampled = async |world: &World| {
        let samples = world.ledger.view(|view| view.network_samples());
        Ok(samples.iter().any(|sample| sample.fees_atomic == fees))
    };
    world.wait("a sample with the fees", is_sampled).await?;
    assert!(world.kills.lock().is_empty(), "{:?}", world.kills.lock());
    Ok(())
}

#[tokio::test]
async fn payouts_survive_a_killed_wallet_and_reorganizations_of_1_and_19_blocks() -> Result<()> {
    let mut world = World::start().await?;
    let other = regtest::address(0);
    world.ledger.pause(true);
    world.chain.generate(6, world.pool.address()).await?;
    world.mine(BLOCKS_FOR_RINGS - 6).await?;
    for _ in 0..14 {
        let subaddress = world.payees.create_subaddress().await?;
        world.ledger.credit(&subaddress, XMR);
    }
    world.kill_wallet_in_next_build().await?;
    world.wait_until_sent().await?;
    world.mine(1).await?;
    world.chain.reorganize(1, &other).await?;
    world.wait_until_sent().await?;
    world.mine(11).await?;

    // The first payout's 16 outputs are unlocked now, so this ring has some of them.
    world.ledger.credit(world.payees.address(), XMR);
    world.ledger.begin_next_round();
    world.wait_until_sent().await?;
    world.mine(8).await?;
    let before = world.ledger.open();
    assert_eq!(before.len(), 2);
    assert!(before.iter().all(|payout| payout.variants.len() == 1));

    world.stop_leader().await;
    world.chain.reorganize(19, &other).await?;
    // A daemon keeps undone transactions for a week, even invalid ones.
    world.chain.flush_pool().await?;
    world.wait_until_sent().await?;
    let after = world.ledger.open();
    let variants = Vec::from_iter(after.iter().map(|payout| payout.variants.len()));
    assert_eq!(variants, [1, 2]);
    for variant in &after[1].variants {
        let key_images = raftpool_monero_chain::daemon::spent_key_images(&variant.tx).unwrap();
        assert!(key_images.iter().any(|it| it.0 == before[1].inputs[0]));
    }

    world.mine(PAYOUT_STABILITY_BLOCKS).await?;
    assert_eq!(world.ledger.open().len(), 2, "19 blocks are not enough");
    world.mine(1).await?;
    world.check_paid_once(15).await
}
