//! Rewinds the timestamps of sales and gateways.

use raftpool_proto::command::SaleState;

use super::{Now, rewrite, rewrite_one};
use crate::accounting::draft::Draft;
use crate::payments::sales::PROVIDERS;
use crate::recipients::policy::DELAY_MS;
use crate::storage::error::CommandError;
use crate::storage::key;

pub(super) fn rewind(draft: &mut Draft<'_>, now: Now) -> Result<(), CommandError> {
    rewrite(draft, key::sales_below(None), |sale| {
        // The real age of the idempotency key is unknown, so another attempt could pay twice.
        if sale.state() == SaleState::Sending && sale.first_attempt_ms > now.0 {
            sale.set_state(SaleState::Unknown);
            sale.reason = "the ledger's time was set back while it was being sent".into();
        }
        // The real age of the price is also unknown.
        if sale.reserved_at_ms > now.0 {
            now.cap(&mut sale.expires_at_ms);
        }
        for approval in sale.approval.iter_mut().chain(&mut sale.first_approval) {
            now.cap(&mut approval.approved_at_ms);
        }
        for refund in &mut sale.refunds {
            now.cap(&mut refund.reported_at_ms);
            now.cap(&mut refund.settled_at_ms);
        }
        now.cap(&mut sale.reserved_at_ms);
        now.cap(&mut sale.first_attempt_ms);
        now.cap(&mut sale.last_attempt_ms);
        now.cap(&mut sale.changed_at_ms);
        now.cap(&mut sale.paid_at_ms);
    })?;
    rewrite_one(draft, key::sales_head(), |head| {
        now.cap_day(&mut head.day);
        now.cap(&mut head.lost_at_ms);
        head.terms_apply_from_ms = head.terms_apply_from_ms.min(now.0 + DELAY_MS);
    })?;
    for provider in PROVIDERS {
        rewrite_one(draft, key::gateway_of(provider), |gateway| {
            now.cap(&mut gateway.paused_at_ms);
            now.cap(&mut gateway.lost_since_ms);
            now.cap(&mut gateway.lost_until_ms);
            now.cap(&mut gateway.reconciled_at_ms);
            if let Some(last) = &mut gateway.reconciliation {
                now.cap(&mut last.since_ms);
                now.cap(&mut last.until_ms);
            }
        })?;
    }
    Ok(())
}
