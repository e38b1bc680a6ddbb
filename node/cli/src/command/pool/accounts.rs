//! `raftpool pool accounts`, `move`, `reverse` and `confirm`

use clap::Args;
use raftpool_api::finance::funds::{ConfirmMoveRequest, MoveRequest, ReverseRequest};
use raftpool_api::ledger::account_types::AccountsAndReserve;
use raftpool_api::{At, paths};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::{now_ms, user_name};

use super::statement::statement;
use crate::amount::AmountInput;
use crate::arguments::{ConfigArgs, OutputFormat, QueryArgs, RequiredReason};
use crate::wording::undone_lines;

#[derive(Debug, Args)]
pub(crate) struct MoveArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Source account: deposits, reserve, fees_pplns, fees_solo, fees_pps, fees_fpps, rounding,
    /// donations, bonus, bought, or mature for a miner's balance
    #[arg(long, value_name = "ACCOUNT")]
    from: String,
    /// Destination account: reserve, bonus, fees_pplns, fees_pps, fees_fpps, donations, deposits,
    /// reconciled, or mature for a miner's balance
    #[arg(long, value_name = "ACCOUNT")]
    to: String,
    /// Address of the miner whose balance is the source or destination
    #[arg(long, value_name = "ADDRESS", value_parser = crate::arguments::address)]
    miner: Option<String>,
    /// Amount, in atomic units or with the coin's symbol, such as "2.5 XEL"
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse)]
    amount: AmountInput,
    #[command(flatten)]
    reason: RequiredReason,
    /// Accept a deposit that the wallet does not show, or a debit of coins that have already left
    #[arg(long)]
    force: bool,
}

#[derive(Debug, Args)]
pub(crate) struct MoveIndexArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Log index of the move, as shown by `raftpool pool history`
    index: u64,
    #[command(flatten)]
    reason: RequiredReason,
}

pub(super) async fn show(args: &QueryArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let coin = client.coin();
    // The accounts are worth showing without the wallet's balance.
    let wallet = match args.output {
        OutputFormat::Text => client.get(paths::CLUSTER).await.ok(),
        OutputFormat::Json => None,
    };
    let wallet = wallet.and_then(|status| status.latest_audit());
    let text = |it: &At<AccountsAndReserve>| statement(&it.value, wallet, coin, now_ms());
    client.show(paths::ACCOUNTS, args.output, text).await
}

pub(super) async fn move_funds(args: &MoveArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let amount_atomic = args.amount.atomic(coin.currency)?;
    let request = MoveRequest {
        author: user_name(),
        reason: args.reason.text(),
        from: args.from.clone(),
        to: args.to.clone(),
        miner: args.miner.clone(),
        amount_atomic: amount_atomic.into(),
        is_forced: args.force,
        number: None,
    };
    let changed = client.post(paths::MOVE_FUNDS, &request).await?;
    let label = |account: &str| match &args.miner {
        Some(miner) if account == "mature" => miner.clone(),
        _ => account.to_owned(),
    };
    println!(
        "{} moved from {} to {} at log index {}",
        coin.amount(amount_atomic),
        label(&args.from),
        label(&args.to),
        changed.index
    );
    print!("{}", undone_lines(changed.undone, coin));
    Ok(())
}

pub(super) async fn reverse(args: &MoveIndexArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let request =
        ReverseRequest { author: user_name(), reason: args.reason.text(), index: args.index };
    let changed = client.post(paths::REVERSE_MOVE, &request).await?;
    println!("move {} was reversed at log index {}", args.index, changed.index);
    print!("{}", undone_lines(changed.undone, client.coin()));
    Ok(())
}

pub(super) async fn confirm(args: &MoveIndexArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let request =
        ConfirmMoveRequest { author: user_name(), reason: args.reason.text(), index: args.index };
    let changed = client.post(paths::CONFIRM_MOVE, &request).await?;
    println!("move {} was confirmed at log index {}", args.index, changed.index);
    Ok(())
}
