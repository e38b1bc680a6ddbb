//! Splits a miner's daily fees into the rebate, the commission, the bonus pool's part and the
//! pool's remainder.

use raftpool_proto::command::{Account, Incentives};
use raftpool_proto::ledger::{Credit, CreditHead, Fees, Party};

use super::referrals;
use super::rules::rebate_bps;
use super::tier_metrics::{DailyWork, Member};
use crate::accounting::draft::Draft;
use crate::accounting::fees::{self, bonus_pool_bps};
use crate::accounting::miners::OpenMiner;
use crate::accounting::recovery;
use crate::storage::arithmetic::{add, basis_points, share_of};
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::record::damaged;
use crate::storage::version::Rule;

/// Credits one day's incentives to a party of addresses.
pub(super) fn pay(
    draft: &mut Draft<'_>,
    rules: &Incentives,
    run: &mut CreditHead,
    party: &[Member],
) -> Result<(), CommandError> {
    let day = run.day;
    let is_lasting = run.lasting_loyalty_from_day.is_some();
    let metrics = DailyWork::combine(party).tier_metrics(day, party.len(), is_lasting);
    for Member { address, .. } in party {
        let mut open = draft.open_miner(address)?;
        open.miner.counted_day = day;
        if let Some(fees) = fees::take_due(&mut open.miner, day)? {
            let mut credit = Credit {
                day,
                fee_atomic: fees.fee_atomic,
                set_aside_atomic: fees.set_aside_atomic.values().sum(),
                addresses: metrics.addresses,
                hashrate: metrics.hashrate,
                loyal_days: metrics.loyal_days,
                rebate_bps: rebate_bps(rules, address, metrics),
                ..Credit::default()
            };
            let remaining_atomic = allocate(draft, rules, &mut open, &mut credit)?;
            record_remainder(run, &fees, remaining_atomic)?;
            draft.put(key::credit(open.miner.number, day), &credit);
            // Account ownership changes, so only this record can later show whose work the rebate
            // was based on.
            if party.len() > 1 && draft.has_rule(Rule::RebateParties)? {
                let miners = party.iter().map(|member| member.miner.number).collect();
                draft.put(key::credit_party(open.miner.number, day), &Party { miners });
            }
        }
        draft.close_miner(open)?;
    }
    Ok(())
}

/// Allocates each incentive up to the amount set aside, and returns the remainder.
fn allocate(
    draft: &mut Draft<'_>,
    rules: &Incentives,
    open: &mut OpenMiner,
    credit: &mut Credit,
) -> Result<u64, CommandError> {
    let mut remaining = credit.set_aside_atomic;
    let rebate = basis_points(credit.fee_atomic, credit.rebate_bps).min(remaining);
    draft.transfer_for(open, Account::Incentives, Account::Mature, rebate)?;
    recovery::offset_daily(draft, open, credit.day, rebate)?;
    credit.rebate_atomic = rebate;
    remaining -= rebate;

    let paid = credit.fee_atomic - rebate;
    let commission = basis_points(paid, rules.referral_bps).min(remaining);
    credit.to_referrer_atomic = referrals::accrue_commission(draft, open, credit.day, commission)?;
    remaining -= credit.to_referrer_atomic;

    credit.to_pot_atomic = basis_points(paid, bonus_pool_bps(rules)).min(remaining);
    draft.transfer(Account::Incentives, Account::Bonus, credit.to_pot_atomic)?;
    Ok(remaining - credit.to_pot_atomic)
}

/// Attributes a remainder proportionally to the fee accounts that set it aside. The last account
/// absorbs the rounding.
fn record_remainder(
    run: &mut CreditHead,
    fees: &Fees,
    mut remaining_atomic: u64,
) -> Result<(), CommandError> {
    let mut whole: u64 = fees.set_aside_atomic.values().sum();
    for (account, part) in &fees.set_aside_atomic {
        let refund_atomic = share_of(remaining_atomic, (*part).into(), whole.into());
        let rest_atomic = run.rest_atomic.entry(*account).or_default();
        *rest_atomic = add(*rest_atomic, refund_atomic, "remainder of a daily incentive run")?;
        remaining_atomic -= refund_atomic;
        whole -= part;
    }
    Ok(())
}

/// Returns the run's unspent funds to the pool's fee accounts.
pub(super) fn return_remainder(
    draft: &mut Draft<'_>,
    run: &mut CreditHead,
) -> Result<(), CommandError> {
    for (account, rest_atomic) in std::mem::take(&mut run.rest_atomic) {
        let account = Account::try_from(account).map_err(|_| damaged("fee account"))?;
        draft.transfer(Account::Incentives, account, rest_atomic)?;
    }
    Ok(())
}
