//! Query parameter parsing. Unknown and duplicate parameters are rejected with an explanation.
//!
//! An endpoint's parameters are declared once, as a type next to its handler ([`query_params`]) or,
//! if several endpoints use them, in [`shared`]. The accepted names, their validation and their
//! OpenAPI descriptions all derive from that declaration.

mod kinds;
pub(crate) mod path_params;
pub(crate) mod shared;

use axum::extract::{FromRequestParts, Query};
use axum::http::Uri;
use axum::http::request::Parts;
use utoipa::openapi::path::{Parameter as Described, ParameterBuilder, ParameterIn};
use utoipa::openapi::{Object, Required};

use super::input::shorten;
use super::problem::Problem;

pub(crate) use kinds::{
    Address, Cursor, EnumParam, ParamValue, Rows, TEXT_LENGTH_MAX, Year, pattern_schema,
};
pub(crate) use path_params::{
    OfBlock, OfBonus, OfLogo, OfMiner, OfMinerPayout, OfPayout, OfReferralCode, OfSale, OfToken,
    OfWorker, PathParams, PathSpec, path_params,
};
pub(crate) use shared::{ByName, NewestFirst, ProofParams, SeriesRange};

/// Extractor for a request's query parameters.
pub(crate) struct QueryParams<T = ()> {
    /// The minimum log index of the response.
    pub(crate) min_index: Option<u64>,
    /// The endpoint's own parameters.
    pub(crate) params: T,
}

/// The set of query parameters that an endpoint accepts.
pub(crate) trait QuerySpec: Sized {
    fn names() -> Vec<&'static str>;

    fn read(raw: &RawParams) -> Result<Self, Problem>;

    /// Returns the OpenAPI descriptions of the parameters.
    fn document() -> Vec<Described>;
}

/// A query parameter that may be absent.
pub(crate) trait Parameter: Sized {
    /// Returns the parameter's OpenAPI schema.
    fn param_schema() -> Object;

    /// Parses the value of the parameter `name`, or handles its absence.
    fn read(name: &str, raw: Option<&str>) -> Result<Self, Problem>;
}

impl<T: ParamValue> Parameter for Option<T> {
    fn param_schema() -> Object {
        T::param_schema()
    }

    fn read(name: &str, raw: Option<&str>) -> Result<Self, Problem> {
        raw.map(|text| T::read(name, text)).transpose()
    }
}

