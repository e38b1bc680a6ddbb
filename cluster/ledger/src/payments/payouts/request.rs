//! Requests to pay a balance that is below the payout threshold, such as a leaving miner's.
//!
//! A request only adds the address to the payable ones. Approvals, the daily limit and the limit on
//! the network fee apply as to any payout. An operator's request joins the queue like a balance that
//! has just become due, and an owner's ([`by_owner`]) waits behind the queue.

pub(crate) mod by_owner;

use raftpool_base::time::WEEK_MS;
use raftpool_proto::command::RequestPayout;
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_known, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::payout_order::PayoutOrder;
use crate::payments::miner_settings::check_not_held;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::text;

/// Every selection of payees reads all of the operators' requests.
const REQUESTS_MAX: usize = 256;
/// A balance that is too small for its network fee would otherwise keep its request permanently.
const LIFETIME_MS: u64 = WEEK_MS;

/// Records a request, and deletes the expired ones.
pub(crate) fn create(
    draft: &mut Draft<'_>,
    command: &RequestPayout,
) -> Result<Outcome, CommandError> {
    let miner = &command.miner;
    check_reason(&command.reason)?;
    check_known(draft, miner)?;
    check_not_held(draft, miner)?;
    if draft.get_or_default(&key::miner(miner))?.balance_atomic == 0 {
        return Err(invalid("miner", "has no balance").into());
    }
    if draft.view().is_sold_without(&[], miner)? {
        return Err(invalid("miner", "has a payment destination, and is not paid on chain").into());
    }
    let requests = draft.view().payout_requests()?;
    let mut others = 0;
    for (address, request) in requests {
        if !is_open(request.requested_at_ms, draft.time_ms) {
            draft.delete(key::payout_request(&address));
        } else if address != *miner {
            others += 1;
        }
    }
    if others >= REQUESTS_MAX {
        let problem = format!("cannot be added to {REQUESTS_MAX} open requests: wait for a payout");
        return Err(invalid("miner", problem).into());
    }
    let request = row::PayoutRequest {
        requested_at_ms: draft.time_ms,
        last_payout_id: draft.get_or_default(&key::payout_head())?.last_id,
    };
    draft.put(key::payout_request(miner), &request);
    audit(draft, &command.reason, row::audit::Change::PayoutRequested(miner.clone()))?;
    Ok(Outcome::Done)
}

/// Deletes the requests that a confirmed payout has fulfilled.
pub(super) fn fulfil(draft: &mut Draft<'_>, payout: &row::Payout) -> Result<(), CommandError> {
    for payee in &payout.payees {
        let record_key = key::payout_request(&payee.address);
        if draft.get(&record_key)?.is_some_and(|request| request.last_payout_id < payout.id) {
            draft.delete(record_key);
        }
        by_owner::fulfil(draft, &payee.address, payout.id)?;
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns whether a miner's balance is payable regardless of the payout thresholds.
    pub fn is_payout_requested(&self, miner: &str) -> ViewResult<bool> {
        Ok(self.payout_requested_at_ms(miner)?.is_some() || self.has_owner_request(miner)?)
    }

    /// Returns the ledger time of an operator's open request for a miner.
    pub fn payout_requested_at_ms(&self, miner: &str) -> ViewResult<Option<u64>> {
        let Some(request) = self.load(key::payout_request(miner))? else {
            return Ok(None);
        };
        Ok(is_open(request.requested_at_ms, self.time_ms()?).then_some(request.requested_at_ms))
    }

    /// Returns the positive balances that have an operator's open request and are not on hold.
    pub(crate) fn requested_balances(&self) -> ViewResult<Vec<(String, u64)>> {
        let mut balances = Vec::new();
        for (address, request) in self.payout_requests()? {
            if is_open(request.requested_at_ms, self.time_ms()?) {
                balances.extend(self.unheld_balance(&address)?.map(|it| (address, it)));
            }
        }
        Ok(balances)
    }

    /// Returns the ledger time at which a balance became due or an operator requested it. Returns
    /// `None` if it is not due, or command version 13 is not finalized.
    pub fn due_since_ms(&self, miner: &str) -> ViewResult<Option<u64>> {
        if let PayoutOrder::LargestFirst = self.payout_order()? {
            return Ok(None);
        }
        let due = self.load(key::miner(miner))?.and_then(|record| record.due);
        match due {
            Some(due) => Ok(Some(due.time_ms)),
            None => self.payout_requested_at_ms(miner),
        }
    }

    /// Returns a miner's balance if it is positive and not on hold.
    fn unheld_balance(&self, miner: &str) -> ViewResult<Option<u64>> {
        let balance_atomic = self.payable_balance(miner)?;
        let is_held = self.load(key::hold(miner))?.is_some();
        Ok((balance_atomic > 0 && !is_held).then_some(balance_atomic))
    }

    fn payout_requests(&self) -> ViewResult<Vec<(String, row::PayoutRequest)>> {
        self.page(key::payout_requests(), REQUESTS_MAX, |key, request| {
            Ok((text(key::text_after_kind(key))?, request))
        })
    }
}

fn is_open(requested_at_ms: u64, now_ms: u64) -> bool {
    now_ms < requested_at_ms.saturating_add(LIFETIME_MS)
}
