//! `raftpool ledger verify` and `raftpool ledger archive`

use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::time::Duration;

use raftpool_api::ledger::archive_types::{ArchiveStatus, Verified};
use raftpool_api::{At, Verifier, paths};
use raftpool_archive::ArchiveDirectory;
use raftpool_client::admin_client::{AdminClient, is_not_running};
use raftpool_server::config::{Config, environment};
use raftpool_server::ledger_verifier::NodeVerifier;
use raftpool_server::terminal::formatting::{sanitize, size, table};
use raftpool_server::terminal::progress::Progress;

use super::read_stopped;
use crate::arguments::OutputFormat;

const PROGRESS_INTERVAL: Duration = Duration::from_millis(500);

pub(super) async fn verify(config_file: &Path, is_full: bool) -> anyhow::Result<ExitCode> {
    let config = Config::load_without_secrets(config_file, environment()?)?;
    let client = AdminClient::new(&config, config_file)?;
    let bar = Progress::items("verifying", 0);
    let (index, verified) = match verify_running(&client, is_full, &bar).await {
        Ok(At { index, value, .. }) => (index, value),
        // No checkpoint is saved, because a file written by root would be in the node's way.
        Err(error) if is_not_running(&error) => read_stopped(&config, |view| {
            let mut report = |done, total| bar.set(done, total);
            let (verified, _) = stopped(&config).inspect(view, is_full, &mut report)?;
            Ok((view.index()?, verified))
        })?,
        Err(error) => return Err(error),
    };
    drop(bar);
    let Verified { digest, violations } = verified;
    println!("index {index}, digest {digest}");
    for violation in &violations {
        println!("invariant violated: {violation}");
    }
    if !violations.is_empty() {
        return Ok(ExitCode::FAILURE);
    }
    println!("every invariant holds");
    Ok(ExitCode::SUCCESS)
}

async fn verify_running(
    client: &AdminClient,
    is_full: bool,
    bar: &Progress,
) -> anyhow::Result<At<Verified>> {
    let request = if is_full { paths::VERIFY.with("full", true) } else { paths::VERIFY };
    let watching = async {
        loop {
            tokio::time::sleep(PROGRESS_INTERVAL).await;
            // The verification's own request reports any failure.
            if let Ok(At { value, .. }) = client.get(paths::VERIFY_PROGRESS).await {
                bar.set(value.done, value.total);
            }
        }
    };
    tokio::select! {
        verified = client.get_long_running(request) => verified,
        never = watching => never,
    }
}

pub(super) async fn archive(config_file: &Path, output: OutputFormat) -> anyhow::Result<ExitCode> {
    let config = Config::load_without_secrets(config_file, environment()?)?;
    let client = AdminClient::new(&config, config_file)?;
    let status = match client.get_long_running(paths::ARCHIVE).await {
        Ok(At { value, .. }) => value,
        Err(error) if is_not_running(&error) => {
            read_stopped(&config, |view| stopped(&config).archive(view))?
        }
        Err(error) => return Err(error),
    };
    match output {
        OutputFormat::Text => print!("{}", described(&status, &config.archive_directory())),
        OutputFormat::Json => println!("{}", serde_json::to_string_pretty(&status)?),
    }
    if status.segments.iter().all(|it| it.problems.is_empty()) {
        Ok(ExitCode::SUCCESS)
    } else {
        Ok(ExitCode::FAILURE)
    }
}

fn stopped(config: &Config) -> NodeVerifier {
    let directory = ArchiveDirectory::new(config.archive_directory());
    NodeVerifier::new(config, Arc::new(directory))
}

fn described(status: &ArchiveStatus, directory: &Path) -> String {
    let notices = String::from_iter(status.notices.iter().map(|it| sanitize(it) + "\n"));
    if status.segments.is_empty() {
        return format!("no history has been archived yet\n{notices}");
    }
    let mut rows = vec![["COIN", "SEGMENT", "MONTH", "STAGE", "SIZE"].map(String::from)];
    let mut problems = String::new();
    for segment in &status.segments {
        rows.push([
            sanitize(&segment.coin),
            segment.number.to_string(),
            sanitize(&segment.month),
            sanitize(&segment.stage),
            size(segment.size_bytes),
        ]);
        problems.extend(segment.problems.iter().map(|it| sanitize(it) + "\n"));
    }
    format!("directory {}\n{}{problems}{notices}", directory.display(), table(&rows))
}
