//! Tests orders against an in-process CA that controls when validation finishes.

use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use hyper::{Request, Response, StatusCode};
use instant_acme::{BodyWrapper, BytesResponse, HttpClient};
use serde_json::{Value, json};

use super::*;

const CA: &str = "https://ca.example";
const NAME: &str = "pool.example";
const FAILED_VALIDATION: &str = "domain validation failed: pool.example: API error: connection \
                                 refused (urn:ietf:params:acme:error:connection)";

/// How the CA handles a request to validate a challenge.
#[derive(Clone, Copy, PartialEq)]
enum Validation {
    FailsAfterResponse,
    FailsBeforeResponse,
    IsRejected,
}

struct FakeCa {
    validation: Validation,
    has_failed: AtomicBool,
}

impl FakeCa {
    fn respond(&self, path: &str) -> (StatusCode, Value) {
        let has_failed = self.has_failed.load(Ordering::SeqCst);
        let status = if has_failed { "invalid" } else { "pending" };
        let body = match path {
            "/directory" => json!({"newNonce": format!("{CA}/nonce"),
                "newAccount": format!("{CA}/account"), "newOrder": format!("{CA}/order")}),
            "/nonce" | "/account" => json!({}),
            "/order" => json!({"status": status, "finalize": format!("{CA}/finalize"),
                "authorizations": [format!("{CA}/authorization")]}),
            "/authorization" => json!({"status": status, "challenges": [challenge(has_failed)],
                "identifier": {"type": "dns", "value": NAME}}),
            "/challenge" if self.validation == Validation::IsRejected => {
                return (StatusCode::FORBIDDEN, problem());
            }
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
        let (status, body) = self.respond(request.uri().path());
        let response = Response::builder()
            .status(status)
            .header("replay-nonce", "nonce")
            .header("location", request.uri().to_string());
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

async fn new_order(validation: Validation) -> (AcmeSection, Order) {
    let section = json!({"names": [NAME], "agrees_to_terms": true});
    let section: AcmeSection = serde_json::from_value(section).unwrap();
    let ca = FakeCa { validation, has_failed: AtomicBool::new(false) };
    let new_account =
        NewAccount { contact: &[], terms_of_service_agreed: true, only_return_existing: false };
    let builder = Account::builder_with_http(Box::new(ca));
    let created = builder.create(&new_account, format!("{CA}/directory"), None);
    let (account, _) = created.await.unwrap();
    let (order, _) = begin(&section, &account).await.unwrap();
    (section, order)
}

async fn error_of(validation: Validation) -> String {
    let (section, order) = new_order(validation).await;
    format!("{:#}", finish(&section, order).await.unwrap_err())
}

#[tokio::test(start_paused = true)]
async fn validation_failure_after_response_reports_name_and_cause() {
    let error = error_of(Validation::FailsAfterResponse).await;
    assert_eq!(error, FAILED_VALIDATION);
}

#[tokio::test(start_paused = true)]
async fn validation_failure_before_response_reports_name_and_cause() {
    let error = error_of(Validation::FailsBeforeResponse).await;
    assert_eq!(error, FAILED_VALIDATION);
}

#[tokio::test(start_paused = true)]
async fn a_rejected_request_is_not_reported_as_a_failed_validation() {
    let error = error_of(Validation::IsRejected).await;
    assert!(error.starts_with("cannot request validation"), "{error}");
}
