//! The `[settings.incentives]` configuration section, and the cost forecast for proposed
//! incentives.

use std::collections::BTreeMap;

use raftpool_ledger::command::{BonusPeriod, BonusRules, FeeTier, Incentives, Settings};
use raftpool_ledger::incentives::Cost;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{AdminSettings, Choice, SettingsError, invalid_setting};
use crate::foundation::dto::Decimal;
use crate::foundation::input::shorten;

/// `[settings.incentives]`
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct IncentivesSection {
    /// Fee tiers: at most 16, in any order. The best tier that a miner qualifies for applies.
    tiers: Vec<TierSection>,
    /// Rebates for individual addresses (at most 200), in hundredths of a percent of the fee. An
    /// address receives its tier's rebate instead if that is higher.
    address_rebates_bps: BTreeMap<String, u32>,
    /// Referral commission, in hundredths of a percent of the fee that a referred miner pays after
    /// the rebate. 0 disables referrals.
    referral_bps: u32,
    /// A bonus pool that is distributed in proportion to work. `raftpool pool set
    /// incentives.bonus off` ends it.
    bonus: Option<BonusSection>,
}

/// A fee tier. A miner must meet both the hashrate and the active-day requirement.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TierSection {
    /// Minimum 30-day average hashrate, in hashes per second.
    #[serde(default)]
    hashrate_min: u64,
    /// Minimum number of active days in the last 90 days.
    #[serde(default)]
    days_min: u32,
    /// Rebate, in hundredths of a percent of the fee.
    rebate_bps: u32,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct BonusSection {
    /// The period after which the bonus pool is distributed: a week from Monday to Sunday, or a
    /// calendar month (UTC).
    period: Choice<BonusPeriod>,
    /// Minimum portion of the pool's work in the period that is required to qualify, in hundredths
    /// of a percent.
    mark_bps: u32,
    /// Minimum number of days on which a miner did at least half of its own average work. Defaults
    /// to 5 for a week and 20 for a month, so that hashrate rented for a day does not qualify.
    days_min: Option<u32>,
    /// Portion of the fees, after rebates, that funds the bonus pool, in hundredths of a percent.
    /// With 0, only the operator funds it.
    fee_part_bps: u32,
    /// Minimum size of the bonus pool, in atomic units. A smaller amount carries over to the next
    /// period.
    pot_min_atomic: u64,
}

/// Request body for `POST /admin/v1/settings/forecast`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ForecastRequest {
    /// The proposed settings.
    pub settings: AdminSettings,
}

/// Response of `POST /admin/v1/settings/forecast`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = ForecastAnswer)]
pub struct ForecastResponse {
    /// The estimate; null until the node has read all miners. Repeat the same request to continue
    /// the scan.
    pub cost: Option<IncentivesCost>,
    /// Number of miners read so far.
    pub miners_read: u64,
}

/// Estimated cost of the proposed incentives over the last 30 complete days.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct IncentivesCost {
    /// Fees paid by miners.
    pub fees_atomic: Decimal,
    /// Rebates that miners would have received.
    pub rebates_atomic: Decimal,
    /// Commissions that existing referrals would have earned.
    pub commissions_atomic: Decimal,
    /// Amount that would have been added to the bonus pool.
    pub pot_atomic: Decimal,
    /// Sum of the rebates, commissions and bonus pool contributions.
    pub total_atomic: Decimal,
    /// The same sum if every miner had the highest rebate and a referrer.
    pub at_most_atomic: Decimal,
    /// Number of addresses with work.
    pub miners: u64,
    /// Number of those addresses that would have received a rebate on at least one day.
    pub miners_with_rebate: u64,
}

/// Converts the addresses of fee recipients and rebates to their canonical form.
///
/// # Errors
///
/// Fails if `canonical` rejects an address, or if two addresses in a table are the same.
pub fn canonicalize_addresses(
    settings: &mut Settings,
    canonical: impl Fn(&str) -> Result<String, String>,
) -> Result<(), SettingsError> {
    let rebates = settings.incentives.as_mut();
    let rebates = rebates.map(|it| ("incentives.address_rebates_bps", &mut it.address_rebates_bps));
    let recipients = ("fee_recipients_bps", &mut settings.fee_recipients_bps);
    for (key, table) in rebates.into_iter().chain([recipients]) {
        for (input, bps) in std::mem::take(table) {
            let invalid =
                |problem: &str| invalid_setting(key, format!("\"{}\": {problem}", shorten(&input)));
            let address = canonical(&input).map_err(|problem| invalid(&problem))?;
            if table.insert(address, bps).is_some() {
                return Err(invalid("duplicate address"));
            }
        }
    }
    Ok(())
}

impl From<IncentivesSection> for Option<Box<Incentives>> {
    /// Empty rules are stored as `None`, so that they require no daily run.
    fn from(section: IncentivesSection) -> Self {
        let tiers = section.tiers.into_iter().map(|tier| FeeTier {
            hashrate_min: tier.hashrate_min,
            days_min: tier.days_min,
            rebate_bps: tier.rebate_bps,
        });
        let bonus = section.bonus.map(|bonus| BonusRules {
            period: bonus.period.into(),
            mark_bps: bonus.mark_bps,
            days_min: bonus.days_min.unwrap_or(match bonus.period.0 {
                BonusPeriod::Week => 5,
                BonusPeriod::Month => 20,
            }),
            fee_part_bps: bonus.fee_part_bps,
            pot_min_atomic: bonus.pot_min_atomic,
        });
        let rules = Incentives {
            tiers: tiers.collect(),
            address_rebates_bps: section.address_rebates_bps,
            referral_bps: section.referral_bps,
            bonus,
        };
        (rules != Incentives::default()).then(|| Box::new(rules))
    }
}

impl From<Option<Box<Incentives>>> for IncentivesSection {
    fn from(stored: Option<Box<Incentives>>) -> Self {
        let rules = *stored.unwrap_or_default();
        let tiers = rules.tiers.into_iter().map(|tier| TierSection {
            hashrate_min: tier.hashrate_min,
            days_min: tier.days_min,
            rebate_bps: tier.rebate_bps,
        });
        let bonus = rules.bonus.map(|bonus| BonusSection {
            period: bonus.period.into(),
            mark_bps: bonus.mark_bps,
            days_min: Some(bonus.days_min),
            fee_part_bps: bonus.fee_part_bps,
            pot_min_atomic: bonus.pot_min_atomic,
        });
        Self {
            tiers: tiers.collect(),
            address_rebates_bps: rules.address_rebates_bps,
            referral_bps: rules.referral_bps,
            bonus,
        }
    }
}

impl From<Cost> for IncentivesCost {
    fn from(cost: Cost) -> Self {
        Self {
            fees_atomic: cost.fees_atomic.into(),
            rebates_atomic: cost.rebates_atomic.into(),
            commissions_atomic: cost.commissions_atomic.into(),
            pot_atomic: cost.bonus_pool_atomic.into(),
            total_atomic: (cost.rebates_atomic + cost.commissions_atomic + cost.bonus_pool_atomic)
                .into(),
            at_most_atomic: cost.at_most_atomic.into(),
            miners: cost.miners,
            miners_with_rebate: cost.miners_with_rebate,
        }
    }
}
