//! The ID with which a command that moves funds can be repeated without acting twice.

use std::ffi::OsString;
use std::sync::OnceLock;

use clap::Args;

/// The ID that this process has sent, and whether the command line lacks it.
static SENT: OnceLock<(String, bool)> = OnceLock::new();

/// Set by a command that needs no ID, with the argument that its command line lacks.
static TARGET: OnceLock<Option<String>> = OnceLock::new();

#[derive(Debug, Args)]
pub(crate) struct OperationId {
    /// Any unique text, such as a ticket's number: a command with the same ID never acts twice
    #[arg(long = "id", id = "operation_id", value_name = "ID")]
    #[arg(value_parser = crate::arguments::name)]
    given: Option<String>,
}

impl OperationId {
    /// Returns the ID to send: the operator's, or else a random one.
    pub(crate) fn get(&self) -> String {
        let random = || (hex::encode(rand::random::<[u8; 12]>()), true);
        SENT.get_or_init(|| self.given.clone().map_or_else(random, |id| (id, false))).0.clone()
    }
}

/// Declares that a retry needs no ID, because the command names the payout, block or sale that it
/// changes. `omitted` is the last argument if the command has chosen it, as a retry must not choose
/// another.
pub(crate) fn name_target(omitted: Option<String>) {
    TARGET.get_or_init(|| omitted);
}

/// Returns the command line `args` with the ID that was sent or the target, if there was one.
pub(crate) fn retry(args: &[OsString]) -> Option<String> {
    let mut words = Vec::from_iter(args.iter().map(|arg| arg.to_string_lossy().into_owned()));
    match SENT.get() {
        Some((id, true)) => {
            let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
            words.insert(end, format!("--id={id}"));
        }
        Some((_, false)) => {}
        None => words.extend(TARGET.get()?.clone()),
    }
    shlex::try_join(words.iter().map(String::as_str)).ok()
}
