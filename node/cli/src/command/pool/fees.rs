//! `raftpool pool withdraw-fees`

use std::path::PathBuf;

use anyhow::ensure;
use clap::Args;
use raftpool::system::user_name;
use raftpool_api::dto::Decimal;
use raftpool_api::dto::finance::WithdrawRequest;
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};

use crate::amount::AmountInput;

/// How much of the fees goes to whom, and why.
#[derive(Debug, Args)]
pub(crate) struct WithdrawArgs {
    /// Configuration file of the node
    config: PathBuf,
    /// Address that receives the fees
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// Amount, in atomic units or with the coin's symbol, such as "2.5 XEL"; the default is all
    /// available fees
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse)]
    amount: Option<AmountInput>,
    /// Reason for the change: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

pub(super) async fn withdraw(args: &WithdrawArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = AdminClient::from_config_file(&args.config)?;
    let client = client.select(option, Access::Financial).await?;
    let coin = client.coin();
    let amount = args.amount.as_ref().map(|it| it.atomic(coin.currency));
    let amount = amount.transpose()?;
    let fees = client.get(paths::POOL_FEES).await?.value;
    ensure!(
        fees.available_atomic.0 > 0,
        "cannot withdraw fees: none are available ({} retained)",
        coin.amount(fees.retained_atomic)
    );
    let request = WithdrawRequest {
        author: user_name(),
        reason: args.reason.clone(),
        address: args.address.clone(),
        amount_atomic: amount.map_or(fees.available_atomic, Decimal::from),
        number: fees.next_withdrawal,
    };
    let changed = client.post(paths::WITHDRAW_FEES, &request).await?;
    println!(
        "{} of fees credited to {} at log index {}",
        coin.amount(request.amount_atomic),
        args.address,
        changed.index
    );
    Ok(())
}
