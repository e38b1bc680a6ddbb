//! `raftpool payout recover`: the steps between the start of a restored node and `payout resume`,
//! in the order that pays nobody twice (guarantees P3 and P4).

use std::time::Duration;

use anyhow::ensure;
use clap::Args;
use raftpool_api::paths;
use raftpool_api::payouts::reconcile::{ReconcileRequest, Reconciliation};
use raftpool_client::admin_client::{
    AdminClient, is_invalid_response, is_not_running, is_unresponsive,
};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::{error_chain, sanitize};
use raftpool_server::terminal::progress::Progress;
use serde_json::json;

use super::reconcile::{is_reconciled, print_findings};
use crate::arguments::ChangeArgs;
use crate::command::block::distribute::all;
use crate::command::token;
use crate::confirmation::confirm;
use crate::contract::Report;
use crate::operation_id;

const POLL_INTERVAL: Duration = Duration::from_secs(2);

#[derive(Debug, Args)]
pub(crate) struct RecoverArgs {
    #[command(flatten)]
    change: ChangeArgs,
    /// Payout scheme under which the lost blocks were found; pps and fpps blocks are credited to the
    /// reserve. Required only if the backup's miners used different schemes
    #[arg(long, value_parser = ["pplns", "pps", "fpps"], ignore_case = true)]
    scheme: Option<String>,
    /// Apply each preview without asking
    #[arg(long, short)]
    yes: bool,
}

pub(super) async fn execute(args: &RecoverArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.change.node.coin_client(option, Access::Financial).await?;
    let (coin, reason) = (client.coin(), args.change.reason.text("ledger recovered"));
    print!("{}{}", coin.heading(), token::list::describe_restored(&client).await?);
    operation_id::name_target(None);
    // Once the ledger is reconciled, the scan skips the blocks that the daemons have pruned.
    wait_for_scan(&client).await?;
    let has_recorded = reconcile(&client, &reason, args.yes).await?;
    let mut blocks = 0;
    loop {
        let is_scanned = wait_for_scan(&client).await?;
        blocks += all::distribute(&client, args.scheme.as_deref(), &reason, args.yes).await?;
        if is_scanned {
            break;
        }
    }
    // The comparison waits until the blocks are settled.
    print_findings(&compare(&client).await?, coin);
    let accounts = client.get(paths::ACCOUNTS).await?.value.accounts;
    let reconciled = accounts.iter().find(|it| it.account == "reconciled");
    let uncovered = reconciled.and_then(|it| it.amount_atomic.parse::<i128>().ok());
    let uncovered_atomic = uncovered.unwrap_or(0).unsigned_abs();
    if uncovered_atomic > 0 {
        let amount = coin.amount(uncovered_atomic);
        println!("{amount} of the lost payouts is not covered; see the `reconciled` account");
    }
    let next_step = format!(
        "payouts are unchanged: review the next one with {}, then run {}",
        coin.command("payout simulate"),
        coin.command("payout resume --pause restore")
    );
    let details =
        json!({"distributed_blocks": blocks, "uncovered_atomic": uncovered_atomic.to_string()});
    Ok(if has_recorded || blocks > 0 {
        Report::changed(next_step, details)
    } else {
        Report::unchanged(&format!("no stray block awaits distribution\n{next_step}"), details)
    })
}

/// Repeats, because dropped blocks and payouts are reversed before the wallet is compared. Returns
/// whether anything was recorded.
async fn reconcile(client: &AdminClient, reason: &str, is_agreed: bool) -> anyhow::Result<bool> {
    let mut has_recorded = false;
    loop {
        let findings = compare(client).await?;
        if is_reconciled(&findings) {
            println!("the ledger is reconciled");
            return Ok(has_recorded);
        }
        print_findings(&findings, client.coin());
        ensure!(
            findings.spends.iter().all(|it| it.unexplained_atomic.is_none()),
            "some payees are unknown: state them with {}, then repeat this command",
            client.coin().command("payout reconcile")
        );
        confirm("Record these findings in the ledger?", is_agreed)?;
        let request = ReconcileRequest {
            author: user_name(),
            reason: reason.to_owned(),
            paid: Vec::new(),
            write_off: Vec::new(),
            shortfall_atomic: None,
            surplus_atomic: None,
            is_reversal: findings.is_reversal,
            trusts_daemon: false,
            operation_id: None,
        };
        client.post_long_running(paths::RECONCILE, &request).await?;
        has_recorded = true;
    }
}

/// Compares the ledger with the chain and the wallet, as soon as nothing blocks that.
async fn compare(client: &AdminClient) -> anyhow::Result<Reconciliation> {
    let mut wait = Wait::default();
    loop {
        let progress = Progress::waiting("comparing the ledger with the wallet");
        let response = client.get_long_running(paths::RECONCILIATION).await;
        drop(progress);
        match response {
            Ok(found) if found.value.problems.is_empty() => return Ok(found.value),
            Ok(found) => wait.because(found.value.problems.join("; ")).await,
            Err(error)
                if is_not_running(&error)
                    || is_unresponsive(&error)
                    || is_invalid_response(&error) =>
            {
                return Err(error);
            }
            // The daemon and the wallet of a new host may still be starting.
            Err(error) => wait.because(error_chain(&error)).await,
        }
    }
}

/// Waits for the blocks that are stable now, because each block's amounts depend on the others.
/// Returns `false` if some must first be distributed to make room for the rest.
async fn wait_for_scan(client: &AdminClient) -> anyhow::Result<bool> {
    let (mut wait, mut target) = (Wait::default(), None);
    loop {
        let strays = client.get(paths::STRAY_BLOCKS).await?.value;
        target = target.or(strays.stable_topoheight);
        match target.map(|target| target.saturating_sub(strays.looked_up_to.unwrap_or(0))) {
            Some(0) => return Ok(true),
            Some(left) if strays.counts.unacknowledged >= strays.kept_max => {
                println!(
                    "the list of stray blocks is full, with {left} stable blocks left to scan: the \
                     listed ones may repay lost payouts that later ones have funded"
                );
                return Ok(false);
            }
            Some(left) => {
                let advice = "if the number does not fall, run `raftpool status`";
                wait.because(format!("{left} stable blocks are not scanned yet; {advice}")).await;
            }
            None => wait.because("no daemon is responding".to_owned()).await,
        }
    }
}

/// Pauses between two attempts, and prints the reason when it changes.
#[derive(Default)]
struct Wait(String);

impl Wait {
    async fn because(&mut self, reason: String) {
        if reason != self.0 {
            println!("waiting: {}", sanitize(&reason));
            self.0 = reason;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}
