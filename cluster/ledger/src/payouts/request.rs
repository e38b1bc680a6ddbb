//! Requests to pay a balance that is below the payout threshold, such as a leaving miner's.
//!
//! A request only adds the address to the payable ones. Approvals, the daily limit and the limit on
//! the network fee apply as to any payout.

use raftpool_base::time::WEEK_MS;
use raftpool_proto::ledger as row;

use crate::audits::audit;
use crate::check::{check_reason, invalid};
use crate::command::RequestPayout;
use crate::draft::Draft;
use crate::error::CommandError;
use crate::miner_settings::{check_known, check_not_held};
use crate::reader::{LedgerView, Result as ViewResult};
use crate::record::text;
use crate::{Outcome, key};

/// Every selection of payees reads all requests.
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
        if !is_open(&request, draft.time_ms) {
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
    }
    Ok(())
}

impl LedgerView<'_> {
    /// Returns whether a miner's balance is payable regardless of the payout thresholds.
    pub fn is_payout_requested(&self, miner: &str) -> ViewResult<bool> {
        Ok(self.payout_requested_at_ms(miner)?.is_some())
    }

    /// Returns the ledger time of a miner's open request.
    pub(crate) fn payout_requested_at_ms(&self, miner: &str) -> ViewResult<Option<u64>> {
        let Some(request) = self.load(key::payout_request(miner))? else {
            return Ok(None);
        };
        Ok(is_open(&request, self.time_ms()?).then_some(request.requested_at_ms))
    }

    /// Returns the positive balances that have an open request and are not on hold.
    pub(crate) fn requested_balances(&self) -> ViewResult<Vec<(String, u64)>> {
        let mut balances = Vec::new();
        for (address, request) in self.payout_requests()? {
            let balance_atomic =
                self.load(key::miner(&address))?.unwrap_or_default().balance_atomic;
            let is_held = self.load(key::hold(&address))?.is_some();
            if balance_atomic > 0 && !is_held && is_open(&request, self.time_ms()?) {
                balances.push((address, balance_atomic));
            }
        }
        Ok(balances)
    }

    fn payout_requests(&self) -> ViewResult<Vec<(String, row::PayoutRequest)>> {
        self.page(key::payout_requests(), REQUESTS_MAX, |key, request| {
            Ok((text(key::text_after_kind(key))?, request))
        })
    }
}

fn is_open(request: &row::PayoutRequest, now_ms: u64) -> bool {
    now_ms < request.requested_at_ms.saturating_add(LIFETIME_MS)
}
