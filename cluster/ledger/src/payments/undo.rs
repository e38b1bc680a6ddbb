//! What a debit or a hold means for an address's payments (guarantee P12).
//!
//! Both stop a payment in the same way: the ledger does not let it be signed or sent, and the leader
//! cancels it. A debit of reserved coins is debt until then, and the refund repays it. What has been
//! signed or sent cannot be stopped, and the command's audit entry says how much that is.

use raftpool_proto::command::SaleState;
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::Undone;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::journal::moved;
use crate::accounting::miners::OpenMiner;
use crate::payments::payouts::open_ids;
use crate::payments::sales;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// An address's coins in payments that are not final.
#[derive(Default)]
pub(crate) struct OpenPayments {
    /// Neither signed nor sent.
    pub(crate) waiting_atomic: u64,
    pub(crate) sent_atomic: u64,
    /// In abandoned payouts that may still execute, although the balance has their coins back.
    pub(crate) abandoned_atomic: u64,
}

/// Checks that the pool still has the coins of a debit that must not create debt.
pub(crate) fn check_debit(
    draft: &Draft<'_>,
    open: &OpenMiner,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    let held_atomic = draft.view().open_payments(&open.address)?.held_atomic(&open.miner);
    // An amount that the miner never had is rejected with the debit itself.
    if amount_atomic <= held_atomic || amount_atomic > open.miner.earned_atomic {
        return Ok(());
    }
    let problem = format!(
        "must be at most {}: the other {} has already been signed or sent, and can only become debt",
        draft.coin.currency.amount(held_atomic),
        draft.coin.currency.amount(amount_atomic - held_atomic)
    );
    Err(invalid("amount_atomic", problem).into())
}

/// Records the effect of a debit that is about to be made.
pub(crate) fn record_debit(
    draft: &mut Draft<'_>,
    open: &mut OpenMiner,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    if amount_atomic == 0 || !draft.has_rule(Rule::UndonePayments)? {
        return Ok(());
    }
    let payments = draft.view().open_payments(&open.address)?;
    let certain_atomic =
        payments.held_atomic(&open.miner).saturating_sub(payments.abandoned_atomic);
    let in_time_atomic = amount_atomic.min(certain_atomic);
    let stopped_atomic = in_time_atomic.saturating_sub(open.miner.balance_atomic);
    add(draft, stopped_atomic, amount_atomic - in_time_atomic);
    moved::debit_reserved(&mut open.miner, amount_atomic);
    sales::approval::forget(draft, &open.address)
}

/// Records the effect of a hold.
pub(crate) fn record_hold(draft: &mut Draft<'_>, address: &str) -> Result<(), CommandError> {
    if !draft.has_rule(Rule::UndonePayments)? {
        return Ok(());
    }
    let payments = draft.view().open_payments(address)?;
    let too_late_atomic = payments.sent_atomic.saturating_add(payments.abandoned_atomic);
    add(draft, payments.waiting_atomic, too_late_atomic);
    sales::approval::forget(draft, address)
}

fn add(draft: &mut Draft<'_>, stopped_atomic: u64, too_late_atomic: u64) {
    if stopped_atomic > 0 || too_late_atomic > 0 {
        let undone = draft.undone.get_or_insert_default();
        undone.stopped_atomic = undone.stopped_atomic.saturating_add(stopped_atomic);
        undone.too_late_atomic = undone.too_late_atomic.saturating_add(too_late_atomic);
    }
}

impl OpenPayments {
    /// Returns what the miner's balance would be if the waiting payments were cancelled.
    fn held_atomic(&self, miner: &row::Miner) -> u64 {
        miner.balance_atomic.saturating_add(self.waiting_atomic).saturating_sub(miner.debt_atomic)
    }
}

impl LedgerView<'_> {
    /// Returns what the command at a log index meant for payments, if it concerned any.
    pub fn undone_at(&self, index: u64) -> ViewResult<Option<Undone>> {
        Ok(self.load(key::audit(index))?.and_then(|audit| audit.undone))
    }

    pub(crate) fn open_payments(&self, address: &str) -> ViewResult<OpenPayments> {
        let miner = self.load(key::miner(address))?.unwrap_or_default();
        let debit_in = |payout: row::Payout| {
            let own = payout.payees.iter().find(|payee| payee.address == address);
            own.map_or(0, |payee| payee.debit_atomic)
        };
        let mut payments = OpenPayments::default();
        if miner.in_flight_atomic > 0 {
            for id in open_ids(&self.load(key::payout_head())?.unwrap_or_default()) {
                let unsigned = self.load(key::payout(id))?.filter(|it| it.variants == 0);
                payments.waiting_atomic += unsigned.map_or(0, debit_in);
            }
        }
        if miner.selling_atomic > 0 {
            for sale in self.open_sales()? {
                if sale.miner == address && sale.state() == SaleState::Reserved {
                    payments.waiting_atomic += sale.amount_atomic;
                }
            }
        }
        let open_atomic = miner.in_flight_atomic.saturating_add(miner.selling_atomic);
        payments.sent_atomic = open_atomic.saturating_sub(payments.waiting_atomic);
        for id in self.executable_abandoned_ids()? {
            let debit_atomic = self.load(key::payout(id))?.map_or(0, debit_in);
            payments.abandoned_atomic = payments.abandoned_atomic.saturating_add(debit_atomic);
        }
        Ok(payments)
    }
}
