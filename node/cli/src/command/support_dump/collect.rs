//! Collects the contents of a support archive.

use std::fmt::Write;
use std::fs::File;
use std::io::{BufRead, BufReader, Read, Seek, SeekFrom};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::Context;
use raftpool_api::paths::{self, Get};
use raftpool_base::text::decode_lossy;
use raftpool_client::admin_client::AdminClient;
use raftpool_server::config::{Config, environment};

use super::Dump;
use super::redact::Redactor;
use crate::doctor;

const METRICS_TIMEOUT: Duration = Duration::from_secs(10);
/// Maximum number of bytes read from the end of a log file.
const LOG_BYTES_MAX: u64 = 8 << 20;
/// Maximum number of lines read from the systemd journal.
const JOURNAL_LINES_MAX: &str = "50000";
/// Files that describe the host and its load.
const HOST_FILES: [&str; 6] = [
    "/proc/version",
    "/proc/loadavg",
    "/proc/meminfo",
    "/proc/pressure/io",
    "/proc/pressure/memory",
    "/etc/os-release",
];

/// The source of the node's log.
#[derive(Debug, Clone)]
pub(super) enum LogSource {
    /// The log is omitted.
    None,
    File(PathBuf),
    /// The systemd journal of the unit with this name.
    Journal(String),
}

/// Collects all diagnostics, continuing after failures.
pub(super) async fn collect(config_file: &Path, log: &LogSource) -> Dump {
    let mut dump = Dump::default();
    let version = raftpool_server::embedded::full_version();
    dump.add("version.txt", format!("raftpool {version}\n"));
    let mut redaction = Redactor::new();
    let text = read_lossy(config_file).context("cannot read the file");
    dump.try_add(
        "configuration.toml",
        text.and_then(|text| redaction.configuration(config_file, &text)),
    );
    let variables = environment();
    let shown = variables.as_ref().map(|variables| {
        let variables = variables.iter();
        let lines = variables.map(|(name, value)| redaction.variable(config_file, name, value));
        lines.collect::<String>()
    });
    dump.try_add("environment.txt", shown.map_err(|error| anyhow::anyhow!("{error}")));
    dump.add("machine.txt", host_info());
    dump.try_add("log.txt", read_log(log));
    let config = variables.and_then(|found| Config::load_without_secrets(config_file, found));
    match config {
        Ok(config) => {
            match AdminClient::new(&config, config_file) {
                Ok(client) => {
                    add_node_info(&mut dump, &config, &client.giving_up_after_hang()).await
                }
                Err(error) => dump.try_add::<String>("node", Err(error)),
            }
            for (_, file) in config.raw.secret_files() {
                redaction.remember_file(&read_lossy(&file).unwrap_or_default());
            }
            for coin in config.coins() {
                if let Ok(Some(password)) = coin.chain().read_wallet_password() {
                    redaction.remember(&password);
                }
            }
        }
        Err(error) => dump.try_add::<String>("node", Err(error.into())),
    }
    dump.scrub(&redaction);
    dump
}

async fn add_node_info(dump: &mut Dump, config: &Config, client: &AdminClient) {
    dump.add("data-directory.txt", listing(&config.raw.node.data_directory));
    // In parallel, because a hung node makes both wait.
    let metrics = tokio::spawn(metrics(config.raw.health.listen.unwrap_or(config.raw.api.listen)));
    dump.try_add("findings.json", pretty(&doctor::examine(config, client).await));
    add_responses(dump, client).await;
    dump.try_add("metrics.txt", metrics.await.unwrap_or_else(|error| Err(error.into())));
}

/// Adds the node's raw responses from its admin socket.
async fn add_responses(dump: &mut Dump, client: &AdminClient) {
    add_response(dump, client, "node.json", paths::NODE).await;
    add_coin_responses(dump, client).await;
    // A failure is already listed for the responses above.
    let coins = client.coins().await.unwrap_or_default();
    for coin in coins.into_iter().filter(|coin| !coin.is_default) {
        add_coin_responses(dump, &client.for_coin(coin)).await;
    }
}

