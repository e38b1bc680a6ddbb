//! `raftpool miner pay`

use clap::Args;
use raftpool_api::miners::admin_types::MinerTerms;
use raftpool_api::paths;
use raftpool_api::payouts::admin_types::PayMinerRequest;
use raftpool_client::admin_client::encode_path_segment;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::user_name;
use serde_json::json;

use crate::arguments::{ConfigArgs, OptionalReason};
use crate::contract::Report;
use crate::operation_id::{self, OperationId};

#[derive(Debug, Args)]
pub(crate) struct PayArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    #[command(flatten)]
    reason: OptionalReason,
    #[command(flatten)]
    id: OperationId,
}

pub(super) async fn execute(args: &PayArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let terms = client.get(paths::MINER_TERMS.with_segment(&encode_path_segment(&args.address)));
    let MinerTerms { address, funds, .. } = terms.await?.value;
    let details = json!({"miner": address, "balance_atomic": funds.ready_atomic});
    if funds.ready_atomic.0 == 0 {
        return Ok(Report::unchanged(&format!("{address} has no balance left to pay"), details));
    }
    // A payout that is being sent ends the request without paying the rest.
    if funds.payout_requested_at_ms.is_some() && funds.sending_atomic.0 == 0 {
        let state = format!("the payout of {address} is already requested");
        return Ok(Report::unchanged(&state, details));
    }
    let request = PayMinerRequest {
        author: user_name(),
        reason: args.reason.text("payout requested"),
        address,
        operation_id: args.id.get(&client).await?,
    };
    let changed = client.post(paths::PAY_MINER, &request).await?;
    let done = format!("the balance of {} was made payable", request.address);
    Ok(operation_id::report(&changed, &done, details, client.coin()))
}
