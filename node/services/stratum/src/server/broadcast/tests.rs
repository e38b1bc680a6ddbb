use std::future::poll_fn;

use bytes::BytesMut;
use raftpool_ledger::cluster;
use raftpool_ledger::testing::MemoryCluster;
use raftpool_ledger::view::LedgerView;
use raftpool_net::tls::server_config;
use raftpool_xelis_testkit::tls::{CertificateFiles, handshake};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::time::{Instant, sleep, timeout};
use tokio_rustls::TlsAcceptor;

use super::*;
use crate::server::disconnect::DisconnectReason;
use crate::testing::{self, TestCoin, TestJob, WITHDRAWN};
use crate::{
    Duplex, IncomingConnection, JobTerms, LineSession, Next, Protocol, RequestId, ShareResponse,
    StratumServer, Stream, SubmittedShare,
};

/// Far above every share difficulty here, and far below a block.
const GOOD: u64 = 1 << 40;
const ROOMY: usize = 4_096;
/// A socket buffer that is smaller than a job.
const TINY: usize = 3;
/// A session at this difficulty panics on its second job.
const PANICS: u64 = 13;

/// Reads `login USER PASSWORD` and `share JOB`, and writes `job NUMBER`, `ok` and `error MESSAGE`.
struct Session {
    client: Arc<Client>,
    /// The jobs sent and their terms.
    sent: Vec<(u64, JobTerms)>,
}

impl LineSession<TestCoin> for Session {
    fn is_ready(&self) -> bool {
        self.client.is_authorized()
    }
    fn line(&mut self, line: &str, context: &Context<TestCoin>, _: &mut BytesMut) -> Next {
        let client = &self.client;
        let (verb, argument) = line.split_once(' ').unwrap();
        if verb == "login" {
            let (user, password) = argument.split_once(' ').unwrap();
            let grant = context.authorize(user, None, Some(password), client.info()).unwrap();
            grant.apply(client, Protocol::STRATUM);
            return Next::Continue;
        }
        let number = argument.parse().unwrap();
        let (_, terms) = *self.sent.iter().find(|sent| sent.0 == number).unwrap();
        let job = Arc::new(TestJob(number));
        let work = GOOD + context.unique_number();
        let share = SubmittedShare { id: RequestId::null(), job, work, terms };
        context.submit(client, share).unwrap();
        Next::Continue
    }
    fn response(&self, response: ShareResponse, out: &mut BytesMut) {
        response.result.unwrap();
        out.extend_from_slice(b"ok\n");
    }
    fn job(&mut self, job: &Arc<TestJob>, context: &Context<TestCoin>, out: &mut BytesMut) {
        let terms = context.terms_for(&self.client, job).unwrap();
        assert!(terms.difficulty != PANICS || self.sent.is_empty(), "made to panic by the test");
        self.sent.push((job.0, terms));
        out.extend_from_slice(format!("job {}\n", job.0).as_bytes());
    }
    fn jobs_withdrawn(&mut self, _: &Context<TestCoin>, out: &mut BytesMut) -> Next {
        self.close_message(WITHDRAWN, out);
        Next::Close(DisconnectReason::NoJobs)
    }
    fn ping(&self, _: &mut BytesMut) {}
    fn close_message(&self, message: &str, out: &mut BytesMut) {
        out.extend_from_slice(format!("error {message}\n").as_bytes());
    }
}

struct Pool {
    _server: StratumServer,
    context: Arc<Context<TestCoin>>,
    /// Counts the polls of all connection tasks.
    polls: Arc<AtomicUsize>,
}

struct Miner(BufReader<Box<dyn Duplex>>);

impl Pool {
    async fn start() -> Self {
        let cluster = Arc::new(MemoryCluster::new());
        let settings = raftpool_ledger::testing::sample_settings();
        let settings = raftpool_ledger::testing::change_settings(settings);
        cluster.propose_now(raftpool_ledger::compose("test", 1, settings)).unwrap();
        let mut config = testing::config();
        config.is_simulated = true;
        config.limits.unproven_requests_per_second = 1_000_000;
        let (_server, context) = testing::server_with(cluster, config).await;
        Self { _server, context, polls: Arc::default() }
    }

    /// Logs in a miner with a fixed difficulty, over a socket that holds `buffer` bytes.
    async fn miner(&self, difficulty: u64, buffer: usize) -> Miner {
        let (near, far) = tokio::io::duplex(buffer);
        self.log_in(difficulty, Box::new(near), Box::new(far)).await
    }

