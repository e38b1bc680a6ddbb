//! Checks the workspace structure: crates, dependency edges, transitive dependencies, the ledger's
//! layers and source file conventions.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use cargo_metadata::DependencyKind::Development;
use cargo_metadata::{DependencyKind, Metadata, MetadataCommand, PackageId};
use raftpool_ledger::invariant::INVARIANTS;
use raftpool_ledger::{COMMAND_VERSION_MIN, Rule};
use raftpool_testkit::Layers;
use raftpool_tests::files::{files_containing, files_under, repository};

/// Allowed dependencies of each crate. The node and the tests,
/// including those of each crate, may use any crate. Every crate may use `raftpool-base`.
const ALLOWED: &[(&str, &[&str])] = &[
    ("raftpool-proto", &[]),
    ("raftpool-ledger", &["raftpool-proto"]),
    ("raftpool-store", &["raftpool-proto", "raftpool-ledger"]),
    ("raftpool-raft", &["raftpool-proto", "raftpool-ledger", "raftpool-store"]),
    ("raftpool-xelis-pow", &[]),
    ("raftpool-xelis-chain", &["raftpool-net", "raftpool-xelis-pow"]),
    ("raftpool-monero-chain", &["raftpool-net", "raftpool-coin-traits", "raftpool-ledger"]),
    ("raftpool-xelis-devnet", &["raftpool-xelis-chain", "raftpool-xelis-pow"]),
    ("raftpool-coin-traits", &["raftpool-ledger"]),
    (
        "raftpool-stratum",
        &[
            "raftpool-config",
            "raftpool-leader",
            "raftpool-net",
            "raftpool-ledger",
            "raftpool-coin-traits",
        ],
    ),
    (
        "raftpool-xelis-mining",
        &[
            "raftpool-ledger",
            "raftpool-coin-traits",
            "raftpool-stratum",
            "raftpool-xelis-chain",
            "raftpool-xelis-pow",
        ],
    ),
    (
        "raftpool-payout",
        &[
            "raftpool-alarms",
            "raftpool-config",
            "raftpool-leader",
            "raftpool-ledger",
            "raftpool-coin-traits",
        ],
    ),
    ("raftpool-xelis-payout", &["raftpool-ledger", "raftpool-coin-traits", "raftpool-xelis-chain"]),
    (
        "raftpool-monero-payout",
        &["raftpool-ledger", "raftpool-coin-traits", "raftpool-monero-chain"],
    ),
    ("raftpool-monero-randomx", &[]),
    (
        "raftpool-monero-mining",
        &[
            "raftpool-ledger",
            "raftpool-coin-traits",
            "raftpool-stratum",
            "raftpool-monero-chain",
            "raftpool-monero-randomx",
        ],
    ),
    ("raftpool-base", &[]),
    ("raftpool-alarms", &[]),
    ("raftpool-dto", &["raftpool-ledger"]),
    ("raftpool-health", &["raftpool-alarms", "raftpool-dto", "raftpool-ledger"]),
    ("raftpool-leader", &["raftpool-ledger"]),
    ("raftpool-net", &[]),
    ("raftpool-secrets", &[]),
    ("raftpool-object-storage", &["raftpool-net"]),
    (
        "raftpool-archive",
        &["raftpool-leader", "raftpool-proto", "raftpool-ledger", "raftpool-object-storage"],
    ),
    (
        "raftpool-notify",
        &[
            "raftpool-alarms",
            "raftpool-health",
            "raftpool-leader",
            "raftpool-net",
            "raftpool-ledger",
            "raftpool-secrets",
        ],
    ),
    (
        "raftpool-gateway",
        &[
            "raftpool-alarms",
            "raftpool-leader",
            "raftpool-net",
            "raftpool-ledger",
            "raftpool-secrets",
        ],
    ),
    (
        "raftpool-api",
        &[
            "raftpool-alarms",
            "raftpool-health",
            "raftpool-dto",
            "raftpool-coin-traits",
            "raftpool-config",
            "raftpool-net",
            "raftpool-ledger",
            "raftpool-payout",
            "raftpool-secrets",
        ],
    ),
    ("raftpool-xelis-miner", &["raftpool-net", "raftpool-xelis-chain", "raftpool-xelis-pow"]),
    ("raftpool-config", &["raftpool-ledger"]),
    (
        "raftpool-adapter",
        &[
            "raftpool-alarms",
            "raftpool-coin-traits",
            "raftpool-config",
            "raftpool-ledger",
            "raftpool-payout",
            "raftpool-proto",
            "raftpool-raft",
            "raftpool-stratum",
        ],
    ),
    (
        "raftpool-xelis-pool",
        &[
            "raftpool-alarms",
            "raftpool-adapter",
            "raftpool-coin-traits",
            "raftpool-config",
            "raftpool-leader",
            "raftpool-ledger",
            "raftpool-payout",
            "raftpool-proto",
            "raftpool-stratum",
            "raftpool-xelis-chain",
            "raftpool-xelis-pow",
            "raftpool-xelis-mining",
            "raftpool-xelis-payout",
        ],
    ),
    (
        "raftpool-monero-pool",
        &[
            "raftpool-alarms",
            "raftpool-adapter",
            "raftpool-coin-traits",
            "raftpool-config",
            "raftpool-ledger",
            "raftpool-payout",
            "raftpool-proto",
            "raftpool-stratum",
            "raftpool-monero-chain",
            "raftpool-monero-mining",
            "raftpool-monero-payout",
            "raftpool-monero-randomx",
        ],
    ),
    ("raftpool", &["raftpool-cli", "raftpool-server"]),
];

