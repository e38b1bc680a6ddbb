//! Getwork session logic. Performs no I/O: consumes messages and produces messages to send.

use std::sync::Arc;

use axum::extract::ws::Message;
use raftpool_stratum::{Client, MalformedLines, Next, Refusal, RefusalKind};

use super::messages;
use crate::coin::Context;
use crate::jobs::Job;
use crate::work::Work;
use crate::works::{ReturnedWork, Works};

/// The session of an authorized miner.
pub(crate) struct Session {
    client: Arc<Client>,
    works: Works,
    malformed_messages: MalformedLines,
    needs_job: bool,
}

impl Session {
    pub(crate) fn new(client: Arc<Client>) -> Self {
        Self {
            works: Works::new(client.clone()),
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
        let returned = ReturnedWork { work: Work::from_hex(&work), claimed_hash: None };
        if let Err(refusal) = self.works.submit(returned, context) {
            self.answer(Err(refusal), out);
        }
        Next::Continue
    }

    /// Counts a message that is not a submission.
    pub(super) fn malformed(&mut self, context: &Context) -> Next {
        let detail = "the message is not a share submission";
        context.note_rejected_request(self.client.remote(), RefusalKind::Malformed, detail);
        if self.malformed_messages.note(context.malformed_lines_max()) {
            return Next::Close("malformed");
        }
        Next::Continue
    }

    /// Writes the response to a share.
    pub(crate) fn answer(&mut self, result: Result<(), Refusal>, out: &mut Vec<Message>) {
        self.needs_job = true;
        out.push(Message::text(match result {
            Ok(()) => messages::accepted(),
            Err(refusal) => messages::rejected(&refusal.message),
        }));
    }

    /// Writes a job with a unique extra nonce.
    pub(crate) fn job(&mut self, job: &Arc<Job>, context: &Context, out: &mut Vec<Message>) {
        let Some((work, difficulty)) = self.works.draw(job, context) else {
            return;
        };
        self.needs_job = false;
        out.push(Message::text(messages::new_job(job, work, difficulty)));
    }
}
