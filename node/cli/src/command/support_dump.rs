//! `raftpool support-dump`: collects a node's diagnostics for remote support into one archive,
//! without secrets.
//!
//! Anything that cannot be collected is listed in `missing.txt` and does not affect the rest, so
//! the command also works for a stopped or hung node. The archive deliberately omits keys,
//! passwords and tokens, which none of the collected files contains; ban lists; user accounts; and
//! the ledger.

mod collect;
mod pseudonyms;
mod redact;

use std::io::{IsTerminal, Write};
use std::path::PathBuf;

use anyhow::{Context, ensure};
use clap::Args;
use flate2::Compression;
use flate2::write::GzEncoder;
use raftpool_server::host::files::{PRIVATE, write_new_private};
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::error_chain;
use raftpool_server::terminal::output::Output;
use serde_json::json;

use crate::arguments::ConfigArgs;
use crate::contract::{Report, UsageError, is_json};
use crate::output_file::OutputFile;
use collect::{LogSource, collect};
use pseudonyms::Pseudonyms;
use redact::Redactor;

/// Create a diagnostic archive for support, without secrets
///
/// The archive contains the configuration without credentials or comments; the findings of
/// `raftpool doctor`; the cluster and node status, settings, ledger accounts, changes and payouts of
/// every coin; and the node's metrics, file names and sizes, and log. Wallet addresses, IP addresses
/// and email addresses are replaced with pseudonyms, which differ in each archive. The command also
/// works when the node is stopped or hung, and lists anything it could not collect. It changes nothing.
#[derive(Debug, Args)]
pub(crate) struct SupportArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Output file, which must not exist, or - for standard output; defaults to
    /// `raftpool-support-TIME.tar.gz`
    #[arg(long, value_name = "FILE", value_parser = OutputFile::parse)]
    output: Option<OutputFile>,
    /// Read the last 8 MiB of this log file instead of the systemd journal
    #[arg(long, value_name = "FILE", conflicts_with_all = ["unit", "without_log"])]
    log: Option<PathBuf>,
    /// Name of the node's systemd unit
    #[arg(long, value_name = "NAME", default_value = "raftpool")]
    unit: String,
    /// Omit the log
    #[arg(long)]
    without_log: bool,
}

pub(super) async fn execute(args: &SupportArgs) -> anyhow::Result<Report> {
    ensure!(
        args.output != Some(OutputFile::Stdout) || !(is_json() || std::io::stdout().is_terminal()),
        UsageError("`--output -` prints a compressed archive: redirect it, and omit --json".into())
    );
    let log = match (&args.log, args.without_log) {
        (Some(file), _) => LogSource::File(file.clone()),
        (None, true) => LogSource::None,
        (None, false) => LogSource::Journal(args.unit.clone()),
    };
    let dump = collect(&args.node.config, &log).await;
    let now_ms = now_ms();
    let default = || OutputFile::File(format!("raftpool-support-{}.tar.gz", now_ms / 1_000).into());
    let names: Vec<String> = dump.names().map(str::to_owned).collect();
    let missing = dump.missing.clone();
    let mut text = format!("contains {}\n", names.join(", "));
    text.extend(missing.iter().map(|item| format!("not collected: {item}\n")));
    text += "the archive contains no passwords, keys or tokens, and has pseudonyms for wallet, IP \
             and email addresses; names, labels and reasons are as people entered them";
    let archive = dump.compress(now_ms)?;
    let OutputFile::File(file) = args.output.clone().unwrap_or_else(default) else {
        // The error is recorded, and reported when the command ends.
        let _ = Output.write_all(&archive);
        eprintln!("the archive {text}");
        return Ok(Report::none());
    };
    write_new_private(&file, &archive)
        .with_context(|| format!("cannot create {} (the file must not exist)", file.display()))?;
    let file = file.display().to_string();
    let details = json!({"file": file, "contents": names, "missing": missing});
    Ok(Report::new(format!("{file} {text}"), details))
}

/// The contents of an archive.
#[derive(Debug, Default)]
struct Dump {
    files: Vec<(String, Vec<u8>)>,
    missing: Vec<String>,
}

impl Dump {
    fn add(&mut self, name: &str, content: impl Into<Vec<u8>>) {
        self.files.push((name.to_owned(), content.into()));
    }

    fn try_add<T: Into<Vec<u8>>>(&mut self, name: &str, content: anyhow::Result<T>) {
        match content {
            Ok(content) => self.add(name, content),
            Err(error) => {
                let reason = error_chain(&error);
                self.missing.push(format!("{name}: {reason}"));
            }
        }
    }

    /// Removes secrets from content that may contain them by accident, such as logs, responses and
    /// error messages, and replaces addresses with pseudonyms.
    fn scrub(&mut self, redaction: &Redactor) {
        let pseudonyms = Pseudonyms::new();
        // Secrets first, because a pseudonym within one would hide the rest from the search.
        let scrub = |content: &[u8]| pseudonyms.apply(&redaction.scrub(content));
        for (_, content) in &mut self.files {
            *content = scrub(content);
        }
        for reason in &mut self.missing {
            *reason = String::from_utf8_lossy(&scrub(reason.as_bytes())).into_owned();
        }
    }

    fn names(&self) -> impl Iterator<Item = &str> {
        self.files.iter().map(|(name, _)| name.as_str())
    }

    fn compress(mut self, created_at_ms: u64) -> anyhow::Result<Vec<u8>> {
        if !self.missing.is_empty() {
            let lines = self.missing.join("\n") + "\n";
            self.add("missing.txt", lines);
        }
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::default()));
        for (name, content) in &self.files {
            let mut header = tar::Header::new_gnu();
            header.set_size(content.len() as u64);
            header.set_mode(PRIVATE);
            header.set_mtime(created_at_ms / 1_000);
            let path = format!("raftpool-support/{name}");
            archive.append_data(&mut header, path, content.as_slice())?;
        }
        Ok(archive.into_inner()?.finish()?)
    }
}