const MAY_USE_ALL: &[&str] = &[
    "raftpool-server",
    "raftpool-client",
    "raftpool-demo",
    "raftpool-cli",
    "raftpool-testkit",
    "raftpool-payout-testkit",
    "raftpool-xelis-testkit",
    "raftpool-tests",
    "raftpool-sim",
    "raftpool-mutants",
];

/// Libraries that a crate must not depend on, even transitively, because they would add I/O or slow
/// down its build.
const UNREACHABLE: &[(&str, &[&str])] = &[
    ("raftpool-ledger", &["tokio", "rocksdb", "librocksdb-sys", "openraft"]),
    ("raftpool-health", &["tokio", "prometheus", "rocksdb", "openraft"]),
    ("raftpool-raft", &["raftpool-alarms"]),
    ("raftpool-stratum", &["rocksdb", "openraft", "raftpool-alarms"]),
    ("raftpool-xelis-mining", &["rocksdb", "openraft"]),
    ("raftpool-monero-mining", &["rocksdb", "openraft"]),
    ("raftpool-payout", &["rocksdb", "openraft"]),
    ("raftpool-api", &["rocksdb", "openraft"]),
    ("raftpool-server", &["raftpool-xelis-devnet"]),
    ("raftpool-xelis-pow", &["tokio"]),
    ("raftpool-testkit", &["rocksdb", "openraft", "raftpool-coin-traits"]),
    ("raftpool", &["raftpool-testkit"]),
    ("raftpool-sim", &["raftpool-cli", "raftpool-client", "raftpool-demo"]),
    ("raftpool-monero-randomx", &["tokio"]),
];

/// The ledger's layers with their rows, from the bottom up. A module may use only those in earlier
/// rows.
const LEDGER_LAYERS: &[(&str, &[&str])] = &[
    (
        "storage",
        &[
            "archive coin names period step text",
            "key outcome",
            "state",
            "record",
            "reader scan",
            "version",
            "error",
            "arithmetic",
        ],
    ),
    (
        "accounting",
        &[
            "accounts coins",
            "invariant payout_order",
            "draft",
            "audits check",
            "history settings",
            "journal",
            "losses miners",
            "fees spendable",
            "recovery",
        ],
    ),
    (
        "mining",
        &[
            "meter network password_names referred reserve score tokens",
            "bans series window workers",
            "luck retirement worker_state",
            "shares",
            "blocks",
            "reserve_forecast strays",
        ],
    ),
    ("recipients", &["quota user_records wallet_sessions", "outbox", "events policy"]),
    (
        "payments",
        &[
            "stops",
            "blocker incentives miner_settings price",
            "large",
            "payouts",
            "sales",
            "schedule undo",
            "funds holds",
            "actions differences settings_change",
            "closure wallet_move",
        ],
    ),
    (
        "people",
        &[
            "branding groups node_invitations payees trust",
            "notifications",
            "users",
            "operators owners sweep",
        ],
    ),
    (
        "commands",
        &[
            "access add_coin cluster finalize search",
            "archive restore view",
            "rewind verify",
            "dispatch",
            "apply",
            "testing",
        ],
    ),
];

