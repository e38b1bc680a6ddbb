//! The checks and warnings of `raftpool pool set` and `raftpool pool apply`.

use anyhow::{Context, bail};
use raftpool_api::paths;
use raftpool_api::settings::admin_types::ReviewRequest;
use raftpool_api::settings::types::AdminSettings;
use raftpool_client::admin_client::AdminClient;
use raftpool_server::terminal::formatting::sanitize;

/// Prints the warnings about a change, and fails if the ledger would reject it. Returns whether it
/// makes the reserve's ruin certain.
pub(super) async fn check(client: &AdminClient, proposed: &AdminSettings) -> anyhow::Result<bool> {
    let request = ReviewRequest { settings: proposed.clone() };
    let review = client.post(paths::REVIEW_SETTINGS, &request).await;
    let review = review.context("nothing was changed: cannot check these settings")?.value;
    if let Some(error) = review.errors.first() {
        let field = error.field.as_deref().unwrap_or("settings");
        bail!("nothing was changed: invalid {field}: {}", sanitize(&error.problem));
    }
    for warning in review.warnings {
        println!("warning: {}", sanitize(&warning));
    }
    Ok(review.is_ruin_certain)
}
