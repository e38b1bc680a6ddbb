//! `raftpool pool history`

use std::fmt::Write;

use clap::Args;
use raftpool_api::audit::types::ChangeByHand;
use raftpool_api::paths;
use raftpool_api::settings::types::AdminSettings;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_client::pool_coin::PoolCoin;
use raftpool_server::terminal::formatting::{date_time, pluralize, sanitize};

use super::settings::{difference, listing};
use crate::arguments::ConfigArgs;
use crate::contract::Report;
use crate::period::Period;
use crate::wording::describe_change;

const PAGE_SIZE: u8 = 100;

#[derive(Debug, Args)]
pub(crate) struct ChangesArgs {
    #[command(flatten)]
    node: ConfigArgs,
    #[command(flatten)]
    period: Period,
    /// Maximum number of changes to list
    #[arg(long, value_name = "NUMBER", default_value_t = 20)]
    limit: usize,
}

pub(super) async fn execute(args: &ChangesArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let period_ms = args.period.range_ms()?;
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    // Fetch all changes: a settings change is shown as a diff from the previous one, which may be
    // arbitrarily far back.
    let changes = all_changes(&client).await?;
    let entries = changes.iter().zip(change_history(&changes, client.coin()));
    let mut entries = entries.filter(|(change, _)| period_ms.contains(&change.time_ms));
    let (shown, mut text): (Vec<_>, String) = entries.by_ref().take(args.limit).unzip();
    match entries.count() {
        0 if shown.is_empty() => text += "no changes in this period",
        0 => {}
        older => {
            let older = pluralize(older, "older change");
            text += &format!("{older} not shown; raise --limit to see more");
        }
    }
    Ok(Report::new(text, shown).about(&client))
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
fn change_history(changes: &[ChangeByHand], coin: &PoolCoin) -> Vec<String> {
    let mut entries = Vec::with_capacity(changes.len());
    let mut previous: Option<&AdminSettings> = None;
    for change in changes.iter().rev() {
        let mut entry = headline(change);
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

fn headline(change: &ChangeByHand) -> String {
    let reversed = change.reversed_at_index;
    let reversed = reversed.map_or_else(String::new, |at| format!("; reversed at log index {at}"));
    format!(
        "{} at log index {}: {} by {}: {}{reversed}\n",
        date_time(change.time_ms),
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
    use serde_json::json;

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
        let entries = change_history(&changes, &PoolCoin::default());
        let newest: Vec<&str> = entries[0].lines().collect();
        assert_eq!(
            newest[0],
            "1970-01-01 00:00 UTC at log index 9: settings changed (PPLNS fee (%): from 1 to 0.77) by otto: a b"
        );
        assert!(newest[1].starts_with("    - settings.pplns_fee_bps = "));
        assert_eq!(newest[2], "    + settings.pplns_fee_bps = 77  # 0.77%");
        assert_eq!(newest.len(), 3);
        assert_eq!(entries[1].lines().count(), 1);
        assert!(entries[2].lines().count() > 15, "the whole first set");
    }
}
