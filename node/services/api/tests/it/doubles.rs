//! Test doubles for the API's dependencies: node state, membership, addresses, bans, payouts and
//! time.

use std::net::IpAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;

use raftpool_api::cluster::drain::DrainStatus;
use raftpool_api::cluster::node_types::Daemon;
use raftpool_api::cluster::types::ClusterStatus;
use raftpool_api::control::{Connections, ConnectionsQuery, Lookup, LookupSubject};
use raftpool_api::node::types::{IpRejection, MemberChange, NodeBan, RejectedWorker, Session};
use raftpool_api::payouts::admin_types::{NonceStatus, PastPayments, Simulation};
use raftpool_api::{
    BuildInfo, ClusterControl, DrainControl, LocalBans, MemberChangeError, MemberChangeStatus,
    NodeInfo, NodeInfoSource, PayoutInfo, PayoutInspector, TokenIssuer,
};
use raftpool_coin_traits::{Condition, TemplateInfo};
use raftpool_ledger::cluster::{BoxFuture, ReadError};
use raftpool_ledger::testing::MemoryCluster;
use raftpool_payout::{Payment, Reconciliation, Statements};
use raftpool_testkit::ClusterHooks;
use serde_json::json;
use tokio::sync::watch;

use crate::support::NOW_MS;

/// Live node state that a test can modify.
pub struct TestNodeInfo {
    pub liveness: Mutex<Condition>,
    pub quorum_confirmed: Mutex<Condition>,
    pub template_fresh: Mutex<Condition>,
    pub caught_up: Mutex<Condition>,
    /// The details of the payout alarms, which only the conditions have.
    pub payout_alarms: Mutex<Vec<String>>,
    /// Replaces the default state of the node and its chain.
    pub node: Option<NodeInfo>,
    /// The number of calls to `is_slow_to_commit`.
    pub commit_checks: AtomicU64,
}

impl Default for TestNodeInfo {
    fn default() -> Self {
        Self {
            node: None,
            commit_checks: AtomicU64::new(0),
            liveness: Mutex::new(Condition::new("main_loop", true, "ticked 1 s ago")),
            quorum_confirmed: Mutex::new(Condition::new("quorum_confirmed", true, "recently")),
            template_fresh: Mutex::new(Condition::new("template_fresh", true, "1 s old")),
            caught_up: Mutex::new(Condition::new("caught_up", true, "0 entries behind")),
            payout_alarms: Mutex::default(),
        }
    }
}

/// A single-node cluster that records the requested membership changes.
#[derive(Default)]
pub struct TestControl {
    pub requested: Mutex<Vec<MemberChange>>,
    pub connections: Mutex<Connections>,
    /// The response to every lookup, and the subjects that were looked up.
    pub lookup: Mutex<Lookup>,
    pub looked_up: Mutex<Vec<LookupSubject>>,
    /// Replaces the default status.
    pub status: Option<ClusterStatus>,
}

impl ClusterControl for TestControl {
    fn connections(&self, query: ConnectionsQuery) -> BoxFuture<'_, Connections> {
        let mut connections = self.connections.lock().expect("no panic").clone();
        let after = query.after.as_ref();
        connections.by_worker.retain(|(_, name), _| Some(name) > after);
        Box::pin(async move { connections })
    }

    fn look_up(&self, subject: LookupSubject) -> BoxFuture<'_, Lookup> {
        self.looked_up.lock().expect("no panic").push(subject);
        let lookup = self.lookup.lock().expect("no panic").clone();
        Box::pin(async move { lookup })
    }

    fn status(&self) -> BoxFuture<'_, ClusterStatus> {
        if let Some(status) = &self.status {
            return Box::pin(async { status.clone() });
        }
        let node = json!({
            "id": 1, "address": "node-1.internal:5078", "reachable": true, "serving": true,
            "version": "1.2.3", "role": "leader", "is_voter": true, "term": 4,
            "is_mining_only": false, "unreachable_ids": [],
            "applied_index": 70, "lag": 0, "digest": "ab12", "digest_index": 64,
            "database_bytes": 1000, "daemon_height": 41, "connections": 7,
            "shares_per_second": "1.500", "hashrate": "12000", "payout_status": "nothing is due",
            "api": "10.0.0.1:8000", "started_at_ms": 5,
            "public": {
                "name": "one", "region": "here", "api_url": "https://one.pool.example",
                "endpoints": [{
                    "protocol": "stratum", "host": "one.pool.example", "port": 5077,
                    "encryption": "both", "starting_difficulty": "50000",
                    "default_scheme": null,
                }],
            },
            "errors": ["disk of 10.0.0.1 is slow"],
        });
        let status = json!({
            "cluster_id": "c1", "node_id": 1, "is_member": true, "waiting_for": null,
            "health": "degraded", "leader_id": 1, "term": 4, "next_node_id": 2,
            "round_trip_max_ms": 100,
            "problems": ["node 1: disk of 10.0.0.1 is slow"], "nodes": [node],
            "findings": [{
                "key": "1/error", "severity": "warning", "node_id": 1,
                "summary": "disk of 10.0.0.1 is slow",
            }],
        });
        Box::pin(async { serde_json::from_value(status).expect("a status") })
    }

    fn change(
        &self,
        change: MemberChange,
        _author: String,
    ) -> BoxFuture<'_, Result<MemberChangeStatus, MemberChangeError>> {
        let mut requested = self.requested.lock().unwrap_or_else(PoisonError::into_inner);
        requested.push(change.clone());
        let result = match change {
            MemberChange::Replace { .. } => {
                Ok(MemberChangeStatus::InProgress("catching up".into()))
            }
            MemberChange::Remove { .. } => {
                Err(MemberChangeError::Rejected("the only voter".into()))
            }
            MemberChange::Transfer { .. } => {
                Err(MemberChangeError::NoLeader("nobody leads".into()))
            }
            MemberChange::Promote { .. } => Err(MemberChangeError::Unknown("no answer".into())),
            _ => Ok(MemberChangeStatus::Done("done".into())),
        };
        Box::pin(async { result })
    }
}

