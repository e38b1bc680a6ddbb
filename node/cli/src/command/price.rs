//! `raftpool price`

use std::path::Path;
use std::time::Duration;

use clap::{Args, Subcommand};
use raftpool_api::input::{number, trimmed};
use raftpool_api::price::types::{Price, PriceChange, PriceRequest, PriceStatus};
use raftpool_api::{At, paths};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_ledger::price::{format_nano, format_price, is_currency, parse_nano};
use raftpool_server::config::{Config, PriceSection, environment};
use raftpool_server::system::{now_ms, user_name};
use raftpool_server::terminal::formatting::{ago, duration};
use serde_json::json;

use crate::arguments::{ChangeArgs, ConfigArgs, OptionalReason};
use crate::contract::Report;

/// Show or set the coin's price in a fiat currency
///
/// Payment gateways buy miners' balances at this price, and the site uses it to show fiat values.
/// The leader polls the sources in the `[price]` section, and a manual price takes precedence over
/// them. See `raftpool help fiat`.
#[derive(Debug, Subcommand)]
pub(crate) enum PriceCommand {
    /// Show the current price and the latest feed, held and manual prices
    Show(ConfigArgs),
    /// Set a manual price, which takes precedence over the feed until it expires
    ///
    /// Setting the same price again extends it, unless it would gain less than 1% of its time.
    Set(SetArgs),
    /// Accept a price that the feed holds because it moved by more than 20% within an hour
    Accept(ChangeArgs),
    /// Remove the manual price and return to the feed
    Clear(ChangeArgs),
}

#[derive(Debug, Args)]
pub(crate) struct SetArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Price of one coin, such as 0.05
    #[arg(value_parser = parse_price)]
    price: u64,
    /// Three-letter currency code; defaults to `price.currency`, or to USD
    #[arg(long, value_name = "CODE", value_parser = parse_currency)]
    currency: Option<String>,
    /// Time until the price expires, at most 30 days
    #[arg(long = "for", value_name = "TIME", default_value = "24h", value_parser = parse_lifetime)]
    lifetime: Duration,
    /// Set the price although it is more than 20% from the last known one, or in another currency
    #[arg(long)]
    confirm: bool,
    #[command(flatten)]
    reason: OptionalReason,
}

pub(super) async fn execute(command: &PriceCommand, option: &CoinOption) -> anyhow::Result<Report> {
    match command {
        PriceCommand::Show(args) => {
            let text = |status: &At<PriceStatus>| listing(&status.value, now_ms());
            let client = args.coin_client(option, Access::Ordinary).await?;
            Report::fetch(&client, paths::PRICE, text).await
        }
        PriceCommand::Set(args) => set(args, option).await,
        PriceCommand::Accept(args) => {
            let client = args.node.coin_client(option, Access::Financial).await?;
            let Some(held) = client.get(paths::PRICE).await?.value.held else {
                return Ok(Report::unchanged("no price is held", ()));
            };
            let text = format!("accepted the price of {}", format_price(&held.clone().into()));
            let details = json!({"currency": held.currency, "price_nano": held.price_nano});
            let reason = args.reason.text("price accepted");
            let index = send(&client, reason, PriceChange::Accept(held)).await?;
            Ok(Report::changed(text, details).with_field("index", index))
        }
        PriceCommand::Clear(args) => {
            let client = args.node.coin_client(option, Access::Financial).await?;
            if client.get(paths::PRICE).await?.value.manual.is_none() {
                return Ok(Report::unchanged("no manual price is set", ()));
            }
            let reason = args.reason.text("manual price cleared");
            let index = send(&client, reason, PriceChange::Clear).await?;
            Ok(Report::changed("cleared the manual price", json!({"index": index})))
        }
    }
}

async fn set(args: &SetArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let currency = match &args.currency {
        Some(currency) => currency.clone(),
        None => configured_currency(&args.node.config, &client.coin().name)?,
    };
    let lifetime_ms = u64::try_from(args.lifetime.as_millis()).unwrap_or(u64::MAX);
    let (price_nano, set_at_ms) = (args.price.into(), now_ms());
    let expires_at_ms = set_at_ms.saturating_add(lifetime_ms);
    let wanted = Price { currency: currency.clone(), price_nano, set_at_ms, expires_at_ms };
    let details = json!({"currency": currency, "price_nano": price_nano});
    let price = format!("{} {currency} for {}", format_nano(args.price), duration(lifetime_ms));
    if is_in_effect(&client.get(paths::PRICE).await?.value, &wanted) {
        return Ok(Report::unchanged(&format!("the price is already {price}"), details));
    }
    let change = PriceChange::Set { currency, price_nano, lifetime_ms, is_confirmed: args.confirm };
    let index = send(&client, args.reason.text("price set"), change).await?;
    Ok(Report::changed(format!("set the price to {price}"), details).with_field("index", index))
}

