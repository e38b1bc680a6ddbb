//! Checks that each coin's price sources work and quote the currency that its gateways need.

use raftpool_ledger::price::{Prices, format_nano};
use raftpool_server::config::{CoinConfig, PriceSection};
use raftpool_server::finding::{Finding, error_chain};
use raftpool_server::node::PricePoller;
use raftpool_server::system::now_ms;

pub(super) async fn examine(coin: &CoinConfig) -> Vec<Finding> {
    let subject = coin.key("price");
    let advice = "use one currency in `[price]` and `[settings.gateway]`";
    let mismatch = coin.price_currency_mismatch();
    let mut findings = Vec::from_iter(mismatch.map(|it| Finding::warning(&subject, it, advice)));
    if let Some(section) = &coin.sections.price {
        findings.push(examine_sources(&subject, section).await);
    }
    findings
}

async fn examine_sources(subject: &str, section: &PriceSection) -> Finding {
    let mut poller = match PricePoller::new(section.clone()) {
        Ok(poller) => poller,
        Err(error) => {
            let advice = "install the system's CA certificates";
            return Finding::problem(subject, error_chain(error), advice);
        }
    };
    let advice = "allow outgoing HTTPS, or replace the faulty sources; see `raftpool help fiat`";
    let agreed = poller.query(now_ms(), &Prices::default()).await;
    match (agreed, poller.faulty_sources(u64::MAX)) {
        (Err(problem), _) | (Ok(_), Some(problem)) => Finding::warning(subject, problem, advice),
        (Ok(nano), None) => {
            let (price, currency) = (format_nano(nano), &section.currency);
            Finding::fine(subject, format!("all sources agree on {price} {currency}"))
        }
    }
}
