//! Tests orders against an in-process CA that controls when validation finishes.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures_util::FutureExt;
use http_body_util::BodyExt;
use hyper::{Request, Response, StatusCode};
use instant_acme::{BodyWrapper, BytesResponse, HttpClient, NewAccount};
use parking_lot::Mutex;
use rcgen::{CertificateParams, KeyIdMethod, KeyPair};
use serde_json::{Value, json};

use super::*;

const CA: &str = "https://ca.example";
const NAME: &str = "pool.example";
/// The example of RFC 9773, section 4.1.
const KEY_ID: &str = "69885b6b87464041e1b37b847ba0ae2cde01c8d4";
const SERIAL: u64 = 0x8765_4321;
const CERTIFICATE_ID: &str = "aYhba4dGQEHhs3uEe6CuLN4ByNQ.AIdlQyE";

/// How the CA handles a request to validate a challenge.
#[derive(Clone, Copy, PartialEq)]
enum Validation {
    FailsAfterResponse,
    FailsBeforeResponse,
    IsRejected,
    /// The name stays pending.
    IsSlow,
}

struct FakeCa {
    validation: Validation,
    has_failed: AtomicBool,
    /// Replaces the order's status.
    status: Arc<Mutex<Option<&'static str>>>,
    /// The paths of the requests that change something at the CA.
    changes: Arc<Mutex<Vec<String>>>,
    has_renewal_info: bool,
    /// The response to an order that replaces a certificate, unless it is accepted.
    replacement_problem: Option<(StatusCode, Value)>,
    /// The `replaces` field of each new order.
    replaced: Arc<Mutex<Vec<Value>>>,
}

impl FakeCa {
    fn new(validation: Validation) -> Self {
        Self {
            validation,
            has_failed: AtomicBool::new(false),
            status: Arc::default(),
            changes: Arc::default(),
            has_renewal_info: true,
            replacement_problem: None,
            replaced: Arc::default(),
        }
    }

    async fn into_account(self) -> Account {
        let new_account =
            NewAccount { contact: &[], terms_of_service_agreed: true, only_return_existing: false };
        let builder = Account::builder_with_http(Box::new(self));
        builder.create(&new_account, format!("{CA}/directory"), None).await.unwrap().0
    }

    fn respond(&self, path: &str, payload: &Value) -> (StatusCode, Value) {
        let has_failed = self.has_failed.load(Ordering::SeqCst);
        let status = if has_failed { "invalid" } else { "pending" };
        let order_status = self.status.lock().unwrap_or(status);
        if payload.is_object() {
            self.changes.lock().push(path.to_owned());
        }
        let replaces = &payload["replaces"];
        if payload["identifiers"].is_array() {
            self.replaced.lock().push(replaces.clone());
        }
        if let Some(problem) = self.replacement_problem.as_ref().filter(|_| replaces.is_string()) {
            return problem.clone();
        }
        let body = match path {
            "/directory" => json!({"newNonce": format!("{CA}/nonce"),
                "newAccount": format!("{CA}/account"), "newOrder": format!("{CA}/order"),
                "renewalInfo": self.has_renewal_info.then(|| format!("{CA}/renewal"))}),
            "/nonce" | "/account" => json!({}),
            "/finalize" => json!({"status": "processing", "finalize": "", "authorizations": []}),
            "/certificate" => json!("chain"),
            "/order" => json!({"status": order_status, "finalize": format!("{CA}/finalize"),
                "certificate": format!("{CA}/certificate"),
                "authorizations": [format!("{CA}/authorization")], "replaces": replaces}),
            "/authorization" => json!({"status": status, "challenges": [challenge(has_failed)],
                "identifier": {"type": "dns", "value": NAME}}),
            "/challenge" if self.validation == Validation::IsRejected => {
                return (StatusCode::FORBIDDEN, problem());
            }
            "/challenge" if self.validation == Validation::IsSlow => challenge(false),
            "/challenge" => {
                self.has_failed.store(true, Ordering::SeqCst);
                challenge(self.validation == Validation::FailsBeforeResponse)
            }
            _ => panic!("unexpected request to {path}"),
        };
        (StatusCode::OK, body)
    }
}

