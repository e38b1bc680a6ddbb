//! Splits a miner's daily fees into the rebate, the commission, the bonus pool's part and the
//! pool's remainder.

use raftpool_proto::ledger::{Credit, CreditHead, Fees, Party};

use super::rules::{pot_bps, rebate_bps};
use super::standing::{Days, Member};
use super::{fees, referrals};
use crate::arithmetic::{add, basis_points, share_of};
use crate::command::{Account, Incentives};
use crate::draft::Draft;
use crate::key;
use crate::miners::OpenMiner;
use crate::payouts::recovery;
use crate::record::damaged;
use crate::stop::Stop;
use crate::version::is_finalized;
use crate::version::known::ARCHIVE_VERSION;

/// Credits one day's incentives to a party of addresses.
pub(super) fn pay(
    books: &mut Draft<'_>,
    rules: &Incentives,
    run: &mut CreditHead,
    party: &[Member],
) -> Result<(), Stop> {
    let day = run.day;
    let standing = Days::of(party).standing(day, party.len());
    for Member { address, .. } in party {
        let mut open = books.open_miner(address)?;
        open.miner.counted_day = day;
        if let Some(fees) = fees::take_due(&mut open.miner, day)? {
            let mut credit = Credit {
                day,
                fee_atomic: fees.fee_atomic,
                set_aside_atomic: fees.set_aside_atomic.values().sum(),
                addresses: standing.addresses,
                hashrate: standing.hashrate,
                loyal_days: standing.loyal_days,
                rebate_bps: rebate_bps(rules, address, standing),
                ..Credit::default()
            };
            let left_atomic = share_out(books, rules, &mut open, &mut credit)?;
            note_rest(run, &fees, left_atomic)?;
            books.put(key::credit(open.miner.number, day), &credit);
            // Account ownership changes, so only this record can later show whose work the rebate
            // was based on.
            if party.len() > 1 && is_finalized(books, ARCHIVE_VERSION)? {
                let miners = party.iter().map(|member| member.miner.number).collect();
                books.put(key::credit_party(open.miner.number, day), &Party { miners });
            }
        }
        books.close_miner(open)?;
    }
    Ok(())
}

/// Allocates each incentive up to the amount set aside, and returns the remainder.
fn share_out(
    books: &mut Draft<'_>,
    rules: &Incentives,
    open: &mut OpenMiner,
    credit: &mut Credit,
) -> Result<u64, Stop> {
    let mut left = credit.set_aside_atomic;
    let rebate = basis_points(credit.fee_atomic, credit.rebate_bps).min(left);
    books.transfer_of(open, Account::Incentives, Account::Mature, rebate)?;
    recovery::offset_daily(books, open, credit.day, rebate)?;
    credit.rebate_atomic = rebate;
    left -= rebate;

    let paid = credit.fee_atomic - rebate;
    let commission = basis_points(paid, rules.referral_bps).min(left);
    credit.to_referrer_atomic = referrals::owe(books, open, credit.day, commission)?;
    left -= credit.to_referrer_atomic;

    credit.to_pot_atomic = basis_points(paid, pot_bps(rules)).min(left);
    books.transfer(Account::Incentives, Account::Bonus, credit.to_pot_atomic)?;
    Ok(left - credit.to_pot_atomic)
}

/// Attributes a remainder proportionally to the fee accounts that set it aside. The last account
/// absorbs the rounding.
fn note_rest(run: &mut CreditHead, fees: &Fees, mut left_atomic: u64) -> Result<(), Stop> {
    let mut whole: u64 = fees.set_aside_atomic.values().sum();
    for (account, part) in &fees.set_aside_atomic {
        let back_atomic = share_of(left_atomic, (*part).into(), whole.into());
        let rest_atomic = run.rest_atomic.entry(*account).or_default();
        *rest_atomic = add(*rest_atomic, back_atomic, "remainder of a daily incentive run")?;
        left_atomic -= back_atomic;
        whole -= part;
    }
    Ok(())
}

/// Returns the run's unspent funds to the pool's fee accounts.
pub(super) fn return_rest(books: &mut Draft<'_>, run: &mut CreditHead) -> Result<(), Stop> {
    for (account, rest_atomic) in std::mem::take(&mut run.rest_atomic) {
        let account = Account::try_from(account).map_err(|_| damaged("fee account"))?;
        books.transfer(Account::Incentives, account, rest_atomic)?;
    }
    Ok(())
}
