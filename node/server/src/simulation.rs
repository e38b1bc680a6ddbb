//! The parts of a node that `tests/sim` runs in simulated time, without [`crate::node::Node`]'s
//! listeners and its process-wide clock.

pub use raftpool_xelis_pool::XelisChain;

pub use crate::clock::ClockGuard;
pub use crate::node::bootstrap::{identity, wait_for_settings};
pub use crate::node::drain::leave;
pub use crate::node::raft_config;
pub use crate::node::serving::{start_monitor, stratum_config};
pub use crate::recovery::bootstrap;