fn configured_currency(config_file: &Path, coin: &str) -> anyhow::Result<String> {
    let config = Config::load_without_secrets(config_file, environment()?)?;
    // The coin may be missing from this node's configuration.
    let section = config.coin(Some(coin)).ok().and_then(|coin| coin.sections.price);
    Ok(section.map_or_else(PriceSection::default_currency, |section| section.currency))
}

/// The expiry must match too, or a job that renews the price would let it lapse.
fn is_in_effect(status: &PriceStatus, wanted: &Price) -> bool {
    let tolerance_ms = (wanted.expires_at_ms - wanted.set_at_ms) / 100;
    status.current == status.manual
        && status.manual.as_ref().is_some_and(|manual| {
            (&manual.currency, manual.price_nano) == (&wanted.currency, wanted.price_nano)
                && manual.expires_at_ms.abs_diff(wanted.expires_at_ms) < tolerance_ms
        })
}

/// Returns the log index of the change.
async fn send(client: &AdminClient, reason: String, change: PriceChange) -> anyhow::Result<u64> {
    let request = PriceRequest { author: user_name(), reason, change };
    Ok(client.post(paths::CHANGE_PRICE, &request).await?.index)
}

fn listing(status: &PriceStatus, now_ms: u64) -> String {
    let describe = |price: &Price| {
        let expiry = match price.expires_at_ms.saturating_sub(now_ms) {
            0 => "expired".to_owned(),
            left_ms => format!("expires in {}", duration(left_ms)),
        };
        let age = ago(price.set_at_ms, now_ms);
        format!("{}, set {age}, {expiry}", format_price(&price.clone().into()))
    };
    let rows = [
        ("current", &status.current),
        ("feed", &status.feed),
        ("held", &status.held),
        ("manual", &status.manual),
    ];
    let lines = rows.map(|(name, price)| {
        let text = price.as_ref().map_or_else(|| "none".to_owned(), describe);
        format!("{name:<8} {text}\n")
    });
    lines.concat()
}

fn parse_price(input: &str) -> Result<u64, String> {
    let read = number(input).map_err(|error| error.to_string())?;
    parse_nano(&format!("{}.{}0", read.whole, read.fraction))
        .filter(|nano| *nano > 0)
        .ok_or_else(|| "expected a price between 0.000000001 and 1000000000".to_owned())
}

fn parse_currency(input: &str) -> Result<String, String> {
    let code = trimmed(input).to_ascii_uppercase();
    if is_currency(&code) {
        Ok(code)
    } else {
        Err("expected a three-letter code, such as USD".into())
    }
}

fn parse_lifetime(input: &str) -> Result<Duration, String> {
    let lifetime = crate::arguments::duration(input)?;
    match lifetime.as_secs() {
        0 => Err("expected at least 1 second".into()),
        _ => Ok(lifetime),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn price_arguments_are_parsed_leniently() {
        assert_eq!(parse_price(" 0,05 "), Ok(50_000_000));
        assert_eq!(parse_price("2"), Ok(2_000_000_000));
        assert!(parse_price("1,500").unwrap_err().contains("ambiguous"));
        assert!(parse_price("0").is_err());
        assert_eq!(parse_currency(" eur").as_deref(), Ok("EUR"));
        assert!(parse_lifetime("0s").is_err());
    }

    #[test]
    fn same_price_is_unchanged_only_until_renewing_it_matters() {
        let price = |nano: u64, set_at_ms| Price {
            currency: "USD".into(),
            price_nano: nano.into(),
            set_at_ms,
            expires_at_ms: set_at_ms + 86_400_000,
        };
        let manual = Some(price(5, 0));
        let status = PriceStatus { current: manual.clone(), feed: None, held: None, manual };
        assert!(is_in_effect(&status, &price(5, 60_000)));
        assert!(!is_in_effect(&status, &price(5, 3_600_000)));
        assert!(!is_in_effect(&status, &price(6, 0)));
        assert!(!is_in_effect(&PriceStatus { current: None, ..status }, &price(5, 0)));
    }

    #[test]
    fn an_expired_price_is_listed_as_expired() {
        let status = PriceStatus {
            current: None,
            feed: Some(Price {
                currency: "USD".into(),
                price_nano: 50_000_000_u64.into(),
                set_at_ms: 0,
                expires_at_ms: 60_000,
            }),
            held: None,
            manual: None,
        };
        assert_eq!(
            listing(&status, 120_000),
            "current  none\nfeed     0.05 USD, set 2 minutes ago, expired\nheld     none\nmanual   none\n"
        );
    }
}
