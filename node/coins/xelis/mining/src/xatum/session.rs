//! Xatum session logic. Performs no I/O: consumes lines and produces output bytes.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use raftpool_stratum::{
    Client, DisconnectReason, LinePacing, LineSession, MalformedLines, Next, RejectionKind,
    RequestRejection, ShareResponse, clean_agent,
};

use super::messages::{self, Handshake, Message};
use crate::coin::{Context, Xelis};
use crate::jobs::Job;
use crate::listeners::{XATUM, loses_lines};
use crate::spelling::Spelling;
use crate::work_tracker::{SubmittedWork, WorkTracker};

/// Pacing for tnn-miner, which sleeps after each read and matches pings byte for byte.
const PACING: LinePacing = LinePacing { gap: Duration::from_millis(300), read_bytes: None };

const NO_HANDSHAKE: &str = "this port is for Xatum miners: the handshake must be sent first";

pub(crate) struct Session {
    client: Arc<Client>,
    work_tracker: WorkTracker,
    spelling: Spelling,
    malformed_lines: MalformedLines,
    /// Warnings for the miner's user, written after a job.
    remarks: Vec<String>,
}

impl LineSession<Xelis> for Session {
    /// A session is ready once the handshake is complete.
    fn is_ready(&self) -> bool {
        self.client.is_authorized()
    }

    fn line(&mut self, line: &str, context: &Context, out: &mut BytesMut) -> Next {
        if line.trim().is_empty() {
            return Next::Continue;
        }
        if !self.is_ready() {
            return self.handle_first_message(line, context, out);
        }
        match messages::parse(line) {
            Ok(Message::Submit(submission)) => {
                let submitted = SubmittedWork {
                    work: submission.work(),
                    claimed_hash: submission.claimed_hash(),
                };
                if let Err(rejection) = self.work_tracker.submit(submitted, context) {
                    messages::write_rejected(out, &rejection.message);
                }
                Next::Continue
            }
            Ok(Message::Ping) => {
                messages::write_pong(out);
                Next::Continue
            }
            Ok(Message::Ignored) => Next::Continue,
            Ok(Message::Handshake(_)) => {
                self.malformed("the handshake is already complete", context, out)
            }
            Err(error) => self.malformed(error, context, out),
        }
    }

    fn response(&self, response: ShareResponse, out: &mut BytesMut) {
        match response.result {
            Ok(()) => messages::write_accepted(out),
            Err(rejection) => messages::write_rejected(out, &rejection.message),
        }
    }

    /// Writes a job with a unique extra nonce.
    fn job(&mut self, job: &Arc<Job>, context: &Context, out: &mut BytesMut) {
        let Some((work, difficulty)) = self.work_tracker.issue(job, context) else {
            return;
        };
        messages::write_job(out, job.algorithm(self.spelling), work, difficulty);
    }

    fn remarks(&mut self, out: &mut BytesMut) {
        for remark in self.remarks.drain(..) {
            messages::write_warning(out, &remark);
        }
    }

    fn ping(&self, out: &mut BytesMut) {
        messages::write_ping(out);
    }

    fn close_message(&self, message: &str, out: &mut BytesMut) {
        messages::write_close_message(out, message);
    }

    fn pacing(&self) -> Option<LinePacing> {
        self.client.agent().is_some_and(loses_lines).then_some(PACING)
    }
}

impl Session {
    pub(crate) fn new(client: Arc<Client>) -> Self {
        Self {
            work_tracker: WorkTracker::new(client.clone()),
            client,
            spelling: Spelling::Legacy,
            malformed_lines: MalformedLines::default(),
            remarks: Vec::new(),
        }
    }

    /// Handles the first message, which must be a valid handshake. There is no second attempt.
    fn handle_first_message(&mut self, line: &str, context: &Context, out: &mut BytesMut) -> Next {
        let (kind, error, reason) = match messages::parse(line) {
            Ok(Message::Handshake(handshake)) => {
                let Err(rejection) = self.handshake(&handshake, context) else {
                    return Next::Continue;
                };
                context.note_rejected_login(self.client.remote(), &rejection);
                messages::write_close_message(out, &rejection.message);
                return Next::Close(rejection.closes.unwrap_or(DisconnectReason::Unauthorized));
            }
            // JSON comes from a stratum miner on the wrong port, and is not garbage.
            Err(error) if !line.trim_start().starts_with('{') => {
                (RejectionKind::Malformed, error, DisconnectReason::Malformed)
            }
            _ => (RejectionKind::Handshake, NO_HANDSHAKE, DisconnectReason::NoHandshake),
        };
        context.note_rejected_request(self.client.remote(), kind, error);
        messages::write_close_message(out, error);
        Next::Close(reason)
    }

    fn handshake(
        &mut self,
        handshake: &Handshake,
        context: &Context,
    ) -> Result<(), RequestRejection> {
        if !handshake.algos.is_empty() {
            let spelling = context.coin().jobs.choose_spelling(Some(&handshake.algos));
            self.spelling = spelling.map_err(|error| {
                RequestRejection::other(error).with_kind(RejectionKind::Algorithm)
            })?;
        }
        let (worker, password) = (handshake.worker.as_deref(), handshake.password.as_deref());
        let mut grant = context.authorize(&handshake.addr, worker, password, self.client.info())?;
        self.remarks.append(&mut grant.remarks);
        self.client.set_agent(clean_agent(&handshake.agent));
        grant.apply(&self.client, XATUM);
        Ok(())
    }

    fn malformed(&mut self, error: &str, context: &Context, out: &mut BytesMut) -> Next {
        context.note_rejected_request(self.client.remote(), RejectionKind::Malformed, error);
        messages::write_warning(out, error);
        if self.malformed_lines.note(context.malformed_lines_max()) {
            return Next::Close(DisconnectReason::Malformed);
        }
        Next::Continue
    }
}
