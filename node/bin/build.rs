//! Stages the built dashboard for embedding and records the commit being built.
//!
//! Normally `make` has already built `dashboard/dist`. If it is missing, as with `cargo install`, a
//! release build builds the dashboard here. The built files are not committed, because every
//! frontend change would produce unreadable diffs and merge conflicts. A debug build serves a
//! placeholder page instead, so that work on the rest of the code does not require Node.

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::{env, fs, io};

/// The minimum version required by `dashboard/package.json`.
const NODE_WANTED: (u32, u32) = (20, 19);

const REVISION_DIGITS: usize = 9;

/// Directories in `dashboard` that are not build inputs.
const NOT_READ: [&str; 4] = ["dist", "e2e", "node_modules", "pictures"];

fn main() -> ExitCode {
    if let Some(revision) = revision() {
        println!("cargo::rustc-env=RAFTPOOL_BUILD_REVISION={revision}");
    }
    match put_dashboard() {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

/// Returns the abbreviated commit hash from `RAFTPOOL_REVISION` (for builds without a repository)
/// or git.
fn revision() -> Option<String> {
    println!("cargo::rerun-if-env-changed=RAFTPOOL_REVISION");
    let given = env::var("RAFTPOOL_REVISION").ok();
    let commit = given.filter(|given| !given.is_empty()).or_else(|| {
        // An explicit `--git-dir` keeps git from finding an unrelated repository in a parent
        // directory.
        let git = |words: &[&str]| {
            let mut command = Command::new("git");
            let output = command.arg("--git-dir=../../.git").args(words).output().ok()?;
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

fn put_dashboard() -> io::Result<()> {
    let here = PathBuf::from(env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default());
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap_or_default());
    let (sources, taken) = (here.join("../../dashboard"), out.join("dashboard"));
    let built = sources.join("dist");
    if taken.exists() {
        fs::remove_dir_all(&taken)?;
    }
    fs::create_dir_all(&taken)?;
    let is_built = built.join("index.html").exists();
    if !is_built && env::var("PROFILE").as_deref() == Ok("release") {
        return build(&sources, &out.join("dashboard-build"), &taken);
    }
    println!("cargo::rerun-if-changed={}", built.display());
    if is_built {
        return copy(&built, &taken, &[]);
    }
    println!(
        "cargo::warning=dashboard/dist has not been built: run `make dashboard`, then build again; until \
         then the program serves a small page instead"
    );
    Ok(())
}

/// Builds the dashboard in a scratch directory, because the sources may be read-only and must not
/// be modified. The directory is removed afterwards, because its packages take 300 MB.
fn build(sources: &Path, directory: &Path, taken: &Path) -> io::Result<()> {
    for read in ["src", "index.html", "package-lock.json"] {
        println!("cargo::rerun-if-changed={}", sources.join(read).display());
    }
    check_node()?;
    if directory.exists() {
        fs::remove_dir_all(directory)?;
    }
    fs::create_dir_all(directory)?;
    copy(sources, directory, &NOT_READ)?;
    npm(directory, &["ci", "--ignore-scripts"])?;
    npm(directory, &["run", "build"])?;
    copy(&directory.join("dist"), taken, &[])?;
    fs::remove_dir_all(directory)
}

fn check_node() -> io::Result<()> {
    let (major, minor) = NODE_WANTED;
    let wanted = format!(
        "the dashboard is built with Node {major}.{minor} or newer and its npm (Debian 13: `apt install \
         nodejs npm`; others: https://nodejs.org/en/download)"
    );
    let Ok(answer) = Command::new("node").arg("--version").output() else {
        return Err(io::Error::other(format!("{wanted}; there is no `node`")));
    };
    let version = String::from_utf8_lossy(&answer.stdout);
    let version = version.trim();
    let mut numbers = version.trim_start_matches('v').split('.').map(str::parse);
    let have = (numbers.next(), numbers.next());
    match have {
        (Some(Ok(major)), Some(Ok(minor))) if (major, minor) >= NODE_WANTED => Ok(()),
        _ => Err(io::Error::other(format!("{wanted}; `node` is {version}"))),
    }
}

fn npm(directory: &Path, words: &[&str]) -> io::Result<()> {
    let what = format!("`npm {}` for the dashboard", words.join(" "));
    let output = Command::new("npm")
        .args(words)
        .current_dir(directory)
        .env("npm_config_audit", "false")
        .env("npm_config_fund", "false")
        .env("npm_config_update_notifier", "false")
        .output()
        .map_err(|error| io::Error::other(format!("{what}: {error}; is npm installed?")))?;
    if output.status.success() {
        return Ok(());
    }
    let said = [output.stdout, output.stderr].concat();
    let said = String::from_utf8_lossy(&said);
    Err(io::Error::other(format!("{what} failed ({}):\n{said}", output.status)))
}

/// Copies a directory recursively, skipping the given top-level entries.
fn copy(from: &Path, to: &Path, without: &[&str]) -> io::Result<()> {
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        if without.iter().any(|name| entry.file_name() == *name) {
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
