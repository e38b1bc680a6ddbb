//! Reads miner details and rankings.

use raftpool_base::time::HOUR_MS;
use raftpool_coin_traits::TemplateInfo;
use raftpool_ledger::StateError;
use raftpool_ledger::command::Scheme;
use raftpool_ledger::settings::fee_bps;
use raftpool_ledger::view::{self, LedgerView};

use super::admin_types::{MinerFunds, NextPayout, Preferences};
use super::history::WorkHistory;
use super::stats::MinerStats;
use super::types::{Miner, MinerDetail, TopMiner, TopMiners, WaitingFunds};
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::Ranking;
use crate::foundation::dto::number::blocks_of_work;
use crate::network::next_block::NextBlock;
use crate::payouts::types::{MinerPayout, PayoutSummary};
use crate::workers::totals::{TotalsReader, WorkerTotals};
use crate::workers::types::{Hashrates, last_day};

/// Number of payouts in an operator's view of a miner.
const RECENT_PAYOUTS: usize = 5;

impl MinerFunds {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        miner: &view::Miner,
        next_payout: NextPayout,
    ) -> Result<Self, StateError> {
        let address = &miner.address;
        let payouts = view.miner_payout_outlines(&[address], None, RECENT_PAYOUTS)?;
        let sum = |on_chain: u64, sold: u64| Decimal(u128::from(on_chain) + u128::from(sold));
        let own = |payout: &view::PayoutOutline| MinerPayout {
            payout: PayoutSummary::for_operators(payout),
            ..payout.into()
        };
        Ok(Self {
            confirming_atomic: view.immature_atomic(address)?.into(),
            ready_atomic: miner.balance_atomic.into(),
            sending_atomic: sum(miner.in_flight_atomic, miner.selling_atomic),
            total_paid_atomic: sum(miner.paid_atomic, miner.sold_atomic),
            next_payout,
            payout_requested_at_ms: view.payout_requested_at_ms(address)?,
            recent_payouts: payouts.iter().map(own).collect(),
        })
    }
}

impl TopMiners {
    pub(crate) fn new(census: &MinerStats, by: Ranking, limit: usize) -> Self {
        let rows = match by {
            Ranking::Window => &census.by_window,
            Ranking::Paid => &census.by_paid,
            Ranking::Hashrate => &census.by_hashrate,
        };
        let item = |(miner, hashrate): &(view::Miner, u64)| TopMiner {
            miner: Miner::new(miner.clone(), census.window_score),
            hashrate: *hashrate,
        };
        Self { by: by.into(), items: rows.iter().take(limit).map(item).collect() }
    }
}

