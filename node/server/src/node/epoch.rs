//! Allocates the epoch, which distinguishes this process from the node's earlier processes.
//!
//! Extra nonces and batch IDs are unique only within an epoch (guarantees P2 and P7). The ledger
//! records the epochs of batches, but a follower's ledger may be behind, and an epoch without a
//! batch never appears in it. The last allocated epoch is therefore stored in its own file.

use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, bail};
use parking_lot::Mutex;

const FILE: &str = "epoch";

/// Each coin allocates its own epoch, and coins start concurrently.
static ALLOCATION_LOCK: Mutex<()> = Mutex::new(());

/// Allocates `wanted` or the successor of the last epoch, whichever is higher, and stores it
/// durably before returning.
pub(super) fn allocate(directory: &Path, wanted: u64) -> anyhow::Result<u64> {
    let _guard = ALLOCATION_LOCK.lock();
    let path = directory.join(FILE);
    let last = match std::fs::read_to_string(&path) {
        Ok(text) => match text.trim().parse::<u64>() {
            Ok(last) => last,
            Err(_) => bail!(
                "{} does not contain a valid number; remove it only if the system clock has never \
                 been set back",
                path.display()
            ),
        },
        Err(error) if error.kind() == ErrorKind::NotFound => 0,
        Err(error) => return Err(error).with_context(|| format!("cannot read {}", path.display())),
    };
    let epoch = wanted.max(last.saturating_add(1));
    crate::files::write(&path, format!("{epoch}\n").as_bytes())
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
        std::fs::write(directory.path().join(FILE), "x").unwrap();
        assert!(super::allocate(directory.path(), 1).is_err());
    }
}
