//! `raftpool ledger replay`

mod incentives;

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Read, stdin};
use std::path::Path;

use anyhow::{Context, bail, ensure};
use raftpool_api::ledger::export::{
    Amounts, EXPORT_FORMAT, EXPORT_FORMAT_WORK, ExportRow, miners_accounts,
};
use raftpool_base::text;
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::terminal::formatting::sanitize;
use serde_json::json;

use crate::contract::{Exit, Report};
use incentives::IncentiveCheck;

pub(super) fn execute(file: Option<&Path>) -> anyhow::Result<Report> {
    let problems = match file {
        Some(file) => {
            replay(File::open(file).with_context(|| format!("cannot open {}", file.display()))?)?
        }
        None => replay(stdin())?,
    };
    let (text, exit) = if problems.is_empty() {
        ("every balance is the sum of its entries".into(), Exit::Success)
    } else {
        (String::from_iter(problems.iter().map(|it| sanitize(it) + "\n")), Exit::Failure)
    };
    Ok(Report::new(text, json!({"problems": problems})).with_exit(exit))
}

/// Replays an export and returns all discrepancies. Ignores the blank lines that editors may add.
fn replay(export: impl Read) -> anyhow::Result<Vec<String>> {
    let mut replay = Replay::default();
    for (line, number) in text::lines(export).zip(1..) {
        let line = line.with_context(|| format!("cannot read line {number}"))?;
        let line = line.trim();
        if line.is_empty() {
            continue;
        }
        let row = serde_json::from_str(line).with_context(|| {
            format!("invalid line {number}: expected an export created with `--format json`")
        })?;
        replay.add(row).with_context(|| format!("in line {number}"))?;
    }
    replay.finish()
}

type Sums = BTreeMap<String, i128>;

/// The running sums of an export, and the closing balances that they must match.
#[derive(Default)]
struct Replay {
    has_header: bool,
    coin: PoolCoin,
    entries: u64,
    lines: u64,
    accounts: Sums,
    miners: BTreeMap<String, Sums>,
    closing: Option<Sums>,
    miners_closing: BTreeMap<String, Sums>,
    incentives: IncentiveCheck,
    problems: Vec<String>,
}

impl Replay {
    fn add(&mut self, row: ExportRow) -> anyhow::Result<()> {
        self.incentives.add(&row);
        match row {
            ExportRow::Head { format, index, is_selection, coin, .. } => {
                ensure!(
                    !is_selection,
                    "cannot replay an export that contains only part of the journal: export again \
                     without an account, miner, block, payout or time filter"
                );
                ensure!(
                    matches!(format, EXPORT_FORMAT..=EXPORT_FORMAT_WORK),
                    "unsupported export format {format}: expected {EXPORT_FORMAT} to \
                     {EXPORT_FORMAT_WORK}"
                );
                self.has_header = true;
                self.coin = PoolCoin::of_export(coin.as_ref())?;
                self.incentives.coin = self.coin.clone();
                if self.coin.is_default {
                    println!("ledger at log index {index}")
                } else {
                    println!("ledger of {} at log index {index}", sanitize(&self.coin.name))
                }
            }
            ExportRow::Entry { index, kind, amounts, .. } => {
                self.entries += 1;
                let amounts = read(&amounts)?;
                let sum: i128 = amounts.values().sum();
                if sum != 0 {
                    let sum = self.coin.signed_amount(sum);
                    self.problems
                        .push(format!("entry {index} ({kind}) is out of balance by {sum}"));
                }
                add(&mut self.accounts, amounts);
            }
            ExportRow::Line { miner, amounts, .. } => {
                self.lines += 1;
                add(self.miners.entry(miner).or_default(), read(&amounts)?);
            }
            ExportRow::Accounts { amounts } => self.closing = Some(read(&amounts)?),
            ExportRow::Miner { miner, amounts } => {
                self.miners_closing.insert(miner, read(&amounts)?);
            }
            ExportRow::Rules(_)
            | ExportRow::Work(_)
            | ExportRow::Bonus(_)
            | ExportRow::BonusPart(_)
            | ExportRow::Credit(_) => {}
        }
        Ok(())
    }

    /// Returns all discrepancies.
    fn finish(mut self) -> anyhow::Result<Vec<String>> {
        if !self.has_header {
            bail!("invalid ledger export: the header line is missing");
        }
        let Some(closing) = self.closing.take() else {
            bail!("incomplete export: the closing balances are missing");
        };
        println!("{} entries, {} miner lines", self.entries, self.lines);
        let coin = &self.coin;
        compare(&mut self.problems, coin, "the pool", &closing, &self.accounts);
        let mut miners_sums = Sums::new();
        for (miner, sums) in &self.miners {
            add(&mut miners_sums, sums.clone());
            let closing = self.miners_closing.remove(miner).unwrap_or_default();
            compare(&mut self.problems, coin, miner, &closing, sums);
        }
        for (miner, closing) in &self.miners_closing {
            compare(&mut self.problems, coin, miner, closing, &Sums::new());
        }
        for account in miners_accounts() {
            let of = |sums: &Sums| sums.get(account).copied().unwrap_or_default();
            let (pool_sum, miners_sum) = (of(&self.accounts), of(&miners_sums));
            if pool_sum != miners_sum {
                let (pool_sum, miners_sum) =
                    (coin.signed_amount(pool_sum), coin.signed_amount(miners_sum));
                self.problems.push(format!(
                    "{account} changed by {pool_sum}, but the miners' lines add up to {miners_sum}"
                ));
            }
        }
        self.problems.extend(self.incentives.finish());
        Ok(self.problems)
    }
}

