//! Stratum session state and request handling. Performs no I/O: consumes lines and produces output
//! bytes and the next action.

use std::sync::Arc;
use std::time::Duration;

use bytes::BytesMut;
use raftpool_ledger::command::RejectReason;
use raftpool_stratum::{
    Client, DisconnectReason, LinePacing, LineSession, MalformedLines, Next, Protocol,
    RejectionKind, RequestId, RequestRejection, ShareResponse, SubmittedShare,
};

use crate::coin::{Context, Xelis};
use crate::jobs::{Job, JobLookupError};
use crate::listeners::loses_lines;
use crate::offsets::Offsets;
use crate::spelling::Spelling;
use crate::stratum::messages::{self, Call, Level, Request};
use crate::stratum::sent_jobs::SentJobs;
use crate::xatum;

/// Number of rejected authorize requests after which an unauthorized connection is closed.
const AUTHORIZE_FAILURES_MAX: u32 = 3;

/// Maximum number of warnings queued until the first job. Further ones are dropped.
const REMARKS_MAX: usize = 8;

/// Pacing for tnn-miner, which reads stratum into Boost buffers, 512 bytes at a time.
const PACING: LinePacing = LinePacing { gap: Duration::from_millis(100), read_bytes: Some(512) };

pub(crate) struct Session {
    client: Arc<Client>,
    extra_nonce: [u8; 32],
    is_subscribed: bool,
    spelling: Spelling,
    /// One marketplace requires `"error":null` in success responses.
    wants_error_null: bool,
    authorize_failures: u32,
    malformed_lines: MalformedLines,
    /// Number of requests received before authorization.
    early_requests: u32,
    offsets: Offsets,
    sent: SentJobs,
    /// Set for miners that may lose a difficulty message.
    resends_difficulty: bool,
    has_job: bool,
    /// Warnings for the miner's user, written after a job.
    remarks: Vec<String>,
    /// Whether the user was warned that all rigs on this connection count as one worker.
    warned_about_rigs: bool,
}

impl LineSession<Xelis> for Session {
    /// A session is ready for jobs once it is subscribed and authorized.
    fn is_ready(&self) -> bool {
        self.is_subscribed && self.client.is_authorized()
    }

    /// A Xatum line starts with a message type and a tilde, a stratum line with a brace.
    fn detect(&self, first_line: &str) -> Option<Box<dyn LineSession<Xelis>>> {
        if xatum::is_message(first_line) {
            Some(Box::new(xatum::Session::new(self.client.clone())))
        } else {
            None
        }
    }

    fn line(&mut self, line: &str, context: &Context, out: &mut BytesMut) -> Next {
        if line.trim().is_empty() {
            return Next::Continue;
        }
        if !self.client.is_authorized() {
            self.early_requests += 1;
            if self.early_requests > context.requests_before_authorization_max() {
                let message = "too many requests before authorization";
                self.reject_line(RejectionKind::TooMany, message, context, out);
                return Next::Close(DisconnectReason::Chatty);
            }
        }
        match messages::parse(line) {
            Ok(Request { id, call }) => self.request(id, call, context, out),
            Err(error) => {
                self.reject_line(RejectionKind::Malformed, error, context, out);
                if self.malformed_lines.note(context.malformed_lines_max()) {
                    return Next::Close(DisconnectReason::Malformed);
                }
                Next::Continue
            }
        }
    }

    fn response(&self, ShareResponse { id, result }: ShareResponse, out: &mut BytesMut) {
        self.write_result(&id, result, out);
    }