    /// Like `miner`, but over TLS, which adds 22 bytes to each message.
    async fn tls_miner(&self, difficulty: u64, buffer: usize) -> Miner {
        let (near, far) = tokio::io::duplex(buffer);
        let files = CertificateFiles::generate();
        let mut config = server_config(files.open());
        // Tickets would fill the socket before the miner reads.
        config.send_tls13_tickets = 0;
        let accept = TlsAcceptor::from(Arc::new(config)).accept(far);
        let (near, far) = tokio::try_join!(handshake(near, &files.trusted), accept).unwrap();
        self.log_in(difficulty, Box::new(near), Box::new(far)).await
    }

    async fn log_in(&self, difficulty: u64, near: Box<dyn Duplex>, far: Box<dyn Duplex>) -> Miner {
        let (info, permit) = self.context.admit(([127, 0, 0, 1], 1).into(), false).unwrap();
        let stream = Stream::Right(far);
        let hello_until = Instant::now() + RANK_INTERVAL;
        let incoming = IncomingConnection { stream, info, permit, hello_until };
        let context = self.context.clone();
        let polls = self.polls.clone();
        let mut served = Box::pin(
            context.serve_lines(incoming, |client, _| Box::new(Session { client, sent: vec![] })),
        );
        tokio::spawn(poll_fn(move |cx| {
            polls.fetch_add(1, Ordering::Relaxed);
            served.as_mut().poll(cx)
        }));
        let mut miner = Miner(BufReader::new(near));
        miner.send(&format!("login 4Abc.rig d={difficulty}")).await;
        assert_eq!(miner.line().await, "job 1");
        miner
    }

    /// Publishes a job and, on a paused clock, waits until all tasks are idle.
    async fn publish(&self, number: u64) {
        self.context.coin().publish(number);
        sleep(Duration::from_millis(1)).await;
    }

    fn disconnects(&self, reason: &'static str) -> u64 {
        self.context.shared.metrics.disconnects.of(reason).get()
    }
}

impl Miner {
    async fn send(&mut self, line: &str) {
        self.0.write_all(format!("{line}\n").as_bytes()).await.unwrap();
        self.0.flush().await.unwrap();
    }

    /// Reads a line, which is empty if the connection is closed.
    async fn line(&mut self) -> String {
        let mut line = String::new();
        timeout(Duration::from_secs(60), self.0.read_line(&mut line)).await.unwrap().unwrap();
        line.trim_end().to_owned()
    }
}

#[tokio::test(start_paused = true)]
async fn job_reaches_the_highest_proven_hashrate_first() {
    let pool = Pool::start().await;
    let order = Arc::new(Mutex::new(Vec::new()));
    let mut readers = JoinSet::new();
    let claimed = 1_000_000;
    let count = 2 * BATCH as u64 + 3;
    let proven: Vec<_> = (0..count).map(|index| 100 + index * 29 % count).collect();
    for difficulty in [claimed].into_iter().chain(proven) {
        let mut miner = pool.miner(difficulty, ROOMY).await;
        let order = order.clone();
        if difficulty != claimed {
            miner.send("share 1").await;
            assert_eq!(miner.line().await, "ok");
        }
        // A single-threaded runtime runs the readers in the order of the writes.
        readers.spawn(async move {
            assert_eq!(miner.line().await, "job 2");
            order.lock().push(difficulty);
        });
    }
    sleep(RANK_INTERVAL).await;
    pool.publish(2).await;
    readers.join_all().await;
    let expected: Vec<_> = (100..100 + count).rev().chain([claimed]).collect();
    assert_eq!(*order.lock(), expected);
}

#[tokio::test(start_paused = true)]
async fn idle_connections_get_a_job_without_being_woken() {
    let pool = Pool::start().await;
    let mut miners = Vec::new();
    for _ in 0..200 {
        miners.push(pool.miner(100, ROOMY).await);
    }
    // The miners already have this job.
    pool.publish(1).await;
    let polls = pool.polls.load(Ordering::Relaxed);
    pool.publish(2).await;
    assert_eq!(pool.polls.load(Ordering::Relaxed), polls);
    assert_eq!(pool.context.shared.metrics.jobs.get(), 400);
    for miner in &mut miners {
        assert_eq!(miner.line().await, "job 2");
    }
}

