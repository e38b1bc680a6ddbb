//! Per-miner payout settings: preferences and holds.
//!
//! A miner's threshold is never below the pool's. A lower value is rejected, and if the pool's is
//! raised later, the higher of the two applies. A held address keeps earning but is not paid.

pub(crate) mod verify;
pub(crate) mod view;

use raftpool_proto::command::{
    NotificationEvent, NotificationKind, Scheme, SecurityEvent, SetMinerPreferences, Settings,
};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_known, check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::accounting::miners::payable_from;
use crate::accounting::settings::is_offered;
use crate::mining::shares::terms::SchemeChoice;
use crate::recipients::events::{address_event, announce};
use crate::recipients::outbox::kinds::security_payload;
use crate::storage::coin::CoinParams;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::names::scheme_name;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::version::Rule;

/// Sets a miner's preferences for an operator, and tells its followers of another scheme.
pub(crate) fn prefer_as_operator(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &SetMinerPreferences,
) -> Result<Outcome, CommandError> {
    let miner = &command.miner;
    let scheme_before = draft.get_or_default(&key::preferences(miner))?.scheme();
    let outcome = prefer(draft, settings, command)?;
    let scheme = draft.get_or_default(&key::preferences(miner))?.scheme();
    if scheme != scheme_before && draft.has_rule(Rule::StaffChanges)? {
        let name = if scheme == Scheme::Unspecified { "" } else { scheme_name(scheme) };
        let event = NotificationEvent {
            miner: miner.clone(),
            name: name.to_owned(),
            ..security_payload(SecurityEvent::SchemeSet)
        };
        announce(draft, event)?;
    }
    Ok(outcome)
}

/// Replaces a miner's preferences, except those that the command keeps. A kept value is not
/// checked, because the pool's settings may have changed since it was chosen.
pub(crate) fn prefer(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &SetMinerPreferences,
) -> Result<Outcome, CommandError> {
    let miner = &command.miner;
    check_reason(&command.reason)?;
    check_known(draft, miner)?;
    let before = draft.get_or_default(&key::preferences(miner))?;
    let threshold_atomic = if command.keeps_threshold {
        before.payout_threshold_atomic
    } else {
        check_threshold(settings, &draft.coin, command.payout_threshold_atomic)?;
        command.payout_threshold_atomic
    };
    let scheme = if command.keeps_scheme {
        before.scheme()
    } else {
        check_scheme(settings, command.scheme)?;
        command.scheme()
    };
    if before.payout_threshold_atomic != threshold_atomic {
        announce(
            draft,
            address_event(NotificationKind::ThresholdChanged, miner, threshold_atomic),
        )?;
    }
    store_preferences(draft, miner, threshold_atomic, scheme)?;
    let change = if draft.has_rule(Rule::StaffChanges)? {
        row::audit::Change::PreferencesChanged(row::PreferencesChanged {
            miner: miner.clone(),
            threshold_before_atomic: before.payout_threshold_atomic,
            threshold_after_atomic: threshold_atomic,
            scheme_before: before.scheme,
            scheme_after: scheme.into(),
        })
    } else {
        row::audit::Change::PreferencesSet(command.clone())
    };
    audit(draft, &command.reason, change)?;
    Ok(Outcome::Done)
}

/// Replaces a miner's threshold if it equals `expected_atomic`. Returns whether it did.
pub(crate) fn replace_threshold(
    draft: &mut Draft<'_>,
    miner: &str,
    expected_atomic: u64,
    threshold_atomic: u64,
) -> Result<bool, CommandError> {
    let before = draft.get_or_default(&key::preferences(miner))?;
    let is_expected = before.payout_threshold_atomic == expected_atomic;
    if is_expected {
        store_preferences(draft, miner, threshold_atomic, before.scheme())?;
    }
    Ok(is_expected)
}

