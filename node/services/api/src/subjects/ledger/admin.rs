//! Ledger-wide endpoints: export, account balances and block simulation.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use raftpool_ledger::command::Account;

use super::account_types::AccountsAndReserve;
use super::export::export;
use super::export::selection::Selection;
use super::types::BlockProof;
use crate::foundation::admin::{Admin, AdminResult, body_address};
use crate::foundation::{At, ProofParams, QueryParams, lines, query_params};
use crate::gateways::provider_fees::FeesCache;

/// Streams the whole ledger, or the journal entries that match all filters.
pub(crate) async fn export_all(
    admin: Admin,
    params: QueryParams<Selected>,
) -> AdminResult<Response> {
    let selection = selection(&admin, params.params)?;
    Ok(lines::stream(admin.cluster, move |view, emit| export(view, &selection, emit)))
}

query_params! {
    /// Filters for journal lines.
    Selected {
        /// Include only changes to this account.
        account: Option<Account>,
        /// Include only this miner's lines.
        miner: Option<String>,
        /// Include only entries for this block number.
        block: Option<u64>,
        /// Include only entries for this payout.
        payout: Option<u64>,
        /// Inclusive start time, in milliseconds since the Unix epoch.
        since_ms: Option<u64>,
        /// Exclusive end time, in milliseconds since the Unix epoch.
        until_ms: Option<u64>,
    }
}

fn selection(admin: &Admin, filter: Selected) -> AdminResult<Selection> {
    let miner = filter.miner.map(|miner| body_address(admin, &miner));
    Ok(Selection {
        account: filter.account,
        miner: miner.transpose()?,
        block_number: filter.block,
        payout_id: filter.payout,
        since_ms: filter.since_ms,
        until_ms: filter.until_ms,
    })
}

/// `GET /admin/v1/accounts`: all accounts and the reserve's risk.
pub(crate) async fn accounts(
    admin: Admin,
    State(fees): State<Arc<FeesCache>>,
    params: QueryParams,
) -> AdminResult<At<AccountsAndReserve>> {
    let source = admin.source().await;
    let fees = fees.get(&admin.reader, params.min_index).await?;
    admin
        .reader
        .read(params.min_index, move |view| AccountsAndReserve::read(view, source, fees))
        .await
}

/// Returns the distribution of a PPLNS block if it were found now.
pub(crate) async fn simulate_block(
    admin: Admin,
    params: QueryParams<ProofParams>,
) -> AdminResult<At<BlockProof>> {
    super::public::simulate_block(&admin.reader, params, admin.control.template()).await
}
