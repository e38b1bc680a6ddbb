//! A miner's connection, in any XELIS protocol.

use raftpool_ledger::command::Scheme;
use raftpool_ledger::view::scheme_name;
use raftpool_xelis_chain::MinerWork;
use raftpool_xelis_testkit::getwork::GetworkClient;
use raftpool_xelis_testkit::tls::Transport;
use raftpool_xelis_testkit::xatum::{XatumClient, hash_of};
use raftpool_xelis_testkit::*;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Protocol {
    Stratum,
    Getwork,
    Xatum,
}

#[derive(Debug, Clone, Copy)]
pub struct Login {
    pub address: &'static str,
    pub worker: &'static str,
    pub scheme: Option<Scheme>,
    pub difficulty: u64,
}

impl Login {
    fn user(self) -> String {
        format!("{}.{}", self.address, self.worker)
    }

    fn options(self, separator: char) -> String {
        let scheme = self.scheme.map(|scheme| format!("{separator}scheme={}", scheme_name(scheme)));
        format!("d={}{}", self.difficulty, scheme.unwrap_or_default())
    }
}

pub enum Rig {
    /// The connection and the jobs that it has received.
    Stratum(Client, Vec<ClientJob>),
    Getwork(Box<GetworkClient>),
    Xatum(XatumClient),
}

impl Rig {
    /// Logs in and waits for the first job.
    pub async fn connect(node: &Pool, protocol: Protocol, login: Login) -> Self {
        match protocol {
            Protocol::Stratum => {
                let (mut rig, _) = Self::subscribe(node).await;
                rig.log_in(login).await;
                rig
            }
            Protocol::Getwork => {
                let worker = format!("{}?{}", login.worker, login.options('&'));
                Self::Getwork(node.getwork_miner(login.address, &worker).await.into())
            }
            Protocol::Xatum => {
                let mut client = node.xatum_client(Transport::Plain).await;
                let hello = serde_json::json!({"addr": login.user(), "pass": login.options(',')});
                client.send(&format!("shake~{hello}")).await;
                client.next_job().await;
                Self::Xatum(client)
            }
        }
    }

    /// Opens a stratum connection without a login, and returns it with its extra nonce.
    pub async fn subscribe(node: &Pool) -> (Self, [u8; 32]) {
        let mut client = node.connect().await;
        client.send(SUBSCRIBE).await;
        let response = client.line().await;
        let extra_nonce = bytes32(&response["result"][1]);
        client.extra_nonce = extra_nonce;
        client.miner_key = bytes32(&response["result"][3]);
        (Self::Stratum(client, Vec::new()), extra_nonce)
    }

    /// Only stratum has a login on an open connection.
    pub async fn log_in(&mut self, login: Login) {
        if let Self::Stratum(client, jobs) = self {
            client.authorize(&login.user(), &login.options(',')).await;
            if jobs.is_empty() {
                jobs.push(client.next_job().await);
            }
        }
    }

    /// Returns the work of the newest job.
    pub fn work(&self) -> MinerWork {
        match self {
            Self::Stratum(client, jobs) => client.work(jobs.last().unwrap(), 0),
            Self::Getwork(client) => client.job.as_ref().unwrap().work,
            Self::Xatum(client) => client.job.as_ref().unwrap().work,
        }
    }

    /// Returns the difficulty of the newest job.
    pub fn difficulty(&self) -> u64 {
        match self {
            Self::Stratum(client, _) => client.difficulty,
            Self::Getwork(client) => client.job.as_ref().unwrap().difficulty,
            Self::Xatum(client) => client.job.as_ref().unwrap().difficulty,
        }
    }

    pub async fn wait_for_job(&mut self, work_hash: [u8; 32]) {
        if matches!(self, Self::Stratum(_, jobs) if jobs.is_empty()) {
            return;
        }
        while self.work().work_hash != work_hash {
            match self {
                Self::Stratum(client, jobs) => jobs.push(client.next_job().await),
                Self::Getwork(client) => _ = client.next_job().await,
                Self::Xatum(client) => _ = client.next_job().await,
            }
        }
    }

    /// Submits a hash for every job that it could belong to, and ignores the responses.
    pub async fn submit(&mut self, work: &MinerWork) {
        match self {
            Self::Stratum(client, jobs) => {
                for job in jobs {
                    // Stratum sends only the nonce. If that also solves other work, it is a second
                    // hash, which at a real difficulty would not come free.
                    let actual = client.work(job, work.nonce);
                    if actual == *work || !meets(&actual, job.difficulty) {
                        client.submit(&job.id, work.nonce).await;
                    }
                }
            }
            Self::Getwork(client) => _ = client.submit(work).await,
            Self::Xatum(client) => _ = client.submit(work, &hash_of(work)).await,
        }
    }
}

/// Returns whether the work meets a difficulty that is a power of two up to 256.
pub fn meets(work: &MinerWork, difficulty: u64) -> bool {
    u64::from(hash_of(work)[0]) * difficulty < 256
}
