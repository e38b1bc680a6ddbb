//! The commands of `raftpool gateway` that change the ledger.

use anyhow::{Context, ensure};
use clap::Args;
use raftpool_api::dto::Decimal;
use raftpool_api::gateways::sale_types::SaleReceipt;
use raftpool_api::gateways::types::{
    DestinationConfirmation, GatewayRequest, RefundSettlement, SaleDecision, SaleDetail,
    SaleRecord, SaleResolution,
};
use raftpool_api::input::trimmed;
use raftpool_api::paths;
use raftpool_api::settings::types::Choice;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_ledger::command::{Provider, SaleState};
use raftpool_ledger::sales::{parse_fiat, provider_title, state_name};
use raftpool_server::system::{now_ms, user_name};
use raftpool_server::terminal::formatting::sanitize;
use serde_json::json;

use super::reports::{APPROVAL_NOTE, price_comparison, reconciliation};
use crate::arguments::{ConfigArgs, OptionalReason};
use crate::change;
use crate::contract::{Exit, Report};
use crate::operation_id::{self, OperationId};

#[derive(Debug, Args)]
pub(crate) struct SaleArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Sale ID
    sale: u64,
    #[command(flatten)]
    reason: OptionalReason,
}

#[derive(Debug, Args)]
pub(crate) struct ResolveArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Sale ID
    sale: u64,
    /// The outcome: paid, returned, or unknown to take a sale away from the leader
    #[arg(long = "as", value_name = "STATUS", value_parser = parse_state)]
    to: SaleState,
    /// The sale's current status; name another one to correct a sale that is not unknown
    #[arg(long, value_name = "STATUS", default_value = "unknown", value_parser = parse_state)]
    from: SaleState,
    /// The provider's ID of the payment
    #[arg(long, value_name = "ID")]
    provider_id: Option<String>,
    /// What you found: one line, stored permanently in the ledger and shown to the miner
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

/// Which refund, and who pays for it.
#[derive(Debug, Args)]
pub(crate) struct SettleArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Sale ID
    sale: u64,
    /// The unsettled amount that has come back, such as 12.34
    #[arg(long)]
    amount: String,
    /// The account that pays the coins: bought, reserve or a fee account
    #[arg(long, value_name = "ACCOUNT", default_value = "bought")]
    from: String,
    /// Credit nothing, because the miner has the money or is not owed it
    #[arg(long, conflicts_with = "from")]
    no_credit: bool,
    /// What you found: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: String,
    #[command(flatten)]
    id: OperationId,
}

#[derive(Debug, Args)]
pub(crate) struct ProviderArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The provider: paypal or stripe
    #[arg(value_parser = parse_provider)]
    provider: Provider,
    #[command(flatten)]
    reason: OptionalReason,
}

#[derive(Debug, Args)]
pub(crate) struct PauseArgs {
    #[command(flatten)]
    gateway: ProviderArgs,
    /// Also pause on-chain payouts until the gateway is reconciled; use this after restoring a
    /// backup that predates the gateway
    #[arg(long)]
    until_reconciled: bool,
}

#[derive(Debug, Args)]
pub(crate) struct ReconcileArgs {
    #[command(flatten)]
    gateway: ProviderArgs,
    /// Let on-chain payouts resume without it, and accept the payments without a key that it has
    /// reported, at the risk of paying a lost sale again
    #[arg(long, requires = "reason")]
    waive: bool,
}

#[derive(Debug, Args)]
pub(crate) struct RecordArgs {
    #[command(flatten)]
    gateway: ProviderArgs,
    /// The payment's key, which begins with `rp-`
    #[arg(long)]
    key: String,
    /// The miner's address
    #[arg(long, value_parser = crate::arguments::address)]
    address: String,
    /// Amount that the miner received, such as 12.34
    #[arg(long)]
    amount: String,
    /// Three-letter currency code
    #[arg(long, value_name = "CODE")]
    currency: String,
    /// The provider's ID of the payment
    #[arg(long, value_name = "ID")]
    provider_id: String,
}

#[derive(Debug, Args)]
pub(crate) struct ConfirmArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The miner's address
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// The PayPal email address or Stripe account that you verified; the command fails if the
    /// stored one differs
    #[arg(long)]
    account: Option<String>,
    /// How you verified the owner: one line, stored permanently in the ledger
    #[arg(long, value_name = "TEXT")]
    reason: String,
}

