//! End-to-end test with the real daemon and wallet.

use std::{sync::Arc, time::Duration};

use anyhow::Result;

use crate::daemon::{BlockOutcome, BlockStatus, KeyImageStatus, SendOutcome, TransactionStatus};
use crate::regtest::{self, BLOCKS_FOR_RINGS, RegtestDaemon, RegtestWallet, SigningKey};
use crate::wallet::{Payee, Priority, SignedTransaction, TransferKind};
use crate::{Daemon, DaemonSet, Failure, HttpTransport, Login, Network};
use crate::{SignatureError, TransportError, verify_signature};

#[tokio::test]
#[ignore = "needs Monero"]
async fn the_real_daemon_and_wallet_mine_sign_pay_and_reorganize() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let mut chain = RegtestDaemon::start(&directory.path().join("daemon")).await?;
    // The first block initializes RandomX, which takes about as long as creating the wallet.
    let (path, other) = (directory.path().join("wallet"), regtest::address(0));
    let (mut wallet, _) =
        tokio::try_join!(RegtestWallet::start(&path, &chain), chain.generate(1, &other))?;
    chain.generate(BLOCKS_FOR_RINGS, wallet.address()).await?;

    assert!(wallet.client().rpc_version().await?.starts_with("1."));
    check_login(&chain).await?;
    check_signatures(&wallet).await?;
    let payout = async {
        let transaction = pay(&chain, &wallet).await?;
        mine_and_reorganize(&chain, &wallet, &transaction).await
    };
    let path = directory.path().join("copy");
    let (copy, paid) = tokio::join!(wallet.duplicate(&path, &chain), payout);
    let (copy, ()) = (copy?, paid?);
    assert_eq!(copy.address(), wallet.address());
    // The wallet must know the output after the restart, before it has scanned anything.
    wallet.client().store().await?;
    let output = wallet.client().unspent_outputs().await?[0].key_image;
    wallet.client().freeze(output).await?;
    let tip = chain.client().tip().await?;
    tokio::try_join!(wallet.restart(), chain.restart_with_difficulty(500))?;
    assert!(!wallet.client().is_frozen(output).await?);
    let template = chain.client().block_template(&other).await?;
    assert_eq!((template.prev_hash, template.difficulty.get()), (tip.hash, 500));
    Ok(())
}

async fn check_login(chain: &RegtestDaemon) -> Result<()> {
    let wrong = Login { password: "wrong".to_owned(), ..chain.login().clone() };
    for login in [None, Some(wrong)] {
        let transport = HttpTransport::new(&chain.url(), login, Duration::from_secs(30))?;
        let error = Daemon::new(Arc::new(transport)).info().await.unwrap_err();
        assert_eq!(error.failure, Failure::Transport(TransportError::Denied));
    }
    // Concurrent calls use several connections, each with its own challenge.
    futures_util::future::try_join_all((0..20).map(|_| chain.client().info())).await?;
    Ok(())
}

async fn check_signatures(wallet: &RegtestWallet) -> Result<()> {
    // Long enough to need a two-byte varint length.
    let message = "Grüße\n".repeat(20);
    for (index, address) in [(0, wallet.address()), (1, &wallet.create_subaddress().await?)] {
        for (key, expected) in
            [(SigningKey::Spend, Ok(())), (SigningKey::View, Err(SignatureError::ViewKey))]
        {
            let signature = wallet.sign(&message, index, key).await?;
            assert_eq!(verify_signature(address, message.as_bytes(), &signature), expected);
        }
    }
    Ok(())
}

/// Builds two transactions from the same output and sends both.
async fn pay(chain: &RegtestDaemon, wallet: &RegtestWallet) -> Result<SignedTransaction> {
    let (daemon, wallet) = (chain.client(), wallet.client());
    wallet.refresh().await?;
    assert_eq!(wallet.tip_height().await?, daemon.tip().await?.height);
    let outputs = wallet.unspent_outputs().await?;
    let unlocked: Vec<_> = outputs.iter().filter(|output| output.is_unlocked).collect();
    for output in &unlocked[1..] {
        wallet.freeze(output.key_image).await?;
    }
    assert_eq!(wallet.balance().await?.unlocked_atomic, unlocked[0].amount_atomic);
    let payees = [Payee { address: regtest::address(1), amount_atomic: 1_000_000_000_000 }];
    let first = wallet.build_transaction(&payees, Priority::Low).await?;
    let second = wallet.build_transaction(&payees, Priority::Low).await?;
    assert_eq!(first.key_images, [unlocked[0].key_image]);
    for output in &unlocked[1..] {
        wallet.thaw(output.key_image).await?;
    }
    assert_eq!(daemon.transactions(&[first.id]).await?, [TransactionStatus::Unknown]);

    let set = DaemonSet::new(Network::Regtest, vec![daemon.clone()]);
    set.poll().await;
    let info = daemon.info().await?;
    assert_eq!(daemon.probe_tip().await?, (info.tip_height, info.tip_hash));
    assert_eq!(set.send_raw_transaction(&first.blob).await.outcome()?, SendOutcome::Accepted);
    chain.wait_until_relayed(first.id).await?;
    assert_eq!(set.send_raw_transaction(&second.blob).await.outcome()?, SendOutcome::DoubleSpend);
    Ok(first)
}

async fn mine_and_reorganize(
    chain: &RegtestDaemon,
    wallet: &RegtestWallet,
    transaction: &SignedTransaction,
) -> Result<()> {
    let daemon = chain.client();
    let template = daemon.block_template(wallet.address()).await?;
    assert_eq!(template.transaction_count, 1);
    let (block, height) = (template.block(&[1; 16], [1, 2, 3, 4]), template.height);
    let BlockOutcome::Accepted(header) = daemon.submit_block(&block).await? else {
        anyhow::bail!("the block was not accepted");
    };
    assert_eq!(header.reward_atomic, template.reward_atomic);
    assert_eq!(
        daemon.coinbase_sum(height, 1).await?.fees_atomic,
        u128::from(transaction.fee_atomic)
    );
    assert_eq!(
        daemon.transactions(&[transaction.id]).await?,
        [TransactionStatus::InBlock { height }]
    );
    wallet.client().refresh().await?;
    let transfers = wallet.client().transfers(height..=height).await?;
    let found: Vec<_> = transfers.iter().map(|found| (found.kind, found.id)).collect();
    assert_eq!(
        found,
        [(TransferKind::Block, header.miner_tx_hash), (TransferKind::Out, transaction.id)]
    );

    chain.reorganize(2, &regtest::address(0)).await?;
    assert!(matches!(daemon.block_status(block.id, height).await?, BlockStatus::Displaced(_)));
    assert_eq!(daemon.submit_block(&block).await?, BlockOutcome::NotInMainChain);
    let spent = daemon.is_key_image_spent(&transaction.key_images).await?;
    assert_eq!(spent, [KeyImageStatus::SpentInPool]);
    Ok(())
}
