//! Compares the ledger's sales with the provider's list of payments, by key.
//!
//! Each run covers the period from the previous run up to the time for which the list is complete.
//! A period with differences is checked again until it is clean or an operator resumes the gateway.
//!
//! Refunds are searched for over a longer period. They do not count as differences, because any
//! recipient can cause one. Keys of other coins and other pools are ignored. `keyless.rs` handles
//! payments that are listed without a key.

use std::collections::BTreeMap;
use std::ops::Range;

use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    ReconcileGateway, RecordSale, RecordSaleResult, SaleResult, SaleState,
};
use raftpool_ledger::sales::{
    DIFFERENCES_MAX, Gateway, Sale, fiat_decimals, format_fiat, provider_name, refunded_minor,
    state_name,
};

use super::send::{fee_minor, net_amount};
use super::{Driver, Snapshot, Step, keyless};
use crate::{Attribution, ListedPayment, Provider, Record, Status};

const INTERVAL_MS: u64 = DAY_MS;
/// The interval after a failure, and while differences or a restore keep the gateway paused.
const RETRY_MS: u64 = 15 * MINUTE_MS;
/// How far back payments are listed. Longer than PayPal keeps an unclaimed payment.
const HISTORY_MS: u64 = 35 * DAY_MS;
/// Allows for clock skew at the provider and for requests in flight.
pub(super) const MARGIN_MS: u64 = 10 * MINUTE_MS;
const PAGE_SALES: usize = 500;

/// The parameters of one reconciliation run.
struct Comparison<'a> {
    provider: &'a dyn Provider,
    period: Range<u64>,
    /// Whether the ledger may have lost sales.
    is_restored: bool,
}

impl Driver {
    pub(super) async fn reconcile_if_due(&mut self) -> Step {
        let now_ms = self.now_ms();
        let Some(provider) = self.working_provider() else {
            return Ok(());
        };
        let snapshot = self.snapshot()?;
        let gateway = &snapshot.gateway;
        let is_urgent = gateway.must_reconcile || has_open_differences(gateway);
        let due_ms = gateway.reconciled_at_ms + if is_urgent { RETRY_MS } else { INTERVAL_MS };
        if now_ms < due_ms.max(self.leader_state.next_reconciliation_ms) {
            return Ok(());
        }
        self.leader_state.next_reconciliation_ms = now_ms + RETRY_MS;
        let result = self.reconcile(&*provider, &snapshot).await;
        self.leader_state.reconciliation_failure = result.as_ref().err().map(ToString::to_string);
        result
    }

    async fn reconcile(&mut self, provider: &dyn Provider, snapshot: &Snapshot) -> Step {
        let (now_ms, gateway) = (self.now_ms(), &snapshot.gateway);
        let since_ms = period_start(gateway, now_ms);
        let starts = snapshot.open.iter().map(|sale| sale.reserved_at_ms);
        let from_ms = starts.fold(since_ms.min(now_ms.saturating_sub(HISTORY_MS)), u64::min);
        let prefix = self.view(|view| view.sale_key_prefix())?;
        let mut listing = provider.list(&prefix, from_ms.saturating_sub(MARGIN_MS), now_ms).await?;
        let until_ms = listing.complete_until_ms.min(now_ms).saturating_sub(MARGIN_MS);
        if until_ms <= since_ms {
            return Ok(());
        }
        // A deposed leader must not compare the list with a stale ledger.
        self.deps.cluster.linearize().await?;
        let sales = self.sales_since(from_ms)?;
        self.identify(provider, &sales, &mut listing).await?;
        let comparison = Comparison {
            provider,
            period: since_ms..until_ms,
            is_restored: gateway.must_reconcile,
        };
        let mut by_key: BTreeMap<&str, Vec<&ListedPayment>> = BTreeMap::new();
        for payment in &listing.payments {
            by_key.entry(payment.key.as_str()).or_default().push(payment);
        }
        let mut differences = unlisted(&sales, &by_key, from_ms, &comparison.period);
        differences.extend(keyless::differences(&listing.keyless, &sales, gateway, since_ms));
        for payments in by_key.values() {
            let difference = self.compare(&comparison, payments).await?;
            differences.extend(difference);
        }
        if !differences.is_empty() {
            let (provider, count) = (provider_name(self.deps.id), differences.len());
            tracing::error!(provider, count, "the ledger differs from the provider's records");
        }
        differences.truncate(DIFFERENCES_MAX);
        let result = ReconcileGateway {
            provider: self.deps.id.into(),
            since_ms,
            until_ms,
            payments: listing.payments.len() as u64,
            differences,
        };
        self.propose(Body::ReconcileGateway(result)).await.map(drop)
    }

