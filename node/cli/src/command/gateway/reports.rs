//! The read-only `raftpool gateway` subcommands.

use clap::Args;
use raftpool_api::dto::Decimal;
use raftpool_api::gateways::provider_fees::ProviderFees;
use raftpool_api::gateways::sale_types::{SaleReceipt, SaleRefund};
use raftpool_api::gateways::types::{GatewayState, GatewayStatus, SaleDetail};
use raftpool_api::{At, paths};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::command::Provider;
use raftpool_ledger::price::format_nano;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::{ago, date_time, pluralize, sanitize, table};
use serde_json::json;

use crate::arguments::ConfigArgs;
use crate::contract::Report;
use crate::period::Period;
use crate::wording::approval_line;

const DEFAULT_LIMIT: usize = 20;
const NOT_OFFERED: &str = "no payment gateway is offered\n";
pub(super) const APPROVAL_NOTE: &str = "an approval bounds the money and the coins; if the price \
    moves by more than the spread,\nthe sale is replaced at the current price, within those bounds;\n\
    only one below the pool's minimum sale needs a new approval\n";

#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Show only the sales of this address
    #[arg(long, value_parser = crate::arguments::address)]
    address: Option<String>,
    #[command(flatten)]
    period: Period,
    /// Maximum number of sales to show; defaults to 20, or with --since to all
    #[arg(long, value_name = "COUNT")]
    limit: Option<usize>,
}

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// The month in UTC, such as 2026-11
    month: String,
}

pub(super) async fn status(args: &ConfigArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.coin_client(option, Access::Ordinary).await?;
    let text = |status: &At<GatewayStatus>| status_text(&status.value, client.coin(), now_ms());
    Report::fetch(&client, paths::GATEWAYS, text).await
}

pub(super) async fn budget(args: &ConfigArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.coin_client(option, Access::Ordinary).await?;
    let text = |status: &At<GatewayStatus>| budget_text(&status.value, client.coin());
    Report::fetch(&client, paths::GATEWAYS, text).await
}

pub(super) async fn list(args: &ListArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let period = args.period.range_ms()?;
    let default_limit = if args.period.since.is_some() { usize::MAX } else { DEFAULT_LIMIT };
    let limit = args.limit.unwrap_or(default_limit);
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let (mut sales, mut before) = (Vec::new(), None::<u64>);
    loop {
        let mut request = paths::SALES;
        if let Some(address) = &args.address {
            request = request.with("address", address);
        }
        if let Some(before) = before {
            request = request.with("before", before);
        }
        let page = client.get(request).await?.value;
        // A single older sale does not end the list, because a restore records lost ones late.
        let is_older = page.items.iter().all(|it| it.receipt.reserved_at_ms < period.start);
        let items = page.items.into_iter();
        sales.extend(items.filter(|it| period.contains(&it.receipt.reserved_at_ms)));
        before = page.next_before;
        if before.is_none() || is_older || sales.len() >= limit {
            break;
        }
    }
    sales.truncate(limit);
    let text = if sales.is_empty() {
        "no sales".to_owned()
    } else {
        sales_table(&sales, client.coin(), "RESERVED", |sale| date_time(sale.reserved_at_ms))
    };
    Ok(Report::new(text, sales).about(&client))
}

pub(super) async fn export(args: &ExportArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let request = || paths::EXPORT_SALES.with("month", &args.month);
    let mut part = client.get(request()).await?.value;
    // Printed at the end, so that a failure does not leave a file that looks complete.
    let mut csv = std::mem::take(&mut part.csv);
    while let Some(before) = part.next_before {
        part = client.get(request().with("before", before)).await?.value;
        csv.push_str(&part.csv);
    }
    Ok(Report::new(csv.as_str(), json!({"month": args.month, "csv": csv})))
}

/// Formats a gateway's latest reconciliation, and the operations that are blocked until the next
/// one.
pub(super) fn reconciliation(state: &GatewayState, now_ms: u64) -> String {
    let mut text = match state.reconciled_at_ms {
        None => "not reconciled yet\n".to_owned(),
        Some(at_ms) => format!(
            "reconciled {}: {}, {}\n",
            ago(at_ms, now_ms),
            pluralize(state.payments, "payment"),
            pluralize(state.differences.len(), "difference"),
        ),
    };
    let differences = state.differences.iter();
    text.extend(differences.map(|line| format!("- {}\n", sanitize(line))));
    if state.must_reconcile {
        text.push_str("the gateway cannot resume until a reconciliation finds no differences\n");
    }
    if state.holds_payouts {
        text.push_str("on-chain payouts cannot resume either\n");
    }
    text
}