/// A node that drains immediately, but only when forced, because no other node could serve.
#[derive(Default)]
pub struct TestDrain {
    over: Mutex<Option<Option<Duration>>>,
}

impl DrainControl for TestDrain {
    fn drain(
        &self,
        over: Option<Duration>,
        is_forced: bool,
    ) -> BoxFuture<'_, Result<DrainStatus, String>> {
        if !is_forced {
            return Box::pin(async { Err("node 2 is being drained".into()) });
        }
        *self.over.lock().unwrap_or_else(PoisonError::into_inner) = Some(over);
        Box::pin(async { Ok(self.status()) })
    }

    fn undrain(&self) -> BoxFuture<'_, DrainStatus> {
        *self.over.lock().unwrap_or_else(PoisonError::into_inner) = None;
        Box::pin(async { self.status() })
    }

    fn status(&self) -> DrainStatus {
        let over = *self.over.lock().unwrap_or_else(PoisonError::into_inner);
        DrainStatus {
            node_id: 1,
            drain_phase: over.map(|over| format!("leaving over {over:?}").into()),
            outlasts_restart: over.is_some(),
            since_ms: over.map(|_| 5),
            connections: 7,
            is_leader: false,
            serving: true,
            rejection_reasons: Vec::new(),
        }
    }
}

const MONERO_ADDRESS_CHARS: usize = 95;

/// An issuer with deterministic randomness that accepts addresses starting with `xet:`, and Monero's.
#[derive(Default)]
pub struct TestIssuer(AtomicU64);

impl TestIssuer {
    /// Returns an issuer whose secrets differ from the default issuer's.
    pub fn second() -> Self {
        Self(AtomicU64::new(1 << 32))
    }
}

impl TokenIssuer for TestIssuer {
    fn random(&self) -> [u8; 32] {
        let number = self.0.fetch_add(1, Ordering::Relaxed);
        let mut bits = [0xa5; 32];
        // Challenges use only the first half of the bytes.
        bits[8..16].copy_from_slice(&number.to_be_bytes());
        bits[24..].copy_from_slice(&number.to_be_bytes());
        bits
    }

    fn canonical_address(&self, text: &str) -> Result<String, String> {
        if text.len() == MONERO_ADDRESS_CHARS {
            return Ok(text.to_owned());
        }
        let text = text.to_ascii_lowercase();
        if text.starts_with("xet:") { Ok(text) } else { Err("it does not begin with xet:".into()) }
    }

    fn check_payee(&self, address: &str, _: &str) -> Result<(), String> {
        if address.ends_with("unpayable") { Err("no wallet can pay it".into()) } else { Ok(()) }
    }

    /// A signature is valid if its bytes equal the end of the text.
    fn check_signature_format(&self, signature: &str) -> Result<(), String> {
        let decoded = hex::decode_to_slice(signature, &mut [0; 64]);
        decoded.map_err(|_| "expected 128 hex digits".into())
    }

    fn check_signature(&self, _: &str, text: &str, signature: &str) -> Result<(), String> {
        let mut bytes = [0; 64];
        hex::decode_to_slice(signature, &mut bytes).map_err(|_| "expected 128 hex digits")?;
        if text.as_bytes().ends_with(&bytes) {
            Ok(())
        } else {
            Err("it is of another text, or of another wallet".into())
        }
    }
}

/// Node-local bans, set by a test.
#[derive(Default)]
pub struct TestBans(pub Mutex<Vec<NodeBan>>);

