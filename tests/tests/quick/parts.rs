//! `make test-full` runs each part once for the same files, whatever its result.

use std::fs;
use std::process::Command;

use anyhow::{Result, ensure};
use raftpool_tests::files::repository;
use tempfile::TempDir;

/// Each part records its run, and then behaves as a file in the ignored folder `target` says.
const PARTS: &str = "
prepare-a prepare-b prepare-c:
\t@test ! -e target/$@-fails
part-a part-b part-c:
\t@echo $(@:part-%=%) >>target/runs
\t@test ! -e target/$@-edits || echo >>source
\t@test ! -e target/$@-fails
";

#[test]
fn a_part_runs_again_only_after_a_change() -> Result<()> {
    let clone = Checkout::new()?;
    assert_eq!(clone.run(&["PART=b"])?, (true, "b".into()));
    assert_eq!(clone.run(&[])?, (true, "ac".into()));
    assert_eq!(clone.run(&[])?, (true, "".into()));
    assert_eq!(clone.run(&["PART=d"])?, (false, "".into()));
    assert_eq!(clone.run(&["RAFTPOOL_TEST_DAYS=5"])?, (true, "abc".into()));

    clone.write("untracked", "")?;
    assert_eq!(clone.run(&[])?, (true, "abc".into()));
    clone.commit()?;
    assert_eq!(clone.run(&[])?, (true, "".into()));
    Ok(())
}

#[test]
fn a_failed_part_stays_failed_and_stops_no_other() -> Result<()> {
    let clone = Checkout::new()?;
    clone.write("target/part-b-fails", "")?;
    assert_eq!(clone.run(&[])?, (false, "abc".into()));
    clone.remove("target/part-b-fails")?;
    assert_eq!(clone.run(&[])?, (false, "".into()));
    assert_eq!(clone.run(&["PART=b"])?, (false, "".into()));
    clone.write("source", "fixed")?;
    assert_eq!(clone.run(&[])?, (true, "abc".into()));
    Ok(())
}

#[test]
fn a_part_has_no_result_if_its_tools_are_missing_or_the_files_change() -> Result<()> {
    let clone = Checkout::new()?;
    clone.write("target/prepare-a-fails", "")?;
    clone.write("target/part-c-edits", "")?;
    assert_eq!(clone.run(&[])?, (false, "bc".into()));
    clone.remove("target/prepare-a-fails")?;
    clone.remove("target/part-c-edits")?;
    clone.write("source", "")?;
    assert_eq!(clone.run(&[])?, (true, "ac".into()));
    Ok(())
}

/// A repository with the project's Makefile, and [`PARTS`] in place of its parts.
struct Checkout(TempDir);

impl Checkout {
    fn new() -> Result<Self> {
        let clone = Self(tempfile::tempdir()?);
        clone.execute("mkdir", &["-p", "ops/bin", "target"])?;
        for script in ["ops/bin/tree-id.sh", "ops/bin/run-stages.sh"] {
            fs::copy(repository().join(script), clone.0.path().join(script))?;
        }
        clone.write("Makefile", &(fs::read_to_string(repository().join("Makefile"))? + PARTS))?;
        clone.write(".gitignore", "/target")?;
        clone.write("source", "")?;
        clone.execute("git", &["init"])?;
        clone.commit()?;
        Ok(clone)
    }

    /// Returns whether `make test-full` succeeds, and the parts that it runs.
    fn run(&self, variables: &[&str]) -> Result<(bool, String)> {
        self.write("target/runs", "")?;
        let output =
            self.command("make").args(["test-full", "parts=a b c"]).args(variables).output()?;
        println!("{output:?}");
        let runs = fs::read_to_string(self.0.path().join("target/runs"))?;
        Ok((output.status.success(), runs.lines().collect()))
    }

    fn commit(&self) -> Result<()> {
        self.execute("git", &["add", "--all"])?;
        let author = ["-c", "user.name=Test", "-c", "user.email=test@pool.example"];
        self.execute("git", &[&author[..], &["commit", "--message=Change"]].concat())
    }

    fn write(&self, file: &str, text: &str) -> Result<()> {
        Ok(fs::write(self.0.path().join(file), text)?)
    }

    fn remove(&self, file: &str) -> Result<()> {
        Ok(fs::remove_file(self.0.path().join(file))?)
    }

    fn execute(&self, program: &str, arguments: &[&str]) -> Result<()> {
        let output = self.command(program).args(arguments).output()?;
        ensure!(output.status.success(), "{program} {arguments:?}: {output:?}");
        Ok(())
    }

    /// The environment would have the variables of the `make` that runs this test.
    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command.current_dir(self.0.path()).env_clear();
        command.env("PATH", std::env::var_os("PATH").unwrap_or_default());
        command
    }
}
