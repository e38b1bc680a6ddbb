//! A fake network that routes every connection to one HTTPS server on loopback, whatever the
//! requested address. Names are resolved from memory and dialled addresses are only recorded, so
//! even a broken guard cannot send a packet elsewhere.

use std::collections::VecDeque;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::{HeaderMap, Request, Response};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use raftpool_ledger::cluster::BoxFuture;
use raftpool_net::http::Network;
use raftpool_notify::{
    Config, Contact, Message, SmsConfig, SmsProvider, TelegramConfig, Transport, Transports,
};
use raftpool_testkit::TestClock;
use rcgen::{CertifiedKey, KeyPair};
use serde_json::Value;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::watch;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;
use tokio_rustls::rustls::{ServerConfig, crypto};

use crate::services::{self, BOT_TOKEN, TWILIO_SID};

/// The address that names resolve to by default.
pub const PUBLIC: &str = "203.0.114.7";
/// 2024-03-30 12:00 UTC. Europe switches to summer time the following night.
pub const START_MS: u64 = 1_711_800_000_000;
pub const DEADLINE: Duration = Duration::from_secs(120);
pub const WEBHOOK_SECRET: &str = "whsec_c2VjcmV0IG9mIHRoZSB0ZXN0cw==";

pub static CERTIFICATE: LazyLock<CertifiedKey<KeyPair>> = LazyLock::new(|| {
    let hosts = ["twilio", "vonage", "gateway", "telegram", "discord", "ntfy", "hook", "slow"];
    let mut names = hosts.map(|host| format!("{host}.test")).to_vec();
    names.extend(["127.0.0.1".into(), "ntfy.sh".into()]);
    rcgen::generate_simple_self_signed(names).unwrap()
});

#[derive(Debug, Clone)]
pub struct RecordedRequest {
    pub method: String,
    pub path: String,
    pub body: String,
    headers: HeaderMap,
}

impl RecordedRequest {
    pub fn header(&self, name: &str) -> &str {
        self.headers.get(name).map_or("", |value| value.to_str().unwrap())
    }

    pub fn fields(&self) -> Value {
        match self.header("content-type") {
            "application/json" => serde_json::from_str(&self.body).unwrap(),
            _ => url::form_urlencoded::parse(self.body.as_bytes()).collect(),
        }
    }
}

pub enum Reply {
    Json(u16, Value),
    Header(u16, &'static str, &'static str),
    /// Reads the request and closes the connection without responding.
    Drop,
}

type Responder = Box<dyn Fn(&RecordedRequest) -> Option<Reply> + Send>;

pub struct FakeInternet {
    pub server: SocketAddr,
    pub clock: Arc<TestClock>,
    /// Results of the next DNS lookups.
    pub addresses: Mutex<VecDeque<Vec<IpAddr>>>,
    pub dialled: Mutex<Vec<SocketAddr>>,
    is_down: AtomicBool,
    replies: Mutex<VecDeque<Reply>>,
    responder: Mutex<Responder>,
    seen: watch::Sender<Vec<RecordedRequest>>,
}

impl FakeInternet {
    pub async fn start() -> Arc<Self> {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let internet = Arc::new(Self {
            server: listener.local_addr().unwrap(),
            clock: TestClock::at(START_MS),
            addresses: Mutex::default(),
            dialled: Mutex::default(),
            is_down: AtomicBool::new(false),
            replies: Mutex::default(),
            responder: Mutex::new(Box::new(|_| None)),
            seen: watch::Sender::default(),
        });
        tokio::spawn(internet.clone().serve(listener));
        internet
    }

    pub fn transports(self: &Arc<Self>, config: Config) -> Transports {
        Transports::with_network(self.clone(), config, self.clock.clone()).unwrap()
    }

    /// Queues a reply to send instead of the next success response, except that of `getMe`.
    pub fn reply(&self, reply: Reply) {
        self.replies.lock().push_back(reply);
    }

    /// Lets `responder` replace any response.
    pub fn respond_with(
        &self,
        responder: impl Fn(&RecordedRequest) -> Option<Reply> + Send + 'static,
    ) {
        *self.responder.lock() = Box::new(responder);
    }

    /// Refuses every connection, or accepts them again.
    pub fn set_down(&self, is_down: bool) {
        self.is_down.store(is_down, Ordering::Relaxed);
    }

    /// Returns the requests received since the last call.
    pub fn take(&self) -> Vec<RecordedRequest> {
        self.seen.send_replace(Vec::new())
    }

    #[track_caller]
    pub fn one(&self) -> RecordedRequest {
        let [seen] = self.take().try_into().unwrap();
        seen
    }

    pub async fn wait_for(&self, predicate: impl Fn(&RecordedRequest) -> bool) {
        let mut seen = self.seen.subscribe();
        let matched = seen.wait_for(|seen| seen.iter().any(&predicate));
        tokio::time::timeout(DEADLINE, matched).await.unwrap().unwrap();
    }

