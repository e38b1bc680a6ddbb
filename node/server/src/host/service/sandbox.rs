//! Opens the service's sandbox as far as its configuration needs, and tests what it then permits.
//!
//! systemd fixes a sandbox before it starts the process, so `raftpool-sandbox.service` runs before
//! every start of the node and writes the exceptions to a drop-in.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, ensure};

use super::directories::{create_directories, directories};
use super::{SECRETS, STATE_DIRECTORY, output_of, property, secret_behind};
use crate::config::Config;

/// Sorts before the operator's own drop-ins, which therefore take precedence.
const DROP_IN: &str = "/run/systemd/system/raftpool.service.d/00-configuration.conf";
const PREPARING_UNIT: &str = "raftpool-sandbox.service";
const PRIVILEGED_PORT_SETTINGS: [&str; 3] = [
    "CapabilityBoundingSet=CAP_NET_BIND_SERVICE",
    "AmbientCapabilities=CAP_NET_BIND_SERVICE",
    // A capability in a user namespace does not apply to the host's network.
    "PrivateUsers=no",
];
/// The settings that decide which files and ports the service may use.
const ACCESS_KEYS: [&str; 15] = [
    "User",
    "Group",
    "SupplementaryGroups",
    "CapabilityBoundingSet",
    "AmbientCapabilities",
    "PrivateUsers",
    "PrivateTmp",
    "ProtectSystem",
    "ProtectHome",
    "ReadWritePaths",
    "ReadOnlyPaths",
    "InaccessiblePaths",
    "BindPaths",
    "BindReadOnlyPaths",
    "TemporaryFileSystem",
];

/// The sandbox that the service will have at its next start.
pub struct Sandbox {
    settings: Vec<String>,
    /// False under a unit of an earlier release, or one that the operator wrote.
    pub follows_configuration: bool,
}

impl Sandbox {
    /// Creates the service's directories and updates its drop-in. Requires root.
    pub fn prepare(config: &Config) -> anyhow::Result<()> {
        create_directories(config);
        let text = drop_in(config)?;
        let file = Path::new(DROP_IN);
        if fs::read_to_string(file).is_ok_and(|existing| existing == text) {
            return Ok(());
        }
        fs::create_dir_all(raftpool_base::durable::parent(file))
            .and_then(|()| crate::host::files::write(file, text.as_bytes()))
            .with_context(|| format!("cannot write {DROP_IN}"))?;
        let reloaded = output_of(Command::new("systemctl").arg("daemon-reload"));
        if reloaded.is_err() {
            // The next start would take the file for loaded.
            fs::remove_file(file)?;
        }
        reloaded.map(drop)
    }

    /// Combines the installed unit, the exceptions for `config` and the operator's drop-ins.
    pub fn of(config: &Config) -> anyhow::Result<Self> {
        let read =
            |file: &str| fs::read_to_string(file).with_context(|| format!("cannot read {file}"));
        let follows_configuration = property("Wants")?.contains(PREPARING_UNIT);
        let mut texts = vec![read(&property("FragmentPath")?)?];
        if follows_configuration {
            texts.push(drop_in(config)?);
        }
        for file in property("DropInPaths")?.split_whitespace().filter(|file| *file != DROP_IN) {
            texts.push(read(file)?);
        }
        let text = texts.join("\n").replace("\\\n", " ");
        let mut settings: Vec<String> = text
            .lines()
            .filter_map(|line| line.split_once('='))
            .filter(|(key, _)| ACCESS_KEYS.contains(&key.trim()))
            .map(|(key, value)| format!("{}={}", key.trim(), value.trim()))
            .collect();
        // Unlike `StateDirectory`, this changes no file's owner.
        settings.push(format!("ReadWritePaths=-{STATE_DIRECTORY}"));
        let sandbox = Self { settings, follows_configuration };
        ensure!(sandbox.permits(["true"])?, "systemd cannot set up the service's sandbox");
        Ok(sandbox)
    }

