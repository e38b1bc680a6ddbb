//! This node's broadcasts and the daemons' responses. They affect only timing; the outcome of a
//! payout is determined by the chain.

use std::collections::HashMap;
use std::time::Duration;

use raftpool_coin_traits::payout::SubmitStatus;
use raftpool_ledger::view::{Payout, Variant};
use tokio::time::Instant;

use crate::decision::SendState;

#[derive(Debug, Default)]
pub(super) struct SentLog {
    payout_id: u64,
    send_count: u64,
    conflicts: u32,
    variants: HashMap<[u8; 32], Entry>,
}

#[derive(Debug)]
struct Entry {
    rejections: u32,
    order: u64,
    at: Instant,
    response: String,
}

impl SentLog {
    /// Resets the log if it belongs to another payout.
    pub(super) fn begin(&mut self, payout: &Payout) {
        if self.payout_id != payout.id {
            *self = Self { payout_id: payout.id, ..Self::default() };
        }
    }

    /// Returns the send state of each of the payout's variants, in order.
    pub(super) fn send_states(&self, payout: &Payout, resend_interval: Duration) -> Vec<SendState> {
        let now = Instant::now();
        let send_state = |variant: &Variant| {
            // A payout that was recovered from the chain and then reopened has no bytes to send.
            if variant.tx.is_empty() {
                return SendState { rejections: u32::MAX, order: u64::MAX, is_due: false };
            }
            let Some(entry) = self.variants.get(&variant.tx_hash) else {
                return SendState { is_due: true, ..SendState::default() };
            };
            let is_due = now.duration_since(entry.at) >= resend_interval;
            SendState { rejections: entry.rejections, order: entry.order, is_due }
        };
        payout.variants.iter().map(send_state).collect()
    }

    pub(super) fn contains(&self, tx: [u8; 32]) -> bool {
        self.variants.contains_key(&tx)
    }

    /// Returns the daemons' latest response for `tx`.
    pub(super) fn response(&self, tx: [u8; 32]) -> String {
        self.variants.get(&tx).map_or_else(|| "none yet".into(), |entry| entry.response.clone())
    }

    /// Records a response and its description.
    pub(super) fn record(&mut self, tx: [u8; 32], response: SubmitStatus, text: &str) {
        self.send_count += 1;
        let rejections = self.variants.get(&tx).map_or(0, |entry| entry.rejections);
        let rejections = match response {
            SubmitStatus::Rejected => rejections.saturating_add(1),
            SubmitStatus::Accepted => 0,
            SubmitStatus::TryLater | SubmitStatus::SlotContested | SubmitStatus::Unknown => {
                rejections
            }
        };
        match response {
            SubmitStatus::SlotContested => self.conflicts = self.conflicts.saturating_add(1),
            SubmitStatus::Unknown => {}
            SubmitStatus::Accepted | SubmitStatus::TryLater | SubmitStatus::Rejected => {
                self.conflicts = 0
            }
        }
        let order = self.send_count;
        let at = Instant::now();
        let response = text.to_owned();
        self.variants.insert(tx, Entry { rejections, order, at, response });
    }

    /// Returns the number of consecutive responses reporting that another transaction holds the
    /// slot.
    pub(super) fn conflicts(&self) -> u32 {
        self.conflicts
    }
}
