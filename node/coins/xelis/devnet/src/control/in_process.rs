//! JSON-RPC without sockets, for callers that run on a paused clock.

use std::io::{self, ErrorKind};

use serde_json::Value;

use super::Control;
use crate::{
    devnet::Hosted,
    faults::Endpoint,
    rpc::{Outcome, Service, process_one},
};

impl Control {
    /// Executes one request on a daemon or wallet, including its injected faults.
    ///
    /// # Errors
    ///
    /// Fails with [`ErrorKind::ConnectionRefused`] if the server is stopped or does not exist, and
    /// with another kind if a fault replaces the response.
    pub async fn call(
        &self,
        endpoint: Endpoint,
        index: usize,
        request: Value,
    ) -> io::Result<Value> {
        match endpoint {
            Endpoint::Daemon => call(self.network.daemons.get(index), request).await,
            Endpoint::Wallet => call(self.network.wallets.get(index), request).await,
        }
    }
}

async fn call<S: Service>(hosted: Option<&Hosted<S>>, request: Value) -> io::Result<Value> {
    let hosted = hosted.filter(|hosted| hosted.is_up()).ok_or(ErrorKind::ConnectionRefused)?;
    match process_one(&*hosted.service, request).await {
        Ok(response) | Err(Outcome::Respond(response)) => Ok(response.unwrap_or_default()),
        Err(Outcome::Disconnect | Outcome::Http500) => Err(ErrorKind::ConnectionReset.into()),
        Err(Outcome::Hang) => std::future::pending().await,
    }
}
