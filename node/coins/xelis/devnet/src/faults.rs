//! Fault injection: makes a number of calls to one method on one endpoint fail.

use std::time::Duration;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

/// The interface that a fault affects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Endpoint {
    /// The daemons' JSON-RPC.
    Daemon,
    /// The wallets' JSON-RPC.
    Wallet,
}

/// The way in which a call fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FaultKind {
    /// Executes the call after `delay_ms`.
    Delay,
    /// Returns an error without executing the call.
    Refuse,
    /// Executes the call, then closes the connection without responding.
    AnswerLostAfterDoing,
    /// Closes the connection without executing the call.
    AnswerLostBeforeDoing,
    /// Executes the call and never responds. The connection stays open.
    TimeOutAfterDoing,
    /// Neither executes the call nor responds. The connection stays open.
    TimeOutBeforeDoing,
    /// Returns HTTP status 500 without executing the call.
    #[serde(rename = "http_500")]
    Http500,
}

/// A fault to inject.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fault {
    pub endpoint: Endpoint,
    /// Zero-based index of the affected daemon or wallet. `None` affects all of them.
    #[serde(default)]
    pub index: Option<usize>,
    /// The affected method, or `*` for all methods.
    pub method: String,
    pub kind: FaultKind,
    /// Number of calls to affect.
    #[serde(default = "once")]
    pub count: u64,
    /// Duration of a `delay` fault.
    #[serde(default)]
    pub delay_ms: u64,
    /// Error kind of a `refuse` fault. Defaults to an internal error.
    #[serde(default)]
    pub error_kind: Option<String>,
    /// Error message of a `refuse` fault.
    #[serde(default)]
    pub error_message: Option<String>,
}

impl Fault {
    /// Creates a fault that affects the next call of `method` on any daemon or wallet.
    #[must_use]
    pub fn once(endpoint: Endpoint, method: &str, kind: FaultKind) -> Self {
        Self {
            endpoint,
            index: None,
            method: method.to_owned(),
            kind,
            count: 1,
            delay_ms: 0,
            error_kind: None,
            error_message: None,
        }
    }

    #[must_use]
    pub fn delay(&self) -> Duration {
        Duration::from_millis(self.delay_ms)
    }
}

fn once() -> u64 {
    1
}

/// Pending faults, in the order in which they were added.
#[derive(Debug, Default)]
pub(crate) struct Faults {
    pending: Mutex<Vec<Fault>>,
}

impl Faults {
    pub(crate) fn add(&self, fault: Fault) {
        if fault.count > 0 {
            self.pending.lock().push(fault);
        }
    }

    pub(crate) fn clear(&self) {
        self.pending.lock().clear();
    }

    pub(crate) fn pending(&self) -> Vec<Fault> {
        self.pending.lock().clone()
    }

    /// Returns the oldest fault that matches a call, and decrements its count.
    pub(crate) fn trigger(&self, endpoint: Endpoint, index: usize, method: &str) -> Option<Fault> {
        let mut pending = self.pending.lock();
        let position = pending.iter().position(|fault| {
            fault.endpoint == endpoint
                && (fault.method == method || fault.method == "*")
                && fault.index.is_none_or(|only| only == index)
        })?;
        let fault = pending.get_mut(position)?;
        fault.count -= 1;
        let triggered = fault.clone();
        if triggered.count == 0 {
            pending.remove(position);
        }
        Some(triggered)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fault_triggers_configured_number_of_times() {
        let faults = Faults::default();
        let mut fault = Fault::once(Endpoint::Daemon, "get_info", FaultKind::Refuse);
        fault.count = 2;
        fault.index = Some(1);
        faults.add(fault);
        assert!(faults.trigger(Endpoint::Daemon, 0, "get_info").is_none());
        assert!(faults.trigger(Endpoint::Wallet, 1, "get_info").is_none());
        assert!(faults.trigger(Endpoint::Daemon, 1, "get_info").is_some());
        assert!(faults.trigger(Endpoint::Daemon, 1, "get_info").is_some());
        assert!(faults.trigger(Endpoint::Daemon, 1, "get_info").is_none());
    }
}
