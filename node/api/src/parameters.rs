//! Query parameter parsing. Unknown and duplicate parameters are rejected with an explanation.
//!
//! An endpoint's parameters are declared once, as a type next to its handler ([`query_params`]) or,
//! if several endpoints use them, in [`shared`]. The accepted names, their validation and their
//! OpenAPI descriptions all derive from that declaration.

mod kinds;
pub(crate) mod places;
pub(crate) mod shared;

use axum::extract::{FromRequestParts, Query};
use axum::http::Uri;
use axum::http::request::Parts;
use utoipa::openapi::path::{Parameter as Described, ParameterBuilder, ParameterIn};
use utoipa::openapi::{Object, Required};

use crate::problem::Problem;
use crate::typed::shorten;

pub(crate) use kinds::{Address, Cursor, Kind, Rows, TEXT_LENGTH_MAX, Year, text_like};

/// Extractor for a request's query parameters.
pub(crate) struct Asked<T = ()> {
    /// The minimum log index of the response.
    pub(crate) min_index: Option<u64>,
    /// The endpoint's own parameters.
    pub(crate) by: T,
}

/// The set of query parameters that an endpoint accepts.
pub(crate) trait Takes: Sized {
    fn names() -> Vec<&'static str>;

    fn read(given: &Parameters) -> Result<Self, Problem>;

    /// Returns the OpenAPI descriptions of the parameters.
    fn document() -> Vec<Described>;
}

/// A query parameter that may be absent.
pub(crate) trait Parameter: Sized {
    /// Returns the parameter's OpenAPI schema.
    fn form() -> Object;

    /// Parses the value of the parameter `name`, or handles its absence.
    fn read(name: &str, given: Option<&str>) -> Result<Self, Problem>;
}

impl<T: Kind> Parameter for Option<T> {
    fn form() -> Object {
        T::form()
    }

    fn read(name: &str, given: Option<&str>) -> Result<Self, Problem> {
        given.map(|text| T::read(name, text)).transpose()
    }
}

/// Declares an endpoint's query parameters as a struct with one field per parameter, optionally
/// followed by a group shared with other endpoints.
macro_rules! takes {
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

        impl $crate::parameters::Takes for $name {
            fn names() -> Vec<&'static str> {
                let own = vec![$(stringify!($field)),*];
                [own, $(<$shared as $crate::parameters::Takes>::names())?].concat()
            }

            fn read(
                given: &$crate::parameters::Parameters,
            ) -> Result<Self, $crate::problem::Problem> {
                Ok(Self {
                    $($field: given.read(stringify!($field))?,)*
                    $($group: <$shared as $crate::parameters::Takes>::read(given)?,)?
                })
            }

            fn document() -> Vec<utoipa::openapi::path::Parameter> {
                let own = vec![$($crate::parameters::described(
                    stringify!($field),
                    utoipa::openapi::path::ParameterIn::Query,
                    concat!($($about),+),
                    <$kind as $crate::parameters::Parameter>::form(),
                )),*];
                [own, $(<$shared as $crate::parameters::Takes>::document())?].concat()
            }
        }

        impl utoipa::IntoParams for $name {
            fn into_params(
                _: impl Fn() -> Option<utoipa::openapi::path::ParameterIn>,
            ) -> Vec<utoipa::openapi::path::Parameter> {
                <Self as $crate::parameters::Takes>::document()
            }
        }
    };
}

pub(crate) use takes;

impl Takes for () {
    fn names() -> Vec<&'static str> {
        Vec::new()
    }

    fn read(_: &Parameters) -> Result<Self, Problem> {
        Ok(())
    }

    fn document() -> Vec<Described> {
        Vec::new()
    }
}

impl<T: Takes> Asked<T> {
    /// Parses the query string of `uri`.
    pub(crate) fn of(uri: &Uri) -> Result<Self, Problem> {
        let given = Parameters::of(uri, &T::names())?;
        Ok(Self { min_index: given.read(MIN_INDEX)?, by: T::read(&given)? })
    }
}