pub(super) async fn approve(args: &SaleArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let (client, id) = (args.node.coin_client(option, Access::Financial).await?, args.sale);
    let request = args.request("sale approved");
    let sale = find_sale(&client, id).await?;
    ensure!(!sale.receipt.is_rejected, "cannot approve sale {id}: it was rejected");
    let is_own = sale.approvals.iter().any(|it| it.author.eq_ignore_ascii_case(&request.author));
    if sale.awaits_approval && is_own {
        let state = format!("sale {id} has your approval, and is waiting for another operator's");
        return Ok(Report::unchanged(&state, ()).with_field("awaits_approval", true));
    }
    if sale.awaits_approval {
        // Once it is approved, the sale may be sent or replaced at any moment.
        let status = client.get(paths::GATEWAYS).await?.value;
        print!("{}{APPROVAL_NOTE}", price_comparison(&sale.receipt, &status, client.coin()));
    }
    let changed = change::apply(&client, paths::APPROVE_SALE, &request).await?;
    // A failed read must not hide that the approval was recorded.
    let awaits_approval = find_sale(&client, id).await.ok().map(|sale| sale.awaits_approval);
    let done = match awaits_approval {
        Some(true) => {
            format!("recorded your approval; sale {id} is waiting for a second operator's")
        }
        Some(false) => format!("sale {id} is approved"),
        None => format!("recorded your approval; it is unknown whether sale {id} needs another"),
    };
    let report = change::report(changed, &done, &format!("sale {id} is already approved"));
    Ok(report.with_field("awaits_approval", awaits_approval))
}

pub(super) async fn reject(args: &SaleArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let (client, id) = (args.node.coin_client(option, Access::Financial).await?, args.sale);
    let request = args.request("sale rejected");
    let changed = change::apply(&client, paths::REJECT_SALE, &request).await?;
    let done = format!(
        "rejected sale {id} and returned its coins to the balance\n\
         the balance is sold again after 24 hours; hold the address to prevent that"
    );
    Ok(change::report(changed, &done, &format!("sale {id} is already rejected")))
}

pub(super) async fn resolve(args: &ResolveArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let request = SaleResolution {
        author: user_name(),
        reason: args.reason.clone(),
        sale_id: args.sale,
        from: args.from.into(),
        to: args.to.into(),
        provider_id: args.provider_id.clone(),
    };
    let client = args.node.coin_client(option, Access::Financial).await?;
    let (id, state) = (args.sale, state_name(args.to));
    let changed = change::apply(&client, paths::RESOLVE_SALE, &request).await?;
    if let Some(given) = args.provider_id.as_deref().filter(|_| changed.is_none()) {
        let stored = find_sale(&client, id).await?.receipt.provider_id;
        ensure!(
            stored.as_deref() == Some(trimmed(given)),
            "cannot change the provider's ID: sale {id} is already {state}, with {}",
            sanitize(stored.as_deref().unwrap_or("no ID"))
        );
    }
    let done = format!("sale {id} is now {state}");
    Ok(change::report(changed, &done, &format!("sale {id} is already {state}")))
}

pub(super) async fn settle(args: &SettleArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let (client, id) = (args.node.coin_client(option, Access::Financial).await?, args.sale);
    let before = find_sale(&client, id).await?.receipt;
    if let Some(credited) = args.earlier_credit(&before) {
        let amount = client.coin().amount(credited);
        let state = format!("the refund of sale {id} is already settled, with {amount}");
        // The ledger would ignore the request, although it asks for another outcome.
        ensure!(args.no_credit == (credited.0 == 0), "cannot change the credit: {state}");
        return Ok(Report::unchanged(&state, ()).with_field("credited_atomic", credited));
    }
    let request = RefundSettlement {
        author: user_name(),
        reason: args.reason.clone(),
        sale_id: id,
        amount: args.amount.clone(),
        from: (!args.no_credit).then(|| args.from.clone()),
        // A later refund of the same sale can have the same amount.
        operation_id: args.id.get(&client).await?,
    };
    let changed = client.post(paths::SETTLE_REFUND, &request).await?;
    // A failed read must not hide that the refund is settled.
    let after = find_sale(&client, id).await.ok();
    let refund = after.as_ref().and_then(|sale| {
        sale.receipt.refunds.iter().rfind(|refund| refund.settled_at_ms.is_some())
    });
    let credited = refund.map(|refund| refund.credited_atomic);
    let amount =
        credited.map_or_else(|| client.coin().unknown_amount(), |it| client.coin().amount(it));
    let done = format!("settled the refund of sale {id}, and credited {amount}");
    Ok(operation_id::report(&changed, &done, json!({"credited_atomic": credited}), client.coin()))
}

pub(super) async fn pause(args: &PauseArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let request = GatewayRequest {
        until_reconciled: Some(args.until_reconciled),
        ..args.gateway.request("gateway paused")
    };
    let client = args.gateway.node.coin_client(option, Access::Financial).await?;
    let changed = change::apply(&client, paths::PAUSE_GATEWAY, &request).await?;
    let provider = provider_title(args.gateway.provider);
    let done = format!("paused {provider}; payments that were already sent are still tracked");
    Ok(change::report(changed, &done, &format!("{provider} is already paused")))
}

