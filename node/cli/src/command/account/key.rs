//! `raftpool account create-key` and `reencrypt`

use std::path::PathBuf;

use anyhow::{Context, ensure};
use clap::Args;
use raftpool_api::accounts::admin_types::ResealRequest;
use raftpool_api::paths;
use raftpool_server::host::key_file::{add_key, create_key_file};
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::pluralize;

use crate::arguments::ConfigArgs;

#[derive(Debug, Args)]
pub(crate) struct KeyArgs {
    /// Path of the key file; an existing file is never overwritten
    file: PathBuf,
    /// Append a new key to an existing file
    #[arg(long)]
    add: bool,
}

pub(super) async fn reseal(args: &ConfigArgs) -> anyhow::Result<()> {
    let client = args.client()?;
    let (mut after, mut resealed) = (None, 0);
    loop {
        let author = user_name();
        let request = ResealRequest { author, after };
        let step = client.post(paths::RESEAL, &request).await?;
        resealed += step.resealed;
        after = step.next_after;
        if after.is_none() {
            println!("re-encrypted {} with key {}", pluralize(resealed, "value"), step.key_id);
            ensure!(
                step.left == 0,
                "some values are still encrypted with another key ({} left): check that every node \
                 encrypts with this key and that this node has all other keys, then run the \
                 command again",
                step.left
            );
            println!("no account depends on another key any more");
            return Ok(());
        }
    }
}

pub(super) fn execute(args: &KeyArgs) -> anyhow::Result<()> {
    let file = args.file.display();
    if args.add {
        add_key(&args.file).with_context(|| format!("cannot add a key to {file}"))?;
        println!("Appended a new key to {file}. Next steps:");
        println!(
            "- copy the file to every node and restart the nodes, so that all of them can decrypt \
             with the new key"
        );
        println!(
            "- move the new key to the first line, then copy and restart again, so that the nodes \
             encrypt with it"
        );
        println!("- run `raftpool account reencrypt`; you can then remove the other keys");
        return Ok(());
    }
    create_key_file(&args.file)?;
    println!("Created {file}. Next steps:");
    println!("- copy it to every node and set `key_file` in [accounts] to its path");
    println!(
        "- keep a copy separate from the backups: they do not include it, and users cannot log in \
         without it"
    );
    Ok(())
}
