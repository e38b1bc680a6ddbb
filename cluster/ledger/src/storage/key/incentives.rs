//! Key ranges of credits, referrals and bonuses.

use raftpool_proto::ledger as row;

use super::table::*;
use super::typed::Range;

pub(crate) fn referrals() -> Range<row::Referral> {
    REFERRAL.all()
}

pub(crate) fn credits() -> Range<row::Credit> {
    CREDIT.all()
}

pub(crate) fn referrers() -> Range<row::Referrer> {
    REFERRER.all()
}

pub(crate) fn referral_codes() -> Range<row::Reference> {
    REFERRAL_CODE.all()
}

pub(crate) fn commissions_due() -> Range<row::Commission> {
    COMMISSION_DUE.all()
}

pub(crate) fn commissions_below(user: u64, day: Option<u64>) -> Range<row::Commission> {
    let end = day.map(|day| commission(user, day));
    COMMISSION.under(user).below(end)
}

pub(crate) fn bonuses_below(last_day: Option<u64>) -> Range<row::Bonus> {
    BONUS.all().below(last_day.map(bonus))
}

pub(crate) fn bonus_parts_after(last_day: u64, miner: Option<u64>) -> Range<row::BonusPart> {
    let last = miner.map(|miner| bonus_part(last_day, miner));
    BONUS_PART.under(last_day).after(last)
}
