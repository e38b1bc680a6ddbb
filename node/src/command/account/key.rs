//! `raftpool account create-key` and `reencrypt`

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use clap::Args;
use raftpool_api::dto::panel::ResealRequest;
use raftpool_api::paths;
use raftpool_secrets::Keyring;

use crate::admin_client::AdminClient;
use crate::config::Config;
use crate::files::{self, AtomicFile, PRIVATE};
use crate::formatting::pluralize;
use crate::system::user_name;

const HEADER: &str = "# Raftpool account keys. The first key encrypts; all keys decrypt.";

/// Which file.
#[derive(Debug, Args)]
pub(crate) struct KeyArgs {
    /// Path of the key file; an existing file is never overwritten
    file: PathBuf,
    /// Append a new key to an existing file
    #[arg(long)]
    add: bool,
}

/// Which node.
#[derive(Debug, Args)]
pub(crate) struct ResealArgs {
    /// Configuration file of the node
    config: PathBuf,
}

pub(super) async fn reseal(args: &ResealArgs) -> anyhow::Result<()> {
    let client = AdminClient::from_config_file(&args.config)?;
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

/// Creates a key file with one new key, readable only by its owner.
pub(in crate::command) fn create_key_file(file: &Path) -> anyhow::Result<()> {
    let written = AtomicFile::new(file, PRIVATE).and_then(|mut opened| {
        writeln!(opened, "{HEADER}\n{}", new_key_line())?;
        opened.finish()
    });
    let shown = file.display();
    written.with_context(|| format!("cannot write {shown} (an existing file is never overwritten)"))
}

fn add_key(file: &Path) -> anyhow::Result<()> {
    let text = format!("{}\n{}\n", Config::read_text(file)?.trim_end(), new_key_line());
    Keyring::parse(&text)?;
    Ok(files::write(file, text.as_bytes())?)
}

/// Generates a key. Its ID is random, so that keys created on different nodes can be distinguished.
fn new_key_line() -> String {
    Keyring::line(rand::random_range(1..=u32::MAX), &rand::random())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    #[test]
    fn key_file_is_private_never_overwritten_and_new_keys_are_appended() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("accounts.key");
        let text = || std::fs::read_to_string(&file).unwrap();
        create_key_file(&file).unwrap();
        let first = text();
        assert!(create_key_file(&file).is_err());
        add_key(&file).unwrap();
        assert!(text().starts_with(&first));
        assert_eq!(Keyring::parse(&text()).unwrap().ids().len(), 2);
        assert_eq!(file.metadata().unwrap().mode() & 0o777, PRIVATE);

        std::fs::write(&file, "[pool]\n").unwrap();
        assert!(add_key(&file).is_err());
        assert_eq!(text(), "[pool]\n");
    }
}