fn compare(problems: &mut Vec<String>, coin: &PoolCoin, owner: &str, closing: &Sums, sums: &Sums) {
    let names: std::collections::BTreeSet<_> = closing.keys().chain(sums.keys()).collect();
    for name in names {
        let of = |sums: &Sums| sums.get(name).copied().unwrap_or_default();
        let (closing, sum) = (of(closing), of(sums));
        if closing != sum {
            let (closing, sum) = (coin.signed_amount(closing), coin.signed_amount(sum));
            problems
                .push(format!("{owner} has {closing} in {name}, but its entries add up to {sum}"));
        }
    }
}

fn read(amounts: &Amounts) -> anyhow::Result<Sums> {
    let amounts = amounts.iter();
    amounts
        .map(|(account, amount)| {
            let amount =
                amount.parse().with_context(|| format!("invalid amount {amount} in {account}"))?;
            Ok((account.clone(), amount))
        })
        .collect()
}

fn add(into: &mut Sums, amounts: Sums) {
    for (account, amount) in amounts {
        *into.entry(account).or_default() += amount;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXPORT: &str = r#"{"row":"head","format":1,"network":"devnet","pool_address":"p","index":9,"digest":""}
{"row":"entry","index":2,"kind":"block_settled","time_ms":1,"author":"n","reason":"","block_number":1,"payout_id":null,"amounts":{"income":"-100","mature":"99","fees_pplns":"1"}}
{"row":"line","index":2,"kind":"block_settled","miner":"a","amounts":{"mature":"99"},"shares":0}
{"row":"accounts","amounts":{"income":"-100","mature":"99","fees_pplns":"1"}}
{"row":"miner","miner":"a","amounts":{"mature":"99"}}"#;

    fn problems(export: &str) -> anyhow::Result<Vec<String>> {
        replay(export.as_bytes()).map_err(|error| anyhow::anyhow!("{error:#}"))
    }

    #[test]
    fn tolerates_bom_and_crlf_and_explains_wrong_formats() {
        let saved = format!("\u{feff}{}\r\n\r\n", EXPORT.replace('\n', "\r\n  \r\n"));
        assert_eq!(problems(&saved).unwrap(), Vec::<String>::new());
        let wide: Vec<u8> = saved.encode_utf16().flat_map(u16::to_le_bytes).collect();
        assert_eq!(replay(&wide[..]).unwrap(), Vec::<String>::new());
        let cause = |bytes: &[u8]| replay(bytes).unwrap_err().to_string();
        assert_eq!(cause(b"\n\xfc\n"), "cannot read line 2");
        assert!(cause(b"index,kind\n").contains("--format json"));
    }

    #[test]
    fn consistent_export_has_no_problems() {
        assert_eq!(problems(EXPORT).unwrap(), Vec::<String>::new());
    }

    #[test]
    fn discrepancy_of_one_atomic_unit_is_detected() {
        for (right, wrong, expected) in [
            (
                r#""mature":"99","fees"#,
                r#""mature":"98","fees"#,
                "out of balance by -0.00000001 XEL",
            ),
            (
                r#"a","amounts":{"mature":"99"},"#,
                r#"a","amounts":{"mature":"98"},"#,
                "a has 0.00000099 XEL",
            ),
            (
                r#""accounts","amounts":{"income":"-100""#,
                r#""accounts","amounts":{"income":"-99""#,
                "the pool has -0.00000099 XEL",
            ),
            (
                r#"a","amounts":{"mature":"99"}}"#,
                r#"b","amounts":{"mature":"99"}}"#,
                "b has 0.00000099 XEL",
            ),
        ] {
            let corrupted = EXPORT.replacen(right, wrong, 1);
            assert_ne!(corrupted, EXPORT, "{right}");
            let problems = problems(&corrupted).unwrap();
            assert!(
                problems.iter().any(|found| found.contains(expected)),
                "{expected}: {problems:?}"
            );
        }
    }

    #[test]
    fn incomplete_filtered_empty_and_newer_exports_are_rejected() {
        let half: Vec<_> = EXPORT.lines().take(3).collect();
        assert!(problems(&half.join("\n")).unwrap_err().to_string().contains("incomplete export"));
        let part = EXPORT.replacen("\"digest\":\"\"", "\"digest\":\"\",\"is_selection\":true", 1);
        assert!(problems(&part).unwrap_err().to_string().contains("part of the journal"));
        assert!(problems("").unwrap_err().to_string().contains("invalid ledger export"));
        let newer = EXPORT.replacen("\"format\":1", "\"format\":4", 1);
        assert!(problems(&newer).unwrap_err().to_string().contains("format 4"));
    }

    #[test]
    fn problems_use_coin_of_export() {
        let coin = r#""digest":"","coin":{"name":"monero","symbol":"XMR","decimals":12}"#;
        let export = EXPORT.replacen(r#""digest":"""#, coin, 1);
        let found = problems(&export.replacen("-100", "-101", 1)).unwrap();
        assert!(found[0].ends_with("by -0.000000000001 XMR"), "{found:?}");
    }
}
