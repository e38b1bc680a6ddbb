//! Handlers for blocks that need an operator: stray blocks, and recorded blocks that cannot be
//! settled.

use axum::Extension;
use axum::extract::State;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AcknowledgeBlock, OrphanBlock, SettleBlock};

use super::stray_types::{AcknowledgeRequest, ConfirmRequest, StrayBlocks};
use crate::admin::body::{AdminResult, JsonBody, parse_body};
use crate::admin::changes::{Admin, Author, Peer};
use crate::admin::types::Changed;
use crate::dto::enums::ChangeKind;
use crate::dto::number::parse_hash;
use crate::http::parameters::QueryParams;
use crate::http::problem::{self, Problem};
use crate::http::reading::At;
use crate::input::shorten;

/// `GET /admin/v1/blocks/stray`
pub(crate) async fn list(
    State(admin): State<Admin>,
    params: QueryParams,
) -> AdminResult<At<StrayBlocks>> {
    let source = admin.source().await;
    let scanned_up_to = admin.payouts.scanned_topoheight();
    let stable_topoheight = admin.payouts.stable_topoheight().await;
    admin
        .reader
        .read(params.min_index, move |view| {
            StrayBlocks::read(view, source, scanned_up_to, stable_topoheight)
        })
        .await
}

/// `POST /admin/v1/blocks/acknowledge`
pub(crate) async fn acknowledge(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<AcknowledgeRequest>,
) -> AdminResult<Changed> {
    let AcknowledgeRequest { author, reason, hash } = parse_body(body)?;
    let author = Author::new(author, &reason, peer)?;
    let hash = read_hash(&hash)?;
    let _turn = admin.turn().await?;
    let body = Body::AcknowledgeBlock(AcknowledgeBlock { hash: hash.to_vec(), reason });
    admin.propose(&author, ChangeKind::BlockAcknowledged, body).await
}

/// `POST /admin/v1/blocks/discard`
///
/// The block keeps its weights, so that it can be reopened if the chain pays it after all.
pub(crate) async fn discard(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<AcknowledgeRequest>,
) -> AdminResult<Changed> {
    let request = parse_body(body)?;
    let author = Author::new(request.author, &request.reason, peer)?;
    let hash = read_hash(&request.hash)?;
    let _turn = admin.turn().await?;
    let body = Body::OrphanBlock(OrphanBlock {
        hash: hash.to_vec(),
        reason: request.reason,
        keeps_weights: true,
        is_manual: true,
    });
    admin.propose(&author, ChangeKind::BlockDiscarded, body).await
}

/// `POST /admin/v1/blocks/confirm`
///
/// Settles a block whose fees are too high to accept from a single daemon. The daemons are queried
/// again, and the operator must supply the same amount from an independent source.
pub(crate) async fn confirm(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<ConfirmRequest>,
) -> AdminResult<Changed> {
    let ConfirmRequest { author, reason, hash, amount_atomic } = parse_body(body)?;
    let author = Author::new(author, &reason, peer)?;
    let hash = read_hash(&hash)?;
    let _turn = admin.turn().await?;
    let rejected = |detail: String| {
        let detail = format!("{detail}; nothing has changed");
        Problem::new(problem::BLOCK_NOT_CONFIRMED, detail)
    };
    let paid = admin.payouts.block_payment(hash).await.map_err(rejected)?;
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