    async fn serve(self: Arc<Self>, listener: TcpListener) {
        let key = PrivateKeyDer::Pkcs8(CERTIFICATE.signing_key.serialize_der().into());
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let tls = ServerConfig::builder_with_provider(crypto::ring::default_provider().into())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(vec![CERTIFICATE.cert.der().clone()], key);
        let tls = TlsAcceptor::from(Arc::new(tls.unwrap()));
        while let Ok((stream, _)) = listener.accept().await {
            let _ = stream.set_nodelay(true);
            let (internet, accepting) = (self.clone(), tls.accept(stream));
            tokio::spawn(async move {
                let stream = TokioIo::new(accepting.await.ok()?);
                let service =
                    hyper::service::service_fn(|request| internet.clone().respond(request));
                http1::Builder::new().serve_connection(stream, service).await.ok()
            });
        }
    }

    async fn respond(
        self: Arc<Self>,
        request: Request<Incoming>,
    ) -> io::Result<Response<Full<Bytes>>> {
        let (head, body) = request.into_parts();
        let body = body.collect().await.map_err(io::Error::other)?.to_bytes();
        let seen = RecordedRequest {
            method: head.method.to_string(),
            path: head.uri.to_string(),
            body: String::from_utf8(body.into()).unwrap(),
            headers: head.headers,
        };
        // A request that violates the service's specification is not recorded.
        let (status, success) = services::respond(&seen).unwrap();
        self.seen.send_modify(|all| all.push(seen.clone()));
        if seen.header("host") == "slow.test" {
            return std::future::pending().await;
        }
        let mut reply = self.responder.lock()(&seen);
        if reply.is_none() && !seen.path.ends_with("/getMe") {
            reply = self.replies.lock().pop_front();
        }
        let respond = match reply.unwrap_or(Reply::Json(status, success)) {
            Reply::Json(status, body) => {
                Response::builder().status(status).body(body.to_string().into())
            }
            Reply::Header(status, name, value) => {
                Response::builder().status(status).header(name, value).body(Full::default())
            }
            Reply::Drop => return Err(io::ErrorKind::ConnectionAborted.into()),
        };
        Ok(respond.unwrap())
    }
}

impl Network for FakeInternet {
    fn resolve<'a>(&'a self, _: &'a str) -> BoxFuture<'a, io::Result<Vec<IpAddr>>> {
        let next = self.addresses.lock().pop_front();
        Box::pin(async { Ok(next.unwrap_or_else(|| vec![PUBLIC.parse().unwrap()])) })
    }

    fn connect(&self, target: SocketAddr) -> BoxFuture<'_, io::Result<TcpStream>> {
        self.dialled.lock().push(target);
        if self.is_down.load(Ordering::Relaxed) {
            return Box::pin(async { Err(io::ErrorKind::ConnectionRefused.into()) });
        }
        Box::pin(TcpStream::connect(self.server))
    }
}

/// Returns a configuration with every transport except email, using Vonage for SMS.
pub fn config() -> Config {
    with_sms(SmsProvider::Vonage {
        url: "https://vonage.test".into(),
        key: "abcd1234".into(),
        secret: "secret-of-vonage".into(),
        from: "Pool".into(),
    })
}

pub fn twilio(from: &str) -> Config {
    with_sms(SmsProvider::Twilio {
        url: "https://twilio.test/".into(),
        account_sid: TWILIO_SID.into(),
        token: "twilio-token".into(),
        from: from.into(),
    })
}

pub fn with_sms(provider: SmsProvider) -> Config {
    Config {
        pool_name: "Pool".into(),
        sms: Some(SmsConfig {
            provider,
            countries: vec!["+44".into(), "0049".into()],
            daily_max: 200,
        }),
        telegram: Some(TelegramConfig {
            url: "https://telegram.test".into(),
            bot: "pool_bot".into(),
            token: BOT_TOKEN.into(),
        }),
        has_webhooks: true,
        ca_certs_pem: Some(CERTIFICATE.cert.pem().into_bytes()),
        ..Config::default()
    }
}

pub fn contact(transport: Transport) -> Contact {
    let (to, secret) = match transport {
        Transport::Mail => ("miner@example.org", None),
        Transport::Sms => ("+447700900123", None),
        Transport::Webhook => ("https://hook.test/in?key=hook-key", Some(WEBHOOK_SECRET)),
        Transport::Telegram => ("-1001234", None),
        Transport::Discord => ("https://discord.test/api/webhooks/123/hook-token", None),
        Transport::Ntfy => ("https://ntfy.test/my-rigs", Some("tk_token")),
    };
    Contact { transport, to: to.into(), secret: secret.map(Into::into) }
}

pub fn contact_at(transport: Transport, to: &str) -> Contact {
    Contact { to: to.into(), ..contact(transport) }
}

pub fn message() -> Message {
    Message::new([0xab; 16], "test", "A test", "It works.", Some("https://pool.test/a"))
}