/// The modules of the ledger that use each other. Only the first of a pair uses a later row.
const LEDGER_PAIRS: &[(&str, &str)] = &[
    // A draft holds the command's pending entries and writes them last; transfers are its methods.
    ("accounting::draft", "accounting::journal"),
    // A transfer changes a miner's record, and storing that record repays debt with a transfer.
    ("accounting::journal", "accounting::miners"),
    // An adopted stray becomes a block, whose settlement repays what a restore advanced for it.
    ("mining::blocks", "mining::strays"),
    // Both pay the same balances, under one pause, one approval limit and one reconciliation.
    ("payments::payouts", "payments::sales"),
    // The table of commands has a column of access, and the access table includes that column.
    ("commands::access", "commands::dispatch"),
];

fn metadata() -> Metadata {
    MetadataCommand::new()
        .manifest_path(repository().join("Cargo.toml"))
        .other_options(["--locked", "--offline", "--filter-platform=host-tuple"].map(String::from))
        .exec()
        .expect("cargo metadata")
}

#[test]
fn crates_depend_only_along_the_allowed_edges() {
    let metadata = metadata();
    let workspace: BTreeSet<String> =
        metadata.workspace_packages().iter().map(|package| package.name.to_string()).collect();
    let known: BTreeSet<String> = ALLOWED
        .iter()
        .map(|(name, _)| *name)
        .chain(MAY_USE_ALL.iter().copied())
        .map(String::from)
        .collect();
    assert_eq!(
        workspace, known,
        "the crate map of ARCHITECTURE and this table must name every crate"
    );

    let mut violations = Vec::new();
    for package in metadata.workspace_packages() {
        let Some((_, allowed)) = ALLOWED.iter().find(|(name, _)| *name == package.name.as_str())
        else {
            continue;
        };
        for dependency in package.dependencies.iter().filter(|it| it.kind != Development) {
            let name = dependency.name.as_str();
            if workspace.contains(name) && name != "raftpool-base" && !allowed.contains(&name) {
                violations.push(format!("{} -> {}", package.name, dependency.name));
            }
        }
    }
    assert!(violations.is_empty(), "edges that the architecture does not allow: {violations:?}");
}

#[test]
fn ledger_modules_import_only_from_below() {
    let layers = Layers { rows: LEDGER_LAYERS, implied: None, exceptions: LEDGER_PAIRS };
    layers.assert_followed_in(&repository().join("cluster/ledger/src"));
}

#[test]
fn plain_cargo_selects_every_crate_outside_tests() {
    let metadata = metadata();
    for package in metadata.workspace_packages() {
        let is_selected = metadata.workspace_default_members.contains(&package.id);
        let is_in_tests = package.manifest_path.starts_with(metadata.workspace_root.join("tests"));
        assert_eq!(is_selected, !is_in_tests, "{} and `default-members`", package.name);
    }
}

