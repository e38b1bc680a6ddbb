//! Compares the properties of every command with a recording, so that none changes by accident.
//!
//! Each command is probed with empty fields and with all text fields filled, and then with each
//! field set in turn. A line is recorded if the field changes a property.
//!
//! The probes are encoded by tag instead of built by type, so that they reach a new command or field
//! without being told of it. The recording therefore names fields by their tags in `proto/proto`:
//! `credit_shares 2.10=text` is `CreditShares` with text in field 10 of the message in its field 2.

use std::collections::BTreeSet;
use std::fmt::Write;
use std::ops::Range;

use prost::Message;
use prost::encoding::{bytes, uint64};
use raftpool_base::time::HOUR_MS;
use raftpool_proto::command::{Command, CredentialKind, Role, Settings};

use super::*;
use crate::commands::access::credited_addresses;
use crate::commands::apply::compose;
use crate::commands::dispatch::path_of;
use crate::commands::testing::{
    self, apply_entry, change_settings, create_user, finalize_at, log_in,
};
use crate::people::operators::by_operator;
use crate::people::users::credential_hash;
use crate::storage::error::EntryContext;
use crate::storage::reader::LedgerView;
use crate::storage::state::MemoryState;

const RECORDING: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/testdata/golden/commands.txt");
/// The tags that the variants of [`Body`] can have. The lower ones are [`Command`]'s own fields.
const BODY_TAGS: Range<u32> = 10..256;
/// The tags that are probed in a command, and in each message directly within it.
const FIELD_TAGS: Range<u32> = 1..64;
/// A command's field is set to every number up to this one, to reach the values of an enum.
const NUMBER_MAX: u64 = 20;
/// The same for a nested message, which has many more fields to probe.
const NESTED_NUMBER_MAX: u64 = 1;
/// The versions around each change of the panel's checks. The first has no accounts.
const VERSIONS: [u32; 6] = [2, 5, 6, 11, 12, 14];

#[test]
fn committed_command_properties_are_current() {
    let ledgers = VERSIONS.map(ledger_with_owner);
    let text: String = BODY_TAGS.map(|body_tag| record(&ledgers, body_tag)).collect();
    if raftpool_testkit::is_updating() {
        std::fs::write(RECORDING, &text).unwrap();
    }
    let expected = std::fs::read_to_string(RECORDING).unwrap();
    for (actual, expected) in text.lines().zip(expected.lines()) {
        assert_eq!(actual, expected);
    }
    assert_eq!(text.lines().count(), expected.lines().count());
}

/// Returns the recording's lines for the command with this tag, or nothing if the tag is unused.
fn record(ledgers: &[MemoryState], body_tag: u32) -> String {
    let mut lines = String::new();
    let Some(empty) = decode(body_tag, &[]) else { return lines };
    let name = command_name(&empty);
    let texts = FIELD_TAGS.map(text_field);
    let filled = texts.filter(|field| decode(body_tag, field).is_some_and(|it| it != empty));
    // A field is recorded once with the same properties. A base has no tags.
    let mut recorded = BTreeSet::<(Vec<u32>, String)>::new();
    for (label, base) in [("empty", Vec::new()), ("filled", filled.flatten().collect())] {
        let usual = describe(ledgers, &decode(body_tag, &base).unwrap());
        if recorded.insert((Vec::new(), usual.clone())) {
            writeln!(lines, "{name} {label}: {usual}").unwrap();
        }
        for Probe { tags, value, body } in probes(body_tag, &base) {
            let properties = describe(ledgers, &body);
            let field = tags.iter().map(u32::to_string).collect::<Vec<_>>().join(".");
            // A nested field adds nothing if its message alone has the same effect.
            let is_implied = recorded.contains(&(vec![tags[0]], properties.clone()));
            if properties != usual && !is_implied && recorded.insert((tags, properties.clone())) {
                writeln!(lines, "{name} {field}={value}: {properties}").unwrap();
            }
        }
    }
    lines
}

/// A command that differs from its base in one field.
struct Probe {
    /// The field's tag, after that of its message if it is nested.
    tags: Vec<u32>,
    /// The field's value, as the recording shows it.
    value: String,
    body: Body,
}

