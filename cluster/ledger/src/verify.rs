//! Recomputing every total from single records: for tests, and for an operator who wants to know.
//!
//! Reads the whole state once; the memory it takes grows with the number of miners and users.

use prost::Message;
use raftpool_proto::ledger as row;

use crate::coin::{CoinParams, CoinState};
use crate::invariant::unbalanced;
use crate::reader::{LedgerView, Result as ViewResult};
use crate::scan::{Scan, Violation};
use crate::{
    StateError, StateRead, archive, bans, blocks, groups, incentives, journal, key, miners,
    network, notices, payouts, sales, series, strays, terms, tokens, users, version, window,
};

/// The sums of what a verification found correct, so that the next one does not read it again: the journal,
/// and the blocks, payouts and summaries of pruned months. Damage to these is found only without it.
#[derive(Debug, Clone, PartialEq)]
pub struct Checkpoint(row::Checkpoint);

impl Checkpoint {
    /// Its form for a file.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.0.encode_to_vec()
    }

    /// `None` if the bytes are no checkpoint.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        row::Checkpoint::decode(bytes).ok().map(Self)
    }
}

/// The result of a verification.
#[derive(Debug, Clone, PartialEq)]
pub struct Verified {
    /// Empty if every invariant holds.
    pub violations: Vec<Violation>,
    /// Where the next verification can start; `None` if there are violations.
    pub checkpoint: Option<Checkpoint>,
    /// How many journal entries were read with their lines.
    pub entries_read: u64,
}

/// Checks every invariant over the whole state, whichever coin it presents; an empty list means that all
/// hold. A violation in a coin other than the default one begins with that coin's name.
///
/// # Errors
/// When the state cannot be read.
pub fn verify(state: &dyn StateRead) -> Result<Vec<Violation>, StateError> {
    Ok(verify_from(state, None, &mut |_, _| ())?.violations)
}

/// The same, without the records that a checkpoint covers. `progress` receives how much of a coin's
/// journal is done, and the total.
///
/// A checkpoint can be of another ledger, or of this one before a restore, so violations are reported only
/// after a pass without it.
///
/// # Errors
/// When the state cannot be read.
pub fn verify_from(
    state: &dyn StateRead,
    checkpoint: Option<&Checkpoint>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<Verified, StateError> {
    let (mut violations, mut next, mut entries_read) = (Vec::new(), row::Checkpoint::default(), 0);
    for coin in LedgerView::new(state).coins()? {
        let id = coin.params.id;
        let state = CoinState::new(state, id);
        let start = Start {
            journal: checkpoint.and_then(|it| it.0.coins.get(&id.number())),
            archived: checkpoint.and_then(|it| it.0.archived.get(&id.number())),
        };
        let mut found = verify_coin(&state, &coin.params, start, progress)?;
        if checkpoint.is_some() && !found.violations.is_empty() {
            found = verify_coin(&state, &coin.params, Start::default(), progress)?;
        }
        next.coins.insert(id.number(), found.sums);
        next.archived.insert(id.number(), found.archived);
        entries_read += found.entries_read;
        for mut violation in found.violations {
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
    Ok(Verified {
        checkpoint: scan.violations.is_empty().then_some(Checkpoint(next)),
        violations: scan.violations,
        entries_read,
    })
}

/// One coin's part of a checkpoint.
#[derive(Clone, Copy, Default)]
struct Start<'a> {
    journal: Option<&'a row::JournalSums>,
    archived: Option<&'a row::ArchivedSums>,
}

struct VerifiedCoin {
    violations: Vec<Violation>,
    sums: row::JournalSums,
    archived: row::ArchivedSums,
    entries_read: u64,
}

fn verify_coin(
    state: &dyn StateRead,
    coin: &CoinParams,
    start: Start<'_>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<VerifiedCoin, StateError> {
    let mut scan = Scan { state, violations: Vec::new() };
    let accounts = scan.load(key::accounts())?;
    let totals = scan.load(key::totals())?;
    if let Some((id, detail)) = unbalanced(&accounts, coin) {
        scan.report(id, detail);
    }
    let pruned = archive::verify::newest_pruned(&scan)?;
    let range = pruned.range.unwrap_or_default();
    let mut archived = match start.archived {
        // After a restore, the same number can belong to another segment, or to an unpruned one.
        Some(it)
            if it.segment <= range.number
                && scan.load(key::segment(it.segment))?.hash == it.segment_hash =>
        {
            it.clone()
        }
        _ => row::ArchivedSums::default(),
    };
    miners::verify::check(&mut scan, &accounts, &totals)?;
    series::verify::check(&mut scan, &totals)?;
    window::verify::check(&mut scan)?;
    let known = archived.blocks.get_or_insert_default();
    let unassigned = blocks::verify::check(&mut scan, &accounts, &totals, known, range.end_block)?;
    let known = archived.payouts.get_or_insert_default();
    payouts::verify::check(&mut scan, &accounts, &totals, known, range.end_payout)?;
    sales::verify::check(&mut scan, &accounts)?;
    terms::verify::check(&mut scan)?;
    tokens::verify::check(&mut scan)?;
    bans::verify::check(&mut scan)?;
    let (sums, entries_read) =
        journal::verify::check(&mut scan, &accounts, start.journal, progress)?;
    let known = archived.incentives.get_or_insert_default();
    incentives::verify::check(&mut scan, &accounts, unassigned, known, range.end_day)?;
    network::verify::check(&mut scan)?;
    strays::verify::check(&mut scan)?;
    archive::verify::check(&mut scan, archived.segment)?;
    (archived.segment, archived.segment_hash) = (range.number, pruned.hash);
    Ok(VerifiedCoin { violations: scan.violations, sums, archived, entries_read })
}

impl LedgerView<'_> {
    /// Every invariant that does not hold over the whole state, as [`crate::verify()`] finds them.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn verify(&self) -> ViewResult<Vec<Violation>> {
        verify(self.state)
    }

    /// The same from a checkpoint, as [`verify_from`] does it.
    ///
    /// # Errors
    /// When the state cannot be read.
    pub fn verify_from(
        &self,
        checkpoint: Option<&Checkpoint>,
        progress: &mut dyn FnMut(u64, u64),
    ) -> ViewResult<Verified> {
        verify_from(self.state, checkpoint, progress)
    }
}
