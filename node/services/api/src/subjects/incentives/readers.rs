//! Reads the incentive rules and the status of miners and accounts under them.

use raftpool_ledger::StateError;
use raftpool_ledger::command::{BonusRules, FeeTier, Scheme, Settings};
use raftpool_ledger::incentives::{
    self, BINDING_DAYS, Bonus, Commission, Credit, HASHRATE_DAYS, LOYALTY_DAYS, NextBonus,
    REFERRAL_DAYS, day_of, rebate_bps, start_ms,
};
use raftpool_ledger::settings::{fee_bps, offered};
use raftpool_ledger::users::addresses_in;
use raftpool_ledger::view::{LedgerView, User};

use super::types::{
    AccountIncentives, AnnouncedBonus, Binding, BonusProgress, BonusTerms, DayCommission,
    DayCredit, FeeToday, FullCredit, IncentiveProgress, MinerIncentives, NextTier, OwnReferral,
    OwnReferrer, OwnedIncentives, PastBonus, PoolIncentives, ReferralTerms, SchemeFee, Tier,
    UnsignedPayee,
};
use crate::foundation::dto::number::ratio;

type Result<T> = std::result::Result<T, StateError>;

/// A ledger view with the current settings and time.
pub(crate) struct IncentivesReader<'v, 's> {
    view: &'v LedgerView<'s>,
    settings: Settings,
    now_ms: u64,
}

impl<'v, 's> IncentivesReader<'v, 's> {
    /// Uses the later of the node's clock and the ledger time, which does not advance in an idle
    /// pool.
    pub(crate) fn read(view: &'v LedgerView<'s>, now_ms: u64) -> Result<Self> {
        Ok(Self {
            view,
            settings: view.settings()?.unwrap_or_default(),
            now_ms: now_ms.max(view.time_ms()?),
        })
    }

    pub(crate) fn pool(&self) -> Result<PoolIncentives> {
        let tier = |tier: FeeTier| Tier {
            hashrate_min: tier.hashrate_min,
            days_min: tier.days_min,
            rebate_bps: tier.rebate_bps,
            fees: offered(&self.settings)
                .map(|scheme| self.scheme_fee(scheme, tier.rebate_bps))
                .collect(),
        };
        Ok(PoolIncentives {
            tiers: self.tiers().map(tier).collect(),
            hashrate_days: HASHRATE_DAYS,
            loyalty_days: LOYALTY_DAYS,
            referral: self.commission_bps().map(|commission_bps| ReferralTerms {
                commission_bps,
                bind_within_days: BINDING_DAYS,
                lasts_days: REFERRAL_DAYS,
            }),
            bonus: self.view.next_bonus(self.now_ms)?.map(AnnouncedBonus::from),
        })
    }

    /// Returns a miner's public incentives. A joint status is omitted: it is the same for all of an
    /// account's addresses and would link them.
    pub(crate) fn miner(&self, address: &str, scheme: Scheme) -> Result<MinerIncentives> {
        let metrics = self.metrics(address)?;
        let today = self.fee(address, scheme, metrics)?;
        let is_counted_with_others = metrics.is_some_and(|metrics| metrics.addresses > 1);
        let alone = metrics.filter(|_| !is_counted_with_others);
        let tier_status = alone.map(|metrics| self.tier_status(address, metrics, today.rebate_bps));
        Ok(MinerIncentives { standing: tier_status.transpose()?, is_counted_with_others, today })
    }

    pub(crate) fn referral(&self, address: &str) -> Result<OwnReferral> {
        self.referral_until(address, self.view.bindable_until_ms(address)?)
    }

