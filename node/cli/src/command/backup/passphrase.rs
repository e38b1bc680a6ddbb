//! `raftpool backup passphrase`

use std::path::PathBuf;

use anyhow::ensure;
use clap::{Args, Subcommand};
use raftpool_object_storage::Vault;
use raftpool_server::config::read_passphrase;
use raftpool_server::host::unix_user::{ReadAccess, become_owner};
use raftpool_server::terminal::formatting::pluralize;

use super::load;
use crate::arguments::ConfigArgs;
use crate::contract::Report;

/// Change the passphrase of the remote locations, without uploading anything again
///
/// Add the new passphrase, give it to every node, and then remove the others.
#[derive(Debug, Subcommand)]
pub(crate) enum PassphraseCommand {
    /// Let a new passphrase open the remote locations too
    Add(AddArgs),
    /// Let only this node's passphrase open the remote locations
    ///
    /// A node that still has another passphrase can then no longer copy its backups.
    RemoveOthers(ConfigArgs),
}

#[derive(Debug, Args)]
pub(crate) struct AddArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// File that contains the new passphrase
    #[arg(long)]
    file: PathBuf,
}

pub(super) async fn execute(command: &PassphraseCommand) -> anyhow::Result<Report> {
    let (mut lines, mut is_changed) = (Vec::new(), false);
    match command {
        PassphraseCommand::Add(args) => {
            let vaults = open(&args.node)?;
            let passphrase = read_passphrase("--file", &args.file)?;
            for vault in vaults {
                is_changed |= vault.add_passphrase(&passphrase).await?;
                lines.push(format!("the new passphrase opens {vault}"));
            }
            lines.push(
                "put it in the passphrase_file of every node, restart each, and then run `raftpool \
                 backup passphrase remove-others`"
                    .into(),
            );
        }
        PassphraseCommand::RemoveOthers(node) => {
            for vault in open(node)? {
                let removed = vault.remove_other_passphrases().await?;
                is_changed |= removed > 0;
                let removed = pluralize(removed, "key file");
                lines.push(format!("only this node's passphrase opens {vault}: removed {removed}"));
            }
        }
    }
    let text = lines.join("\n");
    Ok(if is_changed { Report::changed(text, ()) } else { Report::unchanged(&text, ()) })
}

fn open(node: &ConfigArgs) -> anyhow::Result<Vec<Vault>> {
    let config = load(&node.config)?;
    let remotes = config.open_remotes()?;
    let vaults = Vec::from_iter(remotes.backups.into_iter().chain(remotes.archive));
    ensure!(!vaults.is_empty(), "the configuration has no [backup.remote] section");
    if vaults.iter().any(|vault| vault.plain().local_directory().is_some()) {
        // The node could not read a key file of root's.
        become_owner(&config.raw.node.data_directory, ReadAccess::Root)?;
    }
    Ok(vaults)
}
