//! `raftpool gateway`

mod changes;
mod reports;

use clap::Subcommand;
use raftpool_client::coin_option::CoinOption;

pub(super) use self::reports::provider_fees_text;
use super::examples;
use crate::arguments::ConfigArgs;
use crate::contract::Report;

/// Manage payouts through PayPal and Stripe
///
/// A miner who owns an address can sell its balance to the pool and be paid in a fiat currency. The
/// terms are in `[settings.gateway]`, and `raftpool pool set` changes them.
#[derive(Debug, Subcommand)]
pub(crate) enum GatewayCommand {
    /// Show the state of each gateway, the open sales and the approvals that can still pay
    #[command(after_help = examples::GATEWAY_STATUS)]
    Status(ConfigArgs),
    /// Show the terms, how much of today's limit is used, and what the providers charged
    Budget(ConfigArgs),
    /// List sales, newest first
    ///
    /// --since and --until select sales by the time at which their coins were reserved.
    List(reports::ListArgs),
    /// Approve a sale, so that it is sent to the provider
    ///
    /// The approval bounds the money and the coins. If the price has moved by more than the spread,
    /// the sale is replaced at the current price; `raftpool gateway status` shows both prices.
    Approve(changes::SaleArgs),
    /// Reject a sale that has not been sent, and return its coins to the balance
    ///
    /// This also ends its approval, and stops a sale that has replaced it. If the payment has
    /// already been sent or has failed, the command changes nothing, fails and names the amount.
    Reject(changes::SaleArgs),
    /// Record the outcome of a sale after you have looked it up at the provider
    ///
    /// Search the provider's dashboard for the key that `raftpool gateway status` shows. If you
    /// return a sale that the provider has paid, the miner is paid twice.
    #[command(after_help = examples::GATEWAY_RESOLVE)]
    Resolve(changes::ResolveArgs),
    /// Settle the money of a paid sale that the recipient or the provider has sent back
    ///
    /// The miner is credited with what the money buys at the current price, and at most with the
    /// coins that were sold for it. Check first that the money is in the pool's account.
    Settle(changes::SettleArgs),
    /// Stop sending sales to a provider, for every coin
    Pause(changes::PauseArgs),
    /// Resume a paused gateway for one coin
    Resume(changes::ProviderArgs),
    /// Show the result of comparing the ledger with a provider's records
    ///
    /// The leader makes the comparison. The exit code is 1 unless the latest one found no
    /// differences and no other is required.
    Reconcile(changes::ReconcileArgs),
    /// Record a completed payment that a restored ledger lacks and cannot match to an address
    Record(changes::RecordArgs),
    /// End the waiting period of a destination; it still needs the wallet's signature
    ConfirmDestination(changes::ConfirmArgs),
    /// Print one month's payments and reversals as CSV
    #[command(after_help = examples::GATEWAY_EXPORT)]
    Export(reports::ExportArgs),
}

pub(super) async fn execute(
    command: &GatewayCommand,
    option: &CoinOption,
) -> anyhow::Result<Report> {
    match command {
        GatewayCommand::Status(args) => reports::status(args, option).await,
        GatewayCommand::Budget(args) => reports::budget(args, option).await,
        GatewayCommand::List(args) => reports::list(args, option).await,
        GatewayCommand::Export(args) => reports::export(args, option).await,
        GatewayCommand::Approve(args) => changes::approve(args, option).await,
        GatewayCommand::Reject(args) => changes::reject(args, option).await,
        GatewayCommand::Resolve(args) => changes::resolve(args, option).await,
        GatewayCommand::Settle(args) => changes::settle(args, option).await,
        GatewayCommand::Pause(args) => changes::pause(args, option).await,
        GatewayCommand::Resume(args) => changes::resume(args, option).await,
        GatewayCommand::Record(args) => changes::record(args, option).await,
        GatewayCommand::ConfirmDestination(args) => changes::confirm(args, option).await,
        GatewayCommand::Reconcile(args) => changes::reconcile(args, option).await,
    }
}
