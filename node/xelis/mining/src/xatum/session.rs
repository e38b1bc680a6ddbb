//! Xatum session logic. Performs no I/O: consumes lines and produces output bytes.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use raftpool_stratum::{
    Answer, Client, LinePacing, LineSession, MalformedLines, Next, Refusal, RefusalKind, TOO_FAST,
    TOO_MANY_REQUESTS, clean_agent,
};

use super::messages::{self, Message, Shake};
use crate::coin::{Context, Xelis};
use crate::jobs::Job;
use crate::listeners::{XATUM, loses_lines};
use crate::spelling::Spelling;
use crate::works::{ReturnedWork, Works};

/// Pacing for tnn-miner, which sleeps after each read and matches pings byte for byte.
const PACING: LinePacing = LinePacing { gap: Duration::from_millis(300), read_bytes: None };

const NO_HANDSHAKE: &str = "the handshake must be sent first";

pub(crate) struct Session {
    client: Arc<Client>,
    works: Works,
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
        let message = messages::parse(line);
        if !self.is_ready() {
            return self.begin(message, context, out);
        }
        match message {
            Ok(Message::Submit(submission)) => {
                let returned = ReturnedWork {
                    work: submission.work(),
                    claimed_hash: submission.claimed_hash(),
                };
                if let Err(refusal) = self.works.submit(returned, context) {
                    messages::write_rejected(out, &refusal.message);
                }
                Next::Continue
            }
            Ok(Message::Ping) => {
                messages::write_pong(out);
                Next::Continue
            }
            Ok(Message::Ignored) => Next::Continue,
            Ok(Message::Shake(_)) => {
                self.malformed("the handshake is already complete", context, out)
            }
            Err(problem) => self.malformed(problem, context, out),
        }
    }

    fn answer(&self, answer: Answer, out: &mut BytesMut) {
        match answer.result {
            Ok(()) => messages::write_accepted(out),
            Err(refusal) => messages::write_rejected(out, &refusal.message),
        }
    }

    /// Writes a job with a unique extra nonce.
    fn job(&mut self, job: &Arc<Job>, context: &Context, out: &mut BytesMut) {
        let Some((work, difficulty)) = self.works.draw(job, context) else {
            return;
        };
        let algorithm = job.algorithm(self.spelling);
        messages::write_job(out, &algorithm, work, difficulty);
    }

    fn remarks(&mut self, out: &mut BytesMut) {
        for remark in self.remarks.drain(..) {
            messages::write_warning(out, &remark);
        }
    }

    fn ping(&self, out: &mut BytesMut) {
        messages::write_ping(out);
    }

    fn last_word(&self, message: &str, out: &mut BytesMut) {
        messages::write_farewell(out, message);
    }

    fn pacing(&self) -> Option<LinePacing> {
        self.client.agent().is_some_and(loses_lines).then_some(PACING)
    }
}

impl Session {
    pub(crate) fn new(client: Arc<Client>) -> Self {
        Self {
            works: Works::new(client.clone()),
            client,
            spelling: Spelling::Legacy,
            malformed_lines: MalformedLines::default(),
            remarks: Vec::new(),
        }
    }

    /// Handles the first message, which must be a valid handshake. There is no second attempt.
    fn begin(
        &mut self,
        message: Result<Message, &'static str>,
        context: &Context,
        out: &mut BytesMut,
    ) -> Next {
        let may_ask = context.allows_request(self.client.remote());
        let (kind, problem, reason) = match message {
            _ if !may_ask => (RefusalKind::TooMany, TOO_MANY_REQUESTS, TOO_FAST),
            Ok(Message::Shake(shake)) => {
                let Err(refusal) = self.shake(&shake, context) else {
                    return Next::Continue;
                };
                context.note_rejected_login(self.client.remote(), &refusal);
                messages::write_farewell(out, &refusal.message);
                return Next::Close(refusal.closes.unwrap_or("unauthorized"));
            }
            Ok(_) => (RefusalKind::Handshake, NO_HANDSHAKE, "no_handshake"),
            Err(problem) => (RefusalKind::Malformed, problem, "malformed"),
        };
        context.note_rejected_request(self.client.remote(), kind, problem);
        messages::write_farewell(out, problem);
        Next::Close(reason)
    }

    fn shake(&mut self, shake: &Shake, context: &Context) -> Result<(), Refusal> {
        if !shake.algos.is_empty() {
            let spelling = context.coin().jobs.choose_spelling(Some(&shake.algos));
            self.spelling = spelling
                .map_err(|problem| Refusal::other(problem).of_kind(RefusalKind::Algorithm))?;
        }
        let (worker, password) = (shake.worker.as_deref(), shake.password.as_deref());
        let mut grant = context.authorize(&shake.addr, worker, password, self.client.visitor())?;
        self.remarks.append(&mut grant.remarks);
        self.client.set_agent(clean_agent(&shake.agent));
        grant.take_effect(&self.client, XATUM);
        Ok(())
    }

    fn malformed(&mut self, problem: &str, context: &Context, out: &mut BytesMut) -> Next {
        context.note_rejected_request(self.client.remote(), RefusalKind::Malformed, problem);
        messages::write_warning(out, problem);
        if self.malformed_lines.note(context.malformed_lines_max()) {
            return Next::Close("malformed");
        }
        Next::Continue
    }
}
