//! Combines the health findings of several coins.

use raftpool_alarms::Scope;
use raftpool_ledger::coin::Coin;

use crate::checks::derive_health;
use crate::{ClusterStatus, HealthFinding};

/// Prefixes of the coin-specific commands that a node's messages suggest.
const COIN_COMMANDS: [&str; 4] = ["payout ", "block ", "pool ", "miner "];

/// Replaces a status's findings with those of all coins, if there are several, and updates its
/// health and problems.
///
/// Findings about nodes and the cluster come from the default coin, whose registry contains the
/// process metrics.
pub fn merge_coin_findings(cluster: &mut ClusterStatus, coins: Vec<(Coin, Vec<HealthFinding>)>) {
    if coins.len() < 2 {
        return;
    }
    cluster.findings.clear();
    for (coin, findings) in coins {
        cluster.findings.extend(findings.into_iter().filter_map(|it| attribute(it, &coin)));
    }
    derive_health(cluster);
}

/// Labels a coin's finding. Returns `None` for one that is left to the default coin.
pub(crate) fn attribute(finding: HealthFinding, coin: &Coin) -> Option<HealthFinding> {
    match finding.subject.scope() {
        Scope::Coin => Some(with_coin(finding, coin)),
        Scope::Node | Scope::Pool => coin.params.id.is_default().then_some(finding),
    }
}

/// Adds `--coin` to the commands that a message about the named coin suggests.
pub fn qualify_commands(message: &str, coin: &str) -> String {
    let mut text = String::new();
    let mut rest = message;
    while let Some((before, quoted)) = rest.split_once("`raftpool ")
        && let Some((arguments, after)) = quoted.split_once('`')
    {
        let is_about_coin = COIN_COMMANDS.iter().any(|start| arguments.starts_with(start));
        text += before;
        text += &if is_about_coin && !arguments.contains("--coin") {
            format!("`raftpool {arguments} --coin {coin}`")
        } else {
            format!("`raftpool {arguments}`")
        };
        rest = after;
    }
    text + rest
}

/// Labels a finding with its coin. The default coin's keys get no prefix, so they do not change
/// when a second coin is added.
fn with_coin(mut finding: HealthFinding, coin: &Coin) -> HealthFinding {
    if !coin.params.id.is_default() {
        finding.key = format!("{}/{}", coin.name, finding.key);
    }
    finding.summary = format!("{}: {}", coin.display_name, finding.summary);
    finding.coin = Some(coin.name.clone());
    finding
}
