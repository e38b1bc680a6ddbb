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
pub fn run<Arg: AsRef<OsStr>>(args: &[Arg]) -> Result<Output> {
    command(args)?.output().context("run raftpool")
}

fn command<Arg: AsRef<OsStr>>(args: &[Arg]) -> Result<Command> {
    let mut command = Command::new(executable()?);
    command.args(args).env("SUDO_USER", "otto").stdin(Stdio::null());
    Ok(command)
}

/// Runs a command that must succeed, and returns its stdout.
pub fn run_cli<Arg: AsRef<OsStr> + Debug>(args: &[Arg]) -> Result<String> {
    let output = run(args)?;
    ensure!(output.status.success(), "{}", describe_output(args, &output));
    Ok(String::from_utf8(output.stdout)?)
}

/// Runs a command that must exit with code 1, and returns its stderr.
pub fn cli_error<Arg: AsRef<OsStr> + Debug>(args: &[Arg]) -> Result<String> {
    error_with_code(args, 1)
}

fn error_with_code<Arg: AsRef<OsStr> + Debug>(args: &[Arg], code: i32) -> Result<String> {
    let output = run(args)?;
    let is_rejected = output.status.code() == Some(code);
    ensure!(is_rejected, "{}", describe_output(args, &output));
    Ok(String::from_utf8(output.stderr)?)
}

/// Checks that `text` contains `expected`, which `raftpool status` may have wrapped.
pub fn ensure_contains(text: &str, expected: &str) -> Result<()> {
    let is_found = text.contains(expected) || unwrapped(text).contains(expected);
    ensure!(is_found, "`{expected}` is not in: {text}");
    Ok(())
}

/// Joins the lines of each row that `raftpool status` prints.
pub fn unwrapped(text: &str) -> String {
    text.replace("\n             ", " ")
}

/// CLI commands for one node, which need not be running. Its configuration file is inserted between
/// `command` and `options`.
impl NodeProcess {
    /// Runs a command that must succeed, and returns its stdout.
    pub fn run_cli(&self, command: &[&str], options: &[&str]) -> Result<String> {
        run_cli(&self.args(command, options))
    }

    /// Like [`Self::run_cli`], but names the configuration file only in the environment.
    pub fn run_cli_by_default(&self, args: &[&str]) -> Result<String> {
        let output = command(args)?.env("RAFTPOOL_CONFIG", self.config_file()).output()?;
        ensure!(output.status.success(), "{}", describe_output(args, &output));
        Ok(String::from_utf8(output.stdout)?)
    }

    /// Runs a command with `--output json` and parses its stdout.
    pub fn run_cli_json(&self, command: &[&str], options: &[&str]) -> Result<Value> {
        let options = [options, &["--output", "json"]].concat();
        Ok(serde_json::from_str(&self.run_cli(command, &options)?)?)
    }

    /// Runs a change twice, and checks that only the first run reports a change or is audited.
    pub fn run_cli_twice(&self, command: &[&str], options: &[&str]) -> Result<()> {
        let first = self.run_cli_json(command, options)?;
        let second = self.run_cli_json(command, options)?;
        ensure!(first["changed"] == true && second["changed"] == false, "{first}, then {second}");
        let status = self.run_cli_json(&["payout", "status"], &[])?;
        ensure!(status["changes"][0]["index"] == first["index"], "{first}, then {status}");
        Ok(())
    }

    /// Ends every pause by its ID. `options` may select a coin.
    pub fn end_pauses(&self, options: &[&str]) -> Result<()> {
        let status = self.run_cli_json(&["payout", "status"], options)?;
        for pause in status["pauses"].as_array().into_iter().flatten() {
            let id = pause["id"].as_u64().map(|id| format!("--pause={id}"));
            let named = Vec::from_iter(options.iter().copied().chain(id.as_deref()));
            self.run_cli(&["payout", "resume"], &named)?;
        }
        Ok(())
    }

    /// Runs a command that must exit with code 1, and returns its stderr.
    pub fn cli_error(&self, command: &[&str], options: &[&str]) -> Result<String> {
        cli_error(&self.args(command, options))
    }

    /// Runs a command that must exit with the code of a usage error, and returns its stderr.
    pub fn usage_error(&self, command: &[&str], options: &[&str]) -> Result<String> {
        error_with_code(&self.args(command, options), 64)
    }

    /// Adds `lines` to `[settings]` in the node's configuration, runs `pool apply`, and returns its
    /// stdout.
    pub fn apply_settings(&self, lines: &str) -> Result<String> {
        self.replace_in_config("[settings]", &format!("[settings]\n{lines}"))?;
        self.run_cli(&["pool", "apply"], &["--yes", "--accept-ruin"])
    }

    fn args(&self, command: &[&str], options: &[&str]) -> Vec<String> {
        let config = self.config_file().display().to_string();
        strings(&[command, &[&config], options].concat())
    }
}

/// Formats a command's exit status and output for an error message.
fn describe_output(args: &[impl Debug], output: &Output) -> String {
    let errors = String::from_utf8_lossy(&output.stderr);
    let printed = String::from_utf8_lossy(&output.stdout);
    format!("raftpool {args:?}: {}: {errors}{printed}", output.status)
}