    /// `scheme_of` returns the main scheme of an address.
    pub(crate) fn account(
        &self,
        user: &User,
        scheme_of: impl Fn(&str) -> Result<Scheme>,
    ) -> Result<AccountIncentives> {
        let owned = addresses_in(user, self.view.coin_id()).filter(|each| each.is_owned);
        let owned: Vec<&str> = owned.map(|each| each.miner.as_str()).collect();
        let (mut tier_status, mut addresses) = (None, Vec::new());
        if let Some(&any) = owned.first() {
            // Both calls read all of the account's addresses and return the same result for each.
            let (metrics, until_ms) = (self.metrics(any)?, self.view.bindable_until_ms(any)?);
            tier_status = metrics.map(|metrics| self.tier_status(any, metrics, 0));
            for address in owned {
                let scheme = scheme_of(address)?;
                addresses.push(OwnedIncentives {
                    address: address.to_owned(),
                    today: self.fee(address, scheme, metrics)?,
                    referral: self.referral_until(address, until_ms)?,
                });
            }
        }
        let unsigned_payees = self.unsigned_payees(user)?;
        Ok(AccountIncentives {
            standing: tier_status.transpose()?,
            addresses,
            referrer: self.view.referrer(user.id)?.map(|referrer| OwnReferrer {
                code: referrer.code,
                payee: referrer.payee,
                next_payee: Some(referrer.next_payee).filter(|it| !it.is_empty()),
                next_payee_from_ms: crate::foundation::dto::number::time_ms(
                    referrer.next_payee_from_ms,
                ),
                unsigned_payees,
                referred: referrer.referred,
                earned_atomic: referrer.earned_atomic.into(),
            }),
        })
    }

    fn unsigned_payees(&self, user: &User) -> Result<Vec<UnsignedPayee>> {
        let here = self.view.coin_id();
        let awaited = self.view.awaited_payees(user.id)?.into_iter();
        let awaited = awaited.filter(|it| it.coin == here || it.signer_coin == here);
        let unsigned = awaited.map(|it| UnsignedPayee {
            payee: it.payee,
            signer: it.signer,
            can_sign_here: it.signer_coin == here,
        });
        Ok(unsigned.collect())
    }

    /// Returns `None` if incentives are disabled.
    fn metrics(&self, address: &str) -> Result<Option<incentives::TierMetrics>> {
        let read = |_| self.view.tier_metrics(address, day_of(self.now_ms));
        self.settings.incentives.as_ref().map(read).transpose()
    }

    fn fee(
        &self,
        address: &str,
        scheme: Scheme,
        metrics: Option<incentives::TierMetrics>,
    ) -> Result<FeeToday> {
        let applicable = self.settings.incentives.as_ref().zip(metrics);
        let rebate_bps =
            applicable.map_or(0, |(rules, metrics)| rebate_bps(rules, address, metrics));
        Ok(FeeToday {
            rebate_bps,
            fee: self.scheme_fee(scheme, rebate_bps),
            open_fees_atomic: self.view.open_fees_atomic(address)?.into(),
        })
    }

    /// Returns the tier status. Tiers whose rebate does not exceed `current_bps` are not listed as
    /// next tiers.
    fn tier_status(
        &self,
        address: &str,
        metrics: incentives::TierMetrics,
        current_bps: u32,
    ) -> Result<IncentiveProgress> {
        let best = self.tiers().rfind(|tier| metrics.reaches(tier));
        let tier_rebate_bps = best.map_or(0, |tier| tier.rebate_bps);
        let is_better = |tier: &FeeTier| tier.rebate_bps > tier_rebate_bps.max(current_bps);
        let next_tiers = self.tiers().filter(is_better).map(|tier| NextTier {
            hashrate_min: tier.hashrate_min,
            days_min: tier.days_min,
            rebate_bps: tier.rebate_bps,
            hashrate_lacking: tier.hashrate_min.saturating_sub(metrics.hashrate),
            days_lacking: tier.days_min.saturating_sub(metrics.loyal_days),
        });
        Ok(IncentiveProgress {
            addresses: metrics.addresses,
            hashrate: metrics.hashrate,
            loyal_days: metrics.loyal_days,
            tier_rebate_bps,
            next_tiers: next_tiers.collect(),
            bonus: self.progress(address)?,
        })
    }

    fn progress(&self, address: &str) -> Result<Option<BonusProgress>> {
        let Some(bonus) = self.view.next_bonus(self.now_ms)? else {
            return Ok(None);
        };
        let progress = self.view.bonus_progress(address, bonus.period)?;
        Ok(Some(BonusProgress {
            work: progress.work.into(),
            mark_work: bonus.mark_work.into(),
            days: progress.days,
            days_min: bonus.rules.days_min,
            is_reached: progress.reaches(&bonus.rules, bonus.pool_work),
        }))
    }

