//! Entry points for the fuzz targets (`tests/fuzz`): standalone parsers and sessions without
//! sockets. Not part of the crate's public API.
//!
//! Each target panics if an invariant is violated. Otherwise it returns a short description of the
//! outcome, which the fuzzer uses to recognize new behaviour.

use std::sync::Arc;

use axum::extract::ws::Message;
use bytes::BytesMut;
use raftpool_stratum::fuzzing::{DetachedClient, DetachedLines};
use raftpool_stratum::login::{self, worker_name};
use raftpool_stratum::{LineSession, Next, Protocol, RequestRejection, StratumServer};

use crate::coin::{Context, Xelis};
use crate::getwork::{self, login_of_request};
use crate::listeners::{GETWORK, XATUM};
use crate::stratum::messages::{self, Call};
use crate::work::Work;
use crate::{stratum, xatum};

/// Fuzzes stratum request parsing and checks that responses echo the request ID.
pub fn request(data: &[u8]) -> String {
    let line = String::from_utf8_lossy(data);
    let request = match messages::parse(&line) {
        Ok(request) => request,
        Err(error) => return error.to_owned(),
    };
    let Ok(sent) = serde_json::from_str::<serde_json::Value>(&line) else {
        // Ignored fields may hold out-of-range numbers, deep nesting or lone surrogates.
        return "JSON that is not read as a whole".to_owned();
    };
    let mut out = BytesMut::new();
    messages::write_result(&mut out, &request.id, &true, false);
    messages::write_error(&mut out, &request.id, &RequestRejection::other(&*line));
    messages::write_pong(&mut out, &request.id);
    let out = String::from_utf8(out.to_vec()).expect("answers are text");
    assert_eq!(out.lines().count(), 3, "one line each");
    for line in out.lines() {
        let response: serde_json::Value = serde_json::from_str(line).expect("answers are JSON");
        let id = if sent["id"].is_null() { &sent["rpc_id"] } else { &sent["id"] };
        assert_eq!(&response["id"], id, "the id is the request's");
    }
    match request.call {
        Call::Submit(Ok(submission)) => {
            let nonce = sent["params"][2].as_str().expect("the nonce is text");
            let digits = nonce.trim_start_matches("0x").trim_start_matches("0X");
            assert_eq!(u64::from_str_radix(digits, 16), Ok(submission.nonce));
            "submit".to_owned()
        }
        Call::Submit(Err(error)) => error.to_owned(),
        Call::Subscribe { agent, algorithms } => {
            assert!(agent.len() <= 64 && algorithms.iter().flatten().count() <= 16);
            format!("subscribe {}", algorithms.map_or(0, |names| 1 + names.len()))
        }
        Call::Authorize { user, worker, password } => {
            login(&user, worker.as_deref(), password.as_deref())
        }
        Call::Unknown(method) => {
            assert!(method.chars().count() <= 64);
            "unknown".to_owned()
        }
        other => format!("{other:?}"),
    }
}

fn login(user: &str, worker: Option<&str>, password: Option<&str>) -> String {
    let login = match login::parse(user, worker, password) {
        Ok(login) => login,
        Err((_, error)) => return error.split('`').next().unwrap_or_default().to_owned(),
    };
    let (_, user) = login::split_scheme(user);
    assert!(user.starts_with(&login.address) && !login.address.is_empty());
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-_.:@".contains(c);
    assert!((1..=32).contains(&login.worker.len()) && login.worker.chars().all(is_allowed));
    assert_eq!(worker_name(&login.worker), login.worker, "it can be said as it is shown");
    assert!(login.remarks.iter().all(|remark| remark.len() < 200));
    assert!(login.fixed_difficulty != Some(0) && login.starting_difficulty != Some(0));
    format!(
        "login {} {} {} {} {:?}",
        login.worker == login::DEFAULT_WORKER,
        login.remarks.len().min(3),
        login.fixed_difficulty.is_some(),
        login.starting_difficulty.is_some(),
        login.scheme
    )
}

/// Fuzzes getwork message parsing.
pub fn getwork_message(data: &[u8]) -> String {
    let text = String::from_utf8_lossy(data);
    let Some(work) = getwork::read(&text) else {
        return "no submission".to_owned();
    };
    match Work::from_hex(&work) {
        Ok(parsed) => {
            assert_eq!(hex::encode(parsed.0.to_bytes()), work.to_ascii_lowercase());
            "work".to_owned()
        }
        Err(error) => error.to_owned(),
    }
}

/// Fuzzes the part of a getwork URL after `/getwork/`: address, worker and query.
pub fn getwork_address(data: &[u8]) -> String {
    let text = String::from_utf8_lossy(data);
    let mut parts = text.splitn(3, ['/', '?']);
    let (address, worker) = (parts.next(), parts.next());
    let query: Vec<(String, String)> = parts
        .next()
        .unwrap_or_default()
        .split('&')
        .map(|pair| pair.split_once('=').unwrap_or((pair, "")))
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .collect();
    let (name, password) = login_of_request(worker.unwrap_or_default(), &query);
    assert!(worker.unwrap_or_default().starts_with(name));
    login(address.unwrap_or_default(), Some(name), Some(&password))
}