fn store_preferences(
    draft: &mut Draft<'_>,
    miner: &str,
    payout_threshold_atomic: u64,
    scheme: Scheme,
) -> Result<(), CommandError> {
    let record_key = key::preferences(miner);
    if payout_threshold_atomic == 0 && scheme == Scheme::Unspecified {
        draft.delete(record_key);
    } else {
        let preferences = row::MinerPreferences {
            payout_threshold_atomic,
            scheme: scheme.into(),
            changed_at_ms: draft.time_ms,
            author: draft.author.to_owned(),
        };
        draft.put(record_key, &preferences);
    }
    update_payable_index(draft, miner)
}

/// Rejects a payee that is on hold.
pub(crate) fn check_not_held(draft: &Draft<'_>, miner: &str) -> Result<(), CommandError> {
    match draft.get(&key::hold(miner))? {
        None => Ok(()),
        Some(_) => Err(Rejection::AddressHeld(miner.to_owned()).into()),
    }
}

/// Returns the preferred scheme if it is offered, and otherwise the pool's default.
pub(crate) fn effective_scheme(preferences: &row::MinerPreferences, settings: &Settings) -> Scheme {
    SchemeChoice { preferred: preferences.scheme(), ..SchemeChoice::default() }.resolve(settings)
}

/// Updates the miner's record and the balance index to reflect its preferences and hold.
pub(crate) fn update_payable_index(draft: &mut Draft<'_>, miner: &str) -> Result<(), CommandError> {
    let preferences = draft.get_or_default(&key::preferences(miner))?;
    let is_held = draft.get(&key::hold(miner))?.is_some();
    let mut open = draft.open_miner(miner)?;
    open.miner.payable_from_atomic = payable_from(&preferences, is_held);
    draft.close_miner(open)
}

fn check_threshold(
    settings: &Settings,
    coin: &CoinParams,
    threshold_atomic: u64,
) -> Result<(), Rejection> {
    let min_atomic = settings.payout_threshold_atomic;
    if threshold_atomic == 0 || (min_atomic..=coin.supply_max_atomic).contains(&threshold_atomic) {
        return Ok(());
    }
    let problem = format!(
        "must be between the pool's minimum payout of {} and {}, or 0 to use the pool's minimum",
        coin.currency.amount(min_atomic),
        coin.currency.amount(coin.supply_max_atomic)
    );
    Err(invalid("payout_threshold_atomic", problem))
}

fn check_scheme(settings: &Settings, scheme: i32) -> Result<(), Rejection> {
    match Scheme::try_from(scheme) {
        Ok(Scheme::Unspecified) => Ok(()),
        Ok(scheme) if is_offered(settings, scheme) => Ok(()),
        Ok(scheme) => Err(Rejection::SchemeNotOffered(scheme_name(scheme))),
        Err(_) => Err(invalid("scheme", "is not supported by this version")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::commands::apply::{apply, compose};
    use crate::commands::testing::{
        change_settings, credit_shares, prefer_scheme, sample_settings, sample_share,
    };
    use crate::storage::error::EntryContext;
    use crate::storage::state::{MemoryState, Overlay};

    fn scheme(state: &Overlay<'_>) -> Scheme {
        crate::storage::reader::LedgerView::new(state).miner_settings("a").unwrap().scheme
    }

    #[test]
    fn preferred_scheme_applies_only_while_offered() {
        let base = MemoryState::default();
        let mut state = Overlay::new(&base);
        let mut index = 0;
        let mut run = |state: &mut Overlay<'_>, body| {
            index += 1;
            let entry = EntryContext { index, term: 1 };
            apply(state, entry, &compose("test", 1, body)).unwrap()
        };
        run(&mut state, change_settings(sample_settings()));
        run(&mut state, credit_shares(1, vec![sample_share("a", 1, 100)]));
        assert_eq!(scheme(&state), Scheme::Pplns);
        let outcome = run(&mut state, prefer_scheme("a", Scheme::Solo));
        assert_eq!(outcome, Outcome::Done);
        assert_eq!(scheme(&state), Scheme::Solo);
        let without = Settings { solo_offered: false, ..sample_settings() };
        run(&mut state, change_settings(without));
        assert_eq!(scheme(&state), Scheme::Pplns);
        let rejected = Outcome::Rejected(Rejection::SchemeNotOffered("solo"));
        assert_eq!(run(&mut state, prefer_scheme("a", Scheme::Solo)), rejected);
    }
}
