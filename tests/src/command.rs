//! Runs the `raftpool` CLI to completion and captures its output.
//!
//! Stdin is closed, so prompts are never answered. The ledger records `otto` as the author of all
//! changes, regardless of which user runs the tests.

use std::ffi::OsStr;
use std::fmt::Debug;
use std::process::{Command, Output, Stdio};

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use crate::node::NodeProcess;
use crate::processes::{executable, strings};

/// Runs `raftpool` and returns its output, regardless of the exit status.
pub fn run<Word: AsRef<OsStr>>(words: &[Word]) -> Result<Output> {
    Command::new(executable()?)
        .args(words)
        .env("SUDO_USER", "otto")
        .stdin(Stdio::null())
        .output()
        .context("run raftpool")
}

/// Runs a command that must succeed, and returns its stdout.
pub fn tell<Word: AsRef<OsStr> + Debug>(words: &[Word]) -> Result<String> {
    let output = run(words)?;
    ensure!(output.status.success(), "{}", account(words, &output));
    Ok(String::from_utf8(output.stdout)?)
}

/// Runs a command that must exit with code 1, and returns its stderr.
pub fn refusal<Word: AsRef<OsStr> + Debug>(words: &[Word]) -> Result<String> {
    let output = run(words)?;
    let is_refused = output.status.code() == Some(1);
    ensure!(is_refused, "{}", account(words, &output));
    Ok(String::from_utf8(output.stderr)?)
}

/// Checks that `text` contains `expected`.
pub fn holds(text: &str, what: &str) -> Result<()> {
    ensure!(text.contains(what), "`{what}` is not in: {text}");
    Ok(())
}

/// CLI commands for one node, which need not be running. Its configuration file is inserted between
/// `command` and `options`.
impl NodeProcess {
    /// Runs a command that must succeed, and returns its stdout.
    pub fn tell(&self, command: &[&str], options: &[&str]) -> Result<String> {
        tell(&self.words(command, options))
    }

    /// Runs a command with `--output json` and parses its stdout.
    pub fn tell_json(&self, command: &[&str], options: &[&str]) -> Result<Value> {
        let options = [options, &["--output", "json"]].concat();
        Ok(serde_json::from_str(&self.tell(command, &options)?)?)
    }

    /// Runs a command that must exit with code 1, and returns its stderr.
    pub fn refusal(&self, command: &[&str], options: &[&str]) -> Result<String> {
        refusal(&self.words(command, options))
    }

    /// Adds `lines` to `[settings]` in the node's configuration, runs `pool apply`, and returns its
    /// stdout.
    pub fn apply(&self, lines: &str) -> Result<String> {
        let file = std::fs::read_to_string(self.config_file())?;
        let changed = file.replace("[settings]", &format!("[settings]\n{lines}"));
        std::fs::write(self.config_file(), changed)?;
        self.tell(&["pool", "apply"], &["--yes"])
    }

    fn words(&self, command: &[&str], options: &[&str]) -> Vec<String> {
        let config = self.config_file().display().to_string();
        strings(&[command, &[&config], options].concat())
    }
}

/// Formats a command's exit status and output for an error message.
fn account(words: &[impl Debug], output: &Output) -> String {
    let errors = String::from_utf8_lossy(&output.stderr);
    let printed = String::from_utf8_lossy(&output.stdout);
    format!("raftpool {words:?}: {}: {errors}{printed}", output.status)
}
