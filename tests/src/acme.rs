//! An ACME certificate authority for tests. Runs Let's Encrypt's `pebble` between two proxies: one
//! fails or limits the pool's requests, and one leads each validation to the nodes behind a name.

mod proxies;

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use hickory_proto::rr::RecordType;
use raftpool_testkit::free_address;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::process::{Child, Command};
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::CertificateDer;

use crate::node::NodeProcess;
use crate::processes::DEADLINE;
use crate::{dns_client, tls, wait};
use proxies::Proxies;

pub use proxies::{CaFault, LIMIT_REASON};

/// The host of the server's own URLs.
const HOST: &str = "127.0.0.1";

pub struct AcmeOptions {
    /// Validity period of issued certificates.
    pub lifetime_s: u64,
    /// Resolves the names. By default, every name resolves to this machine.
    pub dns: Option<SocketAddr>,
    /// The ID and base64url key to which new accounts must be bound.
    pub external_account: Option<(&'static str, &'static str)>,
}

impl Default for AcmeOptions {
    fn default() -> Self {
        Self { lifetime_s: 90 * 86_400, dns: None, external_account: None }
    }
}

/// A running `pebble` server, which is killed on drop.
pub struct AcmeServer {
    // Declared first, so that the processes are killed before their files are removed.
    _children: Vec<Child>,
    directory: TempDir,
    management: SocketAddr,
    proxies: Arc<Proxies>,
}

impl AcmeServer {
    pub async fn start(options: AcmeOptions) -> Result<Self> {
        let directory = tempfile::tempdir().context("make a directory")?;
        tls::write_certificate_for(directory.path(), HOST)?;
        let [certificate, key] = tls::paths(directory.path());
        let (address, management) = (free_address(), free_address());
        let proxies = Proxies::start(address, directory.path()).await?;
        let keys = options.external_account.map(|(id, key)| json!({id: key}));
        let settings = json!({"pebble": {
            "listenAddress": address.to_string(),
            "managementListenAddress": management.to_string(),
            "certificate": certificate,
            "privateKey": key,
            "httpPort": proxies.validation_port,
            "tlsPort": proxies.validation_port,
            "certificateValidityPeriod": options.lifetime_s,
            "externalAccountBindingRequired": keys.is_some(),
            "externalAccountMACKeys": keys,
        }});
        let config = directory.path().join("pebble.json");
        std::fs::write(&config, settings.to_string())?;
        let log = std::fs::File::create(directory.path().join("log"))?;
        let mut children = Vec::new();
        let dns = options.dns.unwrap_or_else(free_address);
        if options.dns.is_none() {
            children.push(run("pebble-challtestsrv", &name_server_arguments(dns)?, &log)?);
        }
        let arguments = ["-config", &config.display().to_string(), "-dnsserver", &dns.to_string()];
        children.push(run("pebble", &arguments.map(str::to_owned), &log)?);
        let authority = Self { _children: children, directory, management, proxies };
        let root = wait::until_ok("the authority is up", || async {
            // A validation fails permanently if the name server is not listening yet.
            if options.dns.is_none() {
                let response = dns_client::query(dns, "pool.example.", RecordType::A).await?;
                response.context("its name server does not respond")?;
            }
            TcpStream::connect(address).await?;
            authority.get("/roots/0").await
        });
        std::fs::write(authority.root_file(), root.await.with_context(|| authority.log())?)?;
        Ok(authority)
    }