/// Fuzzes Xatum message parsing.
pub fn xatum_message(data: &[u8]) -> String {
    let line = String::from_utf8_lossy(data);
    match xatum::parse(&line) {
        Ok(xatum::Message::Submit(submission)) => {
            let claimed = submission.claimed_hash().is_some();
            match submission.work() {
                Ok(work) => {
                    let mut out = BytesMut::new();
                    xatum::write_job(&mut out, "xel/2", work, 1);
                    let out = String::from_utf8(out.to_vec()).expect("jobs are text");
                    let echoed = out.replace("job~", "submit~").replace("\"blob\":", "\"data\":");
                    let Ok(xatum::Message::Submit(echoed)) = xatum::parse(&echoed) else {
                        panic!("{echoed}");
                    };
                    assert_eq!(echoed.work(), Ok(work), "a work survives the way back");
                    format!("work {claimed}")
                }
                Err(error) => format!("{error} {claimed}"),
            }
        }
        Ok(xatum::Message::Handshake(shake)) => {
            login(&shake.addr, shake.worker.as_deref(), shake.password.as_deref())
        }
        Ok(xatum::Message::Ping) => "ping".to_owned(),
        Ok(xatum::Message::Ignored) => "ignored".to_owned(),
        Err(error) => error.to_owned(),
    }
}

fn context_of(server: &StratumServer) -> Arc<Context> {
    server.context().expect("a XELIS server")
}

/// Returns whether the server has published a job.
pub fn has_job(server: &StratumServer) -> bool {
    context_of(server).coin().jobs.newest().is_some()
}

/// A session without a socket.
pub struct Session {
    context: Arc<Context>,
    detached: DetachedClient,
    transport: Transport,
    has_job: bool,
}

enum Transport {
    Lines(Box<DetachedLines<Xelis>>),
    Getwork(getwork::Session),
}

/// A session's output for one input line.
#[derive(Debug, Default)]
pub struct Reply {
    /// Lines or WebSocket messages, each terminated by a line feed.
    pub text: String,
    /// The close reason, if the session ended.
    pub closed: Option<&'static str>,
}

impl Session {
    /// Creates a newly connected session. A getwork session is immediately authorized as `address`.
    pub fn open(server: &StratumServer, protocol: Protocol, address: &str) -> Self {
        let context = context_of(server);
        let detached = DetachedClient::new(&context);
        let client = &detached.client;
        let lines = |session: Box<dyn LineSession<Xelis>>| {
            Transport::Lines(Box::new(DetachedLines::new(client.clone(), session)))
        };
        let transport = match protocol {
            GETWORK => {
                let grant = context.authorize(address, None, None, client.info());
                grant.expect("a good address").apply(client, GETWORK);
                Transport::Getwork(getwork::Session::new(client.clone(), "rig"))
            }
            XATUM => lines(Box::new(xatum::Session::new(client.clone()))),
            _ => lines(Box::new(stratum::Session::new(client.clone(), &context))),
        };
        Self { context, detached, transport, has_job: false }
    }

    /// Returns the extra nonce that a stratum miner receives when it subscribes.
    pub fn extra_nonce(&self) -> [u8; 32] {
        let connection = self.detached.client.id();
        self.context.coin().extra_nonces.numbered(connection, connection)
    }

    /// Handles one line or message and returns all resulting output, including share responses.
    pub async fn handle_line(&mut self, line: &str) -> Reply {
        let mut reply = Reply::default();
        let mut messages = Vec::new();
        let next = match &mut self.transport {
            Transport::Lines(lines) => lines.line(line, &self.context),
            Transport::Getwork(session) => session.text(line, &self.context, &mut messages),
        };
        if let Next::Close(reason) = next {
            reply.closed = Some(reason.label());
        }
        self.send_job_if_needed(&mut messages);
        while let Some(response) = self.detached.next_response().await {
            match &mut self.transport {
                Transport::Lines(lines) => lines.response(response),
                Transport::Getwork(session) => {
                    session.write_response(response.result, &mut messages)
                }
            }
        }
        self.send_job_if_needed(&mut messages);
        if let Transport::Lines(lines) = &mut self.transport {
            reply.text = lines.take_output();
        }
        for message in messages {
            let Message::Text(text) = message else {
                panic!("{message:?}");
            };
            reply.text.push_str(&text);
            reply.text.push('\n');
        }
        reply
    }

    /// Sends the newest job if the session is waiting for one.
    fn send_job_if_needed(&mut self, messages: &mut Vec<Message>) {
        let Some(job) = self.context.coin().jobs.newest() else {
            return;
        };
        match &mut self.transport {
            Transport::Lines(lines) if lines.is_ready() && !self.has_job => {
                lines.job(&job, &self.context);
            }
            Transport::Getwork(session) if session.needs_job() || !self.has_job => {
                session.job(&job, &self.context, messages);
            }
            Transport::Lines(_) | Transport::Getwork(_) => return,
        }
        self.has_job = true;
    }
}
