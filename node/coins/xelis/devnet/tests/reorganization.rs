//! Each daemon's mempool and the wallet's state after a reorganization or a restart.

use raftpool_xelis_chain::{Network, Wallet, WalletClient};
use raftpool_xelis_devnet::Devnet;
use serde_json::{Value, json};

use crate::common::{DEADLINE, build, config, fund, start, submit, *};

/// Returns the mempool sizes of the two daemons.
async fn pending(devnet: &Devnet) -> [Value; 2] {
    let urls = devnet.daemon_urls();
    let count = async |index: usize| get(&urls[index], "get_info").await["mempool_size"].clone();
    [count(0).await, count(1).await]
}

async fn restart(devnet: &Devnet, daemon: usize) {
    devnet.control().stop_daemon(daemon).await.unwrap();
    devnet.control().start_daemon(daemon).await.unwrap();
}

fn executed(devnet: &Devnet) -> usize {
    devnet.control().state().executed.len()
}

/// Starts a network in which daemon 0 executed a transaction while partitioned, and its branch was
/// then overtaken.
async fn start_with_reverted_transaction() -> (Devnet, Value) {
    let devnet = start_with_two_daemons().await;
    fund(&devnet, 30);
    let built = build(&devnet, 0).await;
    devnet.control().set_synced(0, false).await.unwrap();
    submit(&devnet, &built).await;
    control(&devnet, "produce_blocks", json!({"daemon": 0})).await;
    devnet.control().produce_blocks(20, None).unwrap();
    devnet.control().set_synced(0, true).await.unwrap();
    devnet.control().produce_blocks(5, None).unwrap();
    assert_eq!(pending(&devnet).await, [1, 0]);
    assert_eq!(executed(&devnet), 0);
    (devnet, json!({"data": built["tx_as_hex"]}))
}

#[tokio::test]
async fn reverted_transaction_spreads_only_when_sent_to_another_daemon() {
    let (devnet, data) = start_with_reverted_transaction().await;
    let urls = devnet.daemon_urls();
    let rejected = call_error_kind(&urls[0], "submit_transaction", data.clone()).await;
    assert_eq!(rejected, "TX_ALREADY_IN_MEMPOOL");
    assert_eq!(pending(&devnet).await, [1, 0]);
    call_ok(&urls[1], "submit_transaction", data).await;
    assert_eq!(pending(&devnet).await, [1, 1]);
    devnet.control().produce_blocks(1, None).unwrap();
    assert_eq!(executed(&devnet), 1);
    assert_eq!(pending(&devnet).await, [0, 0]);
}

#[tokio::test]
async fn reverted_transaction_is_mined_only_by_its_own_daemon() {
    let (devnet, _) = start_with_reverted_transaction().await;
    for (daemon, expected) in [(1, 0), (0, 1)] {
        control(&devnet, "produce_blocks", json!({"daemon": daemon})).await;
        assert_eq!(executed(&devnet), expected);
    }
    assert_eq!(pending(&devnet).await, [0, 0]);
}

#[tokio::test]
async fn a_restarted_daemon_has_only_the_transactions_of_its_peers() {
    let (devnet, data) = start_with_reverted_transaction().await;
    restart(&devnet, 0).await;
    assert_eq!(pending(&devnet).await, [0, 0]);

    call_ok(&devnet.daemon_url(), "submit_transaction", data).await;
    restart(&devnet, 0).await;
    restart(&devnet, 1).await;
    assert_eq!(pending(&devnet).await, [1, 1]);

    devnet.control().set_synced(0, false).await.unwrap();
    assert_eq!(pending(&devnet).await, [1, 1]);
    restart(&devnet, 0).await;
    assert_eq!(pending(&devnet).await, [0, 1]);
}

fn client(devnet: &Devnet) -> WalletClient {
    let url = devnet.wallet_url();
    WalletClient::new(&url, "wallet", "wallet", Network::Devnet, DEADLINE).unwrap()
}

async fn nonce_and_balance(wallet: &WalletClient) -> (u64, u64) {
    let nonce = wallet.nonce().await.unwrap();
    (nonce, wallet.balance_atomic().await.unwrap())
}

#[tokio::test]
async fn orphaned_reward_stays_in_balance_until_rescan_or_next_reward() {
    let devnet = start(config(1)).await;
    let (control, wallet) = (devnet.control(), client(&devnet));
    let pool = fund(&devnet, 3);
    let before = nonce_and_balance(&wallet).await;
    for rescans in [true, false] {
        let lost = control.produce_blocks(1, Some(&pool)).unwrap()[0];
        let with_reward = nonce_and_balance(&wallet).await;
        control.orphan(lost).unwrap();
        control.produce_blocks(30, None).unwrap();
        assert_eq!(nonce_and_balance(&wallet).await, with_reward);
        if rescans {
            assert!(wallet.rescan(u64::MAX).await.is_err());
            wallet.rescan(5).await.unwrap();
            assert_eq!(nonce_and_balance(&wallet).await, before);
        }
    }
    fund(&devnet, 1);
    let followed = nonce_and_balance(&wallet).await;
    wallet.rescan(5).await.unwrap();
    assert_eq!(nonce_and_balance(&wallet).await, followed);
}

#[tokio::test]
async fn reverted_payment_leaves_stale_nonce_until_restart() {
    let devnet = start(config(1)).await;
    let (control, wallet) = (devnet.control(), client(&devnet));
    fund(&devnet, 3);
    control.produce_blocks(30, None).unwrap();
    let before = nonce_and_balance(&wallet).await;
    submit(&devnet, &build(&devnet, 0).await).await;
    control.produce_blocks(1, None).unwrap();
    let executed = nonce_and_balance(&wallet).await;
    assert_eq!(executed.0, 1);
    control.rewind(1, false).unwrap();
    assert_eq!(wallet.spends(0).await.unwrap(), []);
    assert_eq!(nonce_and_balance(&wallet).await, executed);
    control.stop_wallet(0).await.unwrap();
    control.start_wallet(0).await.unwrap();
    assert_eq!(nonce_and_balance(&client(&devnet)).await, before);
}
