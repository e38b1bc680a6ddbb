//! Wallet failures that a payee causes.

use std::time::Duration;

use raftpool_coin_traits::payout::{WalletError, WalletErrorKind};
use tokio::time::sleep;

use super::chain::FakeChain;

/// A wallet failure caused by a payee.
#[derive(Debug, Clone, Copy)]
pub struct Fault {
    pub fails_estimate: bool,
    pub kind: WalletErrorKind,
    pub delay: Duration,
    /// Fails only in a transaction that has other payees.
    pub only_in_batch: bool,
}

/// Simulates the wallet failure of the first of these payees that has a fault.
pub async fn inject_fault(
    fake: &FakeChain,
    is_estimate: bool,
    payees: Vec<String>,
) -> Result<(), WalletError> {
    let applies =
        |it: &Fault| it.fails_estimate == is_estimate && (!it.only_in_batch || payees.len() > 1);
    let fault_of = |payee: &String| fake.state.lock().faults.get(payee).copied().filter(applies);
    let Some(fault) = payees.iter().find_map(fault_of) else {
        return Ok(());
    };
    sleep(fault.delay).await;
    Err(WalletError { kind: fault.kind, message: "no".into() })
}
