//! `raftpool ledger export`

use std::io::{self, BufWriter, Write};
use std::ops::ControlFlow;
use std::path::Path;

use anyhow::{Context, anyhow, bail};
use clap::{Args, ValueEnum};
use raftpool_api::CsvWriter;
use raftpool_api::coins::types::CoinSummary;
use raftpool_api::ledger::export::selection::Selection;
use raftpool_api::ledger::export::{Amounts, EXPORT_FORMAT, ExportRow, export, miners_accounts};
use raftpool_api::paths::{self, Get};
use raftpool_client::admin_client::{AdminClient, AdminClientError, is_not_running};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::Account;
use raftpool_ledger::view::{account_by_name, account_name};
use raftpool_server::config::Config;
use raftpool_server::host::files::AtomicFile;
use raftpool_server::terminal::formatting::sanitize;
use raftpool_server::terminal::output::{Output, is_closed};
use serde_json::json;

use super::{load, read_stopped};
use crate::arguments::ConfigArgs;
use crate::contract::{Report, UsageError, is_json};
use crate::output_file::OutputFile;
use crate::period::Period;

/// Standard output is written in parts of this size.
const BUFFER_BYTES: usize = 64 * 1024;

/// The CSV columns. The last two are present only if the pool has ever had incentives.
const COLUMNS: [&str; 14] = [
    "index",
    "kind",
    "time_ms",
    "author",
    "reason",
    "block_number",
    "payout_id",
    "miner",
    "account",
    "amount_atomic",
    "shares",
    "score",
    "day",
    "fee_atomic",
];

/// Additional CSV columns for a non-default coin.
const COIN_COLUMNS: [&str; 3] = ["coin", "symbol", "decimals"];

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Export format
    #[arg(long, value_enum, default_value_t = ExportFormat::Json)]
    format: ExportFormat,
    /// Output file, which other users cannot read; `-` is standard output
    #[arg(long, value_name = "FILE", default_value = "-", value_parser = OutputFile::parse)]
    output: OutputFile,
    /// Export only changes to this account, such as mature, reserve or fees_pplns
    #[arg(long, value_name = "NAME", value_parser = account)]
    account: Option<Account>,
    /// Export only this miner's lines
    #[arg(long, value_name = "ADDRESS", value_parser = crate::arguments::address)]
    miner: Option<String>,
    /// Export only entries for the block with this number
    #[arg(long, value_name = "NUMBER")]
    block: Option<u64>,
    /// Export only entries for this payout
    #[arg(long, value_name = "ID")]
    payout: Option<u64>,
    #[command(flatten)]
    period: Period,
}

/// Format of an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ExportFormat {
    /// JSON Lines, as read by `raftpool ledger replay`
    Json,
    /// CSV with one row per account change, for spreadsheets
    Csv,
}

pub(super) async fn execute(args: &ExportArgs, option: &CoinOption) -> anyhow::Result<Report> {
    args.period.range_ms()?;
    match &args.output {
        OutputFile::File(file) => {
            write(args, option).await?;
            Ok(Report::new("", json!({"file": file.display().to_string()})))
        }
        OutputFile::Stdout if is_json() => bail!(UsageError(
            "--json reports on a written file, so it needs --output FILE; without --json, the \
             export itself is JSON Lines"
                .into()
        )),
        OutputFile::Stdout => match write(args, option).await {
            // The reader closed the pipe, which is not an error.
            Err(_) if is_closed() => Ok(Report::none()),
            written => written.map(|()| Report::none()),
        },
    }
}

async fn write(args: &ExportArgs, option: &CoinOption) -> anyhow::Result<()> {
    let mut writer = RowWriter::new(args.format, Sink::open(&args.output, &args.node.config)?);
    let selection = Selection {
        account: args.account,
        miner: args.miner.clone(),
        block_number: args.block,
        payout_id: args.payout,
        since_ms: args.period.since,
        until_ms: args.period.until,
    };
    match export_running(&args.node, option, &selection, &mut writer).await {
        Err(error) if is_not_running(&error) => {
            export_stopped(&load(&args.node.config)?, option, selection, &mut writer)?;
        }
        written => written?,
    }
    writer.finish()
}

