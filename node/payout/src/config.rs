//! How patient and how careful the control loops are. Nothing here changes who is owed what:
//! thresholds, intervals and fees are settings in the ledger.

use std::time::Duration;

use raftpool_ledger::command::Provider;
use raftpool_ledger::network::SAMPLE_BLOCKS_MAX;

use crate::StartError;

/// Local behaviour of the control loops; every node may have its own.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PayoutConfig {
    /// Time between two looks at the chain when nothing else wakes a control loop.
    pub step_interval: Duration,
    /// Shortest time between two looks that changes of the ledger cause.
    pub poke_gap: Duration,
    /// Heights past stability before an unordered or unknown block may be orphaned.
    pub orphan_margin_heights: u64,
    /// How often in a row a block has to be seen missing before it is orphaned.
    pub orphan_sightings: u32,
    /// How often in a row a slot has to be seen used by somebody else before payouts stop.
    pub foreign_sightings: u32,
    /// Shortest time between two sightings that count as two.
    pub sighting_gap: Duration,
    /// Stable blocks of the network that one published sample sums up; 1 to 1440, and the same on
    /// all nodes.
    pub sample_blocks: u64,
    /// Topoheights the daemon may be behind its best peer and still be believed.
    pub daemon_lag_max: u64,
    /// Topoheights the wallet may be away from the daemon and still be used.
    pub wallet_lag_max: u64,
    /// Fee of a transaction in percent of the wallet's estimate, at least 100. The margin lets it in
    /// when the base fee rises after signing: daemons never replace a pending transaction.
    pub fee_signed_percent: u32,
    /// Smallest fee budget of a payout in percent of the wallet's estimate, at least 100.
    pub fee_headroom_percent: u32,
    /// Fee budget where the payers can afford it, which leaves room for dearer variants.
    pub fee_budget_percent: u32,
    /// Largest part of a payee's debit that may go into fees, in percent.
    pub fee_share_max_percent: u32,
    /// Failed builds or fee estimates after which the payees are probed one by one.
    pub builds_max: u32,
    /// Permanent refusals of one variant after which another one is built.
    pub refusals_max: u32,
    /// Most variants of one payout.
    pub variants_max: u32,
    /// Time between two sendings of the same transaction.
    pub resend_interval: Duration,
    /// Time between two tries of something that failed: a build, a reservation.
    pub retry_interval: Duration,
    /// How long payouts may stand still, where something should move, before that is an alarm. With
    /// the time between two looks it is to be below a minute.
    pub standstill_max: Duration,
    /// How long the wallet may take to say what it knows without building anything.
    pub wallet_patience: Duration,
    /// Shortest time for which a payee on whom the wallet fails is excluded.
    pub payee_quarantine: Duration,
    /// Providers through which this node makes no sales. Their miners are paid on chain.
    pub disabled_gateways: Vec<Provider>,
}

impl Default for PayoutConfig {
    fn default() -> Self {
        Self {
            step_interval: Duration::from_secs(5),
            poke_gap: Duration::from_secs(1),
            orphan_margin_heights: 24,
            orphan_sightings: 3,
            foreign_sightings: 3,
            sighting_gap: Duration::from_secs(10),
            // Ten minutes.
            sample_blocks: 120,
            daemon_lag_max: 5,
            wallet_lag_max: 10,
            fee_signed_percent: 110,
            fee_headroom_percent: 125,
            fee_budget_percent: 200,
            fee_share_max_percent: 10,
            builds_max: 3,
            refusals_max: 3,
            variants_max: 8,
            resend_interval: Duration::from_secs(15),
            retry_interval: Duration::from_secs(30),
            standstill_max: Duration::from_secs(40),
            wallet_patience: Duration::from_secs(10),
            payee_quarantine: Duration::from_secs(3600),
            disabled_gateways: Vec::new(),
        }
    }
}

impl PayoutConfig {
    pub(crate) fn validate(&self) -> Result<(), StartError> {
        let counts = [
            ("orphan_sightings", self.orphan_sightings),
            ("foreign_sightings", self.foreign_sightings),
            ("fee_share_max_percent", self.fee_share_max_percent),
            ("builds_max", self.builds_max),
            ("refusals_max", self.refusals_max),
            ("variants_max", self.variants_max),
        ];
        for (field, value) in counts {
            if value == 0 {
                return Err(StartError::Config { field, problem: "must be at least 1" });
            }
        }
        for (field, percent) in [
            ("fee_signed_percent", self.fee_signed_percent),
            ("fee_headroom_percent", self.fee_headroom_percent),
        ] {
            if percent < 100 {
                let problem = "must be at least 100: a fee below the estimate is never sufficient";
                return Err(StartError::Config { field, problem });
            }
        }
        if self.fee_share_max_percent > 100 {
            let problem = "must be at most 100";
            return Err(StartError::Config { field: "fee_share_max_percent", problem });
        }
        if !(1..=SAMPLE_BLOCKS_MAX).contains(&self.sample_blocks) {
            return Err(StartError::Config {
                field: "sample_blocks",
                problem: "must be 1 to 1440",
            });
        }
        if self.step_interval.is_zero() {
            return Err(StartError::Config { field: "step_interval", problem: "must not be zero" });
        }
        Ok(())
    }
}
