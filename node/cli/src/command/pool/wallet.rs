//! `raftpool pool move-wallet`

use std::path::PathBuf;

use anyhow::{Context, ensure};
use clap::Args;
use raftpool::coins;
use raftpool::config::{Config, environment};
use raftpool::system::user_name;
use raftpool_api::dto::admin::MoveWalletRequest;
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};

/// The new wallet, and the reason for the move.
#[derive(Debug, Args)]
pub(crate) struct MoveWalletArgs {
    /// Configuration file of the node, containing the new address and wallet
    config: PathBuf,
    /// Reason for the change: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

pub(super) async fn execute(args: &MoveWalletArgs, option: &CoinOption) -> anyhow::Result<()> {
    let config = Config::load_without_secrets(&args.config, environment()?)?;
    let client = AdminClient::new(&config, &args.config)?;
    let client = client.select(option, Access::Financial).await?;
    let coin = client.coin();
    let mut configured = config.coin(Some(&coin.name))?;
    configured.wallet_password = configured.read_wallet_password()?;
    let stored = client.settings().await?;
    ensure!(
        configured.identity_mismatch(&stored).is_some(),
        "nothing was changed: the ledger already has the network and address in {}",
        args.config.display()
    );
    let confirmed = coins::confirm_identity(&configured).await;
    confirmed.context("nothing was changed")?;
    let pool = configured.sections.pool;
    let request = MoveWalletRequest {
        author: user_name(),
        reason: args.reason.clone(),
        network: pool.network,
        address: pool.address,
    };
    let changed = client.post(paths::MOVE_WALLET, &request).await?;
    println!(
        "moved {} to {} on {} at log index {}",
        coin.name, request.address, request.network, changed.index
    );
    println!("no node mines it now: update each node's configuration, and restart one at a time");
    println!(
        "if payouts are paused, run {} and {}",
        coin.command("payout reconcile --apply"),
        coin.command("payout resume")
    );
    println!("then create a backup with `raftpool backup create`");
    Ok(())
}