    /// Makes `name` lead to these nodes. Validations go to those that are running, in turn.
    pub fn resolve<'a>(&self, name: &str, nodes: impl IntoIterator<Item = &'a NodeProcess>) {
        self.proxies.resolve(name, nodes.into_iter().map(NodeProcess::addresses_file).collect());
    }

    pub fn set_fault(&self, fault: Option<CaFault>) {
        self.proxies.set_fault(fault);
    }

    /// Returns the number of requests that a fault has hit.
    pub fn failed_requests(&self) -> usize {
        self.proxies.failed_requests()
    }

    /// Returns an `[api.tls.acme]` section that uses this server.
    pub fn section(&self, names: &[&str]) -> String {
        format!(
            "[api.tls.acme]\nnames = {names:?}\nagrees_to_terms = true\n\
             directory = \"https://{}/dir\"\nca_file = {:?}\n",
            self.proxies.front,
            self.certificate_file(),
        )
    }

    /// Returns the file with the root of the certificates that the server issues.
    pub fn root_file(&self) -> PathBuf {
        self.directory.path().join("root.crt")
    }

    pub async fn is_revoked(&self, certificate: &CertificateDer<'_>) -> Result<bool> {
        // The serial number follows two sequence headers, the version and its own tag.
        let (length, rest) = certificate[14..].split_first().context("no serial number")?;
        self.is_serial_revoked(&hex::encode(&rest[..usize::from(*length)])).await
    }

    pub async fn is_serial_revoked(&self, serial: &str) -> Result<bool> {
        let found = self.get(&format!("/cert-status-by-serial/{serial}")).await?;
        Ok(serde_json::from_str::<Value>(&found)?["Status"] == "Revoked")
    }

    /// Returns the serial numbers of the issued certificates, oldest first.
    pub fn serials(&self) -> Vec<String> {
        let log = self.log();
        let entries = log.split("Issued certificate serial ").skip(1);
        entries.filter_map(|entry| entry.split(' ').next()).map(str::to_owned).collect()
    }

    /// Returns the server's output.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.directory.path().join("log")).unwrap_or_default()
    }

    fn certificate_file(&self) -> PathBuf {
        let [certificate, _] = tls::paths(self.directory.path());
        certificate
    }

    async fn get(&self, path: &str) -> Result<String> {
        get(self.management, &self.certificate_file(), HOST, path).await.map(|(_, body)| body)
    }
}

/// Requests a page like a browser that trusts only `root`. Returns the server's certificate and the
/// body.
pub async fn get(
    server: SocketAddr,
    root: &Path,
    host: &str,
    path: &str,
) -> Result<(CertificateDer<'static>, String)> {
    let request = async {
        let mut stream = tls::verify(TcpStream::connect(server).await?, root, host).await?;
        let request = format!("GET {path} HTTP/1.0\r\nHost: {host}\r\n\r\n");
        stream.write_all(request.as_bytes()).await?;
        let mut response = Vec::new();
        // A server may close the connection without a TLS alert.
        let _ = stream.read_to_end(&mut response).await;
        let response = String::from_utf8(response)?;
        let (head, body) = response.split_once("\r\n\r\n").context("no response")?;
        ensure!(head.split(' ').nth(1) == Some("200"), "{response}");
        Ok((certificate_of(&stream)?, body.to_owned()))
    };
    tokio::time::timeout(DEADLINE, request).await?
}

/// Returns the certificate that the server has presented.
pub fn certificate_of(stream: &TlsStream<TcpStream>) -> Result<CertificateDer<'static>> {
    let chain = stream.get_ref().1.peer_certificates();
    chain.and_then(<[_]>::first).cloned().context("no certificate")
}

fn run(program: &str, arguments: &[String], log: &std::fs::File) -> Result<Child> {
    Command::new(program)
        .args(arguments)
        .env("PEBBLE_VA_NOSLEEP", "1")
        // Three random rejections in a row would postpone an order by minutes.
        .env("PEBBLE_WFE_NONCEREJECT", "0")
        // A reused authorization would hide that a name fails.
        .env("PEBBLE_AUTHZREUSE", "0")
        .stdin(Stdio::null())
        .stdout(log.try_clone()?)
        .stderr(log.try_clone()?)
        .kill_on_drop(true)
        .spawn()
        .with_context(|| format!("run {program}; `make test-tools` installs it (Debian's pebble)"))
}

/// Returns arguments that make `pebble-challtestsrv` serve only DNS and resolve every name to this
/// machine.
fn name_server_arguments(address: SocketAddr) -> Result<Vec<String>> {
    let options = [
        ("-dns01", address.to_string()),
        ("-management", free_address().to_string()),
        ("-defaultIPv4", "127.0.0.1".to_owned()),
        ("-defaultIPv6", String::new()),
        ("-http01", String::new()),
        ("-https01", String::new()),
        ("-tlsalpn01", String::new()),
    ];
    let pairs = options.map(|(name, value)| [name.to_owned(), value]);
    Ok(pairs.concat())
}
