//! `raftpool ledger verify` and `raftpool ledger archive`

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use raftpool_api::ledger::archive_types::{ArchiveStatus, Verified};
use raftpool_api::{At, Verifier, paths};
use raftpool_archive::ArchiveDirectory;
use raftpool_client::admin_client::{AdminClient, is_not_running};
use raftpool_server::config::Config;
use raftpool_server::ledger_verifier::NodeVerifier;
use raftpool_server::terminal::formatting::{sanitize, size, table};
use raftpool_server::terminal::progress::Progress;

use super::{load, read_stopped};
use crate::contract::{Exit, Report};

const PROGRESS_INTERVAL: Duration = Duration::from_millis(500);

pub(super) async fn verify(config_file: &Path, is_full: bool) -> anyhow::Result<Report> {
    let client = AdminClient::from_config_file(config_file)?;
    let bar = Progress::items("verifying", 0);
    let (index, verified) = match verify_running(&client, is_full, &bar).await {
        Ok(At { index, value, .. }) => (index, value),
        // No checkpoint is saved, because a file written by root would be in the node's way.
        Err(error) if is_not_running(&error) => {
            let config = load(config_file)?;
            read_stopped(&config, |view| {
                let mut report = |done, total| bar.set(done, total);
                let (verified, _) = stopped(&config).inspect(view, is_full, &mut report)?;
                Ok((view.index()?, verified))
            })?
        }
        Err(error) => return Err(error),
    };
    let Verified { digest, violations } = &verified;
    let mut text = format!("index {index}, digest {digest}\n");
    text.extend(violations.iter().map(|it| format!("invariant violated: {}\n", sanitize(it))));
    let (verdict, exit) = if violations.is_empty() {
        ("every invariant holds", Exit::Success)
    } else {
        ("", Exit::Failure)
    };
    Ok(Report::new(text + verdict, &verified).with_field("index", index).with_exit(exit))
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

pub(super) async fn archive(config_file: &Path) -> anyhow::Result<Report> {
    let client = AdminClient::from_config_file(config_file)?;
    let config = load(config_file);
    let directory = config.as_ref().ok().map(Config::archive_directory);
    let status = match client.get_long_running(paths::ARCHIVE).await {
        Ok(At { value, .. }) => value,
        Err(error) if is_not_running(&error) => {
            let config = config?;
            read_stopped(&config, |view| stopped(&config).archive(view))?
        }
        Err(error) => return Err(error),
    };
    let is_complete = status.segments.iter().all(|it| it.problems.is_empty());
    let exit = if is_complete { Exit::Success } else { Exit::Failure };
    Ok(Report::new(described(&status, directory.as_deref()), &status).with_exit(exit))
}

fn stopped(config: &Config) -> NodeVerifier {
    let directory = ArchiveDirectory::new(config.archive_directory());
    NodeVerifier::new(config, Arc::new(directory))
}

fn described(status: &ArchiveStatus, directory: Option<&Path>) -> String {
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
    let directory = directory.map(|path| format!("directory {}\n", path.display()));
    format!("{}{}{problems}{notices}", directory.unwrap_or_default(), table(&rows))
}