async fn export_running(
    node: &ConfigArgs,
    option: &CoinOption,
    selection: &Selection,
    writer: &mut RowWriter,
) -> anyhow::Result<()> {
    let client = node.coin_client(option, Access::Ordinary).await?;
    match client.get_lines(&export_request(selection), &mut |line| writer.write_line(line)).await {
        Ok(()) => Ok(()),
        Err(error) => Err(explain_interruption(&client, error).await),
    }
}

/// Names the archive files that the node lacks. It can only abort a response that has begun, so the
/// error itself has no cause.
async fn explain_interruption(client: &AdminClient, error: anyhow::Error) -> anyhow::Error {
    if !matches!(error.downcast_ref(), Some(AdminClientError::NoResponse { .. })) {
        return error;
    }
    let Ok(status) = client.get_long_running(paths::ARCHIVE).await else {
        return error.context("cannot complete the export");
    };
    let own =
        status.value.segments.into_iter().filter(|segment| segment.coin == client.coin().name);
    let problems = Vec::from_iter(own.flat_map(|segment| segment.problems));
    if problems.is_empty() {
        anyhow!("cannot complete the export: {}; check the node's log", error.root_cause())
    } else {
        anyhow!("cannot complete the export: {}", sanitize(&problems.join("; ")))
    }
}

/// Resolves the selected coin from the ledger of a stopped node.
fn stored_coin(config: &Config, option: &CoinOption) -> anyhow::Result<(PoolCoin, CoinId)> {
    if option.is_default(Access::Ordinary) {
        return Ok((config.raw.default_kind().coin().into(), CoinId::DEFAULT));
    }
    let coins = read_stopped(config, |view| view.coins())?;
    let summaries: Vec<CoinSummary> = coins.iter().cloned().map(CoinSummary::from).collect();
    let selected = option.select(&PoolCoin::list(&summaries)?, Access::Ordinary)?;
    let coin = coins.iter().find(|coin| coin.name == selected.name);
    let id = coin.context("the ledger lacks the coin")?.params.id;
    Ok((selected, id))
}

fn export_stopped(
    config: &Config,
    option: &CoinOption,
    mut selection: Selection,
    writer: &mut RowWriter,
) -> anyhow::Result<()> {
    let (coin, id) = stored_coin(config, option)?;
    if let Some(miner) = &mut selection.miner {
        let coin = config.coin(Some(&coin.name))?;
        let addresses = coin.kind.addresses(&coin.sections.pool.network);
        let address = addresses.and_then(|addresses| addresses.canonical_input(miner));
        *miner = address.map_err(anyhow::Error::msg).context("invalid --miner")?;
    }
    let mut written = Ok(());
    read_stopped(config, |view| {
        view.in_coin(id, |view| {
            export(view, &selection, &mut |row| {
                written = writer.write(&row);
                if written.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })
        })
    })?;
    written
}

/// The destination of an export.
enum Sink {
    File(AtomicFile),
    Stdout(BufWriter<Output>),
}

impl Sink {
    fn open(output: &OutputFile, config_file: &Path) -> anyhow::Result<Self> {
        let OutputFile::File(file) = output else {
            return Ok(Self::Stdout(BufWriter::with_capacity(BUFFER_BYTES, Output)));
        };
        let canonical_paths = (file.canonicalize(), config_file.canonicalize());
        if matches!(canonical_paths, (Ok(output), Ok(config)) if output == config) {
            let cause = "the export would overwrite the configuration file";
            bail!(UsageError(format!("invalid --output: {cause}")));
        }
        let opened = AtomicFile::replacing_privately(file);
        Ok(Self::File(opened.with_context(|| format!("cannot create {}", file.display()))?))
    }

