//! Hooks with which tests inject faults between a node's components.
//!
//! The released binary installs none and cannot: the fault implementations are part of the tests.

use std::sync::Arc;

use raftpool_payout::StepHook;
use raftpool_store::Fault;
use raftpool_stratum::StratumConfig;

/// Fault injection hooks. The default has none.
#[derive(Clone, Default)]
pub struct TestHooks {
    /// Disk faults for the store.
    pub fault: Option<Arc<dyn Fault>>,
    /// Called at each step of a payout.
    pub step_hook: Option<StepHook>,
    /// Changes what no key of a mining server can.
    pub configure_mining: Option<fn(&mut StratumConfig)>,
}

impl TestHooks {
    /// Returns no hooks, as in the released binary. Never fails.
    pub fn none() -> anyhow::Result<Self> {
        Ok(Self::default())
    }
}