    /// Returns this provider's sales that were reserved since `from_ms`, newest first.
    fn sales_since(&self, from_ms: u64) -> Step<Vec<Sale>> {
        let (mut sales, mut before) = (Vec::new(), None);
        loop {
            let page = self.view(|view| view.sales(before, PAGE_SALES))?;
            let Some(last) = page.last() else {
                return Ok(sales);
            };
            before = Some(last.id);
            for sale in page {
                // A sale that was recorded after a restore is out of chronological order.
                if sale.reserved_at_ms < from_ms && !sale.is_restored {
                    return Ok(sales);
                }
                if sale.provider() == self.deps.id {
                    sales.push(sale);
                }
            }
        }
    }

    /// Compares the payments that share one key with the ledger, and returns the difference, if
    /// any.
    async fn compare(
        &mut self,
        run: &Comparison<'_>,
        payments: &[&ListedPayment],
    ) -> Step<Option<String>> {
        let live: Vec<&ListedPayment> = payments.iter().copied().filter(|it| is_live(it)).collect();
        let Some(payment) = live.first().or(payments.first()).copied() else {
            return Ok(None);
        };
        let (key, amount) = (&payment.key, &payment.amount);
        let is_new = payments.iter().any(|it| it.created_ms >= run.period.start);
        if live.len() > 1 && is_new {
            return Ok(Some(format!("the provider has {} payments with key {key}", live.len())));
        }
        let sale = self.view(|view| view.sale_by_key(key))?;
        let is_lost = match &sale {
            Some(sale) => sale.is_restored && sale.state() == SaleState::Unknown,
            None => is_new,
        };
        if is_lost && run.is_restored && self.record(payment, sale.as_ref()).await? {
            let recorded = self.view(|view| view.sale_by_key(key))?;
            if let Some(sale) = recorded.filter(|it| it.state() == SaleState::Paid) {
                self.compare_refunds(&sale, payment).await?;
            }
            return Ok(None);
        }
        match sale {
            Some(sale) => self.compare_sale(run, &sale, payment).await,
            None if is_new && is_live(payment) => Ok(Some(format!(
                "the ledger has no sale for payment {} of {amount} with key {key}",
                payment.reference
            ))),
            None => Ok(None),
        }
    }

    async fn compare_sale(
        &mut self,
        run: &Comparison<'_>,
        sale: &Sale,
        payment: &ListedPayment,
    ) -> Step<Option<String>> {
        let (state, period) = (sale.state(), &run.period);
        let is_same_amount = net_amount(sale).as_ref() == Some(&payment.amount);
        let is_new = sale.changed_at_ms.max(payment.created_ms) >= period.start;
        // The list may not reflect a later change yet.
        let is_settled = sale.changed_at_ms < period.end;
        let is_different = match (state, payment.status) {
            (SaleState::Sent, _) => {
                self.refresh(run, sale, payment).await?;
                false
            }
            (SaleState::Paid, _) if !is_same_amount => is_new,
            (SaleState::Paid, _) => {
                self.compare_refunds(sale, payment).await?;
                // PayPal may return part of its fee with a refund.
                if is_live(payment) && payment.partial_reversal.is_none() {
                    self.compare_fee(sale, payment).await?;
                }
                false
            }
            // These coins are back in a balance, from which they could be paid again.
            (SaleState::Returned, Status::Paid) => is_new,
            (SaleState::Returned, Status::Pending) => is_new && (is_settled || run.is_restored),
            (SaleState::Reversed, Status::Paid) => is_new && is_settled,
            (SaleState::Reserved, _) => true,
            // The remaining states are in progress or already await an operator.
            _ => false,
        };
        Ok(is_different.then(|| difference(sale, payment)))
    }

    /// Records the refunded amount of a paid sale. The list is sufficient evidence, because no
    /// coins move until an operator has checked the refund.
    async fn compare_refunds(&mut self, sale: &Sale, payment: &ListedPayment) -> Step {
        let part = payment.partial_reversal.as_ref();
        let total_minor = if is_live(payment) {
            part.and_then(|it| it.minor(fiat_decimals(&sale.currency)))
        } else {
            Some(sale.net_minor)
        };
        let Some(total_minor) = total_minor.filter(|it| *it > refunded_minor(sale)) else {
            return Ok(());
        };
        let (miner, currency) = (&sale.miner, &sale.currency);
        tracing::warn!(sale_id = sale.id, miner, total_minor, currency, "a payment has come back");
        let note = RecordSaleResult {
            provider_id: missing_id(sale, payment),
            refunded_minor: total_minor,
            ..self.result(sale, SaleResult::Reversed, "")
        };
        self.note(note).await
    }

    /// Records the listed fee, and pauses the gateway if the provider had reported a different fee.
    async fn compare_fee(&self, sale: &Sale, payment: &ListedPayment) -> Step {
        let listed_minor = fee_minor(payment.fee.as_ref(), &sale.currency);
        if listed_minor == 0 || listed_minor == sale.provider_fee_minor {
            return Ok(());
        }
        if sale.provider_fee_minor > 0 {
            let [listed, recorded] =
                [listed_minor, sale.provider_fee_minor].map(|it| format_fiat(it, &sale.currency));
            let reason = format!("the provider's fee is {listed} instead of {recorded}");
            tracing::warn!(sale_id = sale.id, listed, recorded, "the provider's fee differs");
            self.pause_for(sale, &reason).await?;
        }
        let note = RecordSaleResult {
            provider_id: missing_id(sale, payment),
            provider_fee_minor: listed_minor,
            ..self.result(sale, SaleResult::Paid, "")
        };
        self.note(note).await
    }

