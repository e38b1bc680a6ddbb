//! A miner's session state: login, issued jobs and share submission. Performs no I/O.

use std::collections::VecDeque;
use std::sync::Arc;

use bytes::BytesMut;
use raftpool_ledger::command::RejectReason;
use raftpool_stratum::{
    Client, DisconnectReason, JobTerms, LineSession, MalformedLines, Next, Protocol, RejectionKind,
    RequestId, RequestRejection, ShareResponse, SubmittedShare,
};

use crate::coin::{Context, Monero};
use crate::jobs::{JOBS_KEPT, Job};
use crate::messages::{self, Call, IssuedJob, Login, Request, Submit};
use crate::work::{Work, extra_nonce, share_difficulty};

const NOT_LOGGED_IN: &str = "log in first";

/// A job as sent to this miner.
struct SentJob {
    /// A server-wide unique number from which the job ID and extra nonce are derived.
    number: u64,
    job: Arc<Job>,
    terms: JobTerms,
}

pub(crate) struct Session {
    client: Arc<Client>,
    /// Prefix of every ID, so that a proxy cannot confuse jobs from different nodes or process
    /// runs.
    tag: String,
    /// ID of the login request whose response is deferred until the first job.
    login_id: Option<RequestId>,
    /// Oldest first.
    sent: VecDeque<SentJob>,
    malformed_lines: MalformedLines,
    requests_before_login: u32,
}

impl LineSession<Monero> for Session {
    fn is_ready(&self) -> bool {
        self.client.is_authorized()
    }

    fn line(&mut self, line: &str, context: &Context, out: &mut BytesMut) -> Next {
        if line.trim().is_empty() {
            return Next::Continue;
        }
        if !self.client.is_authorized() {
            self.requests_before_login += 1;
            if self.requests_before_login > context.requests_before_authorization_max() {
                let message = "too many requests before the login";
                self.reject_line(RejectionKind::TooMany, message, context, out);
                return Next::Close(DisconnectReason::Chatty);
            }
        }
        match messages::parse(line) {
            Ok(request) => self.request(request, context, out),
            Err(problem) => {
                self.reject_line(RejectionKind::Malformed, problem, context, out);
                if self.malformed_lines.note(context.malformed_lines_max()) {
                    Next::Close(DisconnectReason::Malformed)
                } else {
                    Next::Continue
                }
            }
        }
    }

    fn response(&self, ShareResponse { id, result }: ShareResponse, out: &mut BytesMut) {
        match result {
            Ok(()) => messages::write_status(out, &id, "OK"),
            Err(rejection) => messages::write_error(out, &id, &rejection.message),
        }
    }

    fn job(&mut self, job: &Arc<Job>, context: &Context, out: &mut BytesMut) {
        let login_id = self.login_id.take();
        match (self.issue_job(job, context), login_id) {
            (Some(job), Some(id)) => messages::write_login(out, &id, &job),
            (Some(job), None) => messages::write_job(out, &job),
            (None, _) => {}
        }
    }

    /// The target is part of the job, so a retarget requires a new job.
    fn sends_job_on_retarget(&self) -> bool {
        true
    }

    /// Closes the connection. The protocol cannot pause a miner, which works on its last job for as
    /// long as it is connected.
    fn jobs_withdrawn(&mut self, context: &Context, out: &mut BytesMut) -> Next {
        self.close_message(no_jobs(context), out);
        Next::Close(DisconnectReason::NoJobs)
    }

    fn redirect(&self, context: &Context, out: &mut BytesMut) {
        if let Some((host, port)) = &context.coin().reconnect_to {
            // XMRig requires the port as a string.
            messages::write_notification(out, "client.reconnect", &(host, port.to_string()));
        }
    }

    /// In this protocol only the miner sends pings.
    fn ping(&self, _: &mut BytesMut) {}

    fn close_message(&self, message: &str, out: &mut BytesMut) {
        messages::write_error(out, &RequestId::null(), message);
    }
}

impl Session {
    pub(crate) fn new(client: Arc<Client>, context: &Context) -> Self {
        Self {
            client,
            tag: format!("{:08x}", context.coin().identity.tag()),
            login_id: None,
            sent: VecDeque::new(),
            malformed_lines: MalformedLines::default(),
            requests_before_login: 0,
        }
    }

    fn request(&mut self, request: Request, context: &Context, out: &mut BytesMut) -> Next {
        let Request { id, call } = request;
        match call {
            Call::Login(login) => return self.log_in(id, &login, context, out),
            Call::Submit(submit) => {
                if let Err(rejection) = self.submit(&id, submit, context) {
                    messages::write_error(out, &id, &rejection.message);
                }
            }
            Call::KeepAlive => messages::write_status(out, &id, "KEEPALIVED"),
            Call::GetJob => match context.coin().board().current() {
                None => messages::write_error(out, &id, no_jobs(context)),
                Some(job) => match self.issue_job(&job, context) {
                    Some(job) => messages::write_requested_job(out, &id, &job),
                    None => messages::write_error(out, &id, NOT_LOGGED_IN),
                },
            },
            Call::Unknown(method) => {
                let message = format!(
                    "unknown method `{method}`: this port is for Monero miners such as XMRig"
                );
                if !self.client.is_authorized() {
                    let remote = self.client.remote();
                    context.note_rejected_request(remote, RejectionKind::Handshake, &message);
                }
                messages::write_error(out, &id, &message);
            }
        }
        Next::Continue
    }

