//! Golden tests: a recorded log with every kind of command, and the records that it produces. They
//! pin the stored and replicated formats, and ensure that a log always yields the same digest.
//!
//! `UPDATE_EXPECT=1` regenerates the files. An unintended difference means that the ledger cannot
//! read data from an older version, or that two versions diverge. An intended difference requires a
//! new format.

mod corrections;
mod features;
mod incentives;
mod sales;
mod scenario;
mod users;

use std::collections::BTreeSet;
use std::fmt::Write;
use std::path::PathBuf;

use prost::Message;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, Operation};
use raftpool_ledger::incentives::start_ms;
use raftpool_ledger::state::{MemoryState, Overlay};
use raftpool_ledger::testing::{COMMAND_NAMES, RECORD_KINDS};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{EntryContext, apply, command_name, compose, verify};
use raftpool_testkit::is_updating;

use scenario::scenario;

const ARCHIVE_KINDS: std::ops::RangeInclusive<u8> = 0x90..=0x9f;

fn path(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("testdata/golden").join(name)
}

pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

pub fn unhex(text: &str) -> Vec<u8> {
    let digits = text.as_bytes().chunks(2);
    let byte = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
    digits.map(byte).collect()
}

/// Reads the recorded commands, which are stored one per line.
pub fn recorded() -> Vec<Command> {
    let text = std::fs::read_to_string(path("log.txt")).unwrap();
    let command = |line| Command::decode(unhex(line).as_slice()).unwrap();
    text.lines().map(command).collect()
}

fn replay(log: &[Command]) -> (MemoryState, Vec<String>) {
    let mut state = MemoryState::default();
    let mut outcomes = Vec::new();
    for (command, index) in log.iter().zip(1..) {
        let mut overlay = Overlay::new(&state);
        let outcome = apply(&mut overlay, EntryContext { index, term: 1 }, command).unwrap();
        let changes = overlay.into_changes();
        state.commit(changes);
        // The recordings never change, and spell this field differently.
        outcomes.push(format!("{outcome:?}").replace(" rejected: [", " refused: ["));
    }
    (state, outcomes)
}

#[test]
fn golden_log_reproduces_golden_state() {
    if is_updating() {
        std::fs::create_dir_all(path("")).unwrap();
        let commands = scenario().into_iter().zip(1_u64..);
        let mut day = 0;
        let mut was_step = false;
        let lines = commands.map(|(body, position)| {
            // Four days pass before each daily run, because the first Monday is day 4.
            let is_step = body == incentives::STEP;
            day += 4 * u64::from(is_step && !was_step);
            was_step = is_step;
            let operation = (body == scenario::identified_move())
                .then(|| Box::new(Operation { id: "golden".into(), request_digest: vec![1; 32] }));
            let command = compose("golden", start_ms(day) + 200_000 * position, body);
            let command = Command { operation, ..command };
            hex(&command.encode_to_vec()) + "\n"
        });
        std::fs::write(path("log.txt"), lines.collect::<String>()).unwrap();
    }
    let (state, outcomes) = replay(&recorded());
    assert_eq!(verify(&state).unwrap(), vec![]);
    let view = LedgerView::new(&state);
    let mut text = format!("digest {}\n", hex(&view.digest().unwrap()));
    for outcome in outcomes {
        writeln!(text, "outcome {outcome}").unwrap();
    }
    for (key, value) in state.pairs() {
        writeln!(text, "{} {}", hex(key), hex(value)).unwrap();
    }
    if is_updating() {
        std::fs::write(path("state.txt"), &text).unwrap();
    }
    let expected = std::fs::read_to_string(path("state.txt")).unwrap();
    for (line, (actual, recorded_line)) in text.lines().zip(expected.lines()).enumerate() {
        assert_eq!(actual, recorded_line, "line {} of state.txt", line + 1);
    }
    assert_eq!(text.lines().count(), expected.lines().count());
}

/// Logs written by released versions must keep their meaning.
#[test]
fn logs_of_earlier_releases_reproduce_their_state() {
    check_recording("version-2");
    check_recording("version-3");
}

fn check_recording(directory: &str) {
    let log = std::fs::read_to_string(path(directory).join("log.txt")).unwrap();
    let command = |line| Command::decode(unhex(line).as_slice()).unwrap();
    let (state, outcomes) = replay(&log.lines().map(command).collect::<Vec<_>>());
    let digest = hex(&LedgerView::new(&state).digest().unwrap());
    let mut text = format!("digest {digest}\n");
    for outcome in outcomes {
        writeln!(text, "outcome {outcome}").unwrap();
    }
    for (key, value) in state.pairs() {
        writeln!(text, "{} {}", hex(key), hex(value)).unwrap();
    }
    let expected = std::fs::read_to_string(path(directory).join("state.txt")).unwrap();
    assert!(text == expected, "the state of {directory} differs");
}

/// The digest is hard-coded, so regenerating the files cannot hide that user support changed the
/// effect of other commands.
#[test]
fn digest_without_users_matches_earlier_version() {
    let (state, _) = replay(&recorded()[..61]);
    assert_eq!(
        hex(&LedgerView::new(&state).digest().unwrap()),
        "8d5660a95277a5d0d4f68ac53dd9a3b3e42b1d433c22e1cd9c4d9491e91e82d9"
    );
}

