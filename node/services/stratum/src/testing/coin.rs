//! A test coin whose jobs differ only in their number. A share's work is a number, which is also
//! the difficulty that it achieves.
//!
//! Its miners send `login USER` and `share NUMBER`. They receive `job DIFFICULTY`, `ok`, `error
//! MESSAGE` and `reconnect`.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::BytesMut;
use futures_util::future::BoxFuture;
use raftpool_coin_traits::{CountSubmission, FoundBlock, HashError, Job, Mining, Payees};
use raftpool_ledger::command::RejectReason;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use crate::server::disconnect::DisconnectReason;
use crate::{
    Client, Coin, Context, Handler, IncomingConnection, JobTerms, LineSession, Next, Protocol,
    RequestId, RequestRejection, ShareResponse, SubmittedShare,
};

pub(crate) const WITHDRAWN: &str = "unsupported fork";
pub(crate) const NOT_READY: &str = "the hasher is not ready";
pub(crate) const PANICKING_WORK: u64 = 0xdead_beef;
const NETWORK_DIFFICULTY: u64 = 1 << 56;

pub(crate) struct TestJob(pub(crate) u64);

impl Job for TestJob {
    fn number(&self) -> u64 {
        self.0
    }
    fn height(&self) -> u64 {
        100
    }
    fn network_difficulty(&self) -> Vec<u8> {
        NETWORK_DIFFICULTY.to_be_bytes().to_vec()
    }
    fn share_difficulty_max(&self) -> u64 {
        NETWORK_DIFFICULTY
    }
    fn reward_atomic(&self) -> u64 {
        1_000
    }
}

pub(crate) struct TestCoin {
    job: watch::Sender<Option<Arc<TestJob>>>,
    pub(crate) is_hasher_ready: Arc<AtomicBool>,
}

impl TestCoin {
    pub(crate) fn new() -> Arc<Self> {
        Arc::new(Self {
            job: watch::Sender::new(Some(Arc::new(TestJob(1)))),
            is_hasher_ready: Arc::new(AtomicBool::new(true)),
        })
    }

    pub(crate) fn publish(&self, number: u64) {
        self.job.send_replace(Some(Arc::new(TestJob(number))));
    }

    pub(crate) fn withdraw(&self) {
        self.job.send_replace(None);
    }
}

impl Payees for TestCoin {
    fn canonical_payee(&self, text: &str) -> Result<String, String> {
        Ok(text.to_owned())
    }
    fn check_payee(&self, _: &str, _: &str) -> Result<(), String> {
        Ok(())
    }
}

fn value_of(hash: &[u8; 32]) -> u64 {
    u64::from_le_bytes(*hash.first_chunk().unwrap())
}

impl Mining for TestCoin {
    type Job = TestJob;
    type Work = u64;
    type Hasher = Arc<AtomicBool>;

    fn oldest_job_number(&self) -> u64 {
        1
    }
    fn heights_late(&self, _: &TestJob) -> u64 {
        0
    }
    fn withdrawal_reason(&self, _: &TestJob) -> Option<&'static str> {
        self.job.borrow().is_none().then_some(WITHDRAWN)
    }
    fn fingerprint(work: &u64) -> u128 {
        u128::from(*work)
    }
    fn new_hasher(&self) -> Self::Hasher {
        self.is_hasher_ready.clone()
    }
    fn hash(is_ready: &mut Self::Hasher, _: &TestJob, work: &u64) -> Result<[u8; 32], HashError> {
        if !is_ready.load(Ordering::Relaxed) {
            return Err(HashError::Unavailable(NOT_READY));
        }
        assert_ne!(*work, PANICKING_WORK, "made to panic by the test");
        if *work == 0 {
            return Err(HashError::Invalid("wrong hash"));
        }
        let mut hash = [0; 32];
        hash[..8].copy_from_slice(&work.to_le_bytes());
        Ok(hash)
    }
    fn meets(hash: &[u8; 32], difficulty: u64) -> bool {
        value_of(hash) >= difficulty
    }
    fn difficulty_of(hash: &[u8; 32]) -> String {
        value_of(hash).to_string()
    }
    fn is_block(&self, _: &TestJob, hash: &[u8; 32]) -> bool {
        Self::meets(hash, NETWORK_DIFFICULTY)
    }
    fn block(&self, _: &TestJob, _: &u64, count: CountSubmission) -> FoundBlock {
        FoundBlock {
            hash: [7; 32],
            difficulty: NETWORK_DIFFICULTY.to_string(),
            submission: Box::pin(async move { count("accepted") }),
        }
    }
}

