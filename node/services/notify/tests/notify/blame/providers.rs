//! The servers of all six kinds of channel, which fail as a test sets, and a pool that uses them.

use std::collections::HashMap;
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_ledger::view::ContactState;
use raftpool_notify::Transport::{Discord, Mail, Ntfy, Sms, Telegram, Webhook};
use raftpool_notify::{Config, MailConfig, MailTls, Sender, Transport};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};

use crate::internet::{DEADLINE, RecordedRequest, Reply, contact_at, twilio};
use crate::pool::{DAY_MINUTES, Pool};
use crate::relay::mail_config;
use crate::services::text;

pub const SMS_PER_DAY: u32 = 80;

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Fault {
    // Of a recipient.
    Deferred,
    Rejected,
    Left,
    // Of the pool's account.
    Credentials,
    /// Another bot's token, a suspended SMS account, or a relay or proxy that bars the pool.
    Sender,
    // Of the provider.
    RejectsAll,
    Down,
}

/// Users are numbered from 10 to 99, and their contacts end in that number.
#[derive(Default)]
pub struct Providers {
    pub pool_faults: HashMap<Transport, Fault>,
    pub user_faults: HashMap<u64, Fault>,
    /// The user and the text of each message that has reached its recipient.
    pub arrived: Vec<(u64, String)>,
    /// The error code of each message that Twilio has accepted, and how often it was requested.
    pub accepted: Vec<(Option<u64>, usize)>,
    /// The error code with which Twilio fails the next message that it accepts.
    pub next_sms_code: Option<u64>,
}

pub struct Fixture {
    pub pool: Pool,
    pub providers: Arc<Mutex<Providers>>,
    sender: Sender,
}

impl Fixture {
    pub async fn new(users: &[(u64, Transport)]) -> Self {
        let providers = Arc::new(Mutex::new(Providers::default()));
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        let mail = Some(MailConfig { tls: MailTls::None, login: None, ..mail_config(port) });
        let mut config = Config { mail, ..twilio(&format!("MG{:032}", 0)) };
        config.sms.as_mut().unwrap().daily_max = SMS_PER_DAY;
        let pool = Pool::new(config).await;
        let (for_http, for_mail) = (providers.clone(), providers.clone());
        pool.internet.respond_with(move |seen| for_http.lock().respond(seen));
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                tokio::spawn(serve_mail(stream, for_mail.clone()));
            }
        });
        for (user, transport) in users {
            let to = match transport {
                Mail => format!("miner@example.org{user}"),
                Sms => format!("+4474001234{user}"),
                Telegram => format!("1234{user}"),
                Webhook => format!("https://hook.test/{user}"),
                Discord => format!("https://discord.test/api/webhooks/{user}/hook-token"),
                Ntfy => format!("https://ntfy.test/rigs{user}"),
            };
            pool.account(*user, &contact_at(*transport, &to));
        }
        // The verification codes count towards the limits of their day.
        pool.advance_minutes(DAY_MINUTES);
        Self { sender: Sender::new(pool.service().into()), pool, providers }
    }

    pub async fn run(&mut self, minutes: u64) {
        for _ in 0..minutes {
            self.sender.send_due(DEADLINE).await.unwrap();
            self.sender.drain().await;
            self.pool.advance_minutes(1);
        }
    }

    /// Returns the problem that `status` shows, or an empty string.
    pub fn status(&self) -> String {
        self.pool.service().metrics.failing(self.pool.now_ms()).unwrap_or_default()
    }

    pub fn is_on(&self, user: u64) -> bool {
        let settings = self.pool.read(|view| view.notification_settings(user));
        settings.contacts[0].state() == ContactState::On
    }

    pub fn has_received(&self, user: u64, words: &str) -> bool {
        self.providers.lock().arrived.iter().any(|(to, text)| *to == user && text.contains(words))
    }
}

impl Providers {
    fn fault(&self, transport: Transport, user: u64) -> Option<Fault> {
        self.pool_faults.get(&transport).or(self.user_faults.get(&user)).copied()
    }

    fn respond(&mut self, seen: &RecordedRequest) -> Option<Reply> {
        let fields = seen.fields();
        let (transport, to) = match seen.header("host") {
            "twilio.test" if seen.method == "GET" => return Some(self.twilio_result(&seen.path)),
            "telegram.test" if seen.path.ends_with("/getMe") => {
                let other = json!({ "ok": true, "result": { "username": "other_bot" } });
                let is_other = self.pool_faults.get(&Telegram) == Some(&Fault::Sender);
                return is_other.then_some(Reply::Json(200, other));
            }
            "twilio.test" => (Sms, text(&fields["To"])),
            "telegram.test" => (Telegram, fields["chat_id"].as_str()?),
            "discord.test" => (Discord, seen.path.rsplit_once('/')?.0),
            "ntfy.test" => (Ntfy, text(&fields["topic"])),
            _ => (Webhook, seen.path.as_str()),
        };
        let user = user_of(to);
        let fault = self.fault(transport, user);
        if fault.is_none() {
            self.arrived.push((user, fields.to_string()));
        }
        if transport == Sms {
            return Some(self.twilio_response(fault));
        }
        let (status, body) = rejection(transport, fault?, user);
        Some(Reply::Json(status, body))
    }

