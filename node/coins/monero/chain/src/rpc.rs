//! JSON-RPC and plain JSON calls over a transport.

use std::sync::Arc;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::error::excerpt;
use crate::{ChainError, Failure, Transport};

pub(crate) const JSON_RPC_PATH: &str = "/json_rpc";

/// A client for one daemon or wallet.
#[derive(Clone)]
pub(crate) struct Rpc {
    /// `daemon` or `wallet`.
    pub(crate) role: &'static str,
    pub(crate) transport: Arc<dyn Transport>,
}

impl Rpc {
    /// Returns the result of a JSON-RPC method, or the response of a path if `method` begins with a slash.
    pub(crate) async fn call(
        &self,
        method: &'static str,
        params: Value,
    ) -> Result<Value, ChainError> {
        let (path, body) = if method.starts_with('/') {
            (method, params)
        } else {
            (
                JSON_RPC_PATH,
                json!({"jsonrpc": "2.0", "id": "0", "method": method, "params": params}),
            )
        };
        let response = self.transport.post(path, body.to_string().into()).await;
        let response = response.map_err(|error| self.error(method, Failure::Transport(error)))?;
        let mut response: Value = serde_json::from_slice(&response)
            .map_err(|error| self.invalid(method, &error.to_string()))?;
        if path != JSON_RPC_PATH {
            return Ok(response);
        }
        if let Some(code) = response["error"]["code"].as_i64() {
            let message = excerpt(response["error"]["message"].as_str().unwrap_or_default());
            return Err(self.error(method, Failure::Rpc { code, message }));
        }
        let result = response.get_mut("result").filter(|result| result.is_object());
        result
            .map(Value::take)
            .ok_or_else(|| self.invalid(method, "it has neither a result nor an error"))
    }

    /// Deserializes a result. Unknown fields are ignored because new Monero releases add them.
    pub(crate) fn decode<T: DeserializeOwned>(
        &self,
        method: &'static str,
        result: Value,
    ) -> Result<T, ChainError> {
        serde_json::from_value(result).map_err(|error| self.invalid(method, &error.to_string()))
    }

    pub(crate) fn invalid(&self, method: &'static str, problem: &str) -> ChainError {
        self.error(method, Failure::InvalidResponse(excerpt(problem)))
    }

    pub(crate) fn error(&self, method: &'static str, failure: Failure) -> ChainError {
        ChainError { endpoint: format!("{} {}", self.role, self.transport.name()), method, failure }
    }
}