impl HttpClient for FakeCa {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> Pin<Box<dyn Future<Output = Result<BytesResponse, Error>> + Send>> {
        let (head, body) = request.into_parts();
        let body = body.collect().now_or_never().unwrap().unwrap().to_bytes();
        let signed: Value = serde_json::from_slice(&body).unwrap_or_default();
        let payload = BASE64_URL_SAFE_NO_PAD.decode(signed["payload"].as_str().unwrap_or_default());
        let payload: Value = serde_json::from_slice(&payload.unwrap()).unwrap_or_default();
        let (status, body) = self.respond(head.uri.path(), &payload);
        let response = Response::builder()
            .status(status)
            .header("replay-nonce", "nonce")
            .header("location", head.uri.to_string());
        let (parts, ()) = response.body(()).unwrap().into_parts();
        let body = Box::new(Bytes::from(body.to_string()));
        Box::pin(async move { Ok(BytesResponse { parts, body }) })
    }
}

fn challenge(has_failed: bool) -> Value {
    json!({"type": "http-01", "url": format!("{CA}/challenge"), "token": "token",
        "status": if has_failed { "invalid" } else { "pending" },
        "error": has_failed.then(problem)})
}

/// Returns the same problem for a rejected request and a failed validation, so that its text cannot
/// distinguish them.
fn problem() -> Value {
    json!({"type": "urn:ietf:params:acme:error:connection", "detail": "connection refused"})
}

async fn error_of(validation: Validation) -> anyhow::Error {
    let account = FakeCa::new(validation).into_account().await;
    let mut order = place(&account, None).await.unwrap();
    let error = match order.advance(&account, 0).await {
        Ok(_) => order.advance(&account, 0).await.unwrap_err(),
        Err(error) => error,
    };
    assert!(is_fatal(&error), "{error}");
    error
}

async fn place(
    account: &Account,
    replaced: Option<&CertificateDer<'_>>,
) -> anyhow::Result<PendingOrder> {
    let stored = serde_json::from_value(json!({"thumbprint": "", "credentials": {}})).unwrap();
    let wanted = Wanted { names: vec![NAME.into()], ..Wanted::default() };
    let mut order = PendingOrder::new(stored, wanted, FailedNames::new(), 0).unwrap();
    order.place(account, AcmeChallenge::Http, replaced).await.map(|()| order)
}

/// Renews the RFC's certificate. Returns whether an order exists, and what each request replaced.
async fn renew(ca: FakeCa) -> (bool, Vec<Value>) {
    let mut params = CertificateParams::new([NAME.to_owned()]).unwrap();
    params.serial_number = Some(SERIAL.into());
    params.key_identifier_method = KeyIdMethod::PreSpecified(hex::decode(KEY_ID).unwrap());
    params.use_authority_key_identifier_extension = true;
    let certificate = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
    let replaced = ca.replaced.clone();
    let account = ca.into_account().await;
    let begun = place(&account, Some(certificate.der())).await;
    (begun.is_ok(), replaced.lock().clone())
}

#[tokio::test(start_paused = true)]
async fn validation_failure_reports_name_and_cause() {
    for validation in [Validation::FailsAfterResponse, Validation::FailsBeforeResponse] {
        let failed = failed_names(&error_of(validation).await);
        assert_eq!(failed, FailedNames::from([(NAME.into(), "connection refused".into())]));
    }
}

#[tokio::test(start_paused = true)]
async fn a_rejected_request_is_not_reported_as_a_failed_validation() {
    let error = error_of(Validation::IsRejected).await;
    assert!(error.to_string().starts_with("cannot request validation"), "{error}");
    assert!(failed_names(&error).is_empty());
}

