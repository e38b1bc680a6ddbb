//! The mutated copy of the repository, and its build.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, ensure};
use cargo_metadata::diagnostic::{DiagnosticLevel, DiagnosticSpan};
use cargo_metadata::{Message, MetadataCommand};
use serde::Deserialize;

use crate::mutant::{Mutant, embed};

/// A copy of the repository in the build directory. It is kept, so that later builds are incremental.
pub struct Tree {
    root: PathBuf,
    ordinary_target: PathBuf,
    /// The crate root of each mutated package, relative to the repository.
    libraries: BTreeSet<PathBuf>,
    /// Cargo's arguments that select the packages to test.
    selection: Vec<String>,
    /// Whether they include the system tests, which start another package's binary.
    needs_programs: bool,
}

/// A test executable, as nextest lists it.
#[derive(Deserialize)]
pub struct Binary {
    #[serde(rename = "binary-id")]
    pub id: String,
    #[serde(rename = "binary-path")]
    pub path: PathBuf,
    /// The directory in which cargo would run it.
    #[serde(rename = "cwd")]
    pub directory: PathBuf,
    #[serde(rename = "testcases")]
    tests: BTreeMap<String, serde_json::Value>,
}

impl Binary {
    /// Returns the names of the tests that match the filterset.
    pub fn selected_tests(&self) -> impl Iterator<Item = &str> {
        self.tests
            .iter()
            .filter(|(_, test)| test["filter-match"]["status"] == "matches")
            .map(|(name, _)| name.as_str())
    }
}

#[derive(Deserialize)]
struct TestList {
    #[serde(rename = "rust-suites")]
    binaries: BTreeMap<String, Binary>,
}

/// The result of a build.
pub enum Build {
    Complete,
    /// The mutants with these IDs do not compile.
    Rejected(BTreeSet<usize>),
}

/// The ID and the bytes of each embedded mutant, by file.
type Branches = BTreeMap<PathBuf, Vec<(usize, Range<usize>)>>;

impl Tree {
    /// Prepares to build the tests of `packages`, or of all if it is empty, because a crate's code is
    /// often tested in another. The current directory is the repository.
    pub fn new(mutants: &[Mutant], packages: &[String]) -> anyhow::Result<Self> {
        let metadata = MetadataCommand::new().no_deps().exec()?;
        let mut libraries = BTreeSet::new();
        for package in metadata.workspace_packages() {
            if mutants.iter().any(|mutant| mutant.package == package.name.as_str()) {
                let library = package.targets.iter().find(|target| target.is_lib());
                let library = library.context("only libraries can be mutated")?;
                let path = library.src_path.strip_prefix(&metadata.workspace_root)?;
                libraries.insert(path.into());
            }
        }
        let mut selection: Vec<_> = packages.iter().map(|it| format!("--package={it}")).collect();
        // Selecting the binary's package gives the dependencies the features of a whole build.
        selection
            .push(if packages.is_empty() { "--workspace" } else { "--package=raftpool" }.into());
        let needs_programs =
            packages.is_empty() || packages.iter().any(|it| it == "raftpool-tests");
        let ordinary_target = metadata.target_directory.into_std_path_buf();
        Ok(Self {
            root: ordinary_target.join("mutants/tree"),
            ordinary_target,
            libraries,
            selection,
            needs_programs,
        })
    }

    /// Builds the tests with all the given mutants.
    pub fn build(&self, mutants: &[&Mutant]) -> anyhow::Result<Build> {
        let branches = self.write(mutants)?;
        let output = self
            .cargo(&["build", "--keep-going"])
            .args(self.needs_programs.then_some("--bins"))
            .output()
            .context("cannot run cargo")?;
        let mut rejected = BTreeSet::new();
        let mut errors = String::new();
        for message in Message::parse_stream(output.stdout.as_slice()) {
            if let Message::CompilerMessage(it) = message?
                && it.message.level == DiagnosticLevel::Error
            {
                let spans = it.message.spans.iter().filter(|span| span.is_primary);
                rejected.extend(spans.filter_map(|span| mutant_at(span, &branches)));
                errors.extend(it.message.rendered);
            }
        }
        if output.status.success() {
            return Ok(Build::Complete);
        }
        let log = String::from_utf8_lossy(&output.stderr);
        ensure!(!rejected.is_empty(), "cannot build the tests:\n{errors}{log}");
        Ok(Build::Rejected(rejected))
    }

