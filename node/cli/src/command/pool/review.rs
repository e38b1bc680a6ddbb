//! The checks and warnings of `raftpool pool set` and `raftpool pool apply`.

use anyhow::bail;
use raftpool_api::admin::types::AdminSettings;
use raftpool_api::audit::types::ChangeByHand;
use raftpool_api::finance::admin::ReviewRequest;
use raftpool_api::paths;
use raftpool_client::admin_client::{AdminClient, AdminClientError};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::terminal::formatting::sanitize;

use super::history::all_changes;

/// Prints the warnings about a change, and fails if the ledger would reject it. The change proceeds
/// if the node cannot review it, for example because it runs an earlier release.
pub(super) async fn check(client: &AdminClient, proposed: &AdminSettings) -> anyhow::Result<()> {
    let request = ReviewRequest { settings: proposed.clone() };
    let review = match client.post(paths::REVIEW_SETTINGS, &request).await {
        Ok(review) => review.value,
        Err(error) => {
            if let Some(AdminClientError::Rejected { status: 400 | 422, .. }) = error.downcast_ref()
            {
                return Err(error);
            }
            print_warnings(vec![format!("cannot check these settings for mistakes: {error}")]);
            return Ok(());
        }
    };
    if let Some(error) = review.errors.first() {
        let field = error.field.as_deref().unwrap_or("settings");
        bail!("nothing was changed: invalid {field}: {}", sanitize(&error.problem));
    }
    print_warnings(review.warnings);
    Ok(())
}

/// Warns if the settings from a file would undo a change made in the admin panel.
pub(super) async fn warn_about_panel_changes(client: &AdminClient, proposed: &AdminSettings) {
    print_warnings(match all_changes(client, Some("settings_changed")).await {
        Ok(changes) => undone_panel_changes(&changes, proposed, client.coin()),
        Err(error) => vec![format!("cannot check for admin panel changes: {error}")],
    });
}

fn print_warnings(warnings: Vec<String>) {
    for warning in warnings {
        println!("warning: {}", sanitize(&warning));
    }
}

/// Returns a warning for each setting that was last changed in the admin panel and would now be
/// overwritten. `changes` must be ordered newest first.
fn undone_panel_changes(
    changes: &[ChangeByHand],
    proposed: &AdminSettings,
    coin: &PoolCoin,
) -> Vec<String> {
    let history: Vec<(&ChangeByHand, &AdminSettings)> =
        changes.iter().filter_map(|change| Some((change, change.settings.as_ref()?))).collect();
    let mut warnings = Vec::new();
    for (key, value) in &proposed.0 {
        let mut steps = history.iter().zip(history.iter().skip(1));
        let last = steps.find(|((_, after), (_, before))| after.0.get(key) != before.0.get(key));
        if let Some(((change, after), _)) = last
            && change.author_id.is_some()
            && after.0.get(key) != Some(value)
        {
            warnings.push(format!(
                "this undoes the change of {} that {} made in the admin panel at log \
                 index {}; to keep it, copy the value from {} into the file",
                coin.key(&format!("settings.{key}")),
                change.author,
                change.index,
                coin.command("pool show")
            ));
        }
    }
    warnings
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_settings_last_changed_in_the_panel_are_reported() {
        let settings = |[a, b, c]: [u32; 3]| json!({"a": a, "b": b, "c": c});
        let change = |index: u64, author_id: Option<&str>, values: [u32; 3]| {
            json!({
                "index": index, "time_ms": 0, "author": "ann", "author_id": author_id,
                "reason": "", "change": "settings_changed", "about": null,
                "settings": settings(values),
            })
        };
        let changes = json!([
            change(3, None, [1, 2, 1]),
            change(2, Some("01"), [1, 1, 1]),
            change(1, None, [0, 0, 0]),
        ]);
        let changes: Vec<ChangeByHand> = serde_json::from_value(changes).unwrap();
        let proposed = serde_json::from_value(settings([0, 0, 1])).unwrap();
        let warnings = undone_panel_changes(&changes, &proposed, &PoolCoin::default());
        assert_eq!(warnings.len(), 1, "{warnings:?}");
        assert!(warnings[0].contains("settings.a that ann made in the admin panel at log index 2"));
    }
}
