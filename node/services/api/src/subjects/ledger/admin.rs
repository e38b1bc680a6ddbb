//! Ledger-wide endpoints: export, account balances and block simulation.

use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;

use axum::body::{Body as HttpBody, Bytes};
use axum::extract::State;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use futures_util::stream;
use raftpool_ledger::cluster::{ReadError, read};
use raftpool_ledger::command::Account;
use raftpool_ledger::view::LedgerView;
use tokio::sync::mpsc;
use tokio::task::JoinHandle;

use super::account_types::AccountsAndReserve;
use super::export::selection::Selection;
use super::export::{ExportRow, export};
use super::types::BlockProof;
use crate::foundation::admin::{Admin, AdminResult, body_address};
use crate::foundation::{At, ProofParams, QueryParams, query_params};
use crate::gateways::provider_fees::FeesCache;

/// Size at which buffered lines are sent as a chunk.
const CHUNK_BYTES: usize = 64 * 1024;
/// Number of chunks buffered for a slow client before the export blocks.
const CHUNKS_BUFFERED: usize = 8;

/// Streams the whole ledger, or the journal entries that match all filters. The lines come from one
/// consistent view, which is held until the last line is written. A failure aborts the response, so
/// that a partial export is not mistaken for a complete one.
pub(crate) async fn export_all(
    admin: Admin,
    params: QueryParams<Selected>,
) -> AdminResult<Response> {
    let selection = selection(&admin, params.params)?;
    let (sender, receiver) = mpsc::channel(CHUNKS_BUFFERED);
    let cluster = admin.cluster.clone();
    let reading = tokio::task::spawn_blocking(move || {
        let mut lines = LineWriter { sender, buffer: Vec::new() };
        read(cluster.as_ref(), |state| {
            export(&LedgerView::new(state), &selection, &mut |row| lines.write(&row))
        })?;
        // A failure only means that the client has disconnected.
        let _ = lines.flush();
        Ok(())
    });
    let chunks = stream::unfold((receiver, Some(reading)), next_chunk);
    let body = HttpBody::from_stream(chunks);
    Ok(([(CONTENT_TYPE, "application/x-ndjson")], body).into_response())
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

/// The queued chunks, and the task that produces them until it has been joined.
type ExportStream = (mpsc::Receiver<Bytes>, Option<JoinHandle<Result<(), ReadError>>>);

async fn next_chunk(
    (mut receiver, reading): ExportStream,
) -> Option<(io::Result<Bytes>, ExportStream)> {
    if let Some(chunk) = receiver.recv().await {
        return Some((Ok(chunk), (receiver, reading)));
    }
    let error = match reading?.await {
        Ok(Ok(())) => return None,
        Ok(Err(error)) => io::Error::other(error),
        Err(error) => io::Error::other(error),
    };
    tracing::error!(%error, "cannot read the ledger for an export");
    Some((Err(error), (receiver, None)))
}

struct LineWriter {
    sender: mpsc::Sender<Bytes>,
    buffer: Vec<u8>,
}

impl LineWriter {
    fn write(&mut self, row: &ExportRow) -> ControlFlow<()> {
        if serde_json::to_writer(&mut self.buffer, row).is_err() {
            return ControlFlow::Break(());
        }
        self.buffer.push(b'\n');
        if self.buffer.len() < CHUNK_BYTES { ControlFlow::Continue(()) } else { self.flush() }
    }

    /// Sends the buffered lines. Breaks if the client has disconnected.
    fn flush(&mut self) -> ControlFlow<()> {
        let chunk = Bytes::from(std::mem::take(&mut self.buffer));
        match self.sender.blocking_send(chunk) {
            Ok(()) => ControlFlow::Continue(()),
            Err(_) => ControlFlow::Break(()),
        }
    }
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
