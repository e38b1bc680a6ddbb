//! `raftpool certificate`

use std::path::PathBuf;

use clap::{Args, Subcommand};
use raftpool_api::node::types::MemberChange;

use super::cluster::members;
use crate::contract::Report;

/// Manage the site's automatic (ACME) certificate
#[derive(Debug, Subcommand)]
pub(crate) enum CertificateCommand {
    /// Order a certificate with a new key now, and install it on every node
    ///
    /// If a host or its keys may be compromised, use both options. If the order fails, the command
    /// prints the reason and the leader keeps trying. See `raftpool help https`.
    Renew(RenewArgs),
}

#[derive(Debug, Args)]
pub(crate) struct RenewArgs {
    /// Configuration file of the cluster member that receives the request
    config: PathBuf,
    /// Order with a new ACME account, and then deactivate the current one
    #[arg(long)]
    new_account: bool,
    /// Then revoke every earlier certificate that has not expired, and list them
    #[arg(long)]
    revoke: bool,
}

pub(super) async fn execute(command: &CertificateCommand) -> anyhow::Result<Report> {
    let CertificateCommand::Renew(args) = command;
    let change = MemberChange::RenewCertificate {
        id: rand::random(),
        replaces_account: args.new_account,
        revokes_certificate: args.revoke,
    };
    members::change(&args.config, change).await
}
