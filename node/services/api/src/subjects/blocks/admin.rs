//! Handlers for the found blocks, and for those that need an operator: stray blocks, and recorded
//! blocks that cannot be settled.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AcknowledgeBlock, OrphanBlock, SettleBlock};

use super::stray_types::{AcknowledgeRequest, ConfirmRequest, StrayBlocks};
use super::types::Block;
use crate::foundation::admin::{Admin, AdminResult, Authored, Changed, change_requests};
use crate::foundation::dto::PageBack;
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::dto::number::parse_hash;
use crate::foundation::input::shorten;
use crate::foundation::{
    At, NewestFirst, OfBlock, PathParams, Problem, QueryParams, problem, unknown_block,
};
use crate::payouts::PayoutInspector;

change_requests!(AcknowledgeRequest, ConfirmRequest);

pub(crate) async fn found(
    admin: Admin,
    params: QueryParams<NewestFirst>,
) -> AdminResult<At<PageBack<Block>>> {
    let NewestFirst { before, limit } = params.params;
    let read = admin.reader.read(params.min_index, move |view| {
        Ok(PageBack::new(view.blocks(before, limit + 1)?, limit, |it| it.number, Block::from))
    });
    read.await
}

pub(crate) async fn list(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
    params: QueryParams,
) -> AdminResult<At<StrayBlocks>> {
    let source = admin.source().await;
    let scanned_up_to = payouts.scanned_topoheight();
    let stable_topoheight = payouts.stable_topoheight().await;
    admin
        .reader
        .read(params.min_index, move |view| {
            StrayBlocks::read(view, source, scanned_up_to, stable_topoheight)
        })
        .await
}

/// Catches up first, because a client decides from the response whether a change is still needed.
pub(crate) async fn show(
    admin: Admin,
    PathParams(hash): PathParams<OfBlock>,
    params: QueryParams,
) -> AdminResult<At<Block>> {
    admin.catch_up().await?;
    let found = admin.reader.read(params.min_index, move |view| view.block(&hash)).await?;
    Ok(found.or_not_found(|| unknown_block(&hash))?.map(Block::from))
}

pub(crate) async fn acknowledge(
    admin: Admin,
    Authored(author, request): Authored<AcknowledgeRequest>,
) -> AdminResult<Changed> {
    let AcknowledgeRequest { reason, hash, .. } = request;
    let hash = read_hash(&hash)?;
    let body = Body::AcknowledgeBlock(AcknowledgeBlock { hash: hash.to_vec(), reason });
    admin.lock_and_propose(&author, ChangeKind::BlockAcknowledged, body).await
}

/// The block keeps its weights, so that it can be reopened if the chain pays it after all.
pub(crate) async fn discard(
    admin: Admin,
    Authored(author, request): Authored<AcknowledgeRequest>,
) -> AdminResult<Changed> {
    let hash = read_hash(&request.hash)?;
    let body = Body::OrphanBlock(OrphanBlock {
        hash: hash.to_vec(),
        reason: request.reason,
        keeps_weights: true,
        is_manual: true,
    });
    admin.lock_and_propose(&author, ChangeKind::BlockDiscarded, body).await
}

/// Settles a block whose fees are too high to accept from a single daemon. The daemons are queried
/// again, and the operator must supply the same amount from an independent source.
pub(crate) async fn confirm(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
    Authored(author, request): Authored<ConfirmRequest>,
) -> AdminResult<Changed> {
    let ConfirmRequest { reason, hash, amount_atomic, .. } = request;
    let hash = read_hash(&hash)?;
    let _lock = admin.lock_changes().await?;
    let rejected = |detail: String| {
        let detail = format!("{detail}; nothing has changed");
        Problem::new(problem::BLOCK_NOT_CONFIRMED, detail)
    };
    let paid = payouts.block_payment(hash).await.map_err(rejected)?;
    let (amount, fees) = (paid.amount_atomic, paid.fees_atomic);
    if amount_atomic != amount.into() {
        let currency = admin.currency()?;
        let detail = format!(
            "the daemon reports that the block pays {} (including {} in fees), not {}",
            currency.amount(amount),
            currency.amount(fees),
            currency.amount(amount_atomic.0)
        );
        return Err(rejected(detail));
    }
    let body = Body::SettleBlock(SettleBlock {
        hash: hash.to_vec(),
        amount_atomic: amount,
        topoheight: paid.topoheight,
        reason,
    });
    admin.propose(&author, ChangeKind::BlockConfirmed, body).await
}

pub(crate) fn read_hash(input: &str) -> AdminResult<[u8; 32]> {
    parse_hash(input).ok_or_else(|| {
        let input = shorten(input);
        let detail = format!("hash: expected 64 hex digits, got \"{input}\"");
        Problem::new(problem::BAD_BODY, detail)
    })
}
