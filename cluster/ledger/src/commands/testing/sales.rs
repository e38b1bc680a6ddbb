//! Sale commands for tests. All use term 1.

use raftpool_proto::command::by_user::Change;
use raftpool_proto::command::command::Body;
use raftpool_proto::command::*;

use super::as_user;

/// Returns terms for both providers in USD: a 2% spread, a fee of 0.25 plus 1%, sales of 5 to 500
/// (20 for the first), a daily limit of 2,000, and approval above 100.
pub fn sample_gateway() -> GatewaySettings {
    GatewaySettings {
        providers: vec![Provider::Paypal.into(), Provider::Stripe.into()],
        currency: "USD".into(),
        spread_bps: 200,
        fee_bps: 100,
        fee_minor: 25,
        min_minor: 500,
        max_minor: 50_000,
        first_max_minor: 2_000,
        daily_limit_minor: 200_000,
        approval_above_minor: 10_000,
    }
}

/// Sets a manual price that is valid for 30 days.
pub fn sample_price(currency: &str, price_nano: u64, set_at_ms: u64) -> Body {
    Body::SetPrice(SetPrice {
        action: PriceAction::Override.into(),
        price: Some(Price {
            currency: currency.into(),
            price_nano,
            set_at_ms,
            expires_at_ms: set_at_ms + crate::payments::price::LIFETIME_MS_MAX,
        }),
        reason: "test".into(),
    })
}

/// Sets a destination that appears to be sealed with key 1 but cannot be decrypted.
pub fn sample_destination(session: &str, miner: &str, provider: Provider, id: u64) -> Body {
    let destination = SetDestination {
        miner: miner.into(),
        provider: provider.into(),
        sealed: b"\0\0\0\x01destination".to_vec(),
        destination_id: id,
    };
    as_user(session, Change::SetDestination(destination))
}

/// Signs for a destination as its wallet. The challenge depends only on the ID.
pub fn sign_destination(miner: &str, destination_id: u64) -> Body {
    Body::SignDestination(SignDestination {
        miner: miner.into(),
        destination_id,
        challenge: [*b"fiat dst", destination_id.to_be_bytes()].concat(),
    })
}

/// Ends a destination's waiting period.
pub fn confirm_destination(miner: &str, destination_id: u64) -> Body {
    Body::ConfirmDestination(ConfirmDestination {
        miner: miner.into(),
        destination_id,
        reason: "test".into(),
    })
}

pub fn reserve_sale(sale_id: u64, miner: &str) -> Body {
    Body::ReserveSale(ReserveSale { term: 1, sale_id, miner: miner.into() })
}

pub fn approve_sale(sale_id: u64) -> Body {
    let reason = "test".into();
    Body::ApproveSale(ApproveSale { sale_id, reason })
}

/// Records an upcoming call to the provider.
pub fn attempt_sale(sale_id: u64, attempt: u32) -> Body {
    Body::AttemptSale(AttemptSale { term: 1, sale_id, attempt })
}

/// Reports a result for the provider's payment `P`. A failure counts against the destination.
pub fn record_sale_result(sale_id: u64, result: SaleResult) -> Body {
    Body::RecordSaleResult(RecordSaleResult {
        term: 1,
        sale_id,
        result: result.into(),
        provider_id: "P".into(),
        is_destination_at_fault: result == SaleResult::Failed,
        ..RecordSaleResult::default()
    })
}

/// Applies an operator's decision to a sale.
pub fn resolve_sale(sale_id: u64, from: SaleState, to: SaleState) -> Body {
    Body::ResolveSale(ResolveSale {
        sale_id,
        from: from.into(),
        to: to.into(),
        provider_id: String::new(),
        reason: "test".into(),
    })
}

/// Reports the cumulative refund of payment `P`.
pub fn note_refund(sale_id: u64, refunded_minor: u64) -> Body {
    Body::RecordSaleResult(RecordSaleResult {
        term: 1,
        sale_id,
        result: SaleResult::Reversed.into(),
        provider_id: "P".into(),
        refunded_minor,
        ..RecordSaleResult::default()
    })
}

/// Settles a refund from the `source` account. `Unspecified` credits nothing.
pub fn settle_refund(sale_id: u64, amount_minor: u64, source: Account) -> Body {
    Body::SettleRefund(SettleRefund {
        sale_id,
        amount_minor,
        source: source.into(),
        reason: "test".into(),
    })
}

/// Records a sale as the provider would list it, as payment `P`.
pub fn record_sale(sale: &raftpool_proto::ledger::Sale, state: SaleState) -> Body {
    Body::RecordSale(RecordSale {
        provider: sale.provider,
        key: sale.key.clone(),
        miner: sale.miner.clone(),
        currency: sale.currency.clone(),
        net_minor: sale.net_minor,
        provider_id: "P".into(),
        provider_fee_minor: 0,
        state: state.into(),
        created_at_ms: sale.reserved_at_ms,
        reason: "test".into(),
    })
}

/// Pauses or resumes a provider.
pub fn pause_gateway(provider: Provider, paused: bool) -> Body {
    Body::PauseGateway(PauseGateway {
        provider: provider.into(),
        paused,
        until_reconciled: false,
        reason: "test".into(),
    })
}

/// Reports a reconciliation of everything up to `until_ms`.
pub fn reconcile_gateway(provider: Provider, until_ms: u64, differences: &[&str]) -> Body {
    Body::ReconcileGateway(ReconcileGateway {
        provider: provider.into(),
        until_ms,
        differences: differences.iter().map(|it| (*it).to_owned()).collect(),
        ..ReconcileGateway::default()
    })
}

/// Lets on-chain payouts resume without a provider's reconciliation.
pub fn waive_reconciliation(provider: Provider) -> Body {
    Body::WaiveReconciliation(WaiveReconciliation {
        provider: provider.into(),
        reason: "test".into(),
    })
}
