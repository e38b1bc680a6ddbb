//! `raftpool account create-key` and `reencrypt`

use std::path::PathBuf;

use anyhow::{Context, ensure};
use clap::Args;
use raftpool_api::accounts::admin_types::ResealRequest;
use raftpool_api::paths;
use raftpool_server::host::key_file::{add_key, create_key_file, is_key_file};
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::pluralize;
use raftpool_server::terminal::progress::Progress;
use serde_json::json;

use crate::arguments::ConfigArgs;
use crate::contract::Report;

#[derive(Debug, Args)]
pub(crate) struct KeyArgs {
    /// Path of the key file; an existing file is never overwritten
    file: PathBuf,
    /// Append a new key to an existing file
    #[arg(long)]
    add: bool,
}

pub(super) async fn reseal(args: &ConfigArgs) -> anyhow::Result<Report> {
    let client = args.client()?;
    let _progress = Progress::waiting("re-encrypting");
    let (mut after, mut resealed) = (None, 0);
    let last = loop {
        let step =
            client.post(paths::RESEAL, &ResealRequest { author: user_name(), after }).await?;
        resealed += step.resealed;
        if step.next_after.is_none() {
            break step;
        }
        after = step.next_after;
    };
    let done = format!("re-encrypted {} with key {}", pluralize(resealed, "value"), last.key_id);
    ensure!(
        last.left == 0,
        "{done}, but some values are still encrypted with another key ({} left): check that every \
         node encrypts with this key and that this node has all other keys, then run the command \
         again",
        last.left
    );
    let state = "no account depends on another key any more";
    let details = json!({"key_id": last.key_id, "reencrypted": resealed});
    Ok(match resealed {
        0 => Report::unchanged(state, details),
        _ => Report::changed(format!("{done}\n{state}"), details),
    })
}

pub(super) fn execute(args: &KeyArgs) -> anyhow::Result<Report> {
    let file = args.file.display();
    let details = json!({"file": file.to_string()});
    let text = if args.add {
        add_key(&args.file).with_context(|| format!("cannot add a key to {file}"))?;
        format!(
            "Appended a new key to {file}. Next steps:\n\
             - copy the file to every node and restart the nodes, so that all of them can\n  \
               decrypt with the new key\n\
             - move the new key to the first line, then copy and restart again, so that the\n  \
               nodes encrypt with it\n\
             - run `raftpool account reencrypt`; you can then remove the other keys"
        )
    } else if is_key_file(&args.file) {
        return Ok(Report::unchanged(&format!("{file} is already a key file"), details));
    } else {
        create_key_file(&args.file)?;
        format!(
            "Created {file}. Next steps:\n\
             - copy it to every node and set `key_file` in [accounts] to its path\n\
             - keep a copy separate from the backups: they do not include it, and users\n  \
               cannot log in without it"
        )
    };
    Ok(Report::changed(text, details))
}
