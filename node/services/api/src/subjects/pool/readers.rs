//! Reads the pool's summary and payout state.

use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;

use super::types::{PayoutQueue, PayoutState, Pool, PoolSettings, Window};
use crate::foundation::dto::Hash;
use crate::foundation::dto::number::{blocks_of_work, ratio, time_ms};
use crate::foundation::privacy::redact;
use crate::payouts::types::PayoutSummary;
use crate::workers::types::{Hashrates, last_day};

/// The settings express the PPLNS window in thousandths.
const MILLI: u128 = 1000;

/// Maximum number of miners counted in the payout queue.
const QUEUE_MAX: usize = 10_000;

impl Pool {
    /// Reads the summary for visitors.
    pub(crate) fn public(view: &LedgerView<'_>, queue: PayoutQueue) -> Result<Self, StateError> {
        let mut pool = Self::with_queue(view, queue)?;
        if view.are_miners_hidden()? {
            pool.accounts.hide_payments();
            let payouts = &mut pool.payouts;
            payouts.queue.amount_atomic = None;
            for open in payouts.open.iter_mut().chain(&mut payouts.open_payouts) {
                open.hide_totals();
            }
        }
        Ok(pool)
    }

    /// Reads the pool summary, using a previously counted payout queue.
    pub(crate) fn with_queue(
        view: &LedgerView<'_>,
        queue: PayoutQueue,
    ) -> Result<Self, StateError> {
        let settings = view.settings()?;
        let totals = view.totals()?;
        let time_ms = view.time_ms()?;
        Ok(Self {
            digest: Hash(view.digest()?),
            hashrate: totals.hashrate,
            hashrates: Hashrates::new(
                totals.hashrate,
                totals.work,
                &view.pool_series(last_day(time_ms))?,
                time_ms,
            ),
            last_block_found_at_ms: view.blocks(None, 1)?.first().map(|block| block.found_at_ms),
            accounts: view.accounts()?.into(),
            window: Window {
                blocks_of_work: blocks_of_work(totals.window_score),
                blocks_of_work_max: settings
                    .as_ref()
                    .and_then(|settings| ratio(settings.pplns_window_milli.into(), MILLI)),
            },
            round_effort: blocks_of_work(totals.round_score),
            payouts: PayoutState::read(view, queue)?,
            price: view.current_price(time_ms)?.map(Into::into),
            totals: totals.into(),
            settings: settings.map(PoolSettings::from),
        })
    }
}

impl PayoutState {
    fn read(view: &LedgerView<'_>, queue: PayoutQueue) -> Result<Self, StateError> {
        let last_reserved_at_ms = time_ms(view.last_payout_ms()?);
        let open = view.open_payout_outlines()?;
        let mut paused_reason = view.payouts_paused()?;
        if let Some(reason) = &mut paused_reason {
            redact(view, reason)?;
        }
        Ok(Self {
            paused_reason,
            open: open.first().map(PayoutSummary::from),
            open_payouts: open.iter().map(PayoutSummary::from).collect(),
            queue,
            last_reserved_at_ms,
            next_earliest_at_ms: view.next_payout_ms()?,
            sales: Vec::new(),
        })
    }
}

impl PayoutQueue {
    pub(crate) fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let due = view.due_payouts(QUEUE_MAX)?;
        let amount: u128 = due.iter().map(|(_, balance)| u128::from(*balance)).sum();
        Ok(Self {
            index: view.index()?,
            miners: due.len() as u64,
            amount_atomic: Some(amount.into()),
        })
    }
}
