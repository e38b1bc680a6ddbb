//! Test hooks of `raftpool-under-test`, configured through the environment. The released binary has
//! none of them.
//!
//! They provide ledger corruption, clock jumps, crashes at payout steps, and a second coin.

mod clock;
mod corruption;
mod crash;
mod simcoin;

use std::env::VarError;
use std::sync::Arc;

use anyhow::bail;
use raftpool::node::TestHooks;
use raftpool_store::Fault;

pub use clock::{CLOCK_FILE_VARIABLE, shift_clock, write_clock_file};
use corruption::Corruption;
use crash::{CRASH_FILE_VARIABLE, CRASH_VARIABLE, crash_hook};
pub use simcoin::{SIMCOIN, register_simcoin};

/// Path of a file that names the current corruption of the ledger.
const FAULT_FILE_VARIABLE: &str = "RAFTPOOL_TEST_FAULT_FILE";

/// Builds the test hooks from the environment. Fails on an unknown value in a variable.
pub fn read() -> anyhow::Result<TestHooks> {
    let (crash, crash_file) = (variable(CRASH_VARIABLE)?, variable(CRASH_FILE_VARIABLE)?);
    let corruption = |file: String| -> Arc<dyn Fault> { Arc::new(Corruption::new(file.into())) };
    Ok(TestHooks {
        fault: variable(FAULT_FILE_VARIABLE)?.map(corruption),
        step_hook: crash_hook(crash.as_deref(), crash_file.as_deref())?,
    })
}

fn variable(name: &str) -> anyhow::Result<Option<String>> {
    match std::env::var(name) {
        Ok(value) => Ok(Some(value)),
        Err(VarError::NotPresent) => Ok(None),
        Err(VarError::NotUnicode(_)) => bail!("{name} is not text"),
    }
}
