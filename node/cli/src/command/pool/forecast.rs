//! The estimated cost of incentives that `raftpool pool set` and `raftpool pool apply` print.

use std::time::{Duration, Instant};

use raftpool_api::dto::Decimal;
use raftpool_api::paths;
use raftpool_api::settings::types::AdminSettings;
use raftpool_api::settings::types::incentives::{ForecastRequest, IncentivesCost};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::pool_coin::PoolCoin;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(5);

pub(super) async fn print_estimate(
    client: &AdminClient,
    settings: AdminSettings,
) -> anyhow::Result<()> {
    println!("\nEstimated cost of these incentives over the last 30 full days:");
    let request = ForecastRequest { settings };
    let mut shown_at = Instant::now();
    loop {
        let response = client.post(paths::FORECAST, &request).await?.value;
        if let Some(cost) = response.cost {
            println!("{}", cost_listing(&cost, client.coin()));
            return Ok(());
        }
        if shown_at.elapsed() >= PROGRESS_INTERVAL {
            eprintln!("read {} miners", response.miners_read);
            shown_at = Instant::now();
        }
    }
}

fn cost_listing(cost: &IncentivesCost, coin: &PoolCoin) -> String {
    if cost.fees_atomic.0 == 0 {
        return "  nothing: the pool collected no fees in that period\n".into();
    }
    let line = |(name, amount, note): (&str, Decimal, &str)| {
        let bps = amount.0 * 10_000 / cost.fees_atomic.0;
        let (amount, whole, hundredths) = (coin.amount(amount), bps / 100, bps % 100);
        format!("  {name:<12} {amount:>22} {whole:>3}.{hundredths:02} %{note}\n")
    };
    let miners = format!(
        "{} of {} miners would have received a rebate",
        cost.miners_with_rebate, cost.miners
    );
    let lines = [
        ("fees", cost.fees_atomic, ""),
        ("rebates", cost.rebates_atomic, ""),
        ("commissions", cost.commissions_atomic, ""),
        ("bonus pool", cost.pot_atomic, ""),
        ("total", cost.total_atomic, ""),
        ("maximum", cost.at_most_atomic, "  if every miner had the top rebate and a referrer"),
    ];
    format!("{}  {miners}\n", lines.map(line).concat())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn cost_listing_matches_manual() {
        let cost = json!({
            "fees_atomic": "120000000000", "rebates_atomic": "15000000000",
            "commissions_atomic": "600000000", "pot_atomic": "5250000000",
            "total_atomic": "20850000000", "at_most_atomic": "28200000000",
            "miners": 410, "miners_with_rebate": 37,
        });
        let text = cost_listing(&serde_json::from_value(cost).unwrap(), &PoolCoin::default());
        let manual = raftpool_testkit::repository_file("docs/features/incentives.md");
        assert!(manual.contains(&format!("full days:\n{text}```")), "{text}");
    }
}
