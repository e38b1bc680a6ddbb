//! Parsers and OpenAPI descriptions for path parameters, such as a miner, worker, block, payout,
//! bonus or token.

use axum::extract::{FromRequestParts, Path};
use axum::http::request::Parts;
use raftpool_ledger::tokens::TOKEN_ID_BYTES;
use serde::de::DeserializeOwned;
use utoipa::openapi::path::Parameter;

use super::kinds::{Address, ParamValue, pattern_schema};
use crate::foundation::dto::number::parse_hash;
use crate::foundation::input::{is_address, shorten, trimmed};
use crate::foundation::problem::{self, Problem};

/// Maximum length of a worker name in a path. Names in the ledger are shorter.
const NAME_LENGTH_MAX: usize = 256;

/// Extractor for a request's path parameters.
pub(crate) struct PathParams<T: PathSpec>(pub(crate) T::Value);

/// The path parameters of an endpoint.
pub(crate) trait PathSpec {
    /// The unparsed path segments.
    type Raw: DeserializeOwned + Send;
    /// The parsed value.
    type Value;

    fn read(text: Self::Raw) -> Result<Self::Value, Problem>;

    /// Returns the OpenAPI descriptions of the parameters.
    fn document() -> Vec<Parameter>;
}

impl<S: Send + Sync, T: PathSpec> FromRequestParts<S> for PathParams<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let path = Path::<T::Raw>::from_request_parts(parts, state).await;
        let Path(text) =
            path.map_err(|_| Problem::new(problem::BAD_PATH, "invalid path: expected UTF-8"))?;
        T::read(text).map(Self)
    }
}

/// Declares path parameters, with each segment's name, schema and OpenAPI description.
macro_rules! path_params {
    ($(
        $(#[doc = $doc:literal])+
        $name:ident: $text:ty as $value:ty = $read:path {
            $($(#[doc = $about:literal])+ $part:ident: $form:expr,)+
        }
    )+) => {$(
        $(#[doc = $doc])+
        pub(crate) enum $name {}

        impl $crate::foundation::parameters::path_params::PathSpec for $name {
            type Raw = $text;
            type Value = $value;

            fn read(text: $text) -> Result<$value, $crate::foundation::problem::Problem> {
                $read(text)
            }

            fn document() -> Vec<utoipa::openapi::path::Parameter> {
                vec![$($crate::foundation::parameters::describe_param(
                    stringify!($part),
                    utoipa::openapi::path::ParameterIn::Path,
                    concat!($($about),+),
                    $form,
                )),+]
            }
        }
    )+};
}

pub(crate) use path_params;

path_params! {
    /// One miner.
    OfMiner: String as String = address {
        /// The miner's address.
        address: Address::param_schema(),
    }
    /// One of a miner's workers.
    OfWorker: (String, String) as (String, String) = worker {
        /// The miner's address.
        address: Address::param_schema(),
        /// The worker's name.
        worker: String::param_schema(),
    }
    /// One block.
    OfBlock: String as [u8; 32] = hash {
        /// The block's hash.
        hash: pattern_schema("^[0-9A-Fa-f]{64}$", None),
    }
    /// The pool's logo.
    OfLogo: String as [u8; 32] = hash {
        /// The image's hash, as in `logo_path`.
        hash: pattern_schema("^[0-9A-Fa-f]{64}$", None),
    }
    /// One payout.
    OfPayout: String as u64 = payout {
        /// Payout ID.
        id: u64::param_schema(),
    }
    /// One payout to one miner.
    OfMinerPayout: (String, String) as (String, u64) = miner_payout {
        /// The miner's address.
        address: Address::param_schema(),
        /// Payout ID.
        id: u64::param_schema(),
    }
    /// One sale.
    OfSale: String as u64 = sale {
        /// Sale ID.
        id: u64::param_schema(),
    }
    /// One bonus.
    OfBonus: String as u64 = day {
        /// Last day of the bonus period, in days since the Unix epoch.
        day: u64::param_schema(),
    }
    /// One referral code.
    OfReferralCode: String as String = referral_code {
        /// The referral code.
        code: pattern_schema("^[0-9A-Za-z]{8,16}$", None),
    }
    /// One of a miner's tokens.
    OfToken: (String, String) as (String, Vec<u8>) = token {
        /// The miner's address.
        address: Address::param_schema(),
        /// Token ID: 16 hex digits.
        id: pattern_schema("^[0-9A-Fa-f]{16}$", None),
    }
}

fn address(text: String) -> Result<String, Problem> {
    let text = trimmed(&text);
    if is_address(text) {
        return Ok(text.to_owned());
    }
    let detail = format!(
        "invalid address \"{}\": expected letters, digits and at most one colon",
        shorten(text)
    );
    Err(Problem::new(problem::BAD_PATH, detail))
}

fn worker((miner, worker): (String, String)) -> Result<(String, String), Problem> {
    let miner = address(miner)?;
    if worker.chars().count() <= NAME_LENGTH_MAX {
        return Ok((miner, worker));
    }
    let detail = format!("invalid worker name: expected at most {NAME_LENGTH_MAX} characters");
    Err(Problem::new(problem::BAD_PATH, detail))
}

fn hash(text: String) -> Result<[u8; 32], Problem> {
    parse_hash(&text).ok_or_else(|| {
        let input = shorten(&text);
        Problem::new(problem::BAD_PATH, format!("invalid hash \"{input}\": expected 64 hex digits"))
    })
}

fn payout(text: String) -> Result<u64, Problem> {
    number("payout ID", &text)
}

fn miner_payout((miner, id): (String, String)) -> Result<(String, u64), Problem> {
    Ok((address(miner)?, payout(id)?))
}

fn sale(text: String) -> Result<u64, Problem> {
    number("sale ID", &text)
}

fn day(text: String) -> Result<u64, Problem> {
    number("day (counted from 1970)", &text)
}

fn referral_code(text: String) -> Result<String, Problem> {
    let code = trimmed(&text).to_ascii_lowercase();
    if (8..=16).contains(&code.len()) && code.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return Ok(code);
    }
    let detail = format!(
        "invalid referral code \"{}\": expected 8 to 16 letters and digits",
        shorten(&text)
    );
    Err(Problem::new(problem::BAD_PATH, detail))
}

fn number(what: &str, text: &str) -> Result<u64, Problem> {
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit());
    text.parse().ok().filter(|_| is_number).ok_or_else(|| {
        let input = shorten(text);
        Problem::new(problem::BAD_PATH, format!("invalid {what} \"{input}\": expected a number"))
    })
}

fn token((miner, id): (String, String)) -> Result<(String, Vec<u8>), Problem> {
    let miner = address(miner)?;
    let mut token_id = vec![0; TOKEN_ID_BYTES];
    hex::decode_to_slice(&id, &mut token_id).map_err(|_| {
        let detail = format!("invalid token ID \"{}\": expected 16 hex digits", shorten(&id));
        Problem::new(problem::BAD_PATH, detail)
    })?;
    Ok((miner, token_id))
}
