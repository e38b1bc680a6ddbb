//! Keeps an operator's drain across restarts, as a file in the data directory.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use raftpool_base::durable;
use tokio::sync::Mutex;
use tokio::task::spawn_blocking;
use tokio::time::timeout;

use crate::terminal::formatting::error_chain;

const FILE: &str = "drained";
/// A stalled disk is a reason to drain a node, so it must not block the request.
const WRITE_TIMEOUT: Duration = Duration::from_secs(5);
/// Kubernetes sets this variable in every container.
const KUBERNETES_VARIABLE: &str = "KUBERNETES_SERVICE_HOST";

pub(super) struct DrainRecord {
    file: PathBuf,
    /// The file's content. The survivor of `cluster force-new` keeps its directory, but must serve.
    cluster: String,
    /// A pod's `preStop` hook drains it before every stop, and nothing would undrain it.
    is_disabled: bool,
    is_stored: AtomicBool,
    /// Keeps the writes in the order of their requests.
    writing: Arc<Mutex<()>>,
}

impl DrainRecord {
    pub(super) fn open(directory: &Path, cluster_id: [u8; 16]) -> Self {
        let (file, cluster) = (directory.join(FILE), hex::encode(cluster_id));
        let is_disabled = std::env::var_os(KUBERNETES_VARIABLE).is_some();
        let is_stored = std::fs::read_to_string(&file).is_ok_and(|stored| stored == cluster);
        Self { file, cluster, is_disabled, is_stored: is_stored.into(), writing: Arc::default() }
    }

    /// Returns whether the node would start drained.
    pub(super) fn is_stored(&self) -> bool {
        self.is_stored.load(Ordering::Relaxed)
    }

    /// Stores or removes the record. After a failure, [`Self::is_stored`] is unchanged.
    pub(super) async fn set(self: &Arc<Self>, is_drained: bool) {
        let record = self.clone();
        let write = async move {
            let turn = record.writing.clone().lock_owned().await;
            let write = move || {
                let _turn = turn;
                record.write(is_drained && !record.is_disabled)
            };
            spawn_blocking(write).await??;
            anyhow::Ok(())
        };
        let written = timeout(WRITE_TIMEOUT, write).await.unwrap_or_else(|late| Err(late.into()));
        if let Err(error) = written {
            let (file, error) = (self.file.display(), error_chain(&error));
            tracing::warn!(%file, error, "cannot update the record of the drain");
        }
    }

    fn write(&self, is_drained: bool) -> io::Result<()> {
        if is_drained == self.is_stored() {
            return Ok(());
        }
        if is_drained {
            crate::host::files::write(&self.file, self.cluster.as_bytes())?;
        } else {
            match std::fs::remove_file(&self.file) {
                Err(error) if error.kind() != ErrorKind::NotFound => return Err(error),
                _ => durable::sync_parent(&self.file)?,
            }
        }
        self.is_stored.store(is_drained, Ordering::Relaxed);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn record_lasts_until_it_is_removed_and_only_in_its_cluster() {
        let directory = tempfile::tempdir().unwrap();
        let open = |cluster| DrainRecord::open(directory.path(), [cluster; 16]);
        let record = Arc::new(DrainRecord { is_disabled: false, ..open(1) });
        record.set(true).await;
        assert!(record.is_stored() && open(1).is_stored() && !open(2).is_stored());
        record.set(false).await;
        assert!(!record.is_stored() && !open(1).is_stored());

        Arc::new(DrainRecord { is_disabled: true, ..open(1) }).set(true).await;
        assert!(!open(1).is_stored(), "a pod would come back drained");
    }
}
