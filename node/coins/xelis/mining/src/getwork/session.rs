//! Getwork session logic. Performs no I/O: consumes messages and produces messages to send.

use std::sync::Arc;

use axum::extract::ws::Message;
use raftpool_stratum::{
    Client, DisconnectReason, MalformedLines, Next, RejectionKind, RequestRejection,
};

use super::messages;
use crate::coin::Context;
use crate::jobs::Job;
use crate::work::Work;
use crate::work_tracker::{SubmittedWork, WorkTracker};

/// The worker name of xelis-mining-proxy, which appends its version and cannot be given another.
const PROXY_WORKER: &str = "xelis-mining-proxy";

/// The session of an authorized miner.
pub(crate) struct Session {
    client: Arc<Client>,
    work_tracker: WorkTracker,
    malformed_messages: MalformedLines,
    peer: Peer,
    needs_job: bool,
}

/// What is known about the other end of the connection.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Peer {
    Miner,
    /// xelis-mining-proxy, which passes jobs unchanged to its getwork miners.
    Proxy,
    /// The proxy replaces the extra nonce for its stratum rigs, so a job after a share would give
    /// them the same work under a new ID. Some would repeat their hashes, and the proxy stops
    /// reading from a rig that uses an ID older than its last five.
    ProxyWithStratumRigs,
}

impl Session {
    pub(crate) fn new(client: Arc<Client>, worker: &str) -> Self {
        Self {
            work_tracker: WorkTracker::new(client.clone()),
            client,
            malformed_messages: MalformedLines::default(),
            peer: if worker.starts_with(PROXY_WORKER) { Peer::Proxy } else { Peer::Miner },
            needs_job: false,
        }
    }

    /// Returns whether the miner waits for a job after a share response.
    pub(crate) fn needs_job(&self) -> bool {
        self.needs_job
    }

    /// Handles a text message. Like the daemon, responds only to submissions.
    pub(crate) fn text(&mut self, text: &str, context: &Context, out: &mut Vec<Message>) -> Next {
        let Some(work) = messages::read(text) else {
            return self.malformed(context);
        };
        let work = Work::from_hex(&work);
        if self.peer == Peer::Proxy && work.as_ref().is_ok_and(is_from_stratum_rig) {
            self.peer = Peer::ProxyWithStratumRigs;
        }
        let submitted = SubmittedWork { work, claimed_hash: None };
        if let Err(rejection) = self.work_tracker.submit(submitted, context) {
            self.write_response(Err(rejection), out);
        }
        Next::Continue
    }

    /// Counts a message that is not a submission.
    pub(super) fn malformed(&mut self, context: &Context) -> Next {
        let detail = "the message is not a share submission";
        context.note_rejected_request(self.client.remote(), RejectionKind::Malformed, detail);
        if self.malformed_messages.note(context.malformed_lines_max()) {
            return Next::Close(DisconnectReason::Malformed);
        }
        Next::Continue
    }

    /// Writes the response to a share.
    pub(crate) fn write_response(
        &mut self,
        result: Result<(), RequestRejection>,
        out: &mut Vec<Message>,
    ) {
        self.needs_job = self.peer != Peer::ProxyWithStratumRigs;
        out.push(Message::text(match result {
            Ok(()) => messages::accepted(),
            Err(rejection) => messages::rejected(&rejection.message),
        }));
    }

    /// Writes a job with a unique extra nonce.
    pub(crate) fn job(&mut self, job: &Arc<Job>, context: &Context, out: &mut Vec<Message>) {
        let Some((work, difficulty)) = self.work_tracker.issue(job, context) else {
            return;
        };
        self.needs_job = false;
        out.push(Message::text(messages::new_job(job, work, difficulty)));
    }
}

/// The proxy draws the last four bytes of a stratum rig's extra nonce at random, while the official
/// miner changes only the last two.
fn is_from_stratum_rig(work: &Work) -> bool {
    work.0.extra_nonce[28..30] != [0, 0]
}
