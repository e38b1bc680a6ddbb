//! Decides which differences are recorded, and creates the commands that record them.
//!
//! A *reversal* undoes blocks or payouts that the ledger has but the chain has lost. A *spend* is a
//! transaction of the wallet that the ledger lacks. A shortfall or a surplus is a difference in the
//! balance that neither explains. [`Statements`] holds the operator's decisions about them.

use std::collections::BTreeMap;

use raftpool_coin_traits::payout::SpentTo;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, Difference, DifferenceKind, PausePayouts, ReconcilePayouts, RepairDifference,
};
use raftpool_ledger::differences::is_lost;
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{StateError, compose};

use super::{Reconciliation, Statements};
use crate::audit::difference;
use crate::audit::funds::Funds;
use crate::audit::history::Spend;
use crate::wait_reason::WaitReason;

impl Reconciliation {
    /// Returns whether the repair reverses blocks or payouts, and must be followed by another.
    pub fn is_reversal(&self) -> bool {
        self.repairs.iter().any(is_lost)
    }

    /// Returns the commands of the repair, in order. An interrupted repair is continued with a new
    /// comparison.
    ///
    /// # Errors
    ///
    /// Returns the problems that prevent the repair.
    pub fn commands(&self, reason: &str) -> Result<Vec<Body>, String> {
        let problems = [&self.problems[..], &self.payee_problems].concat();
        if !problems.is_empty() {
            return Err(problems.join("; "));
        }
        let reconcile = |spend: Option<_>| {
            Body::ReconcilePayouts(ReconcilePayouts {
                is_complete: spend.is_none(),
                spend,
                stable_height: self.stable_height,
                reason: reason.to_owned(),
            })
        };
        let mut commands = Vec::from_iter(self.spends.iter().cloned().map(Some).map(reconcile));
        // A shortfall or a surplus alone needs no pause.
        if !self.is_reversal() && (self.is_paused || self.repairs.is_empty()) {
            commands.push(reconcile(None));
        }
        commands.extend(self.repairs.iter().map(|difference| {
            Body::RepairDifference(RepairDifference {
                difference: Some(difference.clone()),
                reason: reason.to_owned(),
            })
        }));
        Ok(commands)
    }

    /// Returns what the repair would [charge the pool](LedgerView::preview_charges), if the
    /// transactions without known payees are written off. Returns nothing while it is blocked, or a
    /// single transfer needs a name.
    pub fn charges(&self, view: &LedgerView<'_>) -> Result<Vec<(Account, u128)>, StateError> {
        const PREVIEW: &str = "preview";
        let mut repair = Self { payee_problems: Vec::new(), ..self.clone() };
        for spend in &mut repair.spends {
            spend.is_written_off |= spend.payees.is_empty();
        }
        let bodies = match repair.commands(PREVIEW) {
            Ok(bodies) if self.uncertain.iter().all(|it| it.guess.is_some()) => bodies,
            _ => return Ok(Vec::new()),
        };
        let pause = PausePayouts { paused: true, reason: PREVIEW.into(), ..Default::default() };
        let commands: Vec<_> = std::iter::once(Body::PausePayouts(pause))
            .chain(bodies)
            .map(|body| compose(PREVIEW, 0, body))
            .collect();
        view.preview_charges(&commands)
    }

    /// A reversal takes earnings from miners, so one daemon's word is never enough for it.
    pub(super) fn plan_reversals(
        &mut self,
        lost: Vec<Difference>,
        doubts: &[String],
        statements: &Statements,
    ) {
        if !doubts.is_empty() && !statements.trusts_daemon {
            self.payee_problems.push(format!(
                "{}: add or repair a daemon, or check the listed hashes in a block explorer and \
                 add --trust-daemon",
                doubts.join("; ")
            ));
        }
        self.repairs = lost;
    }

    /// Lists the stable transactions for recording, and returns their transfers by hash.
    pub(super) fn plan_spends(&mut self, spends: Vec<Spend>) -> BTreeMap<Vec<u8>, Vec<SpentTo>> {
        let mut transfers = BTreeMap::new();
        for Spend { sent, record, .. } in spends {
            if !record.block_hash.is_empty() {
                transfers.insert(record.tx_hash.clone(), sent.transfers);
                self.spends.push(record);
            }
        }
        transfers
    }

    /// No transaction explains a shortfall or a surplus, and either may be temporary, so only an
    /// amount that the operator states is recorded.
    pub(super) fn plan_balance(
        &mut self,
        funds: &Funds,
        currency: Currency,
        statements: &Statements,
    ) -> Result<(), WaitReason> {
        if statements.surplus_atomic > 0 {
            funds.surplus_atomic.clone()?;
        }
        for (kind, name, stated_atomic) in [
            (DifferenceKind::Shortfall, "shortfall", statements.shortfall_atomic),
            (DifferenceKind::Surplus, "surplus", statements.surplus_atomic),
        ] {
            let found = self.differences.iter().find(|it| it.kind() == kind);
            let found_atomic = found.map_or(0, |it| it.amount_atomic);
            if stated_atomic > found_atomic {
                self.payee_problems
                    .push(format!("the wallet's {name} is only {}", currency.amount(found_atomic)));
            } else if stated_atomic > 0 {
                self.repairs.push(difference(kind, stated_atomic));
            }
        }
        Ok(())
    }
}
