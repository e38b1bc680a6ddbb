//! `raftpool pool income`

use std::collections::BTreeMap;
use std::ops::Range;

use anyhow::Context;
use clap::{Args, ValueEnum};
use raftpool_api::finance::admin::IncomeDay;
use raftpool_api::paths;
use raftpool_base::time::DAY_MS;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::incentives::{date_of, day_of, start_ms};
use raftpool_server::terminal::progress::Progress;
use serde_json::{Value, json};

use crate::arguments::ConfigArgs;
use crate::contract::Report;
use crate::period::Period;

/// The fields that the text shows as the pool's revenue.
const REVENUE: [&str; 4] =
    ["pplns_fees_atomic", "solo_fees_atomic", "reserve_result_atomic", "rounding_atomic"];

#[derive(Debug, Args)]
pub(crate) struct IncomeArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// What a row covers; --since and --until are extended to whole days in UTC
    #[arg(long, value_name = "UNIT", value_enum, default_value_t = Unit::Day, ignore_case = true)]
    by: Unit,
    #[command(flatten)]
    period: Period,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Unit {
    Day,
    Month,
}

/// Atomic amounts under the API's names.
type Sums = BTreeMap<String, i128>;

/// The sums by date. Their number grows with the calendar, not with the pool.
#[derive(Default)]
struct Income {
    rows: BTreeMap<String, Sums>,
    total: Sums,
}

pub(super) async fn execute(args: &IncomeArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let period = args.period.range_ms()?;
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let income = fetch(&client, day_of(period.start)..period.end.div_ceil(DAY_MS), args.by).await?;
    Ok(Report::new(income.describe(client.coin()), income.to_json()).about(&client))
}

async fn fetch(client: &AdminClient, days: Range<u64>, unit: Unit) -> anyhow::Result<Income> {
    let _progress = Progress::waiting("reading the journal");
    let (mut income, mut next_index) = (Income::default(), Some(0));
    while let Some(index) = next_index {
        let request = paths::INCOME.with("since_ms", start_ms(days.start));
        let page = client.get(request.with("from_index", index)).await?.value;
        for day in page.days.iter().filter(|day| days.contains(&day.day)) {
            income.add(day, unit)?;
        }
        let is_over = page.days.last().is_some_and(|day| day.day >= days.end);
        next_index = page.next_from_index.filter(|_| !is_over);
    }
    Ok(income)
}

impl Income {
    /// Adds a day, or the part of it that one page has.
    fn add(&mut self, day: &IncomeDay, unit: Unit) -> anyhow::Result<()> {
        let date = date_of(day.day).context("invalid day in the node's response")?;
        let format = match unit {
            Unit::Day => "%Y-%m-%d",
            Unit::Month => "%Y-%m",
        };
        let row = self.rows.entry(date.strftime(format).to_string()).or_default();
        for (name, value) in json!(day).as_object().into_iter().flatten() {
            if let Some(text) = value.as_str() {
                let atomic: i128 = text.parse().context("invalid amount in the node's response")?;
                *row.entry(name.clone()).or_default() += atomic;
                *self.total.entry(name.clone()).or_default() += atomic;
            }
        }
        Ok(())
    }

    fn to_json(&self) -> Value {
        let amounts = |sums: &Sums| {
            Value::from_iter(sums.iter().map(|(name, sum)| (name.clone(), sum.to_string())))
        };
        let items = self.rows.iter().map(|(date, sums)| {
            let mut item = amounts(sums);
            item["date"] = json!(date);
            item
        });
        let items = Vec::from_iter(items);
        let mut total = amounts(&self.total);
        total["net_atomic"] = json!(sum_of(&self.total, "net_atomic").to_string());
        json!({"items": items, "total": total})
    }

    fn describe(&self, coin: &PoolCoin) -> String {
        if self.rows.is_empty() {
            return "no income or expenses in this period".into();
        }
        let line = |date: &str, [blocks, revenue, expenses, net]: [String; 4]| {
            format!("{date:<10} {blocks:>17} {revenue:>16} {expenses:>16} {net:>16}\n")
        };
        let number = |atomic: i128| {
            let sign = if atomic < 0 { "-" } else { "" };
            format!("{sign}{}", coin.currency.amount(atomic.unsigned_abs()).fixed())
        };
        let row = |date: &str, sums: &Sums| {
            let revenue: i128 = REVENUE.iter().map(|name| sum_of(sums, name)).sum();
            let net = sum_of(sums, "net_atomic");
            line(date, [sum_of(sums, "blocks_atomic"), revenue, revenue - net, net].map(number))
        };
        let net = format!("NET ({})", coin.currency.symbol());
        let mut text =
            line("DATE", ["BLOCK REWARDS", "REVENUE", "EXPENSES", &net].map(String::from));
        text.extend(self.rows.iter().map(|(date, sums)| row(date, sums)));
        text + &row("total", &self.total)
    }
}

fn sum_of(sums: &Sums, name: &str) -> i128 {
    sums.get(name).copied().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use raftpool_api::finance::admin::IncomePage;
    use raftpool_ledger::view;

    use super::*;

    #[test]
    fn parts_of_a_day_and_days_of_a_month_are_added() {
        // 2027-01-31 continues on a second page.
        let days = [(20_848, 100, 0), (20_849, 20, 0), (20_849, 3, 50), (20_850, 0, 7)];
        let (mut by_day, mut by_month) = (Income::default(), Income::default());
        for (day, pplns_fees_atomic, network_fees_atomic) in days {
            let income =
                view::Income { pplns_fees_atomic, network_fees_atomic, ..Default::default() };
            let page = view::IncomePage { days: [(day, income)].into(), next_index: None };
            let page = IncomePage::from(page);
            by_day.add(&page.days[0], Unit::Day).unwrap();
            by_month.add(&page.days[0], Unit::Month).unwrap();
        }
        let json = by_day.to_json();
        assert_eq!(json["items"][1]["date"], "2027-01-31");
        assert_eq!(json["items"][1]["net_atomic"], "-27");
        assert_eq!(json["total"]["pplns_fees_atomic"], "123");
        assert_eq!(
            by_month.describe(&PoolCoin::default()),
            "DATE           BLOCK REWARDS          REVENUE         EXPENSES        NET (XEL)\n\
             2027-01           0.00000000       0.00000123       0.00000050       0.00000073\n\
             2027-02           0.00000000       0.00000000       0.00000007      -0.00000007\n\
             total             0.00000000       0.00000123       0.00000057       0.00000066\n"
        );
    }
}
