//! How many days the ledger keeps in full detail.

use raftpool_proto::command::Settings;

use crate::accounting::check::invalid;
use crate::storage::outcome::Rejection;

/// Default number of days kept in full detail.
pub const HISTORY_DAYS_DEFAULT: u32 = 120;

/// Minimum number of days kept in full detail. The daily run reads 90 days of work from the ledger.
pub const HISTORY_DAYS_MIN: u32 = 100;

pub const HISTORY_DAYS_MAX: u32 = 36_500;

/// Returns the number of days with work that the ledger keeps in full detail, or `None` if it never
/// prunes.
pub fn history_days(settings: &Settings) -> Option<u32> {
    match settings.history_days {
        _ if settings.history_forever => None,
        0 => Some(HISTORY_DAYS_DEFAULT),
        days => Some(days),
    }
}

/// Returns whether a setting is used that a release without archive support would lose.
pub(crate) fn is_configured(settings: &Settings) -> bool {
    settings.history_days != 0 || settings.history_forever
}

pub(crate) fn check_settings(settings: &Settings) -> Result<(), Rejection> {
    match settings.history_days {
        0 | HISTORY_DAYS_MIN..=HISTORY_DAYS_MAX => Ok(()),
        _ => Err(invalid(
            "history_days",
            format!(
                "must be {HISTORY_DAYS_MIN} to {HISTORY_DAYS_MAX}, or 0 for the default of \
                 {HISTORY_DAYS_DEFAULT}"
            ),
        )),
    }
}