#[tokio::test(start_paused = true)]
async fn full_socket_delays_only_its_own_miner() {
    let pool = Pool::start().await;
    let mut stalled = pool.miner(300, TINY).await;
    let mut slow = pool.miner(200, TINY).await;
    let mut healthy = pool.miner(100, ROOMY).await;
    for number in 2..=5 {
        pool.publish(number).await;
        assert_eq!(healthy.line().await, format!("job {number}"));
    }
    assert_eq!([slow.line().await, slow.line().await], ["job 2", "job 5"]);

    // The write timeout applies once to the job and once to closing.
    sleep(3 * Duration::from_millis(testing::config().limits.write_timeout_ms)).await;
    assert_eq!(pool.disconnects("slow"), 1);
    assert_eq!([stalled.line().await, stalled.line().await], ["job", ""]);
    assert_eq!(pool.context.shared.limits.open(), 2);
}

/// TLS accepts the whole job although the socket does not, so only the flush reveals the rest.
#[tokio::test(start_paused = true)]
async fn job_that_tls_has_buffered_is_completed_without_further_output() {
    let pool = Pool::start().await;
    let mut slow = pool.tls_miner(100, 16).await;
    pool.publish(2).await;
    let published = Instant::now();
    assert_eq!(slow.line().await, "job 2");
    assert_eq!(Instant::now(), published, "the job waited for a timer");
    for number in 3..=5 {
        pool.publish(number).await;
    }
    assert_eq!([slow.line().await, slow.line().await], ["job 3", "job 5"]);
}

#[tokio::test(start_paused = true)]
async fn busy_connection_learns_that_jobs_are_withdrawn() {
    let pool = Pool::start().await;
    let mut slow = pool.miner(100, TINY).await;
    pool.publish(2).await;
    pool.context.coin().withdraw();
    sleep(Duration::from_millis(1)).await;
    assert_eq!(slow.line().await, "job 2");
    assert_eq!(slow.line().await, format!("error {WITHDRAWN}"));
    assert_eq!(slow.line().await, "");
}

#[tokio::test(start_paused = true)]
async fn panic_during_a_broadcast_closes_only_its_connection() {
    let pool = Pool::start().await;
    let mut broken = pool.miner(PANICS, ROOMY).await;
    let mut healthy = pool.miner(2, ROOMY).await;
    for number in 2..=3 {
        pool.publish(number).await;
        assert_eq!(healthy.line().await, format!("job {number}"));
    }
    assert_eq!(broken.line().await, "");
    assert_eq!(pool.disconnects("panic"), 1);
    let shared = &pool.context.shared;
    assert_eq!((shared.limits.open(), shared.metrics.workers.get()), (1, 1));
}

/// Submits a share as soon as a job arrives, unless one is pending, until the job numbered `last`
/// has arrived.
async fn mine(mut miner: Miner, last: &AtomicUsize, accepted: &AtomicUsize) {
    let mut newest = 1;
    let mut is_pending = false;
    while is_pending || newest != last.load(Ordering::SeqCst) {
        let line = miner.line().await;
        if line == "ok" {
            assert!(std::mem::take(&mut is_pending), "a share got two responses");
            accepted.fetch_add(1, Ordering::SeqCst);
            continue;
        }
        let number = line.strip_prefix("job ").and_then(|number| number.parse().ok());
        let number = number.unwrap_or_else(|| panic!("garbled line: {line:?}"));
        assert!(number > newest, "job {number} after job {newest}");
        newest = number;
        if !std::mem::replace(&mut is_pending, true) {
            miner.send(&format!("share {number}")).await;
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 3)]
async fn jobs_racing_with_responses_arrive_whole_and_in_order() {
    let pool = Pool::start().await;
    let last = Arc::new(AtomicUsize::new(0));
    let accepted = Arc::new(AtomicUsize::new(0));
    let mut miners = JoinSet::new();
    for index in 0..2 * BATCH {
        // The small buffers hold a request, but split messages that follow each other.
        let miner = match index % 3 {
            0 => pool.miner(100, ROOMY).await,
            1 => pool.miner(100, 16).await,
            _ => pool.tls_miner(100, 40).await,
        };
        let last = last.clone();
        let accepted = accepted.clone();
        miners.spawn(async move { mine(miner, &last, &accepted).await });
    }
    let mut number = 2;
    while accepted.load(Ordering::SeqCst) < 1_000 {
        assert!(miners.try_join_next().is_none(), "a miner failed");
        pool.publish(number as u64).await;
        number += 1;
    }
    last.store(number, Ordering::SeqCst);
    pool.publish(number as u64).await;
    miners.join_all().await;
    let cluster = &*pool.context.shared.cluster;
    let worker = cluster::read(cluster, |state| LedgerView::new(state).worker("4Abc", "rig"));
    assert_eq!(worker.unwrap().unwrap().shares, accepted.load(Ordering::SeqCst) as u64);
}
