//! Allocates the epoch, which distinguishes this process from the node's earlier processes.
//!
//! Extra nonces and batch IDs are unique only within an epoch (guarantees P2 and P7). The ledger
//! records the epochs of batches, but a follower's ledger may be behind, and an epoch without a
//! batch never appears in it. The last allocated epoch is therefore stored in its own file.

use std::io::ErrorKind;
use std::path::Path;

use anyhow::Context;
use parking_lot::Mutex;

const FILE: &str = "epoch";

/// Each coin allocates its own epoch, and coins start concurrently.
static ALLOCATION_LOCK: Mutex<()> = Mutex::new(());

/// Allocates `wanted` or the successor of the last epoch, whichever is higher, and stores it
/// durably before returning.
pub(super) fn allocate(directory: &Path, wanted: u64) -> anyhow::Result<u64> {
    let _guard = ALLOCATION_LOCK.lock();
    let path = directory.join(FILE);
    let last = match std::fs::read(&path) {
        // The ledger's epochs and the clock remain, as they do if the file is lost.
        Ok(bytes) => String::from_utf8_lossy(&bytes).trim().parse().unwrap_or_else(|_| {
            tracing::warn!(path = %path.display(), "replacing a damaged file; check the disk");
            0_u64
        }),
        Err(error) if error.kind() == ErrorKind::NotFound => 0,
        Err(error) => return Err(error).with_context(|| format!("cannot read {}", path.display())),
    };
    let epoch = wanted.max(last.saturating_add(1));
    crate::host::files::write(&path, format!("{epoch}\n").as_bytes())
        .with_context(|| format!("cannot write {}", path.display()))?;
    Ok(epoch)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn epochs_increase_even_if_the_clock_goes_back() {
        let directory = tempfile::tempdir().unwrap();
        let take = |wanted| allocate(directory.path(), wanted).unwrap();
        assert_eq!(take(1_000), 1_000);
        assert_eq!(take(500), 1_001);
        assert_eq!(take(2_000), 2_000);
        std::fs::write(directory.path().join(FILE), [0xff]).unwrap();
        assert_eq!([take(3_000), take(1)], [3_000, 3_001]);
    }
}
