//! Generates the ways to set up a rig wrongly for each kind of port, and checks that the server
//! names the mistake and keeps admitting the rig's IP address (guarantee P9). It serves any coin.

use std::net::{Ipv4Addr, SocketAddr};

use futures_util::future::join_all;
use raftpool_ledger::testing::{create_token, require_token};
use raftpool_ledger::{Cluster, compose};
use raftpool_stratum::{Encryption, Protocol, StratumConfig, StratumServer};
use raftpool_testkit::{eventually, hide_stalls, with_timeout};
use raftpool_xelis_mining::{GETWORK, XATUM};
use serde_json::json;
use tempfile::NamedTempFile;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tracing::subscriber::{DefaultGuard, NoSubscriber};
use tracing_subscriber::util::SubscriberInitExt;

use crate::tls::{CertificateFiles, handshake, listener};
use crate::{Wire, attack, authorization, proxy_header, read_until_closed};

/// The protocol of a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Software {
    Stratum,
    Xatum,
    Getwork,
    Monero,
    Browser,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Tls {
    Off,
    On,
    Distrusting,
    Outdated,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Login {
    Correct,
    WrongAddress,
    WrongToken,
    WrongScheme,
    WrongAlgorithm,
}

#[derive(Debug, Clone, Copy)]
struct Rig {
    software: Software,
    tls: Tls,
    login: Login,
}

#[derive(Debug, Clone, Copy)]
struct Port {
    software: Software,
    encryption: Encryption,
    is_proxied: bool,
}

/// Every kind of port for one protocol, and the log of their server.
pub struct Setups {
    ports: Vec<Port>,
    miner: &'static str,
    certificate: CertificateFiles,
    other_certificate: CertificateFiles,
    log: NamedTempFile,
    _subscriber: DefaultGuard,
}

impl Setups {
    /// Creates the setups for a valid payout address, and captures the log of this thread.
    pub fn new(software: Software, miner: &'static str) -> Self {
        let log = NamedTempFile::new().unwrap();
        // While only one subscriber exists, another test's thread can disable a message for the
        // whole process by reaching it first.
        let _ = NoSubscriber::new().try_init();
        let _subscriber = tracing_subscriber::fmt()
            .with_ansi(false)
            .with_writer(log.reopen().unwrap())
            .finish()
            .set_default();
        let ports = [Encryption::Plain, Encryption::Both, Encryption::Tls]
            .into_iter()
            .flat_map(|encryption| {
                [false, true].map(|is_proxied| Port { software, encryption, is_proxied })
            })
            .collect();
        let certificate = CertificateFiles::generate();
        Self {
            ports,
            miner,
            certificate,
            other_certificate: CertificateFiles::generate(),
            log,
            _subscriber,
        }
    }

    /// Sets the listeners.
    pub fn configure(&self, config: &mut StratumConfig) {
        config.certificate = Some(self.certificate.open());
        config.listeners.clear();
        for port in &self.ports {
            let protocol = match port.software {
                Software::Stratum | Software::Monero => Protocol::STRATUM,
                Software::Xatum => XATUM,
                Software::Getwork | Software::Browser => GETWORK,
            };
            let mut listener = listener(protocol, port.encryption);
            if port.is_proxied {
                listener.proxied_from = vec!["127.0.0.1/32".parse().unwrap()];
            }
            config.listeners.push(listener);
        }
    }

    /// Tries every rig on every port, each from its own IP address. Requires the current-thread
    /// runtime.
    pub async fn check(&self, server: &StratumServer, cluster: &dyn Cluster) {
        hide_stalls();
        // A wrong token is a mistake only where one is required.
        for body in [create_token(self.miner, "rpt_right"), require_token(self.miner, true)] {
            cluster.propose(compose("test", 1, body)).await.unwrap();
        }
        for ((number, &port), &address) in (1..).zip(&self.ports).zip(server.local_addresses()) {
            let route = |host| Route { port, address, source: Ipv4Addr::new(127, 2, number, host) };
            // The algorithm is checked against a job, which this waits for.
            assert!(self.attempt(route(255), port.correct_rig()).await, "{port:?}");
            let farms: Vec<_> = port.rigs().into_iter().zip((1..).map(route)).collect();
            join_all(farms.iter().map(|&(rig, route)| async move {
                let has_job = self.attempt(route, rig).await;
                assert_eq!(has_job, port.mistake_of(rig).is_none(), "{rig:?} on {port:?}");
            }))
            .await;
            eventually("the rigs have left", || server.connections() == 0).await;
            join_all(farms.iter().map(|&(rig, route)| async move {
                let has_job = self.attempt(route, port.correct_rig()).await;
                assert!(has_job, "{rig:?} on {port:?} locks out its farm");
                self.check_reports(server, route, rig);
            }))
            .await;
        }
    }

    /// Returns what this thread has logged.
    pub fn log(&self) -> String {
        std::fs::read_to_string(&self.log).unwrap()
    }

    fn check_reports(&self, server: &StratumServer, route: Route, rig: Rig) {
        let log = self.log();
        let remote = format!("remote={}:", route.source);
        let logged: Vec<_> = log.lines().filter(|line| line.contains(&remote)).collect();
        let rejections = server.source_rejections(route.source.into());
        let shown: Vec<_> = rejections.iter().map(|one| one.last_message.as_str()).collect();
        for reports in [logged, shown] {
            let is_right = match route.port.mistake_of(rig) {
                Some(words) => !reports.is_empty() && reports.iter().all(|one| one.contains(words)),
                None => reports.is_empty(),
            };
            assert!(is_right, "{rig:?} on {:?}: {reports:?}", route.port);
        }
    }

    /// Connects once, and returns whether the rig gets a job.
    async fn attempt(&self, route: Route, rig: Rig) -> bool {
        let mut stream = route.connect().await;
        let hello = rig.hello(self.miner).into_bytes();
        let expects_job = route.port.mistake_of(rig).is_none();
        let trusted = match rig.tls {
            Tls::Off => return exchange(stream, &hello, expects_job).await,
            Tls::Outdated => return exchange(stream, &tls_1_0_hello(), expects_job).await,
            Tls::On => &self.certificate.trusted,
            Tls::Distrusting => &self.other_certificate.trusted,
        };
        if let Ok(encrypted) = with_timeout(handshake(&mut stream, trusted)).await {
            return exchange(encrypted, &hello, expects_job).await;
        }
        read_until_closed(&mut stream).await;
        false
    }
}

/// The path from one IP address to a port.
#[derive(Clone, Copy)]
struct Route {
    port: Port,
    address: SocketAddr,
    source: Ipv4Addr,
}

impl Route {
    async fn connect(self) -> TcpStream {
        let from = if self.port.is_proxied { Ipv4Addr::LOCALHOST } else { self.source };
        let mut stream = attack::connect(self.address, from).await.unwrap();
        if self.port.is_proxied {
            stream.write_all(&proxy_header(self.source.octets())).await.unwrap();
        }
        stream
    }
}

impl Port {
    fn correct_rig(self) -> Rig {
        let tls = if self.encryption == Encryption::Tls { Tls::On } else { Tls::Off };
        Rig { software: self.software, tls, login: Login::Correct }
    }

    fn rigs(self) -> Vec<Rig> {
        use Software::{Browser, Getwork, Monero, Stratum, Xatum};
        let correct = self.correct_rig();
        let mut rigs =
            Vec::from([Tls::Distrusting, Tls::Outdated].map(|tls| Rig { tls, ..correct }));
        for software in [Stratum, Xatum, Getwork, Monero, Browser] {
            rigs.extend([Tls::Off, Tls::On].map(|tls| Rig { software, tls, ..correct }));
        }
        for login in [Login::WrongAddress, Login::WrongToken, Login::WrongScheme] {
            rigs.push(Rig { login, ..correct });
        }
        // A getwork miner names no algorithm.
        if self.software != Getwork {
            rigs.push(Rig { login: Login::WrongAlgorithm, ..correct });
        }
        rigs
    }

    /// Returns the words that must name the rig's first mistake, or `None` if it can mine.
    fn mistake_of(self, rig: Rig) -> Option<&'static str> {
        let encryption = match (self.encryption, rig.tls) {
            (Encryption::Tls, Tls::Off) => Some("requires TLS"),
            (_, Tls::Off) => None,
            (Encryption::Plain, _) => Some("does not offer TLS"),
            (_, Tls::On) => None,
            (_, Tls::Distrusting) => Some("certificate"),
            (_, Tls::Outdated) => Some("TLS version"),
        };
        let protocol = match (self.software, rig.software) {
            (served, spoken) if served == spoken => None,
            (Software::Stratum, Software::Xatum) => None,
            (Software::Getwork | Software::Browser, _) => Some("getwork miners"),
            (_, Software::Getwork | Software::Browser) => Some("does not serve HTTP"),
            (Software::Stratum, _) => Some("XELIS miners"),
            (Software::Xatum, _) => Some("Xatum miners"),
            (Software::Monero, _) => Some("Monero"),
        };
        let login = match rig.login {
            Login::Correct => None,
            Login::WrongAddress => Some("invalid address"),
            Login::WrongToken => Some("invalid token"),
            Login::WrongScheme => Some("unknown scheme"),
            Login::WrongAlgorithm => Some("algorithm"),
        };
        encryption.or(protocol).or(login)
    }
}

