//! Closes a coin, and reopens it.
//!
//! Closing moves no funds and rejects no work. The nodes stop issuing jobs, so a share or block that
//! is already on its way is credited as usual (guarantee P1), and ordinary payouts and sales pay the
//! balances (guarantee P3). Whether the coin is finished is derived and never stored, so that any
//! later credit makes it active again. The same holds for the terms of its last payouts
//! ([`LedgerView::settings`]), so that no change of the settings can stop them.

pub(crate) mod saved_settings;

use raftpool_proto::command::{CloseCoin, Settings};
use raftpool_proto::ledger as row;

use crate::accounting::audits::audit;
use crate::accounting::check::check_reason;
use crate::accounting::draft::Draft;
use crate::accounting::losses::is_lost;
use crate::accounting::miners::queue;
use crate::payments::settings_change::check_settings;
use crate::storage::coin::Currency;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::period::day_of;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::text::pluralize;
use crate::storage::version::Rule;

/// A coin that the pool no longer mines.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Closure {
    /// Ledger time at which the coin was closed.
    pub since_ms: u64,
    /// The operator's reason, which is public.
    pub reason: String,
    pub outstanding: Outstanding,
}

/// What miners can still expect of a closed coin.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Outstanding {
    /// As in `Accounts::owed_atomic`.
    pub owed_atomic: u128,
    pub maturing_blocks: usize,
    /// Blocks that pay the pool, and that an operator has not reviewed.
    pub stray_blocks: u64,
    /// Whether a bonus is announced for a period in which the coin was mined.
    pub has_bonus: bool,
    /// Whether the chain has dropped final blocks or payouts.
    pub has_losses: bool,
}

impl Closure {
    /// Returns whether nothing is outstanding, so that the coin needs no daemon or wallet.
    pub fn is_finished(&self) -> bool {
        self.outstanding == Outstanding::default()
    }
}

impl Outstanding {
    /// Lists what is outstanding, for an operator.
    pub fn describe(&self, currency: Currency) -> String {
        let parts = [
            (self.owed_atomic > 0, format!("{} owed to miners", currency.amount(self.owed_atomic))),
            (self.maturing_blocks > 0, pluralize(self.maturing_blocks, "maturing block")),
            (self.stray_blocks > 0, pluralize(self.stray_blocks, "stray block")),
            (self.has_bonus, "an announced bonus".to_owned()),
            (self.has_losses, "blocks or payouts that the chain has dropped".to_owned()),
        ];
        let present = parts.into_iter().filter_map(|(is_present, text)| is_present.then_some(text));
        Vec::from_iter(present).join(", ")
    }
}

/// Closes or reopens the coin. Idempotent, and closing again replaces only the reason.
pub(crate) fn apply(
    draft: &mut Draft<'_>,
    current: &Settings,
    command: &CloseCoin,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    let reason = command.reason.clone();
    let is_derived = draft.has_rule(Rule::DerivedClosure)?;
    match (draft.get(&key::closure())?, command.is_closed) {
        (None, false) => return Ok(Outcome::Done),
        (Some(closure), true) if closure.reason == reason => return Ok(Outcome::Done),
        (Some(closure), true) => draft.put(key::closure(), &row::Closure { reason, ..closure }),
        (None, true) => {
            let settings_before = (!is_derived).then(|| current.clone());
            let closure = row::Closure { since_ms: draft.time_ms, reason, settings_before };
            draft.put(key::closure(), &closure);
            if !is_derived {
                saved_settings::replace(draft, current, None, &command.reason)?;
            }
            queue::start_review(draft)?;
        }
        (Some(closure), false) => {
            draft.delete(key::closure());
            match &closure.settings_before {
                Some(saved) => saved_settings::replace(draft, current, Some(saved), &reason)?,
                None => check_settings(&draft.get_or_default(&key::settings())?, &draft.coin)?,
            }
            queue::start_review(draft)?;
        }
    }
    audit(draft, &command.reason, row::audit::Change::CoinClosed(command.is_closed))?;
    Ok(Outcome::Done)
}

/// Queries about a closed coin.
impl LedgerView<'_> {
    /// Like [`Self::closure`], but reads only one record.
    pub fn closure_reason(&self) -> ViewResult<Option<String>> {
        Ok(self.load(key::closure())?.map(|closure| closure.reason))
    }

    /// Returns `None` while the coin is open.
    pub fn closure(&self) -> ViewResult<Option<Closure>> {
        let Some(row::Closure { since_ms, reason, .. }) = self.load(key::closure())? else {
            return Ok(None);
        };
        let outstanding = Outstanding {
            owed_atomic: self.accounts()?.owed_atomic(),
            maturing_blocks: self.maturing_numbers()?.len(),
            stray_blocks: self.stray_counts()?.unacknowledged,
            has_bonus: self.is_bonus_owed_for(day_of(since_ms))?,
            has_losses: self.differences()?.iter().any(is_lost),
        };
        Ok(Some(Closure { since_ms, reason, outstanding }))
    }

    /// Returns whether the coin is closed and has nothing outstanding.
    pub fn is_finished(&self) -> ViewResult<bool> {
        Ok(self.closure()?.is_some_and(|closure| closure.is_finished()))
    }
}
