//! Tests the wallet's state after a reorganization, using the pool's client.

use raftpool_chain::{Network, Wallet, WalletClient};
use raftpool_devnet::Devnet;

use crate::common::{DEADLINE, build, config, fund, start, submit};

fn client(devnet: &Devnet) -> WalletClient {
    let url = devnet.wallet_url();
    WalletClient::new(&url, "wallet", "wallet", Network::Devnet, DEADLINE).unwrap()
}

async fn figures(wallet: &WalletClient) -> (u64, u64) {
    let nonce = wallet.nonce().await.unwrap();
    (nonce, wallet.balance_atomic().await.unwrap())
}

#[tokio::test]
async fn an_orphaned_reward_stays_in_the_balance_until_a_rescan_or_the_next_reward() {
    let devnet = start(config(1)).await;
    let (control, wallet) = (devnet.control(), client(&devnet));
    let pool = fund(&devnet, 3);
    let before = figures(&wallet).await;
    for rescans in [true, false] {
        let lost = control.produce_blocks(1, Some(&pool)).unwrap()[0];
        let with_reward = figures(&wallet).await;
        control.orphan(lost).unwrap();
        control.produce_blocks(30, None).unwrap();
        assert_eq!(figures(&wallet).await, with_reward);
        if rescans {
            assert!(wallet.rescan(u64::MAX).await.is_err());
            wallet.rescan(5).await.unwrap();
            assert_eq!(figures(&wallet).await, before);
        }
    }
    fund(&devnet, 1);
    let followed = figures(&wallet).await;
    wallet.rescan(5).await.unwrap();
    assert_eq!(figures(&wallet).await, followed);
}

#[tokio::test]
async fn an_undone_payment_leaves_the_history_but_not_the_nonce_until_a_restart() {
    let devnet = start(config(1)).await;
    let (control, wallet) = (devnet.control(), client(&devnet));
    fund(&devnet, 3);
    control.produce_blocks(30, None).unwrap();
    let before = figures(&wallet).await;
    submit(&devnet, &build(&devnet, 0).await).await;
    control.produce_blocks(1, None).unwrap();
    let executed = figures(&wallet).await;
    assert_eq!(executed.0, 1);
    control.rewind(1, false).unwrap();
    assert_eq!(wallet.spends(0).await.unwrap(), []);
    assert_eq!(figures(&wallet).await, executed);
    control.stop_wallet(0).await.unwrap();
    control.start_wallet(0).await.unwrap();
    assert_eq!(figures(&client(&devnet)).await, before);
}
