//! This node's broadcasts and the daemons' responses. They affect only timing; the outcome of a
//! payout is determined by the chain.

use std::collections::HashMap;
use std::time::Duration;

use raftpool_coin::payout::Answer;
use raftpool_ledger::view::{Payout, Variant};
use tokio::time::Instant;

use crate::decision::Sent;

#[derive(Debug, Default)]
pub(super) struct SentLog {
    payout_id: u64,
    sendings: u64,
    conflicts: u32,
    variants: HashMap<[u8; 32], Entry>,
}

#[derive(Debug)]
struct Entry {
    refusals: u32,
    order: u64,
    at: Instant,
    answer: String,
}

impl SentLog {
    /// Resets the log if it belongs to another payout.
    pub(super) fn begin(&mut self, payout: &Payout) {
        if self.payout_id != payout.id {
            *self = Self { payout_id: payout.id, ..Self::default() };
        }
    }

    /// Returns the send state of each of the payout's variants, in order.
    pub(super) fn of(&self, payout: &Payout, resend_interval: Duration) -> Vec<Sent> {
        let now = Instant::now();
        let remembered = |variant: &Variant| {
            let Some(entry) = self.variants.get(&variant.tx_hash) else {
                return Sent { is_due: true, ..Sent::default() };
            };
            let is_due = now.duration_since(entry.at) >= resend_interval;
            Sent { refusals: entry.refusals, order: entry.order, is_due }
        };
        payout.variants.iter().map(remembered).collect()
    }

    /// Returns the daemons' latest response for `tx`.
    pub(super) fn answer(&self, tx: [u8; 32]) -> String {
        self.variants.get(&tx).map_or_else(|| "none yet".into(), |entry| entry.answer.clone())
    }

    /// Records a response and its description.
    pub(super) fn note(&mut self, tx: [u8; 32], answer: Answer, text: &str) {
        self.sendings += 1;
        let refusals = self.variants.get(&tx).map_or(0, |entry| entry.refusals);
        let refusals = match answer {
            Answer::Refused => refusals.saturating_add(1),
            Answer::Taken => 0,
            Answer::TryLater | Answer::SlotContested | Answer::Unknown => refusals,
        };
        match answer {
            Answer::SlotContested => self.conflicts = self.conflicts.saturating_add(1),
            Answer::Unknown => {}
            Answer::Taken | Answer::TryLater | Answer::Refused => self.conflicts = 0,
        }
        let (order, at, answer) = (self.sendings, Instant::now(), text.to_owned());
        self.variants.insert(tx, Entry { refusals, order, at, answer });
    }

    /// Returns the number of consecutive responses reporting that another transaction holds the
    /// slot.
    pub(super) fn conflicts(&self) -> u32 {
        self.conflicts
    }
}