impl TestBans {
    fn lift(&self, predicate: impl Fn(&NodeBan) -> bool) -> bool {
        let mut bans = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let before = bans.len();
        bans.retain(|ban| !predicate(ban));
        bans.len() < before
    }
}

impl LocalBans for TestBans {
    fn list(&self) -> Vec<NodeBan> {
        let bans = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        bans.clone()
    }

    fn lift_worker(&self, miner: &str, worker: &str) -> bool {
        let who = (Some(miner), Some(worker));
        self.lift(|ban| (ban.miner.as_deref(), ban.worker.as_deref()) == who)
    }
}

/// Payout state that is set by a test. Simulations fail until then.
#[derive(Default)]
pub struct TestPayouts {
    nonce: Mutex<Option<NonceStatus>>,
    blockers: Mutex<Option<Vec<String>>>,
}

impl TestPayouts {
    pub fn set_nonce(&self, nonce: NonceStatus) {
        *self.nonce.lock().unwrap_or_else(PoisonError::into_inner) = Some(nonce);
    }

    /// Makes simulations report a run that pays no one because of these blockers.
    pub fn simulate_as(&self, blockers: Vec<String>) {
        let mut known = self.blockers.lock().unwrap_or_else(PoisonError::into_inner);
        *known = Some(blockers);
    }
}

/// The wallet's balance beyond the ledger's accounts.
pub const WALLET_SURPLUS_ATOMIC: u64 = 1_000_000_000_000;

impl PayoutInspector for TestPayouts {
    fn nonce(&self) -> Option<NonceStatus> {
        let nonce = self.nonce.lock().unwrap_or_else(PoisonError::into_inner);
        nonce.clone()
    }

    fn reconciliation(&self, _: Statements) -> BoxFuture<'_, Result<Reconciliation, String>> {
        Box::pin(async { Ok(Reconciliation::default()) })
    }

    fn simulate(&self) -> BoxFuture<'_, Result<Simulation, String>> {
        let known = self.blockers.lock().unwrap_or_else(PoisonError::into_inner);
        let simulation = known.clone().map(|blockers| Simulation {
            obstacles: blockers,
            payees: vec![],
            debit_atomic: 0_u64.into(),
            pool_fee_budget_atomic: 0_u64.into(),
            needs_approval: false,
            left_out: vec![],
            left_out_counts: std::collections::BTreeMap::new(),
            is_complete: true,
            is_leading: true,
        });
        let simulation = simulation.ok_or_else(|| "this node does not serve yet".into());
        Box::pin(async { simulation })
    }

    fn block_payment(&self, hash: [u8; 32]) -> BoxFuture<'_, Result<Payment, String>> {
        let payment = match hash[0] {
            0 => Err("it is not stable yet".to_owned()),
            _ => Ok(Payment {
                amount_atomic: 6_000_000_000,
                fees_atomic: 5_950_000_000,
                topoheight: 390,
            }),
        };
        Box::pin(async { payment })
    }

    fn block_origin(
        &self,
        _: [u8; 32],
    ) -> BoxFuture<'_, Result<raftpool_api::BlockOrigin, String>> {
        let origin = raftpool_api::BlockOrigin { mined_at_ms: 1, network_difficulty: vec![100] };
        Box::pin(async { Ok(origin) })
    }

    fn wallet_surplus_atomic(&self) -> BoxFuture<'_, Result<i128, String>> {
        Box::pin(async { Ok(WALLET_SURPLUS_ATOMIC.into()) })
    }

    fn past_recipients(&self) -> BoxFuture<'_, Result<PastPayments, String>> {
        Box::pin(async { Ok(PastPayments::default()) })
    }

    fn scanned_topoheight(&self) -> Option<u64> {
        Some(399)
    }

    fn stable_topoheight(&self) -> BoxFuture<'_, Option<u64>> {
        Box::pin(async { Some(400) })
    }
}

/// A miner that this node has rejected and that is not in the ledger.
pub const REJECTED_MINER: &str = "xet:refused";