#[test]
fn pure_crates_stay_pure() {
    let metadata = metadata();
    let resolve = metadata.resolve.as_ref().expect("a resolved graph");
    let names: BTreeMap<&PackageId, &str> =
        metadata.packages.iter().map(|package| (&package.id, package.name.as_str())).collect();
    for (crate_name, forbidden) in UNREACHABLE {
        let start = metadata
            .workspace_packages()
            .into_iter()
            .find(|package| package.name.as_str() == *crate_name)
            .unwrap_or_else(|| panic!("no crate {crate_name}"));
        let mut reached = BTreeSet::new();
        let mut pending = vec![&start.id];
        while let Some(id) = pending.pop() {
            if !reached.insert(names[id]) {
                continue;
            }
            let node = resolve.nodes.iter().find(|node| &node.id == id).expect("a node");
            for dependency in &node.deps {
                let is_normal =
                    dependency.dep_kinds.iter().any(|kind| kind.kind == DependencyKind::Normal);
                if is_normal {
                    pending.push(&dependency.pkg);
                }
            }
        }
        let found: Vec<_> = forbidden.iter().filter(|name| reached.contains(*name)).collect();
        assert!(found.is_empty(), "{found:?} must not reach {crate_name}");
    }
}

#[test]
fn only_the_store_links_rocksdb() {
    let metadata = metadata();
    for package in metadata.workspace_packages() {
        let links = package.dependencies.iter().any(|dependency| dependency.name == "rocksdb");
        assert_eq!(links, package.name.as_str() == "raftpool-store", "{}", package.name);
    }
}

/// RandomX's CMake option `ARCH=native` would tie a release to the CPU of the build host.
#[test]
fn randomx_is_not_built_for_the_cpu_of_the_build_host() {
    let metadata = metadata();
    let mut packages = metadata.packages.iter();
    let package = packages.find(|package| package.name.as_str() == "randomx-rs");
    let manifest = &package.expect("a dependency").manifest_path;
    let script = std::fs::read_to_string(manifest.with_file_name("build.rs")).expect("a script");
    for option in ["\"ARCH\"", "-DARCH", "-march"] {
        assert!(!script.contains(option), "its build script sets {option}");
    }
}

