//! Stages the built dashboard for embedding and records the commit of a release build.
//!
//! Normally `make` has already built `dashboard/dist`. If it is missing, as with `cargo install`, a
//! release build builds the dashboard here. The built files are not committed, because every
//! frontend change would produce unreadable diffs and merge conflicts. A debug build serves a
//! placeholder page instead, so that work on the rest of the code does not require Node.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::{env, fs, io};

/// The major version required by `dashboard/package.json`.
const NODE_VERSION_MIN: u32 = 26;

const REVISION_DIGITS: usize = 9;

/// Directories in `dashboard` that are not build inputs.
const EXCLUDED: [&str; 3] = ["dist", "e2e", "node_modules"];

fn main() -> ExitCode {
    // The compiler tracks the embedded runbooks, but would not notice a new one.
    println!("cargo::rerun-if-changed=../../ops/runbooks");
    if let Some(revision) = revision() {
        println!("cargo::rustc-env=RAFTPOOL_BUILD_REVISION={revision}");
    }
    let is_shared =
        env::var_os("ROCKSDB_LIB_DIR").is_some() && env::var_os("ROCKSDB_STATIC").is_none();
    if is_release() && is_shared {
        println!(
            "cargo::warning=this binary needs the shared RocksDB of this machine; `make release` \
             builds one that can be deployed"
        );
    }
    match stage_dashboard() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

/// Returns the abbreviated commit hash from `RAFTPOOL_REVISION` (for builds without a repository)
/// or git. A development build ignores git, because every commit would otherwise recompile the tests.
fn revision() -> Option<String> {
    println!("cargo::rerun-if-env-changed=RAFTPOOL_REVISION");
    let from_env = env::var("RAFTPOOL_REVISION").ok();
    let commit = from_env.filter(|from_env| !from_env.is_empty()).or_else(|| {
        if !is_release() {
            return None;
        }
        // An explicit `--git-dir` keeps git from finding an unrelated repository in a parent
        // directory.
        let git = |args: &[&str]| {
            let mut command = Command::new("git");
            let output = command.arg("--git-dir=../../.git").args(args).output().ok()?;
            let text = String::from_utf8(output.stdout).ok()?;
            output.status.success().then(|| text.trim().to_owned())
        };
        // A checkout changes `HEAD`, and a commit changes one of the others.
        for name in ["HEAD", "refs/heads", "reftable"] {
            let path = git(&["rev-parse", "--git-path", name])?;
            if Path::new(&path).exists() {
                println!("cargo::rerun-if-changed={path}");
            }
        }
        git(&["rev-parse", "HEAD"])
    })?;
    let digits = commit.chars().take_while(char::is_ascii_hexdigit);
    Some(digits.take(REVISION_DIGITS).collect::<String>()).filter(|digits| !digits.is_empty())
}

fn is_release() -> bool {
    env::var("PROFILE").as_deref() == Ok("release")
}

fn stage_dashboard() -> io::Result<()> {
    let manifest_dir = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    let (sources, staged) = (manifest_dir.join("../../dashboard"), out.join("dashboard"));
    let built = sources.join("dist");
    if staged.exists() {
        fs::remove_dir_all(&staged)?;
    }
    fs::create_dir_all(&staged)?;
    let is_built = built.join("index.html").exists();
    if !is_built && is_release() {
        return build(&sources, &out.join("dashboard-build"), &staged);
    }
    println!("cargo::rerun-if-changed={}", built.display());
    if is_built {
        return copy(&built, &staged, &[]);
    }
    println!(
        "cargo::warning=dashboard/dist has not been built: run `make dashboard`, then build again; until \
         then the program serves a small page instead"
    );
    Ok(())
}

/// Builds the dashboard in a scratch directory, because the sources may be read-only and must not
/// be modified. The directory is removed afterwards, because its packages take 300 MB.
fn build(sources: &Path, directory: &Path, staged: &Path) -> io::Result<()> {
    for read in ["src", "index.html", "package-lock.json"] {
        println!("cargo::rerun-if-changed={}", sources.join(read).display());
    }
    check_node()?;
    if directory.exists() {
        fs::remove_dir_all(directory)?;
    }
    fs::create_dir_all(directory)?;
    copy(sources, directory, &EXCLUDED)?;
    npm(directory, &["ci", "--ignore-scripts"])?;
    npm(directory, &["run", "build"])?;
    copy(&directory.join("dist"), staged, &[])?;
    fs::remove_dir_all(directory)
}

fn check_node() -> io::Result<()> {
    let requirement = format!(
        "the dashboard is built with Node.js {NODE_VERSION_MIN} or newer and its npm \
         (https://nodejs.org/en/download)"
    );
    let Ok(output) = Command::new("node").arg("--version").output() else {
        return Err(io::Error::other(format!("{requirement}; there is no `node`")));
    };
    let version = String::from_utf8_lossy(&output.stdout);
    let version = version.trim();
    match version.trim_start_matches('v').split('.').next().map(str::parse::<u32>) {
        Some(Ok(major)) if major >= NODE_VERSION_MIN => Ok(()),
        _ => Err(io::Error::other(format!("{requirement}; `node` is {version}"))),
    }
}

fn npm(directory: &Path, args: &[&str]) -> io::Result<()> {
    let description = format!("`npm {}` for the dashboard", args.join(" "));
    let output = Command::new("npm")
        .args(args)
        .current_dir(directory)
        .env("npm_config_audit", "false")
        .env("npm_config_fund", "false")
        .env("npm_config_update_notifier", "false")
        .output()
        .map_err(|error| io::Error::other(format!("{description}: {error}; is npm installed?")))?;
    if output.status.success() {
        return Ok(());
    }
    let log = [output.stdout, output.stderr].concat();
    let log = String::from_utf8_lossy(&log);
    Err(io::Error::other(format!("{description} failed ({}):\n{log}", output.status)))
}

/// Copies a directory recursively, skipping the given top-level entries.
fn copy(from: &Path, to: &Path, excluded: &[&str]) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if excluded.iter().any(|name| entry.file_name() == *name) {
            continue;
        }
        let target = to.join(entry.file_name());
        if entry.file_type()?.is_dir() {
            fs::create_dir_all(&target)?;
            copy(&entry.path(), &target, &[])?;
        } else {
            fs::copy(entry.path(), &target)?;
        }
    }
    Ok(())
}
