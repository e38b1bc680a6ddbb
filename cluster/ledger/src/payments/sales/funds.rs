//! Tracks whether the pool's account with a provider lacks funds (guarantee P10).
//!
//! Only a payment shows that the account was refilled, and a provider replays its rejection of a
//! key. The rejected sale is therefore returned, and new sales follow an hour later.

use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_proto::command::Provider;

use super::{PROVIDERS, Sale};
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

const RETRY_MS: u64 = HOUR_MS;
/// For this long, a rejection shows a shortage by itself. Afterwards, the shortage lasts only while
/// somebody is due, and any payment ends it.
const REJECTION_VALID_MS: u64 = 2 * DAY_MS;

impl LedgerView<'_> {
    /// Returns whether the pool's account was too low for a sale, is not known to have been
    /// refilled, and is still needed.
    pub fn lacks_funds(&self, provider: Provider, now_ms: u64) -> ViewResult<bool> {
        let Some(age_ms) = self.shortage_age_ms(provider, now_ms)? else {
            return Ok(false);
        };
        Ok(age_ms < REJECTION_VALID_MS
            || self.has_rule(Rule::LastingShortage)? && self.may_anyone_be_due(provider, now_ms)?)
    }

    /// Returns whether it is too early to try the provider again.
    pub(super) fn awaits_funds(&self, provider: Provider, now_ms: u64) -> ViewResult<bool> {
        Ok(self.shortage_age_ms(provider, now_ms)?.is_some_and(|age_ms| age_ms < RETRY_MS))
    }

    /// Without a price, it is unknown who has reached the minimum of a sale.
    fn may_anyone_be_due(&self, provider: Provider, now_ms: u64) -> ViewResult<bool> {
        Ok(self.open_sales()?.iter().any(|sale| sale.provider() == provider)
            || self.awaits_price(now_ms)?
            || self.due_sales(now_ms)?.iter().any(|due| due.provider == provider))
    }

    fn shortage_age_ms(&self, provider: Provider, now_ms: u64) -> ViewResult<Option<u64>> {
        Ok(self.unfunded_sale(provider)?.map(|sale| now_ms.saturating_sub(sale.changed_at_ms)))
    }

    fn unfunded_sale(&self, provider: Provider) -> ViewResult<Option<Sale>> {
        match self.gateway(provider)?.unfunded_sale_id {
            0 => Ok(None),
            id => self.sale(id),
        }
    }
}

pub(super) fn record_shortage(draft: &mut Draft<'_>, sale: &Sale) -> Result<(), CommandError> {
    set_unfunded(draft, sale.provider(), sale.id)
}

/// Ends a shortage if this payment shows new funds. A smaller one may have used what was left.
pub(super) fn record_payment(draft: &mut Draft<'_>, sale: &Sale) -> Result<(), CommandError> {
    let Some(unfunded) = draft.view().unfunded_sale(sale.provider())? else {
        return Ok(());
    };
    let is_outdated = draft.has_rule(Rule::LastingShortage)?
        && draft.time_ms.saturating_sub(unfunded.changed_at_ms) >= REJECTION_VALID_MS;
    let is_refilled = sale.first_attempt_ms > unfunded.last_attempt_ms
        && (is_outdated || sale.miner == unfunded.miner || sale.net_minor >= unfunded.net_minor);
    if is_refilled { set_unfunded(draft, sale.provider(), 0) } else { Ok(()) }
}

/// Forgets the shortages that have ended, so that the next due balance does not revive them.
pub(crate) fn forget_ended(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    for provider in PROVIDERS {
        let view = draft.view();
        if view.unfunded_sale(provider)?.is_some() && !view.lacks_funds(provider, draft.time_ms)? {
            set_unfunded(draft, provider, 0)?;
        }
    }
    Ok(())
}

fn set_unfunded(draft: &mut Draft<'_>, provider: Provider, id: u64) -> Result<(), CommandError> {
    draft.change(key::gateway_of(provider), |gateway| {
        gateway.unfunded_sale_id = id;
        Ok(())
    })
}
