//! The ID with which a command that moves funds can be repeated without acting twice (guarantee
//! P4).

use std::ffi::OsString;
use std::sync::OnceLock;

use anyhow::ensure;
use clap::Args;
use raftpool_api::{Changed, paths};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::pool_coin::PoolCoin;
use serde::Serialize;

use crate::contract::Report;
use crate::wording::undone_lines;

/// The ID that this process sends, and whether the command line lacks it.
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
    /// Returns the ID to send: the operator's, or else a random one. While the pool cannot enforce
    /// IDs, it fails for the operator's, and otherwise returns `None`, so that no retry is promised.
    pub(crate) async fn get(&self, client: &AdminClient) -> anyhow::Result<Option<String>> {
        if !client.get(paths::POOL_FEES).await?.value.has_operation_ids {
            ensure!(
                !self.is_given(),
                "nothing was changed: --id needs every node upgraded, and then `raftpool cluster \
                 finalize`"
            );
            return Ok(None);
        }
        let random = || (hex::encode(rand::random::<[u8; 12]>()), true);
        let sent = SENT.get_or_init(|| self.given.clone().map_or_else(random, |id| (id, false)));
        Ok(Some(sent.0.clone()))
    }

    pub(crate) fn is_given(&self) -> bool {
        self.given.is_some()
    }
}

/// Reports an operation that this command or an earlier one with its ID has applied. `done` says what
/// happened, and `details` must serialize to an object, or be `()`.
pub(crate) fn report(
    changed: &Changed,
    done: &str,
    details: impl Serialize,
    coin: &PoolCoin,
) -> Report {
    let (index, undone) = (changed.index, undone_lines(changed.undone, coin));
    let report = if changed.is_repeat {
        let state = format!("this ID was already used: {done} at log index {index}\n{undone}");
        Report::unchanged(&state, details)
    } else {
        Report::changed(format!("{done} at log index {index}\n{undone}"), details)
    };
    let report = report.with_field("index", index).with_field("undone", changed.undone);
    report.with_field("operation_id", SENT.get().map(|(id, _)| id))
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
            words.splice(end..end, ["--id".to_owned(), id.clone()]);
        }
        Some((_, false)) => {}
        None => words.extend(TARGET.get()?.clone()),
    }
    shlex::try_join(words.iter().map(String::as_str)).ok()
}