/// Formats the fees as a section of a report, which is empty for a pool without sales.
pub(crate) fn provider_fees_text(fees: &[ProviderFees]) -> String {
    if fees.is_empty() {
        return String::new();
    }
    let row = |fees: &ProviderFees| {
        let amount = if fees.provider == Provider::Stripe {
            "billed separately by Stripe".to_owned()
        } else {
            format!("{} {}", fees.amount, sanitize(&fees.currency))
        };
        [format!("  {}", fees.month), fees.provider.to_string(), amount]
    };
    format!("\nProviders' fees, paid in currency\n{}", table(&Vec::from_iter(fees.iter().map(row))))
}

/// Formats what an approval of the sale permits, with the sale's price and the current one.
pub(super) fn price_comparison(
    sale: &SaleReceipt,
    status: &GatewayStatus,
    coin: &PoolCoin,
) -> String {
    let current = status.terms.as_ref().and_then(|terms| price(terms.price_nano, &terms.currency));
    format!(
        "sale {}: {} {} for {} at a price of {}; the current price is {}\n",
        sale.id,
        sale.net,
        sanitize(&sale.currency),
        coin.amount(sale.amount_atomic),
        price(sale.price_nano, &sale.currency).as_deref().unwrap_or("unknown"),
        current.as_deref().unwrap_or("unknown"),
    )
}

fn price(price_nano: Option<Decimal>, currency: &str) -> Option<String> {
    Some(format!("{} {}", format_nano(u64::try_from(price_nano?.0).ok()?), sanitize(currency)))
}

fn status_text(status: &GatewayStatus, coin: &PoolCoin, now_ms: u64) -> String {
    let since = |sale: &SaleReceipt| ago(sale.changed_at_ms, now_ms);
    let mut text = match &status.terms {
        None => NOT_OFFERED.to_owned(),
        Some(terms) if terms.price_nano.is_none() => {
            format!("no current price in {}: nothing is sold\n", terms.currency)
        }
        Some(_) => String::new(),
    };
    for state in &status.gateways {
        let summary = match (&state.paused_reason, state.is_offered) {
            (Some(reason), _) => format!("paused: {}", sanitize(reason)),
            (None, true) => "running".to_owned(),
            (None, false) => "not offered".to_owned(),
        };
        text.push_str(&format!("{}: {summary}\n", state.provider));
        let details = reconciliation(state, now_ms);
        text.extend(details.lines().map(|line| format!("  {line}\n")));
    }
    if status.open_sales.is_empty() {
        text.push_str("no open sales\n")
    } else {
        text.push_str(&sales_table(&status.open_sales, coin, "SINCE", since))
    }
    for receipt in status.open_sales.iter().map(|sale| &sale.receipt) {
        if !receipt.reason.is_empty() {
            text.push_str(&format!("sale {}: {}\n", receipt.id, sanitize(&receipt.reason)));
        }
    }
    for sale in status.open_sales.iter().filter(|sale| sale.attempts == 0) {
        text.push_str(&price_comparison(&sale.receipt, status, coin));
    }
    if status.open_sales.iter().any(|sale| sale.awaits_approval) {
        text.push_str(APPROVAL_NOTE);
    }
    for approved in &status.approved_sales {
        let address = sanitize(&approved.sale.receipt.address);
        text.push_str(&format!("{address}: {}\n", approval_line(approved, coin)));
    }
    if !status.refunded_sales.is_empty() {
        text.push_str("refunds to settle:\n");
        text.push_str(&sales_table(&status.refunded_sales, coin, "SINCE", since));
    }
    for receipt in status.refunded_sales.iter().map(|sale| &sale.receipt) {
        let (id, currency) = (receipt.id, sanitize(&receipt.currency));
        let line = |it: &SaleRefund| format!("sale {id}: {} {currency} came back\n", it.amount);
        text.extend(receipt.refunds.last().map(line));
    }
    text
}

fn budget_text(status: &GatewayStatus, coin: &PoolCoin) -> String {
    let budget = &status.budget;
    let coins = [
        ("in open sales", coin.amount(budget.selling_atomic)),
        ("bought", coin.amount(budget.bought_atomic)),
    ];
    let row = |(name, value): (&str, String)| [name.to_owned(), value];
    let provider_fees = provider_fees_text(&status.provider_fees);
    let Some(terms) = &status.terms else {
        return format!("{NOT_OFFERED}{}{provider_fees}", table(&coins.map(row)));
    };
    let fiat = |value: &str| format!("{value} {}", terms.currency);
    let percent = |bps: u32| format!("{}.{:02}%", bps / 100, bps % 100);
    let price = price(terms.price_nano, &terms.currency).unwrap_or_else(|| "none".to_owned());
    let fee = format!("{} + {}", percent(terms.fee_bps), fiat(&terms.fixed_fee));
    let rows = [
        ("price", price),
        ("spread", percent(terms.spread_bps)),
        ("fee", fee),
        ("minimum sale", fiat(&terms.minimum)),
        ("maximum first sale", fiat(&terms.first_maximum)),
        ("maximum sale", fiat(&terms.maximum)),
        ("daily limit", fiat(&terms.daily_limit)),
        ("used today", fiat(&budget.used)),
        ("remaining today", fiat(&budget.remaining)),
    ];
    table(&Vec::from_iter(rows.into_iter().chain(coins).map(row))) + &provider_fees
}

