//! Parameter value types, with their parsers and OpenAPI schemas.

use std::ops::{Deref, RangeInclusive};

use raftpool_ledger::command::Account;
use raftpool_ledger::series::Step;
use raftpool_ledger::settings::ADDRESS_BYTES_MAX;
use raftpool_ledger::view::{account_by_name, account_name, accounts};
use utoipa::openapi::Object;
use utoipa::openapi::schema::{ObjectBuilder, SchemaFormat, SchemaType, Type};

use super::Parameter;
use crate::foundation::dto::enums::{BlockState, IncidentKind, PayoutStage, Ranking};
use crate::foundation::dto::open_enum::ApiEnum;
use crate::foundation::dto::page::{ROWS_DEFAULT, ROWS_MAX};
use crate::foundation::input::{is_address, shorten, trimmed};
use crate::foundation::problem::Problem;

/// Maximum length of a cursor or name. Those in the ledger are far shorter.
pub(crate) const TEXT_LENGTH_MAX: usize = 256;

/// A type that a parameter's value can be parsed into.
pub(crate) trait ParamValue: Sized {
    /// Returns the OpenAPI schema.
    fn param_schema() -> Object;

    /// Parses the value. `name` is used in error messages.
    fn read(name: &str, text: &str) -> Result<Self, Problem>;
}

/// A page size.
pub(crate) type Rows = usize;

/// A pagination cursor.
pub(crate) struct Cursor(String);

/// A calendar year.
pub(crate) struct Year(pub(crate) u64);

const YEARS: RangeInclusive<u64> = 1970..=9998;

/// A miner's wallet address.
pub(crate) struct Address(String);

impl Deref for Cursor {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl Deref for Address {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl Parameter for Rows {
    fn param_schema() -> Object {
        let param_schema = number().minimum(Some(1)).maximum(Some(ROWS_MAX));
        param_schema.default(Some(ROWS_DEFAULT.into())).build()
    }

    fn read(name: &str, input: Option<&str>) -> Result<Self, Problem> {
        let limit = match input {
            None => return Ok(ROWS_DEFAULT),
            Some(text) => usize::try_from(u64::read(name, text)?).unwrap_or(usize::MAX),
        };
        if (1..=ROWS_MAX).contains(&limit) {
            return Ok(limit);
        }
        let problem = format!("invalid value {limit}: expected a number from 1 to {ROWS_MAX}");
        Err(Problem::parameter(name, problem))
    }
}

impl ParamValue for u64 {
    fn param_schema() -> Object {
        number().minimum(Some(0)).maximum(Some(usize::MAX)).build()
    }

    fn read(name: &str, text: &str) -> Result<Self, Problem> {
        let digits = !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        match text.parse() {
            Ok(number) if digits => Ok(number),
            _ => Err(Problem::parameter(
                name,
                format!(
                    "invalid value \"{}\": expected a whole number from 0 to {}",
                    shorten(text),
                    u64::MAX
                ),
            )),
        }
    }
}

impl ParamValue for Year {
    fn param_schema() -> Object {
        let (first, last) = YEARS.into_inner();
        number().minimum(Some(first)).maximum(Some(last)).build()
    }

    fn read(name: &str, text: &str) -> Result<Self, Problem> {
        let (year, (first, last)) = (u64::read(name, text)?, YEARS.into_inner());
        if YEARS.contains(&year) {
            return Ok(Self(year));
        }
        let problem = format!("invalid value {year}: expected a year from {first} to {last}");
        Err(Problem::parameter(name, problem))
    }
}

impl ParamValue for Cursor {
    fn param_schema() -> Object {
        let param_schema = text().min_length(Some(1));
        param_schema.max_length(Some(TEXT_LENGTH_MAX)).build()
    }

    fn read(name: &str, text: &str) -> Result<Self, Problem> {
        let length = text.chars().count();
        if (1..=TEXT_LENGTH_MAX).contains(&length) {
            return Ok(Self(text.to_owned()));
        }
        let problem =
            format!("invalid length {length}: expected 1 to {TEXT_LENGTH_MAX} characters");
        Err(Problem::parameter(name, problem))
    }
}

/// A name in the ledger, which may be empty.
impl ParamValue for String {
    fn param_schema() -> Object {
        text().max_length(Some(TEXT_LENGTH_MAX)).build()
    }

    fn read(name: &str, text: &str) -> Result<Self, Problem> {
        let length = text.chars().count();
        if length <= TEXT_LENGTH_MAX {
            return Ok(text.to_owned());
        }
        let problem =
            format!("invalid length {length}: expected at most {TEXT_LENGTH_MAX} characters");
        Err(Problem::parameter(name, problem))
    }
}

impl ParamValue for Address {
    fn param_schema() -> Object {
        pattern_schema("^[0-9A-Za-z:]+$", Some(ADDRESS_BYTES_MAX))
    }

    fn read(name: &str, input: &str) -> Result<Self, Problem> {
        let text = trimmed(input);
        if is_address(text) {
            return Ok(Self(text.to_owned()));
        }
        let input = shorten(text);
        let problem = format!("invalid value \"{input}\": expected a wallet address");
        Err(Problem::parameter(name, problem))
    }
}

/// A ledger account.
impl ParamValue for Account {
    fn param_schema() -> Object {
        text().enum_values(Some(accounts().map(account_name))).build()
    }

    fn read(name: &str, text: &str) -> Result<Self, Problem> {
        account_by_name(text).ok_or_else(|| {
            let problem = format!("unknown ledger account \"{}\"", shorten(text));
            Problem::parameter(name, problem)
        })
    }
}

/// A string enum that can be a parameter.
pub(crate) trait EnumParam: ApiEnum {}

impl EnumParam for BlockState {}
impl EnumParam for IncidentKind {}
impl EnumParam for PayoutStage {}
impl EnumParam for Ranking {}
impl EnumParam for Step {}

impl<T: EnumParam> ParamValue for T {
    fn param_schema() -> Object {
        text().enum_values(Some(T::all().map(T::wire_name))).build()
    }

    fn read(name: &str, text: &str) -> Result<Self, Problem> {
        let found = T::all().find(|known| known.wire_name() == text);
        found.ok_or_else(|| {
            let known: Vec<_> = T::all().map(T::wire_name).collect();
            let (known, input) = (known.join(", "), shorten(text));
            Problem::parameter(name, format!("invalid value \"{input}\": expected one of {known}"))
        })
    }
}

fn number() -> ObjectBuilder {
    ObjectBuilder::new()
        .schema_type(SchemaType::new(Type::Integer))
        // Unsigned, and may exceed the range of `int64`.
        .format(Some(SchemaFormat::Custom("uint64".into())))
}

fn text() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(SchemaType::new(Type::String))
}

/// Returns the schema of a string with a pattern and an optional maximum length.
pub(crate) fn pattern_schema(pattern: &str, length_max: Option<usize>) -> Object {
    text().pattern(Some(pattern)).max_length(length_max).build()
}

impl ParamValue for bool {
    fn param_schema() -> Object {
        ObjectBuilder::new().schema_type(Type::Boolean).build()
    }

    fn read(name: &str, text: &str) -> Result<Self, Problem> {
        text.to_ascii_lowercase().parse().map_err(|_| {
            let problem = format!("invalid value \"{}\": expected true or false", shorten(text));
            Problem::parameter(name, problem)
        })
    }
}
