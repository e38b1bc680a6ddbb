//! Tests that routine messages are combined and never displace an urgent one.

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::NotificationKind;
use raftpool_ledger::testing;
use raftpool_notify::{Transport, Watcher};

use crate::internet::{config, contact};
use crate::pool::{DAY_MINUTES, Pool, address, share};
use crate::services::text;
use crate::texts::pay;
use crate::watcher::grant_operator_role;

/// The minute of the last shares of the farm, which is before midnight.
const STOP_MINUTE: u64 = 300;

/// Returns the text of each SMS or Telegram message received.
fn take_texts(pool: &Pool) -> Vec<String> {
    pool.internet.take().iter().map(|seen| text(&seen.fields()["text"]).to_owned()).collect()
}

/// Runs a farm with hourly payouts and default settings, whose rig `flaky` drops out three times an
/// hour, until an hour after all rigs stop. Returns the messages with their minutes.
async fn run_farm(
    pool: &Pool,
    steady_rigs: &[&str],
    mut arrived: impl AsyncFnMut() -> Vec<String>,
) -> Vec<(u64, String)> {
    pool.apply(testing::record_block([1; 32], 9, share(1, "first")));
    pool.apply(testing::settle_block([1; 32], 100_000, 9));
    let mut watcher = Watcher::new(pool.service().into());
    let mut received = Vec::new();
    for minute in 1..=STOP_MINUTE + 60 {
        pool.advance_minutes(1);
        let flaky = (!(1..=7).contains(&(minute % 20))).then_some(&"flaky");
        let shares: Vec<_> =
            steady_rigs.iter().chain(flaky).flat_map(|name| vec![share(1, name); 12]).collect();
        if minute <= STOP_MINUTE && !shares.is_empty() {
            pool.apply(pool.batch(shares));
        }
        if minute % 60 == 0 {
            pay(pool, CoinId::DEFAULT, &address(1), (minute / 60) as u8).await;
        }
        watcher.poll().await.unwrap();
        pool.send().await;
        received.extend(arrived().await.into_iter().map(|message| (minute, message)));
    }
    received
}

fn minutes_with(received: &[(u64, String)], words: &str) -> Vec<u64> {
    received.iter().filter(|(_, text)| text.contains(words)).map(|(minute, _)| *minute).collect()
}

#[tokio::test]
async fn flaky_rig_and_payouts_do_not_delay_the_report_of_a_stopped_farm() {
    // The daily limit, a payout and the farm; a chat also gets the flaky rig every 45 minutes.
    for (transport, messages_max) in [(Transport::Sms, 7), (Transport::Telegram, 25)] {
        let pool = Pool::with_account(transport).await;
        let received = run_farm(&pool, &["a", "b"], async || take_texts(&pool)).await;
        assert_eq!(minutes_with(&received, "Worker a "), [STOP_MINUTE + 5], "{received:#?}");
        assert_eq!(minutes_with(&received, "XEL paid"), [60]);
        assert!(received.len() <= messages_max, "{received:#?}");
    }
}

#[tokio::test]
async fn last_stop_of_a_flaky_rig_is_reported_within_the_hour() {
    let pool = Pool::with_account(Transport::Telegram).await;
    let received = run_farm(&pool, &[], async || take_texts(&pool)).await;
    assert_eq!(minutes_with(&received, "Back online").len(), 10, "the limit was reached");
    let (_, last) = received.last().unwrap();
    assert!(last.starts_with("Pool: Offline: flaky\n"), "{last}");
    assert!(last.contains("has not submitted a share since 30 Mar 17:00 UTC"), "{last}");
}

#[tokio::test]
async fn any_number_of_stopping_workers_costs_ten_sms_and_a_summary_a_day() {
    let pool = Pool::with_account(Transport::Sms).await;
    for number in 0..23 {
        pool.raise(1, &format!("rig{number}"));
        pool.send().await;
        pool.advance_minutes(30);
    }
    assert_eq!(take_texts(&pool).len(), 10);
    pool.advance_minutes(30);
    pool.send().await;
    let [summary] = take_texts(&pool).try_into().unwrap();
    assert!(summary.contains("Daily notification limit exceeded by 13"), "{summary}");
}

