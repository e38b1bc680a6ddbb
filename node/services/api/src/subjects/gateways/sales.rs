//! Handlers for listing sales and for operator decisions on them.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, ApproveSale, RecordSale, ResolveSale, SaleState, SettleRefund,
};
use raftpool_ledger::sales::parse_fiat;
use raftpool_ledger::view::account_by_name;
use serde_json::json;

use super::admin::propose;
use super::types::{
    RefundSettlement, SaleDecision, SaleDetail, SaleRecord, SaleResolution, SalesPage,
};
use crate::foundation::admin::{
    Admin, AdminResult, Authored, Changed, body_address, change_requests,
};
use crate::foundation::choice::known_variant;
use crate::foundation::dto::PageBack;
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::input::{shorten, trimmed};
use crate::foundation::{At, Problem, QueryParams, Rows, problem, query_params};

query_params! {
    /// A page of sales.
    SalesQuery {
        /// Return only the sales of this address.
        address: Option<String>,
        /// Pagination cursor: the `next_before` value of the previous page.
        before: Option<u64>,
        /// Maximum number of items to return.
        limit: Rows,
    }
}

change_requests!(RefundSettlement, SaleDecision, SaleRecord, SaleResolution);

pub(crate) async fn list(
    admin: Admin,
    params: QueryParams<SalesQuery>,
) -> AdminResult<At<SalesPage>> {
    let SalesQuery { address, before, limit } = params.params;
    let miner = address.map(|input| body_address(&admin, &input)).transpose()?;
    // Catch up with the leader, if there is one.
    admin.source().await;
    let read = admin.reader.read(params.min_index, move |view| {
        let sales = match &miner {
            Some(miner) => view.miner_sales(miner, before, limit + 1)?,
            None => view.sales(before, limit + 1)?,
        };
        let PageBack { items, next_before } =
            PageBack::new(sales, limit, |sale| sale.id, SaleDetail::from);
        Ok(SalesPage { items, next_before })
    });
    read.await
}

pub(crate) async fn approve(
    admin: Admin,
    Authored(author, request): Authored<SaleDecision>,
) -> AdminResult<Changed> {
    let body = Body::ApproveSale(ApproveSale { sale_id: request.sale_id, reason: request.reason });
    propose(&admin, &author, body).await
}

pub(crate) async fn reject(
    admin: Admin,
    Authored(author, request): Authored<SaleDecision>,
) -> AdminResult<Changed> {
    propose(&admin, &author, rejection(request.sale_id, request.reason)).await
}

pub(crate) fn rejection(sale_id: u64, reason: String) -> Body {
    Body::ResolveSale(ResolveSale {
        sale_id,
        from: SaleState::Reserved.into(),
        to: SaleState::Returned.into(),
        provider_id: String::new(),
        reason,
    })
}

pub(crate) async fn resolve(
    admin: Admin,
    Authored(author, request): Authored<SaleResolution>,
) -> AdminResult<Changed> {
    let body = Body::ResolveSale(ResolveSale {
        sale_id: request.sale_id,
        from: known_variant(&request.from, "from")?.into(),
        to: known_variant(&request.to, "to")?.into(),
        provider_id: trimmed(&request.provider_id.unwrap_or_default()).to_owned(),
        reason: request.reason,
    });
    propose(&admin, &author, body).await
}

pub(crate) async fn settle(
    admin: Admin,
    Authored(author, request): Authored<RefundSettlement>,
) -> AdminResult<Changed> {
    let source = match &request.from {
        None => Account::Unspecified,
        Some(name) => account_by_name(name).ok_or_else(|| {
            let detail = format!("from: unknown account \"{}\"", shorten(name));
            Problem::new(problem::BAD_BODY, detail)
        })?,
    };
    let sale_id = request.sale_id;
    admin.catch_up().await?;
    let found = admin.reader.read(None, move |view| view.sale(sale_id));
    let missing = || format!("sale {sale_id} does not exist");
    let sale = found.await?.or_not_found(missing)?.value;
    let amount_minor = parse_minor_units("amount", &request.amount, &sale.currency)?;
    let values = json!(["settle", sale_id, amount_minor, source as i32, request.reason]);
    let author = author.with_operation(&admin, request.operation_id, &values)?;
    let body = Body::SettleRefund(SettleRefund {
        sale_id,
        amount_minor,
        source: source.into(),
        reason: request.reason,
    });
    admin.once(&author, ChangeKind::RefundSettled, propose(&admin, &author, body)).await
}

pub(crate) async fn record(
    admin: Admin,
    Authored(author, request): Authored<SaleRecord>,
) -> AdminResult<Changed> {
    let currency = trimmed(&request.currency).to_ascii_uppercase();
    let net_minor = parse_minor_units("net", &request.net, &currency)?;
    let body = Body::RecordSale(RecordSale {
        provider: known_variant(&request.provider, "provider")?.into(),
        key: trimmed(&request.key).to_owned(),
        miner: body_address(&admin, &request.address)?,
        currency,
        net_minor,
        provider_id: trimmed(&request.provider_id).to_owned(),
        provider_fee_minor: 0,
        state: SaleState::Paid.into(),
        created_at_ms: admin.now_ms(),
        reason: request.reason,
    });
    propose(&admin, &author, body).await
}

fn parse_minor_units(field: &str, input: &str, currency: &str) -> AdminResult<u64> {
    parse_fiat(trimmed(input), currency).ok_or_else(|| {
        let expected = "an amount with the currency's decimals, such as 12.34";
        Problem::new(problem::BAD_BODY, format!("{field}: expected {expected}"))
    })
}
