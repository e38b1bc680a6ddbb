//! `raftpool account key`

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use raftpool_secrets::Keyring;

use crate::config::Config;
use crate::files::{self, PRIVATE, WholeFile};

const HEAD: &str = "# The keys of a Raftpool's accounts. The first one seals; all of them open.";

/// Which file.
#[derive(Debug, Args)]
pub(crate) struct KeyArgs {
    /// The key file; one that exists is never replaced
    file: PathBuf,
    /// Add a key to the end of a file that exists
    #[arg(long)]
    add: bool,
}

pub(super) fn execute(args: &KeyArgs) -> anyhow::Result<()> {
    let file = args.file.display();
    if args.add {
        add(&args.file).with_context(|| format!("add a key to {file}"))?;
        println!("{file} has a new key in its last line. What is left to do:");
        println!(
            "- copy the file to every node, and restart them: all can then open what it seals"
        );
        println!("- make its line the first, copy and restart again: it seals from then on");
        println!("- keep the other lines: what they have sealed stays so");
        return Ok(());
    }
    make_key_file(&args.file)?;
    println!("{file} is written. What is left to do:");
    println!("- copy it to every node, and name it there as `key_file` of [accounts]");
    println!("- keep a copy apart from the backups: none has it, and without it nobody logs in");
    Ok(())
}

/// Writes a file with one new key, which only this user may read.
pub(in crate::command) fn make_key_file(file: &Path) -> anyhow::Result<()> {
    let written = WholeFile::new(file, PRIVATE).and_then(|mut opened| {
        writeln!(opened, "{HEAD}\n{}", new_line())?;
        opened.finish()
    });
    let shown = file.display();
    written.with_context(|| format!("write {shown} (a file that exists is never replaced)"))
}

fn add(file: &Path) -> anyhow::Result<()> {
    let text = format!("{}\n{}\n", Config::text_of(file)?.trim_end(), new_line());
    Keyring::parse(&text)?;
    Ok(files::write(file, text.as_bytes())?)
}

/// Its number is random, so that files that were made on two nodes are told apart by it.
fn new_line() -> String {
    Keyring::line(rand::random_range(1..=u32::MAX), &rand::random())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt;

    use super::*;

    #[test]
    fn a_key_file_is_private_and_never_replaced_and_an_added_key_does_not_seal_yet() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("accounts.key");
        let text = || std::fs::read_to_string(&file).unwrap();
        make_key_file(&file).unwrap();
        let first = text();
        assert!(make_key_file(&file).is_err());
        add(&file).unwrap();
        assert!(text().starts_with(&first));
        assert_eq!(Keyring::parse(&text()).unwrap().ids().len(), 2);
        assert_eq!(file.metadata().unwrap().mode() & 0o777, PRIVATE);

        std::fs::write(&file, "[pool]\n").unwrap();
        assert!(add(&file).is_err());
        assert_eq!(text(), "[pool]\n");
    }
}
