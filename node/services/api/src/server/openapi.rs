//! The OpenAPI document of the public API, generated from the endpoint table.
//!
//! Items common to all paths are added here rather than in each row, as `guard.rs` does for
//! responses: the `min_index` parameter, the error responses and the log index header. The document
//! is the same on every node and for every configuration.

pub(crate) mod normalize;

use std::collections::BTreeMap;
use std::sync::LazyLock;

use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use axum::routing::MethodFilter;
use serde_json::{Map, Value, json};
use utoipa::openapi::Ref;
use utoipa::openapi::path::ParameterIn;
use utoipa::{PartialSchema, ToSchema};

use super::endpoints::{ENDPOINTS, METHODS};
use crate::blocks::types::MinerShare;
use crate::foundation::dto::enums::{ProblemReasonName, ResetReasonName};
use crate::foundation::endpoint::Schemas;
use crate::foundation::operation::{Auth, JSON, Operation, Success};
use crate::foundation::problem::{AcceptedFactors, INDEX_HEADER, ProblemBody, ProblemCode};
use crate::foundation::{At, min_index};
use crate::incentives::types::BonusShare;
use crate::ledger::types::ProofPart;
use crate::pool::types::Pool;

pub(crate) const PATH: &str = "/api/v1/openapi.json";

/// Media type of error responses.
pub(crate) const PROBLEM_TYPE: &str = "application/problem+json";

const DESCRIPTION: &str = "\
The pool's public API. Every node serves the same data.

Each response from the ledger is a single consistent read. It reports the log index at which it \
was read in the `index` field and the `x-raftpool-index` header. When you switch to another node, \
pass that number as `min_index` to guarantee that you never see an older state.

Coins: `/api/v1/coins` lists the pool's coins. A path without a coin refers to the default \
coin. For another coin, insert `/coins/{coin}` after `/api/v1`, as in `/api/v1/coins/monero/pool`; \
parameters and responses are the same, and an unknown coin returns 404. A `topoheight` is the \
position of a block in the chain's order, which on a linear chain is its height.

Units: fields ending in `_atomic` are decimal strings in the coin's atomic units. Work and \
difficulty are decimal strings in expected hashes. Fields ending in `_ms` are numbers in \
milliseconds; timestamps count from the Unix epoch. Fields ending in `_bps` are basis points \
(hundredths of a percent). Hashes are 64 lower-case hex digits. Ratios are decimal strings with \
six decimal places, rounded down. Unknown values and times of events that have not happened yet \
are null. A `day` is a UTC day, counted from the Unix epoch.

Errors are returned as `application/problem+json` (RFC 9457) with a machine-readable `code`. \
Unknown and repeated query parameters are rejected.";

static TEXT: LazyLock<String> = LazyLock::new(|| {
    let mut document = document();
    normalize::normalize(&mut document);
    format!("{document:#}\n")
});

/// The document that a node serves, which also has each path for a named coin.
static SERVED_TEXT: LazyLock<String> = LazyLock::new(|| {
    let mut document = document();
    normalize::normalize(&mut document);
    add_coin_paths(&mut document);
    format!("{document:#}\n")
});

/// Returns the document as sorted, indented JSON, with only the default coin's paths. The output is
/// deterministic for a given build.
pub fn openapi_json() -> &'static str {
    &TEXT
}

/// `GET /api/v1/openapi.json`
pub(crate) async fn show() -> Response {
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static("application/json")),
        (header::CACHE_CONTROL, HeaderValue::from_static("no-cache")),
    ];
    (headers, SERVED_TEXT.as_str()).into_response()
}

/// Repeats each operation under `/api/v1/coins/{coin}`, because a client generator knows only the
/// paths that are listed.
fn add_coin_paths(document: &mut Value) {
    let coin = json!({
        "name": "coin",
        "in": "path",
        "required": true,
        "description": "The coin's name in `/api/v1/coins`.",
        "schema": {"type": "string"},
    });
    let paths = document["paths"].as_object().cloned().unwrap_or_default();
    for (path, mut item) in paths.into_iter().filter(|(path, _)| path != "/api/v1/coins") {
        for operation in item.as_object_mut().into_iter().flat_map(Map::values_mut) {
            let id = operation["operationId"].as_str().unwrap_or_default();
            operation["operationId"] = format!("{id}_of_coin").into();
            let others = operation["parameters"].as_array().into_iter().flatten();
            operation["parameters"] = [&coin].into_iter().chain(others).cloned().collect();
            operation["responses"]["404"] = json!(Ref::from_response_name("NotFound"));
        }
        document["paths"][path.replacen("/api/v1", "/api/v1/coins/{coin}", 1)] = item;
    }
}

