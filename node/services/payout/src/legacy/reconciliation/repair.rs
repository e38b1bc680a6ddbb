//! Decides which differences are recorded, and creates the commands that record them.

use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Difference, DifferenceKind, ReconcilePayouts, RepairDifference};
use raftpool_ledger::differences::is_lost;

use super::{Reconciliation, Statements};
use crate::chain::Chain;
use crate::legacy::audit::difference;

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

    /// A reversal takes earnings from miners, so one daemon's word is never enough for it.
    pub(super) async fn plan_reversals(
        &mut self,
        chain: &Chain,
        lost: Vec<Difference>,
        statements: &Statements,
    ) {
        self.problems.extend(chain.trusted_tip().await.err().map(|reason| reason.to_string()));
        let mut doubts =
            Vec::from_iter(chain.coin.untrusted_daemons().into_iter().map(|(daemon, problem)| {
                format!("{daemon} has not confirmed the reorganization ({problem})")
            }));
        if chain.individual_daemons().len() < 2 {
            doubts.push("only one daemon reports the reorganization".to_owned());
        }
        if !doubts.is_empty() && !statements.trusts_daemon {
            self.payee_problems.push(format!(
                "{}: add or repair a daemon, or check the listed hashes in a block explorer and \
                 add --trust-daemon",
                doubts.join("; ")
            ));
        }
        self.differences.clone_from(&lost);
        self.repairs = lost;
    }

    /// No transaction explains a shortfall or a surplus, and either may be temporary, so only an
    /// amount that the operator states is recorded.
    pub(super) fn plan_balance(&mut self, currency: Currency, statements: &Statements) {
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
    }
}
