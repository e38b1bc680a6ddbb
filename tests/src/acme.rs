//! An ACME certificate authority for tests. Runs Let's Encrypt's `pebble`, which occasionally
//! rejects a name's earlier authorization, and validates names on a configurable port.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Context, Result};
use hickory_proto::rr::RecordType;
use raftpool_testkit::free_address;
use rcgen::{CertificateParams, KeyPair};
use serde_json::json;
use tempfile::TempDir;
use tokio::net::{TcpListener, TcpStream};
use tokio::process::{Child, Command};

use crate::processes::DEADLINE;
use crate::{dns_client, wait};

/// Validity period of issued certificates. They are renewed when a third of it remains.
const VALIDITY_S: u64 = 75;

/// A running `pebble` server, which is killed on drop.
pub struct AcmeServer {
    // Declared first, so that the processes are killed before their files are removed.
    _children: Vec<Child>,
    directory: TempDir,
    address: SocketAddr,
    hosts: Arc<Mutex<Vec<SocketAddr>>>,
}

impl AcmeServer {
    /// Starts a server that resolves names through `dns`. Without `dns`, it starts its own name
    /// server, which resolves every name to this machine.
    pub async fn start(dns: Option<SocketAddr>) -> Result<Self> {
        let directory = tempfile::tempdir().context("make a directory")?;
        let at = |name: &str| directory.path().join(name);
        let key = KeyPair::generate()?;
        let names = vec!["127.0.0.1".to_owned()];
        let certificate = CertificateParams::new(names)?.self_signed(&key)?;
        std::fs::write(at("server.crt"), certificate.pem())?;
        std::fs::write(at("server.key"), key.serialize_pem())?;
        let hosts = Arc::<Mutex<Vec<SocketAddr>>>::default();
        let listener = TcpListener::bind("127.0.0.1:0").await?;
        let listener_port = listener.local_addr()?.port();
        tokio::spawn(forward_connections(listener, hosts.clone()));
        let address = free_address();
        let settings = json!({"pebble": {
            "listenAddress": address.to_string(),
            "managementListenAddress": "",
            "certificate": at("server.crt"),
            "privateKey": at("server.key"),
            "httpPort": listener_port,
            "tlsPort": listener_port,
            "certificateValidityPeriod": VALIDITY_S,
        }});
        std::fs::write(at("pebble.json"), settings.to_string())?;
        let log = std::fs::File::create(at("log"))?;
        let run = |program: &str, arguments: &[String]| {
            Command::new(program)
                .args(arguments)
                .env("PEBBLE_VA_NOSLEEP", "1")
                // Three random rejections in a row would postpone an order by minutes.
                .env("PEBBLE_WFE_NONCEREJECT", "0")
                .stdin(Stdio::null())
                .stdout(log.try_clone()?)
                .stderr(log.try_clone()?)
                .kill_on_drop(true)
                .spawn()
                .with_context(|| {
                    format!("run {program}; `make test-tools` installs it (Debian's pebble)")
                })
        };
        let mut children = Vec::new();
        let has_own_dns = dns.is_none();
        let dns = match dns {
            Some(dns) => dns,
            None => {
                let dns = free_address();
                children.push(run("pebble-challtestsrv", &name_server_arguments(dns)?)?);
                dns
            }
        };
        let config = at("pebble.json").display().to_string();
        let arguments = ["-config", &config, "-dnsserver", &dns.to_string()];
        children.push(run("pebble", &arguments.map(str::to_owned))?);
        let authority = Self { _children: children, directory, address, hosts };
        wait::until("the authority is up", DEADLINE, || async {
            // A validation fails permanently if the name server is not listening yet.
            if has_own_dns {
                let response = dns_client::query(dns, "pool.example.", RecordType::A).await?;
                response.context("its name server does not respond")?;
            }
            Ok(TcpStream::connect(address).await.ok())
        })
        .await
        .with_context(|| authority.log())?;
        Ok(authority)
    }

    /// Sets the hosts that receive validation requests. They are used round robin, as with DNS.
    pub fn set_validation_hosts(&self, hosts: Vec<SocketAddr>) {
        *self.hosts.lock().unwrap_or_else(PoisonError::into_inner) = hosts;
    }

    /// Returns the keys of an `[api.tls.acme]` section that uses this server, on one line.
    pub fn section(&self, names: &[&str]) -> String {
        format!(
            "names = {names:?}, agrees_to_terms = true, directory = \"https://{}/dir\", ca_file = {:?}",
            self.address,
            self.certificate_path(),
        )
    }

    fn certificate_path(&self) -> PathBuf {
        self.directory.path().join("server.crt")
    }

    /// Returns the server's output.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.directory.path().join("log")).unwrap_or_default()
    }
}

/// Forwards each connection to the next host, round robin.
async fn forward_connections(listener: TcpListener, hosts: Arc<Mutex<Vec<SocketAddr>>>) {
    let mut turn = 0;
    while let Ok((mut from, _)) = listener.accept().await {
        let host = {
            let hosts = hosts.lock().unwrap_or_else(PoisonError::into_inner);
            turn += 1;
            hosts.get(turn % hosts.len().max(1)).copied()
        };
        let Some(host) = host else { continue };
        tokio::spawn(async move {
            let mut to = TcpStream::connect(host).await?;
            tokio::io::copy_bidirectional(&mut from, &mut to).await
        });
    }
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