    /// Returns whether a command succeeds in the sandbox. Requires root.
    pub fn permits(
        &self,
        command: impl IntoIterator<Item = impl AsRef<OsStr>>,
    ) -> anyhow::Result<bool> {
        let output = Command::new("systemd-run")
            .args(["--quiet", "--wait", "--collect", "--no-ask-password"])
            .args(self.settings.iter().map(|setting| format!("--property={setting}")))
            .args(command)
            .output()
            .context("cannot run systemd-run")?;
        let complaint = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success() || complaint.is_empty(), "{}", complaint.trim());
        Ok(output.status.success())
    }
}

/// Returns the listeners on ports below 1024, each with its key.
pub fn privileged_listeners(config: &Config) -> Vec<(String, SocketAddr)> {
    let mut listeners = config.raw.listeners();
    listeners.retain(|(_, address)| (1..1_024).contains(&address.port()));
    listeners
}

fn drop_in(config: &Config) -> anyhow::Result<String> {
    let files = config.named_files()?;
    // systemd would fail on a missing file with only a code, whereas the node names its key.
    let secrets = files.iter().filter_map(|(_, path)| secret_behind(path));
    let secrets = secrets.filter(|secret| secret.is_file()).collect();
    Ok(format!(
        "# Generated by {PREPARING_UNIT} from the node's configuration.\n[Service]\n{}\n",
        exceptions(config, &secrets).join("\n")
    ))
}

fn exceptions(config: &Config, secrets: &BTreeSet<PathBuf>) -> Vec<String> {
    let mut settings = Vec::new();
    if !privileged_listeners(config).is_empty() {
        settings.extend(PRIVILEGED_PORT_SETTINGS.map(String::from));
    }
    for name in secrets.iter().filter_map(|secret| literal(secret.file_name()?)) {
        settings.push(format!("LoadCredential={name}:{SECRETS}/{name}"));
    }
    for directory in directories(config) {
        if !directory.path.starts_with(STATE_DIRECTORY)
            && let Some(path) = literal(directory.path.as_os_str())
        {
            settings.push(format!("ReadWritePaths=\"-{path}\""));
        }
    }
    settings
}

/// Returns `text`, unless systemd would interpret a part of it.
fn literal(text: &OsStr) -> Option<&str> {
    text.to_str().filter(|text| !text.contains(|it: char| it.is_control() || "\"\\%".contains(it)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exceptions_for(keys: &str) -> Vec<String> {
        let text = format!(
            r#"
            pool.network = "mainnet"
            pool.address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz"
            node = {{ id = 1, data_directory = "/var/lib/raftpool/data" }}
            daemon.urls = ["http://127.0.0.1:8080"]
            {keys}"#
        );
        let config =
            Config::parse_without_secrets(Path::new("/etc/raftpool/raftpool.toml"), &text, [])
                .unwrap();
        exceptions(&config, &BTreeSet::new())
    }

    #[test]
    fn sandbox_opens_only_for_what_is_configured() {
        let cases: [(&str, &[&str]); 7] = [
            ("api.listen = '0.0.0.0:1024'", &[]),
            ("api.listen = '0.0.0.0:0'", &[]),
            ("stratum.listen = ['0.0.0.0:1023']", &PRIVILEGED_PORT_SETTINGS),
            ("backup.directory = '/var/lib/raftpool/backups'", &[]),
            ("backup.directory = '/mnt/my disk'", &[r#"ReadWritePaths="-/mnt/my disk""#]),
            ("archive.remote.directory = '/mnt/far'", &[r#"ReadWritePaths="-/mnt/far""#]),
            (r#"backup.directory = "/mnt/a\nUser=root""#, &[]),
        ];
        for (keys, expected) in cases {
            assert_eq!(exceptions_for(keys), expected, "{keys}");
        }
    }
}