/// Each test binary is linked separately, and a file that no `main.rs` declares never runs.
#[test]
fn each_crate_has_one_integration_test_binary_that_includes_every_file() {
    let metadata = metadata();
    let mut violations = Vec::new();
    for package in metadata.workspace_packages() {
        let binaries = package.targets.iter().filter(|target| target.is_test());
        let roots: Vec<_> = binaries.map(|target| &target.src_path).collect();
        if roots.len() > 1 {
            violations.push(format!("{}: {roots:?}", package.name));
        }
        for main in roots.iter().filter(|root| root.ends_with("main.rs")) {
            let declared = std::fs::read_to_string(main).expect("read main.rs");
            let directory = main.parent().expect("a directory");
            for entry in directory.read_dir_utf8().expect("list a directory") {
                let path = entry.expect("an entry").into_path();
                let is_module = path.extension() == Some("rs");
                let line = format!("mod {};", path.file_stem().expect("a name"));
                if is_module && path != **main && !declared.contains(&line) {
                    violations.push(format!("{main} lacks `{line}`"));
                }
            }
        }
    }
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

#[test]
fn source_files_follow_conventions() {
    let mut violations = Vec::new();
    for file in source_files() {
        let text = std::fs::read_to_string(&file).expect("read a source file");
        let name = file.strip_prefix(repository()).expect("inside the root").display().to_string();
        let is_test = name.contains("/tests")
            || name.contains("/testkit/")
            || name.starts_with("tests/payouts/")
            || is_tool(&name);
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        let lines = code.lines().count();
        if !is_test && lines > 500 {
            violations.push(format!("{name}: {lines} lines, 500 at most"));
        }
        // A `tests.rs` module is described by its parent.
        if !text.starts_with("//!") && !text.starts_with("#!") && !name.ends_with("/tests.rs") {
            violations.push(format!("{name}: does not begin with a module comment"));
        }
        for (number, line) in text.lines().enumerate().filter(|_| !is_test) {
            // Split so that this file does not match itself.
            for mark in [concat!("TO", "DO"), concat!("FIX", "ME"), concat!("unimple", "mented!")] {
                if line.contains(mark) {
                    violations.push(format!("{name}:{}: {mark}", number + 1));
                }
            }
        }
        let mut reasons = text.split(concat!("#[ig", "nore")).skip(1);
        if reasons.any(|reason| !reason.starts_with(" = \"needs ")) {
            violations.push(format!("{name}: an ignored test does not say what it needs"));
        }
    }
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

/// A node serves only a ledger that has these rules, so a check elsewhere would be dead code.
#[test]
fn only_the_ledger_names_rules_up_to_the_floor() {
    let old = Rule::ALL.iter().filter(|rule| rule.applies_at(COMMAND_VERSION_MIN));
    let old = BTreeSet::from_iter(old.map(|rule| format!("Rule::{rule:?}")));
    let mut violations = Vec::new();
    for file in source_files() {
        let name = file.strip_prefix(repository()).expect("inside the root").display().to_string();
        if name.starts_with("cluster/ledger/") || name.contains("tests") {
            continue;
        }
        let text = std::fs::read_to_string(&file).expect("read a source file");
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
        let paths = code.split(|it: char| !it.is_alphanumeric() && it != '_' && it != ':');
        let paths = paths.map(|path| path.trim_start_matches("raftpool_ledger::"));
        violations.extend(paths.filter(|it| old.contains(*it)).map(|it| format!("{name}: {it}")));
    }
    assert!(violations.is_empty(), "{}", violations.join("\n"));
}

/// These crates are built without debug assertions, so one there would check nothing.
#[test]
fn optimised_crates_have_no_debug_assertion() {
    for folder in ["cluster/ledger", "proto"] {
        let files = files_containing(&repository().join(folder), "debug_assert").expect("search");
        assert!(files.is_empty(), "{files:?}");
    }
}

#[test]
fn the_ledger_names_only_registered_invariants() {
    let mut named = BTreeSet::new();
    for file in files_under(&repository().join("cluster/ledger/src"), |_| false).expect("list") {
        let text = std::fs::read_to_string(&file).expect("read a source file");
        let is_id = |it: &&str| it.strip_prefix('L').is_some_and(|it| it.parse::<u8>().is_ok());
        named.extend(text.split('"').filter(is_id).map(str::to_owned));
    }
    assert_eq!(named, INVARIANTS.iter().map(|it| it.id.to_owned()).collect());
}

/// Editing an embedded file recompiles its crate and every crate that depends on it.
#[test]
fn only_the_binary_embeds_runbooks_and_the_manual() {
    let mut files = source_files();
    files.retain(|file| {
        let text = std::fs::read_to_string(file).expect("read a source file");
        let macros = ["str", "bytes", "dir"].map(|kind| format!("include_{kind}!"));
        let calls = macros.iter().flat_map(|name| text.split(name).skip(1));
        let mut arguments = calls.filter_map(|rest| rest.split(')').next());
        arguments.any(|path| path.contains("/runbooks") || path.contains("/docs"))
    });
    assert_eq!(files, [repository().join("node/bin/src/manual.rs")]);
}

/// Clippy flags the calls listed in `clippy.toml`; this test catches a crate that does not enable
/// the lint.
#[test]
fn library_crates_read_no_clock_and_no_environment() {
    const DENY: &str = "#![cfg_attr(not(test), deny(clippy::disallowed_methods))]";
    let metadata = metadata();
    let mut packages = metadata.workspace_packages();
    packages.retain(|package| !MAY_USE_ALL.contains(&package.name.as_str()));
    for package in packages {
        let file = package.manifest_path.with_file_name("src").join("lib.rs");
        let text = std::fs::read_to_string(&file).expect("read a crate root");
        assert!(text.lines().any(|line| line == DENY), "{file} lacks {DENY}");
    }
}

/// Returns whether the file belongs to a benchmark, example or build script.
fn is_tool(name: &str) -> bool {
    name.contains("/benches/") || name.contains("/examples/") || name.ends_with("build.rs")
}

fn source_files() -> Vec<PathBuf> {
    let list = |name| files_under(&repository().join(name), |_| false).expect("list a directory");
    let files = ["proto", "cluster", "node", "tests"].into_iter().flat_map(list);
    files.filter(|path| path.extension().is_some_and(|extension| extension == "rs")).collect()
}
