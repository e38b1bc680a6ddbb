//! `raftpool pool create`

use std::path::PathBuf;

use anyhow::Context;
use clap::Args;
use raftpool_api::paths;
use raftpool_client::admin_client::{AdminClient, is_not_running};
use raftpool_server::config::{Config, environment};
use raftpool_server::host::service;
use raftpool_server::new_pool::Permit;
use raftpool_server::recovery;
use raftpool_store::stored_identity;

use crate::command::ledger::read_stopped;
use crate::confirmation::confirm;
use crate::contract::Report;

#[derive(Debug, Args)]
pub(crate) struct CreateArgs {
    /// Configuration file
    config: PathBuf,
    /// Do not prompt for confirmation
    #[arg(long, short = 'y')]
    yes: bool,
}

pub(super) async fn execute(args: &CreateArgs) -> anyhow::Result<Report> {
    let config = Config::load_without_secrets(&args.config, environment()?)?;
    let directory = &config.raw.node.data_directory;
    service::ensure_mounted(directory)?;
    recovery::create_service_directories(&config)?;
    recovery::write_as_owner(directory)?;
    if has_pool(&config).await? {
        return Ok(Report::unchanged(&format!("{} already has a pool", directory.display()), ()));
    }
    let next = if config.raw.cluster.is_some() {
        "to create the pool, start the node and run `raftpool cluster init`"
    } else {
        "the node creates the pool when it starts"
    };
    if Permit::AnyWallet.is_given(directory) {
        return Ok(Report::unchanged(&format!("the node has its permit; {next}"), ()));
    }
    println!(
        "the new pool in {} will owe nothing: miners of a former pool with this wallet lose their \
         unpaid balances, unless you add them with `raftpool import`",
        directory.display()
    );
    confirm("Create an empty pool?", args.yes)?;
    Permit::AnyWallet.give(directory)?;
    Ok(Report::changed(next, ()))
}

async fn has_pool(config: &Config) -> anyhow::Result<bool> {
    if stored_identity(&config.raw.node.data_directory)?.is_none() {
        return Ok(false);
    }
    match AdminClient::new(config, &config.file)?.get(paths::SETTINGS).await {
        Err(error) if is_not_running(&error) => {
            read_stopped(config, |view| Ok(view.settings()?.is_some()))
        }
        response => {
            let response = response.context("cannot check whether the node has a pool")?;
            Ok(response.value.settings.is_some())
        }
    }
}
