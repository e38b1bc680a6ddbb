//! Clones share their build output, but each runs its own code.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use raftpool_tests::files::repository;

const MANIFEST: &str = "[package]\nname = \"example\"\nedition = \"2024\"\n[workspace]\n";

#[test]
fn older_clone_runs_its_own_code_after_another_was_built() -> Result<()> {
    let root = tempfile::tempdir()?;
    for name in ["first", "second"] {
        let clone = root.path().join(name);
        fs::create_dir_all(clone.join("src"))?;
        fs::write(clone.join("Cargo.toml"), MANIFEST)?;
        fs::write(clone.join("src/main.rs"), format!("fn main() {{ print!(\"{name}\") }}"))?;
    }
    for name in ["first", "second", "first"] {
        let output = Command::new("sh")
            .args(["-c", "bash \"$0\" && cargo run --offline --quiet"])
            .arg(repository().join("ops/setup/claim-build-output.sh"))
            .current_dir(root.path().join(name))
            .env("CARGO_TARGET_DIR", root.path().join("target"))
            .output()?;
        ensure!(output.stdout == name.as_bytes(), "in the {name} clone: {output:?}");
    }
    Ok(())
}