    fn reject_line(
        &self,
        kind: RejectionKind,
        message: &str,
        context: &Context,
        out: &mut BytesMut,
    ) {
        context.note_rejected_request(self.client.remote(), kind, message);
        self.close_message(message, out);
    }

    fn log_in(
        &mut self,
        id: RequestId,
        login: &Login,
        context: &Context,
        out: &mut BytesMut,
    ) -> Next {
        let (remote, was_authorized) = (self.client.remote(), self.client.is_authorized());
        let Some(job) = context.coin().board().current() else {
            context.note_rejected_request(remote, RejectionKind::Unavailable, no_jobs(context));
            messages::write_error(out, &id, no_jobs(context));
            return Next::Close(DisconnectReason::NoJobs);
        };
        match self.authorize(login, &job, context) {
            Ok(remarks) => {
                for remark in remarks {
                    context.note_remark(remote, &remark);
                }
                self.login_id = Some(id);
                // After the first login, the server sends the job itself.
                if was_authorized {
                    self.job(&job, context, out);
                }
                Next::Continue
            }
            Err(rejection) => {
                context.note_rejected_login(remote, &rejection);
                messages::write_error(out, &id, &rejection.message);
                // XMRig logs in only once per connection and would hang if this one stayed open.
                if was_authorized {
                    Next::Continue
                } else {
                    Next::Close(rejection.closes.unwrap_or(DisconnectReason::Unauthorized))
                }
            }
        }
    }

    /// Authorizes the login and returns any remarks about it.
    fn authorize(
        &self,
        login: &Login,
        job: &Job,
        context: &Context,
    ) -> Result<Vec<String>, RequestRejection> {
        let algorithm = job.template.algorithm;
        if !login.supports(algorithm) {
            let name = algorithm.name();
            let message = format!("unsupported algorithm: Monero requires {name}");
            return Err(RequestRejection::other(message).with_kind(RejectionKind::Algorithm));
        }
        // In that mode, XMRig rejects an ordinary job with nothing but an error code.
        if login.is_self_select {
            return Err(RequestRejection::other(
                "this pool does not support self-select: remove --self-select from the miner",
            ));
        }
        let (worker, password) = (login.rig_id.as_deref(), login.password.as_deref());
        if let Some(again) = context.authorize_again(&login.user, worker, password, &self.client) {
            return again;
        }
        self.client.set_agent(login.agent.clone());
        let mut grant = context.authorize(&login.user, worker, password, self.client.info())?;
        let remarks = std::mem::take(&mut grant.remarks);
        grant.apply(&self.client, Protocol::STRATUM);
        Ok(remarks)
    }

    /// Issues `job` with a new ID and extra nonce, because XMRig disconnects on a duplicate job.
    /// Returns `None` before login.
    fn issue_job<'a>(&'a mut self, job: &'a Arc<Job>, context: &Context) -> Option<IssuedJob<'a>> {
        let terms = context.terms_for(&self.client, job)?;
        let number = context.unique_number();
        if self.sent.len() >= JOBS_KEPT {
            self.sent.pop_front();
        }
        self.sent.push_back(SentJob { number, job: job.clone(), terms });
        Some(IssuedJob {
            template: &job.template,
            extra_nonce: extra_nonce(context.coin().identity, number),
            difficulty: terms.difficulty,
            tag: &self.tag,
            job_id: number,
            session_id: self.client.id(),
        })
    }

    fn submit(
        &self,
        id: &RequestId,
        submit: Result<Submit, &'static str>,
        context: &Context,
    ) -> Result<(), RequestRejection> {
        let client = &self.client;
        if !client.is_authorized() {
            return Err(context.reject(client, RejectReason::Unauthorized, NOT_LOGGED_IN));
        }
        let submit =
            submit.map_err(|problem| context.reject(client, RejectReason::Malformed, problem))?;
        let sent = self.find_job(&submit.job_id, context)?;
        let target = share_difficulty(sent.terms.difficulty);
        if submit.result.is_some_and(|hash| !target.is_met_by(&hash)) {
            return Err(context.reject_low_difficulty(client, sent.terms.difficulty));
        }
        let share = SubmittedShare {
            id: id.clone(),
            job: sent.job.clone(),
            work: Work {
                extra_nonce: extra_nonce(context.coin().identity, sent.number),
                nonce: submit.nonce,
                result: submit.result,
            },
            terms: sent.terms,
        };
        context.submit(client, share)
    }

    fn find_job(&self, job_id: &str, context: &Context) -> Result<&SentJob, RequestRejection> {
        let digits = job_id.strip_prefix(self.tag.as_str());
        let number = digits.and_then(|digits| u64::from_str_radix(digits, 16).ok());
        let first_kept = self.sent.front().map_or(0, |sent| sent.number);
        let is_evicted = |number: u64| self.client.id() < number && number < first_kept;
        match self.sent.iter().find(|sent| Some(sent.number) == number) {
            Some(sent) if sent.job.number >= context.coin().board().oldest_number() => Ok(sent),
            None if !number.is_some_and(is_evicted) => {
                Err(context.reject_unknown_job(&self.client))
            }
            _ => {
                let message = "stale share: the job has expired";
                Err(context.reject_without_fault(&self.client, RejectReason::Stale, message))
            }
        }
    }
}

fn no_jobs(context: &Context) -> &'static str {
    // Jobs may have resumed in the meantime.
    let withdrawal = context.coin().board().withdrawal_reason();
    withdrawal.unwrap_or("no jobs: try again")
}
