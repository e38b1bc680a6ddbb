//! `raftpool pool history`

use std::fmt::Write;

use clap::Args;
use raftpool_api::audit::types::ChangeByHand;
use raftpool_api::paths;
use raftpool_api::settings::types::AdminSettings;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::{ago, pluralize, sanitize};
use serde_json::json;

use super::settings::{difference, listing};
use crate::arguments::{OutputFormat, QueryArgs};
use crate::wording::describe_change;

const PAGE_SIZE: u8 = 100;

#[derive(Debug, Args)]
pub(crate) struct ChangesArgs {
    #[command(flatten)]
    query: QueryArgs,
    /// Maximum number of changes to list
    #[arg(long, value_name = "NUMBER", default_value_t = 20)]
    limit: usize,
}

pub(super) async fn execute(args: &ChangesArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.query.node.coin_client(option, Access::Ordinary).await?;
    // Fetch all changes: a settings change is shown as a diff from the previous one, which may be
    // arbitrarily far back.
    let changes = all_changes(&client).await?;
    let entries = change_history(&changes, now_ms(), client.coin());
    let shown = entries.len().min(args.limit);
    match args.query.output {
        OutputFormat::Text => client.print_report(&entries[..shown].concat()),
        OutputFormat::Json => println!("{:#}", json!(changes[..shown])),
    }
    if shown < entries.len() && matches!(args.query.output, OutputFormat::Text) {
        let older = pluralize(entries.len() - shown, "older change");
        println!("{older} not shown; raise --limit to see more");
    }
    Ok(())
}

/// Fetches all changes, newest first.
async fn all_changes(client: &AdminClient) -> anyhow::Result<Vec<ChangeByHand>> {
    let mut changes = Vec::new();
    let mut before = None;
    loop {
        let mut request = paths::CHANGES.with("limit", PAGE_SIZE);
        if let Some(before) = before {
            request = request.with("before", before);
        }
        let page = client.get(request).await?.value;
        changes.extend(page.items);
        before = page.next_before;
        if before.is_none() {
            return Ok(changes);
        }
    }
}

/// Formats one entry per change, with a diff for each settings change. `changes` must be ordered
/// newest first.
fn change_history(changes: &[ChangeByHand], now_ms: u64, coin: &PoolCoin) -> Vec<String> {
    let mut entries = Vec::with_capacity(changes.len());
    let mut previous: Option<&AdminSettings> = None;
    for change in changes.iter().rev() {
        let mut entry = headline(change, now_ms);
        if let Some(settings) = &change.settings {
            let lines = match previous {
                None => listing(settings, coin),
                Some(previous) => difference(previous, settings, coin),
            };
            for line in lines.lines() {
                // Writing to a string cannot fail.
                let _ = writeln!(entry, "    {line}");
            }
            previous = Some(settings);
        }
        entries.push(entry);
    }
    entries.reverse();
    entries
}

fn headline(change: &ChangeByHand, now_ms: u64) -> String {
    let reversed = change.reversed_at_index;
    let reversed = reversed.map_or_else(String::new, |at| format!("; reversed at log index {at}"));
    format!(
        "{} at log index {}: {} by {}: {}{reversed}\n",
        ago(change.time_ms, now_ms),
        change.index,
        describe_change(change),
        sanitize(&change.author),
        sanitize(&change.reason),
    )
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use raftpool_server::config::Config;

    use super::*;
    use crate::testing::config_text;

    #[test]
    fn settings_change_is_shown_as_diff_from_previous_settings() {
        let config = Config::parse(Path::new("raftpool.toml"), &config_text(), []).unwrap();
        let settings = config.raw.ledger_settings().unwrap();
        let first = AdminSettings::from(settings);
        let mut second = first.clone();
        second.0.insert("pplns_fee_bps".into(), json!(77));
        let change = |index: u64, change: &str, settings: Option<&AdminSettings>| ChangeByHand {
            index,
            time_ms: 1_000 * index,
            author: "otto".into(),
            author_id: None,
            amount_atomic: None,
            reason: "a\u{7}b".into(),
            change: change.into(),
            title: change.replace('_', " "),
            address: None,
            details: Vec::from_iter((index == 9).then(|| "PPLNS fee (%): from 1 to 0.77".into())),
            reversed_at_index: None,
            undone: None,
            settings: settings.cloned(),
        };
        let changes = [
            change(9, "settings_changed", Some(&second)),
            change(8, "payouts_paused", None),
            change(1, "settings_changed", Some(&first)),
        ];
        let entries = change_history(&changes, 20_000, &PoolCoin::default());
        let newest: Vec<&str> = entries[0].lines().collect();
        assert_eq!(
            newest[0],
            "11 seconds ago at log index 9: settings changed (PPLNS fee (%): from 1 to 0.77) by otto: a b"
        );
        assert!(newest[1].starts_with("    - settings.pplns_fee_bps = "));
        assert_eq!(newest[2], "    + settings.pplns_fee_bps = 77  # 0.77%");
        assert_eq!(newest.len(), 3);
        assert_eq!(entries[1].lines().count(), 1);
        assert!(entries[2].lines().count() > 15, "the whole first set");
    }
}