    fn twilio_response(&mut self, fault: Option<Fault>) -> Reply {
        let at_once = |status, code| Reply::Json(status, json!({ "code": code, "message": "No" }));
        let later_code = match fault {
            Some(Fault::Deferred) => return at_once(400, 21612),
            Some(Fault::Rejected) => return at_once(400, 21211),
            Some(Fault::Credentials) => return at_once(401, 20003),
            Some(Fault::Down) => return at_once(503, 20503),
            Some(Fault::Left) => Some(21610),
            Some(Fault::Sender) => Some(30002),
            Some(Fault::RejectsAll) => Some(30005),
            None => self.next_sms_code.take(),
        };
        let sid = format!("SM{:032}", self.accepted.len());
        self.accepted.push((later_code, 0));
        Reply::Json(201, json!({ "sid": sid, "status": "accepted" }))
    }

    fn twilio_result(&mut self, path: &str) -> Reply {
        let number = path.rsplit_once("/SM").unwrap().1.trim_end_matches(".json");
        let (code, requests) = &mut self.accepted[number.parse::<usize>().unwrap()];
        *requests += 1;
        let status = match code {
            None => "delivered",
            Some(21610) => "failed",
            Some(_) => "undelivered",
        };
        Reply::Json(200, json!({ "status": status, "error_code": code, "error_message": null }))
    }
}

fn user_of(to: &str) -> u64 {
    to[to.len() - 2..].parse().unwrap()
}

fn rejection(transport: Transport, fault: Fault, user: u64) -> (u16, Value) {
    use Fault::{Credentials, Deferred, Down, Left, Rejected, RejectsAll, Sender};
    let telegram = |status, words| (status, json!({ "ok": false, "description": words }));
    match (transport, fault) {
        (_, Down) => (502, json!("Bad Gateway")),
        (Telegram, Left) => telegram(403, "Forbidden: bot was blocked by the user"),
        (Telegram, Credentials) => telegram(401, "Unauthorized"),
        (Telegram, Sender) if user.is_multiple_of(2) => {
            telegram(403, "Forbidden: bot can't initiate conversation with a user")
        }
        (Telegram, RejectsAll) => telegram(400, "Bad Request: FROZEN_METHOD_INVALID"),
        (Telegram, _) => telegram(400, "Bad Request: chat not found"),
        (_, Deferred) => (503, json!({})),
        (_, Credentials | Sender) => (403, json!("Access denied")),
        (Discord, Left) => (404, json!({ "code": 10015, "message": "Unknown Webhook" })),
        (Discord, RejectsAll) => (404, json!({ "code": 0, "message": "404: Not Found" })),
        (Webhook, Left) => (410, json!({})),
        (_, Left | Rejected | RejectsAll) => (403, json!({ "error": "forbidden" })),
    }
}

/// Responds as Postfix does, which reports most faults at the recipient.
async fn serve_mail(stream: TcpStream, providers: Arc<Mutex<Providers>>) -> Option<()> {
    stream.set_nodelay(true).ok()?;
    let (reader, mut writer) = stream.into_split();
    let mut lines = BufReader::new(reader).lines();
    let (mut user, mut reply) = (0, "220 relay.test");
    loop {
        writer.write_all(format!("{reply}\r\n").as_bytes()).await.ok()?;
        let mut line = lines.next_line().await.ok()??;
        if reply.starts_with("354") {
            while !line.ends_with("\n.") {
                line = format!("{line}\n{}", lines.next_line().await.ok()??);
            }
            providers.lock().arrived.push((user, line));
            reply = "250 2.0.0 Ok: queued";
        } else if line.starts_with("RCPT") {
            user = user_of(line.trim_end_matches('>'));
            reply = match providers.lock().fault(Mail, user) {
                None => "250 2.1.5 Ok",
                Some(Fault::Deferred) => "450 4.1.2 Recipient address rejected: Domain not found",
                Some(Fault::Rejected | Fault::Left | Fault::RejectsAll) => "550 5.1.1 User unknown",
                Some(Fault::Credentials) => "530 5.7.0 Authentication required",
                Some(Fault::Sender) => "454 4.7.1 Relay access denied",
                Some(Fault::Down) => "421 4.3.2 Service not available",
            };
        } else {
            reply = if line == "DATA" { "354 End data with a dot" } else { "250 Ok" };
        }
    }
}
