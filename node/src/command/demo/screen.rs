//! Draws the demo: a screen on a terminal, plain lines elsewhere.

use std::fmt::{Display, Write as _};
use std::io::{self, IsTerminal, Write};
use std::time::{Duration, Instant};

use raftpool_api::At;
use raftpool_api::dto::Decimal;
use raftpool_api::dto::block::Block;
use raftpool_api::dto::cluster::PublicNode;
use raftpool_api::dto::miner::{Miner, MinerDetail};
use raftpool_api::dto::names::BlockState;
use raftpool_api::dto::node::Node;
use raftpool_api::dto::pool::PoolAndNode;

use super::miners::miner_addresses;
use super::monero::view::MoneroScene;
use super::pool::Scene;
use super::story::Story;
use crate::amount::{xel, xel_if_known};
use crate::output::Output;
use crate::words::duration;

/// How often plain output repeats the sums.
const SUMMARY_EVERY: Duration = Duration::from_secs(10);

/// Clears the screen and goes to its top left corner (ANSI).
const CLEAR: &str = "\x1b[H\x1b[2J";

/// Where and how to draw.
pub(super) struct Screen {
    is_plain: bool,
    start: Instant,
    last_summary: Option<Instant>,
}

impl Screen {
    pub(super) fn new(plain: bool) -> Self {
        let is_plain = plain || !io::stdout().is_terminal();
        Self {
            is_plain,
            start: Instant::now(),
            last_summary: None,
        }
    }

    /// `away` are the nodes that were killed, with the seconds until they come back.
    pub(super) fn draw(
        &mut self,
        scene: &Scene,
        story: &mut Story,
        away: &[(u64, u64)],
    ) -> io::Result<()> {
        let mut text = String::new();
        if self.is_plain {
            if self.last_summary.is_none() {
                text = entrances(scene).join("\n") + "\n";
            }
            for line in story.take_unprinted() {
                // Writing to a String cannot fail.
                let _ = writeln!(text, "{:>5} s  {line}", self.start.elapsed().as_secs());
            }
            let is_due = self
                .last_summary
                .is_none_or(|last| last.elapsed() >= SUMMARY_EVERY);
            if is_due {
                self.last_summary = Some(Instant::now());
                let monero = scene.monero.as_ref().map(MoneroScene::summary);
                for line in std::iter::once(summary(scene)).chain(monero) {
                    let _ = writeln!(text, "{:>5} s  {line}", self.start.elapsed().as_secs());
                }
            }
        } else {
            text.push_str(CLEAR);
            text.push_str(&full(scene, story, away, self.start.elapsed()));
        }
        let mut output = Output;
        output.write_all(text.as_bytes())?;
        output.flush()
    }
}

/// Where to go with a browser or a miner. URLs use a host name, because passkeys require one.
fn entrances(scene: &Scene) -> Vec<String> {
    let site = format!("http://localhost:{}", scene.balancer.site);
    let mut lines = vec![format!(
        "site     {site}/          stays available when any node fails"
    )];
    lines.push(match &scene.account {
        Some(account) => format!(
            "account  {site}/account   username {}, password {}",
            account.name, account.password
        ),
        None => format!("account  {site}/account   register and track a miner's address"),
    });
    if let Some(operator) = &scene.operator {
        lines.push(format!(
            "panel    http://localhost:{}/panel     username {}, password {}",
            scene.balancer.panel, operator.name, operator.password
        ));
    }
    lines.push(format!("stratum  {}", scene.stratum.join(", ")));
    let miners = miner_addresses().into_iter();
    lines.extend(miners.map(|(name, address)| format!("{name:<9}{address}")));
    if let Some(monero) = &scene.monero {
        lines.extend(monero.entrances(&site));
    }
    lines
}

/// The sums on one line.
fn summary(scene: &Scene) -> String {
    let PoolAndNode { pool, node, .. } = &scene.pool.value;
    let (totals, accounts) = (&pool.totals, &pool.accounts);
    format!(
        "height {}, base fee {}, {} H/s, {} shares, blocks {} found / {} maturing / {} settled, balances {} XEL, paid {} XEL",
        shown(node.template.as_ref().map(|template| template.height)),
        base_fee(scene.base_fee_atomic),
        pool.hashrate,
        totals.shares,
        totals.blocks,
        totals.blocks_maturing,
        totals.blocks_settled,
        xel(accounts.balances_atomic),
        xel(accounts.paid_atomic),
    )
}

