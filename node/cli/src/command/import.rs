//! `raftpool import`

mod already_paid;
mod amounts;
mod bolt;
mod plan;
mod rows;
mod spreadsheet;
mod target;
mod xelis_pool;

use std::fs::File;
use std::io::Read;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use clap::{Args, ValueEnum};
use raftpool_api::finance::import::{
    ImportLookup, ImportOperation, ImportRequest, ImportedBalance,
};
use raftpool_api::paths::{self, Post};
use raftpool_client::admin_client::{AdminClient, is_transient};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_ledger::IMPORTED_MAX;
use raftpool_server::config::{Config, environment};
use raftpool_server::system::user_name;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;

use self::plan::Plan;
use self::rows::{Balance, Table};
use self::target::Target;
use crate::arguments::ConfigArgs;
use crate::contract::{Exit, Report};
use crate::operation_id::OperationId;

/// Maximum size of a CSV file; about two million rows.
const CSV_BYTES_MAX: u64 = 256 << 20;
/// How long a request is retried while the cluster has no leader.
const RETRY_TIMEOUT: Duration = Duration::from_secs(30);
const RETRY_INTERVAL: Duration = Duration::from_millis(250);

/// Import unpaid balances and payout thresholds from another pool
///
/// Each address gets one opening balance, so the command is safe to repeat or interrupt. Nothing is
/// imported if a row is invalid, the wallet does not cover the total, or a decision is missing. Run it
/// on a node that has a wallet.
#[derive(Debug, Args)]
#[command(after_help = super::examples::IMPORT)]
pub(crate) struct ImportArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// xelis-pool's pool.db, or a CSV file with the columns address and amount, and optionally
    /// threshold and paid; amounts are in coins, not atomic units
    file: PathBuf,
    /// Show the totals and run all checks, but change nothing
    #[arg(long)]
    dry_run: bool,
    /// Reason for the import: one line, stored permanently in the ledger and shown only to operators
    #[arg(long, value_name = "TEXT", required_unless_present = "dry_run")]
    reason: Option<String>,
    /// What to do with balances that the wallet's history suggests were already paid
    #[arg(long, value_name = "ACTION")]
    already_paid: Option<AlreadyPaid>,
    /// What to do with xelis-pool's provisional credits for blocks that had not matured
    #[arg(long, value_name = "ACTION")]
    pending: Option<Decision>,
    /// Leave out this address; can be repeated
    #[arg(long, value_name = "ADDRESS")]
    exclude: Vec<String>,
    /// Take back the opening balances of the file's addresses; amounts already paid out become debt
    #[arg(long, conflicts_with_all = ["already_paid", "pending", "force"])]
    undo: bool,
    /// Import without checking the wallet's balance and history
    #[arg(long, conflicts_with = "already_paid")]
    force: bool,
    #[command(flatten)]
    id: OperationId,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Decision {
    /// Credit the amounts
    Import,
    /// Leave the amounts out
    Skip,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum AlreadyPaid {
    /// Credit each balance less the part that was already paid
    Deduct,
    /// Credit the whole balances
    Import,
    /// Leave the whole balances out
    Skip,
}

pub(super) async fn execute(args: &ImportArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let config = Config::load_without_secrets(&args.node.config, environment()?)?;
    let client = AdminClient::new(&config, &args.node.config)?;
    let client = client.select(option, Access::financial_if(!args.dry_run)).await?;
    let coin = client.coin();
    let target = Target::new(config.coin(Some(&coin.name))?)?;
    let failure = || format!("nothing was imported from {}", args.file.display());
    let table = read(args, coin, &target).with_context(failure)?;
    let balances =
        rows::validate(table.rows, &target, &args.exclude, args.undo).with_context(failure)?;
    let mut plan = Plan::new(args.undo, coin.clone(), table.ignored_columns);
    for batch in balances.chunks(IMPORTED_MAX) {
        let miners = batch.iter().map(|it| it.address.clone());
        let lookup = ImportLookup { miners: miners.collect() };
        plan.add(batch, &post(&client, || paths::IMPORT_LOOKUP, &lookup).await?.0);
    }
    if !args.undo && !args.force && plan.needs_wallet(args.already_paid) {
        let wallet = client.get_long_running(paths::IMPORT_WALLET).await?;
        plan.compare_with_wallet(&wallet, args.already_paid);
    }
    print!("{}", plan.preview());
    plan.check(args.already_paid).context("nothing was imported")?;
    let total_atomic = plan.new_atomic().to_string();
    let details = json!({"addresses": plan.new.len(), "amount_atomic": total_atomic});
    let Some(reason) = args.reason.as_deref().filter(|_| !args.dry_run) else {
        return Ok(Report::preview("Dry run: nothing has changed.", details));
    };
    if plan.new.is_empty() {
        let state = if args.undo { "no address is imported" } else { "every address is imported" };
        return Ok(Report::unchanged(state, details));
    }
    let operation = args.id.get(&client).await?.map(|id| ImportOperation {
        id,
        digest: digest(&balances, args.already_paid),
        is_last_batch: false,
    });
    let (index, is_repeat) = apply(&client, args, reason, &plan, operation.as_ref()).await?;
    let report = if is_repeat {
        let state = format!("this ID was already used: the import ended at log index {index}");
        Report::unchanged(&state, json!({"addresses": 0, "amount_atomic": "0"}))
    } else {
        let verb = if args.undo { "Took back" } else { "Imported" };
        let total = coin.amount(plan.new_atomic());
        Report::changed(format!("{verb} {total}. Addresses: {}.", plan.new.len()), details)
    };
    Ok(report.with_field("index", index).with_field("operation_id", operation.map(|it| it.id)))
}

/// Identifies an import, however its file is saved. The ledger stores a digest of the result.
fn digest(balances: &[Balance], already_paid: Option<AlreadyPaid>) -> String {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&[already_paid.map_or(u8::MAX, |decision| decision as u8)]);
    for Balance { address, amount_atomic, threshold_atomic, .. } in balances {
        hasher.update(format!("{address} {amount_atomic} {threshold_atomic}\n").as_bytes());
    }
    hasher.finalize().to_string()
}

