//! Pauses, decisions on payouts, holds and a miner's payout terms.

use raftpool_ledger::Rule;
use raftpool_ledger::command::HoldAddress;
use raftpool_ledger::operators::ManualCredit;
use raftpool_ledger::text::pluralize;
use raftpool_ledger::view::{
    Approval, Audit, Change, LedgerView, Payout, PayoutStatus, Result, Stop, scheme_name,
};

use super::{Writer, by, latest_audit};
use crate::foundation::admin::account_title;

/// Returns who last approved, rejected or cancelled a payout.
pub(super) fn last_decision(view: &LedgerView<'_>, id: u64) -> Result<Option<String>> {
    let verb = |audit: &Audit| match audit.change {
        Change::PayoutApproved(it) if it == id => Some("approved"),
        Change::PayoutRejected(it) if it == id => Some("rejected"),
        Change::PayoutReleased(it) if it == id => Some("cancelled"),
        _ => None,
    };
    let last = latest_audit(view, |audit| verb(audit).is_some())?;
    Ok(last
        .and_then(|it| Some(format!("It was {} by {}: “{}”.", verb(&it)?, it.author, it.reason))))
}

/// Returns the author and the reason of each hold or pause.
fn describe_stops(stops: &[Stop]) -> String {
    let parts = stops.iter().map(|stop| match stop.author.as_str() {
        "" => format!("with the reason “{}”", stop.reason),
        author => format!("by {author}: “{}”", stop.reason),
    });
    Vec::from_iter(parts).join(", and ")
}

