//! A stratum miner that keeps its own receipts.
//!
//! Like real mining software, it moves to the next node only when its connection ends or times out.
//! Its difficulty is 1, so every nonce is a share and it needs no hashing.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use raftpool_ledger::view::scheme_name;
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::checks;
use crate::model::{Bounds, Scheme, Share};
use crate::network::{FIRST_MINER, Socket};
use crate::node::{MINING_PORT, Machine};
use crate::runtime::{note, now_ms};
use crate::terms::ledger_scheme;
use crate::world::World;

const LOGIN_TIMEOUT: Duration = Duration::from_secs(3);
/// Longer than a node waits for a quorum, so that only a silent node reaches it.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(12);
const RECONNECT_PAUSE: Duration = Duration::from_millis(250);

pub struct Miner {
    /// The site of its first choice among the nodes.
    pub home: usize,
    pub address: String,
    pub login_scheme: Option<Scheme>,
    pub state: Mutex<MinerState>,
}

#[derive(Default)]
pub struct MinerState {
    /// Each login has its number as the worker's name.
    pub logins: usize,
    /// The site of the node that has given it a job.
    pub site: Option<usize>,
    /// The site and time of its latest accepted share on a current job.
    pub last_accepted: Option<(usize, Instant)>,
    pub longest_response: Duration,
    /// Work that was not accepted, or was done on an outdated job.
    pub lost: Duration,
    pub is_stopped: bool,
    session: Option<mpsc::UnboundedSender<Order>>,
}

enum Order {
    SubmitShare,
    ReturnHome,
}

impl Miner {
    pub fn new(home: usize, address: String, login_scheme: Option<Scheme>) -> Arc<Self> {
        Arc::new(Self { home, address, login_scheme, state: Mutex::default() })
    }

    pub fn start(self: &Arc<Self>, world: &Arc<World>) {
        tokio::spawn(self.clone().find_shares(world.clone()));
        tokio::spawn(self.clone().stay_connected(world.clone()));
    }

    /// Reconnects to the first choice, if it is mining on another node.
    pub fn return_home(&self) {
        let state = self.state.lock();
        if let Some(session) = state.session.as_ref().filter(|_| state.site != Some(self.home)) {
            let _ = session.send(Order::ReturnHome);
        }
    }

    async fn find_shares(self: Arc<Self>, world: Arc<World>) {
        let interval = world.setup.share_interval;
        sleep(interval.mul_f64(rand::random())).await;
        loop {
            let session = self.state.lock().session.clone();
            let is_mining = !self.state.lock().is_stopped;
            if is_mining && session.is_none_or(|session| session.send(Order::SubmitShare).is_err())
            {
                self.lose_share(&world);
            }
            sleep(interval).await;
        }
    }

    async fn stay_connected(self: Arc<Self>, world: Arc<World>) {
        let mut attempt = 0;
        loop {
            let machines = world.machines();
            let machine = &machines[(self.home + attempt) % machines.len()];
            let mut session = Session {
                miner: &self,
                world: &world,
                machine,
                worker: self.state.lock().logins,
                job: None,
                pending: BTreeMap::new(),
                farewell: None,
            };
            let ended = session.run().await;
            session.close(&ended);
            attempt = if ended.is_ok() { 0 } else { attempt + 1 };
            if ended.is_err() {
                sleep(RECONNECT_PAUSE).await;
            }
        }
    }

    fn lose_share(&self, world: &World) {
        self.state.lock().lost += world.setup.share_interval;
        checks::check_lost_work(world, self);
    }
}

#[derive(Clone)]
struct Job {
    id: Value,
    work_hash: String,
    received_ms: u64,
}

/// One connection.
struct Session<'a> {
    miner: &'a Miner,
    world: &'a World,
    machine: &'a Machine,
    worker: usize,
    job: Option<Job>,
    /// When each share without a response was sent, and whether its job was current.
    pending: BTreeMap<u64, (Instant, bool)>,
    /// The node's reason for ending the connection.
    farewell: Option<Value>,
}