fn read(args: &ImportArgs, coin: &PoolCoin, target: &Target) -> anyhow::Result<Table> {
    let mut file = File::open(&args.file)?;
    let mut bytes = Vec::new();
    (&mut file).take(32).read_to_end(&mut bytes)?;
    if !bolt::is_database(&bytes) {
        let rest = CSV_BYTES_MAX + 1 - bytes.len() as u64;
        ensure!(file.metadata()?.len() <= CSV_BYTES_MAX, TOO_LARGE);
        file.take(rest).read_to_end(&mut bytes)?;
        ensure!(bytes.len() as u64 <= CSV_BYTES_MAX, TOO_LARGE);
        let is_address = |text: &str| target.canonical(text).is_ok();
        return spreadsheet::read(&bytes, coin.currency, &is_address);
    }
    ensure!(coin.is_xelis(), "xelis-pool's database has no balances in {}", coin.name);
    let database = xelis_pool::read(file)?;
    let (blocks, pending_atomic) = (database.pending_blocks, database.pending_atomic());
    if pending_atomic > 0 && !args.undo && args.pending.is_none() {
        bail!(
            "it has provisional credits of {} for blocks that had not matured ({blocks}); \
             check that the chain paid these blocks, then pass --pending import or --pending skip",
            coin.amount(pending_atomic)
        );
    }
    let rows = database.into_rows(args.pending != Some(Decision::Skip));
    Ok(Table { rows, ignored_columns: Vec::new() })
}

const TOO_LARGE: &str = "a CSV file may have at most 256 MiB";

/// Returns the log index of the last batch, and whether an earlier command with the ID applied it.
async fn apply(
    client: &AdminClient,
    args: &ImportArgs,
    reason: &str,
    plan: &Plan,
    operation: Option<&ImportOperation>,
) -> anyhow::Result<(u64, bool)> {
    let (mut done, mut index, all) = (0, 0, plan.new.len());
    for batch in plan.new.chunks(IMPORTED_MAX) {
        let is_last_batch = done + batch.len() == all;
        let request = ImportRequest {
            author: user_name(),
            reason: reason.to_owned(),
            balances: batch.iter().map(to_request).collect(),
            is_undo: args.undo,
            is_forced: args.force,
            operation: operation.map(|it| ImportOperation { is_last_batch, ..it.clone() }),
        };
        let sent = post(client, || paths::IMPORT, &request).await;
        let (changed, was_unknown) = sent.with_context(|| {
            format!("stopped after {done} of {all} addresses; the same command continues safely")
        })?;
        if changed.is_repeat && !was_unknown && done == 0 {
            return Ok((changed.index, true));
        }
        print!("{}", crate::wording::undone_lines(changed.undone, client.coin()));
        (done, index) = (done + batch.len(), changed.index);
    }
    Ok((index, false))
}

fn to_request(balance: &Balance) -> ImportedBalance {
    ImportedBalance {
        miner: balance.address.clone(),
        amount_atomic: balance.amount_atomic.into(),
        threshold_atomic: balance.threshold_atomic.into(),
    }
}

/// Sends an idempotent request, retrying across leader changes. Also returns whether an earlier
/// attempt may have been applied.
async fn post<B: Serialize, T: DeserializeOwned>(
    client: &AdminClient,
    path: impl Fn() -> Post<B, T>,
    body: &B,
) -> anyhow::Result<(T, bool)> {
    let (deadline, mut unknown) = (Instant::now() + RETRY_TIMEOUT, None);
    loop {
        match client.post(path(), body).await {
            Ok(response) => return Ok((response, unknown.is_some())),
            Err(error) if is_transient(&error) && Instant::now() < deadline => {
                if Exit::of(&error) == Exit::UnknownOutcome {
                    unknown = Some(error);
                }
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            Err(error) => return Err(unknown.unwrap_or(error)),
        }
    }
}
