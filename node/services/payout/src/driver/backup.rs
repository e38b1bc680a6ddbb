//! Delays a broadcast until a backup contains the signed transaction (guarantee P3).
//!
//! A wallet that is restored from its seed may not know whom it paid, so a ledger without the
//! transaction would pay those miners again.
//!
//! Every node backs up a transaction as soon as its ledger has it, so every node times the wait from
//! then, and a change of leader does not restart it. The ledger does not store when a variant was
//! signed. Its earlier times serve only after a restart, because a payout can stay unsigned for days.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::time::Duration;

use raftpool_ledger::view::Payout;
use tokio::sync::watch;
use tokio::time::Instant;

use super::PayoutDriver;
use crate::alarm::AlarmKind;
use crate::wait_reason::WaitReason;

/// A node that has just started waits for at least the timeout divided by this, because the
/// transaction may have been signed a moment earlier.
const RESTART_DIVISOR: u32 = 5;

/// The copies of the ledger for which a signed payout waits.
#[derive(Clone)]
pub struct BackupWatch {
    /// The newest backup that has reached every destination.
    pub copied: watch::Receiver<BackedUp>,
    /// Returns whether another trusted node has the ledger.
    pub is_replicated: Arc<dyn Fn() -> bool + Send + Sync>,
}

/// What a backup of the ledger contains.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct BackedUp {
    /// Index of the last log entry.
    pub index: u64,
    /// The signed transactions of the payouts that were open.
    pub transactions: BTreeSet<[u8; 32]>,
}

/// The latest transaction that was sent without a backup.
pub(super) struct MissingBackup {
    tx_hash: [u8; 32],
    /// A log index at which the ledger had the transaction.
    index: u64,
}

/// When each signed transaction of the open payouts stops waiting for a backup.
pub(super) type BackupDeadlines = HashMap<[u8; 32], Instant>;

impl PayoutDriver {
    /// Starts the wait of each new transaction, whether or not this node leads.
    pub(super) fn update_backup_deadlines(&mut self) {
        if self.ctx.backups.is_none() {
            return;
        }
        // An unreadable ledger has its own alert.
        let Ok(open) = self.ctx.read(|view| view.open_payouts()) else {
            return;
        };
        let (timeout, now) = (self.ctx.config.backup_timeout, Instant::now());
        let mut deadlines = BackupDeadlines::new();
        for payout in &open {
            for variant in &payout.variants {
                let deadline = match &self.backup_deadlines {
                    Some(known) => known.get(&variant.tx_hash).copied().unwrap_or(now + timeout),
                    None => now + wait_after_restart(payout, timeout, self.ctx.now_ms()),
                };
                deadlines.insert(variant.tx_hash, deadline);
            }
        }
        self.backup_deadlines = Some(deadlines);
    }

    /// Fails until a backup contains the variant. After the timeout it raises an alarm instead,
    /// because failed storage must not stop payouts (guarantee P10). A chain of outputs hides the
    /// payees, so there the wait lasts for as long as no other node has the transaction either.
    pub(super) fn check_backed_up(
        &mut self,
        payout: &Payout,
        variant: usize,
    ) -> Result<(), WaitReason> {
        let tx_hash = payout.variants[variant].tx_hash;
        let Some(backups) = &self.ctx.backups else {
            return Ok(());
        };
        if backups.copied.borrow().transactions.contains(&tx_hash) {
            return Ok(());
        }
        let deadline = self.backup_deadlines.as_ref().and_then(|known| known.get(&tx_hash));
        if deadline.is_none_or(|deadline| Instant::now() < *deadline) {
            return Err(WaitReason::AwaitBackup { payout_id: payout.id });
        }
        if self.ctx.chain.has_outputs() && !(backups.is_replicated)() {
            return Err(WaitReason::BackupOverdue { payout_id: payout.id });
        }
        let index = self.ctx.read(|view| view.index())?;
        self.state.missing_backup = Some(MissingBackup { tx_hash, index });
        let detail = format!(
            "payout {} was sent before a backup with it reached every destination: repair the \
             backup storage, then run `raftpool backup create`",
            payout.id
        );
        // The alarm outlasts the payout, and therefore its lane.
        self.alarms.scoped(0).raise(AlarmKind::NotBackedUp, detail, self.ctx.now_ms());
        Ok(())
    }

    /// Clears the alarm once the backups have caught up.
    pub(super) fn update_backup_alarm(&mut self) {
        let Some(backups) = &self.ctx.backups else {
            return;
        };
        let resolved = self.state.missing_backup.take_if(|missing| {
            let backup = backups.copied.borrow();
            backup.index >= missing.index || backup.transactions.contains(&missing.tx_hash)
        });
        if resolved.is_some() {
            self.alarms.scoped(0).clear(AlarmKind::NotBackedUp);
        }
    }
}

/// Returns the remaining wait of a transaction that was signed before this node started, counted
/// from the earliest time at which the payout could be signed.
fn wait_after_restart(payout: &Payout, timeout: Duration, now_ms: u64) -> Duration {
    let since_ms = payout.approval.as_ref().map_or(payout.reserved_at_ms, |it| it.approved_at_ms);
    let waited = Duration::from_millis(now_ms.saturating_sub(since_ms));
    timeout.saturating_sub(waited).max(timeout / RESTART_DIVISOR)
}