impl NodeInfoSource for TestNodeInfo {
    fn liveness(&self) -> Condition {
        self.liveness.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    fn conditions(&self) -> Vec<Condition> {
        let alarms = self.payout_alarms.lock().expect("no panic").clone();
        let mut conditions = vec![
            self.quorum_confirmed.lock().expect("no panic").clone(),
            self.template_fresh.lock().expect("no panic").clone(),
            Condition::new("storage", true, "the log accepts writes"),
            Condition::new("serving", true, "1 listener for miners is open"),
            Condition::new("daemon", true, "1 of 1 daemons is usable"),
            self.caught_up.lock().expect("no panic").clone(),
        ];
        let hint = |alarm: String| Condition::hint("payouts", false, alarm);
        conditions.extend(alarms.into_iter().map(hint));
        conditions
    }

    fn is_slow_to_commit(&self) -> bool {
        self.commit_checks.fetch_add(1, Ordering::SeqCst);
        false
    }

    fn node(&self) -> NodeInfo {
        if let Some(node) = &self.node {
            return node.clone();
        }
        NodeInfo {
            warnings: Vec::new(),
            build: BuildInfo { version: "1.2.3".into(), revision: Some("1a2b3c4d5".into()) },
            started_at_ms: NOW_MS - 60_000,
            miner_connections: 7,
            daemons: vec![Daemon {
                name: "own \"daemon\"".into(),
                healthy: true,
                height: Some(41),
                problem: None,
            }],
            template: Some(TemplateInfo {
                height: 42,
                topoheight: 50,
                network_difficulty: "36893488147419103232".into(),
                network_hashrate: "7378697629483820646".into(),
                miner_reward_atomic: Some(145_000_000),
                algorithm: "xelis/v3".into(),
                received_at_ms: NOW_MS - 1_500,
            }),
            stability_heights: 24,
            payout: PayoutInfo { status: "waiting", alarms: Vec::new() },
        }
    }

    fn sessions(&self, _: &str, worker: &str) -> Vec<Session> {
        if worker != "rig" {
            return vec![];
        }
        vec![Session {
            protocol: "stratum".into(),
            is_tls: true,
            user_agent: Some("testminer/1".into()),
            connected_at_ms: NOW_MS - 60_000,
            difficulty: Some(64_u64.into()),
            last_share_at_ms: Some(NOW_MS - 500),
            accepted: 5,
            rejects: [("low_difficulty", 2)].into(),
        }]
    }

    fn ip_rejections(&self, ip: IpAddr) -> Vec<IpRejection> {
        let last_message = format!("a mistake at {ip}");
        vec![IpRejection {
            reason: "tls_on_plain",
            count: 4,
            last_at_ms: NOW_MS - 2_000,
            last_message,
        }]
    }

    fn rejected_workers(&self, address: &str) -> Vec<RejectedWorker> {
        if address != REJECTED_MINER {
            return vec![];
        }
        vec![RejectedWorker {
            name: "rig <1>".into(),
            first_at_ms: NOW_MS - 9_000,
            last_at_ms: NOW_MS - 1_000,
            rejects: [("low_difficulty", 3)].into(),
            logins: [("token", 2)].into(),
            last_login_reason: None,
            last_words: "low difficulty share".into(),
        }]
    }
}

/// A node without backups.
pub struct NoBackups;

impl raftpool_api::BackupControl for NoBackups {
    fn back_up(&self) -> BoxFuture<'_, Result<raftpool_api::CreatedBackup, String>> {
        Box::pin(async { Err("the backup directory is full".into()) })
    }
}

/// How the reads of a [`FaultyCluster`] behave.
#[derive(Clone, Copy, PartialEq)]
pub enum ReadMode {
    Work,
    Hang,
    Fail,
}

/// A cluster whose reads can be made to hang or fail.
pub struct FaultyCluster {
    inner: Arc<MemoryCluster>,
    /// The mode of new reads, and the number of times that hanging reads were released.
    reads: Mutex<(ReadMode, usize)>,
    released: Condvar,
    /// The number of reads that have hung.
    hanging: watch::Sender<usize>,
}

impl FaultyCluster {
    pub fn over(inner: Arc<MemoryCluster>) -> Arc<Self> {
        Arc::new(Self {
            inner,
            reads: Mutex::new((ReadMode::Work, 0)),
            released: Condvar::new(),
            hanging: watch::Sender::new(0),
        })
    }

    /// Sets the mode of new reads, without releasing hanging ones.
    pub fn set_for_new_reads(&self, reads: ReadMode) {
        self.reads.lock().expect("lock").0 = reads;
    }

    /// Sets the mode of all reads, releasing hanging ones.
    pub fn set(&self, reads: ReadMode) {
        let mut now = self.reads.lock().expect("lock");
        *now = (reads, now.1 + 1);
        self.released.notify_all();
    }

    /// Subscribes to the number of reads that have hung.
    pub fn hanging(&self) -> watch::Receiver<usize> {
        self.hanging.subscribe()
    }
}

impl ClusterHooks for FaultyCluster {
    fn ledger(&self) -> &MemoryCluster {
        &self.inner
    }

    fn before_read(&self) -> Result<(), ReadError> {
        let mut reads = self.reads.lock().expect("lock");
        if reads.0 == ReadMode::Hang {
            self.hanging.send_modify(|hanging| *hanging += 1);
            let began = reads.1;
            let is_hanging = |now: &mut (ReadMode, usize)| now.1 == began;
            reads = self.released.wait_while(reads, is_hanging).expect("lock");
        }
        match reads.0 {
            ReadMode::Fail => Err(ReadError::NotCurrent("the disk is gone".into())),
            _ => Ok(()),
        }
    }
}
