//! A real S3-compatible server, `rclone serve s3`, on loopback and with authentication.

mod proxy;

use std::net::SocketAddr;
use std::process::Stdio;

use anyhow::{Context, Result};
use raftpool_object_storage::{Bucket, Storage};
use raftpool_testkit::free_address;
use tempfile::TempDir;
use tokio::process::{Child, Command};

use crate::processes::DEADLINE;
use crate::{environment, remote, wait};

pub use proxy::{AwkwardBucket, Fault, Operation, QUOTA_EXCEEDED};

const BUCKET: &str = "pool";
const KEY_ID: &str = "raftpooltestkey";
const SECRET_KEY: &str = "s3cr3t0fth3t3stbuck3t";

/// A server with one bucket, which is killed on drop.
pub struct S3Server {
    // Declared first, so that the process is killed before its files are removed.
    child: Option<Child>,
    directory: TempDir,
    address: SocketAddr,
    passphrase_line: String,
}

impl S3Server {
    /// Starts a server with an empty bucket. Fails if rclone is missing.
    pub async fn start() -> Result<Self> {
        Self::start_at(free_address()).await
    }

    /// Like [`S3Server::start`], for [hosts](crate::hosts), which cannot reach the test's loopback.
    pub async fn start_at(address: SocketAddr) -> Result<Self> {
        let help = Command::new("rclone").args(["serve", "s3", "--help"]).output();
        let help = help.await.map(|output| output.stdout).unwrap_or_default();
        if !String::from_utf8_lossy(&help).contains("--auth-key") {
            return environment::cannot_run(
                "it requires rclone 1.65 or newer; run `make test-tools`",
            );
        }
        let directory = tempfile::tempdir()?;
        std::fs::create_dir_all(directory.path().join("buckets").join(BUCKET))?;
        std::fs::write(directory.path().join("secret"), SECRET_KEY)?;
        let passphrase_line = remote::write_passphrase(directory.path())?;
        let mut server = Self { child: None, directory, address, passphrase_line };
        server.resume().await?;
        Ok(server)
    }

    /// Kills the server, keeping its objects and its address.
    pub async fn stop(&mut self) -> Result<()> {
        if let Some(mut child) = self.child.take() {
            child.kill().await?;
        }
        Ok(())
    }

    /// Restarts a stopped server.
    pub async fn resume(&mut self) -> Result<()> {
        let root = self.directory.path();
        let log = std::fs::File::create(root.join("log"))?;
        // The developer's own rclone configuration and variables must have no effect.
        let child = Command::new("rclone")
            .env_clear()
            .envs(std::env::var_os("PATH").map(|path| ("PATH", path)))
            .env("HOME", root)
            .args(["serve", "s3", "--config", ""])
            .args(["--addr", &self.address.to_string()])
            .args(["--auth-key", &format!("{KEY_ID},{SECRET_KEY}")])
            .arg(root.join("buckets"))
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .kill_on_drop(true)
            .spawn()
            .context("run rclone")?;
        self.child = Some(child);
        let storage = self.storage("ready")?;
        wait::until("the S3 server is up", DEADLINE, || async {
            Ok(Some(storage.list("").await?))
        })
        .await
        .with_context(|| std::fs::read_to_string(root.join("log")).unwrap_or_default())?;
        Ok(())
    }

    /// Returns the TOML table `[name]` for a location under `prefix`.
    pub fn section(&self, name: &str, prefix: &str) -> String {
        self.section_at(self.address, name, prefix)
    }

    /// Returns the line of [`Self::section`] that releases up to 0.11.0 reject.
    pub fn passphrase_line(&self) -> &str {
        &self.passphrase_line
    }

    fn section_at(&self, address: SocketAddr, name: &str, prefix: &str) -> String {
        let (secret, passphrase) = (self.directory.path().join("secret"), &self.passphrase_line);
        format!(
            "[{name}]\nurl = \"http://{address}\"\nbucket = \"{BUCKET}\"\nprefix = \"{prefix}\"\n\
             key_id = \"{KEY_ID}\"\n{passphrase}secret_key_file = {secret:?}\n"
        )
    }

    /// Returns the settings for a location under `prefix`.
    pub fn bucket(&self, prefix: &str) -> Bucket {
        Bucket {
            url: format!("http://{}", self.address),
            is_virtual_hosted: false,
            sends_checksums: false,
            name: BUCKET.to_owned(),
            prefix: prefix.to_owned(),
            region: "us-east-1".to_owned(),
            key_id: KEY_ID.to_owned(),
            secret_key: SECRET_KEY.to_owned(),
            ca_pem: None,
        }
    }

    /// Returns a client for the location under `prefix`.
    pub fn storage(&self, prefix: &str) -> Result<Storage> {
        Ok(Storage::bucket(&self.bucket(prefix))?)
    }

    /// Returns a client for the encrypted folder under `prefix`, which it creates if necessary.
    pub async fn folder(&self, prefix: &str) -> Result<Storage> {
        Ok(remote::vault(self.storage(prefix)?).folders_to_write().await?.0)
    }
}
