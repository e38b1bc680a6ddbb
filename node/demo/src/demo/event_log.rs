//! The demo's event log: human-readable lines derived from the changes between snapshots.

use std::collections::HashMap;
use std::fmt::Display;

use raftpool_api::blocks::types::Block;
use raftpool_api::cluster::types::Nodes;
use raftpool_api::dto::enums::{BlockState, PayoutStage, Role};
use raftpool_api::dto::open_enum::OpenEnum;
use raftpool_api::payouts::types::PayoutSummary;
use raftpool_ledger::coin::Currency;
use raftpool_server::terminal::formatting::pluralize;

use super::frame::EVENT_ROWS_MAX;
use super::miners::NAMED_MINERS;
use super::monero;
use super::snapshot::{CoinSnapshot, Snapshot};

#[derive(Default)]
pub(super) struct EventLog {
    /// Oldest first.
    lines: Vec<String>,
    /// Lines that have not been printed yet, for plain output.
    unprinted: Vec<String>,
    /// Last observed status of each block, payout and node, and the last observed leader.
    last_status: HashMap<String, String>,
    /// Number of payouts confirmed in this run, by coin name.
    payouts_confirmed: HashMap<&'static str, u64>,
    has_baseline: bool,
}

impl EventLog {
    /// Adds a line for each change since the previous snapshot.
    pub(super) fn update(&mut self, snapshot: &Snapshot) {
        self.update_nodes(&snapshot.nodes);
        snapshot.coins.iter().for_each(|coin| self.update_coin(coin));
        self.has_baseline = true;
    }

    /// Appends a line, dropping the oldest ones beyond [`EVENT_ROWS_MAX`].
    pub(super) fn add(&mut self, line: String) {
        self.unprinted.push(line.clone());
        self.lines.push(line);
        let surplus = self.lines.len().saturating_sub(EVENT_ROWS_MAX);
        self.lines.drain(..surplus);
    }

    /// Returns whether each of `coins` coins has had `wanted` payouts confirmed in this run.
    pub(super) fn has_payouts(&self, wanted: u64, coins: usize) -> bool {
        let confirmed = self.payouts_confirmed.values();
        confirmed.filter(|count| **count >= wanted).count() == coins
    }

    /// Returns the most recent lines, oldest first.
    pub(super) fn lines(&self) -> &[String] {
        &self.lines
    }

    /// Returns the lines added since the last call.
    pub(super) fn take_unprinted(&mut self) -> Vec<String> {
        std::mem::take(&mut self.unprinted)
    }

    fn update_coin(&mut self, coin: &CoinSnapshot) {
        let CoinSnapshot { name, currency, .. } = *coin;
        for block in coin.blocks.iter().rev() {
            let id = format!("{name} {}", block.number);
            if self.record_status("block", id, block.status.as_str()) {
                self.report(format!("{name} {}", block_line(block, currency)));
            }
        }
        let mut confirmed = 0;
        for payout in coin.payouts.iter().rev() {
            let id = format!("{name} {}", payout.id);
            if self.record_status("payout", id, payout.status.as_str()) {
                let is_confirmed = payout.status == PayoutStage::Confirmed;
                confirmed += u64::from(is_confirmed && self.has_baseline);
                self.report(format!("{name} {}", payout_line(payout, currency)));
            }
        }
        *self.payouts_confirmed.entry(name).or_default() += confirmed;
    }

    fn update_nodes(&mut self, nodes: &Nodes) {
        for node in &nodes.items {
            let (id, is_reachable) = (node.id, node.role != Role::Unreachable);
            let is_known = self.last_status.contains_key(&format!("node {id}"));
            if self.record_status("node", id, &is_reachable.to_string()) && is_known {
                self.report(if is_reachable {
                    format!("node {id} is back online and catching up")
                } else {
                    format!("node {id} is unreachable; its miners fail over to the other nodes")
                });
            }
        }
        if let Some(leader) = nodes.leader_id
            && self.record_status("leader", "", &leader.to_string())
        {
            self.report(format!(
                "node {leader} is the leader: it settles blocks and sends payouts"
            ));
        }
    }

    fn record_status(&mut self, kind: &str, id: impl Display, status: &str) -> bool {
        self.last_status.insert(format!("{kind} {id}"), status.to_owned()).as_deref()
            != Some(status)
    }

    /// Adds a line, except during the first snapshot, whose events predate this run.
    fn report(&mut self, line: String) {
        if self.has_baseline {
            self.add(line);
        }
    }
}

fn block_line(block: &Block, currency: Currency) -> String {
    let height = block.height;
    match (&block.status, block.amount_atomic) {
        (OpenEnum::Known(BlockState::Settled), Some(amount)) => {
            format!("block {height} credited: {}", currency.amount(amount.0))
        }
        (OpenEnum::Known(BlockState::Orphaned), _) => format!("block {height} orphaned"),
        _ => match &block.miner {
            Some(address) => format!("block {height} found by {}", miner_name(address)),
            None => format!("block {height} found"),
        },
    }
}

fn payout_line(payout: &PayoutSummary, currency: Currency) -> String {
    let (id, payees) = (payout.id, pluralize(payout.payees, "miner"));
    match payout.status {
        OpenEnum::Known(PayoutStage::Signed) => format!("payout {id} is being sent"),
        OpenEnum::Known(PayoutStage::Confirmed) => match payout.transfer_atomic {
            Some(sent) => format!("payout {id} confirmed: {} to {payees}", currency.amount(sent.0)),
            None => format!("payout {id} to {payees} confirmed"),
        },
        OpenEnum::Known(PayoutStage::Released) => {
            let reason = payout.release_reason.as_deref().unwrap_or_default();
            format!("payout {id} cancelled: {reason}")
        }
        OpenEnum::Known(PayoutStage::Abandoned) => format!("payout {id} abandoned"),
        OpenEnum::Known(PayoutStage::Reserved) | OpenEnum::Unknown(_) => {
            format!("payout {id} reserved for {payees}")
        }
    }
}

fn miner_name(address: &str) -> String {
    if address == monero::miner_address().as_str() {
        return monero::MINER_NAME.to_owned();
    }
    match NAMED_MINERS.iter().find(|(_, known)| *known == address) {
        Some((name, _)) => (*name).to_owned(),
        None => address.chars().take(12).chain("...".chars()).collect(),
    }
}
