//! `raftpool token`

pub(super) mod list;

use anyhow::ensure;
use clap::{Args, Subcommand};
use raftpool_api::dto::enums::ChangeKind;
use raftpool_api::paths;
use raftpool_api::tokens::types::{
    CreateTokenRequest, RequireTokenRequest, RevokeTokenRequest, Token,
};
use raftpool_base::time::DAY_MS;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::{now_ms, user_name};
use raftpool_server::terminal::formatting::sanitize;
use serde_json::json;

use super::examples;
use crate::arguments::{ConfigArgs, OptionalReason};
use crate::audit_log;
use crate::contract::Report;
use list::{ListTokensArgs, fetch_tokens};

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
    ///
    /// If the address has a valid token with this label and worker, none is created or printed.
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

pub(super) async fn execute(command: &TokenCommand, option: &CoinOption) -> anyhow::Result<Report> {
    match command {
        TokenCommand::Create(args) => create(args, option).await,
        TokenCommand::List(args) => list::execute(args, option).await,
        TokenCommand::Revoke(args) => revoke(args, option).await,
        TokenCommand::Require(args) => require(args, option).await,
    }
}

async fn create(args: &CreateTokenArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let existing = fetch_tokens(&client, &args.address, false).await?.value;
    let (label, worker) = (sanitize(&args.label), args.worker.as_deref().map(str::trim));
    let has_name = |it: &&Token| it.label == label.trim() && it.worker.as_deref() == worker;
    if let Some(token) = existing.items.iter().filter(has_name).find(|it| !it.is_expired) {
        let state = format!("token {} has this label and worker", token.id);
        let advice = "for another token, choose another --label or revoke this one";
        // The expiry is from this host's clock, and the creation from the ledger's.
        let days = |end_ms: u64| (end_ms.saturating_sub(token.made_at_ms) + DAY_MS / 2) / DAY_MS;
        let has_days = token.expires_at_ms.map(days) == args.days.map(u64::from);
        ensure!(has_days, "{state}, but another lifetime; {advice}");
        let details = json!({"address": existing.address, "id": token.id});
        return Ok(Report::unchanged(&format!("{state}; {advice}"), details).with_secret(""));
    }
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
    let (id, address) = (&created.id, &created.address);
    let text = format!("created token {id} for {address}; it cannot be shown again:");
    Ok(Report::changed(text, &created).with_secret(&created.token))
}

async fn revoke(args: &RevokeTokenArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let existing = fetch_tokens(&client, &args.address, false).await?.value;
    let id = args.id.to_lowercase();
    if existing.source.is_current
        && existing.items.iter().all(|token| token.id != id)
        && audit_log::has_change(&client, ChangeKind::TokenRevoked, &existing.address, &id).await?
    {
        return Ok(Report::unchanged(&format!("token {id} is revoked"), json!({"id": id})));
    }
    let request = RevokeTokenRequest {
        author: user_name(),
        reason: args.reason.text("token revoked"),
        address: args.address.clone(),
        id: id.clone(),
    };
    let revoked = client.post(paths::REVOKE_TOKEN, &request).await?;
    let text = format!(
        "revoked token {id} at log index {}; if the address requires a token, connections that use \
         it are closed within moments",
        revoked.index
    );
    Ok(Report::changed(text, revoked).with_field("id", id))
}

async fn require(args: &RequireTokenArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let existing = fetch_tokens(&client, &args.address, false).await?.value;
    let (address, is_required) = (&existing.address, !args.off);
    let state = format!("{address} requires {} token", if is_required { "a" } else { "no" });
    let note = if is_required && existing.items.iter().all(|token| token.is_expired) {
        "\nthe address has no valid token: no miner can mine to it until you create one"
    } else {
        ""
    };
    let report = if existing.source.is_current && existing.is_required == is_required {
        Report::unchanged(&(state + note), ())
    } else {
        let request = RequireTokenRequest {
            author: user_name(),
            reason: args.reason.text("token requirement changed"),
            address: address.clone(),
            is_required,
        };
        let changed = client.post(paths::REQUIRE_TOKEN, &request).await?;
        Report::changed(format!("{state} as of log index {}{note}", changed.index), changed)
    };
    Ok(report.with_field("address", address))
}
