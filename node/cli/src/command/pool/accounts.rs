//! `raftpool pool accounts`, `move`, `withdraw-fees`, `reverse` and `confirm`

use clap::Args;
use raftpool_api::audit::types::ChangeByHand;
use raftpool_api::dto::Decimal;
use raftpool_api::finance::admin::WithdrawRequest;
use raftpool_api::finance::funds::{ConfirmMoveRequest, MoveRequest, ReverseRequest};
use raftpool_api::ledger::account_types::AccountsAndReserve;
use raftpool_api::{At, paths};
use raftpool_client::admin_client::{AdminClient, AdminClientError};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::{now_ms, user_name};
use serde_json::json;

use super::statement::statement;
use crate::amount::AmountInput;
use crate::arguments::{ConfigArgs, RequiredReason};
use crate::contract::Report;
use crate::operation_id::{self, OperationId};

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
    /// Amount with its unit, such as "2.5 XEL" or "250 atomic"
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse)]
    amount: AmountInput,
    #[command(flatten)]
    reason: RequiredReason,
    /// Accept a deposit that the wallet does not show, or a debit of coins that have already left
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    id: OperationId,
}

#[derive(Debug, Args)]
pub(crate) struct WithdrawArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Address that receives the fees
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// Amount with its unit, such as "2.5 XEL"; the default is all available fees
    #[arg(long, value_name = "AMOUNT", value_parser = AmountInput::parse)]
    amount: Option<AmountInput>,
    #[command(flatten)]
    reason: RequiredReason,
    #[command(flatten)]
    id: OperationId,
}

