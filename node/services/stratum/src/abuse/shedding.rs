//! Load shedding: a node that is nearly full admits only workers that the ledger knows.
//!
//! A new worker gets an error and can use another node, while a known worker can still connect
//! during a flood of new ones. See `eviction` for the behavior of a full node.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::abuse::eviction::Ticket;
use crate::metrics::Metrics;
use crate::protocol::rejection::{RejectionKind, RequestRejection};
use crate::server::disconnect::DisconnectReason;

/// Fraction of the verification queue above which only known workers are admitted.
const BUSY_FRACTION: (usize, usize) = (1, 2);

const NEARLY_FULL: &str = "the node is nearly full and reserves its remaining connections for \
    known workers, use another node";
const BUSY: &str = "the node is at its share verification limit and currently accepts only known \
    workers, use another node";

/// Rejects new workers under load.
pub(crate) struct LoadShedder {
    /// Number of shares that are waiting for verification.
    pub(crate) load: Arc<AtomicUsize>,
    /// Capacity of the verification queue.
    pub(crate) queue_max: usize,
    pub(crate) metrics: Metrics,
}

impl LoadShedder {
    /// Returns the rejection for a worker that must use another node. Otherwise marks its ticket as
    /// authorized.
    pub(crate) fn rejection(&self, is_known: bool, ticket: &Ticket) -> Option<RequestRejection> {
        let (numerator, denominator) = BUSY_FRACTION;
        let load = self.load.load(Ordering::Relaxed);
        let is_busy = load.saturating_mul(denominator) > self.queue_max.saturating_mul(numerator);
        let (label, message) = if is_busy && !is_known {
            ("verification", BUSY)
        } else if !ticket.try_authorize(is_known) {
            ("connections", NEARLY_FULL)
        } else {
            return None;
        };
        self.metrics.abuse.shed.of(label).inc();
        let rejection = RequestRejection::other(message).with_kind(RejectionKind::Shed);
        Some(rejection.and_close(DisconnectReason::Shed))
    }
}