fn sales_table(
    sales: &[SaleDetail],
    coin: &PoolCoin,
    time_heading: &str,
    time: impl Fn(&SaleReceipt) -> String,
) -> String {
    let header =
        ["SALE", "STATUS", time_heading, "PROVIDER", "AMOUNT", "PAYMENT", "ADDRESS", "KEY"];
    let mut rows = vec![header.map(str::to_owned)];
    for sale in sales {
        let receipt = &sale.receipt;
        let (received, needed) = (sale.approvals.len(), sale.approvals_needed);
        rows.push([
            receipt.id.to_string(),
            if sale.awaits_approval {
                format!("{received} of {needed} approvals")
            } else if let Some(author) = &sale.rejected_by {
                format!("rejected by {}", sanitize(author))
            } else {
                receipt.status.to_string()
            },
            time(receipt),
            receipt.provider.to_string(),
            coin.amount(receipt.amount_atomic),
            format!("{} {}", receipt.net, sanitize(&receipt.currency)),
            sanitize(&receipt.address),
            sanitize(&sale.key),
        ]);
    }
    table(&rows)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status() -> GatewayStatus {
        let terms = json!({
            "providers": ["paypal"], "currency": "JPY", "price_nano": null, "spread_bps": 205,
            "fee_bps": 100, "fixed_fee": "25", "minimum": "500", "maximum": "50000",
            "first_maximum": "2000", "daily_limit": "200000",
        });
        let gateway = json!({
            "provider": "paypal", "is_offered": true, "paused_reason": "a\u{7}difference",
            "must_reconcile": true, "holds_payouts": false, "reconciled_at_ms": 0, "payments": 2,
            "differences": ["sale 1 is missing"],
        });
        let sale = json!({
            "id": 7, "address": "4A", "provider": "paypal", "status": "reserved",
            "amount_atomic": "150000001", "currency": "JPY", "spread_bps": 205, "gross": "2000",
            "fee": "45", "net": "1955", "reserved_at_ms": 0, "changed_at_ms": 0, "reason": "",
            "key": "rp-1", "attempts": 0, "provider_fee": "0", "awaits_approval": true,
            "approvals": [], "approvals_needed": 2, "moved": [], "refunds": [],
        });
        let status = json!({
            "node_id": 1, "leader_id": 1, "term": 1, "is_current": true, "terms": terms,
            "budget": {"used": "2000", "remaining": "198000", "selling_atomic": "1", "bought_atomic": "0"},
            "gateways": [gateway], "open_sales": [sale], "approved_sales": [],
            "refunded_sales": [], "provider_fees": [],
        });
        serde_json::from_value(status).unwrap()
    }

    #[test]
    fn status_and_budget_show_blockers_and_use_coin_units() {
        let (status, coin) = (status(), PoolCoin::sample());
        let text = status_text(&status, &coin, 60_000) + budget_text(&status, &coin).as_str();
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        for part in [
            "no current price in JPY",
            "paypal: paused: a difference",
            "reconciled 1 minute ago: 2 payments, 1 difference - sale 1 is missing",
            "cannot resume until",
            "7 0 of 2 approvals 1 minute ago paypal 0.000150000001 XMR 1955 JPY 4A rp-1",
            "price none spread 2.05% fee 1.00% + 25 JPY",
            "remaining today 198000 JPY in open sales 0.000000000001 XMR",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
    }

    #[test]
    fn sale_that_awaits_approval_is_shown_with_both_prices() {
        let mut status = status();
        status.open_sales[0].receipt.price_nano = Some(Decimal(50_000_000_000));
        status.terms.as_mut().unwrap().price_nano = Some(Decimal(35_000_000_000));
        let text = status_text(&status, &PoolCoin::sample(), 0);
        assert!(text.contains("XMR at a price of 50 JPY; the current price is 35 JPY"), "{text}");
        assert!(text.contains("an approval bounds the money and the coins"), "{text}");
    }

    #[test]
    fn budget_shows_what_paypal_charged_and_that_stripe_bills_separately() {
        let fees = |provider: Provider| ProviderFees {
            month: "2026-11".into(),
            provider: provider.into(),
            amount: "40".into(),
            currency: "JPY".into(),
        };
        let provider_fees = vec![fees(Provider::Paypal), fees(Provider::Stripe)];
        let text = budget_text(&GatewayStatus { provider_fees, ..status() }, &PoolCoin::sample());
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        assert!(text.contains("2026-11 paypal 40 JPY 2026-11 stripe billed separately"), "{text}");
    }
}