fn document() -> Value {
    let (mut paths, mut schemas) = (Value::Null, unreferenced_schemas());
    for (method, name) in METHODS {
        for row in ENDPOINTS.iter().filter(|row| row.method == method) {
            let is_read = method == MethodFilter::GET;
            paths[row.path][name.to_lowercase()] =
                describe(&row.description, is_read, &mut schemas);
        }
    }
    let errors = ERROR_RESPONSES.map(|error| (error.name.to_owned(), error.describe()));
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Raftpool",
            "version": env!("CARGO_PKG_VERSION"),
            "description": DESCRIPTION,
            "license": {"name": "MIT", "identifier": "MIT"},
        },
        "paths": paths,
        "components": {
            "schemas": BTreeMap::from_iter(schemas),
            "responses": Map::from_iter(errors),
            "securitySchemes": security_schemes(),
        },
    })
}

/// Describes an operation, and registers the schemas that it references.
fn describe(operation: &Operation, is_read: bool, schemas: &mut Schemas) -> Value {
    let Operation { handler, tag, doc, auth, inputs, success } = operation;
    let doc = doc.iter().map(|line| line.trim()).collect::<Vec<_>>().join("\n");
    let mut described = json!({
        "operationId": handler.rsplit("::").next().map(str::trim),
        "tags": [tag],
        "summary": doc,
    });
    if let Some((summary, description)) = doc.split_once("\n\n") {
        described["summary"] = summary.into();
        described["description"] = description.into();
    }
    if let Some(scheme) = security_scheme(*auth) {
        described["security"] = json!([{scheme: []}]);
    }
    let parameters = inputs.parameters.iter().cloned().chain(is_read.then(min_index));
    let parameters: Vec<_> = parameters.collect();
    if !parameters.is_empty() {
        described["parameters"] = json!(parameters);
        for parameter in described["parameters"].as_array_mut().into_iter().flatten() {
            // A client passes `next_after` on as it is, and that is always a string.
            if parameter["name"] == "after" && parameter["schema"]["type"] == "integer" {
                parameter["schema"] = json!({"type": "string", "pattern": "^[0-9]{1,19}$"});
            }
        }
    }
    if let Some(body) = inputs.body {
        described["requestBody"] =
            json!({"required": true, "content": {JSON: {"schema": body(schemas)}}});
    }
    let responses = &mut described["responses"];
    responses[success.status.as_str()] = describe_success(success, is_read, schemas);
    let is_csv = success.content.is_some_and(|(media_type, _)| media_type == "text/csv");
    if is_csv && parameters.iter().any(|parameter| parameter.name == "before") {
        responses[success.status.as_str()]["headers"]["link"] = json!({
            "description": "The query of the next file, as `<?before=N>; rel=\"next\"`. The last \
                            file has none.",
            "schema": {"type": "string"},
        });
    }
    for error in ERROR_RESPONSES.iter().filter(|error| !is_read || error.applies_to_read(operation))
    {
        responses[error.status] = json!(Ref::from_response_name(error.name));
    }
    described
}

fn describe_success(success: &Success, is_read: bool, schemas: &mut Schemas) -> Value {
    let mut described = json!({"description": success.description});
    if let Some((media_type, schema)) = success.content {
        described["content"][media_type]["schema"] = json!(schema(schemas));
    }
    if is_read && success.has_log_index {
        described["headers"][INDEX_HEADER.to_string()] = json!({
            "description": "Log index at which the response was read.",
            "schema": {"type": "integer"},
        });
    }
    described
}

/// Returns the schemas that no response references directly: problems, rows of flattened pages, and
/// event payloads.
fn unreferenced_schemas() -> Schemas {
    macro_rules! named {
        ($($kind:ty),*) => {
            vec![$((<$kind>::name().into_owned(), <$kind>::schema())),*]
        };
    }
    let mut schemas = named![
        ProblemBody,
        ProblemCode,
        ProblemReasonName,
        AcceptedFactors,
        MinerShare,
        ProofPart,
        BonusShare,
        crate::events::types::Hello,
        crate::events::types::Reset,
        crate::events::types::ChangedSubjects,
        crate::events::types::Subject,
        ResetReasonName,
        crate::events::types::Ping,
        crate::events::types::BlockChanges,
        crate::events::types::BlockChange,
        crate::events::types::PayoutChanges,
        crate::events::types::PayoutChange,
        crate::events::types::MinerUpdate
    ];
    schemas.push(("At_Pool".into(), At::<Pool>::schema()));
    schemas
}

