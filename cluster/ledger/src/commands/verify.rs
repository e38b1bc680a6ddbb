//! Full verification, which recomputes every total from the individual records. Used by tests and
//! operators.
//!
//! It reads the whole state once. Memory use grows with the number of miners and users.

pub(crate) mod journal;
pub(crate) mod miners;
pub(crate) mod version;

use prost::Message;
use raftpool_proto::ledger as row;

use crate::accounting::invariant::find_imbalance;
use crate::commands::archive;
use crate::mining::{bans, blocks, network, series, strays, tokens, window};
use crate::payments::{incentives, miner_settings, payouts, sales};
use crate::people::{groups, notifications, users};
use crate::storage::coin::CoinParams;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::scan::{Scan, Violation};
use crate::storage::state::coin::CoinState;
use crate::storage::state::{StateError, StateRead};

/// Sums of already verified records, which the next verification can skip.
///
/// It covers the journal, and the blocks, payouts and summaries of pruned months. Only a
/// verification without a checkpoint detects later corruption of those.
#[derive(Debug, Clone, PartialEq)]
pub struct Checkpoint(row::Checkpoint);

impl Checkpoint {
    /// Serializes the checkpoint for storage in a file.
    pub fn to_bytes(&self) -> Vec<u8> {
        self.0.encode_to_vec()
    }

    /// Returns `None` if the bytes are not a valid checkpoint.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        row::Checkpoint::decode(bytes).ok().map(Self)
    }
}

/// The result of a verification.
#[derive(Debug, Clone, PartialEq)]
pub struct VerificationReport {
    /// Empty if every invariant holds.
    pub violations: Vec<Violation>,
    /// Starting point for the next verification, or `None` if there are violations.
    pub checkpoint: Option<Checkpoint>,
    /// Number of journal entries that were read, including their lines.
    pub entries_read: u64,
}

/// Checks every invariant over the whole state, regardless of which coin `state` exposes, and
/// returns the violations.
///
/// Violations in a coin other than the default are prefixed with the coin's name.
pub fn verify(state: &dyn StateRead) -> Result<Vec<Violation>, StateError> {
    Ok(verify_from(state, None, &mut |_, _| ())?.violations)
}

/// Like [`verify`], but skips the records that a checkpoint covers. `progress` receives the
/// processed and total size of a coin's journal.
///
/// The checkpoint may belong to another ledger or predate a restore, so violations are reported
/// only after a second pass without it.
pub fn verify_from(
    state: &dyn StateRead,
    checkpoint: Option<&Checkpoint>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<VerificationReport, StateError> {
    let mut violations = Vec::new();
    let mut next = row::Checkpoint::default();
    let mut entries_read = 0;
    for coin in LedgerView::new(state).coins()? {
        let id = coin.params.id;
        let state = CoinState::new(state, id);
        let start = CoinCheckpoint {
            journal: checkpoint.and_then(|it| it.0.coins.get(&id.number())),
            archived: checkpoint.and_then(|it| it.0.archived.get(&id.number())),
        };
        let mut found = verify_coin(&state, &coin.params, start, progress)?;
        if checkpoint.is_some() && !found.violations.is_empty() {
            found = verify_coin(&state, &coin.params, CoinCheckpoint::default(), progress)?;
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
    notifications::verify::check(&mut scan)?;
    version::check(&mut scan)?;
    Ok(VerificationReport {
        checkpoint: scan.violations.is_empty().then_some(Checkpoint(next)),
        violations: scan.violations,
        entries_read,
    })
}

/// One coin's part of a checkpoint.
#[derive(Clone, Copy, Default)]
struct CoinCheckpoint<'a> {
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
    start: CoinCheckpoint<'_>,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<VerifiedCoin, StateError> {
    let mut scan = Scan { state, violations: Vec::new() };
    let accounts = scan.load(key::accounts())?;
    let totals = scan.load(key::totals())?;
    if let Some((id, detail)) = find_imbalance(&accounts, coin) {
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
    miners::check(&mut scan, &accounts, &totals)?;
    series::verify::check(&mut scan, &totals)?;
    window::verify::check(&mut scan)?;
    let known = archived.blocks.get_or_insert_default();
    let unassigned = blocks::verify::check(&mut scan, &accounts, &totals, known, range.end_block)?;
    let known = archived.payouts.get_or_insert_default();
    payouts::verify::check(&mut scan, &accounts, &totals, known, range.end_payout)?;
    sales::verify::check(&mut scan, &accounts)?;
    miner_settings::verify::check(&mut scan)?;
    payouts::request::by_owner::verify(&mut scan)?;
    tokens::verify::check(&mut scan)?;
    bans::verify::check(&mut scan)?;
    let (sums, entries_read) = journal::check(&mut scan, &accounts, start.journal, progress)?;
    let known = archived.incentives.get_or_insert_default();
    incentives::verify::check(&mut scan, &accounts, unassigned, known, range.end_day)?;
    network::verify::check(&mut scan)?;
    strays::verify::check(&mut scan)?;
    archive::verify::check(&mut scan, archived.segment)?;
    (archived.segment, archived.segment_hash) = (range.number, pruned.hash);
    Ok(VerifiedCoin { violations: scan.violations, sums, archived, entries_read })
}

impl LedgerView<'_> {
    /// Checks every invariant over the whole state. See [`crate::verify()`].
    pub fn verify(&self) -> ViewResult<Vec<Violation>> {
        verify(self.state)
    }

    /// Verifies the state from a checkpoint. See [`verify_from`].
    pub fn verify_from(
        &self,
        checkpoint: Option<&Checkpoint>,
        progress: &mut dyn FnMut(u64, u64),
    ) -> ViewResult<VerificationReport> {
        verify_from(self.state, checkpoint, progress)
    }
}