    /// Lists the tests of a complete build, and selects those that match a filterset of nextest.
    pub fn list_tests(&self, filterset: &str) -> anyhow::Result<Vec<Binary>> {
        let output = self
            .cargo(&["nextest", "list", "--run-ignored=all", "--filterset", filterset])
            .output()
            .context("cannot run cargo")?;
        let log = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "cannot list the tests:\n{log}");
        let list: TestList =
            serde_json::from_slice(&output.stdout).context("invalid list of tests")?;
        Ok(list.binaries.into_values().collect())
    }

    /// Returns the mutated binary that the system tests must start as a node.
    pub fn node_program(&self) -> PathBuf {
        self.root.with_file_name("target").join("debug/raftpool-under-test")
    }

    fn cargo(&self, command: &[&str]) -> Command {
        let mut cargo = Command::new("cargo");
        cargo.current_dir(&self.root).stdin(Stdio::null());
        cargo
            .args(command)
            .args(["--locked", "--tests", "--message-format=json"])
            .args(&self.selection);
        // Dependencies are shared with ordinary builds. Cargo keeps a workspace's own crates apart
        // for each wrapper, so an ordinary build never uses a mutated one.
        cargo.env("CARGO_BUILD_BUILD_DIR", &self.ordinary_target);
        cargo.env("CARGO_TARGET_DIR", self.root.with_file_name("target"));
        cargo.env("RUSTC_WORKSPACE_WRAPPER", "env");
        cargo
    }

    /// Updates the copy. Unchanged files keep their times, so that cargo does not compile them again.
    fn write(&self, mutants: &[&Mutant]) -> anyhow::Result<Branches> {
        let mut branches = Branches::new();
        let mut written = BTreeSet::new();
        for file in repository_files()? {
            let mut content = fs::read(&file)?;
            let own: Vec<_> = mutants.iter().copied().filter(|it| it.file == file).collect();
            if !own.is_empty() {
                let embedded = embed(str::from_utf8(&content)?, &own)?;
                content = embedded.text.into_bytes();
                branches.insert(file.clone(), embedded.branches);
            }
            if self.libraries.contains(&file) {
                content.extend(
                    format!("mod mutant_guard {{\n{}}}\n", include_str!("guard.rs")).bytes(),
                );
            }
            let copy = self.root.join(file);
            if !fs::read(&copy).is_ok_and(|old| old == content) {
                fs::create_dir_all(copy.with_file_name(""))?;
                fs::write(&copy, content)?;
            }
            written.insert(copy);
        }
        remove_others(&self.root, &written)?;
        Ok(branches)
    }
}

/// Returns the mutant that contains the span, or the macro call that produced it.
fn mutant_at(span: &DiagnosticSpan, branches: &Branches) -> Option<usize> {
    let mut in_file = branches.get(Path::new(&span.file_name)).into_iter().flatten();
    let found = in_file.find(|(_, bytes)| bytes.contains(&(span.byte_start as usize)));
    found.map(|(id, _)| *id).or_else(|| mutant_at(&span.expansion.as_ref()?.span, branches))
}

/// Returns the files that git does not ignore, including uncommitted ones, and the ignored ones
/// that a build needs: the built site and the location of RocksDB.
fn repository_files() -> anyhow::Result<Vec<PathBuf>> {
    let arguments = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
    let output = Command::new("git")
        .args(arguments)
        .args(["--exclude=!/dashboard/dist/", "--exclude=!/.cargo/local.toml"])
        .output()
        .context("cannot run git")?;
    ensure!(output.status.success(), "cannot list the repository's files");
    let names = str::from_utf8(&output.stdout)?.split('\0');
    Ok(names.map(PathBuf::from).filter(|path| path.is_file()).collect())
}

fn remove_others(directory: &Path, kept: &BTreeSet<PathBuf>) -> anyhow::Result<()> {
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            remove_others(&entry.path(), kept)?;
        } else if !kept.contains(&entry.path()) {
            fs::remove_file(entry.path())?;
        }
    }
    Ok(())
}
