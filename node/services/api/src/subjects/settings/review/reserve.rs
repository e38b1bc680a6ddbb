//! What a change of the settings does to the reserve that funds PPS and FPPS.

use raftpool_ledger::StateError;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::{Scheme, Settings};
use raftpool_ledger::reserve::{Reserve, ReserveLevel};
use raftpool_ledger::view::LedgerView;

use super::Consequences;

const CERTAIN_PER_MILLION: u32 = 1_000_000;

pub(super) fn review(
    before: &LedgerView<'_>,
    after: &LedgerView<'_>,
) -> Result<Consequences, StateError> {
    let current = before.settings()?.unwrap_or_default();
    let proposed = after.settings()?.unwrap_or_default();
    let (old, new) = (before.reserve()?, after.reserve()?);
    let currency = after.currency()?;
    let held_atomic = after.reserve_in_use()?.map_or(0, |it| it.held_atomic);
    let mut review = Consequences::default();
    let floor_atomic = proposed.reserve_floor_atomic;
    if floor_atomic > current.reserve_floor_atomic && floor_atomic >= held_atomic {
        review.warnings.push(format!(
            "the floor of {} takes the whole reserve of {}, which then pays for no PPS or FPPS work",
            currency.amount(floor_atomic),
            currency.amount(held_atomic)
        ));
    }
    // Incentives affect the reserve too, but only through its figures.
    if old == new && (new.is_none() || terms(&current) == terms(&proposed)) {
        return Ok(review);
    }
    review.warnings.push(format!(
        "the required reserve goes from {} to {}, and the risk of ruin from {} to {}; the reserve \
         holds {}, which {}",
        required(currency, old),
        required(currency, new),
        risk(old),
        risk(new),
        currency.amount(held_atomic),
        match new.map(|it| it.level) {
            Some(ReserveLevel::Safe) if is_unknown(new) => "may not be enough",
            None | Some(ReserveLevel::Safe) => "is enough",
            Some(ReserveLevel::Low) => "raises an alarm",
            Some(ReserveLevel::Exhausted) => "is exhausted, so such work is credited under PPLNS",
            Some(ReserveLevel::Stopped) => "is exhausted, so PPS and FPPS miners are disconnected",
        }
    ));
    let is_hopeless = |it: Option<Reserve>| it.is_some_and(|it| it.required_atomic.is_none());
    if is_hopeless(new) {
        let text = "no reserve is large enough for the PPS or FPPS fee that remains after the \
            highest rebate and lost blocks; ReserveLow will stay raised";
        review.warnings.push(text.to_owned());
    }
    let is_certain =
        |it: Option<Reserve>| it.is_some_and(|it| it.ruin_per_million >= CERTAIN_PER_MILLION);
    // A step out of certain ruin needs no confirmation, even if it does not suffice.
    let is_worse = !is_certain(old)
        || (is_hopeless(new) && !is_hopeless(old))
        || (is_default_funded(&proposed) && !is_default_funded(&current));
    review.is_ruin_certain = is_certain(new) && is_worse;
    Ok(review)
}

/// Returns the settings that decide what the reserve pays, and how much it must hold.
fn terms(settings: &Settings) -> impl PartialEq {
    (
        settings.pps_offered.then_some(settings.pps_fee_bps),
        settings.fpps_offered.then_some(settings.fpps_fee_bps),
        settings.default_scheme,
        settings.reserve_floor_atomic,
        settings.reserve_ruin_per_million,
    )
}

fn is_default_funded(settings: &Settings) -> bool {
    matches!(settings.default_scheme(), Scheme::Pps | Scheme::Fpps)
}

/// A pool without PPS and FPPS has no forecast, and needs no reserve.
fn required(currency: Currency, reserve: Option<Reserve>) -> String {
    match reserve.map_or(Some(0), |it| it.required_atomic) {
        None => "more than any amount".to_owned(),
        Some(_) if is_unknown(reserve) => {
            "an amount that depends on the first block reward".to_owned()
        }
        Some(atomic) => currency.amount(atomic).to_string(),
    }
}

fn risk(reserve: Option<Reserve>) -> String {
    let per_million = reserve.map_or(0, |it| it.ruin_per_million);
    if per_million < CERTAIN_PER_MILLION && is_unknown(reserve) {
        return "unknown".to_owned();
    }
    format!("{}.{:04}%", per_million / 10_000, per_million % 10_000)
}

fn is_unknown(reserve: Option<Reserve>) -> bool {
    reserve.is_some_and(|it| it.is_income_unknown)
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::coin::CoinParams;

    use super::*;

    #[test]
    fn pool_without_a_block_knows_its_risk_only_if_ruin_is_certain() {
        let new = Reserve {
            held_atomic: 1,
            required_atomic: Some(0),
            ruin_per_million: 0,
            level: ReserveLevel::Safe,
            changed_at_ms: 0,
            expected_income_atomic: 0,
            is_income_unknown: true,
            blocks: 0,
        };
        assert_eq!(risk(Some(new)), "unknown");
        assert_eq!(risk(Some(Reserve { ruin_per_million: 1_000_000, ..new })), "100.0000%");
        assert_eq!(
            required(CoinParams::DEFAULT.currency, Some(new)),
            "an amount that depends on the first block reward"
        );
    }
}