    fn finish(self) -> io::Result<()> {
        match self {
            Self::File(file) => file.finish(),
            Self::Stdout(mut output) => output.flush(),
        }
    }
}

impl Write for Sink {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Self::File(file) => file.write(bytes),
            Self::Stdout(output) => output.write(bytes),
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        match self {
            Self::File(file) => file.flush(),
            Self::Stdout(output) => output.flush(),
        }
    }
}

fn export_request(selection: &Selection) -> Get<()> {
    let numbers = [
        ("block", selection.block_number),
        ("payout", selection.payout_id),
        ("since_ms", selection.since_ms),
        ("until_ms", selection.until_ms),
    ];
    let mut export_request = paths::EXPORT;
    if let Some(account) = selection.account {
        export_request = export_request.with("account", account_name(account));
    }
    if let Some(miner) = &selection.miner {
        export_request = export_request.with("miner", miner);
    }
    for (name, number) in numbers {
        if let Some(number) = number {
            export_request = export_request.with(name, number);
        }
    }
    export_request
}

/// CSV writer state: the fields of the current entry, which each of its rows repeats, and the
/// number of columns.
#[derive(Default)]
struct CsvState {
    time_ms: u64,
    author: String,
    reason: String,
    block: String,
    payout: String,
    day: String,
    columns: usize,
    /// The cells of [`COIN_COLUMNS`], if the table has them.
    coin: Vec<String>,
}

enum RowWriter {
    Json(Sink),
    Csv(Box<CsvWriter<Sink>>, CsvState),
}

impl RowWriter {
    fn new(format: ExportFormat, out: Sink) -> Self {
        match format {
            ExportFormat::Json => Self::Json(out),
            ExportFormat::Csv => Self::Csv(Box::new(CsvWriter::new(out)), CsvState::default()),
        }
    }

    /// Writes a line of the node's response. It is already in the JSON format, and parsing it would
    /// take longer than the node takes to write it.
    fn write_line(&mut self, line: &str) -> anyhow::Result<()> {
        match self {
            Self::Json(out) => writeln!(out, "{line}").context("cannot write the export"),
            Self::Csv(csv, state) => {
                let row = serde_json::from_str(line).context("cannot parse the node's response")?;
                write_csv(csv, state, &row)
            }
        }
    }

    fn write(&mut self, row: &ExportRow) -> anyhow::Result<()> {
        match self {
            Self::Json(out) => {
                serde_json::to_writer(&mut *out, row).context("cannot write the export")?;
                out.write_all(b"\n").context("cannot write the export")
            }
            Self::Csv(csv, state) => write_csv(csv, state, row),
        }
    }

    fn finish(self) -> anyhow::Result<()> {
        let out = match self {
            Self::Json(out) => out,
            Self::Csv(csv, _) => csv.finish().context("cannot write the export")?,
        };
        out.finish().context("cannot write the export")
    }
}

fn write_csv(
    csv: &mut CsvWriter<Sink>,
    state: &mut CsvState,
    row: &ExportRow,
) -> anyhow::Result<()> {
    let number =
        |number: &Option<u64>| number.map_or_else(String::new, |number| number.to_string());
    match row {
        ExportRow::Head { format, coin, .. } => {
            if let Some(coin) = coin.clone() {
                state.coin = vec![coin.name, coin.symbol, coin.decimals.to_string()];
            }
            state.columns = COLUMNS.len() - if *format == EXPORT_FORMAT { 2 } else { 0 };
            let names = COLUMNS.into_iter().take(state.columns);
            let names = names.chain(COIN_COLUMNS.into_iter().take(state.coin.len()));
            csv.write_record(names).context("cannot write the export")
        }
        ExportRow::Entry {
            index,
            kind,
            time_ms,
            author,
            reason,
            block_number,
            payout_id,
            day,
            amounts,
        } => {
            *state = CsvState {
                time_ms: *time_ms,
                author: author.clone(),
                reason: reason.clone(),
                block: number(block_number),
                payout: number(payout_id),
                day: number(day),
                ..std::mem::take(state)
            };
            // The miners' accounts are written from the miner lines.
            let is_pool_account = |account: &str| !miners_accounts().contains(&account);
            let line = CsvLine { index: *index, kind, ..CsvLine::default() };
            write_amounts(csv, state, &line, amounts, is_pool_account)
        }
        ExportRow::Line { index, kind, miner, amounts, shares, score, fee_atomic } => {
            let line = CsvLine {
                index: *index,
                kind,
                miner,
                shares: *shares,
                score,
                fee: fee_atomic.map_or_else(String::new, |fee| fee.to_string()),
            };
            write_amounts(csv, state, &line, amounts, |_| true)
        }
        // The closing balances are the sum of the lines, and the other rows change no account.
        _ => Ok(()),
    }
}