    /// Updates a sent sale. The list is used only if the lookup finds no record of the payment.
    async fn refresh(&self, run: &Comparison<'_>, sale: &Sale, payment: &ListedPayment) -> Step {
        if payment.status == Status::Pending {
            return Ok(());
        }
        let record = match run.provider.look_up(&sale.provider_id).await {
            Ok(Some(record)) => record,
            Ok(None) => Record {
                reference: sale.provider_id.clone(),
                transaction_id: None,
                payment: None,
                status: payment.status,
                fee: payment.fee.clone(),
                cause: String::new(),
                attribution: Attribution::Unknown,
            },
            // Polling will try again.
            Err(_) => return Ok(()),
        };
        self.apply_record(sale, &record).await
    }

    /// Records a payment that is missing from a restored ledger, and returns whether that
    /// succeeded.
    async fn record(&self, payment: &ListedPayment, known: Option<&Sale>) -> Step<bool> {
        let miner = match known {
            Some(sale) => Some(sale.miner.clone()),
            None => self.view(|view| view.miner_of_key(&payment.key))?,
        };
        let currency = &payment.amount.currency;
        let (Some(miner), Some(net_minor)) = (miner, payment.amount.minor(fiat_decimals(currency)))
        else {
            return Ok(false);
        };
        let state = match payment.status {
            Status::Pending | Status::Unclaimed => SaleState::Sent,
            // Treat a refund as paid, because returning its coins would value them at the old
            // price.
            Status::Paid | Status::Reversed => SaleState::Paid,
            Status::Returned => SaleState::Returned,
        };
        let record = RecordSale {
            provider: self.deps.id.into(),
            key: payment.key.clone(),
            miner,
            currency: currency.clone(),
            net_minor,
            provider_id: payment.reference.clone(),
            provider_fee_minor: fee_minor(payment.fee.as_ref(), currency),
            state: state.into(),
            created_at_ms: payment.created_ms.min(self.now_ms()),
            reason: "listed by the provider after a restore".into(),
        };
        self.propose(Body::RecordSale(record)).await
    }
}

/// Describes the sales that were recorded as paid in the period but are not listed by the provider.
fn unlisted(
    sales: &[Sale],
    listed: &BTreeMap<&str, Vec<&ListedPayment>>,
    from_ms: u64,
    period: &Range<u64>,
) -> Vec<String> {
    let is_missing = |sale: &&Sale| {
        let is_covered = sale.reserved_at_ms >= from_ms && period.contains(&sale.changed_at_ms);
        sale.state() == SaleState::Paid && is_covered && !listed.contains_key(sale.key.as_str())
    };
    let ids = sales.iter().filter(is_missing).map(|sale| sale.id);
    ids.map(|id| format!("sale {id} is paid, but the provider does not list it")).collect()
}

/// Returns the payment's ID if the sale has none, as after an operator resolved it without one.
/// Otherwise returns an empty string, which keeps the sale's ID.
fn missing_id(sale: &Sale, payment: &ListedPayment) -> String {
    if sale.provider_id.is_empty() { payment.reference.clone() } else { String::new() }
}

/// Returns whether the recipient has the money or may still receive it.
pub(super) fn is_live(payment: &ListedPayment) -> bool {
    !matches!(payment.status, Status::Returned | Status::Reversed)
}

fn difference(sale: &Sale, payment: &ListedPayment) -> String {
    let theirs = match payment.status {
        Status::Pending | Status::Unclaimed => "pending",
        Status::Paid => "paid",
        Status::Returned | Status::Reversed => "returned",
    };
    let (id, ours) = (sale.id, state_name(sale.state()));
    format!("sale {id} is {ours}, but the provider lists {} as {theirs}", payment.amount)
}

/// Returns whether differences are unresolved. Resuming the gateway accepts them.
fn has_open_differences(gateway: &Gateway) -> bool {
    let latest = gateway.reconciliation.as_ref();
    gateway.is_paused && latest.is_some_and(|latest| !latest.differences.is_empty())
}

fn period_start(gateway: &Gateway, now_ms: u64) -> u64 {
    let start_ms = match &gateway.reconciliation {
        Some(latest) if has_open_differences(gateway) => latest.since_ms,
        Some(latest) => latest.until_ms,
        None => now_ms.saturating_sub(HISTORY_MS),
    };
    if gateway.must_reconcile {
        start_ms.min(gateway.lost_since_ms.saturating_sub(MARGIN_MS))
    } else {
        start_ms
    }
}
