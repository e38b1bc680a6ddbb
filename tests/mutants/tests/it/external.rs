//! Checks which tests a mutant meets. It needs git and nextest.

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use serde_json::{Value, json};

/// The functions of the mutated crate, which has no tests. Each returns 1, and its mutant 0.
const FUNCTIONS: [&str; 3] = ["called_directly", "called_by_node", "called_by_slow_test"];

const NODE: &str = "fn main() { assert_eq!(model::called_by_node(), 1); }";
const TESTS: &str = r#"
    #[test]
    fn direct() { assert_eq!(model::called_directly(), 1); }
    #[test]
    fn slow() { assert_eq!(model::called_by_slow_test(), 1); }
    #[test]
    fn process() {
        let node = std::env::var("RAFTPOOL_BENCH_BINARY").unwrap();
        assert!(std::process::Command::new(node).status().unwrap().success());
    }
    const _SETTINGS: &str = include_str!("../../.cargo/local.toml");
    const _SITE: &str = include_str!("../../dashboard/dist/index.html");
"#;

/// The bodies of functions whose result is 1. Only the first five can tell their omission from it.
const OMISSIONS: [&str; 7] = [
    "[1, 2].into_iter().filter(|n| *n < 2).clone().rev().sum()",
    "Some(2).filter(|n| *n < 2).unwrap_or(1)",
    "2u8.min(1)",
    "[1, 2].into_iter().min().unwrap()",
    "u8::from(![1, 2].iter().all(|n| *n < 2))",
    "u8::from(![2, 2].iter().all(|n| *n < 2))",
    "2f32.min(1.0) as u8",
];

#[test]
fn mutant_meets_the_selected_tests_of_other_crates_and_their_processes() {
    let expected = [
        "called_by_node: caught: server::system process",
        "called_by_slow_test: survived: 0 of the 0 tests that reach it",
        "called_directly: caught: server::system direct",
    ];
    let functions = FUNCTIONS.map(|name| (name, "1"));
    assert_verdicts(&functions, TESTS, "--filterset=not test(slow)", &expected);
}

#[test]
fn omission_meets_only_the_tests_in_which_it_changes_a_value() {
    let names = ["a", "b", "c", "d", "e", "f", "called_by_node"];
    let tests =
        names.map(|name| format!("#[test] fn {name}() {{ assert_eq!(model::{name}(), 1); }}"));
    let expected = [
        "model/src/lib.rs:11:20: replace min with last: caught: server::system d",
        "model/src/lib.rs:14:25: let all see only the first element: caught: server::system e",
        "model/src/lib.rs:17:25: let all see only the first element: survived: \
         0 of the 0 tests that reach it",
        "model/src/lib.rs:2:20: drop filter: caught: server::system a",
        "model/src/lib.rs:5:9: drop filter: caught: server::system b",
        "model/src/lib.rs:8:5: drop min: caught: server::system c",
    ];
    let functions = Vec::from_iter(names.into_iter().zip(OMISSIONS));
    assert_verdicts(&functions, &tests.concat(), "--only-omissions", &expected);
}

/// Runs the tool on a crate that has functions with these names and bodies.
fn assert_verdicts(functions: &[(&str, &str)], tests: &str, option: &str, expected: &[&str]) {
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path();
    create_workspace(root, functions, tests);
    let arguments = ["list.json", "--count=9", "--seed=1", option];
    let output = run(root, env!("CARGO_BIN_EXE_raftpool-mutants"), &arguments);

    let results = fs::read_to_string(root.join("target/mutants.jsonl")).unwrap_or_default();
    let mut verdicts: Vec<_> = results
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap())
        .map(|it| ["mutant", "verdict", "evidence"].map(|key| it[key].as_str().unwrap()).join(": "))
        .collect();
    verdicts.sort();
    assert_eq!(verdicts, expected, "{output:?}");
    assert_eq!(output.status.code(), Some(1));
}

fn create_workspace(root: &Path, functions: &[(&str, &str)], tests: &str) {
    let package = |name| format!("[package]\nname = '{name}'\nedition = '2024'\n");
    let source: String = functions
        .iter()
        .map(|(name, body)| format!("pub fn {name}() -> u8 {{\n{body}\n}}\n"))
        .collect();
    let mutants: Value = functions.iter().map(|(name, _)| *name).enumerate().map(mutant).collect();
    for (path, content) in [
        (".cargo/local.toml", ""),
        (".gitignore", "target\ndist\nlocal.toml\n"),
        ("Cargo.toml", "[workspace]\nmembers = ['model', 'server']\nresolver = '3'\n"),
        ("dashboard/dist/index.html", ""),
        ("model/Cargo.toml", &package("model")),
        ("model/src/lib.rs", &source),
        ("server/Cargo.toml", &(package("server") + "[dependencies]\nmodel.path = '../model'\n")),
        ("server/src/bin/raftpool-under-test.rs", NODE),
        ("server/tests/system.rs", tests),
        // Two groups list the same mutants.
        ("list.json", &mutants.to_string().repeat(2)),
    ] {
        let path = root.join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }
    assert!(run(root, "git", &["init"]).status.success());
    assert!(run(root, "cargo", &["generate-lockfile", "--offline"]).status.success());
}

/// Describes the mutant of a function as cargo-mutants does.
fn mutant((position, name): (usize, &str)) -> Value {
    let at = |line: usize, column: usize| json!({ "line": 3 * position + line, "column": column });
    json!({
        "name": name,
        "package": "model",
        "file": "model/src/lib.rs",
        "function": { "return_type": "-> u8", "span": { "start": at(1, 1), "end": at(3, 2) } },
        "span": { "start": at(2, 1), "end": at(2, 2) },
        "replacement": "0",
    })
}

fn run(root: &Path, program: &str, arguments: &[&str]) -> Output {
    Command::new(program)
        .args(arguments)
        .current_dir(root)
        .env("CARGO_TARGET_DIR", root.join("target"))
        // The small workspace lacks the profile under which this test runs.
        .env_remove("NEXTEST_PROFILE")
        .output()
        .unwrap()
}
