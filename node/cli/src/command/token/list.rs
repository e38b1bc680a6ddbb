//! `raftpool token list`

use std::fmt::Write;

use clap::Args;
use raftpool_api::tokens::types::{Token, TokenRule, Tokens};
use raftpool_api::{At, paths};
use raftpool_client::admin_client::{AdminClient, encode_path_segment};
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::{ago, duration, pluralize, sanitize};
use serde_json::json;

use crate::arguments::ConfigArgs;
use crate::contract::Report;

const PAGE_SIZE: u8 = 100;

#[derive(Debug, Args)]
pub(crate) struct ListTokensArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Address whose tokens to list; if omitted, lists all addresses that have or require tokens
    #[arg(value_parser = crate::arguments::address)]
    address: Option<String>,
    /// List only tokens restored from a backup; any that were revoked after the backup was created
    /// are valid again
    #[arg(long)]
    restored: bool,
}

pub(super) async fn execute(args: &ListTokensArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client = args.node.coin_client(option, Access::Ordinary).await?;
    let (response, text) = match &args.address {
        Some(address) => {
            let tokens = fetch_tokens(&client, address, args.restored).await?;
            (json!(tokens), token_list(&tokens.value, now_ms()))
        }
        None if args.restored => {
            let restored = all_restored(&client).await?;
            (json!({ "items": restored }), restored_list(&restored, now_ms()))
        }
        None => {
            let rules = all_rules(&client).await?;
            (json!({ "items": rules }), rule_list(&rules))
        }
    };
    Ok(Report::new(text, response).about(&client))
}

/// Formats the tokens that were restored from a backup, for all addresses.
pub(crate) async fn describe_restored(client: &AdminClient) -> anyhow::Result<String> {
    Ok(restored_list(&all_restored(client).await?, now_ms()))
}

/// Fetches the tokens of an address; with `is_restored`, only those restored from a backup.
pub(super) async fn fetch_tokens(
    client: &AdminClient,
    address: &str,
    is_restored: bool,
) -> anyhow::Result<At<Tokens>> {
    let request = paths::TOKENS.with_segment(&encode_path_segment(address));
    let mut tokens = client.get(request).await?;
    let items = &mut tokens.value.items;
    items.retain(|token| token.is_restored || !is_restored);
    Ok(tokens)
}

/// Fetches all addresses that have or require tokens.
async fn all_rules(client: &AdminClient) -> anyhow::Result<Vec<TokenRule>> {
    let mut rules = Vec::new();
    let mut request = paths::TOKEN_RULES.with("limit", PAGE_SIZE);
    loop {
        let page = client.get(request).await?.value.rules;
        rules.extend(page.items);
        let Some(after) = page.next_after else {
            return Ok(rules);
        };
        request = paths::TOKEN_RULES.with("limit", PAGE_SIZE).with("after", after);
    }
}

/// Fetches the tokens that were restored from a backup, for all addresses.
async fn all_restored(client: &AdminClient) -> anyhow::Result<Vec<At<Tokens>>> {
    let mut restored = Vec::new();
    for rule in all_rules(client).await? {
        let tokens = fetch_tokens(client, &rule.address, true).await?;
        if !tokens.value.items.is_empty() {
            restored.push(tokens);
        }
    }
    Ok(restored)
}

/// Formats the tokens of an address for display.
fn token_list(tokens: &Tokens, now_ms: u64) -> String {
    let address = sanitize(&tokens.address);
    let mut text = if tokens.is_required {
        format!("{address} requires a token\n")
    } else {
        format!("{address} requires no token\n")
    };
    for token in &tokens.items {
        // Writing to a string cannot fail.
        let _ = writeln!(
            text,
            "{}  ...{}  {}, {}, created by {} {}{}: {}",
            sanitize(&token.id),
            sanitize(&token.ending),
            match &token.worker {
                Some(worker) => format!("worker {}", sanitize(worker)),
                None => "all workers".to_owned(),
            },
            expiry(token, now_ms),
            sanitize(&token.author),
            ago(token.made_at_ms, now_ms),
            if token.is_restored { ", restored from a backup" } else { "" },
            match token.label.as_str() {
                "" => "no label".to_owned(),
                label => sanitize(label),
            },
        );
    }
    if tokens.items.is_empty() {
        text.push_str("the address has no tokens\n");
    }
    text
}

/// Formats the tokens that were restored from a backup, grouped by address.
fn restored_list(restored: &[At<Tokens>], now_ms: u64) -> String {
    if restored.is_empty() {
        return "no token was restored from a backup\n".to_owned();
    }
    let lists = restored.iter().map(|tokens| token_list(&tokens.value, now_ms));
    lists.collect::<String>()
        + "tokens that were revoked after the backup was created are valid again: revoke them \
           again\n"
}

/// Formats the addresses that have or require tokens.
fn rule_list(rules: &[TokenRule]) -> String {
    if rules.is_empty() {
        return "no address has tokens or requires one\n".to_owned();
    }
    let line = |rule: &TokenRule| {
        let requires = if rule.is_required { "requires a token" } else { "requires no token" };
        let address = sanitize(&rule.address);
        format!("{address}  {requires}, has {}\n", pluralize(rule.tokens, "token"))
    };
    rules.iter().map(line).collect()
}

fn expiry(token: &Token, now_ms: u64) -> String {
    match token.expires_at_ms {
        None => "never expires".to_owned(),
        Some(_) if token.is_expired => "EXPIRED".to_owned(),
        Some(expires_at_ms) => {
            format!("expires in {}", duration(expires_at_ms.saturating_sub(now_ms)))
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn tokens(is_required: bool, items: &Value) -> Tokens {
        let response = json!({
            "node_id": 1, "leader_id": 1, "term": 1, "is_current": true, "address": "xel:a",
            "is_required": is_required, "items": items,
        });
        serde_json::from_value(response).unwrap()
    }

    #[test]
    fn token_list_identifies_tokens_without_revealing_them() {
        let response = tokens(
            true,
            &json!([
                {"id": "00ff", "ending": "wxyz", "label": "garage\u{1b}[2J", "worker": null,
                 "is_restored": false,
                 "made_at_ms": 400_000, "author": "otto", "expires_at_ms": null, "is_expired": false},
                {"id": "11ff", "ending": "abcd", "label": "", "worker": "rig",
                 "is_restored": false,
                 "made_at_ms": 400_000, "author": "otto", "expires_at_ms": 173_800_001, "is_expired": false},
                {"id": "22ff", "ending": "efgh", "label": "old", "worker": null,
                 "made_at_ms": 400_000, "author": "otto", "expires_at_ms": 5, "is_expired": true,
                 "is_restored": true},
            ]),
        );
        assert_eq!(
            token_list(&response, 1_000_000),
            "xel:a requires a token\n\
             00ff  ...wxyz  all workers, never expires, created by otto 10 minutes ago: garage [2J\n\
             11ff  ...abcd  worker rig, expires in 2 days, created by otto 10 minutes ago: no label\n\
             22ff  ...efgh  all workers, EXPIRED, created by otto 10 minutes ago, restored from a backup: old\n"
        );
        let none = tokens(false, &json!([]));
        assert_eq!(token_list(&none, 0), "xel:a requires no token\nthe address has no tokens\n");
    }

    #[test]
    fn rule_list_shows_requirement_and_token_count() {
        let rule = TokenRule { address: "xel:a".into(), is_required: true, tokens: 2 };
        assert_eq!(rule_list(&[rule]), "xel:a  requires a token, has 2 tokens\n");
        assert_eq!(rule_list(&[]), "no address has tokens or requires one\n");
    }
}
