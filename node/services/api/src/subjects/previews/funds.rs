//! Moves of funds, withdrawals of fees, and blocks that wait for an operator.

use raftpool_ledger::command::{Account, AdoptBlock, MoveFunds, Scheme, WithdrawFees};
use raftpool_ledger::text::duration;
use raftpool_ledger::view::{Change, Result, is_delaying};

use super::Writer;
use crate::foundation::admin::{account_title, what_waits};

impl Writer<'_, '_, '_> {
    pub(super) fn move_funds(&mut self, moved: &MoveFunds) -> Result<()> {
        let (from, to) = (holder(moved, moved.from()), holder(moved, moved.to()));
        self.say(format!(
            "{} moves from {from} to {to}. This changes the ledger only, and can be reversed in the \
             audit log.",
            self.amount(moved.amount_atomic)?
        ));
        self.balance(&moved.miner)
    }

    pub(super) fn reverse_move(&mut self, index: u64) -> Result<()> {
        let audits = self.before.audits(Some(index.saturating_add(1)), 1)?;
        let Some(audit) = audits.into_iter().find(|it| it.index == index) else {
            return Ok(());
        };
        // A withdrawal of fees has one move for each account.
        for change in [&audit.change].into_iter().chain(&audit.more) {
            if let Change::FundsMoved(moved) = change {
                let (from, to) = (holder(moved, moved.to()), holder(moved, moved.from()));
                let amount = self.amount(moved.amount_atomic)?;
                self.say(format!("{amount} moves back from {from} to {to}."));
            }
        }
        let Change::FundsMoved(moved) = &audit.change else {
            return Ok(());
        };
        if moved.to() == Account::Mature {
            self.say(
                "It is also taken from a payment that is waiting. Any part that was already signed \
                 or sent is withheld from the miner’s future earnings.",
            );
        }
        self.balance(&moved.miner)
    }

    pub(super) fn confirm_move(&mut self, index: u64) -> Result<()> {
        let audits = self.before.audits(Some(index.saturating_add(1)), 1)?;
        let Some((audit, moved)) = audits.first().zip(self.before.waiting_move(index)?) else {
            return Ok(());
        };
        self.say(format!(
            "{} made this change: “{}”. Ask them in person, because a payment cannot be undone.",
            audit.author, audit.reason
        ));
        if is_delaying(&moved) {
            let what = what_waits(&moved, self.before.currency()?);
            self.say(format!("This ends the wait for {what}."));
        }
        Ok(())
    }

    /// Says what waits because a single operator has made this change.
    pub(super) fn wait(&mut self) -> Result<()> {
        if let Some(moved) = self.after.waiting_move(self.after.index()?)?.filter(is_delaying) {
            self.mention(format!(
                "All operators are notified. There is a wait of {} for {}, unless another \
                 operator or `raftpool pool confirm` ends it.",
                duration(moved.until_ms.saturating_sub(self.after.time_ms()?)),
                what_waits(&moved, self.before.currency()?)
            ));
        }
        Ok(())
    }

    pub(super) fn withdraw_fees(&mut self, command: &WithdrawFees) -> Result<()> {
        self.say(format!(
            "{} is credited to the balance of {}, and sent with an ordinary payout. You can reverse \
             a withdrawal in the audit log.",
            self.amount(command.amount_atomic)?,
            command.miner
        ));
        Ok(())
    }

    fn balance(&mut self, address: &str) -> Result<()> {
        if address.is_empty() {
            return Ok(());
        }
        let [old, new] = [self.before.miner(address)?, self.after.miner(address)?]
            .map(|miner| miner.map_or(0, |it| it.balance_atomic));
        if old != new {
            let (old, new) = (self.amount(old)?, self.amount(new)?);
            self.mention(format!("The miner’s balance changes from {old} to {new}."));
        }
        Ok(())
    }

    pub(super) fn acknowledge_block(&mut self, hash: &[u8]) -> Result<()> {
        self.warn_of_acknowledgement(hash)?;
        self.say("The block no longer raises an alarm. Nobody is credited for it.");
        Ok(())
    }

    /// The amounts for each miner are in the distribution's own preview.
    pub(super) fn distribute_block(&mut self, command: &AdoptBlock) -> Result<()> {
        self.warn_of_acknowledgement(&command.hash)?;
        self.say(match command.scheme() {
            Scheme::Pplns => {
                "A PPLNS block is distributed using the weights closest to the time it was mined."
            }
            Scheme::Solo => "A solo block is credited to its finder.",
            _ => "A PPS or FPPS block is credited to the reserve.",
        });
        self.bind(command.weights_block_number);
        // The first confirmation of a series stands for the blocks that follow it.
        let strays = self.before.stray_blocks()?;
        self.bind(strays.iter().filter(|it| it.acknowledgement.is_none()).count());
        Ok(())
    }

    fn warn_of_acknowledgement(&mut self, hash: &[u8]) -> Result<()> {
        let Ok(hash) = hash.try_into() else {
            return Ok(());
        };
        if let Some(it) = self.before.stray_block(hash)?.and_then(|it| it.acknowledgement) {
            self.warn(format!("It has been acknowledged by {}: “{}”.", it.author, it.reason));
        }
        Ok(())
    }

    pub(super) fn settle_block(&mut self, amount_atomic: u64) -> Result<()> {
        self.say(format!(
            "The daemon reports the same reward. The block settles with {}, which is then credited.",
            self.amount(amount_atomic)?
        ));
        Ok(())
    }
}

/// Names one side of a move.
fn holder(moved: &MoveFunds, account: Account) -> String {
    match account {
        Account::Mature => format!("the balance of {}", moved.miner),
        _ => format!("“{}”", account_title(account)),
    }
}
