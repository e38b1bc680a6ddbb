//! The OpenAPI document of the public API, generated from the handlers and their response types.
//!
//! Items common to all paths are added here rather than at each handler, as `guard.rs` does for
//! responses: the `min_index` parameter, the error responses and the log index header. The document
//! is the same on every node and for every configuration.

pub(crate) mod normalize;

use std::sync::LazyLock;

use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use utoipa::openapi::header::HeaderBuilder;
use utoipa::openapi::path::{Operation, ParameterIn};
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::schema::{ObjectBuilder, Schema, SchemaType, Type};
use utoipa::openapi::security::{ApiKey, ApiKeyValue, HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::openapi::{
    Content, Info, InfoBuilder, LicenseBuilder, OpenApi, Ref, RefOr, Response as Described,
};
use utoipa::{PartialSchema, ToSchema};

use super::parameters::min_index;
use super::problem::{INDEX_HEADER, ProblemBody, ProblemCode};
use super::reading::At;
use super::routes;
use crate::blocks::types::MinerShare;
use crate::dto::enums::{ProblemReasonName, ResetReasonName};
use crate::incentives::types::BonusShare;
use crate::ledger::types::ProofPart;
use crate::pool::types::Pool;

pub(crate) const PATH: &str = "/api/v1/openapi.json";

/// Media type of error responses.
const PROBLEM_TYPE: &str = "application/problem+json";

const DESCRIPTION: &str = "\
The pool's public API. Every node serves the same data.

Each response from the ledger is a single consistent read. It reports the log index at which it \
was read in the `index` field and the `x-raftpool-index` header. When you switch to another node, \
pass that number as `min_index` to guarantee that you never see an older state.

Coins: `/api/v1/coins` lists the pool's coins. The paths in this document refer to the default \
coin. For another coin, insert `/coins/{name}` after `/api/v1`, as in `/api/v1/coins/monero/pool`; \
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
    // The document is built from constants, so serialization cannot fail without failing the tests.
    let mut document = serde_json::to_value(document()).unwrap_or_default();
    normalize::normalize(&mut document);
    format!("{document:#}\n")
});

/// Returns the document as sorted, indented JSON. The output is deterministic for a given build.
pub fn openapi_json() -> &'static str {
    &TEXT
}

/// `GET /api/v1/openapi.json`
pub(crate) async fn show() -> Response {
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static("application/json")),
        (header::CACHE_CONTROL, HeaderValue::from_static("no-cache")),
    ];
    (headers, openapi_json()).into_response()
}

fn document() -> OpenApi {
    let mut document = routes::resources().into_openapi();
    document.info = info();
    let components = document.components.get_or_insert_default();
    components.schemas.extend(unreferenced_schemas());
    for error_response in ERROR_RESPONSES {
        let described = error_response.describe();
        components.responses.insert(error_response.name.into(), RefOr::T(described));
    }
    components.add_security_schemes_from_iter(security_schemes());
    for item in document.paths.paths.values_mut() {
        if let Some(operation) = &mut item.get {
            complete_read(operation);
        }
        let changes = [&mut item.post, &mut item.put, &mut item.patch, &mut item.delete];
        for operation in changes.into_iter().flatten() {
            complete_change(operation);
        }
    }
    document
}

/// Returns the schemas that no response references directly: problems, rows of flattened pages, and
/// event payloads.
fn unreferenced_schemas() -> Vec<(String, RefOr<Schema>)> {
    macro_rules! named {
        ($($kind:ty),*) => {
            vec![$((<$kind>::name().into_owned(), <$kind>::schema())),*]
        };
    }
    let mut schemas = named![
        ProblemBody,
        ProblemCode,
        ProblemReasonName,
        MinerShare,
        ProofPart,
        BonusShare,
        crate::events::types::Hello,
        crate::events::types::Reset,
        ResetReasonName,
        crate::events::types::Ping,
        crate::events::types::BlockChanges,
        crate::events::types::BlockChange,
        crate::events::types::PayoutChanges,
        crate::events::types::PayoutChange,
        crate::events::types::MinerNews
    ];
    schemas.push(("At_Pool".into(), At::<Pool>::schema()));
    schemas
}

