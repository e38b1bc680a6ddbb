//! The bottom layer: parameters, errors, reads, proposals, CSV, and the means to declare an
//! endpoint. It knows no subject.

pub(crate) mod admin;
mod app;
pub(crate) mod choice;
pub(crate) mod client_ip;
pub(crate) mod coins;
mod common;
pub mod dto;
pub(crate) mod endpoint;
pub(crate) mod export;
pub mod input;
pub(crate) mod issuer;
pub(crate) mod json;
pub(crate) mod lines;
pub(crate) mod naming;
pub mod node;
pub(crate) mod operation;
pub(crate) mod origins;
pub(crate) mod parameters;
pub(crate) mod paths;
pub(crate) mod privacy;
mod private;
pub(crate) mod problem;
pub(crate) mod proposing;
pub(crate) mod rate_limit;
mod reading;
pub(crate) mod scan_cache;
pub(crate) mod spreadsheet;
pub(crate) mod summary;
pub(crate) mod throttle;
pub(crate) mod transport;

pub(crate) use app::App;
pub(crate) use common::{ApiResult, unknown_block, unknown_miner, unknown_path, unknown_worker};
pub(crate) use parameters::{
    Address, ByName, Cursor, EnumParam, NewestFirst, OfBlock, OfBonus, OfLogo, OfMiner,
    OfMinerPayout, OfPayout, OfReferralCode, OfSale, OfToken, OfWorker, ParamValue, PathParams,
    PathSpec, ProofParams, QueryParams, RawParams, Rows, SeriesRange, TEXT_LENGTH_MAX, Year,
    min_index, path_params, pattern_schema, query_params,
};
pub(crate) use private::{JsonBody, created, no_content, parse_body, uncached};
pub(crate) use problem::Problem;
pub use reading::At;
pub(crate) use reading::{
    ARCHIVE_ROWS_MAX, DOWNLOAD_ARCHIVE_ROWS_MAX, Reader, entity_tag, read_at,
};
