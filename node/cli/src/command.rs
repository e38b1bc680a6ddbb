//! Parses and dispatches the command line.
//!
//! Each command has a module with its arguments, help text, implementation and output. A command
//! returns a report or an error, which `contract` prints.

mod account;
mod backup;
mod ban;
mod block;
mod branding;
mod certificate;
mod cluster;
mod coin;
mod coin_argument;
mod completions;
mod config;
mod config_argument;
mod doctor;
mod examples;
mod gateway;
mod hasher;
mod help;
mod import;
mod ledger;
mod man;
mod miner;
mod node;
mod notification;
mod payout;
mod pool;
mod pow;
mod price;
mod run;
mod sandbox;
mod status;
mod support_dump;
mod token;
mod worker;

use std::process::ExitCode;

use raftpool_client::coin_option::CoinOption;
use raftpool_demo::{demo, devnet, loadgen};
use raftpool_server::embedded::{self, Embedded};
use raftpool_server::node::TestHooks;
use raftpool_server::system::runtime;

use clap::{Parser, Subcommand};

use crate::contract::{self, Report};

/// Returns the faults to inject into a starting node. Called after logging is initialized.
pub type TestHooksLoader = fn() -> anyhow::Result<TestHooks>;

/// A highly available mining pool for XELIS and Monero.
#[derive(Debug, Parser)]
#[command(name = "raftpool", version = embedded::full_version())]
#[command(max_term_width = 100, disable_help_subcommand = true)]
#[command(help_template = help::groups::template(), after_help = examples::FIRST_STEPS)]
#[command(mut_subcommands = contract::with_output)]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Name or symbol of the coin, for commands about one coin; defaults to $RAFTPOOL_COIN, or to
    /// the pool's default coin
    #[arg(long, global = true, value_name = "NAME", value_parser = crate::arguments::name)]
    coin: Option<String>,
}

// Every visible command must be in a group of `help::groups`.
#[derive(Debug, Subcommand)]
enum Command {
    Status(status::StatusArgs),
    Run(run::RunArgs),
    Demo(demo::DemoArgs),
    Miner(miner::MinerCommand),
    Loadgen(Box<loadgen::LoadgenArgs>),
    Devnet(devnet::DevnetArgs),
    #[command(subcommand)]
    Cluster(cluster::ClusterCommand),
    #[command(subcommand)]
    Node(node::NodeCommand),
    #[command(subcommand)]
    Certificate(certificate::CertificateCommand),
    #[command(subcommand)]
    Coin(coin::CoinCommand),
    #[command(subcommand)]
    Payout(payout::PayoutCommand),
    #[command(subcommand)]
    Gateway(gateway::GatewayCommand),
    #[command(subcommand)]
    Pool(pool::PoolCommand),
    #[command(subcommand)]
    Price(price::PriceCommand),
    #[command(subcommand)]
    Branding(branding::BrandingCommand),
    #[command(subcommand)]
    Worker(worker::WorkerCommand),
    #[command(subcommand)]
    Token(token::TokenCommand),
    #[command(subcommand)]
    Account(account::AccountCommand),
    #[command(subcommand)]
    Notification(notification::NotificationCommand),
    #[command(subcommand)]
    Ban(ban::BanCommand),
    #[command(subcommand)]
    Block(block::BlockCommand),
    #[command(subcommand)]
    Backup(backup::BackupCommand),
    #[command(subcommand)]
    Config(config::ConfigCommand),
    #[command(subcommand)]
    Ledger(ledger::LedgerCommand),
    Import(import::ImportArgs),
    Doctor(doctor::DoctorArgs),
    SupportDump(support_dump::SupportArgs),
    #[command(subcommand)]
    Pow(pow::PowCommand),
    #[command(hide = true)]
    Hasher(hasher::HasherArgs),
    #[command(subcommand, hide = true)]
    Sandbox(sandbox::SandboxCommand),
    Completions(completions::CompletionsArgs),
    Help(help::HelpArgs),
    Man(man::ManArgs),
}

/// Runs the command given on the command line, and prints any error.
pub fn main(embedded: Embedded, load_hooks: TestHooksLoader) -> ExitCode {
    embedded::install(embedded);
    let args = help::move_help_first(std::env::args_os().collect());
    contract::begin(&args);
    let default = config_argument::default_file();
    let code = match config_argument::parse(&args, default.as_deref()) {
        Ok(cli) => contract::finish(execute(&cli, load_hooks), &args),
        Err(error) => return contract::finish_parsing(&error),
    };
    config_argument::note_other_file(&args, default.as_deref());
    raftpool_server::log_queue::flush();
    code
}

