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

/// The session of an authorized miner.
pub(crate) struct Session {
    client: Arc<Client>,
    work_tracker: WorkTracker,
    malformed_messages: MalformedLines,
    needs_job: bool,
}

impl Session {
    pub(crate) fn new(client: Arc<Client>) -> Self {
        Self {
            work_tracker: WorkTracker::new(client.clone()),
            client,
            malformed_messages: MalformedLines::default(),
            needs_job: false,
        }
    }

    /// Returns whether a share response was written since the last job.
    pub(crate) fn needs_job(&self) -> bool {
        self.needs_job
    }

    /// Handles a text message. Like the daemon, responds only to submissions.
    pub(crate) fn text(&mut self, text: &str, context: &Context, out: &mut Vec<Message>) -> Next {
        let Some(work) = messages::read(text) else {
            return self.malformed(context);
        };
        let submitted = SubmittedWork { work: Work::from_hex(&work), claimed_hash: None };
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
        self.needs_job = true;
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
