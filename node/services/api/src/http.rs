//! Machinery shared by all subjects: serving, routing, parameters, reads, errors and OpenAPI.

pub(crate) mod app;
pub(crate) mod client_ip;
pub(crate) mod common;
pub(crate) mod endpoint;
pub(crate) mod guard;
pub(crate) mod json;
pub(crate) mod main_site;
pub(crate) mod naming;
pub(crate) mod openapi;
pub(crate) mod operation;
pub(crate) mod origins;
pub(crate) mod parameters;
pub(crate) mod private;
pub(crate) mod problem;
pub(crate) mod proposing;
pub(crate) mod rate_limit;
pub(crate) mod reading;
pub(crate) mod router;
pub(crate) mod server;
pub(crate) mod spreadsheet;
pub(crate) mod summary;
pub(crate) mod throttle;
pub(crate) mod transport;
