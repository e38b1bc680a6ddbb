//! Ledger-wide endpoints: export, account balances and block simulation.

use std::io;
use std::ops::ControlFlow;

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

use super::body::{Answer, address_of};
use super::changes::Admin;
use crate::dto::books::AccountsAndReserve;
use crate::dto::journal::BlockProof;
use crate::export::selection::Selection;
use crate::export::{ExportRow, export};
use crate::parameters::shared::Parts;
use crate::parameters::{Asked, takes};
use crate::reading::At;
use crate::routes;

/// Size at which buffered lines are sent as a chunk.
const CHUNK_BYTES: usize = 64 * 1024;
/// Number of chunks buffered for a slow client before the export blocks.
const CHUNKS_WAITING: usize = 8;

/// `GET /admin/v1/ledger/export?account=&miner=&block=&payout=&since_ms=&until_ms=`
///
/// Streams the whole ledger, or the journal entries that match all filters. The lines come from one
/// consistent view, which is held until the last line is written. A failure aborts the response, so
/// that a partial export is not mistaken for a complete one.
pub(super) async fn export_all(
    State(admin): State<Admin>,
    asked: Asked<Selected>,
) -> Answer<Response> {
    let selection = selection(&admin, asked.by)?;
    let (sender, receiver) = mpsc::channel(CHUNKS_WAITING);
    let cluster = admin.cluster.clone();
    let reading = tokio::task::spawn_blocking(move || {
        let mut lines = Lines { sender, waiting: Vec::new() };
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

takes! {
    /// Which lines of the journal are wanted.
    Selected {
        /// Only changes of this account.
        account: Option<Account>,
        /// Only parts of this miner.
        miner: Option<String>,
        /// Only entries about the block of this number.
        block: Option<u64>,
        /// Only entries about this payout.
        payout: Option<u64>,
        /// Nothing older, in milliseconds since the Unix epoch.
        since_ms: Option<u64>,
        /// Only what is older, in milliseconds since the Unix epoch.
        until_ms: Option<u64>,
    }
}

fn selection(admin: &Admin, wanted: Selected) -> Answer<Selection> {
    let miner = wanted.miner.map(|miner| address_of(admin, &miner));
    Ok(Selection {
        account: wanted.account,
        miner: miner.transpose()?,
        block_number: wanted.block,
        payout_id: wanted.payout,
        since_ms: wanted.since_ms,
        until_ms: wanted.until_ms,
    })
}

/// The queued chunks, and the task that produces them until it has been joined.
type Reading = (mpsc::Receiver<Bytes>, Option<JoinHandle<Result<(), ReadError>>>);

async fn next_chunk((mut receiver, reading): Reading) -> Option<(io::Result<Bytes>, Reading)> {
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

struct Lines {
    sender: mpsc::Sender<Bytes>,
    waiting: Vec<u8>,
}

impl Lines {
    fn write(&mut self, row: &ExportRow) -> ControlFlow<()> {
        if serde_json::to_writer(&mut self.waiting, row).is_err() {
            return ControlFlow::Break(());
        }
        self.waiting.push(b'\n');
        match self.waiting.len() < CHUNK_BYTES {
            true => ControlFlow::Continue(()),
            false => self.flush(),
        }
    }

    /// Sends the buffered lines. Breaks if the client has disconnected.
    fn flush(&mut self) -> ControlFlow<()> {
        let chunk = Bytes::from(std::mem::take(&mut self.waiting));
        match self.sender.blocking_send(chunk) {
            Ok(()) => ControlFlow::Continue(()),
            Err(_) => ControlFlow::Break(()),
        }
    }
}

/// `GET /admin/v1/accounts`: all accounts and the reserve's risk.
pub(super) async fn accounts(
    State(admin): State<Admin>,
    asked: Asked,
) -> Answer<At<AccountsAndReserve>> {
    let source = admin.source().await;
    admin.reader.read(asked.min_index, move |view| AccountsAndReserve::read(view, source)).await
}

/// `GET /admin/v1/blocks/simulation?amount_atomic=&after=&limit=`
///
/// Returns the distribution of a PPLNS block if it were found now.
pub(super) async fn simulate_block(
    State(admin): State<Admin>,
    asked: Asked<Parts>,
) -> Answer<At<BlockProof>> {
    routes::simulate_block(&admin.reader, asked).await
}
