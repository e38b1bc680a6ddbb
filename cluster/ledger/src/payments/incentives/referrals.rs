//! Referral codes, referred addresses and commissions.
//!
//! A day's commissions are summed and paid in a separate journal entry. The journal is public, and
//! a commission next to the rebate of the miner it came from would identify that miner.
//!
//! A user has one code for all coins. The payee, referred addresses and commissions are per coin.

use raftpool_base::time::DAY_MS;
use raftpool_proto::command::{Account, Settings};
use raftpool_proto::ledger::{Referral, Referrer, User};

use crate::accounting::check::{invalid, require};
use crate::accounting::draft::Draft;
use crate::accounting::miners::OpenMiner;
use crate::accounting::recovery;
use crate::mining::referred::{check_offered, start};
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::damaged;

/// Number of days after its first share during which an address can be bound to a referrer.
pub const BINDING_DAYS: u64 = 30;

const CODE: &str = "referral_code";

/// Binds an address to the user of a code, at its owner's request. This replaces a code from a
/// login, which anyone could have sent.
pub(crate) fn bind(
    draft: &mut Draft<'_>,
    settings: &Settings,
    address: &str,
    code: &str,
) -> Result<(), CommandError> {
    check_offered(settings)?;
    let unknown = || invalid(CODE, "is not a valid referral code for this pool");
    let known = draft.get(&key::referral_code(code))?;
    let user_id = known.ok_or_else(unknown)?.number;
    let number = draft.get_or_default(&key::miner(address))?.number;
    let bound = draft.get(&key::referral(number))?;
    if let Some(mut bound) = bound {
        if !bound.is_from_login {
            let problem = "cannot be changed: an address can be referred only once";
            return Ok(require(bound.user_id == user_id, CODE, problem)?);
        }
        if bound.user_id == user_id {
            bound.is_from_login = false;
            draft.put(key::referral(number), &bound);
            return Ok(());
        }
    }
    let until_ms = draft.view().bindable_until_ms(address)?;
    require(
        until_ms.is_some_and(|until_ms| draft.time_ms < until_ms),
        CODE,
        "must be applied within 30 days of the first share of the address and of its account",
    )?;
    let (user, referrer) = draft.view().active_referrer(user_id)?.ok_or_else(unknown)?;
    let is_other = !is_own(&user, &referrer, address);
    require(is_other, CODE, "must not be your own referral code")?;
    if let Some(replaced) = bound
        && let Some(mut former) = draft.get(&key::referrer(replaced.user_id))?
    {
        former.referred = former.referred.saturating_sub(1);
        draft.put(key::referrer(replaced.user_id), &former);
    }
    start(draft, number, user_id, referrer, false)
}

/// Accrues a commission for a miner's referrer and returns it. Returns 0 if no commission is due
/// for that day.
pub(super) fn accrue_commission(
    draft: &mut Draft<'_>,
    open: &OpenMiner,
    day: u64,
    amount_atomic: u64,
) -> Result<u64, CommandError> {
    let number = open.miner.number;
    let Some((mut referral, payee)) = draft.view().earning_referral(&open.address, number)? else {
        return Ok(0);
    };
    if amount_atomic == 0 || !(referral.first_day..=referral.last_day).contains(&day) {
        return Ok(0);
    }
    referral.commission_atomic = add(referral.commission_atomic, amount_atomic, "commissions")?;
    draft.put(key::referral(number), &referral);
    draft.change(key::commission_due(referral.user_id), |due| {
        (due.day, due.payee) = (day, payee);
        due.amount_atomic = add(due.amount_atomic, amount_atomic, "referral commission")?;
        Ok(amount_atomic)
    })
}

/// Pays up to `limit` due commissions and returns whether they were the last.
pub(super) fn pay_some(draft: &mut Draft<'_>, limit: usize) -> Result<bool, CommandError> {
    let view = draft.view();
    let dues = view.page(key::commissions_due(), limit, |key, due| {
        let user_id = key::number_after_kind(key).ok_or_else(|| damaged("commission"))?;
        Ok((user_id, due))
    })?;
    for (user_id, due) in &dues {
        let day = due.day;
        let amount = due.amount_atomic;
        draft.delete(key::commission_due(*user_id));
        let mut open = draft.open_miner(&due.payee)?;
        draft.transfer_for(&mut open, Account::Incentives, Account::Mature, amount)?;
        recovery::offset_daily(draft, &mut open, day, amount)?;
        draft.change(key::credit(open.miner.number, day), |credit| {
            credit.day = day;
            credit.commission_atomic = add(credit.commission_atomic, amount, "commissions")?;
            Ok(())
        })?;
        draft.close_miner(open)?;
        if let Some(mut referrer) = draft.get(&key::referrer(*user_id))? {
            referrer.earned_atomic = add(referrer.earned_atomic, amount, "commissions")?;
            draft.put(key::referrer(*user_id), &referrer);
            draft.put(key::commission(*user_id, day), due);
        }
    }
    Ok(dues.len() < limit)
}

/// Deletes a user's code and its history in the draft's coin. Commissions that are already due are
/// still paid.
pub(crate) fn remove_user(draft: &mut Draft<'_>, user_id: u64) -> Result<(), CommandError> {
    if let Some(referrer) = draft.get(&key::referrer(user_id))? {
        draft.delete(key::referral_code(&referrer.code));
        draft.delete(key::referrer(user_id));
        draft.delete_all(key::commissions_below(user_id, None))?;
    }
    Ok(())
}

fn is_own(user: &User, referrer: &Referrer, address: &str) -> bool {
    let mut addresses = user.addresses.iter();
    referrer.payee == address || addresses.any(|each| each.is_owned && each.miner == address)
}

impl LedgerView<'_> {
    /// Returns whether a code can be applied: the pool offers referrals, and the code's account is
    /// active.
    pub fn is_referral_code_valid(&self, code: &str) -> ViewResult<bool> {
        Ok(self.referrer_of_code(code)?.is_some())
    }

    /// Returns the deadline for binding an address to a referrer, or `None` before its first share.
    pub fn bindable_until_ms(&self, address: &str) -> ViewResult<Option<u64>> {
        let mut firsts_ms = Vec::new();
        for address in self.party_addresses(address)? {
            let miner = self.load(key::miner(&address))?.unwrap_or_default();
            firsts_ms.extend((miner.shares > 0).then_some(miner.first_share_ms));
        }
        let first_ms = firsts_ms.into_iter().min();
        Ok(first_ms.map(|first_ms| first_ms.saturating_add(BINDING_DAYS * DAY_MS)))
    }

    /// Returns a miner's referral and its payee, if the referrer is eligible for commissions.
    pub(super) fn earning_referral(
        &self,
        address: &str,
        number: u64,
    ) -> ViewResult<Option<(Referral, String)>> {
        let Some(referral) = self.load(key::referral(number))? else {
            return Ok(None);
        };
        let referrer = self.active_referrer(referral.user_id)?;
        let referrer = referrer.filter(|(user, referrer)| {
            !referrer.payee.is_empty() && !is_own(user, referrer, address)
        });
        Ok(referrer.map(|(_, referrer)| (referral, referrer.payee)))
    }
}