/// Returns each distinct command that results from setting one field of the encoded `base`.
fn probes(body_tag: u32, base: &[u8]) -> Vec<Probe> {
    // In protobuf, an appended field replaces or extends an earlier one with its tag.
    let with = |field: &[u8]| decode(body_tag, &[base, field].concat());
    let unchanged = with(&[]).unwrap();
    let mut found = Vec::<Probe>::new();
    let mut add = |tags: Vec<u32>, value: String, field: &[u8]| {
        if let Some(body) = with(field)
            && body != unchanged
            && found.iter().all(|probe| probe.body != body)
        {
            found.push(Probe { tags, value, body });
        }
    };
    for outer in FIELD_TAGS {
        for (value, field) in values(outer, NUMBER_MAX) {
            add(vec![outer], value, &field);
        }
        if may_be_message(body_tag, outer) {
            for inner in FIELD_TAGS {
                for (value, field) in values(inner, NESTED_NUMBER_MAX) {
                    add(vec![outer, inner], value, &delimited(outer, &field));
                }
            }
        }
    }
    found
}

/// Unlike an empty string or an unknown field, an empty message differs from an absent one.
fn may_be_message(body_tag: u32, tag: u32) -> bool {
    decode(body_tag, &delimited(tag, &[])).is_some_and(|it| Some(it) != decode(body_tag, &[]))
}

/// Returns the values to try in a field of unknown type, each as shown and as encoded.
fn values(tag: u32, number_max: u64) -> impl Iterator<Item = (String, Vec<u8>)> {
    let numbers = (1..=number_max).map(move |number| {
        let mut field = Vec::new();
        uint64::encode(tag, &number, &mut field);
        (number.to_string(), field)
    });
    numbers.chain([("{}".into(), delimited(tag, &[])), ("text".into(), text_field(tag))])
}

/// Encodes a field that is valid both as a string and as a message whose first field is one.
fn text_field(tag: u32) -> Vec<u8> {
    delimited(tag, &delimited(1, b"a"))
}

/// Encodes a field that holds a string, bytes or a message.
fn delimited(tag: u32, content: &[u8]) -> Vec<u8> {
    let mut field = Vec::new();
    bytes::encode(tag, &content.to_vec(), &mut field);
    field
}

/// Returns the command with these encoded fields, unless its tag is unused or a field is invalid.
fn decode(body_tag: u32, fields: &[u8]) -> Option<Body> {
    Command::decode(&delimited(body_tag, fields)[..]).ok()?.body
}

/// Returns a ledger whose owner has a panel session, if the version has accounts.
fn ledger_with_owner(version: u32) -> MemoryState {
    let mut state = MemoryState::default();
    let log = [
        change_settings(testing::sample_settings()),
        finalize_at(version, 1),
        create_user(1, "ann", Role::Owner),
        log_in(1, CredentialKind::PanelSession, "ann"),
    ];
    for (body, index) in log.into_iter().zip(1..) {
        apply_entry(&mut state, EntryContext { index, term: 1 }, &compose("test", 1, body))
            .unwrap();
    }
    state
}

/// Returns a command's properties, as the recording shows them. `ledgers` are at [`VERSIONS`].
fn describe(ledgers: &[MemoryState], body: &Body) -> String {
    let rejection = |state, body| {
        LedgerView::new(state).preview_rejection(&compose("ann", HOUR_MS / 2, body)).ok().flatten()
    };
    let mut text = format!("version {}", version_needed(body));
    if let Some(path) = path_of(body) {
        write!(text, ", {} {:?} {:?}", path.name, path.access, path.effect).unwrap();
    }
    let settings = Settings { payout_approval_above_atomic: Some(1), ..Settings::default() };
    let not_finalized = Some(UserRejection::NotFinalized.into());
    for (flag, is_set) in [
        ("pool-wide", coin_for(body, CoinId::new(2)).is_default()),
        ("reason", reason(body).is_some()),
        ("needs accounts", rejection(&ledgers[0], body.clone()) == not_finalized),
        ("selects payees", approvals(&settings, body) == Approvals::SelectsPayees),
        ("reversal", matches!(approvals(&settings, body), Approvals::Reversal(_))),
        ("cancellation", approvals(&settings, body) == Approvals::Cancellation),
        ("credits", !credited_addresses(body).is_empty()),
        ("mining-only node", table::mining_node(body).is_some()),
    ] {
        if is_set {
            write!(text, ", {flag}").unwrap();
        }
    }
    // The owner's login is no longer recent. Only a change from the previous version is recorded.
    let mut previous = "denied";
    for (state, version) in ledgers.iter().zip(VERSIONS).skip(1) {
        let result = match rejection(state, by_operator(&credential_hash("ann"), body.clone())) {
            Some(Rejection::User(UserRejection::SocketOnly)) => "denied",
            Some(Rejection::User(UserRejection::StepUpNeeded)) => "step-up",
            _ => "no step-up",
        };
        if std::mem::replace(&mut previous, result) != result {
            write!(text, ", panel at {version}: {result}").unwrap();
        }
    }
    text
}