    /// Writes a job, preceded by its difficulty if that has changed or the miner may have lost it.
    fn job(&mut self, job: &Arc<Job>, context: &Context, out: &mut BytesMut) {
        let Some(terms) = context.terms_for(&self.client, job) else {
            return;
        };
        let last_difficulty = self.sent.newest().map(|sent| sent.terms.difficulty);
        let coin = context.coin();
        let secret = |draw| coin.extra_nonces.secret_byte(self.client.id(), draw);
        let sent = self.offsets.bind(terms, secret);
        let Some(id) = self.sent.record(job.number, sent, coin.jobs.oldest_number()) else {
            return;
        };
        if last_difficulty != Some(terms.difficulty) || self.resends_difficulty {
            messages::write_set_difficulty(out, terms.difficulty);
        }
        messages::copy_notify(out, job.frame(self.spelling), id, sent.timestamp_ms(job));
        self.has_job = true;
    }

    fn remarks(&mut self, out: &mut BytesMut) {
        if self.has_job {
            for remark in self.remarks.drain(..) {
                messages::write_print(out, Level::Warning, &remark);
            }
        }
    }

    fn ping(&self, out: &mut BytesMut) {
        messages::write_ping(out);
    }

    fn close_message(&self, message: &str, out: &mut BytesMut) {
        messages::write_error(out, &RequestId::null(), &RequestRejection::other(message));
    }

    fn pacing(&self) -> Option<LinePacing> {
        self.client.agent().is_some_and(loses_lines).then_some(PACING)
    }
}

impl Session {
    pub(crate) fn new(client: Arc<Client>, context: &Context) -> Self {
        Self {
            extra_nonce: context.coin().extra_nonces.numbered(client.id(), client.id()),
            client,
            is_subscribed: false,
            spelling: Spelling::default(),
            wants_error_null: false,
            authorize_failures: 0,
            malformed_lines: MalformedLines::default(),
            early_requests: 0,
            offsets: Offsets::default(),
            sent: SentJobs::default(),
            resends_difficulty: false,
            has_job: false,
            remarks: Vec::new(),
            warned_about_rigs: false,
        }
    }

    fn write_result(
        &self,
        id: &RequestId,
        result: Result<(), RequestRejection>,
        out: &mut BytesMut,
    ) {
        match result {
            Ok(()) => messages::write_result(out, id, &true, self.wants_error_null),
            Err(rejection) => messages::write_error(out, id, &rejection),
        }
    }

    fn request(
        &mut self,
        id: RequestId,
        call: Call,
        context: &Context,
        out: &mut BytesMut,
    ) -> Next {
        match call {
            Call::Subscribe { agent, algorithms } => {
                self.subscribe(&id, &agent, algorithms.as_deref(), context, out);
            }
            Call::Authorize { user, worker, password } => {
                let result = self.authorize(&user, worker.as_deref(), password.as_deref(), context);
                let error = result.as_ref().err();
                let close_reason =
                    error.and_then(|rejection| self.record_rejected_login(rejection, context));
                self.write_result(&id, result, out);
                self.remarks(out);
                if let Some(reason) = close_reason {
                    return Next::Close(reason);
                }
            }
            Call::Submit(submission) => {
                let submitted = self.submit(&id, submission, context);
                if let Err(rejection) = submitted {
                    messages::write_error(out, &id, &rejection);
                }
                self.remarks(out);
            }
            Call::Ping => messages::write_pong(out, &id),
            Call::Ignored => {}
            Call::NoOp if id.is_null() => {}
            Call::NoOp => messages::write_result(out, &id, &true, self.wants_error_null),
            Call::Unknown(method) => {
                let message = format!("unknown method `{method}`: this port is for XELIS miners");
                if !self.is_subscribed && !self.client.is_authorized() {
                    let remote = self.client.remote();
                    context.note_rejected_request(remote, RejectionKind::Handshake, &message);
                }
                if !id.is_null() {
                    messages::write_error(out, &id, &RequestRejection::other(message));
                }
            }
        }
        Next::Continue
    }

    /// Rejects a line without handling it as a request.
    fn reject_line(
        &self,
        kind: RejectionKind,
        message: &str,
        context: &Context,
        out: &mut BytesMut,
    ) {
        context.note_rejected_request(self.client.remote(), kind, message);
        messages::write_error(out, &RequestId::null(), &RequestRejection::other(message));
    }