impl Session<'_> {
    /// Returns `Ok` only if the miner was told to return home.
    async fn run(&mut self) -> io::Result<()> {
        let login_until = Instant::now() + LOGIN_TIMEOUT;
        let host = FIRST_MINER + self.miner.home as u64;
        let connecting = self.world.network.connect(host, self.machine.id, MINING_PORT);
        let mut lines = BufReader::new(timeout(LOGIN_TIMEOUT, connecting).await??).lines();
        let option = |scheme| format!("scheme={}", scheme_name(ledger_scheme(scheme)));
        let password = self.miner.login_scheme.map_or("x".to_owned(), option);
        let login = json!([self.miner.address, format!("w{}", self.worker), password]);
        send(lines.get_mut(), json!("subscribe"), "mining.subscribe", json!(["sim", ["xel/v3"]]))
            .await?;
        send(lines.get_mut(), json!("login"), "mining.authorize", login).await?;
        let (sender, mut orders) = mpsc::unbounded_channel();
        loop {
            let oldest = self.pending.values().next().map(|(sent, _)| *sent + RESPONSE_TIMEOUT);
            let deadline = if self.job.is_some() { oldest } else { Some(login_until) };
            tokio::select! {
                biased;
                Some(order) = orders.recv() => match order {
                    Order::SubmitShare => self.submit(lines.get_mut()).await?,
                    Order::ReturnHome => return Ok(()),
                },
                line = lines.next_line() => {
                    let line = line?.ok_or(ErrorKind::UnexpectedEof)?;
                    self.handle(serde_json::from_str(&line)?, &sender);
                }
                () = sleep_until(deadline.unwrap_or(login_until)), if deadline.is_some() => {
                    return Err(ErrorKind::TimedOut.into());
                }
            }
        }
    }

    async fn submit(&mut self, socket: &mut BufReader<Socket>) -> io::Result<()> {
        let job = self.job.clone().ok_or(ErrorKind::NotConnected)?;
        // The nonce is the receipt's position, so a block on the chain names its share.
        let number = self.world.history.lock().shares.len() as u64;
        self.world.history.lock().shares.push(Share {
            miner: self.miner.home,
            worker: self.worker,
            login_scheme: self.miner.login_scheme,
            job_ms: job.received_ms,
            stored_ms: Bounds::at_least(now_ms()),
            is_accepted: false,
        });
        self.pending
            .insert(number, (Instant::now(), !self.world.chain.is_outdated(&job.work_hash)));
        let share = json!([format!("w{}", self.worker), job.id, format!("{number:016x}")]);
        send(socket, json!(number), "mining.submit", share).await
    }

    fn handle(&mut self, mut message: Value, orders: &mpsc::UnboundedSender<Order>) {
        if message["method"] == "mining.notify" {
            let work_hash = message["params"][2].as_str().unwrap_or_default().to_owned();
            let job = Job { id: message["params"][0].take(), work_hash, received_ms: now_ms() };
            if self.job.replace(job).is_none() {
                self.begin_mining(orders);
            }
        } else if let Some((number, (sent, is_current))) =
            message["id"].as_u64().and_then(|id| self.pending.remove_entry(&id))
        {
            let is_accepted = message["result"] == true;
            if is_accepted {
                self.world.history.lock().shares[number as usize].accept(now_ms());
                let mut state = self.miner.state.lock();
                if is_current {
                    state.last_accepted = Some((self.machine.site, sent));
                }
                state.longest_response = state.longest_response.max(sent.elapsed());
                drop(state);
                checks::record_commit(self.world, self.machine);
            } else {
                let reason = &message["error"]["message"];
                note(format_args!("miner {}: share rejected: {reason}", self.miner.home));
            }
            if !(is_accepted && is_current) {
                self.miner.lose_share(self.world);
            }
        } else if message["error"].is_object() {
            self.farewell = Some(message["error"]["message"].take());
        }
    }

    fn begin_mining(&self, orders: &mpsc::UnboundedSender<Order>) {
        note(format_args!(
            "miner {} mines on node {} as w{}",
            self.miner.home, self.machine.id, self.worker
        ));
        checks::check_admission(self.world, self.machine);
        let mut state = self.miner.state.lock();
        state.logins += 1;
        (state.site, state.session) = (Some(self.machine.site), Some(orders.clone()));
    }

    fn close(self, ended: &io::Result<()>) {
        let mut state = self.miner.state.lock();
        (state.site, state.session) = (None, None);
        drop(state);
        if let (Some(_), Err(error)) = (&self.job, ended) {
            let reason = self.farewell.map_or_else(|| error.to_string(), |it| it.to_string());
            note(format_args!(
                "miner {} leaves node {}: {reason}",
                self.miner.home, self.machine.id
            ));
            checks::check_disconnect(self.world, self.machine);
        }
        self.pending.iter().for_each(|_| self.miner.lose_share(self.world));
    }
}

async fn send(
    socket: &mut BufReader<Socket>,
    id: Value,
    method: &str,
    params: Value,
) -> io::Result<()> {
    let line = format!("{}\n", json!({"id": id, "method": method, "params": params}));
    socket.write_all(line.as_bytes()).await
}