impl Writer<'_, '_, '_> {
    pub(super) fn pause(&mut self, is_paused: bool) -> Result<()> {
        match (self.describe_pause()?, is_paused) {
            (None, true) => self.say(
                "No payouts are sent until an operator resumes them. A transaction that was \
                 already broadcast may still execute.",
            ),
            (Some(pause), true) => {
                self.warn(format!("Payouts have already been {pause}."));
                self.say(if self.before.has_rule(Rule::NamedStops)? {
                    "Your pause is added, and payouts resume only when every pause has ended."
                } else {
                    "Your reason replaces that one, also for miners."
                });
            }
            (Some(pause), false) => {
                self.warn(format!("Payouts were {pause}."));
                match self.after.pauses()?.as_slice() {
                    [] => self.say("Payouts are sent again, starting with those that are due."),
                    rest => self.say(format!("Payouts stay paused {}.", describe_stops(rest))),
                }
            }
            (None, false) => {
                let last = latest_audit(self.before, |it| it.change == Change::Paused(false))?;
                self.warn(format!("Payouts have already been resumed{}.", by(last)));
                self.say("Nothing changes.");
            }
        }
        Ok(())
    }

    /// Returns "paused by NAME" and the reason of each pause, if payouts are paused.
    fn describe_pause(&self) -> Result<Option<String>> {
        let pauses = self.before.pauses()?;
        Ok((!pauses.is_empty()).then(|| format!("paused {}", describe_stops(&pauses))))
    }

    pub(super) fn approve_payout(&mut self, id: u64) -> Result<()> {
        let (Some(payout), Some(approved)) = (self.before.payout(id)?, self.after.payout(id)?)
        else {
            return Ok(());
        };
        self.approvals([&payout.first_approval, &payout.approval]);
        if payout.approval.is_some() {
            self.say("It needs no further approval, so nothing changes.");
            return Ok(());
        }
        self.moved_funds(payout.payees.iter().map(|it| (it.address.as_str(), it.debit_atomic)))?;
        self.manual_credits(self.before.credits_in_payout(&payout)?);
        self.payout_sum(&payout)?;
        let mut is_stopped = self.before.is_payout_debited(id)?;
        for payee in &payout.payees {
            is_stopped |= self.before.miner_settings(&payee.address)?.hold.is_some();
        }
        if is_stopped {
            self.say(
                "A recipient has been put on hold or debited, so this payout is not sent. It is \
                 planned again.",
            );
        } else if approved.approval.is_none() {
            self.say("The payout is sent once a second operator also approves it.");
        } else if let Some(pause) = self.describe_pause()? {
            self.warn(format!("Payouts were {pause}."));
            self.say("Once you approve, the payout is signed and sent as soon as payouts resume.");
        } else {
            self.say("Once you approve, the payout is signed and sent. This cannot be undone.");
        }
        Ok(())
    }

    pub(super) fn reject_payout(&mut self, id: u64) -> Result<()> {
        self.release_payout(id)?;
        if let Some(pause) = self.describe_pause()? {
            self.warn(format!("Payouts have already been {pause}. Your reason replaces that one."));
        }
        self.say(
            "Payouts are paused. To exclude an address from the next payout, put it on hold before \
             you resume.",
        );
        Ok(())
    }

    pub(super) fn release_payout(&mut self, id: u64) -> Result<()> {
        let Some(payout) = self.before.payout(id)? else {
            return Ok(());
        };
        // The ledger accepts a repeated cancellation, and does nothing.
        if matches!(payout.status, PayoutStatus::Released { .. }) {
            self.warn("The payout has already returned to the balances.");
            if let Some(decision) = last_decision(self.before, id)? {
                self.warn(decision);
            }
            self.say("Nothing changes.");
            return Ok(());
        }
        self.approvals([&payout.first_approval, &payout.approval]);
        let debits = payout.payees.iter().map(|it| it.debit_atomic).fold(0, u64::saturating_add);
        self.say(format!(
            "The payout has not been signed, and {} returns to the balances of {}.",
            self.amount(debits)?,
            pluralize(payout.payees.len(), "recipient")
        ));
        Ok(())
    }

    fn payout_sum(&mut self, payout: &Payout) -> Result<()> {
        let payees = payout.payees.iter();
        let debits = payees.clone().map(|it| it.debit_atomic).fold(0, u64::saturating_add);
        let sent = payees.map(|it| it.transfer_atomic).fold(0, u64::saturating_add);
        let fee = if debits == sent {
            "The pool pays the network fee.".to_owned()
        } else {
            format!(
                "With the network fee, {} is debited from their balances.",
                self.amount(debits)?
            )
        };
        let recipients = pluralize(payout.payees.len(), "recipient");
        self.say(format!("{} to {recipients}. {fee}", self.amount(sent)?));
        Ok(())
    }

    pub(super) fn approvals(&mut self, approvals: [&Option<Approval>; 2]) {
        for Approval { author, reason, .. } in approvals.into_iter().flatten() {
            self.warn(format!("It has already been approved by {author}: “{reason}”."));
        }
    }

    pub(super) fn manual_credits(&mut self, credits: Vec<ManualCredit>) {
        for credit in credits {
            self.bind(format!("{} {}", credit.index, credit.part_atomic));
            self.description.preview.manual_credits.push(credit.into());
        }
    }

    /// Shows whole addresses, because an attacker can imitate both ends of one.
    pub(super) fn moved_funds<'p>(
        &mut self,
        payments: impl IntoIterator<Item = (&'p str, u64)>,
    ) -> Result<()> {
        for moved in self.before.moves_in(payments)? {
            let (amount, to) = (self.amount(moved.amount_atomic)?, moved.to);
            self.warn(match moved.origin {
                Some(origin) => {
                    let from = origin.miner;
                    let from =
                        from.unwrap_or_else(|| format!("“{}”", account_title(origin.account)));
                    format!("{amount} of this was moved by {} from {from} to {to}.", origin.author)
                }
                None => format!(
                    "{amount} of this was moved by an operator to {to}, through a block, a bonus, \
                     fees, a returned payment or an old move. Check the audit log."
                ),
            });
        }
        Ok(())
    }

    pub(super) fn hold(&mut self, command: &HoldAddress) -> Result<()> {
        let current = self.before.miner_settings(&command.miner)?.hold;
        if let Some(hold) = &current {
            self.warn(format!("The address is on hold {}.", describe_stops(&hold.stops)));
        }
        match (self.after.miner_settings(&command.miner)?.hold, command.is_held) {
            (_, true) => self.say(
                "The address continues to earn rewards but is excluded from every payment that has \
                 not been signed or sent.",
            ),
            (Some(rest), false) => {
                self.say(format!("The address stays on hold {}.", describe_stops(&rest.stops)));
            }
            (None, false) if current.is_some() => self.say("Payouts to this address resume."),
            (None, false) => self.say("The address is not on hold, so nothing changes."),
        }
        Ok(())
    }

    pub(super) fn request_payout(&mut self) -> Result<()> {
        if let Some(pause) = self.describe_pause()? {
            self.warn(format!("Payouts were {pause}."));
        }
        self.say(
            "The next payout sends the balance to this address, even if it is below the payout \
             threshold. A balance that is too small for its network fee is not paid, and the \
             request expires after 7 days.",
        );
        Ok(())
    }

    pub(super) fn preferences(&mut self, address: &str) -> Result<()> {
        let (old, new) =
            (self.before.miner_settings(address)?, self.after.miner_settings(address)?);
        if old.threshold_atomic != new.threshold_atomic {
            let (from, to) =
                (self.amount(old.threshold_atomic)?, self.amount(new.threshold_atomic)?);
            self.say(format!("The minimum payout changes from {from} to {to}."));
        }
        if old.scheme != new.scheme {
            let [from, to] = [old.scheme, new.scheme].map(|it| scheme_name(it).to_uppercase());
            self.say(format!("The scheme changes from {from} to {to}."));
        }
        self.say(
            "Only the fields that you edit are changed. Accounts that track this address are \
             notified.",
        );
        Ok(())
    }
}
