//! The description of a public endpoint in the OpenAPI document: its authentication, its inputs and
//! its successful response.

use axum::Json;
use axum::body::Bytes;
use axum::extract::rejection::{BytesRejection, JsonRejection};
use axum::extract::{Request, State};
use axum::handler::Handler;
use axum::http::request::Parts;
use axum::http::{HeaderMap, StatusCode};
use utoipa::__dev::ComposeSchema;
use utoipa::openapi::path::Parameter;
use utoipa::openapi::{RefOr, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::dto::{Page, PageBack};
use super::endpoint::{SchemaFn, Schemas, register, schema_ref};
use super::parameters::{PathParams, PathSpec, QueryParams, QuerySpec};
use super::private::Object;
use super::reading::At;
use super::transport::Transport;

pub(crate) const JSON: &str = "application/json";

pub(crate) struct Operation {
    /// The Rust path of the handler.
    pub(crate) handler: &'static str,
    pub(crate) tag: &'static str,
    /// The lines of the row's doc comment.
    pub(crate) doc: &'static [&'static str],
    pub(crate) auth: Auth,
    pub(crate) inputs: Inputs,
    pub(crate) success: Success,
}

/// The credential that an endpoint requires. This only documents it: the handler must enforce it,
/// through `Caller` or `owner_of`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Auth {
    Anyone,
    /// An owner session of the address, or the session cookie of the account that owns it.
    Owner,
    /// An account's API token, read-only link or session cookie.
    Account,
    /// An account's session cookie.
    Cookie,
}

/// The parameters and the request body that a handler accepts.
#[derive(Default)]
pub(crate) struct Inputs {
    pub(crate) parameters: Vec<Parameter>,
    pub(crate) body: Option<SchemaFn>,
}

impl Inputs {
    /// Collects the inputs from the types of a handler's arguments.
    pub(crate) fn of<T: Extractor, S>(_handler: impl Handler<T, S>) -> Self {
        let mut inputs = Self::default();
        T::describe(&mut inputs);
        inputs
    }
}

/// A type that a public handler can take as an argument.
pub(crate) trait Extractor {
    /// Adds the parameters or the body that the extractor reads.
    fn describe(_inputs: &mut Inputs) {}
}

impl<T: PathSpec> Extractor for PathParams<T> {
    fn describe(inputs: &mut Inputs) {
        inputs.parameters.extend(T::document());
    }
}

impl<T: QuerySpec> Extractor for QueryParams<T> {
    fn describe(inputs: &mut Inputs) {
        inputs.parameters.extend(T::document());
    }
}

impl<T: ToSchema> Extractor for Result<Json<Object<T>>, JsonRejection> {
    fn describe(inputs: &mut Inputs) {
        inputs.body = Some(schema_ref::<T>);
    }
}

impl<S> Extractor for State<S> {}
impl Extractor for HeaderMap {}
impl Extractor for Parts {}
impl Extractor for Request {}
impl Extractor for Result<Bytes, BytesRejection> {}
impl Extractor for Transport {}

/// axum identifies a handler by a tuple of a marker type and the types of its arguments.
macro_rules! impl_extractor_for_arguments {
    ($($argument:ident),+) => {
        impl<Marker, $($argument: Extractor),+> Extractor for (Marker, $($argument),+) {
            fn describe(inputs: &mut Inputs) {
                $($argument::describe(inputs);)+
            }
        }
    };
}

impl_extractor_for_arguments!(A);
impl_extractor_for_arguments!(A, B);
impl_extractor_for_arguments!(A, B, C);
impl_extractor_for_arguments!(A, B, C, D);
impl_extractor_for_arguments!(A, B, C, D, E);
impl_extractor_for_arguments!(A, B, C, D, E, F);

/// The response to a successful request.
pub(crate) struct Success {
    pub(crate) status: StatusCode,
    pub(crate) description: &'static str,
    /// The media type and schema of the body.
    pub(crate) content: Option<(&'static str, SchemaFn)>,
    /// Whether the body was read from the ledger.
    pub(crate) has_log_index: bool,
}

impl Success {
    /// Replaces the default description.
    pub(crate) fn described(self, description: &'static str) -> Self {
        Self { description, ..self }
    }
}

/// An `At<T>`.
pub(crate) fn indexed<T: ToSchema>() -> Success {
    ledger_data(|schemas| {
        schema_ref::<T>(schemas);
        register_indexed(schemas, &T::name(), T::schema())
    })
}

/// An `At<Page<T>>`.
pub(crate) fn page<T: ToSchema>() -> Success {
    ledger_data(register_page::<Page<T>, T>)
}

/// An `At<PageBack<T>>`.
pub(crate) fn page_back<T: ToSchema>() -> Success {
    ledger_data(register_page::<PageBack<T>, T>)
}

/// A CSV file that is read from the ledger.
pub(crate) fn csv() -> Success {
    let description = "Data as of the log index in the `x-raftpool-index` header";
    Success { has_log_index: true, ..media("text/csv", description) }
}

/// A `T` without a log index.
pub(crate) fn json<T: ToSchema>(description: &'static str) -> Success {
    Success { content: Some((JSON, schema_ref::<T>)), ..empty(StatusCode::OK, description) }
}

/// A `T` with status 201.
pub(crate) fn created<T: ToSchema>(description: &'static str) -> Success {
    Success { status: StatusCode::CREATED, ..json::<T>(description) }
}

/// A body that is not JSON.
pub(crate) fn media(media_type: &'static str, description: &'static str) -> Success {
    let schema: SchemaFn = |_| String::schema();
    Success { content: Some((media_type, schema)), ..empty(StatusCode::OK, description) }
}

pub(crate) fn no_content(description: &'static str) -> Success {
    empty(StatusCode::NO_CONTENT, description)
}

pub(crate) fn empty(status: StatusCode, description: &'static str) -> Success {
    Success { status, description, content: None, has_log_index: false }
}

fn ledger_data(schema: SchemaFn) -> Success {
    let description = "Data as of the returned log index";
    Success {
        content: Some((JSON, schema)),
        has_log_index: true,
        ..empty(StatusCode::OK, description)
    }
}

fn register_page<P: ToSchema + ComposeSchema, T: ToSchema>(schemas: &mut Schemas) -> RefOr<Schema> {
    schema_ref::<T>(schemas);
    let name = format!("{}_{}", P::name(), T::name());
    register_indexed(schemas, &name, P::compose(vec![T::schema()]))
}

/// Registers `At_{name}`, the schema of a value with its log index.
///
/// utoipa's own macros fill in a generic type with `ComposeSchema` too. It is hidden from utoipa's
/// documentation, but the test of the committed document detects any change.
fn register_indexed(schemas: &mut Schemas, name: &str, value: RefOr<Schema>) -> RefOr<Schema> {
    // The type argument is irrelevant, because `value` replaces its schema.
    register(schemas, format!("At_{name}"), At::<String>::compose(vec![value]))
}
