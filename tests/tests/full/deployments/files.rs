//! Validates the files in `ops/` and `docker/`, and the build of a plain clone.

use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};
use raftpool_tests::files::repository;
use raftpool_tests::processes::executable;

#[test]
fn everything_that_operators_install_is_valid() -> Result<()> {
    let output = Command::new(repository().join("ops/validate.sh"))
        .env("RAFTPOOL", executable()?)
        .stdin(Stdio::null())
        .output()
        .context("run ops/validate.sh")?;
    let (stdout, stderr) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    ensure!(output.status.success(), "{stdout}{stderr}");
    println!("{stdout}");
    Ok(())
}

/// Reproduces the dashboard build of `cargo install --git`: the build script must work in a fresh
/// clone without `make`, and must not modify the clone.
#[test]
fn a_plain_clone_builds_the_dashboard_by_itself() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let [clone, out, script] =
        ["clone", "out", "build-script"].map(|name| directory.path().join(name));
    let repository = repository().canonicalize()?;
    run_checked(
        Command::new("git")
            .args(["clone", "--quiet", "--depth=1"])
            .arg(format!("file://{}", repository.display()))
            .arg(&clone),
    )?;
    std::fs::create_dir(&out)?;
    run_checked(
        Command::new("rustc")
            .args(["--edition=2024", "-o"])
            .arg(&script)
            .arg(clone.join("node/bin/build.rs")),
    )?;
    run_checked(
        Command::new(&script)
            .env("CARGO_MANIFEST_DIR", clone.join("node/bin"))
            .env("OUT_DIR", &out)
            .env("PROFILE", "release")
            // `make dashboard` has already fetched these packages.
            .env("npm_config_prefer_offline", "true"),
    )?;
    let page = std::fs::read_to_string(out.join("dashboard/index.html"))?;
    ensure!(page.contains("/assets/"), "{page}");
    let changed = run_checked(
        Command::new("git").args(["status", "--porcelain", "--ignored"]).current_dir(&clone),
    )?;
    ensure!(changed.is_empty(), "the clone was written to: {changed}");
    Ok(())
}

/// Runs a command that must succeed, and returns its stdout.
fn run_checked(command: &mut Command) -> Result<String> {
    let output = command.stdin(Stdio::null()).output();
    let output = output.with_context(|| format!("run {command:?}"))?;
    let stderr = String::from_utf8_lossy(&output.stderr);
    ensure!(output.status.success(), "{command:?}: {stderr}");
    Ok(String::from_utf8(output.stdout)?)
}
