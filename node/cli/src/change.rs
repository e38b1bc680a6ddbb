//! Changes that the ledger ignores if their state already holds.
//!
//! The ledger decides that at the command's position in the log, so no stale read can hold back a
//! change that is needed. A change that had an effect has an entry in the audit log.

use raftpool_api::Changed;
use raftpool_api::paths::{self, Post};
use raftpool_client::admin_client::AdminClient;
use serde::Serialize;

use crate::contract::Report;
use crate::operation_id;

/// Sends a change, and returns `None` if it had no effect.
pub(crate) async fn apply<B: Serialize>(
    client: &AdminClient,
    endpoint: Post<B, Changed>,
    request: &B,
) -> anyhow::Result<Option<Changed>> {
    operation_id::name_target(None);
    let changed = client.post(endpoint, request).await?;
    // A failed read must not hide a change that was applied.
    let has_effect = is_audited(client, changed.index).await.unwrap_or(true);
    Ok(has_effect.then_some(changed))
}

/// Describes the result of [`apply`] with the text `done`, or with the `state` that already held.
pub(crate) fn report(changed: Option<Changed>, done: &str, state: &str) -> Report {
    match changed {
        Some(changed) => Report::changed(done, changed),
        None => Report::unchanged(state, ()),
    }
}

/// Checks every coin, because a gateway's pause may change only the others.
async fn is_audited(client: &AdminClient, index: u64) -> anyhow::Result<bool> {
    for coin in client.coins().await? {
        let newest = paths::CHANGES.with("before", index + 1).with("limit", 1);
        let entries = client.for_coin(coin).get(newest).await?.value.items;
        if entries.iter().any(|entry| entry.index == index) {
            return Ok(true);
        }
    }
    Ok(false)
}
