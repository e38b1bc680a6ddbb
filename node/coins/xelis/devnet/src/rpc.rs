//! JSON-RPC 2.0 as implemented by the official daemon and wallet, over HTTP and WebSocket.

mod error;
mod http;
mod params;
mod process;

pub(crate) use error::{DOMAIN, RpcError, UNSPECIFIED};
pub(crate) use http::handle_http;
pub(crate) use params::{Params, read_address, read_hash, read_hex};
pub(crate) use process::{Outcome, build_response, process, process_one, read_request};

use std::sync::Arc;

use parking_lot::Mutex;
use serde_json::Value;

use crate::{
    dialect::Dialect,
    faults::{Endpoint, Faults},
};

/// The identity, dialect and injected faults of an RPC endpoint.
pub(crate) struct Interface {
    pub(crate) endpoint: Endpoint,
    /// Index among the daemons or wallets.
    pub(crate) index: usize,
    pub(crate) dialect: Mutex<Dialect>,
    pub(crate) faults: Arc<Faults>,
}

/// An RPC endpoint and its methods.
pub(crate) trait Service: Send + Sync + 'static {
    fn interface(&self) -> &Interface;

    fn dialect(&self) -> Dialect {
        *self.interface().dialect.lock()
    }

    fn set_dialect(&self, dialect: Dialect) {
        *self.interface().dialect.lock() = dialect;
    }

    /// Returns whether the official program closes the connection instead of responding to this
    /// call.
    fn drops_connection(&self, _method: &str, _params: &Params) -> bool {
        false
    }

    /// Executes one call.
    fn call(
        &self,
        method: &str,
        params: Params,
    ) -> impl Future<Output = Result<Value, RpcError>> + Send;
}