    /// Records a rejected login, and returns a close reason if the connection must be closed.
    ///
    /// An authorized connection is never closed for this, because that would disconnect all miners
    /// behind a proxy.
    fn record_rejected_login(
        &mut self,
        rejection: &RequestRejection,
        context: &Context,
    ) -> Option<DisconnectReason> {
        let exceeds_limit = context.note_rejected_login(self.client.remote(), rejection);
        if self.client.is_authorized() {
            return None;
        }
        self.authorize_failures += 1;
        let exceeds_limit = exceeds_limit || self.authorize_failures >= AUTHORIZE_FAILURES_MAX;
        rejection.closes.or_else(|| exceeds_limit.then_some(DisconnectReason::Unauthorized))
    }

    fn subscribe(
        &mut self,
        id: &RequestId,
        agent: &str,
        algorithms: Option<&[String]>,
        context: &Context,
        out: &mut BytesMut,
    ) {
        // A repeated subscribe gets the same response and does not change the agent name.
        self.client.set_agent(agent.into());
        match context.coin().jobs.choose_spelling(algorithms) {
            Ok(spelling) => self.spelling = spelling,
            Err(error) => {
                context.note_rejected_request(
                    self.client.remote(),
                    RejectionKind::Algorithm,
                    &error,
                );
                messages::write_error(out, id, &RequestRejection::other(&error));
                messages::write_print(out, Level::Error, &error);
                return;
            }
        }
        self.resends_difficulty = loses_lines(agent);
        self.wants_error_null = agent.to_ascii_lowercase().contains("nicehash");
        self.is_subscribed = true;
        let extra_nonce = hex::encode(self.extra_nonce);
        let session = &extra_nonce[..16];
        let result =
            (session, &extra_nonce, extra_nonce.len() / 2, context.coin().jobs.miner_key_hex());
        messages::write_result(out, id, &result, self.wants_error_null);
    }

    fn authorize(
        &mut self,
        user: &str,
        worker: Option<&str>,
        password: Option<&str>,
        context: &Context,
    ) -> Result<(), RequestRejection> {
        if let Some(remarks) = context.authorize_again(user, worker, password, &self.client) {
            self.remarks.extend(remarks?);
            self.remarks.truncate(REMARKS_MAX);
            return Ok(());
        }
        let mut grant = context.authorize(user, worker, password, self.client.info())?;
        self.remarks.append(&mut grant.remarks);
        grant.apply(&self.client, Protocol::STRATUM);
        Ok(())
    }

    fn submit(
        &mut self,
        id: &RequestId,
        submission: Result<messages::Submission, &'static str>,
        context: &Context,
    ) -> Result<(), RequestRejection> {
        if !self.is_ready() {
            let message = "subscribe and authorize before sending shares";
            return Err(context.reject(&self.client, RejectReason::Unauthorized, message));
        }
        let submission = submission
            .map_err(|error| context.reject(&self.client, RejectReason::Malformed, error))?;
        if let Some(sender) = &submission.sender {
            let checked = self.client.check_sender(sender);
            let other_rig = checked
                .map_err(|error| context.reject(&self.client, RejectReason::Unauthorized, error))?;
            if !self.warned_about_rigs {
                self.warned_about_rigs = other_rig.is_some();
                self.remarks.extend(other_rig);
            }
        }
        let found = context.coin().jobs.find_sent(submission.job, &self.sent);
        let (job, sent) = found.map_err(|error| match error {
            JobLookupError::Unknown => context.reject_unknown_job(&self.client),
            JobLookupError::TooOld { heights_late_min } => {
                context.reject_expired_job(&self.client, heights_late_min)
            }
        })?;
        let mut work = job.work(submission.nonce, self.extra_nonce);
        work.0.timestamp_ms = sent.timestamp_ms(&job);
        let submitted = SubmittedShare { id: id.clone(), job, work, terms: sent.terms };
        context.submit(&self.client, submitted)
    }
}
