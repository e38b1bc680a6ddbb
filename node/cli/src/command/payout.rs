//! `raftpool payout`

mod decisions;
mod history;
mod holds;
mod pauses;
mod proof;
mod reconcile;
mod recover;
mod simulation;
mod status;

use clap::Subcommand;
use raftpool_api::payouts::types::PayoutSummary;
use raftpool_client::coin_option::CoinOption;
use raftpool_client::pool_coin::PoolCoin;
use serde::Serialize;
use serde_json::{Value, json};

use super::examples;
use crate::arguments::{ChangeArgs, ConfigArgs};
use crate::contract::Report;
use crate::wording::payout_status;
use decisions::{AbandonArgs, DecideArgs};
use history::HistoryArgs;
use holds::{HoldArgs, UnholdArgs};
use pauses::ResumeArgs;
use proof::ProofArgs;
use reconcile::ReconcileArgs;
use recover::RecoverArgs;

/// Inspect and manage payouts
///
/// These commands connect to the running node that the configuration file describes, through the
/// admin socket (`admin.sock` in its data directory). Only the node's user and root have access.
/// Every change is recorded in the ledger with its author and reason.
///
/// In a pool with several coins, every change requires --coin.
#[derive(Debug, Subcommand)]
pub(crate) enum PayoutCommand {
    /// Show whether payouts are running, the open payouts and recent manual changes
    #[command(after_help = examples::PAYOUT_STATUS)]
    Status(ConfigArgs),
    /// Pause payouts: create no new payout and send no new transaction
    ///
    /// A transaction that was already sent may still execute, and is tracked until it is final. The
    /// reason is public. The pause is added to any others, unless it repeats your own reason.
    #[command(after_help = examples::PAYOUT_PAUSE)]
    Pause(ChangeArgs),
    /// End a pause; payouts resume when none remains
    ///
    /// Without --pause, the command ends only your own pause, and fails if payouts are paused and
    /// you have none, or several. `raftpool payout status` lists the pauses. Ending the audit's
    /// pause accepts the transactions that caused it, and they do not pause payouts again, so
    /// account for the funds first. The command lists the differences between the ledger and the
    /// wallet that are still unrecorded.
    #[command(after_help = examples::PAYOUT_RESUME)]
    Resume(ResumeArgs),
    /// Cancel an open payout and return its amounts to the payees' balances
    ///
    /// The request is rejected once a transaction is signed, because it may have been sent. Pause
    /// payouts first, or the next payout may be created immediately.
    #[command(after_help = examples::PAYOUT_CANCEL)]
    Cancel(DecideArgs),
    /// Approve a payout that is waiting for approval
    ///
    /// A payout above `settings.payout_approval_above_atomic` is signed only after approval. The
    /// approver is recorded with the payout.
    #[command(after_help = examples::PAYOUT_APPROVE)]
    Approve(DecideArgs),
    /// Reject an unsigned payout and pause payouts
    ///
    /// The amounts return to the balances. Payouts are paused because the next payout would include
    /// the same balances: hold an address or change the settings, then resume. The reason is
    /// public.
    Reject(DecideArgs),
    /// Hold payouts to an address; it continues to earn
    ///
    /// If a reserved, unsigned payout includes the address, that payout is cancelled and planned
    /// again without it. The hold is added to any others, unless it repeats your own reason.
    #[command(after_help = examples::PAYOUT_HOLD)]
    Hold(HoldArgs),
    /// Remove a hold; the address is paid again when none remains
    ///
    /// Without --hold, the command removes only your own hold, and fails if the address is on hold
    /// and you have none, or several. `raftpool payout holds` lists the holds.
    Unhold(UnholdArgs),
    /// List the addresses on hold
    Holds(ConfigArgs),
    /// Abandon a signed payout that another transaction has permanently superseded
    ///
    /// Payouts must be paused, and the leader must have observed on the chain that another
    /// transaction has used the payout's nonce (XELIS) or spent its outputs (other coins). Run
    /// the command on the leader, or pass --force at your own risk. The amounts return to the
    /// balances. If one of the payout's transactions executes after all, the leader charges it to
    /// its payees before sending any other payout.
    Abandon(AbandonArgs),
    /// List how the ledger differs from the chain and the wallet, and repair it
    ///
    /// After `raftpool backup restore` or `raftpool cluster force-new`, payouts stay paused until
    /// this command has recorded the payments that are missing from the ledger. They are deducted
    /// from the payees' balances, so that no miner is paid twice; the pool's own accounts cover any
    /// shortfall. The command also records transactions that were sent manually from the wallet,
    /// reverses blocks and reopens payouts that the chain has dropped, and records a stated
    /// shortfall or surplus.
    ///
    /// Without --apply, it only shows its findings. It requires the wallet with its full history.
    /// Exit code 2 means that reconciliation is blocked and nothing can be recorded yet; run the
    /// command again.
    Reconcile(Box<ReconcileArgs>),
    /// Record the payouts and distribute the blocks that a restored ledger lacks
    ///
    /// Run this after `raftpool backup restore` or `raftpool cluster force-new`. It lists the
    /// restored mining tokens, reconciles the ledger as `raftpool payout reconcile` does, and then
    /// distributes all stray blocks. Each of the two changes has a preview, which you confirm. The
    /// command waits for the daemon, the wallet and the scan of the chain, and does not resume
    /// payouts. It is safe to interrupt and repeat.
    Recover(RecoverArgs),
    /// List payouts with their transaction, fee and confirmations, newest first
    ///
    /// --since and --until select payouts by the time at which they were reserved.
    History(HistoryArgs),
    /// Show the transaction key that proves a confirmed Monero payout
    ///
    /// A wallet's `check_tx_key` takes the transaction hash, the key and an address, and shows how
    /// much that address received. The key reveals this for every payee of the transaction and for
    /// the pool's change, so give it only to a payee or to the payee's exchange.
    Proof(ProofArgs),
    /// Preview a payout run: who would be paid, who would be skipped, and why
    ///
    /// Uses the same code that plans real payouts, and changes nothing. The fee is estimated by the
    /// wallet of the node that receives the request.
    Simulate(ConfigArgs),
}

