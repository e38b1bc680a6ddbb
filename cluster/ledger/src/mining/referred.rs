//! Referrers' records, and the binding of a new address to the code that its first share carries.

use raftpool_proto::command::{Settings, UserState};
use raftpool_proto::ledger::{Referral, Referrer, User};

use crate::accounting::check::require;
use crate::accounting::draft::Draft;
use crate::storage::arithmetic::add;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Rejection;
use crate::storage::period::day_of;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// Number of days that earn commissions, starting with the day of the binding.
pub const REFERRAL_DAYS: u64 = 365;

/// Binds a miner whose record was just created by its first share. A code that cannot be applied is
/// ignored, because the share must be credited regardless (P1).
///
/// This cannot be a self-referral: an account can own or track only addresses that have a record.
pub(crate) fn bind_from_login(
    draft: &mut Draft<'_>,
    number: u64,
    code: &str,
) -> Result<(), CommandError> {
    if !draft.has_rule(Rule::LoginReferrals)? {
        return Ok(());
    }
    let found = draft.view().referrer_of_code(code)?;
    match found {
        Some((user, referrer)) => start(draft, number, user.id, referrer, true),
        None => Ok(()),
    }
}

pub(crate) fn check_offered(settings: &Settings) -> Result<(), Rejection> {
    let rules = settings.incentives.as_ref();
    let is_offered = rules.is_some_and(|rules| rules.referral_bps > 0);
    require(is_offered, "referrals", "are not offered by this pool")
}

/// Returns the referrer with the payee that is in effect at `now_ms`.
pub(crate) fn as_of(mut referrer: Referrer, now_ms: u64) -> Referrer {
    let is_due = !referrer.awaits_consent && referrer.next_payee_from_ms <= now_ms;
    if !referrer.next_payee.is_empty() && is_due {
        referrer.payee = std::mem::take(&mut referrer.next_payee);
        drop_next(&mut referrer);
    }
    referrer
}

impl LedgerView<'_> {
    /// Returns a user's referral code and its results in this view's coin.
    pub fn referrer(&self, user_id: u64) -> ViewResult<Option<Referrer>> {
        if let Some(stored) = self.load(key::referrer(user_id))? {
            return Ok(Some(as_of(stored, self.time_ms()?)));
        }
        for coin in self.coins()? {
            let stored = self.in_coin(coin.params.id, |view| view.load(key::referrer(user_id)))?;
            if let Some(Referrer { code, .. }) = stored {
                return Ok(Some(Referrer { code, ..Referrer::default() }));
            }
        }
        Ok(None)
    }

    pub(crate) fn referrer_of_code(&self, code: &str) -> ViewResult<Option<(User, Referrer)>> {
        let is_offered = check_offered(&self.settings()?.unwrap_or_default()).is_ok();
        match self.load(key::referral_code(code))? {
            Some(known) if is_offered => self.active_referrer(known.number),
            _ => Ok(None),
        }
    }

    pub(crate) fn active_referrer(&self, user_id: u64) -> ViewResult<Option<(User, Referrer)>> {
        let user = self.load(key::user(user_id))?;
        let user = user.filter(|user| user.state() == UserState::Active);
        Ok(user.zip(self.referrer(user_id)?))
    }
}

pub(crate) fn start(
    draft: &mut Draft<'_>,
    number: u64,
    user_id: u64,
    mut referrer: Referrer,
    is_from_login: bool,
) -> Result<(), CommandError> {
    referrer.referred = add(referrer.referred, 1, "referred addresses")?;
    draft.put(key::referrer(user_id), &referrer);
    let first_day = day_of(draft.time_ms);
    let referral = Referral {
        user_id,
        first_day,
        last_day: first_day + REFERRAL_DAYS - 1,
        commission_atomic: 0,
        is_from_login,
    };
    draft.put(key::referral(number), &referral);
    Ok(())
}

pub(crate) fn drop_next(referrer: &mut Referrer) {
    referrer.next_payee.clear();
    referrer.awaits_consent = false;
    (referrer.next_payee_from_ms, referrer.next_payee_session_id) = (0, 0);
}
