//! The top layer: listeners, routers, the endpoint tables, the assembled state and the OpenAPI
//! documents. It knows every subject, and no subject knows it.

pub(crate) mod admin;
mod coin_routing;
mod endpoints;
pub(crate) mod health;
pub(crate) mod listener;
pub(crate) mod openapi;
pub mod panel;
pub mod paths;
pub(crate) mod public;
mod state;
