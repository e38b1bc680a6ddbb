//! Keeps this node's count of [`Interruptions`] up to date, and on disk.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use raftpool_api::DrainControl;
use raftpool_health::Interruptions;
use raftpool_stratum::Unavailable;
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;

use super::coin::NodeCoin;
use super::gauges::SharedGauges;
use crate::host::files;
use crate::system::now_ms;

const INTERVAL: Duration = Duration::from_secs(1);
/// File name in the data directory.
const FILE: &str = "interruptions.json";

pub(super) struct InterruptionWatch {
    file: PathBuf,
    saved: Interruptions,
    gauges: SharedGauges,
}

impl InterruptionWatch {
    /// A missing or damaged file starts a new count.
    pub(super) fn open(directory: &Path, gauges: SharedGauges) -> Self {
        let file = directory.join(FILE);
        let bytes = std::fs::read(&file).unwrap_or_default();
        Self { file, saved: serde_json::from_slice(&bytes).unwrap_or_default(), gauges }
    }

    /// Runs until `stop` is cancelled. All coins share the log, so one stands for the node.
    pub(super) async fn run(
        mut self,
        coin: Arc<NodeCoin>,
        drain: Arc<dyn DrainControl>,
        stop: CancellationToken,
    ) {
        let mut record = self.saved;
        record.observe(false, now_ms());
        while !stop.is_cancelled() {
            match coin.serving.inspect_mining(|mining| mining.availability.current()) {
                Some(state) if drain.status().drain_phase.is_none() => {
                    record.observe(!matches!(state, Err(Unavailable::CannotCommit(_))), now_ms());
                }
                _ => record.stop(),
            }
            self.publish(record).await;
            stop.run_until_cancelled(sleep(INTERVAL)).await;
        }
        record.stop();
        self.publish(record).await;
    }

    async fn publish(&mut self, record: Interruptions) {
        self.gauges.lock().interruptions = record.episodes;
        if std::mem::replace(&mut self.saved, record) == record {
            return;
        }
        let file = self.file.clone();
        let write = move || files::write(&file, &serde_json::to_vec(&record)?);
        if let Ok(Err(error)) = tokio::task::spawn_blocking(write).await {
            tracing::warn!(%error, "cannot save the count of this node's interruptions");
        }
    }
}
