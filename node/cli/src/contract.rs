//! The rules that every command keeps, so that a command only fetches and describes its result.
//!
//! A command returns a [`Report`] or an error. [`finish`] prints either as text or as one JSON
//! value, and derives the exit code. `docs/reference/scripting.md` states the rules for users.

mod exit;
mod listing;
mod options;
mod report;

use std::ffi::OsString;
use std::process::ExitCode;

use anyhow::Context;
use raftpool_server::terminal::formatting::error_chain;
use raftpool_server::terminal::output;
use serde_json::json;

pub(crate) use exit::Exit;
pub(crate) use listing::Listing;
pub(crate) use options::{begin, is_json, with_output};
pub(crate) use raftpool_client::UsageError;
pub(crate) use report::Report;

/// Prints the result of the command line `args`, and returns its exit code.
pub(crate) fn finish(result: anyhow::Result<Report>, args: &[OsString]) -> ExitCode {
    let printed = result.and_then(|report| {
        let exit = report.print();
        output::finish().context("cannot write to standard output").map(|()| exit)
    });
    printed.unwrap_or_else(|error| fail(&error, args)).into()
}

/// Prints the help or the error that clap returned instead of a command.
pub(crate) fn finish_parsing(error: &clap::Error) -> ExitCode {
    // A closed pipe is no failure.
    let _ = error.print();
    if !error.use_stderr() {
        return Exit::Success.into();
    }
    print_failure(Exit::Usage, error.to_string().trim_end(), None);
    Exit::Usage.into()
}

fn fail(error: &anyhow::Error, args: &[OsString]) -> Exit {
    let (exit, message) = (Exit::of(error), error_chain(error));
    eprintln!("raftpool: {message}");
    let retry = crate::operation_id::retry(args).filter(|_| exit == Exit::UnknownOutcome);
    if let Some(retry) = &retry {
        eprintln!("this retry never acts twice:\n  {retry}");
    }
    print_failure(exit, &message, retry.as_deref());
    exit
}

fn print_failure(exit: Exit, message: &str, retry: Option<&str>) {
    if is_json() {
        let error = json!({"kind": exit.error_kind(), "message": message, "retry": retry});
        listing::print_json(&json!({"error": error}));
    }
    // The exit code already reports a failure.
    let _ = output::finish();
}
