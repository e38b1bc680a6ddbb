//! What a change of the incentives does to the bonus, the reserve and payouts. It is read from the
//! ledger as it would be after the change.

use raftpool_ledger::StateError;
use raftpool_ledger::command::NetworkFeePayer;
use raftpool_ledger::incentives::{Period, date_of, day_of, set_aside_bps};
use raftpool_ledger::reserve::ReserveLevel;
use raftpool_ledger::view::LedgerView;

pub(super) fn warnings(
    before: &LedgerView<'_>,
    after: &LedgerView<'_>,
    now_ms: u64,
) -> Result<Vec<String>, StateError> {
    let current = before.settings()?.unwrap_or_default();
    let proposed = after.settings()?.unwrap_or_default();
    if current.incentives == proposed.incentives {
        return Ok(Vec::new());
    }
    let mut warnings = bonus_warnings(before, after, now_ms.max(after.time_ms()?))?;
    warnings.extend(reserve_warning(before, after)?);
    if proposed.incentives.is_none() && before.accounts()?.incentives_atomic > 0 {
        warnings.push("today's rebates and commissions are cancelled".into());
    }
    if proposed.network_fee_payer() == NetworkFeePayer::Pool
        && set_aside_bps(&proposed) + proposed.donation_bps >= 10_000
    {
        let text = "all new fees are set aside until the daily incentive run; the pool pays network \
            fees, so payouts wait whenever its earlier fees are spent";
        warnings.push(text.into());
    }
    Ok(warnings)
}

fn bonus_warnings(
    before: &LedgerView<'_>,
    after: &LedgerView<'_>,
    now_ms: u64,
) -> Result<Vec<String>, StateError> {
    let (current, proposed) = (before.next_bonus(now_ms)?, after.next_bonus(now_ms)?);
    let funds = after.currency()?.amount(after.accounts()?.bonus_atomic);
    let mut warnings = Vec::new();
    if let Some(bonus) = current.filter(|it| Some(it.period) != proposed.map(|it| it.period)) {
        let has_begun = bonus.period.first_day <= day_of(now_ms);
        warnings.push(format!(
            "this cancels the bonus for {}{}; {funds} stays in the bonus pool",
            days(bonus.period),
            if has_begun { ", including the work done so far" } else { "" }
        ));
    }
    if let Some(bonus) = proposed.filter(|_| proposed != current) {
        warnings.push(format!(
            "the next bonus covers {}, and is paid on {} (UTC); it spends the whole bonus pool: \
             {funds}, plus everything that is added until then",
            days(bonus.period),
            date(bonus.period.last_day + 1)
        ));
    }
    Ok(warnings)
}

fn reserve_warning(
    before: &LedgerView<'_>,
    after: &LedgerView<'_>,
) -> Result<Option<String>, StateError> {
    let Some(reserve) = after.reserve_in_use()? else {
        return Ok(None);
    };
    let Some(required_atomic) = reserve.required_atomic else {
        let text = "no reserve is large enough for the PPS or FPPS fee that remains after the \
            highest rebate, even if only one address has it; ReserveLow will stay raised";
        return Ok(Some(text.into()));
    };
    let former_atomic = before.reserve_in_use()?.map_or(Some(0), |it| it.required_atomic);
    let currency = after.currency()?;
    Ok(former_atomic.filter(|former| *former < required_atomic).map(|former_atomic| {
        format!(
            "the required reserve rises from {} to {}; it holds {}, which {}",
            currency.amount(former_atomic),
            currency.amount(required_atomic),
            currency.amount(reserve.held_atomic),
            if reserve.level == ReserveLevel::Safe { "is enough" } else { "raises an alarm" }
        )
    }))
}

fn days(period: Period) -> String {
    format!("{} to {}", date(period.first_day), date(period.last_day))
}

fn date(day: u64) -> String {
    date_of(day).map(|date| date.to_string()).unwrap_or_default()
}
