//! How safe the reserve is that PPS and FPPS are paid from.
//!
//! The reserve falls with every share and rises by a whole block now and then. With a fee `f` and
//! a block's income `W`, a reserve of `R` is ever used up with a probability of about
//! `exp(-2 f R E[W] / E[W^2])` (the approximation of Rosenfeld, "Analysis of Bitcoin Pooled Mining
//! Reward Systems", arXiv 1112.4980, for incomes that differ), so that a probability of `p` takes
//! `R = ln(1/p) E[W^2] / (2 f E[W])`. It holds for honest miners. Work is paid for whether its blocks
//! reach the chain or not: what they paid less than was expected of them takes from the fee.
//!
//! All of it is integer arithmetic: what is shown on one node is shown on every other.

mod ruin;

use raftpool_proto::ledger as row;

use crate::arithmetic::WHOLE_BPS;
use crate::command::{Account, Settings};
use crate::draft::Draft;
use crate::incentives::rules::set_aside_bps;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::record::load;
use crate::reserve::ruin::{margin_per_million, required_atomic, ruin_per_million, swing};
use crate::stop::Stop;
use crate::{StateError, StateRead, key};

pub use ruin::INCOMES_MIN;

/// Final blocks whose income tells what a block pays.
pub const INCOMES_KEPT: usize = 256;

/// New work is paid from an exhausted reserve again when it holds this many blocks above its floor.
pub const RESUME_BLOCKS: u64 = 10;

/// Where the reserve stands, better before worse.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ReserveLevel {
    /// At least one and a half times what is required, above its floor.
    Safe,
    /// Below that, or nothing is enough because the scheme has no fee.
    Low,
    /// Used up: new work of PPS and FPPS is booked under PPLNS.
    Exhausted,
    /// Used up, and PPLNS is not offered: new work of PPS and FPPS is refused.
    Stopped,
}

/// The reserve of PPS and FPPS.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Reserve {
    /// What it holds.
    pub held_atomic: u64,
    /// What it should hold, its floor included, for the probability of ruin in the settings; none
    /// when no reserve is enough, because blocks leave nothing of the lowest fee of the offered
    /// schemes.
    pub required_atomic: Option<u64>,
    /// The probability that what it holds above its floor is ever used up, in millionths, rounded
    /// up.
    pub ruin_per_million: u32,
    /// Where it stands.
    pub level: ReserveLevel,
    /// Ledger time since when it has been exhausted, or not any more; 0 when it never was.
    pub changed_at_ms: u64,
    /// What a block was expected to pay by the newest share; 0 before the first.
    pub expected_income_atomic: u64,
    /// How many final blocks the required reserve was computed from; with less than
    /// [`INCOMES_MIN`] it is computed from the expected income.
    pub blocks: u64,
}

/// Reads the reserve.
///
/// # Errors
/// When the state cannot be read.
pub(crate) fn read(state: &dyn StateRead, settings: &Settings) -> Result<Reserve, StateError> {
    let accounts = load(state, &key::accounts())?.unwrap_or_default();
    let held = accounts.amounts.get(&Account::Reserve.into());
    let held_atomic = held.map_or(0, |held| held.unsigned_abs());
    let state_of = load(state, &key::reserve())?.unwrap_or_default();
    let incomes = load(state, &key::reserve_incomes())?.unwrap_or_default();
    let spendable = held_atomic.saturating_sub(settings.reserve_floor_atomic);
    let swing = swing(&incomes.amounts_atomic, state_of.expected_income_atomic);
    let margin = margin_per_million(&incomes, lowest_fee_bps(settings));
    let required = required_atomic(swing, margin, settings.reserve_ruin_per_million);
    let level = match required {
        _ if state_of.is_exhausted && settings.pplns_offered => ReserveLevel::Exhausted,
        _ if state_of.is_exhausted => ReserveLevel::Stopped,
        Some(required) if u128::from(spendable) * 2 >= u128::from(required) * 3 => {
            ReserveLevel::Safe
        }
        _ => ReserveLevel::Low,
    };
    Ok(Reserve {
        held_atomic,
        required_atomic: required
            .map(|required| required.saturating_add(settings.reserve_floor_atomic)),
        ruin_per_million: ruin_per_million(spendable, swing, margin),
        level,
        changed_at_ms: state_of.changed_at_ms,
        expected_income_atomic: state_of.expected_income_atomic,
        blocks: u64::try_from(incomes.amounts_atomic.len()).unwrap_or(u64::MAX),
    })
}

/// Notes what a final block brought, beside what was expected of it.
///
/// A block that was given up before is noted with nothing already: that is made good.
pub(crate) fn note_income(
    books: &mut Draft<'_>,
    block: &row::Block,
    amount_atomic: u64,
) -> Result<(), Stop> {
    let noted = (0, block.expected_atomic);
    books.change(key::reserve_incomes(), |incomes| {
        let known = incomes.amounts_atomic.iter_mut();
        let mut known = known.zip(incomes.expected_atomic.iter().copied());
        let known = known.rfind(|(amount, expected)| (**amount, *expected) == noted);
        if let Some((amount, _)) = known.filter(|_| block.is_reopened) {
            *amount = amount_atomic;
            return Ok(());
        }
        for (numbers, number) in [
            (&mut incomes.amounts_atomic, amount_atomic),
            (&mut incomes.expected_atomic, block.expected_atomic),
        ] {
            numbers.push(number);
            let surplus = numbers.len().saturating_sub(INCOMES_KEPT);
            numbers.drain(..surplus);
        }
        Ok(())
    })
}

/// The lowest fee among the offered schemes that are paid from the reserve, after the most that
/// incentives can take of it.
fn lowest_fee_bps(settings: &Settings) -> u32 {
    let offered = [
        (settings.pps_offered, settings.pps_fee_bps),
        (settings.fpps_offered, settings.fpps_fee_bps),
    ];
    let offered = offered.into_iter().filter(|(is_offered, _)| *is_offered);
    let fee_bps = offered.map(|(_, fee_bps)| fee_bps).min().unwrap_or(0);
    fee_bps * (WHOLE_BPS - set_aside_bps(settings)) / WHOLE_BPS
}

/// The reserve. Every method fails only when the state cannot be read.
impl LedgerView<'_> {
    /// The reserve of PPS and FPPS; none before the first `ChangeSettings`.
    pub fn reserve(&self) -> ViewResult<Option<Reserve>> {
        let settings = self.settings()?;
        let reserve = settings.map(|settings| read(self.state, &settings));
        reserve.transpose()
    }

    /// The reserve, where a scheme is offered that is paid from it or something is in it.
    pub fn reserve_in_use(&self) -> ViewResult<Option<Reserve>> {
        let Some(settings) = self.settings()? else {
            return Ok(None);
        };
        let reserve = read(self.state, &settings)?;
        let is_used = settings.pps_offered || settings.fpps_offered || reserve.held_atomic > 0;
        Ok(is_used.then_some(reserve))
    }
}
