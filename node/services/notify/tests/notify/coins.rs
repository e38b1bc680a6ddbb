//! Tests accounts with addresses in two coins that differ in decimals, share intervals and outages.

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::{NotificationKind, Share};
use raftpool_ledger::testing;
use raftpool_notify::{Mining, Transport, Watcher};
use serde_json::Value;

use crate::internet::{config, contact};
use crate::pool::{Pool, address, session, share};
use crate::texts::pay;

const XELIS: CoinId = CoinId::DEFAULT;
const MONERO: CoinId = testing::SAMPLE_COIN;
const SHARES_PER_MINUTE: usize = 12;
const NOTHING: [&str; 0] = [];

fn address_in(coin: CoinId, user: u64) -> String {
    if coin.is_default() { address(user) } else { format!("4Baddr{user:02}") }
}

fn share_in(coin: CoinId, user: u64, worker: &str) -> Share {
    Share { miner: address_in(coin, user), ..share(user, worker) }
}

/// Adds Monero, and a Monero address for each of the first `accounts` accounts.
fn add_monero(pool: &Pool, accounts: u64) {
    pool.apply(testing::add_coin(testing::sample_coin(), testing::sample_coin_settings()));
    for user in 1..=accounts {
        let first = vec![share_in(MONERO, user, "first")];
        pool.apply_in(MONERO, pool.batch_in(MONERO, first));
        let follow = testing::follow_address(&session(user), &address_in(MONERO, user));
        pool.apply_in(MONERO, follow);
    }
}

/// Mines with the worker `rig` of the given accounts and returns each notification title, prefixed
/// with its minute.
async fn mine(
    pool: &Pool,
    watcher: &mut Watcher,
    minutes: u64,
    miners: &[(CoinId, &[u64])],
) -> Vec<String> {
    let mut titles = Vec::new();
    for minute in 1..=minutes {
        for &(coin, users) in miners {
            let of_user = |user: &u64| vec![share_in(coin, *user, "rig"); SHARES_PER_MINUTE];
            let shares = users.iter().flat_map(of_user).collect();
            pool.apply_in(coin, pool.batch_in(coin, shares));
        }
        pool.advance_minutes(1);
        watcher.poll().await.unwrap();
        for received in pool.deliver_webhooks().await {
            let (title, _) = received.split_once(" | ").unwrap();
            titles.push(format!("{minute}: {title}"));
        }
    }
    titles
}

#[tokio::test]
async fn payouts_use_coin_currency_and_name_non_default_coin() {
    let pool = Pool::with_account(Transport::Webhook).await;
    add_monero(&pool, 1);
    for (coin, hash) in [(XELIS, [1; 32]), (MONERO, [2; 32])] {
        let found = share_in(coin, 1, "rig");
        pool.apply_in(coin, testing::record_block(hash, 9, found));
        pool.apply_in(coin, testing::settle_block(hash, 100_000, 9));
        pay(&pool, coin, &address_in(coin, 1), 1).await;
    }
    pool.send().await;
    let seen = pool.internet.take().into_iter();
    let sent: Vec<Value> = seen.map(|seen| seen.fields()["data"].clone()).collect();
    let [xelis, monero] = sent.try_into().unwrap();

    assert_eq!(xelis["title"], "0.00002 XEL paid");
    assert_eq!(xelis["link"], "https://pool.test/account");
    assert_eq!(xelis.get("coin"), None);

    assert_eq!(monero["title"], "[Monero] 0.000000002 XMR paid");
    let text = format!(
        "Paid 0.000000002 XMR to ...addr01 on 30 Mar 12:00 UTC. Transaction: \
         https://explorer.test/monero/{}",
        "01".repeat(32)
    );
    assert_eq!(monero["text"], text);
    assert_eq!(monero["link"], "https://pool.test/coins/monero/account");
    assert_eq!(monero["coin"], "monero");
    assert_eq!(monero["facts"][0]["amount_atomic"], "2000");
}

#[tokio::test]
async fn added_coin_is_watched_at_its_own_share_interval() {
    let pool = Pool::with_account(Transport::Webhook).await;
    let mut watcher = Watcher::new(pool.service().into());
    watcher.poll().await.unwrap();
    add_monero(&pool, 1);
    let both = [(XELIS, &[1][..]), (MONERO, &[1][..])];
    assert_eq!(mine(&pool, &mut watcher, 120, &both).await, NOTHING);
    pool.assert_metric("watched_workers 4");

    *pool.host.share_intervals_ms.lock() = [(MONERO, 120_000)].into();
    assert_eq!(mine(&pool, &mut watcher, 38, &[]).await, ["4: Offline: rig"]);
    pool.advance_minutes(3);
    watcher.poll().await.unwrap();
    pool.send().await;
    let body = pool.internet.one().fields();
    assert_eq!(body["data"]["title"], "[Monero] Offline: rig");
    assert_eq!(body["data"]["link"], "https://pool.test/coins/monero/miner/4Baddr01/rig");
}

#[tokio::test]
async fn outage_of_one_coin_does_not_affect_alerts_of_another() {
    let pool = Pool::new(config()).await;
    let users: Vec<u64> = (1..=9).collect();
    for &user in &users {
        pool.account(user, &contact(Transport::Webhook));
    }
    // The last account mines only XELIS, so the outage does not concern it.
    add_monero(&pool, 8);
    for user in [1, 9] {
        pool.switch_on(user, NotificationKind::PoolOutage);
    }
    let mut watcher = Watcher::new(pool.service().into());
    let before = [(XELIS, &users[..]), (MONERO, &users[..8])];
    assert_eq!(mine(&pool, &mut watcher, 70, &before).await, NOTHING);

    pool.host.mining.lock().insert(MONERO, Mining::Stopped);
    let mut titles = mine(&pool, &mut watcher, 10, &[(XELIS, &users[..8])]).await;
    pool.host.mining.lock().clear();
    let after = [(XELIS, &users[..8]), (MONERO, &users[..8])];
    titles.extend(mine(&pool, &mut watcher, 30, &after).await);
    assert_eq!(titles, ["4: Offline: rig", "6: [Monero] Pool outage"]);
}
