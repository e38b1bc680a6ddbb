//! Tests the wallet's state after a reorganization, using the pool's client.

use raftpool_chain::{Network, Wallet, WalletClient};
use raftpool_devnet::Devnet;

use crate::common::{DEADLINE, build, config, fund, start, submit};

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