fn full(scene: &Scene, story: &Story, away: &[(u64, u64)], elapsed: Duration) -> String {
    let mut lines = vec![format!(
        "Raftpool demo, running for {}   press Ctrl-C to stop",
        duration(elapsed.as_secs() * 1_000)
    )];
    lines.extend(entrances(scene));
    lines.push(String::new());
    lines.extend(pool_lines(&scene.pool, scene.base_fee_atomic));
    lines.push(String::new());
    lines.extend(node_lines(scene, away));
    lines.push(String::new());
    lines.push(format!(
        "{:<8}{:>9}{:>8}{:>17}{:>17}{:>17}",
        "miner", "shares", "H/s", "balance XEL", "in flight XEL", "paid XEL"
    ));
    let miners = scene.miners.iter();
    lines.extend(miners.map(|(name, miner)| miner_line(name, miner.as_ref())));
    lines.push(String::new());
    let maturing = scene.blocks.iter();
    let maturing = maturing.filter(|block| block.status == BlockState::Maturing);
    lines.extend(maturing.map(|block| maturity(block, &scene.pool.value.node)));
    if let Some(monero) = &scene.monero {
        lines.push(String::new());
        lines.extend(monero.lines());
        lines.push(String::new());
    }
    lines.extend(story.lines().iter().map(|told| format!("  {told}")));
    lines.join("\n") + "\n"
}

/// The network, the shares and the blocks.
fn pool_lines(answer: &At<PoolAndNode>, base_fee_atomic: Option<u64>) -> [String; 3] {
    let PoolAndNode { pool, node, .. } = &answer.value;
    let (totals, template) = (&pool.totals, node.template.as_ref());
    [
        format!(
            "network  height {}, difficulty {}, base fee {}, stable after {} blocks",
            shown(template.map(|template| template.height)),
            shown(template.map(|template| &template.network_difficulty)),
            base_fee(base_fee_atomic),
            node.stability_heights,
        ),
        format!(
            "pool     {} H/s, {} shares accepted, {} rejected, log index {}",
            pool.hashrate,
            totals.shares,
            totals.rejects.values().sum::<u64>(),
            answer.index,
        ),
        format!(
            "blocks   {} found, {} maturing, {} settled, {} orphaned; round effort {}",
            totals.blocks,
            totals.blocks_maturing,
            totals.blocks_settled,
            totals.blocks_orphaned,
            pool.round_effort,
        ),
    ]
}

/// A table of the nodes, who comes back when, and how to kill one.
fn node_lines(scene: &Scene, away: &[(u64, u64)]) -> Vec<String> {
    let mut lines = vec![format!(
        "{:<6}{:<13}{:>6}{:>10}{:>6}{:>8}{:>10}{:>9}",
        "node", "role", "pid", "applied", "lag", "miners", "shares/s", "height"
    )];
    let nodes = scene.nodes.items.iter();
    lines.extend(nodes.map(|node| node_line(node, scene)));
    let back = |(node, seconds): &(u64, u64)| {
        format!("node {node} restarts in {}", duration(seconds * 1_000))
    };
    lines.extend(away.iter().map(back));
    lines
        .push("to test failover, run `raftpool demo kill 1` and watch the shares and roles".into());
    lines
}

fn node_line(node: &PublicNode, scene: &Scene) -> String {
    let process_id = scene.process_ids.get(&node.id).map(ToString::to_string);
    format!(
        "{:<6}{:<13}{:>6}{:>10}{:>6}{:>8}{:>10}{:>9}",
        node.id,
        node.role,
        process_id.unwrap_or_else(|| "-".into()),
        shown(node.applied_index),
        shown(node.lag),
        shown(node.connections),
        shown(node.shares_per_second.as_ref()),
        shown(node.daemon_height),
    )
}

/// A miner without a share yet is known to nobody.
fn miner_line(name: &str, known: Option<&MinerDetail>) -> String {
    let amount = |of: fn(&Miner) -> Decimal| xel_if_known(known.map(|known| of(&known.miner)));
    format!(
        "{name:<8}{:>9}{:>8}{:>17}{:>17}{:>17}",
        shown(known.map(|known| known.miner.shares)),
        shown(known.map(|known| known.workers.hashrate)),
        amount(|miner| miner.balance_atomic),
        amount(|miner| miner.in_flight_atomic),
        amount(|miner| miner.paid_atomic),
    )
}

/// A bar from found to stable.
pub(super) fn maturity(block: &Block, node: &Node) -> String {
    const WIDTH: u64 = 24;
    let next = node.template.as_ref().map_or(0, |template| template.height);
    let depth = node.stability_heights.max(1);
    let passed = next.saturating_sub(block.height + 1).min(depth);
    let filled = usize::try_from(passed * WIDTH / depth).unwrap_or(0);
    format!(
        "block {:<4} maturing [{}{}] {passed}/{depth}",
        block.number,
        "#".repeat(filled),
        ".".repeat(WIDTH as usize - filled),
    )
}

fn base_fee(per_kib_atomic: Option<u64>) -> String {
    format!(
        "{} XEL/KiB",
        xel_if_known(per_kib_atomic.map(Decimal::from))
    )
}

/// A value, or nothing where there is none.
pub(super) fn shown(value: Option<impl Display>) -> String {
    value.map_or_else(String::new, |value| value.to_string())
}
