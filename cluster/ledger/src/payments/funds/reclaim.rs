//! Claws back the part of a bonus that was funded by a transfer that is being reversed.

use raftpool_proto::command::Account;
use raftpool_proto::ledger::Bonus;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::payments::funds::debit;
use crate::storage::arithmetic::share_of;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::period::day_of;
use crate::storage::record::{damaged, decode_u128};

/// Returns to the bonus pool the miners' parts of the amount that entered it at `index`. A bonus
/// distributes the whole pool, so only the first bonus after the transfer is affected. Each miner
/// keeps exactly the amount that the smaller pool would have paid.
pub(crate) fn reclaim(
    draft: &mut Draft<'_>,
    index: u64,
    time_ms: u64,
    amount_atomic: u64,
) -> Result<(), CommandError> {
    if draft.get_or_default(&key::credit_head())?.bonus.is_some() {
        let problem = "refers to a transfer to the bonus pool, which is being paid out: try again \
            in a minute";
        return Err(invalid("index", problem).into());
    }
    let is_later = |bonus: &Bonus| match bonus.pot_index {
        0 => bonus.last_day >= day_of(time_ms),
        pool_index => pool_index > index,
    };
    let all = key::bonuses_below(None);
    let bonuses = draft.view().page(all, usize::MAX, |_, bonus| Ok(bonus))?;
    let mut paid = bonuses.into_iter().filter(|bonus| bonus.paid_atomic > 0);
    let Some(mut bonus) = paid.find(is_later) else {
        return Ok(());
    };
    let before_atomic = bonus.pot_atomic.saturating_sub(bonus.reversed_atomic);
    let after_atomic = before_atomic.saturating_sub(amount_atomic);
    let range = key::bonus_parts_after(bonus.last_day, None);
    let parts = draft.view().page(range, usize::MAX, |key, part| {
        let number = key::number_at_end(key).ok_or_else(|| damaged("bonus allocation"))?;
        Ok((number, decode_u128(&part.work)?))
    })?;
    let shared_work = decode_u128(&bonus.shared_work)?;
    for (number, work) in parts {
        let part = |pool_atomic| share_of(pool_atomic, work, shared_work);
        let open = draft.open_miner_by_number(number)?;
        // An operator may already have debited the miner manually.
        let excess_atomic =
            (part(before_atomic) - part(after_atomic)).min(open.miner.earned_atomic);
        debit(draft, open, Account::Bonus, excess_atomic)?;
    }
    bonus.reversed_atomic = bonus.pot_atomic - after_atomic;
    draft.put(key::bonus(bonus.last_day), &bonus);
    Ok(())
}