#[tokio::test]
async fn routine_sms_leave_a_quarter_of_the_pools_budget() {
    let mut config = config();
    config.sms.as_mut().unwrap().daily_max = 5;
    let pool = Pool::new(config).await;
    (1..=5).for_each(|user| pool.account(user, &contact(Transport::Sms)));
    pool.advance_minutes(DAY_MINUTES);
    for user in 1..=5 {
        pool.switch_on(user, NotificationKind::BlockFound);
        pool.apply(testing::record_block([user as u8; 32], user, share(user, "rig")));
    }
    pool.service().sweep().await.unwrap();
    pool.send().await;
    assert_eq!(take_texts(&pool).len(), 3);
    pool.raise(5, "rig");
    pool.send().await;
    let [offline] = take_texts(&pool).try_into().unwrap();
    assert!(offline.starts_with("Pool: Offline: rig"), "{offline}");
}

#[tokio::test]
async fn operator_who_subscribes_gets_every_block_of_the_pool_in_hourly_messages() {
    let pool = Pool::with_account(Transport::Telegram).await;
    grant_operator_role(&pool);
    // This subscriber has no role and finds no block.
    pool.account(2, &contact(Transport::Telegram));
    pool.switch_on(2, NotificationKind::BlockFound);
    let find_block = async |height: u8, finder: u64| {
        pool.apply(testing::record_block([height; 32], height.into(), share(finder, "rig")));
        pool.service().sweep().await.unwrap();
        pool.send().await;
        pool.advance_minutes(20);
        take_texts(&pool)
    };
    assert!(find_block(1, 3).await.is_empty());
    pool.switch_on(1, NotificationKind::BlockFound);
    let first = "Pool: Block found\nThe pool found a block at height 2 on 30 Mar 12:20 UTC.\n\n\
                 https://pool.test/blocks";
    assert_eq!(find_block(2, 3).await, [first]);
    // A block of the operator's own address counts once, and no daily limit applies.
    for height in (3..108).step_by(3) {
        assert!(find_block(height, 1).await.is_empty());
        assert!(find_block(height + 1, 3).await.is_empty());
        let [digest] = find_block(height + 2, 3).await.try_into().unwrap();
        assert!(digest.starts_with("Pool: 3 blocks found\nWorker rig (...miner1)"), "{digest}");
    }
}

mod external {
    use super::*;
    use crate::relay::Relay;

    #[tokio::test]
    #[ignore = "needs aiosmtpd"]
    async fn miner_gets_one_payout_email_a_day_and_hears_of_a_stopped_farm() {
        let mut relay = Relay::start("starttls").await;
        let pool = Pool::new(relay.config()).await;
        pool.account(1, &contact(Transport::Mail));
        let mut subjects = async || -> Vec<String> {
            let mails = relay.take().await;
            mails.iter().map(|mail| text(&mail["headers"]["subject"]).to_owned()).collect()
        };
        let mut received = run_farm(&pool, &["a", "b", "c"], &mut subjects).await;
        assert_eq!(minutes_with(&received, " more"), [STOP_MINUTE + 5], "{received:#?}");
        for hour in 7..=30 {
            pool.advance_minutes(60);
            pay(&pool, CoinId::DEFAULT, &address(1), hour).await;
            pool.send().await;
            received.extend(subjects().await.into_iter().map(|it| (u64::from(hour) * 60, it)));
        }
        assert_eq!(minutes_with(&received, "XEL paid"), [60, 60 + DAY_MINUTES]);
        assert_eq!(minutes_with(&received, "Pool: 0.00048 XEL paid"), [60 + DAY_MINUTES]);
    }
}
