//! Payout requests by the owners of addresses.
//!
//! Addresses cost nothing, so these requests share no limit and cost nobody else anything
//! (guarantee P9). They are paid after every due balance, and the largest first, so that splitting a
//! balance only moves it back. The miner bears the network fee even if the pool pays the others'.

use std::ops::ControlFlow::{Break, Continue};

use raftpool_proto::ledger as row;

use super::{LIFETIME_MS, is_open};
use crate::accounting::audits::audit;
use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::payments::payouts::fee_budget::FEE_SHARE_MAX_PERCENT;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::{each, text};
use crate::storage::scan::Scan;
use crate::storage::state::{Direction, StateError};

/// The number of index entries that a new request checks for expiry.
const EXPIRY_BATCH_MAX: usize = 64;

/// Whether an owner can request a payout, and what it would cost.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestTerms {
    pub blocker: Option<RequestBlocker>,
    pub balance_atomic: u64,
    /// The smallest balance that can bear `fee_atomic`.
    pub minimum_atomic: u64,
    /// One payee's part of the newest payout's fee budget; `None` if no payout shows it. Only the
    /// leader's wallet knows the next fee.
    pub fee_atomic: Option<u64>,
    /// The most that a payout charges this balance, unless the leader's configuration differs.
    pub fee_max_atomic: u64,
}

/// Why an owner cannot request a payout now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RequestBlocker {
    Held,
    /// The address is paid through a gateway, or waits because those payments were stopped.
    Gateway,
    /// A request is waiting for its payout.
    Open,
    /// The owner has made a request within the last week.
    TooSoon {
        until_ms: u64,
    },
    /// The balance cannot bear the network fee.
    TooSmall,
}

/// Records a request. Repeating an open one changes nothing.
pub(crate) fn create(draft: &mut Draft<'_>, miner: &str, reason: &str) -> Result<(), CommandError> {
    let terms = draft.view().owner_request_terms(miner, draft.time_ms)?;
    let rejected = |problem: &str| Err(invalid("requests_payout", problem).into());
    match terms.blocker {
        None => {}
        Some(RequestBlocker::Open) => return Ok(()),
        Some(RequestBlocker::Held) => return Err(Rejection::AddressHeld(miner.to_owned()).into()),
        Some(RequestBlocker::Gateway) => return rejected("needs an address that is paid on chain"),
        Some(RequestBlocker::TooSoon { .. }) => return rejected("is allowed once a week"),
        Some(RequestBlocker::TooSmall) => {
            let minimum = draft.coin.currency.amount(terms.minimum_atomic);
            return rejected(&format!("needs a balance of {minimum} to bear the network fee"));
        }
    }
    close(draft, miner, |_| true)?;
    close_expired(draft)?;
    let balance_atomic = terms.balance_atomic;
    let mut owner = draft.get_or_default(&key::owner(miner))?;
    owner.payout_request = Some(row::OwnerPayoutRequest {
        requested_at_ms: draft.time_ms,
        last_payout_id: draft.get_or_default(&key::payout_head())?.last_id,
        balance_atomic,
    });
    draft.put(key::owner(miner), &owner);
    let reference = row::Reference { number: balance_atomic };
    draft.put(key::owner_request(balance_atomic, miner), &reference);
    audit(draft, reason, row::audit::Change::PayoutRequested(miner.to_owned()))?;
    Ok(())
}

/// Closes a payee's request if the confirmed payout was reserved after it.
pub(super) fn fulfil(
    draft: &mut Draft<'_>,
    miner: &str,
    payout_id: u64,
) -> Result<(), CommandError> {
    close(draft, miner, |request| request.last_payout_id < payout_id)
}

/// Closes the expired requests that a selection of payees would read first.
fn close_expired(draft: &mut Draft<'_>) -> Result<(), CommandError> {
    let now_ms = draft.time_ms;
    let first = draft.view().page_rev(key::owner_requests(), EXPIRY_BATCH_MAX, |key, _| {
        text(key::text_after_number(key))
    })?;
    for miner in first {
        close(draft, &miner, |request| !is_open(request.requested_at_ms, now_ms))?;
    }
    Ok(())
}