/// The same check for incentives, while they are disabled.
#[test]
fn digest_without_incentives_matches_earlier_version() {
    let (state, _) = replay(&recorded()[..88]);
    assert_eq!(
        hex(&LedgerView::new(&state).digest().unwrap()),
        "8f8c2350ab6c29b44fad25da384d71676ef634b138a89a27d07d7b898850685a"
    );
}

/// Logs contain the bases of previews, so every later version must compute the same ones.
#[test]
fn basis_of_every_command_matches_version_19() {
    let (mut state, mut bases) = (MemoryState::default(), blake3::Hasher::new());
    for (command, index) in recorded()[..260].iter().zip(1..) {
        let body = match command.body.as_ref().unwrap() {
            Body::ByOperator(outer) => outer.command.as_ref().unwrap().body.as_ref().unwrap(),
            body => body,
        };
        bases.update(&LedgerView::new(&state).basis_of(body).unwrap());
        let mut overlay = Overlay::new(&state);
        apply(&mut overlay, EntryContext { index, term: 1 }, command).unwrap();
        let changes = overlay.into_changes();
        state.commit(changes);
    }
    assert_eq!(
        hex(bases.finalize().as_bytes()),
        "186dcce70e1892af0881b4b75ebfd7e7457bf0e6ff0fe71a3c2ee8f87c1f72e9"
    );
}

/// The recorded log matches the current scenario and omits no kind of command or record.
#[test]
fn golden_log_covers_every_command_and_record_kind() {
    let commands = recorded();
    let bodies: Vec<Body> = commands.iter().filter_map(|each| each.body.clone()).collect();
    assert_eq!(bodies, scenario(), "record the log anew");
    let nested = bodies.iter().filter_map(|body| match body {
        Body::ByOperator(outer) => outer.command.as_ref()?.body.as_ref(),
        _ => None,
    });
    let kinds: BTreeSet<&str> = bodies.iter().chain(nested).map(command_name).collect();
    // The archive needs months of work, so it has a separate recording.
    let archive_commands = ["seal_segment", "store_segment", "prune_segment", "discard_segment"];
    let names = COMMAND_NAMES.iter().copied();
    assert_eq!(kinds, names.filter(|name| !archive_commands.contains(name)).collect());
    let (state, outcomes) = replay(&commands);
    let rejected: Vec<_> = outcomes.iter().filter(|each| each.contains("Rejected(")).collect();
    assert!(rejected.is_empty(), "{rejected:?}");
    // A record's kind is the fifth byte of its key.
    let found: BTreeSet<u8> = state.pairs().keys().map(|key| key[4]).collect();
    // Paused payouts, maturing blocks, blocks being distributed and due commissions no longer exist
    // at the end of the log. Only a pool that was created with version 6 has 0x0e. The destination
    // review (0x58) and the review of the payout queue (0xd1) finish in the command that starts
    // them. That queue replaces the balance indexes (0x22, 0x46).
    let transient = [0x03, 0x22, 0x32, 0x46, 0x58, 0x68, 0x85, 0x0e, 0xd1];
    let kinds = RECORD_KINDS.iter().map(|(kind, _)| *kind);
    let kinds = kinds.filter(|kind| !transient.contains(kind) && !ARCHIVE_KINDS.contains(kind));
    assert_eq!(found, kinds.collect());
}

/// The digest covers the hashes of all archived rows, so it also pins the tables.
#[test]
fn archiving_reproduces_golden_digest() {
    let (found, digest) = crate::archive::recorded();
    let kinds = RECORD_KINDS.iter().map(|(kind, _)| kind);
    assert!(kinds.filter(|kind| ARCHIVE_KINDS.contains(*kind)).all(|kind| found.contains(kind)));
    if is_updating() {
        std::fs::write(path("archive.txt"), &digest).unwrap();
    }
    assert_eq!(digest, std::fs::read_to_string(path("archive.txt")).unwrap());
}

/// A full scan detects corruption of funds or work data, both missing records and index keys
/// without a record.
#[test]
fn full_scan_detects_missing_records_and_spurious_keys() {
    // Spans from before a rewind cannot be checked against each other.
    let mut commands = recorded();
    commands.retain(|command| !matches!(command.body, Some(Body::RewindTime(_))));
    let (state, _) = replay(&commands);
    let is_derived = |key: &[u8]| RECORD_KINDS.contains(&(key[4], false));
    let mut missed = Vec::new();
    for key in state.pairs().keys().filter(|key| is_derived(key)) {
        let mut damaged = state.clone();
        damaged.commit([(key.clone(), None)].into());
        if verify(&damaged).unwrap().is_empty() {
            missed.push(format!("{} missing", hex(key)));
        }
    }
    let indexes = [0x24, 0x32, 0x47, 0x62, 0x63, 0x64, 0x65, 0x68, 0x72, 0x75, 0x79, 0x83, 0xd0];
    for (key, value) in state.pairs() {
        if indexes.contains(&key[4]) {
            let mut wrong = key.clone();
            let mut damaged = state.clone();
            wrong[12.min(key.len() - 1)] ^= 1;
            // Adjacent miners with lines in the same entry produce each other's key, which is not
            // corruption.
            if state.pairs().get(&wrong) == Some(value) {
                continue;
            }
            damaged.commit([(wrong, Some(value.clone()))].into());
            if verify(&damaged).unwrap().is_empty() {
                missed.push(format!("{} too many", hex(key)));
            }
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}