fn security_scheme(auth: Auth) -> Option<&'static str> {
    match auth {
        Auth::Anyone => None,
        Auth::Owner => Some("session"),
        Auth::Account => Some("account"),
        Auth::Cookie => Some("cookie"),
    }
}

fn security_schemes() -> Value {
    let session = "A session token returned by `POST …/session`. The session cookie of the account \
                   that owns the address is also accepted.";
    let account = "An account's API token or read-only link secret. The account's session cookie \
                   is also accepted.";
    let cookie = "The session cookie set at login. It is named `raftpool` over plain HTTP on \
                  loopback. Requests that make changes also require `Sec-Fetch-Site: same-origin`, \
                  which browsers send automatically.";
    json!({
        "session": {"type": "http", "scheme": "bearer", "description": session},
        "account": {"type": "http", "scheme": "bearer", "description": account},
        "cookie": {
            "type": "apiKey",
            "in": "cookie",
            "name": "__Host-raftpool",
            "description": cookie,
        },
    })
}

/// An error response shared between paths.
struct ErrorResponse {
    status: &'static str,
    name: &'static str,
    description: &'static str,
}

const ERROR_RESPONSES: [ErrorResponse; 8] = [
    ErrorResponse {
        status: "400",
        name: "BadRequest",
        description: "A query parameter, path parameter or the request body is invalid \
                      (`bad_parameter`, `bad_path`, `bad_body`), or the signed challenge is \
                      invalid or has expired (`challenge_refused`).",
    },
    ErrorResponse {
        status: "401",
        name: "Unauthorized",
        description: "Authentication is missing or failed: `session_required` or `signature_wrong` \
                      for an address; `login_required`, `login_wrong` or `second_factor_required` \
                      for an account.",
    },
    ErrorResponse {
        status: "403",
        name: "Forbidden",
        description: "The account lacks permission, or the request does not meet a security \
                      requirement: `forbidden`, `step_up_required`, `cross_site`, \
                      `tls_required` or `site_url_required`.",
    },
    ErrorResponse {
        status: "404",
        name: "NotFound",
        description: "The resource is not in the ledger as of the log index (`not_found`), or \
                      accounts are disabled on this pool (`accounts_off`).",
    },
    ErrorResponse {
        status: "409",
        name: "Refused",
        description: "The ledger rejected the change for the reason given in `detail` (`refused`).",
    },
    ErrorResponse {
        status: "429",
        name: "TooManyRequests",
        description: "The client's IP address exceeded the rate limit (`too_many_requests`) or has \
                      too many open streams (`too_many_streams`). Retry after `Retry-After` \
                      seconds. The `RateLimit` and `RateLimit-Policy` headers report the \
                      remaining quota and the limit, which does not apply to a private address.",
    },
    ErrorResponse {
        status: "503",
        name: "Unavailable",
        description: "This node is temporarily unable to respond: `index_not_reached`, `busy`, \
                      `too_slow`, `ledger_unreadable`, `not_accepted`, `not_confirmed` or \
                      `key_missing`. Retry after `Retry-After` seconds, or try another node.",
    },
    ErrorResponse {
        status: "504",
        name: "Unknown",
        description: "The change may or may not take effect (`outcome_unknown`). Check the current \
                      state before retrying.",
    },
];

impl ErrorResponse {
    fn describe(&self) -> Value {
        let schema = Ref::from_schema_name(ProblemBody::name());
        json!({"description": self.description, "content": {PROBLEM_TYPE: {"schema": schema}}})
    }

    /// Returns whether a `GET` operation can fail with this error. A change can fail with any.
    fn applies_to_read(&self, operation: &Operation) -> bool {
        let is_private = operation.auth != Auth::Anyone;
        let mut parameters = operation.inputs.parameters.iter();
        match self.status {
            "401" | "403" | "409" => is_private,
            "404" => is_private || parameters.any(|it| it.parameter_in == ParameterIn::Path),
            "504" => false,
            _ => true,
        }
    }
}
