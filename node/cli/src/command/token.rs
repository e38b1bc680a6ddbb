//! `raftpool token`

pub(super) mod list;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use raftpool_api::paths;
use raftpool_api::tokens::types::{CreateTokenRequest, RequireTokenRequest, RevokeTokenRequest};
use raftpool_base::time::DAY_MS;
use raftpool_client::admin_client::encode_path_segment;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::{now_ms, user_name};
use serde_json::json;

use super::examples;
use crate::arguments::{ConfigArgs, OptionalReason, OutputFormat};
use list::ListTokensArgs;

/// Create, list and revoke the tokens that authorize mining to an address
///
/// By default, anyone can mine to any address. An address that requires a token accepts only miners
/// that send one of its tokens as the password. Changes take effect on every node, and apply to
/// existing connections within moments.
///
/// These commands connect to the running node that the configuration file describes, through the
/// admin socket (`admin.sock` in its data directory). Only the node's user and root have access.
#[derive(Debug, Subcommand)]
pub(crate) enum TokenCommand {
    /// Create a token for an address and print it; it is shown only once
    ///
    /// The pool stores only a hash of the token. Give the token to the person who mines to the
    /// address. It goes in the miner's password, either alone or as `token=...` next to other
    /// options. Creating a token does not restrict access by itself: see `raftpool token require`.
    #[command(after_help = examples::TOKEN_CREATE)]
    Create(CreateTokenArgs),
    /// List the tokens of an address, or all addresses that have or require tokens
    ///
    /// The token itself cannot be shown; the list identifies it by its ID, last four characters and
    /// label.
    List(ListTokensArgs),
    /// Revoke a token; if one is required, its connections are closed
    Revoke(RevokeTokenArgs),
    /// Require a token to mine to an address, or remove the requirement with --off
    ///
    /// Connections without a token are closed within moments.
    Require(RequireTokenArgs),
}

#[derive(Debug, Args)]
pub(crate) struct CreateTokenArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Mining address
    #[arg(value_parser = crate::arguments::address)]
    address: String,
    /// Label for the token, such as a location or a person
    #[arg(long, value_name = "TEXT", default_value = "")]
    label: String,
    /// Restrict the token to the worker with this name
    #[arg(long, value_name = "NAME")]
    worker: Option<String>,
    /// Number of days until the token expires
    #[arg(long, value_name = "DAYS", value_parser = clap::value_parser!(u32).range(1..=36_500))]
    days: Option<u32>,
    #[command(flatten)]
    reason: OptionalReason,
    /// Output format
    #[arg(long, value_enum, default_value_t = OutputFormat::Text)]
    output: OutputFormat,
}

#[derive(Debug, Args)]
pub(crate) struct RevokeTokenArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Address that the token belongs to
    address: String,
    /// Token ID, as shown by `raftpool token list`
    id: String,
    #[command(flatten)]
    reason: OptionalReason,
}

#[derive(Debug, Args)]
pub(crate) struct RequireTokenArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Mining address
    address: String,
    /// Remove the token requirement
    #[arg(long)]
    off: bool,
    #[command(flatten)]
    reason: OptionalReason,
}

pub(super) async fn execute(
    command: &TokenCommand,
    option: &CoinOption,
) -> anyhow::Result<ExitCode> {
    match command {
        TokenCommand::Create(args) => create(args, option).await?,
        TokenCommand::List(args) => list::execute(args, option).await?,
        TokenCommand::Revoke(args) => revoke(args, option).await?,
        TokenCommand::Require(args) => require(args, option).await?,
    }
    Ok(ExitCode::SUCCESS)
}

/// Creates a token. Only the token is printed to standard output, so that scripts can capture it.
async fn create(args: &CreateTokenArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let expiry_ms = |days: u32| now_ms().saturating_add(u64::from(days) * DAY_MS);
    let request = CreateTokenRequest {
        author: user_name(),
        reason: args.reason.text("token created"),
        address: args.address.clone(),
        label: args.label.clone(),
        worker: args.worker.clone(),
        expires_at_ms: args.days.map(expiry_ms),
    };
    let created = client.post(paths::MAKE_TOKEN, &request).await?;
    if args.output == OutputFormat::Json {
        println!("{:#}", json!(created));
        return Ok(());
    }
    eprintln!("created token {} for {}; it cannot be shown again:", created.id, created.address);
    println!("{}", created.token);
    Ok(())
}

async fn revoke(args: &RevokeTokenArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let request = RevokeTokenRequest {
        author: user_name(),
        reason: args.reason.text("token revoked"),
        address: args.address.clone(),
        id: args.id.clone(),
    };
    let revoked = client.post(paths::REVOKE_TOKEN, &request).await?;
    println!(
        "revoked token {} at log index {}; if the address requires a token, connections that use \
         it are closed within moments",
        args.id, revoked.index
    );
    Ok(())
}

async fn require(args: &RequireTokenArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let existing = paths::TOKENS.with_segment(&encode_path_segment(&args.address));
    let existing = client.get(existing).await?.value;
    let request = RequireTokenRequest {
        author: user_name(),
        reason: args.reason.text("token requirement changed"),
        address: args.address.clone(),
        is_required: !args.off,
    };
    let changed = client.post(paths::REQUIRE_TOKEN, &request).await?;
    let (address, index) = (&args.address, changed.index);
    if args.off {
        println!("{address} requires no token as of log index {index}");
        return Ok(());
    }
    println!("{address} requires a token as of log index {index}");
    if existing.items.iter().all(|token| token.is_expired) {
        println!("the address has no valid token: no miner can mine to it until you create one");
    }
    Ok(())
}