    fn referral_until(&self, address: &str, until_ms: Option<u64>) -> Result<OwnReferral> {
        let referral = self.view.referral(address)?;
        let is_replaceable = referral.is_none_or(|referral| referral.is_from_login);
        let binding = referral.map(|referral| Binding {
            first_day: referral.first_day,
            last_day: referral.last_day,
            ends_at_ms: start_ms(referral.last_day + 1),
            commission_atomic: referral.commission_atomic.into(),
        });
        let is_open = is_replaceable && self.commission_bps().is_some();
        Ok(OwnReferral {
            binding,
            can_bind_until_ms: until_ms.filter(|until_ms| is_open && self.now_ms < *until_ms),
        })
    }

    /// Returns the tiers in ascending order of rebate.
    fn tiers(&self) -> std::vec::IntoIter<FeeTier> {
        let rules = self.settings.incentives.as_ref();
        let mut tiers = rules.map_or_else(Vec::new, |rules| rules.tiers.clone());
        tiers.sort_by_key(|tier| (tier.rebate_bps, tier.hashrate_min, tier.days_min));
        tiers.into_iter()
    }

    fn commission_bps(&self) -> Option<u32> {
        let rules = self.settings.incentives.as_ref()?;
        (rules.referral_bps > 0).then_some(rules.referral_bps)
    }

    fn scheme_fee(&self, scheme: Scheme, rebate_bps: u32) -> SchemeFee {
        let fee_bps = fee_bps(&self.settings, scheme);
        let net = u128::from(fee_bps) * 10_000_u128.saturating_sub(rebate_bps.into());
        SchemeFee {
            scheme: scheme.into(),
            fee_bps,
            effective_fee: ratio(net, 10_000 * 10_000).unwrap_or_default(),
        }
    }
}

impl DayCredit {
    /// Omits the bonus pool's part. When the amount set aside falls short, that part would reveal
    /// that a referrer was paid first.
    pub(crate) fn public(credit: Credit) -> Self {
        FullCredit::new(credit, false).credit
    }
}

impl FullCredit {
    pub(crate) fn new(credit: Credit, shows_joint: bool) -> Self {
        let is_counted_with_others = credit.addresses > 1;
        // A day with only a commission counts no addresses.
        let is_shown = credit.addresses == 1 || is_counted_with_others && shows_joint;
        Self {
            credit: DayCredit {
                day: credit.day,
                fee_atomic: credit.fee_atomic.into(),
                set_aside_atomic: credit.set_aside_atomic.into(),
                is_counted_with_others,
                hashrate: is_shown.then_some(credit.hashrate),
                loyal_days: is_shown.then_some(credit.loyal_days),
                rebate_bps: credit.rebate_bps,
                rebate_atomic: credit.rebate_atomic.into(),
                commission_atomic: credit.commission_atomic.into(),
            },
            addresses: is_shown.then_some(credit.addresses),
            to_referrer_atomic: credit.to_referrer_atomic.into(),
            to_pot_atomic: credit.to_pot_atomic.into(),
        }
    }
}

impl From<Commission> for DayCommission {
    fn from(commission: Commission) -> Self {
        Self {
            day: commission.day,
            payee: commission.payee,
            amount_atomic: commission.amount_atomic.into(),
        }
    }
}

impl From<BonusRules> for BonusTerms {
    fn from(rules: BonusRules) -> Self {
        Self {
            period: rules.period().into(),
            mark_bps: rules.mark_bps,
            days_min: rules.days_min,
            fee_part_bps: rules.fee_part_bps,
            pot_min_atomic: rules.pot_min_atomic.into(),
        }
    }
}

impl From<NextBonus> for AnnouncedBonus {
    fn from(bonus: NextBonus) -> Self {
        Self {
            rules: bonus.rules.into(),
            first_day: bonus.period.first_day,
            last_day: bonus.period.last_day,
            ends_at_ms: start_ms(bonus.period.last_day + 1),
            pot_atomic: bonus.bonus_pool_atomic.into(),
            pool_work: bonus.pool_work.into(),
            mark_work: bonus.mark_work.into(),
        }
    }
}

impl From<Bonus> for PastBonus {
    fn from(bonus: Bonus) -> Self {
        Self {
            rules: bonus.rules.into(),
            first_day: bonus.period.first_day,
            last_day: bonus.period.last_day,
            pool_work: bonus.pool_work.into(),
            mark_work: bonus.mark_work.into(),
            shared_work: Some(bonus.shared_work.into()),
            addresses: Some(bonus.addresses),
            pot_atomic: bonus.bonus_pool_atomic.into(),
            paid_atomic: bonus.paid_atomic.into(),
        }
    }
}
