//! Payments that appear in PayPal's history without their key.
//!
//! Such a payment is matched by the transaction ID of a sale's payout item. An unmatched payment is
//! assumed to be unrelated activity on the account, unless it could be a sale that would then be
//! paid twice.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_ledger::command::SaleState;
use raftpool_ledger::sales::{Gateway, Sale};

use super::reconcile::{MARGIN_MS, is_live};
use super::send::net_amount;
use super::{Driver, Step};
use crate::paypal::transaction_id;
use crate::{ListedPayment, Listing, Provider, ProviderError};

impl Driver {
    /// Matches keyless payments to `sales`, sets their keys, and moves them to the listing's
    /// payments.
    pub(super) async fn identify(
        &mut self,
        provider: &dyn Provider,
        sales: &[Sale],
        listing: &mut Listing,
    ) -> Step {
        let recent: BTreeSet<&str> = sales.iter().map(|it| it.provider_id.as_str()).collect();
        self.leader_state.transaction_ids.retain(|id, _| recent.contains(id.as_str()));
        let listed: BTreeSet<String> = listing.payments.iter().map(|it| it.key.clone()).collect();
        let mut by_id = BTreeMap::new();
        for payment in std::mem::take(&mut listing.keyless) {
            by_id.insert(transaction_id(&payment.reference).to_owned(), payment);
        }
        for sale in sales {
            if by_id.is_empty() || sale.provider_id.is_empty() || listed.contains(&sale.key) {
                continue;
            }
            // An operator may have entered the transaction ID as the provider ID.
            let mut found = by_id.remove(transaction_id(&sale.provider_id));
            if found.is_none() {
                let id = self.transaction_of(provider, sale).await?;
                found = id.and_then(|id| by_id.remove(&id));
            }
            if let Some(payment) = found {
                let key = sale.key.clone();
                listing.payments.push(ListedPayment { key, ..payment });
            }
        }
        listing.keyless = by_id.into_values().collect();
        Ok(())
    }

    /// Returns a sale's transaction ID. IDs are cached, so that the next run can continue after a
    /// rate limit.
    async fn transaction_of(
        &mut self,
        provider: &dyn Provider,
        sale: &Sale,
    ) -> Step<Option<String>> {
        if let Some(id) = self.leader_state.transaction_ids.get(&sale.provider_id) {
            return Ok(Some(id.clone()));
        }
        let record = match provider.look_up(&sale.provider_id).await {
            Ok(record) => record.filter(|record| self.matches_sale(sale, record)),
            // A mistyped ID must be reported as a difference instead of aborting the
            // reconciliation.
            Err(ProviderError::Rejected(_)) => None,
            Err(error) => return Err(error.into()),
        };
        let id = record.and_then(|record| record.transaction_id);
        if let Some(id) = &id {
            self.leader_state.transaction_ids.insert(sale.provider_id.clone(), id.clone());
        }
        Ok(id)
    }
}

/// Describes the unmatched payments that may belong to a returned sale or to a sale lost in a
/// restore.
pub(super) fn differences(
    unmatched: &[ListedPayment],
    sales: &[Sale],
    gateway: &Gateway,
    since_ms: u64,
) -> Vec<String> {
    let is_unproven = |sale: &&Sale| {
        sale.state() == SaleState::Returned && sale.attempts > 0 && sale.provider_id.is_empty()
    };
    let returned: Vec<&Sale> = sales.iter().filter(is_unproven).collect();
    let mut differences = Vec::new();
    for payment in unmatched {
        let (amount, created_ms) = (&payment.amount, payment.created_ms);
        if !is_live(payment) || created_ms < gateway.waived_until_ms {
            continue;
        }
        let is_during = |from_ms: u64, to_ms: u64| {
            (from_ms.saturating_sub(MARGIN_MS)..to_ms + MARGIN_MS).contains(&created_ms)
        };
        let similar = returned.iter().find(|sale| {
            sale.changed_at_ms.max(created_ms) >= since_ms
                && is_during(sale.first_attempt_ms, sale.changed_at_ms)
                && net_amount(sale).as_ref() == Some(amount)
        });
        let id = transaction_id(&payment.reference);
        if let Some(sale) = similar {
            differences.push(format!(
                "sale {} is returned, but may be transaction {id} of {amount}, which has no key",
                sale.id
            ));
        } else if gateway.must_reconcile && is_during(gateway.lost_since_ms, gateway.lost_until_ms)
        {
            differences.push(format!(
                "transaction {id} of {amount} has no key, and may be a sale that the ledger lacks"
            ));
        }
    }
    differences
}
