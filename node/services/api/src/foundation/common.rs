//! Helpers shared by the endpoints: the result type, "not found" errors and allowed methods.

use axum::http::Uri;
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;

use super::input::shorten;
use super::problem::{self, Problem};
use super::reading::{At, Reader};

pub(crate) type ApiResult<T> = Result<At<T>, Problem>;

impl Reader {
    /// Runs `query` for a miner. Fails with "not found" if the miner has no accepted share.
    pub(crate) async fn read_miner<T: Send + 'static>(
        &self,
        min_index: Option<u64>,
        address: String,
        query: impl FnOnce(&LedgerView<'_>, &str) -> Result<T, StateError> + Send + 'static,
    ) -> ApiResult<T> {
        let wanted = address.clone();
        let found = self.read(min_index, move |view| {
            let is_known = view.miner(&wanted)?.is_some();
            is_known.then(|| query(view, &wanted)).transpose()
        });
        found.await?.or_not_found(|| unknown_miner(&address))
    }
}

pub(crate) fn unknown_miner(address: &str) -> String {
    format!("no accepted shares found for {address}; check the address for typos")
}

pub(crate) fn unknown_worker(address: &str, worker: &str) -> String {
    let (address, worker) = (shorten(address), shorten(worker));
    format!("worker \"{worker}\" of {address} not found in the ledger")
}

pub(crate) fn unknown_block(hash: &[u8; 32]) -> String {
    format!("block {} not found in the ledger", hex::encode(hash))
}

/// Fallback for unknown paths.
pub(crate) async fn unknown_path(uri: Uri) -> Problem {
    let path = shorten(uri.path());
    let detail = format!("no endpoint at {path}; start with /api/v1/pool");
    Problem::new(problem::UNKNOWN_PATH, detail)
}