/// Removes a request from the index if it `is_over`. Its time stays, for the weekly limit.
fn close(
    draft: &mut Draft<'_>,
    miner: &str,
    is_over: impl FnOnce(&row::OwnerPayoutRequest) -> bool,
) -> Result<(), CommandError> {
    let mut owner = draft.get_or_default(&key::owner(miner))?;
    if let Some(request) = &mut owner.payout_request
        && request.balance_atomic > 0
        && is_over(request)
    {
        draft.delete(key::owner_request(request.balance_atomic, miner));
        request.balance_atomic = 0;
        draft.put(key::owner(miner), &owner);
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns whether the owner of an address can request a payout at `now_ms`, and its cost.
    pub fn owner_request_terms(&self, miner: &str, now_ms: u64) -> ViewResult<RequestTerms> {
        let balance_atomic = self.payable_balance(miner)?;
        let fee_atomic = self.newest_fee_share_atomic()?;
        // A fee is at most this part of a balance, which the percentage divides without remainder.
        let parts = u64::from(100 / FEE_SHARE_MAX_PERCENT);
        let minimum_atomic = fee_atomic.unwrap_or(1).saturating_mul(parts);
        let now_ms = now_ms.max(self.time_ms()?);
        let recent = self.owner_request(miner)?.filter(|it| is_open(it.requested_at_ms, now_ms));
        let by_operator = self.payout_requested_at_ms(miner)?.filter(|it| is_open(*it, now_ms));
        let blocker = if self.load(key::hold(miner))?.is_some() {
            Some(RequestBlocker::Held)
        } else if self.is_sold_without(&[], miner)? {
            Some(RequestBlocker::Gateway)
        } else if by_operator.is_some() || recent.is_some_and(|it| it.balance_atomic > 0) {
            Some(RequestBlocker::Open)
        } else if let Some(request) = recent {
            let until_ms = request.requested_at_ms.saturating_add(LIFETIME_MS);
            Some(RequestBlocker::TooSoon { until_ms })
        } else {
            (balance_atomic < minimum_atomic).then_some(RequestBlocker::TooSmall)
        };
        let fee_max_atomic = balance_atomic / parts;
        Ok(RequestTerms { blocker, balance_atomic, minimum_atomic, fee_atomic, fee_max_atomic })
    }

    /// Returns whether a balance is payable only because of its owner's request, and so bears its
    /// part of the network fee on any pool.
    pub fn is_paid_at_owners_cost(&self, miner: &str) -> ViewResult<bool> {
        Ok(self.has_owner_request(miner)? && self.due_since_ms(miner)?.is_none())
    }

    /// Returns whether the owner of an address has an open request.
    pub(crate) fn has_owner_request(&self, miner: &str) -> ViewResult<bool> {
        let Some(request) = self.owner_request(miner)? else {
            return Ok(false);
        };
        Ok(request.balance_atomic > 0 && is_open(request.requested_at_ms, self.time_ms()?))
    }

    /// Extends all of the due balances to `limit` with those that owners have requested.
    pub(crate) fn with_owner_requests(
        &self,
        mut due: Vec<(String, u64)>,
        limit: usize,
    ) -> ViewResult<Vec<(String, u64)>> {
        let queued = due.len();
        if queued >= limit {
            return Ok(due);
        }
        each(self.state, key::owner_requests(), Direction::Descending, |key, _| {
            let miner = text(key::text_after_number(key))?;
            if self.has_owner_request(&miner)? && due[..queued].iter().all(|it| it.0 != miner) {
                due.extend(self.unheld_balance(&miner)?.map(|it| (miner, it)));
            }
            Ok(if due.len() < limit { Continue(()) } else { Break(()) })
        })?;
        Ok(due)
    }

    fn owner_request(&self, miner: &str) -> ViewResult<Option<row::OwnerPayoutRequest>> {
        Ok(self.load(key::owner(miner))?.and_then(|owner| owner.payout_request))
    }

    /// Rounds up, as the planner does.
    fn newest_fee_share_atomic(&self) -> ViewResult<Option<u64>> {
        let id = self.load(key::payout_head())?.unwrap_or_default().last_id;
        let payout = self.load(key::payout(id))?.unwrap_or_default();
        let budget_atomic = payout
            .payees
            .iter()
            .map(|payee| payee.debit_atomic.saturating_sub(payee.transfer_atomic))
            .fold(payout.pool_fee_budget_atomic, u64::saturating_add);
        let payees = payout.payees.len() as u64;
        Ok((budget_atomic > 0 && payees > 0).then(|| budget_atomic.div_ceil(payees)))
    }
}

/// Verifies the index against the owners' records.
pub(crate) fn verify(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let mut expected = Vec::new();
    scan.each(key::owners(), |key, owner| {
        let balance_atomic = owner.payout_request.map_or(0, |request| request.balance_atomic);
        if balance_atomic > 0 {
            let miner = text(key::text_after_kind(key))?;
            expected.push((key::owner_request(balance_atomic, &miner), balance_atomic));
        }
        Ok(())
    })?;
    scan.check_indexes([key::owner_requests()], expected)
}
