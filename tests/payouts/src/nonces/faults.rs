//! Wallet failures that a payee causes.

use std::time::Duration;

use parking_lot::Mutex;
use raftpool_xelis_chain::{ChainError, Transfer};
use tokio::time::sleep;

use super::endpoints::WalletState;

/// How long a hanging call takes to time out.
pub const TIMEOUT: Duration = Duration::from_secs(60);

/// A wallet failure triggered by a payee.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The wallet returns an error of this kind.
    Rejects(&'static str),
    DropsConnection,
    Hangs,
    /// The wallet drops the connection and is unusable until restarted.
    Crashes,
}

/// The wallet method that a fault affects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Method {
    Estimate,
    Build,
}

/// Fails with the fault of the first faulty payee in `transfers`, if any.
pub async fn inject_fault(
    state: &Mutex<WalletState>,
    called: Method,
    transfers: &[Transfer],
) -> Result<(), ChainError> {
    let endpoint = "fake".to_owned();
    let method = "a method";
    let fault = {
        let state = state.lock();
        let payees = transfers.iter().map(|it| it.destination.as_str());
        let mut faults = payees.filter_map(|payee| state.faults.get(payee));
        let fault = faults.find(|it| it.0 == called).map(|it| it.1);
        let is_too_large =
            state.transfers_max.is_some_and(|(slow, max)| slow == called && transfers.len() > max);
        fault
            .or(is_too_large.then_some(Fault::Hangs))
            .or(state.is_offline.then_some(Fault::DropsConnection))
    };
    Err(match fault {
        None => return Ok(()),
        Some(Fault::Rejects(kind)) => ChainError::Rpc {
            endpoint,
            method,
            code: -32004,
            kind: kind.into(),
            message: "no".into(),
        },
        Some(Fault::Hangs) => {
            sleep(TIMEOUT).await;
            ChainError::TimedOut { endpoint, method, timeout_ms: 60_000 }
        }
        Some(fault @ (Fault::DropsConnection | Fault::Crashes)) => {
            state.lock().is_offline |= fault == Fault::Crashes;
            ChainError::ConnectionLost { endpoint, method, source: "reset".into() }
        }
    })
}