pub(super) async fn execute(
    command: &PayoutCommand,
    option: &CoinOption,
) -> anyhow::Result<Report> {
    match command {
        PayoutCommand::Status(args) => status::execute(args, option).await,
        PayoutCommand::Pause(args) => pauses::pause(args, option).await,
        PayoutCommand::Resume(args) => pauses::resume(args, option).await,
        PayoutCommand::Cancel(args) => decisions::release(args, option).await,
        PayoutCommand::Approve(args) => decisions::approve(args, option).await,
        PayoutCommand::Reject(args) => decisions::reject(args, option).await,
        PayoutCommand::Hold(args) => holds::hold(args, option).await,
        PayoutCommand::Unhold(args) => holds::unhold(args, option).await,
        PayoutCommand::Holds(args) => holds::show(args, option).await,
        PayoutCommand::Reconcile(args) => reconcile::execute(args, option).await,
        PayoutCommand::Recover(args) => recover::execute(args, option).await,
        PayoutCommand::Abandon(args) => decisions::abandon(args, option).await,
        PayoutCommand::History(args) => history::execute(args, option).await,
        PayoutCommand::Proof(args) => proof::execute(args, option).await,
        PayoutCommand::Simulate(args) => simulation::execute(args, option).await,
    }
}

/// Returns the fields of a list's last page that follow the items, which are already printed.
fn without_items(page: impl Serialize) -> Value {
    let mut fields = json!(page);
    if let Some(fields) = fields.as_object_mut() {
        fields.remove("items");
    }
    fields
}

/// Formats the prefix of a payout's line, which is the same in all payout listings.
fn headline(payout: &PayoutSummary, coin: &PoolCoin) -> String {
    let text = format!("payout {}, {}", payout.id, payout_status(payout));
    if coin.shows_nonces() { format!("{text}, nonce {}", payout.nonce) } else { text }
}
