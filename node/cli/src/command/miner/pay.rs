//! `raftpool miner pay`

use clap::Args;
use raftpool_api::paths;
use raftpool_api::payouts::admin_types::PayMinerRequest;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::user_name;

use crate::arguments::{ConfigArgs, OptionalReason};

#[derive(Debug, Args)]
pub(crate) struct PayArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    #[command(flatten)]
    reason: OptionalReason,
}

pub(super) async fn execute(args: &PayArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let request = PayMinerRequest {
        author: user_name(),
        reason: args.reason.text("payout requested"),
        address: args.address.clone(),
    };
    client.post(paths::PAY_MINER, &request).await?;
    println!("the balance of {} is payable; check with `raftpool payout simulate`", args.address);
    Ok(())
}
