//! What a coin reports about its daemons, its template and its health.

use serde::Serialize;

/// The result of a health check, as `/livez` and `/readyz` return it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Condition {
    /// Short name in snake case, stable across nodes and releases.
    pub name: &'static str,
    pub met: bool,
    /// The observed state, with figures, for the operator.
    pub detail: String,
    /// Whether the condition is advisory. It needs an operator's attention but does not affect
    /// readiness, because sending miners elsewhere would not help.
    pub is_hint: bool,
}

impl Condition {
    /// Creates a condition that is required for readiness.
    pub fn new(name: &'static str, met: bool, detail: impl Into<String>) -> Self {
        Self { name, met, detail: detail.into(), is_hint: false }
    }

    /// Creates an advisory condition.
    pub fn hint(name: &'static str, met: bool, detail: impl Into<String>) -> Self {
        Self { is_hint: true, ..Self::new(name, met, detail) }
    }

    /// Returns whether this condition allows the node to receive traffic.
    pub fn is_satisfied(&self) -> bool {
        self.met || self.is_hint
    }
}

/// The latest block template.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TemplateInfo {
    /// Height of the block being mined.
    pub height: u64,
    /// Topoheight of the chain when the template was created.
    pub topoheight: u64,
    /// Network difficulty in expected hashes. A decimal string, because it may exceed 128 bits.
    pub network_difficulty: String,
    /// Difficulty divided by the target block time, in hashes per second, as a decimal string.
    pub network_hashrate: String,
    /// Miner reward of the block, excluding fees; `None` if unknown.
    pub miner_reward_atomic: Option<u64>,
    /// Name of the proof-of-work algorithm.
    pub algorithm: String,
    /// Time at which this node received the template, in milliseconds since the Unix epoch.
    pub received_at_ms: u64,
}

/// State of one of this node's daemons.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DaemonState {
    pub name: String,
    /// Whether the daemon is in use.
    pub healthy: bool,
    pub height: Option<u64>,
    /// The reason that the daemon is not in use.
    pub problem: Option<String>,
}