fn security_schemes() -> [(&'static str, SecurityScheme); 3] {
    let bearer = |description| {
        let scheme = HttpBuilder::new().scheme(HttpAuthScheme::Bearer);
        SecurityScheme::Http(scheme.description(Some(description)).build())
    };
    let session = "A session token returned by `POST …/session`. The session cookie of the account \
                   that owns the address is also accepted.";
    let account = "An account's API token or read-only link secret. The account's session cookie \
                   is also accepted.";
    let cookie = "The session cookie set at login. It is named `raftpool` over plain HTTP on \
                  loopback. Requests that make changes also require `Sec-Fetch-Site: same-origin`, \
                  which browsers send automatically.";
    let cookie = ApiKey::Cookie(ApiKeyValue::with_description("__Host-raftpool", cookie));
    [
        ("session", bearer(session)),
        ("account", bearer(account)),
        ("cookie", SecurityScheme::ApiKey(cookie)),
    ]
}

fn info() -> Info {
    let license = LicenseBuilder::new().name("MIT").identifier(Some("MIT"));
    InfoBuilder::new()
        .title("Raftpool")
        .version(env!("CARGO_PKG_VERSION"))
        .description(Some(DESCRIPTION))
        .license(Some(license.build()))
        .build()
}

/// Adds the parameter, header and error responses common to all `GET` operations.
fn complete_read(operation: &mut Operation) {
    let parameters = operation.parameters.get_or_insert_default();
    let has_path_parameter =
        parameters.iter().any(|parameter| parameter.parameter_in == ParameterIn::Path);
    parameters.push(min_index());
    let responses = &mut operation.responses.responses;
    if let Some(RefOr::T(response)) = responses.get_mut("200")
        && has_log_index(response)
    {
        let index = HeaderBuilder::new()
            .description(Some("Log index at which the response was read."))
            .schema(ObjectBuilder::new().schema_type(SchemaType::new(Type::Integer)));
        response.headers.insert(INDEX_HEADER.as_str().into(), index.build());
    }
    let is_private = operation.security.is_some();
    for error_response in ERROR_RESPONSES {
        let applies = match error_response.status {
            "401" | "403" | "409" => is_private,
            "404" => has_path_parameter || is_private,
            "504" => false,
            _ => true,
        };
        if applies {
            let reference = Ref::from_response_name(error_response.name);
            responses.insert(error_response.status.into(), RefOr::Ref(reference));
        }
    }
}

/// Adds the error responses common to all mutating operations.
fn complete_change(operation: &mut Operation) {
    let responses = &mut operation.responses.responses;
    for error_response in ERROR_RESPONSES {
        let reference = Ref::from_response_name(error_response.name);
        responses.insert(error_response.status.into(), RefOr::Ref(reference));
    }
}

/// Returns whether a response is read from the ledger and therefore has a log index.
fn has_log_index(response: &Described) -> bool {
    response.content.iter().any(|(kind, content)| {
        let is_read = |schema: &RefOr<Schema>| match schema {
            RefOr::Ref(reference) => reference.ref_location.contains("/At_"),
            RefOr::T(_) => false,
        };
        kind == "text/csv" || content.schema.as_ref().is_some_and(is_read)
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
                      requirement: `forbidden`, `step_up_required`, `cross_site` or \
                      `tls_required`.",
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
        description: "The ledger rejected the change for the reason given in `detail` (`refused`), \
                      or accounts are unavailable until an upgrade is finalized \
                      (`not_finalized`).",
    },
    ErrorResponse {
        status: "429",
        name: "TooManyRequests",
        description: "The client's IP address exceeded the rate limit (`too_many_requests`) or has \
                      too many open streams (`too_many_streams`). Retry after `Retry-After` \
                      seconds. The `RateLimit` and `RateLimit-Policy` headers of every response \
                      report the remaining quota and the limit.",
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
    fn describe(&self) -> Described {
        let schema = Ref::from_schema_name(ProblemBody::name());
        ResponseBuilder::new()
            .description(self.description)
            .content(PROBLEM_TYPE, Content::new(Some(schema)))
            .build()
    }
}
