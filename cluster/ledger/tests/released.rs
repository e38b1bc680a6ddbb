//! Replays the logs that released binaries wrote, to the digests that those binaries reported.
//!
//! A log has one line for each command: its index, its term and its encoding in hex. A fourth column
//! has the digest after the command, where the release reported one. The files never change.

use std::path::Path;

use prost::Message;
use raftpool_ledger::command::Command;
use raftpool_ledger::state::{MemoryState, Overlay};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{EntryContext, apply, verify};

use crate::golden::{hex, unhex};

fn replay(log: &Path) {
    let mut state = MemoryState::default();
    let mut is_compared = false;
    for line in std::fs::read_to_string(log).unwrap().lines() {
        let columns: Vec<&str> = line.split(' ').collect();
        let (index, term) = (columns[0].parse().unwrap(), columns[1].parse().unwrap());
        let command = Command::decode(unhex(columns[2]).as_slice()).unwrap();
        let mut overlay = Overlay::new(&state);
        apply(&mut overlay, EntryContext { index, term }, &command).unwrap();
        let changes = overlay.into_changes();
        state.commit(changes);
        if let Some(recorded) = columns.get(3) {
            let digest = hex(&LedgerView::new(&state).digest().unwrap());
            assert_eq!(digest, *recorded, "entry {index} of {}", log.display());
        }
        is_compared = columns.len() == 4;
    }
    assert!(is_compared, "{} does not end with a digest", log.display());
    assert_eq!(verify(&state).unwrap(), vec![], "{}", log.display());
}

fn replay_logs_of(release: &str) {
    let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/released").join(release);
    for log in std::fs::read_dir(directory).unwrap() {
        replay(&log.unwrap().path());
    }
}

macro_rules! releases {
    ($($test:ident $release:literal;)+) => {$(
        #[test]
        fn $test() {
            replay_logs_of($release);
        }
    )+};
}

releases! {
    logs_of_0_1_0_reproduce_their_digests "0.1.0";
    logs_of_0_2_0_reproduce_their_digests "0.2.0";
    logs_of_0_3_0_reproduce_their_digests "0.3.0";
    logs_of_0_4_0_reproduce_their_digests "0.4.0";
    logs_of_0_5_0_reproduce_their_digests "0.5.0";
    logs_of_0_6_0_reproduce_their_digests "0.6.0";
    logs_of_0_7_0_reproduce_their_digests "0.7.0";
    logs_of_0_8_0_reproduce_their_digests "0.8.0";
    logs_of_0_9_0_reproduce_their_digests "0.9.0";
    logs_of_0_10_0_reproduce_their_digests "0.10.0";
    logs_of_0_11_0_reproduce_their_digests "0.11.0";
}