pub(super) async fn resume(args: &ProviderArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let request = args.request("gateway resumed");
    let changed = change::apply(&client, paths::RESUME_GATEWAY, &request).await?;
    let provider = provider_title(args.provider);
    let state = format!("{provider} is not paused");
    Ok(change::report(changed, &format!("resumed {provider}"), &state))
}

pub(super) async fn reconcile(
    ReconcileArgs { gateway, waive }: &ReconcileArgs,
    option: &CoinOption,
) -> anyhow::Result<Report> {
    let client = gateway.node.coin_client(option, Access::financial_if(*waive)).await?;
    let provider = provider_title(gateway.provider);
    if *waive {
        let request = gateway.request("reconciliation waived");
        let changed = change::apply(&client, paths::WAIVE_RECONCILIATION, &request).await?;
        let done =
            format!("on-chain payouts no longer wait for {provider}; the gateway stays paused");
        let state = format!("on-chain payouts do not wait for {provider}");
        return Ok(change::report(changed, &done, &state));
    }
    let states = client.get(paths::GATEWAYS).await?.value.gateways;
    let state = states.iter().find(|it| it.provider == gateway.provider);
    let state = state.with_context(|| format!("the pool does not use {provider}"))?;
    let is_current = state.reconciled_at_ms.is_some() && !state.must_reconcile;
    let agrees = is_current && state.differences.is_empty();
    let exit = if agrees { Exit::Success } else { Exit::Failure };
    Ok(Report::new(reconciliation(state, now_ms()), state).with_exit(exit))
}

pub(super) async fn record(args: &RecordArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let request = SaleRecord {
        author: user_name(),
        reason: args.gateway.reason.text("sale recorded"),
        provider: args.gateway.provider.into(),
        key: args.key.clone(),
        address: args.address.clone(),
        currency: args.currency.clone(),
        net: args.amount.clone(),
        provider_id: args.provider_id.clone(),
    };
    let client = args.gateway.node.coin_client(option, Access::Financial).await?;
    let changed = change::apply(&client, paths::RECORD_SALE, &request).await?;
    let done = format!("recorded the payment as a sale of {}", args.address);
    let list = client.coin().command("gateway list");
    let state = format!("the ledger already has this sale; {list} shows its status");
    Ok(change::report(changed, &done, &state))
}

pub(super) async fn confirm(args: &ConfirmArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let request = DestinationConfirmation {
        author: user_name(),
        reason: args.reason.clone(),
        address: args.address.clone(),
        account: args.account.clone(),
    };
    let client = args.node.coin_client(option, Access::Financial).await?;
    let changed = change::apply(&client, paths::CONFIRM_DESTINATION, &request).await?;
    let state = format!(
        "the waiting period of the destination of {} is over\n\
         `raftpool miner show` tells whether it still awaits the wallet's signature",
        args.address
    );
    Ok(change::report(changed, &state, &state))
}

async fn find_sale(client: &AdminClient, id: u64) -> anyhow::Result<SaleDetail> {
    let page = paths::SALES.with("before", id.saturating_add(1)).with("limit", 1);
    let sale = client.get(page).await?.value.items.pop();
    sale.filter(|it| it.receipt.id == id).with_context(|| format!("sale {id} does not exist"))
}

impl SettleArgs {
    /// Returns what was credited, if the sale's last refund has this amount and is settled.
    fn earlier_credit(&self, sale: &SaleReceipt) -> Option<Decimal> {
        let refund = sale.refunds.last().filter(|refund| refund.settled_at_ms.is_some())?;
        let minor = |amount: &str| parse_fiat(trimmed(amount), &sale.currency);
        let is_same = minor(&self.amount)? == minor(&refund.amount)?;
        is_same.then_some(refund.credited_atomic)
    }
}

impl SaleArgs {
    fn request(&self, action: &str) -> SaleDecision {
        SaleDecision { author: user_name(), reason: self.reason.text(action), sale_id: self.sale }
    }
}

impl ProviderArgs {
    fn request(&self, action: &str) -> GatewayRequest {
        GatewayRequest {
            author: user_name(),
            reason: self.reason.text(action),
            provider: self.provider.into(),
            until_reconciled: None,
        }
    }
}

fn parse_provider(input: &str) -> Result<Provider, String> {
    Choice::<Provider>::parse(input).map(|choice| choice.0)
}

fn parse_state(input: &str) -> Result<SaleState, String> {
    Choice::<SaleState>::parse(input).map(|choice| choice.0)
}