#[derive(Debug, Args)]
pub(crate) struct ReverseArgs {
    #[command(flatten)]
    target: MoveIndexArgs,
    #[command(flatten)]
    id: OperationId,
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

pub(super) async fn show(args: &ConfigArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.coin_client(option, Access::Ordinary).await?;
    // The accounts are worth showing without the wallet's balance.
    let wallet = client.get(paths::CLUSTER).await.ok().and_then(|status| status.latest_audit());
    let text = |it: &At<AccountsAndReserve>| statement(&it.value, wallet, client.coin(), now_ms());
    let report = Report::fetch(&client, paths::ACCOUNTS, text).await?;
    let wallet = wallet.map(|it| {
        json!({
            "balance_atomic": it.balance_atomic, "owed_atomic": it.owed_atomic,
            "read_at_ms": it.at_ms,
        })
    });
    Ok(report.with_field("wallet", wallet))
}

pub(super) async fn move_funds(args: &MoveArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let amount_atomic = Decimal::from(args.amount.atomic(coin.currency)?);
    let request = MoveRequest {
        author: user_name(),
        reason: args.reason.text(),
        from: args.from.clone(),
        to: args.to.clone(),
        miner: args.miner.clone(),
        amount_atomic,
        is_forced: args.force,
        number: None,
        operation_id: args.id.get(&client).await?,
    };
    let changed = client.post(paths::MOVE_FUNDS, &request).await?;
    let [from, to] = [&args.from, &args.to].map(|account| match &args.miner {
        Some(miner) if account == "mature" => miner,
        _ => account,
    });
    let done = format!("{} moved from {from} to {to}", coin.amount(amount_atomic));
    let details = json!({
        "from": args.from, "to": args.to, "miner": args.miner, "amount_atomic": amount_atomic,
    });
    Ok(operation_id::report(&changed, &done, details, coin))
}

pub(super) async fn withdraw(args: &WithdrawArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let amount = args.amount.as_ref().map(|it| it.atomic(coin.currency)).transpose()?;
    let fees = client.get(paths::POOL_FEES).await?.value;
    let details = |amount: Decimal| json!({"miner": args.address, "amount_atomic": amount});
    let retained = coin.amount(fees.retained_atomic);
    let none = format!("no fees are available ({retained} retained)");
    let is_empty = amount.is_none() && fees.available_atomic.0 == 0;
    // An ID may belong to the withdrawal that took them, whose result the node returns.
    if is_empty && !args.id.is_given() {
        return Ok(Report::unchanged(&none, details(Decimal(0))));
    }
    let operation_id = args.id.get(&client).await?;
    let request = WithdrawRequest {
        author: user_name(),
        reason: args.reason.text(),
        address: args.address.clone(),
        amount_atomic: amount.map_or(fees.available_atomic, Decimal::from),
        number: fees.next_withdrawal,
        is_all: amount.is_none() && operation_id.is_some(),
        operation_id,
    };
    let changed = match client.post(paths::WITHDRAW_FEES, &request).await {
        Err(error) if is_empty && is_rejected_by_ledger(&error) => {
            return Ok(Report::unchanged(&none, details(Decimal(0))));
        }
        changed => changed?,
    };
    let amount = if changed.is_repeat {
        let parts = audit_entry(&client, changed.index).await?;
        Decimal(parts.iter().filter_map(|part| Some(part.amount_atomic?.0)).sum())
    } else {
        request.amount_atomic
    };
    let done = format!("{} of fees credited to {}", coin.amount(amount), args.address);
    Ok(operation_id::report(&changed, &done, details(amount), coin))
}

pub(super) async fn reverse(args: &ReverseArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let MoveIndexArgs { node, index, reason } = &args.target;
    let client = node.coin_client(option, Access::Financial).await?;
    let (done, details) = (format!("move {index} was reversed"), json!({"move_index": index}));
    if !args.id.is_given()
        && let Some(at) = reversal_of(&client, *index).await?
    {
        return Ok(already_reversed(*index, at));
    }
    let operation_id = args.id.get(&client).await?;
    let request =
        ReverseRequest { author: user_name(), reason: reason.text(), index: *index, operation_id };
    match client.post(paths::REVERSE_MOVE, &request).await {
        Err(error) if is_rejected_by_ledger(&error) => {
            Ok(already_reversed(*index, reversal_of(&client, *index).await?.ok_or(error)?))
        }
        changed => Ok(operation_id::report(&changed?, &done, details, client.coin())),
    }
}

fn already_reversed(index: u64, at: u64) -> Report {
    let state = format!("move {index} was already reversed at log index {at}");
    Report::unchanged(&state, json!({"move_index": index, "index": at}))
}

async fn reversal_of(client: &AdminClient, index: u64) -> anyhow::Result<Option<u64>> {
    Ok(audit_entry(client, index).await?.iter().find_map(|part| part.reversed_at_index))
}

pub(super) async fn confirm(args: &MoveIndexArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let index = args.index;
    let details = json!({"move_index": index});
    // Only a change from the panel can have waited, so any other index is a mistake.
    if audit_entry(&client, index).await?.iter().any(|part| part.author_id.is_some()) {
        let waiting = client.get(paths::STATUS).await?.value.waiting_moves;
        if waiting.iter().all(|it| it.entry.index != index) {
            return Ok(Report::unchanged(&format!("change {index} is not waiting"), details));
        }
    }
    let request = ConfirmMoveRequest { author: user_name(), reason: args.reason.text(), index };
    let changed = client.post(paths::CONFIRM_MOVE, &request).await?;
    let text = format!("move {index} was confirmed at log index {}", changed.index);
    Ok(Report::changed(text, details).with_field("index", changed.index))
}

/// Returns the audit log's rows for the command at a log index.
async fn audit_entry(client: &AdminClient, index: u64) -> anyhow::Result<Vec<ChangeByHand>> {
    let request = paths::CHANGES.with("before", index.saturating_add(1)).with("limit", 1);
    let mut rows = client.get(request).await?.value.items;
    rows.retain(|row| row.index == index);
    Ok(rows)
}

fn is_rejected_by_ledger(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref(), Some(AdminClientError::Rejected { status: 409, .. }))
}
