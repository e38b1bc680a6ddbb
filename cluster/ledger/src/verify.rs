//! Recomputing every total from single records: for tests, and for an operator who wants to know.
//!
//! Reads the whole state once; the memory it takes grows with the number of miners and users.

use crate::invariant::unbalanced;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::scan::{Scan, Violation};
use crate::{
    StateError, StateRead, bans, blocks, groups, incentives, journal, key, miners, network,
    notices, payouts, series, strays, terms, tokens, users, version, window,
};

/// Checks every invariant over the whole state; an empty list means that all hold.
///
/// # Errors
/// When the state cannot be read.
pub fn verify(state: &dyn StateRead) -> Result<Vec<Violation>, StateError> {
    let mut scan = Scan {
        state,
        violations: Vec::new(),
    };
    let accounts = scan.load(key::accounts())?;
    let totals = scan.load(key::totals())?;
    if let Some((id, detail)) = unbalanced(&accounts) {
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
    users::verify::check(&mut scan)?;
    groups::verify::check(&mut scan)?;
    notices::verify::check(&mut scan)?;
    version::verify::check(&mut scan)?;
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
