//! Delays a broadcast until a backup contains the signed transaction (guarantee P3).
//!
//! A wallet that is restored from its seed may not know whom it paid, so a ledger without the
//! transaction would pay those miners again.

use std::collections::BTreeSet;

use raftpool_ledger::view::Payout;

use super::PayoutDriver;
use crate::alarm::AlarmKind;
use crate::wait_reason::WaitReason;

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

impl PayoutDriver {
    /// Fails until a backup contains the variant. After the timeout it raises an alarm instead,
    /// because failed storage must not stop payouts (guarantee P10).
    pub(super) fn check_backed_up(
        &mut self,
        payout: &Payout,
        variant: usize,
    ) -> Result<(), WaitReason> {
        let tx_hash = payout.variants[variant].tx_hash;
        let backups = self.ctx.backups.as_ref();
        if backups.is_none_or(|backups| backups.borrow().transactions.contains(&tx_hash)) {
            return Ok(());
        }
        if self.lane.sent.time_since_ready(tx_hash) < self.ctx.config.backup_timeout {
            return Err(WaitReason::AwaitBackup { payout_id: payout.id });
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
            let backup = backups.borrow();
            backup.index >= missing.index || backup.transactions.contains(&missing.tx_hash)
        });
        if resolved.is_some() {
            self.alarms.scoped(0).clear(AlarmKind::NotBackedUp);
        }
    }
}
