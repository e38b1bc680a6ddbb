//! Recomputing every total from single records: for tests, and for an operator who wants to know.
//!
//! Reads the whole state once; the memory it takes grows with the number of miners and users.

use crate::coin::{CoinParams, CoinState};
use crate::invariant::unbalanced;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::scan::{Scan, Violation};
use crate::{
    StateError, StateRead, bans, blocks, groups, incentives, journal, key, miners, network,
    notices, payouts, series, strays, terms, tokens, users, version, window,
};

/// Checks every invariant over the whole state, whichever coin it presents; an empty list means that all
/// hold. A violation in a coin other than the default one begins with that coin's name.
///
/// # Errors
/// When the state cannot be read.
pub fn verify(state: &dyn StateRead) -> Result<Vec<Violation>, StateError> {
    let mut violations = Vec::new();
    for coin in LedgerView::new(state).coins()? {
        let id = coin.params.id;
        for mut violation in verify_coin(&CoinState::new(state, id), &coin.params)? {
            if !id.is_default() {
                violation.detail = format!("{}: {}", coin.name, violation.detail);
            }
            violations.push(violation);
        }
    }
    let mut scan = Scan { state, violations };
    incentives::verify::check_codes(&mut scan)?;
    users::verify::check(&mut scan)?;
    groups::verify::check(&mut scan)?;
    notices::verify::check(&mut scan)?;
    version::verify::check(&mut scan)?;
    Ok(scan.violations)
}

fn verify_coin(state: &dyn StateRead, coin: &CoinParams) -> Result<Vec<Violation>, StateError> {
    let mut scan = Scan {
        state,
        violations: Vec::new(),
    };
    let accounts = scan.load(key::accounts())?;
    let totals = scan.load(key::totals())?;
    if let Some((id, detail)) = unbalanced(&accounts, coin) {
        scan.report(id, detail);
    }
    miners::verify::check(&mut scan, &accounts, &totals)?;
    series::verify::check(&mut scan, &totals)?;
    window::verify::check(&mut scan)?;
    blocks::verify::check(&mut scan, &accounts, &totals)?;
    payouts::verify::check(&mut scan, &accounts, &totals)?;
    terms::verify::check(&mut scan)?;
    tokens::verify::check(&mut scan)?;
    bans::verify::check(&mut scan)?;
    journal::verify::check(&mut scan, &accounts)?;
    incentives::verify::check(&mut scan, &accounts)?;
    network::verify::check(&mut scan)?;
    strays::verify::check(&mut scan)?;
    Ok(scan.violations)
}

impl LedgerView<'_> {
    /// Every invariant that does not hold over the whole state, as [`crate::verify()`] finds them.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn verify(&self) -> ViewResult<Vec<Violation>> {
        verify(self.state)
    }
}
