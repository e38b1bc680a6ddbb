//! The rules of rebates, referrals and the bonus as operators write them, and what they would have cost.

use std::collections::BTreeMap;

use raftpool_ledger::command::{BonusPeriod, BonusRules, FeeTier, Incentives, Settings};
use raftpool_ledger::incentives::Cost;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{AdminSettings, Choice, SettingsError, wrong};
use crate::dto::Decimal;
use crate::typed::shorten;

/// `[settings.incentives]`
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct IncentivesSection {
    /// At most 16, in any order; the best one that a miner reaches counts.
    tiers: Vec<TierSection>,
    /// By address, at most 200: the part of the fee that is given back where no tier is better, in
    /// hundredths of a percent.
    address_rebates_bps: BTreeMap<String, u32>,
    /// The referrer's part of the fee that a referred miner paid after the rebate, in hundredths of a
    /// percent; 0: no referrals.
    referral_bps: u32,
    /// A pot that is shared by work; without the section there is none.
    bonus: Option<BonusSection>,
}

/// A tier, which is reached by who has both the hashrate and the days.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TierSection {
    /// Hashes per second, on average over 30 days.
    #[serde(default)]
    hashrate_min: u64,
    /// Loyal days of the last 90.
    #[serde(default)]
    days_min: u32,
    /// The part of the fee that is given back, in hundredths of a percent.
    rebate_bps: u32,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
struct BonusSection {
    /// After which the pot is shared: Monday to Sunday, or a month of the calendar (UTC).
    period: Choice<BonusPeriod>,
    /// The least part of the pool's work in the period, in hundredths of a percent.
    mark_bps: u32,
    /// The least days with at least half of one's own average work; not given: 5 of a week, 20 of a
    /// month, so that hashrate rented for a day does not share.
    days_min: Option<u32>,
    /// The part of the fees after rebates that fills the pot, in hundredths of a percent; 0: the
    /// operator alone fills it.
    fee_part_bps: u32,
    /// A smaller pot waits for the next period, in atomic units.
    pot_min_atomic: u64,
}

/// The body of `POST /admin/v1/settings/forecast`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ForecastRequest {
    /// The settings as they might be.
    pub settings: AdminSettings,
}

/// Its answer.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ForecastAnswer {
    /// Null while the node has not read all miners: the same request has it read on.
    pub cost: Option<IncentivesCost>,
    /// How many it has read.
    pub miners_read: u64,
}

/// An estimate of what rules would have cost in the last 30 whole days.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct IncentivesCost {
    /// The fees that miners paid.
    pub fees_atomic: Decimal,
    /// What they would have got back.
    pub rebates_atomic: Decimal,
    /// What the referrals that there are would have brought.
    pub commissions_atomic: Decimal,
    /// What would have gone into the pot.
    pub pot_atomic: Decimal,
    /// These three together.
    pub total_atomic: Decimal,
    /// The same if everybody had the best rebate and a referrer.
    pub at_most_atomic: Decimal,
    /// Addresses with work.
    pub miners: u64,
    /// Those of them with a rebate on any day.
    pub miners_with_rebate: u64,
}

/// Spells the addresses with a rebate as the books do, which would never find another spelling.
///
/// # Errors
/// When `canonical` refuses one, or two are the same.
pub fn spell_addresses(
    settings: &mut Settings,
    canonical: impl Fn(&str) -> Result<String, String>,
) -> Result<(), SettingsError> {
    let Some(rules) = &mut settings.incentives else {
        return Ok(());
    };
    for (typed, rebate_bps) in std::mem::take(&mut rules.address_rebates_bps) {
        let refused = |problem: &str| {
            let problem = format!("\"{}\": {problem}", shorten(&typed));
            wrong("incentives.address_rebates_bps", problem)
        };
        let address = canonical(&typed).map_err(|problem| refused(&problem))?;
        if rules
            .address_rebates_bps
            .insert(address, rebate_bps)
            .is_some()
        {
            return Err(refused("is there twice"));
        }
    }
    Ok(())
}

impl From<IncentivesSection> for Option<Box<Incentives>> {
    /// Rules that say nothing are none: they need neither a daily run nor a finalized upgrade.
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
    fn from(held: Option<Box<Incentives>>) -> Self {
        let rules = *held.unwrap_or_default();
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
            pot_atomic: cost.pot_atomic.into(),
            total_atomic: (cost.rebates_atomic + cost.commissions_atomic + cost.pot_atomic).into(),
            at_most_atomic: cost.at_most_atomic.into(),
            miners: cost.miners,
            miners_with_rebate: cost.miners_with_rebate,
        }
    }
}