impl MinerDetail {
    /// Returns a miner's details, or `None` if it is not in the ledger.
    pub(crate) fn read(
        view: &LedgerView<'_>,
        address: &str,
        totals: &TotalsReader,
        template: Option<&TemplateInfo>,
    ) -> Result<Option<Self>, StateError> {
        let Some(miner) = view.miner(address)? else {
            return Ok(None);
        };
        let (terms, time_ms) = (view.miner_settings(address)?, view.time_ms()?);
        let settings = view.settings()?;
        let WorkerTotals { sums: workers, schemes } = totals.read(view, address)?;
        let spans = view.miner_series(address, last_day(time_ms))?;
        let spans = spans.unwrap_or_default();
        let hashrates = Hashrates::new(workers.hashrate, miner.work, &spans, time_ms);
        let history = WorkHistory::read(view, address, &spans, time_ms)?;
        let hashrate = usual_hashrate(&hashrates, history.is_some(), &spans, time_ms);
        let next = NextBlock::read(view, template)?;
        let if_block_now = next.map(|next| view.window_part_of(next.amount_atomic(), address));
        let estimated_day = next.map(|next| {
            schemes.average(|scheme| {
                let fee = settings.as_ref().map_or(0, |settings| fee_bps(settings, scheme));
                // PPS is the only scheme that does not pay transaction fees.
                let amount =
                    if scheme == Scheme::Pps { next.reward_atomic } else { next.amount_atomic() };
                estimated_day_atomic(hashrate, amount, next.difficulty, fee)
            })
        });
        let payout_provider = if view.is_paid_in_fiat(address)? {
            view.destination(address)?.map(|(_, it)| it.provider())
        } else {
            None
        };
        let sale_minimum = match payout_provider {
            Some(_) => view.sale_minimum_atomic(address, time_ms)?,
            None => None,
        };
        // An owner hides this even from those who know the address.
        let luck = if view.is_hidden_by_owner(address)? { None } else { view.miner_luck(address)? };
        let blocker = payout_provider.map(|_| view.payment_blocker(address, time_ms));
        let waits_for_daily_limit =
            payout_provider.is_none() && view.waits_for_daily_limit(address, time_ms)?;
        Ok(Some(Self {
            payout_provider: payout_provider.map(Into::into),
            sale_minimum_atomic: sale_minimum.map(Decimal::from),
            next_sale: blocker.transpose()?.map(Into::into),
            wallet_payouts_from_ms: view.wallet_payouts_from_ms(address)?,
            is_payout_requested: view.is_payout_requested(address)?,
            fee_margin_atomic: Some(view.fee_margin_atomic(address)?)
                .filter(|margin_atomic| *margin_atomic > 0)
                .map(Decimal::from),
            waiting: view.waiting_until_ms(address)?.map(|until_ms| WaitingFunds {
                amount_atomic: miner.waiting_atomic.into(),
                until_ms,
                payable_atomic: miner.payable_atomic().into(),
            }),
            waits_for_daily_limit,
            miner: Miner::new(miner, view.totals()?.window_score),
            immature_atomic: view.immature_atomic(address)?.into(),
            payout_threshold_atomic: settings.map(|_| terms.threshold_atomic.into()),
            preferences: Preferences::new(&terms),
            on_hold: terms.hold.is_some(),
            if_block_now_atomic: if_block_now.transpose()?.map(Decimal::from),
            estimated_day_atomic: estimated_day.map(Decimal::from),
            scheme: schemes.main.into(),
            fallback_from: schemes.fallback_from.map(Into::into),
            workers,
            hashrates,
            history,
            luck: luck.map(Into::into),
            round_effort: luck.map(|luck| blocks_of_work(luck.round_score)),
        }))
    }
}

/// Returns the hashrate that estimates assume. An average over a longer time than the miner has
/// mined would understate it.
fn usual_hashrate(hashrates: &Hashrates, has_day: bool, spans: &[view::Span], now_ms: u64) -> u64 {
    if has_day {
        hashrates.day
    } else if spans.first().is_some_and(|span| span.start_ms + HOUR_MS <= now_ms) {
        hashrates.hour
    } else {
        hashrates.ten_minutes
    }
}

/// Returns the expected blocks per day times the block reward after the fee.
fn estimated_day_atomic(hashrate: u64, amount_atomic: u64, difficulty: u128, fee_bps: u32) -> u128 {
    const SECONDS_PER_DAY: u128 = 86_400;
    let net_bps = 10_000_u128.saturating_sub(fee_bps.into());
    let day = u128::from(hashrate) * SECONDS_PER_DAY * net_bps;
    // At most 2^64 * 2^17 * 2^14 hashes times 2^51 units. An estimate that saturates is meaningless
    // anyway.
    let earned = day.saturating_mul(amount_atomic.into());
    earned / difficulty.max(1).saturating_mul(10_000)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn daily_estimate_is_expected_blocks_times_net_reward() {
        // A block pays 1,000 units and takes 86,400 hashes, so 1 H/s finds one per day.
        assert_eq!(estimated_day_atomic(1, 1_000, 86_400, 0), 1_000);
        assert_eq!(estimated_day_atomic(3, 1_000, 86_400, 100), 2_970);
        assert_eq!(estimated_day_atomic(0, 1_000, 86_400, 0), 0);
        let saturated = estimated_day_atomic(u64::MAX, u64::MAX, 1, 0);
        assert!(saturated > 0, "{saturated}");
    }
}
