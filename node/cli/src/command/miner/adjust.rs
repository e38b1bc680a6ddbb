//! `raftpool miner adjust`

use clap::{ArgGroup, Args};
use raftpool_api::finance::funds::MoveRequest;
use raftpool_api::paths;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::user_name;
use serde_json::json;

use crate::amount::AmountInput;
use crate::arguments::{ConfigArgs, RequiredReason};
use crate::contract::Report;
use crate::operation_id::{self, OperationId};

/// The ledger account that holds the miners' balances.
const BALANCE_ACCOUNT: &str = "mature";

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("amount").required(true))]
pub(crate) struct AdjustArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// Amount to add, with its unit, such as "2.5 XEL" or "250 atomic"
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse, group = "amount")]
    credit: Option<AmountInput>,
    /// Amount to subtract, from the balance or from a payment that has not been signed or sent
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse, group = "amount")]
    debit: Option<AmountInput>,
    /// Pool account that funds or receives the amount, as for `raftpool pool move`
    #[arg(long, value_name = "ACCOUNT", default_value = "fees_pplns")]
    account: String,
    #[command(flatten)]
    reason: RequiredReason,
    /// Allow a debit of coins that have already left, recorded as debt, or a credit from a deposit
    /// that the wallet does not show
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    id: OperationId,
}

pub(super) async fn execute(args: &AdjustArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let (from, to, verb) = match args.credit {
        Some(_) => (args.account.as_str(), BALANCE_ACCOUNT, "credited to"),
        None => (BALANCE_ACCOUNT, args.account.as_str(), "debited from"),
    };
    let amount = args.credit.as_ref().or(args.debit.as_ref());
    let amount_atomic = amount.map_or(Ok(0), |amount| amount.atomic(coin.currency))?;
    let request = MoveRequest {
        author: user_name(),
        reason: args.reason.text(),
        from: from.into(),
        to: to.into(),
        miner: Some(args.address.clone()),
        amount_atomic: amount_atomic.into(),
        is_forced: args.force,
        number: None,
        operation_id: args.id.get(&client).await?,
    };
    let changed = client.post(paths::MOVE_FUNDS, &request).await?;
    let done = format!("{} {verb} {}", coin.amount(amount_atomic), args.address);
    let details = json!({
        "from": from, "to": to, "miner": args.address, "amount_atomic": request.amount_atomic,
    });
    Ok(operation_id::report(&changed, &done, details, coin))
}
