//! Silent ledger corruption, as caused by a flipped bit.

use prost::Message;

use crate::storage::key;
use crate::storage::record::load;
use crate::storage::state::{Overlay, StateError};

/// Makes the ledger's digest diverge permanently, regardless of later commands or repeated calls.
/// All records stay readable.
pub fn corrupt_digest(state: &mut Overlay<'_>) -> Result<(), StateError> {
    let mut head = load(&*state, &key::head())?.unwrap_or_default();
    // Hash the digest, because flipping the same bit twice would restore it.
    head.digest = blake3::hash(&head.digest).as_bytes().to_vec();
    state.put(key::head().into_bytes(), head.encode_to_vec());
    Ok(())
}

/// Corrupts a miner's record, so that any command that changes it violates invariant L7.
pub fn corrupt_miner(state: &mut Overlay<'_>, address: &str) -> Result<(), StateError> {
    if let Some(mut miner) = load(&*state, &key::miner(address))? {
        miner.paid_atomic = u64::from(u32::MAX);
        state.put(key::miner(address).into_bytes(), miner.encode_to_vec());
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::apply::{apply, compose};
    use crate::commands::testing::{change_settings, sample_settings};
    use crate::storage::error::EntryContext;
    use crate::storage::reader::LedgerView;
    use crate::storage::state::MemoryState;
    use raftpool_proto::command::Command;

    fn digest(state: &Overlay<'_>) -> [u8; 32] {
        LedgerView::new(state).digest().unwrap()
    }

    #[test]
    fn corrupted_digest_never_converges() {
        let base = MemoryState::default();
        let mut intact = Overlay::new(&base);
        let mut corrupted = Overlay::new(&base);
        for index in 1..10 {
            let command: Command = compose("test", index, change_settings(sample_settings()));
            let entry = EntryContext { index, term: 1 };
            apply(&mut intact, entry, &command).unwrap();
            apply(&mut corrupted, entry, &command).unwrap();
            if index % 3 == 0 {
                corrupt_digest(&mut corrupted).unwrap();
            }
            assert_eq!(digest(&intact) == digest(&corrupted), index < 3, "entry {index}");
        }
    }
}