impl Rig {
    /// Returns what the rig sends before it reads.
    fn hello(self, miner: &str) -> String {
        let user = if self.login == Login::WrongAddress { &miner[..30] } else { miner };
        let password = match self.login {
            Login::WrongToken => "token=rpt_wrong",
            Login::WrongScheme => "scheme=wrong",
            _ => "token=rpt_right",
        };
        let algorithms = match (self.login, self.software) {
            (Login::WrongAlgorithm, _) => ["kawpow"],
            (_, Software::Monero) => ["rx/0"],
            _ => ["xel/v3"],
        };
        match self.software {
            Software::Stratum => {
                let params = json!(["rig/1.0", algorithms]);
                let subscribe = json!({"id": 1, "method": "mining.subscribe", "params": params});
                format!("{subscribe}\n{}\n", authorization(2, user, password))
            }
            Software::Xatum => {
                format!("shake~{}\n", json!({"addr": user, "pass": password, "algos": algorithms}))
            }
            Software::Monero => {
                let params = json!({"login": user, "pass": password, "algo": algorithms});
                format!("{}\n", json!({"id": 1, "method": "login", "params": params}))
            }
            Software::Getwork => format!(
                "GET /getwork/{user}/rig?{password} HTTP/1.1\r\nhost: pool\r\n\
                 connection: upgrade\r\nupgrade: websocket\r\nsec-websocket-version: 13\r\n\
                 sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n"
            ),
            Software::Browser => {
                format!("GET / HTTP/1.1\r\nhost: pool\r\n{}\r\n", "accept: */*\r\n".repeat(12))
            }
        }
    }
}

/// Returns a TLS 1.0 client hello. Unlike most others, it contains no line feed.
fn tls_1_0_hello() -> Vec<u8> {
    let headers: &[u8] = &[0x16, 3, 1, 0, 52, 1, 0, 0, 48, 3, 1];
    let cipher_and_extension: &[u8] = &[0, 0, 2, 0, 0x2f, 1, 0, 0, 5, 0xff, 1, 0, 1, 0];
    [headers, &[7; 32], cipher_and_extension].concat()
}

/// Sends `hello`, and returns whether a job arrives before the connection closes.
async fn exchange(mut wire: impl Wire, hello: &[u8], expects_job: bool) -> bool {
    const JOB_MARKS: [&str; 3] = ["mining.notify", "new_job", "\"blob\""];
    // A server that has already closed the connection shows in the read.
    let _ = wire.write_all(hello).await;
    let mut received = Vec::new();
    while let Ok(1..) = with_timeout(wire.read_buf(&mut received)).await {
        let text = String::from_utf8_lossy(&received);
        if JOB_MARKS.iter().any(|mark| text.contains(mark)) {
            return true;
        }
        // After some errors, the server waits for another request.
        if !expects_job {
            let _ = wire.shutdown().await;
        }
    }
    false
}
