//! Parameters of a call.

use raftpool_xelis_chain::{Address, AddressError, Hash, Network};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::RpcError;

/// The `params` of a request, or `Null` if it has none.
#[derive(Debug, Clone)]
pub(crate) struct Params(pub(crate) Value);

impl Params {
    /// Checks that there are no parameters. Accepts a missing value, `null` and `[]`, but not `{}`.
    pub(crate) fn none(&self) -> Result<(), RpcError> {
        match &self.0 {
            Value::Null => Ok(()),
            Value::Array(list) if list.is_empty() => Ok(()),
            _ => Err(RpcError::unexpected_params()),
        }
    }

    /// Deserializes required parameters.
    pub(crate) fn read<T: DeserializeOwned>(&self) -> Result<T, RpcError> {
        T::deserialize(&self.0).map_err(RpcError::invalid_params)
    }

    /// Deserializes parameters that are all optional.
    pub(crate) fn read_or_default<T: DeserializeOwned + Default>(&self) -> Result<T, RpcError> {
        if self.0.is_null() { Ok(T::default()) } else { self.read() }
    }
}

/// Parses an address on `network` and returns its public key.
pub(crate) fn read_address(text: &str, network: Network) -> Result<[u8; 32], RpcError> {
    match Address::parse(text, network) {
        Ok(address) => Ok(*address.public_key()),
        Err(AddressError::WrongNetwork { .. }) => {
            Err(RpcError::invalid_params("Invalid network state"))
        }
        Err(error) => Err(RpcError::invalid_params(error)),
    }
}

/// Parses a hex-encoded hash.
pub(crate) fn read_hash(text: &str) -> Result<Hash, RpcError> {
    if text.len() != 64 {
        return Err(RpcError::invalid_params("Invalid hex length"));
    }
    text.parse().map_err(|_| RpcError::invalid_params("Invalid hex"))
}

pub(crate) fn read_hex(text: &str) -> Result<Vec<u8>, RpcError> {
    hex::decode(text).map_err(|_| RpcError::invalid_params("Invalid hex"))
}
