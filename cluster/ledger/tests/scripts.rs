//! Runs the scripts in `testdata/` and compares their output with the recorded output.
//!
//! A script is a sequence of paragraphs. Each consists of command lines, a `----` line, and the
//! recorded output up to the next empty line. `UPDATE_EXPECT=1` records the current output. The
//! entire state is verified after each command, so every script also checks the ledger's
//! invariants.

use std::path::{Path, PathBuf};

use raftpool_testkit::is_updating;

use crate::script::Interpreter;

#[test]
fn script_output_matches_recorded_output() {
    let scripts = scripts();
    assert!(scripts.len() >= 8, "only {} scripts found", scripts.len());
    let is_recording = is_updating();
    let mut differences = Vec::new();
    for path in scripts {
        let recorded = std::fs::read_to_string(&path).unwrap();
        let actual = replay(&path, &recorded);
        if recorded == actual {
            continue;
        }
        if is_recording {
            std::fs::write(&path, actual).unwrap();
        } else {
            differences.push(difference(&path, &recorded, &actual));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

/// Runs the examples that miners use to check a payment. Each code fence is a separate script.
#[test]
fn documented_payment_examples_match_the_ledger() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/mining/payment-examples.md");
    let recorded = std::fs::read_to_string(&path).unwrap();
    let mut actual = String::new();
    let mut examples = 0;
    let mut rest = recorded.as_str();
    while let Some((before, fenced)) = rest.split_once(FENCE) {
        let (example, after) = fenced.split_once("```\n").unwrap();
        actual += before;
        actual += FENCE;
        actual += &replay(&path, example);
        actual += "```\n";
        rest = after;
        examples += 1;
    }
    actual += rest;
    assert!(examples >= 8, "only {examples} examples found");
    if is_updating() {
        std::fs::write(&path, &actual).unwrap();
    } else {
        let difference = difference(&path, &recorded, &actual);
        assert!(recorded == actual, "{difference}");
    }
}

/// The opening fence of an example.
const FENCE: &str = "```ledger\n";

fn scripts() -> Vec<PathBuf> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata");
    let mut scripts: Vec<PathBuf> = std::fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "txt"))
        .collect();
    scripts.sort();
    scripts
}

/// Returns `script` with its recorded output replaced by the current output.
fn replay(path: &Path, script: &str) -> String {
    let mut interpreter = Interpreter::default();
    let mut actual = String::new();
    let mut lines = script.lines();
    while let Some(line) = lines.next() {
        actual.push_str(line);
        actual.push('\n');
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        if line != "----" {
            interpreter
                .run(line)
                .unwrap_or_else(|error| panic!("{}: `{line}`: {error}", path.display()));
            continue;
        }
        lines.by_ref().find(|line| line.is_empty());
        actual.push_str(&interpreter.take_output());
        actual.push('\n');
    }
    // The last paragraph has no trailing empty line.
    if actual.ends_with("\n\n") {
        actual.pop();
    }
    actual
}

fn difference(path: &Path, recorded: &str, actual: &str) -> String {
    let mut recorded = recorded.lines();
    let mut line = 0;
    for now in actual.lines() {
        line += 1;
        let then = recorded.next().unwrap_or("(end)");
        if then != now {
            return format!("{}:{line}:\n  recorded: {then}\n  now:      {now}", path.display());
        }
    }
    format!("{}:{line}: recorded goes on: {:?}", path.display(), recorded.next())
}
