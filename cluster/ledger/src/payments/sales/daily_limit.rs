//! The daily limit of sales, by UTC day of ledger time.
//!
//! A sale counts from its first attempt, so one that waits delays no ordinary balance (guarantee
//! P9). Before [`Rule::SaleSchedule`](crate::Rule::SaleSchedule), it counts from its reservation.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{GatewaySettings, SaleState};

use super::rate::Rate;
use super::{Sale, gross_minor};
use crate::accounting::draft::Draft;
use crate::payments::large::{LargeBalances, RecentPayee};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::period::day_of;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::each;
use crate::storage::state::Direction;

impl LedgerView<'_> {
    /// Returns the gross total of the sales on the UTC day of `now_ms`.
    pub fn daily_sales_minor(&self, now_ms: u64) -> ViewResult<u64> {
        let head = self.sales_head()?;
        Ok(if head.day >= day_of(now_ms) { head.day_minor } else { 0 })
    }

    pub(super) fn left_today_minor(&self, now_ms: u64) -> ViewResult<u64> {
        let limit_minor = self.gateway_settings()?.daily_limit_minor;
        Ok(limit_minor.saturating_sub(self.daily_sales_minor(now_ms)?))
    }

    pub(super) fn large_sales(
        &self,
        terms: &GatewaySettings,
        rate: Rate,
        now_ms: u64,
    ) -> ViewResult<LargeBalances> {
        self.share_limit(terms, rate, self.recent_large_sales(now_ms)?)
    }

    /// Applies the limit to all sales of the last 24 hours, and to those of the 24 hours before.
    /// Sellers are due a day after their last sale, so the former alone can miss all of them.
    pub(super) fn recent_days(
        &self,
        terms: &GatewaySettings,
        rate: Rate,
        now_ms: u64,
    ) -> ViewResult<Vec<LargeBalances>> {
        let mut days = [Vec::new(), Vec::new()];
        each(self.state, key::sales_below(None), Direction::Descending, |_, sale| {
            // A sale is sent within a day. One that was recorded after a restore is out of order.
            if !sale.is_restored && sale.reserved_at_ms.saturating_add(3 * DAY_MS) < now_ms {
                return Ok(ControlFlow::Break(()));
            }
            let age_ms = now_ms.saturating_sub(sale.first_attempt_ms);
            match sale.state() {
                SaleState::Returned => {}
                SaleState::Reserved => days[0].push(sale),
                _ if age_ms < DAY_MS => days[0].push(sale),
                _ if age_ms < 2 * DAY_MS => days[1].push(sale),
                _ => {}
            }
            Ok(ControlFlow::Continue(()))
        })?;
        days.into_iter().map(|sales| self.share_limit(terms, rate, sales)).collect()
    }

    fn share_limit(
        &self,
        terms: &GatewaySettings,
        rate: Rate,
        sales: Vec<Sale>,
    ) -> ViewResult<LargeBalances> {
        let mut recent = BTreeMap::<String, RecentPayee>::new();
        for sale in sales {
            let payee = recent.entry(sale.miner.clone()).or_default();
            payee.debits = payee.debits.saturating_add(gross_minor(&sale));
            payee.balance = rate.value_minor(self.payable_balance(&sale.miner)?);
        }
        Ok(LargeBalances::new(terms.daily_limit_minor, terms.min_minor, recent))
    }

    /// Includes unsent sales, which could otherwise all be approved at once and take the whole limit.
    fn recent_large_sales(&self, now_ms: u64) -> ViewResult<Vec<Sale>> {
        let mut recent = Vec::new();
        for id in self.sales_head()?.large_ids {
            recent.extend(self.sale(id)?.filter(|sale| match sale.state() {
                SaleState::Reserved => true,
                SaleState::Returned => false,
                _ => now_ms < sale.first_attempt_ms.saturating_add(DAY_MS),
            }));
        }
        Ok(recent)
    }
}

/// Charges a new sale to the half of the limit that large balances share.
pub(super) fn count_large(draft: &mut Draft<'_>, sale: &Sale) -> Result<(), CommandError> {
    let recent = draft.view().recent_large_sales(draft.time_ms)?;
    draft.change(key::sales_head(), |head| {
        head.large_ids = recent.iter().chain([sale]).map(|it| it.id).collect();
        Ok(())
    })
}

/// Adds a sale to the total of the day of `time_ms`, unless a later day has started.
pub(super) fn count(draft: &mut Draft<'_>, sale: &Sale, time_ms: u64) -> Result<(), CommandError> {
    let day = day_of(time_ms);
    draft.change(key::sales_head(), |head| {
        if day > head.day {
            (head.day, head.day_minor) = (day, 0);
        }
        if day == head.day {
            head.day_minor = head.day_minor.saturating_add(gross_minor(sale));
        }
        Ok(())
    })
}

/// Removes a sale that the provider has not paid from its day's total. An operator's word does not
/// suffice for that (guarantee P13).
pub(super) fn refund(draft: &mut Draft<'_>, sale: &Sale) -> Result<(), CommandError> {
    draft.change(key::sales_head(), |head| {
        if sale.attempts > 0 && head.day == day_of(sale.first_attempt_ms) {
            head.day_minor = head.day_minor.saturating_sub(gross_minor(sale));
        }
        Ok(())
    })
}
