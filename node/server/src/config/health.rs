//! The `[health]` section: the listener for probes and metrics.

use std::net::SocketAddr;

use raftpool_api::input::trimmed;
use raftpool_config::forms::{listen_address, name};
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer};

/// The value of `listen` that disables the listener.
const OFF: &str = "off";

/// `[health]`
#[derive(Debug, Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct HealthSection {
    /// Address of the plain HTTP listener for `/livez`, `/readyz` and `/metrics`, or "off" to
    /// disable it. The API listener serves them too if `api.serves_diagnostics` is true.
    #[serde(deserialize_with = "address_or_off")]
    #[schemars(with = "String")]
    pub listen: Option<SocketAddr>,
}

impl Default for HealthSection {
    fn default() -> Self {
        Self { listen: Some(SocketAddr::from(([127, 0, 0, 1], 8001))) }
    }
}

fn address_or_off<'de, D: Deserializer<'de>>(value: D) -> Result<Option<SocketAddr>, D::Error> {
    let text = String::deserialize(value)?;
    if name(&text) == OFF {
        return Ok(None);
    }
    listen_address(trimmed(&text)).map(Some).map_err(|problem| {
        serde::de::Error::custom(format!("{problem}; use \"off\" to disable the listener"))
    })
}
