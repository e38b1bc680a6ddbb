//! Timeouts and safety margins of the control loops.
//!
//! Nothing here affects the amounts owed: thresholds, payout intervals and fees are ledger
//! settings.

use std::time::Duration;

use raftpool_config::forms::milliseconds;
use raftpool_ledger::command::Provider;
use raftpool_ledger::network::SAMPLE_BLOCKS_MAX;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::StartError;

/// The `[payout]` section, followed by the limits that operators cannot change.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct PayoutConfig {
    /// Interval for polling the chain when no event triggers a check.
    #[serde(rename = "step_interval_ms", with = "milliseconds")]
    #[schemars(with = "u64")]
    pub step_interval: Duration,
    /// Interval between rebroadcasts of the same transaction.
    #[serde(rename = "resend_interval_ms", with = "milliseconds")]
    #[schemars(with = "u64")]
    pub resend_interval: Duration,
    /// Delay before a failed operation is retried.
    #[serde(rename = "retry_interval_ms", with = "milliseconds")]
    #[schemars(with = "u64")]
    pub retry_interval: Duration,
    /// Minimum interval between two observations of the chain for them to count separately, when a
    /// decision requires several that agree.
    #[serde(rename = "observation_interval_ms", with = "milliseconds")]
    #[schemars(with = "u64")]
    pub observation_gap: Duration,
    /// Number of heights past stability before an unordered or unknown block can be marked as
    /// orphaned.
    pub orphan_margin_heights: u64,
    /// How long a signed payout waits for a backup and its copies off the host. It is then sent
    /// anyway, with an alarm, except that a Monero payout keeps waiting without a second trusted
    /// node. Applies only with `backup.after_payouts`.
    #[serde(rename = "backup_timeout_ms", with = "milliseconds")]
    #[schemars(with = "u64")]
    pub backup_timeout: Duration,

    /// Minimum interval between steps triggered by ledger changes.
    #[serde(skip)]
    pub wake_debounce: Duration,
    /// Minimum time before a periodic audit, however short the observation interval is.
    #[serde(skip)]
    pub audit_delay: Duration,
    /// Consecutive observations of a missing block before it is orphaned.
    #[serde(skip)]
    pub orphan_observations: u32,
    /// Consecutive observations of a slot used by an unknown transaction before payouts are paused.
    #[serde(skip)]
    pub foreign_observations: u32,
    /// Number of stable blocks summarized by one published network sample. Must be 1 to 1440, and
    /// the same on all nodes.
    #[serde(skip)]
    pub sample_blocks: u64,
    /// Maximum topoheights by which a trusted daemon may lag its best peer.
    #[serde(skip)]
    pub daemon_lag_max: u64,
    /// Maximum difference in topoheights between a usable wallet and the daemon.
    #[serde(skip)]
    pub wallet_lag_max: u64,
    /// Transaction fee in percent of the wallet's estimate, at least 100. The margin covers a rise
    /// of the base fee after signing, because daemons never replace a pending transaction.
    #[serde(skip)]
    pub fee_signed_percent: u32,
    /// Minimum fee budget of a payout in percent of the wallet's estimate, at least 100.
    #[serde(skip)]
    pub fee_headroom_percent: u32,
    /// Fee budget in percent of the estimate if the payers can afford it. Leaves room for variants
    /// with higher fees.
    #[serde(skip)]
    pub fee_budget_percent: u32,
    /// Maximum percentage of a payee's debit that may be spent on fees.
    #[serde(skip)]
    pub fee_share_max_percent: u32,
    /// Failed builds or fee estimates after which the payees are probed one by one.
    #[serde(skip)]
    pub builds_max: u32,
    /// Permanent rejections of a variant before another one is built.
    #[serde(skip)]
    pub rejections_max: u32,
    /// Maximum number of variants per payout.
    #[serde(skip)]
    pub variants_max: u32,
    /// How long payouts may make no expected progress before an alarm is raised. Together with
    /// `step_interval`, this should stay below a minute.
    #[serde(skip)]
    pub stall_timeout: Duration,
    /// Timeout for wallet queries that do not build a transaction.
    #[serde(skip)]
    pub wallet_timeout: Duration,
    /// How long a reconciliation waits for stable blocks to be settled.
    #[serde(skip)]
    pub settlement_timeout: Duration,
    /// Minimum time for which a payee that causes wallet failures is excluded.
    #[serde(skip)]
    pub payee_quarantine: Duration,
    /// Providers through which this node makes no sales. Their miners are paid on chain.
    #[serde(skip)]
    pub disabled_gateways: Vec<Provider>,
}

impl Default for PayoutConfig {
    fn default() -> Self {
        Self {
            step_interval: Duration::from_secs(5),
            wake_debounce: Duration::from_secs(1),
            audit_delay: Duration::from_millis(500),
            orphan_margin_heights: 24,
            backup_timeout: Duration::from_secs(300),
            orphan_observations: 3,
            foreign_observations: 3,
            observation_gap: Duration::from_secs(10),
            // Ten minutes.
            sample_blocks: 120,
            daemon_lag_max: 5,
            wallet_lag_max: 10,
            fee_signed_percent: 110,
            fee_headroom_percent: 125,
            fee_budget_percent: 200,
            fee_share_max_percent: raftpool_ledger::schedule::FEE_SHARE_MAX_PERCENT,
            builds_max: 3,
            rejections_max: 3,
            variants_max: 8,
            resend_interval: Duration::from_secs(15),
            retry_interval: Duration::from_secs(30),
            stall_timeout: Duration::from_secs(40),
            wallet_timeout: Duration::from_secs(10),
            settlement_timeout: Duration::from_secs(30),
            payee_quarantine: Duration::from_secs(3600),
            disabled_gateways: Vec::new(),
        }
    }
}

impl PayoutConfig {
    pub(crate) fn validate(&self) -> Result<(), StartError> {
        let counts = [
            ("orphan_observations", self.orphan_observations),
            ("foreign_observations", self.foreign_observations),
            ("fee_share_max_percent", self.fee_share_max_percent),
            ("builds_max", self.builds_max),
            ("rejections_max", self.rejections_max),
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
