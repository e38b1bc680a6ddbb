//! Types for managing payment gateways. None of them contains a stored destination.

use raftpool_ledger::command::Provider;
use raftpool_ledger::sales::{self, Gateway, Sale, awaits_approval, fiat_value};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::provider_fees::ProviderFees;
use super::sale_types::{GatewayTerms, SaleReceipt};
use crate::foundation::admin::Source;
use crate::foundation::dto::Decimal;
use crate::foundation::dto::enums::{ProviderName, SaleStateName};
use crate::foundation::dto::number::time_ms;
use crate::payouts::admin_types::{Approval, MovedFunds};

/// Response of `GET /admin/v1/gateways`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayStatus {
    /// The responding node and the current leader.
    #[serde(flatten)]
    pub source: Source,
    /// The pool's terms; null if no provider is offered.
    pub terms: Option<GatewayTerms>,
    /// Today's budget and the coins involved in sales.
    pub budget: GatewayBudget,
    /// The providers that are offered, paused, or were ever reconciled.
    pub gateways: Vec<GatewayState>,
    /// The open sales, oldest first.
    pub open_sales: Vec<SaleDetail>,
    /// The sales whose approval can still pay, oldest first.
    pub approved_sales: Vec<ApprovedSale>,
    /// The paid sales whose refund waits for an operator, oldest first; at most 256.
    pub refunded_sales: Vec<SaleDetail>,
    /// What the payment providers charged in the last twelve months, newest first.
    pub provider_fees: Vec<ProviderFees>,
}

/// Today's budget (UTC), as decimal strings in the currency of the terms.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayBudget {
    /// Total before fees of the sales that were sent today, unless the provider rejected them.
    pub used: String,
    /// What is left of the daily limit.
    pub remaining: String,
    /// Coins in open sales.
    pub selling_atomic: Decimal,
    /// Coins that the pool has bought and not withdrawn.
    pub bought_atomic: Decimal,
}

/// The state of one provider.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct GatewayState {
    /// The provider.
    pub provider: ProviderName,
    /// Whether miners can choose it.
    pub is_offered: bool,
    /// Why it is paused; null if it is not.
    pub paused_reason: Option<String>,
    /// Whether it can resume only after a reconciliation without differences.
    pub must_reconcile: bool,
    /// Whether on-chain payouts also wait for that reconciliation.
    pub holds_payouts: bool,
    /// Time of the latest reconciliation; null if there was none.
    pub reconciled_at_ms: Option<u64>,
    /// Number of payments that it compared.
    pub payments: u64,
    /// The differences that it found.
    pub differences: Vec<String>,
}

/// A sale, with the details that only operators see.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SaleDetail {
    /// What the miner sees.
    #[serde(flatten)]
    pub receipt: SaleReceipt,
    /// The idempotency key, by which the payment can be found at the provider.
    pub key: String,
    /// Number of requests that may have created the payment.
    pub attempts: u32,
    /// What the provider charged the pool.
    pub provider_fee: String,
    /// Whether it is waiting for an approval.
    pub awaits_approval: bool,
    /// The approvals so far.
    pub approvals: Vec<Approval>,
    /// The operator who rejected it; null if none did, or if that was not recorded.
    #[serde(default)]
    pub rejected_by: Option<String>,
    /// Number of approvals that it needs.
    pub approvals_needed: u32,
    /// In `open_sales`, the moved funds in a sale that awaits approval, largest first.
    pub moved: Vec<MovedFunds>,
}

/// A sale whose approval can still pay: it has not been sent, or it was returned and a replacement
/// will use the approval. Rejecting the sale ends the approval.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ApprovedSale {
    /// The sale, whose amounts bound the payment.
    pub sale: SaleDetail,
    /// Time at which the approval expires.
    pub until_ms: u64,
}

/// Response of `GET /admin/v1/sales`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SalesPage {
    /// The sales, newest first.
    pub items: Vec<SaleDetail>,
    /// Pass this as `before` to get the next page; null on the last page.
    pub next_before: Option<u64>,
}