async fn add_coin_responses(dump: &mut Dump, client: &AdminClient) {
    add_response(dump, client, "cluster.json", paths::CLUSTER).await;
    add_response(dump, client, "status.json", paths::STATUS).await;
    add_response(dump, client, "settings.json", paths::SETTINGS).await;
    add_response(dump, client, "accounts.json", paths::ACCOUNTS).await;
    add_response(dump, client, "changes.json", paths::CHANGES).await;
    add_response(dump, client, "payouts.json", paths::PAYOUTS).await;
    add_response(dump, client, "stray-blocks.json", paths::STRAY_BLOCKS).await;
}

async fn add_response<T>(dump: &mut Dump, client: &AdminClient, file: &str, request: Get<T>) {
    let response = client.get_raw(&request).await;
    let file = match client.coin() {
        coin if coin.is_default => file.to_owned(),
        coin => format!("coins/{}/{file}", coin.name),
    };
    dump.try_add(&file, response.and_then(|response| pretty(&response)));
}

fn pretty(value: &impl serde::Serialize) -> anyhow::Result<String> {
    Ok(serde_json::to_string_pretty(value)? + "\n")
}

async fn metrics(listen: SocketAddr) -> anyhow::Result<String> {
    let url = format!("http://{}/metrics", connect_address(listen));
    let client = raftpool_server::system::local_http_client().timeout(METRICS_TIMEOUT).build()?;
    let response = client.get(url).send().await?.error_for_status()?;
    Ok(response.text().await?)
}

/// Returns the local address at which to reach a listener, replacing a wildcard address with
/// loopback.
fn connect_address(listen: SocketAddr) -> SocketAddr {
    let ip: IpAddr = match listen.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => [127, 0, 0, 1].into(),
        IpAddr::V6(ip) if ip.is_unspecified() => std::net::Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    (ip, listen.port()).into()
}

/// Reads a file even if the node rejects its encoding, because the log may contain its secrets.
fn read_lossy(file: &Path) -> std::io::Result<String> {
    Ok(decode_lossy(&std::fs::read(file)?))
}

fn host_info() -> String {
    let mut text = String::new();
    for file in HOST_FILES {
        if let Ok(content) = std::fs::read_to_string(file) {
            let _ = writeln!(text, "## {file}\n{}", content.trim_end());
        }
    }
    text
}

/// Lists the files under a directory with their sizes, and the error for each unreadable directory.
fn listing(directory: &Path) -> String {
    let mut text = String::new();
    list(directory, directory, &mut text);
    text
}

fn list(root: &Path, directory: &Path, text: &mut String) {
    let entries = match std::fs::read_dir(directory) {
        Ok(entries) => entries,
        Err(error) => {
            let _ = writeln!(text, "{}: {error}", directory.display());
            return;
        }
    };
    let mut paths: Vec<PathBuf> = entries.flatten().map(|entry| entry.path()).collect();
    paths.sort();
    for path in paths {
        let Ok(found) = path.symlink_metadata() else {
            continue;
        };
        if found.is_dir() {
            list(root, &path, text);
            continue;
        }
        let name = path.strip_prefix(root).unwrap_or(&path);
        let _ = writeln!(text, "{:>14} {}", found.len(), name.display());
    }
}

fn read_log(log: &LogSource) -> anyhow::Result<Vec<u8>> {
    match log {
        LogSource::None => anyhow::bail!("omitted by --without-log"),
        LogSource::File(path) => {
            let mut file = File::open(path).with_context(|| path.display().to_string())?;
            let size = file.metadata()?.len();
            file.seek(SeekFrom::Start(size.saturating_sub(LOG_BYTES_MAX)))?;
            let mut reader = BufReader::new(file.take(LOG_BYTES_MAX));
            if size > LOG_BYTES_MAX {
                // The end of a secret or an address would not be recognized.
                reader.skip_until(b'\n')?;
            }
            let mut tail = Vec::new();
            reader.read_to_end(&mut tail)?;
            Ok(tail)
        }
        LogSource::Journal(unit) => {
            let output = Command::new("journalctl")
                .args(["--no-pager", "--output=short-iso", "--lines", JOURNAL_LINES_MAX])
                .args(["--unit", unit])
                .stdin(Stdio::null())
                .output()
                .context("cannot run journalctl (specify a log file with --log)")?;
            let stderr = String::from_utf8_lossy(&output.stderr).trim().to_owned();
            anyhow::ensure!(output.status.success(), "journalctl: {stderr}");
            Ok(output.stdout)
        }
    }
}
