//! Interface for temporarily taking a node out of service, implemented by the node.

use std::time::Duration;

use raftpool_ledger::cluster::BoxFuture;

use super::drain_types::DrainStatus;

/// Drains and undrains the node that receives the request.
pub trait DrainControl: Send + Sync + 'static {
    /// Starts draining, spreading miner disconnects across the period `over`, and returns the
    /// current status without waiting. A drain that is already in progress continues unchanged.
    ///
    /// # Errors
    ///
    /// Returns the reason if the drain is rejected.
    fn drain(
        &self,
        over: Option<Duration>,
        is_forced: bool,
    ) -> BoxFuture<'_, Result<DrainStatus, String>>;

    /// Resumes service. Does nothing if the node is not draining.
    fn undrain(&self) -> DrainStatus;

    fn status(&self) -> DrainStatus;
}