impl Coin for TestCoin {
    const LOGIN_TIMED_OUT: &'static str = "timed out waiting for the login";

    fn subscribe(&self) -> watch::Receiver<Option<Arc<TestJob>>> {
        self.job.subscribe()
    }
    fn run(&self, stop: CancellationToken) -> BoxFuture<'static, ()> {
        Box::pin(stop.cancelled_owned())
    }
    fn handler(context: &Arc<Context<Self>>, protocol: Protocol) -> Option<Arc<dyn Handler>> {
        let handler: Arc<dyn Handler> = Arc::new(Port(context.clone()));
        (protocol == Protocol::STRATUM).then_some(handler)
    }
}

struct Port(Arc<Context<TestCoin>>);

impl Handler for Port {
    fn encode_rejection(&self, message: &str) -> BytesMut {
        format!("error {message}\n").as_str().into()
    }
    fn serve(self: Arc<Self>, incoming: IncomingConnection) -> BoxFuture<'static, ()> {
        let context = self.0.clone();
        Box::pin(context.serve_lines(incoming, |client, _| {
            Box::new(Session { client, terms: JobTerms::default() })
        }))
    }
}

struct Session {
    client: Arc<Client>,
    terms: JobTerms,
}

impl Session {
    fn request(&self, line: &str, context: &Context<TestCoin>) -> Result<(), RequestRejection> {
        let client = &self.client;
        match line.split_once(' ') {
            Some(("login", user)) => {
                let grant = context.authorize(user, None, None, client.info())?;
                grant.apply(client, Protocol::STRATUM);
                Ok(())
            }
            Some(("share", work)) => {
                let share = SubmittedShare {
                    id: RequestId::null(),
                    job: Arc::new(TestJob(1)),
                    work: work.parse().unwrap(),
                    terms: self.terms,
                };
                context.submit(client, share)
            }
            _ => Err(context.reject(client, RejectReason::Malformed, "unknown request")),
        }
    }
}

impl LineSession<TestCoin> for Session {
    fn is_ready(&self) -> bool {
        self.client.is_authorized()
    }
    fn line(&mut self, line: &str, context: &Context<TestCoin>, out: &mut BytesMut) -> Next {
        if let Err(rejection) = self.request(line, context) {
            self.close_message(&rejection.message, out);
        }
        Next::Continue
    }
    fn response(&self, response: ShareResponse, out: &mut BytesMut) {
        match response.result {
            Ok(()) => out.extend_from_slice(b"ok\n"),
            Err(rejection) => self.close_message(&rejection.message, out),
        }
    }
    fn job(&mut self, job: &Arc<TestJob>, context: &Context<TestCoin>, out: &mut BytesMut) {
        self.terms = context.terms_for(&self.client, job).unwrap();
        out.extend_from_slice(format!("job {}\n", self.terms.difficulty).as_bytes());
    }
    fn sends_job_on_retarget(&self) -> bool {
        true
    }
    fn jobs_withdrawn(&mut self, _: &Context<TestCoin>, out: &mut BytesMut) -> Next {
        self.close_message(WITHDRAWN, out);
        Next::Close(DisconnectReason::NoJobs)
    }
    fn redirect(&self, _: &Context<TestCoin>, out: &mut BytesMut) {
        out.extend_from_slice(b"reconnect\n");
    }
    fn ping(&self, _: &mut BytesMut) {}
    fn close_message(&self, message: &str, out: &mut BytesMut) {
        out.extend_from_slice(format!("error {message}\n").as_bytes());
    }
}