fn execute(cli: &Cli, load_hooks: TestHooksLoader) -> anyhow::Result<Report> {
    let option = &CoinOption::or_environment(cli.coin.as_deref());
    match &cli.command {
        Command::Status(args) => runtime()?.block_on(status::execute(args)),
        Command::Run(args) => run::execute(args, load_hooks).map(|()| Report::none()),
        Command::Demo(args) => runtime()?.block_on(demo::execute(args)).map(|()| Report::none()),
        Command::Miner(args) => runtime()?.block_on(miner::execute(args, option)),
        Command::Loadgen(args) => {
            loadgen::execute(args).map(|(text, json)| Report::new(text, json))
        }
        Command::Devnet(args) => {
            runtime()?.block_on(devnet::execute(args)).map(|()| Report::none())
        }
        Command::Cluster(args) => cluster::execute(args, load_hooks),
        Command::Node(args) => runtime()?.block_on(node::execute(args)),
        Command::Certificate(args) => runtime()?.block_on(certificate::execute(args)),
        Command::Coin(args) => runtime()?.block_on(coin::execute(args, option)),
        Command::Payout(args) => runtime()?.block_on(payout::execute(args, option)),
        Command::Gateway(args) => runtime()?.block_on(gateway::execute(args, option)),
        Command::Pool(args) => runtime()?.block_on(pool::execute(args, option)),
        Command::Price(args) => runtime()?.block_on(price::execute(args, option)),
        Command::Branding(args) => runtime()?.block_on(branding::execute(args, option)),
        Command::Worker(args) => runtime()?.block_on(worker::execute(args, option)),
        Command::Token(args) => runtime()?.block_on(token::execute(args, option)),
        Command::Account(args) => runtime()?.block_on(account::execute(args)),
        Command::Notification(args) => runtime()?.block_on(notification::execute(args)),
        Command::Ban(args) => runtime()?.block_on(ban::execute(args, option)),
        Command::Block(args) => runtime()?.block_on(block::execute(args, option)),
        Command::Backup(args) => runtime()?.block_on(backup::execute(args)),
        Command::Config(args) => config::execute(args),
        Command::Ledger(args) => runtime()?.block_on(ledger::execute(args, option)),
        Command::Import(args) => runtime()?.block_on(import::execute(args, option)),
        Command::Doctor(args) => runtime()?.block_on(doctor::execute(args)),
        Command::SupportDump(args) => runtime()?.block_on(support_dump::execute(args)),
        Command::Pow(args) => pow::execute(args),
        Command::Hasher(args) => hasher::execute(args).map(|()| Report::none()),
        Command::Sandbox(args) => sandbox::execute(args),
        Command::Completions(args) => Ok(completions::execute(args)),
        Command::Help(args) => help::execute(args).map(|()| Report::none()),
        Command::Man(args) => man::execute(args).map(|()| Report::none()),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;

    #[test]
    fn cli_is_valid_and_main_commands_have_long_help() {
        Cli::command().debug_assert();
        for name in [
            "run", "demo", "miner", "loadgen", "devnet", "cluster", "payout", "pool", "ban",
            "block", "token",
        ] {
            let command = Cli::command();
            let command = command.find_subcommand(name).unwrap();
            assert!(
                command.get_long_about().is_some(),
                "`raftpool {name} --help` says no more than the list of commands"
            );
        }
    }

    #[test]
    fn recovery_runbook_commands_parse() {
        let pages = [
            raftpool_testkit::repository_file("ops/runbooks/recovery/RestoreFromBackup.md"),
            raftpool_testkit::repository_file("ops/runbooks/recovery/LostQuorum.md"),
        ];
        let lines = pages.iter().flat_map(|page| page.lines().map(str::trim));
        let lines: Vec<&str> = lines.filter(|line| line.starts_with("raftpool ")).collect();
        assert!(lines.len() > 10, "only {lines:?}");
        for line in lines {
            // `NODE` must be a number. Every other placeholder parses as arbitrary text.
            let args = line.replace("NODE", "4");
            let parsed = config_argument::parse_installed(args.split(' '));
            assert!(parsed.is_ok(), "{line}: {}", parsed.unwrap_err());
        }
    }

    #[test]
    fn coin_option_is_global_but_applies_only_to_coin_commands() {
        for (line, applies) in [
            ("raftpool --coin xmr payout status c", true),
            ("raftpool payout --coin xmr status c", true),
            ("raftpool miner show c address --coin xmr", true),
            ("raftpool ledger export c --coin xmr", true),
            ("raftpool ledger verify c --coin xmr", false),
            ("raftpool backup restore c.toml name --coin xmr", false),
            ("raftpool miner -o pool:1 -a address --coin xmr", false),
        ] {
            let coin = config_argument::parse_installed(line.split(' ')).map(|cli| cli.coin);
            let coin = coin.map_err(|error| error.to_string().contains("--coin does not apply"));
            assert_eq!(coin, if applies { Ok(Some("xmr".into())) } else { Err(true) }, "{line}");
        }
    }

    #[test]
    fn help_offers_coin_only_where_it_applies() {
        for (command, applies) in [("payout status", true), ("backup restore", false)] {
            let line = format!("raftpool {command} --help");
            let help = config_argument::parse_installed(line.split(' ')).unwrap_err().to_string();
            assert_eq!(help.contains("--coin <NAME>"), applies, "{help}");
        }
    }
}