/// The fields shared by the per-account rows of an entry, or of one of its miner lines.
#[derive(Default)]
struct CsvLine<'a> {
    index: u64,
    kind: &'a str,
    miner: &'a str,
    shares: u64,
    score: &'a str,
    fee: String,
}

fn write_amounts(
    csv: &mut CsvWriter<Sink>,
    state: &CsvState,
    line: &CsvLine<'_>,
    amounts: &Amounts,
    is_wanted: impl Fn(&str) -> bool,
) -> anyhow::Result<()> {
    let (index, time_ms) = (line.index.to_string(), state.time_ms.to_string());
    let shares = match line.shares {
        0 => String::new(),
        shares => shares.to_string(),
    };
    for (account, amount) in amounts.iter().filter(|(account, _)| is_wanted(account)) {
        let cells: [&str; COLUMNS.len()] = [
            &index,
            line.kind,
            &time_ms,
            &state.author,
            &state.reason,
            &state.block,
            &state.payout,
            line.miner,
            account,
            amount,
            &shares,
            line.score,
            &state.day,
            &line.fee,
        ];
        let cells = cells.into_iter().take(state.columns);
        csv.write_record(cells.chain(state.coin.iter().map(String::as_str)))
            .context("cannot write the export")?;
    }
    Ok(())
}

fn account(name: &str) -> Result<Account, String> {
    account_by_name(name).ok_or_else(|| format!("unknown account \"{name}\""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn csv_has_extra_columns_only_for_incentives_or_non_default_coin() {
        const EXPORT: &str = r#"{"row":"head","format":FORMAT,"network":"","pool_address":"","index":9,"digest":""}
{"row":"entry","index":2,"kind":"k","time_ms":1,"author":"","reason":"","day":7,"amounts":{"bonus":"-9"}}
{"row":"line","index":2,"kind":"k","miner":"a","amounts":{"mature":"9"},"shares":0,"fee_atomic":"3"}"#;
        let directory = tempfile::tempdir().unwrap();
        for (format, ends) in [
            ("1", ["shares,score", "bonus,-9,,", "mature,9,,"]),
            (
                r#"1,"coin":{"name":"monero","symbol":"XMR","decimals":12}"#,
                ["score,coin,symbol,decimals", "-9,,,monero,XMR,12", "mature,9,,,monero,XMR,12"],
            ),
            ("2", ["score,day,fee_atomic", "bonus,-9,,,7,", "mature,9,,,7,3"]),
        ] {
            let file = directory.path().join("table.csv");
            let out = Sink::File(AtomicFile::replacing(&file).unwrap());
            let mut writer = RowWriter::new(ExportFormat::Csv, out);
            for line in EXPORT.replace("FORMAT", format).lines() {
                writer.write_line(line).unwrap();
            }
            writer.finish().unwrap();
            let table = std::fs::read_to_string(file).unwrap();
            let has_line_end = |end| table.contains(&format!("{end}\n"));
            assert!(ends.into_iter().all(has_line_end), "{table}");
        }
    }
}
