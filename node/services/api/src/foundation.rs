//! The bottom layer: parameters, errors, reads, proposals, CSV, and the means to declare an
//! endpoint. It knows no subject.

pub(crate) mod admin;
pub(crate) mod app;
pub(crate) mod choice;
pub(crate) mod client_ip;
pub(crate) mod coins;
pub(crate) mod common;
pub mod dto;
pub(crate) mod endpoint;
pub(crate) mod export;
pub mod input;
pub(crate) mod issuer;
pub(crate) mod json;
pub(crate) mod naming;
pub mod node;
pub(crate) mod operation;
pub(crate) mod origins;
pub(crate) mod parameters;
pub(crate) mod paths;
pub(crate) mod privacy;
pub(crate) mod private;
pub(crate) mod problem;
pub(crate) mod proposing;
pub(crate) mod rate_limit;
pub(crate) mod reading;
pub(crate) mod spreadsheet;
pub(crate) mod summary;
pub(crate) mod throttle;
pub(crate) mod transport;