impl<S: Sync, T: Takes> FromRequestParts<S> for Asked<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Self::of(&parts.uri)
    }
}

/// Accepted by every endpoint.
const MIN_INDEX: &str = "min_index";

/// Returns the OpenAPI description of `min_index`.
pub(crate) fn min_index() -> Described {
    let about = "Minimum log index of the response. The node waits briefly to reach this index, \
                 and returns 503 `index_not_reached` if it does not.";
    described(MIN_INDEX, ParameterIn::Query, about, u64::form())
}

/// Builds a parameter's OpenAPI description.
pub(crate) fn described(name: &str, place: ParameterIn, about: &str, form: Object) -> Described {
    let required = match place {
        ParameterIn::Path => Required::True,
        _ => Required::False,
    };
    ParameterBuilder::new()
        .name(name)
        .parameter_in(place)
        .required(required)
        .description(Some(about.trim()))
        .schema(Some(form))
        .build()
}

/// The unparsed query parameters of a request.
#[derive(Debug)]
pub(crate) struct Parameters {
    pairs: Vec<(String, String)>,
}

impl Parameters {
    /// Splits the query string of `uri`, accepting `min_index` and the `known` names.
    pub(crate) fn of(uri: &Uri, known: &[&str]) -> Result<Self, Problem> {
        let Query(pairs) = Query::<Vec<(String, String)>>::try_from_uri(uri).map_err(|_| {
            Problem::parameter("", "invalid query string: expected name=value&name=value")
        })?;
        let is_known = |name: &str| name == MIN_INDEX || known.contains(&name);
        for (place, (name, _)) in pairs.iter().enumerate() {
            if !is_known(name) {
                let known: String = known.iter().map(|name| format!("{name}, ")).collect();
                return Err(Problem::parameter(
                    &shorten(name),
                    format!("unknown parameter; this endpoint accepts {known}{MIN_INDEX}"),
                ));
            }
            if pairs[..place].iter().any(|(earlier, _)| earlier == name) {
                return Err(Problem::parameter(name, "duplicate parameter; specify it only once"));
            }
        }
        let parameters = Self { pairs };
        // Validate it even on endpoints that ignore it.
        parameters.read::<Option<u64>>(MIN_INDEX)?;
        Ok(parameters)
    }

    pub(crate) fn has(&self, name: &str) -> bool {
        self.text_of(name).is_some()
    }

    /// Parses the parameter `name`.
    pub(crate) fn read<T: Parameter>(&self, name: &str) -> Result<T, Problem> {
        T::read(name, self.text_of(name))
    }

    fn text_of(&self, name: &str) -> Option<&str> {
        self.pairs.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::shared::BackInTime;
    use super::*;
    use crate::dto::page::ROWS_DEFAULT;

    fn of(query: &str) -> Result<BackInTime, Problem> {
        let uri = format!("/x?{query}").parse().unwrap();
        Asked::of(&uri).map(|asked| asked.by)
    }

    #[test]
    fn numbers_are_plain_digits() {
        assert_eq!(of("before=12").unwrap().before, Some(12));
        assert_eq!(of("").unwrap().before, None);
        for wrong in ["", "-1", "%2B1", "1.0", "0x1", "18446744073709551616", "1%20"] {
            assert!(of(&format!("before={wrong}")).is_err(), "{wrong}");
        }
    }

    #[test]
    fn limits_have_bounds_and_a_default() {
        assert_eq!(of("").unwrap().limit, ROWS_DEFAULT);
        assert_eq!(of("limit=1").unwrap().limit, 1);
        assert_eq!(of("limit=100").unwrap().limit, 100);
        for wrong in ["0", "101", "18446744073709551615"] {
            assert!(of(&format!("limit={wrong}")).is_err(), "{wrong}");
        }
    }

    #[test]
    fn unknown_and_repeated_names_are_refused() {
        assert!(of("befor=1").is_err());
        assert!(of("before=1&before=2").is_err());
        assert!(of("min_index=1&before=1&limit=2").is_ok());
    }
}