/// Declares an endpoint's query parameters as a struct with one field per parameter, optionally
/// followed by a group shared with other endpoints.
macro_rules! query_params {
    (
        $(#[doc = $doc:literal])+
        $name:ident {
            $($(#[doc = $about:literal])+ $field:ident: $kind:ty,)*
            $(..$group:ident: $shared:ty)?
        }
    ) => {
        $(#[doc = $doc])+
        pub(crate) struct $name {
            $($(#[doc = $about])+ pub(crate) $field: $kind,)*
            $(pub(crate) $group: $shared,)?
        }

        impl $crate::foundation::parameters::QuerySpec for $name {
            fn names() -> Vec<&'static str> {
                let own = vec![$(stringify!($field)),*];
                [own, $(<$shared as $crate::foundation::parameters::QuerySpec>::names())?].concat()
            }

            fn read(
                params: &$crate::foundation::parameters::RawParams,
            ) -> Result<Self, $crate::foundation::problem::Problem> {
                Ok(Self {
                    $($field: params.read(stringify!($field))?,)*
                    $($group: <$shared as $crate::foundation::parameters::QuerySpec>::read(params)?,)?
                })
            }

            fn document() -> Vec<utoipa::openapi::path::Parameter> {
                let own = vec![$($crate::foundation::parameters::describe_param(
                    stringify!($field),
                    utoipa::openapi::path::ParameterIn::Query,
                    concat!($($about),+),
                    <$kind as $crate::foundation::parameters::Parameter>::param_schema(),
                )),*];
                [own, $(<$shared as $crate::foundation::parameters::QuerySpec>::document())?].concat()
            }
        }
    };
}

pub(crate) use query_params;

impl QuerySpec for () {
    fn names() -> Vec<&'static str> {
        Vec::new()
    }

    fn read(_: &RawParams) -> Result<Self, Problem> {
        Ok(())
    }

    fn document() -> Vec<Described> {
        Vec::new()
    }
}

impl<T: QuerySpec> QueryParams<T> {
    /// Parses the query string of `uri`.
    pub(crate) fn parse(uri: &Uri) -> Result<Self, Problem> {
        let raw = RawParams::parse(uri, &T::names())?;
        Ok(Self { min_index: raw.read(MIN_INDEX)?, params: T::read(&raw)? })
    }
}

impl<S: Sync, T: QuerySpec> FromRequestParts<S> for QueryParams<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Self::parse(&parts.uri)
    }
}

/// Accepted by every endpoint.
const MIN_INDEX: &str = "min_index";

/// Returns the OpenAPI description of `min_index`.
pub(crate) fn min_index() -> Described {
    let description = "Minimum log index of the response. The node waits briefly to reach this index, \
                 and returns 503 `index_not_reached` if it does not.";
    describe_param(MIN_INDEX, ParameterIn::Query, description, u64::param_schema())
}

/// Builds a parameter's OpenAPI description.
pub(crate) fn describe_param(
    name: &str,
    location: ParameterIn,
    description: &str,
    param_schema: Object,
) -> Described {
    let required = match location {
        ParameterIn::Path => Required::True,
        _ => Required::False,
    };
    ParameterBuilder::new()
        .name(name)
        .parameter_in(location)
        .required(required)
        .description(Some(description.trim()))
        .schema(Some(param_schema))
        .build()
}

/// The unparsed query parameters of a request.
#[derive(Debug)]
pub(crate) struct RawParams {
    pairs: Vec<(String, String)>,
}

impl RawParams {
    /// Splits the query string of `uri`, accepting `min_index` and the `known` names.
    pub(crate) fn parse(uri: &Uri, known: &[&str]) -> Result<Self, Problem> {
        let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(uri).map_err(|_| {
            Problem::parameter("", "invalid query string: expected name=value&name=value")
        })?;
        let is_known = |name: &str| name == MIN_INDEX || known.contains(&name);
        for (location, (name, _)) in pairs.iter().enumerate() {
            if !is_known(name) {
                let known: String = known.iter().map(|name| format!("{name}, ")).collect();
                return Err(Problem::parameter(
                    &shorten(name),
                    format!("unknown parameter; this endpoint accepts {known}{MIN_INDEX}"),
                ));
            }
            if pairs[..location].iter().any(|(earlier, _)| earlier == name) {
                return Err(Problem::parameter(name, "duplicate parameter; specify it only once"));
            }
        }
        let parameters = Self { pairs };
        // Validate it even on endpoints that ignore it.
        parameters.read::<Option<u64>>(MIN_INDEX)?;
        Ok(parameters)
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.value_of(name).is_some()
    }

    /// Parses the parameter `name`.
    pub(crate) fn read<T: Parameter>(&self, name: &str) -> Result<T, Problem> {
        T::read(name, self.value_of(name))
    }

    fn value_of(&self, name: &str) -> Option<&str> {
        self.pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::shared::NewestFirst;
    use super::*;
    use crate::foundation::dto::page::ROWS_DEFAULT;

    fn parse(query: &str) -> Result<NewestFirst, Problem> {
        let uri = format!("/x?{query}").parse().unwrap();
        QueryParams::parse(&uri).map(|query| query.params)
    }

    #[test]
    fn numbers_are_plain_digits() {
        assert_eq!(parse("before=12").unwrap().before, Some(12));
        assert_eq!(parse("").unwrap().before, None);
        for invalid in ["", "-1", "%2B1", "1.0", "0x1", "18446744073709551616", "1%20"] {
            assert!(parse(&format!("before={invalid}")).is_err(), "{invalid}");
        }
    }

    #[test]
    fn limit_is_bounded_and_has_a_default() {
        assert_eq!(parse("").unwrap().limit, ROWS_DEFAULT);
        assert_eq!(parse("limit=1").unwrap().limit, 1);
        assert_eq!(parse("limit=100").unwrap().limit, 100);
        for invalid in ["0", "101", "18446744073709551615"] {
            assert!(parse(&format!("limit={invalid}")).is_err(), "{invalid}");
        }
    }

    #[test]
    fn unknown_and_duplicate_params_are_rejected() {
        assert!(parse("befor=1").is_err());
        assert!(parse("before=1&before=2").is_err());
        assert!(parse("min_index=1&before=1&limit=2").is_ok());
    }
}