#[test]
fn subproblems_name_what_the_ca_rejects_unless_it_only_limits_the_pool() {
    let failed = |status: u16| {
        let part = json!({"identifier": {"type": "dns", "value": NAME}, "detail": "forbidden"});
        let problem = serde_json::from_value(json!({"status": status, "subproblems": [part]}));
        failed_names(&anyhow::Error::from(Error::Api(problem.unwrap())).context("cannot order"))
    };
    assert_eq!(failed(400), FailedNames::from([(NAME.into(), "forbidden".into())]));
    assert!(failed(429).is_empty());
}

#[tokio::test]
async fn order_names_the_replaced_certificate_unless_the_ca_cannot_accept_that() {
    let ca = || FakeCa::new(Validation::IsRejected);
    let failing = |status: StatusCode, kind: &str| {
        let kind = format!("urn:ietf:params:acme:error:{kind}");
        let problem = json!({"type": kind, "status": status.as_u16()});
        FakeCa { replacement_problem: Some((status, problem)), ..ca() }
    };
    let id = || json!(CERTIFICATE_ID);
    assert_eq!(renew(ca()).await, (true, vec![id()]));
    assert_eq!(renew(FakeCa { has_renewal_info: false, ..ca() }).await, (true, vec![Value::Null]));
    let replaced = failing(StatusCode::CONFLICT, "alreadyReplaced");
    assert_eq!(renew(replaced).await, (true, vec![id(), Value::Null]));
    let limited = failing(StatusCode::TOO_MANY_REQUESTS, "rateLimited");
    assert_eq!(renew(limited).await, (false, vec![id()]));
}

#[tokio::test]
async fn slow_order_is_resumed_from_its_stored_form_and_keeps_its_p256_key() {
    let ca = FakeCa::new(Validation::IsSlow);
    let (status, changes) = (ca.status.clone(), ca.changes.clone());
    let account = ca.into_account().await;
    let mut order = place(&account, None).await.unwrap();
    let key = order.key.clone();
    for (minute, state) in [(0, "pending"), (10, "pending"), (11, "ready"), (21, "processing")] {
        *status.lock() = Some(state);
        assert_eq!(order.advance(&account, minute * MINUTE_MS).await.unwrap(), OrderStep::Waiting);
        order = serde_json::from_value(serde_json::to_value(&order).unwrap()).unwrap();
    }
    let reported = order.advance(&account, HOUR_MS).await.unwrap_err();
    assert!(!is_fatal(&reported) && !order.is_overdue(HOUR_MS) && order.is_overdue(DAY_MS));

    *status.lock() = Some("valid");
    let issued = order.advance(&account, 2 * HOUR_MS).await.unwrap();
    assert_eq!(issued, OrderStep::Issued(format!("\"chain\"\n{key}")));
    assert_eq!(*changes.lock(), ["/account", "/order", "/challenge", "/finalize"]);
    assert_eq!(KeyPair::from_pem(&key).unwrap().algorithm(), &PKCS_ECDSA_P256_SHA256);
}

#[tokio::test]
async fn exposed_order_is_abandoned_unless_the_ca_already_has_its_key() {
    let ca = FakeCa::new(Validation::IsSlow);
    let status = ca.status.clone();
    let account = ca.into_account().await;
    let mut order = place(&account, None).await.unwrap();
    order.is_exposed = true;
    for (state, step) in [("ready", OrderStep::Abandoned), ("processing", OrderStep::Waiting)] {
        *status.lock() = Some(state);
        assert_eq!(order.advance(&account, 0).await.unwrap(), step);
    }
    assert!(order.is_overdue(HOUR_MS));
}

#[tokio::test]
async fn polls_slow_down_with_age_and_follow_retry_after_for_up_to_five_minutes() {
    let account = FakeCa::new(Validation::IsSlow).into_account().await;
    let order = place(&account, None).await.unwrap();
    let seconds = |requested_s: Option<u64>, age_ms: u64| {
        order.poll_delay(requested_s.map(Duration::from_secs), age_ms).as_secs()
    };
    assert_eq!([seconds(None, 0), seconds(None, MINUTE_MS), seconds(None, HOUR_MS)], [0, 15, 60]);
    assert_eq!([seconds(Some(15), 0), seconds(Some(86_400), 0)], [15, 300]);
}