/// Response of `GET /admin/v1/sales/export`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct SalesExport {
    /// A part of the file. The first part begins with the header, and any other may be empty.
    pub csv: String,
    /// Pass this as `before` to get the next part; null for the last part.
    pub next_before: Option<u64>,
}

/// Request body for approving or rejecting a sale.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SaleDecision {
    /// Author of the change; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// Sale ID.
    pub sale_id: u64,
}

/// Request body of `POST /admin/v1/sales/resolve`.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SaleResolution {
    /// Author of the change; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// Sale ID.
    pub sale_id: u64,
    /// The status that the operator saw; the request is rejected if it has changed.
    pub from: SaleStateName,
    /// The new status.
    pub to: SaleStateName,
    /// The provider's ID of the payment.
    #[serde(default)]
    pub provider_id: Option<String>,
}

/// Request body of `POST /admin/v1/sales/settle`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RefundSettlement {
    #[serde(default)]
    pub author: String,
    pub reason: String,
    pub sale_id: u64,
    /// The unsettled amount, such as "12.34". The request is rejected if the ledger's amount
    /// differs.
    pub amount: String,
    /// Name of the ledger account that funds the credit in coins. If omitted, nothing is credited.
    #[serde(default)]
    pub from: Option<String>,
    /// A request with the same ID returns this one's result.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operation_id: Option<String>,
}

/// Request body of `POST /admin/v1/sales/record`: a completed payment that the ledger lacks.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SaleRecord {
    /// Author of the change; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// The provider.
    pub provider: ProviderName,
    /// The idempotency key, as the provider lists it.
    pub key: String,
    /// The miner's address.
    pub address: String,
    /// ISO 4217 code of the currency.
    pub currency: String,
    /// Amount that the miner received, such as "12.34".
    pub net: String,
    /// The provider's ID of the payment.
    pub provider_id: String,
}

/// Request body for pausing or resuming a gateway, or for waiving its reconciliation.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct GatewayRequest {
    /// Author of the change; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// The provider.
    pub provider: ProviderName,
    /// For a pause: sales may be missing from the ledger, as after a restore.
    #[serde(default)]
    pub until_reconciled: Option<bool>,
}

/// Request body of `POST /admin/v1/gateways/confirm-destination`.
#[derive(Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DestinationConfirmation {
    /// Author of the change; the panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// The miner's address.
    pub address: String,
    /// The email address or Stripe account that the operator verified; it must be the stored one.
    #[serde(default)]
    pub account: Option<String>,
}

impl GatewayState {
    pub(crate) fn new(provider: Provider, is_offered: bool, gateway: Gateway) -> Self {
        let reconciliation = gateway.reconciliation.unwrap_or_default();
        Self {
            provider: provider.into(),
            is_offered,
            paused_reason: gateway.is_paused.then_some(gateway.reason),
            must_reconcile: gateway.must_reconcile,
            holds_payouts: gateway.holds_payouts,
            reconciled_at_ms: time_ms(gateway.reconciled_at_ms),
            payments: reconciliation.payments,
            differences: reconciliation.differences,
        }
    }
}

impl From<sales::ApprovedSale> for ApprovedSale {
    fn from(approved: sales::ApprovedSale) -> Self {
        Self { sale: approved.sale.into(), until_ms: approved.until_ms }
    }
}

impl From<Sale> for SaleDetail {
    fn from(sale: Sale) -> Self {
        let approvals = sale.first_approval.iter().chain(&sale.approval);
        let approvals = approvals.map(|approval| Approval {
            author: approval.author.clone(),
            reason: approval.reason.clone(),
            approved_at_ms: approval.approved_at_ms,
        });
        Self {
            key: sale.key.clone(),
            attempts: sale.attempts,
            provider_fee: fiat_value(sale.provider_fee_minor, &sale.currency),
            awaits_approval: awaits_approval(&sale),
            approvals: approvals.collect(),
            rejected_by: Some(sale.rejected_by.clone())
                .filter(|author| !author.is_empty() && sales::is_rejected(&sale)),
            approvals_needed: match (sale.needs_approval, sale.needs_two_approvals) {
                (false, _) => 0,
                (true, false) => 1,
                (true, true) => 2,
            },
            receipt: sale.into(),
            moved: Vec::new(),
        }
    }
}
