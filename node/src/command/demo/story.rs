//! What happened, in the order it happened: lines for people, made from changes between scenes.

use std::collections::HashMap;
use std::fmt::Display;

use raftpool_api::dto::Decimal;
use raftpool_api::dto::block::Block;
use raftpool_api::dto::cluster::Nodes;
use raftpool_api::dto::names::{BlockState, PayoutStage, Role};
use raftpool_api::dto::payout::PayoutSummary;
use raftpool_api::dto::word::Word;
use raftpool_ledger::coin::{CoinParams, Currency};

use super::miners::MINERS;
use super::monero;
use super::pool::Scene;
use crate::words::counted;

/// How many lines the screen has room for.
const LINES_KEPT: usize = 12;

/// Follows the scenes and tells what changed.
#[derive(Default)]
pub(super) struct Story {
    /// The newest last.
    lines: Vec<String>,
    /// Lines that have not been printed yet, for a screen that only prints.
    unprinted: Vec<String>,
    /// Status of each block and payout as it was told.
    told: HashMap<String, String>,
    shares_told: bool,
    /// By the prefix of each coin's lines.
    payouts_confirmed: HashMap<&'static str, u64>,
    is_first_scene_over: bool,
}

impl Story {
    /// Compares the scene with what was told before.
    pub(super) fn follow(&mut self, scene: &Scene) {
        if !self.shares_told && scene.pool.value.pool.totals.shares > 0 {
            self.shares_told = true;
            self.tell("first share accepted and stored on disk in the replicated log".into());
        }
        self.follow_nodes(&scene.nodes);
        let currency = CoinParams::DEFAULT.currency;
        self.follow_coin("", currency, &scene.blocks, &scene.payouts);
        if let Some(coin) = &scene.monero {
            let currency = monero::view::currency();
            self.follow_coin("Monero ", currency, &coin.blocks, &coin.payouts);
        }
        if !self.is_first_scene_over {
            self.is_first_scene_over = true;
            let blocks = scene.pool.value.pool.totals.blocks;
            self.tell(match blocks {
                0 => "started a new pool on a new network".into(),
                _ => {
                    format!(
                        "resumed the pool with {} found so far",
                        counted(blocks, "block")
                    )
                }
            });
        }
    }

    /// Adds a line as the newest.
    pub(super) fn add(&mut self, line: String) {
        self.unprinted.push(line.clone());
        self.lines.push(line);
        let surplus = self.lines.len().saturating_sub(4 * LINES_KEPT);
        self.lines.drain(..surplus);
    }

    /// Payouts that were confirmed since the demo was started, for the coin with the fewest.
    pub(super) fn payouts_confirmed(&self) -> u64 {
        self.payouts_confirmed.values().copied().min().unwrap_or(0)
    }

    /// The newest lines, oldest first.
    pub(super) fn lines(&self) -> &[String] {
        &self.lines[self.lines.len().saturating_sub(LINES_KEPT)..]
    }

    /// Takes the lines that were not taken yet.
    pub(super) fn take_unprinted(&mut self) -> Vec<String> {
        std::mem::take(&mut self.unprinted)
    }

    fn follow_coin(
        &mut self,
        prefix: &'static str,
        currency: Currency,
        blocks: &[Block],
        payouts: &[PayoutSummary],
    ) {
        for block in blocks.iter().rev() {
            let id = format!("{prefix}{}", block.number);
            if self.is_news("block", id, block.status.as_str()) {
                self.tell(format!("{prefix}{}", block_line(block, currency)));
            }
        }
        let mut confirmed = 0;
        for payout in payouts.iter().rev() {
            let id = format!("{prefix}{}", payout.id);
            if self.is_news("payout", id, payout.status.as_str()) {
                let is_confirmed = payout.status == PayoutStage::Confirmed;
                confirmed += u64::from(is_confirmed && self.is_first_scene_over);
                self.tell(format!("{prefix}{}", payout_line(payout, currency)));
            }
        }
        *self.payouts_confirmed.entry(prefix).or_default() += confirmed;
    }

    fn follow_nodes(&mut self, nodes: &Nodes) {
        for node in &nodes.items {
            let (id, is_there) = (node.id, node.role != Role::Unreachable);
            let is_known = self.told.contains_key(&format!("node {id}"));
            if self.is_news("node", id, &is_there.to_string()) && is_known {
                self.tell(match is_there {
                    true => format!("node {id} is back online and catching up"),
                    false => {
                        format!("node {id} is unreachable; its miners fail over to the other nodes")
                    }
                });
            }
        }
        if let Some(leader) = nodes.leader_id
            && self.is_news("leader", "", &leader.to_string())
        {
            self.tell(format!(
                "node {leader} is the leader: it settles blocks and sends payouts"
            ));
        }
    }

    fn is_news(&mut self, kind: &str, id: impl Display, status: &str) -> bool {
        self.told
            .insert(format!("{kind} {id}"), status.to_owned())
            .as_deref()
            != Some(status)
    }

    /// What a first scene shows has happened before the demo was started, and is no news.
    fn tell(&mut self, line: String) {
        if self.is_first_scene_over {
            self.add(line);
        }
    }
}

fn block_line(block: &Block, currency: Currency) -> String {
    let number = block.number;
    match block.status {
        Word::Known(BlockState::Settled) => format!(
            "block {number} settled: {}, including a pool fee of {}",
            amount(block.amount_atomic, currency),
            amount(block.fee_atomic, currency)
        ),
        Word::Known(BlockState::Orphaned) => {
            let reason = block.orphan_reason.as_deref().unwrap_or_default();
            format!("block {number} orphaned: {reason}")
        }
        _ => format!(
            "block {number} found by {} at height {}: {}, weights frozen",
            name_of(block.miner.as_deref().unwrap_or_default()),
            block.height,
            short(&block.hash.to_string())
        ),
    }
}

fn payout_line(payout: &PayoutSummary, currency: Currency) -> String {
    let (id, payees) = (payout.id, counted(payout.payees, "miner"));
    match payout.status {
        Word::Known(PayoutStage::Signed) => {
            format!("payout {id} signed and stored, now being sent")
        }
        Word::Known(PayoutStage::Confirmed) => {
            let hash = payout.tx_hash.map(|hash| hash.to_string());
            format!(
                "payout {id} confirmed: {} to {payees}, transaction {}",
                amount(Some(payout.transfer_atomic), currency),
                hash.unwrap_or_default()
            )
        }
        Word::Known(PayoutStage::Released) => {
            let reason = payout.release_reason.as_deref().unwrap_or_default();
            format!("payout {id} cancelled: {reason}")
        }
        _ => format!(
            "payout {id} reserved: {} for {payees}",
            amount(Some(payout.debit_atomic), currency)
        ),
    }
}

fn amount(atomic: Option<Decimal>, currency: Currency) -> String {
    let number = atomic.map_or_else(|| "?".to_owned(), |it| currency.amount(it.0).fixed());
    format!("{number} {}", currency.symbol())
}

fn name_of(address: &str) -> String {
    if address == monero::miner_address().as_str() {
        return monero::MINER_NAME.to_owned();
    }
    let known = MINERS.iter().find(|(_, known, _)| *known == address);
    known.map_or_else(|| short(address), |(name, _, _)| (*name).to_owned())
}

fn short(text: &str) -> String {
    text.chars().take(12).chain("...".chars()).collect()
}
